import Autodidact
import TestSupport
import Testing
import Texts

@testable import Serving

@Suite("Calls of tools")
struct ToolCallTests {
    private static let tools = """
        "tools": [{"type": "function", "function": {"name": "f", "parameters":
            {"type": "object", "properties": {"a": {"type": "integer"}}}}}, {"type": "function", "function": {"name": "g"}}]
        """

    private static func body(_ more: String = "") -> [UInt8] {
        CompletionRequestTests.chat(tools + ", \"max_tokens\": 200" + (more.isEmpty ? "" : ", " + more))
    }

    private static func engine(_ text: String, _ form: ToolCallForm?) -> ScriptedEngine {
        ScriptedEngine(contextLength: 1000, saying: text, calls: form)
    }

    private static let cases: [(form: ToolCallForm, text: String, said: String, calls: [String])] = [
        (.tagged, "<tool_call>\n{\"name\": \"f\", \"arguments\": {\"b\": 1, \"a\": 2}}\n</tool_call>", "", ["f{\"b\": 1, \"a\": 2}"]),
        (
            .tagged, "I look.\n\n<tool_call>{\"name\": \"f\", \"arguments\": {}}</tool_call>\n<tool_call>{\"name\": \"h\"}</tool_call>\n",
            "I look.",
            ["f{}", "h{}"]
        ),
        (.tagged, "<tool_call>{\"name\": \"f\", \"arguments\": {}}", "", ["f{}"]),
        (.tagged, "<tool_call>{\"name\": \"f\", \"arguments\": {}}</tool_call>\n<tool_call>{\"na", "", ["f{}"]),
        (.tagged, "a <tool_call>{\"name\": }</tool_call> b\n", "a <tool_call>{\"name\": }</tool_call> b\n", []),
        (.tagged, "1 < 2 <tool", "1 < 2 <tool", []), (.tagged, "\n \n", "\n \n", []),
        (
            .listed, "[TOOL_CALLS] [{\"name\": \"f\", \"arguments\": {}}, {\"name\": \"g\", \"arguments\": {\"x\": \"]\"}}]", "",
            ["f{}", "g{\"x\": \"]\"}"]
        ),
        (.listed, "[TOOL_CALLS] none", "[TOOL_CALLS] none", []), (.listed, "[1, 2]", "[1, 2]", []),
        (.bare, " {\"name\": \"f\", \"parameters\": {\"a\": 1}}", "", ["f{\"a\": 1}"]),
        (.bare, "{\"name\": \"Ada\", \"parameters\": {}}", "{\"name\": \"Ada\", \"parameters\": {}}", []),
        (.bare, "See {\"name\": \"f\"}", "See {\"name\": \"f\"}", []),
    ]

    @Test("what a model writes is told as text or as calls, whole and in pieces alike", arguments: cases)
    func forms(form: ToolCallForm, text: String, said: String, calls: [String]) async throws {
        let engine = Self.engine(text, form)
        let choice = try #require(try await APIAnswer.post(Self.body(), chat: true, to: engine).json.at("choices", "0"))
        func named(_ nodes: [JSONNode]) -> [String] {
            nodes.map { node in
                guard case .string(let name)? = node.at("function", "name"),
                    case .string(let arguments)? = node.at("function", "arguments"),
                    case .string(let id)? = node.at("id"), id.utf8.count == 9
                else { return "none" }
                return name + arguments
            }
        }
        #expect(choice.at("message", "content") == (said.isEmpty ? .null : .string(said)))
        #expect(named(choice.at("message", "tool_calls")?.elements ?? []) == calls)
        #expect(choice.at("finish_reason") == .string(calls.isEmpty ? "stop" : "tool_calls"))

        let events = try await APIAnswer.post(Self.body("\"stream\": true"), chat: true, to: engine).events
        let deltas = events.compactMap { $0.at("choices", "0", "delta") }
        let pieces = deltas.compactMap { if case .string(let text)? = $0.at("content") { text } else { nil } }
        let streamed = deltas.flatMap { $0.at("tool_calls")?.elements ?? [] }
        #expect(pieces.joined() == said && named(streamed) == calls)
        #expect(streamed.map { $0.at("index") } == calls.indices.map { .number("\($0)") })
        #expect(events.last?.at("choices", "0", "finish_reason") == choice.at("finish_reason"))
    }

    @Test("only one call is told where there is to be one")
    func single() async throws {
        let body = Self.body("\"parallel_tool_calls\": false")
        let json = try await APIAnswer.post(body, chat: true, to: Self.engine(Self.cases[1].text, .tagged)).json
        #expect(json.at("choices", "0", "message", "tool_calls")?.elements.count == 1)
    }

    /// What must be written under a choice, in the model's form.
    private static let choices: [(form: ToolCallForm, choice: String, inside: [String], outside: [String])] = [
        (
            .tagged, "\"required\"",
            [
                "<tool_call>\n{\"name\": \"f\", \"arguments\": {\"a\": 1}}\n</tool_call>",
                "<tool_call>\n{\"name\": \"g\", \"arguments\": {\"x\": []}}\n</tool_call>\n"
                    + "<tool_call>\n{\"name\": \"f\", \"arguments\": {}}\n</tool_call>",
            ], ["", "no", "<tool_call>\n{\"name\": \"h\", \"arguments\": {}}\n</tool_call>"]
        ),
        (
            .listed, #"{"type": "function", "function": {"name": "f"}}"#, ["[TOOL_CALLS] [{\"name\": \"f\", \"arguments\": {}}]"],
            ["[TOOL_CALLS] [{\"name\": \"g\", \"arguments\": {}}]", "[TOOL_CALLS] [{\"name\": \"f\", \"arguments\": {\"a\": \"\"}}]"]
        ),
        (.bare, "\"required\"", [#"{"name": "f", "parameters": {"a": 12}}"#], [#"{"name": "f", "arguments": {}}"#]),
    ]

    @Test("where a tool must be called, nothing else can be written", arguments: choices)
    func forced(form: ToolCallForm, choice: String, inside: [String], outside: [String]) async throws {
        let engine = Self.engine(inside[0], form)
        let json = try await APIAnswer.post(Self.body("\"tool_choice\": \(choice)"), chat: true, to: engine).json
        #expect(json.at("choices", "0", "message", "tool_calls")?.elements.count == 1, "\(json.text)")
        let constraint = try #require(engine.last?.constraint)
        #expect(constraint.opening == nil)
        for text in inside { #expect(constraint.grammar.writes(text), "\(text)") }
        for text in outside { #expect(!constraint.grammar.writes(text), "\(text)") }
    }

    @Test("a call that nobody asks for is held to its form behind its mark")
    func free() async throws {
        let engine = Self.engine("no", .tagged)
        _ = try await APIAnswer.post(Self.body(), chat: true, to: engine)
        let constraint = try #require(engine.last?.constraint)
        #expect(
            constraint.opening == "<tool_call>" && constraint.grammar.writes("\n{\"name\": \"f\", \"arguments\": {\"a\": 1}}\n</tool_call>")
        )
        #expect(engine.last?.spelledMarks == ["<tool_call>", "</tool_call>"] && engine.conversation?.tools?.contains("\"f\"") == true)
    }

    @Test("tools that cannot be offered, or not as they are to be, are refused")
    func refused() async throws {
        let strict = CompletionRequestTests.chat(#""tools": [{"type": "function", "function": {"name": "f", "strict": true}}]"#)
        for (body, form) in [(Self.body(), nil), (strict, ToolCallForm.bare)] {
            let answer = try await APIAnswer.post(body, chat: true, to: Self.engine("", form))
            #expect(answer.status == 400)
            #expect(try answer.json.at("error", "param") == .string("tools"), "\(answer.text)")
        }
        #expect(try await APIAnswer.post(strict, chat: true, to: ScriptedEngine(calls: .tagged)).status == 200)
    }
}
