import Autodidact
import Randomness
import TaskLibrary

/// Long-term memory (OMNE): a frozen model answers after the most similar answers that it has kept from use.
///
/// Its first use is a stream of training problems. A right answer is kept; the given answer takes the place of a wrong one, as a user's
/// correction would. The paper's summaries, memory in weights and several agents are left out.
enum LTMOMNE: NotebookSolver {
    struct Settings: NotebookSettings {
        @Setting("most training problems that are answered first", 0...CountLimits.items) var problems = 100
        @Setting("whether the given answer is kept in place of a wrong one") var usesGiven = true
        @Setting(.shownCases) var cases = 4
        @Setting(NotebookHelp.likeness, 0...1) var likeness = 0.5
        @Setting(NotebookHelp.notes) var notes = ""
        @Setting(NotebookHelp.saveNotes) var saveNotes = ""
        @Setting(NotebookHelp.prequential) var prequential = false
        @Setting(.answeredTogether) var together = 16

        func validateTogether() throws(SettingsError) {
            if notes.isEmpty { return }
            try refuseChanges(of: "problems", because: "the memory is that of solver.notes")
            if !prequential { try refuseChanges(of: "usesGiven", "together", because: "the notes grow only with solver.prequential=true") }
        }
    }

    static let card = SolverCard("ltm-omne", summary: "one response after similar answers that were kept in use", attempts: 1)

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> { settings.needsTask ? [.examples] : [] }

    static func filled(
        _ notebook: Notebook, from problems: [Problem], of family: any TaskFamily, _ settings: Settings, in context: SolverContext
    ) async throws -> Notebook {
        let solver = GrowingRecall(
            from: notebook, on: family, knowing: problems, together: settings.together, learning: learning(on: family, settings))
        let options = SamplingOptions(temperature: context.policy.drawsGreedily ? 0 : 1, maximumTokens: family.card.maximumCompletionTokens)
        var means = SolvingPlan(solver, attempts: 1).means(context.policy, options: options, key: SeedTree(root: 0)("use"))
        means.decoding = Decoding(of: family)
        context.spend(try await solver.solutions(to: problems.map(\.question), with: means).reduce(0) { $0 + $1.tokens })
        return solver.lasting
    }

    static func learning(on family: any TaskFamily, _ settings: Settings) -> GrowingRecall.Learning {
        { problem, response, isRight in
            let answer = isRight ? JudgedResponse.said(in: response) : settings.usesGiven ? family.knownTurns(for: problem).first : nil
            return answer.map { [Note(.example, $0, topic: problem.question.lastMessage)] } ?? []
        }
    }
}

/// A study of whether a model that remembers answers from use does better when the questions recur.
struct LTMOMNEStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "AgentsMemory"
    static let summary = "remember right answers in use, and show them for similar questions"

    private static let taught = "taught to read cases"

    var card: StudyCard {
        StudyCard(
            slug: "ltm-omne", title: "LTM and OMNE", arxiv: "2410.15665",
            claim: [
                .clause(
                    "A model that keeps what it learns in use, and is shown it when it is needed, gets better by being used.",
                    by: "remembers what it was told", "it helps with what is alike", "it gains in use", "new questions do not suffer")
            ],
            planned: [
                "On users with changing facts, notes and training together are at least as good as either; notes are best for "
                    + "verbatim facts.",
                "Rewritten training data beat raw logs, a full history degrades with length, and two agents together beat each alone.",
            ],
            departures: ["None of these is tested: the study has one memory of answers, and compares it with a vote at equal tokens."],
            baselines: .nothingToTune,
            units: ["right rather than wrong answers": .difference, "lost on new questions": .difference],
            quantity: StudyQuantity("asked again", title: "right answers to questions that were answered before"), curves: [],
            notes: [
                "This does not show the paper's result, which is of agents with search and tools, and says nothing of the memory alone. So "
                    + "the claim is ours.",
                "Arithmetic, level 2. The memory holds right answers to five questions for each that is asked. 'Asked again' is the very "
                    + "question, 'alike' one that differs in the last number, 'new' one of which nothing is known.",
                "The questions are sealed problems. Their answers are in the memory and before the question; no weights learn from them.",
                "'In use' is prequential: the solver begins with no notes, and answers up to six sealed chains for each of 30 openings in "
                    + "random order. Each is corrected after it was answered, and the second half counts.",
                "The base model was never shown examples, so it is first taught to read them, on right answers to other chains.",
                "Prompt tokens count: the rival is the majority of as many plain answers as the same tokens buy.",
                "Left out: memory in weights, which 'from-use' studies, summaries, and agents that share their memories.",
            ], seeds: 4, draw: 1
        ).comparing("taught to read cases", withVoteBy: "in use, over a vote")
    }

    let isThesis = true

    var criteria: [StudyCriterion] {
        let taught = Self.taught
        return [
            .isPositive("reads what it is shown", taught, on: "right rather than wrong answers", weight: .presupposed),
            .isPositive("remembers what it was told", taught, on: "asked again, over a vote", weight: .core),
            .isPositive("it helps with what is alike", taught, on: "asked alike, over a vote", weight: .core),
            .isPositive("it gains in use", taught, on: "in use, over a vote", weight: .core),
            .isNotPositive("new questions do not suffer", taught, on: "lost on new questions", weight: .required),
            .exceeds("it has to learn to read", taught, over: "as it comes", on: "asked again", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(250, quick: 10)
        let settings = ["problems": "\(count)"]
        return [
            StudyArm(
                Self.taught, "first taught to use cases shown before a question", budget: .own(because: "it is taught first"),
                settings: settings
            ) {
                try await Self.measurements(on: $0, problems: count)
            }.after(.reading, scale),
            StudyArm("as it comes", "the base model", budget: .own(because: "it is taught nothing"), settings: settings) {
                try await Self.measurements(on: $0, problems: count, isWhole: false)
            },
        ]
    }

    /// The figures of an arm; unless `isWhole`, only that of questions which are asked again.
    static func measurements(on bench: StudyBench, problems count: Int, isWhole: Bool = true) async throws -> Measurements {
        let family = ArithmeticFamily()
        let asked = try bench.problems(count, of: family, levels: [2])
        var others = family.problems(.train, levels: [2], key: SeedTree(root: bench.seed)("told"))
        let strangers = others.next(4 * count)
        func answers(told problems: [Problem]) async throws -> (memory: CaseMemory, found: SolverMeasurement) {
            let memory = CaseMemory(
                (strangers + problems).map { CaseMemory.Case(question: $0.prompt, answer: family.oracleResponse(for: $0)) })
            return (memory, try await bench.measure(Recall(from: memory), samples: 4, on: family, levels: [2], problems: count))
        }
        let again = try await answers(told: asked)
        var measurements = Measurements()
        measurements["asked again"] = again.found.solver.meanShare
        measurements.rest(onProblems: count)
        guard isWhole else { return measurements }
        let alike = try await answers(told: asked.flatMap { family.siblings(of: $0, count: 1) }).found
        let new = try await answers(told: []).found
        let wrong = try await bench.measure(Recall(from: again.memory.exchanged), samples: 4, on: family, levels: [2], problems: count)
        measurements["asked again, over a vote"] = again.found.solver.meanShare - again.found.vote.meanShare
        measurements["asked alike"] = alike.solver.meanShare
        measurements["asked alike, over a vote"] = alike.solver.meanShare - alike.vote.meanShare
        measurements["lost on new questions"] = new.sample.meanShare - new.solver.meanShare
        measurements["right rather than wrong answers"] = again.found.solver.meanShare - wrong.solver.meanShare
        measurements["tokens"] = again.found.solver.tokens

        let used = family.stream(around: others.next(bench.scale.pick(30, quick: 2)), each: 6, key: SeedTree(root: bench.seed)("stream"))
        let growing = GrowingRecall(
            from: CaseMemory().notebook, on: family, knowing: used, together: bench.scale.pick(LTMOMNE.Settings().together, quick: 2),
            learning: LTMOMNE.learning(on: family, LTMOMNE.Settings()))
        let grown = try await bench.measure(growing, samples: 4, on: used, of: family, at: 1)
        measurements["in use"] = grown.solver.halves.second
        measurements["in use, over a vote"] = grown.solver.halves.second - grown.vote.halves.second
        return measurements
    }
}
