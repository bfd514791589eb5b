package import Autodidact
import HTTPTypes
import Randomness
import Texts

/// The tokens of an answer; `cached` is a part of `prompt`, and `reasoning` of `completion`.
package typealias TokenUsage = (prompt: Int, cached: Int, completion: Int, reasoning: Int)

/// The calls to a model behind another API that answer one request.
package protocol UpstreamCalls: Sendable {
    /// The model, for a solver.
    var policy: any Policy { get }
    /// The tokens that the API has counted for the calls so far.
    var usage: TokenUsage { get }

    /// Returns next messages of a conversation, with tool calls in the tagged form; `members` are further parameters as JSON texts.
    func choices(
        continuing conversation: AskedConversation, count: Int, isGreedy: Bool, maximumTokens: Int?, seed: Int?, members: [String: String]
    ) async throws -> [(text: String, stopReason: StopReason)]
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
    /// Waits for the whole answer, so that an error still gets its own status if the client asks for a stream.
    func answer(_ plan: CompletionPlan, notebook: Notebook?, journal: (any UseJournal)?) async throws -> StartedAnswer {
        let asked = plan.asked
        if let solver = asked.solver {
            let model: any Policy = notebook.map { NotedPolicy(policy, notebook: $0, isAtEndpoint: true) } ?? policy
            let solved = try await SolvedAnswer(plan, solver: solver, by: model, journal: journal)
            return StartedAnswer(ticket: solved.ticket(weights: nil), solved: solved, usage: usage)
        }
        guard var conversation = asked.conversation else { preconditionFailure("a relayed request has a conversation") }
        conversation.tools = asked.tools?.withStrictness
        let choices = try await choices(
            continuing: notebook?.conversation(conversation) ?? conversation, count: asked.samples, isGreedy: asked.temperature == 0,
            maximumTokens: asked.maximumTokens, seed: asked.seed, members: asked.relayedMembers)
        let (events, continuation) = AsyncStream.makeStream(of: GenerationEvent.self)
        for (index, choice) in choices.enumerated() { continuation.yield(.end(sequence: index, choice.stopReason, text: choice.text)) }
        continuation.finish()
        return StartedAnswer(ticket: GenerationTicket(events: events) {}, usage: usage)
    }
}

extension CompletionPlan {
    /// The context from which a solver's responses get their share, since that of the upstream model is unknown.
    private static let assumedContext = 4096

    /// The plan of a request that an upstream API answers, whose tokens are unknown.
    ///
    /// - Throws: If the request is not a conversation, or asks for tokens.
    init(relaying asked: CompletionRequest, root: UInt64) throws(APIError) {
        guard asked.conversation != nil else {
            throw .invalid(
                "this server relays only conversations; use /v1/chat/completions or /v1/responses", code: "unknown_url", status: .notFound)
        }
        if asked.alternatives != nil || asked.returnsTokenIDs {
            throw .unsupported(asked.returnsTokenIDs ? "return_token_ids" : "logprobs", "is not relayed by this server; leave it out")
        }
        self.init(asked, answeredBy: [], root: root)
        request = GenerationRequest(
            prompts: [[]], samples: asked.samples, options: asked.options(maximumTokens: asked.maximumTokens ?? Self.assumedContext),
            keys: asked.keys(root: root))
    }
}

extension CompletionRequest {
    /// The parameters that differ from their defaults, as members of a chat request.
    fileprivate var relayedMembers: [String: String] {
        let numbers: [(name: String, value: Float, neutral: [Float])] = [
            ("temperature", temperature, [0, 1]), ("top_p", topP, [1]), ("frequency_penalty", penalties.frequency, [0]),
            ("presence_penalty", penalties.presence, [0]), ("repetition_penalty", penalties.repetition, [1]),
        ]
        var members: [String: String] = [:]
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
    /// The error for a failure of the upstream API.
    init(_ error: any UpstreamError) {
        let type = error.status == 429 ? "rate_limit_error" : error.status < 500 ? "invalid_request_error" : "server_error"
        self.init(status: .init(code: error.status), message: error.description, type: type, code: error.code, retryAfter: error.retryAfter)
    }
}
