import Autodidact

/// The mapping from an environment's rewards to verdicts.
struct RewardScale: Sendable, Hashable {
    /// The possible sums of an episode's rewards, which become scores from 0 to 1.
    let range: ClosedRange<Double>
    /// The sum from which an episode is correct.
    let threshold: Double

    private var width: Double { range.upperBound - range.lowerBound }

    /// The verdict on an episode by the sum of its rewards; nil if the sum is out of range.
    func verdict(onSum sum: Double, feedback: String) -> Verdict? {
        // Ten rewards of 0.1 must reach 1, also if the environment computes them in single precision.
        let tolerance = 1e-6 * width
        guard sum >= range.lowerBound - tolerance, sum <= range.upperBound + tolerance else { return nil }
        let score = sum >= range.upperBound - tolerance ? 1 : max(0, (sum - range.lowerBound) / width)
        return sum >= threshold - tolerance ? .correct(score: score, feedback: feedback) : .wrong(score: score, feedback: feedback)
    }

    /// The verdict on a turn before the last by the sign of its reward; nil for 0, which most environments give for any move.
    func verdict(onStep reward: Double, feedback: String) -> Verdict? {
        reward == 0 ? nil : reward < 0 ? .wrong(feedback) : .correct(score: min(1, reward / width), feedback: feedback)
    }
}
