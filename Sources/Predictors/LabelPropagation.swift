import Synchronization
import Tensors

/// The smoothing of label probabilities over a graph of nearest neighbours (arXiv:1904.04717).
///
/// A classifier from few rows often cuts through a cluster of similar rows, which the neighbours then join again.
struct LabelPropagation {
    /// The rows from which each row receives probabilities.
    private let neighbours: [[Int]]

    private static let nearest = 10
    private static let hops = 10

    /// Links rows by the cosine of their centred vectors.
    ///
    /// - Parameters:
    ///   - views: For each encoder, the vectors of all rows end to end.
    ///   - senders: The first rows, whose links go both ways; later rows only receive, so held-out rows teach nothing.
    init(views: [[Float]], rows: Int, senders: Int, cores: Cores) {
        let units: [[[Float]]] = views.map { Self.unitVectors($0, rows: rows) }
        let vectors: [[Float]] = (0..<rows).map { row in units.flatMap { $0[row] } }
        let width = vectors[0].count
        let sending = Tensor(vectors[..<senders].flatMap(\.self), shape: [senders, width])
        let size = 256
        let found = Mutex([[Int]](repeating: [], count: rows))
        cores.forEach((rows + size - 1) / size) { block in
            let range = (block * size)..<min(rows, (block + 1) * size)
            let asking = Tensor(vectors[range].flatMap(\.self), shape: [range.count, width])
            let cosines: [Float] = Tape(recording: false).linear(asking, sending).values
            let nearest: [[Int]] = range.enumerated().map { place, row in
                Self.highest(of: cosines[(place * senders)..<((place + 1) * senders)], without: row)
            }
            found.withLock { $0.replaceSubrange(range, with: nearest) }
        }
        var links: [[Int]] = found.withLock { $0 }
        for (row, nearest) in links[..<senders].enumerated() {
            for other in nearest { links[other].append(row) }
        }
        neighbours = links
    }

    /// Mixes each row's probabilities with those of its neighbours, and of theirs.
    ///
    /// - Parameters:
    ///   - fixed: The first rows, whose labels are given and never change.
    ///   - reach: The weight of the neighbours, from 0 to below 1.
    func smoothed(_ probabilities: [[Float]], fixed: Int, reach: Float) -> [[Float]] {
        var current = probabilities
        for _ in 0..<Self.hops {
            current = probabilities.enumerated().map { row, own in
                if row < fixed || neighbours[row].isEmpty { return own }
                let weight = reach / Float(neighbours[row].count)
                var mixed: [Float] = own.map { (1 - reach) * $0 }
                for other in neighbours[row] {
                    for (label, probability) in current[other].enumerated() { mixed[label] += weight * probability }
                }
                return mixed
            }
        }
        return current
    }

    private static func unitVectors(_ values: [Float], rows: Int) -> [[Float]] {
        let width = values.count / rows
        let vectors: [[Float]] = (0..<rows).map { Array(values[($0 * width)..<(($0 + 1) * width)]) }
        let mean: [Float] = vectors.reduce([Float](repeating: 0, count: width)) { LBFGS.sum($0, 1 / Float(rows), times: $1) }
        return vectors.map { vector in
            let centred = LBFGS.sum(vector, -1, times: mean)
            let length = max(LBFGS.dot(centred, centred).squareRoot(), 1e-12)
            return centred.map { $0 / length }
        }
    }

    /// The places of the highest cosines, other than the row's own.
    private static func highest(of cosines: ArraySlice<Float>, without own: Int) -> [Int] {
        var best: [(place: Int, cosine: Float)] = []
        var least = -Float.infinity
        for (place, cosine) in cosines.enumerated() where cosine > least && place != own {
            best.insert((place, cosine), at: best.firstIndex { $0.cosine < cosine } ?? best.count)
            if best.count > nearest { best.removeLast() }
            if best.count == nearest { least = best[nearest - 1].cosine }
        }
        return best.map(\.place)
    }
}
