/// A training sequence together with its source question, so that the origin of all training data is known.
///
/// ```swift
/// let whole = TrainingExample(groups[0][0])  // all turns of the policy carry loss
/// let turns = groups[0][0].turns.map { Span($0, advantage: 0.5) }
/// let weighted = TrainingExample(SpanSample(question: problem.question, spans: turns), group: 1)
/// ```
public struct TrainingExample: Sendable, Hashable {
    /// The question that the sequence answers; it must be in the training split.
    public let question: Question
    /// The tokens and the objective's other inputs.
    public var sequence: TrainingSequence
    /// The context length needed to train on this example; the sequence's own length unless it is one of several answers.
    let neededContext: Int

    /// A sequence and its origin.
    public init(question: Question, sequence: TrainingSequence) {
        self.init(question: question, sequence: sequence, neededContext: sequence.tokenCount)
    }

    /// Creates an example that is skipped whenever a sequence of `neededContext` tokens would be.
    init(question: Question, sequence: TrainingSequence, neededContext: Int) {
        self.question = question
        self.sequence = sequence
        self.neededContext = neededContext
    }

    /// An episode, token for token as it was sampled; only the policy's own turns carry loss.
    ///
    /// - Parameters:
    ///   - advantage: The advantage of each trained token, if the objective uses one.
    ///   - group: The number shared by the episodes of one problem.
    ///   - reward: The scalar that objectives over pairs and sets compare.
    ///   - groupReward: The mean reward of the whole group.
    public init(
        _ episode: Episode, advantage: Float? = nil, group: Int = 0, reward: Float? = nil, groupReward: Float? = nil
    ) {
        self.init(episode.attempt, advantage: advantage, group: group, reward: reward, groupReward: groupReward)
    }

    /// An attempt, in the same way.
    public init(
        _ attempt: Attempt, advantage: Float? = nil, group: Int = 0, reward: Float? = nil, groupReward: Float? = nil
    ) {
        let spans = attempt.turns.map { Span($0, advantage: advantage) }
        self.init(SpanSample(question: attempt.question, spans: spans), group: group, reward: reward, groupReward: groupReward)
    }

    /// The same example with the logprobs of a reference policy.
    func referenced(_ reference: Logprobs<FullVocabulary>) -> TrainingExample {
        TrainingExample(question: question, sequence: sequence.referenced(reference), neededContext: neededContext)
    }
}

extension ExamplePair {
    /// Selects examples of a run's effect: three quarters with a changed verdict and the rest unchanged, as far as both are available.
    static func selection(before: [Episode], after: [Episode], count: Int = 8) -> [ExamplePair] {
        let pairs = zip(before, after)
        let changed = pairs.filter { $0.verdict.isCorrect != $1.verdict.isCorrect }
        let unchanged = pairs.filter { $0.verdict.isCorrect == $1.verdict.isCorrect }
        let fromChanged = min(changed.count, max(count * 3 / 4, count - unchanged.count))
        return (changed.prefix(fromChanged) + unchanged.prefix(count - fromChanged)).map(ExamplePair.init)
    }

    private init(before: Episode, after: Episode) {
        self.init(
            prompt: before.problem.prompt, before: before.response, verdictBefore: before.verdict, after: after.response,
            verdictAfter: after.verdict
        )
    }
}

/// The epochs, batch size and learning-rate schedule for training on a set of examples.
public struct TrainingPlan: Sendable, Hashable, Codable {
    /// Passes over all examples, each in a new random order.
    public let epochs: Int
    /// The maximum number of sequences in one optimiser step; the steps of an epoch are as even as possible.
    public let sequencesPerStep: Int
    /// The number of initial steps over which the learning rate rises linearly.
    public let warmUpSteps: Int
    /// The schedule applied on top of the warm-up; constant by default.
    public let schedule: RateSchedule
    /// The steps of the schedule taken in earlier training, so that an infinite schedule resumes after them.
    public let stepsBefore: Int
    /// The optimiser, with the full learning rate.
    public let optimizer: OptimizerParameters

    /// A plan; all counts must be positive, `warmUpSteps` and `stepsBefore` may be 0.
    public init(
        epochs: Int = 1, sequencesPerStep: Int, warmUpSteps: Int = 0, schedule: RateSchedule = .constant, stepsBefore: Int = 0,
        optimizer: OptimizerParameters
    ) {
        precondition(epochs > 0 && sequencesPerStep > 0 && min(warmUpSteps, stepsBefore) >= 0, "a training plan needs positive counts")
        self.epochs = epochs
        self.sequencesPerStep = sequencesPerStep
        self.warmUpSteps = warmUpSteps
        self.schedule = schedule
        self.stepsBefore = stepsBefore
        self.optimizer = optimizer
    }

    /// The number of optimiser steps in one epoch.
    public func stepsPerEpoch(examples: Int) -> Int {
        (examples + sequencesPerStep - 1) / sequencesPerStep
    }

    /// The optimiser's parameters at a step, counted from 0 over all epochs; `total` is how many there are, for schedules that end.
    public func optimizer(atStep step: Int, of total: Int = 0) -> OptimizerParameters {
        var parameters = optimizer
        if step < warmUpSteps { parameters.learningRate *= Float(step + 1) / Float(warmUpSteps + 1) }
        parameters.learningRate *= Float(schedule.factor(step: stepsBefore + step + 1, of: stepsBefore + total))
        return parameters
    }

    /// The index ranges of one epoch's batches over `units` indivisible groups of examples; their sizes differ by at most 1.
    func batches(examples: Int, units: Int) -> [Range<Int>] {
        let steps = min(stepsPerEpoch(examples: examples), units)
        return (0..<steps).map { $0 * units / steps..<($0 + 1) * units / steps }
    }
}

/// The rules for how a generation's training builds on earlier generations, which many papers vary in ablations.
///
/// `Workshop.begin` and `Workshop.pastEpisodes` carry it out. Earlier episodes come from the ledger, so a resumed run has the same pool.
public struct RoundSchedule: Sendable, Hashable, Codable {
    /// The starting point of training.
    public enum Start: String, Sendable, Hashable, Codable, CaseIterable {
        /// The incumbent (online RFT, B-STaR arXiv:2412.17256).
        case `continue`
        /// The base model, anew in every generation (STaR arXiv:2203.14465, ReST-EM arXiv:2312.06585).
        case restart
    }

    /// The treatment of the optimiser's moments and step count.
    public enum OptimizerMemory: String, Sendable, Hashable, Codable, CaseIterable {
        /// Carried over from the incumbent.
        case kept
        /// Reset to their initial state.
        case reset
    }

    /// The generations whose episodes are trained on.
    public enum Pool: Sendable, Hashable {
        /// Those of this generation.
        case thisRound
        /// Those of the given number of most recent generations, including this one.
        case window(Int)
        /// Those of all generations so far.
        case accumulated
    }

    /// The starting point of training.
    public var start: Start
    /// Whether the optimiser's state is kept or reset.
    public var optimizer: OptimizerMemory
    /// The generations whose episodes are trained on.
    public var pool: Pool
    /// The state that the KL, or the ratio of a preference objective, refers to.
    public var reference: ReferencePoint

    /// Creates a schedule; by default training continues from the incumbent on this round's episodes.
    public init(
        start: Start = .continue, optimizer: OptimizerMemory = .kept, pool: Pool = .thisRound, reference: ReferencePoint = .generationStart
    ) {
        self.start = start
        self.optimizer = optimizer
        self.pool = pool
        self.reference = reference
    }
}

/// A state of the policy that a reference can be taken from.
public enum ReferencePoint: String, Sendable, Hashable, Codable {
    /// The incumbent that this generation began with.
    case generationStart
    /// The incumbent before that one, or the base if there was none.
    case previous
    /// The model that the run began with.
    case base
}

extension Workshop {
    /// Whether the policy was still the base at a point.
    ///
    /// - Throws: Any error of the run's ledger.
    public func isBase(_ point: ReferencePoint) async throws -> Bool { try await state(point).weightsHash == base.weightsHash }

    /// The policy at a point.
    func state(_ point: ReferencePoint) async throws -> PolicySnapshot {
        switch point {
        case .generationStart: start
        case .previous: try await previous() ?? base
        case .base: base
        }
    }
}

extension RoundSchedule.Pool: LosslessStringConvertible, Codable {
    /// The text form used in settings: `this-round`, `window:N` or `accumulated`.
    public var description: String {
        switch self {
        case .thisRound: "this-round"
        case .window(let rounds): "window:\(rounds)"
        case .accumulated: "accumulated"
        }
    }

    /// Reads the text form; nil for anything else.
    public init?(_ description: String) {
        switch description {
        case "this-round": self = .thisRound
        case "accumulated": self = .accumulated
        default:
            guard description.hasPrefix("window:"), let rounds = Int(description.dropFirst(7)), rounds > 0 else { return nil }
            self = .window(rounds)
        }
    }

    /// Encodes the text form.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }

    /// Decodes the text form.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        guard let value = Self(try container.decode(String.self)) else {
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "this-round, accumulated or window:N with N from 1 up")
        }
        self = value
    }

    /// The earlier generations whose episodes belong to the pool in generation `number`.
    package func earlier(before number: Int) -> Range<Int> {
        switch self {
        case .thisRound: number..<number
        case .window(let rounds): max(1, number - rounds + 1)..<number
        case .accumulated: 1..<number
        }
    }
}
