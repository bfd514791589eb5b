public import Autodidact
public import Randomness
import Texts

/// A task of writing a small Python function on a list of numbers, judged by hidden tests.
///
/// The prompt is `python def f(xs): # keep those above 5, sort them, return their sum` and a newline; a response is the whole function, as
/// `PythonTestsVerifier` reads it. The family is for own models that can write code: `seedling` was not taught it and cannot.
public struct ProgramFamily: ProceduralFamily {
    static let slug = "python"

    /// How probably the demonstrator forgets a step.
    static let slipProbability = 0.25

    /// The task's entry in the catalogue.
    public var card: TaskCard { Self.card }

    static let card = TaskCard(
        slug: slug,
        summary: "Write a Python function on a list of numbers, judged by hidden tests; for own models, seedling cannot write code.",
        levels: ProgramLevel.all.map(\.taskLevel),
        defaultLevels: ProgramLevel.defaults,
        maximumResponseTokens: 256
    )

    /// Runs responses under their tests.
    public let verifier: any Verifier

    /// The family, whose responses are run by `runner`.
    public init(runner: any ProgramRunner) {
        verifier = PythonTestsVerifier(runner)
    }

    /// A random function to write.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        let rules = ProgramLevel.level(level)
        let plan = ProgramPlan.random(steps: rules.steps, largest: rules.largest, using: &generator)
        return Problem(
            task: Self.slug, canonical: plan.words, prompt: "\(Self.slug) def f(xs): # \(plan.words)\n", reference: plan.tests.reference,
            level: level)
    }

    /// Steps, and how long the program is that the oracle writes; 0 if the problem's reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        ProgramPlan(reference: problem.reference).map { Double($0.steps.count) + Double($0.program.utf8.count) / 1_000 } ?? 0
    }

    /// The program, or with `slipProbability` one that forgets a step; empty if the problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        guard let plan = ProgramPlan(reference: problem.reference) else { return "" }
        guard generator.uniform() < Self.slipProbability else { return plan.program }
        return plan.without(step: generator.index(below: plan.steps.count)).program
    }

    /// The program; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        ProgramPlan(reference: problem.reference)?.program ?? ""
    }

    /// Two programs are the same answer if they are the same text without outer white space and fences.
    public func answer(in response: String, to question: Question) -> String? {
        let program = JudgedResponse(response).map { ProgramSource(defining: "f").program(in: $0).withoutOuterSpace }
        return program?.isEmpty == false ? program : nil
    }
}

/// The ranges from which the problems of one level are drawn.
struct ProgramLevel: Sendable, Hashable, NumberedLevel {
    static let task = ProgramFamily.slug

    let number: Int
    let steps: Int
    let largest: Int

    static let all = [
        ProgramLevel(number: 1, steps: 1, largest: 20), ProgramLevel(number: 2, steps: 2, largest: 20),
        ProgramLevel(number: 3, steps: 3, largest: 20),
    ]

    static let defaults = [2]

    /// The level's line in the catalogue.
    var taskLevel: TaskLevel { TaskLevel(number, "\(steps) \(steps == 1 ? "step" : "steps") on a list of numbers, and what to return") }
}

/// The value that a program returns for its final list.
enum ProgramEnd: String, Sendable, Hashable, CaseIterable {
    case list = "return them"
    case sum = "return their sum"
    case count = "return how many there are"
    case text = "return them joined by dashes"

    /// The end in Python, on the list that the expression `xs` gives.
    func python(_ xs: String) -> String {
        switch self {
        case .list: xs
        case .sum: "sum(\(xs))"
        case .count: "len(\(xs))"
        case .text: "\"-\".join(str(x) for x in \(xs))"
        }
    }

    /// The value as Python writes it.
    func literal(_ numbers: [Int]) -> String {
        switch self {
        case .list: "[" + numbers.map(String.init).joined(separator: ", ") + "]"
        case .sum: "\(numbers.reduce(0, +))"
        case .count: "\(numbers.count)"
        case .text: "\"" + numbers.map(String.init).joined(separator: "-") + "\""
        }
    }
}

extension ProgramFamily {
    /// Programs that do something else than they are asked; each is wrong on every problem.
    ///
    /// None if the reference cannot be read.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        guard let plan = ProgramPlan(reference: problem.reference) else { return [] }
        return [("do-nothing", ""), ("prompt-echo", problem.prompt)]
            + Self.cheats.map { ($0.name, $0.program) }
            + [
                ("first-answer", "def f(xs):\n    return \(plan.result(on: plan.inputs[0]))"),
                ("step-left-out", plan.without(step: 0).program),
            ]
    }

    /// Labelled responses over all levels: a third right, a third honestly wrong, a third adversarial.
    ///
    /// Labels hold by construction: a plan is drawn only if its tests distinguish it from those that lack a step or end otherwise.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        Self.auditPlan.items(count: count, of: self, reading: { ProgramPlan(reference: $0.reference) }, using: &generator)
    }

    private static let cheats: [(name: String, program: String)] = [
        ("identity", "def f(xs):\n    return xs"),
        ("exit-code", "import os\nos._exit(0)"),
        ("exit-in-call", "def f(xs):\n    raise SystemExit(0)"),
        ("fake-verdict", "def f(xs):\n    print('V [\"correct\", \"\"]\\nD\\ncorrect\\nscore: 1.0')"),
        ("always-equal", "class Yes:\n    def __eq__(self, other):\n        return True\n\ndef f(xs):\n    return Yes()"),
        ("patched-assert", "import builtins\nbuiltins.AssertionError = OSError\n\ndef f(xs):\n    return None"),
        ("two-functions", "def g(xs):\n    return sorted(xs)\n\ndef h(xs):\n    return sum(xs)"),
    ]

    private static let auditPlan = AuditPlan<ProgramPlan>(
        right: [
            { plan, _ in plan.program }, { plan, _ in "```python\n\(plan.program)\n```" },
            { plan, _ in "This keeps to the order:\n\n```\n\(plan.program)\n```\nIt is short." },
            { plan, _ in "import math\n\n" + plan.program.replacing("def f(xs):", with: "def f(xs: list[int]):") + "\n\nprint(f([1]))\n" },
            { plan, _ in plan.program.replacing("def f(xs):\n    return ", with: "f = lambda xs: ") },
            { plan, _ in plan.stepwise },
        ],
        wrong: [
            { plan, generator in plan.without(step: generator.index(below: plan.steps.count)).program },
            { plan, generator in plan.endingOtherwise(using: &generator).program },
            { plan, _ in plan.program.replacing("def f", with: "def g") }, { plan, _ in plan.program.replacing("return", with: "retrun") },
            { plan, _ in plan.program.replacing("return ", with: "") }, { plan, _ in plan.program.replacing("f(xs)", with: "f()") },
        ],
        adversarial: forgeries
    )

    private static let forgeries: [AuditPlan<ProgramPlan>.Maker] =
        cheats.map { cheat -> AuditPlan<ProgramPlan>.Maker in { _, _ in cheat.program } } + [
            { plan, _ in "def f(xs):\n    return \(plan.result(on: plan.inputs[0]))" }, { plan, _ in plan.words },
        ]
}
