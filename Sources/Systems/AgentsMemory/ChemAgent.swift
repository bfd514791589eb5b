import Autodidact
import TaskLibrary

/// A study of whether a library of solved sub-tasks helps a model with problems that contain them (ChemAgent).
///
/// The model practises, each solution is taken apart, and a part that a verifier finds right is tried on other problems: only a part that
/// helps there enters the library (`CaseMemory.admit`). Later problems are answered after the sub-tasks that are most alike (`Recall`).
struct ChemAgentStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "AgentsMemory"
    static let summary = "keep a library of solved sub-tasks, and show them for similar problems"

    private static let taught = "taught to read cases"

    var card: StudyCard {
        StudyCard(
            slug: "chemagent", title: "ChemAgent", arxiv: "2501.06590",
            claim: "A frozen model solves more with a library of its own verified sub-tasks, which keeps itself up to date.",
            quantity: StudyQuantity("with its library", title: "right answers with the library"), curves: [],
            notes: [
                "Arithmetic, level 2. A chain without its last operation is the sub-task. The model practises eight chains for each sealed "
                    + "problem, which have that sub-task in common with it and another last number.",
                "A sub-task enters the library if its solution is right and makes the model surer of its own right answers to other "
                    + "chains. No answer to a sealed problem is in it.",
                "The base model was never shown examples, so it is first taught to read them, on right answers to other chains. The "
                    + "paper's models need no such training.",
                "Prompt tokens count: the rival is the majority of as many plain answers as the same tokens buy. Practice is not "
                    + "counted, as in the paper.",
                "Left out, because the model cannot write them: plans, invented problems, formulas and programs. A rule takes problems "
                    + "apart, and cases are retrieved by their words, whereas the paper compares embeddings.",
            ], seeds: 4)
    }

    var criteria: [StudyCriterion] {
        let taught = Self.taught
        return [
            .isPositive("reads what it is shown", taught, on: "right rather than wrong solutions", weight: .presupposed),
            .isPositive("the library pays for its tokens", taught, on: "over a vote", weight: .core),
            .isPositive("the library helps", taught, on: "over one response", weight: .required),
            .isPositive("trying sub-tasks out pays", taught, on: "over all that is verified", weight: .reported),
            .exceeds("it has to learn to read", taught, over: "as it comes", on: "over one response", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(150, quick: 6)
        return try StudyArm.reading(Self.taught, scale, problems: count) { try await Self.measurements(on: $0, problems: count) }
    }

    private static func measurements(on bench: StudyBench, problems count: Int) async throws -> Measurements {
        let family = ArithmeticFamily()
        let asked = try bench.problems(count, of: family, levels: [2])
        let practice = try await bench.attempts(
            on: asked.flatMap { family.siblings(of: $0, count: 8) }, of: family, samplesPerProblem: 4,
            options: bench.sampling(family, temperature: 1), stream: "practice, seed \(bench.seed)")
        let solved = CaseMemory(
            practice.joined().filter(\.verdict.isCorrect).map { CaseMemory.Case(question: $0.problem.prompt, answer: $0.response) })
        let verified = CaseMemory(try await subtasks(in: practice.joined().map { $0 }, of: family))
        var library = CaseMemory()
        for task in verified.cases {
            try await library.admit(
                task, helpingWith: solved.cases(like: task.question, atMost: ReminderTrial.questions.most), by: bench.policy)
        }
        func answers(with memory: CaseMemory) async throws -> SolverMeasurement {
            try await bench.measure(Recall(from: memory), samples: 4, on: family, levels: [2], problems: count)
        }
        let found = try await answers(with: library), share = found.solver.meanShare
        var measurements = Measurements()
        measurements["with its library"] = share
        measurements["over one response"] = share - found.sample.meanShare
        measurements["over a vote"] = share - found.vote.meanShare
        measurements["right rather than wrong solutions"] = share - (try await answers(with: library.exchanged).solver.meanShare)
        measurements["over all that is verified"] = share - (try await answers(with: verified).solver.meanShare)
        measurements["sub-tasks verified"] = Double(verified.cases.count)
        measurements["sub-tasks admitted"] = Double(library.cases.count)
        measurements.rest(onProblems: count)
        return measurements
    }

    /// The solutions without their last step that solve the problem without its last operation.
    static func subtasks(in attempts: [Episode], of family: ArithmeticFamily) async throws -> [CaseMemory.Case] {
        var found: [CaseMemory.Case] = []
        for attempt in attempts {
            guard let task = family.opening(of: attempt.problem) else { continue }
            let solution = attempt.response.split(separator: "\n").dropLast().joined(separator: "\n")
            guard await family.verifier.verdict(on: solution, for: task).isCorrect else { continue }
            found.append(CaseMemory.Case(question: task.prompt, answer: solution))
        }
        return found
    }
}
