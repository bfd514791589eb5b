import Autodidact
import Foundation
import Synchronization

/// A connection to an endpoint: sends requests in its dialect, retries them if that can help, and decodes responses.
///
/// A completion changes nothing at the server, so every request may be retried.
struct EndpointConnection: Sendable {
    let url: String
    let form: OpenAIOptions.Form
    let pacing: Pacing
    let budget: TokenBudget
    /// The request fields that the endpoint accepts.
    let dialect: LearnedDialect
    /// The reasoning behind the tool calls of its replies.
    let thoughts = KeptThoughts()
    private let effort: String?
    private let route: EndpointRoute

    /// - Parameters:
    ///   - hasKey: Whether the transport sends a key, so that an error can distinguish a missing key from a wrong one.
    ///   - connections: The maximum number of concurrent requests.
    ///   - effort: The reasoning effort of all requests; nil for the endpoint's default.
    init(
        to url: String, form: OpenAIOptions.Form, over transport: any Transport, hasKey: Bool = false, pacing: Pacing, budget: TokenBudget,
        connections: Int = 64, effort: String? = nil
    ) {
        self.effort = effort
        (self.url, self.form, self.pacing, self.budget) = (url, form, pacing, budget)
        route = EndpointRoute(form.path, of: url, over: transport, hasKey: hasKey, pacing: pacing, connections: connections)
        dialect = LearnedDialect { [tell = pacing.tell] in tell("note: \(url) \($0)") }
    }

    /// The URL of requests.
    var place: String { route.place }

    /// The statuses with which servers reject an unknown field or value, apart from temporary errors.
    private static let refusals: Set = [400, 404, 405, 422, 500, 501]

    /// A prompt that leaves fewer tokens than these is too long.
    private static let leastRoom = 16

    /// The waits before retrying after an invalid response: one may be corrupted in transit, but repeated ones are the server's fault.
    private static let rereadings: [Duration] = [.milliseconds(500), .seconds(1), .seconds(2)]

    /// Retries until there is a response, or further attempts are pointless.
    ///
    /// - Parameter reading: Converts the response; if it throws `.unreadable` or `.inconsistent`, the request is retried.
    /// - Throws: `OpenAIError` or `CancellationError`; `.budgetSpent` before anything is sent.
    func ask<Result>(_ request: EndpointRequest, reading: (EndpointAnswer) throws -> Result) async throws -> Result {
        for wait in Self.rereadings {
            do {
                return try await askOnce(request, reading)
            } catch let error as OpenAIError where error.isInvalidResponse {
                try await pacing.pause(wait)
            }
        }
        return try await askOnce(request, reading)
    }

    /// As above, with the answer as it is.
    func ask(_ request: EndpointRequest) async throws -> EndpointAnswer { try await ask(request) { $0 } }

    private func askOnce<Result>(_ request: EndpointRequest, _ reading: (EndpointAnswer) throws -> Result) async throws -> Result {
        let answer = try read(try await reply(to: request) { _ in false }, of: request)
        guard answer.choices.count == request.count else {
            throw OpenAIError.inconsistent(
                url: url, reason: "\(request.count) completions were requested, but \(answer.choices.count) were returned")
        }
        return try reading(answer)
    }

    /// Sends a request that the endpoint may not support; nil if it is rejected, or the response cannot be read.
    func tries(_ request: EndpointRequest) async throws -> EndpointAnswer? {
        // A response that was corrupted in transit is not a rejection, so it gets one quick retry.
        for wait in [Self.rereadings[0], nil] {
            let reply = try await reply(to: request, isFinal: Self.refusals.contains)
            if Self.refusals.contains(reply.status) && reply.refused?.isOutputLimitReached != true { return nil }
            do { return try read(reply, of: request) } catch {
                guard case .unreadable = error else { throw error }
                if let wait { try await pacing.pause(wait) }
            }
        }
        return nil
    }

    /// Closes the connections.
    func close() async throws { try await route.close() }

    /// The reply to a request in the endpoint's dialect; a rejected field is dropped and the request is sent again at once.
    ///
    /// A token limit that does not fit beside the prompt is lowered.
    private func reply(to request: EndpointRequest, isFinal: @Sendable (Int) -> Bool) async throws -> Reply {
        var asked = request
        asked.effort = effort
        if case .messages(let messages) = request.prompt { asked.thoughts = thoughts.thoughts(in: messages) }
        while true {
            asked.dialect = dialect.now
            let body = try encoded(asked)
            let reply = try await route.post(body, within: pacing.attempt, isFinal: isFinal) { try budget.check(url) }
            // OpenAI's reasoning models answer 403 to unsupported fields.
            guard [400, 403, 413, 422].contains(reply.status), let refused = reply.refused else { return reply }
            let limit = min(asked.maximumTokens, asked.dialect.mostTokens ?? .max)
            if let (total, room) = refused.tokenLimit(asked: limit) {
                // Newer versions of vLLM state only a lower bound of the prompt's length.
                let next = asked.maximumTokens < request.maximumTokens ? min(room, limit / 2) : room
                guard Self.leastRoom <= next, next < limit else { return reply }
                asked.maximumTokens = next
                dialect.change { $0.learn(totalTokens: total, room: next) }
                continue
            }
            dialect.change { $0.learn(from: refused, of: asked) }
            asked.dialect = dialect.now
            // If no optional field is to blame, the same request would be rejected again.
            if try encoded(asked) == body { return reply }
        }
    }

    private func encoded(_ request: EndpointRequest) throws -> Data {
        do { return try request.json() } catch let error as ImageSourceError {
            throw OpenAIError.request(error.description)
        } catch {
            throw OpenAIError.request("a request cannot be encoded: \(error); does it contain NaN or infinity?")
        }
    }

    private func read(_ reply: Reply, of request: EndpointRequest) throws(OpenAIError) -> EndpointAnswer {
        guard (200...299).contains(reply.status) else {
            guard reply.refused?.isOutputLimitReached == true else { throw route.refusal(reply) }
            budget.add(request.maximumTokens)
            return .unfinished(request.count)
        }
        let answer = try route.decode(EndpointAnswer.self, from: reply)
        budget.add(answer.tokens(for: request))
        if let billed = answer.usage?.billed {
            dialect.change { dialect in
                dialect.promptCounts.add(billed.prompt, of: request.prompt)
                if billed.reasoning > 0 { dialect.reasons = true }
            }
        }
        return answer
    }
}

extension EndpointConnection {
    /// Whether an error concerns only one request, so that the others can continue.
    ///
    /// - Parameter plainest: A minimal request that tests whether the endpoint works at all, if the error does not show whose fault it is.
    /// - Throws: `CancellationError`, or `OpenAIError` if it does not.
    func concernsOneRequest(_ error: OpenAIError, plainest: EndpointRequest) async throws -> Bool {
        switch error {
        case .filtered, .refused(_, 400, _), .refused(_, 413, _), .refused(_, 422, _): true
        case .refused(_, 500..., _), .timedOut, .unreachable, .unreadable, .inconsistent: try await tries(plainest) != nil
        default: false
        }
    }
}

/// Counts the tokens that an endpoint reports as used, and stops further requests once the budget is spent.
///
/// Requests in flight at that moment are still completed, so that nothing paid for is lost; only they can exceed the budget.
final class TokenBudget: Sendable {
    /// 0 for no limit.
    let limit: Int
    private let count = Mutex(0)

    init(_ limit: Int) { self.limit = limit }

    /// Tokens so far, prompts included.
    var used: Int { count.withLock { $0 } }

    /// Throws if the budget is spent.
    func check(_ url: String) throws(OpenAIError) {
        let used = used
        if limit > 0 && used >= limit { throw .budgetSpent(url: url, used: used, budget: limit) }
    }

    /// Adds the tokens of a response.
    func add(_ tokens: Int) {
        count.withLock { count in
            let (sum, isTooLarge) = count.addingReportingOverflow(max(0, tokens))
            count = isTooLarge ? .max : sum
        }
    }
}

extension OpenAIError {
    /// Whether a response arrived but was invalid.
    fileprivate var isInvalidResponse: Bool {
        switch self {
        case .unreadable, .inconsistent: true
        default: false
        }
    }
}

extension EndpointAnswer {
    /// The tokens used; if the server does not count them, one for each byte, which is an upper bound.
    fileprivate func tokens(for request: EndpointRequest) -> Int {
        let prompt = usage?.promptTokens ?? request.prompt.bytes
        let counted = usage?.completionTokens.map { max($0, usage?.billed.completion ?? 0) }
        let said = counted ?? choices.reduce(0) { $0 + ($1.tokens?.count ?? $1.text.utf8.count) }
        let (sum, isTooLarge) = max(0, prompt).addingReportingOverflow(max(0, said))
        return isTooLarge ? .max : sum
    }
}
