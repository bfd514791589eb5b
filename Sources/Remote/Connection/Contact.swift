public import Autodidact
import Foundation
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

extension Attempt {
    /// The full result of an attempt.
    enum Result: Sendable, Hashable {
        case reply(Reply)
        case fault(TransportFault)

        /// Captures the reply or the transport fault of an exchange.
        ///
        /// - Throws: Errors other than transport faults, such as `CancellationError`.
        init(of exchange: () async throws -> Reply) async throws {
            do { self = .reply(try await exchange()) } catch let fault as TransportFault { self = .fault(fault) }
        }

        /// The summary that the retry policy decides by.
        var attempt: Attempt {
            switch self {
            case .reply(let reply): .reply(status: reply.actsAs ?? reply.status, retryAfter: reply.retryAfter)
            case .fault(let fault): .fault(fault)
            }
        }

        /// The cause of the failure, for messages.
        var reason: String {
            switch self {
            case .reply(let reply): "it answered \(reply.status): \(reply.refusal)"
            case .fault(.impossible(let reason)), .fault(.notSent(let reason)): reason
            case .fault(.cut(let reason)): "the connection was lost: \(reason)"
            case .fault(.timedOut(let limit)): "no response within \(limit.inWords)"
            case .fault(.tooLong(let bytes)): "the response is longer than \(bytes) bytes"
            }
        }

        /// The cause of the failure, with the duration of the attempts if that is a second or more.
        func reason(after duration: Duration) -> String {
            duration < .seconds(1) ? reason : "\(reason), tried for \(duration.rounded.inWords)"
        }

        /// The error for a last attempt.
        ///
        /// - Parameter duration: How long attempts were made.
        func failure(at place: String, after duration: Duration = .zero) -> TinkerError {
            switch self {
            case .reply(let reply): .refused(url: place, status: reply.status, said: reply.refusal)
            case .fault(.timedOut(let limit)): .timedOut(url: place, after: limit)
            case .fault: .unreachable(url: place, reason: reason(after: duration))
            }
        }
    }
}

extension Reply {
    /// The error message of an unsuccessful reply; nil if it has none.
    var refused: ErrorBody? {
        if let refused = try? JSONDecoder().decode(ErrorBody.self, from: body) { return refused }
        let text = String(decoding: body.prefix(2_000), as: UTF8.self)
        // Proxies answer with pages.
        let isPage = text.hasPrefix("<")
        let plain = isPage ? text.replacing(/<[^>]*>/, with: " ").split(whereSeparator: \.isWhitespace).joined(separator: " ") : text
        return plain.isEmpty ? nil : ErrorBody(text: String(plain.prefix(240)))
    }

    /// The error message as text.
    var refusal: String { refused?.text ?? "no error message" }
}

extension DecodingError {
    /// The path of the faulty field in a response, and the reason.
    var place: (field: String, reason: String) {
        switch self {
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
            (Self.name(context.codingPath), context.debugDescription)
        case .keyNotFound(let key, let context): (Self.name(context.codingPath + [key]), "it is missing")
        @unknown default: ("", "\(self)")
        }
    }

    private static func name(_ path: [any CodingKey]) -> String {
        path.isEmpty ? "the response body" : path.map { $0.intValue.map { "\($0)" } ?? $0.stringValue }.joined(separator: ".")
    }
}

/// An AIMD limit on concurrent requests to a server: a pure value.
///
/// It halves when the server reports overload, and grows by one for each round of successful requests.
struct AdaptiveLimit: Sendable {
    private let most: Double
    private var exact: Double
    private var lastCut: Duration?

    init(most: Int) { (self.most, exact) = (Double(max(1, most)), Double(max(1, most))) }

    /// At least one.
    var allowed: Int { Int(exact) }

    /// Records a successful request.
    mutating func answered() { exact = min(most, exact + 1 / exact) }

    /// Records a request that was rejected at `now`. Requests that were sent before the last decrease are ignored.
    mutating func rejected(sentAt: Duration, now: Duration) {
        if let lastCut, sentAt <= lastCut { return }
        (exact, lastCut) = (max(1, exact / 2), now)
    }
}

/// Limits concurrent requests to an endpoint's capacity; the others wait in the order of their arrival.
///
/// A request keeps its slot between retries, so that later ones do not overtake it.
final class ConcurrencyLimit: Sendable {
    private typealias Waiting = (id: Int, enter: CheckedContinuation<Void, any Error>)

    private struct State {
        var size: AdaptiveLimit
        var underWay = 0
        var waiting: [Waiting] = []
        var cancelled: Set<Int> = []
        var count = 0
    }

    private let state: Mutex<State>

    init(most: Int) { state = Mutex(State(size: AdaptiveLimit(most: most))) }

    /// Changes the limit for future admissions.
    func note(_ change: (inout AdaptiveLimit) -> Void) { state.withLock { change(&$0.size) } }

    /// Does the work of one request once it is its turn.
    ///
    /// - Throws: `CancellationError`, or the error of `work`.
    func admit<Result>(_ work: () async throws -> Result) async throws -> Result {
        try await enter()
        defer { leave() }
        return try await work()
    }

    private func enter() async throws {
        let id = state.withLock { state in
            state.count += 1
            return state.count
        }
        defer { state.withLock { _ = $0.cancelled.remove(id) } }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { (enter: CheckedContinuation<Void, any Error>) in
                let turn: Swift.Result<Void, any Error>? = state.withLock { state in
                    if state.cancelled.contains(id) { return .failure(CancellationError()) }
                    guard state.waiting.isEmpty, state.underWay < state.size.allowed else {
                        state.waiting.append((id, enter))
                        return nil
                    }
                    state.underWay += 1
                    return .success(())
                }
                if let turn { enter.resume(with: turn) }
            }
        } onCancel: {
            let waiting = state.withLock { state -> Waiting? in
                guard let place = state.waiting.firstIndex(where: { $0.id == id }) else {
                    state.cancelled.insert(id)
                    return nil
                }
                return state.waiting.remove(at: place)
            }
            waiting?.enter.resume(throwing: CancellationError())
        }
    }

    private func leave() {
        let next = state.withLock { state in
            state.underWay -= 1
            let free = max(0, state.size.allowed - state.underWay)
            let next = Array(state.waiting.prefix(free))
            state.waiting.removeFirst(next.count)
            state.underWay += next.count
            return next
        }
        for waiting in next { waiting.enter.resume() }
    }
}

/// A connection's clock, timeouts and retry timing.
public struct Pacing: Sendable {
    /// Measures time since an arbitrary start.
    public let clock: any WorldClock
    /// Sleeps; throws `CancellationError` if the task is cancelled.
    public let pause: @Sendable (Duration) async throws -> Void
    /// How long a service may be out of reach before the run stops.
    public var patience = Duration.seconds(300)
    /// How long to retry a server that has never accepted a connection.
    public var firstContact = Duration.seconds(10)
    /// Draws from 0 up to 1, by which waits between attempts differ; no result depends on it.
    public var jitter: @Sendable () -> Double = { 0 }
    /// Reports, in one line, that a server is being waited for or has recovered.
    public var tell: @Sendable (String) -> Void = { _ in }
    /// How long one request may take to be accepted, and one wait for a result may last.
    public var attempt = Duration.seconds(60)
    /// How long the result of one request may take.
    public var longestResult = Duration.seconds(7200)
    /// The interval of a session's heartbeats; services expect one every ten seconds.
    public var heartbeat: Duration? = .seconds(10)

    /// The pace of a clock; waiting is `pause`.
    public init(clock: any WorldClock, pause: @escaping @Sendable (Duration) async throws -> Void) {
        (self.clock, self.pause) = (clock, pause)
    }

    /// The pace of a clock that runs by itself.
    public init(clock: any WorldClock) {
        self.init(clock: clock) { try await Task.sleep(for: $0) }
        jitter = { Double.random(in: 0..<1) }
    }
}

extension TinkerConnection {
    /// Queues all requests, each before the result of another is waited for, and gives the results in the order of the requests.
    ///
    /// The service so has the next request while it computes. Requests that change the model are queued one after the other, so that sums
    /// are made in the same order each time; others concurrently, since each has a long round trip to a distant service. At most `open`
    /// requests are in flight at once: each wait holds a connection.
    func performAll<Request: QueuedCall>(
        _ requests: [Request], isDeduplicated: Bool = false, open: Int = 32, renumbered: @escaping @Sendable (Request) -> Request = { $0 }
    ) async throws -> [Request.Outcome] {
        let isOrdered = requests.contains { $0.idempotency == .numbered }
        let futures = try await Self.inTurn(requests, open: isOrdered ? 1 : open) { try await queue($0, isDeduplicated: isDeduplicated) }
        return try await Self.inTurn(Array(zip(requests, futures)), open: open) { request, future in
            try await outcome(of: request, promised: future, isDeduplicated: isDeduplicated, renumbered: renumbered)
        }
    }

    /// Runs an operation on each input, at most `open` of them at once; the results are in the order of the inputs.
    ///
    /// - Parameter finishes: Whether running operations finish before an error is thrown: they may have been paid for.
    static func inTurn<Input: Sendable, Output: Sendable>(
        _ inputs: [Input], open: Int, finishes: Bool = false, _ body: @escaping @Sendable (Input) async throws -> Output
    ) async throws -> [Output] {
        try await withThrowingTaskGroup(of: (Int, Result<Output, any Error>).self) { group in
            var waiting = inputs.enumerated().makeIterator()
            func begin() {
                guard let (place, input) = waiting.next() else { return }
                group.addTask {
                    do { return (place, .success(try await body(input))) } catch { return (place, .failure(error)) }
                }
            }
            for _ in 0..<max(open, 1) { begin() }
            var outputs = [Output?](repeating: nil, count: inputs.count)
            var failure: (any Error)?
            while let (place, result) = try await group.next() {
                switch result {
                case .success(let output):
                    outputs[place] = output
                    if failure == nil { begin() }
                case .failure(let error):
                    guard finishes else { throw error }
                    failure = failure ?? error
                }
            }
            if let failure { throw failure }
            return outputs.compactMap(\.self)
        }
    }
}
