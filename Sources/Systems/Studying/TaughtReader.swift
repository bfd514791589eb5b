import Autodidact
import Randomness
import TaskLibrary

/// Teaches the policy to use cases shown before a question, from right answers to training chains of arithmetic: the readers of
/// studies.
///
/// Each problem gives two examples: the bare question, and the same after a similar case. The case is in turn the question itself, the
/// question without its last operation, and one with another last number.
struct TaughtReader: Recipe {
    static let card = RecipeCard(
        slug: "taught-reader", name: "Taught reader", family: "Controls", paper: "", arxiv: "",
        summary: "fine-tune the policy on right answers after cases alike", needs: [.training, .snapshots])

    struct Settings: RecipeSettings {
        @Setting(.problems) var problems = 1200
        @Setting(.epochs) var epochs = 4
        @Setting(.constantLearningRate) var learningRate: Float = 1e-3
    }

    let settings: Settings

    init(settings: Settings) { self.settings = settings }

    var budget: GenerationBudget {
        GenerationBudget(problems: settings.problems) + .training(2 * settings.problems, by: plan)
    }

    private var plan: TrainingPlan {
        TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: 32, warmUpSteps: 5,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    func improve(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.problems)
        let examples = try await workshop.givenAnswers(to: problems)
        let cases = try await workshop.givenAnswers(to: problems.enumerated().map { Self.relative(of: $1, number: $0) })
        let reminded = try Self.reminded(examples, by: cases, for: workshop.policy)
        try await workshop.train(on: examples + reminded, objective: SupervisedFineTuning(), plan: plan)
    }

    /// The same examples, each preceded by the cases that a memory finds for it.
    static func reminded(_ examples: [TrainingExample], by cases: [TrainingExample], for policy: any Policy) throws -> [TrainingExample] {
        let memory = CaseMemory(
            cases.map { CaseMemory.Case(question: $0.question.prompt, answer: policy.decode($0.sequence.targets)) })
        return try examples.map { example in
            let context = try memory.prompt(
                for: example.question.prompt, by: policy, showing: 4, within: policy.contextLength / 2 - example.sequence.targets.count)
            return TrainingExample(
                question: example.question, sequence: TrainingSequence(context: context, targets: example.sequence.targets))
        }
    }

    /// The training problem that is shown as a case before another.
    static func relative(of problem: Problem, number: Int) -> Problem {
        let family = ArithmeticFamily()
        let relative =
            switch number % 3 {
            case 0: Problem?.none
            case 1: family.opening(of: problem)
            default: family.siblings(of: problem, count: 1).first
            }
        return relative.flatMap { $0.split == .train ? $0 : nil } ?? problem
    }
}

extension ArithmeticFamily {
    /// The chain without its last operation, which is a task within it; nil if it has only one.
    func opening(of problem: Problem) -> Problem? {
        problem.prompt.lastIndex(where: "+-*".contains).flatMap { self.problem(asking: String(problem.prompt[..<$0])) }
    }

    /// Training problems that differ from a chain in the last number alone, the smallest first.
    func siblings(of problem: Problem, count: Int) -> [Problem] {
        guard let last = problem.prompt.lastIndex(where: "+-*".contains) else { return [] }
        let others = (2...99).lazy.compactMap { self.problem(asking: "\(problem.prompt[...last])\($0)") }
        return Array(others.filter { $0.split == .train && $0.id != problem.id }.prefix(count))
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
        var teaching = TaughtReader.Settings()
        teaching.problems = scale.pick(teaching.problems, quick: 16)
        try teaching.validate()
        let plain = ["problems": "\(count)"]
        return [
            StudyArm(
                taught, "first taught to use cases shown before a question", budget: .own(because: "it is taught first"),
                settings: text(of: teaching, in: TaughtReader.self).merging(plain) { $1 }
            ) { [teaching] bench in
                try await bench.train(TaughtReader(settings: teaching), on: ArithmeticFamily(), levels: [2], generations: 1)
                return try await measure(bench)
            },
            StudyArm(
                "as it comes", "the base model", budget: .own(because: "it is taught nothing"), settings: plain, run: measure),
        ]
    }
}
