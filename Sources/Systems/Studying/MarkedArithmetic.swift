import Autodidact
import Randomness
import TaskLibrary

/// Arithmetic with room for a second solution, whose given answers are demonstrations that take back steps at random.
///
/// The built-in models have never seen a bracket, and an arm's training is too short to tell it from the other unseen bytes.
struct MarkedArithmetic: WrappingTask {
    private let arithmetic = ArithmeticFamily()

    /// The prelude that teaches how to write a mark and go on after it, but not when: right and wrong steps are taken back alike.
    static let prelude = MarkSpelling.teaching(MarkedArithmetic())

    var base: any TaskFamily { arithmetic }

    var card: TaskCard {
        let card = base.card
        return TaskCard(
            slug: "marked-arithmetic", summary: card.summary, levels: card.levels, defaultLevels: card.defaultLevels,
            maximumResponseTokens: 2 * card.maximumResponseTokens)
    }

    /// A demonstration; about one in three takes back a random step, or all up to it, and goes on with an independent one.
    func knownTurns(for problem: Problem) -> [String] {
        var generator = SeedTree(root: 0)(named: problem.id).generator
        let first = SteppedSolution(arithmetic.demonstration(for: problem, using: &generator), to: problem)
        let second = SteppedSolution(arithmetic.demonstration(for: problem, using: &generator), to: problem)
        let place = generator.index(below: first.steps.count), mark: Retraction = generator.index(below: 3) == 0 ? .attempt : .line
        let kept = mark == .line ? place : 0
        guard generator.index(below: 3) == 0, first.prefix(kept) == second.prefix(kept) else { return [first.text] }
        return [first.text(before: place + 1) + ([mark.rawValue] + second.steps[kept...]).joined(separator: "\n")]
    }
}
