public import Autodidact
import TaskLibrary
import Texts

/// SymAgent: an agent on a knowledge graph that is shown rules from similar questions, and learns from its own refined episodes.
///
/// A rule is the chain of relations that leads from the entity of a training question to its answer. The policy explores with the rules,
/// tries again after seeing its episode and the reward, and is fine-tuned on the better of the two.
public struct SymAgent: Recipe {
    public static let card = RecipeCard(
        slug: "symagent", name: "SymAgent", family: "AgentsMemory",
        paper: "SymAgent: A Neural-Symbolic Self-Learning Agent Framework for Complex Reasoning over Knowledge Graphs (Liu et al.)",
        arxiv: "2502.03283",
        summary: "follow chains of relations that answered similar questions, refine each episode, and fine-tune on the better one",
        needs: [.training, .snapshots], interaction: .environment)

    public static let departures = [
        "The most frequent rules of similar questions are shown as they are; in the paper the model writes rules after seeing those.",
        "A question's entity is the longest name of the graph in it; the paper's data sets state it.",
        "No triples are extracted from documents or written into the graph; a second `--tools search:DIR` offers the documents.",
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
    ]

    public struct Settings: FineTuningSettings {
        @Setting(.problems, paper: "all training questions") public var problems = 400
        @Setting(.temperature, paper: "0.1") public var temperature: Float = 0.7
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("most rules shown with a question; 0 = no planner", 0...100) public var rules = 3
        @Setting("most relations of a rule", 1...4) public var longestRule = 3
        @Setting("similar training questions whose paths give the rules", 1...100) public var similarQuestions = 5
        @Setting("training questions among which similar ones are searched", 1...CountLimits.items) public var solvedQuestions = 2000
        @Setting("whether the policy tries again after seeing its episode and the reward (paper: true)") public var refines = true
        @Setting(.epochs, paper: "3") public var epochs = 3
        @Setting(.sequencesPerStep, paper: "4") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-5 on 7 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps, paper: "5 % of the steps") public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if rules == 0 { try refuseChanges(of: "longestRule", "similarQuestions", "solvedQuestions", because: "no rules are shown") }
        }
    }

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
        if planner.hasRules { return }
        throw .noEffect(
            key: "recipe.rules",
            because: "no path of the graph leads from a name in a training question to its answer; spell both as the graph does, raise "
                + "recipe.longestRule, or set recipe.rules=0")
    }

    public func usage(of family: any TaskFamily) -> PolicyUsage {
        guard let planner = planner(for: family) else { return PolicyUsage(of: family) }
        return PolicyUsage(maximumTurns: family.card.maximumTurns) {
            RulePlanner.showing(planner.rules(for: $0.question).prefix(settings.rules), in: family.environment(for: $0))
        }
    }

    public var budget: GenerationBudget {
        .rollouts(problems: settings.problems, samples: 1) + .training(settings.problems, by: settings.plan)
            + GenerationBudget(continuations: settings.refines ? settings.problems : 0)
    }

    public func improve(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.problems).distinct
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let explored = try await workshop.rollouts(on: problems, samplesPerProblem: 1, options: options).flatMap(\.self)  // μ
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
            let attempt = (episode.transcript?.dropFirst().map(\.text) ?? [episode.response]).map(\.withoutOuterSpace)
            let lines = (attempt + ["reward: \((reward * 100).rounded() / 100)"]).joined(separator: "\n")
            environments[episode.problem.id] = AnnotatedEnvironment(
                await workshop.environment(for: episode.problem), .beforeQuestion,
                chat: "An earlier attempt at the question below, with its reward from 0 to 1:\n\(lines)\n"
                    + "Start again, and find the right answer in as few steps as you can.", lines: lines)
        }
        let usage = PolicyUsage(maximumTurns: workshop.task.maximumTurns) { [environments] problem in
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
                seeds: 3
            ).comparing("symagent", with: "executor", "self-learning"),
            criteria: [
                .isPositive("answers from its results", "base", on: "in_form", above: 0.7, weight: .presupposed),
                .isPositive("follows a rule", "base", on: "accuracy", above: 0.2, weight: .presupposed),
                .exceeds("beats self-learning alone", "symagent", over: "self-learning", on: "accuracy", weight: .core),
                .learns("symagent", on: "accuracy"),
                .exceeds("rules help without learning", "base", over: "executor", on: "accuracy", weight: .reported),
                .exceeds("learning helps without rules", "self-learning", over: "executor", on: "accuracy", weight: .reported),
            ]
        ) { scale in
            func arm(_ name: String, _ summary: String, rules: Int, generations: Int) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.problems, $0.rules, $0.temperature) = (scale.pick(200, quick: 8), rules, 1)
                    ($0.epochs, $0.learningRate) = (2, 3e-4)
                }
                return try .onFacts(.graph, name, summary, SymAgent.self, settings, generations: generations, scale)
            }
            let generations = scale.pick(2, quick: 1)
            return [
                try arm("executor", "the model after the prelude, without rules", rules: 0, generations: 0),
                try arm("base", "the same with the planner's first rule", rules: 1, generations: 0),
                try arm("self-learning", "learns from its episodes, without rules", rules: 0, generations: generations),
                try arm("symagent", "learns from its episodes, with the rule", rules: 1, generations: generations),
            ]
        }
    }
}
