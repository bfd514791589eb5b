public import Autodidact
import Randomness

/// Rejection-sampling fine-tuning that tunes its own temperature and reward threshold by a balance of exploration and exploitation.
///
/// A few problems are probed at every temperature; each threshold, with the smallest cap that keeps enough responses, is worth a balance
/// score: enough different correct responses, n* of them, times the share of correct among the kept. The best temperature samples all
/// problems, and the threshold is searched again on them.
public struct BSTaR: Recipe {
    public static let card = RecipeCard(
        slug: "b-star", name: "B-STaR", family: "SelfTraining",
        paper: "B-STaR: Monitoring and Balancing Exploration and Exploitation in Self-Taught Reasoners (Zeng et al.)", arxiv: "2412.17256",
        summary: "self-training that tunes temperature and reward threshold in each generation, to keep exploring",
        needs: [.logprobs, .training, .snapshots], judges: [.critic])

    public static let departures = [
        "The process reward is a P(yes) probe on a copy of the first model, trained anew in each generation on Monte Carlo values of "
            + "steps (paper: one model with a head, trained once). It is off unless `criticProblems` is set: the reward is then the "
            + "verdict alone.",
        "Human reference solutions are not among the candidates.",
        "Responses with the same text count once before the cap, in the paper's code after it; problems of which nothing is kept count as "
            + "0.",
        "New problems are drawn in each generation, probe problems too; the paper's sets are fixed. The learning rate is constant.",
    ]

    public static let metrics = [
        MetricCard("tuning/temperature", "–", "the sampling temperature of this generation, as chosen or set"),
        MetricCard("tuning/threshold", "the reward's", "the reward that a response must exceed to be kept"),
        MetricCard("tuning/cap", "responses", "the most that are kept of a problem"),
        MetricCard(
            "tuning/balance", "0…1", "mean balance score of the kept responses; falls if correct ones become fewer or more alike",
            healthy: "rises or holds", remedy: "falls: correct responses get fewer or alike; wider `recipe.temperatures`"),
        MetricCard("tuning/probe_balance", "0…1", "the best mean balance score of a probed temperature; with configuration balanced only"),
    ]

    /// The way in which temperature and reward threshold are chosen.
    public enum Configuration: String, Sendable, Hashable, Codable, CaseIterable { case balanced, fixed, random }

    public struct Settings: FineTuningSettings {
        @Setting("balanced = temperature and threshold by the balance score (paper), fixed = as set, random = the control")
        public var configuration = Configuration.balanced
        @Setting(.problems, paper: "about 11,500, one fixed set") public var problems = 400
        @Setting("responses to each problem, of the probe too (paper: 64)", 1...CountLimits.samples) public var samplesPerProblem = 32
        @Setting("balanced: problems probed at each temperature (paper: about 1,000)", 1...CountLimits.items) public var probeProblems = 60
        @Setting("temperatures tried (paper: 0.5 to 1.2 in steps of 0.05)", each: 0.01...10)
        public var temperatures: [Float] = [0.5, 0.6, 0.7, 0.8, 0.9, 1, 1.1, 1.2]
        @Setting("fixed: sampling temperature (paper's baselines: 1)", 0.01...10) public var temperature: Float = 1
        @Setting("fixed: rewards must lie above it; correct is 1, process reward −0.2 to 0.2 (paper tries −1 to 1)", -2...2)
        public var threshold = 0.5
        @Setting("mean number of responses a problem that the cap must keep (paper: about 6)", 0.1...Double(CountLimits.samples))
        public var keptPerProblem = 4.0
        @Setting("most responses that a generation learns from, drawn at random; 0 = all that are kept (paper)", 0...CountLimits.items)
        public var lessons = 0
        @Setting("correct responses of a problem that are enough, n* (paper: 8)", 1...CountLimits.samples) public var correctPerProblem = 4
        @Setting(
            "problems whose steps train the process critic; 0 = the verdict is the reward (paper: a trained PRM)", 0...CountLimits.items)
        public var criticProblems = 0
        @Setting("episodes of each of those, and continuations of each step (Math-Shepherd: 8)", 1...CountLimits.samples)
        public var criticSamples = 4
        @Setting(.maximumTokens, paper: "768") public var maximumTokens = 0
        @Setting(.sequencesPerStep, paper: "128") public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "4e-6 falling to 2e-7 over all generations, 7 billion parameters")
        public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}

        public func validateTogether() throws(SettingsError) {
            try CountLimits.check(temperatures.count, key: "temperatures", from: 1, upTo: CountLimits.items)
            let unread = "configuration \(configuration.rawValue) does not read it"
            if configuration != .fixed { try refuseChanges(of: "temperature", "threshold", because: unread) }
            if configuration == .fixed { try refuseChanges(of: "temperatures", because: unread) }
            if configuration != .balanced { try refuseChanges(of: "probeProblems", because: unread) }
            if criticProblems == 0 { try refuseChanges(of: "criticSamples", because: "there is no critic with criticProblems 0") }
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if the threshold kept all responses, and no two were the same.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let probed = settings.configuration == .balanced ? settings.probeProblems : 0
        let all = settings.problems * settings.samplesPerProblem
        let candidates = all + probed * settings.temperatures.count * settings.samplesPerProblem
        return GenerationBudget(problems: settings.problems + probed, episodes: candidates)
            + .training(settings.lessons > 0 ? min(settings.lessons, all) : all, by: settings.plan)
            + .processCritic(
                problems: settings.criticProblems, samples: settings.criticSamples, asked: candidates, steps: steps, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let critic = try await workshop.processCritic(                                            // PRM
            problems: settings.criticProblems, samples: settings.criticSamples, maximumTokens: settings.maximumTokens,
            plan: settings.with { $0.warmUpSteps = 0 }.plan)
        let choice = try await configuration(in: workshop, critic: critic)                        // T*: argmax of mean bs over the probe
        let (groups_P, ranked_P) = try await ranked(                                              // y_1…y_n ~ π(·|x; T*), x ~ D
            try await workshop.problems(settings.problems), choice.temperature, by: critic, in: workshop)
        let tuner = ConfigurationTuner(thresholds: choice.thresholds, keptPerProblem: settings.keptPerProblem)
        let best = tuner.choice(for: ranked_P, value: balance)                                    // τ*: argmax of mean bs
        var kept = zip(groups_P, ranked_P).flatMap { group, ranked in
            ranked.kept(above: best.threshold, cap: best.cap).map { group[$0.member] }            // { y : reward > τ* }, at most cap
        }
        if settings.lessons > 0 { kept = kept.drawn(settings.lessons, key: workshop.seed("lessons")) }
        await workshop.record("tuning/temperature", Double(choice.temperature))
        await workshop.record("tuning/threshold", best.threshold)
        await workshop.record("tuning/cap", Double(best.cap))
        await workshop.record("tuning/balance", best.value)
        await workshop.recordSelection(kept)
        try await workshop.train(                                                                 // θ ← θ + η ∇ Σ log π(y|x), one pass
            on: kept.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The temperature of this generation, and the thresholds that its samples are to be tried with.
    private func configuration(
        in workshop: Workshop, critic: ProcessCritic?
    ) async throws -> (temperature: Float, thresholds: [Double]) {
        let tuner = ConfigurationTuner(keptPerProblem: settings.keptPerProblem)
        switch settings.configuration {
        case .fixed:
            return (settings.temperature, [settings.threshold])
        case .random:
            var generator = workshop.seed("configuration").generator
            let temperature = settings.temperatures[generator.index(below: settings.temperatures.count)]
            return (temperature, [tuner.thresholds[generator.index(below: tuner.thresholds.count)]])
        case .balanced:
            let problems = try await workshop.problems(settings.probeProblems)
            var probes: [[RankedResponses]] = []
            for temperature in settings.temperatures {
                probes.append(try await ranked(problems, temperature, by: critic, isMonitored: false, in: workshop).1)
            }
            guard let best = tuner.best(of: probes, value: balance) else { return (settings.temperature, tuner.thresholds) }
            await workshop.record("tuning/probe_balance", best.choice.value)
            return (settings.temperatures[best.probe], tuner.thresholds)
        }
    }

    private func balance(_ kept_P: [ArraySlice<ScoredResponse>]) -> Double {
        meanOverProblems(kept_P) { balanceScore(of: $0, target: settings.correctPerProblem) }
    }

    /// Responses, and the distinct ones ranked by reward: 1 if correct, plus a fifth of the lowest step's P(yes) scaled to −1…1.
    private func ranked(
        _ problems: [Problem], _ temperature: Float, by critic: ProcessCritic?, isMonitored: Bool = true, in workshop: Workshop
    ) async throws -> ([[Episode]], [RankedResponses]) {
        let groups_P = try await workshop.rollouts(
            on: problems, samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: temperature, maximumTokens: settings.maximumTokens))
        let ranked_P = try await workshop.ranked(groups_P, by: critic, isMonitored: isMonitored) { episode, lowest in
            (episode.verdict.isCorrect ? 1 : 0) + (2 * lowest - 1) / 5
        }
        return (groups_P, ranked_P)
    }
}

extension BSTaR: Studied {
    public static var study: any Study {
        let (fixedArms, distinct) = (["fixed 1.0", "fixed 0.7"], "exploration/distinct_correct")
        return ComparisonStudy(
            StudyCard(
                of: BSTaR.self,
                claim: [
                    .clause("In iterative self-training exploration fades.", by: "exploration fades"),
                    .clause(
                        "Choosing temperature and reward threshold anew in each generation by a balance score ends above any fixed "
                            + "configuration.",
                        by: "beats the best fixed temperature", "beats random choices"),
                    .clause("It keeps exploration going.", by: "keeps exploring", "keeps more right answers", "the temperature rises"),
                ],
                planned: [
                    "With fixed settings the number of distinct right answers falls.",
                    "B-STaR keeps more of them, ends 1 to 4 points above the best fixed arm, and raises its temperature over time.",
                ],
                departures: ["There are six generations instead of eight, and pass@8 stands for pass@32."],
                units: [distinct: .number(smallestEffect: 0.1), "tuning/temperature": .number(smallestEffect: 0.1)],
                quantity: .meanAt8,
                curves: [.heldOutMeanAt4, StudyQuantity("tuning/temperature", title: "temperature chosen", unit: .number)],
                notes: [
                    "Countdown, levels 1 and 2, where a problem has several right derivations; six generations.",
                    "The reward is the verdict and a fifth of a process critic's lowest P(yes). Every arm has the same critic, taught anew "
                        + "in each generation on continuations of 1,024 episodes; it tells right responses from wrong ones with an AUROC "
                        + "of about 0.65.",
                    "The probe's samples count: the fixed arms get as many more problems to learn from.",
                    "Greedy answers are the paper's measure, and reported. mean@8 at temperature 1 favours methods that sharpen, as low "
                        + "temperatures do.",
                ], draw: 2
            ).comparing("b-star", with: "fixed 1.0", "fixed 0.7"),
            on: .countdown.with { track in
                (track.generations, track.end.problems, track.curve.problems) = (6, 400, 120)
                track.atEnd = { $1["lessons"] = $1.series["selection/kept"]?.values.reduce(0, +) }
            },
            criteria: [
                .learns("b-star", on: "mean@8"),
                .exceeds("beats the best fixed temperature", "b-star", overBestOf: fixedArms, on: "mean@8", weight: .core),
                .exceeds("beats random choices", "b-star", over: "random", on: "mean@8", weight: .required),
                .holdsUp("keeps exploring", "b-star", against: "fixed 0.7", on: "pass@8", within: 0.01, weight: .required),
                .falls("exploration fades", "fixed 1.0", along: distinct, weight: .required),
                .exceeds("keeps more right answers", "b-star", overBestOf: fixedArms, on: distinct, weight: .required),
                .rises("the temperature rises", "b-star", along: "tuning/temperature", weight: .required),
                .matches("as many examples as 1.0", "b-star", "fixed 1.0", on: "lessons", within: 60, weight: .reported),
                .matches("as many examples as 0.7", "b-star", "fixed 0.7", on: "lessons", within: 60, weight: .reported),
                .exceeds("greedy answers beat temperature 1.0", "b-star", over: "fixed 1.0", on: "greedy", weight: .reported),
                .exceeds("greedy answers beat temperature 0.7", "b-star", over: "fixed 0.7", on: "greedy", weight: .reported),
            ]
        ) { track in
            let scale = track.scale
            let (problems, probed, temperatures) = (
                scale.pick(240, quick: 8), scale.pick(24, quick: 2), [0.5, 0.6, 0.7, 0.8, 0.9, 1, 1.1] as [Float]
            )
            let common = Settings().with {
                ($0.samplesPerProblem, $0.lessons) = (scale.pick(16, quick: 4), scale.pick(440, quick: 4))
                ($0.criticProblems, $0.criticSamples) = (scale.pick(256, quick: 4), scale.pick(4, quick: 2))
            }
            let balanced = common.with { ($0.problems, $0.probeProblems, $0.temperatures) = (problems, probed, temperatures) }
            // As many samples as with the probe; the cap lets as many responses pass in all, and each arm learns from as many of them.
            let fixed = common.with {
                ($0.configuration, $0.problems) = (.fixed, problems + probed * temperatures.count)
                $0.keptPerProblem = $0.keptPerProblem * Double(problems) / Double($0.problems)
            }
            let random = fixed.with { ($0.configuration, $0.temperatures) = (.random, temperatures) }
            return [
                track.base, try track.arm("fixed 1.0", "online RFT at temperature 1", BSTaR.self, fixed),
                try track.arm("fixed 0.7", "online RFT at temperature 0.7", BSTaR.self, fixed.with { $0.temperature = 0.7 }),
                try track.arm("random", "temperature and threshold at random", BSTaR.self, random),
                try track.arm("b-star", "temperature and threshold by the balance score", BSTaR.self, balanced),
            ]
        }
    }
}
