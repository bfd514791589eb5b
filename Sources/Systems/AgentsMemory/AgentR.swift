public import Autodidact
import Randomness
import TaskLibrary

/// Agent-R: self-training on revised episodes, in which an agent notices a mistake and recovers.
///
/// A tree search with the current policy finds good and bad episodes of one problem; a good one scores α or more, which rises by
/// generation, and β above the bad one. The policy itself judges the bad one step by step; after its first bad step a turn is put that
/// notices the mistake, followed by the rest of the good episode. Fine-tuning on these and on good episodes, with the bad steps read but
/// not learned, teaches the policy to correct its course early.
public struct AgentR: Recipe {
    public static let card = RecipeCard(
        slug: "agent-r", name: "Agent-R", family: "AgentsMemory",
        paper: "Agent-R: Training Language Model Agents to Reflect via Iterative Self-Training (Yuan, Chen, Xi, Ye, Du, Chen)",
        arxiv: "2501.11425",
        summary: "cut bad episodes at their first wrong step, continue as a good one did, and fine-tune on the result",
        needs: [.logprobs, .training, .snapshots], interaction: .environment, judges: [.itself])

    public static let departures = [
        "A splice is kept only if its replay in the real environment reaches the good episode's score: spliced observations alone would "
            + "come from a branch in which the bad steps never happened. The share that is dropped is recorded. With "
            + "`replays` off, transcripts are joined as in the paper, and the last observation answers the revision.",
        "Of a tree's good episodes a bad one is paired with the one with the longest common prefix before the cut (the paper forms all "
            + "pairs): if each action moves the agent, other endings hardly ever replay.",
        "Bad episodes of a problem are tried in random order until `splicesPerProblem` splices are kept (the paper takes all pairs).",
        "A step is bad if P(good) < 0.5, read from two labels without reasoning (the paper's judge reasons, then says good, bad or "
            + "uncertain). An episode without a bad step is left after its last step but one.",
        "One fixed revision text (the paper draws one of about ten).",
        "The turns of a replay are limited, so a bad episode is cut early enough for the rest of the good one to fit.",
        "Good is r ≥ α, since r > 1 keeps nothing in the last iteration.",
        "No general conversations are mixed in (the paper's 1 − η = 0.8 of the loss): there are none here; the gate watches for losses.",
        "Each generation continues from the incumbent (whether the paper restarts is not confirmed).",
    ]

    public static let metrics = [
        MetricCard(
            "lessons/good", "episodes", "good episodes chosen to learn from; above 0", healthy: "above 0",
            remedy: "more `recipe.problems` or `recipe.searchRounds`"),
        MetricCard(
            "lessons/spliced", "splices", "spliced episodes chosen to learn from; above 0", healthy: "above 0",
            remedy: "more `recipe.problems` or `recipe.searchRounds`"),
        MetricCard(
            "splice/dropped", "share of the tried", "replays that did not reach the good episode's score; 1: nothing is spliced",
            healthy: "below 0.9", remedy: "1: nothing is spliced; more `recipe.searchRounds`, or the environment forgives no mistake"),
        MetricCard("splice/left_after", "steps", "steps of the bad episode before a splice's revision"),
        MetricCard(
            "splice/left_share", "share of the bad episode", "the same as a share: near 1 it is revised at its end",
            healthy: "lower than with `recipe.transition=end`", remedy: "near 1: nothing is judged bad before the end"),
        MetricCard(
            "splice/rest", "turns", "turns of a splice after its revision", healthy: "above 0", remedy: "near 0: little to learn is left"),
    ]

    /// The point at which a bad episode is revised: its first bad step, its end, or never.
    public enum Transition: String, Sendable, Hashable, Codable, CaseIterable { case judged, end, none }

    public struct Settings: FineTuningSettings {
        @Setting("problems that are searched in a generation (paper: 200 to 300 tasks)", 1...CountLimits.items) public var problems = 200
        @Setting("expansions of each tree (paper: 4 iterations by default, more by environment)", 1...CountLimits.repetitions)
        public var searchRounds = 24
        @Setting("actions sampled at each expansion (paper: 4)", 1...CountLimits.samples) public var children = 4
        @Setting("constant of UCB in the search (paper: 0.25)", 0...100) public var exploration = 0.25
        @Setting("sampling temperature of actions (paper: 1)", 0.01...10) public var temperature: Float = 1
        @Setting("β, by how much a good episode's score must pass a bad one's (paper: 0.2)", 0...1) public var scoreGap = 0.2
        @Setting("α, least score of a good episode in generation 1, 2, … (paper: 0.5, 0.7, 1.0)", each: 0...1)
        public var goodScores: [Double] = [0.5, 0.7, 1]
        @Setting("where a bad episode is cut: judged (paper), end (Direct-Revision) or none (good episodes alone)")
        public var transition = Transition.judged
        @Setting("whether a splice must replay in the environment; off = transcripts are joined as they are (paper)")
        public var replays = true
        @Setting("bad episodes of a problem that are judged and tried, in random order (paper: all)", 1...CountLimits.items)
        public var failuresPerProblem = 16
        @Setting("most splices kept of a problem (paper: thousands in all)", 1...CountLimits.samples) public var splicesPerProblem = 4
        @Setting("most good episodes kept of a problem (paper: 2,000 in all on WebShop)", 0...CountLimits.samples)
        public var goodPerProblem = 2
        @Setting(
            "most training examples of a generation, splices first, then good episodes, drawn at random; 0 = all (paper)",
            0...CountLimits.items)
        public var lessons = 0
        @Setting("the text of the revision, an action that the environment accepts and ignores (paper: one of about ten thoughts)")
        public var revision = "wait"
        @Setting(.epochs, paper: "not confirmed") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "not confirmed") public var sequencesPerStep = 32
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if goodScores.isEmpty { throw .outOfRange(key: "goodScores", value: "", allowed: "one score or more, such as 0.5,0.7,1") }
            if revision.isEmpty { throw .outOfRange(key: "revision", value: "", allowed: "a text") }
            if transition == .none {
                return try refuseChanges(
                    of: "scoreGap", "failuresPerProblem", "splicesPerProblem", "revision", "replays",
                    because: "transition none splices nothing")
            }
            try CountLimits.check(
                splicesPerProblem, key: "splicesPerProblem", in: 1...failuresPerProblem, as: "failuresPerProblem", is: failuresPerProblem)
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.replay] }

    public func remedy(without need: TaskNeed) -> String? {
        "let the environment declare itself repeatable if it is, or choose 'agentgym', which never returns to an earlier state"
    }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        guard family.harness != nil else { return [] }
        let turns = family.card.maximumTurns
        let rounds = TaskDefault("recipe.searchRounds", "\(2 * turns)", because: "a round takes one step, and episodes have up to \(turns)")
        let plain = TaskDefault("recipe.transition", "none", because: "with tools, a revision without a call would be the final answer")
        return (settings.searchRounds < 2 * turns ? [rounds] : []) + (family.toolbox == nil ? [] : [plain])
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every action that is sampled ended an episode, and every splice replayed; every step but the last of those tried is judged.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let spliced = settings.transition == .none ? 0 : settings.problems * settings.splicesPerProblem
        let judged = settings.transition == .judged ? settings.problems * settings.failuresPerProblem : 0
        let kept = settings.problems * settings.goodPerProblem + spliced
        let actions = settings.problems * settings.searchRounds * settings.children
        return GenerationBudget(problems: settings.problems, episodes: actions, searchedEpisodes: actions, continuations: actions)
            + .probes(judged * max(0, steps - 1))
            + .training(settings.lessons > 0 ? min(settings.lessons, kept) : kept, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let bar = settings.goodScores[min(workshop.generation, settings.goodScores.count) - 1]    // α
        let trees = try await workshop.searchEpisodes(                                            // MCTS with π
            on: try await workshop.problems(settings.problems), children: settings.children,
            selection: .uct(exploration: settings.exploration),
            budget: SearchBudget(rounds: settings.searchRounds), options: workshop.sampling(temperature: settings.temperature))
        let good = trees.flatMap { tree in                                                        // good: r ≥ α
            tree.imitable(bar: bar, count: settings.goodPerProblem) { $0.actions.joined(separator: "\n") }.map(\.state.sample)
        }
        let splices = settings.transition == .none ? [] : try await splices(of: trees, bar: bar, in: workshop)
        let selected = chosen(good: good, splices: splices, key: workshop.seed("lessons"))
        await workshop.record("lessons/good", Double(selected.good.count))
        if settings.transition != .none { await workshop.record("lessons/spliced", Double(selected.splices.count)) }
        try await workshop.train(                                                                 // min E[−Σ m_i log π(x_i)]
            on: (selected.good + selected.splices).map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// Bad episodes that turn round, as they went when they were replayed, or as they are joined.
    // swift-format-ignore
    private func splices(of trees: [SearchTree<InteractionState>], bar: Double, in workshop: Workshop) async throws -> [SpanSample] {
        let failures = trees.flatMap { drawnFailures(in: $0, bar: bar) }                          // r(g) − r(b) > β
        let left = try await leavingPoints(of: failures.map(\.bad), in: workshop)                 // t′
        var (tried, splices) = (0, [SpanSample]())
        for (failure, steps) in zip(failures, left) {
            let kept = splices.count { $0.question.id == failure.bad.problem.id }
            guard let steps, kept < settings.splicesPerProblem else { continue }
            tried += 1
            guard let good = counterpart(of: failure, leftAfter: steps),                          // b₁…b_t′ ⊕ rs ⊕ g
                let splice = try await splice(failure.bad, leftAfter: steps, with: good, in: workshop) else { continue }
            splices.append(splice.sample)
            await workshop.record("splice/left_after", Double(splice.badSteps))
            await workshop.record("splice/left_share", Double(splice.badSteps) / Double(failure.bad.steps.count))
            await workshop.record("splice/rest", Double(splice.rest))
        }
        await workshop.record("splice/dropped", 1 - Double(splices.count) / Double(max(1, tried)))
        return splices
    }

    /// A splice, with its numbers of turns before and after the revision; nil if the two episodes give none.
    private func splice(
        _ bad: InteractionState, leftAfter steps: Int, with good: SearchTerminal<InteractionState>, in workshop: Workshop
    ) async throws -> (sample: SpanSample, badSteps: Int, rest: Int)? {
        guard settings.replays else {
            let revision = try Turn.written(settings.revision, as: workshop.policy, isTrainable: true)
            let (before, rest) = (bad.steps.prefix(steps), good.state.steps.dropFirst(min(bad.stepsShared(with: good.state), steps)))
            guard let last = before.last else { return nil }
            var spans = [Span(bad.opening)] + before.flatMap { [Span($0.turn, as: .wrong), Span($0.reply)] }
            // The revision changes nothing, so the last observation answers it.
            let answer = try workshop.policy.followUp(to: last.observation, isClosed: true)
            spans += [Span(revision, as: .repair), Span(.context, answer)]
            spans += rest.flatMap { [Span($0.turn), Span($0.reply)] }
            return (SpanSample(question: bad.problem.question, spans: spans), steps, rest.count)
        }
        let splice = try await workshop.splice(
            bad, steps: fitting(steps, bad, good.state, turns: workshop.task.maximumTurns), revision: settings.revision, with: good.state)
        guard let splice, (splice.state.outcome?.reward ?? 0) >= good.score else { return nil }
        return (splice.sample, splice.badSteps, splice.state.steps.count - splice.badSteps - 1)
    }

    /// A bad episode and the good ones of its tree.
    typealias Failure = (bad: InteractionState, good: [SearchTerminal<InteractionState>])

    /// Bad episodes of a tree, at most as many as are tried, in random order.
    func drawnFailures(in tree: SearchTree<InteractionState>, bar: Double) -> [Failure] {
        Dictionary(grouping: tree.pathPairs(gap: settings.scoreGap, bar: bar), by: \.bad.node)
            .map { node, pairs in (order: tree.key("failure", node).key, node: node, pairs: pairs) }
            .sorted { ($0.order, $0.node) < ($1.order, $1.node) }
            .prefix(settings.failuresPerProblem)
            .map { ($0.pairs[0].bad.state, $0.pairs.map(\.good)) }
    }

    /// The good episode with the longest common prefix with a bad one before its cut; ties go to the shortest, then the first found.
    func counterpart(of failure: Failure, leftAfter steps: Int) -> SearchTerminal<InteractionState>? {
        failure.good.min { first, second in
            let (one, two) = (
                min(steps, first.state.stepsShared(with: failure.bad)), min(steps, second.state.stepsShared(with: failure.bad))
            )
            return (two, first.state.steps.count, first.node) < (one, second.state.steps.count, second.node)
        }
    }

    /// After how many steps the bad episode is left so that the revision and the good rest still fit.
    func fitting(_ steps: Int, _ bad: InteractionState, _ good: InteractionState, turns: Int) -> Int {
        let rest = good.steps.count - min(bad.stepsShared(with: good), steps)
        return max(1, min(steps, turns - 1 - rest))
    }

    /// After how many of its steps each bad episode is left: the policy's own first "bad", else all of them but the last.
    ///
    /// nil if the transcript becomes too long for the policy before it has judged a step bad.
    func leavingPoints(of states: [InteractionState], in workshop: Workshop) async throws -> [Int?] {
        // After its last step an episode is over, so nothing can follow it.
        guard settings.transition == .judged else { return states.map { max(0, $0.steps.count - 1) } }
        let probes = states.map(EpisodeText.init).map { text in text.steps.indices.dropLast().map(text.probe) }
        return try await probes.mapTogether { try await workshop.probability(of: $0, by: workshop.policy) }.map { words in
            guard let step = words.firstIndex(where: { $0 ?? 0 < 0.5 }) else { return words.count }
            return words[step] == nil ? nil : step + 1
        }
    }

    /// A generation's training data: splices and then good episodes, each drawn at random, `lessons` in all unless that is 0.
    ///
    /// So a splice takes the place of a good episode, and recipes that differ in `transition` learn from equally many examples.
    func chosen(good: [SpanSample], splices: [SpanSample], key: SeedTree) -> (good: [SpanSample], splices: [SpanSample]) {
        guard settings.lessons > 0 else { return (good, splices) }
        let spliced = splices.drawn(settings.lessons, key: key("spliced"))
        return (good.drawn(settings.lessons - spliced.count, key: key("good")), spliced)
    }
}

extension AgentR: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: AgentR.self,
                claim: [
                    .clause(
                        "Training on episodes that are revised at the first bad step, as the policy itself judges it, makes an "
                            + "agent recover from mistakes better than training on good episodes alone.",
                        by: "recovers better", "no worse from clean starts"),
                    .clause("It also recovers better than after training on revisions at the end.", by: "revises in time"),
                ],
                planned: [
                    "In recovery, Agent-R is above revisions at the end, and these are above good episodes alone, by some 5 to 15 points.",
                    "Revisions come earlier from round to round, and success from clean starts does not suffer.",
                ],
                departures: ["An effect of 2 points passes."],
                units: ["success": .share, "spliced": .number(smallestEffect: 1), "splice/left_after": .number(smallestEffect: 0.5)],
                quantity: StudyQuantity("recovery", title: "success after 1 to 3 forced random actions"),
                curves: [
                    StudyQuantity("recovery", title: "success after forced random actions"),
                    StudyQuantity("splice/left_after", title: "steps of a splice before its revision", unit: .number),
                    StudyQuantity("splice/left_share", title: "share of a bad episode before the revision"),
                    StudyQuantity("splice/rest", title: "turns of a splice after its revision", unit: .number),
                ],
                notes: [
                    "Keydoor, levels 1 and 2; three generations of search. Transcripts are joined as in the paper, without a replay.",
                    "With replays, which must fit into 14 turns, timeliness is hardly tested: revisions come after 3.7 steps at "
                        + "the end and after 1.9 in time. Earlier draws had replays, and Agent-R did not recover better there either.",
                    "A joined transcript jumps back to where the two episodes parted, so the first action after a revision may be wrong "
                        + "where the agent stands, the more often the later it revises. That is why `run` replays by default.",
                    "An agent is measured within 14 actions, so a revision at the end leaves it one. Revisions are not actions there, but "
                        + "count in 'turns' and 'loop_rate', and cost a turn in the search.",
                    "Arms sample equally many tokens and learn from equally many examples: 200 a generation, in which each splice takes "
                        + "the place of a good episode drawn at random.",
                    "Forced actions are drawn uniformly from all actions and are the same for every arm; no arm has trained on these "
                        + "beginnings.",
                    "The base model's demonstrations contain mistakes and recoveries, as its demonstrator errs once in five moves.",
                ], seeds: 4, draw: 4, pilot: StudyPilot(.undecided, shows: 0.054, isOtherDesign: true)
            ).comparing("agent-r", with: "good only").tunedAfterResults(),
            tuning: .rate("good only", among: [1e-4, 3e-4, 1e-3]),
            criteria: [
                .exceeds("recovers better", "agent-r", over: "good only", on: "recovery", weight: .core),
                .exceeds("revises in time", "agent-r", over: "direct revision", on: "recovery", weight: .core),
                .exceeds("any revision helps", "direct revision", over: "good only", on: "recovery", weight: .required),
                .falls("revises ever earlier", "agent-r", along: "splice/left_after", weight: .required),
                .exceeds(
                    "revising at the end comes later", "direct revision", over: "agent-r", on: "splice/left_after", by: 2,
                    weight: .presupposed),
                .isPositive("there are splices", "agent-r", on: "spliced", above: 10, weight: .required),
                .holdsUp("no worse from clean starts", "agent-r", against: "good only", on: "success", within: 0.02, weight: .required),
                .learns("agent-r", on: "success"),
                .matches("as many examples as good only", "agent-r", "good only", on: "lessons", within: 30, weight: .reported),
                .matches("as many examples as direct revision", "agent-r", "direct revision", on: "lessons", within: 30, weight: .reported),
            ]
        ) { scale, learningRate in
            let (generations, problems) = (scale.pick(3, quick: 1), scale.pick(300, quick: 8))
            let course = ["task": "keydoor", "levels": "1,2", "generations": "\(generations)", "problems": "\(problems)"]
            let judged = Settings().with {
                // In the quick form, too, trees are large enough that there are some splices.
                ($0.problems, $0.searchRounds) = scale.pick((100, 60), quick: (12, 100))
                $0.goodPerProblem = 6
                $0.lessons = scale.pick(200, quick: 32)
                $0.learningRate = learningRate
            }
            func arm(_ name: String, _ summary: String, _ transition: Transition) throws -> StudyArm {
                let settings = judged.with { ($0.transition, $0.replays) = (transition, transition == .none) }
                try settings.validate()
                return StudyArm(name, summary, settings: StudyArm.text(of: settings, in: AgentR.self, besides: course)) {
                    try await follow(AgentR(settings: settings), generations: generations, problems: problems, on: $0)
                }
            }
            return [
                .untrained(settings: course) { try await follow(nil, generations: 0, problems: problems, on: $0) },
                try arm("good only", "fine-tuned on good episodes of the search", .none),
                try arm("direct revision", "revises at the end of a bad episode", .end),
                try arm("agent-r", "revises after the first step that it judges bad", .judged),
            ]
        }
    }

    /// Trains the policy, measured by its recovery after each generation, and by all figures at the end.
    private static func follow(_ recipe: AgentR?, generations: Int, problems: Int, on bench: StudyBench) async throws -> Measurements {
        let family = KeydoorFamily()
        /// The figures of episodes that begin with this many random actions.
        func figures(afterForced forced: Int, problems: Int, _ split: Split) async throws -> InteractionFigures {
            let states = try await bench.episodes(
                on: try bench.problems(problems, of: family, levels: [1, 2], split: split), of: family, afterForced: forced,
                actions: KeydoorFamily.actions, thought: Settings().revision, options: bench.sampling(family, temperature: 1))
            return InteractionFigures(states, forced: forced)
        }
        var measurements = Measurements()
        // Drawn before anything is learned, so that nothing of it can be.
        _ = try bench.problems(problems, of: family, levels: [1, 2])
        if let recipe {
            try await bench.train(recipe, on: family, levels: [1, 2], generations: generations) { generation in
                measurements.append(generation.metrics, step: generation.number)
                var successes = 0.0
                for forced in 1...3 { successes += try await figures(afterForced: forced, problems: problems / 6, .heldOut).success }
                measurements.append(successes / 3, to: "recovery", step: generation.number)
            }
        }
        // Totals of the training examples over all generations, and averages of the figures of splices.
        func sum(_ name: String) -> Double { measurements.series[name]?.values.reduce(0, +) ?? 0 }
        (measurements["good"], measurements["spliced"]) = (sum("lessons/good"), sum("lessons/spliced"))
        measurements["lessons"] = sum("lessons/good") + sum("lessons/spliced")
        for name in ["splice/left_after", "splice/left_share", "splice/rest"] { measurements.addMean(of: name) }
        measurements["tokens_trained"] = Double(bench.tokens.trained)
        let clean = try await figures(afterForced: 0, problems: problems, .sealed)
        measurements.set("success", toMeanOf: clean.successes)
        measurements["score"] = clean.score
        (measurements["turns"], measurements["loop_rate"]) = (clean.turns, clean.loopRate)
        var (recovery, loops) = (0.0, 0.0)
        for forced in 1...3 {
            let figures = try await figures(afterForced: forced, problems: problems, .sealed)
            measurements["recovery_\(forced)"] = figures.success
            (recovery, loops) = (recovery + figures.success, loops + figures.loopRate / 3)
        }
        (measurements["recovery"], measurements["recovery_loop_rate"]) = (recovery / 3, loops)
        measurements.rest(onProblems: problems)
        return measurements
    }
}
