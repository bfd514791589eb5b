/// The pairwise ranking accuracy of a judge, which measures its value as a reward before any training.
///
/// This is the metric of EditScore's benchmark of reward models (arXiv:2509.23909). Ties count half, so a constant judge scores ½, as
/// does one that guesses.
///
/// ```swift
/// let said = [(score: 0.9, truth: 1.0), (score: 0.4, truth: 0.0), (score: 0.6, truth: 0.0)]
/// print(RankingAccuracy([said])?.share.value ?? 0)  // 1: both wrong responses rank below the right one
/// ```
public struct RankingAccuracy: Sendable, Hashable, Codable {
    /// The number of pairs of responses to one problem that differ in true score and were both scored by the judge.
    public let pairs: Int
    /// The share of correctly ordered pairs, averaged over problems, with its 95 % interval.
    public let share: Estimate

    /// The accuracy on the judged responses to each problem; nil without a pair.
    ///
    /// Responses without a score or without a true score are ignored.
    public init?(_ judged_P: [[(score: Double?, truth: Double?)]]) {
        var (pairs, share_P) = (0, [Double]())
        for judged in judged_P {
            let known = judged.compactMap { judged in judged.score.flatMap { score in judged.truth.map { (score: score, truth: $0) } } }
            var (right, all) = (0.0, 0)
            for better in known {
                for worse in known where worse.truth < better.truth {
                    all += 1
                    right += better.score > worse.score ? 1 : better.score == worse.score ? 0.5 : 0
                }
            }
            guard all > 0 else { continue }
            pairs += all
            share_P.append(right / Double(all))
        }
        guard !share_P.isEmpty else { return nil }
        let interval = Bootstrap.interval(ofMean: share_P, within: 0...1)
        self.pairs = pairs
        share = Estimate(share_P.reduce(0, +) / Double(share_P.count), low: interval.low, high: interval.high)
    }
}
