import Autodidact
import Randomness

/// ViPER on grids of letters: two stages of GRPO on perception tasks whose data come from redrawing and editing the model's pictures.
///
/// No true caption reaches it. In the first stage a renderer draws the model's caption, and the model's own comparison of the two pictures
/// is the reference for refining that caption. In the second an editor changes one cell, and the model names the operation.
struct ViPER: SelfTaughtRecipe {
    static let card = RecipeCard(
        slug: "viper", name: "ViPER", family: "BeyondLanguage",
        paper: "ViPER: Empowering the Self-Evolution of Visual Perception Abilities in Vision-Language Model", arxiv: "2510.24285",
        summary: "learn to perceive from redrawn captions and edited pictures; a study on grids of letters",
        needs: [.logprobs, .training, .snapshots], feedback: .none)

    enum Stage: String, Sendable, Hashable, Codable, CaseIterable { case captions, operations }

    struct Settings: RecipeSettings {
        @Setting("the task: captions, which are refined, or operations, which are named") var stage = Stage.captions
        @Setting("whether the references are imitated instead of rewarded") var imitates = false
        @Setting(.problems) var problems = 240
        @Setting(.steps) var steps = 5
        @Setting(.problemsPerStep) var problemsPerStep = 12
        @Setting(.group) var samplesPerProblem = 6
        @Setting(.constantLearningRate) var learningRate: Float = 1e-4
    }

    /// A prompt about a picture, with its self-made reference.
    struct Exercise {
        let question: Question
        let reference: String
    }

    let settings: Settings

    var budget: GenerationBudget {
        let practised = settings.steps * settings.problemsPerStep * settings.samplesPerProblem
        return GenerationBudget(
            problems: settings.problems, trainedSequences: practised, optimizerSteps: settings.steps,
            continuations: 2 * settings.problems + practised)
    }

    func improve(in workshop: BlindWorkshop) async throws {
        let questions = try await workshop.questions(settings.problems)
        let exercises =
            settings.stage == .captions ? try await refinements(of: questions, in: workshop) : edits(of: questions, in: workshop)
        let optimizer = OptimizerParameters(learningRate: settings.learningRate), policy = workshop.policy
        for step in 0..<settings.steps where !exercises.isEmpty {
            let batch = exercises.drawn(settings.problemsPerStep, key: workshop.seed("batch", step))
            if settings.imitates {
                let examples = try batch.map {
                    let (context, targets) = (try policy.prompt(asking: $0.question), try policy.turn(saying: $0.reference))
                    return TrainingExample(question: $0.question, sequence: TrainingSequence(context: context, targets: targets))
                }
                try await workshop.step(on: examples, objective: SupervisedFineTuning(), optimizer: optimizer)
                continue
            }
            let groups_P = try await responses(to: batch.map(\.question), count: settings.samplesPerProblem, in: workshop)
            let reward_PG = zip(batch, groups_P).map { exercise, group in
                group.map { Picture.agreement(of: $0.response, with: exercise.reference) }
            }
            let examples = TrainingExample.varied(groups_P, by: reward_PG)
            if examples.isEmpty { continue }
            try await workshop.step(on: examples, objective: GroupRelative(), optimizer: optimizer)
        }
    }

    /// The model's captions in whose redrawn pictures it sees a difference, each with the corrections that it finds.
    func refinements(of questions: [Question], in workshop: BlindWorkshop) async throws -> [Exercise] {
        let captions = try await responses(to: questions, count: 1, in: workshop).joined()
        let redrawn = captions.compactMap { attempt -> (attempt: Attempt, original: Picture, drawn: Picture)? in
            guard let original = PictureTask.picture(in: attempt.question.prompt), let drawn = Picture(caption: attempt.response) else {
                return nil
            }
            return original == drawn ? nil : (attempt, original, drawn)
        }
        let asked = redrawn.map { Self.question(PictureTask.prompt(.compare, $2.text, $1.text), like: $0.question) }
        var exercises: [Exercise] = []
        for ((caption, original, drawn), found) in zip(redrawn, try await responses(to: asked, count: 1, in: workshop).joined())
        where Picture.marks(in: found.response)?.isEmpty == false {
            await workshop.record("references right", found.response == drawn.corrections(to: original) ? 1 : 0)
            let prompt = PictureTask.prompt(.refine, original.text, caption.response)
            exercises.append(Exercise(question: Self.question(prompt, like: caption.question), reference: found.response))
        }
        return exercises
    }

    /// Each picture beside an edited copy, with the operation.
    func edits(of questions: [Question], in workshop: BlindWorkshop) -> [Exercise] {
        questions.compactMap { question in
            PictureTask.picture(in: question.prompt).map { picture in
                var generator = workshop.seed("edit")(named: question.id).generator
                let edit = picture.edit(using: &generator),
                    prompt = PictureTask.prompt(.operation, picture.text, picture.painted([edit]).text)
                return Exercise(question: Self.question(prompt, like: question), reference: edit.text)
            }
        }
    }

    private func responses(to questions: [Question], count: Int, in workshop: BlindWorkshop) async throws -> [[Attempt]] {
        try await workshop.attempts(
            as: "viewer", by: nil, at: questions, samplesPerQuestion: count, options: workshop.sampling(temperature: 1))
    }

    private static func question(_ prompt: String, like other: Question) -> Question {
        Problem(unanswered: other).changingLastMessage { _ in prompt }.question
    }
}

/// The study of ViPER.
struct ViPERStudy: StandaloneStudy, StatesOwnUse {
    static let form = SystemEntry.Form.analysis
    static let family = ViPER.card.family
    static let summary = ViPER.card.summary

    static let ownUse = OwnUse(
        absentBecause: "it needs a model that reads images and others that draw and edit them, and this program runs models of text only")

    private static let tuning = BaselineTuning.rate("imitation", among: [1e-4, 3e-4, 1e-3])

    let card = StudyCard(
        of: ViPER.self,
        claim: [
            .clause("Reinforcement on self-made perception tasks teaches more than imitating their references.", by: "beats imitation"),
            .clause("Naming edits after refining captions teaches more than refining captions alone.", by: "the second stage pays"),
            .beyondMiniature("The model gains on general benchmarks of perception.", because: "there are no images"),
        ],
        planned: ["Both stages in order are best among the self-made arms, and reinforcement beats fine-tuning on the same data."],
        departures: ["The second stage alone and the reverse order are not tried."],
        units: ["references right": .share, "captions": .share, "refining": .share, "operations": .share],
        quantity: StudyQuantity("score", title: "mean score of captions, refined captions and named edits of sealed pictures"), curves: [],
        notes: [
            "The study shows no images: a picture is a grid of six letters, and exact programs stand for the models that draw and edit. "
                + "The reward, the F1 score of the named cells, and the filter of the data are reconstructed.",
            "Edits are drawn at random; in the paper the model proposes them.",
            "Two of the three measured tasks are those of the stages, so the second stage is favoured; 'captions' is practised by none.",
            "All arms take 80 steps on twelve exercises each, at one learning rate.",
        ] + PictureArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.016, isOtherDesign: true)
    ).comparing("viper", with: "imitation").addingSeeds(upTo: 16).tuned(by: Self.tuning)

    let criteria: [StudyCriterion] = [
        .baselineLearns("imitation", on: "score"),
        .isPositive("can compare pictures", "viper", on: "references right", above: 0.5, weight: .presupposed),
        .learns("viper", on: "score"),
        .exceeds("beats imitation", "viper", over: "imitation", on: "score", weight: .core),
        .exceeds("the second stage pays", "viper", over: "first stage", on: "score", weight: .core),
        .exceeds("captions gain", "viper", over: "base", on: "captions", weight: .reported),
    ]

    func arms(_ scale: StudyScale) throws -> [StudyArm] { try Self.tuning.arms(of: card, scale, from: arms(_:learningRate:)) }

    private func arms(_ scale: StudyScale, learningRate: Float) throws -> [StudyArm] {
        var arms = PictureArms(
            scale: scale, parts: [("captions", .caption, 1), ("refining", .refine, 1), ("operations", .operation, 1)], problems: 100)
        arms.undefined = ["references right": 0]
        func arm(_ name: String, _ summary: String, _ stages: [ViPER.Stage], imitates: Bool = false) throws -> StudyArm {
            let generations = stages.map { stage in
                ViPER.Settings().with {
                    ($0.stage, $0.imitates) = (stage, imitates)
                    $0.problems = scale.pick(1200, quick: 4)
                    $0.steps = scale.pick(40, quick: 1)
                    $0.problemsPerStep = scale.pick(12, quick: 2)
                    $0.learningRate = learningRate
                }
            }
            return try arms.arm(name, summary, ViPER.self, generations, on: .caption, because: "steps and exercises are equal instead")
        }
        return [
            arms.base, try arm("imitation", "fine-tunes on the references of both stages", [.captions, .operations], imitates: true),
            try arm("first stage", "refines captions, twice as long", [.captions, .captions]),
            try arm("viper", "refines captions, then names edits", [.captions, .operations]),
        ]
    }
}
