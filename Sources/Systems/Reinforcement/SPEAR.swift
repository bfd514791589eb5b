public import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// Self-imitation with progressive exploration: a bonus for using the environment fades out while the replay of own wins fades in.
///
/// A replayed win counts by how far its reward exceeds the median of recent groups, so it stops counting once the policy does as well on
/// average.
public struct SPEAR: Recipe {
    public static let card = RecipeCard(
        slug: "spear", name: "SPEAR", family: "Reinforcement",
        paper: "Learn the Ropes, Then Trust the Wins: Self-imitation with Progressive Exploration for Agentic Reinforcement Learning "
            + "(Qin et al.)",
        arxiv: "2509.22601", summary: "GRPO that first rewards using the environment, then replays its own rare successes",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "Each turn that the environment answers counts as a tool call. The bonus is at most 0.5, half the paper's, so that a failure "
            + "without credit never outranks a success.",
        "Wins are chosen and recalibrated by the verdict's reward without the bonus, and need no tool call.",
        "The buffer is also replayed if its oldest win reaches the age limit, so that rare wins are not lost; the paper waits until "
            + "it is full, and drops old wins.",
        "Covariances use the logprobs at sampling, and have the same bounds for fresh and replayed episodes.",
        "Groups without variance are dropped; the paper keeps the 75 % with the most variance, and filters overlong, void and "
            + "repetitive responses.",
    ]

    public static let metrics = [
        MetricCard(
            "imitation/weight", "weight", "weight of replayed wins in the loss; rises over the first batches of a run",
            healthy: "rises to `recipe.imitation`", remedy: "in a short run, lower `recipe.imitationSteps`"),
        MetricCard(
            "imitation/advantage", "reward", "reward of replayed wins above the median of recent groups; falls as the policy improves",
            healthy: "falls as the policy improves"),
        MetricCard(
            "imitation/outdated", "share", "stored wins that no longer exceed that median, and are dropped", healthy: "below 1",
            remedy: "at 1 nothing is replayed: harder goals"),
        MetricCard(
            "clip_ratio/covariance", "share", "tokens left out because their advantage and logprob covary strongly",
            healthy: "at most `recipe.covarianceShare`"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting("w₀, the final weight of replayed wins; 0 = no replay (paper: 1)", 0...100) public var imitation = 1.0
        @Setting("rollout batches of a run over which that weight rises (paper: 200 to 300)", 1...CountLimits.repetitions)
        public var imitationSteps = 40
        @Setting("initial reward for each of up to 10 turns that the environment answers (paper: 0.1)", 0...0.05) public var bonus = 0.05
        @Setting("rollout batches of a run over which the bonus fades (paper: 100 to 200)", 1...CountLimits.repetitions)
        public var bonusSteps = 20
        @Setting("number of stored wins that starts a replay, in rollout batches (paper: 3,072 episodes)", 0.01...100)
        public var bufferSize = 1.0
        @Setting("τ, the most rollout batches since a replayed win was sampled (paper: 5 to 10)", 1...100) public var ageLimit = 5
        @Setting("recent groups whose median reward is the baseline of replayed wins (paper: 10,240)", 1...CountLimits.items)
        public var baselineGroups = 1024
        @Setting("largest share of tokens that are left out for a covariance between 1 and 40 (paper: 0.02)", 0...1)
        public var covarianceShare = 0.02
        @Setting(.steps) public var steps = 60
        @Setting(.problemsPerStep) public var problemsPerStep = 64
        @Setting(.group, paper: "8 or 16") public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "1e-6 on 1.5 to 32 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if bonus == 0 { try refuseChanges(of: "bonusSteps", because: "there is no bonus") }
            if imitation > 0 { return }
            try refuseChanges(of: "imitationSteps", "bufferSize", "ageLimit", "baselineGroups", because: "nothing is replayed")
        }

        /// The number of stored wins that starts a replay.
        fileprivate var fullBuffer: Int { Int((bufferSize * Double(problemsPerStep * samplesPerProblem)).rounded(.up)) }
    }

    /// An episode with the advantage of its tokens.
    typealias Weighed = (episode: ReplayEpisode, advantage: Double)

    /// The role of the companion that holds the mean rewards of recent groups.
    static let baselineRole = "group-means"

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard family.card.maximumTurns == 1, settings.bonus > 0 else { return }
        do { try settings.refuseChanges(of: "bonus", "bonusSteps", because: "episodes of one turn earn no bonus") } catch {
            throw error.inGroup("recipe.")
        }
    }

    /// As if every episode were replayed once, and so were the fullest buffer that an earlier generation can leave.
    public var budget: GenerationBudget {
        let inherited = settings.fullBuffer + settings.problemsPerStep * settings.samplesPerProblem
        return settings.budget + GenerationBudget(trainedSequences: settings.imitation > 0 ? settings.budget.episodes + inherited : 0)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        var buffer = try await workshop.replayBuffer()
        var means = try await workshop.inherited(Self.baselineRole, as: [Double].self) ?? []
        let objective = GroupRelative(clipHigh: 0.28, normalization: .constant(workshop.task.maximumCompletionTokens))
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { break }
            var (fresh, wins): ([Weighed], [ReplayEpisode]) = ([], [])
            for (group, episodes) in try await workshop.practise(settings).enumerated() {         // τ_1…τ_G ~ π
                let judged = try episodes.compactMap { episode in
                    try ReplayEpisode(episode, step: buffer.step, group: group, by: workshop.policy)
                        .map { (kept: $0, bonus: bonus(of: episode, atStep: buffer.step)) }
                }
                if judged.isEmpty { continue }
                let advantage_G = centered(judged.map { $0.kept.reward + $0.bonus })              // A = R + λ(t) R_tool − mean
                if advantage_G.contains(where: { $0 != 0 }) { fresh += zip(judged, advantage_G).map { ($0.kept, $1) } }
                wins += zip(judged, centered(judged.map(\.kept.reward))).filter { $1 > 0 }.map(\.0.kept)
                means.append(judged.map(\.kept.reward).mean)
            }
            means = means.suffix(settings.baselineGroups)
            let replayed = await replay(from: &buffer, above: means, in: workshop)                // A′ = R − P₅₀ > 0
            await workshop.record(replayed: replayed.map(\.episode), from: buffer, besides: fresh.count)

            let weight = settings.imitation * (1 - Self.fading(atStep: buffer.step, of: settings.imitationSteps))
            await workshop.record("imitation/weight", weight)
            var batch: [TrainingExample] = []
            for (number, term) in [(episodes: fresh, weight: 1), (episodes: replayed, weight: weight)].enumerated() {
                // Each term is a mean over its own episodes.
                let scale = term.weight * Double(fresh.count + replayed.count) / Double(max(1, term.episodes.count))
                batch += await examples(of: term.episodes, weight: scale, key: workshop.seed("covariance", step, number), in: workshop)
            }
            if !batch.isEmpty {
                try await workshop.step(                                                          // θ ← θ − η ∇(L + w(t) L_SIL)
                    on: batch, objective: objective, optimizer: OptimizerParameters(learningRate: settings.learningRate))
            }
            buffer.advance(adding: settings.imitation > 0 ? wins : [], ageLimit: settings.ageLimit)
        }
        try await workshop.keep(value: buffer, as: ReplayBuffer.role)
        try await workshop.keep(value: means, as: Self.baselineRole)
    }

    /// The reward for the turns of an episode that the environment answered.
    func bonus(of episode: Episode, atStep step: Int) -> Double {
        settings.bonus * Double(min(10, episode.policyTurns.count - 1)) * Self.fading(atStep: step, of: settings.bonusSteps)
    }

    /// Half a cosine from 1 at step 0 to 0 at step `steps` and later.
    static func fading(atStep step: Int, of steps: Int) -> Double { step >= steps ? 0 : (1 + cos(.pi * Double(step) / Double(steps))) / 2 }

    /// Empties the buffer if it is due, and returns the wins whose reward exceeds the median of `means`, with that excess.
    func replay(from buffer: inout ReplayBuffer, above means: [Double], in workshop: Workshop) async -> [Weighed] {
        guard let oldest = buffer.episodes.first, !means.isEmpty,
            buffer.episodes.count >= settings.fullBuffer || buffer.age(of: oldest) >= settings.ageLimit
        else { return [] }
        let sorted = means.sorted(), median = (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
        let stored = buffer.drain(), kept = stored.filter { $0.reward > median }.map { (episode: $0, advantage: $0.reward - median) }
        await workshop.record("imitation/outdated", 1 - Double(kept.count) / Double(stored.count))
        await workshop.record("imitation/advantage", kept.map(\.advantage).mean)
        return kept
    }

    /// The episodes as examples, without a random choice of the tokens whose advantage and logprob covary most (arXiv:2505.22617).
    func examples(of episodes: [Weighed], weight: Double, key: SeedTree, in workshop: Workshop) async -> [TrainingExample] {
        let tokens = episodes.enumerated().flatMap { place, weighed in
            weighed.episode.sampled.map {
                (place: place, t: $0, advantage: weighed.advantage, logprob: Double(weighed.episode.behavior?.values[$0] ?? .nan))
            }
        }
        let (advantage, logprob) = (tokens.map(\.advantage).mean, tokens.map(\.logprob).mean)
        var candidates = tokens.filter { (1...40).contains(($0.advantage - advantage) * ($0.logprob - logprob)) }
        let count = min(candidates.count, Int(settings.covarianceShare * Double(tokens.count)))
        var (skipped, generator) = (episodes.map { _ in Set<Int>() }, key.generator)
        for _ in 0..<count {
            let token = candidates.remove(at: generator.index(below: candidates.count))
            skipped[token.place].insert(token.t)
        }
        await workshop.record("clip_ratio/covariance", Double(count) / Double(tokens.count))
        return zip(episodes, skipped).map { weighed, skipped in
            var example = weighed.episode.example(advantage: weighed.advantage, skipping: skipped, for: workshop.policy)
            example.sequence.weight = Float(weight)
            return example
        }
    }
}

extension SPEAR: Studied {
    private static let retention = "logprob rise of wins"

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SPEAR.self,
                claim: [
                    .clause(
                        "Replay makes a policy's earlier successes more likely than on-policy learning alone does.", by: "keeps its wins"),
                    .clause("An old success counts less as the policy improves.", by: "recalibrates"),
                    .untested(
                        "With the fading bonus, it solves more problems than GRPO.",
                        because: "the model acts in this environment from the start, so the bonus is off, and the gain is only reported"),
                ],
                planned: [
                    "SPEAR ends clearly above GRPO at equal environment steps.",
                    "A constant bonus ends in useless tool calls, and plain self-imitation has the lowest entropy.",
                ],
                departures: ["Only the mechanism votes, and there are no arms with a constant bonus or without recalibration."],
                units: [retention: .number(smallestEffect: 0.1), "imitation/advantage": .number(smallestEffect: 0.02)],
                quantity: .meanAt8, curves: [StudyQuantity("reward", title: "mean reward of training episodes")],
                notes: [
                    "The study does not show the paper's gain on agents: it tests the replay alone, on 1,280 episodes of a small grid.",
                    "'\(retention)' is the mean, in nats an episode, over the correct episodes of the first generation, from their "
                        + "sampling to the end of the second.",
                    "The baseline is the same recipe without replay, which is Dr. GRPO with covariance clipping.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.011, isOtherDesign: true)
            ).comparing("spear", with: "without replay").addingSeeds(upTo: 12),
            tuning: .rate("without replay"),
            criteria: [
                .baselineLearns("without replay", on: "mean@8"),
                .learns("spear", on: "mean@8"),
                .exceeds("keeps its wins", "spear", over: "without replay", on: retention, weight: .core),
                .falls("recalibrates", "spear", along: "imitation/advantage", weight: .required),
                .exceeds("solves more", "spear", over: "without replay", on: "mean@8", weight: .reported),
            ]
        ) { scale, learningRate in
            let course = StudyCourse(
                KeydoorFamily(), levels: [3], generations: 2,
                evaluation: EvaluationSettings(problems: scale.pick(60, quick: 3), samplesPerProblem: 8))
            let plain = Settings().with {
                $0.steps = scale.pick(10, quick: 2)
                $0.problemsPerStep = scale.pick(8, quick: 3)
                $0.bonus = 0
                $0.learningRate = learningRate
            }
            let replaying = plain.with { ($0.imitationSteps, $0.ageLimit) = (scale.pick(4, quick: 1), scale.pick(2, quick: 1)) }
            return [
                .base(along: course), try arm("without replay", "on-policy learning alone", plain.with { $0.imitation = 0 }, along: course),
                try arm("spear", "the same with recalibrated self-imitation", replaying, along: course),
            ]
        }
    }

    /// An arm that also measures how much more likely the correct episodes of its first generation have become.
    private static func arm(_ name: String, _ summary: String, _ settings: Settings, along course: StudyCourse) throws -> StudyArm {
        try settings.validate()
        return StudyArm(name, summary, settings: StudyArm.text(of: settings, in: SPEAR.self, besides: course.settings)) { bench in
            var generations: [StudyGeneration] = []
            try await bench.train(SPEAR(settings: settings), on: course.family, levels: course.levels, generations: course.generations) {
                generations.append($0)
            }
            var measurements = try await course.base(on: bench)
            for generation in generations { measurements.append(generation.metrics, step: generation.number) }
            let wins = generations[0].episodes.filter(\.verdict.isCorrect), sequences = wins.map { TrainingExample($0).sequence }
            let now = zip(sequences, try await bench.policy.logprobs(ofEpisodes: sequences.map { ScoredSequence($0) })).map {
                sequence, all in
                all.values.indices.filter(sequence.isTrained).reduce(0) { $0 + Double(all.values[$1]) }
            }
            measurements[retention] = zip(now, wins).map { $0 - $1.logprob }.mean
            return measurements
        }
    }
}
