/// The settings of AlphaLLM's text search (arXiv:2404.12253), with scaled-down defaults and the original values in the help.
///
/// Recipes that search differently build `TreeSearch` from other parts.
public struct TextSearchSettings: SettingsGroup {
    /// The unit of one step.
    @Setting("unit of one step: line or sentence (paper: a sentence, or a span ended by a learnt terminator)")
    public var step = TextStepKind.line
    /// The rounds of each tree; each adds one node.
    @Setting("rounds of each tree, one new node each (released code: 40)", 1...CountLimits.repetitions) public var rounds = 24
    /// The number of terminal nodes at which a tree stops; 0 is no limit.
    @Setting("finished answers at which a tree stops; 0 = no limit (released code: at least 40)", 0...CountLimits.repetitions)
    public var terminals = 0
    /// Steps from the root beyond which nothing is expanded.
    @Setting("maximum number of steps in a path (released code: 10)", 1...CountLimits.samples) public var depth = 10
    /// The exploration constant c of UCT.
    @Setting("UCT's exploration constant c in Q + c √(ln N(parent) / N) (released code: 1)", 0...1000) public var exploration = 1.0
    /// Children for each unit of importance; 0 gives every node the minimum.
    @Setting("α, children for each unit of importance; 0 = every node has minimumChildren (released code: 2, on wider values)", 0...1000)
    public var widening = 20.0
    /// The measure of importance that widens a node.
    @Setting("critic-values: max |v(child) − v(s)| (paper); returns: max |q(child) − mean q| (released code)")
    public var importance = SearchWidth.Importance.criticValues
    /// The number of children that every node is allowed.
    @Setting("children that every node is allowed (released code: 3)", 1...CountLimits.samples) public var minimumChildren = 2
    /// The maximum number of children of a node other than the root.
    @Setting("maximum children of a node other than the root (released code: 10)", 1...CountLimits.samples) public var maximumChildren = 6
    /// The maximum number of children of the root.
    @Setting("maximum children of the root (released code: 40)", 1...CountLimits.samples) public var rootChildren = 8
    /// The least edit distance of sibling steps, in characters; 0 merges nothing.
    @Setting(
        "least edit distance of sibling steps in characters; 0 = no merging (released code: 20, on longer steps)",
        0...CountLimits.repetitions)
    public var minimumDistance = 1
    /// How often an option that is too near to a sibling may be drawn again.
    @Setting("how often an option that is too near to a sibling is drawn again (released code: 5)", 0...CountLimits.samples)
    public var resamples = 2
    /// Rollouts from each new non-terminal node.
    @Setting("fast rollouts from each new node (released code: 4)", 0...CountLimits.samples) public var rollouts = 2
    /// w_v, the weight of the value critic.
    @Setting("w_v, weight of the value critic in a node's score (released code: 1)", 0...1000) public var valueWeight = 1.0
    /// w_r, the weight of the rollouts' mean outcome.
    @Setting("w_r, weight of the rollouts' mean outcome (released code: 1)", 0...1000) public var outcomeWeight = 1.0
    /// The sampling temperature of options and rollouts.
    @Setting("sampling temperature of options and rollouts", 0.01...1000) public var temperature: Float = 1

    /// Creates the scaled-down defaults.
    public init() {}

    /// Rejects crossed bounds, weights that would score all nodes equally, and settings without effect.
    public func validateTogether() throws(SettingsError) {
        for (key, value) in [("maximumChildren", maximumChildren), ("rootChildren", rootChildren)] {
            try CountLimits.check(
                value, key: key, in: minimumChildren...CountLimits.samples, as: "minimumChildren", is: minimumChildren)
        }
        if rollouts == 0 && outcomeWeight != 0 {
            throw .conflict(
                key: "outcomeWeight", value: "\(outcomeWeight)", allowed: "0, as nothing is judged", other: "rollouts", otherValue: "0")
        }
        if valueWeight == 0 && outcomeWeight == 0 {
            throw .conflict(
                key: "valueWeight", value: "0", allowed: "above 0, or all nodes are worth the same", other: "outcomeWeight",
                otherValue: "0")
        }
        let unused = Self().resamples
        if minimumDistance == 0 && resamples != unused {
            throw .conflict(
                key: "resamples", value: "\(resamples)", allowed: "\(unused), the default, as nothing is drawn again",
                other: "minimumDistance", otherValue: "0")
        }
    }

    /// The maximum number of sequences sampled for one tree.
    ///
    /// Each round samples one option with all its resamples; the root and each round's node also get their rollouts.
    public var continuationsPerTree: Int {
        rounds * (1 + (minimumDistance > 0 ? resamples : 0)) + (rounds + 1) * rollouts
    }

    /// The maximum number of sequences that critics score for one tree.
    ///
    /// The root and each round's node need one value, and their own outcome or those of their rollouts.
    public var probeSequencesPerTree: Int { (rounds + 1) * (1 + max(1, rollouts)) * LabelProbe.labelsOfTwo }

    /// The maximum budget for searching the given number of questions.
    public func budget(questions: Int) -> GenerationBudget {
        GenerationBudget(
            problems: questions, continuations: questions * continuationsPerTree, probeSequences: questions * probeSequencesPerTree)
    }

    /// The step segmenter for responses of at most `maximumTokens` tokens.
    public func segmenter(maximumTokens: Int) -> StepSegmenter {
        switch step {
        case .line: .line(maximumTokens: maximumTokens)
        case .sentence: .sentence(maximumTokens: maximumTokens)
        }
    }

    /// The search over trees that these settings describe.
    var search: TreeSearch<TextState> {
        let merge = SiblingMerge<TextState>(minimumDistance: Double(minimumDistance), resamples: resamples) { first, second in
            Double(editDistance(Array(first.steps.last?.text ?? ""), Array(second.steps.last?.text ?? "")))
        }
        return TreeSearch(
            selection: .uct(exploration: exploration),
            width: .adaptive(
                alpha: widening, minimum: minimumChildren, maximum: maximumChildren, rootMaximum: rootChildren, importance: importance),
            merge: minimumDistance > 0 ? merge : nil, weights: CriticWeights(value: valueWeight, outcome: outcomeWeight, reward: 0),
            budget: SearchBudget(rounds: rounds, depth: depth, terminals: terminals > 0 ? terminals : nil))
    }
}

/// The unit of one step in a text search.
public enum TextStepKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// One line.
    case line
    /// One sentence, or one line.
    case sentence
}
