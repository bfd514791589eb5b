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
        let protobuf = dialect == .current ? try request.protobuf() : nil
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
        let type = dialect == .current && Request.Outcome.self is any ProtobufResult.Type ? RequestHeaders.protobuf : RequestHeaders.json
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

    /// The error for a failed result; SkyRL-tx says "Model … not loaded" of a model that it had before a restart.
    private func failure(_ said: String, at place: String) -> TinkerError {
        said.hasPrefix("Model ") && said.hasSuffix(" not loaded")
            ? .forgotten(url: place, what: "m" + said.dropFirst().dropLast(" not loaded".count)) : .failed(url: place, said: said)
    }
}

extension Reply {
    /// The state of a queued request; nil for any other body, which the reader of the result then judges.
    fileprivate var futureState: FutureState? { isProtobuf ? nil : try? JSONDecoder().decode(FutureState.self, from: body) }
}

/// An error from a training service, or from the connection to it.
///
/// Each message names the URL, the fault and the remedy. After an `isUncertain` error the model on the service may or may not have been
/// updated: only `restore` of a saved state makes it usable again.
public enum TinkerError: Error, Hashable, Sendable {
    /// The service cannot be reached.
    case unreachable(url: String, reason: String)
    /// No answer came in time.
    case timedOut(url: String, after: Duration)
    /// The service returned an error status.
    case refused(url: String, status: Int, said: String)
    /// The response does not follow the API; `field` is the path of the faulty field.
    case unreadable(url: String, field: String, reason: String)
    /// The service does not know the result of a request any more, or the session.
    case forgotten(url: String, what: String)
    /// The service accepted the request, which then failed.
    case failed(url: String, said: String)
    /// A request that changes the model may or may not have been done, and repeating it could do it twice.
    case uncertain(url: String, reason: String)
    /// An answer holds a number that is not finite.
    case notFinite(url: String, field: String)
    /// The service answers for other weights or other sequences than were asked about.
    case inconsistent(url: String, reason: String)
    /// The sampler does not serve the weights that were pushed.
    case staleSampler(url: String, difference: Double)
    /// Sampler and trainer disagree by more than the user allows.
    case mismatch(url: String, reading: MismatchReading, limits: MismatchLimits)
    /// The service does not support a setting, or its support cannot be verified.
    case unsupported(url: String, what: String, remedy: String)
    /// An API key would be sent over an unencrypted connection.
    case keyInClear(url: String)
    /// The policy was left in a state that is not known, or was closed.
    case unusable(reason: String)
    /// A download from the service cannot be written or unpacked on this machine.
    case unwritable(file: String, reason: String)
    /// A request that no service can serve.
    case request(String)

    /// Whether the service understood the request and rejected it.
    var isAboutRequest: Bool {
        switch self {
        case .failed, .refused(_, 400, _), .refused(_, 422, _): true
        default: false
        }
    }

    /// Whether the model on the service may differ from its last known state.
    var isUncertain: Bool {
        switch self {
        case .uncertain, .inconsistent, .staleSampler: true
        default: false
        }
    }
}

extension TinkerError: CustomStringConvertible {
    /// A one-sentence message with the remedy.
    public var description: String {
        switch self {
        case .unreachable(let url, let reason):
            "\(url.shown) cannot be reached: \(reason.shown); check that the service runs and the address is right, and give one that is "
                + "still starting more time, such as --set backend.patienceSeconds=900"
        case .timedOut(let url, let duration):
            "\(url.shown) did not respond within \(duration.inWords); check the service's log, and resume the run when it is back"
        case .refused(let url, let status, let said): "\(url.shown) answered \(status): \(said.shown)\(Self.remedy(status))"
        case .unreadable(let url, let field, let reason):
            "\(url.shown) sent an invalid response at '\(field.shown)': \(reason.shown); does it serve the Tinker API?"
        case .forgotten(let url, let what):
            "\(url.shown) no longer knows \(what.shown); it was restarted or its database was lost, so resume the run"
        case .failed(let url, let said): "\(url.shown) failed to process the request: \(said.shown); see its log"
        case .uncertain(let url, let reason):
            "\(url.shown) may or may not have applied a training request (\(reason.shown)), and does not deduplicate requests by seq_id; "
                + "the request is not retried, so resume the run from its last saved state"
        case .notFinite(let url, let field): "\(url.shown) sent a number at '\(field.shown)' that is not finite; lower the learning rate"
        case .inconsistent(let url, let reason):
            "\(url.shown) sent inconsistent results: \(reason.shown); training has stopped, so resume the run"
        case .staleSampler(let url, let difference):
            "the sampler of \(url.shown) does not serve the weights that were pushed: logprobs differ by \(difference.inWords) nats, "
                + "as those of other weights do; restart it, and resume the run"
        case .mismatch(let url, let reading, let limits):
            "sampler and trainer of \(url.shown) disagree: \(reading), but the limits are \(limits); "
                + "raise the limits, or train with truncated importance weights"
        case .unsupported(let url, let what, let remedy): "\(url.shown) does not support \(what.shown); \(remedy)"
        case .keyInClear(let url):
            "the API key would be sent to \(url.shown) unencrypted; use https, or a tunnel that ends on this machine"
        case .unusable(let reason): "the remote policy cannot be used: \(reason.shown)"
        case .unwritable(let file, let reason): "'\(file.shown)' cannot be written: \(reason.shown)"
        case .request(let reason): reason
        }
    }

    private static func remedy(_ status: Int) -> String {
        switch status {
        case 401, 403: "; check the API key"
        case 402: "; the account has no credit"
        case 404:
            "; check the names of base model and session, and the address: one with a path of its own is written "
                + "tinker+https://HOST/PATH#BASE_MODEL"
        case 413: "; set a smaller limit on the bytes of a request"
        case 422: "; the service expects other fields, so check its version"
        case 429: "; the service is busy or the account's limit is reached, so try later"
        case 500...: "; see its log"
        default: ""
        }
    }
}

extension Duration {
    /// In seconds, with as many decimals as needed.
    var inWords: String { "\((self / .seconds(1)).inWords) s" }

    /// To whole seconds.
    var rounded: Duration { .seconds((self / .seconds(1)).rounded()) }
}

extension Double {
    /// With up to three significant digits.
    var inWords: String {
        guard isFinite, self != 0 else { return "\(self)" }
        var scale = 1.0
        var size = magnitude
        while size < 100 {
            size *= 10
            scale *= 10
        }
        let rounded = (self * scale).rounded() / scale
        return rounded == rounded.rounded() && rounded.magnitude < 1e15 ? "\(Int64(rounded))" : "\(rounded)"
    }
}
