import Autodidact
import HTTPTypes
import TestSupport
import Testing
import Texts

@testable import Serving

@Suite("Responses")
struct ResponsesTests {
    private static func post(_ members: String, to engine: ScriptedEngine = ScriptedEngine()) async throws -> APIAnswer {
        try await APIAnswer.get("/v1/responses", from: engine, method: .post, body: "{\"model\": \"m\", \"temperature\": 0, \(members)}")
    }

    private static func events(_ answer: APIAnswer) throws -> [JSONNode] {
        try answer.text.split(separator: "\n\n").map { event in
            let lines = event.split(separator: "\n")
            let node = try JSONNode.read(String(lines[1].dropFirst("data: ".count)))
            #expect(lines.count == 2 && node.at("type") == .string(String(lines[0].dropFirst("event: ".count))))
            return node
        }
    }

    @Test("a text is answered by one message, with what it took and what was asked for")
    func whole() async throws {
        let answer = try await Self.post(#""input": "hi!", "store": true, "metadata": {"a": "b"}, "max_output_tokens": 9"#)
        let json = try answer.json
        #expect(answer.status == 200 && json.at("object") == .string("response") && json.at("status") == .string("completed"))
        #expect(json.at("output")?.elements.count == 1)
        #expect(json.at("output", "0", "type") == .string("message") && json.at("output", "0", "role") == .string("assistant"))
        #expect(json.at("output", "0", "content", "0", "text") == .string("abc"))
        #expect(json.at("usage", "input_tokens") == .number("7") && json.at("usage", "output_tokens") == .number("3"))
        #expect(json.at("metadata", "a") == .string("b") && json.at("store") == .bool(false) && json.at("tools") == .array([]))
        let cut = try await Self.post(#""input": "hi", "max_output_tokens": 2"#).json
        #expect(cut.at("status") == .string("incomplete") && cut.at("incomplete_details", "reason") == .string("max_output_tokens"))
    }

    @Test("reasoning has an effort, as chat has it by its own name")
    func effort() throws {
        func effort(_ reasoning: String) throws -> Effort? {
            try CompletionRequest(body: Array(#"{"model": "m", "input": "x", "reasoning": \#(reasoning)}"#.utf8), for: .responses).effort
        }
        #expect(try effort(#"{"effort": "medium", "summary": "auto"}"#) == .medium)
        #expect(try effort("{}") == nil && effort("null") == nil && effort(#"{"effort": null}"#) == nil)
        for wrong in [#"{"effort": "huge"}"#, #"{"effort": 1}"#, #"{"budget": 1}"#, "1"] {
            #expect(throws: APIError.self) { try effort(wrong) }
        }
    }

    @Test("instructions, messages, calls and what tools answered are one conversation")
    func input() async throws {
        let engine = ScriptedEngine(contextLength: 200)
        let answer = try await Self.post(
            #"""
            "instructions": "i", "input": [{"role": "user", "content": [{"type": "input_text", "text": "u"}]},
              {"type": "message", "id": "msg_1", "role": "assistant", "status": "completed",
               "content": [{"type": "output_text", "text": "a", "annotations": []}]},
              {"type": "reasoning", "id": "rs_1", "summary": []},
              {"type": "function_call", "call_id": "1", "id": "fc_1", "name": "f", "arguments": "{}", "status": "completed"},
              {"type": "function_call_output", "call_id": "1", "output": "t"}]
            """#, to: engine)
        #expect(answer.status == 200, "\(answer.text)")
        var turns = [
            ConversationTurn(.system, "i"), ConversationTurn(.user, "u"), ConversationTurn(.assistant, "a"), ConversationTurn(.tool, "t"),
        ]
        (turns[2].calls, turns[3].callID) = ([ToolCall(id: "1", name: "f", arguments: "{}")], "1")
        #expect(engine.conversation == AskedConversation(turns))
    }

    private static let tool = #""tools": [{"type": "function", "name": "f", "parameters": {"type": "object"}, "strict": true}]"#

    @Test("a stream tells each item as it comes, and ends in the response that a whole answer is", arguments: [true, false])
    func stream(calls: Bool) async throws {
        let text = calls ? "So:\n<tool_call>\n{\"name\": \"f\", \"arguments\": {\"a\": 1}}\n</tool_call>" : ""
        let engine = ScriptedEngine(contextLength: 500, saying: text, calls: .tagged)
        let events = try Self.events(try await Self.post("\"input\": \"hi\", \"stream\": true, \(Self.tool)", to: engine))
        #expect(events.map { $0.at("sequence_number") } == events.indices.map { .number("\($0)") })
        let types = events.compactMap { if case .string(let type)? = $0.at("type") { type.replacing("response.", with: "") } else { nil } }
        let message = ["output_item.added", "content_part.added"], end = ["output_text.done", "content_part.done", "output_item.done"]
        let call = ["output_item.added", "function_call_arguments.delta", "function_call_arguments.done", "output_item.done"]
        let deltas = calls ? ["output_text.delta"] : []
        let told = types.filter { $0 != "output_text.delta" || !deltas.isEmpty }
        var merged: [String] = []
        for type in told where type != "output_text.delta" || merged.last != type { merged.append(type) }
        #expect(merged == ["created", "in_progress"] + message + deltas + end + (calls ? call : []) + ["completed"])
        let last = try #require(events.last?.at("response"))
        #expect(last.at("output")?.elements.count == (calls ? 2 : 1))
        #expect(last.at("output", "0", "content", "0", "text") == .string(calls ? "So:" : ""))
        let whole = try await Self.post("\"input\": \"hi\", \(Self.tool)", to: engine).json
        #expect(whole.at("usage") == last.at("usage") && whole.at("output", "1", "name") == last.at("output", "1", "name"))
        if calls { #expect(whole.at("output", "1", "arguments") == .string("{\"a\": 1}")) }
    }

    @Test(
        "what would have had to be kept is refused, and so is what is not done here",
        arguments: [
            (#""input": "x", "previous_response_id": "resp_1""#, "previous_response_id"),
            (#""input": "x", "conversation": "c""#, "conversation"),
            (#""input": []"#, "input"), (#""store": false"#, "input"),
            (#""input": [{"type": "item_reference", "id": "x"}]"#, "input[0].type"),
            (#""input": "x", "tools": [{"type": "web_search"}]"#, "tools[0].type"), (#""input": "x", "n": 2"#, "n"),
            (#""input": "x", "reasoning": {"budget": 1}"#, "reasoning.budget"), (#""input": "x", "text": {"tone": "low"}"#, "text"),
        ])
    func refused(members: String, parameter: String) async throws {
        let answer = try await Self.post(members)
        #expect(answer.status == 400)
        #expect(try answer.json.at("error", "param") == .string(parameter), "\(answer.text)")
    }

    @Test("an answer in a format is held to it")
    func format() async throws {
        let engine = ScriptedEngine()
        let schema = #"{"type": "object", "properties": {"b": {"type": "null"}, "a": {"type": "null"}}, "required": ["b", "a"]}"#
        let format = "{\"type\": \"json_schema\", \"name\": \"x\", \"strict\": true, \"schema\": \(schema)}"
        let json = try await Self.post("\"input\": \"x\", \"text\": {\"format\": \(format)}", to: engine).json
        let grammar = try #require(engine.last?.constraint?.grammar)
        #expect(grammar.writes(#"{"b": null, "a": null}"#) && !grammar.writes(#"{"a": null, "b": null}"#))
        #expect(json.at("text", "format", "name") == .string("x"))
    }
}
