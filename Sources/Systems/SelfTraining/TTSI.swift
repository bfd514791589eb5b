import Autodidact
import Randomness
import Synchronization
import TaskLibrary
import Texts

/// TT-SI as a solver: an unsure model writes problems like the question, learns them in an adapter, answers, and discards the adapter.
///
/// With `solver.teacher` it is the paper's TT-D. Uncertainty is the margin of a vote, since open questions have no list of actions to
/// score, and a written problem is answered in a second request.
enum TTSI: NamedSolver {
    typealias Settings = TemporaryAdaptation.Settings

    static let card = SolverCard("adapt", aliases: ["tt-si"], summary: TTSIStudy.summary, attempts: 2, isFixed: true).greedy

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> { [.training] }

    static func solver(_ settings: Settings, in context: SolverContext) async throws -> any Solver {
        guard let policy = context.policy as? any TrainablePolicy else { preconditionFailure("the need for training is met") }
        let host = policy as? any AdapterHost, base = host?.adapterBase
        if host == nil || base != nil {
            do { try settings.refuseChanges(of: "rank", because: "the model has an adapter, of which a copy is trained") } catch {
                throw error.inGroup("solver.")
            }
        }
        let teacher = settings.teacher.isEmpty ? nil : try await context.openTeacher(settings.teacher)
        // An adapter that has learned a task would answer the request for a problem as one of that task.
        let own = base ?? policy
        let (failures, notify) = (UnadaptedCount(), context.notify)
        return TemporaryAdaptation(
            settings: settings, origin: policy.inAdapterForm(rank: settings.rank, key: SeedTree(root: 0)("adapter")),
            writer: teacher ?? own,
            isTeacher: teacher != nil, check: context.tests, queue: context.queue
        ) { examples in
            guard examples.isEmpty, failures.value.add(1, ordering: .relaxed).oldValue == 0 else { return }
            notify(
                "warning: no similar problem with an answer was found for an unsure question; such questions keep their first response. "
                    + "A larger model can write them (solver.teacher), and solver.tokens must leave room")
        }
    }

    private final class UnadaptedCount: Sendable {
        let value = Atomic(0)
    }
}

/// A study of whether a temporary adapter improves the answers of which a model is unsure.
struct TTSIStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "SelfTraining"
    static let summary = "if unsure, train a temporary adapter on self-written problems like the question"

    var card: StudyCard {
        StudyCard(
            slug: "tt-si", title: "TT-SI", arxiv: "2510.07841",
            claim: [
                .clause("A temporary adapter that learns self-written similar problems improves answers.", by: "own problems help"),
                .clause("Adapting only if the model is unsure loses nothing against adapting always.", by: "doubt is enough"),
                .clause("Problems and answers of a stronger model help more.", by: "a teacher helps more"),
            ],
            planned: [
                "A teacher's problems gain at least as much as the model's own, and these 2 to 6 points; adapting always gains no more."
            ],
            departures: ["The task is arithmetic and not choice, since the truth of a written chain of arithmetic is known."],
            units: ["greedy": .share, "right labels": .share, "adapted": .share],
            quantity: StudyQuantity("greedy", title: "right answers to sealed problems"), curves: [],
            notes: [
                "The study does not show tool use or a model that writes as it is: a copy of the base is first taught to change one digit "
                    + "of a chain of arithmetic, level 2. Only that copy writes, and the base answers.",
                "The teacher is a program that changes one digit and solves the new chain; it never solves the question.",
                "The arm 'vote' has as many responses as decide whether the others are unsure, and so fewer tokens than they have.",
                "'adapted' is the share of questions that got an adapter, 'right labels' that of its examples which are right.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.05, isOtherDesign: true)
        ).comparing("if unsure", with: "vote").addingSeeds(upTo: 16)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("can write problems", "everywhere", on: "adapted", above: 0.5, weight: .presupposed),
            .exceeds("own problems help", "if unsure", over: "vote", on: "greedy", weight: .core),
            .learns("if unsure", on: "greedy"),
            .holdsUp("doubt is enough", "if unsure", against: "everywhere", on: "greedy", within: 0.03, weight: .required),
            .exceeds("a teacher helps more", "teacher", over: "if unsure", on: "greedy", weight: .core),
            .isPositive("its labels are mostly right", "if unsure", on: "right labels", above: 0.5, weight: .reported),
        ]
    }

    private static let levels = [2]

    private static let prelude = Prelude(on: SimilarChains(), levels: levels) { scale in
        Teacher.Settings().with {
            ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(2048, quick: 16), 1)
            ($0.sequencesPerStep, $0.learningRate) = (16, 1e-3)
        }
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(120, quick: 3)
        let own = TTSI.Settings().with { ($0.problems, $0.learningRate) = (3, 1e-3) }
        func arm(_ name: String, _ summary: String, _ settings: TTSI.Settings?, isTaught: Bool = false) -> StudyArm {
            var text = Dictionary(uniqueKeysWithValues: SettingsTree(defaults: settings ?? own).keys.map { ("solver." + $0.key, $0.value) })
            text.merge(Self.prelude.arm(scale).settings.map { (Prelude.settingsPrefix + $0.key, $0.value) }) { $1 }
            text.merge(["way": name, "problems": "\(count)"]) { $1 }
            return StudyArm(name, summary, budget: .own(because: "its weights stay as they are"), settings: text) { bench in
                guard let settings else {
                    let plan = SolvingPlan(WeightedVote(by: .equal), attempts: own.voters, temperature: 1)
                    return try await Self.measure(
                        name == "base" ? SolvingPlan(Direct(), attempts: 1, temperature: 0) : plan, count, on: bench)
                }
                return try await Self.adapt(settings, isTaught: isTaught, problems: count, on: bench)
            }
        }
        return [
            arm("base", "gives its most probable response", nil),
            arm("vote", "takes the majority of as many responses as measure doubt", nil),
            arm("if unsure", "learns its own problems if its vote is close", own),
            arm("everywhere", "learns its own problems for each question", own.with { $0.margin = 1 }),
            arm("teacher", "learns a program's problems and answers if its vote is close", own, isTaught: true),
        ]
    }

    private static func adapt(_ settings: TTSI.Settings, isTaught: Bool, problems count: Int, on bench: StudyBench) async throws
        -> Measurements
    {
        let writer = isTaught ? ChainTeacher(wrapped: bench.policy) : try await bench.after(prelude).policy.frozen()
        try await bench.policy.restore(bench.base)
        let (learned, family) = (LearnedExamples(), ArithmeticFamily())
        let solver = TemporaryAdaptation(
            settings: settings, origin: bench.policy.inAdapterForm(rank: settings.rank, key: SeedTree(root: bench.seed)("adapter")),
            writer: writer, isTeacher: isTaught, observe: { examples in learned.all.withLock { $0.append(examples) } })
        var measurements = try await measure(SolvingPlan(solver, attempts: 2, temperature: 0), count, on: bench)
        let (groups, verifier) = (learned.all.withLock(\.self).filter { !$0.isEmpty }, family.verifier)
        var right = 0
        for example in groups.joined() {
            guard let problem = family.problem(asking: example.question.prompt) else { continue }
            if await verifier.verdict(on: bench.policy.decode(example.sequence.targets), for: problem).isCorrect { right += 1 }
        }
        measurements["adapted"] = Double(groups.count) / Double(count)
        measurements["right labels"] = Double(right) / Double(max(1, groups.joined().count))
        return measurements
    }

    private static func measure(_ plan: SolvingPlan, _ count: Int, on bench: StudyBench) async throws -> Measurements {
        let problems = try bench.problems(count, of: ArithmeticFamily(), levels: levels)
        let solved = try await bench.solve(problems, of: ArithmeticFamily(), as: plan)
        var measurements = Measurements()
        measurements.set("greedy", toMeanOf: zip(problems, solved).map { ($0.id, $1.verdict.isCorrect ? 1 : 0) })
        measurements["tokens"] = solved.map { Double($0.solution.tokens) }.mean
        measurements.rest(onProblems: count)
        return measurements
    }

    private final class LearnedExamples: Sendable {
        let all = Mutex<[[TrainingExample]]>([])
    }
}
