/// Two baselines for a job of preferences, which pick one response of a pair; a tie goes to the rejected one.
package struct PairRanker {
    /// Whether the chosen response is the longer one in at least half of the training rows.
    package let prefersLong: Bool
    private let classifier: WordClassifier

    /// Fits the pairs of some rows.
    package init(_ rows: [Job.Row]) {
        let pairs = rows.map(Self.pair)
        prefersLong = 2 * pairs.count { $0.chosen.count > $0.rejected.count } >= pairs.count
        classifier = WordClassifier(
            texts: pairs.flatMap { [$0.rejected, $0.chosen] }, classes: pairs.flatMap { _ in [0, 1] }, classCount: 2)
    }

    /// The response of the preferred length.
    package func pickByLength(_ row: Job.Row) -> String { pick(in: row) { Double(prefersLong ? $0.count : -$0.count) } }

    /// The response whose words are more like those of the chosen ones.
    package func pickByWords(_ row: Job.Row) -> String { pick(in: row) { classifier.probabilities(of: $0)[1] } }

    private func pick(in row: Job.Row, by score: (String) -> Double) -> String {
        let (chosen, rejected) = Self.pair(in: row)
        return score(chosen) > score(rejected) ? chosen : rejected
    }

    private static func pair(in row: Job.Row) -> (chosen: String, rejected: String) { (row.response ?? "", row.rejected ?? "") }
}
