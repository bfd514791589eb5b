import Autodidact
import Synchronization
import Texts

/// Retries a connection's requests and tracks the server's state: whether it has ever accepted a connection, and the current outage.
///
/// Requests are retried if that is safe. A refused connection is reported at once, other failures only if they last longer than a moment:
/// once for all requests, periodically during the outage, and when it ends.
final class RetryCoordinator: Sendable {
    /// The final outcome of a request.
    enum Outcome: Sendable {
        /// A final reply, of any status.
        case answered(Reply)
        /// The server may have received the request, which must not be retried.
        case uncertain(Attempt.Result)
        /// The time for retries has run out.
        case gaveUp(Attempt.Result, after: Duration)
    }

    private struct State {
        var isReachable = false
        /// When any request was last answered with a success.
        var answered: Duration?
        /// When attempts began to fail.
        var since: Duration?
        /// When this outage was last reported.
        var reportedAt: Duration?
        /// A server that fails intermittently is reported at growing intervals, not at each failure.
        var quietUntil = Duration.zero
        var quiet = RetryCoordinator.shortestQuiet
    }

    private static let moment = Duration.seconds(2)
    private static let reminder = Duration.seconds(60)
    private static let shortestQuiet = Duration.seconds(60)
    private static let longestQuiet = Duration.seconds(960)

    private let url: String
    private let pacing: Pacing
    private let state = Mutex(State())

    init(with url: String, pacing: Pacing) { (self.url, self.pacing) = (url, pacing) }

    /// Makes attempts until one is answered or no further one may be made.
    ///
    /// An outage is waited for once: patience is measured from its beginning, whichever request met it first.
    ///
    /// - Parameters:
    ///   - isTransfer: Whether one attempt may outlast the patience, which then runs from the end of the first.
    ///   - isFinal: Whether to accept a reply that would otherwise be retried.
    /// - Throws: An attempt's error, or `CancellationError`.
    func ask(
        isIdempotent: Bool, isTransfer: Bool = false, isFinal: (Reply) -> Bool = { _ in false },
        _ attempt: () async throws -> Attempt.Result
    ) async throws -> Outcome {
        let (isReachable, since) = state.withLock { ($0.isReachable, $0.since) }
        var began = since ?? pacing.clock.monotonic()
        let firstContact = isReachable ? nil : pacing.firstContact
        func newCourse() -> RetryPolicy {
            RetryPolicy(isIdempotent: isIdempotent, patience: pacing.patience, firstContact: firstContact, now: began)
        }
        var course = newCourse()
        var isFirst = true
        while true {
            let result = try await attempt()
            if isTransfer && isFirst {
                began = pacing.clock.monotonic()
                course = newCourse()
            }
            isFirst = false
            if case .reply(let reply) = result, isFinal(reply) {
                succeeded(reply)
                return .answered(reply)
            }
            let (now, answered) = (pacing.clock.monotonic(), state.withLock { $0.answered })
            switch (course.step(after: result.attempt, now: now, jitter: pacing.jitter(), answered: answered), result) {
            case (.take, .reply(let reply)):
                succeeded(reply)
                return .answered(reply)
            case (.again(let wait), _):
                failed(result, wait: wait, patience: course.patience)
                try await pacing.pause(wait)
            case (.uncertain, _): return .uncertain(result)
            case (.giveUp, _), (.take, .fault): return .gaveUp(result, after: pacing.clock.monotonic() - began)
            }
        }
    }

    /// Records a failed attempt that will be retried.
    func failed(_ result: Attempt.Result, wait: Duration, patience: Duration) {
        let now = pacing.clock.monotonic()
        let news: String? = state.withLock { state in
            if result.attempt.isReachable { state.isReachable = true }
            let since = state.since ?? now
            state.since = since
            if let reportedAt = state.reportedAt {
                guard now - reportedAt >= Self.reminder else { return nil }
                state.reportedAt = now
                return "still waiting for \(url.shown), after \((now - since).rounded.inWords): \(result.reason.shown)"
            }
            // A refused connection usually means a wrong address or a server that was not started, not a passing fault.
            guard now >= state.quietUntil, !result.attempt.isReachable || now + wait - since >= Self.moment else { return nil }
            state.reportedAt = now
            return "waiting for \(url.shown), for at most \(patience.inWords): \(result.reason.shown)"
        }
        if let news { pacing.tell(news) }
    }

    /// Records an accepted reply.
    func succeeded(_ reply: Reply) {
        let now = pacing.clock.monotonic()
        let waited: Duration? = state.withLock { state in
            if 200...299 ~= reply.status { state.answered = now }
            defer { (state.isReachable, state.since, state.reportedAt) = (true, nil, nil) }
            guard state.reportedAt != nil, let since = state.since else { return nil }
            state.quietUntil = now + state.quiet
            state.quiet = min(state.quiet * 2, Self.longestQuiet)
            return now - since
        }
        if let waited { pacing.tell("\(url.shown) responds again, after \(waited.rounded.inWords)") }
    }
}
