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
        "By default the critic answers yes or no without an analysis, and learns the true labels of steps and of whole responses. With "
            + "critiques above 0 it writes a critique and is reinforced, as in the paper.",
        "The critic ranks whole responses; the paper guides a search by steps.",
        "Both players start from errors that a program plants; the paper's start from examples by larger models.",
        "A step is wrong if no continuation from it ends right and one from the original does. The paper compares rates of success; "
            + "its code (chen-judge/SPC) only trains and tests the critic on finished data, and does not give the thresholds.",
        "The newest players meet; the paper also pairs players of different rounds.",
        "The policy does not change, so the gate promotes nothing and the run keeps the newest critic.",
    ]

    public static let metrics = [
        MetricCard(
            "game/fooled", "share", "wrong steps of the opponent that the critic accepts before it learns them; falls", healthy: "falls"),
        MetricCard(
            "game/contested", "share", "steps with both right and wrong critiques; only these reinforce a critic that writes",
            healthy: "above 0", remedy: "more `recipe.critiques`"),
        MetricCard(
            "critic/step_accuracy", "share", "natural wrong steps and their repairs that the critic judges rightly; 0.5 is chance",
            healthy: "above 0.6; 0.5 is chance", remedy: "more `recipe.problems` or `recipe.epochs`"),
        MetricCard(
            "critic/clip_ratio/region_mean", "share of tokens", "tokens of a reinforced player whose ratio is clipped; healthy below 0.2",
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
        @Setting("rewarded critiques of each step, at least 2; 0 = the critic only says yes or no", 0...CountLimits.samples)
        public var critiques = 0
        @Setting("whether the rules of arithmetic and countdown judge steps there, in place of continuations (paper: false)")
        public var usesRules = false
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("weight of the cold start's examples in a reinforced loss (paper: 0.15)", 0...100) public var imitationWeight = 0.15
        @Setting(.epochs, paper: "3") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "64") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-6 on 7 billion parameters") public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps, paper: "10") public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 3) }

        public func validateTogether() throws(SettingsError) {
            if critiques == 1 { try refuseChanges(of: "critiques", because: "a single critique cannot be compared with another") }
            guard opponent == .program else { return }
            try refuseChanges(of: "moves", because: "there is no generator")
            if critiques == 0 { try refuseChanges(of: "imitationWeight", because: "there is no generator") }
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
            .rollouts(problems: count, samples: settings.samplesPerProblem) + .critic(2 * count, by: plan)
            + StepFaults.budget(confirming: count + moves, continuations: settings.continuations)
            + StepFaults.budget(locating: count, steps: steps, by: .continuations, continuations: settings.continuations)
        if settings.critiques == 0 {
            budget = budget + .critic(4 * count, by: plan) + .probes(moves + count * (settings.samplesPerProblem + 3))
        } else {
            let written: Int = 2 * count * settings.critiques
            budget = budget + .critic(written + 2 * count, by: plan) + GenerationBudget(continuations: written + moves + 3 * count)
        }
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
        let question = question(in: workshop)
        func coldStart() async throws -> [TrainingExample] {
            try examples(on: try await source.confirmed(Self.changes(planted, in: workshop)), in: workshop)
        }
        // A reinforced critic rehearses its cold start in every round.
        let rehearsed: [TrainingExample]? = writes ? try await coldStart() : nil
        let critic = try await player(Companion.criticRole, in: workshop) {                       // C₀
            if let rehearsed { rehearsed } else { try await coldStart() }
        }
        let faults = settings.opponent == .generator
            ? try await play(edits, against: critic, startingFrom: planted, source: source)       // s′ ~ S(·|q, p, s)
            : try await judged(try await source.confirmed(Self.changes(edits, in: workshop)), by: critic, in: workshop).map(\.fault)
        if let rehearsed {
            let critiques_NG = try await rewardedCritiques(of: faults, by: critic, in: workshop)  // ±1 by the verdict
            try await reinforce(critic, on: critiques_NG, rehearsing: rehearsed, in: workshop)
        } else {
            let responses = CriticExamples.contrasts(in: taught_P, perProblem: 1, key: workshop.seed("responses"))
            try await workshop.train(                                                             // s′ ↦ no, s ↦ yes
                critic, on: try examples(on: faults, in: workshop) + CriticExamples(for: critic).outcomes(of: responses),
                objective: SupervisedFineTuning(), plan: settings.plan)
        }
        let natural = Self.contrasts(of: try await source.located(in: tested_P, perProblem: 1))
        let said_N = try await natural.mapTogether { try await acceptance(of: $0, by: critic, in: workshop) }
        if let accuracy = Self.balancedAccuracy(of: said_N) { await workshop.record("critic/step_accuracy", accuracy) }
        if !writes { try await workshop.recordCritic(critic, on: tested_P) }
        let accuracy = try await accuracy(of: critic, on: tested_P, in: workshop)
        try await workshop.keep(critic, as: Companion.criticRole, asking: question, accuracy: accuracy)
    }

    /// A solution up to the step that is judged, or a whole response.
    private typealias Shown = (text: String, problem: Problem)

    /// A player's reply with its reward, which is nil if the outcome is unknown.
    private typealias Move = (question: Question, prompt: [TokenID], reply: Completion, reward: Float?)

    private var writes: Bool { settings.critiques > 0 }

    private func question(in workshop: Workshop) -> JudgeQuestion {
        guard writes else { return JudgeQuestion(.verdict) }
        return LineCritique.question(tokens: workshop.sampling(temperature: 1).maximumTokens + LineCritique.extraTokens)
    }

    /// The critic's P(yes); nil if the text is too long for it.
    ///
    /// A greedy critique gives 0 or 1. One without a verdict has found no error, and so accepts.
    private func acceptance(of shown: [Shown], by critic: Critic, in workshop: Workshop) async throws -> [Double?] {
        guard writes else { return try await workshop.probability(of: shown.map(Self.probe), by: critic) }
        let critiques_NG = try await workshop.critiques(of: shown, asking: question(in: workshop), by: critic)
        return critiques_NG.map { $0.first.map { $0.reading?.scores[0] ?? 1 } }
    }

    /// Sampled critiques of each wrong step and of its original; the right verdict earns 1, and any other ending −1.
    private func rewardedCritiques(of faults: [StepFault], by critic: Critic, in workshop: Workshop) async throws -> [[Move]] {
        let shown_N: [Shown] = Self.contrasts(of: faults).flatMap(\.self)
        let critiques_NG = try await workshop.critiques(
            of: shown_N, asking: question(in: workshop), by: critic, count: settings.critiques, temperature: 1)
        var moves_NG: [[Move]] = []
        for (index, critiques_G) in critiques_NG.enumerated() where !critiques_G.isEmpty {
            let truth: Double = index.isMultiple(of: 2) ? 1 : 0
            let moves_G: [Move] = critiques_G.map {
                (shown_N[index].problem.question, $0.prompt, $0.reply, $0.reading?.scores[0] == truth ? 1 : -1)
            }
            await workshop.record("game/contested", Set(moves_G.map(\.reward)).count > 1 ? 1 : 0)
            moves_NG.append(moves_G)
        }
        return moves_NG
    }

    /// Trains a player on groups of its moves, and on up to half as many examples of its cold start.
    private func reinforce(_ player: Critic, on moves_NG: [[Move]], rehearsing shown: [TrainingExample], in workshop: Workshop) async throws
    {
        // A group whose moves all fare alike says nothing about any of them.
        let games: [TrainingExample] = moves_NG.filter { Set($0.compactMap(\.reward)).count > 1 }.joined().compactMap { move in
            guard let reward = move.reward else { return nil }
            let reply = Span(.own, move.reply.tokens, behavior: move.reply.logprobs, advantage: reward)
            var example = TrainingExample(SpanSample(question: move.question, spans: [Span(.context, move.prompt), reply]))
            example.sequence.spans = example.sequence.targets.map { _ in 0 }
            return example
        }
        let objective = WeightedSum([
            .init(1, ClippedSpans()) { $0.behavior != nil }, .init(settings.imitationWeight, SupervisedFineTuning()) { $0.behavior == nil },
        ])
        try await workshop.train(player, on: games + shown.prefix(games.count / 2), objective: objective, plan: settings.plan)
    }

    /// Whether a problem only tests the critic; it is the same in every generation, because a file's problems recur.
    static func isWithheld(_ problem: Problem) -> Bool { SeedTree(root: 0)("withheld")(named: problem.id).key.isMultiple(of: 5) }

    /// For each fault with a repair, the solution up to the right step, and up to the wrong one.
    private static func contrasts(of faults: [StepFault]) -> [[Shown]] {
        faults.filter { !$0.repair.isEmpty }.map { [shown($0.repaired, upTo: $0.place), shown($0.solution, upTo: $0.place)] }
    }

    /// The share of right verdicts on those contrasts of which the critic has judged both sides; nil without any.
    private static func balancedAccuracy(of said_N: [[Double?]]) -> Double? {
        let said: [Double] = said_N.map { $0.compactMap(\.self) }.filter { $0.count == 2 }.flatMap(\.self)
        let right: Int = said.enumerated().count { ($1 >= 0.5) == $0.isMultiple(of: 2) }
        return said.isEmpty ? nil : Double(right) / Double(said.count)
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
        let rewarded_NG: [[Move]] = zip(edits, moves_N).map { edit, moves in
            moves.map { move -> Move in
                let reward: Float? =
                    if let change = move.change { Self.reward(isWrong: isWrong[change] ?? nil, accepted: accepted[change]) } else { -1 }
                return (edit.solution.problem.question, move.prompt, move.completion, reward)
            }
        }
        try await reinforce(generator, on: rewarded_NG, rehearsing: shown, in: workshop)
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
        let said = try await acceptance(of: responses.map { ($0.canonicalResponse, $0.problem) }, by: critic, in: workshop)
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
        let said = try await acceptance(of: faults.map { Self.shown($0.solution, upTo: $0.place) }, by: critic, in: workshop)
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

    private static func shown(_ solution: SteppedSolution, upTo place: Int) -> Shown { (solution.prefix(place + 1).text, solution.problem) }

    /// The question of `ProcessCritic`: whether a solution is right so far.
    private static func probe(_ shown: Shown) -> LabelProbe { .isCorrect(shown.text, to: shown.problem.question) }

    /// The critic's right replies about each wrong step and its original.
    private func examples(on faults: [StepFault], in workshop: Workshop) throws -> [TrainingExample] {
        let judge = ModelJudge(workshop.policy, asking: question(in: workshop))
        return try faults.flatMap { fault in
            try [fault.repaired, fault.solution].enumerated().map { label, solution in
                if writes {
                    return try LineCritique.example(about: solution.prefix(fault.place + 1), fault: label == 0 ? nil : fault, for: judge)
                }
                let probe = Self.probe(Self.shown(solution, upTo: fault.place))
                return try probe.trainingExample(label, about: fault.problem.question, for: workshop.policy)
            }
        }
    }
}

extension SPC: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.workedSolutions.options) --model DIR"
        return OwnUse(
            [
                .init("run spc \(own) --set recipe.critiques=4", "train a step critic on your rows; the model itself does not change"),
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
                departures: ["There is one round after the cold start."],
                units: ["accuracy": .share, "untrained accuracy": .share],
                quantity: StudyQuantity("accuracy", title: "balanced accuracy on natural wrong steps of sealed problems"), curves: [],
                notes: [
                    "The study does not show learning without step labels: to save time, the task's rules judge the moves in place of "
                        + "continuations. Both critics write a check of each line, as sapling was trained to, and are reinforced.",
                    "Arithmetic, level 1. The critics judge the first wrong step of the base model's responses to 200 sealed problems, "
                        + "and the right step in its place. A critique without a verdict counts as an approval.",
                    "Both critics end near the ceiling, which leaves little room for a difference. The check 'learns' does not tell the "
                        + "gain of reinforcement from that of the cold start.",
                ], seeds: 3, draw: 2, pilot: StudyPilot(.notReproduced, shows: 0.022, isOtherDesign: true)
            ).comparing("spc", with: "random errors", orTheir: ["untrained accuracy"]).addingSeeds(upTo: 6),
            tuning: .rate("random errors", among: [5e-5, 1e-4, 2e-4]),
            criteria: [
                .isPositive("can judge a step", "random errors", on: "accuracy", above: 0.5, weight: .presupposed),
                .exceedsWithin("the baseline learns", "random errors", "accuracy", over: "untrained accuracy", weight: .presupposed),
                .exceeds("beats random errors", "spc", over: "random errors", on: "accuracy", weight: .core),
                .exceedsWithin("learns", "spc", "accuracy", over: "untrained accuracy", weight: .required),
            ]
        ) { scale, learningRate in
            let own = Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.usesRules) = (scale.pick(700, quick: 12), 2, true)
                $0.epochs = 1
                $0.learningRate = learningRate
                $0.critiques = 4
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
                guard let critic = try await workshop.companion(Companion.criticRole) else { return [:] }
                var figures: [String: Double] = [:]
                for (name, model) in [("accuracy", critic as any Policy), ("untrained accuracy", workshop.policy)] {
                    let judge = ModelJudge(model, asking: SPC(settings: settings).question(in: workshop))
                    let said_N = try await contrasts(of: natural).mapTogether { (shown: [Shown]) -> [Double?] in
                        let outcomes = try await judge.answers(about: shown.map { ModelJudge.Subject([$0.text], to: $0.problem.question) })
                        bench.count(evaluated: outcomes.reduce(0) { $0 + $1.tokens })
                        return outcomes.map { $0.answer.reading?.scores[0] ?? 1 }
                    }
                    figures[name] = balancedAccuracy(of: said_N)
                }
                return figures
            }
            var measurements = Measurements()
            try await bench.train(recipe, on: task, levels: [1], generations: 1) { measurements.append($0.metrics, step: $0.number) }
            for name in ["accuracy", "untrained accuracy", "game/fooled", "game/contested", "edits/valid"] {
                measurements.addMean(of: name)
            }
            measurements.rest(onProblems: natural.count)
            return measurements
        }
    }
}
