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

    /// At most `count` random siblings of each chain.
    func siblings(of chains: [Problem], each count: Int, in split: Split, key: SeedTree) -> [Problem] {
        chains.flatMap { siblings(of: $0, count: 98, in: split).drawn(count, key: key(named: $0.id)) }
    }

    /// At most `count` sealed siblings of each chain, in random order.
    func stream(around chains: [Problem], each count: Int, key: SeedTree) -> [Problem] {
        siblings(of: chains, each: count, in: .sealed, key: key).sorted { key("order")(named: $0.id).key < key("order")(named: $1.id).key }
    }
}

extension CaseMemory {
    /// The same questions, each with the answer to the next, to simulate a memory of wrong answers.
    var exchanged: CaseMemory {
        CaseMemory(zip(cases, cases.dropFirst() + cases.prefix(1)).map { Case(question: $0.question, answer: $1.answer) })
    }
}

extension Prelude {
    /// The training of `Teacher.reader`.
    static let reading = Prelude(on: ArithmeticFamily(), levels: [2], by: { Teacher.reader(problems: $0.pick(1200, quick: 16)) })
}

extension SolverMeasurement.Way {
    /// The share of right answers among the first and among the second half of at least two judged problems.
    var halves: (first: Double, second: Double) {
        let shares = share_P.compactMap(\.self)
        return (Array(shares[..<(shares.count / 2)]).mean, Array(shares[(shares.count / 2)...]).mean)
    }
}
