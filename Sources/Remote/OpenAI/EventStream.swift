import Foundation
import Synchronization
import Texts

/// A reader of server-sent events, which arrive in pieces that may end anywhere.
final class EventStream: Sendable {
    /// How far a choice of a chat has come.
    private struct Choice {
        var reason: JSONNode?
        /// The arguments of its tool calls so far, by index; calls that share one are joined.
        var arguments: [String: String] = [:]

        /// Whether the arguments of a call stop within a string, a list or an object.
        var hasOpenCall: Bool {
            arguments.values.contains { text in
                var (depth, isInString, isEscaped) = (0, false, false)
                for scalar in text.unicodeScalars {
                    switch scalar {
                    case _ where isEscaped: isEscaped = false
                    case "\\": isEscaped = isInString
                    case "\"": isInString.toggle()
                    case "{", "[": depth += isInString ? 0 : 1
                    case "}", "]": depth -= isInString ? 0 : 1
                    default: break
                    }
                }
                return depth > 0 || isInString
            }
        }

        mutating func take(_ choice: JSONNode) {
            if let stated = choice[["finish_reason"]], stated != .null, stated != .string("") { reason = stated }
            if case .string(let text)? = choice[["delta", "function_call", "arguments"]] { arguments["", default: ""] += text }
            guard case .array(let calls)? = choice[["delta", "tool_calls"]] else { return }
            for call in calls {
                guard case .string(let text)? = call[["function", "arguments"]] else { continue }
                arguments[call[["index"]]?.text ?? "", default: ""] += text
            }
        }
    }

    private struct State {
        /// The bytes of the event that is not complete yet.
        var pending: [UInt8] = []
        var count = 0
        var usage: EndpointUsage?
        var error: ErrorBody?
        var choices: [String: Choice] = [:]
        var hasLastEvent = false
    }

    private let state = Mutex(State())
    private let isOfResponses: Bool
    private let expectsReasons: Bool
    private let receive: @Sendable (String) -> Void

    /// - Parameters:
    ///   - isOfResponses: Whether it is of the route `responses`, and not of a chat.
    ///   - expectsReasons: Whether the API is known to end a text with a finish reason; some never do.
    ///   - receive: Gets each event, without the blank line that ends it.
    init(isOfResponses: Bool = false, expectsReasons: Bool = false, receive: @escaping @Sendable (String) -> Void) {
        self.isOfResponses = isOfResponses
        self.expectsReasons = expectsReasons
        self.receive = receive
    }

    /// Whether the API has ended its answer: by a stream's last event, or by a finish reason for each choice.
    var isComplete: Bool { state.withLock { $0.hasLastEvent || !$0.choices.isEmpty && $0.choices.values.allSatisfy { $0.reason != nil } } }

    /// Whether the API has ended a text with the finish reason `stop`.
    var hasStoppedText: Bool { state.withLock { $0.choices.values.contains { $0.reason == .string("stop") && $0.arguments.isEmpty } } }

    /// The events that were passed on.
    var count: Int { state.withLock { $0.count } }
    var hasBegun: Bool { count > 0 }
    /// The latest token counts that an event has stated.
    var usage: EndpointUsage? { state.withLock { $0.usage } }

    /// The error that an event has reported; that event and all later ones are not passed on.
    var error: ErrorBody? { state.withLock { $0.error } }

    /// Takes the next bytes of the body.
    func add(_ piece: Data) {
        let newline = UInt8(ascii: "\n")
        let events = state.withLock { state in
            var events: [String] = []
            for byte in piece where byte != UInt8(ascii: "\r") {
                guard byte == newline, state.pending.last ?? newline == newline else {
                    state.pending.append(byte)
                    continue
                }
                if state.pending.isEmpty { continue }
                let event = String(decoding: state.pending.dropLast(), as: UTF8.self)
                state.pending = []
                let data = event.split(separator: "\n").first { $0.hasPrefix("data:") }.map { String($0.dropFirst("data:".count)) }
                if let data, data.contains("_tokens\"") { state.usage = EndpointUsage.stated(in: Data(data.utf8)) ?? state.usage }
                state.error = state.error ?? data.flatMap(Self.error(in:))
                // A comment before the first data must not fix the status, since an error may follow.
                guard state.error == nil, data != nil || state.count > 0 else { continue }
                if let data, !noteEnding(in: data.withoutOuterSpace, &state) { continue }
                state.count += 1
                events.append(event)
            }
            return events
        }
        events.forEach(receive)
    }

    /// Ends the body, whose last event may lack its blank line.
    func finish() { add(Data("\n\n".utf8)) }

    /// Notes how far the answer has come, and returns whether the event is passed on.
    private func noteEnding(in data: String, _ state: inout State) -> Bool {
        if data == "[DONE]" {
            // Clients stop reading here, and would miss the error about an answer that was cut off.
            if !isOfResponses, !isCut(Array(state.choices.values)) { state.hasLastEvent = true }
            return state.hasLastEvent
        }
        let body = JSONObjectText(data)
        if isOfResponses {
            let endings: [JSONNode?] = ["completed", "incomplete", "failed"].map { .string("response." + $0) }
            if endings.contains(body?.value(of: "type")) { state.hasLastEvent = true }
        } else if case .array(let choices)? = body?.value(of: "choices") {
            for choice in choices { state.choices[choice[["index"]]?.text ?? "0", default: Choice()].take(choice) }
        }
        return true
    }

    /// Whether a chat was cut off before its `[DONE]`, which gateways add to broken streams too.
    private func isCut(_ choices: [Choice]) -> Bool {
        let open = choices.filter { $0.reason == nil }
        if !open.isEmpty, open.count < choices.count { return true }
        return open.contains { $0.hasOpenCall || expectsReasons && $0.arguments.values.allSatisfy(\.isEmpty) }
    }

    private static func error(in data: String) -> ErrorBody? {
        guard data.contains("\"error\""), let body = JSONObjectText(data), body["error"] != nil || body["type"] == "\"error\"" else {
            return nil
        }
        return (try? JSONDecoder().decode(ErrorBody.self, from: Data(data.utf8))) ?? ErrorBody(text: "the stream ended with an error")
    }
}
