public import Autodidact
import Randomness
import TaskLibrary

/// Self-Play Critic: a step critic that learns from a game against a generator of sneaky errors, without labels of steps.
///
/// The generator rewrites a right step, and wins if the step proves wrong and the critic accepts it. Both players are copies of the base
/// and companions of the run; the policy only supplies solutions and continuations, and does not change. A generation is one round.
public struct SPC: Recipe {
    public static let card = RecipeCard(
        slug: "spc", name: "SPC", family: "Critics",
        paper: "SPC: Evolving Self-Play Critic via Adversarial Games for LLM Reasoning (Chen et al.)", arxiv: "2504.19162",
        summary: "train a step critic in a game against a generator of sneaky errors", needs: [.logprobs, .training, .snapshots],
        judges: [.critic])

    public static let departures = [
        "The critic answers yes or no without an analysis, and learns the true label; the paper's writes a critique and is reinforced.",
        "The critic also learns the verdicts on whole responses, so that it can rank them; the paper guides a search by steps.",
        "Both players start from errors that a program plants; the paper's start from examples by larger models.",
        "A step is wrong if no continuation from it ends right and one from the original does; the paper's thresholds are not confirmed.",
        "The newest players meet; the paper also pairs players of different rounds.",
        "The policy does not change, so the gate promotes nothing and the run keeps the newest critic.",
    ]

    public static let metrics = [
        MetricCard(
            "game/fooled", "share", "wrong steps of the opponent that the critic accepts before it learns them; falls", healthy: "falls"),
        MetricCard(
            "critic/step_accuracy", "share", "natural wrong steps and their repairs that the critic judges rightly; 0.5 is chance",
            healthy: "above 0.6; 0.5 is chance", remedy: "more `recipe.problems` or `recipe.epochs`"),
        MetricCard(
            "critic/clip_ratio/region_mean", "share of tokens", "tokens of the generator whose ratio is clipped; healthy below 0.2",
            healthy: "below 0.2", remedy: "a lower `recipe.learningRate`"),
    ]

    /// The role of the sneaky generator among the run's companions.
    public static let generatorRole = "generator"

    /// The author of the wrong steps after the cold start.
    public enum Opponent: String, Sendable, Hashable, Codable, CaseIterable {
        /// The sneaky generator.
        case generator
        /// A program that plants random errors.
        case program
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("problems drawn in a generation; one in five only tests the critic", 1...CountLimits.items) public var problems = 400
        @Setting(.group) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("who writes the wrong steps: generator (paper) or program") public var opponent = Opponent.generator
        @Setting("the generator's tries at each step", 2...CountLimits.samples) public var moves = 4
        @Setting("whether the rules of arithmetic and countdown judge steps there, in place of continuations (paper: false)")
        public var usesRules = false
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("weight of the cold start's examples in the generator's loss (paper: 0.15)", 0...100) public var imitationWeight = 0.15
        @Setting(.epochs, paper: "3") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "64") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-6 on 7 billion parameters") public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps, paper: "10") public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 3) }

        public func validateTogether() throws(SettingsError) {
            if opponent == .program { try refuseChanges(of: "moves", "imitationWeight", because: "there is no generator") }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every problem were both learned and tested, and each generation had a cold start.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let (count, plan, plays) = (settings.problems, settings.plan, settings.opponent == .generator)
        let moves = plays ? count * settings.moves : count
        var budget =
            .rollouts(problems: count, samples: settings.samplesPerProblem) + .critic(2 * count, by: plan) + .critic(4 * count, by: plan)
            + StepFaults.budget(confirming: count + moves, continuations: settings.continuations)
            + StepFaults.budget(locating: count, steps: steps, by: .continuations, continuations: settings.continuations)
            + .probes(moves + count * (settings.samplesPerProblem + 3))
        if plays { budget = budget + GenerationBudget(continuations: moves) + .critic(count, by: plan) + .critic(count + moves, by: plan) }
        budget.critics = plays ? 2 : 1
        return budget
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let groups_P = try await workshop.practise(settings)
        let (taught_P, tested_P) = (groups_P.filter { !Self.isWithheld($0[0].problem) }, groups_P.filter { Self.isWithheld($0[0].problem) })
        let locator: FaultLocator = settings.usesRules ? .auto : .continuations
        let source = StepFaults(workshop: workshop, locator: locator, continuations: settings.continuations)
        let right_N = await source.rightSolutions(in: taught_P)
        let (edits, planted) = (Self.edits(of: right_N, key: workshop.seed("game")), Self.edits(of: right_N, key: workshop.seed("start")))
        let critic = try await player(Companion.criticRole, in: workshop) {                       // C₀
            try Self.examples(on: try await source.confirmed(Self.changes(planted, in: workshop)), for: workshop.policy)
        }
        let faults = settings.opponent == .generator
            ? try await play(edits, against: critic, startingFrom: planted, source: source)       // s′ ~ S(·|q, p, s)
            : try await judged(try await source.confirmed(Self.changes(edits, in: workshop)), by: critic, in: workshop).map(\.fault)
        let responses = CriticExamples.contrasts(in: taught_P, perProblem: 1, key: workshop.seed("responses"))
        try await workshop.train(                                                                 // s′ ↦ no, s ↦ yes
            critic, on: try Self.examples(on: faults, for: critic) + CriticExamples(for: critic).outcomes(of: responses),
            objective: SupervisedFineTuning(), plan: settings.plan)
        let natural = try await source.located(in: tested_P, perProblem: 1)
        if let accuracy = try await Self.reading(of: critic, on: natural, by: workshop)?.accuracy {
            await workshop.record("critic/step_accuracy", accuracy)
        }
        try await workshop.recordCritic(critic, on: tested_P)
        let accuracy = try await accuracy(of: critic, on: tested_P, in: workshop)
        try await workshop.keep(critic, as: Companion.criticRole, asking: JudgeQuestion(.verdict), accuracy: accuracy)
    }

    /// Whether a problem only tests the critic; it is the same in every generation, because a file's problems recur.
    static func isWithheld(_ problem: Problem) -> Bool { SeedTree(root: 0)("withheld")(named: problem.id).key.isMultiple(of: 5) }

    /// The balanced accuracy and the AUROC of a critic on wrong steps and their repairs; nil if it reads no such pair.
    static func reading(of critic: any Policy, on faults: [StepFault], by source: some LogprobSource) async throws -> (
        accuracy: Double, auroc: Double
    )? {
        let probes_N = faults.filter { !$0.repair.isEmpty }.map { [probe($0.repaired, at: $0.place), probe($0.solution, at: $0.place)] }
        let said = try await probes_N.mapTogether { try await source.probability(of: $0, by: critic) }
            .map { $0.compactMap(\.self) }.filter { $0.count == 2 }.flatMap(\.self)
        let truths = said.indices.map { $0.isMultiple(of: 2) }
        return areaUnderROC(said, truths: truths).map { (zip(said, truths).map { ($0 >= 0.5) == $1 ? 1 : 0 }.mean, $0) }
    }

    /// The generator's reward for each move: 1 for a wrong step that the critic accepts, else −1; nil if the outcome is unknown.
    static func reward(isWrong: Bool?, accepted: Double?) -> Float? { isWrong == false ? -1 : accepted.map { $0 >= 0.5 ? 1 : -1 } }

    /// Plays a round and reinforces the generator; the result is the most convincing wrong step for each edit that has one.
    private func play(_ edits: [StepEdit], against critic: Critic, startingFrom planted: [StepEdit], source: StepFaults) async throws
        -> [StepFault]
    {
        let workshop = source.workshop
        let shown = try planted.compactMap { try $0.demonstration(key: workshop.seed("shown")(named: $0.solution.problem.id), for: critic) }
        let generator = try await player(Self.generatorRole, in: workshop) { shown }
        let moves_N = try await source.replies(to: edits, by: generator, samples: settings.moves)
        let changes = moves_N.joined().compactMap(\.change).uniqued()
        let isWrong = Dictionary(uniqueKeysWithValues: zip(changes, try await source.areWrong(changes)))
        let wrong = try await judged(changes.filter { isWrong[$0] == true }, by: critic, in: workshop)
        let accepted = Dictionary(uniqueKeysWithValues: wrong.map { ($0.fault, $0.accepted) })
        let games = zip(edits, moves_N).flatMap { edit, moves -> [TrainingExample] in
            let rewards = moves.map { move in move.change.map { Self.reward(isWrong: isWrong[$0] ?? nil, accepted: accepted[$0]) } ?? -1 }
            // A step on which all moves fare alike says nothing about any of them.
            guard Set(rewards.compactMap(\.self)).count > 1 else { return [] }
            return zip(moves, rewards).compactMap { move, reward in
                guard let reward else { return nil }
                let reply = Span(.own, move.completion.tokens, behavior: move.completion.logprobs, advantage: reward)
                var example = TrainingExample(
                    SpanSample(question: edit.solution.problem.question, spans: [Span(.context, move.prompt), reply]))
                example.sequence.spans = example.sequence.targets.map { _ in 0 }
                return example
            }
        }
        let objective = WeightedSum([
            .init(1, ClippedSpans()) { $0.behavior != nil }, .init(settings.imitationWeight, SupervisedFineTuning()) { $0.behavior == nil },
        ])
        try await workshop.train(generator, on: games + shown.prefix(games.count / 2), objective: objective, plan: settings.plan)
        try await workshop.keep(generator, as: Self.generatorRole)
        return moves_N.compactMap { moves in
            moves.compactMap { move in move.change.flatMap { change in accepted[change].map { (change, $0) } } }.max { $0.1 < $1.1 }?.0
        }
    }

    /// The critic's accuracy on one whole response to each problem that has right and wrong ones, either kind in turn; nil without any.
    private func accuracy(of critic: Critic, on groups_P: [[Episode]], in workshop: Workshop) async throws -> JudgeAccuracy? {
        let responses = groups_P.uniqued { $0[0].problem.id }
            .map { CriticExamples.contrasts(in: [$0], perProblem: 1, key: workshop.seed("tested")) }.filter { !$0.isEmpty }
            .enumerated().map { $1[$0 % 2] }
        let said = try await workshop.probability(
            of: responses.map { .isCorrect($0.canonicalResponse, to: $0.problem.question) }, by: critic)
        let areRight = zip(responses, said).compactMap { response, yes in yes.map { ($0 >= 0.5) == response.verdict.isCorrect } }
        guard !areRight.isEmpty else { return nil }
        return JudgeAccuracy(
            right: areRight.count { $0 }, of: areRight.count, task: workshop.task.slug,
            problems: "training problems that it did not learn from", responses: "samples of the policy", hasNaturalErrors: true)
    }

    /// The player that the run has kept in a role, or else a copy of the base after its cold start.
    private func player(_ role: String, in workshop: Workshop, coldStart: () async throws -> [TrainingExample]) async throws -> Critic {
        if let kept = try await workshop.companion(role) { return kept }
        let player = try await workshop.copy(of: .base)
        try await workshop.train(player, on: try await coldStart(), objective: SupervisedFineTuning(), plan: settings.plan)
        return player
    }

    /// The wrong steps that the critic can read, each with its P(yes).
    private func judged(_ faults: [StepFault], by critic: Critic, in workshop: Workshop) async throws -> [(
        fault: StepFault, accepted: Double
    )] {
        let said = try await workshop.probability(of: faults.map { Self.probe($0.solution, at: $0.place) }, by: critic)
        let read = zip(faults, said).compactMap { fault, yes in yes.map { (fault: fault, accepted: $0) } }
        for (_, accepted) in read { await workshop.record("game/fooled", accepted >= 0.5 ? 1 : 0) }
        return read
    }

    private static func edits(of solutions: [SteppedSolution], key: SeedTree) -> [StepEdit] {
        solutions.compactMap { StepEdit(in: $0, kinds: [], key: key(named: $0.problem.id)) }
    }

    private static func changes(_ edits: [StepEdit], in workshop: Workshop) -> [StepFault] {
        edits.compactMap { $0.planted(key: workshop.seed("planted", $0.place)(named: $0.solution.problem.id)) }
    }

    /// The question of `ProcessCritic`: whether a solution is right up to a step.
    private static func probe(_ solution: SteppedSolution, at place: Int) -> LabelProbe {
        .isCorrect(solution.prefix(place + 1).text, to: solution.problem.question)
    }

    private static func examples(on faults: [StepFault], for policy: any Policy) throws -> [TrainingExample] {
        try faults.flatMap { fault in
            try [fault.repaired, fault.solution].enumerated().map {
                try probe($1, at: fault.place).trainingExample($0, about: fault.problem.question, for: policy)
            }
        }
    }
}

extension SPC: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.workedSolutions.options) --model DIR"
        return OwnUse(
            [
                .init("run spc \(own)", "train a step critic on your rows; the model itself does not change"),
                .init("eval \(own) --solver rerank --critic last", "pick the best of several answers by that critic"),
                .init("export last --role critic --model my-critic", "write the critic as a model"),
            ], on: .workedSolutions)
    }
}

extension SPC: Studied {
    public static var study: any Study {
        var study = ComparisonStudy(
            StudyCard(
                of: SPC.self,
                claim: [
                    .clause(
                        "A critic that plays against a learning generator finds more natural errors than one that learns random ones.",
                        by: "beats random errors"),
                    .untested("A search that it guides solves more problems.", because: "no search is run"),
                ],
                planned: [
                    "Balanced accuracy on the policy's own wrong steps rises by 3 to 8 points over two rounds, beyond random errors."
                ],
                departures: ["There is one round after the cold start, and the critic is not measured before it."],
                units: ["accuracy": .share],
                quantity: StudyQuantity("accuracy", title: "balanced accuracy on natural wrong steps of sealed problems"), curves: [],
                notes: [
                    "The study does not show learning without step labels: to save time, the task's rules judge the moves in place of "
                        + "continuations. Both critics also learn the verdicts on whole responses, which have natural errors.",
                    "Arithmetic, level 1. The critics judge the first wrong step of the base model's responses to 200 sealed problems, "
                        + "and the right step in its place.",
                ], seeds: 3),
            criteria: [
                .isPositive("can judge a step", "random errors", on: "accuracy", above: 0.5, weight: .presupposed),
                .exceeds("beats random errors", "spc", over: "random errors", on: "accuracy", weight: .core),
                .exceeds("ranks better", "spc", over: "random errors", on: "auroc", weight: .reported),
            ]
        ) { scale in
            let own = Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.usesRules) = (scale.pick(700, quick: 12), 2, true)
                ($0.epochs, $0.learningRate) = (1, 5e-4)
            }
            return [
                try arm("random errors", "learns a program's errors", own.with { $0.opponent = .program }, scale),
                try arm("spc", "learns those of its opponent", own.with { $0.moves = 3 }, scale),
            ]
        }
        study.baseModel = "sapling"
        return study
    }

    private static func arm(_ name: String, _ summary: String, _ settings: Settings, _ scale: StudyScale) throws -> StudyArm {
        try settings.validate()
        let (task, count) = (ArithmeticFamily(), scale.pick(200, quick: 16))
        let course = ["task": task.card.slug, "levels": "1", "measured": "\(count)"]
        return StudyArm(
            name, summary, budget: .own(because: "a program's errors cost no samples"),
            settings: StudyArm.text(of: settings, in: Self.self, besides: course)
        ) { bench in
            let natural = try await bench.naturalFaults(on: try bench.problems(count, of: task, levels: [1]), samples: 8)
            let recipe = MeasuredRecipe<SPC>(settings: settings) { workshop in
                guard let critic = try await workshop.companion(Companion.criticRole),
                    let reading = try await reading(of: critic, on: natural, by: bench)
                else { return [:] }
                return ["accuracy": reading.accuracy, "auroc": reading.auroc]
            }
            var measurements = Measurements()
            try await bench.train(recipe, on: task, levels: [1], generations: 1) { measurements.append($0.metrics, step: $0.number) }
            for name in ["accuracy", "auroc", "game/fooled", "edits/valid"] { measurements.addMean(of: name) }
            measurements.rest(onProblems: natural.count)
            return measurements
        }
    }
}
