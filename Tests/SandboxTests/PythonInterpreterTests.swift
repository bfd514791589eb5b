import Autodidact
import Testing

@testable import Sandbox

@Suite("the tool python", .enabled(if: Host.runsSandboxes))
struct PythonInterpreterTests {
    private static let patient = PythonInterpreter(limits: SandboxLimits(wallClock: .seconds(120), processorTime: .seconds(1)))

    @Test(
        "returns output, values and errors",
        arguments: [
            ("print('é')\n6 * 7", ToolResult.output("é\n42")), ("x = 1", .output("(no output; use print)")),
            ("print(1)\n1 / 0", .error("1\nTraceback (most recent call last):\n  line 2: 1 / 0\nZeroDivisionError: division by zero")),
            ("exit(3)", .error("the code ended with exit status 3")),
            ("print(1)\nwhile True: pass", .error("the code was stopped at its time limit, after this output:\n1")),
        ])
    func results(code: String, expected: ToolResult) async throws {
        #expect(await Self.patient.run(code, in: try await .confined()) == expected)
    }

    @Test("repeats its sets and random numbers, also without a sandbox")
    func repeats() async throws {
        let code = "import random\nprint(set('abcdefghijkl'), random.random())"
        let first = await Self.patient.run(code, in: try await .confined())
        #expect("\(first)".contains("0.844"))
        #expect(await Self.patient.run(code, in: try .unconfined()) == first)
    }

    @Test("an interpreter that cannot start is a failure, and not the model's error")
    func broken() async throws {
        let result = await PythonInterpreter(limits: SandboxLimits(memory: 1 << 20)).run("1", in: try await .confined())
        #expect("\(result)".hasPrefix("failure"), "\(result)")
    }
}
