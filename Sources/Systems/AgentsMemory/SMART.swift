public import Autodidact
import Randomness
import Texts

/// SMART: self-training in which a strategy that succeeds on a retry becomes the first choice for its problem.
///
/// A strategy is the line with which an answer begins. After a first attempt that is wrong or names no strategy, the other strategies are
/// forced in random order until one succeeds. Every success is learned as a first attempt, the line included.
public struct SMART: ImitationRecipe {
    public static let card = RecipeCard(
        slug: "smart", name: "SMART", family: "AgentsMemory",
        paper: "SMART: Self-learning Meta-strategy Agent for Reasoning Tasks (Liu, Shridhar, Prajapat, Xia, Sachan)", arxiv: "2410.16128",
        summary: "retry a failure with the other strategies, and learn to begin with the one that succeeds",
        needs: [.training, .snapshots],
        interaction: .any)

    public static let departures = [
        "A strategy is forced by writing its line as the beginning of the answer; the paper prompts with eight examples of it.",
        "A retry does not see the failed attempts; the paper shows them, and removes them before training.",
        "There is no separate first stage: answers that name no strategy are retried, so the first generation teaches the names.",
        "The third default strategy calls any of the task's tools, and the policy then states the answer; the paper runs a program.",
    ]

    public static let metrics = [
        MetricCard(
            "strategy/named", "share", "first attempts that begin with a strategy; near 0 in the first generation",
            healthy: "rises from 0"),
        MetricCard(
            "strategy/rescued", "share of the retried", "first attempts after which another strategy succeeded", healthy: "above 0",
            remedy: "a lower temperature"),
        MetricCard(
            "strategy/commonest", "share of the kept", "examples of the commonest strategy; at 1 there is no choice to learn",
            healthy: "below 1", remedy: "other `recipe.strategies`"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("the strategies, each as the line with which its answers begin (paper: chain of thought, least to most, program)")
        public var strategies = [
            "I will think step by step.", "I will split the question into simpler questions and answer them in turn.", toolStrategy,
        ]
        @Setting(.problems, paper: "the training set of GSM8K") public var problems = 600
        @Setting("first attempts at each problem (paper: 1)", 1...CountLimits.samples) public var samplesPerProblem = 1
        @Setting(.temperature, paper: "not confirmed") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.epochs, paper: "2") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        /// Strategies differ widely in length, so a change of length raises no alarm.
        public static var run: RunSettings { RunSettings(safety: SafetySettings().with { $0.lengthFactor = 1000 }) }

        public func validateTogether() throws(SettingsError) {
            for strategy in strategies { try CuedPolicy.validate(strategy, key: "strategies") }
            if strategies.count < 2 || Set(strategies).count < strategies.count || strategies.contains("") {
                throw .outOfRange(
                    key: "strategies", value: strategies.joined(separator: ","), allowed: "two or more different lines, none of them empty")
            }
        }

        fileprivate static let toolStrategy = "I will call a tool to get the answer."
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.strategies.contains(Settings.toolStrategy) ? [.tools] : [] }

    public func remedy(without need: TaskNeed) -> String? {
        "give a task file its tools, such as --tools python, or set recipe.strategies to lines that need none"
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard family.responseSpace != .open else { return }
        throw .noEffect(key: "recipe.strategies", because: "the task admits only its labels or choices as answers; choose another recipe")
    }

    public var extraBudget: GenerationBudget {
        GenerationBudget(continuations: settings.problems * settings.samplesPerProblem * settings.strategies.count)
    }

    // swift-format-ignore
    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        let attempts = groups_P.joined().filter { $0.verdict.reward != nil }                      // (a₁, o₁) ~ π(·|x)
        var (successes, failures) = ([Episode](), [Failure]())
        for attempt in attempts {
            let chosen = strategy(of: attempt, by: workshop.policy)
            await workshop.record("strategy/named", chosen == nil ? 0 : 1)
            if chosen != nil && Self.succeeds(attempt) {
                successes.append(attempt)
            } else {
                let key = workshop.seed("order", attempt.origin.member, Int(truncatingIfNeeded: attempt.origin.key))
                failures.append((attempt, settings.strategies.filter { $0 != chosen }.sorted { key(named: $0).key < key(named: $1).key }))
            }
        }
        let rescued = try await rescue(failures, in: workshop)                                    // a_t ∉ {a₁ … a_t−1}, until r = 1
        let kept = selectDistinctEpisodes(from: successes + rescued, perProblem: .max, seed: workshop.seed("keep"))
        await workshop.recordSelection(kept)
        if !failures.isEmpty { await workshop.record("strategy/rescued", Double(rescued.count) / Double(failures.count)) }
        if let most = Dictionary(grouping: kept, by: { strategy(of: $0, by: workshop.policy) }).values.map(\.count).max() {
            await workshop.record("strategy/commonest", Double(most) / Double(kept.count))
        }
        return kept.map(TrainingExample.init(cued:))                                              // x → (a_t, o_t), without the history
    }

    /// The strategy with which an episode begins; nil if its first line is none.
    func strategy(of episode: Episode, by policy: any Policy) -> String? {
        let line = policy.decode(episode.policyTurns.first?.tokens ?? []).withoutOuterSpace.prefix { !$0.isNewline }.withoutOuterSpace
        return settings.strategies.contains(line) ? line : nil
    }

    /// A first attempt that is not learned, and the strategies that are left for it, in order.
    private typealias Failure = (attempt: Episode, left: [String])

    private static func succeeds(_ episode: Episode) -> Bool { episode.verdict.isCorrect && episode.isComplete }

    /// The first successful retry of each failure that has one.
    private func rescue(_ failures: [Failure], in workshop: Workshop) async throws -> [Episode] {
        try workshop.checkCallsAfterCues(remedy: "choose another model, or leave out --tools and set recipe.strategies")
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        var (open, rescued) = (failures, [Episode]())
        while !open.isEmpty {
            var next: [Failure] = []
            for strategy in settings.strategies {
                let due = open.filter { $0.left.first == strategy }
                let forced = try CuedPolicy(workshop.policy, after: due.map(\.attempt.attempt.prompt), first: strategy)
                let retries_P = try await workshop.episodes(
                    as: "retry", by: forced, on: due.map(\.attempt.problem), samplesPerProblem: 1, options: options)
                for (failure, retry) in zip(due, retries_P.joined()) {
                    // An agent whose first prompt varies gets no cue.
                    if Self.succeeds(retry) && self.strategy(of: retry, by: workshop.policy) != nil {
                        rescued.append(retry)
                    } else if failure.left.count > 1 {
                        next.append((failure.attempt, Array(failure.left.dropFirst())))
                    }
                }
            }
            open = next
        }
        return rescued
    }
}

extension SMART: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SMART.self,
                claim: [
                    .clause(
                        "A model learns to choose a strategy that suits the problem, and its first attempt then beats any single strategy.",
                        by: "beats the best single strategy", "the choice follows the problem"),
                    .clause("Forced retries teach this better than more samples do.", by: "beats rejection sampling"),
                ],
                planned: [
                    "SMART beats the best single strategy, and rejection sampling at equal samples; its choice depends on the problem.",
                    "Shuffled names of strategies are a control.",
                ],
                departures: [
                    "Rejection sampling gets two samples of each problem, the most that SMART can use.",
                    "No arm shuffles the names; rejection sampling is the control for more data.",
                ],
                units: ["right": .share, "best strategy": .share, "steps": .share, "tool": .share, "choice": .difference],
                quantity: StudyQuantity("right", title: "right first attempts at sealed problems"), curves: [],
                notes: [
                    "The study does not show the paper's three strategies or its first stage: a prelude teaches two, chosen at random.",
                    "'steps' writes each step, and fails on large numbers. 'tool' copies the question into a calculator, which multiplies "
                        + "first, and fails if a product follows a sum. The task was made so that neither is always better.",
                    "A single strategy is measured by forcing it on the same policy. The paper has no baseline of rejection sampling.",
                    "'choice' is the share of 'tool' on problems on which it can be right, minus that on the others.",
                    "All arms begin with one prelude, whose size was chosen on held-out problems.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.043, isOtherDesign: true)
            ).comparing("smart", with: "rejection sampling").addingSeeds(upTo: 32),
            tuning: .rate("rejection sampling"),
            criteria: [
                .baselineLearns("rejection sampling", on: "right"),
                .exceedsWithin("beats the best single strategy", "smart", "right", over: "best strategy", weight: .core),
                .isPositive("the choice follows the problem", "smart", on: "choice", above: 0.1, weight: .required),
                .exceeds("beats rejection sampling", "smart", over: "rejection sampling", on: "right", weight: .core),
                .learns("smart", on: "right"),
                .isPositive("can write steps", "smart", on: "steps", above: 0.25, weight: .presupposed),
                .isPositive("can use the calculator", "smart", on: "tool", above: 0.25, weight: .presupposed),
            ]
        ) { scale, learningRate in
            let (task, names) = (CalculatorTask(form: .strategies, turns: 2), CalculatorTask.strategies)
            let (problems, generations, measured) = (scale.pick(300, quick: 8), scale.pick(2, quick: 1), scale.pick(300, quick: 8))
            let course = ["task": task.card.slug, "generations": "\(generations)", "measured": "\(measured)"]
            let own = Settings().with {
                $0.strategies = [names.steps, names.tool]
                $0.problems = problems
                $0.epochs = 1
                $0.learningRate = learningRate
            }
            let rival = ExpertIteration.Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.sequencesPerStep) = (problems, 2, own.sequencesPerStep)
                ($0.learningRate, $0.warmUpSteps) = (own.learningRate, own.warmUpSteps)
            }
            func arm(_ name: String, _ summary: String, _ recipe: (any Recipe)?, _ settings: [String: String], _ reason: String) -> StudyArm
            {
                StudyArm(name, summary, budget: .own(because: reason), settings: settings.merging(course) { $1 }) { bench in
                    let problems = try bench.problems(measured, of: task)
                    if let recipe { try await bench.train(recipe, on: task, generations: generations) }
                    return try await SMART(settings: own).figures(on: problems, of: task, forcing: recipe is SMART, bench)
                }.after(CalculatorTask.prelude, scale)
            }
            return [
                arm("base", "the base model after the prelude", nil, [:], "it does not train"),
                arm(
                    "rejection sampling", "learns any right one of two samples", ExpertIteration(settings: rival),
                    StudyArm.text(of: rival, in: ExpertIteration.self), "it always samples twice"),
                arm(
                    "smart", "retries a failure with the other strategy", SMART(settings: own), StudyArm.text(of: own, in: Self.self),
                    "it samples again only after a failure"),
            ]
        }
    }

    /// The share of right first attempts and the dependence of the choice on the problem, and if wanted the share with each strategy.
    private func figures(on problems: [Problem], of task: CalculatorTask, forcing: Bool, _ bench: StudyBench) async throws -> Measurements {
        func attempts(by policy: (any Policy)?) async throws -> [Episode] {
            let options = bench.sampling(task, temperature: 1)
            return try await bench.attempts(
                on: problems, of: task, samplesPerProblem: 1, options: options, stream: "seed \(bench.seed)", by: policy
            ).flatMap(\.self)
        }
        let free = try await attempts(by: nil)
        func toolShare(fitting: Bool) -> Double {
            let some = free.filter { CalculatorTask.copyFits($0.problem) == fitting }
            return Double(some.count { strategy(of: $0, by: bench.policy) == CalculatorTask.strategies.tool }) / Double(max(1, some.count))
        }
        var measurements = Measurements()
        (measurements["right"], measurements["choice"]) = (free.accuracy, toolShare(fitting: true) - toolShare(fitting: false))
        for name in settings.strategies where forcing {
            measurements[name] = try await attempts(by: try CuedPolicy(bench.policy, after: free.map(\.attempt.prompt), first: name))
                .accuracy
        }
        measurements["best strategy"] = settings.strategies.compactMap { measurements[$0] }.max()
        measurements.rest(onProblems: problems.count)
        return measurements
    }
}
