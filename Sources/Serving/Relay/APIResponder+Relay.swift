import Autodidact
import HTTPTypes
import Texts
import WebServer

/// The answer of a server's source: a response that an upstream API has written, or an answer that the server writes.
enum SourcedAnswer: Sendable {
    case forwarded(Response)
    case started(StartedAnswer)
}

// The requests that a relay passes on as the client wrote them.
extension APIResponder {
    /// Passes on a request that the server cannot read, such as one with the address of an image; it gets no notes, and is not recorded.
    ///
    /// - Returns: Nil if the server is no relay, or must read the request to answer it.
    func forward(unread body: [UInt8], for endpoint: CompletionRequest.Endpoint, head: HTTPRequest) async throws(APIError) -> Response? {
        guard case .relay(let open) = source, options.solver == nil, let request = try JSONObjectText(forwarding: body),
            case .string(let name)? = request.value(of: "model"), serves(name), let calls = try await Self.calls(open, taking: endpoint)
        else { return nil }
        options.cascade?.noteUnread(at: clock.secondsSince1970())
        return try await forward(request, for: endpoint, by: calls, head: head)
    }

    /// Passes on a request with its notes.
    ///
    /// - Parameter routing: The cascade's decision, with a local answer to compare with the upstream API's.
    /// - Returns: Nil if the request or its answer has to be written anew: for a solver, a rewritten question, the form of a job's
    ///   answers, a spelling of this server's own, or an API that lacks the route.
    func forward(
        _ body: [UInt8], as plan: CompletionPlan, notes: ServedNotes.Edition?, journaled: JournaledRequest?, routing: Cascade.Routing?,
        head: HTTPRequest
    ) async throws(APIError) -> Response? {
        let asked = plan.asked
        guard case .relay(let open) = source, asked.solver == nil, plan.expectedShape == nil, journaled?.rewrite == nil,
            let conversation = asked.conversation, var request = try JSONObjectText(forwarding: body),
            asked.unreadParameter != nil || !request.hasOwnSpelling(forResponses: asked.endpoint == .responses),
            let calls = try await Self.calls(open, taking: asked.endpoint),
            request.replaceOpening(
                of: conversation, by: notes?.notebook.conversation(conversation) ?? conversation, forResponses: asked.endpoint == .responses
            )
        else { return nil }
        if asked.endpoint == .chat { request.respellChat() }
        if asked.temperature == 0 && !asked.statesTemperature { request["temperature"] = "0" }
        // The effort `none` may only switch off this server's solver, so it is not sent upstream.
        if asked.upstreamEffort == nil && options.solver != nil {
            for name in ["reasoning_effort", "reasoning"] { request[name] = nil }
        }
        return try await forward(
            request, for: asked.endpoint, by: calls, fingerprint: notes?.fingerprint, journaled: journaled, routing: routing, head: head)
    }

    private func forward(
        _ request: JSONObjectText, for endpoint: CompletionRequest.Endpoint, by calls: any UpstreamCalls, fingerprint: String? = nil,
        journaled: JournaledRequest? = nil, routing: Cascade.Routing? = nil, head: HTTPRequest
    ) async throws(APIError) -> Response {
        let audit = routing?.candidate
        var members: [String: JSONNode] = ["model": .string(model.name)]
        if endpoint == .chat { members["system_fingerprint"] = fingerprint.map(JSONNode.string) }
        if options.cascade != nil { members[Cascade.member] = .string(Cascade.Author.fallback.rawValue) }
        var answer = ForwardedAnswer(
            to: request, isResponse: endpoint == .responses, uniquePart: newID(), created: Int(clock.secondsSince1970()), members: members)
        answer.mayEndAtLimit = audit?.hasLoggedLimit == true
        var forwarding = Forwarding(calls: calls, request: request, answer: answer)
        forwarding.holdsStream = routing?.isAudit == true
        forwarding.began = { [clock] id in
            journaled?.begin(as: AnswerOrigin(id: id, fingerprint: fingerprint), at: clock.secondsSince1970())
        }
        forwarding.ended = { [clock, cascade = options.cascade] answer in
            let responses = answer.responses
            if let id = answer.id {
                journaled?.record(responses, as: AnswerOrigin(id: id, fingerprint: fingerprint), at: clock.secondsSince1970())
            }
            await cascade?.note(reply: responses.first.flatMap { $0.isCut ? nil : $0.text }, to: audit, at: clock.secondsSince1970())
        }
        forwarding.finished = { [counts, cascade = options.cascade] usage in
            counts.add(promptTokens: usage.prompt, cachedTokens: usage.cached, completionTokens: usage.completion)
            cascade?.note(usage, for: audit)
        }
        return try await forwarding.response(to: head)
    }

    /// The calls for one request; nil if the API lacks its route.
    private static func calls(_ open: @Sendable () throws -> any UpstreamCalls, taking endpoint: CompletionRequest.Endpoint)
        async throws(APIError) -> (any UpstreamCalls)?
    {
        if endpoint == .completions { return nil }
        do {
            let calls = try open()
            return try await calls.hasRoute(forResponses: endpoint == .responses) ? calls : nil
        } catch {
            throw APIError(relaying: error)
        }
    }
}
