public import Autodidact
import Randomness

/// Open-ended learning as in XLand: a population whose players practise only the problems that they can just begin to solve.
///
/// Each player filters proposed problems against a control policy. Dominated players inherit weights and mutated filters from better ones,
/// and each generation begins by distilling the best player of the one before. Copies of the policy are the companions `copy-1` and so on.
public struct XLand: PlaysWithPeers {
    public static let card = RecipeCard(
        slug: "xland", name: "XLand", family: "CoEvolution",
        paper: "Open-Ended Learning Leads to Generally Capable Agents (Open-Ended Learning Team)", arxiv: "2107.12808",
        summary: "a population that practises only learnable problems, evolves its filters, and distils its best player",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "Problems are drawn from the task and played alone; the paper generates 3D worlds, games and co-players.",
        "Players learn by GRPO instead of V-MPO, without goal attention or self reward-play, and the control policy is the base model.",
        "Scores are normalised by the best player on each problem instead of a Nash equilibrium, on training problems. Participation and "
            + "the mean count beside the percentiles, which are often all 0.",
        "Only the filter mutates. Peers may have other shapes and tokenizers, so they exchange filters and episodes, but no weights.",
        "Players continue from generation to generation, and distil by imitating the best player's successes; the paper starts new ones "
            + "with a KL loss towards it.",
        "The filter's thresholds, the mutation and the population's size are our choice; those of the paper are not confirmed.",
    ]

    public static let metrics = [
        MetricCard(
            ControlFilter.Decision.accepted.rawValue, "share of proposals", "problems that a player accepts; at 0 it learns nothing"),
        MetricCard(ControlFilter.Decision.solved.rawValue, "share of proposals", "rejected because the player solves them too often"),
        MetricCard(ControlFilter.Decision.trivial.rawValue, "share of proposals", "rejected because the control policy does well"),
        MetricCard(
            ControlFilter.Decision.noLead.rawValue, "share of proposals", "rejected because the player too rarely beats the control"),
        MetricCard("population/score", "0…1", "the policy's mean score at selections; 1 if it is the best player on every problem"),
        MetricCard("population/heirs", "count", "dominated players that inherited from a better one"),
        MetricCard("population/distilled", "count", "successes of the best player that other players imitated, summed over these"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting("players: the policy, all peers, and copies of the policy for the rest; 1 = the filter alone", 1...64)
        public var population = 4
        @Setting("problems that are proposed to the filters for each rollout batch", 1...CountLimits.repetitions) public var proposals = 32
        @Setting("episodes by which a problem is filtered or a player is measured on it (paper: about 10)", 1...CountLimits.samples)
        public var trials = 4
        /// The first filter of the policy.
        public var filter = ControlFilter()
        @Setting("largest change of a threshold by one mutation", 0...1) public var mutation = 0.1
        @Setting("rollout batches between selections; each generation ends with one", 1...CountLimits.repetitions)
        public var stepsPerSelection = 10
        @Setting("training problems on which a selection compares the players", 1...CountLimits.items) public var validation = 64
        @Setting("problems on which the others imitate the best player when a generation begins; 0 = none", 0...CountLimits.items)
        public var distilled = 64
        @Setting(.steps) public var steps = 20
        @Setting("most accepted problems that a player practises in a rollout batch", 1...CountLimits.repetitions)
        public var problemsPerStep = 16
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if population > 1 { return }
            try refuseChanges(of: "mutation", "stepsPerSelection", "validation", "distilled", because: "population is 1")
        }

        var distillation: TrainingPlan { TrainingPlan(sequencesPerStep: 16, optimizer: OptimizerParameters(learningRate: learningRate)) }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// All episodes but those that the policy practises count as continuations; peers beyond `population` are not counted.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        let (players, others) = (settings.population, settings.population - 1)
        let practised = settings.steps * min(settings.problemsPerStep, settings.proposals) * settings.samplesPerProblem
        let proposed = settings.steps * settings.proposals
        let validated = others == 0 ? 0 : ((settings.steps - 1) / settings.stepsPerSelection + 1) * settings.validation
        let distilled = others == 0 || number == 1 ? 0 : settings.distilled
        let own =
            GenerationBudget(trainedSequences: practised, optimizerSteps: settings.steps)
            + .training(distilled, by: settings.distillation)
        return own
            + GenerationBudget(
                problems: proposed + validated + distilled, episodes: practised,
                continuations: (proposed * (players + 1) + validated * players + distilled) * settings.trials + others * practised,
                criticSequences: others * own.trainedSequences, criticSteps: others * own.optimizerSteps, references: 1, critics: others)
    }

    public func improve(in workshop: Workshop) async throws {
        var population = try await PlayerPopulation(
            size: settings.population, filter: settings.filter, mutation: settings.mutation, in: workshop)
        let control = try await workshop.reference(.base)
        try await distil(population, in: workshop)
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { break }
            if step > 0 && step.isMultiple(of: settings.stepsPerSelection) { try await select(in: &population, before: step, workshop) }
            let proposed = try await workshop.problems(settings.proposals)
            let control_P = try await trials(as: "control", by: control, on: proposed, in: workshop)
            for (index, member) in population.members.enumerated() {
                let accepted = try await accepted(proposed, by: member, index, against: control_P, in: workshop)
                try await practise(Array(accepted.prefix(settings.problemsPerStep)), as: member, index, in: workshop)
            }
        }
        try await select(in: &population, before: nil, workshop)
        try await population.keep(in: workshop)
    }

    /// Fine-tunes each other player on one success of the best player for each problem.
    ///
    /// If one of the two is a peer, the actions are replayed as text, and count only if they succeed again.
    private func distil(_ population: PlayerPopulation, in workshop: Workshop) async throws {
        await workshop.count("population/distilled", 0)
        guard let best = population.best, population.members.count > 1, settings.distilled > 0 else { return }
        let (teacher, family) = (population.members[best], workshop.family)
        let groups_P = try await trials(as: "best", by: teacher.critic, on: try await workshop.problems(settings.distilled), in: workshop)
        let successes = selectDistinctEpisodes(from: Array(groups_P.joined()), perProblem: 1, seed: workshop.seed("distilled"))
        for (index, member) in population.members.enumerated() where index != best {
            var examples = successes.map { TrainingExample($0) }
            if teacher.isPeer || member.isPeer {
                let student: any Policy = member.critic ?? workshop.policy
                let replays = try await InteractionState.closed(successes, atOnce: family.episodesAtOnce(on: successes.map(\.problem))) {
                    try await InteractionState(starting: $0.problem, environment: family.environment(for: $0.problem), policy: student)
                        .after(replaying: EpisodeText($0).steps.map(\.action), by: student)
                }
                examples = replays.filter { $0.outcome?.isCorrect == true }.map { TrainingExample($0.sample) }
            }
            await workshop.count("population/distilled", examples.count)
            try await workshop.train(member.critic, on: examples, objective: SupervisedFineTuning(), plan: settings.distillation)
        }
    }

    /// The problems that pass a player's filter.
    private func accepted(
        _ proposed: [Problem], by member: PlayerPopulation.Member, _ index: Int, against control_P: [[Episode]], in workshop: Workshop
    ) async throws -> [Problem] {
        let own_P = try await trials(as: "filter \(index)", by: member.critic, on: proposed, in: workshop)
        let decision_P = zip(own_P, control_P).map { member.filter.decision(player: $0.map(\.verdict), control: $1.map(\.verdict)) }
        for decision in decision_P.compactMap(\.self) {
            for kind in ControlFilter.Decision.allCases { await workshop.record(kind.rawValue, decision == kind ? 1 : 0) }
        }
        return zip(proposed, decision_P).filter { $1 == .accepted }.map(\.0)
    }

    /// One step of GRPO on new episodes, since those that passed the filter are a biased sample.
    private func practise(_ problems: [Problem], as member: PlayerPopulation.Member, _ index: Int, in workshop: Workshop) async throws {
        let (grpo, count, options) = (GRPO(settings: GRPO.Settings()), settings.samplesPerProblem, options(in: workshop))
        let groups_P =
            if let critic = member.critic {
                try await workshop.episodes(as: "player \(index)", by: critic, on: problems, samplesPerProblem: count, options: options)
            } else {
                try await workshop.rollouts(on: problems, samplesPerProblem: count, options: options)
            }
        let batch = grpo.examples(from: groups_P, step: 0, in: workshop)
        if batch.isEmpty { return }
        try await workshop.step(
            member.critic, on: batch, objective: ClippedSpans(), optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    /// Compares the players on new training problems before a step, or at the generation's end if that is nil.
    private func select(in population: inout PlayerPopulation, before step: Int?, _ workshop: Workshop) async throws {
        guard population.members.count > 1 else { return }
        let problems = try await workshop.problems(settings.validation)
        var reward_MP: [[Double]] = []
        for member in population.members {
            let groups_P = try await trials(as: "validation", by: member.critic, on: problems, in: workshop)
            reward_MP.append(groups_P.map { $0.compactMap(\.verdict.reward).mean })
        }
        let profiles = PercentileProfile.profiles(of: reward_MP)
        let heirs = try await population.select(by: profiles, isLast: step == nil, key: workshop.seed("selection", step ?? 0), in: workshop)
        await workshop.record("population/score", profiles[0].mean)
        await workshop.count("population/heirs", heirs)
    }

    private func trials(as role: String, by player: (any Policy)?, on problems: [Problem], in workshop: Workshop) async throws
        -> [[Episode]]
    {
        try await workshop.episodes(as: role, by: player, on: problems, samplesPerProblem: settings.trials, options: options(in: workshop))
    }

    private func options(in workshop: Workshop) -> SamplingOptions {
        workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
    }
}

extension XLand: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run xland \(OwnUse.Rows.answers.options) --model DIR --set recipe.population=4"
        return OwnUse([
            .init(run, "train your model and three copies on the rows that each can just begin to solve"),
            .init(run + " --peer PEER", "let another model take the place of one copy"),
        ])
    }
}

extension XLand: Studied {
    public static var study: any Study {
        let flat = "frac_reward_zero_std"
        return ComparisonStudy(
            StudyCard(
                of: XLand.self,
                claim: [
                    .clause(
                        "Filtering against a control policy finds the problems that a player can learn from.",
                        by: "the filter finds signal",
                        "so do evolved filters"),
                    .untested(
                        "Filter, selection and distillation raise the low percentiles of held-out scores.",
                        because: "a few optimiser steps of two players cannot show it"),
                ],
                planned: [
                    "Filter and selection dominate an even mix in the low percentiles and in participation.",
                    "The second generation dominates the first without losing solved problems.",
                ],
                departures: ["The core check is the mechanism: the share of practised groups whose rewards are all equal."],
                units: [flat: .share], quantity: .meanAt8, curves: [StudyQuantity(flat, title: "practised groups without a signal")],
                notes: [
                    "The study does not show generally capable agents, or that the filter is worth its episodes: it uses single answers "
                        + "instead of games, and the filtering arms sample several times as many tokens.",
                    "Countdown, levels 1 to 3, two generations. Practised groups are sampled anew after the filter.",
                ], seeds: 3, draw: 2, pilot: StudyPilot(.undecided, shows: 0.018, isOtherDesign: true)
            ).comparing("xland", with: "even mix").addingSeeds(upTo: 6),
            tuning: .rate("even mix"),
            on: .countdown.with {
                $0.levels = [1, 2, 3]
                $0.generations = 2
                $0.end = (300, 8)
                $0.curve = (4, 4)
            },
            criteria: [
                .learns("xland", on: "mean@8"),
                .baselineLearns("even mix", on: "mean@8"),
                .exceeds("the filter finds signal", "even mix", over: "filter", on: flat, weight: .core),
                .exceeds("so do evolved filters", "even mix", over: "xland", on: flat, weight: .required),
                .exceeds("the filter pays", "filter", over: "even mix", on: "mean@8", weight: .reported),
                .exceeds("selection pays", "xland", over: "filter", on: "mean@8", weight: .reported),
            ]
        ) { track, learningRate in
            let scale = track.scale
            let steps = scale.pick(18, quick: 1)
            let problems = scale.pick(10, quick: 2)
            let alone = Settings().with {
                $0.population = 1
                $0.steps = steps
                $0.proposals = scale.pick(32, quick: 10)
                $0.problemsPerStep = problems
                $0.learningRate = learningRate
            }
            let pair = alone.with { ($0.population, $0.validation, $0.distilled) = (2, 2 * problems, 2 * problems) }
            let trials = StudyArm.Budget.own(because: "it practises at most as many groups, and also samples trials")
            return [
                track.base,
                try track.arm("even mix", "GRPO on all problems alike", GRPO.self) {
                    $0.steps = steps
                    $0.problemsPerStep = problems
                    $0.learningRate = learningRate
                },
                try track.arm("filter", "one player with a fixed filter", XLand.self, alone, budget: trials),
                try track.arm("xland", "two players with selection and distillation", XLand.self, pair, budget: trials),
            ]
        }
    }
}
