public import Randomness

/// A request to expand a node.
public struct ExpansionRequest<State: Sendable>: Sendable {
    /// The index of the tree among those being searched.
    public let tree: Int
    /// The node's index in its tree.
    public let node: Int
    /// Its state.
    public let state: State
    /// Its depth.
    public let depth: Int
    /// The states of its existing children, so that a policy can be shown earlier tries.
    public let siblings: [State]
    /// The number of options requested; fewer may be returned.
    public let count: Int
    /// The key of the random draws.
    public let key: SeedTree
}

/// A request to evaluate a new node.
public struct EvaluationRequest<State: Sendable>: Sendable {
    /// The index of the tree among those being searched.
    public let tree: Int
    /// The node's index in its tree.
    public let node: Int
    /// Its state.
    public let state: State
    /// Its depth.
    public let depth: Int
    /// Whether it is terminal.
    public let isTerminal: Bool
    /// The key of the rollouts' random draws.
    public let key: SeedTree
}

/// Monte Carlo tree search over many problems at once, in lockstep.
///
/// Each round visits one node of each tree, and passes the expansions of all trees to the policy as one batch, then all evaluations,
/// because samplers are fastest on wide batches. A tree grows as it would alone, because its draws depend only on its own key.
///
/// ```swift
/// // The largest sum of five digits, digit by digit; an expansion would usually ask a policy.
/// let search = TreeSearch<[Int]>(
///     selection: .uct(), width: .fixed(10, childrenPerVisit: 10), weights: CriticWeights(value: 0), budget: SearchBudget(rounds: 50))
/// let trees = try await search.run([SearchTree(root: [], key: seed)]) { requests in
///     requests.map { request in (0..<10).map { SearchOption(state: request.state + [$0], isTerminal: request.depth == 4) } }
/// } evaluate: { requests in
///     requests.map { $0.isTerminal ? NodeEvaluation(outcome: Double($0.state.reduce(0, +)) / 45) : nil }
/// }
/// ```
public struct TreeSearch<State: Sendable>: Sendable {
    /// A function that expands all nodes of a round, and returns one list of options for each request, in order.
    public typealias Expand = @Sendable (_ requests: [ExpansionRequest<State>]) async throws -> [[SearchOption<State>]]
    /// A function that evaluates all new nodes of a round; nil leaves a node unvisited, as when only finished episodes are scored.
    public typealias Evaluate = @Sendable (_ requests: [EvaluationRequest<State>]) async throws -> [NodeEvaluation<State>?]

    private let selection: NodeSelection
    private let width: SearchWidth
    private let merge: SiblingMerge<State>?
    private let backup: SearchBackup
    private let weights: CriticWeights
    private let budget: SearchBudget

    /// A search of these parts; without `merge` every option becomes a node.
    public init(
        selection: NodeSelection, width: SearchWidth, merge: SiblingMerge<State>? = nil, backup: SearchBackup = .mean,
        weights: CriticWeights, budget: SearchBudget
    ) {
        self.selection = selection
        self.width = width
        self.merge = merge
        self.backup = backup
        self.weights = weights
        self.budget = budget
    }

    /// Grows the trees until each has spent its budget or is exhausted; partly grown trees are resumed.
    ///
    /// - Throws: `SearchError`, `CancellationError` between rounds, or any error of the closures.
    public func run(_ trees: [SearchTree<State>], expand: Expand, evaluate: Evaluate) async throws -> [SearchTree<State>] {
        var trees = trees
        let fresh = trees.indices.filter {
            let root = trees[$0].nodes[0]
            return trees[$0].nodes.count == 1 && root.statistics.visits == 0 && !root.isClosed
        }
        try await judge(fresh.map { ($0, 0) }, of: &trees, by: evaluate)
        for tree in trees.indices { trees[tree].refresh(from: 0, width: width) }
        while true {
            try Task.checkCancellation()
            var visits: [Visit] = []
            var hasComeBack = false
            for tree in trees.indices where !budget.isSpent(by: trees[tree]) {
                guard let node = trees[tree].selected(by: selection) else { continue }
                trees[tree].rounds += 1
                guard trees[tree].nodes[node].hasRoom else {
                    trees[tree].comeBack(to: node, backup: backup)
                    hasComeBack = true
                    continue
                }
                visits.append(Visit(tree: tree, node: node, intake: intake(at: node, of: trees[tree])))
            }
            if visits.isEmpty && !hasComeBack { return trees }
            try await draw(for: &visits, from: trees, by: expand)
            var born: [(tree: Int, node: Int)] = []
            for visit in visits {
                born += add(visit, to: &trees[visit.tree]).map { (visit.tree, $0) }
            }
            try await judge(born, of: &trees, by: evaluate)
        }
    }

    /// A node and the options drawn for it in this round.
    private struct Visit {
        let tree: Int
        let node: Int
        var intake: OptionIntake<State>
    }

    private func intake(at node: Int, of tree: SearchTree<State>) -> OptionIntake<State> {
        let room = tree.nodes[node].statistics.allowedChildren - tree.nodes[node].children.count
        return OptionIntake(siblings: tree.childStates(of: node), wanted: min(room, width.childrenPerVisit), merge: merge)
    }

    /// Draws options for all visits together, resamples for those that lack some, and finally falls back on rejected ones.
    private func draw(for visits: inout [Visit], from trees: [SearchTree<State>], by expand: Expand) async throws {
        for _ in 0...(merge?.resamples ?? 0) {
            let open = visits.indices.filter { visits[$0].intake.missing > 0 }
            if open.isEmpty { break }
            let requests = open.map { request(for: visits[$0], from: trees[visits[$0].tree]) }
            let answers = try await expand(requests)
            guard answers.count == requests.count else {
                throw SearchError.wrongCount(of: "expansion", wanted: requests.count, got: answers.count)
            }
            for (place, (request, options)) in zip(open, zip(requests, answers)) {
                guard options.count <= request.count else {
                    throw SearchError.wrongCount(of: "expansion of one node", wanted: request.count, got: options.count)
                }
                visits[place].intake.offer(options, asked: request.count)
            }
        }
        for visit in visits.indices { visits[visit].intake.makeDo() }
    }

    private func request(for visit: Visit, from tree: SearchTree<State>) -> ExpansionRequest<State> {
        let node = tree.nodes[visit.node]
        return ExpansionRequest(
            tree: visit.tree, node: visit.node, state: node.state, depth: node.statistics.depth,
            siblings: tree.childStates(of: visit.node), count: visit.intake.missing,
            key: tree.key("expand", visit.node, node.draws + visit.intake.draws)
        )
    }

    /// Adds the accepted options as nodes; a node that yields none is closed.
    private func add(_ visit: Visit, to tree: inout SearchTree<State>) -> [Int] {
        tree.countDraws(visit.intake.draws, rejectedTokens: visit.intake.rejectedTokens, at: visit.node)
        let born = visit.intake.taken.map { tree.add($0, to: visit.node, depthLimit: budget.depth) }
        if born.isEmpty {
            tree.close(visit.node)
            tree.refresh(from: visit.node, width: width)
        }
        return born
    }

    private func judge(_ born: [(tree: Int, node: Int)], of trees: inout [SearchTree<State>], by evaluate: Evaluate) async throws {
        if born.isEmpty { return }
        let requests = born.map { tree, node in
            let place = trees[tree].nodes[node]
            return EvaluationRequest(
                tree: tree, node: node, state: place.state, depth: place.statistics.depth, isTerminal: place.statistics.isTerminal,
                key: trees[tree].key("evaluate", node)
            )
        }
        let evaluations = try await evaluate(requests)
        guard evaluations.count == requests.count else {
            throw SearchError.wrongCount(of: "evaluation", wanted: requests.count, got: evaluations.count)
        }
        for ((tree, node), evaluation) in zip(born, evaluations) {
            if let evaluation { try trees[tree].enter(evaluation, at: node, weights: weights, backup: backup) }
            trees[tree].refresh(from: node, width: width)
        }
    }
}

/// The limits on the cost of one tree; its search ends at the first limit that is reached.
///
/// Limits are checked between rounds, so the last round may exceed them; `SearchTree.tokens` has the actual cost.
public struct SearchBudget: Sendable, Hashable, Codable {
    /// The number of rounds, each of which visits the tree once and adds up to `SearchWidth.childrenPerVisit` children.
    public let rounds: Int
    /// Steps from the root beyond which nothing is expanded; nil is no limit.
    public let depth: Int?
    /// Nodes, root included; nil is no limit.
    public let nodes: Int?
    /// Terminal nodes, rollouts not counted; nil is no limit.
    public let terminals: Int?
    /// Sampled tokens, rollouts and rejected options included; nil is no limit.
    public let tokens: Int?

    /// Limits of one tree.
    public init(rounds: Int, depth: Int? = nil, nodes: Int? = nil, terminals: Int? = nil, tokens: Int? = nil) {
        precondition(rounds >= 0, "the number of rounds must not be negative, but is \(rounds)")
        self.rounds = rounds
        self.depth = depth
        self.nodes = nodes
        self.terminals = terminals
        self.tokens = tokens
    }

    /// Whether a tree has reached a limit.
    public func isSpent<State>(by tree: SearchTree<State>) -> Bool {
        func isReached(_ limit: Int?, by count: Int) -> Bool { limit.map { count >= $0 } ?? false }
        return tree.rounds >= rounds || isReached(nodes, by: tree.nodes.count) || isReached(tokens, by: tree.tokens.sampled)
            || isReached(terminals, by: tree.nodes.count { $0.statistics.isTerminal })
    }
}

/// The tokens spent on one tree, by purpose.
public struct SearchTokens: Sendable, Hashable, Codable {
    /// Sampled for steps that became nodes.
    public internal(set) var steps = 0
    /// Sampled for options that were too similar to a sibling.
    public internal(set) var rejected = 0
    /// Sampled for rollouts.
    public internal(set) var rollouts = 0
    /// Read by critics.
    public internal(set) var scored = 0

    /// All tokens that the policy sampled.
    public var sampled: Int { steps + rejected + rollouts }

    /// Nothing spent.
    public init() {}
}
