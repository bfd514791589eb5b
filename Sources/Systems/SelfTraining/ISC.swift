public import Autodidact
import Randomness
import TaskLibrary

/// Intrinsic self-correction: fine-tuning on single responses that answer, doubt a wrong answer, and repair it.
///
/// A right sample is learned as it is. A wrong one is followed by `Retraction.attempt` and a right answer, and carries no loss itself
/// (partial answer masking), so the model learns to notice its errors without learning to make them.
public struct ISC: ImitationRecipe, RestartingRecipe {
    public static let card = RecipeCard(
        slug: "isc", name: "Intrinsic Self-Correction", family: "SelfTraining",
        paper: "Small Language Model Can Self-correct (Han et al.)", arxiv: "2401.07301",
        summary: "learn to answer, take a wrong answer back and repair it, all in one response", needs: [.training, .snapshots])

    public static let departures = [
        "The self-verification is the choice between ending the response and the mark [[restart]]; the paper's is a sentence.",
        "A repair is a right sample of the model, or the task's answer if it has none; the paper's comes from the label or a teacher.",
        "Prompts are unchanged and samples have one temperature; the paper adds instructions to check, and mixes temperatures.",
    ]

    public static let metrics = RestartedResponse.metrics + [RestartDrafts.metric]

    /// The use of a wrong answer in training.
    public enum WrongAnswers: String, Sendable, Hashable, Codable, CaseIterable {
        /// It is read before its repair, without loss.
        case masked
        /// It carries loss like its repair.
        case learned
        /// Only its repair is learned, as a plain answer.
        case dropped
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 400
        @Setting(.samplesPerProblem, paper: "not confirmed") public var samplesPerProblem = 4
        @Setting(.temperature, paper: "several") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("use of a wrong answer before its repair: masked (the paper), learned, or dropped (plain fine-tuning)")
        public var wrongAnswers = WrongAnswers.masked
        @Setting(.epochs, paper: "not confirmed") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { .restarting }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        let responses_P = try await workshop.restarts(in: groups_P), policy = workshop.policy
        let drafts_P = responses_P.compactMap(RestartDrafts.init)
        let unsolved = Set(drafts_P.filter(\.right.isEmpty).map(\.question.id))
        let labels = try await workshop.givenAnswers(to: groups_P.compactMap(\.first?.problem).filter { unsolved.contains($0.id) })
        let given = Dictionary(labels.map { ($0.question.id, $0.sequence.targets.filter { $0 != policy.endOfTurn }) }) { $1 }
        var samples: [SpanSample] = []
        for drafts in drafts_P {
            let repairs = drafts.right.isEmpty ? [given[drafts.question.id]].compactMap(\.self) : drafts.right
            let kind: SpanKind = settings.wrongAnswers == .learned ? .own : .wrong
            var corrections = try drafts.corrections(by: repairs, kind: kind, as: policy)
            if settings.wrongAnswers == .dropped {
                corrections = corrections.map { drafts.sample($0.spans.filter { $0.kind == .repair }, as: policy) }
            }
            // A model that has learned to restart makes more attempts than responses.
            samples += (drafts.confirmations(as: policy) + corrections)
                .drawn(settings.samplesPerProblem, key: workshop.seed("keep")(named: drafts.question.id))
        }
        return await workshop.fitting(samples, maximumTokens: settings.maximumTokens).map { TrainingExample($0) }
    }
}

extension ISC: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ISC.self,
                claim: [
                    .clause(
                        "A small model that is fine-tuned on its own corrected answers repairs more answers than it spoils, in one pass.",
                        by: "corrects", "doubts wrong answers more"),
                    .clause("Masking the wrong answers keeps the first answer better.", by: "masking keeps the first answer"),
                ],
                planned: ["Masking keeps the accuracy of first answers, the net gain is small but positive, and verdicts beat chance."],
                departures: ["There is one task, and the ratio of good to bad cases is not varied."], units: RestartTask.units,
                quantity: StudyQuantity("right", title: "right answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show doubts in words or questions of knowledge: the task is 'choice', levels 1 and 2.",
                    RestartTask.note, "'plain' learns the same right answers without the wrong ones and without the mark.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.043, isOtherDesign: true)
            ).comparing("isc", with: "plain").addingSeeds(upTo: 16),
            tuning: .rate("plain", among: [5e-5, 1.5e-4, 5e-4]),
            criteria: [
                .baselineLearns("plain", on: "right"),
                .isPositive("takes answers back", "isc", on: "restarted", weight: .presupposed),
                .learns("isc", on: "right"),
                .isPositive("corrects", "isc", on: "gain", weight: .core),
                .isPositive("doubts wrong answers more", "isc", on: "check", weight: .required),
                .exceeds("masking keeps the first answer", "isc", over: "unmasked", on: "first", weight: .core),
                .exceeds("beats plain fine-tuning", "isc", over: "plain", on: "right", weight: .reported),
                .isPositive("beats a vote at equal tokens", "isc", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let task = RestartTask(base: ChoiceFamily(), levels: [1, 2], room: 48, measuredProblems: scale.pick(200, quick: 6))
            func arm(_ name: String, _ summary: String, _ use: WrongAnswers, rate: Float = 5e-4) throws -> StudyArm {
                let settings = Settings().with {
                    $0.problems = scale.pick(600, quick: 8)
                    $0.learningRate = rate
                    $0.wrongAnswers = use
                }
                return try task.arm(name, summary, ISC.self, settings, scale, budget: .equal)
            }
            return [
                task.baseArm(scale),
                try arm("plain", "learns right answers alone", .dropped, rate: learningRate),
                try arm("unmasked", "learns wrong answers, marks and repairs", .learned),
                try arm("isc", "learns marks and repairs after masked wrong answers", .masked),
            ]
        }
    }
}
