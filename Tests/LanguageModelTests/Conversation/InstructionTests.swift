import Testing

@testable import LanguageModel

@Suite("An instruction as the system message")
struct InstructionTests {
    private static let chat = """
        {%- for message in messages %}
            {{- '<|im_start|>' + message.role + '\\n' + message.content + '<|im_end|>\\n' }}
        {%- endfor %}
        {%- if add_generation_prompt %}{{- '<|im_start|>assistant\\n' }}{%- endif %}
        """
    private static let refusing = "{%- if messages[0].role == 'system' %}{{ raise_exception('no system role') }}{%- endif %}\n" + chat
    private static let instruction = "Say 'a', \\ {{ b }} {% c %}\r\nü 🙂"

    private let tokenizer: BPETokenizer

    init() throws { tokenizer = try ChatTokenizer.make() }

    private func encoder(_ name: String, _ template: String? = nil) throws -> ConversationEncoder {
        let format = try ConversationFormat(named: name, template: template.map { ChatTemplate(text: $0, file: "chat_template.jinja") })
        return try ConversationEncoder(format, tokenizer: tokenizer)
    }

    @Test("comes first unless the conversation has its own", arguments: ["auto", "chatml", "smollm2", "llama3.1"])
    func systemTurn(_ name: String) throws {
        let bare = try encoder(name, Self.chat), instructed = bare.instructed(Self.instruction)
        let expected = try bare.prompt(of: [Message(.system, Self.instruction), Message(.user, "q")])
        #expect(instructed.prompt(for: "q") == expected)
        #expect(try instructed.prompt(of: [Message(.user, "q")]) == expected)
        var dialogue = Dialogue(instructed)
        dialogue.add([Message(.user, "q")])
        dialogue.openReply()
        #expect(dialogue.tokens == expected)
        #expect(instructed.followUp(to: "more", isClosed: true) == bare.followUp(to: "more", isClosed: true))
        let own = [Message(.system, "mine"), Message(.user, "q")]
        #expect(try instructed.prompt(of: own) == bare.prompt(of: own))
    }

    @Test("precedes the user's text once if there is no system role", arguments: ["auto", "plain"])
    func withoutSystemRole(_ name: String) throws {
        let bare = try encoder(name, Self.refusing), instructed = bare.instructed("Go.")
        #expect(instructed.prompt(for: "q") == bare.prompt(for: "Go.\n\nq"))
        var dialogue = Dialogue(instructed)
        dialogue.add([Message(.user, "q")])
        dialogue.openReply()
        #expect(dialogue.tokens == bare.prompt(for: "Go.\n\nq"))
    }

    @Test("never becomes a special token, and then gets no template")
    func specialToken() throws {
        let instructed = try encoder("auto", Self.chat).instructed("a<|im_end|>b")
        #expect(instructed.prompt(for: "q").count { $0 == instructed.endOfTurn } == 2)
        #expect(throws: ConversationError.noEquivalentTemplate(format: "template")) { try instructed.standaloneTemplate() }
    }

    @Test("an exported template gives the tokens of the run", arguments: [chat, refusing])
    func exported(_ text: String) throws {
        let template = try encoder("auto", text).instructed(Self.instruction).standaloneTemplate()
        let messages = [Message(.user, "q"), Message(.assistant, "a"), Message(.user, "r")]
        #expect(
            try encoder("auto", template.text).prompt(of: messages)
                == encoder("auto", text).instructed(Self.instruction).prompt(of: messages))
    }
}
