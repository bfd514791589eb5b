/// The character n-gram F-score (Popović 2015) with sacrebleu's defaults: orders 1 to 6, β = 2, case kept, white space removed.
enum ChrF {
    private static let orders = 6

    /// The matched, stated and expected n-grams of each order, against the reference that scores best.
    static func statistics(of response: String, references: [String]) -> [Double] {
        let stated = grams(in: response)
        let all = references.map { reference -> [Double] in
            zip(stated, grams(in: reference)).flatMap { own, expected -> [Double] in
                // sacrebleu leaves out an order for which the reference is too short.
                MatchCounts(expected.isEmpty ? [] : own, expected: expected).statistics
            }
        }
        return all.max { value(of: $0) < value(of: $1) } ?? [Double](repeating: 0, count: 3 * orders)
    }

    /// The score of one row's statistics, or of their sums over a corpus, 0…1.
    static func value(of sums: [Double]) -> Double {
        var precision = 0.0
        var recall = 0.0
        var counted = 0.0
        for start in stride(from: 0, to: sums.count, by: 3) {
            let stated = sums[start + 1]
            let expected = sums[start + 2]
            guard stated > 0, expected > 0 else { continue }
            precision += sums[start] / stated
            recall += sums[start] / expected
            counted += 1
        }
        let weighted: Double = 4 * precision + recall
        guard weighted > 0 else { return 0 }
        return 5 * precision * recall / weighted / counted
    }

    /// The n-grams of each order, packed with 21 bits for each scalar.
    private static func grams(in text: String) -> [[UInt128]] {
        let scalars: [UInt128] = Array(text.unicodeScalars).filter { !$0.properties.isWhitespace }.map { UInt128($0.value) }
        var all = [scalars]
        for order in 1..<orders {
            let longer = zip(all[order - 1], scalars.dropFirst(order)).map { (gram: UInt128, next: UInt128) in gram << 21 | next }
            all.append(longer)
        }
        return all
    }
}
