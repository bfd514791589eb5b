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
