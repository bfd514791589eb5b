import Autodidact
import Foundation
import Synchronization
import Testing
import Texts

@testable import Remote

@Suite("Failures that come with the status of a success")
struct GatewayTests {
    private struct Fixed: Transport {
        let body: String

        func exchange(_ path: String, body sent: Data?, head: RequestHeaders, within limit: Duration) -> Reply {
            Reply(status: 200, body: Data(body.utf8))
        }

        func close() {}
    }

    private final class Log: Sendable {
        let lines = Mutex<[String]>([])
    }

    @Test(
        "an error in the body costs what its own status would, and is no answer without usage",
        arguments: [
            (#"{"error": {"message": "Provider returned error", "code": 429}}"#, 0),
            (#"{"error": {"message": "Provider returned error", "code": 502}}"#, 1),
            (#"{"choices": [{"error": {"message": "Provider returned error", "code": 429}}]}"#, 0),
            (#"{"object": "error", "message": "The engine is dead", "code": 500}"#, 1),
            (#"{"error": "The model is loading"}"#, 1), (#"{"error": {"message": "Slow down", "code": "429"}}"#, 0),
            (#"{"type": "error", "error": {"type": "overloaded_error", "message": "Overloaded"}}"#, 1),
            (#"{"choices": [], "error": {"message": "Check your plan", "code": "insufficient_quota"}}"#, 0),
            (#"{"error": {"message": "Slow down", "type": "requests", "code": "rate_limit_exceeded"}}"#, 0),
            (#"{"type": "error", "error": {"type": "rate_limit_error", "message": "Slow down"}}"#, 0),
            (#"{"error": {"message": "Slow down", "code": "too_many_requests"}}"#, 0),
            (#"{"error": {"message": "Slow down", "status": "RESOURCE_EXHAUSTED"}}"#, 0),
        ])
    func cost(body: String, calls: Int) async throws {
        let meter = SpendingMeter(limit: Spending(seconds: 100, calls: 10, tokens: 10_000)) { 0 }
        let log = Log()
        let transport = MeteredTransport(Fixed(body: body), meter: meter) { log.lines.withLock { $0.append("no usage") } }
        _ = try await transport.exchange("chat/completions", body: Data("{}".utf8), head: RequestHeaders(), within: .seconds(9))
        #expect(meter.spent == Spending(calls: calls) && log.lines.withLock { $0.isEmpty })
    }

    private static func read(_ events: [String], isOfResponses: Bool = false, expectsReasons: Bool = false) -> (
        isComplete: Bool, passed: Int
    ) {
        let stream = EventStream(isOfResponses: isOfResponses, expectsReasons: expectsReasons) { _ in }
        stream.add(Data(events.map { "data: " + $0 }.joined(separator: "\n\n").utf8))
        stream.finish()
        return (stream.isComplete, stream.count)
    }

    @Test("a chat's stream is whole only with its last event, or a finish reason for each choice")
    func chatStreams() {
        func chunk(_ index: Int, _ reason: String = "null") -> String {
            #"{"choices": [{"index": \#(index), "delta": {"content": "a"}, "finish_reason": \#(reason)}]}"#
        }
        let stop = #""stop""#
        let usage = #"{"choices": [], "usage": {"prompt_tokens": 5, "completion_tokens": 2}}"#
        let whole = [[chunk(0), "[DONE]"], [chunk(0), chunk(0, stop), usage], [chunk(0, stop), chunk(1, stop), chunk(0)]]
        let broken = [[chunk(0)], [chunk(0, #""""#)], [chunk(0), usage], [chunk(1), chunk(0, stop)], [chunk(0), #"{"choices": [{"fin"#]]
        #expect(whole.allSatisfy { Self.read($0).isComplete } && !broken.contains { Self.read($0).isComplete })
    }

    @Test("a chat's [DONE] is not passed on if a choice without a finish reason was cut off")
    func cutBeforeDone() {
        func call(_ arguments: String) -> String {
            let function = #"{"arguments": \#(JSONNode.string(arguments).text)}"#
            return #"{"choices": [{"index": 0, "delta": {"tool_calls": [{"index": 0, "function": \#(function)}]}}]}"#
        }
        for cut in [#"{"amount": 12"#, #"{"a": "}"#, #"{"a": "\"}"#, #"{"a": [{}]"#, "{}{"] {
            #expect(Self.read([call(cut), "[DONE]"]) == (false, 1), "\(cut)")
        }
        #expect(Self.read([call(#"{"a": "{\"#), call(#"\"}"#), "[DONE]"], expectsReasons: true) == (true, 3))
        #expect(Self.read([call("{"), #"{"choices": [{"index": 0, "finish_reason": "length"}]}"#, "[DONE]"]) == (true, 3))
        #expect(Self.read([call(""), "[DONE]"]) == (true, 2))
        #expect(Self.read([call(""), "[DONE]"], expectsReasons: true) == (false, 1))
        let text = #"{"choices": [{"index": 0, "delta": {"content": "You should"}}]}"#
        #expect(Self.read([text, "[DONE]"]) == (true, 2))
        #expect(Self.read([text, "[DONE]"], expectsReasons: true) == (false, 1))
        #expect(Self.read([text, #"{"choices": [{"index": 1, "finish_reason": "stop"}]}"#, "[DONE]"]) == (false, 2))
    }

    @Test("a response's stream is whole only with its last event, before which no [DONE] is passed on")
    func responseStreams() {
        let delta = #"{"type": "response.output_text.delta", "delta": "response.completed"}"#
        #expect(Self.read([delta, "[DONE]"], isOfResponses: true) == (false, 1))
        #expect(Self.read([delta, #"{"type": "response.output_item.done"}"#], isOfResponses: true) == (false, 2))
        #expect(Self.read([delta, #"{"type": "response.incomplete"}"#, "[DONE]"], isOfResponses: true) == (true, 3))
    }
}
