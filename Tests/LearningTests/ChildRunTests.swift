import Foundation
import Testing

@testable import Learning

@Suite("A training run in a child process")
struct ChildRunTests {
    private static func with(_ script: String, _ work: (ChildRun, _ log: URL) async throws -> Void) async throws {
        try await withTemporaryFolder { folder in
            let log = folder.appendingPathComponent("log.txt")
            try await work(try ChildRun(URL(fileURLWithPath: "/bin/sh"), arguments: ["-c", script], log: log), log)
        }
    }

    @Test(
        "its outcome follows from its exit status and its last line",
        arguments: [
            ("echo result", nil, false), ("exit 130", nil, false), ("printf 'note\\nerror: no\\n' >&2; exit 2", "error: no", false),
            ("exit 3", "exit code 3 without a message", false), ("kill -s KILL $$", "killed by signal 9", true),
        ] as [(String, String?, Bool)])
    func outcome(script: String, failure: String?, wasKilled: Bool) async throws {
        try await Self.with(script) { run, _ in
            let outcome = try await eventually { run.outcome }
            #expect(outcome.failure == failure && outcome.wasKilled == wasKilled)
        }
    }

    @Test("a paused run can still be ended")
    func paused() async throws {
        try await Self.with("trap 'exit 130' TERM; echo ready >&2; while :; do sleep 0.02; done") { run, log in
            _ = try await eventually { try Data(contentsOf: log).first }
            run.pause()
            #expect(run.outcome == nil)
            await run.end()
            let outcome = try #require(run.outcome)
            #expect(outcome.failure == nil)
        }
    }

    @Test("an interruption before the process has started is not lost")
    func early() async throws {
        try await Self.with("exec sleep 3600") { run, _ in
            await run.end()
            #expect(run.outcome?.failure == "killed by signal 15")
        }
    }
}
