public import Randomness

/// A source of continuations and logprobs for raw prompts, such as a workshop.
public protocol ContinuationSource: LogprobSource {
    /// Continuations of raw prompts, in the order of the requests, then of the samples.
    func continuations(of requests: [SamplingRequest], options: SamplingOptions, by policy: (any Policy)?) async throws -> [[Completion]]
}

extension Workshop: ContinuationSource {}

extension BlindWorkshop: ContinuationSource {}

/// A tree search over the steps of responses to many questions, in which one policy writes and critic policies judge.
///
/// Each option is one sampled step. A new non-terminal node gets fast rollouts, which the outcome critic judges, and the value critic
/// scores the node itself. A text that is too long for a critic has no score: such a rollout is ignored, and such a node is closed
/// unscored. The search has no access to a verifier or reference. Only kept tokens are counted here: tokens beyond a response's own
/// limit, sampled because others in its batch had a higher one, are dropped and appear only in the workshop's count.
public struct TextSearch: Sendable {
    private let source: any ContinuationSource
    private let writer: any Policy
    private let valueCritic: CriticReader
    private let outcomeCritic: CriticReader
    private let settings: TextSearchSettings
    private let growth: TreeSearch<TextState>
    private let maximumTokens: Int
    private let segmenter: StepSegmenter

    /// A search of these parts.
    ///
    /// - Parameters:
    ///   - writer: The policy that writes the steps.
    ///   - valueCritic: Estimates whether a prefix leads to a right answer.
    ///   - outcomeCritic: Estimates whether a finished response is right.
    ///   - growth: The search algorithm; built from `settings` if nil.
    ///   - maximumTokens: The token limit of a response.
    public init(
        source: any ContinuationSource, writer: any Policy, valueCritic: any Policy, outcomeCritic: any Policy,
        settings: TextSearchSettings, growth: TreeSearch<TextState>? = nil, maximumTokens: Int
    ) {
        self.source = source
        self.writer = writer
        self.valueCritic = CriticReader(valueCritic, source: source)
        self.outcomeCritic = CriticReader(outcomeCritic, source: source)
        self.settings = settings
        self.growth = growth ?? settings.search
        self.maximumTokens = maximumTokens
        segmenter = settings.segmenter(maximumTokens: maximumTokens)
    }

    /// One tree for each question, grown in lockstep; the draws of a tree are keyed by `key` and its question.
    ///
    /// - Throws: `SearchError`, `RolloutError`, `CancellationError`, or any error of the policies.
    public func trees(for questions: [Question], key: SeedTree) async throws -> [SearchTree<TextState>] {
        let trees = try questions.map { SearchTree(root: try beginning(of: $0), key: key(named: $0.id)) }
        return try await growth.run(trees) {
            try await options(for: $0)
        } evaluate: {
            try await evaluations(of: $0)
        }
    }

    func beginning(of question: Question) throws -> TextState {
        TextState(question: question, prompt: try writer.promptWithRoom(asking: question))
    }

    private func room(after state: TextState) -> Int {
        let written = state.responseTokens.count
        return max(0, min(maximumTokens - written, writer.contextLength - state.prompt.count - written))
    }

    func options(for requests: [ExpansionRequest<TextState>]) async throws -> [[SearchOption<TextState>]] {
        let rooms = requests.map { room(after: $0.state) }
        let sampling = segmenter.sampling(temperature: settings.temperature, room: rooms.max() ?? 0)
        let completions = try await source.continuations(
            of: requests.map { SamplingRequest(prompt: $0.state.tokens, count: $0.count, key: $0.key) }, options: sampling, by: writer)
        return zip(zip(requests, rooms), completions).map { request, completions in
            completions.map { completion in
                let state = request.0.state.appending(completion, room: request.1, isWhole: false, decode: writer.decode)
                return SearchOption(state: state, isTerminal: state.isFinished, tokens: min(request.1, completion.tokens.count))
            }
        }
    }

    private func evaluations(of requests: [EvaluationRequest<TextState>]) async throws -> [NodeEvaluation<TextState>?] {
        let rollouts = try await rollouts(for: requests)
        var ends: [TextState] = []
        for (request, rollouts) in zip(requests, rollouts) { ends += request.isTerminal ? [request.state] : rollouts.map(\.state) }
        var outcomes = try await outcomeCritic.read(ends)[...]
        let values = try await valueCritic.read(requests.map(\.state))
        return requests.indices.map { i in
            let judged = outcomes.prefix(requests[i].isTerminal ? 1 : rollouts[i].count)
            outcomes = outcomes.dropFirst(judged.count)
            return evaluation(isTerminal: requests[i].isTerminal, value: values[i], rollouts: rollouts[i], outcomes: Array(judged))
        }
    }

    /// Combines the critics' scores for a node; `outcomes` are those of its own text or of its rollouts.
    ///
    /// A rollout that is too long for the outcome critic is ignored; if all are, or the node itself is too long, the node is unread.
    private func evaluation(
        isTerminal: Bool, value: (probability: Double?, tokens: Int), rollouts: [(state: TextState, tokens: Int)],
        outcomes: [(probability: Double?, tokens: Int)]
    ) -> NodeEvaluation<TextState> {
        let finished = zip(rollouts, outcomes).compactMap { rollout, outcome in
            outcome.probability.map { FinishedRollout(state: rollout.state, outcome: $0, tokens: rollout.tokens) }
        }
        let hasNoValue = value.probability == nil
        let hasNoOutcome = !outcomes.isEmpty && outcomes.allSatisfy { $0.probability == nil }
        return NodeEvaluation(
            value: value.probability, outcome: isTerminal ? outcomes.first?.probability : nil, rollouts: finished,
            tokensScored: outcomes.reduce(value.tokens) { $0 + $1.tokens },
            tokensUnread: rollouts.reduce(0) { $0 + $1.tokens } - finished.reduce(0) { $0 + $1.tokens },
            isUnread: hasNoValue && settings.valueWeight != 0 || hasNoOutcome && (isTerminal || settings.outcomeWeight != 0))
    }

    /// The rollouts of each non-terminal node, with the number of tokens sampled for them.
    func rollouts(for requests: [EvaluationRequest<TextState>]) async throws -> [[(state: TextState, tokens: Int)]] {
        let open = requests.filter { !$0.isTerminal }
        let rooms = open.map { room(after: $0.state) }
        guard settings.rollouts > 0, let most = rooms.max() else { return requests.map { _ in [] } }
        var completions = try await source.continuations(
            of: open.map { SamplingRequest(prompt: $0.state.tokens, count: settings.rollouts, key: $0.key) },
            options: SamplingOptions(temperature: settings.temperature, maximumTokens: most), by: writer)[...]
        return requests.map { request in
            guard !request.isTerminal, let group = completions.popFirst() else { return [] }
            let room = room(after: request.state)
            return group.map { completion in
                let state = request.state.appending(completion, room: room, isWhole: true, decode: writer.decode)
                return (state, min(room, completion.tokens.count))
            }
        }
    }
}
