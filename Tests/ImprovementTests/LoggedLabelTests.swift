import Autodidact
import Composition
import Testing
import Texts

@testable import TaskLibrary

@Suite("Logged labels that end at the token limit, or stand within tool calls")
struct LoggedLabelTests {
    private static let tools = #", "tools": [{"type": "function", "function": {"name": "sort", "parameters": {"type": "object"}}}]"#

    private static func text(_ index: Int) -> String { (index % 2 == 0 ? "snow on day " : "heat on day ") + "\(index * 67 % 1_009)" }
    private static func label(_ index: Int) -> String { index % 2 == 0 ? "cold" : "warm" }

    private static func pair(_ index: Int, _ parameters: String, response: String) -> String {
        let messages = #"[{"role": "user", "content": "\#(text(index))"}]"#
        return #"{"request": {"model": "m", "messages": \#(messages)\#(parameters)}, "response": \#(response)}"#
    }

    private static func completion(_ text: String, finish: String = "length", calls: String = "null") -> String {
        let message = #"{"role": "assistant", "content": \#(JSONNode.string(text).text), "tool_calls": \#(calls)}"#
        return #"{"choices": [{"finish_reason": "\#(finish)", "message": \#(message)}]}"#
    }

    private static func call(_ arguments: String, words: String = "") -> String {
        let calls = #"[{"id": "c", "type": "function", "function": {"name": "sort", "arguments": \#(JSONNode.string(arguments).text)}}]"#
        return completion(words, finish: "stop", calls: calls)
    }

    private static func job(_ parameters: String, response: (Int) -> String) async throws -> PreparedJob {
        try await Scratch().job("log.jsonl", (0..<200).map { pair($0, parameters, response: response($0)) })
    }

    @Test("labels that all end at the limit are learned, in each API's form", arguments: ["chat", "responses", "messages", "unstated"])
    func cutLabels(form: String) async throws {
        let parameters = ["chat": #", "max_completion_tokens": 1"#, "responses": #", "max_output_tokens": 1"#, "unstated": ""]
        let prepared = try await Self.job(parameters[form] ?? #", "max_tokens": 1"#) { index in
            let message = #""type": "message", "role": "assistant", "content": [{"type": "text", "text": "\#(Self.label(index))"}]"#
            if form == "messages" { return #"{\#(message), "stop_reason": "max_tokens"}"# }
            guard form == "responses" else { return Self.completion(Self.label(index)) }
            return #"{"object": "response", "status": "incomplete", "incomplete_details": {"reason": "max_output_tokens"}, "#
                + #""output": [{\#(message), "status": "incomplete"}]}"#
        }
        let header = try Job(file: prepared.job.file(), named: "task.job").header
        #expect(header.labels == ["cold", "warm"] && prepared.job.rows.count == 200 && header.autodidactJob == 8)
        let limit = try #require(header.columns.template?.limit)
        #expect(limit.cutLabels == ["cold", "warm"])
        #expect([1, 2, 100, nil].map(limit.matches) == [true, form == "unstated", false, false])
    }

    @Test("each label keeps its own ending, and a sentence that was cut off among them is left out")
    func mixedEndings() async throws {
        let prepared = try await Self.job(#", "max_tokens": 5"#) { index in
            if index == 7 { return Self.completion("I am sorry, but I") }
            return Self.completion(Self.label(index), finish: index % 2 == 0 ? "length" : "stop")
        }
        #expect(prepared.job.header.labels == ["cold", "warm"] && prepared.job.header.columns.template?.limit?.cutLabels == ["cold"])
        #expect(prepared.notes.contains { $0.contains("1 cut off at the token limit") })
    }

    @Test("text, JSON and thoughts that were cut off are not learned, nor are words at a large limit")
    func cutTexts() async {
        let logs: [(limit: Int, answer: (Int) -> String)] = [
            (8, { "Thank you for asking about \(Self.label($0))" }), (3, { "Day \($0) is" }), (4, { #"{"kind": "\#(Self.label($0))"# }),
            (2, { "<think>" + Self.label($0) }), (1, { _ in "" }), (500, Self.label),
        ]
        for (limit, answer) in logs {
            let message = await refusal { _ = try await Self.job(#", "max_tokens": \#(limit)"#) { Self.completion(answer($0)) } }
            #expect(message.contains("200 cut off at the token limit"), "\(answer(0)): \(message)")
        }
    }

    @Test("1 and 1.0 are one label in its usual spelling, and a note says so")
    func numbers() async throws {
        let prepared = try await Self.job("") { Self.completion($0 % 2 == 0 ? "2" : $0 % 5 == 0 ? "1.0" : "1", finish: "stop") }
        #expect(prepared.job.header.labels == ["1", "2"] && prepared.job.header.autodidactJob == 2)
        #expect(prepared.notes.contains { $0.hasSuffix("'1.0' is '1'") }, "\(prepared.notes)")
    }

    @Test("a label within a tool call gets a predictor, which reads no tools and writes the usual call")
    func callLabels() async throws {
        let prepared = try await Self.job(Self.tools) { index in
            let kind = #""kind":"\#(Self.label(index))""#
            return Self.call(index % 5 == 0 ? #"{"a":1,\#(kind)}"# : #"{\#(kind),"a":1}"#, words: index % 7 == 0 ? "Mail \(index)." : "")
        }
        let job = try Job(file: prepared.job.file(), named: "task.job")
        let codec = try #require(job.header.codec)
        let calls = ["cold", "warm"].map { ToolCall(id: "", name: "sort", arguments: #"{"kind": "\#($0)", "a": 1}"#) }
        #expect(job.header.kind == .toolCalls && job.header.autodidactJob == 8 && codec.kind == .label)
        #expect(codec.names == calls.map { ToolCall.text("", calling: [$0]) })
        for row in job.rows {
            let text = Self.text(row.line - 1)
            #expect(codec.target(of: row) == .label((row.line - 1) % 2))
            #expect(codec.texts(in: row.prompt) == [text] && row.conversation.map(codec.prompt) == text)
        }
    }

    @Test("calls whose arguments do not recur need a language model")
    func otherCalls() async throws {
        let header = try await Self.job(Self.tools) { Self.call(#"{"kind": "cold", "reason": "day \#($0)"}"#) }.job.header
        #expect(header.kind == .toolCalls && header.codec == nil && header.autodidactJob == 2)
    }

    @Test("an unfinished response has failed, an empty text is an empty answer, and a list of choices may be an answer")
    func otherResponses() throws {
        func read(_ response: String) throws -> String {
            let line = Self.pair(0, #", "max_tokens": 99"#, response: response)
            guard case .object(let members) = try JSONNode.read(line, keepsNumbers: true) else { return "" }
            let record = try #require(LogRecord.all(in: members).first)
            do throws(LoggedCall.Flaw) { return try LoggedCall(record).reply } catch { return error.rawValue }
        }
        let output = #""output": [{"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": "co"}]}]"#
        #expect(try read(#"{"object": "response", "status": "in_progress", \#(output)}"#) == "failed")
        let incomplete = #"{"object": "response", "status": "incomplete", "incomplete_details": {"reason": null}, \#(output)}"#
        #expect(try read(incomplete) == "cut off at the token limit")
        #expect(try read(#""""#) == "with an empty answer")
        #expect(try read(JSONNode.string(#"{"choices": ["a", "b"]}"#).text) == #"{"choices": ["a", "b"]}"#)
    }
}
