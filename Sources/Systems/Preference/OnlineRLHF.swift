public import Autodidact
import Foundation
import Randomness

/// Online RLHF: a reward model trained on preferences, then rounds of DPO on pairs that it picks from fresh responses.
public struct OnlineRLHF: Recipe {
    public static let card = RecipeCard(
        slug: "online-rlhf", name: "Online RLHF", family: "Preference",
        paper: "RLHF Workflow: From Reward Modeling to Online RLHF (Dong et al.)", arxiv: "2405.07863",
        summary: "iterative DPO on fresh responses, ranked by a reward model that is learned from preferences",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, judges: [.critic])

    public static let departures = [
        "Preferences are the verifier's, unless a user gives some; the paper's are people's and models'.",
        """
        The reward is the log-probability that a copy of the base gives the highest score; the paper's reward model has a head for it. Its \
        training compares that number itself, its ranking compares it relative to all scores.
        """,
        "The best and the worst response stand for the agent that explores, as in the paper's own code; other temperatures are not mixed "
            + "in.",
        "The reference is the policy before the first round, as in the paper's theory; its code takes the policy before each round. A "
            + "round learns its own pairs only, as the code does.",
        "Settings marked 'in its code' are from RLHFlow/RLHF-Reward-Modeling, for a reward model of 8 billion parameters.",
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "judged")

    /// The rule that picks a pair from the responses to a problem.
    public enum Pairing: String, Sendable, Hashable, Codable, CaseIterable {
        /// The best and the worst.
        case extremes
        /// Any two.
        case random
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("the reward model's training data: sampled = pairs of its own, judged; given = those of --preferences (paper)")
        public var judged = ResponseOrigin.sampled
        @Setting("pairs that teach the reward model (paper: open data sets)", 1...CountLimits.items) public var preferences = 600
        @Setting("label noise for experiments: the chance that a sampled preference is flipped", 0...0.5) public var noise = 0.0
        @Setting("passes of the reward model over the preferences (paper: 1 in its code)", 1...100) public var rewardEpochs = 2
        @Setting("the reward model's learning rate (paper: 2e-6 in its code)", 1e-9...1) public var rewardLearningRate: Float = 3e-4
        @Setting("rounds of sampling and learning in a generation; 1 = offline (paper: 3)", 1...CountLimits.repetitions) public var rounds =
            3
        @Setting("problems of all rounds together (paper: 60,000)", 1...CountLimits.items) public var problems = 960
        @Setting(.group, paper: "8, its code 4") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting("which responses make a pair: extremes or random (paper: extremes)") public var pairing = Pairing.extremes
        @Setting("penalty for each token of a response (paper: optional, its code 0)", 0...100) public var lengthPenalty = 0.0
        @Setting(.beta, paper: "0.1") public var beta = 1.0
        @Setting("label smoothing: the assumed chance that a pair is flipped (paper: 0.1)", 0...0.49) public var labelSmoothing = 0.1
        @Setting(.epochs, paper: "2") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "128 pairs") public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "5e-7 on 8 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if rounds > problems { throw .noEffect(key: "rounds", because: "each round needs a problem, and there are \(problems)") }
            // Stored runs on given preferences record the former default of 0.2, which they never read.
            if judged == .given && noise != 0.2 { try refuseChanges(of: "noise", because: "given preferences are taken as they are") }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.judged == .given ? .pairs : nil }

    private var rewardPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.rewardEpochs, sequencesPerStep: settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps,
            optimizer: OptimizerParameters(learningRate: settings.rewardLearningRate))
    }

    /// The problems of each round.
    private var share_R: [Int] {
        let (problems, rounds) = (settings.problems, settings.rounds)
        return (0..<rounds).map { (round: Int) -> Int in (round + 1) * problems / rounds - round * problems / rounds }
    }

    public var budget: GenerationBudget {
        let pairs = settings.judged == .given ? GenerationBudget() : .rollouts(problems: settings.preferences, samples: 2)
        let taught = pairs + .critic(2 * settings.preferences, by: rewardPlan)
        let sampled = GenerationBudget.rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
        let judged = GenerationBudget.scores(sampled.episodes)
        let learned = share_R.reduce(GenerationBudget.reference(scoring: 2 * settings.problems)) {
            $0 + .training(2 * $1, by: settings.plan)
        }
        return taught + sampled + judged + learned
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let judge = try await rewardModel(in: workshop)                                                 // r
        let blind = workshop.blind
        for problems in share_R {
            let groups_P = try await blind.practise(                                                    // y_1…y_n ~ π_t
                problems: problems, samplesPerProblem: settings.samplesPerProblem,
                options: blind.sampling(temperature: settings.temperature))
            let pairs = try await pairs(from: groups_P, by: judge, in: blind)                           // argmax r ≻ argmin r
            try await blind.learn(                                                                      // π_{t+1}
                pairs, objective: Pairwise(loss: .sigmoid(labelSmoothing: settings.labelSmoothing), beta: settings.beta),
                reference: .generationStart, plan: settings.plan)
        }
    }

    /// Of each problem the response of highest reward with the one of lowest.
    func pairs(from groups_P: [[Attempt]], by judge: any Policy, in workshop: BlindWorkshop) async throws -> [PreferencePair] {
        let groups_P = settings.pairing == .random ? groups_P.map { Array($0.prefix(2)) } : groups_P
        let reward_PG = try await groups_P.mapTogether { attempts in
            let said = try await workshop.read(attempts.map { LabelProbe.score(of: $0.canonicalResponse, to: $0.question) }, by: judge)
            return zip(attempts, said).map { attempt, said in
                said?.last.map { log($0) - settings.lengthPenalty * Double(attempt.sampledTokens) }  // r(x, y) − λ|y|
            }
        }
        await workshop.recordRewards(
            zip(groups_P.joined(), reward_PG.joined()).compactMap { attempt, reward in reward.map { (attempt, $0) } })
        return zip(groups_P, reward_PG).compactMap { PreferencePair(bestAndWorstOf: $0.map { TrainingExample($0) }, rewards: $1) }
    }

    /// A copy of the base that has learned which of two responses is preferred.
    private func rewardModel(in workshop: Workshop) async throws -> Critic {
        let judge = try await workshop.copy(of: .base)
        let pairs = settings.judged == .given ? try await given(in: workshop, to: judge) : try await sampled(in: workshop, to: judge)
        try await workshop.train(  // −log σ(r(y_w) − r(y_l))
            judge, on: pairs.enumerated().flatMap { $1.examples(group: $0) }, objective: Pairwise(beta: 1), plan: rewardPlan)
        try await workshop.keep(judge, as: Companion.criticRole, rating: .topGrade)
        return judge
    }

    /// Two responses of the policy to each problem, ordered by the verifier and flipped with the probability `noise`.
    private func sampled(in workshop: Workshop, to judge: any Policy) async throws -> [PreferencePair] {
        let groups_P = try await workshop.rollouts(
            on: try await workshop.problems(settings.preferences), samplesPerProblem: 2, options: workshop.sampling(temperature: 1))
        return try groups_P.compactMap { group in
            var noise = workshop.seed("noise")(named: group.first?.problem.id ?? "").generator
            let sign = noise.uniform() < settings.noise ? -1.0 : 1.0
            return PreferencePair(
                bestAndWorstOf: try group.map { try praise(of: $0.canonicalResponse, to: $0.problem.question, by: judge) },
                rewards: group.map { $0.verdict.reward.map { sign * $0 } })
        }
    }

    /// The user's preferences.
    private func given(in workshop: Workshop, to judge: any Policy) async throws -> [PreferencePair] {
        try await workshop.givenPreferences(settings.preferences).compactMap { preference in
            guard let chosen = preference.chosen, let rejected = preference.rejected else { return nil }
            let (better, worse) = try (
                praise(of: chosen, to: preference.question, by: judge), praise(of: rejected, to: preference.question, by: judge)
            )
            var pair = PreferencePair(better, reward: 1, worse, reward: 0)
            pair.doubt = preference.doubt
            return pair
        }
    }

    /// The highest score, as a judge would give it to a response: how probable that is, is the reward.
    private func praise(of response: String, to question: Question, by judge: any Policy) throws -> TrainingExample {
        let probe = LabelProbe.score(of: response, to: question)
        var example = try probe.trainingExample(probe.labels.count - 1, about: question, for: judge)
        // Held to no reference, so that the log-ratio is the log-probability itself.
        example.sequence.reference = Logprobs(example.sequence.targets.map { _ in 0 })
        return example
    }
}

extension OnlineRLHF: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: OnlineRLHF.self,
                claim: [
                    .clause(
                        "With one reward model, rounds of fresh responses teach more than as many pairs that the first policy wrote.",
                        by: "beats offline DPO")
                ],
                planned: [
                    "Online rounds beat offline DPO by a clear margin, and pairs of the best and the worst response beat random pairs.",
                    "Without a length penalty, reward and length rise faster, and reward and truth diverge at a high KL.",
                ],
                departures: ["No arm varies the length penalty, and the divergence is not tested."],
                quantity: .quality,
                notes: [
                    "Translation; the reward model learns from 600 preferences between two responses, one in five of them flipped.",
                    "The arms have the same preferences and as many pairs; a generation is the whole workflow.",
                    "β = 1 was chosen on other problems after the first draw, which was undecided: with β = 0.1, two arms of three "
                        + "end below the base.",
                ], seeds: 5, draw: 1
            ).comparing("online-rlhf", with: "offline"),
            on: .translation.with { ($0.generations, $0.sampling) = (1, (960, 8)) },
            criteria: [
                .isPositive(
                    "the reward model ranks responses", "online-rlhf", on: "reward/rank_correlation", above: 0.1, weight: .presupposed),
                .learns("online-rlhf", on: "quality"),
                .exceeds("beats offline DPO", "online-rlhf", over: "offline", on: "quality", weight: .core),
                .exceeds("extremes teach more than any pair", "online-rlhf", over: "random pairs", on: "quality", weight: .required),
            ]
        ) { track in
            let noise = 0.2
            return [
                track.base,
                try track.arm("offline", "all pairs from the first policy, in one round", OnlineRLHF.self) {
                    ($0.noise, $0.rounds) = (noise, 1)
                },
                try track.arm("random pairs", "any two responses make a pair", OnlineRLHF.self) {
                    ($0.noise, $0.pairing) = (noise, .random)
                },
                try track.arm("online-rlhf", nil, OnlineRLHF.self) { $0.noise = noise },
            ]
        }
    }
}
