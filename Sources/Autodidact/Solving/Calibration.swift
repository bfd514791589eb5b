import Randomness

/// A mapping from a solver's raw confidence to the probability that its answer is right, fitted on judged answers.
///
/// Isotonic regression by pooling adjacent violators (Ayer et al. 1955; for classifiers Zadrozny and Elkan 2002). The mapping is monotonic
/// on any scale of confidence. It is valid for the model, task and solver that the answers came from.
///
/// ```swift
/// let judged = Certainty(probabilities: [0.2, 0.4, 0.9, 0.9], truths: [false, false, true, false])
/// if let calibration = Calibration(judged) { print(calibration.chance(of: 0.95)) }
/// ```
public struct Calibration: Sendable, Hashable, Codable {
    /// A range of confidences with one probability.
    public struct Step: Sendable, Hashable, Codable {
        /// The lowest confidence of the range; the first range also covers all lower ones.
        public let from: Double
        /// How many answers lie in it.
        public fileprivate(set) var answers: Int
        /// How many of these were right.
        public fileprivate(set) var right: Int

        /// The share that was right.
        public var chance: Double { Double(right) / Double(answers) }

        /// Merges the next higher range into this one.
        fileprivate mutating func pool(_ next: Step) { (answers, right) = (answers + next.answers, right + next.right) }
    }

    /// The ranges, in ascending order of confidence and probability.
    public let steps: [Step]
    /// The score to expect of free text, which is hardly ever right as a whole; nil for other answers, and from earlier releases.
    package var expectedScore: ExpectedScore?

    /// The minimum number of answers in a range; smaller ranges would claim certainty after a few right answers.
    private static let fewestAnswers = 10

    /// Fits a calibration to judged confidences; nil if there are none.
    public init?(_ judged: Certainty) {
        let pairs = zip(judged.probabilities, judged.truths).sorted { $0.0 < $1.0 }
        guard !pairs.isEmpty else { return nil }
        var steps: [Step] = []
        for (confidence, truth) in pairs {
            let step = Step(from: confidence, answers: 1, right: truth ? 1 : 0)
            if steps.last?.from == confidence {
                steps[steps.count - 1].pool(step)
            } else {
                // The previous range is complete only now.
                Self.settle(&steps)
                steps.append(step)
            }
        }
        Self.settle(&steps)
        self.steps = Self.joined(steps)
    }

    /// The probability that an answer with this confidence is right, 0…1.
    public func chance(of confidence: Double) -> Double { (steps.last { $0.from <= confidence } ?? steps[0]).chance }

    /// Pools the last range with preceding ranges whose probability is at least as high.
    private static func settle(_ steps: inout [Step]) {
        while steps.count > 1, steps[steps.count - 2].chance >= steps[steps.count - 1].chance {
            steps[steps.count - 2].pool(steps.removeLast())
        }
    }

    /// Merges ranges until each has enough answers; a remainder joins the last range.
    private static func joined(_ steps: [Step]) -> [Step] {
        var joined: [Step] = []
        for step in steps {
            if let last = joined.last, last.answers < fewestAnswers {
                joined[joined.count - 1].pool(step)
            } else {
                joined.append(step)
            }
        }
        if joined.count > 1, joined[joined.count - 1].answers < fewestAnswers { joined[joined.count - 2].pool(joined.removeLast()) }
        return joined
    }
}

extension Calibration {
    /// Decodes a calibration, and rejects ranges that are empty, inconsistent or not ascending.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        steps = try container.decode([Step].self, forKey: .steps)
        expectedScore = try container.decodeIfPresent(ExpectedScore.self, forKey: .expectedScore)
        let isRising = zip(steps, steps.dropFirst()).allSatisfy { $0.from < $1.from && $0.chance <= $1.chance }
        guard !steps.isEmpty, isRising, steps.allSatisfy({ $0.answers > 0 && 0...$0.answers ~= $0.right }) else {
            throw DecodingError.dataCorruptedError(
                forKey: .steps, in: container, debugDescription: "a calibration needs ranges whose chances rise within 0...1")
        }
    }

    /// The expected calibration error before and after calibrating.
    public struct Errors: Sendable, Hashable, Codable {
        /// The expected calibration error of the raw confidences, 0…1.
        public let raw: Double
        /// The expected calibration error after calibrating, estimated by two-fold cross-validation.
        public let calibrated: Double
        /// The number of answers that were judged.
        public let answers: Int
    }

    /// The calibration errors by two-fold cross-validation; nil with fewer than two answers.
    public static func errors(of judged: Certainty) -> Errors? {
        // Split at random, because problems often cycle through their levels.
        let drawn = Set(Array(judged.truths.indices).drawn(judged.truths.count / 2, key: SeedTree(root: 0)("calibration")))
        let halves = [true, false].map { isFirst in
            let places = judged.truths.indices.filter { drawn.contains($0) == isFirst }
            return Certainty(probabilities: places.map { judged.probabilities[$0] }, truths: places.map { judged.truths[$0] })
        }
        guard let first = Calibration(halves[0]), let second = Calibration(halves[1]), let raw = judged.calibrationError() else {
            return nil
        }
        let calibrated = Certainty(
            probabilities: halves[0].probabilities.map(second.chance) + halves[1].probabilities.map(first.chance),
            truths: halves[0].truths + halves[1].truths)
        return calibrated.calibrationError().map { Errors(raw: raw, calibrated: $0, answers: judged.truths.count) }
    }
}
