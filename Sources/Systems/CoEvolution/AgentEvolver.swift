public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// AgentEvolver: GRPO for an agent that writes its own goals, reuses its experience, and credits single steps.
///
/// Self-questioning turns walks in the environment into goals, whose reference solutions are replayed. Self-navigating shows earlier
/// successes to a part of each group, and strips them from the prompt for training. Self-attributing adds a judge's label of each step to
/// the advantage of the outcome.
public struct AgentEvolver: Recipe {
    public static let card = RecipeCard(
        slug: "agentevolver", name: "AgentEvolver", family: "CoEvolution",
        paper: "AgentEvolver: Towards Efficient Self-Evolving Agent System (Zhai et al.)", arxiv: "2511.10395",
        summary: "GRPO on given goals and on goals from its own walks, with experience in the prompt and credit for each step",
        needs: [.logprobs, .training, .snapshots], interaction: .environment, judges: [.itself])

    public static let departures = [
        "A walk is an episode of the policy on a given goal; there is no profile of the environment and no search in breadth.",
        "By default a template writes each goal. With goalWriter a model writes it from the walk's steps, as in the paper, but only one "
            + "for each walk, and its reference solution is the walk up to a random new observation.",
        "A goal is reached if that observation comes again, and a model's text need only share a word with the steps (in the paper a "
            + "large model judges both). Goals are repeated if their texts are equal, not if they are similar.",
        "An experience is the list of a success's actions, retrieved by shared words (in the paper a model summarises and reranks them).",
        "The ratio of a stripped episode is taken to the policy that read the experience, without the dual clip and the KL penalty.",
        "The base model judges each step from the episode up to it, without the outcome (the paper asks a large model once an episode).",
    ]

    public static let metrics = [
        MetricCard("goals/described", "share of walks", "walks for which a model wrote a usable goal; at 0 only given goals are practised"),
        MetricCard("goals/reached", "share of episodes", "episodes on written goals that reach them"),
        MetricCard("goals/mixed", "share of groups", "groups on written goals with a success and a failure; only these teach by outcome"),
        MetricCard("experience/gain", "reward", "mean reward with experience in the prompt minus that without; below 0 it distracts"),
        MetricCard("credit/good_steps", "share of steps", "steps that the judge calls good; at 0 or 1 step credit has no effect"),
    ]

    public static let weighsByRatio = true

    public static let teacherAssignment: String? = "goalWriter=teacher"

    /// The author of the goals' texts.
    public enum Author: String, Sendable, Hashable, Codable, CaseIterable {
        /// A fixed sentence that quotes the observation.
        case template
        /// The model that the run began with.
        case base
        /// The run's teacher.
        case teacher
    }

    public struct Settings: ReinforcementSettings {
        @Setting("walks in a generation, each of which may yield a goal; 0 = given goals alone", 0...CountLimits.items)
        public var walks = 128
        @Setting("sampling temperature of the walks and of a model's goals (paper: 1)", 0.01...10) public var walkTemperature: Float = 1
        @Setting("who writes goals from walks: template, base, or teacher, which --teacher sets (paper: a large model)")
        public var goalWriter = Author.template
        @Setting("most tokens of a model's reply that states a goal", 1...CountLimits.repetitions) public var goalTokens = 64
        @Setting("written goals of a rollout batch, beside the given ones", 1...CountLimits.repetitions) public var goalsPerStep = 8
        @Setting("η, the share of each group that reads experience; 0 = none (paper: 0.5)", 0...0.9) public var guidedShare = 0.5
        @Setting("most experiences in a prompt (paper: 3)", 1...100) public var retrieved = 3
        @Setting("how far the ratio of a stripped episode may rise above 1 (paper: 0.6)", 0...1000) public var clipHigh = 0.6
        @Setting("α, the weight of the steps' labels beside the outcome; 0 = no judge (paper: 0.1)", 0...10) public var stepWeight = 0.1
        @Setting(.steps) public var steps = 20
        @Setting(.problemsPerStep, paper: "32 with the written ones") public var problemsPerStep = 8
        @Setting(.group, paper: "8") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "0.9") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "1e-6 on 7 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if walks == 0 { try refuseChanges(of: "walkTemperature", "goalsPerStep", "goalWriter", because: "walks is 0") }
            if goalWriter == .template { try refuseChanges(of: "goalTokens", because: "a template writes the goals") }
            if guidedShare == 0 { try refuseChanges(of: "retrieved", "clipHigh", because: "guidedShare is 0") }
        }

        /// The episodes of a group that read experience: at least one unless the share is 0, and never all.
        var guided: Int { min(samplesPerProblem - 1, Int((guidedShare * Double(samplesPerProblem)).rounded(.up))) }
    }

    /// A written goal with the problem under which it is practised.
    typealias Written = (problem: Problem, goal: WalkGoal)

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.goalWriter == .teacher }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        if settings.walks > 0, family.layer(AttemptsTask.self) != nil {
            throw .outOfRange(key: "recipe.walks", value: "\(settings.walks)", allowed: "0 with --attempts, whose remarks are no goals")
        }
        guard let harness = family.harness, harness.environment == nil else { return }
        let allowed = "0 with \(harness.option); written goals and experience need --env"
        if settings.walks > 0 { throw .outOfRange(key: "recipe.walks", value: "\(settings.walks)", allowed: allowed) }
        if settings.guided > 0 { throw .outOfRange(key: "recipe.guidedShare", value: "\(settings.guidedShare)", allowed: allowed) }
    }

    /// The previous generation's successes are the first experiences.
    public var pool: RoundSchedule.Pool { settings.guided > 0 ? .window(2) : .thisRound }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// A writer's replies, episodes on written goals and those with experience count as continuations.
    public func budget(ofGeneration number: Int, stepsPerEpisode turns: Int) -> GenerationBudget {
        let given = settings.steps * settings.problemsPerStep, plain = settings.samplesPerProblem - settings.guided
        let all = (given + settings.steps * min(settings.goalsPerStep, settings.walks)) * settings.samplesPerProblem
        let judging: GenerationBudget = settings.stepWeight > 0 ? .probes(all * turns) : GenerationBudget()
        let base = GenerationBudget(references: settings.stepWeight > 0 || settings.goalWriter == .base ? 1 : 0)
        let questioning: Int = settings.goalWriter == .template ? settings.walks : 2 * settings.walks
        return .rollouts(problems: given, samples: plain) + judging + base
            + GenerationBudget(
                problems: settings.walks, trainedSequences: all, optimizerSteps: settings.steps,
                continuations: questioning + all - given * plain)
    }

    public func improve(in workshop: Workshop) async throws {
        var experience = ExperiencePool(retrieving: settings.retrieved)
        experience.keep(try await workshop.pastEpisodes(pool))
        let written = try await goals(in: workshop, adding: &experience)
        let judge = settings.stepWeight > 0 ? try await workshop.reference(.base) : nil
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { return }
            let goals = written.drawn(settings.goalsPerStep, key: workshop.seed("goals", step))
            let groups_P = try await groups(
                on: try await workshop.problems(settings.problemsPerStep), goals, with: experience, in: workshop)
            experience.keep(groups_P.joined())
            let isGood_PGT = try await Self.labels(of: groups_P, by: judge, in: workshop)
            for isGood in isGood_PGT.joined().joined().compactMap(\.self) { await workshop.record("credit/good_steps", isGood ? 1 : 0) }
            let batch = zip(groups_P, isGood_PGT).enumerated().flatMap { examples(from: $1.0, labels: $1.1, group: $0) }
            if batch.isEmpty { continue }
            // The ratio of an episode without experience is 1, so the clip applies to stripped ones alone.
            try await workshop.step(
                on: batch, objective: GroupRelative(clipHigh: settings.clipHigh, normalization: .tokens),
                optimizer: OptimizerParameters(learningRate: settings.learningRate))
        }
    }

    /// Self-questioning: the goals of new walks that pass the screening and whose reference solutions work a second time.
    ///
    /// A goal that an earlier generation has kept is practised again, since a small environment soon has no new ones.
    func goals(in workshop: Workshop, adding experience: inout ExperiencePool) async throws -> [Written] {
        if settings.walks == 0 { return [] }
        let options = workshop.sampling(temperature: settings.walkTemperature, maximumTokens: settings.maximumTokens)
        let walks = try await workshop.episodes(
            as: "explorer", on: try await workshop.problems(settings.walks), samplesPerProblem: 1, options: options
        ).flatMap(\.self)
        experience.keep(walks)
        let drawn = walks.enumerated().map { WalkGoal(of: $1, by: workshop.policy, options: options, key: workshop.seed("goal", $0)) }
        let goals = try await describing(drawn, in: workshop)
        let results = try await workshop.screen(zip(goals, walks).map { $0?.draft ?? ProblemDraft(nil, like: $1.problem) })
        var earlier = Dictionary(try await workshop.earlierWrittenProblems().map { ($0.question.lastMessage.withoutOuterSpace, $0) }) { $1 }
        let screened = zip(goals, results).compactMap { goal, result -> (goal: WalkGoal, problem: WrittenProblem, isNew: Bool)? in
            guard let goal else { return nil }
            if case .success(let problem) = result { return (goal, problem, true) }
            guard result == .failure(.repeated) else { return nil }
            let text: String = goal.draft.text?.withoutOuterSpace ?? ""
            // A model may give one text to different targets.
            guard earlier[text]?.label?.answer == goal.target else { return nil }
            return earlier.removeValue(forKey: text).map { (goal, $0, false) }
        }
        let replays = try await workshop.states(after: screened.map(\.goal.script))
        let feasible = zip(screened, replays).filter { $0.goal.isReached(in: $1) }.map(\.0)
        await workshop.count("written/unanswered", screened.count(where: \.isNew) - feasible.count(where: \.isNew))
        try await workshop.keep(
            written: feasible.filter(\.isNew).map { found in
                var problem = found.problem
                problem.label = found.goal.label
                return problem
            })
        let written = feasible.map { (problem: Problem(unanswered: $0.problem.question), goal: $0.goal) }
        for (problem, goal) in written { experience.keep(goal.actions, after: problem.question.lastMessage, solving: problem) }
        return written
    }

    /// Self-navigating: the scorable episodes on each given and each written goal, with the experience stripped from their prompts.
    func groups(
        on given: [Problem], _ written: [Written], with experience: ExperiencePool, in workshop: Workshop
    ) async throws -> [[Episode]] {
        let (policy, family, problems) = (workshop.policy, workshop.family, given + written.map(\.problem))
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let goals = Dictionary(written.map { ($0.problem.id, $0.goal) }) { $1 }, plain = settings.samplesPerProblem - settings.guided
        func episodes(as role: String, on problems: [Problem], count: Int, prefaces: [Problem.ID: String]) async throws -> [[Episode]] {
            let usage = PolicyUsage(maximumTurns: family.card.maximumTurns) { problem in
                let environment = goals[problem.id]?.environment(in: family) ?? family.environment(for: problem)
                return prefaces[problem.id].map { ExperiencePool.showing($0, in: environment) } ?? Externalised(environment)
            }
            return try await workshop.episodes(as: role, usage: usage, on: problems, samplesPerProblem: count, options: options)
        }
        var groups_P = try await workshop.rollouts(on: given, samplesPerProblem: plain, options: options)
        groups_P += try await episodes(as: "written", on: written.map(\.problem), count: plain, prefaces: [:])
        if settings.guided > 0 {
            let prefaces = try problems.reduce(into: [:]) { $0[$1.id] = try experience.preface(for: $1, by: policy) }
            for (place, guided) in try await episodes(as: "guided", on: problems, count: settings.guided, prefaces: prefaces).enumerated() {
                guard let preface = prefaces[problems[place].id] else {
                    groups_P[place] += guided
                    continue
                }
                let gain = guided.compactMap(\.verdict.reward).mean - groups_P[place].compactMap(\.verdict.reward).mean
                await workshop.record("experience/gain", gain)
                groups_P[place] += try guided.compactMap { try ExperiencePool.stripping(preface, from: $0, by: policy) }
            }
        }
        groups_P = groups_P.map { $0.filter { $0.verdict.reward != nil && $0.sampledTokens > 0 } }
        for group in groups_P.suffix(written.count) where !group.isEmpty {
            await workshop.record("goals/reached", group.accuracy)
            await workshop.record("goals/mixed", group.accuracy > 0 && group.accuracy < 1 ? 1 : 0)
        }
        return groups_P
    }

    /// Self-attributing: whether the judge calls each step good; nil without a judge, or if it cannot read the step.
    static func labels(of groups_P: [[Episode]], by judge: (any Policy)?, in source: some LogprobSource) async throws -> [[[Bool?]]] {
        guard let judge else { return groups_P.map { $0.map { $0.policyTurns.map { _ in nil } } } }
        let probes_PGT = groups_P.map { $0.map(EpisodeText.init).map { text in text.steps.indices.map(text.probe) } }
        return try await probes_PGT.mapTogether { probes_NT in
            try await probes_NT.mapTogether { try await source.probability(of: $0, by: judge).map { $0.map { $0 > 0.5 } } }
        }
    }

    /// The episodes of a group with the advantage of each step on its tokens; none if all advantages are 0.
    func examples(from episodes_G: [Episode], labels isGood_GT: [[Bool?]], group: Int) -> [TrainingExample] {
        let advantage_GT = stepAdvantages(labels: isGood_GT, rewards: episodes_G.compactMap(\.verdict.reward), weight: settings.stepWeight)
        guard advantage_GT.joined().contains(where: { $0 != 0 }) else { return [] }
        return zip(episodes_G, advantage_GT).map { episode, advantage_T in
            var rest = advantage_T[...]
            let spans = episode.turns.map { Span($0, advantage: $0.role == .policy ? rest.popFirst().map(Float.init) : nil) }
            return TrainingExample(SpanSample(question: episode.problem.question, spans: spans), group: group)
        }
    }

    /// The goals in the words of the chosen model; unchanged if the template writes them.
    private func describing(_ goals: [WalkGoal?], in workshop: Workshop) async throws -> [WalkGoal?] {
        let model: any Policy
        switch settings.goalWriter {
        case .template: return goals
        case .base: model = try await workshop.reference(.base)
        case .teacher:
            guard let teacher = await workshop.teacher else {
                throw SettingsError.outOfRange(key: "recipe.goalWriter", value: "teacher", allowed: "base, since the run has no --teacher")
            }
            model = teacher
        }
        let options = SamplingOptions(temperature: settings.walkTemperature, maximumTokens: settings.goalTokens)
        let described = try await GoalWriter(policy: model, options: options).describing(goals, in: workshop)
        for goal in described { await workshop.record("goals/described", goal == nil ? 0 : 1) }
        return described
    }
}

/// An environment that can be played in one batch with external ones.
private struct Externalised: ExternalEnvironment {
    private var inner: any Environment

    init(_ inner: any Environment) { self.inner = inner }

    var episodesAtOnce: Int? { inner.episodesAtOnce ?? Harness.defaultEpisodesAtOnce }

    mutating func reset() async -> Transition { await inner.reset() }
    mutating func step(_ action: Action) async -> Transition { await inner.step(action) }
    func close() async { await inner.close() }
}

extension AgentEvolver: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run agentevolver \(OwnUse.Rows.goals.options) --env ./env.py --model DIR --set recipe.goalWriter=base"
        return OwnUse([.init(run, "train your model in your environment, also on goals that it writes")], on: .goals)
    }
}

extension AgentEvolver: Studied {
    public static var study: any Study {
        let (arm, other) = ("agentevolver", "grpo")
        return ComparisonStudy(
            StudyCard(
                of: AgentEvolver.self,
                claim: [
                    .clause("Goals from the agent's own walks give it a learning signal.", by: "written goals teach"),
                    .clause("Step credit tells useful steps from others better than the outcome does.", by: "credit finds useful steps"),
                    .untested("Experience guides exploration.", because: "the base model was never taught to read it"),
                    .untested("All three together beat GRPO.", because: "the base model cannot use one of them"),
                ],
                planned: ["Each addition needs fewer steps than GRPO to reach a given success, and all three together the fewest."],
                departures: ["The claim is the mechanism. The lead in success and the effect of experience are only reported."],
                units: ["goals/mixed": .share, "credit auroc": .share, "outcome auroc": .share, "judge auroc": .share],
                quantity: StudyQuantity("success", title: "sealed problems solved, one sample each"), curves: [],
                notes: [
                    "The study does not show the paper's gain in success, and uses a text grid instead of apps and tools.",
                    "Keydoor, level 2, one generation. A mixed group shows that a goal is neither trivial nor out of reach, not that the "
                        + "policy reads it.",
                    "The AUROCs are measured before training, on groups of four episodes on sealed problems. They rank steps by their "
                        + "advantage with and without step credit, and by the judge's label; a step is useful if it brings the "
                        + "exit nearer.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.091, isOtherDesign: true)
            ).comparing("agentevolver", with: "grpo").addingSeeds(upTo: 16),
            tuning: .rate(other, among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .baselineLearns(other, on: "success"),
                .learns(arm, on: "success"),
                .isPositive("can judge", arm, on: "judge auroc", above: 0.5, weight: .presupposed),
                .isPositive("written goals teach", arm, on: "goals/mixed", above: 0.25, weight: .core),
                .exceedsWithin("credit finds useful steps", arm, "credit auroc", over: "outcome auroc", weight: .core),
                .derived("experience helps", "the gain in reward by experience", of: [arm], is: .above(0), weight: .reported) {
                    (results) throws(StudyError) in try results.values("experience/gain", of: arm)
                },
                .exceeds("the agent gains", arm, over: other, on: "success", weight: .reported),
            ]
        ) { scale, learningRate in
            let steps = scale.pick(12, quick: 1)
            let problems = scale.pick(3, quick: 1)
            let measured = scale.pick(300, quick: 4)
            let judged = scale.pick(16, quick: 2)
            let all = Settings().with {
                ($0.steps, $0.problemsPerStep, $0.goalsPerStep, $0.samplesPerProblem) = (steps, problems, problems, 4)
                ($0.walks, $0.retrieved) = (scale.pick(24, quick: 3), 1)
                $0.learningRate = learningRate
            }
            let none = Settings().with {
                ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (steps, 2 * problems, 4)
                ($0.walks, $0.guidedShare, $0.stepWeight) = (0, 0, 0)
                $0.learningRate = learningRate
            }
            let trained = [(other, "none of the three additions", none), (arm, "all three", all)].map { name, summary, settings in
                let course = ["task": "keydoor", "levels": "2", "generations": "1", "problems": "\(measured)", "judged": "\(judged)"]
                return StudyArm(
                    name, summary, budget: .own(because: "the arms practise equally many groups, and written goals are shorter"),
                    settings: StudyArm.text(of: settings, in: AgentEvolver.self, besides: course)
                ) { try await AgentEvolver(settings: settings).measurements(problems: measured, judged: judged, on: $0) }
            }
            return [KeydoorSuccess.base(problems: measured)] + trained
        }
    }

    private func measurements(problems count: Int, judged: Int, on bench: StudyBench) async throws -> Measurements {
        let family = KeydoorFamily(), problems = try bench.problems(count, of: family, levels: [2])
        let options = bench.sampling(family, temperature: 1)
        var measurements = Measurements()
        if settings.stepWeight > 0 {
            let groups_P = try await bench.attempts(
                on: Array(problems.prefix(judged)), of: family, samplesPerProblem: 4, options: options, stream: "credit \(bench.seed)")
            let isGood_PGT = try await Self.labels(of: groups_P, by: bench.policy, in: bench)
            let isUseful = groups_P.joined().flatMap { family.turns(of: EpisodeText($0).steps.map(\.action), on: $0.problem).map(\.isGood) }
            for (name, weight) in [("credit auroc", settings.stepWeight), ("outcome auroc", 0)] {
                let advantages = zip(groups_P, isGood_PGT).flatMap {
                    stepAdvantages(labels: $1, rewards: $0.compactMap(\.verdict.reward), weight: weight).joined()
                }
                measurements[name] = areaUnderROC(advantages, truths: isUseful)
            }
            measurements["judge auroc"] = areaUnderROC(isGood_PGT.joined().joined().map { $0 == true ? 1 : 0 }, truths: isUseful)
        }
        try await bench.train(self, on: family, levels: [2], generations: 1) { generation in
            for name in Self.metrics.map(\.name) + ["written/kept"] { measurements[name] = generation.metrics[name] }
        }
        try await KeydoorSuccess.measure(on: problems, by: bench, into: &measurements)
        return measurements
    }
}
