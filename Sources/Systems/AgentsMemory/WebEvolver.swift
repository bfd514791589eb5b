public import Autodidact
import Randomness
import TaskLibrary

/// WebEvolver: self-training of an agent that also practises in a learned model of its environment.
///
/// A second model learns to predict observations and outcomes from the agent's episodes. On problems without a real success the agent
/// plays against that model, and is fine-tuned on its real and its imagined successes. The world model is the run's companion `world`.
/// With `lookAhead`, the agent first retries those problems in the environment, and chooses each action by a `LookAhead`.
public struct WebEvolver: Recipe {
    public static let card = RecipeCard(
        slug: "webevolver", name: "WebEvolver", family: "AgentsMemory",
        paper: "WebEvolver: Enhancing Web Agent Self-Improvement with Coevolving World Model (Fang et al.)", arxiv: "2504.21024",
        summary: "learn a model of the environment, and fine-tune on real successes and on those imagined in it; keeps the world model",
        needs: [.training, .snapshots], interaction: .environment, judges: [.critic])

    /// The role of the world model among the run's companions.
    public static let worldRole = "world"

    public static let departures = [
        "The environment decides which real episodes succeeded, and the world model which imagined ones did (the paper asks the base "
            + "model for both).",
        "The world model learns from failures too, reads the whole episode, and writes no rationale.",
        "An imagined episode begins with the real first observation, and the world model is never told to show the goal.",
        "Both models continue on each generation's examples (the paper trains the base on all that it has collected).",
        "The look-ahead (`lookAhead`, off by default) retries unsolved training problems, and its successes are learned. Evaluation "
            + "and serving do not look ahead (the paper looks ahead only at the time of use).",
        "A candidate action scores its predicted outcome, or else the policy's mean rating of the simulated steps (the paper asks GPT-4o).",
        "Candidates are independent samples, from the first step on (the authors ask for different actions, and skip the first steps).",
    ]

    public static let metrics = [
        MetricCard(
            "world/exact", "share of replies", "exact predictions in the first four steps of episodes that it has not learned",
            healthy: "near 1", remedy: "more `recipe.problems`"),
        MetricCard("imagined/kept", "episodes", "imagined successes that are learned, at most one for each problem without a real one"),
        MetricCard(
            "imagined/true", "share of the checked", "those whose actions also succeed in the environment; if low, they mislead",
            healthy: "near 1", remedy: "`recipe.imagined=0`"),
        MetricCard(
            "lookahead/scored", "share of simulated actions", "those with a predicted outcome or a rated step; the others score 0",
            healthy: "near 1", remedy: "more `recipe.problems` or `recipe.worldEpochs`"),
        MetricCard(
            "lookahead/changed", "share of steps", "steps at which the look-ahead chose another action than the first sample",
            healthy: "above 0", remedy: "more `recipe.candidates`, or a higher `recipe.temperature`"),
        MetricCard("lookahead/solved", "share of retries", "real successes with look-ahead on problems that had none without it"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "1,516") public var problems = 300
        @Setting(.samplesPerProblem, paper: "1") public var samplesPerProblem = 1
        @Setting(.temperature, paper: "0.7 in imagined episodes") public var temperature: Float = 1
        @Setting("imagined episodes of each problem without a real success; 0 = none", 0...CountLimits.samples)
        public var imagined = 4
        @Setting("steps simulated for each candidate action in a retry of an unsolved problem; 0 = no retry (paper: 2)", 0...100)
        public var lookAhead = 0
        @Setting("actions sampled at each step of a look-ahead (paper: 3)", 2...CountLimits.samples) public var candidates = 3
        @Setting("sampling temperature of the world model; 0 = greedy (paper: 0.7)", 0...10) public var worldTemperature: Float = 0
        @Setting("passes of the world model over a generation's episodes", 1...100) public var worldEpochs = 2
        @Setting("learning rate of the world model", 1e-9...1) public var worldLearningRate: Float = 1e-3
        @Setting("imagined successes that are replayed in a repeatable environment, for imagined/true alone", 0...CountLimits.items)
        public var checked = 32
        @Setting(.epochs, paper: "not confirmed") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 8
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if lookAhead == 0 { try refuseChanges(of: "candidates", because: "lookAhead is 0") }
            if imagined == 0 { try refuseChanges(of: "checked", because: "imagined is 0") }
            if usesWorld { return }
            try refuseChanges(of: "worldTemperature", "worldEpochs", "worldLearningRate", because: "imagined and lookAhead are 0")
        }

        var usesWorld: Bool { imagined > 0 || lookAhead > 0 }
        var worldPlan: TrainingPlan { with { ($0.epochs, $0.learningRate) = (worldEpochs, worldLearningRate) }.plan }
    }

    /// One problem in this many is kept from the world model, which is measured on it.
    private static let heldBack = 10
    private static let measuredDepth = 4

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard settings.usesWorld, let harness = family.harness, harness.environment == nil else { return }
        let key = settings.imagined > 0 ? "recipe.imagined" : "recipe.lookAhead"
        let value = settings.imagined > 0 ? settings.imagined : settings.lookAhead
        throw .outOfRange(key: key, value: "\(value)", allowed: "0 with \(harness.option); a world model needs --env")
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if no problem had a real success when episodes are retried or imagined, and every episode succeeded when they are learned.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let episodes = settings.problems * settings.samplesPerProblem
        let real = .rollouts(problems: settings.problems, samples: settings.samplesPerProblem) + .training(episodes, by: settings.plan)
        guard settings.usesWorld else { return real }
        let turns = 2 * settings.problems * settings.imagined * steps + episodes * Self.measuredDepth
        // A simulated step takes an action, a reply and a rating, and none lies beyond the last turn.
        let depths: [Int] = (0..<steps).map { min(settings.lookAhead, steps - $0) }
        let simulated: Int = settings.problems * settings.candidates * depths.reduce(0, +)
        let sampled = GenerationBudget(continuations: turns + 2 * simulated)
        return real + .critic(episodes, by: settings.worldPlan) + sampled + .probes(simulated)
    }

    public func improve(in workshop: Workshop) async throws {
        let groups = try await workshop.practise(settings).map { $0.filter { $0.verdict.reward != nil } }
        let successes = Array(groups.joined().filter(\.verdict.isCorrect))
        await workshop.recordSelection(successes)
        var examples = successes.map { TrainingExample($0) }
        if settings.usesWorld {
            let world = try await learnWorld(from: groups, in: workshop)
            var unsolved = groups.filter { !$0.contains(where: \.verdict.isCorrect) }.compactMap(\.first)
            if settings.lookAhead > 0 {
                let found = try await lookAheadSuccesses(on: unsolved.map(\.problem), in: world, workshop)
                let solved = Set<Problem.ID>(found.map(\.problem.id))
                unsolved.removeAll { solved.contains($0.problem.id) }
                examples += found.map { TrainingExample($0.sample) }
            }
            if settings.imagined > 0 {
                let imagined = try await imaginedSuccesses(insteadOf: unsolved, in: world, workshop)
                try await record(imagined, in: workshop)
                examples += imagined.map { TrainingExample(SpanSample(question: $0.problem.question, spans: $0.turns.map { Span($0) })) }
            }
        }
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// Trains, measures and keeps the world model.
    private func learnWorld(from groups: [[Episode]], in workshop: Workshop) async throws -> WorldModel {
        guard groups.joined().allSatisfy({ $0.turns.dropFirst().allSatisfy(\.isPlain) }) else {
            let remedy = settings.lookAhead > 0 ? "recipe.imagined=0 recipe.lookAhead=0" : "recipe.imagined=0"
            throw HarnessError(
                "a world model writes one observation for each action, and task '\(workshop.task.slug)' answers with tool results or "
                    + "whole conversations; let the environment answer with text, or set \(remedy)")
        }
        let model = if let kept = try await workshop.companion(Self.worldRole) { kept } else { try await workshop.copy(of: .base) }
        let world = try WorldModel(model, forRepliesIn: groups.joined().map(WorldModel.text))
        let (learned, tested) = (groups.dropLast(groups.count / Self.heldBack), groups.suffix(groups.count / Self.heldBack))
        try await workshop.train(
            model, on: learned.joined().map { try world.example(of: WorldModel.text(of: $0), about: $0.problem.question) },
            objective: SupervisedFineTuning(), plan: settings.worldPlan)
        try await workshop.keep(model, as: Self.worldRole)
        let shares = try await world.fidelity(on: tested.joined().map(WorldModel.text), depth: Self.measuredDepth) {
            try await workshop.continuations(of: $0, options: $1, by: model)
        }
        for share in shares { await workshop.record("world/exact", share) }
        return world
    }

    /// The successes among one real episode with look-ahead on each problem.
    private func lookAheadSuccesses(on problems: [Problem], in world: WorldModel, _ workshop: Workshop) async throws -> [InteractionState] {
        let states = try await LookAhead(world: world, settings: settings, workshop: workshop).episodes(on: problems)
        for state in states where state.outcome.map({ $0.reward != nil }) ?? true {
            await workshop.record("lookahead/solved", state.outcome?.isCorrect == true ? 1 : 0)
        }
        return states.filter { $0.outcome?.isCorrect == true && !$0.steps.isEmpty }
    }

    /// The first imagined success on the problem of each failure, if there is one.
    private func imaginedSuccesses(
        insteadOf failures: [Episode], in world: WorldModel, _ workshop: Workshop
    ) async throws -> [ImaginedEpisode] {
        var open = failures.flatMap { failure in
            let text = EpisodeText(opening: EpisodeText(failure).opening, steps: [])
            return repeatElement(ImaginedEpisode(problem: failure.problem, turns: [failure.turns[0]], text: text), count: settings.imagined)
        }
        var (found, solved) = ([ImaginedEpisode](), Set<Problem.ID>())
        for turn in 0..<workshop.task.maximumTurns {
            open.removeAll { solved.contains($0.problem.id) || $0.turns.lastSequence.count >= workshop.policy.contextLength }
            if open.isEmpty { break }
            let actionKeys = open.indices.map { workshop.seed("imagined", turn, $0) }
            open = try await open.afterActions(temperature: settings.temperature, keys: actionKeys, in: workshop).compactMap(\.self)
            let worldKey = workshop.seed("world", turn)
            let replyKeys = open.indices.map { worldKey("reply", $0) }
            open = try await open.afterReplies(of: world, temperature: settings.worldTemperature, keys: replyKeys, in: workshop)
                .compactMap(\.self)
            for episode in open where episode.isSuccess == true && solved.insert(episode.problem.id).inserted { found.append(episode) }
            open.removeAll { $0.isSuccess != nil }
        }
        return found
    }

    /// Records the number of imagined successes, and the share of real ones among some of them.
    private func record(_ imagined: [ImaginedEpisode], in workshop: Workshop) async throws {
        await workshop.record("imagined/kept", Double(imagined.count))
        guard workshop.family.isRepeatable else { return }
        let scripts = imagined.drawn(settings.checked, key: workshop.seed("checked")).map {
            EpisodeScript(problem: $0.problem, moves: $0.moves)
        }
        for state in try await workshop.states(after: scripts) where state.outcome.map({ $0.reward != nil }) ?? true {
            await workshop.record("imagined/true", state.outcome?.isCorrect == true ? 1 : 0)
        }
    }
}

extension Turn {
    /// Whether it is an action or one further message of the user, which `Policy.followUp` can encode.
    fileprivate var isPlain: Bool { call.map { $0.link == .continued && $0.conversation.unlessPlain == nil } ?? true }
}

extension WebEvolver: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run webevolver \(OwnUse.Rows.goals.options) --env ./env.py --model DIR --set recipe.lookAhead=2"
        return OwnUse([.init(run, "train your model in your environment; it retries unsolved goals with look-ahead")], on: .goals)
    }
}

extension WebEvolver: Studied {
    public static var study: any Study {
        let (arm, other) = ("webevolver", "self-training")
        return ComparisonStudy(
            StudyCard(
                of: WebEvolver.self,
                claim: [
                    .clause(
                        "A world model that learns from an agent's episodes yields successes on failed tasks.",
                        by: "imagines real successes"),
                    .clause("Its predictions get worse with depth.", by: "fidelity falls with depth"),
                    .untested(
                        "Learning from them beats self-training, and looking ahead adds more.",
                        because: "a study of this size cannot show the paper's 4 points, and no arm looks ahead"),
                ],
                planned: ["Imagined episodes add a gain to self-training, and looking ahead helps until fidelity falls."],
                departures: ["The claim is the truth of imagined successes, and fidelity by depth. The lead in success is only reported."],
                units: ["exact at depth 1": .share, "exact at depth 4": .share, "imagined/true": .share],
                quantity: StudyQuantity("success", title: "sealed problems solved, one sample each"), curves: [],
                notes: [
                    "The study does not show the paper's gain in success, and uses a text grid instead of web pages.",
                    "Keydoor, level 2, one generation. The world model begins as the base model, which has read observations but was "
                        + "never trained to write them.",
                    "Fidelity is measured on the imperfect demonstrator's actions on sealed problems; the world model reads its own "
                        + "earlier predictions. 'imagined/true' is 0 for a seed without any imagined success.",
                    "One seed on another draw showed that 1,600 episodes teach the prediction; its 'imagined/true' was seen too.",
                ], seeds: 4, draw: 3, pilot: StudyPilot(.notReproduced, shows: 0.029, isOtherDesign: true)
            ).comparing("webevolver", with: "self-training").addingSeeds(upTo: 8),
            tuning: .rate(other, among: [1e-4, 2e-4, 4e-4, 8e-4]),
            criteria: [
                .baselineLearns(other, on: "success"),
                .learns(arm, on: "success"),
                .isPositive("can predict", arm, on: "exact at depth 1", above: 0.5, weight: .presupposed),
                .isPositive("imagines real successes", arm, on: "imagined/true", above: 0.5, weight: .core),
                .exceedsWithin("fidelity falls with depth", arm, "exact at depth 1", over: "exact at depth 4", weight: .required),
                .exceeds("imagining pays", arm, over: other, on: "success", weight: .reported),
            ]
        ) { scale, learningRate in
            let drawn = scale.pick(1600, quick: 10)
            let measured = scale.pick(150, quick: 6)
            let plain = Settings().with {
                $0.problems = drawn
                $0.imagined = 0
                $0.learningRate = learningRate
            }
            let imagining = plain.with {
                $0.imagined = 2
                $0.checked = drawn
            }
            let trained = [(other, "learns its real successes", plain), (arm, "also learns imagined successes", imagining)].map {
                name, summary, settings in
                let course = ["task": "keydoor", "levels": "2", "generations": "1", "problems": "\(measured)"]
                return StudyArm(
                    name, summary, budget: .own(because: "the arms play equally many real episodes"),
                    settings: StudyArm.text(of: settings, in: WebEvolver.self, besides: course)
                ) { try await follow(settings, problems: measured, on: $0) }
            }
            return [KeydoorSuccess.base(problems: measured)] + trained
        }
    }

    private static func follow(_ settings: Settings, problems count: Int, on bench: StudyBench) async throws -> Measurements {
        let family = KeydoorFamily(), problems = try bench.problems(count, of: family, levels: [2])
        let real = problems.map { problem in
            var generator = SeedTree(root: 0x776F_726C)(named: problem.id).generator
            let turns = family.turns(of: family.demonstration(for: problem, using: &generator).split(separator: "\n"), on: problem)
            return EpisodeText(opening: problem.prompt, steps: turns.dropLast().map { ($0.action, $0.observation) })
        }
        let names = (1...measuredDepth).map { "exact at depth \($0)" }
        let recipe = MeasuredRecipe<WebEvolver>(settings: settings) { workshop in
            guard let model = try await workshop.companion(worldRole) else { return [:] }
            let shares = try await WorldModel(model, forRepliesIn: real).fidelity(on: real, depth: measuredDepth) {
                try await model.sample($0, options: $1)
            }
            return Dictionary(uniqueKeysWithValues: zip(names, shares))
        }
        var measurements = Measurements()
        try await bench.train(recipe, on: family, levels: [2], generations: 1) { generation in
            for name in names + ["imagined/kept"] { measurements[name] = generation.metrics[name] }
            if settings.imagined > 0 { measurements["imagined/true"] = generation.metrics["imagined/true"] ?? 0 }
        }
        try await KeydoorSuccess.measure(on: problems, by: bench, into: &measurements)
        return measurements
    }
}
