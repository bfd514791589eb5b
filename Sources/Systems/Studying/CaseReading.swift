import Autodidact
import Randomness
import TaskLibrary

// Related chains of arithmetic, and a model that is taught to use them, for studies of memories.

extension Teacher {
    /// Teaches a model to use a case before a chain of arithmetic: in turn the chain itself, the chain without its last operation, and
    /// one with another last number.
    static func reader(problems: Int) -> Teacher {
        var teacher = Teacher(
            settings: Settings().with {
                ($0.roles, $0.source, $0.problems) = ([.readCases], .given, problems)
                ($0.epochs, $0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (4, 32, 1e-3, 5)
            })
        teacher.related = { problem, number in
            let family = ArithmeticFamily()
            let relative =
                switch number % 3 {
                case 0: Problem?.none
                case 1: family.opening(of: problem)
                default: family.siblings(of: problem, count: 1).first
                }
            return relative.flatMap { $0.split == .train ? $0 : nil } ?? problem
        }
        return teacher
    }
}

extension ArithmeticFamily {
    /// The chain without its last operation, which is a task within it; nil if it has only one.
    func opening(of problem: Problem) -> Problem? {
        problem.prompt.lastIndex(where: "+-*".contains).flatMap { self.problem(asking: String(problem.prompt[..<$0])) }
    }

    /// Problems of a split that differ from a chain in the last number alone, the smallest first.
    func siblings(of problem: Problem, count: Int, in split: Split = .train) -> [Problem] {
        guard let last = problem.prompt.lastIndex(where: "+-*".contains) else { return [] }
        let others = (2...99).lazy.compactMap { self.problem(asking: "\(problem.prompt[...last])\($0)") }
        return Array(others.filter { $0.split == split && $0.id != problem.id }.prefix(count))
    }
}

extension CaseMemory {
    /// The same questions, each with the answer to the next, to simulate a memory of wrong answers.
    var exchanged: CaseMemory {
        CaseMemory(zip(cases, cases.dropFirst() + cases.prefix(1)).map { Case(question: $0.question, answer: $1.answer) })
    }
}

extension StudyArm {
    /// Two arms that measure the same: a model that was first taught to read cases, and the base model as it comes.
    static func reading(
        _ taught: String, _ scale: StudyScale, problems count: Int,
        measuring measure: @escaping @Sendable (StudyBench) async throws -> Measurements
    ) throws -> [StudyArm] {
        let teacher = Teacher.reader(problems: scale.pick(1200, quick: 16))
        let plain = ["problems": "\(count)"]
        return [
            StudyArm(
                taught, "first taught to use cases shown before a question", budget: .own(because: "it is taught first"),
                settings: text(of: teacher.settings, in: Teacher.self).merging(plain) { $1 }
            ) { bench in
                try await bench.train(teacher, on: ArithmeticFamily(), levels: [2], generations: 1)
                return try await measure(bench)
            },
            StudyArm(
                "as it comes", "the base model", budget: .own(because: "it is taught nothing"), settings: plain, run: measure),
        ]
    }
}
