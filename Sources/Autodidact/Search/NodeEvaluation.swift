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
