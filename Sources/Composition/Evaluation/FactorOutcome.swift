public import Autodidact
import Systems

/// The effects of changes to the prompt on a model's accuracy and answers; each change is a level of a factor in the file of `--vary`.
///
/// It encodes as `autodidact eval --vary FILE --json` prints it.
public struct FactorOutcome: Sendable, Encodable {
    /// The chance, at most, that any test finds an effect which does not exist.
    public static let errorRate = 0.05

    /// The model's name.
    public let model: String
    /// The task's name.
    public let task: String
    /// The number of held-out problems that were asked at every level.
    public let n: Int
    /// The number of responses that were sampled for each problem at each level.
    public let k: Int
    /// The total number of sampled tokens.
    public let tokens: Int
    /// The effect of each level other than the controls, in the order of the file.
    public let effects: [Effect]
    /// The number of problems that were skipped because the token budget ran out or an endpoint failed; nil if there are none.
    public let leftOut: Int?
    /// Remarks on the result, one sentence each.
    public let notes: [String]

    /// The comparison of one level of a factor (a variant of the prompt) with that factor's control.
    public struct Effect: Sendable, Encodable {
        /// The factor's name.
        public let factor: String
        /// The level's name.
        public let level: String
        /// What the level is compared with: `control` if the factor has a level of that name, or else `unchanged`, the original prompt.
        public let control: String
        /// The number of problems for which every response got a verdict, both at this level and in the control.
        public let n: Int
        /// The test of the accuracy at this level against the accuracy of the control.
        public let accuracy: Test
        /// The test of whether this level changes the model's answers.
        ///
        /// It compares how often answers differ between level and control with how often two samples for the same prompt differ.
        public let changed: Test
    }

    /// A paired test of a share against its baseline.
    public struct Test: Sendable, Encodable {
        /// The measured share, 0…1.
        public let value: Double
        /// The share that would be expected if the level had no effect.
        public let baseline: Double
        /// `value` minus `baseline`, with a 95 % bootstrap interval over problems that is not corrected for multiple comparisons.
        public let difference: Estimate
        /// The p-value of `difference`, from a sign-flip permutation test.
        public let pValue: Double
        /// `pValue` after Holm's correction for all tests in the result.
        public let adjustedP: Double
        /// Whether `adjustedP` is at most 0.05.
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
