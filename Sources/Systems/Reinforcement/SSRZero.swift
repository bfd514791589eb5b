public import Autodidact
import Randomness
import TaskLibrary

/// Self-rewarded reinforcement learning: the policy is its own judge.
///
/// It answers each question several times and then scores its own answers from 0 to 100, without a reference. That number is the reward of
/// GRPO. Only the answers are trained on: the judge changes because it shares the weights.
public struct SSRZero: SelfTaughtRecipe, ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "ssr-zero", name: "SSR-Zero", family: "Reinforcement",
        paper: "SSR-Zero: Simple Self-Rewarding Reinforcement Learning for Machine Translation (Yang et al.)", arxiv: "2505.16637",
        summary: "GRPO in which the model scores its own answers from 0 to 100; no verifier",
        needs: [.logprobs, .training, .snapshots], feedback: .none, judges: [.itself])

    public static let departures = [
        "By default the score is the expectation over the scale read from logprobs, which a small model's judgement needs; `sampled` lets "
            + "the policy write the number as the paper does, and one that cannot be read is 0.",
        "An answer that is empty or was cut off scores 0 (the paper's format condition is on its answer tags).",
        "The task is the run's; the paper's is translation.",
    ]

    public static let weighsByRatio = true

    /// The weights that judge: those of the policy in training, or of the base.
    public enum JudgeWeights: String, Sendable, Hashable, Codable, CaseIterable { case live, base }
    /// The way in which a score is read: as an expectation from logprobs, or as a sampled number.
    public enum Readout: String, Sendable, Hashable, Codable, CaseIterable { case expected, sampled }

    public struct Settings: ReinforcementSettings {
        @Setting(.steps, paper: "one pass over 13,000 sentences") public var steps = 12
        @Setting("questions of a rollout batch (paper: not confirmed)", 1...CountLimits.repetitions) public var questionsPerStep = 64
        @Setting("answers to each question, the group (paper: not confirmed)", 2...CountLimits.samples) public var samplesPerQuestion = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("whose weights judge: live or base (paper: live)") public var judge = JudgeWeights.live
        @Setting("how a score is read: expected (from logprobs) or sampled (paper: sampled)") public var readout = Readout.expected
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.1
        @Setting(.constantLearningRate, paper: "not confirmed") public var learningRate: Float = 1e-4

        public init() {}

        public var problemsPerStep: Int {
            get { questionsPerStep }
            set { questionsPerStep = newValue }
        }
        public var samplesPerProblem: Int {
            get { samplesPerQuestion }
            set { samplesPerQuestion = newValue }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: any Objective { GroupRelative(klCoefficient: settings.klCoefficient) }
    public var reference: ReferencePoint? { settings.klCoefficient == 0 ? nil : .base }

    public var extraBudget: GenerationBudget {
        let answers = settings.budget.episodes
        return GenerationBudget(references: settings.judge == .base && reference == nil ? 1 : 0)
            + (settings.readout == .expected ? .scores(answers) : GenerationBudget(writtenScores: answers))
    }

    public func examples(from groups_P: [[Attempt]], step: Int, in workshop: BlindWorkshop) async throws -> [TrainingExample] {
        let judge = settings.judge == .live ? workshop.policy : try await workshop.reference(.base)
        let score_PG = try await groups_P.mapTogether { attempts in  // r = judge(s, y) / 100
            let probes = attempts.map { LabelProbe.score(of: $0.canonicalResponse, to: $0.question) }
            let scores =
                switch settings.readout {
                case .expected: try await workshop.expectedScore(of: probes, by: judge)
                case .sampled: try await workshop.writtenScore(of: probes, by: judge, key: workshop.seed("judge", step))
                }
            return zip(attempts, scores).map { $0.isComplete ? $1 : 0 }
        }
        await workshop.recordRewards(zip(groups_P.joined(), score_PG.joined()).compactMap { attempt, score in score.map { (attempt, $0) } })
        return TrainingExample.compared(groups_P, by: score_PG)  // Â = (r − mean r) / std r
    }
}

extension SSRZero: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SSRZero.self,
                claim: [
                    .clause(
                        "A policy that is reinforced only by its own scores of its translations gains as much as under a fixed judge.",
                        by: "a live judge is no worse than a frozen one"),
                    .clause("An additional signal on top helps more.", by: "an additional signal helps"),
                ],
                planned: [
                    "Its own scores raise true accuracy several points above the base, and own scores with an additional signal are best."
                ],
                departures: [
                    "The gain over the base is required, but the claim is the comparison with a fixed judge.",
                    "The additional signal is compared with own scores alone, not with every arm.",
                ],
                quantity: StudyQuantity("quality", title: "mean score (token F1, hidden from the policy)"),
                curves: [
                    StudyQuantity("mean@4", title: "exact translations, mean@4"),
                    StudyQuantity("reward/gap", title: "own score minus true score", unit: .number),
                    StudyQuantity("reward/own", title: "own score while training"),
                    StudyQuantity("reward/rank_correlation", title: "rank correlation of own score and truth", unit: .number),
                ],
                notes: [
                    "Translation between two constructed languages, levels 1 and 2; the score is read as its expectation from logprobs.",
                    "The second signal of SSR-X is the verifier's score on one problem in ten.",
                    "The trained judge learned the exact score of 800 responses to other problems; its tokens are counted.",
                ], seeds: 6, draw: 2, pilot: StudyPilot(.partly, shows: 0.004, isOtherDesign: true)
            ).comparing("ssr-zero", with: "frozen judge"),
            tuning: .rate("frozen judge", among: [5e-5, 1e-4, 2e-4, 4e-4]),
            on: .translation.with { track in
                track.generations = 2
                track.atEnd = { try await $0.measureQuality(of: TranslationFamily(), levels: [1, 2], problems: 300, &$1) }
            },
            criteria: [
                .learns("ssr-zero", on: "quality"),
                .exceeds("more exact translations", "ssr-zero", over: "base", on: "mean@8", weight: .required),
                .exceeds("an additional signal helps", "ssr-x", over: "ssr-zero", on: "quality", weight: .required),
                .holdsUp(
                    "a live judge is no worse than a frozen one", "ssr-zero", against: "frozen judge", on: "quality", within: 0.01,
                    weight: .core),
                .exceeds("the exact metric is an upper bound", "verifier", over: "ssr-zero", on: "quality", weight: .reported),
            ]
        ) { track, learningRate in
            let own = Settings().with {
                if track.scale == .quick { ($0.steps, $0.questionsPerStep) = (2, 4) }
                $0.learningRate = learningRate
            }
            let mixed = JudgedReinforcement.Settings().with {
                ($0.steps, $0.problemsPerStep, $0.klCoefficient) = (own.steps, own.questionsPerStep, own.klCoefficient)
                $0.lessons = track.scale.pick(200, quick: 4)
                $0.learningRate = learningRate
            }
            let recipe = JudgedReinforcement.self
            return [
                track.base, try track.arm("ssr-zero", "judges itself, live", SSRZero.self, own),
                try track.arm("frozen judge", "judged by the base", SSRZero.self, own.with { $0.judge = .base }),
                try track.arm(
                    "trained judge", "judged by a second model that learned the exact score", recipe,
                    mixed.with { ($0.judging, $0.verifiedShare) = (.trained, 0) },
                    budget: .own(because: "its judge's training examples are sampled as well")),
                try track.arm("ssr-x", "judges itself, with the exact score on one problem in ten", recipe, mixed),
                try track.arm(
                    "verifier", "the exact score everywhere", recipe, mixed.with { $0.verifiedShare = 1 },
                    budget: .own(because: "an upper bound that sees references")),
            ]
        }
    }
}
