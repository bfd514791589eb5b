public import Autodidact
import Randomness
import TaskLibrary

/// UI-Genie: an agent and a step judge that improve each other.
///
/// The judge learns which steps keep an episode solvable: those of successes, and those of failures from which a continuation succeeds.
/// It then picks among sampled actions at each step of a search, and the agent is fine-tuned on the successes. The judge is the run's
/// companion `judge`; it answers `FeedbackPrompts.step`.
public struct UIGenie: Recipe {
    public static let card = RecipeCard(
        slug: "ui-genie", name: "UI-Genie", family: "AgentsMemory",
        paper: "UI-Genie: A Self-Improving Approach for Iteratively Boosting MLLM-based Mobile GUI Agents (Xiao et al.)",
        arxiv: "2505.21496",
        summary: "train a step judge on continuations, explore with it, and fine-tune on the successes; keeps the judge",
        needs: [.logprobs, .training, .snapshots], interaction: .environment, judges: [.critic])

    /// The role of the step judge among the run's companions.
    public static let judgeRole = "judge"

    public static let departures = [
        "Observations are text, and the judge also sees the observation after the action that it rates.",
        "The environment decides which episodes succeeded (in the paper the judge does, since its tasks have no verifier).",
        "The judge learns from some steps of the policy's plain episodes, before it guides the search, with both labels weighted alike "
            + "(the paper begins with annotated and corrupted episodes, and adds all steps of searched ones).",
        "Each search follows the best-rated action and goes back only at an end; `searchesPerProblem` independent searches replace the "
            + "paper's beam of five paths.",
        "Problems come from the task; no harder ones are written from round to round.",
        "Both models continue on each generation's examples (the paper trains on all that it has collected).",
    ]

    public static let metrics = [
        MetricCard(
            "judge/good_steps", "share of labelled steps", "steps from which an episode succeeded; at 0 or 1 the judge learns nothing",
            healthy: "between 0 and 1", remedy: "easier or harder goals"),
        MetricCard(
            "judge/auroc", "0…1", "how well the judge ranks this generation's labelled steps before it learns them; 0.5 is chance",
            healthy: "rises above 0.5", remedy: "more `recipe.problems`"),
        MetricCard(
            "judge/solved", "share of searches", "searches under the judge that found a success", healthy: "above 0",
            remedy: "easier goals"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 100
        @Setting("plain episodes of each problem, whose steps the judge learns", 1...CountLimits.samples) public var samplesPerProblem = 2
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("steps of each plain episode that are labelled, drawn at random (paper: all)", 1...CountLimits.samples)
        public var labelledSteps = 3
        @Setting("continuations that label a step of a failure (paper: 5)", 1...CountLimits.samples) public var continuations = 3
        @Setting("whether the judge learns in every generation (paper); off = only in the first") public var renewsJudge = true
        @Setting("searches of each problem (paper: a beam of 5)", 1...CountLimits.samples) public var searchesPerProblem = 1
        @Setting("actions sampled at each step of a search (paper: 10)", 1...CountLimits.samples) public var candidates = 4
        @Setting("finished episodes after which a search stops", 1...CountLimits.samples) public var endings = 2
        @Setting(.epochs, paper: "1") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "160") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "1e-5 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    /// A step with its label.
    typealias LabelledStep = (question: Question, probe: LabelProbe, isGood: Bool)

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.replay] }

    public func remedy(without need: TaskNeed) -> String? {
        "let the environment declare itself repeatable if it is, or choose 'agentgym', which never returns to an earlier state"
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every plain episode failed when it is labelled, and succeeded when it is learned.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let (plain, searches) = (settings.problems * settings.samplesPerProblem, settings.problems * settings.searchesPerProblem)
        let (labelled, actions) = (plain * settings.labelledSteps, searches * steps * settings.candidates)
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + GenerationBudget(continuations: labelled * settings.continuations * steps + actions) + .probes(labelled + actions)
            + .critic(labelled, by: settings.plan) + .training(plain + searches, by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        let groups = try await workshop.practise(settings), kept = try await workshop.companion(Self.judgeRole)
        let judge = if let kept { kept } else { try await workshop.copy(of: .base) }
        if kept == nil || settings.renewsJudge {
            try await teach(judge, try await labelledSteps(of: Array(groups.joined()), in: workshop), in: workshop)
        }
        try await workshop.keep(judge, as: Self.judgeRole)
        let found = try await successes(on: groups.compactMap(\.first?.problem), judgedBy: judge, in: workshop)
        let plain = groups.joined().filter(\.verdict.isCorrect)
        await workshop.recordSelection(Array(plain))
        try await workshop.train(
            on: plain.map { TrainingExample($0) } + found.map { TrainingExample($0.sample) }, objective: SupervisedFineTuning(),
            plan: settings.plan)
    }

    /// Some steps of each scored episode: good in a success, and in a failure if a continuation after it succeeds.
    ///
    /// A step without a successful continuation gets no label if one of its continuations is unscorable.
    func labelledSteps(of episodes: [Episode], in workshop: Workshop) async throws -> [LabelledStep] {
        let options = workshop.sampling(temperature: settings.temperature)
        var (labelled, open) = ([LabelledStep](), [(script: EpisodeScript, probe: LabelProbe)]())
        for (place, episode) in episodes.enumerated() where episode.verdict.reward != nil {
            let text = EpisodeText(episode), script = EpisodeScript(episode, by: workshop.policy, options: options)
            for step in Array(text.steps.indices).drawn(settings.labelledSteps, key: workshop.seed("labelled", place)) {
                if episode.verdict.isCorrect || step == text.steps.count - 1 {
                    labelled.append((episode.problem.question, text.probe(ofStep: step), episode.verdict.isCorrect))
                } else {
                    open.append((script.prefix(step + 1), text.probe(ofStep: step)))
                }
            }
        }
        let endings = try await workshop.endings(
            after: open.map(\.script), count: settings.continuations, options: options, key: workshop.seed("continuations"))
        return labelled
            + zip(open, endings).compactMap { step, states in
                let isGood = states.contains { $0.outcome?.isCorrect == true }
                return isGood || states.allSatisfy { $0.outcome?.reward != nil } ? (step.script.problem.question, step.probe, isGood) : nil
            }
    }

    /// Measures the judge on new steps and then trains it on them, unless they all have one label.
    private func teach(_ judge: Critic, _ steps: [LabelledStep], in workshop: Workshop) async throws {
        let good = steps.count(where: \.isGood)
        await workshop.record("judge/good_steps", Double(good) / Double(steps.count))
        guard good > 0, good < steps.count else { return }
        if let area = try await Self.area(of: judge, on: steps, in: workshop) { await workshop.record("judge/auroc", area) }
        let examples = try steps.map { step in
            var example = try step.probe.trainingExample(step.isGood ? 0 : 1, about: step.question, for: judge)
            let weight = Float(steps.count) / Float(2 * (step.isGood ? good : steps.count - good))
            example.sequence = TrainingSequence(context: example.sequence.context, targets: example.sequence.targets, weight: weight)
            return example
        }
        try await workshop.train(judge, on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The shortest success of each search that finds one.
    func successes(on problems: [Problem], judgedBy judge: any Policy, in workshop: Workshop) async throws -> [InteractionState] {
        var search = try JudgedSearch(in: workshop.family, by: workshop.policy)
        // Ratings lie in 0…1, so the deepest states come first, and their ratings decide among them.
        search.selection = NodeSelection(scope: .frontier) { node, _, _ in 2 * Double(node.depth) + (node.score ?? 0) }
        search.width = .fixed(settings.candidates, childrenPerVisit: settings.candidates)
        search.budget = SearchBudget(rounds: workshop.task.maximumTurns, terminals: settings.endings)
        let options = workshop.sampling(temperature: settings.temperature)
        let trees = try await search.trees(
            on: problems.flatMap { repeatElement($0, count: settings.searchesPerProblem) }, key: workshop.seed("search"),
            start: { try await workshop.start($0) }, sample: { try await workshop.continuations(of: $0.map(\.request), options: options) },
            judge: { try await workshop.probability(of: $0.map { EpisodeText($0).probe(ofStep: $0.steps.count - 1) }, by: judge) })
        let found = trees.compactMap { tree in
            tree.nodes.dropFirst().map(\.state).filter { $0.outcome?.isCorrect == true }.min { $0.steps.count < $1.steps.count }
        }
        await workshop.record("judge/solved", Double(found.count) / Double(trees.count))
        return found
    }

    /// The area under the ROC curve of a judge's ratings; nil unless it can read steps of both labels.
    private static func area(of judge: any Policy, on steps: [LabelledStep], in workshop: Workshop) async throws -> Double? {
        let read = zip(try await workshop.probability(of: steps.map(\.probe), by: judge), steps).compactMap { rating, step in
            rating.map { (rating: $0, isGood: step.isGood) }
        }
        return areaUnderROC(read.map(\.rating), truths: read.map(\.isGood))
    }
}

extension UIGenie: Studied {
    public static var study: any Study {
        let (arm, other) = ("ui-genie", "frozen judge")
        return ComparisonStudy(
            StudyCard(
                of: UIGenie.self,
                claim: [
                    .clause(
                        "A step judge that learns from its agent's episodes in every round becomes more accurate.", by: "renewing pays"),
                    .untested(
                        "Its agent solves more tasks than that of a frozen judge.",
                        because: "a study of this size cannot show the paper's 3 points"),
                ],
                planned: ["The judge's accuracy rises over three rounds, and the agent ends above that of a frozen judge."],
                departures: ["There are two rounds, the judge is measured by AUROC, and the agent's success is only reported."],
                units: ["success": .share],
                quantity: StudyQuantity("solvable auroc", title: "AUROC of the judge for steps that keep an episode solvable"),
                notes: [
                    "The study does not show the paper's gain in success, uses a text grid instead of screens, and lets the environment "
                        + "decide on success.",
                    "Keydoor, level 3. Both arms are equal in the first generation; the frozen judge learns nothing in the second.",
                    "The judge is measured on one random step of the imperfect demonstrator on each sealed problem. The step keeps the "
                        + "episode solvable if the exit is still within reach of the turns that are left; continuations estimate that.",
                    "'nearer auroc' ranks the same steps by whether they bring the exit nearer, which the base model was taught to judge "
                        + "and the paper's labels do not ask. If only the other figure rises, the judge may have learned to count turns.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.039, isOtherDesign: true)
            ).comparing("ui-genie", with: "frozen judge", on: "success").addingSeeds(upTo: 16),
            tuning: .rate(other, among: [1e-4, 2e-4, 4e-4]),
            criteria: [
                .isPositive("can judge", other, on: "solvable auroc", above: 0.5, weight: .presupposed),
                .exceeds("renewing pays", arm, over: other, on: "solvable auroc", weight: .core),
                .exceeds("judges progress better", arm, over: other, on: "nearer auroc", weight: .reported),
                .exceeds("the agent gains", arm, over: other, on: "success", weight: .reported),
            ]
        ) { scale, learningRate in
            let (drawn, measured) = scale.pick((40, 200), quick: (4, 24))
            return [(other, "its judge learns in the first generation alone"), (arm, "its judge learns in every generation")].map {
                name, summary in
                let settings = Settings().with {
                    ($0.problems, $0.samplesPerProblem, $0.labelledSteps, $0.continuations) = (drawn, 1, 4, 2)
                    ($0.candidates, $0.endings, $0.renewsJudge) = (3, 1, name == arm)
                    $0.learningRate = learningRate
                }
                let course = ["task": "keydoor", "levels": "3", "generations": "2", "problems": "\(measured)"]
                return StudyArm(
                    name, summary, budget: .own(because: "only a judge that learns needs continuations"),
                    settings: StudyArm.text(of: settings, in: UIGenie.self, besides: course)
                ) { try await follow(settings, problems: measured, on: $0) }
            }
        }
    }

    private static func follow(_ settings: Settings, problems count: Int, on bench: StudyBench) async throws -> Measurements {
        let family = KeydoorFamily(), problems = try bench.problems(count, of: family, levels: [3])
        let steps = problems.map { problem -> (solvable: LabelledStep, nearer: LabelledStep) in
            var generator = SeedTree(root: 0x6A75_6467)(named: problem.id).generator
            let turns = family.turns(of: family.demonstration(for: problem, using: &generator).split(separator: "\n"), on: problem)
            let step = generator.index(below: turns.count - 1)
            let probe = EpisodeText(opening: problem.prompt, steps: turns.map { ($0.action, $0.observation) }).probe(ofStep: step)
            let isSolvable = turns[step].distanceAfter < family.card.maximumTurns - step
            return ((problem.question, probe, isSolvable), (problem.question, probe, turns[step].isGood))
        }
        let recipe = MeasuredRecipe<UIGenie>(settings: settings) { workshop in
            guard workshop.generation == 2, let judge = try await workshop.companion(judgeRole) else { return [:] }
            return try await [
                "solvable auroc": area(of: judge, on: steps.map(\.solvable), in: workshop),
                "nearer auroc": area(of: judge, on: steps.map(\.nearer), in: workshop),
            ].compactMapValues(\.self)
        }
        var measurements = Measurements()
        try await bench.train(recipe, on: family, levels: [3], generations: 2) { generation in
            for name in ["solvable auroc", "nearer auroc", "judge/solved"] { measurements[name] = generation.metrics[name] }
        }
        let options = bench.sampling(family, temperature: 1)
        let episodes = try await bench.attempts(on: problems, of: family, samplesPerProblem: 1, options: options)
        measurements["success"] = Array(episodes.joined()).accuracy
        measurements.rest(onProblems: count)
        return measurements
    }
}
