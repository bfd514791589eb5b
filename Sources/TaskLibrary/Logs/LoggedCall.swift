import Autodidact
import Texts

/// A request in a log with the whole answer that a model gave.
struct LoggedCall {
    /// The reason why a logged call cannot be learned.
    enum Flaw: String, Error, CaseIterable {
        case failed = "failed"
        case cut = "cut off at the token limit"
        case withheld = "refused or filtered"
        case redacted = "without their content"
        case unreadable = "with images, missing turns or an unknown form"
    }

    var conversation: AskedConversation
    /// The answer without reasoning, with its tool calls in the tagged form.
    let reply: String

    init(_ record: LogRecord) throws(Flaw) {
        if record.isFailure { throw .failed }
        guard let response = record.response else { throw .redacted }
        let messages = try Self.messages(inResponse: response)
        conversation = try Self.conversation(in: record.request ?? .null)
        let said: String?
        do { said = try RowConversation.reply(in: messages, field: "response") } catch { throw .unreadable }
        guard let said, !said.hasPrefix(Self.redaction) else { throw .redacted }
        // Open models write their reasoning into the content.
        guard let words = JudgedResponse.said(in: said) else { throw .cut }
        reply = words
    }

    /// The text with which LiteLLM replaces the content of messages.
    private static let redaction = "redacted-by-litellm"

    /// The conversation in the body of a request.
    static func conversation(in request: JSONNode) throws(Flaw) -> AskedConversation {
        // The earlier turns are at the provider.
        if request.stated("previous_response_id") ?? request.stated("conversation") != nil { throw .unreadable }
        guard let written = request.stated("messages") ?? request.stated("input"), written != .object([:]) else { throw .redacted }
        var messages = written.elements?.flatMap(chatMessages) ?? [.object(["role": .string("user"), "content": written])]
        if let system = request.stated("instructions") ?? request.stated("system") {
            messages.insert(.object(["role": .string("system"), "content": system]), at: 0)
        }
        let beside: [String: JSONNode] = request.stated("tools").map { ["tools": $0] } ?? [:]
        let read: RowConversation
        do { read = try RowConversation(.array(messages), field: "request", in: beside, mayEndInReply: false) } catch { throw .unreadable }
        if read.question.hasPrefix(redaction) { throw .redacted }
        return read.asked
    }

    /// The assistant's messages in the body of a response, or in as much of it as the log has.
    private static func messages(inResponse written: JSONNode) throws(Flaw) -> [JSONNode] {
        var body = written.spelled
        if body.hasErrorStatus { throw .failed }
        if let inner = body[["body"]]?.spelled, body[["status_code"]] ?? inner[["choices"]] ?? inner[["output"]] != nil { body = inner }
        if body[["error", "message"]] != nil { throw .failed }
        if body == .object([:]) && written == body { throw .redacted }
        if let choices = body[["choices"]]?.elements {
            guard let choice = choices.first, let message = choice[["message"]] else { throw .failed }
            try check(ending: choice[["finish_reason"]], of: message)
            return [message]
        }
        if let items = body[["output"]]?.elements, body[["object"]] == .string("response") {
            try check(ending: body[["incomplete_details", "reason"]] ?? body[["status"]], of: body)
            return items.flatMap(chatMessages)
        }
        let items = body.elements ?? [body]
        guard let first = items.first, first[["role"]] != nil || itemTypes.contains(first[["type"]]?.anything ?? "") else {
            let isOtherBody = body[["model"]] != nil && (body[["usage"]] ?? body[["results"]]) != nil || body[["candidates"]] != nil
            if isOtherBody || written.anything.hasPrefix("data: {") { throw .unreadable }
            // The log has only the answer, which may itself be JSON.
            return [.object(["role": .string("assistant"), "content": .string(written.anything)])]
        }
        try check(ending: first[["finish_reason"]] ?? first[["stop_reason"]], of: first)
        // OpenTelemetry has a message for each choice.
        return (first[["parts"]] == nil ? items : [first]).flatMap(chatMessages)
    }

    private static func check(ending: JSONNode?, of message: JSONNode) throws(Flaw) {
        let word = ending?.anything.lowercased()
        if word == "incomplete" || FinishReason(word) == .length { throw .cut }
        if ["error", "failed", "cancelled"].contains(word) { throw .failed }
        if FinishReason(word) == .withheld || message.stated("refusal") != nil { throw .withheld }
    }

    /// The items of the route `responses` that are no messages.
    private static let itemTypes = ["function_call", "function_call_output", "reasoning"]

    /// A message with OpenTelemetry's `parts`, or an item of `responses`, as messages of a chat; any other as it is.
    private static func chatMessages(_ item: JSONNode) -> [JSONNode] {
        func call(_ part: JSONNode) -> JSONNode {
            let arguments = JSONNode.string(part.stated("arguments")?.anything ?? "{}")
            return .object(["type": .string("function"), "function": .object(["name": part[["name"]] ?? .null, "arguments": arguments])])
        }
        func result(_ value: JSONNode?) -> JSONNode { .object(["role": .string("tool"), "content": .string(value?.anything ?? "")]) }
        switch item[["type"]]?.anything {
        case "reasoning": return []
        case "function_call": return [.object(["role": .string("assistant"), "content": .string(""), "tool_calls": .array([call(item)])])]
        case "function_call_output": return [result(item[["output"]])]
        default: break
        }
        guard let written = item[["parts"]] else { return [item] }
        let parts = written.elements ?? [.object(["type": .string("text"), "content": written])]
        var content: [JSONNode] = []
        var calls: [JSONNode] = []
        var results: [JSONNode] = []
        for part in parts {
            switch part[["type"]]?.anything {
            case "text": content.append(.object(["type": .string("text"), "text": part[["content"]] ?? .null]))
            case "tool_call": calls.append(call(part))
            case "tool_call_response": results.append(result(part[["response"]] ?? part[["result"]]))
            case "reasoning": break
            // The reader of conversations refuses a part that is no text.
            default: content.append(part)
            }
        }
        if content.isEmpty && calls.isEmpty { return results }
        var message: [String: JSONNode] = ["role": item[["role"]] ?? .null, "content": content.isEmpty ? .string("") : .array(content)]
        if !calls.isEmpty { message["tool_calls"] = .array(calls) }
        return results + [.object(message)]
    }

    /// The call as a row of a chat file.
    var row: String {
        let split = ToolCall.split(reply)
        var answer = ConversationTurn(.assistant, split.words)
        answer.calls = split.calls
        var row = JSONObjectText()
        row.setElements(of: "messages", to: ChatMessage.all(of: conversation.turns + [answer]).map { JSONNode.object($0.members).text })
        row["tools"] = conversation.tools
        return row.text
    }
}
