public import Autodidact
import Randomness
import TaskLibrary

/// Spontaneous self-correction: one response alternates solutions and verdicts, and ends at the model's own acceptance.
///
/// Pair-SFT teaches the form on right and wrong samples in equal parts. Reinforcement learning then rewards each message by itself: a
/// solution if it is right, and a verdict if it is true.
public struct SPOC: RestartingRecipe {
    public static let card = RecipeCard(
        slug: "spoc", name: "SPOC", family: "Reinforcement",
        paper: "Boosting LLM Reasoning via Spontaneous Self-Correction (Zhao et al.)", arxiv: "2506.06923",
        summary: "solve and verify in one response until its own verdict accepts; each message has its own reward",
        needs: [.training, .snapshots])

    public static let departures = [
        "A verdict is the end of the response or the mark [[restart]]; the paper's is a written verification.",
        "The token limit alone ends a response that accepts no solution; the paper also limits the turns.",
        "A message's baseline is the mean of the others with the same role and place (reconstructed).",
        "There is no KL penalty; the paper has one for each role, whose weights are not confirmed.",
        "The update is RLOO; the paper's RAFT variant and its second round of Pair-SFT are left out.",
    ]

    public static let metrics = [
        MetricCard(
            "verdicts/true", "share", "the model's verdicts on its own attempts that agree with the verifier", healthy: "above 0.5",
            remedy: "more `recipe.pairProblems`"),
        MetricCard(
            "verdicts/pairs", "sequences", "wrong attempts with a repair that Pair-SFT learned; at 0 no restart has been taught",
            healthy: "above 0", remedy: "more `recipe.pairProblems`"),
    ]

    public struct Settings: ReinforcementSettings {
        @Setting("problems of Pair-SFT, until a generation is kept; 0 = none", 0...CountLimits.items) public var pairProblems = 300
        @Setting("passes over the examples of Pair-SFT", 1...100) public var pairEpochs = 1
        @Setting("learning rate of Pair-SFT", 1e-9...1) public var pairLearningRate: Float = 2e-4
        @Setting("rollout batches in a generation (paper: 256); 0 = Pair-SFT alone", 0...CountLimits.repetitions) public var steps = 20
        @Setting(.problemsPerStep, paper: "a batch of 2,048") public var problemsPerStep = 16
        @Setting(.group, paper: "not confirmed") public var samplesPerProblem = 4
        @Setting(.temperature, paper: "not confirmed") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "6,144") public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "1e-6") public var learningRate: Float = 1e-4

        public init() {}

        public static var run: RunSettings { .restarting }

        public func validateTogether() throws(SettingsError) {
            if pairProblems == 0 {
                try CountLimits.check(steps, key: "steps", in: 1...CountLimits.repetitions, as: "pairProblems", is: 0)
                try refuseChanges(of: "pairEpochs", "pairLearningRate", because: "there is no Pair-SFT")
            }
            if steps == 0 {
                try refuseChanges(of: "problemsPerStep", "learningRate", because: "there is no reinforcement learning")
            }
        }

        fileprivate var pairPlan: TrainingPlan { .priming(epochs: pairEpochs, learningRate: pairLearningRate) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget {
        let pairs = GenerationBudget.rollouts(problems: settings.pairProblems, samples: settings.samplesPerProblem)
        return pairs + .training(pairs.episodes, by: settings.pairPlan) + settings.budget
    }

    public func improve(in workshop: Workshop) async throws {
        if settings.pairProblems > 0 && (workshop.startsFromBase || settings.steps == 0) {
            let groups_P = try await workshop.practise(
                problems: settings.pairProblems, samplesPerProblem: settings.samplesPerProblem,
                options: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens))
            try await workshop.train(
                on: try await pairs(from: groups_P, in: workshop), objective: SupervisedFineTuning(), plan: settings.pairPlan)
        }
        guard settings.steps > 0 else { return }
        try await workshop.reinforce(settings, objective: PolicyGradient(), reference: nil) { groups_P, _ in
            let responses_P = try await workshop.restarts(in: groups_P)
            for case let reward? in responses_P.joined().flatMap(Self.verdictRewards) { await workshop.record("verdicts/true", reward) }
            return responses_P.flatMap(Self.examples)
        }
    }

    /// The right branch (y⁺, accept) and the wrong branch (y⁻ masked, reject, y⁺, accept), weighted to equal sums.
    func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        var samples: [SpanSample] = []
        for drafts in try await workshop.restarts(in: groups_P).compactMap(RestartDrafts.init) {
            samples += try (drafts.confirmations(as: workshop.policy) + drafts.corrections(by: drafts.right, as: workshop.policy))
                .drawn(settings.samplesPerProblem, key: workshop.seed("pairs")(named: drafts.question.id))
        }
        let kept = await workshop.fitting(samples, maximumTokens: settings.maximumTokens)
        let branches = Dictionary(grouping: kept) { $0.spans[1].kind }.mapValues(\.count)
        await workshop.record("verdicts/pairs", Double(branches[.wrong] ?? 0))
        return kept.map { TrainingExample($0, weight: Float(kept.count) / Float(branches.count * branches[$0.spans[1].kind, default: 1])) }
    }

    /// The responses to one problem with an advantage for each message; those whose advantages are all 0 are left out.
    static func examples(from responses_G: [RestartedResponse]) -> [TrainingExample] {
        let solving_GA = perAttempt(responses_G.map { $0.verdicts.map(\.reward) }, leaveOneOut)
        let judging_GA = perAttempt(responses_G.map(verdictRewards), leaveOneOut)
        return zip(responses_G, zip(solving_GA, judging_GA)).compactMap { response, advantages in
            let (solving_A, judging_A) = advantages, turns = response.episode.turns
            guard (solving_A + judging_A).contains(where: { $0 != 0 }) else { return nil }
            let spans = response.attempts.enumerated().flatMap { place, attempt in
                [
                    Span(.own, Array(turns[1].tokens[attempt.solution]), advantage: Float(solving_A[place])),
                    Span(.verdict, Array(turns[1].tokens[attempt.ending]), advantage: Float(judging_A[place])),
                ]
            }
            return TrainingExample(SpanSample(question: response.episode.problem.question, spans: [Span(turns[0])] + spans))
        }
    }

    /// 1 for each true verdict and 0 for each false one; nil if the response was cut off before it.
    private static func verdictRewards(of response: RestartedResponse) -> [Double?] {
        zip(response.attempts, response.verdicts).map { $0.decision == .missing ? nil : ($0.decision == .accepted) == $1.isCorrect ? 1 : 0 }
    }
}

extension SPOC: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SPOC.self,
                claim: [
                    .clause(
                        "A response that solves and verifies until its own verdict accepts ends better than it began.", by: "corrects"),
                    .clause("It beats reinforcement learning of single solutions.", by: "beats one turn"),
                    .clause("Rewards by message add to Pair-SFT.", by: "rewards add to Pair-SFT"),
                ],
                planned: ["SPOC beats single-turn reinforcement at equal tokens; a verifier at chance gives no gain."],
                departures: ["Unbalanced Pair-SFT, a reward on the last answer alone, and turns by difficulty are not run."],
                units: RestartTask.units.merging(["taught right": .share]) { $1 },
                quantity: StudyQuantity("right", title: "right answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show written verifications or long training: the task is 'countdown', level 1, whose results "
                        + "can be checked against the question.",
                    RestartTask.note, "'taught right' is 'right' after Pair-SFT, before reinforcement learning.",
                    "'one turn' gets more batches in place of Pair-SFT; the tokens of both arms are in the record.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.066, isOtherDesign: true)
            ).comparing("spoc", with: "one turn").addingSeeds(upTo: 16),
            tuning: .rate("one turn", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .baselineLearns("one turn", on: "right"),
                .isPositive("judges better than chance", "spoc", on: "check", weight: .presupposed),
                .learns("spoc", on: "right"),
                .isPositive("corrects", "spoc", on: "gain", weight: .core),
                .exceeds("beats one turn", "spoc", over: "one turn", on: "right", weight: .core),
                .exceedsWithin("rewards add to Pair-SFT", "spoc", "right", over: "taught right", weight: .required),
                .isPositive("beats a vote at equal tokens", "spoc", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let task = RestartTask(base: CountdownFamily(), levels: [1], room: 100, measuredProblems: scale.pick(120, quick: 6))
            let spoc = Settings().with {
                $0.pairProblems = scale.pick(2000, quick: 8)
                $0.pairLearningRate = 5e-4
                ($0.steps, $0.problemsPerStep) = (scale.pick(8, quick: 1), scale.pick(16, quick: 4))
                $0.learningRate = learningRate
            }
            let single = Settings().with {
                $0.pairProblems = 0
                $0.steps = scale.pick(140, quick: 2)
                $0.problemsPerStep = spoc.problemsPerStep
                $0.learningRate = learningRate
            }
            return [
                task.baseArm(scale),
                try task.arm(
                    "one turn", "RLOO on single solutions", SPOC.self, single, scale, budget: .own(because: "it has no Pair-SFT")),
                try task.arm(
                    "spoc", "Pair-SFT, then a reward for each message", SPOC.self, spoc, scale, budget: .own(because: "it restarts")
                ) { bench, measure in
                    try await bench.train(SPOC(settings: spoc.with { $0.steps = 0 }), on: task, levels: task.levels, generations: 1)
                    let taught = try await measure()
                    try await bench.train(SPOC(settings: spoc.with { $0.pairProblems = 0 }), on: task, levels: task.levels, generations: 1)
                    var measurements = try await measure()
                    for name in ["right", "check"] { measurements["taught " + name] = taught[name] }
                    return measurements
                },
            ]
        }
    }
}
