public import Autodidact
import TaskLibrary
import Texts

/// SymAgent: an agent on a knowledge graph that is shown rules from similar questions, and learns from its own refined episodes.
///
/// A rule is the chain of relations that leads from the entity of a training question to its answer. The policy explores with the rules,
/// tries again after seeing its episode and the reward, and is fine-tuned on the better of the two. With `inducesRules` or
/// `extractsFacts`, an episode begins with the turns of a `GraphPlan`, which are learned with the others.
public struct SymAgent: Recipe {
    public static let card = RecipeCard(
        slug: "symagent", name: "SymAgent", family: "AgentsMemory",
        paper: "SymAgent: A Neural-Symbolic Self-Learning Agent Framework for Complex Reasoning over Knowledge Graphs (Liu et al.)",
        arxiv: "2502.03283",
        summary: "follow chains of relations that answered similar questions, refine each episode, and fine-tune on the better one",
        needs: [.training, .snapshots], interaction: .environment)

    public static let departures = [
        "By default the most frequent rules of similar questions are shown as they are. With `recipe.inducesRules` the model writes rules "
            + "after seeing those, as in the paper, but once for each episode, and only from their relations and those of the entity.",
        "A question's entity is the longest name of the graph in it; the paper's data sets state it.",
        "Triples are extracted only with `recipe.extractsFacts`: one for each forward step of the first rule that the graph lacks. In "
            + "the paper the agent decides when to search the documents.",
        "Extracted triples are shown with the question; the graph's tools and file do not change. Those on a path to a right answer are "
            + "kept for the training episodes of later generations, and evaluations extract their own.",
        "The reward is the verifier's; the paper's is the recall of the answers, which pays for listing everything.",
        "A refined episode is replayed without the first attempt in its prompt, and learned in that form.",
    ]

    public static let metrics = [
        MetricCard(
            "refinement/better", "share", "refined episodes with a higher reward than the first, or as high in fewer turns",
            healthy: "above 0"),
        MetricCard(
            "lessons/merged", "episodes", "rewarded episodes, first or refined, that are learned from; above 0", healthy: "above 0",
            remedy: "easier questions"),
        MetricCard(
            "rules/induced", "share", "first episodes in which the policy wrote a valid rule", healthy: "near 1",
            remedy: "more training questions of each form"),
        MetricCard("rules/right", "share", "first episodes whose first rule leads to a right answer, with the facts from documents"),
        MetricCard(
            "facts/extracted", "facts", "facts that the graph lacks, and that the policy read from documents in first episodes",
            healthy: "above 0 if the graph has gaps", remedy: "documents that spell names as the graph does"),
        MetricCard("facts/kept", "facts", "extracted facts that led to a right answer, with those of earlier generations"),
        MetricCard("facts/reused", "facts", "gaps in first episodes that a kept fact filled"),
    ]

    public struct Settings: FineTuningSettings {
        @Setting(.problems, paper: "all training questions") public var problems = 400
        @Setting(.temperature, paper: "0.1") public var temperature: Float = 0.7
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("most rules shown with a question; 0 = no planner", 0...100) public var rules = 3
        @Setting("most relations of a rule", 1...4) public var longestRule = 3
        @Setting("similar training questions whose paths give the rules", 1...100) public var similarQuestions = 5
        @Setting("training questions among which similar ones are searched", 1...CountLimits.items) public var solvedQuestions = 2000
        @Setting("whether the policy writes the rules, after seeing those of similar questions (paper: true)")
        public var inducesRules = false
        @Setting("whether the policy reads facts that the graph lacks from the documents of --tools search:DIR (paper: true)")
        public var extractsFacts = false
        @Setting("whether the policy tries again after seeing its episode and the reward (paper: true)") public var refines = true
        @Setting(.epochs, paper: "3") public var epochs = 3
        @Setting(.sequencesPerStep, paper: "4") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-5 on 7 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps, paper: "5 % of the steps") public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            guard rules == 0 else { return }
            try refuseChanges(
                of: "longestRule", "similarQuestions", "solvedQuestions", "inducesRules", "extractsFacts", because: "no rules are shown")
        }
    }

    /// The role of the kept facts, each as the tokens of its subject, relation and object.
    static let factsRole = "facts"

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.tools] + (settings.refines ? [.replay] : []) }

    public func remedy(without need: TaskNeed) -> String? {
        need == .tools ? "give a task file with --tools graph:FILE" : "set recipe.refines=false"
    }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        waiving(.replay, by: "recipe.refines", "false", on: family, levels: levels)
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard settings.rules > 0 else { return }
        guard let planner = planner(for: family) else {
            throw .noEffect(key: "recipe.rules", because: "the task has no knowledge graph; add --tools graph:FILE, or set recipe.rules=0")
        }
        if settings.extractsFacts && FactExtractor(family.toolbox) == nil {
            throw .noEffect(key: "recipe.extractsFacts", because: "the task has no documents; add --tools search:DIR, or set it to false")
        }
        if planner.hasRules { return }
        throw .noEffect(
            key: "recipe.rules",
            because: "no path of the graph leads from a name in a training question to its answer; spell both as the graph does, raise "
                + "recipe.longestRule, or set recipe.rules=0")
    }

    public func usage(of family: any TaskFamily) -> PolicyUsage {
        guard let planner = planner(for: family) else { return PolicyUsage(of: family) }
        if planningTurns > 0 { return planningUsage(of: family, planner: planner) }
        return PolicyUsage(maximumTurns: family.card.maximumTurns) {
            RulePlanner.showing(planner.rules(for: $0.question).prefix(settings.rules), in: family.environment(for: $0))
        }
    }

    public var budget: GenerationBudget {
        .rollouts(problems: settings.problems, samples: 1) + .training(settings.problems, by: settings.plan)
            + GenerationBudget(continuations: settings.refines ? settings.problems : 0)
    }

    public func improve(in workshop: Workshop) async throws {
        guard settings.extractsFacts else { return try await learn(in: workshop) }
        let stored: [[[TokenID]]] = try await workshop.companion(Self.factsRole, as: [[[TokenID]]].self) ?? []
        let facts = stored.map { (fact: [[TokenID]]) -> KnowledgeGraph.Triple in
            let parts: [String] = fact.map { workshop.policy.decode($0).withoutOuterSpace }
            return KnowledgeGraph.Triple(parts[0], parts[1], parts[2])
        }
        try await GraphPlan.$keptFacts.withValue(KnowledgeGraph(triples: facts)) { try await learn(in: workshop) }
    }

    /// The most turns of an episode's plan.
    private var planningTurns: Int { (settings.inducesRules ? 1 : 0) + (settings.extractsFacts ? settings.longestRule : 0) }

    private func planningUsage(of family: any TaskFamily, planner: RulePlanner) -> PolicyUsage {
        let extractor: FactExtractor? = settings.extractsFacts ? FactExtractor(family.toolbox) : nil
        return PolicyUsage(maximumTurns: family.card.maximumTurns + planningTurns) { problem in
            let plan = GraphPlan(
                for: problem.question, planner: planner, mostRules: settings.rules, inducesRules: settings.inducesRules,
                extractor: extractor)
            return GraphPlanEnvironment(plan: plan, inner: family.environment(for: problem))
        }
    }

    private func learn(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.problems).distinct
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let explored = try await workshop.rollouts(on: problems, samplesPerProblem: 1, options: options).flatMap(\.self)  // μ
        if planningTurns > 0 { try await reviewPlans(of: explored, in: workshop) }
        let refined = settings.refines ? try await refinements(of: explored, options: options, in: workshop) : [:]  // μ′
        var examples: [TrainingExample] = []
        for first in explored {
            if let better = try await replay(refined[first.problem.id], ifBetterThan: first, in: workshop) {
                examples.append(TrainingExample(better.sample))
            } else if first.verdict.reward ?? 0 > 0 {
                examples.append(TrainingExample(first))
            }
        }
        await workshop.record("lessons/merged", Double(examples.count))
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// Records the metrics of the episodes' plans, and keeps the extracted facts that lie on a path to a right answer.
    private func reviewPlans(of explored: [Episode], in workshop: Workshop) async throws {
        var facts: [KnowledgeGraph.Triple] = GraphPlan.keptFacts?.triples ?? []
        var plans: [GraphPlan] = []
        for episode in explored where episode.verdict.reward != nil {
            guard let planning = await workshop.environment(for: episode.problem) as? GraphPlanEnvironment else { continue }
            let plan = planning.plan.completed(by: episode)
            let isRight = plan.leads(to: episode.problem.reference)
            if settings.inducesRules { await workshop.record("rules/induced", plan.rules.isEmpty ? 0 : 1) }
            await workshop.record("rules/right", isRight ? 1 : 0)
            if isRight { facts += plan.extracted }
            plans.append(plan)
        }
        guard settings.extractsFacts else { return }
        let stored = try facts.uniqued().map { (fact: KnowledgeGraph.Triple) throws -> [[TokenID]] in
            try [fact.subject, fact.relation, fact.object].map { try workshop.policy.encode($0) }
        }
        await workshop.record("facts/extracted", Double(plans.flatMap(\.extracted).count))
        await workshop.record("facts/reused", Double(plans.flatMap(\.reused).count))
        await workshop.record("facts/kept", Double(stored.count))
        try await workshop.keep(value: stored, as: Self.factsRole)
    }

    private func planner(for family: any TaskFamily) -> RulePlanner? {
        guard settings.rules > 0, let graph = family.toolbox?.graph else { return nil }
        return RulePlanner(
            graph: graph, solved: family.searchedProblems(levels: []).prefix(settings.solvedQuestions), similar: settings.similarQuestions,
            longestRule: settings.longestRule)
    }

    /// A second episode on each problem whose first one has a reward and leaves room for it, after seeing both.
    private func refinements(of explored: [Episode], options: SamplingOptions, in workshop: Workshop) async throws -> [Problem.ID: Episode]
    {
        var environments: [Problem.ID: any Environment] = [:]
        for episode in explored {
            guard let reward = episode.verdict.reward else { continue }
            guard 2 * episode.turns.lastSequence.count < workshop.policy.contextLength else {
                await workshop.countTooLong(1, as: .feedback)
                continue
            }
            let environment = await workshop.environment(for: episode.problem)
            let planning = environment as? GraphPlanEnvironment
            let skipped: Int = 1 + 2 * (planning?.plan.completed(by: episode).turns ?? 0)
            let attempt = (episode.transcript?.dropFirst(skipped).map(\.text) ?? [episode.response]).map(\.withoutOuterSpace)
            let lines = (attempt + ["reward: \((reward * 100).rounded() / 100)"]).joined(separator: "\n")
            var retry: any Environment = AnnotatedEnvironment(
                planning?.inner ?? environment, .beforeQuestion,
                chat: "An earlier attempt at the question below, with its reward from 0 to 1:\n\(lines)\n"
                    + "Start again, and find the right answer in as few steps as you can.", lines: lines)
            if let planning { retry = GraphPlanEnvironment(plan: planning.plan, inner: retry) }
            environments[episode.problem.id] = retry
        }
        let usage = PolicyUsage(maximumTurns: workshop.task.maximumTurns + planningTurns) { [environments] problem in
            guard let environment = environments[problem.id] else { preconditionFailure("problem \(problem.id) has no first episode") }
            return environment
        }
        let problems = explored.map(\.problem).filter { environments[$0.id] != nil }
        let groups = try await workshop.episodes(as: "refiner", usage: usage, on: problems, samplesPerProblem: 1, options: options)
        return Dictionary(uniqueKeysWithValues: groups.joined().map { ($0.problem.id, $0) })
    }

    /// The refined episode without the first in its prompt, if it has a higher reward, or the same above 0 in fewer turns.
    private func replay(_ refined: Episode?, ifBetterThan first: Episode, in workshop: Workshop) async throws -> InteractionState? {
        guard let refined, let reward = refined.verdict.reward, let earlier = first.verdict.reward else { return nil }
        let isBetter = reward > 0 && (reward, first.policyTurns.count) > (earlier, refined.policyTurns.count)
        await workshop.record("refinement/better", isBetter ? 1 : 0)
        guard isBetter else { return nil }
        let actions = refined.transcript?.filter { $0.role == .policy }.map(\.text) ?? [refined.response]
        let state = try await workshop.start(first.problem).after(replaying: actions, by: workshop.policy)
        return state.outcome?.reward ?? 0 >= reward ? state : nil
    }
}

extension SymAgent: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run symagent \(OwnUse.Rows.answers.options) --tools graph:facts.csv --tools search:docs --model DIR"
        let command = OwnUse.Command(
            run + " --set recipe.inducesRules=true recipe.extractsFacts=true",
            "train your chat model to plan on your graph, and to fill its gaps from your documents")
        return OwnUse([command], needs: defaultTaskNeeds)
    }
}

extension SymAgent: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SymAgent.self,
                claim: [
                    .clause(
                        "An agent on a knowledge graph answers better with rules from similar questions and self-learning than with "
                            + "either alone.", by: "beats self-learning alone", "learns"),
                    .untested("The triples that it finds in documents complete the graph.", because: "the graph here is complete"),
                ],
                planned: [
                    "The planner adds clearly to the executor, and self-learning adds 5 to 15 points to both.",
                    "Removing the refinement or the merge costs 1 to 3 points.",
                ],
                departures: ["An effect of 2 points passes.", "No arm goes without the refinement or the merge."],
                units: ["in_form": .share],
                quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"),
                notes: [
                    "The study does not show that rules help a model which understands the question. Here an invented word stands for "
                        + "two relations, so an agent without rules must guess one of 25 chains: the task favours the planner.",
                    "The prelude imitates a demonstrator that takes one of four relations at random, in a world of other facts. Answers "
                        + "are sampled at temperature 1, so self-learning can gain by unlearning these slips alone.",
                    "The prelude does not teach the model to read an earlier attempt, so a refinement is at best a second sample.",
                    "'base' is the model after the prelude, with rules. 'in_form' is the share of episodes that answer with their last "
                        + "result.",
                ],
                seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.026, isOtherDesign: true)
            ).comparing("symagent", with: "executor", "self-learning").addingSeeds(upTo: 16),
            tuning: .rate("self-learning", among: [1e-4, 3e-4, 1e-3]),
            criteria: [
                .isPositive("answers from its results", "base", on: "in_form", above: 0.7, weight: .presupposed),
                .isPositive("follows a rule", "base", on: "accuracy", above: 0.2, weight: .presupposed),
                .exceeds("beats self-learning alone", "symagent", over: "self-learning", on: "accuracy", weight: .core),
                .learns("symagent", on: "accuracy"),
                .exceeds("rules help without learning", "base", over: "executor", on: "accuracy", weight: .reported),
                .exceeds("learning helps without rules", "self-learning", over: "executor", on: "accuracy", weight: .reported),
            ]
        ) { scale, learningRate in
            func arm(_ name: String, _ summary: String, rules: Int, generations: Int, rate: Float = 3e-4) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.problems, $0.rules, $0.temperature) = (scale.pick(200, quick: 8), rules, 1)
                    $0.epochs = 2
                    $0.learningRate = rate
                }
                return try .onFacts(.graph, name, summary, SymAgent.self, settings, generations: generations, scale)
            }
            let generations = scale.pick(2, quick: 1)
            return [
                try arm("executor", "the model after the prelude, without rules", rules: 0, generations: 0),
                try arm("base", "the same with the planner's first rule", rules: 1, generations: 0),
                try arm("self-learning", "learns from its episodes, without rules", rules: 0, generations: generations, rate: learningRate),
                try arm("symagent", "learns from its episodes, with the rule", rules: 1, generations: generations),
            ]
        }
    }
}
