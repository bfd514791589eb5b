import Autodidact
import Foundation
import Synchronization
import Testing

@testable import Sandbox

@Suite("A reward function in TRL's form as the verifier", .serialized)
struct RewardFunctionTests {
    /// The verdicts of the function in a file on responses to a problem with this row, and the warnings.
    private func judge(_ source: String, function: String = "", row: String? = nil, _ responses: String...) async throws
        -> (verdicts: [Verdict], warnings: [String])
    {
        let host = try CommandHost(source, named: "my rewards.py", permissions: 0o644)
        let warnings = Mutex<[String]>([])
        let limits = CommandLimits(verdict: .seconds(120), start: .seconds(120), workers: 1)
        let verifier = try CommandVerifier(ProgramName("python:" + host.program.path + function), limits: limits) { warning in
            warnings.withLock { $0.append(warning) }
        }
        let problem = CommandHost.problem()
        let reading = verifier.reading(row.map { [problem.id: $0] } ?? [:])
        var verdicts: [Verdict] = []
        for response in responses { verdicts.append(await reading.verdict(on: response, for: problem)) }
        try await host.finish(verifier)
        return (verdicts, warnings.withLock { $0 })
    }

    private static let evaluating = "def reward(completions, **kwargs):\n    print('noise')\n    return [eval(completions[0])]\n"

    @Test("a reward of 1 or more is correct, and None gives no verdict")
    func values() async throws {
        let (verdicts, warnings) = try await judge(Self.evaluating, "True", "sum([0.1] * 10)", "0.25", "0", "2", "-1", "None", "1e999 * 0")
        #expect(verdicts.map(\.reward) == [1, 1, 0.25, 0, 1, 0, nil, nil] && verdicts.count(where: \.isCorrect) == 3)
        #expect(verdicts.prefix(6).allSatisfy { $0.feedback.isEmpty }, "a model may be shown the feedback")
        #expect(warnings.count == 1 && warnings[0].contains("returned 2, which counts as 1") && warnings[0].contains("reward_range"))
    }

    @Test("a stated range becomes scores from 0 to 1", arguments: ["reward_range = (-1, 3)", "reward.reward_range = [-1, 3.0]"])
    func range(line: String) async throws {
        let (verdicts, warnings) = try await judge(Self.evaluating + line, "-1", "1", "3")
        #expect(verdicts == [.wrong(""), .wrong(score: 0.5, feedback: ""), .correct] && warnings.isEmpty)
    }

    @Test(
        "gets TRL's arguments",
        arguments: [
            (
                #"{"prompt": "p", "n": 7, "tags": {"b": [1.5], "a": null}}"#,
                "def reward(prompts, completions, completion_ids, n, tags, **kwargs):",
                #"(prompts, completions, n, list(tags[0].items())) == (['What is 1?\n'], [said], [7], [('b', [1.5]), ('a', None)])"#
            ),
            (
                #"{"messages": [{"role": "user", "content": "Q"}, {"role": "assistant", "content": "A"}]}"#,
                "async def reward(prompts, completions):",
                "(prompts, completions) == ([[{'role': 'user', 'content': 'Q'}]], [[{'role': 'assistant', 'content': said}]])"
            ),
            (nil, "def reward(completions, answer, log_metric, level=3):", "(answer, level, log_metric('a', 1)) == (['42'], 3, None)"),
        ] as [(String?, String, String)])
    func arguments(row: String?, signature: String, condition: String) async throws {
        let source = "\u{FEFF}said = '<think>é</think> so'\r\n\(signature)\r\n    return [\(condition)]\r\n"
        #expect(try await judge(source, row: row, "<think>é</think> so").verdicts == [.correct])
    }

    @Test("reads no request from its standard input")
    func input() async throws {
        let source = "import sys\ndef reward(completions): return [sys.stdin.read() == '']"
        #expect(try await judge(source, "a", "b").verdicts == [.correct, .correct])
    }

    @Test("one of several is chosen by its name")
    func named() async throws {
        let source = "def short(completions): return [0.5]\ndef right(completions): return [1]\n"
        #expect(try await judge(source, function: ":short", "").verdicts.map(\.reward) == [0.5])
        let unnamed = try await judge(source, "").verdicts[0]
        #expect(unnamed.reward == nil && unnamed.feedback.contains("python:FILE:FUNCTION with one of short, right"), "\(unnamed)")
    }

    @Test(
        "a fault is named with its line or its remedy",
        arguments: [
            ("x = 1", "no function with a parameter 'completions'"), ("def reward(completions:", "SyntaxError"),
            ("import absent_package", "line 1: ModuleNotFoundError"), ("def reward(completions):\n    return [1 / 0]", "line 2: ZeroDiv"),
            ("def reward(completions, solution): pass", "needs a column 'solution', and the rows have only: n"),
            ("def reward(completions): return 1.0", "must return a list"), ("def reward(completions): return [1, 1]", "must return a list"),
            ("def reward(completions): return ['1']", "returned the text '1'"),
            ("def reward(completions): return [completions[0][0]['content']]", "messages only if the rows' prompts are"),
            ("def reward(completions, completion_ids): return [len(completion_ids[0])]", "only TRL's trainer has"),
            ("def reward(completions): return [1]\nreward_range = (2, 1)", "the lowest and the highest reward"),
        ])
    func faults(source: String, words: String) async throws {
        let verdict = try await judge(source, row: #"{"n": 1}"#, "text").verdicts[0]
        #expect(verdict.reward == nil && verdict.feedback.contains(words), "\(verdict)")
    }

    @Test("a name is a file and perhaps a function")
    func names() {
        let names = ["python:a.py", "python:/x:y/a.py:f_1", "python:a:b.py", "./a:b"].map(ProgramName.init)
        #expect(names.map(\.path) == ["a.py", "/x:y/a.py", "a:b.py", "./a:b"] && names.map(\.function) == [nil, "f_1", nil, nil])
        #expect(names.map(\.description) == ["python:a.py", "python:/x:y/a.py:f_1", "python:a:b.py", "./a:b"])
    }
}
