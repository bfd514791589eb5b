import Autodidact
import Texts

/// The answer of an upstream API as it passes the server, which adds its own members and reads the text for the journal.
struct ForwardedAnswer: Sendable {
    private struct Call {
        let index: Int?
        let name: String
        var arguments: String
    }

    private struct Choice {
        var text = ""
        var calls: [Call] = []
        var isRefused = false
        var isWhole = false
    }

    /// Whether it is of the route `responses`.
    let isResponse: Bool
    /// The id that the client gets, since those of some APIs repeat; nil until a response of `responses` has stated its own.
    private(set) var id: String?
    /// Whether the last event of a stream has come.
    private(set) var isComplete = false
    /// Whether a text that ends at the token limit counts as whole, as the labels of some classifiers do.
    var mayEndAtLimit = false
    private let uniquePart: String
    private let samples: Int
    private let created: Int
    private let members: [String: JSONNode]
    private let includesUsage: Bool
    private var choices: [Int: Choice] = [:]

    /// - Parameters:
    ///   - uniquePart: The random part of the id.
    ///   - members: Members that replace those of the API.
    init(to request: JSONObjectText, isResponse: Bool, uniquePart: String, created: Int, members: [String: JSONNode]) {
        self.isResponse = isResponse
        self.uniquePart = uniquePart
        id = isResponse ? nil : "chatcmpl-" + uniquePart
        samples = min(max(1, request.value(of: "n")?.integer ?? 1), CompletionRequest.mostSamples)
        self.created = created
        self.members = members
        includesUsage = request.value(of: "stream_options")?[["include_usage"]] == .bool(true)
    }

    /// The text of each choice so far, with its tool calls in the tagged form.
    var responses: [(text: String, isCut: Bool)] {
        (0..<samples).map { choices[$0, default: Choice()] }.map { choice in
            let calls = choice.calls.map { call in
                ToolCall(id: "", name: call.name, arguments: call.arguments.isEmpty ? "{}" : call.arguments)
            }
            return (ToolCall.text(choice.text, calling: calls), !choice.isWhole || choice.isRefused)
        }
    }

    /// The API's own id of a response that the server has passed on; nil for a response that the server has written itself.
    static func upstreamID(in id: String) -> String? {
        guard let match = id.wholeMatch(of: /resp_[0-9a-f]{32}(?:_(.+))?/) else { return id }
        return match.1.map(String.init)
    }

    /// Reads a whole answer or a chunk of a chat completion, and returns it as the client gets it.
    mutating func take(whole body: JSONObjectText) -> JSONObjectText {
        var body = body
        for (name, value) in members.sorted(by: { $0.key < $1.key }) { body[name] = value.text }
        if isResponse {
            read(response: body)
            body["id"] = id.map { JSONNode.string($0).text }
            return body
        }
        guard case .array(let written)? = body.value(of: "choices") else { return body }
        for (place, choice) in written.enumerated() { read(choice, at: choice[["index"]]?.integer ?? place) }
        body["id"] = id.map { JSONNode.string($0).text }
        // Clients' libraries require these, and not every API sends them.
        body["created"] = body["created"] ?? "\(created)"
        body["object"] = body["object"] ?? (written.first?[["message"]] == nil ? #""chat.completion.chunk""# : #""chat.completion""#)
        if var usage = body["usage"].flatMap({ JSONObjectText($0) }), usage["total_tokens"] == nil {
            let counts = ["prompt_tokens", "completion_tokens"].map { usage[$0].flatMap { Int32($0) } ?? 0 }
            usage["total_tokens"] = "\(Int(counts[0]) + Int(counts[1]))"
            body["usage"] = usage.text
        }
        return body
    }

    /// Reads an event of a stream, and returns it as the client gets it; nil if the client has not asked for it.
    mutating func take(event: String) -> String? {
        var lines = event.split(separator: "\n").map(String.init)
        guard let place = lines.firstIndex(where: { $0.hasPrefix("data:") }) else { return event }
        let data = String(lines[place].dropFirst("data:".count)).withoutOuterSpace
        if data == "[DONE]" { isComplete = true }
        guard var body = JSONObjectText(data) else { return event }
        if isResponse {
            let type = body.value(of: "type")?.string ?? ""
            if type == "response.output_text.delta" { choices[0, default: Choice()].text += body.value(of: "delta")?.string ?? "" }
            guard let response = body["response"].flatMap({ JSONObjectText($0) }) else { return event }
            body["response"] = take(whole: response).text
            isComplete = ["response.completed", "response.incomplete", "response.failed"].contains(type)
        } else {
            guard let choices = body.elements(of: "choices") else { return event }
            if choices.isEmpty, body["usage"] != nil, !includesUsage { return nil }
            body = take(whole: body)
        }
        lines[place] = "data: " + body.text
        return lines.joined(separator: "\n")
    }

    /// The events of a whole answer, for an API that does not stream.
    func events(replaying body: JSONObjectText) -> [String] {
        let compact = (try? JSONNode.read(body.text, keepsNumbers: true)) ?? .null
        guard !isResponse, case .object(var chunk) = compact, case .array(let written)? = chunk["choices"] else {
            let event: [String: JSONNode] = ["type": .string("response.completed"), "sequence_number": .number("0"), "response": compact]
            return ["event: response.completed\ndata: " + JSONNode.object(event).text]
        }
        chunk["object"] = .string("chat.completion.chunk")
        chunk["choices"] = .array(written.map(Self.delta))
        return ["data: " + JSONNode.object(chunk).text, "data: [DONE]"]
    }

    /// The event that ends a stream which has broken off.
    func event(reporting error: APIError) -> String {
        guard isResponse else { return "data: " + error.json.text }
        var members = error.eventMembers
        members["type"] = .string("error")
        return "event: error\ndata: " + JSONNode.object(members).text
    }

    private static func delta(of choice: JSONNode) -> JSONNode {
        guard case .object(var members) = choice, case .object(var message)? = members.removeValue(forKey: "message") else { return choice }
        if case .array(let calls)? = message["tool_calls"] {
            message["tool_calls"] = .array(
                calls.enumerated().map { index, call in
                    guard case .object(let members) = call else { return call }
                    return .object(members.merging(["index": .number("\(index)")]) { $1 })
                })
        }
        members["delta"] = .object(message)
        return .object(members)
    }

    private mutating func read(_ choice: JSONNode, at index: Int) {
        var read = choices[index, default: Choice()]
        let message = choice[["message"]] ?? choice[["delta"]] ?? .null
        read.text += Self.text(in: message[["content"]])
        if message[["refusal"]]?.string?.isEmpty == false { read.isRefused = true }
        if case .array(let calls)? = message[["tool_calls"]] {
            for call in calls {
                let name = call[["function", "name"]]?.string ?? ""
                let arguments = call[["function", "arguments"]]?.string ?? ""
                let place = call[["index"]]?.integer
                // A name begins a call: some APIs give all calls the same index, or none.
                if name.isEmpty, let open = read.calls.lastIndex(where: { $0.index == place }) {
                    read.calls[open].arguments += arguments
                } else {
                    read.calls.append(Call(index: place, name: name, arguments: arguments))
                }
            }
        }
        if let reason = choice[["finish_reason"]]?.string, !reason.isEmpty {
            read.isWhole = FinishReason(reason) == .ended || mayEndAtLimit && FinishReason(reason) == .length
        } else if choice[["message"]] != nil {
            read.isWhole = true
        }
        choices[index] = read
    }

    private mutating func read(response: JSONObjectText) {
        id = id ?? response.value(of: "id")?.string.map { "resp_\(uniquePart)_\($0)" }
        guard case .array(let items)? = response.value(of: "output"), !items.isEmpty else { return }
        let isAtLimit = FinishReason(response.value(of: "incomplete_details")?[["reason"]]?.string) == .length
        var read = Choice(isWhole: response.value(of: "status") == .string("completed") || mayEndAtLimit && isAtLimit)
        for item in items {
            if item[["type"]] == .string("message") { read.text += Self.text(in: item[["content"]]) }
            guard item[["type"]] == .string("function_call") else { continue }
            read.calls.append(Call(index: nil, name: item[["name"]]?.string ?? "", arguments: item[["arguments"]]?.string ?? ""))
        }
        read.isRefused = read.text.isEmpty && read.calls.isEmpty
        choices[0] = read
    }

    /// A text, or the text parts of a list.
    private static func text(in content: JSONNode?) -> String {
        guard case .array(let parts)? = content else { return content?.string ?? "" }
        return parts.filter { ["text", "output_text"].contains($0[["type"]]?.string) }.compactMap { $0[["text"]]?.string }.joined()
    }
}

extension JSONNode {
    fileprivate var string: String? { if case .string(let text) = self { text } else { nil } }
    fileprivate var integer: Int? { if case .number(let digits) = self { Int(digits) } else { nil } }
}
