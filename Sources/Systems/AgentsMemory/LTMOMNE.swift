import Autodidact
import Randomness
import TaskLibrary

/// A study of whether a model that remembers answers from use does better when the questions recur (long-term memory, OMNE).
///
/// Every right answer that a user gave is kept in a memory, retrieved by the words of a later question, and shown before that question
/// (`CaseMemory`, `Recall`).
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
                    by: "remembers what it was told", "it helps with what is alike", "new questions do not suffer")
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
                "A position paper: its result, of agents with search and tools, says nothing of the memory alone. So the claim is ours.",
                "Arithmetic, level 2. The memory holds right answers to five questions for each that is asked. 'Asked again' is the very "
                    + "question, 'alike' one that differs in the last number, 'new' one of which nothing is known.",
                "The questions are sealed problems. Their answers are in the memory and before the question; no weights learn from them.",
                "The base model was never shown examples, so it is first taught to read them, on right answers to other chains.",
                "Prompt tokens count: the rival is the majority of as many plain answers as the same tokens buy.",
                "Left out: memory in weights, which 'from-use' studies, summaries, and agents that share their memories.",
            ], seeds: 4)
    }

    let isThesis = true

    var criteria: [StudyCriterion] {
        let taught = Self.taught
        return [
            .isPositive("reads what it is shown", taught, on: "right rather than wrong answers", weight: .presupposed),
            .isPositive("remembers what it was told", taught, on: "asked again, over a vote", weight: .core),
            .isPositive("it helps with what is alike", taught, on: "asked alike, over a vote", weight: .core),
            .isNotPositive("new questions do not suffer", taught, on: "lost on new questions", weight: .required),
            .exceeds("it has to learn to read", taught, over: "as it comes", on: "asked again", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(250, quick: 10)
        return try StudyArm.reading(Self.taught, scale, problems: count) { try await Self.measurements(on: $0, problems: count) }
    }

    private static func measurements(on bench: StudyBench, problems count: Int) async throws -> Measurements {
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
        let alike = try await answers(told: asked.flatMap { family.siblings(of: $0, count: 1) }).found
        let new = try await answers(told: []).found
        let wrong = try await bench.measure(Recall(from: again.memory.exchanged), samples: 4, on: family, levels: [2], problems: count)
        var measurements = Measurements()
        measurements["asked again"] = again.found.solver.meanShare
        measurements["asked again, over a vote"] = again.found.solver.meanShare - again.found.vote.meanShare
        measurements["asked alike"] = alike.solver.meanShare
        measurements["asked alike, over a vote"] = alike.solver.meanShare - alike.vote.meanShare
        measurements["lost on new questions"] = new.sample.meanShare - new.solver.meanShare
        measurements["right rather than wrong answers"] = again.found.solver.meanShare - wrong.solver.meanShare
        measurements["tokens"] = again.found.solver.tokens
        measurements.rest(onProblems: count)
        return measurements
    }
}
