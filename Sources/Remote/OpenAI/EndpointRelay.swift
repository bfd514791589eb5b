package import Autodidact
import Foundation
import Synchronization
import Texts

/// The connection through which a server passes its clients' requests on to an endpoint.
///
/// It speaks the dialect that the endpoint's probe has found, and learns nothing from later refusals, so that no client can change the
/// requests of another. A refusal is not retried: the client has its own patience.
package final class EndpointRelay: Sendable {
    let policy: OpenAIPolicy
    private let route: EndpointRoute
    private let pacing: Pacing
    private let capacity: Int
    private let key: Secret?
    /// The features that only a relay uses; `hasResponses` is nil until a client needs that route.
    private let features = Mutex<(hasResponses: Bool?, takesStreamOptions: Bool, statesReasons: Bool)>((nil, true, false))
    /// The open requests, and the last fault that the owner was told of.
    private let state = Mutex<(open: Int, fault: String?)>((0, nil))

    /// A relay to the endpoint of a policy, with which it shares the token budget.
    ///
    /// - Parameters:
    ///   - pacing: Its `tell` receives the details of the faults that only the server's owner can mend.
    ///   - waiting: The requests that may wait for a connection.
    package init(to policy: OpenAIPolicy, key: Secret?, pacing: Pacing, waiting: Int) {
        let (url, options) = (policy.address.url, policy.options)
        var transport: any Transport = HTTPTransport(toEndpoint: url, key: key)
        if let key { transport = KeyHidingTransport(transport: transport, key: key) }
        route = EndpointRoute(
            options.form.path, of: url, over: transport, hasKey: key != nil, pacing: pacing, connections: options.connections)
        self.key = key
        (self.policy, self.pacing, capacity) = (policy, pacing, options.connections + waiting)
    }

    /// Closes the connections.
    package func close() async throws { try await route.close() }

    /// Whether a stream may be asked to end with its token counts.
    var takesStreamOptions: Bool { features.withLock { $0.takesStreamOptions } }

    /// Asks no more streams for their token counts.
    func leaveOutStreamOptions() { features.withLock { $0.takesStreamOptions = false } }

    /// Whether the endpoint has ended a streamed text with a finish reason, so that one without was cut off.
    var statesFinishReasons: Bool { features.withLock { $0.statesReasons } }

    /// Expects a finish reason of all later streamed texts.
    func expectFinishReasons() { features.withLock { $0.statesReasons = true } }

    /// Whether the endpoint has the route `responses`; the first call finds that out with a request of its own.
    ///
    /// - Throws: `RelayFailure` or `CancellationError`.
    func hasResponses() async throws -> Bool {
        if let known = features.withLock({ $0.hasResponses }) { return known }
        let probe: [String: JSONNode] = [
            "model": .string(policy.address.model), "input": .string("Say OK."), "max_output_tokens": .number("16"), "store": .bool(false),
        ]
        let reply = try await post(Data(JSONNode.object(probe).text.utf8), forResponses: true)
        if [408, 429, 502, 503, 504, 529].contains(reply.status) { try check(reply) }
        // Other errors may pass, and say nothing about the route.
        guard reply.isSuccess || [400, 404, 405, 422, 501].contains(reply.status) else { return false }
        if let billed = EndpointUsage.stated(in: reply.body)?.billed { policy.connection.budget.add(billed.prompt + billed.completion) }
        let hasOutput = reply.isSuccess && JSONObjectText(String(decoding: reply.body, as: UTF8.self))?.elements(of: "output") != nil
        features.withLock { $0.hasResponses = hasOutput }
        return hasOutput
    }

    /// An event of a stream without the key, which an error may repeat.
    func hidingKey(in event: String) -> String { event.contains("error") ? key?.hidden(in: event) ?? event : event }

    /// Posts a request, and returns its reply of any status.
    ///
    /// - Parameter events: Takes the body if the endpoint streams it.
    /// - Throws: `RelayFailure` or `CancellationError`.
    func post(_ body: Data, forResponses: Bool = false, events: EventStream? = nil) async throws -> Reply {
        let open = state.withLock { state in
            state.open += 1
            return state.open
        }
        defer { state.withLock { $0.open -= 1 } }
        guard open <= capacity else { throw RelayFailure.busy }
        var head = RequestHeaders()
        if let events { head.receiveEvents = { events.add($0) } }
        let route = forResponses ? route.sibling("responses") : route
        do {
            return try await route.post(body, head: head, within: pacing.attempt, isFinal: { _ in true }) { [policy] in
                // The client would get the first events twice.
                if events?.hasBegun == true { throw OpenAIError.unreachable(url: route.place, reason: "its stream broke off") }
                try policy.connection.budget.check(policy.address.url)
            }
        } catch let error as OpenAIError {
            throw failure(error)
        }
    }

    /// The failure for the error with which a stream has ended.
    func failure(inStream error: ErrorBody) -> RelayFailure {
        let said = JSONNode.object(["error": .object(["message": .string(error.text), "code": error.code.map(JSONNode.string) ?? .null])])
        let reply = Reply(status: error.status ?? error.impliedStatus, body: Data((key?.hidden(in: said.text) ?? said.text).utf8))
        return failure(route.refusal(reply), reply)
    }

    /// Throws the failure of a reply that is no success.
    ///
    /// - Parameter mayBeUnfinished: Whether to accept one that says that the token limit left no room for any text.
    func check(_ reply: Reply, mayBeUnfinished: Bool = true) throws(RelayFailure) {
        if reply.isSuccess || mayBeUnfinished && reply.refused?.isOutputLimitReached == true { return }
        throw failure(route.refusal(reply), reply)
    }

    /// Decodes the body of a successful reply.
    func decode<Answer: Decodable>(_ type: Answer.Type, from reply: Reply) throws(RelayFailure) -> Answer {
        do { return try route.decode(type, from: reply) } catch { throw failure(error) }
    }

    /// Returns the client's view of an error, and reports to the owner a fault that is not the client's and differs from the last one.
    func failure(_ error: OpenAIError, _ reply: Reply? = nil) -> RelayFailure {
        let failure = RelayFailure(error, reply: reply)
        if failure.status != 400, state.withLock({ exchange(&$0.fault, with: failure.code) }) != failure.code {
            pacing.tell("a request was not answered: \(error)")
        }
        return failure
    }
}

/// An error of a relayed request as its client sees it: without the endpoint's address or words, unless the request is at fault.
package struct RelayFailure: Error, Hashable, CustomStringConvertible {
    /// The HTTP status for the client.
    package let status: Int
    /// The error code for programs.
    package let code: String
    /// The message for people.
    package let description: String
    /// The seconds that the endpoint asks to wait, if it says so.
    package private(set) var retryAfter: Int?

    static let busy = RelayFailure(429, "rate_limit_exceeded", "the server's queue is full; try again later", retryAfter: 1)
    static let filtered = RelayFailure(400, "content_filter", "the upstream API's content filter withheld the answer; ask in other words")

    /// The failure of a server that has not yet reached its endpoint.
    package static let unreachable = RelayFailure(.unreachable(url: "", reason: ""), reply: nil)

    private init(_ status: Int, _ code: String, _ description: String, retryAfter: Int? = nil) {
        (self.status, self.code, self.description, self.retryAfter) = (status, code, description, retryAfter)
    }

    fileprivate init(_ error: OpenAIError, reply: Reply?) {
        let owner = "the request is not at fault, and the server's owner finds the reason in its log"
        switch error {
        case .refused(_, 400, let said), .refused(_, 413, let said), .refused(_, 422, let said):
            let code = reply?.refused?.exceedsContextLength == true ? "context_length_exceeded" : "upstream_refused"
            self.init(400, code, "the upstream API refused the request: \(said.shown)")
        case .filtered: self = .filtered
        case .unsupported(_, let what, _): self.init(400, "unsupported_value", "the upstream API does not support \(what); leave it out")
        case .request(let reason): self.init(400, "invalid_value", reason)
        case .refused(_, 429, _): self.init(429, "rate_limit_exceeded", "the upstream API's rate limit is reached; try again later")
        case .budgetSpent: self.init(429, "insufficient_quota", "this server's token budget is spent; its owner can raise it")
        case .unauthorized, .keyInClear, .refused(_, 403, _):
            self.init(502, "upstream_authentication_failed", "the upstream API refused this server's own key; \(owner)")
        case .noCredit: self.init(502, "upstream_quota_spent", "this server's account at the upstream API has no credit left; \(owner)")
        case .refused(_, 503, _), .refused(_, 529, _):
            self.init(503, "upstream_overloaded", "the upstream API is overloaded; try again later")
        case .refused(_, let status, _): self.init(502, "upstream_failed", "the upstream API answered \(status); \(owner)")
        case .timedOut: self.init(504, "upstream_timed_out", "the upstream API did not answer in time; try again later")
        case .unreachable: self.init(502, "upstream_unreachable", "the upstream API cannot be reached; \(owner)")
        case .unreadable, .inconsistent: self.init(502, "upstream_invalid", "the upstream API sent an invalid response; \(owner)")
        }
        if [429, 503].contains(status) { retryAfter = reply?.retryAfter.map { Int(min(86_400, ($0 / .seconds(1)).rounded(.up))) } }
    }
}
