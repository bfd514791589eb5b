package import Autodidact
import Randomness

/// A tree search over the episodes of a repeatable task, guided by a judge of open states.
///
/// Sampling and judging are closures, so it serves in a `Workshop`, which meters both, and outside one. Every state in a tree is closed:
/// an external environment replays its way to the state that is expanded.
struct JudgedSearch: Sendable {
    /// A state from which further actions are wanted.
    struct Expansion: Sendable {
        let state: InteractionState
        /// The states after the actions that were already tried here, each with its score; nil if it has none.
        let tried: [(state: InteractionState, score: Double?)]
        /// The request that continues the state as a rollout would.
        let request: SamplingRequest
    }

    /// A function that starts the episode of a problem, such as `Workshop.start`.
    typealias Start = @Sendable (Problem) async throws -> InteractionState
    /// A function that returns up to `request.count` actions for each expansion, in order.
    typealias Sample = @Sendable ([Expansion]) async throws -> [[Completion]]
    /// A function that scores the last step of each state, 0…1; nil if it cannot read the state, which is then not expanded.
    typealias Judge = @Sendable ([InteractionState]) async throws -> [Double?]

    var selection = NodeSelection.uct()
    var width = SearchWidth.fixed(3)
    var budget = SearchBudget(rounds: 32)
    /// The number of sampled actions, repeated ones included, after which the tree of a problem begins no further round.
    var stepLimit: @Sendable (Problem) -> Int = { _ in .max }
    /// How often an action that repeats a sibling is drawn again; a node that yields only repetitions is closed.
    var resamples = 0
    /// Whether a finished episode scores its reward; if not, the judge scores it like an open state.
    var readsOutcomes = true

    private let family: any TaskFamily
    private let policy: any Policy

    /// A search of a task's episodes, whose turns `policy` encodes.
    ///
    /// - Throws: `HarnessError` if the task is not repeatable.
    init(in family: any TaskFamily, by policy: any Policy) throws(HarnessError) {
        guard family.isRepeatable else {
            throw HarnessError(
                "a search returns to earlier states, and the episodes of task '\(family.card.slug)' cannot be repeated; use an environment "
                    + "that declares itself repeatable or tools that change nothing, and no agent")
        }
        (self.family, self.policy) = (family, policy)
    }

    /// One tree for each problem, grown in lockstep; an episode that ends before its first action gives a root alone.
    ///
    /// An unscorable episode is a terminal node without a score.
    /// - Parameter progress: Called after each round with all trees.
    /// - Throws: `SearchError`, `CancellationError`, or any error of the policy or the closures.
    nonisolated(nonsending) func trees(
        on problems: [Problem], key: SeedTree, start: @escaping Start, sample: Sample, judge: Judge,
        progress: ([SearchTree<InteractionState>]) throws -> Void = { _ in }
    ) async throws -> [SearchTree<InteractionState>] {
        let roots = try await InteractionState.closed(problems, atOnce: family.episodesAtOnce(on: problems), start)
        return try await trees(from: roots, key: key, sample: sample, judge: judge, progress: progress)
    }

    /// The same from closed states, which may have steps already.
    nonisolated(nonsending) func trees(
        from roots: [InteractionState], key: SeedTree, sample: Sample, judge: Judge,
        progress: ([SearchTree<InteractionState>]) throws -> Void = { _ in }
    ) async throws -> [SearchTree<InteractionState>] {
        let atOnce = family.episodesAtOnce(on: roots.map(\.problem))
        var trees = roots.enumerated().map { SearchTree(root: $1, key: key("tree", $0)(named: $1.problem.id)) }
        // Rounds are run singly, because an expansion is shown the scores of its siblings.
        for round in 0..<budget.rounds {
            let open = trees.indices.filter { isOpen(trees[$0]) }
            if open.isEmpty { break }
            let before = open.map { trees[$0] }
            let search = TreeSearch<InteractionState>(
                selection: selection, width: width, merge: .equal(resamples: resamples) { $0.steps.last?.action },
                weights: CriticWeights(value: 1, outcome: 0), budget: SearchBudget(rounds: round + 1, depth: budget.depth))
            let after = try await search.run(before) { requests in
                try await options(for: requests, in: before, atOnce: atOnce, by: sample)
            } evaluate: { requests in
                try await evaluations(of: requests.map(\.state), by: judge)
            }
            for (place, tree) in zip(open, after) { trees[place] = tree }
            try progress(trees)
        }
        return trees
    }

    private func isOpen(_ tree: SearchTree<InteractionState>) -> Bool {
        let root = tree.nodes[0]
        return root.state.outcome == nil && !root.isExhausted && !budget.isSpent(by: tree) && tree.steps < stepLimit(root.state.problem)
    }

    private func options(
        for requests: [ExpansionRequest<InteractionState>], in trees: [SearchTree<InteractionState>], atOnce: Int, by sample: Sample
    ) async throws -> [[SearchOption<InteractionState>]] {
        let expansions = requests.map { request in
            let nodes = trees[request.tree].nodes
            return Expansion(
                state: request.state, tried: nodes[request.node].children.map { (nodes[$0].state, nodes[$0].statistics.score) },
                request: SamplingRequest(prompt: request.state.tokens, count: request.count, key: request.key))
        }
        let groups = try await sample(expansions)
        let moves = zip(requests, groups).flatMap { request, group in group.map { (state: request.state, action: $0) } }
        var states = try await InteractionState.closed(moves, atOnce: atOnce) { try await $0.state.after($0.action, by: policy) }[...]
        return groups.map { group in
            group.map { action in
                let state = states.removeFirst()
                return SearchOption(state: state, isTerminal: state.outcome != nil, tokens: action.tokens.count)
            }
        }
    }

    private func evaluations(of states: [InteractionState], by judge: Judge) async throws -> [NodeEvaluation<InteractionState>?] {
        func isJudged(_ state: InteractionState) -> Bool {
            !state.steps.isEmpty && state.outcome.map { !readsOutcomes && $0.reward != nil } ?? true
        }
        let asked = states.filter(isJudged)
        var scores = asked.isEmpty ? [] : try await judge(asked)[...]
        guard scores.count == asked.count else { throw SearchError.wrongCount(of: "judge", wanted: asked.count, got: scores.count) }
        return states.map { state in
            guard isJudged(state) else { return state.outcome?.reward.map { NodeEvaluation(value: $0, outcome: $0) } }
            let score = scores.removeFirst()
            return NodeEvaluation(value: score, isUnread: score == nil)
        }
    }
}

extension SearchTree<InteractionState> {
    /// The actions that were sampled and taken, repeated ones included; steps that an environment replays do not count.
    var steps: Int { nodes.reduce(0) { $0 + $1.draws } }
}

extension TaskFamily {
    /// The most episodes of these problems that may be open at a time.
    package func episodesAtOnce(on problems: [Problem]) -> Int { problems.first.flatMap { environment(for: $0).episodesAtOnce } ?? .max }
}

extension InteractionState {
    /// The state that `play` makes of each item, in order and closed; at most `atOnce` episodes are open at a time.
    ///
    /// - Throws: `CancellationError`, or any error of `play`, which must close its episode if it throws.
    package static func closed<Item: Sendable>(
        _ items: [Item], atOnce: Int, _ play: @escaping @Sendable (Item) async throws -> InteractionState
    ) async throws -> [InteractionState] {
        try await withThrowingTaskGroup(of: (index: Int, state: InteractionState).self) { tasks in
            var played: [(index: Int, state: InteractionState)] = []
            for (index, item) in items.enumerated() {
                if index >= atOnce, let next = try await tasks.next() { played.append(next) }
                try Task.checkCancellation()
                tasks.addTask {
                    let state = try await play(item)
                    await state.close()
                    return (index, state)
                }
            }
            for try await next in tasks { played.append(next) }
            try Task.checkCancellation()  // a cancelled environment's verdict is invalid
            return played.sorted { $0.index < $1.index }.map(\.state)
        }
    }
}
