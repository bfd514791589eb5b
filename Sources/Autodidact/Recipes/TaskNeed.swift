import Randomness

/// A property of a task without which a recipe cannot do its work; it is checked before the work begins.
public enum TaskNeed: String, Sendable, Hashable, Codable, CaseIterable {
    /// Questions with a list of answers (`TaskFamily.choices`).
    case choices
    /// Solutions whose steps lead through comparable states (`TaskFamily.states`).
    case steps
    /// Partial credit, by which wrong responses can be ranked (`Verifier.isGraded`).
    case gradedRewards = "graded-rewards"
    /// Right answers that can be learned (`TaskFamily.knownTurns`).
    case answers

    /// The need, as text that completes "the recipe needs …".
    public var inWords: String {
        switch self {
        case .choices: "questions with choices"
        case .steps: "worked solutions with a checkable result on each line"
        case .gradedRewards: "a verifier that gives partial credit"
        case .answers: "problems with given answers"
        }
    }

    /// The training problems that are searched for one that meets a need.
    private static let searched = 2000

    /// Whether a task meets the need on these levels; a verifier that does not state whether it grades is trusted to.
    public func isMet(by family: any TaskFamily, levels: [Int] = []) -> Bool {
        var stream = family.problems(.train, levels: levels, key: SeedTree(root: 0))
        func some(_ meets: (Problem) -> Bool) -> Bool { (0..<Self.searched).contains { _ in stream.next(1).contains(where: meets) } }
        switch self {
        case .choices: return some { family.choices(in: $0.question).count > 1 }
        case .steps: return some { problem in family.knownTurns(for: problem).contains { !family.states(in: $0, to: problem).isEmpty } }
        case .gradedRewards: return family.verifier.isGraded ?? true
        case .answers: return some { !family.knownTurns(for: $0).isEmpty }
        }
    }
}

/// The error for a task that lacks something that a recipe needs, thrown before any work.
public struct UnmetTaskNeed: Error, Hashable, Sendable, CustomStringConvertible {
    /// The recipe's slug.
    public let recipe: String
    /// The task's slug.
    public let task: String
    /// The first need that is not met.
    public let need: TaskNeed
    /// The recipe's advice on how to do without it; nil if it has none.
    public let remedy: String?

    /// The error message.
    public var description: String {
        "recipe '\(recipe)' needs \(need.inWords), and task '\(task)' has none; "
            + (remedy ?? "choose another recipe of 'autodidact recipes'")
    }
}

extension Recipe {
    /// Refuses a task that does not meet `taskNeeds` on these levels.
    public func checkNeeds(of family: any TaskFamily, levels: [Int] = []) throws(UnmetTaskNeed) {
        guard let need = taskNeeds.first(where: { !$0.isMet(by: family, levels: levels) }) else { return }
        throw UnmetTaskNeed(recipe: Self.card.slug, task: family.card.slug, need: need, remedy: remedy(without: need))
    }
}
