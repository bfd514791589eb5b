public import Autodidact
import Randomness
import TaskLibrary

/// SELF: the policy answers, criticises and revises, and learns the answers that its own critique accepts as direct answers.
///
/// No verdict reaches the recipe. A model that cannot yet criticise and revise learns these meta-skills first, from `Teacher` with the role
/// `revise` on the same attempts.
public struct SELF: ImitationRecipe, SelfTaughtRecipe {
    public static let card = RecipeCard(
        slug: "self", name: "SELF", family: "SelfTraining",
        paper: "SELF: Self-Evolution with Language Feedback (Lu, Zhong, Huang, Wang et al.)", arxiv: "2310.00533",
        summary: "criticise and revise one's answers, and learn those that one accepts", needs: [.training, .snapshots], feedback: .none,
        interaction: .any, judges: [.itself])

    public static let departures = [
        "Meta-skills are taught beforehand by the recipe teach, from the verifier's messages; the paper's annotator is GPT-4.",
        "The policy's own critiques and accepted revisions are rehearsed in place of the paper's corpus of meta-skills.",
        "Each generation continues from the incumbent on the task's questions; the paper restarts from the base, and writes new prompts.",
    ]

    public static let metrics = [
        MetricCard(
            "evolution/revised", "share", "first answers that the policy's critique rejects; at 0 or 1 it tells nothing apart",
            healthy: "between 0 and 1", remedy: "teach the role `revise` first"),
        MetricCard(
            "evolution/accepted", "share", "final answers that its critique accepts; at 0 teach it the role revise first",
            healthy: "between 0 and 1", remedy: "as for `evolution/revised`"),
    ]

    /// The answers that are learned.
    public enum Selection: String, Sendable, Hashable, Codable, CaseIterable {
        /// All first answers, as in plain self-training.
        case first
        /// All final answers.
        case revised
        /// The final answers that the policy's critique accepts.
        case accepted
    }

    public struct Settings: QuestionSettings, FineTuningSettings, TaskFormSettings {
        @Setting("questions drawn in a generation (paper: thousands in each round)", 1...CountLimits.items) public var questions = 300
        @Setting("episodes of answer, critique and revision for each question (paper: 1)", 1...CountLimits.samples)
        public var samplesPerQuestion = 2
        @Setting(.temperature, paper: "not confirmed") public var temperature: Float = 0.7
        @Setting("the answers that are learned: first, revised, or accepted (the paper's)") public var selection = Selection.accepted
        @Setting("share of the kept episodes whose critiques and revision are learned too, to keep these skills", 0...1)
        public var rehearsedShare = 0.25
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 3) }
        public static var form: TaskForm { .attempts(2, feedback: .own) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.attempts] }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard let task = family.layer(AttemptsTask.self), !task.feedback.takesTurn else { return }
        throw .outOfRange(key: "attempts.feedback", value: task.feedback.name, allowed: "own, since the recipe learns from its critiques")
    }

    public var extraBudget: GenerationBudget { GenerationBudget(continuations: settings.selection == .accepted ? episodes : 0) }

    public func mostExamples(ofGeneration number: Int) -> Int { episodes + rehearsals(among: episodes) }

    // swift-format-ignore
    public func examples(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [TrainingExample] {
        let episodes = groups_P.joined().map(CriticisedAnswer.init)                               // r, f, r̂ ~ π
        for episode in episodes { await workshop.record("evolution/revised", episode.answers.count > 1 ? 1 : 0) }
        var kept = episodes.filter(\.attempt.isComplete)
        if settings.selection == .accepted {
            kept = try await accepted(among: kept, in: workshop)                                  // { r̂ : π finds it right }
            await workshop.record("evolution/accepted", Double(kept.count) / Double(max(1, episodes.count)))
        }
        // The record compares a selection with the verdicts on final answers.
        if settings.selection != .first { await workshop.recordSelection(kept.map(\.attempt)) }
        let direct = kept.map { $0.direct(settings.selection == .first ? 0 : $0.answers.count - 1) }   // −log π(r̂|p)
        return direct + kept.drawn(rehearsals(among: kept.count), key: workshop.seed("rehearsal")).map(\.rehearsal)
    }

    private var episodes: Int { settings.questions * settings.samplesPerQuestion }

    private func rehearsals(among count: Int) -> Int { Int(settings.rehearsedShare * Double(count)) }

    /// The episodes whose final answer a critique accepts; a last attempt has none yet, and is criticised as if it were a first.
    private func accepted(among episodes: [CriticisedAnswer], in workshop: BlindWorkshop) async throws -> [CriticisedAnswer] {
        let request = try workshop.policy.followUp(to: FeedbackPrompts.critique, isClosed: true)
        let prompts = episodes.map { $0.attempt.prompt + $0.attempt.completion + request }
        let unjudged = episodes.indices.filter { !episodes[$0].endsInCritique }
        let asked = unjudged.filter { prompts[$0].count < workshop.policy.contextLength }
        if asked.count < unjudged.count { await workshop.countTooLong(unjudged.count - asked.count, as: .feedback) }
        let replies = try await workshop.continuations(
            of: asked.map { SamplingRequest(prompt: prompts[$0], count: 1, key: workshop.seed("critique", $0)) },
            options: workshop.sampling(temperature: settings.temperature))
        var critiques = episodes.map(\.attempt.completion)
        for index in unjudged { critiques[index] = [] }
        for (index, reply) in zip(asked, replies.joined()) { critiques[index] = reply.tokens }
        return zip(episodes, critiques).filter { AttemptFeedback.accepts(critique: workshop.policy.decode($1)) }.map(\.0)
    }
}

/// An episode of answers and the policy's critiques of them, without verdicts.
private struct CriticisedAnswer {
    let attempt: Attempt
    /// The indices of the answers among the turns, at least one.
    let answers: [Int]

    init(_ attempt: Attempt) {
        let turns = attempt.turns
        self.attempt = attempt
        answers = turns.indices.filter { turns[$0].role == .policy && ($0 == 1 || turns[$0 - 1].text != FeedbackPrompts.critique) }
    }

    var endsInCritique: Bool { answers.last != attempt.turns.count - 1 }

    /// An answer as one to the bare question.
    func direct(_ number: Int) -> TrainingExample {
        TrainingExample(SpanSample(question: attempt.question, spans: [Span(attempt.turns[0]), Span(attempt.turns[answers[number]])]))
    }

    /// The whole episode, in which the rejected answers carry no loss.
    var rehearsal: TrainingExample {
        let spans = attempt.turns.enumerated().map { Span($1, as: answers.dropLast().contains($0) ? .wrong : .own) }
        return TrainingExample(SpanSample(question: attempt.question, spans: spans))
    }
}

extension SELF: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.answers.options) --model DIR --attempts 2 --feedback own"
        return OwnUse(
            [
                .init("run teach \(own) --set recipe.roles=revise", "teach your model to criticise and revise, unless it can already"),
                .init("run self \(own)", "learn its own revisions without the answers; add --from last to start from the taught model"),
            ], needs: defaultTaskNeeds)
    }
}

extension SELF: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SELF.self,
                claim: [
                    .clause("Learning one's own revisions, without labels, teaches more than self-training.", by: "beats self-training"),
                    .clause("Filtering them by one's own critique adds to that.", by: "the filter helps"),
                ],
                planned: ["SELF beats self-training, loses part of its gain without the filter, and gains nothing if it judges at chance."],
                departures: ["The base is seedling and the task translation, on which so small a model can learn to judge."],
                units: ["first": .share, "critique": .difference, "gain": .difference, "lead": .difference],
                quantity: StudyQuantity("first", title: "right first answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show several rounds, new prompts or critiques in free words: there is one generation on "
                        + "translation, level 1, and a critique names the wrong parts of a sentence.",
                    "'critique' is the share of wrong greedy answers that the policy rejects, minus that of right ones.",
                    "'lead' is the accuracy after revision minus that of a vote at equal tokens.",
                    "A prelude teaches exact critiques, and to draw the "
                        + "criticised words anew, but no better first answers. So the critic knows more than the answers show, and the "
                        + "study tests whether SELF transfers that.",
                    "Self-training only sharpens the answers, so it is not required to learn.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.outOfReach, shows: 0.047, isOtherDesign: true)
            ).comparing("self", with: "self-training").addingSeeds(upTo: 16),
            tuning: .rate("self-training", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .learns("self", on: "first"),
                .isPositive("can criticise", "base", on: "critique", above: 0.1, weight: .presupposed),
                .exceeds("beats self-training", "self", over: "self-training", on: "first", weight: .core),
                .exceeds("the filter helps", "self", over: "revised", on: "first", weight: .core),
                .isPositive("revising helps at inference", "self", on: "gain", weight: .reported),
                .isPositive("beats a vote", "self", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let task = AttemptsTask(TranslationFamily(), count: 2, feedback: .own)
            let arms = RepairArms(task: task, levels: [1], problems: scale.pick(300, quick: 6)) { episodes, _ in
                ["critique": discrimination(in: episodes)]
            }
            func arm(_ name: String, _ summary: String, _ selection: Selection, rate: Float = 3e-4) throws -> StudyArm {
                let settings = Settings().with {
                    $0.questions = scale.pick(640, quick: 6)
                    $0.samplesPerQuestion = 1
                    $0.selection = selection
                    $0.learningRate = rate
                }
                return try arms.arm(name, summary, SELF.self, settings, because: "the filter samples further critiques")
            }
            return [
                arms.base, try arm("self-training", "learns its first answers", .first, rate: learningRate),
                try arm("revised", "learns its final answers", .revised),
                try arm("self", "learns the final answers that it accepts", .accepted),
            ].map { $0.after(TranslationJudging.critiquePrelude, scale) }
        }
    }

    /// How much more often a wrong first answer is revised than a right one; 0 without both kinds.
    static func discrimination(in episodes: [Episode]) -> Double {
        func revised(ifRight isRight: Bool) -> Double {
            episodes.map(\.judgedAttempts).filter { $0.first?.verdict.isCorrect == isRight }.map { $0.count > 1 ? 1 : 0 }.mean
        }
        let difference = revised(ifRight: false) - revised(ifRight: true)
        return difference.isNaN ? 0 : difference
    }
}
