import Autodidact
import HTTPTypes
import Texts
import WebServer

/// One request on its way to an upstream API, and the answer on its way back.
///
/// Both keep every member that the server does not know, and a stream's events are passed on as they arrive.
struct Forwarding: Sendable {
    let calls: any UpstreamCalls
    let request: JSONObjectText
    var answer: ForwardedAnswer
    /// Whether a stream is sent only once it is whole, so that the caller can answer in another way if it breaks off.
    var holdsStream = false
    /// Called before the client gets the answer's id.
    var began: @Sendable (_ id: String) -> Void = { _ in }
    /// Called once with the answer: before the client sees its end, or after the stream has broken off.
    var ended: @Sendable (ForwardedAnswer) async -> Void = { _ in }
    /// Called with the tokens of the call when it has returned, which for a stream may be after its last event.
    var finished: @Sendable (TokenUsage) -> Void = { _ in }

    private enum Piece: Sendable {
        case event(String)
        case whole(JSONObjectText)
    }

    /// Waits for the answer or its first event, so that an error gets its own status even if the client asks for a stream.
    func response(to head: HTTPRequest) async throws(APIError) -> Response {
        let (pieces, continuation) = AsyncThrowingStream.makeStream(of: Piece.self)
        let (starts, start) = AsyncThrowingStream.makeStream(of: Void.self)
        let call = Task {
            do {
                let whole = try await calls.forward(request, forResponses: answer.isResponse) {
                    continuation.yield(.event($0))
                    start.yield()
                }
                finished(calls.usage)
                if let whole { continuation.yield(.whole(whole)) }
                continuation.finish()
                start.yield()
            } catch {
                finished(calls.usage)
                continuation.finish(throwing: error)
                start.finish(throwing: error)
            }
        }
        // The stream ends too if the client disconnects, or if the response is dropped unsent.
        continuation.onTermination = { _ in call.cancel() }
        do {
            guard try await starts.first(where: { @Sendable _ in true }) != nil else { throw CancellationError() }
            if request["stream"] == "true" && holdsStream {
                var whole: [UInt8] = []
                try await pass(pieces) { whole += $0 }
                try Task.checkCancellation()
                return .eventStream(endsConnection: head.endsConnection) { [whole] write in try await write(whole) }
            }
            if request["stream"] == "true" { return stream(pieces, cancelling: call, endsConnection: head.endsConnection) }
            for try await case .whole(let body) in pieces {
                var answer = answer
                let text = answer.take(whole: body).text
                await ended(answer)
                return Response(to: head, .ok, text, [.contentType: "application/json"], endsConnection: head.endsConnection)
            }
            throw APIError.unaskedStream
        } catch {
            call.cancel()
            throw APIError(relaying: error)
        }
    }

    private func stream(_ pieces: AsyncThrowingStream<Piece, any Error>, cancelling call: Task<Void, Never>, endsConnection: Bool)
        -> Response
    {
        .eventStream(endsConnection: endsConnection) { write in
            defer { call.cancel() }
            do { try await pass(pieces) { try await write($0) } } catch let error as any UpstreamError {
                try await write(Array((answer.event(reporting: APIError(error)) + "\n\n").utf8))
                throw ConnectionEnded()
            }
        }
    }

    /// Writes each event as the client gets it.
    private func pass(_ pieces: AsyncThrowingStream<Piece, any Error>, to write: ([UInt8]) async throws -> Void) async throws {
        var answer = answer
        var hasBegun = false
        var hasEnded = false
        do {
            for try await piece in pieces {
                let events: [String] =
                    switch piece {
                    case .event(let event): [event]
                    case .whole(let body): answer.events(replaying: body)
                    }
                for event in events {
                    guard let edited = answer.take(event: event) else { continue }
                    if let id = answer.id, !exchange(&hasBegun, with: true) { began(id) }
                    if answer.isComplete, !exchange(&hasEnded, with: true) { await ended(answer) }
                    try await write(Array((edited + "\n\n").utf8))
                }
            }
        } catch {
            if !hasEnded { await ended(answer) }
            throw error
        }
        if !hasEnded { await ended(answer) }
    }
}

extension APIError {
    fileprivate static let unaskedStream = APIError(
        status: .badGateway, message: "the upstream API sent a stream that was not asked for", type: "server_error",
        code: "upstream_invalid")
}

extension JSONObjectText {
    /// A client's request without the members that are meant for this server; nil if the body is no JSON object.
    ///
    /// - Throws: If it asks for a response in the background, whose tokens no budget could count, or continues one that the
    ///   API has not written.
    init?(forwarding body: [UInt8]) throws(APIError) {
        guard let text = String(validating: body, as: UTF8.self) else { return nil }
        self.init(text)
        if self["background"] == "true" { throw .unsupported("background", "is not relayed by this server; leave it out") }
        for name in ["user", "safety_identifier", "return_trace", "probabilities", "adapters"] { self[name] = nil }
        if case .string(let earlier)? = value(of: "previous_response_id") {
            guard let id = ForwardedAnswer.upstreamID(in: earlier) else {
                throw .unsupported(
                    "previous_response_id", "names a response that the upstream API has not stored; send all messages as 'input'")
            }
            self["previous_response_id"] = JSONNode.string(id).text
        }
        // OpenAI takes metadata only of chat completions that it stores.
        if self["messages"] != nil && self["store"] != "true" { self["metadata"] = nil }
    }

    /// Whether a request has a spelling that this server takes and the API may not.
    func hasOwnSpelling(forResponses: Bool) -> Bool {
        let ofChat = ["reasoning_effort", "seed", "stop", "frequency_penalty", "presence_penalty", "repetition_penalty", "top_k"]
        let isTooShort = self["max_output_tokens"].flatMap { Int($0) }.map { $0 < 16 } == true
        if forResponses && (isTooShort || ofChat.contains { self[$0] != nil }) { return true }
        return self["repeat_penalty"] != nil || ["-1", "0"].contains(self["top_k"])
    }

    /// Gives the effort and the system messages of a chat the spelling that all APIs take.
    mutating func respellChat() {
        if case .object(let reasoning)? = value(of: "reasoning"), reasoning.count == 1, let effort = reasoning["effort"] {
            self["reasoning"] = nil
            self["reasoning_effort"] = effort.text
        }
        guard self["messages"]?.contains("developer") == true, let messages = elements(of: "messages") else { return }
        let respelled: [String] = messages.map { text in
            guard var message = JSONObjectText(text), message.value(of: "role") == .string("developer") else { return text }
            message["role"] = #""system""#
            return message.text
        }
        setElements(of: "messages", to: respelled)
    }

    /// Replaces the system messages at the start of a request by those of another conversation, and adds its examples.
    ///
    /// - Returns: False if that conversation does not end with the client's own dialogue, and nothing was changed.
    mutating func replaceOpening(of asked: AskedConversation, by noted: AskedConversation, forResponses: Bool) -> Bool {
        if noted.turns == asked.turns { return true }
        let dialogue = asked.turns.drop { $0.speaker == .system }
        guard noted.turns.suffix(dialogue.count) == dialogue else { return false }
        // Examples with images are sent by the policy, which can report one that is lost.
        if noted.turns.dropLast(dialogue.count).contains(where: \.text.hasImages) { return false }
        let name = forResponses ? "input" : "messages"
        let written = elements(of: name) ?? [#"{"role":"user","content":\#(self[name] ?? "null")}"#]
        let kept = written.drop { [.string("system"), .string("developer")].contains(JSONObjectText($0)?.value(of: "role")) }
        let opening = noted.turns.dropLast(dialogue.count).map { JSONNode.object(ChatMessage($0).members).text }
        if forResponses { self["instructions"] = nil }
        setElements(of: name, to: opening + kept)
        return true
    }
}
