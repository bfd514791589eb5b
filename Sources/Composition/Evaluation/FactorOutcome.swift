public import Autodidact
import Systems

/// The effects of changes to the prompt on a model's accuracy and answers.
///
/// It encodes as `autodidact eval --vary FILE --json` prints it.
public struct FactorOutcome: Sendable, Encodable {
    /// The chance, at most, that any test finds an effect which does not exist.
    public static let errorRate = 0.05

    /// The model's name.
    public let model: String
    /// The task's slug.
    public let task: String
    /// The held-out problems that were asked at all levels.
    public let n: Int
    /// The samples of each problem at each level.
    public let k: Int
    /// The sampled tokens.
    public let tokens: Int
    /// One effect for each level that is no control, in the order of the file.
    public let effects: [Effect]
    /// The problems that were skipped because the token budget ran out or an endpoint failed; nil if there are none.
    public let leftOut: Int?
    /// Remarks on the result, one sentence each.
    public let notes: [String]

    /// The comparison of a level with its control.
    public struct Effect: Sendable, Encodable {
        /// The factor's name.
        public let factor: String
        /// The level's name.
        public let level: String
        /// `control` if the factor has such a level, else `unchanged`.
        public let control: String
        /// The problems whose responses all have a verdict on both sides.
        public let n: Int
        /// The share of right responses at this level, against that of the control.
        public let accuracy: Test
        /// The share of answers that differ between level and control, against the share that differs between samples of one prompt.
        public let changed: Test
    }

    /// A paired test of a share against its baseline.
    public struct Test: Sendable, Encodable {
        /// The share, 0…1.
        public let value: Double
        /// The share that is expected without an effect.
        public let baseline: Double
        /// Their difference, with its 95 % bootstrap interval over problems, which is not corrected.
        public let difference: Estimate
        /// The p-value of the sign-flip test.
        public let pValue: Double
        /// The p-value after Holm's correction over all tests of the outcome.
        public let adjustedP: Double
        /// Whether `adjustedP` is at most `errorRate`.
        public let isSignificant: Bool

        fileprivate init(_ value: Double, difference_P: [Double], p: FactorContrast.PValue) {
            let mean = difference_P.reduce(0, +) / Double(difference_P.count)
            let interval = Bootstrap.interval(ofMean: difference_P, within: -1...1)
            (self.value, baseline) = (value, min(1, max(0, value - mean)))
            difference = Estimate(mean, low: interval.low, high: interval.high)
            (pValue, adjustedP, isSignificant) = (p.raw, p.adjusted, p.adjusted <= FactorOutcome.errorRate)
        }
    }

    init(_ result: FactorExperiment.Result, model: String, task: String, samples: Int, problems: Int, notes: [String]) {
        (self.model, self.task, n, k, tokens, self.notes) = (model, task, result.problems, samples, result.tokens, notes)
        leftOut = problems > result.problems ? problems - result.problems : nil
        effects = zip(result.contrasts, FactorContrast.tests(of: result.contrasts)).map { contrast, p in
            Effect(
                factor: contrast.factor, level: contrast.level, control: contrast.control, n: contrast.excess_P.count,
                accuracy: Test(contrast.accuracies.candidateMean, difference_P: contrast.accuracies.difference_P, p: p.accuracy),
                changed: Test(contrast.changed, difference_P: contrast.excess_P, p: p.answers))
        }
    }
}
