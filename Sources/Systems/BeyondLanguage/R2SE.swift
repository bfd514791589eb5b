public import Autodidact
import Randomness
import TaskLibrary

/// R2SE: reinforcement of an adapter on the hard cases alone, so that it can take over from the base model in doubt.
///
/// The recipe trains the specialist. The solver `specialist` (`SpecialistSwitch`) decides for each question whether it answers.
public struct R2SE: Recipe, TrainsAdapter {
    public static let card = RecipeCard(
        slug: "r2se", name: "R2SE", family: "BeyondLanguage",
        paper: "Reinforced Refinement with Self-Aware Expansion for End-to-End Autonomous Driving (Liu et al.)", arxiv: "2506.09800",
        summary: "train a specialist adapter on the hard cases, which takes over only in doubt", needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The paper plans the paths of cars; here a plan is a response, and its reward is the verifier's.",
        "Difficulty is the mean lack of reward plus the mean −log p of the responses, scaled to 0…1; there is no loss of perception.",
        "The switch is reconstructed: a Pareto tail is fitted to the base's −log p of its own response. "
            + "The paper has an ensemble of adapters.",
        "The gate tests the specialist on all held-out problems without the switch, so it may refuse one that would help in doubt.",
    ]

    public static let metrics = [
        MetricCard("hard/cases", "count", "training problems that the specialist practises"),
        MetricCard("hard/solved", "share", "hard cases with a right response when they were chosen; near 0 there is little to reinforce"),
    ]

    public static let weighsByRatio = true
    package static let adapterRank = 8

    public struct Settings: ReinforcementSettings {
        @Setting("problems among which the hard cases are chosen", 1...CountLimits.items) public var problems = 256
        @Setting("responses by which the difficulty of a problem is measured", 1...CountLimits.samples) public var probesPerProblem = 4
        @Setting("share of the problems that are hard cases (paper: not confirmed)", 0.001...1) public var hardShare = 0.4
        @Setting(.steps) public var steps = 40
        @Setting(.problemsPerStep) public var problemsPerStep = 16
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.klCoefficient) public var klCoefficient = 0.01
        @Setting(.constantLearningRate) public var learningRate: Float = 5e-4

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 2) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget {
        let practised = settings.budget
        var budget = practised + .rollouts(problems: settings.problems, samples: settings.probesPerProblem)
        budget.problems = settings.problems
        return budget + .reference(scoring: settings.klCoefficient == 0 ? 0 : practised.episodes)
    }

    public func improve(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.problems).distinct
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let hard = hardCases(
            among: try await workshop.rollouts(on: problems, samplesPerProblem: settings.probesPerProblem, options: options))
        await workshop.count("hard/cases", hard.count)
        for group in hard { await workshop.record("hard/solved", group.contains(where: \.verdict.isCorrect) ? 1 : 0) }
        if hard.isEmpty { return }
        let grpo = GRPO(settings: GRPO.Settings().with { $0.klCoefficient = settings.klCoefficient })
        try await HardCases(hard.map { $0[0].problem }, in: workshop)
            .reinforce(settings, objective: grpo.objective, reference: settings.klCoefficient == 0 ? nil : .base) {
                grpo.examples(from: $0, step: $1, in: workshop)
            }
    }

    /// The groups of the most difficult problems, the hardest first; a problem without any verdict is left out.
    func hardCases(among groups_P: [[Episode]]) -> [[Episode]] {
        let judged = groups_P.filter { $0.contains { $0.verdict.reward != nil } }
        let doubts = judged.map { -$0.map(\.logprob).mean }, most = max(doubts.max() ?? 0, .leastNormalMagnitude)
        let difficulties = zip(judged, doubts).map { 1 - $0.compactMap(\.verdict.reward).mean + $1 / most }
        let order = judged.indices.sorted { (difficulties[$1], $0) < (difficulties[$0], $1) }
        return order.prefix(Int((settings.hardShare * Double(judged.count)).rounded(.up))).map { judged[$0] }
    }
}

/// A workshop whose batches come from a fixed set of problems, again and again.
private actor HardCases: PracticeWorkshop {
    private let workshop: Workshop
    private var stream: ProblemStream

    init(_ problems: [Problem], in workshop: Workshop) {
        (self.workshop, stream) = (workshop, ProblemStream(of: problems, recycles: true, key: workshop.seed("hard")))
    }

    nonisolated var blind: BlindWorkshop { workshop.blind }

    func practise(problems: Int, samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Episode]] {
        try await workshop.rollouts(on: stream.next(problems), samplesPerProblem: samplesPerProblem, options: options)
    }
}

extension R2SE: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init("run r2se \(own)", "train a specialist adapter on your hard rows; 'export --adapter' writes it"),
            .init(
                "eval \(own) --adapter ADAPTER --solver specialist", "let it answer only in doubt; 'apply' and 'serve' take --solver, too"),
        ])
    }
}

extension R2SE: Studied {
    private static let family = TranslationFamily()

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: R2SE.self,
                claim: [
                    .clause(
                        "A specialist that takes over in doubt gets the gain of training all weights on hard cases.", by: "gains as much"),
                    .clause("It avoids the forgetting that this training causes.", by: "forgets less"),
                ],
                planned: ["All weights win hard cases and lose easy ones; the switch keeps easy ones and gets most of the gain."],
                departures: ["Hard cases are the translations of levels 1 and 2 that are in doubt. Forgetting is measured on arithmetic."],
                units: ["greedy": .share, "in doubt": .share, "without doubt": .share, "always": .share, "arithmetic": .share],
                quantity: StudyQuantity("greedy", title: "right answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show driving, nor the paper's own switch, whose details are not confirmed.",
                    "Training on hard sentences helps the easy ones too, so forgetting is measured on another task, where none occurred. "
                        + "The switch does not know the task, and gives doubtful arithmetic to the specialist too.",
                    "'in doubt' and 'without doubt' are the accuracies on either side of the base's threshold; 'always' is that of the "
                        + "adapter without the switch. Without doubt the switch gives the base's answers by construction.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.outOfReach, shows: 0.027, isOtherDesign: true)
            ).comparing("switched", with: "all weights").addingSeeds(upTo: 16),
            tuning: .rate("all weights", by: "in doubt"),
            criteria: [
                .baselineLearns("all weights", on: "in doubt"),
                .exceedsWithin("doubt marks failures", "base", "without doubt", over: "in doubt", weight: .presupposed),
                .exceeds("the baseline forgets", "base", over: "all weights", on: "arithmetic", weight: .presupposed),
                .holdsUp("gains as much", "switched", against: "all weights", on: "in doubt", within: 0.03, weight: .required),
                .exceeds("forgets less", "switched", over: "all weights", on: "arithmetic", weight: .core),
                .learns("switched", on: "in doubt"),
                .exceedsWithin("the switch beats the adapter alone", "switched", "greedy", over: "always", weight: .reported),
            ]
        ) { scale, learningRate in
            let count = scale.pick(400, quick: 8)
            let trained = Settings().with {
                ($0.problems, $0.steps, $0.problemsPerStep) = scale.pick((200, 20, 16), quick: (8, 2, 2))
            }
            func arm(_ name: String, _ summary: String, _ settings: Settings?, rank: Int = 0) -> StudyArm {
                let place = ["task": family.card.slug, "problems": "\(count)", "adapter.rank": "\(rank)"]
                return StudyArm(
                    name, summary, budget: settings == nil ? .own(because: "it does not train") : .equal,
                    settings: settings.map { StudyArm.text(of: $0, in: R2SE.self, besides: place) } ?? place
                ) { try await measurements(after: settings, rank: rank, problems: count, on: $0) }
            }
            return [
                arm("base", "the base model, untrained", nil),
                arm("all weights", "trains all weights on the hard cases", trained.with { $0.learningRate = learningRate }),
                arm("switched", "trains an adapter on them, which answers in doubt", trained, rank: adapterRank),
            ]
        }
    }

    private static func measurements(after settings: Settings?, rank: Int, problems count: Int, on bench: StudyBench) async throws
        -> Measurements
    {
        let levels = [1, 2]
        let problems = try bench.problems(count, of: family, levels: levels)
        func answers(by solver: any Solver, on bench: StudyBench) async throws -> [(solution: Solution, verdict: Verdict)] {
            try await bench.solve(problems, of: family, as: SolvingPlan(solver, attempts: 2, temperature: 0))
        }
        let fit = SpecialistSwitch.Settings().with { $0.problems = bench.scale.pick($0.problems, quick: 20) }
        let threshold = try await SpecialistSwitch.threshold(
            of: bench.policy, on: family, levels: levels, as: fit, key: SeedTree(root: bench.seed)("doubts")
        ) { bench.count(evaluated: $0) }
        var solved = try await answers(by: Direct(), on: bench), measurements = Measurements()
        let isInDoubt = solved.map { $0.solution.doubt > threshold }
        func scores(inDoubt wanted: Bool? = nil) -> [(problem: String, score: Double)] {
            let chosen: [Int] = problems.indices.filter { wanted == nil || isInDoubt[$0] == wanted }
            return chosen.map { (problems[$0].id, solved[$0].verdict.isCorrect ? 1 : 0) }
        }
        var solver: any Solver = Direct()
        if let settings {
            let learner = rank > 0 ? try await bench.withNewAdapter(rank: rank) : bench
            learner.reserve(problems)
            try await learner.train(R2SE(settings: settings), on: family, levels: levels, generations: 1)
            solved = try await answers(by: Direct(), on: learner)
            if rank > 0 {
                measurements.set("always", toMeanOf: scores())
                solver = SpecialistSwitch(base: bench.policy, specialist: learner.policy, threshold: threshold)
                solved = try await answers(by: solver, on: bench)
            }
        }
        let chains = try bench.problems(count, of: ArithmeticFamily(), levels: levels)
        let computed = try await bench.solve(chains, of: ArithmeticFamily(), as: SolvingPlan(solver, attempts: 2, temperature: 0))
        measurements.set("arithmetic", toMeanOf: zip(chains, computed).map { ($0.id, $1.verdict.isCorrect ? 1 : 0) })
        if settings == nil { measurements["arithmetic in doubt"] = computed.map { $0.solution.doubt > threshold ? 1.0 : 0 }.mean }
        measurements.set("greedy", toMeanOf: scores())
        measurements.set("in doubt", toMeanOf: scores(inDoubt: true))
        measurements.set("without doubt", toMeanOf: scores(inDoubt: false))
        measurements.rest(onProblems: count)
        return measurements
    }
}
