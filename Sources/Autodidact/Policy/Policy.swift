public import Randomness

/// A backend capability beyond sampling; a recipe that needs a missing one is refused before the run starts.
public enum Capability: String, Sendable, Hashable, Codable, CaseIterable {
    /// Returns the logprob of every token of given sequences.
    case logprobs
    /// Accumulates gradients and takes optimiser steps.
    case training
    /// Saves and restores its whole learning state.
    case snapshots
}

/// A language model that samples and scores token sequences.
///
/// Laws, checked by `PolicyLaws` for each implementation: equal requests and weights give equal completions; a completion's
/// `logprobs` equal those of `logprobs(of:)` for the same tokens (within 1e-5 on the embedded engine); decoding an encoded text
/// gives the text back.
///
/// ```swift
/// let question = try policy.prompt(for: "What is 17 + 25?")
/// let answer = ScoredSequence(context: question, targets: try policy.turn(saying: "42"))
/// let logprob = try await policy.logprobs(of: [answer])[0].sum  // nats, of the whole answer
/// ```
public protocol Policy: Sendable {
    /// The name it was opened by, such as `seedling` or a directory.
    var name: String { get }
    /// The capabilities of its backend.
    var capabilities: Set<Capability> { get }
    /// The most tokens a sequence may have, prompt included.
    var contextLength: Int { get }

    /// Whether it decodes greedily at temperature 0; some remote models do not accept that temperature.
    var drawsGreedily: Bool { get }

    /// Whether its responses start inside a reasoning block that its prompts do not show, as when a server's template opens one.
    var opensThoughts: Bool { get }

    /// The token that ends a turn of the policy; nil if there is no such token.
    var endOfTurn: TokenID? { get }

    /// The tokens of a text; special tokens written in it are ordinary text.
    func encode(_ text: String) throws -> [TokenID]

    /// The tokens of a prompt in the model's usual format: for a chat model, a user turn followed by the generation prompt.
    func prompt(for text: String) throws -> [TokenID]

    /// The tokens of a conversation, followed by the generation prompt.
    func prompt(of conversation: AskedConversation) throws -> [TokenID]

    /// The tokens of a text followed by tool calls in the model's own syntax, without the end-of-turn token.
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID]

    /// The text of a response, with its tool calls in the form `ToolCallForm.tagged`.
    func decodeWithCalls(_ tokens: [TokenID]) -> String

    /// The tokens between two turns of the policy: a user turn with the text, followed by the generation prompt.
    ///
    /// - Parameter isClosed: Whether the policy's turn ended with its end-of-text token; if it was truncated, that token is added.
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID]

    /// The text of tokens, without special tokens.
    func decode(_ tokens: [TokenID]) -> String

    /// Continues each request's prompt `count` times. The result is in the order of the requests, then of the samples.
    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]]

    /// The logprob, under the model's own distribution, of each token of `targets` after its context.
    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>]
}

extension Policy {
    /// The tokens of a policy turn with the given text, followed by the end-of-turn token if there is one.
    ///
    /// - Throws: Any error of `encode`.
    public func turn(saying text: String) throws -> [TokenID] { try encode(text) + [endOfTurn].compactMap(\.self) }

    /// The conversation's transcript as one prompt, for models without a chat format.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try prompt(for: conversation.transcript) }

    /// The calls in the tagged form.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try encode(ToolCall.text(words, calling: calls)) }

    /// The text as it is.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { decode(tokens) }

    /// True by default.
    public var drawsGreedily: Bool { true }

    /// False by default: the end of the prompt shows whether a reasoning block is open.
    public var opensThoughts: Bool { false }

    /// None.
    public var endOfTurn: TokenID? { nil }

    /// The text itself, for models without a chat format.
    public func prompt(for text: String) throws -> [TokenID] { try encode(text) }

    /// The text itself, for models without a chat format.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try encode(text) }
}

/// A policy that can be trained.
///
/// Gradients accumulate across calls until `optimizerStep` applies and clears them.
///
/// ```swift
/// let before = try await policy.snapshot()
/// let batch = TrainingBatch(examples.map(\.sequence))
/// let step = OptimizerParameters(learningRate: 1e-5)
/// let report = try await policy.learn(from: batch, objective: SupervisedFineTuning(), parameters: step)
/// print(report.objective.loss, report.optimizer.gradientNorm)
/// try await policy.restore(before)  // undoes the step, bit for bit
/// ```
public protocol TrainablePolicy: Policy {
    /// Evaluates the objective at the current logprobs and adds its gradient.
    ///
    /// The gradient with respect to the weights is carried by dLoss/dlogprob for each token alone, so every objective runs on every
    /// backend. All sequences of a batch are given to the objective at once: groups and pairs must not be split over batches.
    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport

    /// Applies the accumulated gradients and clears them.
    func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport

    /// Accumulates the objective's gradient at the current logprobs, then takes one optimiser step.
    ///
    /// Equivalent to `accumulateGradients` followed by `optimizerStep`, but a remote backend may need only one pass instead of two.
    func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport)

    /// The complete training state: weights, optimiser moments and step count.
    func snapshot() async throws -> PolicySnapshot

    /// A frozen copy of the current policy, for use as the KL reference or as the incumbent.
    func frozen() async throws -> any Policy

    /// An independently trainable copy of the current policy with a fresh optimiser, for example to initialise a critic.
    func copy() async throws -> any TrainablePolicy

    /// Restores a snapshot of this policy or of one with the same shape, and clears accumulated gradients.
    func restore(_ snapshot: PolicySnapshot) async throws

    /// The backend's own metrics since the last call, keyed by the names in `docs/METRICS.md`.
    ///
    /// The loop records them with each generation; they affect no decision.
    func takeReadings() async -> [String: Double]
}

extension TrainablePolicy {
    /// None.
    public func takeReadings() async -> [String: Double] { [:] }

    /// Accumulates the gradients, then takes the step.
    ///
    /// - Throws: Any error of `accumulateGradients` or `optimizerStep`.
    public func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        let report = try await accumulateGradients(batch, objective: objective)
        return (report, try await optimizerStep(parameters))
    }
}

/// A token's index in its policy's vocabulary.
public typealias TokenID = Int32

/// The distribution to which a recorded logprob belongs.
///
/// A ratio between two different kinds is meaningless, so the kind is part of the type.
public protocol LogprobKind: Sendable {}

/// The model's own distribution: full vocabulary, temperature 1.
public enum FullVocabulary: LogprobKind {}

/// The full vocabulary after division of the logits by the sampling temperature.
public enum AfterTemperature: LogprobKind {}

/// The distribution that a token was actually drawn from: after temperature, top-k and top-p, renormalised over the remaining tokens.
public enum AfterTruncation: LogprobKind {}

/// The logprobs of consecutive tokens, in nats, of one kind; mixing kinds does not compile.
public struct Logprobs<Kind: LogprobKind>: Sendable, Hashable, Codable {
    /// One value for each token, in nats.
    public let values: [Float]

    /// Wraps values that are known to be of this kind.
    public init(_ values: [Float]) {
        self.values = values
    }

    /// How many tokens the values belong to.
    public var count: Int { values.count }

    /// The logprob of the whole sequence.
    public var sum: Double { values.reduce(0) { $0 + Double($1) } }

    /// Encodes the bare list of numbers.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(values)
    }

    /// Decodes the bare list of numbers.
    public init(from decoder: any Decoder) throws {
        values = try decoder.singleValueContainer().decode([Float].self)
    }
}

/// The parameters for sampling tokens from a policy.
///
/// ```swift
/// let creative = SamplingOptions(temperature: 1, topP: 0.95, maximumTokens: 256, stopStrings: ["\n\n"])
/// let mostProbable = SamplingOptions.greedy(maximumTokens: 256)
/// ```
public struct SamplingOptions: Sendable, Hashable, Codable {
    /// Divides the logits; 0 means greedy (the most probable token, the lowest index on a tie).
    public var temperature: Float
    /// Keeps this many most probable tokens; 0 keeps all.
    public var topK: Int
    /// Keeps the fewest most probable tokens whose probabilities reach this sum; 1 keeps all.
    public var topP: Float
    /// The most tokens a completion may have.
    public var maximumTokens: Int
    /// Strings that end a completion and remain part of it; the end-of-text token always ends it.
    public var stopStrings: [String]

    /// Creates options; the defaults sample from the model's unmodified distribution.
    public init(temperature: Float = 1, topK: Int = 0, topP: Float = 1, maximumTokens: Int, stopStrings: [String] = []) {
        self.temperature = temperature
        self.topK = topK
        self.topP = topP
        self.maximumTokens = maximumTokens
        self.stopStrings = stopStrings
    }

    /// Options for greedy decoding.
    public static func greedy(maximumTokens: Int) -> SamplingOptions {
        SamplingOptions(temperature: 0, maximumTokens: maximumTokens)
    }
}

/// A request for `count` completions of a prompt; sample `i` draws from the stream `key("sample", i)`.
///
/// ```swift
/// let requests = try problems.map {
///     SamplingRequest(prompt: try policy.prompt(asking: $0.question), count: 4, key: seed(named: $0.id))
/// }
/// let groups = try await policy.sample(requests, options: SamplingOptions(maximumTokens: 64))
/// let texts = groups.map { $0.map { policy.decode($0.tokens) } }
/// ```
public struct SamplingRequest: Sendable, Hashable {
    /// The tokens that the policy continues.
    public let prompt: [TokenID]
    /// How many continuations are wanted.
    public let count: Int
    /// The key of the random draws; they depend on nothing else.
    public let key: SeedTree

    /// A request for `count` continuations of `prompt`.
    public init(prompt: [TokenID], count: Int, key: SeedTree) {
        self.prompt = prompt
        self.count = count
        self.key = key
    }
}

/// The reason why a completion ended.
public enum StopReason: String, Sendable, Hashable, Codable {
    /// The policy wrote its end-of-text token, which is the completion's last token.
    case endOfText
    /// One of the stop strings was written.
    case stopString
    /// `maximumTokens` or the policy's context was reached.
    case length
}

/// A sampled continuation with its exact tokens.
public struct Completion: Sendable, Hashable, Codable {
    /// The sampled tokens, including the end-of-text token.
    public let tokens: [TokenID]
    /// [T], nats: under the model's own distribution; empty if an inference-only backend does not report them.
    public let logprobs: Logprobs<FullVocabulary>
    /// [T], nats: under the distribution that was drawn from.
    ///
    /// Zeros for greedy decoding; empty if the backend does not report them.
    public let drawnLogprobs: Logprobs<AfterTruncation>
    /// Why it ended.
    public let stopReason: StopReason
    /// The reason why the completion is missing, for example because an endpoint refused the prompt; nil if it is present.
    public let missing: String?

    /// A completion as a sampler returns it.
    public init(
        tokens: [TokenID], logprobs: Logprobs<FullVocabulary>, drawnLogprobs: Logprobs<AfterTruncation>, stopReason: StopReason,
        missing: String? = nil
    ) {
        self.missing = missing
        self.tokens = tokens
        self.logprobs = logprobs
        self.drawnLogprobs = drawnLogprobs
        self.stopReason = stopReason
    }
}

extension Completion {
    /// A placeholder for a completion that the backend did not return.
    public static func missing(_ reason: String) -> Completion {
        Completion(tokens: [], logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .length, missing: reason)
    }
}

/// An independently trained second policy: a critic, judge or reward model.
///
/// It samples and scores like any policy, but its training methods are hidden. It can be trained only through the workshop, which
/// refuses held-out problems.
///
/// ```swift
/// let critic = try await workshop.copy(of: .generationStart)
/// let examples = try groups.joined().filter { $0.verdict.reward != nil }.map { episode in
///     let question = episode.problem.question, label = episode.verdict.isCorrect ? 0 : 1  // yes, no
///     return try LabelProbe.isCorrect(episode.response, to: question).trainingExample(label, about: question, for: critic)
/// }
/// let plan = TrainingPlan(sequencesPerStep: 32, optimizer: OptimizerParameters(learningRate: 1e-5))
/// try await workshop.train(critic, on: examples, objective: SupervisedFineTuning(), plan: plan)
/// ```
public struct Critic: Policy {
    let learner: any TrainablePolicy

    init(_ learner: any TrainablePolicy) { self.learner = learner }

    /// An independently trainable copy of the current critic with a fresh optimiser.
    ///
    /// - Throws: Any error of the policy.
    public func copy() async throws -> Critic { Critic(try await learner.copy()) }

    /// The SHA-256 of its weights.
    ///
    /// - Throws: Any error of the policy.
    public var weightsHash: String { get async throws { try await learner.snapshot().weightsHash } }

    /// The name of the policy that it was copied from.
    public var name: String { learner.name }
    /// The capabilities of its backend.
    public var capabilities: Set<Capability> { learner.capabilities }
    /// The most tokens a sequence may have.
    public var contextLength: Int { learner.contextLength }
    /// Whether its responses start inside a reasoning block that its prompts do not show.
    public var opensThoughts: Bool { learner.opensThoughts }
    /// The token that ends its turns.
    public var endOfTurn: TokenID? { learner.endOfTurn }

    /// The tokens of a text.
    public func encode(_ text: String) throws -> [TokenID] { try learner.encode(text) }
    /// The tokens of a prompt in the model's usual format.
    public func prompt(for text: String) throws -> [TokenID] { try learner.prompt(for: text) }
    /// The tokens of a conversation.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try learner.prompt(of: conversation) }
    /// The tokens of a text followed by tool calls.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try learner.encode(words, calling: calls) }
    /// The text of an answer with its calls.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { learner.decodeWithCalls(tokens) }
    /// The tokens between a finished turn and the next.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try learner.followUp(to: text, isClosed: isClosed) }
    /// The text of tokens.
    public func decode(_ tokens: [TokenID]) -> String { learner.decode(tokens) }

    /// Continues each prompt.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await learner.sample(requests, options: options)
    }

    /// The logprob of each target.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try await learner.logprobs(of: sequences)
    }
}

/// A policy whose intermediate layers can be decoded through the final norm and head (the logit lens).
///
/// An early exit is a policy like any other: it samples, scores and is judged. Law: the exit after the last layer answers as the policy
/// itself does.
public protocol EarlyExitPolicy: Policy {
    /// The number of transformer blocks.
    var layers: Int { get }

    /// The current policy, truncated after the given number of blocks, from 1 to `layers`.
    func exit(afterLayer layer: Int) async throws -> any Policy
}
