public import Autodidact
import Foundation
import HTTPTypes
import Texts
import WebServer

/// The OpenAI API for the agents of a run, in which the API key names the episode.
///
/// It reads and writes requests as `APIServer` does. Any model name means the policy, and the run decides how tokens are drawn.
///
/// ```swift
/// var environment = RunEnvironment()
/// environment.agentEndpoint = AgentServer()  // needed for Harness(agent:)
/// ```
public struct AgentServer: AgentEndpoint {
    private let unenforced: UnenforcedKeywords

    /// A server that does not listen yet, and writes its warnings to standard error.
    public init() { self.init { FileHandle.standardError.write(Data(($0 + "\n").utf8)) } }

    /// The same with a receiver of the warnings.
    package init(warn: @escaping @Sendable (String) -> Void) { unenforced = UnenforcedKeywords(tell: warn) }

    /// Serves on a free port of 127.0.0.1 until its task is cancelled.
    public func serve(
        session: @escaping @Sendable (_ key: String) -> (any AgentSession)?, listening: @escaping @Sendable (String) -> Void
    ) async throws {
        var limits = ServerLimits()
        (limits.connections, limits.bodyBytes, limits.answersTakeLong, limits.idleTime) = (4096, 32 << 20, true, .seconds(600))
        let responder = AgentResponder(session: session, limits: limits, unenforced: unenforced)
        var server = HTTPServer { try await responder.respond(to: $0) }
        server.limits = limits
        let (failures, failed) = AsyncStream.makeStream(of: SocketFault.self)
        let fault = try await server.serving(failed: { failed.yield($0) }) { port in
            listening("http://127.0.0.1:\(port)/v1")
            return await failures.first { _ in true }
        }.result
        if let fault { throw ServerEnded(reason: "\(fault)") }
    }
}

/// The request handler of `AgentServer`.
struct AgentResponder: Sendable {
    let session: @Sendable (_ key: String) -> (any AgentSession)?
    let limits: ServerLimits
    var unenforced = UnenforcedKeywords { _ in }
    private let counts = ServedCounts()

    private static let model = ServedModelName("policy", fingerprint: nil, created: 0)

    /// Parameters that a run overrides or handles itself, and that `serve` would refuse.
    private static let dropped: Set = ["reasoning", "reasoning_effort", previous]
    private static let previous = "previous_response_id"

    func respond(to request: Request) async throws -> Response {
        let head = request.head, episode = head.bearerToken.flatMap { session(String($0)) }
        do {
            guard let episode else {
                let remedy = "send the OPENAI_API_KEY of a running episode; an agent that starts once gets a key with each episode"
                throw Refused(.invalid(remedy, code: "invalid_api_key", status: .unauthorized))
            }
            switch try APIRoute(head, model: Self.model) {
            case .known(let node): return Self.response(to: head, node, endsConnection: head.endsConnection || request.hasBody)
            case .answers(let endpoint) where endpoint != .completions:
                return try await answer(try await request.json(within: limits), for: endpoint, head: head, in: episode)
            default:
                throw Refused(.invalid("an agent may call /v1/chat/completions and /v1/responses", code: "unknown_url", status: .notFound))
            }
        } catch let refused as Refused {
            episode?.noteRefusal(refused.error.message)
            return Response(to: head, refused.error.status, refused.error.json.text, refused.error.fields, endsConnection: true)
        } catch let error as APIError {
            episode?.noteRefusal(error.message)
            return Response(to: head, error.status, error.json.text, error.fields, endsConnection: head.endsConnection)
        }
    }

    private func answer(
        _ body: [UInt8], for endpoint: CompletionRequest.Endpoint, head: HTTPRequest, in episode: any AgentSession
    ) async throws(APIError) -> Response {
        let (asked, conversation) = try Self.request(body, for: endpoint, in: episode)
        let call = try ModelCall(conversation, asking: asked, unenforced: unenforced)
        var replies: [Action] = []
        for _ in 0..<asked.samples {
            guard let reply = await episode.reply(to: call) else { throw .invalid("the episode is over", status: .gone) }
            replies.append(reply)
        }
        // The ids of calls reach some chat templates, so they must not differ between runs.
        let digest = ContentHash.hexadecimal(of: body + replies.flatMap(\.text.utf8))
        let plan = CompletionPlan(asked, answeredBy: replies, root: UInt64(digest.prefix(16), radix: 16) ?? 0)
        let metadata = ResponseMetadata(
            plan: plan, id: (endpoint == .chat ? "chatcmpl-" : "") + digest.suffix(32), created: Int(Date().timeIntervalSince1970),
            model: asked.model, fingerprint: nil, logprobs: LogprobFormatter { _ in TokenSpelling(bytes: [], isMark: false) },
            cachedTokens: { 0 })
        let form: any EndpointFormat = endpoint == .responses ? ResponsesFormat(metadata) : ChoicesFormat(metadata)
        var writer = ResponseWriter(form, of: plan, ticket: GenerationTicket(replies), counts: counts)
        if endpoint == .responses {
            // The instructions of a response do not carry over to the next.
            let turns = Array(conversation.turns.dropFirst(asked.hasInstructions ? 1 : 0))
            writer.ended = { sequences in
                var reply = ConversationTurn(.assistant, sequences[0].text)
                reply.calls = sequences[0].parts.calls
                episode.store(turns + [reply], as: "resp_" + metadata.id)
            }
        }
        if asked.isStreamed { return writer.streamed(endsConnection: head.endsConnection) }
        return Self.response(to: head, try await writer.whole(), endsConnection: head.endsConnection)
    }

    /// Parses a request, and puts the conversation of a previous response before its own.
    private static func request(
        _ body: [UInt8], for endpoint: CompletionRequest.Endpoint, in episode: any AgentSession
    ) throws(APIError) -> (CompletionRequest, AskedConversation) {
        var fields = try RequestFields(body), body = body
        let earlier = endpoint == .responses ? try fields.string(previous) : nil
        // The members keep their text, since the order within a tool's schema reaches the model.
        if dropped.contains(where: { fields.peek($0) != nil }) || earlier != nil,
            var kept = JSONObjectText(String(decoding: body, as: UTF8.self))
        {
            for name in dropped { kept[name] = nil }
            body = Array(kept.text.utf8)
        }
        let asked = try CompletionRequest(body: body, for: endpoint)
        guard case .conversation(var conversation)? = asked.prompts.first else { preconditionFailure("a chat has a conversation") }
        if let earlier {
            guard let turns = episode.turns(storedAs: earlier) else {
                throw .invalid("this episode has no response '\(earlier.shown)'", parameter: previous, code: "previous_response_not_found")
            }
            conversation.turns.insert(contentsOf: turns, at: asked.hasInstructions ? 1 : 0)
        }
        return (asked, conversation)
    }

    private static func response(to head: HTTPRequest, _ node: JSONNode, endsConnection: Bool) -> Response {
        Response(to: head, .ok, node.text, [.contentType: "application/json"], endsConnection: endsConnection)
    }
}

extension CompletionRequest {
    /// Whether the first message of a request to `responses` is its parameter `instructions`.
    fileprivate var hasInstructions: Bool { repeated["instructions"] ?? .null != .null }
}

extension ModelCall {
    /// The call that a request makes.
    ///
    /// - Throws: If the request asks for tokens or logprobs, or for a format that cannot be enforced.
    fileprivate init(_ conversation: AskedConversation, asking asked: CompletionRequest, unenforced: UnenforcedKeywords) throws(APIError) {
        if asked.alternatives != nil || asked.returnsTokenIDs {
            throw .unsupported(
                asked.returnsTokenIDs ? "return_token_ids" : "logprobs", "is not available to an agent in a run; leave it out")
        }
        self.init(conversation)
        (maximumTokens, stopStrings) = (asked.maximumTokens, asked.stops)
        guard asked.format != .text || asked.tools.map({ $0.choice != .nothing || $0.tools.contains(where: \.isStrict) }) == true else {
            return
        }
        let output = try OutputConstraint(asked, form: .tagged, canConstrain: true)
        unenforced.add(output.unenforced)
        let tagged = output.constraint
        constraint = { $0 == .tagged ? tagged : try OutputConstraint(asked, form: $0, canConstrain: true).constraint }
    }
}

extension GenerationTicket {
    /// The events of finished replies; their tokens only count.
    fileprivate init(_ replies: [Action]) {
        let (events, continuation) = AsyncStream.makeStream(of: GenerationEvent.self)
        for (sequence, reply) in replies.enumerated() {
            for _ in 0..<reply.tokens { continuation.yield(.token(sequence: sequence, GeneratedToken(0, logprob: nil), text: "")) }
            continuation.yield(.end(sequence: sequence, reply.stopReason, text: reply.text))
        }
        continuation.finish()
        self.init(events: events) {}
    }
}
