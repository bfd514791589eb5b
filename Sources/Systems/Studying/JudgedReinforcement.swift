import Autodidact
import Randomness

/// GRPO on scores from a judge of one's choice, on a share of the problems replaced by the verifier's: the controls of SSR-Zero.
struct JudgedReinforcement: Recipe {
    static let card = RecipeCard(
        slug: "judged-reinforcement", name: "Judged reinforcement", family: "Controls",
        paper: "SSR-Zero: Simple Self-Rewarding Reinforcement Learning for Machine Translation, controls (Yang et al.)",
        arxiv: "2505.16637", summary: "GRPO on a judge's scores, mixed with the verifier's", needs: [.logprobs, .training, .snapshots],
        judges: [.itself, .critic])

    /// The judge of the problems that the verifier does not score.
    enum Judging: String, Sendable, Hashable, Codable, CaseIterable {
        /// The policy that learns.
        case live
        /// A copy of the base, trained on verified responses to other problems before the first step.
        case trained
    }

    struct Settings: ReinforcementSettings {
        @Setting("rollout batches in a generation", 1...CountLimits.repetitions) var steps = 60
        @Setting("problems of a rollout batch", 1...CountLimits.repetitions) var problemsPerStep = 32
        @Setting("responses to each problem, the group", 2...CountLimits.samples) var samplesPerProblem = 8
        @Setting("the judge of problems that the verifier does not score: live or trained") var judging = Judging.live
        @Setting("share of the problems that the verifier scores", 0...1) var verifiedShare = 0.1
        @Setting("problems whose verified responses teach a trained judge; 0 = a copy of the base", 0...CountLimits.items) var lessons = 200
        @Setting("problems whose verified responses test it before it judges", 0...CountLimits.items) var tests = 0
        @Setting("weight of the KL to the base; 0 = no reference is made", 0...1000) var klCoefficient = 0.0
        @Setting("constant learning rate", 1e-9...1) var learningRate: Float = 1e-4

        var temperature: Float { 1 }
        var maximumTokens: Int { 0 }
    }

    /// Responses to each problem that teaches a trained judge.
    private static let samplesPerJudgedProblem = 4

    private let settings: Settings

    init(settings: Settings) { self.settings = settings }

    var budget: GenerationBudget {
        let episodes = settings.budget.episodes
        let spent = settings.budget + .reference(scoring: settings.klCoefficient == 0 ? 0 : episodes) + .scores(episodes)
        if settings.judging == .live { return spent }
        return spent + .rollouts(problems: settings.lessons + settings.tests, samples: Self.samplesPerJudgedProblem)
            + .critic(settings.lessons * Self.samplesPerJudgedProblem, by: judgePlan)
            + .scores(settings.tests * Self.samplesPerJudgedProblem)
    }

    private var judgePlan: TrainingPlan {
        TrainingPlan(
            epochs: 2, sequencesPerStep: 64, warmUpSteps: 3, optimizer: OptimizerParameters(learningRate: settings.learningRate * 3))
    }

    func improve(in workshop: Workshop) async throws {
        let judge = settings.judging == .live ? workshop.policy : try await trainedJudge(in: workshop)
        let objective = GroupRelative(klCoefficient: settings.klCoefficient)
        try await workshop.reinforce(settings, objective: objective, reference: settings.klCoefficient == 0 ? nil : .base) { groups_P, _ in
            let score_PG = try await groups_P.mapTogether { episodes in
                let said = try await workshop.expectedScore(
                    of: episodes.map { LabelProbe.score(of: $0.canonicalResponse, to: $0.problem.question) }, by: judge)
                return zip(episodes, said).map { $0.isComplete ? $1 : 0 }  // the same condition of form as SSR-Zero's
            }
            let reward_PG = zip(groups_P, score_PG).map { episodes_G, score_G in
                let draw = workshop.seed("verified")(named: episodes_G[0].problem.id).generator.firstUniform
                return draw < settings.verifiedShare ? episodes_G.map(\.verdict.reward) : score_G
            }
            return TrainingExample.compared(groups_P, by: reward_PG)
        }
    }

    /// A copy of the base that learned the verifier's scores of its own responses, in tens; how well it ranks others is `judge/ranking`.
    private func trainedJudge(in workshop: Workshop) async throws -> Critic {
        let critic = try await workshop.copy(of: .base)
        let groups = try await workshop.rollouts(
            on: try await workshop.problems(settings.lessons + settings.tests), samplesPerProblem: Self.samplesPerJudgedProblem,
            options: workshop.sampling(temperature: 1))
        let examples = try groups.prefix(settings.lessons).joined().compactMap { episode in
            try episode.verdict.reward.map { reward in
                let probe = LabelProbe.score(of: episode.canonicalResponse, to: episode.problem.question)
                return try probe.trainingExample(Int((reward * 10).rounded()), about: episode.problem.question, for: critic)
            }
        }
        if !examples.isEmpty { try await workshop.train(critic, on: examples, objective: SupervisedFineTuning(), plan: judgePlan) }
        let tests_P = groups.dropFirst(settings.lessons)
        let probes = tests_P.joined().map { LabelProbe.score(of: $0.canonicalResponse, to: $0.problem.question) }
        var said = try await workshop.expectedScore(of: probes, by: critic)[...]
        let ranking = RankingAccuracy(tests_P.map { $0.map { (score: said.popFirst() ?? nil, truth: $0.verdict.reward) } })
        if let ranking { await workshop.record("judge/ranking", ranking.share.value) }
        return critic
    }
}

extension KeyedGenerator {
    /// The first number that a fresh generator draws, 0…1.
    fileprivate var firstUniform: Double {
        var copy = self
        return copy.uniform()
    }
}
