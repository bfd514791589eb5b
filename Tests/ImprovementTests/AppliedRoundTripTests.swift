import Autodidact
import Composition
import Foundation
import HTTPTypes
import Learning
import RunStore
import Serving
import TestSupport
import Testing
import Texts
import WebServer

@testable import Improvement
@testable import TaskLibrary

@Suite("The round trip of generated answers through apply, serve and the export")
struct AppliedRoundTripTests {
    private let scratch: Scratch
    private let store: RunStore

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
    }

    // MARK: - Predictors

    @Test("a predictor's answers mean what the cells mean", arguments: [JobKind.labels, .labelSets, .scores, .entities], 0..<4)
    func predicted(kind: JobKind, style: Int) async throws {
        var source = GeneratedRows(seed: style)
        source.hasCues = true
        try await trainPredictor(on: source.rows(of: kind, style: style, count: 120).map(\.line))
        let rows = source.rows(of: kind, style: style, count: 12)
        let expected: [String] = rows.map(\.response)
        for (way, responses) in try await predictions(for: rows.map(\.line)) {
            try #require(responses.count == expected.count, "\(way)")
            switch kind {
            case .scores:
                // The text does not give away the tenths; any constant score errs by more than 1 on average.
                let errors = try zip(responses, expected).map { response, score -> Double in
                    let (given, right) = (try #require(Double(response)), try #require(Double(score)))
                    return abs(given - right)
                }
                #expect(errors.reduce(0, +) / Double(errors.count) < 0.7, "\(way): \(responses)")
            case .labelSets:
                // Labels may come in any order, but in the file's notation.
                #expect(responses.map { $0.sorted() } == expected.map { $0.sorted() }, "\(way): \(responses)")
            default: #expect(responses == expected, "\(way)")
            }
        }
    }

    @Test("a predictor counts offsets in the user's text", arguments: [0, 1, 5, 6, 9, 10])
    func predictedOffsets(style: Int) async throws {
        var source = GeneratedRows(seed: style)
        try await trainPredictor(on: source.rowsWithOffsets(style: style, count: 120).map(\.line))
        let rows = source.rowsWithOffsets(style: style, count: 30)
        let expected: [String] = rows.map(\.response)
        for (way, responses) in try await predictions(for: rows.map(\.line)) { #expect(responses == expected, "\(way)") }
    }

    @Test("a file with one row of tokens gets one row of tags", arguments: ["tokens", "words"])
    func oneRow(column: String) async throws {
        var source = GeneratedRows(seed: 0)
        let rows = source.rows(of: .entities, style: 0, count: 80)
        try await trainPredictor(on: rows.map { $0.line.replacing("\"tokens\"", with: column.jsonLiteral) })
        let tokens = #"["Today", " ", "Mira Falk", "Lund", "to", "Oslo", "7"]"#
        let files: [[String]] = [
            [#"{"\#(column)": \#(tokens)}"#], [#"{"\#(column)": \#(tokens), "tags": \#(rows[0].response)}"#],
            [#"{"id": 1, "\#(column)": \#(tokens), "spans": [{"text": "Oslo"}]}"#], ["{", #""\#(column)": \#(tokens)"#, "}"],
            ["Today O", "🚢 O", "Zoë B-PER", "Lund I-PER", "to O", "Oslo B-LOC", "7 O"],
        ]
        for lines in files { #expect(try await applied("last", to: lines) == [rows[0].response], "\(lines)") }
    }

    /// Trains the linear model on words.
    private func trainPredictor(on lines: [String]) async throws {
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", lines), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        _ = try await request.run(in: store, environment: NoteLog().environment())
    }

    /// The responses of the trained predictor and of its export, by the way in which they were asked for.
    private func predictions(for lines: [String]) async throws -> [String: [String]] {
        let folder = scratch.path("exported")
        var export = ExportRequest(run: "last")
        export.model = folder
        _ = try await export.run(in: store)
        let winner = try #require(try store.winner(named: "last"))
        var responses: [String: [String]] = [:]
        for model in ["last", folder] {
            responses["apply \(model)"] = try await applied(model, to: lines)
            responses["serve \(model)"] = try await served(model, to: lines, of: winner.header)
        }
        return responses
    }

    // MARK: - Language models

    /// Programs need a sandbox, and preferences have no answers.
    @Test(
        "a language model that writes the targets gives what the cells mean",
        arguments: JobKind.allCases.filter { $0 != .programs && $0 != .preferences })
    func written(kind: JobKind) async throws {
        var source = GeneratedRows(seed: 1)
        try await expectWrittenAnswers(to: source.rows(of: kind, style: 1), kind: kind)
    }

    @Test("a language model gets the text to which its offsets refer", arguments: [5, 9, 10])
    func writtenOffsets(style: Int) async throws {
        var source = GeneratedRows(seed: style)
        try await expectWrittenAnswers(to: source.rowsWithOffsets(style: style), kind: .objects)
    }

    /// Improves a model behind an API that knows the target of each row, and expects the right answers to twelve rows.
    private func expectWrittenAnswers(to all: [GeneratedRows.Row], kind: JobKind) async throws {
        let database: String? = kind == .queries ? try scratch.database() : nil
        let job = try await scratch.job("rows.jsonl", all.map(\.line)) { $0.database = database }.job
        try #require(job.header.kind == kind)
        // Near copies are left out of a job.
        let rows: [GeneratedRows.Row] = job.rows.map(\.line).sorted().prefix(12).map { all[$0 - 1] }
        let lines: [String] = rows.map(\.line)
        let written: [String] = rows.map(\.response)
        let expected: [String] = kind == .calculations ? try lines.compactMap { try JSONNode.read($0)[["answer"]]?.text } : written
        try #require(expected.count == 12)
        _ = try await Self.endpoint(knowing: job).serving { port in
            let model = "openai+http://127.0.0.1:\(port)/v1#knowing"
            var request = ImprovementRequest(file: scratch.path("rows.jsonl"), seconds: 86_400, model: model)
            request.database = database
            _ = try await request.run(in: store)
            #expect(try await applied("last", to: lines) == expected)
            #expect(try await served("last", to: lines, of: job.header) == expected)

            var export = ExportRequest(run: "last")
            export.notes = scratch.path("notes.md")
            _ = try await export.run(in: store)
            #expect(try await applied(model, notes: export.notes, to: lines) == expected)

            // The notes of earlier releases do not state the form of their answers.
            guard kind == .calculations else { return }
            let earlier = try scratch.write("earlier.md", [scratch.text("notes.md").replacing("answers: calculations\n", with: "")])
            #expect(try await applied(model, notes: earlier, to: lines) == written)
        }
    }

    /// A chat endpoint that answers the prompt of each row with its target; if that has offsets, every character of the prompt counts.
    private static func endpoint(knowing job: Job) -> HTTPServer {
        let isExact = job.header.columns.keepsText == true
        let key: @Sendable (String) -> String = { isExact ? $0 : $0.tidied }
        let targets: [String: String] = job.rows.reduce(into: [:]) { $0[key($1.conversation?.turns.last?.text ?? $1.prompt)] = $1.response }
        return HTTPServer.patient { request in
            let body = String(decoding: try await request.body.collect(upTo: 1 << 20), as: UTF8.self)
            let fields: JSONNode = body.isEmpty ? .null : try JSONNode.read(body)
            let asked = fields[["messages"]]?.arrayValue.last?[["content"]]?.stringValue
            let message = Self.message(saying: targets[key(asked ?? "")] ?? "unknown")
            let count: Int = fields[["n"]].flatMap { Int($0.text) } ?? 1
            let choices = (0..<count).map { GeneratedRows.object(["index": "\($0)", "message": message, "finish_reason": "\"stop\""]) }
            let usage = #"{"prompt_tokens": 5, "completion_tokens": 2}"#
            let reply = GeneratedRows.object(["choices": GeneratedRows.list(choices), "usage": usage])
            return Response(status: .ok, headers: [.contentType: "application/json"], body: ResponseBody(Array(reply.utf8)))
        }
    }

    /// An assistant's message in JSON, with its tool calls in their own field.
    private static func message(saying text: String) -> String {
        let calls = ToolCall.split(text).calls.map { call -> String in
            let function = GeneratedRows.object(["name": call.name.jsonLiteral, "arguments": call.arguments.jsonLiteral])
            return GeneratedRows.object(["id": "\"c\"", "type": "\"function\"", "function": function])
        }
        if calls.isEmpty { return GeneratedRows.object(["role": "\"assistant\"", "content": text.jsonLiteral]) }
        return GeneratedRows.object(["role": "\"assistant\"", "content": "null", "tool_calls": GeneratedRows.list(calls)])
    }

    // MARK: - Asking

    /// The responses that `apply` writes; none may be marked as malformed.
    private func applied(_ model: String, notes: String? = nil, to lines: [String]) async throws -> [String] {
        let output = "\(UUID().uuidString).jsonl"
        var request = ApplyRequest(run: model, file: try scratch.write("new.jsonl", lines), output: scratch.path(output))
        request.notes = notes
        _ = try await request.run(in: store)
        return try scratch.text(output).split(whereSeparator: \.isNewline).map { line -> String in
            let row = try JSONNode.read(String(line))
            #expect(row[["malformed"]] != .bool(true), "\(line)")
            return try #require(row[["response"]]?.stringValue, "\(line)")
        }
    }

    /// The responses of a server on loopback, with tool calls as `apply` writes them.
    private func served(_ model: String, to lines: [String], of job: Job.Header) async throws -> [String] {
        let questions = try lines.map { try Self.question(in: $0, of: job) }
        let request = ServeRequest(.runOrModel(model), address: ListenAddress(host: "127.0.0.1", port: 0))
        return try await request.run(in: store) { server in
            var responses: [String] = []
            for question in questions {
                let message = try await Self.reply(of: server, to: question)
                let calls = try (message[["tool_calls"]]?.arrayValue ?? []).map { call -> ToolCall in
                    let name = try #require(call[["function", "name"]]?.stringValue)
                    return ToolCall(id: "", name: name, arguments: try #require(call[["function", "arguments"]]?.stringValue))
                }
                responses.append(ToolCall.text(message[["content"]]?.stringValue ?? "", calling: calls))
            }
            return responses
        }
    }

    /// A client's message for a row: the untouched cell if that is the whole prompt, and else the cells as the job joins them.
    private static func question(in line: String, of job: Job.Header) throws -> String {
        guard case .object(let cells) = try JSONNode.read(line) else { throw JobError("\(line) is no object") }
        if job.columns.prompt == ["text"] { return try #require(cells["text"]?.stringValue) }
        let conversation = try job.columns.conversation(in: cells, kind: job.kind)
        return try #require(conversation?.turns.last?.text)
    }

    /// The assistant's message in the response to a chat request.
    static func reply(of server: RunningServer, to question: String) async throws -> JSONNode {
        let turn = GeneratedRows.object(["role": "\"user\"", "content": question.jsonLiteral])
        let body = GeneratedRows.object(["model": server.model.jsonLiteral, "messages": GeneratedRows.list([turn])])
        let connection = try ClientConnection(port: try #require(URL(string: server.address)?.port))
        defer { connection.close() }
        try await connection.send(
            "POST /v1/chat/completions HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                + "Content-Length: \(body.utf8.count)\r\nConnection: close\r\n\r\n\(body)")
        let response = try await connection.answer()
        try #require(response.hasPrefix("HTTP/1.1 200"), "\(response)")
        let completion = try JSONNode.read(String(response.drop { $0 != "{" }))
        return try #require(completion[["choices"]]?.arrayValue.first?[["message"]], "\(response)")
    }
}

extension JSONNode {
    /// The value of a string; nil for any other node.
    fileprivate var stringValue: String? { if case .string(let text) = self { text } else { nil } }

    /// The elements of an array; empty for any other node.
    fileprivate var arrayValue: [JSONNode] { if case .array(let elements) = self { elements } else { [] } }
}
