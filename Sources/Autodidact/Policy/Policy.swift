public import Randomness

/// What a backend can do beyond sampling; a recipe lists what it needs and is refused early where it is missing.
public enum Capability: String, Sendable, Hashable, Codable, CaseIterable {
    /// Returns the logprob of every token of given sequences.
    case logprobs
    /// Accumulates gradients and takes optimiser steps.
    case training
    /// Saves and restores its whole learning state.
    case snapshots
}

/// A language model as the domain sees it: something that continues and scores sequences of tokens.
///
/// Laws, checked by `PolicyLaws` for each implementation: equal requests and weights give equal completions; a completion's
/// `logprobs` equal what `logprobs(of:)` says of the same tokens (within 1e-5 on the embedded engine); decoding an encoded text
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
    /// What it offers.
    var capabilities: Set<Capability> { get }
    /// The most tokens a sequence may have, prompt included.
    var contextLength: Int { get }

    /// Whether it gives the most probable continuation at temperature 0: some models elsewhere take no such temperature.
    var drawsGreedily: Bool { get }

    /// Whether its answers begin within thoughts that something else has opened and its prompts do not show, such as a server's template.
    var opensThoughts: Bool { get }

    /// The token that ends a turn of the policy; nil where turns have no end of their own.
    var endOfTurn: TokenID? { get }

    /// The tokens of a text; special tokens written in it are ordinary text.
    func encode(_ text: String) throws -> [TokenID]

    /// The tokens of a request to answer a text, as the model is used to being asked: a turn of a conversation, for one that has turns.
    func prompt(for text: String) throws -> [TokenID]

    /// The tokens of a conversation, with the model's turn opened.
    func prompt(of conversation: AskedConversation) throws -> [TokenID]

    /// The tokens of words and then calls of tools, in the model's own syntax and without the end of the turn.
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID]

    /// The text of an answer, with its calls of tools in the form `ToolCallForm.tagged`.
    func decodeWithCalls(_ tokens: [TokenID]) -> String

    /// The tokens between a finished turn of the policy and its next: the other side's turn that says the text, and the opening of the
    /// reply.
    ///
    /// - Parameter isClosed: Whether the policy's turn ended in its end-of-text token; where it was cut off, the end is supplied.
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID]

    /// The text of tokens, without special tokens.
    func decode(_ tokens: [TokenID]) -> String

    /// Continues each request's prompt `count` times. The result is in the order of the requests, then of the samples.
    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]]

    /// The logprob, under the model's own distribution, of each token of `targets` after its context.
    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>]
}

extension Policy {
    /// The tokens of a turn of the policy that says a text: the text and the end of the turn, where it has one.
    ///
    /// - Throws: What `encode` throws.
    public func turn(saying text: String) throws -> [TokenID] { try encode(text) + [endOfTurn].compactMap(\.self) }

    /// The conversation's transcript as one message: for models that know no turns.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try prompt(for: conversation.transcript) }

    /// The calls in the tagged form.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try encode(ToolCall.text(words, calling: calls)) }

    /// The text as it is.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { decode(tokens) }

    /// It does.
    public var drawsGreedily: Bool { true }

    /// They do not: what a prompt ends with shows it.
    public var opensThoughts: Bool { false }

    /// None.
    public var endOfTurn: TokenID? { nil }

    /// The text itself: for models that know no turns.
    public func prompt(for text: String) throws -> [TokenID] { try encode(text) }

    /// The text itself: for models that know no turns.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try encode(text) }
}

/// A policy that learns.
///
/// Gradients add up over calls until `optimizerStep` applies and clears them.
///
/// ```swift
/// let before = try await policy.snapshot()
/// let batch = TrainingBatch(examples.map(\.sequence))
/// let step = OptimizerParameters(learningRate: 1e-5)
/// let report = try await policy.learn(from: batch, objective: SupervisedFineTuning(), parameters: step)
/// print(report.objective.loss, report.optimizer.gradientNorm)
/// try await policy.restore(before)  // back to where it was, bit for bit
/// ```
public protocol TrainablePolicy: Policy {
    /// Evaluates the objective at the current logprobs and adds its gradient.
    ///
    /// The gradient with respect to the weights is carried by dLoss/dlogprob for each token alone, so every objective runs on every
    /// backend. All sequences of a batch are given to the objective at once: groups and pairs must not be split over batches.
    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport

    /// Applies the accumulated gradients and clears them.
    func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport

    /// Evaluates the objective at the current logprobs, and makes one step along its gradient and what was accumulated before.
    ///
    /// The same as `accumulateGradients` and `optimizerStep`, one after the other; a backend that is far away may need one pass where
    /// these need two.
    func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport)

    /// The whole learning state: weights, optimiser moments and step count.
    func snapshot() async throws -> PolicySnapshot

    /// A copy of the policy as it is now, which no longer learns: a reference for KL, or the incumbent.
    func frozen() async throws -> any Policy

    /// A copy of the policy as it is now that learns on its own, from an optimiser without memory: a critic in the making.
    func copy() async throws -> any TrainablePolicy

    /// Returns to a state taken from this policy or one of the same shape; accumulated gradients are cleared.
    func restore(_ snapshot: PolicySnapshot) async throws

    /// What the backend has measured of itself since this was last asked, by the names of `docs/METRICS.md`.
    ///
    /// The loop records it with each generation; nothing is decided by it.
    func takeReadings() async -> [String: Double]
}

extension TrainablePolicy {
    /// None.
    public func takeReadings() async -> [String: Double] { [:] }

    /// Accumulates the gradients, then makes the step.
    ///
    /// - Throws: What the two throw.
    public func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        let report = try await accumulateGradients(batch, objective: objective)
        return (report, try await optimizerStep(parameters))
    }
}

/// A token's index in its policy's vocabulary.
public typealias TokenID = Int32

/// What a recorded logprob is the logarithm of.
///
/// Ratios of two kinds mean nothing, so the kind is part of the type.
public protocol LogprobKind: Sendable {}

/// The model's own distribution: full vocabulary, temperature 1.
public enum FullVocabulary: LogprobKind {}

/// The full vocabulary after division of the logits by the sampling temperature.
public enum AfterTemperature: LogprobKind {}

/// The distribution a token was really drawn from: after temperature, top-k and top-p, normalised over what was kept.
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

/// How tokens are drawn from a policy.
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
    /// Texts that end a completion once they have been written (they stay part of it); the end-of-text token always does.
    public var stopStrings: [String]

    /// Options with the distribution of the model itself unless told otherwise.
    public init(temperature: Float = 1, topK: Int = 0, topP: Float = 1, maximumTokens: Int, stopStrings: [String] = []) {
        self.temperature = temperature
        self.topK = topK
        self.topP = topP
        self.maximumTokens = maximumTokens
        self.stopStrings = stopStrings
    }

    /// The most probable continuation.
    public static func greedy(maximumTokens: Int) -> SamplingOptions {
        SamplingOptions(temperature: 0, maximumTokens: maximumTokens)
    }
}

/// A prompt to be continued `count` times; sample `i` draws from the stream `key("sample", i)`.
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
    /// Names the random draws, so that they depend on nothing else.
    public let key: SeedTree

    /// A request for `count` continuations of `prompt`.
    public init(prompt: [TokenID], count: Int, key: SeedTree) {
        self.prompt = prompt
        self.count = count
        self.key = key
    }
}

/// Why a completion ended.
public enum StopReason: String, Sendable, Hashable, Codable {
    /// The policy wrote its end-of-text token, which is the completion's last token.
    case endOfText
    /// One of the stop strings was written.
    case stopString
    /// `maximumTokens` or the policy's context was reached.
    case length
}

/// One sampled continuation, token-exact.
public struct Completion: Sendable, Hashable, Codable {
    /// What was sampled, the end-of-text token included.
    public let tokens: [TokenID]
    /// [T], nats: under the model's own distribution; empty where a backend that cannot train does not tell.
    public let logprobs: Logprobs<FullVocabulary>
    /// [T], nats: under the distribution that was drawn from.
    ///
    /// Zeros where decoding was greedy; empty where the backend does not tell.
    public let drawnLogprobs: Logprobs<AfterTruncation>
    /// Why it ended.
    public let stopReason: StopReason
    /// Why there is no completion though one was asked for, as of a prompt that an endpoint does not answer; nil for one that is there.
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
    /// The place of a completion that did not come; nothing is known of what the policy would have said.
    public static func missing(_ reason: String) -> Completion {
        Completion(tokens: [], logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .length, missing: reason)
    }
}

/// A second policy that learns on its own: a critic, judge or reward model in the making.
///
/// It reads and writes as any policy does, and learns through the workshop alone, which refuses held-out problems: what teaches it is out
/// of reach by type.
///
/// ```swift
/// let critic = try await workshop.copy(of: .generationStart)
/// let lessons = try groups.joined().filter { $0.verdict.reward != nil }.map { episode in
///     let question = episode.problem.question, label = episode.verdict.isCorrect ? 0 : 1  // yes, no
///     return try LabelProbe.isCorrect(episode.response, to: question).lesson(label, about: question, for: critic)
/// }
/// let plan = TrainingPlan(sequencesPerStep: 32, optimizer: OptimizerParameters(learningRate: 1e-5))
/// try await workshop.train(critic, on: lessons, objective: SupervisedFineTuning(), plan: plan)
/// ```
public struct Critic: Policy {
    let learner: any TrainablePolicy

    init(_ learner: any TrainablePolicy) { self.learner = learner }

    /// A copy as it is now that goes on learning on its own, from an optimiser without memory.
    ///
    /// - Throws: What the policy throws.
    public func copy() async throws -> Critic { Critic(try await learner.copy()) }

    /// What identifies its weights.
    ///
    /// - Throws: What the policy throws.
    public var weightsHash: String { get async throws { try await learner.snapshot().weightsHash } }

    /// The name that the first policy was opened by.
    public var name: String { learner.name }
    /// What it offers.
    public var capabilities: Set<Capability> { learner.capabilities }
    /// The most tokens a sequence may have.
    public var contextLength: Int { learner.contextLength }
    /// Whether its answers begin within thoughts that its prompts do not show.
    public var opensThoughts: Bool { learner.opensThoughts }
    /// The token that ends a turn of it.
    public var endOfTurn: TokenID? { learner.endOfTurn }

    /// The tokens of a text.
    public func encode(_ text: String) throws -> [TokenID] { try learner.encode(text) }
    /// The tokens of a request to answer a text.
    public func prompt(for text: String) throws -> [TokenID] { try learner.prompt(for: text) }
    /// The tokens of a conversation.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try learner.prompt(of: conversation) }
    /// The tokens of words and calls of tools.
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

/// A policy whose inner layers can be asked, each through the final norm and head (the logit lens).
///
/// An early exit is a policy like any other: it samples, scores and is judged. Law: the exit after the last layer answers as the policy
/// itself does.
public protocol EarlyExitPolicy: Policy {
    /// How many blocks it has.
    var layers: Int { get }

    /// The policy that answers after so many of its blocks, as it is now, from 1 to `layers`.
    func exit(afterLayer layer: Int) async throws -> any Policy
}
