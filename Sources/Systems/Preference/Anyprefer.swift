public import Autodidact
import Foundation
import Randomness
import TaskLibrary
import Texts

/// Preference pairs from a judge that gathers evidence with tools; a grader checks each pair, and a rejected one is made again.
///
/// The tools are the judge's: the policy answers without them, in training and before the gate. No verdict decides about a pair.
public struct Anyprefer: Recipe {
    public static let card = RecipeCard(
        slug: "anyprefer", name: "Anyprefer", family: "Preference",
        paper: "Anyprefer: An Agentic Framework for Preference Data Synthesis (Zhou et al.)", arxiv: "2504.19276",
        summary: "DPO on pairs that a judge with tools ranks, and that are made again until a grader accepts them",
        needs: [.logprobs, .training, .snapshots], interaction: .any, judges: [.itself])

    public static let departures = [
        "The judge chooses its tool calls by working on the problem itself; the paper assigns tools by the kind of task.",
        "A response's score is the judge's probability of yes; the paper's judge reasons and writes scores.",
        "The grader is the judge, asked which of the two is better, in both orders; the paper has a separate reward model.",
        "After a rejection the judge advises the policy on that problem and gathers new evidence; the paper edits both prompts by "
            + "textual gradients.",
    ]

    public static let metrics = [
        MetricCard(
            "synthesis/accepted", "share", "problems whose pair the grader accepted, in any round", healthy: "above 0",
            remedy: "a lower `recipe.threshold`, or a stronger `--teacher`"),
        MetricCard(
            "synthesis/right", "share", "accepted pairs whose chosen response has the higher true reward; for the record only",
            healthy: "right above reversed", remedy: "a stronger `--teacher`"),
        MetricCard("synthesis/reversed", "share", "accepted pairs whose rejected response has the higher true reward; likewise"),
        MetricCard(
            "synthesis/evidence", "share", "rounds of a problem in which the judge got a result from a tool", healthy: "above 0",
            remedy: "a `--teacher` that can call tools"),
    ]

    public static let preferences: PreferenceSource? = .own
    public static let teacherAssignment: String? = "judge=teacher"

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("the judge and grader: base, or teacher, which --teacher sets (paper: a stronger model)")
        public var judge = FeedbackModel.base
        @Setting("whether the judge gathers evidence with the tools of --tools") public var usesTools = true
        @Setting("most rounds of sampling, judging and grading for a problem (paper: about 3)", 1...10) public var rounds = 3
        @Setting("the grader's least probability of a pair's order (paper: not disclosed)", 0...1) public var threshold = 0.7
        @Setting("token limit of the judge's advice after a rejection; 0 = the policy only answers again", 0...CountLimits.repetitions)
        public var adviceTokens = 64
        @Setting(.problems) public var problems = 200
        @Setting(.group, paper: "5") public var samplesPerProblem = 5
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.beta, paper: "not confirmed") public var beta = 1.0
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if rounds == 1 { try refuseChanges(of: "adviceTokens", because: "with rounds 1 no pair is made again") }
        }
    }

    /// A problem that has no accepted pair yet.
    private struct Item {
        let problem: Problem
        var evidence = ""
        var advice: String?
        var pair: (chosen: Episode, rejected: Episode)?
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.judge == .teacher }

    public var taskNeeds: [TaskNeed] { settings.usesTools ? [.tools] : [] }

    public func remedy(without need: TaskNeed) -> String? { "name some with --tools, or set recipe.usesTools=false" }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        waiving(.tools, by: "recipe.usesTools", "false", on: family, levels: levels)
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        if family.toolbox != nil && !settings.usesTools {
            throw .noEffect(key: "--tools", because: "the policy answers without tools, and recipe.usesTools is false")
        }
        guard family.toolbox == nil && family.card.maximumTurns > 1 else { return }
        throw .outOfRange(key: "task", value: family.card.slug, allowed: "for anyprefer, tasks of one answer, with or without --tools")
    }

    /// One answer, without tools.
    public func usage(of family: any TaskFamily) -> PolicyUsage {
        let verifier = family.verifier
        return PolicyUsage(maximumTurns: 1) { SingleTurnEnvironment(problem: $0, verifier: verifier) }
    }

    public var budget: GenerationBudget {
        let (problems, samples) = (settings.problems, settings.samplesPerProblem)
        let (rounds, retries) = (problems * settings.rounds, problems * (settings.rounds - 1))
        let written = (settings.usesTools ? rounds : 0) + retries * (samples + (settings.adviceTokens > 0 ? 1 : 0))
        return .rollouts(problems: problems, samples: samples) + GenerationBudget(continuations: written)
            + settings.judge.budget(probes: rounds * (samples + 2)) + .pairs(problems, by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        let pairs = try await pairs(in: workshop)
        try await workshop.blind.learn(pairs, objective: Pairwise(beta: settings.beta), reference: .generationStart, plan: settings.plan)
    }

    /// The accepted pairs, as answers to their questions without advice.
    func pairs(in workshop: Workshop) async throws -> [PreferencePair] {
        let judge = try await settings.judge.policy(chosenBy: "recipe.judge", in: workshop)
        let problems = try await workshop.problems(settings.problems)
        var (open, pairs) = (problems.map { Item(problem: $0) }, [PreferencePair]())
        for round in 1...settings.rounds where !open.isEmpty {
            if round > 1 && settings.adviceTokens > 0 { try await advise(&open, by: judge, in: workshop) }
            if settings.usesTools { try await gatherEvidence(for: &open, by: judge, in: workshop) }
            try await rank(try await candidates(for: open, round: round, in: workshop), for: &open, by: judge, in: workshop)
            let grade_P = try await grades(of: open, by: judge, in: workshop)
            let isAccepted_P = grade_P.map { $0.map { $0 >= settings.threshold } ?? false }
            for (item, isAccepted) in zip(open, isAccepted_P) where isAccepted { pairs += try await accept(item, in: workshop) }
            open = zip(open, isAccepted_P).filter { !$1 }.map(\.0)
        }
        await workshop.record("synthesis/accepted", Double(pairs.count) / Double(problems.count))
        return pairs
    }

    private func candidates(for items: [Item], round: Int, in workshop: Workshop) async throws -> [[Episode]] {
        let (problems, count) = (items.map(\.problem), settings.samplesPerProblem)
        let options = workshop.sampling(temperature: settings.temperature)
        if round == 1 { return try await workshop.rollouts(on: problems, samplesPerProblem: count, options: options) }
        // Advice may take at most half of the room that a question leaves.
        let policy = workshop.policy
        let asked = try items.map { item in
            guard let advised = item.advice.map(item.problem.prefaced) else { return item.problem }
            let (before, after) = try (policy.prompt(asking: item.problem.question).count, policy.prompt(asking: advised.question).count)
            return 2 * after < policy.contextLength + before ? advised : item.problem
        }
        return try await workshop.episodes(
            as: "advised", usage: workshop.family.usage(prefacing: problems), on: asked, samplesPerProblem: count, options: options)
    }

    /// Lets the judge work on each problem with the tools, and keeps its calls and their results, but not its answer.
    private func gatherEvidence(for items: inout [Item], by judge: any Policy, in workshop: Workshop) async throws {
        let groups_P = try await workshop.episodes(
            as: "judge", by: judge, on: items.map(\.problem), samplesPerProblem: 1, options: workshop.sampling(temperature: 0.7))
        for (place, group) in groups_P.enumerated() {
            let steps = group.flatMap { EpisodeText($0).steps }.filter { !$0.observation.isEmpty }
            await workshop.record("synthesis/evidence", steps.isEmpty ? 0 : 1)
            if steps.isEmpty { continue }
            items[place].evidence = Self.evidence(of: steps)
        }
    }

    /// Pairs the complete responses with the judge's highest and lowest score, if these differ.
    private func rank(_ groups_P: [[Episode]], for items: inout [Item], by judge: any Policy, in workshop: Workshop) async throws {
        let distinct_P = groups_P.map { selectDistinct(from: $0.filter(\.isComplete), count: $0.count, key: workshop.seed("distinct")) }
            .map { $0.count > 1 ? $0 : [] }
        let probes_PG = zip(items, distinct_P).map { item, group in
            group.map { LabelProbe.isCorrect($0.canonicalResponse, to: Self.question(item.problem, with: item.evidence)) }
        }
        let score_PG = try await probes_PG.mapTogether { try await workshop.firstLabel(of: $0, by: judge) }
        for place in items.indices {
            let ranked = zip(distinct_P[place], score_PG[place]).compactMap { episode, score in score.map { (episode: episode, score: $0) }
            }
            .sorted { $0.score > $1.score }
            items[place].pair = ranked.first.flatMap { best in
                ranked.last.flatMap { best.score > $0.score ? (best.episode, $0.episode) : nil }
            }
        }
    }

    /// The grader's probability of each pair's order, as the mean over both positions; nil without a pair, or if it cannot be read.
    private func grades(of items: [Item], by grader: any Policy, in workshop: Workshop) async throws -> [Double?] {
        let probes_P = items.map { item -> [LabelProbe] in
            guard let texts = item.pair.map({ [$0.canonicalResponse, $1.canonicalResponse] }) else { return [] }
            return [0, 1].map { .preference(texts[$0], over: texts[1 - $0], for: Self.question(item.problem, with: item.evidence)) }
        }
        return try await probes_P.mapTogether { try await workshop.firstLabel(of: $0, by: grader) }.map { said in
            let known = said.compactMap(\.self)
            return known.count == 2 ? (known[0] + 1 - known[1]) / 2 : nil
        }
    }

    private func advise(_ items: inout [Item], by judge: any Policy, in workshop: Workshop) async throws {
        let prompts = items.map { item in
            EpisodeText.lines(Self.question(item.problem, with: item.evidence).prompt)
                + (item.pair.map { "An assistant answered:\n\($0.chosen.canonicalResponse)\n" } ?? "")
                + "Give one sentence of advice on how to answer well, without the answer.\n"
        }
        for (place, advice) in try await workshop.greedyReplies(to: prompts, by: judge, tokens: settings.adviceTokens).enumerated() {
            items[place].advice = advice
        }
    }

    private func accept(_ item: Item, in workshop: Workshop) async throws -> [PreferencePair] {
        guard let (chosen, rejected) = item.pair else { return [] }
        if let high = chosen.verdict.reward, let low = rejected.verdict.reward {
            await workshop.record("synthesis/right", high > low ? 1 : 0)
            await workshop.record("synthesis/reversed", high < low ? 1 : 0)
        }
        let question = item.problem.question, context = try workshop.policy.prompt(asking: question)
        let examples = [chosen, rejected].map {
            TrainingExample(question: question, sequence: TrainingSequence(context: context, targets: $0.attempt.completion))
        }
        return [PreferencePair(examples[0], reward: 1, examples[1], reward: 0)]
    }

    private static func evidence(of steps: [(action: String, observation: String)]) -> String {
        "Evidence:\n"
            + steps.map { EpisodeText.lines(Reflection.shortened($0.action)) + Reflection.shortened($0.observation) + "\n" }.joined()
    }

    /// The question as the judge reads it: its text, then the evidence.
    private static func question(_ problem: Problem, with evidence: String) -> Question {
        let text = evidence.isEmpty ? problem.prompt : EpisodeText.lines(problem.prompt) + evidence
        return problem.question.problem(asking: AskedConversation([ConversationTurn(.user, text)])).question
    }
}

extension Anyprefer: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(
                "\(run) --tools python --set recipe.threshold=0.5", "train your chat model on pairs that it ranks with the help of the tool"
            ),
            .init("\(run) --teacher TEACHER", "let a stronger model judge; with --tools as well, it gathers the evidence"),
        ])
    }
}

extension Anyprefer: Studied {
    /// Questions about the colour of numbered items, which only a table knows, so that a judge without the tool can only guess.
    struct Colours: TaskFamily, LineToolbox {
        let card = TaskCard(
            slug: "colours", summary: "Name the colour of an item.", levels: [TaskLevel(1, "three colours")], defaultLevels: [1],
            maximumResponseTokens: 8, maximumTurns: 2)
        let verifier: any Verifier = EqualText()
        let tools = [ToolDefinition(name: "look", summary: "Looks the item up.", required: [:])]
        let isRepeatable = true
        var toolbox: (any Toolbox)? { self }

        private static let (colours, call) = (["red", "blue", "green"], "look:")

        /// Teaches to guess, to call the tool, and to judge and compare answers, with evidence and without.
        static let prelude = DemonstrationTask.prelude("colours-and-judge", count: 2400, epochs: 4) { index, key in
            var generator = key.generator
            let (item, truth, guess) = (generator.index(below: 1000), generator.index(below: 3), generator.index(below: 3))
            let (problem, isFirst) = (problem(item, colour: colours[truth]), generator.index(below: 2) == 0)
            let (right, wrong) = (colours[truth], colours[(truth + 1 + guess % 2) % 3])
            let shown = Anyprefer.question(problem, with: index % 16 < 14 ? evidence(of: [(call, right)]) : "")
            let probe: LabelProbe =
                index.isMultiple(of: 2)
                ? .isCorrect(isFirst ? right : wrong, to: shown)
                : .preference(isFirst ? right : wrong, over: isFirst ? wrong : right, for: shown)
            let (asked, reply) =
                index % 16 < 2
                ? (problem.prompt, colours[guess])
                : index % 16 == 2 ? (withTools(problem).prompt, call) : (probe.prompt, probe.labels[isFirst ? 0 : 1])
            return (AskedConversation([ConversationTurn(.user, asked)]), reply)
        }

        /// Other items than the prelude's.
        func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
            let all = (1000..<3000).map { Self.problem($0, colour: Self.colours[Int(SeedTree(root: 0)("colour", $0).key % 3)]) }
            return ProblemStream(of: all.filter { $0.split == split }, recycles: split == .train, key: key)
        }

        func environment(for problem: Problem) -> any Environment {
            ToolEnvironment(problem: Self.withTools(problem), toolbox: self, verifier: verifier, maximumTurns: 2, episodesAtOnce: 512)
        }

        func result(of call: ToolCall, for problem: Problem) -> ToolResult { .output(problem.reference) }

        private static func problem(_ item: Int, colour: String) -> Problem {
            Problem(task: "colours", canonical: "\(item)", prompt: "item \(item)\n", reference: colour, level: 1)
        }

        private static func withTools(_ problem: Problem) -> Problem {
            problem.question.problem(
                asking: AskedConversation([ConversationTurn(.user, problem.prompt + "tools\n")]), reference: problem.reference)
        }
    }

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: Anyprefer.self,
                claim: [
                    .clause("Evidence from tools makes a judge's pairs more often right.", by: "tools order pairs"),
                    .clause("Grading pairs and making rejected ones again gives more right pairs.", by: "retries add right pairs"),
                    .untested(
                        "A policy gains from the pairs on 21 benchmarks.", because: "no policy can learn the colours of unseen items"),
                ], planned: ["Pair accuracy and final accuracy rise from the judge alone to tools, and to tools with feedback."],
                departures: ["The task is a lookup instead of arithmetic, and only the pairs are measured."],
                baselines: .nothingToTune, units: ["right pairs": .share, "accuracy": .share, "evidence": .share],
                quantity: StudyQuantity("right pairs", title: "problems that yield a pair in the right order"), curves: [],
                notes: [
                    "The study shows only the mechanism, and no gain of a policy: only the tool knows the answers, by construction, "
                        + "so no setting could help the judge alone. It therefore has no lead over a baseline.",
                    "A prelude teaches the base to guess one of three colours, to call the tool, and to compare answers with its result.",
                    "The judge reads the evidence poorly: with the tool, only 45 % of its pairs were right.",
                    "Without a grader every pair is kept. Retries draw three new responses, without advice, which this model cannot write.",
                    "The grader keeps a pair whose order it finds more probable than not. At the default of 0.7, a weak grader keeps none.",
                    "Retries sample more; accuracy, the share of kept pairs that are right, does not depend on that.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.108)
            ).addingSeeds(upTo: 32),
            criteria: [
                .isPositive("the judge calls the tool", "tools", on: "evidence", above: 0.5, weight: .presupposed),
                .exceeds("tools order pairs", "tools", over: "judge", on: "right pairs", weight: .core),
                .exceeds("retries add right pairs", "anyprefer", over: "tools", on: "right pairs", weight: .core),
                .exceeds("the grader raises accuracy", "anyprefer", over: "tools", on: "accuracy", weight: .reported),
            ]
        ) { scale in
            func arm(_ name: String, _ summary: String, _ change: (inout Settings) -> Void) -> StudyArm {
                let settings = Settings().with {
                    ($0.problems, $0.samplesPerProblem, $0.epochs) = (scale.pick(80, quick: 6), 3, 1)
                    change(&$0)
                }
                return StudyArm(
                    name, summary, budget: .own(because: "tools and retries cost tokens, and no policy is compared"),
                    settings: StudyArm.text(of: settings, in: Self.self)
                ) { bench in
                    var measurements = Measurements()
                    try await bench.train(Self(settings: settings), on: Colours(), generations: 1) { generation in
                        // Without an accepted pair none is right.
                        let (accuracy, metrics) = (generation.metrics["synthesis/right"] ?? 0, generation.metrics)
                        (measurements["accuracy"], measurements["evidence"]) = (accuracy, metrics["synthesis/evidence"])
                        measurements["right pairs"] = metrics["synthesis/accepted"].map { $0 * accuracy }
                    }
                    measurements.rest(onProblems: settings.problems)
                    return measurements
                }.after(Colours.prelude, scale)
            }
            return [
                arm("judge", "the judge alone, in one round") { ($0.usesTools, $0.rounds, $0.threshold) = (false, 1, 0) },
                arm("tools", "the judge with the tool, in one round") { ($0.rounds, $0.threshold) = (1, 0) },
                arm("anyprefer", "the judge with the tool, a grader, and up to three rounds") {
                    $0.adviceTokens = 0
                    $0.threshold = 0.5
                },
            ]
        }
    }
}
