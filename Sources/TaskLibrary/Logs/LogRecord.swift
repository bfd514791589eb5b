import Foundation
import Texts

/// A call of a model as a log has it, whatever the log's format; a batch file has only one half of it.
struct LogRecord {
    /// The body of the request, as chat completions or responses take it.
    var request: JSONNode?
    /// The body of the response, or only its message or text.
    var response: JSONNode?
    /// Whether the log marks the call as failed.
    var isFailure = false
    /// Seconds since 1970, or any other number that grows with time; nil if the log has none.
    var time: Double?
    /// The `custom_id` that joins the halves in OpenAI's batch files.
    var batchID: String?

    /// The calls in a row of a file; none if it is a row of no known log, or is about something else.
    static func all(in members: [String: JSONNode]) -> [LogRecord] {
        let row = JSONNode.object(members)
        if let record = batch(row) ?? liteLLM(row) ?? langfuse(row) ?? pair(row) { return [record] }
        return spans(in: row)
    }

    private static func batch(_ row: JSONNode) -> LogRecord? {
        guard let id = row[["custom_id"]]?.anything else { return nil }
        if let body = row[["body"]], isRequest(body) { return LogRecord(request: body, batchID: id) }
        guard row[["request"]] == nil, row[["response", "status_code"]] ?? row[["error", "message"]] != nil else { return nil }
        return LogRecord(response: row.stated("response") ?? .null, isFailure: row.stated("error") != nil, batchID: id)
    }

    /// A `StandardLoggingPayload`, or a row of the spend logs.
    private static func liteLLM(_ row: JSONNode) -> LogRecord? {
        let isChat = row[["call_type"]].map { ["completion", "responses", "anthropic_messages"].contains(where: $0.anything.hasSuffix) }
        guard let messages = row[["messages"]]?.spelled, isChat == true || row[["response"]]?.spelled[["choices"]] != nil else {
            return nil
        }
        var request: [String: JSONNode] = ["messages": messages]
        request["tools"] = row.stated("tools") ?? row[["model_parameters"]]?.spelled[["tools"]]
        let whole = row[["proxy_server_request"]].flatMap { isRequest($0.spelled) ? $0.spelled : nil }
        return LogRecord(
            request: messages.isList ? .object(request) : whole ?? .object(request), response: row.stated("response"),
            isFailure: row[["status"]] == .string("failure"), time: time(in: row))
    }

    /// An observation of the type `GENERATION`.
    private static func langfuse(_ row: JSONNode) -> LogRecord? {
        guard row[["type"]]?.anything.uppercased() == "GENERATION", row[["traceId"]] ?? row[["trace_id"]] != nil else { return nil }
        let input = row[["input"]]?.spelled ?? .null
        return LogRecord(
            request: isRequest(input) ? input : .object(["messages": input]), response: row.stated("output"),
            isFailure: row[["level"]] == .string("ERROR"), time: time(in: row))
    }

    private static func pair(_ row: JSONNode) -> LogRecord? {
        for (asked, answered) in [("request", "response"), ("request_body", "response_body"), ("reqPayload", "respPayload")] {
            guard let written = row[[asked]]?.spelled, case let request = written[["body"]]?.spelled ?? written, isRequest(request) else {
                continue
            }
            return LogRecord(
                request: request, response: row.stated(answered), isFailure: row.stated("error") != nil || row.hasErrorStatus,
                time: time(in: row))
        }
        return nil
    }

    private static func isRequest(_ body: JSONNode) -> Bool {
        body[["messages"]]?.isList == true || body[["input"]] != nil && body[["model"]] != nil
    }

    // MARK: OpenTelemetry

    private static let containers = ["resourceSpans", "scopeSpans", "spans", "resourceLogs", "scopeLogs", "logRecords"]

    /// The calls in a span or an event, or in a batch of them in the JSON encoding of OTLP.
    private static func spans(in node: JSONNode) -> [LogRecord] {
        if let inner = containers.lazy.compactMap({ node[[$0]]?.elements }).first { return inner.flatMap(spans) }
        let attributes = node[["attributes"]].map { $0.isList ? decoded(pairs: $0) : $0.spelled } ?? node
        func attribute(_ name: String) -> JSONNode? {
            (attributes.stated("gen_ai." + name) ?? node.stated("attributes.gen_ai." + name))?.spelled
        }
        // An agent's span repeats the messages of its calls.
        guard let input = attribute("input.messages"), attribute("operation.name") != .string("invoke_agent") else { return [] }
        let system: [JSONNode] = attribute("system_instructions").map { [.object(["role": .string("system"), "parts": $0])] } ?? []
        var request: [String: JSONNode] = ["messages": .array(system + (input.elements ?? []))]
        request["tools"] = attribute("tool.definitions")
        let status = (node[["status", "code"]] ?? node[["status", "status_code"]])?.anything ?? ""
        let isFailure = status == "2" || status.hasSuffix("ERROR") || attributes.stated("error.type") != nil
        return [LogRecord(request: .object(request), response: attribute("output.messages"), isFailure: isFailure, time: time(in: node))]
    }

    /// The object that a list of OTLP's keys and values stands for.
    private static func decoded(pairs: JSONNode) -> JSONNode {
        var members: [String: JSONNode] = [:]
        for pair in pairs.elements ?? [] {
            if let key = pair[["key"]]?.anything { members[key] = pair[["value"]].map(decoded(value:)) }
        }
        return .object(members)
    }

    private static func decoded(value: JSONNode) -> JSONNode {
        if let pairs = value[["kvlistValue"]] { return decoded(pairs: pairs[["values"]] ?? .null) }
        if let list = value[["arrayValue"]] { return .array((list[["values"]]?.elements ?? []).map(decoded(value:))) }
        if let whole = value[["intValue"]] { return .number(whole.anything) }
        return value[["stringValue"]] ?? value[["doubleValue"]] ?? value[["boolValue"]] ?? .null
    }

    // MARK: Time

    private static let timeNames = [
        "startTime", "start_time", "startTimeUnixNano", "timeUnixNano", "timestamp", "time", "requestedAt", "created_at", "created",
    ]

    private static func time(in row: JSONNode) -> Double? {
        let written =
            timeNames.lazy.compactMap { row.stated($0) }.first ?? row[["response", "created"]] ?? row[["response", "created_at"]]
        guard let text = written?.anything else { return nil }
        if let number = Double(text) { return number }
        guard let match = text.prefixMatch(of: /(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:?\d\d)?/),
            let date = try? Date("\(match.1)T\(match.2)\(match.4 ?? "Z")", strategy: .iso8601)
        else { return nil }
        return date.timeIntervalSince1970 + (match.3.flatMap { Double($0) } ?? 0)
    }
}

extension JSONNode {
    /// A member, unless it is null or an empty cell.
    func stated(_ name: String) -> JSONNode? { self[[name]].flatMap { $0 == .null || $0 == .string("") ? nil : $0 } }

    /// Whether a member holds an HTTP status of 400 or more.
    var hasErrorStatus: Bool { ["status_code", "statusCode", "status"].contains { self[[$0]].flatMap { Int($0.anything) } ?? 0 >= 400 } }
}
