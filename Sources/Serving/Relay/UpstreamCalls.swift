package import Autodidact
import HTTPTypes
import Randomness
package import Texts

/// The tokens of an answer; `cached` is a part of `prompt`, and `reasoning` of `completion`.
package typealias TokenUsage = (prompt: Int, cached: Int, completion: Int, reasoning: Int)

/// The calls to a model behind another API that answer one request.
package protocol UpstreamCalls: Sendable {
    /// The model, for a solver.
    var policy: any Policy { get }
    /// The tokens that the API has counted for the calls so far.
    var usage: TokenUsage { get }

    /// Whether the API has the route `responses`, or else `chat/completions`.
    func hasRoute(forResponses: Bool) async throws -> Bool

    /// Sends a client's own request, and returns the answer; nil if that was streamed, and `receive` has got its events.
    func forward(_ request: JSONObjectText, forResponses: Bool, receive: @escaping @Sendable (String) -> Void) async throws
        -> JSONObjectText?

    /// Returns next messages of a conversation, with tool calls in the tagged form; `members` are further parameters.
    func choices(continuing conversation: AskedConversation, count: Int, members: JSONObjectText) async throws
        -> [(text: String, stopReason: StopReason)]
}

/// An error of an upstream API in the form in which a client may see it.
package protocol UpstreamError: Error, CustomStringConvertible {
    /// The HTTP status for the client.
    var status: Int { get }
    /// The error code for programs.
    var code: String { get }
    /// The seconds after which the client may try again, if they are known.
    var retryAfter: Int? { get }
}

extension UpstreamCalls {
    /// Answers a request that cannot be passed on as it is, by chat completions that are written anew and awaited whole.
    func answer(_ plan: CompletionPlan, notebook: Notebook?, journal: (any UseJournal)?) async throws -> StartedAnswer {
        let asked = plan.asked
        if let refusal = asked.unreadParameter { throw refusal }
        if asked.alternatives != nil || asked.returnsTokenIDs {
            let name = asked.returnsTokenIDs ? "return_token_ids" : "logprobs"
            throw APIError.unsupported(name, "cannot be relayed with this request; leave it out")
        }
        if let solver = asked.solver {
            let model: any Policy = notebook.map { NotedPolicy(policy, notebook: $0, isAtEndpoint: true) } ?? policy
            let solved = try await SolvedAnswer(plan, solver: solver, by: model, journal: journal)
            return StartedAnswer(ticket: solved.ticket(weights: nil), solved: solved, usage: usage)
        }
        guard var conversation = asked.conversation else { preconditionFailure("a relayed request has a conversation") }
        conversation.tools = asked.tools?.withStrictness
        let choices = try await choices(
            continuing: notebook?.conversation(conversation) ?? conversation, count: asked.samples, members: asked.relayedMembers)
        let (events, continuation) = AsyncStream.makeStream(of: GenerationEvent.self)
        for (index, choice) in choices.enumerated() { continuation.yield(.end(sequence: index, choice.stopReason, text: choice.text)) }
        continuation.finish()
        var started = StartedAnswer(ticket: GenerationTicket(events: events) {}, usage: usage)
        started.reply = choices.first
        return started
    }
}

extension CompletionPlan {
    /// The context from which a solver's responses get their share, since that of the upstream model is unknown.
    private static let assumedContext = 4096

    /// The plan of a request that an upstream API answers, whose tokens are unknown.
    ///
    /// - Throws: If the request is not a conversation.
    init(relaying asked: CompletionRequest, root: UInt64) throws(APIError) {
        guard asked.conversation != nil else {
            throw .invalid(
                "this server relays only conversations; use /v1/chat/completions or /v1/responses", code: "unknown_url", status: .notFound)
        }
        self.init(asked, answeredBy: [], root: root)
        request = GenerationRequest(
            prompts: [[]], samples: asked.samples, options: asked.options(maximumTokens: asked.maximumTokens ?? Self.assumedContext),
            keys: asked.keys(root: root))
    }
}

extension CompletionRequest {
    /// The parameters that differ from their defaults, as members of a chat request.
    fileprivate var relayedMembers: JSONObjectText {
        let numbers: [(name: String, value: Float, neutral: [Float])] = [
            ("temperature", temperature, [1]), ("top_p", topP, [1]), ("frequency_penalty", penalties.frequency, [0]),
            ("presence_penalty", penalties.presence, [0]), ("repetition_penalty", penalties.repetition, [1]),
        ]
        var members = JSONObjectText()
        members["max_tokens"] = maximumTokens.map { "\($0)" }
        members["seed"] = seed.map { "\($0)" }
        for (name, value, neutral) in numbers where !neutral.contains(value) { members[name] = "\(value)" }
        if topK > 0 { members["top_k"] = "\(topK)" }
        if !stops.isEmpty { members["stop"] = JSONNode.array(stops.map(JSONNode.string)).text }
        members["reasoning_effort"] = upstreamEffort.map { JSONNode.string($0).text }
        members["response_format"] =
            switch format {
            case .text: nil
            case .object: #"{"type": "json_object"}"#
            case .schema(let schema, let isStrict):
                #"{"type": "json_schema", "json_schema": {"name": "response", "strict": \#(isStrict), "schema": \#(schema)}}"#
            }
        members["tool_choice"] =
            switch tools?.choice {
            case nil, .nothing?: nil
            case .anything?: #""required""#
            case .one(let name)?: #"{"type": "function", "function": {"name": \#(JSONNode.string(name).text)}}"#
            }
        if tools?.isParallel == false { members["parallel_tool_calls"] = "false" }
        return members
    }
}

extension RequestedTools {
    /// The definitions with the member `strict`, which is meant for a server and so is missing in those for chat templates.
    fileprivate var withStrictness: String {
        let definitions = zip(tools, JSONNode.parts(of: written) ?? []).map { tool, definition in
            tool.isStrict ? definition.text.dropLast("}}".count) + #", "strict": true}}"# : definition.text
        }
        return "[" + definitions.joined(separator: ", ") + "]"
    }
}

extension APIError {
    /// The error for anything that passing a request on has thrown.
    init(relaying error: any Error) {
        switch error {
        case let error as APIError: self = error
        case let error as any UpstreamError: self.init(error)
        case is CancellationError: self = .stopping
        default: self = .invalid("the request cannot be relayed: \("\(error)".shown)")
        }
    }

    /// The error for a failure of the upstream API.
    init(_ error: any UpstreamError) {
        let type = error.status == 429 ? "rate_limit_error" : error.status < 500 ? "invalid_request_error" : "server_error"
        self.init(status: .init(code: error.status), message: error.description, type: type, code: error.code, retryAfter: error.retryAfter)
    }
}
