import Autodidact
import HTTPTypes
import Texts
import WebServer

// The requests that a relay passes on as the client wrote them.
extension APIResponder {
    /// Passes on a request that the server cannot read, such as one with an image; it gets no notes, and is not recorded.
    ///
    /// - Returns: Nil if the server is no relay, or must read the request to answer it.
    func forward(unread body: [UInt8], for endpoint: CompletionRequest.Endpoint, head: HTTPRequest) async throws(APIError) -> Response? {
        guard case .relay(let open) = source, options.solver == nil, let request = try JSONObjectText(forwarding: body),
            case .string(let name)? = request.value(of: "model"), serves(name), case let calls = open(), try await calls.takes(endpoint)
        else { return nil }
        options.cascade?.noteUnread(at: clock.secondsSince1970())
        return try await forward(request, for: endpoint, by: calls, head: head)
    }

    /// Passes on a request with its notes.
    ///
    /// - Parameter audit: A local answer to compare with the upstream API's.
    /// - Returns: Nil if the request or its answer has to be written anew: for a solver, a rewritten question, the form of a job's
    ///   answers, a spelling of this server's own, or an API that lacks the route.
    func forward(
        _ body: [UInt8], as plan: CompletionPlan, notes: ServedNotes.Edition?, journaled: JournaledRequest?, audit: Cascade.Candidate?,
        head: HTTPRequest
    ) async throws(APIError) -> Response? {
        let asked = plan.asked
        guard case .relay(let open) = source, asked.solver == nil, plan.expectedShape == nil, journaled?.rewrite == nil,
            let conversation = asked.conversation, var request = try JSONObjectText(forwarding: body), case let calls = open(),
            asked.unreadParameter != nil || !request.hasOwnSpelling(forResponses: asked.endpoint == .responses),
            try await calls.takes(asked.endpoint),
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
            request, for: asked.endpoint, by: calls, fingerprint: notes?.fingerprint, journaled: journaled, audit: audit, head: head)
    }

    private func forward(
        _ request: JSONObjectText, for endpoint: CompletionRequest.Endpoint, by calls: any UpstreamCalls, fingerprint: String? = nil,
        journaled: JournaledRequest? = nil, audit: Cascade.Candidate? = nil, head: HTTPRequest
    ) async throws(APIError) -> Response {
        var members: [String: JSONNode] = ["model": .string(model.name)]
        if endpoint == .chat { members["system_fingerprint"] = fingerprint.map(JSONNode.string) }
        if options.cascade != nil { members[Cascade.member] = .string(Cascade.Author.fallback.rawValue) }
        let answer = ForwardedAnswer(
            to: request, isResponse: endpoint == .responses, uniquePart: newID(), created: Int(clock.secondsSince1970()), members: members)
        var forwarding = Forwarding(calls: calls, request: request, answer: answer)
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
            if audit != nil { cascade?.note(usage) }
        }
        return try await forwarding.response(to: head)
    }
}

extension UpstreamCalls {
    /// Whether the API has the route of a request.
    fileprivate func takes(_ endpoint: CompletionRequest.Endpoint) async throws(APIError) -> Bool {
        if endpoint == .completions { return false }
        do { return try await hasRoute(forResponses: endpoint == .responses) } catch { throw APIError(relaying: error) }
    }
}
