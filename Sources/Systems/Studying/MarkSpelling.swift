import Autodidact
import Randomness
import TaskLibrary

/// Demonstrations of choice and countdown as in pretraining, with a question among them whose answer spells the marks of `Retraction`.
///
/// The base has never written a bracket, and the short training of an arm would leave it misspelling one mark in several.
struct MarkSpelling: WrappingTask {
    private let demonstrated = MixedFamily([ChoiceFamily(), CountdownFamily()])
    private static let slug = "mark-spelling"
    /// The demonstrations for each question about the marks.
    private static let demonstrations = 5

    /// The prelude that teaches the spelling, but not when to write a mark.
    static let prelude = teaching(MarkSpelling())

    /// A prelude on a task's demonstrations that is long enough to teach unseen bytes.
    static func teaching(_ task: any TaskFamily) -> Prelude {
        Prelude(on: task, levels: [1, 2]) { scale in
            let optimizer = OptimizerParameters(learningRate: 1.2e-3)
            let plan = TrainingPlan(sequencesPerStep: 16, schedule: .cosine(warmUp: 5, floor: 0.05), optimizer: optimizer)
            return Teacher(answers: scale.pick(4000, quick: 12), by: plan)
        }
    }

    var base: any TaskFamily { demonstrated }

    var card: TaskCard {
        let card = base.card
        return TaskCard(
            slug: Self.slug, summary: "Spell the marks.", levels: card.levels, defaultLevels: card.defaultLevels,
            maximumResponseTokens: card.maximumResponseTokens)
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let streams = (0..<Self.demonstrations).map { base.problems(split, levels: levels, key: key("stream", $0)) }
        guard split == .train else { return streams[0] }
        let question = Problem(id: Self.slug, task: Self.slug, prompt: "marks\n", reference: "", level: 1, split: .train)
        return ProblemStream(alternating: streams + [ProblemStream(of: [question], recycles: true, key: key)])
    }

    func knownTurns(for problem: Problem) -> [String] {
        if problem.task == Self.slug { return ["Check: wrong\n\(Retraction.attempt.rawValue)\nCheck: right\n\(Retraction.line.rawValue)"] }
        var generator = SeedTree(root: 0)(named: problem.id).generator
        return [demonstrated.demonstration(for: problem, using: &generator)]
    }
}
