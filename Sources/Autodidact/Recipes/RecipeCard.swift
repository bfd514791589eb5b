/// A recipe's description in the catalogue: its name, paper and requirements.
public struct RecipeCard: Sendable, Hashable, Codable {
    /// The name on the command line.
    public let slug: String
    /// The system's usual name.
    public let name: String
    /// The family that it belongs to.
    public let family: String
    /// The paper's title and authors.
    public let paper: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// A description in one sentence.
    public let summary: String
    /// The capabilities that the policy must have.
    public let needs: Set<Capability>
    /// The source of its reward.
    public let feedback: FeedbackSource
    /// The kind of task that it practises.
    public let interaction: Interaction
    /// Models that judge, beside or instead of the verifier.
    public let judges: [Judge]

    /// A card; the defaults are a single-turn task, a verifier and no further judge.
    public init(
        slug: String, name: String, family: String, paper: String, arxiv: String, summary: String, needs: Set<Capability>,
        feedback: FeedbackSource = .verifier, interaction: Interaction = .singleTurn, judges: [Judge] = []
    ) {
        self.slug = slug
        self.name = name
        self.family = family
        self.paper = paper
        self.arxiv = arxiv
        self.summary = summary
        self.needs = needs
        self.feedback = feedback
        self.interaction = interaction
        self.judges = judges
    }
}

/// The source of a recipe's reward.
public enum FeedbackSource: String, Sendable, Hashable, Codable, CaseIterable {
    /// The task's verifier.
    case verifier
    /// Critics trained on the verifier's verdicts; their rewards are not verified.
    case critics
    /// The policy itself, after it has learned right answers to some problems (`Workshop.givenAnswers`).
    case labels
    /// The policy itself: no verdict reaches the recipe (`SelfTaughtRecipe`).
    case none
}

/// The kind of task that a recipe practises.
public enum Interaction: String, Sendable, Hashable, Codable, CaseIterable {
    /// One response to one prompt.
    case singleTurn = "single-turn"
    /// An environment to act in, over several turns.
    case environment
    /// Either.
    case any
}

/// A model that judges.
public enum Judge: String, Sendable, Hashable, Codable, CaseIterable {
    /// The policy that learns.
    case itself
    /// A second policy, copied from the first and trained to judge.
    case critic
}

/// A requirement of a recipe that a task or a policy does not meet.
public enum RecipeMisfit: Sendable, Hashable, CustomStringConvertible {
    /// The recipe acts in environments, the task is a single turn.
    case needsEnvironment
    /// The recipe answers in one turn, the task takes several.
    case needsSingleTurn(turns: Int)
    /// The policy lacks something.
    case lacks([Capability])

    /// The unmet requirement, as text that completes "the recipe needs …".
    public var description: String {
        switch self {
        case .needsEnvironment: "an environment of several turns, which this task is not"
        case .needsSingleTurn(let turns): "a task of one turn, and this one takes up to \(turns)"
        case .lacks(let missing): missing.map(\.rawValue).joined(separator: " and ") + ", which this policy does not offer"
        }
    }
}

extension RecipeCard {
    /// Why the recipe cannot practise a task with a policy of these capabilities; empty if it can.
    ///
    /// Every task has a verifier, so the source of the reward excludes none. Judges and critics are the policy itself or its copy: they
    /// ask for no more than `needs`.
    public func misfits(with task: TaskCard, capabilities: Set<Capability> = Set(Capability.allCases)) -> [RecipeMisfit] {
        var misfits: [RecipeMisfit] = []
        switch interaction {
        case .environment where task.maximumTurns == 1: misfits.append(.needsEnvironment)
        case .singleTurn where task.maximumTurns > 1: misfits.append(.needsSingleTurn(turns: task.maximumTurns))
        case .environment, .singleTurn, .any: break
        }
        // Every run is rolled back through snapshots.
        let missing = needs.union([.snapshots]).subtracting(capabilities)
        if !missing.isEmpty { misfits.append(.lacks(missing.sorted { $0.rawValue < $1.rawValue })) }
        return misfits
    }

    /// The recipe's requirements as items for a list: sorted capabilities, then requirements of the task, then judges.
    public var requirements: [String] {
        var words = needs.map(\.rawValue).sorted()
        if feedback != .none { words.append(feedback == .labels ? "right answers" : "verifier") }
        if interaction == .environment { words.append("environment") }
        if judges.contains(.critic) { words.append("second policy") }
        return words
    }
}
