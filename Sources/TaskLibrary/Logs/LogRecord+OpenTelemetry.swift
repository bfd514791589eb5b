import Autodidact
import Texts

// The spans and events of OpenTelemetry's conventions for generative AI.
extension LogRecord {
    private static let containers = ["resourceSpans", "scopeSpans", "spans", "resourceLogs", "scopeLogs", "logRecords"]
    private static let chatOperations = ["chat", "generate_content"]

    /// The calls in a span or an event, or in a batch of them in the JSON encoding of OTLP.
    static func spans(in node: JSONNode) -> [LogRecord] {
        if let inner = containers.lazy.compactMap({ node[[$0]]?.elements }).first { return inner.flatMap(spans) }
        let attributes = node[["attributes"]].map { $0.isList ? decoded(pairs: $0) : $0.spelled } ?? node
        func attribute(_ name: String) -> JSONNode? {
            (attributes.stated("gen_ai." + name) ?? node.stated("attributes.gen_ai." + name))?.spelled
        }
        let span = (node.stated("spanId") ?? node.stated("span_id") ?? node[["context", "span_id"]])?.anything
        let name = (node.stated("eventName") ?? node.stated("event_name") ?? attributes.stated("event.name"))?.anything
        if let span, let name, let part = Part(event: name, body: node[["body"]].map { decoded(value: $0) ?? $0.spelled } ?? .null) {
            return [LogRecord(time: time(in: node), batchID: span, spanID: span, part: part)]
        }
        // Older spans of OpenLLMetry name the operation in their own way; if they have numbered messages, content is not what they lack.
        let requestType = attributes.stated("llm.request.type") ?? node.stated("attributes.llm.request.type")
        let operation = (attribute("operation.name") ?? (attribute("prompt.0.content") == nil ? requestType : nil))?.anything
        let status = (node[["status", "code"]] ?? node[["status", "status_code"]])?.anything ?? ""
        let isFailure = status == "2" || status.hasSuffix("ERROR") || attributes.stated("error.type") != nil
        var record = LogRecord(response: attribute("output.messages"), isFailure: isFailure, time: time(in: node), spanID: span)
        record.statesFormat = false
        record.loggedLimit = attribute("request.max_tokens")
        guard let input = attribute("input.messages") else { return chatOperations.contains(operation ?? "") ? [record] : [] }
        // An agent's span repeats the messages of its calls.
        if operation == "invoke_agent" { return [] }
        let instructions = attribute("system_instructions")
        let system: [JSONNode] = instructions.map { [.object(["role": .string("system"), "parts": $0])] } ?? []
        var request: [String: JSONNode] = ["messages": .array(system + (input.elements ?? []))]
        request["tools"] = attribute("tool.definitions")
        request["response_format"] = attribute("request.structured_output_schema")
        record.request = .object(request)
        // The limit on an attribute's length leaves the beginning of a list.
        record.isShortened = [input, instructions, record.response, request["tools"]].contains { value in
            if case .string(let text)? = value { text.hasPrefix("[{") } else { false }
        }
        return [record]
    }

    /// The records with one for each span: the events of a call are joined, and a span without content yields to them.
    static func joiningEvents(_ records: [(line: Int, record: LogRecord)]) -> [(line: Int, record: LogRecord)] {
        // Events outside any span have an id of zeros.
        func span(of record: LogRecord) -> String? { record.spanID.flatMap { $0.allSatisfy("0x".contains) ? nil : $0 } }
        let spans = Dictionary(grouping: records.map(\.record).filter { span(of: $0) != nil }, by: span)
        var seen: Set<String> = []
        return records.compactMap { line, record in
            guard let id = span(of: record), let all = spans[id] else { return (line, record.part == nil ? record : LogRecord()) }
            if record.request != nil { return (line, record) }
            guard seen.insert(id).inserted, !all.contains(where: { $0.request != nil }) else { return nil }
            var messages: [JSONNode] = []
            var choices: [JSONNode] = []
            for part in all.compactMap(\.part) {
                switch part {
                case .message(let message): messages.append(message)
                case .choice(let choice): choices.append(choice)
                }
            }
            var whole = LogRecord(isFailure: all.contains(where: \.isFailure), time: record.time)
            whole.statesFormat = false
            whole.loggedLimit = all.lazy.compactMap(\.loggedLimit).first
            guard messages.contains(where: { $0[["content"]] != nil }) else { return (line, whole) }
            whole.request = .object(["messages": .array(messages)])
            whole.response = .object(["choices": .array(choices)])
            return (line, whole)
        }
    }

    /// The object that a list of OTLP's keys and values stands for.
    private static func decoded(pairs: JSONNode) -> JSONNode {
        var members: [String: JSONNode] = [:]
        for pair in pairs.elements ?? [] {
            if let key = pair[["key"]]?.anything { members[key] = pair[["value"]].flatMap(decoded(value:)) }
        }
        return .object(members)
    }

    /// Nil unless the value has OTLP's encoding.
    private static func decoded(value: JSONNode) -> JSONNode? {
        if let pairs = value[["kvlistValue"]] { return decoded(pairs: pairs[["values"]] ?? .null) }
        if let list = value[["arrayValue"]] { return .array((list[["values"]]?.elements ?? []).map { decoded(value: $0) ?? .null }) }
        if let whole = value[["intValue"]] { return .number(whole.anything) }
        return value[["stringValue"]] ?? value[["doubleValue"]] ?? value[["boolValue"]] ?? (value == .object([:]) ? .null : nil)
    }
}

extension LogRecord.Part {
    /// Nil unless the event is `gen_ai.choice`, or a message such as `gen_ai.user.message`.
    fileprivate init?(event name: String, body: JSONNode) {
        func message(_ body: JSONNode?, role: String) -> JSONNode {
            guard case .object(let members)? = body else { return .object(["role": .string(role)]) }
            return .object(members.merging(["role": .string(role)]) { own, _ in own })
        }
        if name == "gen_ai.choice" {
            let ending = body[["finish_reason"]] ?? .null
            self = .choice(.object(["message": message(body[["message"]], role: "assistant"), "finish_reason": ending]))
        } else if let role = ["system", "user", "assistant", "tool"].first(where: { name == "gen_ai.\($0).message" }) {
            self = .message(message(body, role: role))
        } else {
            return nil
        }
    }
}
