public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// Chain of Self-Correction: fine-tuning on verified chains of a tool call, a check of its result, and another call if the check fails.
///
/// The policy first learns seed chains: the rows' recorded episodes, or else verified episodes in which cues make it call and check. It
/// then samples chains without cues, and learns those with a right answer. The results of tools are read, but carry no loss.
public struct CoSC: Recipe {
    public static let card = RecipeCard(
        slug: "cosc", name: "Chain of Self-Correction", family: "AgentsMemory",
        paper: "Embedding Self-Correction as an Inherent Ability in Large Language Models for Enhanced Mathematical Reasoning (Gao et al.)",
        arxiv: "2410.10735", summary: "learn chains of tool call, check and retry: first from seeds, then from its own verified ones",
        needs: [.training, .snapshots], interaction: .environment)

    public static let departures = [
        "Seed chains are the rows' recorded episodes, or else the policy's own after cues; the paper's are written by GPT-4.",
        "Any tool may be called, and the task's limit of turns ends a chain; the paper runs Python programs.",
        "A chain is any right episode with a call: the two parts of the paper's check are asked for by the cue, but not enforced.",
        "Training on the policy's own chains continues from the seeded policy, in every generation; the paper has one round.",
    ]

    public static let metrics = [
        MetricCard(
            "chains/seeds", "episodes", "seed chains learned before sampling; at 0 no check has been taught", healthy: "above 0",
            remedy: "record a few episodes"),
        MetricCard(
            "chains/called", "share", "sampled episodes with a tool call; at 0 there is no chain to learn from", healthy: "above 0",
            remedy: "more seeds"),
        MetricCard(
            "chains/retried", "share", "sampled episodes that called again after a result", healthy: "above 0",
            remedy: "record episodes with a second call"),
        MetricCard(
            "chains/retried_correct", "share of the retried", "those with a right answer", healthy: "above 0",
            remedy: "record episodes with a second call"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("most problems with a seed chain (paper: about 37,000 chains); 0 = no seeds", 0...CountLimits.items)
        public var seedProblems = 200
        @Setting("problems on which a generation samples its own chains; 0 = seeds alone", 0...CountLimits.items) public var problems = 400
        @Setting(.samplesPerProblem, paper: "not confirmed") public var samplesPerProblem = 4
        @Setting(.temperature, paper: "not confirmed") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.keptPerProblem, paper: "all distinct ones") public var keptPerProblem = 2
        @Setting("the first line of a seed chain if no row has a recorded episode; empty = none")
        public var callCue = "I will call a tool and then check its result."
        @Setting("the line after each result in such a chain; empty = none")
        public var checkCue = "I will check that the call matches the question and that its result is reasonable; if not, I will retry."
        @Setting(.epochs, paper: "1") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        /// Chains are several times as long as plain answers, so a change of length raises no alarm.
        public static var run: RunSettings { RunSettings(safety: SafetySettings().with { $0.lengthFactor = 1000 }) }

        public func validateTogether() throws(SettingsError) {
            try CuedPolicy.validate(callCue, key: "callCue")
            try CuedPolicy.validate(checkCue, key: "checkCue")
            if seedProblems == 0 {
                try CountLimits.check(problems, key: "problems", in: 1...CountLimits.items, as: "seedProblems", is: 0)
                try refuseChanges(of: "callCue", "checkCue", because: "there are no seeds")
            }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.tools] }

    public func remedy(without need: TaskNeed) -> String? { "give a task file its tools, such as --tools python" }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard TaskNeed.answers.isMet(by: family, levels: levels) else { return }
        let usual = Settings()
        for (key, cue, usual) in [("callCue", settings.callCue, usual.callCue), ("checkCue", settings.checkCue, usual.checkCue)]
        where cue != usual {
            throw .noEffect(key: "recipe." + key, because: "the seeds are the task's recorded episodes")
        }
    }

    /// As if the seeds were sampled, since the task is not known.
    public var budget: GenerationBudget {
        let (seeds, kept) = (settings.seedProblems, min(settings.keptPerProblem, settings.samplesPerProblem))
        return GenerationBudget(problems: seeds, continuations: seeds * settings.samplesPerProblem)
            + .training(seeds * kept, by: settings.plan) + .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(seeds * kept + settings.problems * kept, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let seeds = try await seeds(in: workshop)                                                 // D_seed
        if workshop.startsFromBase || settings.problems == 0 {
            await workshop.record("chains/seeds", Double(seeds.count))
            try await workshop.train(on: seeds, objective: SupervisedFineTuning(), plan: settings.plan)
        }
        guard settings.problems > 0 else { return }
        let episodes = Array(try await workshop.practise(settings).joined())                      // τ = (p₁, o₁, v₁, …) ~ π
        await record(episodes, in: workshop)
        let own = chains(among: episodes, key: workshop.seed("keep"))                             // D_self
        await workshop.recordSelection(own)
        try await workshop.train(                                                                 // min −Σ log π(p_i, v_i, answer)
            on: seeds + own.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The recorded episodes; without any, cued chains until a candidate is promoted.
    private func seeds(in workshop: Workshop) async throws -> [TrainingExample] {
        guard settings.seedProblems > 0 else { return [] }
        if TaskNeed.answers.isMet(by: workshop.family, levels: workshop.levels) {
            var problems = try await workshop.solvedProblems(settings.seedProblems)
            return try await workshop.givenAnswers(to: problems.next(settings.seedProblems).distinct)
        }
        guard workshop.startsFromBase || settings.problems == 0 else { return [] }
        if !(settings.callCue + settings.checkCue).isEmpty {
            try workshop.checkCallsAfterCues(remedy: "record episodes in the rows, or set recipe.callCue and recipe.checkCue to nothing")
        }
        let problems = try await workshop.problems(settings.seedProblems)
        var prompts: [[TokenID]] = []
        for problem in problems {
            let state = try await workshop.start(problem)
            await state.close()
            prompts.append(state.prompt)
        }
        let groups_P = try await workshop.episodes(
            as: "seed", by: try CuedPolicy(workshop.policy, after: prompts, first: settings.callCue, later: settings.checkCue),
            on: problems, samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens))
        return chains(among: Array(groups_P.joined()), key: workshop.seed("seeds")).map(TrainingExample.init(cued:))
    }

    /// Distinct right episodes with a call; with tools, every turn but the last is one.
    private func chains(among episodes: [Episode], key: SeedTree) -> [Episode] {
        selectDistinctEpisodes(from: episodes.filter { $0.policyTurns.count > 1 }, perProblem: settings.keptPerProblem, seed: key)
    }

    private func record(_ episodes: [Episode], in workshop: Workshop) async {
        for episode in episodes where episode.verdict.reward != nil {
            let results = episode.policyTurns.count - 1
            await workshop.record("chains/called", results > 0 ? 1 : 0)
            await workshop.record("chains/retried", results > 1 ? 1 : 0)
            if results > 1 { await workshop.record("chains/retried_correct", episode.verdict.isCorrect ? 1 : 0) }
        }
    }
}

extension CoSC: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: CoSC.self,
                claim: [
                    .clause(
                        "A model that checks a tool's result and tries again is right more often than with its first call.",
                        by: "retries repair", "checks tell right from wrong"),
                    .clause("Its own verified chains teach more than the seed chains alone.", by: "own chains beat taught chains"),
                ],
                planned: [
                    "Several stages beat one for the same model, own chains beat the seeds, and more answers are repaired than spoiled."
                ],
                units: ["first call": .share, "right": .share, "check": .difference],
                quantity: StudyQuantity("right", title: "right answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show checks in words, programs, or seeding by cues: a calculator is checked by yes or no.",
                    "The calculator multiplies first, but the task goes from left to right. Half of the demonstrations first copy the "
                        + "question without brackets, so most wrong first calls are taught, and the gain of a retry is as large as that "
                        + "choice makes it. 'one call' shows how much of it a policy gets by learning a better first call.",
                    "'cosc' trains on 4.5 times as many tokens as 'taught chains', so its lead is not one at equal cost.",
                    "'check' is the share of wrong first results that the policy rejects, minus that of right ones.",
                    "All arms begin with one prelude, whose size was chosen on held-out problems.",
                    "The first draw was partly reproduced. The second tuned 'one call', which no core check reads.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.reproduced, shows: 0.059, isOtherDesign: true)
            ).comparing("cosc", with: "one call", "taught chains").addingSeeds(upTo: 32),
            tuning: .rate("taught chains"),
            criteria: [
                .exceedsWithin("retries repair", "cosc", "right", over: "first call", weight: .core),
                .isPositive("checks tell right from wrong", "cosc", on: "check", weight: .required),
                .exceeds("own chains beat taught chains", "cosc", over: "taught chains", on: "right", weight: .core),
                .isPositive("can use the calculator", "taught chains", on: "first call", above: 0.25, weight: .presupposed),
                .exceeds("beats training for one call", "cosc", over: "one call", on: "right", weight: .reported),
            ]
        ) { scale, learningRate in
            let measured = scale.pick(400, quick: 8)
            func arm(_ name: String, _ summary: String, turns: Int, problems: Int, because reason: String) throws -> StudyArm {
                let task = CalculatorTask(form: .chains, turns: turns)
                let settings = Settings().with {
                    ($0.seedProblems, $0.problems) = (turns > 2 ? scale.pick(150, quick: 8) : 0, problems)
                    ($0.samplesPerProblem, $0.keptPerProblem) = (2, 2)
                    $0.learningRate = learningRate
                }
                try settings.validate()
                let course = ["task": task.card.slug, "measured": "\(measured)"]
                return StudyArm(
                    name, summary, budget: .own(because: reason), settings: StudyArm.text(of: settings, in: Self.self, besides: course)
                ) {
                    let problems = try $0.problems(measured, of: task)
                    try await $0.train(CoSC(settings: settings), on: task, generations: 1)
                    let groups_P = try await $0.attempts(
                        on: problems, of: task, samplesPerProblem: 1, options: $0.sampling(task, temperature: 1), stream: "seed \($0.seed)")
                    return figures(of: Array(groups_P.joined()))
                }.after(CalculatorTask.prelude, scale)
            }
            let problems = scale.pick(300, quick: 8)
            return [
                try arm("one call", "learns its own right episodes of one call", turns: 2, problems: problems, because: "it cannot retry"),
                try arm("taught chains", "learns the seed chains", turns: 4, problems: 0, because: "it samples nothing"),
                try arm("cosc", "learns the seed chains, then its own", turns: 4, problems: problems, because: "it may retry"),
            ]
        }
    }

    /// The shares of right answers and of right first results, and how much more often a wrong first result is rejected than a right one.
    static func figures(of episodes: [Episode]) -> Measurements {
        let called = episodes.filter { $0.turns.count > 3 }
        func isRight(_ episode: Episode) -> Bool { episode.turns[2].text?.withoutOuterSpace == CalculatorTask.answer(to: episode.problem) }
        func rejected(_ some: [Episode]) -> Double {
            Double(some.count { $0.turns[3].text?.hasPrefix(CalculatorTask.checks.failed) == true }) / Double(max(1, some.count))
        }
        let (right, wrong) = (called.filter(isRight), called.filter { !isRight($0) })
        var measurements = Measurements()
        (measurements["right"], measurements["first call"]) = (episodes.accuracy, Double(right.count) / Double(max(1, episodes.count)))
        measurements["check"] = rejected(wrong) - rejected(right)
        measurements.rest(onProblems: episodes.count)
        return measurements
    }
}
