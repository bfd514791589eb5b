import Foundation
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
    /// Makes options for all nodes of a round: one list for each request, in their order.
    public typealias Expand = @Sendable (_ requests: [ExpansionRequest<State>]) async throws -> [[SearchOption<State>]]
    /// Evaluates all new nodes of a round; nil leaves a node unvisited, for example if only finished episodes are scored.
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

/// A selection rule, which picks the next node to expand by scoring either along a descent or across the frontier.
///
/// Ties go to the older node; exhausted nodes are skipped.
public struct NodeSelection: Sendable {
    /// The set of nodes from which the best is selected.
    public enum Scope: String, Sendable, Hashable, Codable {
        /// From the root down, at each node to the best child, until one has room for another child.
        case descent
        /// All nodes with room for another child.
        case frontier
    }

    /// The set of nodes from which the best is selected.
    public let scope: Scope
    /// Whether a descent may also enter exhausted nodes, and back up their scores again.
    ///
    /// Visit counts then reflect the search's preference, and a small tree uses all its rounds.
    public var comesBack = false
    /// The score of a node below its parent (nil for the root), given the range of all values in the tree.
    let score: @Sendable (_ node: NodeStatistics, _ parent: NodeStatistics?, _ range: ClosedRange<Double>) -> Double

    /// Creates a custom rule, such as one with terms for depth or diversity.
    public init(
        scope: Scope,
        score: @escaping @Sendable (_ node: NodeStatistics, _ parent: NodeStatistics?, _ range: ClosedRange<Double>) -> Double
    ) {
        self.scope = scope
        self.score = score
    }

    /// UCT: Q + c √(ln N(parent) / N), with unvisited nodes first (Kocsis and Szepesvári 2006; AlphaLLM's released code).
    ///
    /// - Parameter exploration: c ≥ 0, in the unit of the values. A rule with √(2 ln N / N) has √2 c.
    public static func uct(exploration: Double = 1) -> NodeSelection {
        NodeSelection(scope: .descent) { node, parent, _ in
            guard node.visits > 0, let parent else { return .infinity }
            return node.value + exploration * (log(Double(parent.visits)) / Double(node.visits)).squareRoot()
        }
    }

    /// PUCT: Q + c p √N(parent) / (1 + N), p the prior of the step (MCTS-DPO, arXiv:2405.00451; RAIN, arXiv:2309.07124).
    ///
    /// - Parameters:
    ///   - exploration: c ≥ 0, in the unit of the values, or of their range if they are normalised.
    ///   - normalizesValues: Maps values to [0, 1] by the least and greatest of the tree, as RAIN does; unvisited nodes get 0.
    public static func puct(exploration: Double = 1, normalizesValues: Bool = false) -> NodeSelection {
        NodeSelection(scope: .descent) { node, parent, range in
            guard let parent else { return .infinity }
            let spread = range.upperBound - range.lowerBound
            let normal = node.visits == 0 || spread == 0 ? 0 : (node.value - range.lowerBound) / spread
            let bonus = node.prior * Double(parent.visits).squareRoot() / Double(1 + node.visits)
            return (normalizesValues ? normal : node.value) + exploration * bonus
        }
    }

    /// Best-first: of all nodes with room, the one of the greatest value.
    public static let bestFirst = NodeSelection(scope: .frontier) { node, _, _ in node.value }
}

extension SearchTree {
    /// The next node to expand, or to revisit if the selection allows that; nil if the tree is exhausted.
    public func selected(by selection: NodeSelection) -> Int? {
        guard selection.comesBack || !nodes[0].isExhausted else { return nil }
        let visited = nodes.lazy.filter { $0.statistics.visits > 0 }.map(\.statistics.value)
        let range = (visited.min() ?? 0)...(visited.max() ?? 0)
        switch selection.scope {
        case .frontier: return best(of: nodes.indices.filter { nodes[$0].hasRoom }, by: selection, range: range)
        case .descent:
            var place = 0
            while !nodes[place].hasRoom {
                let open = nodes[place].children.filter { selection.comesBack ? nodes[$0].statistics.visits > 0 : !nodes[$0].isExhausted }
                guard let next = best(of: open, by: selection, range: range) else { return selection.comesBack ? place : nil }
                place = next
            }
            return place
        }
    }

    private func best(of candidates: [Int], by selection: NodeSelection, range: ClosedRange<Double>) -> Int? {
        var best: (node: Int, score: Double)?
        for candidate in candidates {
            let node = nodes[candidate]
            let score = selection.score(node.statistics, node.parent.map { nodes[$0].statistics }, range)
            if score > (best?.score ?? -.infinity) || best == nil { best = (candidate, score) }
        }
        return best?.node
    }
}

/// A rule for the number of children that a node may have.
public struct SearchWidth: Sendable {
    /// The maximum number of children added in one visit; a larger number gives wider batches but a less selective search.
    public let childrenPerVisit: Int
    /// The allowed number of children, given the statistics of a node and its children; the tree never lowers it.
    let allowed: @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics]) -> Int

    /// Creates a custom rule.
    public init(
        childrenPerVisit: Int = 1, allowed: @escaping @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics]) -> Int
    ) {
        precondition(childrenPerVisit > 0, "a visit makes at least one child, not \(childrenPerVisit)")
        self.childrenPerVisit = childrenPerVisit
        self.allowed = allowed
    }

    /// The same width for every node, with an optional different width for the root.
    public static func fixed(_ children: Int, root: Int? = nil, childrenPerVisit: Int = 1) -> SearchWidth {
        SearchWidth(childrenPerVisit: childrenPerVisit) { node, _ in node.depth == 0 ? root ?? children : children }
    }

    /// The measure of importance that widens a node.
    public enum Importance: String, Sendable, Hashable, Codable, CaseIterable {
        /// max |v(child) − v(s)| by the value critic (AlphaLLM, arXiv:2404.12253).
        case criticValues = "critic-values"
        /// max |q(child) − mean q| over the children (the paper's released code).
        case returns
    }

    /// Importance-weighted width: ⌊α I(s)⌋ within bounds (AlphaLLM, arXiv:2404.12253).
    ///
    /// Children that were not evaluated do not count; without two values to compare the importance is 0.
    /// - Parameters:
    ///   - alpha: Children for each unit of importance; the released code has 2, on values that spread wider than [0, 1].
    ///   - minimum: The number of children that every node is allowed.
    ///   - maximum: The maximum number of children of a node other than the root.
    ///   - rootMaximum: The maximum number of children of the root.
    ///   - importance: The measure of importance that widens a node.
    ///   - childrenPerVisit: The maximum number of children added in one visit.
    public static func adaptive(
        alpha: Double, minimum: Int, maximum: Int, rootMaximum: Int? = nil, importance: Importance = .criticValues,
        childrenPerVisit: Int = 1
    ) -> SearchWidth {
        precondition(minimum > 0 && maximum >= minimum, "invalid range of widths: \(minimum) to \(maximum)")
        precondition(rootMaximum ?? maximum >= minimum, "invalid range of the root's widths: \(minimum) to \(rootMaximum ?? 0)")
        return SearchWidth(childrenPerVisit: childrenPerVisit) { node, children in
            let most = node.depth == 0 ? rootMaximum ?? maximum : maximum
            let wanted = alpha * importance.of(node, children)
            return wanted >= Double(most) ? most : max(minimum, Int(wanted))
        }
    }
}

extension SearchWidth.Importance {
    /// I(s) ≥ 0, in the unit of the values.
    func of(_ node: NodeStatistics, _ children: [NodeStatistics]) -> Double {
        switch self {
        case .criticValues:
            guard let own = node.criticValue else { return 0 }
            return children.compactMap(\.criticValue).map { abs($0 - own) }.max() ?? 0
        case .returns:
            let values = children.filter { $0.visits > 0 }.map(\.value)
            let mean = values.reduce(0, +) / Double(max(1, values.count))
            return values.map { abs($0 - mean) }.max() ?? 0
        }
    }
}

/// A rollout from a node to a terminal state, which evaluates the node and is a finished answer, but is not added to the tree.
public struct FinishedRollout<State: Sendable>: Sendable {
    /// The terminal state.
    public let state: State
    /// Its score from the outcome critic or the verifier.
    public let outcome: Double
    /// Tokens sampled from the node on.
    public let tokens: Int

    /// A finished rollout.
    public init(state: State, outcome: Double, tokens: Int) {
        self.state = state
        self.outcome = outcome
        self.tokens = tokens
    }
}

/// The critics' evaluation of a node.
public struct NodeEvaluation<State: Sendable>: Sendable {
    /// v(s): the value critic's estimate for the state.
    public let value: Double?
    /// The step critic's reward for the step that led here.
    public let reward: Double?
    /// The outcome critic's score for a terminal state; nil for other states.
    public let outcome: Double?
    /// Fast rollouts from a state that is not terminal.
    public let rollouts: [FinishedRollout<State>]
    /// Tokens that critics read.
    public let tokensScored: Int
    /// Tokens of further rollouts, which no critic could read.
    public let tokensUnread: Int
    /// Whether a critic with non-zero weight could not read its input; the node then has no score, and gets no children.
    public let isUnread: Bool

    /// Creates an evaluation; omit the parts for which there is no critic.
    public init(
        value: Double? = nil, reward: Double? = nil, outcome: Double? = nil, rollouts: [FinishedRollout<State>] = [],
        tokensScored: Int = 0, tokensUnread: Int = 0, isUnread: Bool = false
    ) {
        self.value = value
        self.reward = reward
        self.outcome = outcome
        self.rollouts = rollouts
        self.tokensScored = tokensScored
        self.tokensUnread = tokensUnread
        self.isUnread = isUnread
    }

    /// The outcome of a terminal state, else the mean outcome of the rollouts; nil if there is neither.
    public var meanOutcome: Double? {
        if let outcome { return outcome }
        return rollouts.isEmpty ? nil : rollouts.reduce(0) { $0 + $1.outcome } / Double(rollouts.count)
    }
}

/// The weights that combine three critics into one score: w_v v + w_r (mean outcome) + w_p (step reward) (AlphaLLM, arXiv:2404.12253).
public struct CriticWeights: Sendable, Hashable, Codable {
    /// w_v, of the value critic.
    public let value: Double
    /// w_r, of the outcomes of rollouts, or of a terminal's own.
    public let outcome: Double
    /// w_p, of the step reward.
    public let reward: Double

    /// Creates weights; the defaults are those of the released code.
    public init(value: Double = 1, outcome: Double = 1, reward: Double = 0) {
        self.value = value
        self.outcome = outcome
        self.reward = reward
    }

    /// The score of an evaluation; parts with weight 0 are not needed.
    ///
    /// - Throws: `SearchError.missingCritic` if a weighted part is missing, which is never read as 0, or `SearchError.notFinite`.
    public func score<State>(of evaluation: NodeEvaluation<State>) throws(SearchError) -> Double {
        let parts: [(name: String, weight: Double, part: Double?)] = [
            ("value", value, evaluation.value), ("outcome", outcome, evaluation.meanOutcome), ("reward", reward, evaluation.reward),
        ]
        var score = 0.0
        for (name, weight, part) in parts where weight != 0 {
            guard let part else { throw .missingCritic(name, weight: weight) }
            guard part.isFinite else { throw .notFinite(name, value: part) }
            score += weight * part
        }
        return score
    }
}
