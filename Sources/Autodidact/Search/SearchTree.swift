public import Randomness

/// The search tree of one problem, with value semantics.
///
/// Invariants: node 0 is the root, and a child comes after its parent. A node's visits and sums are those of its own evaluation (0 or 1
/// visits, or more if a selection returns to it) plus those of its children. A node is exhausted exactly if it is closed or full and all
/// its children are exhausted. Equal trees grow identically: every draw is keyed by `key`, the node and the number of options already
/// drawn there.
///
/// ```swift
/// let trees = try await workshop.searchEpisodes(
///     on: problems, children: 4, selection: .uct(), budget: SearchBudget(rounds: 20), options: workshop.sampling(temperature: 1))
/// for tree in trees { print(tree.nodes.count, tree.bestTerminal()?.score ?? 0) }
/// ```
public struct SearchTree<State: Sendable>: Sendable {
    /// The key of all draws in this tree.
    public let key: SeedTree
    /// All nodes, in the order in which they were made.
    public private(set) var nodes: [SearchNode<State>]
    /// All finished rollouts, each with the node it started from, in the order in which they were made.
    public private(set) var rollouts: [(node: Int, rollout: FinishedRollout<State>)] = []
    /// The tokens spent on it.
    public private(set) var tokens = SearchTokens()
    /// How often the tree was visited for more children.
    public internal(set) var rounds = 0

    /// A tree of a root alone.
    public init(root: State, key: SeedTree) {
        self.key = key
        nodes = [SearchNode(SearchOption(state: root), parent: nil, depth: 0)]
    }

    /// The indices from the root to a node, both included.
    public func path(to node: Int) -> [Int] {
        var path = [node]
        while let parent = nodes[path[path.count - 1]].parent { path.append(parent) }
        return path.reversed()
    }

    /// The states of a node's children.
    public func childStates(of node: Int) -> [State] { nodes[node].children.map { nodes[$0].state } }

    /// Adds a child and returns its index.
    mutating func add(_ option: SearchOption<State>, to parent: Int, depthLimit: Int?) -> Int {
        let child = nodes.count
        let depth = nodes[parent].statistics.depth + 1
        nodes.append(SearchNode(option, parent: parent, depth: depth))
        nodes[parent].children.append(child)
        tokens.steps += option.tokens
        if let depthLimit, depth >= depthLimit { close(child) }
        return child
    }

    /// Counts the options drawn at a node, and the tokens of the rejected ones.
    mutating func countDraws(_ draws: Int, rejectedTokens: Int, at node: Int) {
        nodes[node].draws += draws
        tokens.rejected += rejectedTokens
    }

    /// Closes a node to further children.
    mutating func close(_ node: Int) {
        nodes[node].isClosed = true
    }

    /// Records a node's evaluation and backs its score up to the root; a node that the critics could not read is closed without a score.
    mutating func enter(
        _ evaluation: NodeEvaluation<State>, at node: Int, weights: CriticWeights, backup: SearchBackup
    ) throws(SearchError) {
        precondition(nodes[node].statistics.score == nil, "node \(node) was evaluated before")
        let score: Double? = evaluation.isUnread ? nil : try weights.score(of: evaluation)
        nodes[node].statistics.criticValue = evaluation.value
        nodes[node].statistics.score = score
        nodes[node].reward = evaluation.reward
        nodes[node].outcome = evaluation.outcome
        for rollout in evaluation.rollouts {
            rollouts.append((node, rollout))
            nodes[node].tokens += rollout.tokens
            tokens.rollouts += rollout.tokens
        }
        nodes[node].tokens += evaluation.tokensUnread
        tokens.rollouts += evaluation.tokensUnread
        tokens.scored += evaluation.tokensScored
        guard let score else { return close(node) }
        carry(score, from: node, by: backup)
    }

    /// Backs up the score of a node without room for children once more; does nothing if the node has no score.
    mutating func comeBack(to node: Int, backup: SearchBackup) {
        if let score = nodes[node].statistics.score { carry(score, from: node, by: backup) }
    }

    private mutating func carry(_ score: Double, from node: Int, by backup: SearchBackup) {
        for place in path(to: node).reversed() {
            nodes[place].statistics.visits += 1
            nodes[place].statistics.sum += score
            let children = statistics(below: place)
            nodes[place].statistics.value = backup.value(nodes[place].statistics, children, score)
        }
    }

    /// Brings width and exhaustion up to date from a node to the root.
    mutating func refresh(from node: Int, width: SearchWidth) {
        for place in path(to: node).reversed() {
            let allowed = width.allowed(nodes[place].statistics, statistics(below: place))
            nodes[place].statistics.allowedChildren = max(nodes[place].statistics.allowedChildren, allowed)
            nodes[place].isExhausted = !nodes[place].hasRoom && nodes[place].children.allSatisfy { nodes[$0].isExhausted }
        }
    }

    private func statistics(below node: Int) -> [NodeStatistics] { nodes[node].children.map { nodes[$0].statistics } }
}

/// The statistics of a node, which are the only input of selection, width and backup rules.
public struct NodeStatistics: Sendable, Hashable {
    /// Steps from the root, which has depth 0.
    public let depth: Int
    /// The policy's probability of the step that led here, in the unit that the selection expects; 1 if no prior was computed.
    public let prior: Double
    /// Whether the state is terminal: a finished answer or a finished episode.
    public let isTerminal: Bool
    /// Evaluations of this node and of all nodes below it.
    public internal(set) var visits = 0
    /// The sum of the scores of these evaluations.
    public internal(set) var sum = 0.0
    /// The node's value under the search's backup rule; 0 until the first visit.
    public internal(set) var value = 0.0
    /// The value critic's estimate for the state; nil before the evaluation, or if there is no value critic.
    public internal(set) var criticValue: Double?
    /// The score of the node's own evaluation, which was backed up from here; nil before the evaluation.
    public internal(set) var score: Double?
    /// How many children the width allows so far; it never decreases.
    public internal(set) var allowedChildren = 0

    /// The mean score of this node's evaluation and of those below it; 0 until the first visit.
    public var mean: Double { visits == 0 ? 0 : sum / Double(visits) }

    /// A node that was not visited yet.
    public init(depth: Int, prior: Double = 1, isTerminal: Bool = false) {
        self.depth = depth
        self.prior = prior
        self.isTerminal = isTerminal
    }
}

/// A node of a search tree: a state, its position and its statistics.
public struct SearchNode<State: Sendable>: Sendable {
    /// The complete state from the problem to this node, not only the last step.
    public let state: State
    /// The index of the parent; nil at the root.
    public let parent: Int?
    /// The indices of the children, in the order in which they were made.
    public internal(set) var children: [Int] = []
    /// The input of selection, width and backup rules.
    public internal(set) var statistics: NodeStatistics
    /// The reward of the step that led here; nil if there is no step critic.
    public internal(set) var reward: Double?
    /// The score of a terminal state, from the outcome critic or the verifier.
    public internal(set) var outcome: Double?
    /// Tokens sampled for this node: its step, and the rollouts from it.
    public internal(set) var tokens: Int
    /// The number of options drawn at this node, including those that were too similar to a sibling.
    public internal(set) var draws = 0
    /// Whether no further child may be added: the node is terminal, is at the depth limit, or produced no new option.
    public internal(set) var isClosed: Bool
    /// Whether nothing is left to expand here or below.
    public internal(set) var isExhausted: Bool

    /// Whether the width leaves room for another child.
    public var hasRoom: Bool { !isClosed && children.count < statistics.allowedChildren }

    init(_ option: SearchOption<State>, parent: Int?, depth: Int) {
        state = option.state
        self.parent = parent
        statistics = NodeStatistics(depth: depth, prior: option.prior, isTerminal: option.isTerminal)
        tokens = option.tokens
        isClosed = option.isTerminal
        isExhausted = option.isTerminal
    }
}

/// A candidate child: the result of one step.
public struct SearchOption<State: Sendable>: Sendable {
    /// The state after the step.
    public let state: State
    /// The policy's probability of the step, in the unit that the selection expects.
    public let prior: Double
    /// Whether the state is terminal.
    public let isTerminal: Bool
    /// Tokens sampled for the step.
    public let tokens: Int

    /// Creates an option from the state after a step.
    public init(state: State, prior: Double = 1, isTerminal: Bool = false, tokens: Int = 0) {
        self.state = state
        self.prior = prior
        self.isTerminal = isTerminal
        self.tokens = tokens
    }
}

/// A finished answer found by a search.
public struct SearchTerminal<State: Sendable>: Sendable {
    /// The finished state.
    public let state: State
    /// The terminal node, or the node whose rollout it is.
    public let node: Int
    /// Whether it is a rollout and not a node.
    public let isRollout: Bool
    /// The outcome critic's score, or for a terminal without one, the score of its evaluation.
    public let score: Double
}

extension SearchTree {
    /// All finished answers that were judged: terminal nodes in order of creation, then optionally the rollouts.
    public func terminals(includingRollouts: Bool = true) -> [SearchTerminal<State>] {
        let ends = nodes.indices.compactMap(terminal)
        guard includingRollouts else { return ends }
        return ends + rollouts.map { SearchTerminal(state: $1.state, node: $0, isRollout: true, score: $1.outcome) }
    }

    /// The terminal reached by always taking the highest-value child that leads to one; nil if there is no terminal.
    ///
    /// Ties go to the more visited child, then to the first.
    public func greedyTerminal() -> SearchTerminal<State>? {
        var leads = [Bool](repeating: false, count: nodes.count)
        for node in nodes.indices.reversed() {  // children come after their parents
            leads[node] = terminal(node) != nil || nodes[node].children.contains { leads[$0] }
        }
        guard leads[0] else { return nil }
        var place = 0
        while terminal(place) == nil {
            var best: Int?
            for child in nodes[place].children where leads[child] {
                guard let known = best else {
                    best = child
                    continue
                }
                let (new, old) = (nodes[child].statistics, nodes[known].statistics)
                if (new.value, new.visits) > (old.value, old.visits) { best = child }
            }
            guard let best else { return nil }
            place = best
        }
        return terminal(place)
    }

    /// The finished answer of the greatest score, the first among equals.
    public func bestTerminal(includingRollouts: Bool = true) -> SearchTerminal<State>? {
        Self.best(of: terminals(includingRollouts: includingRollouts))
    }

    /// The answer with the greatest total weight over the finished answers, and its best-scored terminal; nil if none has weight.
    ///
    /// Self-consistency (arXiv:2203.11171) with weight 1; weighted by the outcome critic with `\.score`. Ties are drawn by the tree's key.
    /// - Parameters:
    ///   - answer: The canonical answer of a state; nil abstains.
    ///   - weight: How much a finished answer counts, 0 or more.
    public func vote(
        includingRollouts: Bool = true, answer: (State) -> String?, weight: (SearchTerminal<State>) -> Double = { _ in 1 }
    ) -> (answer: String, share: Double, terminal: SearchTerminal<State>)? {
        let ends = terminals(includingRollouts: includingRollouts)
        let answers = ends.map { answer($0.state) }
        let votes = Votes(answers, weights: ends.map(weight))
        guard let winner = votes.winner(key: key("vote")) else { return nil }
        let voters = zip(ends, answers).filter { $0.1 == winner }.map(\.0)
        guard let best = Self.best(of: voters) else { return nil }
        return (winner, votes.share(of: winner), best)
    }

    private static func best(of ends: [SearchTerminal<State>]) -> SearchTerminal<State>? {
        ends.reduce(nil) { best, next in best.map { next.score > $0.score } ?? true ? next : best }
    }

    private func terminal(_ node: Int) -> SearchTerminal<State>? {
        let place = nodes[node]
        guard place.statistics.isTerminal, let score = place.outcome ?? place.statistics.score else { return nil }
        return SearchTerminal(state: place.state, node: node, isRollout: false, score: score)
    }
}

/// A rule for choosing the answer of a finished search (the four rules of AlphaLLM, arXiv:2404.12253, and its released code).
public enum SearchAnswerRule: String, Sendable, Hashable, Codable, CaseIterable {
    /// The end of the path along the greatest values.
    case greedy
    /// The finished answer of the greatest score.
    case best
    /// The answer that most finished answers give.
    case vote
    /// The same, each weighted by its score.
    case weightedVote = "weighted-vote"
}

extension SearchTree {
    /// The answer chosen by a rule; nil if there is no finished answer.
    ///
    /// - Parameter answer: The canonical answer of a state, for votes; nil abstains.
    public func chosen(by rule: SearchAnswerRule, answer: (State) -> String?) -> SearchTerminal<State>? {
        switch rule {
        case .greedy: greedyTerminal()
        case .best: bestTerminal()
        case .vote: vote(answer: answer)?.terminal
        case .weightedVote: vote(answer: answer, weight: \.score)?.terminal
        }
    }
}

/// A training target for a value critic: a state and the mean outcome of all finished answers at and below it.
public struct ValueTarget<State: Sendable>: Sendable {
    /// The state.
    public let state: State
    /// Its index in the tree.
    public let node: Int
    /// The mean outcome, in the outcome critic's unit.
    public let target: Double
    /// How many finished answers it is the mean of.
    public let count: Int
}

/// Two children of one node, of which the search prefers one.
public struct SiblingPair: Sendable, Hashable {
    /// The index of the preferred node.
    public let better: Int
    /// The index of the other.
    public let worse: Int
    /// The difference of their values; positive.
    public let gap: Double
}

/// Two finished answers to one problem from one tree (Agent-R, arXiv:2501.11425).
public struct PathPair<State: Sendable>: Sendable {
    /// The one with the higher score.
    public let good: SearchTerminal<State>
    /// The one with the lower score.
    public let bad: SearchTerminal<State>
}

extension SearchTree {
    /// Monte Carlo returns: the targets of all nodes with at least `minimumCount` finished answers at or below them, in node order.
    public func valueTargets(minimumCount: Int = 1) -> [ValueTarget<State>] {
        var sum = [Double](repeating: 0, count: nodes.count)
        var count = [Int](repeating: 0, count: nodes.count)
        for terminal in terminals() {
            for place in path(to: terminal.node) {
                sum[place] += terminal.score
                count[place] += 1
            }
        }
        return nodes.indices.filter { count[$0] >= max(1, minimumCount) }.map {
            ValueTarget(state: nodes[$0].state, node: $0, target: sum[$0] / Double(count[$0]), count: count[$0])
        }
    }

    /// The best and the worst visited child of each node, if their values differ by more than `gap`, in node order.
    ///
    /// - Parameter parents: Only the children of these nodes, such as those of a path (MCTS-DPO, arXiv:2405.00451); nil is all.
    public func siblingPairs(gap: Double = 0, below parents: [Int]? = nil) -> [SiblingPair] {
        (parents ?? Array(nodes.indices)).compactMap { parent in
            let children = nodes[parent].children.filter { nodes[$0].statistics.visits > 0 }
            guard var better = children.first, var worse = children.first else { return nil }
            for child in children {
                if nodes[child].statistics.value > nodes[better].statistics.value { better = child }
                if nodes[child].statistics.value < nodes[worse].statistics.value { worse = child }
            }
            let difference = nodes[better].statistics.value - nodes[worse].statistics.value
            return difference > max(0, gap) ? SiblingPair(better: better, worse: worse, gap: difference) : nil
        }
    }

    /// All ordered pairs of finished answers with r(good) − r(bad) > `gap` and r(good) ≥ `bar` (Agent-R, arXiv:2501.11425).
    public func pathPairs(gap: Double, bar: Double, includingRollouts: Bool = false) -> [PathPair<State>] {
        let ends = terminals(includingRollouts: includingRollouts)
        return ends.filter { $0.score >= bar }.flatMap { good in
            ends.filter { good.score - $0.score > gap }.map { PathPair(good: good, bad: $0) }
        }
    }

    /// The finished answers worth imitating: at most `count` with a score of at least `bar`, the best first, each answer once.
    ///
    /// - Parameter name: The key that distinguishes two answers, such as their text.
    public func imitable(
        bar: Double, count: Int, includingRollouts: Bool = true, name: (State) -> String
    ) -> [SearchTerminal<State>] {
        let ends = terminals(includingRollouts: includingRollouts).filter { $0.score >= bar }
        let ranked = ends.enumerated().sorted { ($1.element.score, $0.offset) < ($0.element.score, $1.offset) }
        return Array(ranked.map(\.element).uniqued { name($0.state) }.prefix(count))
    }
}

/// A backup rule, which computes the value Q of a node from the scores below it after its counts are updated.
public struct SearchBackup: Sendable {
    /// The new value of a node on the way up, given its children (all up to date) and the score that arrives.
    let value: @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics], _ score: Double) -> Double

    /// Creates a custom rule, such as one with edge rewards.
    public init(value: @escaping @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics], _ score: Double) -> Double) {
        self.value = value
    }

    /// The mean score of all evaluations at and below the node.
    public static let mean = SearchBackup { node, _, _ in node.mean }

    /// The greatest score at or below the node.
    public static let max = SearchBackup { node, _, score in node.visits == 1 ? score : Swift.max(node.value, score) }

    /// Σ Q(child) N(child) / Σ N(child): the node's own evaluation counts only as long as no child was visited (ReST-MCTS*,
    /// arXiv:2406.03816).
    public static let childrenByVisits = SearchBackup { node, children, score in
        let visits = children.reduce(0) { $0 + $1.visits }
        return visits == 0 ? score : children.reduce(0) { $0 + $1.value * Double($1.visits) } / Double(visits)
    }
}

/// An error that stops a search because its expansion or evaluation returned an invalid result.
public enum SearchError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The evaluation lacks a part that has a weight.
    case missingCritic(String, weight: Double)
    /// A critic's score is not finite.
    case notFinite(String, value: Double)
    /// An expansion or evaluation answered more or fewer requests than it was given.
    case wrongCount(of: String, wanted: Int, got: Int)

    /// The error message.
    public var description: String {
        switch self {
        case .missingCritic(let name, let weight):
            "a node's evaluation has no \(name), which counts with weight \(weight); supply it, or set the weight to 0"
        case .notFinite(let name, let value): "a critic returned \(value) for a node's \(name); the search needs a finite number"
        case .wrongCount(let what, let wanted, let got): "the \(what) returned \(got) results instead of \(wanted)"
        }
    }
}
