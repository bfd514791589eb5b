import Texts

/// A paired statistical comparison of two policies on the same problems.
///
/// ```swift
/// let (before, after) = (try store.baseline(of: "first"), try store.incumbentEvaluation(of: "first"))
/// let comparison = try PairedComparison.between(incumbent: before, candidate: after)
/// print("better by", comparison.meanAtK.value, "p =", comparison.pValue, "on", comparison.n, "problems")
/// ```
public struct PairedComparison: Sendable, Hashable, Codable {
    /// Problems compared.
    public let n: Int
    /// Mean over problems of (candidate − incumbent) mean@k, with its paired bootstrap interval.
    public let meanAtK: Estimate
    /// The two-sided p-value of the difference in mean@k, from a paired sign-flip permutation test.
    public let pValue: Double
    /// The difference in greedy accuracy.
    public let greedyDifference: Double
    /// The number of problems whose greedy response is correct for the candidate and wrong for the incumbent.
    ///
    /// In `eval`, the candidate is `--model` and the incumbent is `--compare`.
    public let won: Int
    /// The number of problems whose greedy response is wrong for the candidate and correct for the incumbent.
    public let lost: Int
    /// The p-value of `won` against `lost`, from an exact two-sided McNemar test.
    public let mcNemarP: Double

    /// A finished comparison.
    public init(
        n: Int, meanAtK: Estimate, pValue: Double, greedyDifference: Double, won: Int, lost: Int, mcNemarP: Double
    ) {
        self.n = n
        self.meanAtK = meanAtK
        self.pValue = pValue
        self.greedyDifference = greedyDifference
        self.won = won
        self.lost = lost
        self.mcNemarP = mcNemarP
    }
}

extension PairedComparison {
    /// Compares two evaluations of the same problems in the same order.
    ///
    /// The interval is the 95 % percentile bootstrap of the mean difference over problems. If all differences are equal it is a bound
    /// instead, which has zero width only if both sides have the same weights. `pValue` enumerates all sign flips of the differences, so it
    /// needs no Monte Carlo correction; `mcNemarP` is the exact binomial. Problems that one side could not judge are excluded from the
    /// affected statistic, and `n` counts those in the mean@k difference.
    ///
    /// - Throws: `ComparisonError` if the problems or conditions differ, or if nothing is left to compare.
    public static func between(
        incumbent: EvaluationResult, candidate: EvaluationResult
    ) throws(ComparisonError) -> PairedComparison {
        PairedComparison(try PairedOutcomes(incumbent: incumbent, candidate: candidate))
    }

    /// The comparison of outcomes that are joined already.
    package init(_ pairs: PairedOutcomes) {
        // Equal weights cannot differ on any problem; different weights may differ on unseen problems even if they agree on these.
        let interval =
            pairs.areSameWeights
            ? Bootstrap.interval(ofMean: pairs.difference_P) : Bootstrap.interval(ofMean: pairs.difference_P, within: -1...1)
        self.init(
            n: pairs.difference_P.count,
            meanAtK: Estimate(pairs.meanDifference, low: interval.low, high: interval.high),
            pValue: SignFlipTest.pTwoSided(pairs.difference_P),
            greedyDifference: pairs.greedyCompared == 0 ? 0 : Double(pairs.won - pairs.lost) / Double(pairs.greedyCompared),
            won: pairs.won,
            lost: pairs.lost,
            mcNemarP: McNemarTest.pTwoSided(won: pairs.won, lost: pairs.lost)
        )
    }
}

/// An error in comparing two evaluations.
public enum ComparisonError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The lists of problems differ, first at `index`; an id is nil if its list has ended.
    case differentProblems(index: Int, incumbent: String?, candidate: String?)
    /// They differ in split, samples per problem or temperature.
    case differentConditions(what: String, incumbent: String, candidate: String)
    /// No problem has a judged sample in both evaluations.
    case nothingJudged

    /// The error message.
    public var description: String {
        switch self {
        case .differentProblems(let index, let incumbent, let candidate):
            "the evaluations differ in their problems from number \(index + 1) on: \(incumbent?.shown ?? "no problem") against "
                + "\(candidate?.shown ?? "no problem"); evaluate both on one list"
        case .differentConditions(let what, let incumbent, let candidate):
            "the evaluations differ in \(what): \(incumbent) against \(candidate); evaluate both in the same way"
        case .nothingJudged: "no problem has a judged sample in both evaluations; look at what the verifier reports as unscorable"
        }
    }
}
