public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// Priming with verification, backtracking, subgoals and backward chaining, followed by reinforcement learning.
///
/// A teacher is asked for solutions with these habits, which are learned as they are written. Solutions that show none, as the model's
/// own usually do, are assembled into a search: a wrong attempt, its check, a restart, and a right attempt with its check.
public struct FourHabits: RestartingRecipe {
    public static let card = RecipeCard(
        slug: "four-habits", name: "Four Habits", family: "SelfTraining",
        paper: "Cognitive Behaviors that Enable Self-Improving Reasoners, or, Four Habits of Highly Effective STaRs (Gandhi et al.)",
        arxiv: "2503.01307", summary: "prime the habits of checking and backtracking, from its own samples or --teacher, then reinforce",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "Without a teacher, traces are assembled from the model's own samples, and show only verification and backtracking.",
        "Backtracking is written with the marks [[undo]] and [[restart]], so that clients see only the text that stands.",
        "Habits are counted by marks and English cue words; the paper asks a model to count them.",
        "Reinforcement learning is GRPO without a reward for the format; the paper's is PPO. Continued pretraining is left out.",
        "Settings marked 'in its code' are from kanishkg/cognitive-behaviors.",
    ]

    public static let metrics =
        ReasoningHabit.allCases.map {
            MetricCard(
                "habits/\($0.rawValue)", "per response", "lines of \($0.rawValue.replacing("_", with: " ")) in sampled responses",
                healthy: "above 0 after priming", remedy: "more `recipe.primingProblems`, or `--teacher`")
        } + [
            MetricCard(
                "habits/traces", "sequences", "traces learned in priming; at 0 no habit has been taught", healthy: "above 0",
                remedy: "easier problems, or `--teacher`"),
            MetricCard("habits/written", "share", "solutions for priming that show a habit as written; the others are assembled"),
        ]

    public static let weighsByRatio = true
    public static let teacherAssignment: String? = "source=teacher"

    /// The author of the solutions for priming.
    public enum Source: String, Sendable, Hashable, Codable, CaseIterable { case own, teacher }

    /// The traces that prime.
    public enum Traces: String, Sendable, Hashable, Codable, CaseIterable {
        /// Traces with habits that end right.
        case right
        /// Traces with habits that end wrong.
        case wrong
        /// Right answers after as many dots as the habits would take.
        case filler
    }

    public struct Settings: ReinforcementSettings {
        @Setting("author of the solutions for priming: own, or teacher, which --teacher sets") public var source = Source.own
        @Setting("traces that prime: right, or the controls wrong (wrong ends) and filler (dots)") public var traces = Traces.right
        @Setting("problems of priming, until a generation is kept (paper: 1,000)", 1...CountLimits.items) public var primingProblems = 300
        @Setting("solutions to each problem of priming", 2...CountLimits.samples) public var primingSamples = 4
        @Setting("passes over the traces (paper: 5)", 1...100) public var primingEpochs = 2
        @Setting("learning rate of priming", 1e-9...1) public var primingLearningRate: Float = 2e-4
        @Setting(.steps, paper: "250") public var steps = 20
        @Setting(.problemsPerStep, paper: "256") public var problemsPerStep = 16
        @Setting(.group, paper: "4") public var samplesPerProblem = 4
        @Setting(.temperature, paper: "1 in its code") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "1,024") public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "1e-6") public var learningRate: Float = 1e-4

        public init() {}

        public static var run: RunSettings { .restarting }

        fileprivate var primingPlan: TrainingPlan { .priming(epochs: primingEpochs, learningRate: primingLearningRate) }
    }

    /// A complete solution for priming, with its marks.
    struct Solution {
        let text: String
        let isRight: Bool
    }

    /// The request that follows each question to the teacher.
    static let instruction = """

        Solve it step by step. On lines of their own, name an intermediate goal after "Subgoal:", reason back from the goal after \
        "Backward:", and test a result after "Check:". A line "\(Retraction.line.rawValue)" deletes the line before it: write it after a \
        wrong step, and after each of those three lines if the answer must have a fixed form. A line "\(Retraction.attempt.rawValue)" \
        deletes all before it: write it to try another way. End with the answer in the form that the question asks for.

        """

    /// The most traces that are assembled for a problem.
    private static let assembledPerProblem = 2

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.source == .teacher }

    public var budget: GenerationBudget {
        let (problems, solutions) = (settings.primingProblems, settings.primingProblems * settings.primingSamples)
        return GenerationBudget(problems: problems, continuations: solutions) + .training(solutions, by: settings.primingPlan)
            + settings.budget
    }

    public func improve(in workshop: Workshop) async throws {
        if workshop.startsFromBase {
            try await workshop.train(on: try await priming(in: workshop), objective: SupervisedFineTuning(), plan: settings.primingPlan)
        }
        let grpo = GRPO(settings: GRPO.Settings())
        try await workshop.reinforce(settings, objective: grpo.objective, reference: nil) { groups_P, step in
            for episode in groups_P.joined() {
                let counts = ReasoningHabit.counts(in: workshop.policy.decode(episode.attempt.completion))
                for habit in ReasoningHabit.allCases { await workshop.record("habits/\(habit.rawValue)", Double(counts[habit] ?? 0)) }
            }
            return grpo.examples(from: groups_P, step: step, in: workshop)
        }
    }

    /// The traces of all problems of priming.
    func priming(in workshop: Workshop) async throws -> [TrainingExample] {
        let (problems, policy) = (try await workshop.problems(settings.primingProblems), workshop.policy)
        var samples: [SpanSample] = []
        for (problem, solutions) in zip(problems, try await solutions(to: problems, in: workshop)) {
            for solution in solutions { await workshop.record("habits/written", ReasoningHabit.counts(in: solution.text).isEmpty ? 0 : 1) }
            let question = problem.question, prompt = Span(.context, try policy.prompt(asking: question))
            samples += try traces(from: solutions, tokens: { try policy.encode($0).count }).map {
                SpanSample(question: question, spans: [prompt, Span(.own, try policy.turn(saying: $0, to: question))])
            }
        }
        let kept = await workshop.fitting(samples, maximumTokens: settings.maximumTokens)
        await workshop.record("habits/traces", Double(kept.count))
        return kept.map { TrainingExample($0) }
    }

    /// The traces from the solutions to one problem, at most one for each.
    ///
    /// - Parameter tokens: Counts the tokens of a text.
    func traces(from solutions: [Solution], tokens: (String) throws -> Int) rethrows -> [String] {
        let (undo, restart, endsRight) = (Retraction.line.rawValue, Retraction.attempt.rawValue, settings.traces != .wrong)
        let plain = solutions.filter { ReasoningHabit.counts(in: $0.text).isEmpty }
        let written = solutions.filter { $0.isRight == endsRight && !ReasoningHabit.counts(in: $0.text).isEmpty }.map(\.text)
        let ends = plain.indices.filter { plain[$0].isRight == endsRight }.prefix(Self.assembledPerProblem)
        let assembled = ends.enumerated().map { number, end in
            // Each search fails at another wrong solution, and at none if they have run out.
            let failed = plain.indices.filter { $0 != end && !plain[$0].isRight }.dropFirst(number).prefix(1)
            return failed.map { "\(plain[$0].text)\nCheck: wrong\n\(restart)\n" }.joined()
                + "\(plain[end].text)\nCheck: \(endsRight ? "right" : "wrong")\n\(undo)"
        }
        guard settings.traces == .filler else { return written + assembled }
        return try (written + assembled).map { trace in
            let (answer, hiding, dots) = (Retraction.resolved(trace), "\n\(undo)\n", " .")
            let count = try (tokens(trace) - tokens(hiding + answer)) * 8 / max(1, tokens(String(repeating: dots, count: 8)))
            return String(repeating: dots, count: max(1, count)) + hiding + answer
        }
    }

    /// The judged and complete solutions to each problem, without the reasoning blocks of their author.
    private func solutions(to problems: [Problem], in workshop: Workshop) async throws -> [[Solution]] {
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        // This throws `NoTeacher` if the run has none.
        if asksTeacher { _ = try await workshop.teacherAnswers(to: [], samplesPerProblem: 1, options: options) }
        let author = (asksTeacher ? await workshop.teacher : nil) ?? workshop.policy
        let groups_P = try await workshop.episodes(
            as: "priming", by: asksTeacher ? HabitPromptedPolicy(wrapped: author) : author, on: problems,
            samplesPerProblem: settings.primingSamples, options: options)
        return groups_P.map { group in
            group.filter { $0.verdict.reward != nil && $0.isComplete }.compactMap { episode in
                let tokens = episode.attempt.completion
                let text = episode.problem.conversation?.tools == nil ? author.decode(tokens) : author.decodeWithCalls(tokens)
                return JudgedResponse.said(in: text).map { Solution(text: $0, isRight: episode.verdict.isCorrect) }
            }
        }
    }
}

/// A teacher whose questions end with the request for the four habits.
private struct HabitPromptedPolicy: ForwardingPolicy {
    let wrapped: any Policy

    func prompt(for text: String) throws -> [TokenID] { try wrapped.prompt(for: text + FourHabits.instruction) }

    func prompt(of conversation: AskedConversation) throws -> [TokenID] {
        var asked = conversation
        if let last = asked.turns.lastIndex(where: { $0.speaker == .user }) { asked.turns[last].text += FourHabits.instruction }
        return try wrapped.prompt(of: asked)
    }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await wrapped.sample(requests, options: options)
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await wrapped.logprobs(of: sequences) }
}

extension FourHabits: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: FourHabits.self,
                claim: [
                    .clause(
                        "Reinforcement learning ends higher after priming with habits than after filler of equal length.",
                        by: "habits beat filler"),
                    .clause("Traces with the habits and wrong answers prime as well.", by: "wrong ends prime as well"),
                    .untested("Subgoals and backward chaining help too.", because: "no teacher writes them for so small a model"),
                ],
                planned: ["Primed arms end clearly above filler, and wrong ends about as high as right ones."],
                departures: ["Single habits, an empty thought and pretraining with habits are not run."], units: RestartTask.units,
                quantity: StudyQuantity("right", title: "right answers to sealed problems"), curves: [],
                notes: [
                    "The study does not show what long reinforcement learning makes of habits: it has 30 steps where the paper has 250, so "
                        + "wrong ends have little time to recover.",
                    "Countdown, level 1; traces are assembled from the model's own samples.", RestartTask.note,
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.089, isOtherDesign: true)
            ).comparing("habits", with: "filler").addingSeeds(upTo: 8),
            tuning: .rate("filler", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .isPositive("backtracks", "habits", on: "restarted", weight: .presupposed),
                .learns("habits", on: "right"),
                .exceeds("habits beat filler", "habits", over: "filler", on: "right", weight: .core),
                .holdsUp("wrong ends prime as well", "wrong ends", against: "habits", on: "right", within: 0.05, weight: .core),
                .isPositive("checks tell right from wrong", "habits", on: "check", weight: .reported),
                .isPositive("beats a vote at equal tokens", "habits", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let task = RestartTask(base: CountdownFamily(), levels: [1], room: 140, measuredProblems: scale.pick(200, quick: 6))
            func arm(_ name: String, _ summary: String, _ traces: Traces) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.traces, $0.primingProblems, $0.primingEpochs, $0.primingLearningRate) = (traces, scale.pick(400, quick: 8), 2, 5e-4)
                    $0.steps = scale.pick(30, quick: 1)
                    $0.problemsPerStep = scale.pick(12, quick: 4)
                    $0.learningRate = learningRate
                }
                let budget = StudyArm.Budget.own(because: "all arms sample equally many responses, whose length priming decides")
                return try task.arm(name, summary, FourHabits.self, settings, scale, budget: budget)
            }
            return [
                task.baseArm(scale),
                try arm("filler", "primed with dots before right answers", .filler),
                try arm("habits", "primed with checks and restarts that end right", .right),
                try arm("wrong ends", "primed with checks and restarts that end wrong", .wrong),
            ]
        }
    }
}
