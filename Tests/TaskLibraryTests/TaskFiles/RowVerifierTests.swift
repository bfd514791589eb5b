import Autodidact
import Foundation
import Testing

@testable import TaskLibrary

@Suite("Verifiers for the rows of a file")
struct RowVerifierTests {
    static let texts: [(text: String, kind: (any RowVerifier.Type)?)] = [
        ("exact", AnswerVerifier.self), ("choice", AnswerVerifier.self), ("number", AnswerVerifier.self), ("math", AnswerVerifier.self),
        ("python-tests", PythonTestsVerifier.self), ("sql", SQLVerifier.self), ("json-schema", JSONSchemaVerifier.self),
        ("label", LabelVerifier.self), ("json", JSONValueVerifier.self),
        ("regex", RegexVerifier.self), (#"regex:\d+/\d+"#, RegexVerifier.self), ("regex:", nil),
        ("./check.py", CommandRowVerifier.self), ("/opt/a b/check", CommandRowVerifier.self), ("exact/", nil),
        ("python_tests", nil), ("check.py", nil), ("", nil), ("/", nil), ("a/\u{0}", nil), ("Exact", nil),
    ]

    private struct NoQueries: QueryRunner {
        let version = "none"

        func outcome(of query: String, on setup: String, mostRows: Int) -> QueryOutcome { .refused("") }
    }

    private static let means = VerifierMeans(
        programs: { NoRunner() }, queries: { NoQueries() }, command: { _ in AnswerVerifier(.exact) },
        judge: { JudgeRowVerifier(model: $0, rubric: nil, AnswerVerifier(.exact)) })

    @Test("have one name, which reads back as the same verifier", arguments: texts.indices)
    func text(index: Int) throws {
        let (text, kind) = Self.texts[index]
        let name = VerifierName(text)
        #expect(name?.kind == kind)
        #expect(try name?.verifier(with: Self.means).name == (kind == nil ? nil : text))
    }

    @Test("the help lists all of them with what they accept; a message that asks for one is short and says where they are")
    func list() {
        #expect(
            VerifierName.words == [
                "exact", "answer", "choice", "number", "math", "label", "json", "regex", "json-schema", "python-tests", "sql",
                "tool-calls", "text", "verbatim", "label-set", "score", "entities", "passage", "calculation",
            ])
        for name in VerifierName.words + ["judge:MODEL", "executable"] { #expect(VerifierName.list.contains(name)) }
        let message = "\(TaskFileFault.noRule)"
        #expect(message.count < 150 && message.contains("--verifier") && message.contains("'autodidact check --help'"))
    }

    private func task(_ rows: [String], _ verifier: any RowVerifier) throws -> JSONLTask {
        try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "programs.jsonl", verifier: verifier)
    }

    @Test("tests of a row are the problem's reference, in our own form and in those of HumanEval and MBPP")
    func programs() async throws {
        let rows = [
            #"{"prompt": "Double x.", "tests": "assert f(2) == 4", "entry_point": "f", "setup": "import math", "#
                + #""solution": "def f(x): return 2*x"}"#,
            #"{"prompt": "Add.", "tests": ["assert g(1, 2) == 3", "assert g(0, 0) == 0"], "entry_point": "g", "level": 2}"#,
            #"{"prompt": "def h(x):\n", "entry_point": "h", "test": "def check(candidate): pass", "canonical_solution": "    return x"}"#,
            #"{"prompt": "Negate.", "code": "def k(x): return -x", "test_list": ["assert k(1) == -1"]}"#,
        ]
        let task = try task(rows, PythonTestsVerifier(NoRunner()))
        let tests = task.problems.map { ProgramTests(reference: $0.problem.reference) }
        #expect(
            tests == [
                ProgramTests(entryPoint: "f", setup: "import math", tests: "assert f(2) == 4"),
                ProgramTests(entryPoint: "g", tests: "assert g(1, 2) == 3\nassert g(0, 0) == 0"),
                ProgramTests(entryPoint: "h", prelude: "def h(x):\n", setup: "def h(x):\n", tests: "def check(candidate): pass"),
                ProgramTests(entryPoint: "k", tests: "assert k(1) == -1"),
            ])
        let solutions = task.problems.map { task.solution(to: $0.problem) }
        #expect(solutions == ["def f(x): return 2*x", nil, "    return x", "def k(x): return -x"])
        #expect(task.card.levels.map(\.number) == [1, 2] && task.verifier.version == "python-tests/2")
        let problem = task.problems[0].problem
        #expect(await task.verifier.verdict(on: "```\nx\n```", for: problem) == .wrong("f: x"))
        #expect(task.answer(in: "Here:\n```python\n x \n```", to: problem.question) == "x")
        #expect(task.card.summary.contains("python-tests"))
    }

    static let faults: [(row: String, words: [String])] = [
        (#"{"prompt": "p", "answer": "1"}"#, ["'tests' is missing", "assert f(2) == 4", "answer, prompt"]),
        (#"{"prompt": "p", "tests": "assert f(1)"}"#, ["'entry_point' is missing", "name of the function"]),
        (#"{"prompt": "p", "tests": "assert f(1)", "entry_point": "f(x)"}"#, ["'entry_point'", "'f(x)'", "name of the function"]),
        (#"{"prompt": "p", "tests": 3, "entry_point": "f"}"#, ["'tests'", "the number 3", "Python as text"]),
        (#"{"prompt": "p", "tests": [3], "entry_point": "f"}"#, ["'tests'", "the number 3", "list of texts"]),
        (#"{"prompt": "p", "tests": " ", "entry_point": "f"}"#, ["'tests' is empty"]),
        (#"{"prompt": "p", "tests": [], "entry_point": "f"}"#, ["'tests' is empty"]),
        (#"{"prompt": "p", "test": ["x"], "entry_point": "f"}"#, ["'test'", "a list", "Python as text"]),
        (#"{"prompt": "p", "test_list": "x"}"#, ["'test_list'", "the text 'x'"]),
        (#"{"prompt": "p", "test_list": ["assert 1"]}"#, ["'entry_point' is missing"]),
        (#"{"tests": "assert f(1)", "entry_point": "f"}"#, ["'prompt' is missing", "--prompt-field"]),
        (#"{"prompt": "p", "choices": ["a", "b"], "tests": "x", "entry_point": "f"}"#, ["'choices'", "python-tests"]),
    ]

    @Test("a row whose tests cannot be used is named with the field and what can be done", arguments: faults.indices)
    func fault(index: Int) throws {
        let (row, words) = Self.faults[index]
        let file = try TaskRows(Array(row.utf8), fields: RowFields(), verifier: PythonTestsVerifier(NoRunner()))
        try #require(file.faults.count == 1, "\(row)")
        let message = "\(TaskFileError(file: "my.jsonl", line: file.faults[0].line, fault: file.faults[0].fault))"
        #expect(message.hasPrefix("my.jsonl:1: ") && !message.contains("\n"))
        for word in words { #expect(message.contains(word), "\(message)") }
    }

    @Test(
        "tests are found in the field that is named, in any of the forms",
        arguments: [
            #"{"prompt": "p", "unit": "assert f(2) == 4", "entry_point": "f", "tests": "assert f(0) == 1"}"#,
            #"{"prompt": "p", "unit": ["assert f(2) == 4"], "entry_point": "f", "setup": "import math"}"#,
            #"{"prompt": "p", "unit": ["assert f(2) == 4"], "code": "def f(x): return 2 * x"}"#,
            #"{"prompt": "def f(x):\n", "unit": "def check(candidate):\n    assert candidate(2) == 4", "entry_point": "f"}"#,
        ])
    func namedTests(row: String) throws {
        func file(_ field: String) throws -> TaskRows {
            try TaskRows(Array(row.utf8), fields: RowFields(answer: field), verifier: PythonTestsVerifier(NoRunner()))
        }
        let read = try file("unit")
        let tests = try #require(read.rows.first.flatMap { ProgramTests(reference: $0.row.answer) }, "\(read.faults)")
        #expect(tests.entryPoint == "f" && tests.tests.contains("(2) == 4") && !tests.tests.contains("f(0)"))
        #expect(try file("units").faults.map { "\($0.fault)".contains("'units' is missing") } == [true])
        #expect(try file("prompt.x").faults.count == 1)
    }

    @Test("equal prompts with other tests contradict each other")
    func contradiction() throws {
        let rows = ["1", "2"].map { #"{"prompt": "p", "tests": "assert f() == \#($0)", "entry_point": "f"}"# }
        let file = try TaskRows(Array(rows.joined(separator: "\n").utf8), fields: RowFields(), verifier: PythonTestsVerifier(NoRunner()))
        #expect(file.faults.map(\.fault) == [.contradiction(line: 1, what: "set of tests")])
    }

    @Test("an executable gets any answer as it was written, lists and objects as JSON, or none")
    func command() throws {
        let rows = [
            #"{"prompt": "a", "answer": " So. "}"#, #"{"prompt": "b", "answer": 1.50}"#, #"{"prompt": "c", "answer": {"x": [1]}}"#,
            #"{"prompt": "d"}"#,
        ]
        let verifier = CommandRowVerifier(path: "/opt/check", AnswerVerifier(.exact))
        let task = try task(rows, verifier)
        #expect(task.problems.map(\.problem.reference) == [" So. ", "1.50", #"{"x":[1]}"#, ""])
        #expect(task.problems.allSatisfy { task.solution(to: $0.problem) == nil } && task.rowVerifier.name == "/opt/check")
        #expect(task.answer(in: " yes \n", to: task.problems[0].problem.question) == "yes")
        let named = #expect(throws: TaskFileError.self) {
            try JSONLTask(Array(rows[3].utf8), file: "f", fields: RowFields(answer: "gold"), verifier: verifier)
        }
        #expect(named.map { "\($0)".contains("'gold' is missing") } == true)
    }
}
