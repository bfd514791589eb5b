import Autodidact
import Foundation

/// One path of an OpenAI-compatible endpoint: posts requests to it, retries them if that can help, and names its refusals.
struct EndpointRoute: Sendable {
    /// The URL of requests.
    var place: String { "\(url)/\(path)" }
    private let url: String
    private var path: String
    private let pacing: Pacing
    private let coordinator: RetryCoordinator
    private let concurrency: ConcurrencyLimit
    private let transport: any Transport
    private let hasKey: Bool

    /// - Parameters:
    ///   - hasKey: Whether the transport sends a key, so that an error can distinguish a missing key from a wrong one.
    ///   - connections: The maximum number of concurrent requests.
    init(_ path: String, of url: String, over transport: any Transport, hasKey: Bool, pacing: Pacing, connections: Int) {
        (self.url, self.path, self.pacing, self.transport, self.hasKey) = (url, path, pacing, transport, hasKey)
        coordinator = RetryCoordinator(with: url, pacing: pacing)
        concurrency = ConcurrencyLimit(most: connections)
    }

    /// Another path of the same endpoint, which shares the connections and their limit.
    func sibling(_ path: String) -> EndpointRoute {
        var route = self
        route.path = path
        return route
    }

    /// Sends an idempotent request until there is a final reply, of any status.
    ///
    /// - Parameters:
    ///   - limit: The timeout of one attempt.
    ///   - isFinal: Whether to accept a status that would otherwise be retried.
    ///   - check: Runs before each attempt, and throws to prevent it.
    /// - Throws: `OpenAIError` or `CancellationError`.
    func post(
        _ body: Data, head: RequestHeaders = RequestHeaders(), within limit: Duration, isFinal: @Sendable (Int) -> Bool = { _ in false },
        check: @Sendable () throws -> Void = {}
    ) async throws -> Reply {
        try await concurrency.admit { try await exchange(body, head: head, within: limit, isFinal: isFinal, check: check) }
    }

    /// Decodes the body of a successful reply.
    func decode<Answer: Decodable>(_ type: Answer.Type, from reply: Reply) throws(OpenAIError) -> Answer {
        do { return try JSONDecoder().decode(type, from: reply.body) } catch {
            if reply.body.first(where: { $0 > 0x20 }) == UInt8(ascii: "<") {
                throw .unreadable(url: place, field: "the response body", reason: "it is a web page, so check the address")
            }
            let (field, reason) = (error as? DecodingError)?.place ?? ("the response body", "\(error)")
            throw .unreadable(url: place, field: field, reason: reason)
        }
    }

    /// Closes the connections.
    func close() async throws { try await transport.close() }

    /// The error for an unsuccessful reply: not every server uses the usual status for a wrong key or an empty account.
    func refusal(_ reply: Reply) -> OpenAIError {
        let refused = reply.refused
        if reply.status == 401 || [400, 403].contains(reply.status) && refused?.isInvalidKey == true {
            return .unauthorized(url: place, hadKey: hasKey, said: reply.refusal)
        }
        if reply.status == 402 || refused?.isOutOfCredit == true {
            return .noCredit(url: place, status: reply.status, said: reply.refusal)
        }
        if 400..<500 ~= reply.status, refused?.isContentFiltered == true {
            return .filtered(url: place, status: reply.status, said: reply.refusal)
        }
        return .refused(url: place, status: reply.status, said: reply.refusal)
    }

    private func exchange(_ body: Data, head: RequestHeaders, within limit: Duration, isFinal: (Int) -> Bool, check: () throws -> Void)
        async throws -> Reply
    {
        let outcome = try await coordinator.ask(isIdempotent: true) {
            isFinal($0.status) || $0.status == 429 && $0.refused.map { $0.isOutOfCredit || $0.isDailyQuota } == true
        } _: {
            try check()
            let sentAt = pacing.clock.monotonic()
            let result = try await transport.attempt(path, body: body, head: head, within: limit).asMeant
            if result.attempt.isOverloaded {
                concurrency.note { [now = pacing.clock.monotonic()] in $0.rejected(sentAt: sentAt, now: now) }
            } else if case .reply(let reply) = result, 200...299 ~= reply.status {
                concurrency.note { $0.answered() }
            }
            return result
        }
        switch outcome {
        case .answered(let reply): return reply
        case .uncertain(let result): throw failure(result, after: .zero)
        case .gaveUp(let result, let duration): throw failure(result, after: duration)
        }
    }

    /// The error for a last attempt; `duration` is the time spent on attempts.
    private func failure(_ result: Attempt.Result, after duration: Duration) -> OpenAIError {
        switch result {
        case .reply(let reply): refusal(reply)
        case .fault(.timedOut(let limit)): .timedOut(url: place, after: limit)
        case .fault: .unreachable(url: place, reason: result.reason(after: duration))
        }
    }
}

/// An error in the body of a response with a success status.
private struct HiddenFailure: Decodable {
    let error: ErrorBody?
    let choices: [Choice]?
    /// `error` if the whole body is the error, as with older servers.
    let object: String?

    struct Choice: Decodable {
        let error: ErrorBody?
    }

    /// The error; nil if the response has completions.
    var refusal: ErrorBody? {
        let failed = choices?.compactMap(\.error).first
        return failed ?? ((choices ?? []).isEmpty ? error : nil)
    }
}

extension Attempt.Result {
    /// The result with the status that its body implies, if a gateway has sent a provider's failure as a success, and with the wait that
    /// its message asks for.
    var asMeant: Attempt.Result {
        guard case .reply(var reply) = self else { return self }
        if 200...299 ~= reply.status {
            // Most responses do not contain the word, and need not be parsed twice.
            guard reply.body.range(of: Data(#""error""#.utf8)) != nil,
                let hidden = try? JSONDecoder().decode(HiddenFailure.self, from: reply.body),
                let refusal = hidden.object == "error" ? try? JSONDecoder().decode(ErrorBody.self, from: reply.body) : hidden.refusal
            else { return self }
            let said = try? JSONEncoder().encode(["error": ["message": refusal.text, "code": refusal.code]])
            // LM Studio's message for an unknown path.
            let isUnknownPath = refusal.text.lowercased().hasPrefix("unexpected endpoint")
            reply = Reply(
                status: isUnknownPath ? 404 : refusal.status ?? refusal.impliedStatus, retryAfter: reply.retryAfter,
                body: said ?? reply.body,
                headers: reply.headers)
        }
        if reply.retryAfter == nil, reply.status == 429 { reply.retryAfter = reply.refused?.wait }
        return .reply(reply)
    }
}
