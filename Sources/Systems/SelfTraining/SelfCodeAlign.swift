public import Autodidact
import Randomness
import TaskLibrary

/// SelfCodeAlign: fine-tuning on self-written tasks whose solutions pass their own tests.
///
/// For Python, the model names the concepts of a snippet, writes a task that needs them, solves it several times, and writes tests for
/// each solution (`SelfTestedPrograms`). On other tasks it writes problems like the given ones, and a check of
/// the response stands for tests.
public struct SelfCodeAlign: ReadsMaterial {
    public static let card = RecipeCard(
        slug: "self-code-align", name: "SelfCodeAlign", family: "SelfTraining",
        paper:
            "SelfCodeAlign: Self-Alignment for Code Generation (Wei, Cassano, Liu, Ding, Jain, Mueller, de Vries, von Werra, Guha, Zhang)",
        arxiv: "2410.24198", summary: "write tasks from your code, and learn the solutions that pass their own tests",
        needs: [.training, .snapshots])

    public static let departures = [
        "A seed is a passage of --material, else a row's solution, else its prompt; the paper mines and filters functions.",
        "Requests are instructions with the opening of the reply, and tests have a request of their own; the paper prompts a base model "
            + "with examples, and writes response and tests together.",
        "Every task asks for one function, and a test is an assertion of one line; the paper also asks for classes and programs.",
        "Tasks are repeated if their words are equal; the paper uses MinHash.",
        "On a task that is not Python there are no concepts, and the test is the task's rules, "
            + "or else that each written calculation is true.",
    ]

    public static let metrics = [
        MetricCard("self_tests/without_concepts", "count", "snippets for which the model named no concepts"),
        MetricCard(
            TestedResponse.Outcome.untested.rawValue, "count",
            "responses whose tests are missing, cannot run, or accept an empty function"),
        MetricCard(TestedResponse.Outcome.failed.rawValue, "count", "responses that fail their own tests"),
        MetricCard(TestedResponse.Outcome.passed.rawValue, "count", "responses that pass their own tests; one of each task is learned"),
    ]

    public struct Settings: FineTuningSettings {
        @Setting("tasks that are written in a generation (paper: 74,000 kept)", 1...CountLimits.items) public var tasks = 256
        @Setting("solutions sampled for each task (paper: 10)", 1...CountLimits.samples) public var samplesPerTask = 4
        @Setting(.temperature, paper: "0.7") public var temperature: Float = 0.7
        @Setting("whether only solutions that pass their tests are learned") public var filters = true
        @Setting("share of the Python tasks whose prompts show their tests (paper: 0.5)", 0...1) public var shownShare = 0.5
        @Setting("given problems that a copy of the policy learns to write first; 0 = the policy writes as it is", 0...CountLimits.items)
        public var lessons = 512
        @Setting(.epochs, paper: "4") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "64") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "1e-5 on 7 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1) }
    }

    /// The most tokens of a Python task, with room for a model that goes on to solve it.
    private static let taskTokens = 256

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    private var writing: WritingSettings { WritingSettings().with { $0.lessons = settings.lessons } }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        if SelfTestedPrograms.verifier(of: family) == nil { return [] }
        return [TaskDefault("recipe.lessons", "0", because: "Python tasks are written from concepts")]
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        try family.checkCanBeWritten()
        guard SelfTestedPrograms.verifier(of: family) == nil else { return }
        if let verifier = (family.innermost as? any ReferenceWriter)?.rowVerifier,
            verifier is SQLVerifier || verifier.card.judge == .model || TaskNeed.choices.isMet(by: family, levels: levels)
        {
            throw .outOfRange(
                key: "verifier", value: verifier.name, allowed: "one for programs or calculations; for other rows take self-instruct")
        }
        do { try settings.refuseChanges(of: "shownShare", because: "only Python tasks have tests to show") } catch {
            throw error.inGroup("recipe.")
        }
    }

    /// Each task has its concepts, and each solution its tests.
    public var budget: GenerationBudget {
        writing.budget(drafts: settings.tasks) + .training(settings.tasks, by: settings.plan)
            + GenerationBudget(problems: settings.tasks, continuations: settings.tasks * (1 + 2 * settings.samplesPerTask))
    }

    public func improve(in workshop: Workshop) async throws {
        let groups = try await responses(in: workshop)
        for outcome in TestedResponse.Outcome.allCases {
            await workshop.count(outcome.rawValue, groups.joined().count { $0.outcome == outcome })
        }
        let chosen = groups.enumerated().flatMap { index, group in
            group.filter { !settings.filters || $0.outcome == .passed }.drawn(1, key: workshop.seed("choice", index))
        }
        await workshop.count("written/unanswered", groups.count - chosen.count)
        try await workshop.keep(
            written: chosen.map { response in
                var problem = response.problem
                if response.outcome != .passed { problem.label?.source = .writer }
                return problem
            })
        try await workshop.train(on: chosen.map(\.example), objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The tested responses to each valid task.
    private func responses(in workshop: Workshop) async throws -> [[TestedResponse]] {
        let (seeds, options) = (try await workshop.problems(settings.tasks), workshop.sampling(temperature: settings.temperature))
        if let verifier = SelfTestedPrograms.verifier(of: workshop.family) {
            let writing = writing.with { ($0.temperature, $0.maximumTokens) = (settings.temperature, Self.taskTokens) }
            let programs = SelfTestedPrograms(
                writer: try await ProblemWriter(writing, in: workshop), verifier: verifier, options: options,
                shownShare: settings.shownShare)
            return try await programs.responses(to: try await programs.tasks(after: seeds), count: settings.samplesPerTask)
        }
        let (writer, key) = (try await ProblemWriter(writing, in: workshop), workshop.seed("tasks"))
        let tasks = try await writer.drafts(of: await writer.requests(like: seeds, key: key), key: key).joined().compactMap(\.problem)
        let groups = try await workshop.attempts(
            as: "solver", at: tasks.map(\.question), samplesPerQuestion: settings.samplesPerTask, options: options)
        var tested = tasks.map { _ in [TestedResponse]() }
        for (index, group) in groups.enumerated() {
            for attempt in group where attempt.isComplete {
                guard let answer = workshop.answer(in: attempt.response, to: attempt.question) else { continue }
                var problem = tasks[index]
                problem.label = WrittenProblem.Label(solution: attempt.response, answer: answer, source: .tests)
                let outcome = await Self.outcome(of: attempt.response, to: attempt.question, in: workshop.family)
                tested[index].append(TestedResponse(problem: problem, example: TrainingExample(attempt), outcome: outcome))
            }
        }
        try Task.checkCancellation()  // a cancelled check's verdict is invalid
        return tested
    }

    /// The result of the task's check that needs only the question, or else of recomputing each line.
    static func outcome(of response: String, to question: Question, in family: any TaskFamily) async -> TestedResponse.Outcome {
        if let verdict = await family.questionCheck?.verdict(on: response, to: question) {
            return verdict.reward == nil ? .untested : verdict.isCorrect ? .passed : .failed
        }
        let calculations = response.split(whereSeparator: \.isNewline).compactMap { WrittenCalculation(in: String($0)) }
        return calculations.isEmpty ? .untested : calculations.allSatisfy(\.isTrue) ? .passed : .failed
    }
}

extension SelfCodeAlign: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run self-code-align \(OwnUse.Rows.programs.options) --model DIR --material docs"
        return OwnUse(
            [.init(run, "learn tasks that your model writes and tests after the code in a folder; your rows test it")], on: .programs)
    }
}

extension SelfCodeAlign: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SelfCodeAlign.self,
                claim: [
                    .clause("Tests that need no reference select better solutions to self-written tasks.", by: "tests select"),
                    .untested(
                        "A model of code learns more from them than from a stronger model's data.", because: "the base writes no programs"),
                ],
                planned: ["Filtered pairs beat unfiltered ones by several points, and tests let some faults pass."],
                departures: ["Only the filter votes; the gain in accuracy is reported."],
                units: ["right labels": .share], quantity: .meanAt8, curves: [],
                notes: [
                    "The study shows the mechanism and not the paper's gain: it has no code, no concepts and no self-written tests.",
                    "A chain of arithmetic, level 2, is the task, and recomputing each line is its test, which misses lines that do not "
                        + "belong to the chain. A copy of the base is taught to write chains.",
                    "'right labels' is the share of the learned solutions that the verifier accepts.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.04, isOtherDesign: true)
            ).comparing("filtered", with: "unfiltered").addingSeeds(upTo: 16),
            tuning: .rate("unfiltered", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .exceeds("tests select", "filtered", over: "unfiltered", on: "right labels", weight: .core),
                .exceeds("filtered data teach more", "filtered", over: "unfiltered", on: "mean@8", weight: .reported),
            ]
        ) { scale, learningRate in
            let (family, levels, count) = (ArithmeticFamily(), [2], scale.pick(150, quick: 4))
            let filtered = Settings().with { ($0.tasks, $0.lessons, $0.samplesPerTask) = scale.pick((300, 400, 6), quick: (8, 16, 2)) }
            return [("unfiltered", "learns any solution of each task", false), ("filtered", "learns one that passes its test", true)].map {
                name, summary, filters in
                let settings = filtered.with {
                    $0.filters = filters
                    if !filters { $0.learningRate = learningRate }
                }
                return StudyArm(name, summary, settings: StudyArm.text(of: settings, in: Self.self, besides: ["problems": "\(count)"])) {
                    bench in
                    var measurements = Measurements()
                    _ = try bench.problems(count, of: family, levels: levels)
                    try await bench.train(SelfCodeAlign(settings: settings), on: family, levels: levels, generations: 1) { generation in
                        let checked = generation.metrics[SelfMadeSignal.labels.checkedMetric] ?? 0
                        measurements["right labels"] =
                            (checked - (generation.metrics[SelfMadeSignal.labels.wrongMetric] ?? 0)) / max(1, checked)
                        measurements["learned tasks"] = checked
                    }
                    let end = EvaluationSettings(problems: count, sealedProblems: count)
                    measurements.add(try await bench.evaluate(on: family, levels: levels, split: .sealed, end))
                    return measurements
                }
            }
        }
    }
}
