public import Autodidact

/// Self-Principled Critique Tuning: a judge writes its criteria, critiques the responses by them, and scores each.
///
/// The first generation is rejective fine-tuning, and each later one GRPO on a rule: +1 if the better response gets the strictly higher
/// score, else −1. The solver `summed-scores` is the paper's inference-time scaling.
public struct SPCT: Recipe {
    public static let card = RecipeCard(
        slug: "spct", name: "SPCT", family: "Critics", paper: "Inference-Time Scaling for Generalist Reward Modeling (Liu et al.)",
        arxiv: "2504.02495", summary: "train a judge that writes its criteria, a critique and a score for each of two responses",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The judge scores two responses from 0 to 100, or one with judging.question=score; the paper's scores any number from 1 to 10.",
        "A case that the model gets wrong even with the hint is taught by the verifier's message, which states no criteria; the paper "
            + "drops it. With --teacher all seed judgements are the teacher's.",
        "Fine-tuning keeps one right judgement of a case, and mixes in no general instruction data.",
        "There is no meta reward model that filters judgements before their scores are summed.",
        "The paper's batch of 512 (appendix C.1) is read as problems; it may count samples.",
    ]

    public static let weighsByRatio = true
    public static let teacherAssignment: String? = "seeds.source=teacher"

    public struct Settings: ReinforcementSettings, TaskFormSettings {
        public var seeds = JudgeSeedSettings()
        @Setting(.steps, paper: "900") public var steps = 30
        @Setting(.problemsPerStep, paper: "512") public var problemsPerStep = 16
        @Setting(.group, paper: "4") public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.klCoefficient, paper: "0.08, in place of a reward for the format") public var klCoefficient = 0.08
        @Setting(.constantLearningRate, paper: "4e-7 on 27 billion parameters") public var learningRate: Float = 5e-5

        public init() {}

        public var maximumTokens: Int { 0 }

        public static var run: RunSettings { RunSettings(generations: 3, safety: .withoutCollapseAlarms) }

        public static var form: TaskForm {
            let request =
                "State the criteria that matter for this task, with weights. Critique each response by them. "
                + "End with a line that has only a score from 0 to 100 for each response."
            return .judging(JudgeQuestion(.scores, reasonTokens: 160, request: request))
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.seeds.source == .teacher }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        if settings.seeds.fill(generation: number) { return seeds.budget() }
        return settings.budget + .reference(scoring: settings.klCoefficient == 0 ? 0 : settings.budget.episodes)
    }

    public func improve(in workshop: Workshop) async throws {
        if settings.seeds.fill(generation: workshop.generation) { return try await seeds.teach(in: workshop) }
        let objective = GroupRelative(klCoefficient: settings.klCoefficient)
        try await workshop.reinforce(settings, objective: objective, reference: settings.klCoefficient == 0 ? nil : .generationStart) {
            groups_P, _ in
            // Groups without variance stay, since their KL is all that keeps the format.
            TrainingExample.compared(groups_P, by: groups_P.map { $0.map { episode in episode.verdict.reward.map { 2 * $0 - 1 } } })
        }
    }

    private var seeds: JudgeSeeds { JudgeSeeds(settings: settings.seeds, dropsEasyCases: true, hints: true) }
}

extension SPCT: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(
                "run spct \(own) --judging --preferences pairs.jsonl", "train a judge on your preferences, or without them on your verifier"
            ),
            .init("export last --model my-judge", "write the judge with its question and its measured accuracy"),
            .init("eval \(own) --solver summed-scores --critic my-judge", "pick among answers by the sum of several judgements"),
        ])
    }
}

extension SPCT: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SPCT.self,
                claim: [
                    .clause(
                        "Rewards by a rule make a judge's samples right more often than rejective fine-tuning does.",
                        by: "rule rewards teach"),
                    .clause("Summing the scores of several judgements beats counting their votes.", by: "sums beat votes"),
                    .untested(
                        "Principles of its own and a meta reward model add to that.",
                        because: "a model of one million weights writes no principles, and no meta reward model is trained"),
                ],
                planned: ["Reinforcement beats rejective fine-tuning, accuracy rises with the number of samples, and sums beat votes."],
                departures: ["Only the mechanism votes; the gain of the greedy judgement, which is the paper's result, is reported."],
                units: ["accuracy": .share, "one sample": .share, "sums": .share, "votes": .share],
                quantity: StudyQuantity("accuracy", title: "right greedy judgements of the base's translations of sealed sentences"),
                curves: [],
                notes: [
                    "The study does not show a generalist judge, or the paper's gain: it tests the mechanism on pairs of translations, and "
                        + "a critique only names the wrong parts of each.",
                    "The judged translations are the base's own samples, so their errors are natural. A tie or an unreadable reply is "
                        + "wrong in 'accuracy' and 'one sample'; 'sums' and 'votes' rest on the same eight samples, and a tie counts half.",
                    "All arms begin with one prelude on a demonstrator's translations.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.028, isOtherDesign: true)
            ).comparing("spct", with: "imitation").addingSeeds(upTo: 16),
            tuning: .rate("imitation", among: [3e-5, 1e-4, 3e-4], by: "one sample"),
            criteria: [
                .learns("spct", on: "one sample"), .baselineLearns("imitation", on: "one sample"),
                .isPositive("can compare", "base", on: "sums", above: 0.5, weight: .presupposed),
                .exceeds("rule rewards teach", "spct", over: "imitation", on: "one sample", weight: .core),
                .exceedsWithin("sums beat votes", "spct", "sums", over: "votes", weight: .core),
                .exceeds("the greedy judge gains", "spct", over: "imitation", on: "accuracy", weight: .reported),
                .exceedsWithin("eight samples beat one", "spct", "sums", over: "accuracy", weight: .reported),
            ]
        ) { scale, learningRate in
            let cases = TranslationJudging.cases(asking: TranslationJudging.scores, scale)
            let settings = Settings().with {
                $0.seeds.cases = scale.pick(96, quick: 4)
                $0.seeds.epochs = 1
                $0.seeds.learningRate = learningRate
                $0.steps = scale.pick(24, quick: 1)
                $0.problemsPerStep = scale.pick(12, quick: 4)
                $0.learningRate = 1e-4
            }
            try settings.validate()
            let longer = settings.with { $0.seeds.cases += $0.steps * $0.problemsPerStep }
            let arms: [(String, String, Settings, Int)] = [
                ("base", "the model before its training", Settings(), 0),
                ("imitation", "rejective fine-tuning on as many cases", longer, 1),
                ("spct", "rejective fine-tuning, then GRPO", settings, 2),
            ]
            return arms.map { name, summary, settings, generations in
                cases.arm(
                    name, summary, budget: .own(because: "the trained arms draw equally many cases"),
                    settings: generations == 0
                        ? [:] : StudyArm.text(of: settings, in: Self.self, besides: ["generations": "\(generations)"]),
                    after: TranslationJudging.scoringPrelude
                ) { bench, task in
                    if generations > 0 { try await bench.train(SPCT(settings: settings), on: task, generations: generations) }
                    let sealed = task.cases(.sealed)
                    var measurements = figures(of: try await bench.sampledScores(of: sealed, count: samples), on: sealed)
                    measurements.set("accuracy", toMeanOf: sealed.scores(of: try await bench.readings(of: sealed)))
                    return measurements
                }
            }
        }
    }

    private static let samples = 8

    /// The shares of right single samples, of right sums of scores, and of right majorities.
    static func figures(of scores_CSR: [[[Double]]], on cases: [JudgingCase]) -> Measurements {
        // The lead of the better response in each judgement, in whole points so that ties are exact.
        let lead_CS = zip(cases, scores_CSR).map { asked, scores_SR in
            scores_SR.map { Int((100 * ($0[0] - $0[1])).rounded()) * (asked.truth[0] > asked.truth[1] ? 1 : -1) }
        }
        func share(_ total: ([Int]) -> Int) -> Double { lead_CS.map { Double(total($0).signum() + 1) / 2 }.mean }
        var measurements = Measurements()
        measurements["one sample"] = Double(lead_CS.joined().count { $0 > 0 }) / Double(samples * cases.count)
        (measurements["sums"], measurements["votes"]) = (share { $0.reduce(0, +) }, share { $0.reduce(0) { $0 + $1.signum() } })
        measurements.rest(onProblems: cases.count)
        return measurements
    }
}
