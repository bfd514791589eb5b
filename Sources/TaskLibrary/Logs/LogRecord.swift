import Foundation
import Texts

/// A call of a model as a log has it, whatever the log's format; a batch file or an event has only a part of it.
struct LogRecord {
    /// The content of one of OpenTelemetry's events for single messages.
    enum Part {
        case message(JSONNode)
        case choice(JSONNode)
    }

    /// The body of the request, as chat completions or responses take it.
    var request: JSONNode?
    /// The body of the response, or only its message or text.
    var response: JSONNode?
    /// Whether the log marks the call as failed.
    var isFailure = false
    /// Seconds since 1970, or any other number that grows with time; nil if the log has none.
    var time: Double?
    /// The id that joins the parts of a call in different rows: the `custom_id` of OpenAI's batch files, or an event's span.
    var batchID: String?
    /// The id of OpenTelemetry's span.
    var spanID: String?
    var part: Part?
    /// Whether the request would have its response format, if the application had sent one.
    var statesFormat = true
    /// Whether the form of the log shows that a text was cut.
    var isShortened = false
    /// Whether the application itself has written the record, so that a mask in its text is one that the model read.
    var isVerbatim = false
    /// The request's token limit, if the log has it outside the request.
    var loggedLimit: JSONNode?

    /// The request's token limit; nil if it has none, or the log does not record it.
    var tokenLimit: Int? { (Self.limit(in: request) ?? loggedLimit).flatMap { Int($0.anything) } }

    var format: RequestedFormat { RequestedFormat(of: request ?? .null, isWhole: statesFormat) }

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
        return LogRecord(response: row.stated("response") ?? .null, isFailure: row.stated("error") != nil, batchID: id, isVerbatim: true)
    }

    /// A `StandardLoggingPayload`, or a row of the spend logs.
    private static func liteLLM(_ row: JSONNode) -> LogRecord? {
        let isChat = row[["call_type"]].map { ["completion", "responses", "anthropic_messages"].contains(where: $0.anything.hasSuffix) }
        guard let messages = row[["messages"]]?.spelled, isChat == true || row[["response"]]?.spelled[["choices"]] != nil else {
            return nil
        }
        var record = LogRecord(response: row.stated("response"), isFailure: row[["status"]] == .string("failure"), time: time(in: row))
        if let whole = row[["proxy_server_request"]]?.spelled, isRequest(whole) {
            record.request = whole
            return record
        }
        var request: [String: JSONNode] = [:]
        if case .object(let parameters)? = row[["model_parameters"]]?.spelled { request = parameters } else { record.statesFormat = false }
        request["messages"] = messages
        request["tools"] = row.stated("tools") ?? request["tools"]
        request["instructions"] = request["instructions"] ?? record.response?.spelled[["instructions"]]
        // LiteLLM may have put the instructions before the messages already.
        if let first = messages.elements?.first, first[["role"]] == .string("system") {
            for name in ["instructions", "system"] where request[name] == first[["content"]] { request[name] = nil }
        }
        record.request = .object(request)
        return record
    }

    /// An observation of the type `GENERATION`.
    private static func langfuse(_ row: JSONNode) -> LogRecord? {
        guard row[["type"]]?.anything.uppercased() == "GENERATION", row[["traceId"]] ?? row[["trace_id"]] != nil else { return nil }
        let input = row[["input"]]?.spelled ?? .null
        var request: [String: JSONNode] = ["messages": input]
        if case .object(let members) = input, isRequest(input) || members["input"] != nil && members["tools"] != nil { request = members }
        request["response_format"] = request["response_format"] ?? row[["metadata"]]?.spelled[["response_format"]]
        var record = LogRecord(
            request: .object(request), response: row.stated("output"), isFailure: row[["level"]] == .string("ERROR"), time: time(in: row))
        record.statesFormat = false
        record.loggedLimit = limit(in: (row.stated("modelParameters") ?? row.stated("model_parameters"))?.spelled)
        return record
    }

    private static func pair(_ row: JSONNode) -> LogRecord? {
        for (asked, answered) in [("request", "response"), ("request_body", "response_body"), ("reqPayload", "respPayload")] {
            guard let written = row[[asked]]?.spelled, case let request = written[["body"]]?.spelled ?? written, isRequest(request) else {
                continue
            }
            // An empty text is an answer here, and not a sign that the log omits content.
            let response = row[[answered]].flatMap { $0 == .null ? nil : $0 }
            return LogRecord(
                request: request, response: response, isFailure: row.stated("error") != nil || row.hasErrorStatus,
                time: time(in: row), isVerbatim: true)
        }
        return nil
    }

    private static func limit(in parameters: JSONNode?) -> JSONNode? {
        ["max_completion_tokens", "max_output_tokens", "max_tokens"].lazy.compactMap { parameters?.stated($0) }.first
    }

    private static func isRequest(_ body: JSONNode) -> Bool {
        body[["messages"]]?.isList == true || body[["input"]] != nil && body[["model"]] != nil
    }

    // MARK: Time

    private static let timeNames = [
        "startTime", "start_time", "startTimeUnixNano", "timeUnixNano", "timestamp", "time", "requestedAt", "created_at", "created",
        "observedTimeUnixNano",
    ]

    static func time(in row: JSONNode) -> Double? {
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
