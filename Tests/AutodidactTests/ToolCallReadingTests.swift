import Autodidact
import Testing

@Suite("Tool calls in JSON")
struct ToolCallReadingTests {
    @Test("a call keeps its arguments as they are written")
    func arguments() {
        let calls = ToolCall.list(json: #" [{"arguments": {"b":1.0, "a": 2}, "name": "f"}] "#)
        #expect(calls == [ToolCall(id: "", name: "f", arguments: #"{"b":1.0, "a": 2}"#)])
    }

    @Test(
        "only a whole, valid document has calls",
        arguments: [#"{"name": "f"} x"#, #"{"name": "f", "name": "g"}"#, #"{"name": 1}"#, #"[{"name": "f"},]"#, #"{"a": {"name": "f"}}"#])
    func invalid(text: String) {
        #expect(ToolCall(json: text) == nil && ToolCall.list(json: text) == nil)
    }
}
