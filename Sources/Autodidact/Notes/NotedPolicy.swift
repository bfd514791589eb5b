public import Randomness
import Synchronization

/// A frozen model with a notebook in its prompts.
///
/// Its snapshot is the notebook's text, so the loop, the gate and rollbacks work without training.
///
/// ```swift
/// let noted = NotedPolicy(policy, notebook: Notebook([Note(.rule, "Answer with a number only.")]))
/// let question = SamplingRequest(prompt: try noted.prompt(for: "What is 17 + 25?"), count: 1, key: SeedTree(root: 1))
/// print(noted.decode(try await noted.sample([question], options: .greedy(maximumTokens: 8))[0][0].tokens))
/// ```
public final class NotedPolicy: TrainablePolicy, ConstrainedPolicy {
    /// The model without notes.
    public let model: any Policy
    /// Whether the model is behind an API, where its weights may change and its responses cannot be held to a set of labels.
    public let isAtEndpoint: Bool
    private let hidesOwn: Bool
    private let state: Mutex<(notebook: Notebook, round: UInt64?)>

    /// A model with a notebook.
    public convenience init(_ model: any Policy, notebook: Notebook = Notebook(), isAtEndpoint: Bool = false) {
        self.init(model, notebook: notebook, isAtEndpoint: isAtEndpoint, hidesOwn: false, round: nil)
    }

    private init(_ model: any Policy, notebook: Notebook, isAtEndpoint: Bool, hidesOwn: Bool, round: UInt64?) {
        (self.model, self.isAtEndpoint, self.hidesOwn) = (model, isAtEndpoint, hidesOwn)
        state = Mutex((notebook, round))
    }

    /// The present notes.
    public var notebook: Notebook {
        get { state.withLock { $0.notebook } }
        set { state.withLock { $0.notebook = newValue } }
    }

    /// The same model with other notes; `hidesOwn` is as in `Notebook.notes(for:hidesOwn:)`.
    public func with(_ notebook: Notebook, hidesOwn: Bool = false) -> NotedPolicy {
        NotedPolicy(model, notebook: notebook, isAtEndpoint: isAtEndpoint, hidesOwn: hidesOwn, round: state.withLock { $0.round })
    }

    /// Gives requests to an endpoint the seeds of a round, so that answers which were kept from another round are not used again.
    public func enter(round: SeedTree) { state.withLock { $0.round = isAtEndpoint ? round.key : nil } }

    /// The model's name.
    public var name: String { model.name }
    /// Snapshots, and logprobs if the model has them.
    public var capabilities: Set<Capability> { model.capabilities.subtracting([.training]).union([.snapshots]) }
    /// The model's context.
    public var contextLength: Int { model.contextLength }
    /// As the model.
    public var drawsGreedily: Bool { model.drawsGreedily }
    /// As the model.
    public var opensThoughts: Bool { model.opensThoughts }
    /// As the model.
    public var endOfTurn: TokenID? { model.endOfTurn }

    /// The model's tokens of a text.
    public func encode(_ text: String) throws -> [TokenID] { try model.encode(text) }
    /// The model's tokens of a text with tool calls.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try model.encode(words, calling: calls) }
    /// The model's tokens between two turns, without notes.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try model.followUp(to: text, isClosed: isClosed) }
    /// The model's text of tokens.
    public func decode(_ tokens: [TokenID]) -> String { model.decode(tokens) }
    /// The model's text of a response with tool calls.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { model.decodeWithCalls(tokens) }

    /// The tokens of a user's message with its notes.
    public func prompt(for text: String) throws -> [TokenID] { try prompt(of: AskedConversation([ConversationTurn(.user, text)])) }

    /// The tokens of a conversation with its notes; the last of them are left out if the context has no room for a response.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] {
        var notes = notebook.notes(for: conversation.lastQuestion, hidesOwn: hidesOwn)
        while true {
            let tokens = try model.prompt(continuing: conversation.adding(notes))
            guard tokens.count > contextLength - min(contextLength / 4, 512), let last = notes.lastIndex(where: { $0.kind != .system })
            else { return tokens }
            notes.remove(at: last)
        }
    }

    /// The model's continuations of prompts, which hold their notes already.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await model.sample(inRound(requests), options: options)
    }

    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        try await Decoding.completions(
            of: inRound(requests), options: options, allowed: isAtEndpoint ? [] : allowed, lastIsGreedy: lastIsGreedy, by: model)
    }

    /// The model's logprobs.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try await model.logprobs(of: sequences)
    }

    private func inRound(_ requests: [SamplingRequest]) -> [SamplingRequest] {
        guard let round = state.withLock({ $0.round }) else { return requests }
        return requests.map { SamplingRequest(prompt: $0.prompt, count: $0.count, key: $0.key(named: "round \(round)")) }
    }

    /// The notebook's text in the place of weights.
    public func snapshot() -> PolicySnapshot { PolicySnapshot(weights: Array(notebook.text.utf8), optimizer: []) }

    /// Replaces the notebook by that of a snapshot.
    ///
    /// - Throws: `NotebookError` if the snapshot holds none.
    public func restore(_ snapshot: PolicySnapshot) throws { notebook = try Notebook(snapshot) }

    /// A copy with the present notes.
    public func frozen() -> any Policy { with(notebook, hidesOwn: hidesOwn) }

    /// A copy with the present notes.
    public func copy() -> any TrainablePolicy { with(notebook, hidesOwn: hidesOwn) }

    /// Throws `NotesError.notTrainable`.
    public func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) throws -> ObjectiveReport {
        throw NotesError.notTrainable(model: name)
    }

    /// Throws `NotesError.notTrainable`.
    public func optimizerStep(_ parameters: OptimizerParameters) throws -> OptimizerReport { throw NotesError.notTrainable(model: name) }
}

extension TrainablePolicy {
    /// Whether the policy learns notes in place of weights.
    var learnsNotes: Bool { asNoted != nil }

    /// Whether the model is behind an API, so that equal snapshots may answer differently over time.
    var mayDrift: Bool { asNoted?.isAtEndpoint == true }

    /// The policy with its notebook; nil if it has none.
    var asNoted: NotedPolicy? { self as? NotedPolicy }
}

extension Notebook {
    /// The notebook in a snapshot of a `NotedPolicy`.
    public init(_ snapshot: PolicySnapshot) throws(NotebookError) {
        try self.init(text: String(decoding: snapshot.weights, as: UTF8.self), file: "the stored notes")
    }
}
