/// The way in which the statistics of rows combine to the value of a measure.
enum Aggregation: Sendable {
    /// Rows have one number.
    case mean
    /// Rows have `MatchCounts.statistics`.
    case microF1
    /// Rows have `ChrF.statistics`.
    case chrF
    /// Rows have the label's index and `MatchCounts.statistics` for each label that they state or expect.
    case macroF1
    /// Rows have the stated and the expected number.
    case spearman

    /// The value as a function of the number of times that each row counts; 0 without rows.
    ///
    /// Sorting and copying are done once, so that a resample takes linear time.
    func evaluator(of rows: [[Double]]) -> ([Double]) -> Double {
        guard !rows.isEmpty else { return { _ in 0 } }
        switch self {
        case .mean: return Self.summing(rows.map { [$0[0], 1] }) { $0[0] / $0[1] }
        case .microF1: return Self.summing(rows) { MatchCounts.f1(of: $0) }
        case .chrF: return Self.summing(rows) { ChrF.value(of: $0) }
        case .macroF1: return Self.averagingLabels(rows)
        case .spearman: return Self.correlatingRanks(rows)
        }
    }

    private static func summing(_ rows: [[Double]], value: @escaping ([Double]) -> Double) -> ([Double]) -> Double {
        let width = rows[0].count
        let flat = Array(rows.joined())
        return { weights in
            var sums = [Double](repeating: 0, count: width)
            for (row, weight) in weights.enumerated() where weight > 0 {
                let start = row * width
                for column in 0..<width { sums[column] += weight * flat[start + column] }
            }
            return value(sums)
        }
    }

    /// The mean F1 of the labels that are stated or expected at least once; 1 if there are none.
    private static func averagingLabels(_ rows: [[Double]]) -> ([Double]) -> Double {
        var labels: [Double: [(row: Int, matched: Double, items: Double)]] = [:]
        for (index, row) in rows.enumerated() {
            for start in stride(from: 0, to: row.count, by: 4) {
                let items: Double = row[start + 2] + row[start + 3]
                labels[row[start], default: []].append((row: index, matched: row[start + 1], items: items))
            }
        }
        let ordered = labels.sorted { $0.key < $1.key }.map { $0.value }
        return { weights in
            var sum = 0.0
            var counted = 0.0
            for entries in ordered {
                var matched = 0.0
                var items = 0.0
                for entry in entries {
                    matched += weights[entry.row] * entry.matched
                    items += weights[entry.row] * entry.items
                }
                guard items > 0 else { continue }
                sum += 2 * matched / items
                counted += 1
            }
            return counted > 0 ? sum / counted : 1
        }
    }

    /// Pearson's correlation of mean ranks; 0 if either side is constant.
    private static func correlatingRanks(_ rows: [[Double]]) -> ([Double]) -> Double {
        let stated = denseRanks(of: rows.map { $0[0] })
        let expected = denseRanks(of: rows.map { $0[1] })
        return { weights in
            let first = centredRanks(of: stated, weights: weights)
            let second = centredRanks(of: expected, weights: weights)
            var product = 0.0
            var firstSquares = 0.0
            var secondSquares = 0.0
            for (row, weight) in weights.enumerated() {
                let x = first[stated[row]]
                let y = second[expected[row]]
                product += weight * x * y
                firstSquares += weight * x * x
                secondSquares += weight * y * y
            }
            let norm = (firstSquares * secondSquares).squareRoot()
            return norm > 0 ? product / norm : 0
        }
    }

    /// The number of distinct smaller values, for each value.
    private static func denseRanks(of values: [Double]) -> [Int] {
        var ranks: [Double: Int] = [:]
        for (rank, value) in Set(values).sorted().enumerated() { ranks[value] = rank }
        return values.map { ranks[$0, default: 0] }
    }

    /// For each dense rank, the mean rank of its rows minus that of all rows.
    private static func centredRanks(of dense: [Int], weights: [Double]) -> [Double] {
        var ranks = [Double](repeating: 0, count: dense.count)
        for row in dense.indices { ranks[dense[row]] += weights[row] }
        let total: Double = weights.reduce(0, +)
        var below = -total / 2
        for index in ranks.indices {
            let tied = ranks[index]
            ranks[index] = below + tied / 2
            below += tied
        }
        return ranks
    }
}
