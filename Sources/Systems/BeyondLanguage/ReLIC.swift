public import Autodidact
import Randomness

/// ReLIC: reinforcement learning of a policy that learns from its own earlier episodes in its context.
///
/// A trial is several episodes of one problem in one conversation. It is played in segments, and each is followed by a partial update,
/// whose loss covers that segment alone and whose context is the whole trial so far. The last update covers all episodes. The gate judges
/// the last episode of a trial.
public struct ReLIC: Recipe {
    public static let card = RecipeCard(
        slug: "relic", name: "ReLIC", family: "BeyondLanguage",
        paper: "ReLIC: A Recipe for 64k Steps of In-Context Reinforcement Learning for Embodied AI (Elawady et al.)", arxiv: "2410.02751",
        summary: "play several episodes of a goal in one context, and learn to use the earlier ones, with updates during the trial",
        needs: [.logprobs, .training, .snapshots], interaction: .environment)

    public static let departures = [
        "The agent is a language model that reads text and the score of each episode; a trial must fit into its context.",
        "Sink-KV, the learned key and value of each attention head, is left out, and positions do not restart with each episode: both "
            + "would change the model's architecture.",
        "There is no value function. An episode's advantage is its discounted return, less the mean over the trials of its problem; a "
            + "partial update counts only the rewards so far.",
        "Each update is one optimiser step without an entropy bonus (the paper: four epochs of PPO), and segments end with episodes.",
        "Earlier episodes keep their order (the paper shuffles them after each update).",
    ]

    public static let metrics = [
        MetricCard("in_context/first", "reward", "mean score of the first episode of a trial"),
        MetricCard("in_context/last", "reward", "mean score of its last episode; above the first if the policy learns in context"),
        MetricCard("in_context/cut", "share of trials", "the context was full before the last episode; lower `recipe.episodes`"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting("episodes of a trial, which share one context (paper: as many as fit into 4,096 steps)", 2...CountLimits.samples)
        public var episodes = 4
        @Setting("M, the updates of a trial, at most one for each episode; 1 = no partial updates (paper: 16)", 1...100)
        public var updatesPerStep = 4
        @Setting("weight of the next episode's return in an episode's own (paper: 0.99 for each step)", 0...1) public var discount = 0.5
        @Setting("ε, how far the ratio of an earlier segment may move from 1 in the last update (paper: 0.2)", 0...1) public var clip = 0.2
        @Setting(.steps) public var steps = 20
        @Setting(.problemsPerStep) public var problemsPerStep = 8
        @Setting("trials of each problem, which are compared with each other", 2...CountLimits.samples) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "2e-4") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if updatesPerStep == 1 { try refuseChanges(of: "clip", because: "with updatesPerStep 1 the ratio is always 1") }
        }

        /// The episodes between one update and the next.
        var segments: [Range<Int>] {
            let count = min(updatesPerStep, episodes)
            return (0..<count).map { $0 * episodes / count..<($0 + 1) * episodes / count }
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard let harness = family.harness, harness.environment == nil else { return }
        throw .noEffect(
            key: "recipe.episodes", because: "\(harness.option) begins a new conversation for each episode; a trial needs --env")
    }

    public func usage(of family: any TaskFamily) -> PolicyUsage {
        PolicyUsage(maximumTurns: settings.episodes * family.card.maximumTurns) { problem in
            TrialEnvironment(episodes: settings.episodes) { family.environment(for: problem) }
        }
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// A trial counts as one episode, whose turns are continuations.
    public func budget(ofGeneration number: Int, stepsPerEpisode turns: Int) -> GenerationBudget {
        let trials = settings.budget.episodes
        return settings.with { $0.updatesPerStep = settings.segments.count }.budget
            + GenerationBudget(searchedEpisodes: trials, continuations: trials * max(turns, settings.episodes))
    }

    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { return }
            var trials_PG: [[Trial]] = []
            for (place, problem) in try await workshop.problems(settings.problemsPerStep).enumerated() {
                let origins = await workshop.origins(of: settings.samplesPerProblem, key: workshop.seed("trial", step, place))
                trials_PG.append(origins.map { Trial(problem, origin: $0) })
            }
            for segment in settings.segments {
                for episode in segment {
                    trials_PG = try await trials_PG.mapTogether {
                        try await Trial.advanced($0, in: workshop, options: options, key: workshop.seed("episode", step, episode))
                    }
                }
                let isLast = segment.upperBound == settings.episodes
                if isLast { try await record(trials_PG, options: options, in: workshop) }
                let batch = examples(from: trials_PG, learning: isLast ? 0..<settings.episodes : segment)
                if batch.isEmpty { continue }
                // The step empties the sampler's prefix cache, so the next segment reads the trial with the new weights.
                try await workshop.step(
                    on: batch, objective: GroupRelative(clipLow: settings.clip, clipHigh: settings.clip),
                    optimizer: OptimizerParameters(learningRate: settings.learningRate))
            }
        }
    }

    /// The trials that have an advantage in these episodes, with a loss on these alone.
    func examples(from trials_PG: [[Trial]], learning episodes: Range<Int>) -> [TrainingExample] {
        trials_PG.enumerated().flatMap { group, trials_G in
            let advantage_GE = advantages(trials_G.map { trial in episodes.map(trial.reward) })
            return zip(trials_G, advantage_GE).compactMap { trial, advantage_E -> TrainingExample? in
                let played = max(0, trial.episodes.count - episodes.lowerBound)
                guard advantage_E.prefix(played).contains(where: { $0 != 0 }) else { return nil }
                return trial.example(from: episodes.lowerBound, advantages: advantage_E, group: group)
            }
        }
    }

    /// Aₑ = Σₖ γᵏ⁻ᵉ (rₖ − mean rₖ) over the episodes k from e on; 0 for an unscorable trial.
    func advantages(_ reward_GE: [[Double?]]) -> [[Double]] {
        perAttempt(reward_GE, centered).map { $0.sumsToEnd(discount: settings.discount) }
    }

    private func record(_ trials_PG: [[Trial]], options: SamplingOptions, in workshop: Workshop) async throws {
        try await workshop.adopt(episodes: trials_PG.map { $0.compactMap(\.episode) }, options: options)
        for trial in trials_PG.joined() {
            guard let first = trial.reward(ofEpisode: 0), let last = trial.reward(ofEpisode: settings.episodes - 1) else { continue }
            await workshop.record("in_context/first", first)
            await workshop.record("in_context/last", last)
            await workshop.record("in_context/cut", trial.episodes.count < settings.episodes ? 1 : 0)
        }
    }
}

extension ReLIC: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run relic \(OwnUse.Rows.goals.options) --env ./env.py --model DIR --set recipe.episodes=8"
        return OwnUse([.init(run, "train your model to learn from its earlier episodes in your environment")], on: .goals)
    }
}

extension ReLIC: Studied {
    public static var study: any Study {
        let (arm, other, last, first) = ("relic", "one update", "last episode", "first episode")
        return ComparisonStudy(
            StudyCard(
                of: ReLIC.self,
                claim: [
                    .clause("With equally many episodes, partial updates teach more than one update a trial.", by: "partial updates pay"),
                    .untested("The agent improves from episode to episode on unseen goals.", because: "the prelude already teaches that"),
                    .untested("Sink-KV helps in long contexts.", because: "it is not implemented, and a trial has about 100 tokens"),
                ],
                planned: ["Partial updates reach the same success in several times fewer steps, and Sink-KV helps as the context grows."],
                departures: ["The arms are compared once, after equally many episodes."],
                units: [first: .share], quantity: StudyQuantity(last, title: "success in the last of eight episodes, on sealed goals"),
                curves: [],
                notes: [
                    "The study does not show learning over thousands of steps or from images: an episode is one choice among four doors, "
                        + "and the same door is right throughout a trial.",
                    "The prelude imitates a demonstrator that picks at random, but repeats a right door in 80 % of the cases; the paper's "
                        + "agent starts from random weights.",
                    "That share and the prelude's size were chosen on another draw; at 40 % the model never learned to repeat.",
                    "Partial updates take four times as many optimiser steps at the baseline's best rate, which may be too high for them.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.035, isOtherDesign: true)
            ).comparing("relic", with: "one update").addingSeeds(upTo: 16),
            tuning: .rate(other),
            criteria: [
                .baselineLearns(other, on: last),
                .isPositive("picks doors", "base", on: first, above: 0.1, weight: .presupposed), .learns(arm, on: last),
                .exceedsWithin("repeats a right door", "base", last, over: first, weight: .presupposed),
                .exceeds("partial updates pay", arm, over: other, on: last, weight: .core),
                .exceedsWithin("learns in context", arm, last, over: first, weight: .reported),
            ]
        ) { scale, learningRate in
            let episodes = scale.pick(8, quick: 4)
            let steps = scale.pick(16, quick: 1)
            let problems = scale.pick(4, quick: 1)
            let measured = scale.pick(100, quick: 4)
            let arms = [("base", "the prelude alone", 0), (other, "one update after each trial", 1), (arm, "four updates a trial", 4)]
            return arms.map { name, summary, updates in
                let settings = Settings().with {
                    ($0.episodes, $0.steps, $0.problemsPerStep, $0.updatesPerStep) = (episodes, steps, problems, max(1, updates))
                    if updates > 0 { $0.learningRate = learningRate }
                }
                let course = ["task": "hidden-goal", "generations": "\(min(1, updates))", "problems": "\(measured)"]
                return StudyArm(
                    name, summary, budget: updates == 0 ? .own(because: "it does not train") : .equal,
                    settings: StudyArm.text(of: settings, in: ReLIC.self, besides: course)
                ) { bench in
                    let (recipe, task) = (ReLIC(settings: settings), HiddenGoalTask())
                    let rooms = try bench.problems(measured, of: task)
                    if updates > 0 { try await bench.train(recipe, on: task, generations: 1) }
                    let trials = try await bench.attempts(
                        on: rooms, of: task, usage: StudyUsage("trials", recipe.usage(of: task)), samplesPerProblem: 2,
                        options: bench.sampling(task, temperature: 1), stream: "trial \(bench.seed)"
                    ).flatMap(\.self)
                    var measurements = Measurements()
                    measurements[first] = trials.map { $0.attempts.first?.reward ?? 0 }.mean
                    measurements.set(last, toAccuracyOf: trials)
                    measurements.rest(onProblems: rooms.count)
                    return measurements
                }.after(HiddenGoalTask.prelude(episodes: episodes), scale)
            }
        }
    }
}
