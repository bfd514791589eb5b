import Testing

@testable import LanguageModel

@Suite("The template that an export carries")
struct StandaloneTemplateTests {
    private static let chat = """
        {%- for m in messages %}{{- '<|im_start|>' + m.role + '\\n' + m.content + '<|im_end|>\\n' }}{%- endfor %}
        {%- if add_generation_prompt %}{{- '<|im_start|>assistant\\n' }}{%- endif %}
        """
    private static let dropping = chat.replacing("in messages", with: "in messages if m.role != 'system'")
    private static let switching = chat + "{%- if enable_thinking is defined and not enable_thinking %}<think></think>{%- endif %}"
    private static let dated = "{{ strftime_now('%d %b %Y') }}, {{ strftime_now(\"%A\") }}" + chat

    private static let formats: [(name: String, template: String?)] =
        ConversationFormat.all.map { ($0.name, nil) }
        + [("auto", chat), ("auto", dropping), ("auto", dated), ("template-no-think", switching)]

    private static let conversations: [[Message]] = [
        [Message(.user, "q")], [Message(.system, " mine\n"), Message(.user, "q\n")], [Message(.system, "Go."), Message(.user, "q")],
        [Message(.system, ""), Message(.user, "q")],
        [Message(.user, " q "), Message(.assistant, "a"), Message(.system, "now"), Message(.user, "r")],
        [Message(.user, "q"), Message(.assistant, "a"), Message(.tool, "é\"1"), Message(.tool, "2")],
    ]

    private let tokenizer: BPETokenizer

    init() throws { tokenizer = try ChatTokenizer.make() }

    private func encoder(_ name: String, _ template: String?) throws -> ConversationEncoder {
        let format = try ConversationFormat(named: name, template: template.map { ChatTemplate(text: $0, file: "t") })
        return try ConversationEncoder(format, tokenizer: tokenizer)
    }

    @Test("gives the encoder's tokens in every format", arguments: formats, ["", "Go.\n\nSay 'a' {{ ü }}."])
    func sameTokens(_ format: (name: String, template: String?), instruction: String) throws {
        let own = try encoder(format.name, format.template).instructed(instruction)
        for run in [own, own.foldingSystemMessages()] {
            let exported = try encoder("auto", run.standaloneTemplate(withTools: true).text)
            #expect(exported.endOfTurn == run.endOfTurn)
            for messages in Self.conversations { #expect(try exported.prompt(of: messages) == run.prompt(of: messages), "\(messages)") }
            guard run.format != .plain else { continue }
            var call = Message(.assistant, "Wait.")
            call.calls = [Message.Call(id: "1", name: "f", arguments: #"{"b":1,"a":"é"}"#)]
            let (messages, tools) = ([Message(.user, "q"), call, Message(.tool, "7")], #"[{"function":{"name":"f"}}]"#)
            let tokens = try run.prompt(of: messages, tools: tools, arguments: nil)
            #expect(try exported.prompt(of: messages, tools: tools, arguments: nil) == tokens)
            let text = tokenizer.decode(tokens)
            #expect(text.contains(#"{"function": {"name": "f"}}"#) && text.contains("Wait.\n<tool_call>\n"), "\(text)")
            #expect(text.contains(#"{"name": "f", "arguments": {"b": 1, "a": "é"}}"#) && text.contains("<tool_response>\n7\n"), "\(text)")
        }
    }

    @Test("writes earlier thoughts as Qwen 3's format does")
    func thoughts() throws {
        let run = try encoder("qwen3", nil), exported = try encoder("auto", run.standaloneTemplate().text)
        let thinking = Message(.assistant, "<think>\nhm\n</think>\n\na")
        for last in [Message(.user, "r"), Message(.tool, "1")] {
            #expect(
                try exported.prompt(of: [Message(.user, "q"), thinking, last]) == run.prompt(of: [Message(.user, "q"), thinking, last]))
        }
    }

    @Test("is the model's own if that is enough, and never asks for today's date")
    func unchanged() throws {
        #expect(try encoder("auto", Self.chat).standaloneTemplate().text == Self.chat)
        #expect(try encoder("auto", Self.dated).standaloneTemplate().text == "{{ '26 Jul 2024' }}, {{ 'Friday' }}" + Self.chat)
    }

    @Test("a system message that a template drops reaches the model in the user's turn")
    func dropped() throws {
        let run = try encoder("auto", Self.dropping)
        #expect(try run.prompt(of: [Message(.system, "mine"), Message(.user, "q")]) == run.prompt(for: "mine\n\nq"))
    }
}
