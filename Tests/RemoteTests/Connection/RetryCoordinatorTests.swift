import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

@Suite("Retries of a server that is waited for")
struct RetryCoordinatorTests {
    /// A coordinator on a clock that jumps, with all that it reports.
    private final class Told: Sendable {
        let clock = ManualClock()
        private let lines = Mutex<[String]>([])

        var said: [String] { lines.withLock { $0 } }

        var coordinator: RetryCoordinator {
            var pacing = Pacing(clock: clock) { [clock] in clock.advance(by: $0) }
            pacing.tell = { line in self.lines.withLock { $0.append(line) } }
            return RetryCoordinator(with: "http://127.0.0.1:8000", pacing: pacing)
        }
    }

    /// Asks for something that fails some times before it is answered.
    private func ask(_ coordinator: RetryCoordinator, failures: Int, by attempt: Attempt.Result) async throws -> RetryCoordinator.Outcome {
        var rest = failures
        return try await coordinator.ask(isIdempotent: true) {
            rest -= 1
            return rest >= 0 ? attempt : .reply(Reply(status: 200, body: Data()))
        }
    }

    private let refused = Attempt.Result.fault(.notSent("connection refused"))
    private let busy = Attempt.Result.reply(Reply(status: 429, retryAfter: .seconds(20), body: Data(#"{"detail":"slow down"}"#.utf8)))

    @Test("is told of once within seconds, with cause and patience, and again when it answers")
    func told() async throws {
        let told = Told()
        let coordinator = told.coordinator
        _ = try await ask(coordinator, failures: 0, by: refused)
        _ = try await ask(coordinator, failures: 8, by: refused)
        #expect(
            told.said == [
                "waiting for http://127.0.0.1:8000, for at most 300 s: connection refused",
                "still waiting for http://127.0.0.1:8000, after 62 s: connection refused",
                "http://127.0.0.1:8000 responds again, after 92 s",
            ])
    }

    @Test("is told of at once where it asks for a long wait, and not each time")
    func busyService() async throws {
        let told = Told()
        let coordinator = told.coordinator
        for _ in 0..<3 { _ = try await ask(coordinator, failures: 1, by: busy) }
        #expect(told.said.count == 2 && told.said[0].hasSuffix("it answered 429: slow down"))
    }

    @Test("is waited for once by all requests together, and again in a later outage")
    func outage() async throws {
        let told = Told()
        let coordinator = told.coordinator
        _ = try await ask(coordinator, failures: 0, by: refused)
        for _ in 0..<20 {
            guard case .gaveUp = try await ask(coordinator, failures: .max, by: refused) else {
                Issue.record("it was not given up")
                return
            }
        }
        #expect(told.clock.monotonic() <= .seconds(300) && told.clock.monotonic() > .seconds(150))
        _ = try await ask(coordinator, failures: 0, by: refused)
        guard case .answered = try await ask(coordinator, failures: 8, by: refused) else {
            Issue.record("a new outage was not waited for")
            return
        }
    }

    @Test("is no news where a moment was enough, unless nothing listens")
    func moment() async throws {
        let told = Told()
        _ = try await ask(told.coordinator, failures: 2, by: .fault(.cut("reset")))
        #expect(told.said.isEmpty)
        _ = try await ask(told.coordinator, failures: 1, by: refused)
        #expect(told.said.first == "waiting for http://127.0.0.1:8000, for at most 10 s: connection refused")
    }

    @Test("where nothing has ever listened is waited for ten seconds, and that is said")
    func wrongPort() async throws {
        let told = Told()
        guard case .gaveUp = try await ask(told.coordinator, failures: .max, by: refused) else {
            Issue.record("it was not given up")
            return
        }
        #expect(told.clock.monotonic() <= .seconds(10))
        #expect(told.said == ["waiting for http://127.0.0.1:8000, for at most 10 s: connection refused"])
    }
}
