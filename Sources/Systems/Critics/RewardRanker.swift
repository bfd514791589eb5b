public import Autodidact
import Randomness
import TaskLibrary

/// RewardRanker: a generator and a ranker that improve each other.
///
/// The ranker learns which of two responses the verifier accepts. A new generator is reinforced by its scores, starting from the base. The
/// next ranker trains on responses that scored high but failed the verifier, which include the generator's exploits.
public struct RewardRanker: Recipe {
    public static let card = RecipeCard(
        slug: "reward-ranker", name: "RewardRanker", family: "Critics",
        paper: "Iterative Self-Training for Code Generation via Reinforced Re-Ranking (Sorokin et al.)", arxiv: "2504.09643",
        summary: "train a ranker on the wrong responses that it scored highest, and the policy on its rewards",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, judges: [.critic])

    public static let departures = [
        "The ranker is a copy of the base. It is taught by log π(yes) and scores by P(yes) against no; the paper's model has a head for "
            + "scores.",
        "It is taught anew in each generation, on random pairs first, then on those with its own hard negatives; the paper keeps it.",
        "Advantages are relative to the responses to the same problem (GRPO) instead of to a learned value (PPO).",
        "The generator starts at the base model, where the paper first fine-tunes it on solutions.",
        "How many negatives are mined, and the constants of the losses, are not confirmed.",
    ]

    public static let metrics = [
        MetricCard(
            "critic/ranked", "share of pairs", "right above wrong while the ranker learns; 0.5 is chance, near 1 it overfits",
            healthy: "above 0.6, below 1",
            remedy: "near 0.5: more `recipe.problems`; near 1 it learns by heart: fewer `recipe.rankerEpochs`")
    ]

    public static let weighsByRatio = true

    /// The choice of wrong responses that the ranker trains on.
    public enum Negatives: String, Sendable, Hashable, Codable, CaseIterable {
        /// The responses that it scored highest.
        case hard
        /// Any.
        case random
    }

    public struct Settings: RecipeSettings {
        @Setting("problems whose responses are verified before the ranker learns", 8...CountLimits.items) public var problems = 512
        @Setting(.group, paper: "not confirmed") public var samplesPerProblem = 10
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("wrong responses the ranker learns from: hard (paper) or random") public var negatives = Negatives.hard
        @Setting("most pairs of a problem", 1...CountLimits.samples) public var pairsPerProblem = 4
        @Setting("most pairs that the ranker learns from at a time", 1...CountLimits.items) public var pairs = 2000
        @Setting("passes of the ranker over its pairs", 1...100) public var rankerEpochs = 4
        @Setting("learning rate of the ranker", 1e-9...1) public var rankerLearningRate: Float = 1e-3
        @Setting(.steps) public var steps = 30
        @Setting(.problemsPerStep) public var problemsPerStep = 32
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.05
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}
    }

    /// One in this many problems is withheld from the ranker's training, to test it.
    private static let testedPart = 8

    private let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    /// All responses that were ever verified.
    public var pool: RoundSchedule.Pool { .accumulated }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        let reinforced = settings.steps * settings.problemsPerStep
        let known = settings.problems + (number - 1) * (settings.problems + reinforced)
        let mined = settings.negatives == .hard ? known : 0
        let teaching = GenerationBudget.training(2 * settings.pairs, by: rankerPlan)
        return .rollouts(problems: settings.problems + reinforced, samples: settings.samplesPerProblem)
            + .probes((mined + settings.problems / Self.testedPart + reinforced) * settings.samplesPerProblem)
            + .reference(scoring: settings.klCoefficient == 0 ? 0 : reinforced * settings.samplesPerProblem)
            + GenerationBudget(
                trainedSequences: reinforced * settings.samplesPerProblem, optimizerSteps: settings.steps,
                criticSequences: 2 * teaching.trainedSequences, criticSteps: 2 * teaching.optimizerSteps, critics: 1)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let groups_P = try await workshop.practise(                                               // D: y ~ π, tests say which pass
            problems: settings.problems, samplesPerProblem: settings.samplesPerProblem, options: options(in: workshop))
        let tested_P = groups_P.suffix(settings.problems / Self.testedPart)
        let known_P = different(try await workshop.pastEpisodes(pool) + groups_P.dropLast(tested_P.count).joined())
        let ranker = try await workshop.copy(of: .base)                                           // R_φ(x, y) = π(yes | x, y)
        try await teach(ranker, known_P, key: workshop.seed("first"), in: workshop)               // B: y⁺ ≻ y⁻, −log σ(R(y⁺) − R(y⁻))
        let score_P = settings.negatives == .hard ? try await scores(of: known_P, by: ranker, in: workshop) : nil
        try await teach(ranker, known_P, scores: score_P, key: workshop.seed("second"), in: workshop)   // E: where R(y⁻) is highest
        try await workshop.keep(ranker, as: Companion.criticRole, rating: .verdict)               // for --solver rerank
        let taught = Set(known_P.compactMap(\.first?.problem.id))                                 // a file of problems begins again
        try await workshop.recordCritic(ranker, on: tested_P.filter { !taught.contains($0[0].problem.id) })
        try await workshop.begin(RoundSchedule(start: .restart, optimizer: .reset))               // π ← π₀
        let base = settings.klCoefficient == 0 ? nil : try await workshop.reference(.base)
        for _ in 0..<settings.steps {                                                             // C: max E[R_φ(y)] − β KL(π ‖ π₀)
            var batch = try await reinforced(by: ranker, in: workshop)
            if batch.isEmpty { continue }
            if let base { batch = try await workshop.scored(batch, by: base) }
            try await workshop.step(
                on: batch, objective: GroupRelative(klCoefficient: settings.klCoefficient),
                optimizer: OptimizerParameters(learningRate: settings.learningRate))
        }
    }
}

extension RewardRanker {
    private var rankerPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.rankerEpochs, sequencesPerStep: 64, optimizer: OptimizerParameters(learningRate: settings.rankerLearningRate))
    }

    private func options(in workshop: Workshop) -> SamplingOptions {
        workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
    }

    /// The distinct judged responses to each problem, with the problems in an arbitrary order.
    private func different(_ episodes: [Episode]) -> [[Episode]] {
        let judged = episodes.filter { $0.verdict.reward != nil }.uniqued { [$0.problem.id, $0.canonicalResponse] }
        return Dictionary(grouping: judged, by: \.problem.id).sorted { $0.key < $1.key }.map(\.value)
    }

    /// P(yes) of each response, as the ranker sees it; nil if it is too long.
    private func scores(of groups_P: [[Episode]], by ranker: Critic, in workshop: Workshop) async throws -> [[Double?]] {
        let probes = groups_P.joined().map { LabelProbe.isCorrect($0.response, leadingTo: $0.problem.question) }
        var score_N = try await workshop.probability(of: probes, by: ranker)[...]
        return groups_P.map { group in
            defer { score_N = score_N.dropFirst(group.count) }
            return Array(score_N.prefix(group.count))
        }
    }

    private func teach(
        _ ranker: Critic, _ groups_P: [[Episode]], scores: [[Double?]]? = nil, key: SeedTree, in workshop: Workshop
    ) async throws {
        let chosen = groups_P.indices.flatMap { pairs(in: groups_P[$0], scores: scores?[$0], key: key) }.prefix(settings.pairs)
        try await workshop.train(
            ranker, on: try CriticExamples(for: workshop.policy).rankings(of: Array(chosen)), objective: Ranking(), plan: rankerPlan)
    }

    /// Pairs of different responses to one problem: the wrong ones of highest score, each with a right one, those of lowest score first.
    ///
    /// Without scores both are drawn at random.
    func pairs(in group: [Episode], scores: [Double?]? = nil, key: SeedTree) -> [(right: Episode, wrong: Episode)] {
        let responses = group.enumerated().map { member, episode in
            ScoredResponse(
                text: episode.canonicalResponse, reward: scores.map { $0[member] ?? .nan } ?? 0, isCorrect: episode.verdict.isCorrect,
                member: member)
        }
        let ranked = RankedResponses(responses, key: key(named: group[0].problem.id)).responses
        let (right, wrong) = (Array(ranked.filter(\.isCorrect).reversed()), ranked.filter { !$0.isCorrect })
        if right.isEmpty { return [] }
        return wrong.prefix(settings.pairsPerProblem).enumerated().map { place, wrong in
            (group[right[place % right.count].member], group[wrong.member])
        }
    }

    /// Fresh responses with advantages by the ranker's scores; a response that was cut off scores 0.
    private func reinforced(by ranker: Critic, in workshop: Workshop) async throws -> [TrainingExample] {
        let groups_P = try await workshop.practise(
            problems: settings.problemsPerStep, samplesPerProblem: settings.samplesPerProblem, options: options(in: workshop))
        let score_PG = try await scores(of: groups_P, by: ranker, in: workshop)
        return TrainingExample.compared(groups_P, by: zip(groups_P, score_PG).map { zip($0, $1).map { $0.isComplete ? $1 : 0 } })
    }
}

extension RewardRanker: Studied {
    public static var study: any Study {
        let name = "reward-ranker"
        return ComparisonStudy(
            StudyCard(
                of: RewardRanker.self,
                claim: [
                    .clause(
                        "A ranker that learns from its own worst mistakes picks right responses more often than one that learns "
                            + "from any wrong responses.",
                        by: "hard negatives pick better"),
                    .clause("Reinforced by it, a generator becomes better than by the other.", by: "hard negatives help"),
                    .untested(
                        "Re-ranking a generator's answers with it beats picking them by likelihood or by a vote.",
                        because: "no answer to a sealed problem is re-ranked"),
                ],
                planned: [
                    "In picking one of ten answers, hard negatives beat random ones by 2 to 6 points, and these beat the likelihood.",
                    "The ranker gets worse on the reinforced generator until it is retrained, and the generator gains more with "
                        + "hard negatives.",
                ],
                departures: [
                    "Picks are measured while training, by each ranker among 8 answers of its own generator, and not against the "
                        + "likelihood.",
                    "The ranker's loss and recovery are not measured.",
                ],
                quantity: .quality,
                curves: [
                    StudyQuantity("critic/pair_accuracy", title: "right above wrong by the ranker, on problems it was not taught"),
                    StudyQuantity("critic/picked", title: "right among the ranker's picks of 8"),
                    StudyQuantity("reward", title: "mean verdict"),
                ],
                notes: [
                    "Translation between two constructed languages stands for programs under tests; a response passes if it is exact.",
                    "Both rankers learn from equally many pairs. Expert iteration learns from all verified responses, from the base on.",
                    "The verdict is on hard negatives alone. The generator ends far below one that imitates verified answers.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.019)
            ).comparing("reward-ranker", with: "expert iteration").addingSeeds(upTo: 8).tunedAfterResults(),
            tuning: .rate("expert iteration", among: [2e-4, 5e-4, 1e-3]),
            on: .translation.with { $0.generations = 2 },
            criteria: [
                .baselineLearns("random negatives", on: "quality"),
                .derived(
                    "the ranker learns", "the last generation's critic/pair_accuracy", of: [name], unit: .share, is: .above(0.6),
                    weight: .presupposed
                ) { (results) throws(StudyError) in try results.ends("critic/pair_accuracy", of: name).map(\.last) },
                .learns(name, on: "quality"),
                .exceeds("hard negatives pick better", name, over: "random negatives", on: "critic/picked", weight: .core),
                .exceeds("hard negatives help", name, over: "random negatives", on: "quality", weight: .core),
                .exceeds("beats imitation of what is right", name, over: "expert iteration", on: "quality", weight: .reported),
            ]
        ) { track, learningRate in
            var ranked = Settings()
            (ranked.problems, ranked.samplesPerProblem) = (track.scale.pick(512, quick: 16), 8)
            (ranked.steps, ranked.problemsPerStep) = (track.scale.pick(12, quick: 2), track.scale.pick(32, quick: 4))
            (ranked.pairs, ranked.rankerEpochs, ranked.klCoefficient) = (800, track.scale.pick(3, quick: 1), 0.1)
            var random = ranked
            random.negatives = .random
            let all = ranked.problems + ranked.steps * ranked.problemsPerStep
            return [
                track.base,
                try track.arm("expert iteration", nil, ExpertIteration.self) {
                    ($0.problems, $0.start, $0.optimizer, $0.pool) = (all, .restart, .reset, .accumulated)
                    $0.learningRate = learningRate
                },
                try track.arm("random negatives", "the ranker learns from any wrong responses", RewardRanker.self, random),
                try track.arm(name, nil, RewardRanker.self, ranked),
            ]
        }
    }
}
