/// The value of a measure that is computed over all responses together, such as chrF or F1; higher is better.
package struct CorpusScore: Sendable, Hashable, Codable {
    /// The measure's name.
    package let name: String
    /// Its value over all problems.
    package let value: Double
    /// [P], each problem's jackknife pseudo-value, for paired tests; their mean is `value`.
    package let pseudoValues: [Double]

    /// The most problems of which one is left out at a time, which keeps the work linear.
    private static let blockSize = 32

    /// The score that `measure` gives to the statistics of some problems; there must be at least one.
    package init(_ name: String, of rows: [[Double]], by measure: ([[Double]]) -> Double) {
        precondition(!rows.isEmpty, "there is nothing to measure")
        let blocks = (rows.count + Self.blockSize - 1) / Self.blockSize
        var pseudo: [Double] = []
        for number in 0..<blocks {
            let start = number * rows.count / blocks
            let end = (number + 1) * rows.count / blocks
            let block = Array(rows[start..<end])
            let whole = Double(block.count) * measure(block)
            for index in block.indices {
                var others = block
                others.remove(at: index)
                pseudo.append(others.isEmpty ? whole : whole - Double(others.count) * measure(others))
            }
        }
        let value = measure(rows)
        let shift: Double = value - pseudo.reduce(0, +) / Double(pseudo.count)
        self.name = name
        self.value = value
        pseudoValues = pseudo.map { $0 + shift }
    }
}

/// A task whose field may report another measure than accuracy.
package protocol CorpusScoredTask {
    /// Whether exact matches are so rare that every gate compares that measure, and not only a greedy one that stops early.
    var isAlwaysScored: Bool { get }

    /// The score of one episode on each of some problems; nil if the task's measure is accuracy, or without episodes.
    func corpusScore(of episodes: [Episode]) -> CorpusScore?
}
