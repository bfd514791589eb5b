import Autodidact
import Foundation
import Platform
import Testing

@testable import Sandbox

/// The code for macOS needs only POSIX, so these tests run on every system.
@Suite("Programs on macOS")
struct MacProgramTests {
    private static let patience = Duration.seconds(60)

    @Test("without --unsafe-exec they are refused, and the message names the option")
    func refused() async {
        await #expect(throws: SandboxError.unsupportedSystem) { try await ProgramSandbox.confined(name: "sandbox", on: .macOS) }
        #expect(SandboxError.unsupportedSystem.description.contains("--unsafe-exec"))
    }

    @Test("with it they are judged")
    func judged() async throws {
        let runner = try PythonRunner(.unconfined(name: "sandbox", on: .macOS), limits: Host.limits, waiting: 1)
        #expect(runner.confinement == .none)
        #expect(await runner.verdict(on: "def add(a, b):\n    return a + b", under: Host.tests) == .correct)
        for program in ["import os\nos._exit(0)", "def add(a, b): return None"] {
            let verdict = await runner.verdict(on: program, under: Host.tests)
            #expect(!verdict.isCorrect && verdict.reward == 0, "\(program): \(verdict)")
        }
        await runner.close()
    }

    @Test("a program's code, signal, input and output pass through its keeper")
    func passing() async throws {
        let sandbox = try ProgramSandbox.unconfined(name: "sandbox", on: .macOS)
        let passed = try await sandbox.run(["/bin/sh", "-c", "cat; echo complaint >&2; exit 3"], input: Array("given\n".utf8))
        #expect(passed == SandboxedProgram(ending: .exited(3), output: "given\n", errors: "complaint\n"))
        #expect(try await sandbox.run(["/bin/sh", "-c", "kill -9 $$"]).ending == .exited(128 + 9))
    }

    @Test("a program has its limits, and is not root")
    func limits() async throws {
        let source = """
            import os, resource as r
            print(os.geteuid() != 0, *(r.getrlimit(k)[1] for k in (r.RLIMIT_CPU, r.RLIMIT_FSIZE, r.RLIMIT_NOFILE, r.RLIMIT_CORE)))
            """
        let limits = SandboxLimits(wallClock: Self.patience, processorTime: .seconds(7), fileSize: 1 << 22, openFiles: 50)
        let sandbox = try ProgramSandbox.unconfined(name: "sandbox", on: .macOS)
        #expect(try await sandbox.run([PythonRunner.interpreter, "-c", source], limits: limits).output == "True 7 4194304 50 0\n")
    }

    @Test("the program's process group ends with it")
    func group() async throws {
        // The output stays open while the sleeper lives.
        let sandbox = try ProgramSandbox.unconfined(name: "sandbox", on: .macOS)
        let result = try await sandbox.run(["/bin/sh", "-c", "sleep 600 & exit 4"], limits: SandboxLimits(wallClock: Self.patience))
        #expect(result.ending == .exited(4))
    }

    @Test("a keeper that is stopped kills its program, and is not lost")
    func stopped() async throws {
        let sandbox = try ProgramSandbox.unconfined(name: "sandbox", on: .macOS)
        let process = sandbox.start(["/bin/sh", "-c", "echo ready; exec sleep 600"], limits: Host.limits)
        try await process.awaitReady()
        #expect(try await process.end().get() == .exited(128 + 9))
    }

    @Test("the program ends if the process above its keeper is killed")
    func orphaned() async throws {
        let kept = GroupKeeper.command(["/bin/sh", "-c", "sleep 600 & echo ready; wait"], limits: Host.limits, under: "PARENT")
        // A shell in Autodidact's place puts its own number where the keeper looks for it, and kills itself on request.
        let script = "for w do shift; [ \"$w\" = PARENT ] && w=$$; set -- \"$@\" \"$w\"; done; \"$@\" & read line; kill -9 $$"
        let parent = ChildProcess(
            ["/bin/sh", "-c", script, "sh"] + kept, hold: .group, output: OutputBuffer(limit: 1_000), errors: OutputBuffer(limit: 1_000))
        try await parent.awaitReady()
        parent.finishInput()
        #expect(await parent.output.end(within: Self.patience) == .closed)
        await parent.end()
    }
}
