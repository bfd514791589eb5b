public import Autodidact
import Randomness

/// Reward-ranked fine-tuning: of K responses to each problem the best is imitated, then the new policy is sampled.
///
/// Nothing but samples and their rewards is needed: no value model, no ratios, and one policy in memory at a time.
public struct RAFT: ImitationRecipe {
    public static let card = RecipeCard(
        slug: "raft", name: "RAFT", family: "SelfTraining",
        paper: "RAFT: Reward rAnked FineTuning for Generative Foundation Model Alignment (Dong et al.)",
        arxiv: "2304.06767", summary: "fine-tune on the best of K responses to each problem by reward, repeat",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The reward is the verifier's score; the paper's is a model that learned people's preferences.",
        "Responses are ranked within each problem; the released code can also rank the whole batch and keep its best fifth.",
        "The penalty for leaving the base is the log-ratio of the whole response; whether the paper divides it by length is not confirmed.",
        "A wrong response without any reward is not imitated, even if it is the best of its K; the paper's rewards are graded.",
        "Settings marked 'in its code' are from OptimalScale/LMFlow, which ranks responses without a penalty for leaving the base.",
        "Settings marked 'in its later example' are from an author's scripts in pull request 566 of that repository.",
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "1,024 in its code, 2,048 in its later example") public var problems = 512
        @Setting("responses to each problem, K, of which the best is learned (paper: 8 to 32)", 2...CountLimits.samples)
        public var samplesPerProblem = 8
        @Setting(.temperature, paper: "0.85 in its code") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("β, penalty for each nat of a response's log-ratio to the base; 0 = no reference (paper: an option)", 0...1000)
        public var klCoefficient = 0.0
        @Setting("whether a wrong response with reward 0 may be the best of its K (paper: true)") public var imitatesFailures = false
        @Setting(.epochs, paper: "4 in its code, 2 in its later example") public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "2e-5 in its code") public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func mostExamples(ofGeneration number: Int) -> Int { settings.problems }

    public var extraBudget: GenerationBudget {
        .reference(scoring: settings.klCoefficient == 0 ? 0 : settings.problems * settings.samplesPerProblem)
    }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        let distance = try await distances(of: groups_P.flatMap { $0 }, in: workshop)
        let candidates_P = groups_P.map { $0.filter { settings.imitatesFailures || $0.verdict.isCorrect || $0.verdict.reward != 0 } }
        let best = bestOfK(
            from: candidates_P, by: { y in y.verdict.reward.map { $0 - settings.klCoefficient * (distance[y.origin] ?? 0) } },  // r − β KL
            seed: workshop.seed("best"))
        await workshop.recordSelection(best)
        return best.map { TrainingExample($0) }
    }

    /// log π(y|x)/π_base(y|x) of each episode, nats, π being the policy that sampled it; empty if there is no KL penalty.
    private func distances(of episodes: [Episode], in workshop: Workshop) async throws -> [EpisodeOrigin: Double] {
        if settings.klCoefficient == 0 { return [:] }
        let base = try await workshop.reference(.base)
        let scored = try await workshop.scored(episodes.map { TrainingExample($0) }, by: base).map(\.sequence)
        return Dictionary(
            zip(episodes, scored).map { episode, sequence in
                let trained = sequence.targets.indices.filter { sequence.isTrained($0) }
                let ratios = trained.map { Double((sequence.behavior?.values[$0] ?? .nan) - (sequence.reference?.values[$0] ?? .nan)) }
                return (episode.origin, ratios.reduce(0, +))
            }, uniquingKeysWith: { first, _ in first })
    }
}

extension RAFT: Studied {
    /// The base, with its best of 8 answers by the true reward.
    private static func bestOf8(_ track: StudyTrackArms) -> StudyArm {
        let (family, levels, count) = (track.track.family, track.track.levels, track.scale.pick(track.track.end.problems, quick: 8))
        return .base("best of 8", along: track.course) { bench, measurements in
            let groups = try await bench.answers(to: count, of: family, levels: levels, samples: 8)
            measurements["quality"] = groups.map { $0.compactMap(\.verdict.reward).max() ?? 0 }.mean
        }
    }

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: RAFT.self,
                claim: [
                    .clause(
                        "Imitating the best of K samples improves a policy as much as policy gradients on the same reward.",
                        by: "keeps up with policy gradients"),
                    .clause("It gains by sampling anew, round after round.", by: "sampling anew pays", "the reward rises"),
                    .untested("It does so with a learned reward model.", because: "the study's reward is the true one"),
                ],
                planned: [
                    "The reward rises from round to round, one sample comes near the base's best of K, and a larger K is better.",
                    "At equal reward RAFT drifts no further than GRPO, and a learned reward parts from the truth if it is pushed.",
                ],
                departures: [
                    "The rise is judged from the first round to the last.",
                    "Drift at equal reward is not compared, and the reward is the true one.",
                ],
                quantity: .quality,
                curves: [
                    StudyQuantity("reward", title: "reward of single samples while training"),
                    StudyQuantity("exploration/distinct_correct", title: "different right responses to a problem", unit: .number),
                ],
                notes: [
                    "'one round' samples as much, but all of it from the base: its shortfall is the gain from sampling anew.",
                    "'best of 8' answers with the base's best of 8 samples by the true reward, which needs the references.",
                ], seeds: 5, draw: 1, pilot: StudyPilot(.partly, shows: 0.01, isOtherDesign: true)
            ).comparing("raft", with: "grpo"),
            tuning: .rate("grpo", among: [1e-4, 2e-4, 4e-4, 8e-4]),
            on: .translation,
            criteria: [
                .learns("raft", on: "quality"),
                .rises("the reward rises", "raft", along: "reward", weight: .required),
                .exceeds("sampling anew pays", "raft", over: "one round", on: "quality", weight: .core),
                .holdsUp("keeps up with policy gradients", "raft", against: "grpo", on: "quality", within: 0.01, weight: .core),
                .exceeds("more samples a problem select better", "raft", over: "k = 2", on: "quality", weight: .required),
                .holdsUp("comes near the base's best of 8", "raft", against: "best of 8", on: "quality", within: 0.02, weight: .required),
            ]
        ) { track, learningRate in
            let once = track.with { ($0.generations, $0.sampling.problems) = (1, $0.generations * $0.sampling.problems) }
            return [
                track.base, bestOf8(track),
                try once.arm("one round", "the best of 8 of the base, once", RAFT.self) {
                    ($0.sequencesPerStep, $0.imitatesFailures) = (32, true)
                },
                try track.arm("k = 2", "the best of 2, of four times as many problems", RAFT.self) {
                    ($0.problems, $0.samplesPerProblem, $0.sequencesPerStep, $0.imitatesFailures) = (4 * $0.problems, 2, 128, true)
                },
                try track.arm("grpo", "policy gradient, like RAFT without a KL penalty", GRPO.self) {
                    $0.learningRate = learningRate
                },
                try track.arm("raft", "the best of 8 of the newest policy", RAFT.self) {
                    ($0.sequencesPerStep, $0.imitatesFailures) = (32, true)
                },
            ]
        }
    }
}
