public import Autodidact
import Randomness
import TaskLibrary

/// Fine-tuning on both kinds of self-correction: keeping a right answer and putting a wrong one right.
///
/// The accuracy of second attempts is Acc₂ = Acc₁ · CL + (1 − Acc₁) · CS: confidence CL is how often right first attempts stay right,
/// critique CS how often wrong ones are put right. `TransitionMeter` measures both; examples of only one kind trade one for the other.
public struct ConfidenceCritique: ImitationRecipe, RevisingRecipe {
    public static let card = RecipeCard(
        slug: "confidence-critique", name: "CCT", family: "Critics",
        paper: "Confidence v.s. Critique: A Decomposition of Self-Correction Capability for LLMs (Yang, Zhang, Wang et al.)",
        arxiv: "2412.19513",
        summary: "fine-tune on keeping right first answers and on correcting wrong ones, in equal parts",
        needs: [.training, .snapshots])

    public static let departures = [
        "Right answers are the policy's own, as the verifier finds them; the paper has those of the training set.",
        "Wrong first answers are the policy's own samples, so that it learns to correct what it really writes.",
        "Only second answers are learned; what the paper masks, and in which proportion it mixes, is not confirmed.",
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 600
        @Setting("episodes of two attempts at each problem", 1...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("share of the examples in which a right answer is kept; 1 = CLT, 0 = CST (paper: both, proportion not confirmed)", 0...1)
        public var keepShare = 0.5
        @Setting("most training examples of a generation", 1...CountLimits.items) public var lessons = 1200
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func mostExamples(ofGeneration number: Int) -> Int {
        min(settings.lessons, settings.problems * settings.samplesPerProblem)
    }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        await workshop.recordTransitions(of: groups_P)
        let examples = mixture(of: groups_P.map { $0.filter(\.hasTwoAttempts) }, key: workshop.seed("pair"))
        await workshop.record("lessons/kept", Double(examples.count))
        return examples.map { TrainingExample($0) }
    }

    /// As many examples as both kinds allow in the proportion that is set, from as many problems as possible.
    func mixture(of judged_P: [[Episode]], key: SeedTree) -> [SpanSample] {
        let keeps_P = judged_P.map { $0.filter { $0.attempts[0].isCorrect }.map { SpanSample($0, revisedTo: $0.turns[1]) } }  // (x, y*, y*)
        let fixes_P = judged_P.map { SpanSample.corrections(in: $0, key: key) }  // (x, y⁻, y*)
        let (keeps, fixes) = (dealt(keeps_P), dealt(fixes_P))
        func most(_ samples: [SpanSample], _ share: Double) -> Double { share == 0 ? .infinity : Double(samples.count) / share }
        let fixShare = 1 - settings.keepShare
        // A little more, so that rounding takes nothing away.
        let count = min(Double(settings.lessons), most(keeps, settings.keepShare), most(fixes, fixShare)) + 1e-6
        return Array(keeps.prefix(Int(count * settings.keepShare)) + fixes.prefix(Int(count * fixShare)))
    }

    /// One example of each problem, then a second of each, and so on.
    private func dealt(_ samples_P: [[SpanSample]]) -> [SpanSample] {
        (0..<(samples_P.map(\.count).max() ?? 0)).flatMap { round in samples_P.filter { $0.count > round }.map { $0[round] } }
    }
}

extension ConfidenceCritique: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ConfidenceCritique.self,
                claim: [
                    .clause(
                        "Training on kept and on corrected answers raises confidence and critique above plain fine-tuning.",
                        by: "corrects more wrong answers", "keeps more right answers"),
                    .clause("With them it raises the accuracy of second attempts.", by: "ends above plain fine-tuning"),
                    .clause(
                        "Either kind alone trades one for the other.",
                        by: "kept answers teach confidence", "corrected answers teach critique"),
                ],
                planned: [
                    "One-sided data trade confidence against critique, monotonically in the mix.",
                    "CCT has more of both than plain fine-tuning, its second attempts beat its first by several points, and its "
                        + "relative self-correction score (rss) is above 0.5.",
                ],
                departures: ["Only the two ends of the mix are compared."],
                units: ["confidence": .share, "critique": .share, "rss": .share],
                quantity: StudyQuantity("acc_t2", title: "Acc@t2 on sealed problems"),
                notes: [
                    "Arithmetic, levels 1 and 2; attempts are sampled at temperature 1. Plain fine-tuning learns right first answers, and "
                        + "samples as many responses as the others have attempts."
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.023, isOtherDesign: true)
            ).comparing("cct", with: "plain", "corrected alone").addingSeeds(upTo: 8),
            tuning: .rate("corrected alone", among: [2e-4, 5e-4, 1e-3]),
            on: .arithmetic.with { $0.generations = 1 },
            criteria: [
                .exceeds("ends above plain fine-tuning", "cct", over: "plain", on: "acc_t2", weight: .core),
                .exceeds("corrects more wrong answers", "cct", over: "plain", on: "critique", weight: .core),
                .exceeds("keeps more right answers", "cct", over: "plain", on: "confidence", weight: .required),
                .exceeds("kept answers teach confidence", "kept alone", over: "corrected alone", on: "confidence", weight: .required),
                .exceeds("corrected answers teach critique", "corrected alone", over: "kept alone", on: "critique", weight: .required),
                .isPositive("revising gains", "cct", on: "rss", above: 0.5, weight: .required),
                .isPositive("second attempts beat first ones", "cct", on: "delta", weight: .required),
                .learns("cct", on: "acc_t2"),
            ]
        ) { track, learningRate in
            let (family, levels) = (track.track.family, track.track.levels)
            let usage = StudyUsage("two attempts", .twoAttempts(at: family, request: FeedbackPrompts.revision))
            var course = track.course
            (course.usage, course.evaluation.problems) = (usage, track.scale.pick(200, quick: 10))
            let problems = track.scale.pick(300, quick: 10)
            let measure: StudyArm.Measure = {
                try await $0.measureTransitions(of: family, levels: levels, usage: usage, problems: problems, into: &$1)
            }
            var plain = ExpertIteration.Settings()
            (plain.problems, plain.samplesPerProblem, plain.epochs) = (track.scale.pick(600, quick: 8), 16, 2)
            plain.learningRate = learningRate
            func arm(_ name: String, _ summary: String, keepShare: Double) throws -> StudyArm {
                var settings = Settings()
                settings.learningRate = learningRate
                (settings.problems, settings.keepShare) = (plain.problems, keepShare)
                return try .training(name, summary, ConfidenceCritique.self, settings, along: course, atEnd: measure)
            }
            return [
                .base(along: course, atEnd: measure),
                try .training("plain", "learns right first answers", ExpertIteration.self, plain, along: course, atEnd: measure),
                try arm("kept alone", "learns to keep right answers", keepShare: 1),
                try arm("corrected alone", "learns to correct wrong answers", keepShare: 0),
                try arm("cct", "learns both, in equal parts", keepShare: 0.5),
            ]
        }
    }
}
