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
        case unreadable = "with missing turns or an unknown form"
        case shortened = "shortened by the logging library"
        case empty = "with an empty answer"

        /// The change to the application or its log that avoids the flaw; nil if there is none.
        var remedy: String? {
            switch self {
            case .cut: "raise the token limit of the requests, so that answers end by themselves"
            case .redacted:
                "log the content of messages too, without masks (for OpenTelemetry, set "
                    + "OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT, and export events as well as spans; for OpenLLMetry, set "
                    + "TRACELOOP_TRACE_CONTENT=true)"
            case .shortened:
                "log whole texts (LiteLLM's spend logs truncate them at MAX_STRING_LENGTH_PROMPT_IN_DB, and OpenTelemetry at "
                    + "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT)"
            case .empty: "have the model answer with a word such as 'none' instead"
            case .failed, .withheld, .unreadable: nil
            }
        }
    }

    var conversation: AskedConversation
    let format: RequestedFormat
    /// The answer without reasoning, with its tool calls in the tagged form.
    var reply: String
    /// As `LogRecord.tokenLimit`.
    let tokenLimit: Int?
    /// Whether the answer has ended at that limit, so that only a job of labels can learn it.
    let isCut: Bool

    /// Reads a call; one that was cut off passes only if its limit may be small.
    init(_ record: LogRecord) throws(Flaw) {
        do {
            self = try LoggedCall(record, isCut: false)
        } catch {
            guard error == .cut, record.tokenLimit ?? 0 <= LoggedLimit.mostTokens, let call = try? LoggedCall(record, isCut: true) else {
                throw error
            }
            self = call
        }
    }

    private init(_ record: LogRecord, isCut: Bool) throws(Flaw) {
        self.isCut = isCut
        tokenLimit = record.tokenLimit
        if record.isFailure { throw .failed }
        guard let response = record.response else { throw .redacted }
        if record.isShortened || LogMarks.isCutJSON(response) { throw .shortened }
        let messages = try Self.messages(inResponse: response, mayBeCut: isCut)
        conversation = try Self.conversation(in: record)
        format = record.format
        let said: String?
        do { said = try RowConversation.reply(in: messages, field: "response") } catch { throw .unreadable }
        guard let said else { throw .empty }
        try Self.checkMarks(in: said)
        if LogMarks.isMask(said) { throw .redacted }
        // Open models write their reasoning into the content.
        guard let words = JudgedResponse.said(in: said) else { throw .cut }
        reply = words
    }

    /// The conversation in a record's request.
    static func conversation(in record: LogRecord) throws(Flaw) -> AskedConversation {
        let request = record.request ?? .null
        // The earlier turns or the stored prompt are at the provider.
        if request.stated("previous_response_id") ?? request.stated("conversation") ?? request[["prompt", "id"]] != nil {
            throw .unreadable
        }
        guard let written = request.stated("messages") ?? request.stated("input"), written != .object([:]) else { throw .redacted }
        if record.isShortened || LogMarks.isCutJSON(written) { throw .shortened }
        let items = written.elements ?? [.object(["role": .string("user"), "content": written])]
        var messages = items.filter { LoggedMessages.definition(in: $0) == nil }.flatMap(LoggedMessages.chat)
        if let system = request.stated("instructions") ?? request.stated("system") {
            messages.insert(.object(["role": .string("system"), "content": system]), at: 0)
        }
        let appended = items.compactMap(LoggedMessages.definition)
        let tools = request.stated("tools") ?? request.stated("functions") ?? (appended.isEmpty ? nil : .array(appended))
        let beside: [String: JSONNode] = tools.map { ["tools": LoggedMessages.tools($0)] } ?? [:]
        let read: RowConversation
        do { read = try RowConversation(.array(messages), field: "request", in: beside, mayEndInReply: false) } catch { throw .unreadable }
        let formats = ["response_format", "text", "output_config"].compactMap { request[[$0]]?.text }
        try checkMarks(in: read.asked.transcript + formats.joined())
        if read.asked.turns.contains(where: { LogMarks.isMask($0.text) }) { throw .redacted }
        return read.asked
    }

    private static func checkMarks(in text: String) throws(Flaw) {
        if LogMarks.isShortened(text) { throw .shortened }
        if LogMarks.isRedacted(text) { throw .redacted }
    }

    /// The assistant's messages in the body of a response, or in as much of it as the log has.
    private static func messages(inResponse written: JSONNode, mayBeCut: Bool) throws(Flaw) -> [JSONNode] {
        var body = written.spelled
        if body.hasErrorStatus { throw .failed }
        if let inner = body[["body"]]?.spelled, body[["status_code"]] ?? inner[["choices"]] ?? inner[["output"]] != nil { body = inner }
        if body[["error", "message"]] != nil { throw .failed }
        if body == .object([:]) && written == body { throw .redacted }
        // An answer may be JSON with a list of texts named `choices`.
        if let choices = body[["choices"]]?.elements, choices.allSatisfy({ if case .object = $0 { true } else { false } }) {
            guard let choice = choices.first, let message = choice[["message"]] else { throw .failed }
            try check(ending: choice[["finish_reason"]], of: message, mayBeCut: mayBeCut)
            return LoggedMessages.chat(message)
        }
        if let items = body[["output"]]?.elements, body[["object"]] == .string("response") {
            for ending in [body[["incomplete_details", "reason"]], body[["status"]]] {
                try check(ending: ending, of: body, mayBeCut: mayBeCut)
            }
            // A stream that broke off, or a response in the background.
            if body[["status"]] == .string("in_progress") { throw .failed }
            return try messages(among: items, mayBeCut: mayBeCut)
        }
        let items = body.elements ?? [body]
        guard let first = items.first, isOfModel(first) else {
            let isOtherBody = body[["model"]] != nil && (body[["usage"]] ?? body[["results"]]) != nil || body[["candidates"]] != nil
            let isStream = ["data: {", "event: "].contains(where: written.anything.hasPrefix)
            if isOtherBody || isStream || body.elements?.first?[["choices"]] != nil { throw .unreadable }
            // The log has only the answer, which may itself be JSON.
            return [.object(["role": .string("assistant"), "content": .string(written.anything)])]
        }
        // Items of a response have a type, and make one answer; messages without one are several choices.
        return try messages(among: first[["type"]] == nil ? [first] : items, mayBeCut: mayBeCut)
    }

    private static func messages(among items: [JSONNode], mayBeCut: Bool) throws(Flaw) -> [JSONNode] {
        for item in items {
            let ending = item.stated("finish_reason") ?? item.stated("stop_reason") ?? item.stated("status")
            try check(ending: ending, of: item, mayBeCut: mayBeCut)
        }
        return items.flatMap(LoggedMessages.chat)
    }

    /// Whether a value is a model's message or item, and not an answer such as `{"role": "admin"}`.
    private static func isOfModel(_ item: JSONNode) -> Bool {
        guard let role = item[["role"]] else { return LoggedMessages.itemTypes.contains(item[["type"]]?.anything ?? "") }
        return RowConversation.speaker(of: role.anything) == .assistant
            || ["content", "parts", "tool_calls"].contains { item[[$0]] != nil }
    }

    private static func check(ending: JSONNode?, of message: JSONNode, mayBeCut: Bool) throws(Flaw) {
        let word = ending?.anything.lowercased()
        if ["pause_turn", "model_context_window_exceeded"].contains(word) { throw .cut }
        if !mayBeCut, word == "incomplete" || FinishReason(word) == .length { throw .cut }
        if ["error", "failed", "cancelled", "queued"].contains(word) { throw .failed }
        let hasRefusal = message[["content"]]?.elements?.contains { $0[["type"]] == .string("refusal") } == true
        let refusal = message.stated("refusal") ?? message[["additional_kwargs"]]?.stated("refusal")
        if FinishReason(word) == .withheld || refusal != nil || hasRefusal { throw .withheld }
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
