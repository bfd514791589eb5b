package import Autodidact
import Foundation
import Synchronization
package import Texts

/// The calls to an endpoint that answer one request of a server's client, with the tokens that the endpoint counts for them.
package final class RelayedCalls: Sendable {
    private let relay: EndpointRelay
    private let counted = Mutex((prompt: 0, cached: 0, completion: 0, reasoning: 0))

    /// The empty answer that stands in for the error "model output limit was reached".
    private static let unfinished = #"{"choices":[{"index":0,"message":{"role":"assistant","content":""},"finish_reason":"length"}]}"#

    /// The tokens of reasoning that the budget assumes for a call that was given up, or whose stream broke off.
    private static let unseenTokens = 4_096

    /// No calls yet.
    package init(through relay: EndpointRelay) { self.relay = relay }

    /// The tokens of all calls so far; `cached` is a part of `prompt`, and `reasoning` of `completion`.
    package var usage: (prompt: Int, cached: Int, completion: Int, reasoning: Int) { counted.withLock { $0 } }

    /// The endpoint's model for a solver; it throws `RelayFailure`, and keeps no text beyond its own lifetime.
    package var policy: any Policy {
        let shared = relay.policy
        // The relay counts the tokens and limits the connections.
        let connection = EndpointConnection(
            to: shared.address.url, form: shared.options.form, over: self, pacing: shared.connection.pacing, budget: TokenBudget(0),
            effort: shared.options.reasoningEffort)
        connection.dialect.change { $0 = shared.connection.dialect.now }
        return OpenAIPolicy(
            name: shared.address.model, address: shared.address, options: shared.options, traits: shared.traits, connection: connection,
            text: EndpointText(form: shared.options.form))
    }

    /// Whether the endpoint has the route `responses`, or else `chat/completions`.
    ///
    /// - Throws: `RelayFailure` or `CancellationError`.
    package func hasRoute(forResponses: Bool) async throws -> Bool {
        guard relay.policy.options.form == .chat else { return false }
        return forResponses ? try await relay.hasResponses() : true
    }

    /// Sends a client's own request, for the endpoint's model and with the fields that the dialect knows in its spelling.
    ///
    /// - Parameter receive: Gets each server-sent event as it arrives, without the blank line that ends it.
    /// - Returns: The body of an answer that was not streamed; else nil.
    /// - Throws: `RelayFailure` or `CancellationError`.
    package func forward(_ request: JSONObjectText, forResponses: Bool, receive: @escaping @Sendable (String) -> Void) async throws
        -> JSONObjectText?
    {
        var dialect = relay.policy.connection.dialect.now
        var asksForUsage = request["stream"] == "true" && relay.takesStreamOptions
        var unwanted: Set<RequestField> = []
        var added: Set<RequestField> = []
        let events = EventStream(isOfResponses: forResponses, expectsReasons: relay.statesFinishReasons) { [relay] in
            receive(relay.hidingKey(in: $0))
        }
        func post() async throws -> Reply {
            var request = request
            if forResponses {
                adapt(forResponses: &request, to: dialect)
            } else {
                added = try adapt(&request, to: dialect, without: unwanted)
                Self.addPlaceholders(to: &request, in: dialect)
                // Without the counts the budget would miss the tokens of reasoning.
                var options = request["stream_options"].flatMap { JSONObjectText($0) } ?? JSONObjectText()
                options["include_usage"] = "true"
                request["stream_options"] = asksForUsage ? options.text : nil
            }
            return try await send(request.text, forResponses: forResponses, events: events)
        }
        var reply = try await post()
        // Each such request is refused once, since a shared dialect would let one client change the requests of another.
        while !forResponses, let refused = Self.objection(in: reply) {
            let dropsOptions = asksForUsage && refused.text.contains("stream_options")
            if !dropsOptions && !(request["tools"] != nil && dialect.learnOfTools(from: refused)) {
                // A request must not fail for a field that the client has not sent.
                let blamed = added.filter(refused.names)
                if blamed.isEmpty {
                    let addsOptions = asksForUsage && request["stream_options"] == nil
                    guard addsOptions || !added.isEmpty else { break }
                    if addsOptions { asksForUsage = false }
                }
                unwanted.formUnion(blamed.isEmpty ? added : blamed)
            }
            if dropsOptions { asksForUsage = false }
            reply = try await post()
            if dropsOptions && reply.isSuccess && request["stream_options"] == nil { relay.leaveOutStreamOptions() }
        }
        if let error = events.error { throw relay.failure(inStream: error) }
        if events.hasBegun {
            if events.hasStoppedText { relay.expectFinishReasons() }
            if events.isComplete { return nil }
            throw relay.failure(.inconsistent(url: relay.policy.address.url, reason: "its stream ended before the answer did"))
        }
        try relay.check(reply, mayBeUnfinished: !forResponses)
        return try answer(in: reply.isSuccess ? reply : Reply(status: 200, body: Data(Self.unfinished.utf8)), forResponses: forResponses)
    }

    /// Asks once for the next message of a conversation, which is sent as `OpenAIPolicy` sends it.
    ///
    /// - Parameter members: Further members of the request, which replace the dialect's neutral values.
    /// - Returns: The texts, with tool calls in the tagged form.
    /// - Throws: `RelayFailure` or `CancellationError`.
    package func choices(continuing conversation: AskedConversation, count: Int, members: JSONObjectText) async throws
        -> [(text: String, stopReason: StopReason)]
    {
        let shared = relay.policy
        var asked = EndpointRequest(
            model: shared.address.model, prompt: try shared.text.prompt(of: try shared.text.prompt(of: conversation)), maximumTokens: 0,
            seed: 0)
        asked.dialect = shared.connection.dialect.now
        var unwanted: Set<RequestField> = []
        var added: Set<RequestField> = []
        func post() async throws -> Reply {
            var request = members
            request["tools"] = conversation.tools
            request["chat_template_kwargs"] = conversation.arguments
            if count > 1 { request[RequestField.count.rawValue] = "\(count)" }
            for (field, value) in asked.fields where field == .messages || field == .prompt {
                request[field.rawValue] = try Self.json(value)
            }
            added = try adapt(&request, to: asked.dialect, without: unwanted)
            return try await send(request.text)
        }
        var reply = try await post()
        // As in `forward`, only this request learns from a refusal.
        while conversation.tools != nil, let refused = reply.isSuccess ? nil : reply.refused, asked.dialect.learnOfTools(from: refused) {
            reply = try await post()
        }
        if Self.objection(in: reply) != nil && !added.isEmpty {
            unwanted = added
            reply = try await post()
        }
        try relay.check(reply)
        let answer = reply.isSuccess ? try relay.decode(EndpointAnswer.self, from: reply) : .unfinished(count)
        guard answer.choices.count == count else {
            let reason = "\(count) completions were requested, but \(answer.choices.count) were returned"
            throw relay.failure(.inconsistent(url: shared.address.url, reason: reason))
        }
        return try answer.choices.sorted { $0.index ?? 0 < $1.index ?? 0 }.map { ($0.text, try stopReason(of: $0)) }
    }

    /// The error of a reply that may be about a field of the request; one about the token limit is the end of a paid answer.
    private static func objection(in reply: Reply) -> ErrorBody? {
        guard [400, 422].contains(reply.status) else { return nil }
        let refused = reply.refused ?? ErrorBody(text: "")
        return refused.isOutputLimitReached ? nil : refused
    }

    /// Names the model in a request for completions, spells its token limit and seed as the endpoint does, and adds the neutral values.
    ///
    /// - Returns: The fields with a neutral value that it has added, which are none of `unwanted`.
    private func adapt(_ request: inout JSONObjectText, to dialect: EndpointDialect, without unwanted: Set<RequestField> = []) throws
        -> Set<RequestField>
    {
        func take(_ fields: RequestField...) -> Int? {
            guard let value = fields.lazy.compactMap({ [request] in request[$0.rawValue].flatMap { Int($0) } }).first else { return nil }
            for field in fields { request[field.rawValue] = nil }
            return value
        }
        let limit = take(.maxCompletionTokens, .maxTokens).flatMap { $0 < 0 ? nil : $0 }
        let seed = take(.seed)
        let isGreedy = request.value(of: RequestField.temperature.rawValue) == .number("0")
        if isGreedy { request[RequestField.temperature.rawValue] = nil }
        for (field, value) in RequestField.neutral.merging([.temperature: 1, .topP: 1], uniquingKeysWith: { $1 }) {
            if !dialect.takes(field), request.value(of: field.rawValue) == .number("\(value)") { request[field.rawValue] = nil }
        }
        request[RequestField.model.rawValue] = nil
        var plain = EndpointRequest(
            model: relay.policy.address.model, prompt: .text(""), maximumTokens: limit ?? 0, temperature: isGreedy ? 0 : 1, seed: seed ?? 0)
        plain.dialect = dialect
        plain.effort = request["reasoning"] == nil ? relay.policy.options.reasoningEffort : nil
        plain.offersTools = request["tools"] != nil
        var unstated: [RequestField] =
            (limit == nil ? [.maxTokens, .maxCompletionTokens] : []) + (seed == nil ? [.seed, .randomSeed] : []) + Array(unwanted)
        // An endpoint that has refused `top_p` beside a temperature may take it alone.
        if !isGreedy && !dialect.takes(.topP) && request[RequestField.topP.rawValue] != nil { unstated.append(.temperature) }
        var added: Set<RequestField> = []
        for (field, value) in plain.fields where field != .prompt && !unstated.contains(field) && request[field.rawValue] == nil {
            request[field.rawValue] = try Self.json(value)
            added.insert(field)
        }
        return added.filter { RequestField.neutral[$0] != nil || $0 == .topP || $0 == .topK || $0 == .temperature && !isGreedy }
    }

    /// The same for the route `responses`, whose fields have one spelling.
    private func adapt(forResponses request: inout JSONObjectText, to dialect: EndpointDialect) {
        request["model"] = JSONNode.string(relay.policy.address.model).text
        if request.value(of: "temperature") == .number("0") {
            request["temperature"] = dialect.takes(.temperature) ? "\(dialect.coldest)" : nil
        }
        if let effort = relay.policy.options.reasoningEffort, request["reasoning"] == nil {
            request["reasoning"] = JSONNode.object(["effort": .string(effort)]).text
        }
    }

    /// Adds the thoughts that the endpoint misses in the client's messages, such as those that the server's memory has written.
    private static func addPlaceholders(to request: inout JSONObjectText, in dialect: EndpointDialect) {
        guard dialect.wantsReasoningBack || dialect.wantsSignatureBack, let messages = request.elements(of: "messages") else { return }
        let completed: [String] = messages.map { text in
            guard case .object(let members)? = try? JSONNode.read(text, keepsNumbers: true) else { return text }
            return Thoughts().added(to: members, in: dialect).text
        }
        request.setElements(of: "messages", to: completed)
    }

    private static func json(_ value: any Encodable) throws -> String { String(decoding: try JSONEncoder().encode(value), as: UTF8.self) }

    /// The body of a successful reply, unless it is no answer or a filter has withheld it.
    private func answer(in reply: Reply, forResponses: Bool) throws(RelayFailure) -> JSONObjectText {
        let list = forResponses ? "output" : "choices"
        guard let body = JSONObjectText(String(decoding: reply.body, as: UTF8.self)), case .array(let items)? = body.value(of: list) else {
            throw relay.failure(.unreadable(url: relay.policy.address.url, field: list, reason: "it is missing"))
        }
        for case .string(let reason)? in items.map({ $0[["finish_reason"]] }) where FinishReason(reason) == .withheld { throw .filtered }
        return body
    }

    private func stopReason(of choice: EndpointChoice) throws(RelayFailure) -> StopReason {
        let reason: StopReason?
        do { reason = try choice.stopReason(at: relay.policy.address.url) } catch { throw relay.failure(error) }
        guard let reason else { throw .filtered }
        return reason
    }

    /// Posts a request and counts its tokens, also those of a stream that breaks off.
    ///
    /// Without the endpoint's counts, the budget pays a token for each byte, or for each event of a stream.
    private func send(_ body: String, forResponses: Bool = false, events: EventStream? = nil) async throws -> Reply {
        func count(_ usage: EndpointUsage?, otherwise written: Int) {
            guard let billed = usage?.billed else { return relay.policy.connection.budget.add(body.utf8.count + written) }
            relay.policy.connection.budget.add(billed.prompt + billed.completion)
            counted.withLock { sum in
                sum.prompt += billed.prompt
                sum.cached += billed.cached
                sum.completion += billed.completion
                sum.reasoning += billed.reasoning
            }
        }
        let reply: Reply
        do { reply = try await relay.post(Data(body.utf8), forResponses: forResponses, events: events) } catch {
            // The provider bills a call that is given up while the model thinks.
            if events?.hasBegun == true || error is CancellationError || (error as? RelayFailure)?.status == 504 {
                count(events?.usage, otherwise: (events?.count ?? 0) + Self.unseenTokens)
            }
            throw error
        }
        events?.finish()
        if let events, events.hasBegun {
            count(events.usage, otherwise: events.count + (events.isComplete ? 0 : Self.unseenTokens))
        } else if reply.isSuccess || reply.refused?.isOutputLimitReached == true {
            count(EndpointUsage.stated(in: reply.body), otherwise: reply.body.count)
        }
        return reply
    }
}

extension RelayedCalls: Transport {
    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        let reply = try await send(String(decoding: body ?? Data(), as: UTF8.self))
        try relay.check(reply)
        return reply
    }

    /// The connections belong to the relay.
    func close() {}
}
