import Autodidact
import Foundation
import HTTPTypes
import Synchronization
import Testing
import Texts
import WebServer

@testable import Serving

@Suite("An answer that passes a relay")
struct ForwardingTests {
    /// An API that sends its second event only once the client has the first.
    private struct WaitingAPI: UpstreamCalls {
        let received: AsyncStream<Void>

        var policy: any Policy { preconditionFailure("no solver is used") }
        var usage: TokenUsage { (0, 0, 0, 0) }

        func hasRoute(forResponses: Bool) -> Bool { true }

        func forward(_ request: JSONObjectText, forResponses: Bool, receive: @escaping @Sendable (String) -> Void) async -> JSONObjectText?
        {
            receive(#"data: {"choices": [{"index": 0, "delta": {"content": "Hel"}}]}"#)
            for await _ in received { break }
            receive(#"data: {"choices": [{"index": 0, "delta": {"content": "lo"}, "finish_reason": "stop"}]}"#)
            receive("data: [DONE]")
            return nil
        }

        func choices(continuing conversation: AskedConversation, count: Int, members: JSONObjectText) -> [(
            text: String, stopReason: StopReason
        )] { [] }
    }

    /// An API whose stream breaks off after its first event.
    private struct BreakingAPI: UpstreamCalls {
        struct Failure: UpstreamError {
            let status = 502
            let code = "upstream_invalid"
            let description = "the stream broke off"
            var retryAfter: Int? { nil }
        }

        var policy: any Policy { preconditionFailure("no solver is used") }
        var usage: TokenUsage { (0, 0, 0, 0) }

        func hasRoute(forResponses: Bool) -> Bool { true }

        func forward(_ request: JSONObjectText, forResponses: Bool, receive: @escaping @Sendable (String) -> Void) throws -> JSONObjectText?
        {
            receive(#"data: {"choices": [{"index": 0, "delta": {"content": "Hel"}}]}"#)
            throw Failure()
        }

        func choices(continuing conversation: AskedConversation, count: Int, members: JSONObjectText) -> [(
            text: String, stopReason: StopReason
        )] { [] }
    }

    private final class Log: Sendable {
        let lines = Mutex<[String]>([])
    }

    private func answer(to request: String = "{}", isResponse: Bool = false) throws -> ForwardedAnswer {
        ForwardedAnswer(
            to: try #require(JSONObjectText(request)), isResponse: isResponse, uniquePart: String(repeating: "a", count: 32), created: 1,
            members: ["model": .string("served")])
    }

    @Test("the client gets each event before the API sends the next, and the answer is recorded before the last")
    func streams() async throws {
        let (received, signal) = AsyncStream.makeStream(of: Void.self)
        let log = Log()
        let request = try #require(JSONObjectText(#"{"stream": true}"#))
        var forwarding = Forwarding(calls: WaitingAPI(received: received), request: request, answer: try answer())
        forwarding.ended = { answer in log.lines.withLock { $0.append("recorded \(answer.responses[0].text)") } }
        let response = try await forwarding.response(to: HTTPRequest(method: .post, scheme: "http", authority: "localhost", path: "/"))
        try await response.body.write { bytes in
            log.lines.withLock { $0.append(String(decoding: bytes, as: UTF8.self)) }
            signal.yield()
        }
        let lines = log.lines.withLock { $0 }
        try #require(lines.count == 4)
        #expect(lines[0].contains(#""Hel""#) && lines[2...] == ["recorded Hello", "data: [DONE]\n\n"])
    }

    @Test("an audit's stream that breaks off fails before the client has any of it")
    func heldStream() async throws {
        let request = try #require(JSONObjectText(#"{"stream": true}"#))
        var forwarding = Forwarding(calls: BreakingAPI(), request: request, answer: try answer())
        forwarding.holdsStream = true
        let head = HTTPRequest(method: .post, scheme: "http", authority: "localhost", path: "/")
        var status = 200
        do { _ = try await forwarding.response(to: head) } catch { status = error.status.code }
        #expect(status == 502)
    }

    @Test("a sure request does not wait for an audit that hangs, and the audit goes on")
    func slowAudit() async {
        let cascade = Cascade(auditPatience: .zero) { _ in }
        let (released, release) = AsyncStream.makeStream(of: Void.self)
        let (endings, ending) = AsyncStream.makeStream(of: Bool.self)
        let answer = await cascade.audit(at: 0) { () async -> String in
            for await _ in released { break }
            ending.yield(Task.isCancelled)
            return "late"
        }
        #expect(answer == nil && cascade.report.local == 1)
        release.yield()
        var iterator = endings.makeAsyncIterator()
        let wasCancelled = await iterator.next()
        #expect(wasCancelled == false)
    }

    @Test("saved tokens follow the sure requests once the API has answered one, also in a history of an earlier release")
    func savedTokens() throws {
        let stored = #"{"windows": [], "size": 50, "paidAnswers": 2, "paidTokens": 600, "monitors": {}}"#
        var history = try JSONDecoder().decode(CascadeHistory.self, from: Data(stored.utf8))
        #expect(history.savedTokens(by: 10) == 3_000)
        history.addPaidAnswer(tokens: 900, isSure: false)
        #expect(history.savedTokens(by: 10) == 5_000)
        for (tokens, isSure) in [(80, true), (900, false), (120, true)] { history.addPaidAnswer(tokens: tokens, isSure: isSure) }
        let reopened = try JSONDecoder().decode(CascadeHistory.self, from: try JSONEncoder().encode(history))
        #expect(reopened.savedTokens(by: 10) == 1_000)
    }

    @Test("streamed calls are joined from their pieces, and kept apart even if they share an index")
    func calls() throws {
        var answer = try answer()
        let pieces = [#""name": "find", "arguments": "{\"id\":""#, #""arguments": " 7}""#, #""name": "list", "arguments": """#]
        for piece in pieces {
            _ = answer.take(event: #"data: {"choices": [{"delta": {"tool_calls": [{"index": 0, "function": {\#(piece)}}]}}]}"#)
        }
        #expect(answer.responses[0].isCut)
        _ = answer.take(event: #"data: {"choices": [{"delta": {}, "finish_reason": "tool_calls"}]}"#)
        #expect(ToolCall.split(answer.responses[0].text).calls.map { $0.name + $0.arguments } == [#"find{"id": 7}"#, "list{}"])
        #expect(!answer.responses[0].isCut)
    }

    @Test(
        "an answer that was cut off or refused is not recorded as whole",
        arguments: [#""content": "a"}, "finish_reason": "MAX_TOKENS""#, #""refusal": "No."}, "finish_reason": "stop""#])
    func unfinished(rest: String) throws {
        var answer = try answer(to: #"{"n": 2}"#)
        _ = answer.take(whole: try #require(JSONObjectText(#"{"choices": [{"index": 1, "message": {\#(rest)}]}"#)))
        #expect(answer.responses.map(\.isCut) == [true, true])
    }

    @Test("a response gets an id of its own, from which the API's is read back")
    func ids() throws {
        var answer = try answer(isResponse: true)
        let body = answer.take(whole: try #require(JSONObjectText(#"{"id": "resp_17", "output": []}"#)))
        let id = try #require(answer.id)
        #expect(id != "resp_17" && body.value(of: "id") == .string(id) && ForwardedAnswer.upstreamID(in: id) == "resp_17")
        #expect(ForwardedAnswer.upstreamID(in: "resp_" + String(repeating: "a", count: 32)) == nil)
    }
}
