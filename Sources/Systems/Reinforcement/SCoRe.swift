public import Autodidact

/// SCoRe: two-stage reinforcement learning of self-correction.
///
/// The policy answers a problem, is asked to revise without being told whether it was right, and answers again. A first stage rewards
/// only the second attempt while a strong KL holds the first one to the base model, so that the second must differ to earn more. The
/// second stage rewards both attempts and adds a bonus for progress from the first to the second.
public struct SCoRe: ReinforcementRecipe, RevisingRecipe {
    public static let card = RecipeCard(
        slug: "score", name: "SCoRe", family: "Reinforcement",
        paper: "Training Language Models to Self-Correct via Reinforcement Learning (Kumar, Zhuang, Agarwal, Su et al.)",
        arxiv: "2409.12917",
        summary: "answer, revise without feedback, and be rewarded for progress from the first attempt to the second",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The baseline is the mean of the other episodes of the same problem, attempt by attempt (the paper does not state its form).",
        "Reward and bonus of the second attempt credit its own tokens only: passed back, the bonus would pay for failing first. Of the "
            + "bonus α (r₂ − r₁) the part −α r₁ is settled before y₂ is drawn, so it belongs to the baseline: (1 + α) r₂ remains.",
        "KL penalties are losses on k3, with a coefficient for each attempt, instead of terms of the reward.",
        "Stored first attempts of the base model as offline contexts (used in some of the paper's runs) are left out.",
    ]

    public struct Settings: ReinforcementSettings {
        @Setting(.steps, paper: "3,000 on MATH, 1,500 on MBPP") public var steps = 140
        @Setting("steps of a generation that are stage I, until a generation is kept (paper: not stated)", 0...CountLimits.repetitions)
        public var stageOneSteps = 130
        @Setting(.problemsPerStep, paper: "512 episodes on MATH, 128 on MBPP") public var problemsPerStep = 12
        @Setting("episodes of two attempts at each problem (paper: not stated)", 2...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("α, weight of the progress between attempts in stage II (paper: 10)", 0...1000) public var progressBonus = 10.0
        @Setting("β₁, weight of the KL to the base on both attempts (paper: 0.01)", 1e-6...1000) public var klCoefficient = 0.01
        @Setting("β₂, added to it on first attempts in stage I (paper: 0.1 on MATH, 0.25 on MBPP)", 0...1000)
        public var firstAttemptKL = 2.0
        @Setting(.constantLearningRate, paper: "5e-6 on MATH, 1e-5 on MBPP") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            try CountLimits.check(stageOneSteps, key: "stageOneSteps", in: 0...steps, as: "steps", is: steps)
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: any Objective { PolicyGradient(klCoefficient: settings.klCoefficient) }
    public var reference: ReferencePoint? { .base }

    public func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) async -> [TrainingExample] {
        await workshop.recordTransitions(of: groups_P)
        let isStageOne = workshop.startsFromBase && step < settings.stageOneSteps
        return groups_P.map { $0.filter(\.hasTwoAttempts) }.flatMap { episodes_G in
            let reward_GA = episodes_G.map { rewards($0.attempts.map { $0.reward ?? 0 }, isStageOne) }
            return zip(episodes_G, perAttempt(reward_GA, leaveOneOut)).map { episode, advantage_A in
                let hold = isStageOne ? 1 + settings.firstAttemptKL / settings.klCoefficient : 1
                let (first, second) = (episode.turns[1], episode.turns[3])
                let spans = [
                    Span(episode.turns[0]), Span(first, as: .own, advantage: Float(advantage_A[0]), klWeight: Float(hold)),
                    Span(episode.turns[2]), Span(second, as: .repair, advantage: Float(advantage_A[1]), klWeight: 1),
                ]
                return TrainingExample(SpanSample(question: episode.problem.question, spans: spans))
            }
        }
    }

    /// Stage I rewards only the second attempt; stage II rewards both, and the second also gets the bonus α (r₂ − r₁) without its r₁ part.
    private func rewards(_ reward_A: [Double], _ isStageOne: Bool) -> [Double?] {
        isStageOne ? [0, reward_A[1]] : [reward_A[0], (1 + settings.progressBonus) * reward_A[1]]
    }
}

extension SCoRe: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SCoRe.self,
                claim: [
                    .clause(
                        "Two-stage multi-turn reinforcement learning makes a second attempt better than the first without "
                            + "feedback, more than plain two-turn reinforcement does.",
                        by: "corrects", "beats single-stage reinforcement", "keeps the first attempt"),
                    .clause(
                        "Fine-tuning on own corrections does so less or not at all.",
                        by: "beats fine-tuning on pairs", "beats multi-turn STaR"),
                ],
                planned: [
                    "The second attempt gains nothing for the base and after fine-tuning, a few points with SCoRe, and less with "
                        + "one stage or without a part of SCoRe.",
                    "SCoRe breaks fewer right answers than the base, and its first attempt keeps up with one stage's.",
                ],
                units: ["acc_t1": .share, "acc_t2": .share, "correct_to_incorrect": .share],
                quantity: StudyQuantity("delta", title: "Acc@t2 − Acc@t1"),
                curves: [
                    StudyQuantity("attempts/delta", title: "Acc@t2 − Acc@t1 while training"),
                    StudyQuantity("attempts/acc_t1", title: "Acc@t1 while training"),
                    StudyQuantity("attempts/acc_t2", title: "Acc@t2 while training"),
                ],
                notes: [
                    "Arithmetic with written steps, levels 1 and 2. Attempts are measured as they are sampled, at temperature 1 (the "
                        + "paper: greedy): greedy second attempts of so small a model repeat the first in five of six cases, before and "
                        + "after training.",
                    "The base has seen second attempts drawn independently of first ones, so that it can parse the request.",
                    "Δ is not accuracy: a gain between attempts that comes from first attempts which learned less is no gain.",
                ], draw: 1
            ).comparing("score", with: "single-stage", "pair-sft", "star", on: "acc_t2").tunedAfterResults(),
            tuning: .rate("pair-sft", "star", among: [1e-4, 2e-4, 5e-4, 1e-3], by: "acc_t2"),
            on: .arithmetic.with { ($0.generations, $0.end, $0.curve) = (1, (200, 4), (200, 4)) }.revising(problems: 400),
            criteria: [
                .isPositive("corrects", "score", on: "delta", weight: .required),
                .isNotPositive("the base does not correct", "base", on: "delta", weight: .required),
                .isNotPositive("nor does fine-tuning on pairs", "pair-sft", on: "delta", weight: .required),
                .isNotPositive("nor does multi-turn STaR", "star", on: "delta", weight: .required),
                .exceeds("beats fine-tuning on pairs", "score", over: "pair-sft", on: "delta", weight: .required),
                .exceeds("beats multi-turn STaR", "score", over: "star", on: "delta", weight: .required),
                .exceeds("beats single-stage reinforcement", "score", over: "single-stage", on: "delta", weight: .core),
                .exceeds("breaks fewer right answers", "base", over: "score", on: "correct_to_incorrect", weight: .required),
                .holdsUp("keeps the first attempt", "score", against: "single-stage", on: "acc_t1", within: 0.02, weight: .required),
                .learns("score", on: "acc_t2"),
                .exceeds("stage I helps", "score", over: "without stage I", on: "delta", weight: .required),
                .exceeds("the bonus helps", "score", over: "without bonus", on: "delta", weight: .required),
                .exceeds("ends above single-stage reinforcement", "score", over: "single-stage", on: "acc_t2", weight: .reported),
                .exceeds("ends above fine-tuning on pairs", "score", over: "pair-sft", on: "acc_t2", weight: .reported),
                .exceeds("ends above multi-turn STaR", "score", over: "star", on: "acc_t2", weight: .reported),
            ]
        ) { track, learningRate in
            var score = Settings()
            score.learningRate = 4e-4
            if track.scale == .quick { (score.steps, score.stageOneSteps, score.problemsPerStep) = (2, 1, 4) }
            let pairs = CorrectionSFT.Settings().with {
                $0.problems = score.steps * score.problemsPerStep
                $0.learningRate = learningRate
            }
            return [
                track.base, try track.arm("score", "both stages, with the bonus", SCoRe.self, score),
                try track.arm(
                    "single-stage", "both attempts rewarded, no stage I, no bonus", SCoRe.self,
                    score.with { ($0.stageOneSteps, $0.progressBonus) = (0, 0) }),
                try track.arm(
                    "without stage I", "SCoRe without its first stage", SCoRe.self, score.with { $0.stageOneSteps = 0 }),
                try track.arm(
                    "without bonus", "SCoRe without the progress bonus", SCoRe.self, score.with { $0.progressBonus = 0 }),
                try track.arm("pair-sft", "fine-tuned on right answers after own wrong ones", CorrectionSFT.self, pairs),
                try track.arm("star", "fine-tuned on own episodes that ended right", CorrectionSFT.self, pairs.with { $0.samples = .star }),
            ]
        }
    }
}
