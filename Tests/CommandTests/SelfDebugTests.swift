import Autodidact
import Foundation
import Randomness
import Sandbox
import Systems
import TaskLibrary
import TestSupport
import Testing

@Suite("Self-Debug in the sandbox", .serialized, .enabled(if: OwnRowsFiles.hasSandbox, "SKIPPED: no sandbox can be made here"))
struct SelfDebugTests {
    /// A row, a faulty program, the message that it must get, and the repair.
    struct Case: Sendable {
        let row: [String: String]
        var listed: [String] = []
        let faulty: String
        let message: String
        let repaired: String

        func task(_ verifier: PythonTestsVerifier) throws -> JSONLTask {
            var fields: [String: Any] = row
            if !listed.isEmpty { fields["test_list"] = listed }
            return try JSONLTask(Array(try JSONSerialization.data(withJSONObject: fields)), file: "rows.jsonl", verifier: verifier)
        }
    }

    private static let stub =
        "from typing import List\n\n\ndef spread(xs: List[int]) -> int:\n    \"\"\"The greatest less the least.\n"
        + "    >>> spread([4, 4])\n    0\n    >>> spread([2, 9, 5])\n    7\n    \"\"\"\n"

    static let cases = [
        Case(
            row: ["text": "Write a function that triples a number.", "code": "import math\ndef triple(x): return 3 * x"],
            listed: ["assert triple(0) == 0", "assert math.isclose(triple(2), 6)"],
            faulty: "```python\ndef triple(x):\n    return 2 * x\n```",
            message: "the test `assert math.isclose(triple(2), 6)` fails: triple(2) returned 4",
            repaired: "def triple(x):\n    return 3 * x"),
        Case(
            row: ["prompt": stub, "entry_point": "spread", "test": "def check(candidate):\n    assert candidate([31337, 0]) == 31337"],
            faulty: "    return xs[0] - xs[1]", message: "the test `assert spread([2, 9, 5]) == 7` fails: spread([2, 9, 5]) returned -7",
            repaired: "    return max(xs) - min(xs)"),
        Case(
            row: [
                "prompt": "Write last(xs).\n```python\n  assert last([1, 2]) == 2\n```", "entry_point": "last",
                "tests": "assert last([31337]) == 31337",
            ], faulty: "def last(xs):\n    return xs[2]",
            message: "the test `assert last([1, 2]) == 2` fails: last([1, 2]) raised IndexError: list index out of range",
            repaired: "def last(xs):\n    return xs[-1]"),
        Case(
            row: ["prompt": "Write half(n). For example, half(9) -> 4.", "entry_point": "half", "tests": "assert half(31337) == 15668"],
            faulty: "def halve(n):\n    return n // 2",
            message: "the test `assert half(9) == 4` fails: the program defines no function that it calls",
            repaired: "def half(n):\n    return n // 2"),
    ]

    private func withVerifier(_ body: (PythonTestsVerifier) async throws -> Void) async throws {
        let runner = try PythonRunner(try await .confined(), waiting: 2)
        do { try await body(PythonTestsVerifier(runner)) } catch { Issue.record(error) }
        await runner.close()
    }

    @Test(
        "a policy that repairs only after it reads the failing test passes the hidden ones, with a task and without",
        arguments: cases.indices)
    func repairs(index: Int) async throws {
        let tried = Self.cases[index]
        try await withVerifier { verifier in
            let task = try tried.task(verifier), problem = task.problems[0].problem
            let policy = AnsweringPolicy(.replies { $0.contains(tried.message + ".\n") ? tried.repaired : tried.faulty })
            let means = SolvingMeans(policy, samples: 20, options: SamplingOptions(maximumTokens: 100), key: SeedTree(root: 1))
            var context = SolverContext(policy, clock: ManualClock())
            let named = try #require(SolverCatalogue.solver(named: "self-debug"))
            for (check, question) in [(task.questionCheck, problem.question), (verifier.questionCheck, Question(asking: problem.prompt))] {
                context.tests = check
                let solution = try await Self.solver(named, in: context).solutions(to: [question], with: means)[0]
                #expect(solution.response == tried.repaired, "\(solution.trace.prefix(2))")
                #expect(await verifier.verdict(on: solution.response, for: problem) == .correct)
            }
            #expect(!policy.asked.joined().contains { $0.contains("31337") })
            let untold = RefineAgainstErrors(by: try #require(task.questionCheck), tellsFault: false)
            var few = means
            few.attempts = 2
            #expect(try await untold.solutions(to: [problem.question], with: few)[0].response == tried.faulty)
            // The verdict of the hidden tests states neither arguments nor values.
            #expect(await !verifier.verdict(on: tried.faulty, for: problem).feedback.contains(/31337|returned|out of range/))
        }
    }

    @Test("every way of failing names its test; a test that cannot run is skipped, and a question without one is unscorable")
    func outcomes() async throws {
        try await withVerifier { verifier in
            let check = try #require(verifier.questionCheck), question = Question(asking: "assert f(unknown) == 0\nassert f(1) + 1 == 2")
            let failures = [
                "def f(x):\n    import os\n    os._exit(0)": "the program ends in call 1",
                "import nowhere\ndef f(x): return x": "the program raises ModuleNotFoundError: No module named 'nowhere'",
                "def f(x): return {'b', 'a'}": "f(1) returned {'a', 'b'}, on which the test raises TypeError",
            ]
            let last = Question(asking: "assert f(1) + 1 == 2")
            for (program, outcome) in failures {
                #expect(await check.verdict(on: program, to: last) == .wrong("the test `assert f(1) + 1 == 2` fails: " + outcome))
            }
            let passed = try #require(await check.verdict(on: "def f(x): return x", to: question))
            #expect(passed.isCorrect && passed.feedback.hasPrefix("the test `assert f(unknown) == 0` cannot run"))
            for prompt in ["Write f.", "assert f(unknown) == 0"] {
                #expect(try #require(await check.verdict(on: "def f(x): return x", to: Question(asking: prompt))).reward == nil)
            }
        }
    }

    private static func solver<Named: NamedSolver>(_ type: Named.Type, in context: SolverContext) async throws -> any Solver {
        try await Named.solver(Named.Settings(), in: context)
    }
}
