import Autodidact
import Foundation
import Synchronization
import Texts

/// A connection to a service: sends requests, retries them if that is safe, and decodes responses.
struct TinkerConnection: Sendable {
    let url: String
    let pacing: Pacing
    let futures = IssuedFutures()
    let coordinator: RetryCoordinator
    let negotiation = Negotiation()
    let transport: any Transport

    init(to url: String, over transport: any Transport, pacing: Pacing) {
        (self.url, self.transport, self.pacing) = (url, transport, pacing)
        coordinator = RetryCoordinator(with: url, pacing: pacing)
    }

    /// Sends a request and decodes the immediate response.
    ///
    /// - Parameter isDeduplicated: Whether the service deduplicates requests by `seq_id`, so that those may be retried too.
    /// - Throws: `TinkerError` or `CancellationError`.
    func ask<Request: Call>(_ request: Request, isDeduplicated: Bool = false) async throws -> Request.Answer {
        let isIdempotent = request.idempotency != .numbered || isDeduplicated
        let path = Request.path(in: dialect)
        let protobuf = dialect.usesProtobuf ? try request.protobuf() : nil
        let head = RequestHeaders(contentType: protobuf == nil ? RequestHeaders.json : RequestHeaders.protobuf)
        let reply = try await reply(path, body: try protobuf ?? encoded(request), head: head, isIdempotent: isIdempotent)
        return try read(Request.Answer.self, from: reply, of: path)
    }

    /// Sends a GET request and decodes the response.
    func get<Answer: Decodable>(_ path: String, as type: Answer.Type) async throws -> Answer {
        try read(type, from: try await reply(path, body: nil, isIdempotent: true), of: path)
    }

    /// Polls once for the result of a queued request.
    private func look(for future: APIFuture, accepting type: String) async throws -> Attempt.Result {
        let body = try encoded(RetrieveFuture(requestID: future.requestID))
        return try await attempt(RetrieveFuture.path, body: body, head: RequestHeaders(accept: type))
    }

    /// Closes the connections.
    func close() async throws { try await transport.close() }

    /// The URL of an API path.
    func place(_ path: String) -> String { "\(url)/api/v1/\(path)" }

    /// The address of a file that a path leads to, by GET: that of a redirection, or the `url` of an answer.
    func destination(of path: String) async throws -> String {
        let reply = try await reply(path, body: nil, isIdempotent: true)
        let isRedirection = (300...399).contains(reply.status)
        let named = isRedirection ? reply.location ?? "" : try read(DownloadURL.self, from: reply, of: path).url
        guard let url = URL(string: named, relativeTo: URL(string: place(path))) else {
            throw TinkerError.unreadable(url: place(path), field: isRedirection ? "Location" : "url", reason: "'\(named)' is not a URL")
        }
        return url.absoluteString
    }

    /// Downloads a URL that the service has named into a file.
    ///
    /// - Throws: `TinkerError`, including when the file is longer than `limit` bytes.
    func download(_ address: String, to file: URL, limit: Int, over transport: any FileTransport) async throws {
        // The query may be a signature that grants access to the file, so it stays out of messages.
        let shown = String(address.prefix { $0 != "?" })
        guard WebAddress.isDownloadable(address, namedBy: url) else {
            throw TinkerError.unreadable(url: url, field: "url", reason: "'\(shown)' is not an allowed download URL")
        }
        let reply = try await answer(from: shown, isIdempotent: true, isTransfer: true) {
            try await Attempt.Result(of: { try await transport.download(address, to: file, limit: limit, within: pacing.attempt) })
        }
        guard reply.status == 200 else { throw TinkerError.refused(url: shown, status: reply.status, said: reply.refusal) }
    }

    /// The reply to a request, whatever its status, after the retries that are safe.
    func reply(_ path: String, body: Data?, head: RequestHeaders = RequestHeaders(), isIdempotent: Bool) async throws -> Reply {
        try await answer(from: place(path), isIdempotent: isIdempotent) { try await attempt(path, body: body, head: head) }
    }

    /// One attempt; if the short-lived token has expired, another with a new token.
    private func attempt(_ path: String, body: Data?, head: RequestHeaders) async throws -> Attempt.Result {
        var head = head
        head.token = negotiation.terms.withLock { $0.token }
        var result = try await transport.attempt(path, body: body, head: head, within: pacing.attempt)
        if case .reply(let reply) = result, reply.status == 401, let expired = head.token {
            // A concurrent request may have renewed it.
            if negotiation.terms.withLock({ $0.token })?.matches(expired.revealed) == true { try await renewToken() }
            head.token = negotiation.terms.withLock { $0.token }
            result = try await transport.attempt(path, body: body, head: head, within: pacing.attempt)
        }
        return result.ofService(in: dialect)
    }

    /// Makes attempts until one is answered or no further one may be made.
    func answer(
        from place: String, isIdempotent: Bool, isTransfer: Bool = false, _ attempt: () async throws -> Attempt.Result
    ) async throws -> Reply {
        switch try await coordinator.ask(isIdempotent: isIdempotent, isTransfer: isTransfer, attempt) {
        case .answered(let reply): return reply
        case .uncertain(let result): throw TinkerError.uncertain(url: place, reason: result.reason)
        case .gaveUp(let result, let duration): throw result.failure(at: place, after: duration)
        }
    }

    /// A request as JSON.
    func encoded(_ request: some Encodable) throws -> Data {
        do { return try JSONEncoder().encode(request) } catch {
            throw TinkerError.request("a request cannot be encoded: \(error); does it contain NaN or infinity?")
        }
    }

    /// Decodes a successful response.
    func read<Answer: Decodable>(_ type: Answer.Type, from reply: Reply, of path: String) throws -> Answer {
        guard (200...299).contains(reply.status) else {
            throw TinkerError.refused(url: place(path), status: reply.status, said: reply.refusal)
        }
        do {
            if reply.isProtobuf, let form = type as? any ProtobufResult.Type,
                let answer = try form.init(ProtobufMessage([UInt8](reply.body)[...], name: "the response body")) as? Answer
            {
                return answer
            }
            return try JSONDecoder().decode(type, from: reply.body)
        } catch let error as ProtobufError {
            throw TinkerError.unreadable(url: place(path), field: error.field, reason: error.reason)
        } catch {
            let (field, reason) = (error as? DecodingError)?.place ?? ("the response body", "\(error)")
            throw TinkerError.unreadable(url: place(path), field: field, reason: reason)
        }
    }
}

extension Attempt.Result {
    /// The result reinterpreted by the rules that the hosted service's SDK applies.
    ///
    /// A 400 without a message comes from a proxy and is temporary. An account without credit is retried while patience lasts, so that it
    /// can be topped up: nothing was done yet. To the current SDK 409 is a lock that timed out; to SkyRL it is a name or number that is
    /// taken, which is permanent.
    fileprivate func ofService(in dialect: Dialect) -> Attempt.Result {
        guard case .reply(var reply) = self else { return self }
        if reply.status == 400 && reply.body.isEmpty { reply.actsAs = 502 }
        if reply.status == 402 { reply.actsAs = 429 }
        if reply.status == 409 && dialect == .current { reply.actsAs = 503 }
        return .reply(reply)
    }
}

extension TinkerConnection {
    /// Makes a request whose result comes later.
    ///
    /// - Throws: `TinkerError`; `.inconsistent` if the future belongs to another request, whose result would be mistaken for this one's.
    func queue<Request: QueuedCall>(_ request: Request, isDeduplicated: Bool = false) async throws -> APIFuture {
        let future = try await ask(request, isDeduplicated: isDeduplicated)
        guard futures.take(future.requestID, for: request) else {
            throw TinkerError.inconsistent(
                url: place(Request.path(in: dialect)),
                reason: "it returned the request id \(future.requestID), which belongs to another request")
        }
        return future
    }

    /// Makes a queued request and waits for its result.
    ///
    /// If the service has lost the result (410), the request is sent again if that is safe.
    /// - Throws: `TinkerError` or `CancellationError`.
    func perform<Request: QueuedCall>(_ request: Request, isDeduplicated: Bool = false) async throws -> Request.Outcome {
        try await outcome(of: request, promised: try await queue(request, isDeduplicated: isDeduplicated), isDeduplicated: isDeduplicated)
    }

    /// Waits for the result of a request that was queued.
    ///
    /// - Parameter renumbered: The request to send if the result is lost. Under its old number it would get the lost future again.
    func outcome<Request: QueuedCall>(
        of request: Request, promised future: APIFuture, isDeduplicated: Bool = false, renumbered: (Request) -> Request = { $0 }
    ) async throws -> Request.Outcome {
        let path = Request.path(in: dialect)
        let type = dialect.usesProtobuf && Request.Outcome.self is any ProtobufResult.Type ? RequestHeaders.protobuf : RequestHeaders.json
        var future = future
        for isLast in [false, true] {
            if let reply = try await result(of: future, for: path, accepting: type) {
                return try read(Request.Outcome.self, from: reply, of: path)
            }
            guard !isLast else { break }
            guard request.idempotency != .numbered || isDeduplicated else {
                throw TinkerError.uncertain(url: place(path), reason: "the result of request \(future.requestID) is lost")
            }
            future = try await queue(renumbered(request), isDeduplicated: isDeduplicated)
        }
        throw TinkerError.forgotten(url: place(path), what: "request \(future.requestID)")
    }

    /// The reply that holds a result; nil if the service has lost it.
    private func result(of future: APIFuture, for path: String, accepting type: String) async throws -> Reply? {
        let place = place(path)
        let clock = pacing.clock
        var course = PollingPolicy(patience: pacing.patience, longest: pacing.longestResult, now: clock.monotonic())
        while true {
            let look = try await look(for: future, accepting: type)
            if case .reply(let reply) = look, !look.attempt.isOutage { coordinator.succeeded(reply) }
            if case .reply(let reply) = look, reply.status == 408 { reportIfPaused(reply.futureState) }
            var step = course.step(after: look.attempt, now: clock.monotonic(), jitter: pacing.jitter())
            if step == .take, case .reply(let reply) = look {
                // 400 and 422 are how a request that could not be done is reported; 401 to 403 are about the key.
                if reply.status == 400 || reply.status == 422 { throw failure(reply.refusal, at: place) }
                guard reply.status < 300 else { throw look.failure(at: place) }
                let state = reply.futureState
                if let error = state?.error { throw failure(error, at: place) }
                guard state?.type == "try_again" else { return reply }
                reportIfPaused(state)
                step = course.waiting(clock.monotonic())
            }
            switch step {
            case .again(let wait):
                if look.attempt.isOutage { coordinator.failed(look, wait: wait, patience: pacing.patience) }
                try await pacing.pause(wait)
            case .forgotten: return nil
            case .timedOut: throw TinkerError.timedOut(url: place, after: pacing.longestResult)
            case .giveUp, .take: throw look.failure(at: place)
            }
        }
    }

    /// Reports, at most once a minute, that the service has paused a request.
    private func reportIfPaused(_ state: FutureState?) {
        guard let state, let queue = state.queueState, queue.hasPrefix("paused") else { return }
        let now = pacing.clock.monotonic()
        let isNews = negotiation.terms.withLock { terms in
            if let told = terms.pauseReportedAt, now - told < .seconds(60) { return false }
            terms.pauseReportedAt = now
            return true
        }
        let known = ["paused_rate_limit": "the account has too many models in use", "paused_capacity": "it is short of capacity"]
        if isNews { pacing.tell("waiting for \(url.shown), which has paused a request: \((state.reason ?? known[queue] ?? queue).shown)") }
    }

    /// The error for a failed result; SkyRL says "Model … not loaded" of a model that it had before a restart.
    private func failure(_ said: String, at place: String) -> TinkerError {
        guard let match = said.prefixMatch(of: /Model (\S+) not loaded/) else { return .failed(url: place, said: said) }
        return .forgotten(url: place, what: "model \(match.1)")
    }
}

extension Reply {
    /// The state of a queued request; nil for any other body, which the reader of the result then judges.
    fileprivate var futureState: FutureState? { isProtobuf ? nil : try? JSONDecoder().decode(FutureState.self, from: body) }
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
        let work = WorkBoard.current?.underWay
        return try await Self.inTurn(Array(zip(requests, futures)), open: open) { request, future -> Request.Outcome in
            let result = try await outcome(of: request, promised: future, isDeduplicated: isDeduplicated, renumbered: renumbered)
            if let sample = request as? Sample { work?.advance(by: sample.numSamples) }
            return result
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
