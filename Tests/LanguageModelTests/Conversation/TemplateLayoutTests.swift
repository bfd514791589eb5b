import Testing

@testable import LanguageModel

@Suite("Conversations by a model's own template")
struct TemplateLayoutTests {
    /// A template of our own in the manner of published ones, which thinks, trims, and drops earlier thoughts.
    private static let thinking = """
        {%- for message in messages %}
            {%- if message.role == 'assistant' %}
                {{- '<|im_start|>assistant\\n' + message.content.split('</think>')[-1] | trim + '<|im_end|>\\n' }}
            {%- else %}
                {{- '<|im_start|>' + message.role + '\\n' + message.content | trim + '<|im_end|>\\n' }}
            {%- endif %}
        {%- endfor %}
        {%- if add_generation_prompt %}
            {{- '<|im_start|>assistant\\n' }}
            {%- if enable_thinking is defined and not enable_thinking %}{{- '<think></think>' }}{%- endif %}
        {%- endif %}
        """

    private let tokenizer: BPETokenizer

    init() throws { tokenizer = try ChatTokenizer.make() }

    private func encoder(
        _ template: String, named name: String = "auto", marks: [String: String] = [:]
    ) throws(ConversationError) -> ConversationEncoder {
        let template = ChatTemplate(text: template, file: "chat_template.jinja", marks: marks)
        return try ConversationEncoder(ConversationFormat(named: name, template: template), tokenizer: tokenizer)
    }

    private func spelled(_ tokens: [Int32]) -> String { tokenizer.decode(tokens, skipSpecial: false) }

    @Test("a question is asked as the template writes it, and ends in no mark that it spells")
    func prompt() throws {
        let encoder = try encoder(Self.thinking)
        let tokens = encoder.prompt(for: " the <|im_end|> answer")
        #expect(spelled(tokens) == "<|im_start|>user\nthe <|im_end|> answer<|im_end|>\n<|im_start|>assistant\n")
        #expect(tokens.filter { tokenizer.isSpecial($0) }.count == 3)
        #expect(encoder.format.name == "template" && encoder.endOfTurn == tokenizer.id(ofToken: "<|im_end|>"))
    }

    @Test("what follows an answer is the template's, and is read back, whether the answer was ended or cut off")
    func followUp() throws {
        let encoder = try encoder(Self.thinking)
        let open = encoder.followUp(to: "again", isClosed: false), closed = encoder.followUp(to: "again", isClosed: true)
        #expect(spelled(open) == "<|im_end|>\n<|im_start|>user\nagain<|im_end|>\n<|im_start|>assistant\n")
        #expect(closed == Array(open.dropFirst()))
        for tokens in [open, closed] { #expect(try encoder.observation(in: tokens) == "again") }
        #expect(throws: ConversationError.self) { _ = try encoder.observation(in: tokenizer.encode("again")) }
    }

    @Test("the end of a turn is the mark behind an answer, with space before it or only before the next turn")
    func endOfTurn() throws {
        let spaced =
            "{% for m in messages %}{{ m.role + m.content }}{% if m.role == 'assistant' %}{{ ' ' + eos_token }}{% endif %}{% endfor %}"
        let encoder = try encoder(spaced, marks: ["eos_token": "<|endoftext|>"])
        #expect(encoder.endOfTurn == tokenizer.id(ofToken: "<|endoftext|>"))
        #expect(spelled(encoder.followUp(to: "x", isClosed: true)) == "userx")
        let next = try self.encoder("{% for m in messages %}{{ '<|im_start|>' + m.role + m.content }}{% endfor %}")
        #expect(next.endOfTurn == tokenizer.id(ofToken: "<|im_start|>"))
        #expect(try self.encoder("{% for m in messages %}{{ m.content }}!{% endfor %}").endOfTurn == nil)
    }

    @Test("thinking is the template's own choice, or is switched by the format's name")
    func switches() throws {
        func opening(_ name: String) throws -> String { spelled(try encoder(Self.thinking, named: name).prompt(for: "x")) }
        #expect(try opening("auto") == opening("template-think") && opening("template") == opening("auto"))
        #expect(try opening("template-no-think") == opening("auto") + "<think></think>")
        #expect(try encoder(Self.thinking, named: "template-no-think").format.templateArguments == ["enable_thinking": false])
        #expect(throws: ConversationError.noThinkingSwitch(file: "chat_template.jinja", wanted: true)) {
            _ = try encoder(ChatTemplateTests.chatML, named: "template-think")
        }
        #expect(throws: ConversationError.noTemplate(format: "template")) { _ = try ConversationFormat(named: "template", template: nil) }
    }

    @Test("auto switches thinking off if the prompt would end within it, but not in the export of a run that thinks")
    func openThoughts() throws {
        let opening = Self.thinking + "{%- if add_generation_prompt and enable_thinking is not false %}{{- '<think>\\n' }}{%- endif %}"
        #expect(try encoder(opening).format.name == "template-no-think")
        #expect(try spelled(encoder(opening).prompt(for: "x")).hasSuffix("<think></think>"))
        #expect(try spelled(encoder(opening, named: "template").prompt(for: "x")).hasSuffix("<think>\n"))
        let exported = try encoder(opening, named: "template-think").standaloneTemplate()
        #expect(try encoder(exported.text).format.name == "template")
    }

    @Test("a dialogue goes on with the tokens that were sampled")
    func dialogue() throws {
        let encoder = try encoder(Self.thinking)
        let end = try #require(encoder.endOfTurn)
        let letters = "the user".utf8.compactMap { tokenizer.id(ofToken: ByteAlphabet.spelling(of: [$0])) }
        for sampled in [letters, letters + [end]] {
            var dialogue = Dialogue(encoder)
            dialogue.add([Message(.system, "be brief"), Message(.user, "one")])
            dialogue.openReply()
            let prompt = dialogue.tokens
            #expect(prompt == (try encoder.prompt(of: [Message(.system, "be brief"), Message(.user, "one")])))
            dialogue.reply(sampled)
            dialogue.add([Message(.user, "two")])
            dialogue.openReply()
            #expect(dialogue.tokens == prompt + sampled + encoder.followUp(to: "two", isClosed: sampled.last == end))
            #expect(dialogue.turns.map(\.tokens.lowerBound).dropFirst() == dialogue.turns.map(\.tokens.upperBound).dropLast())
        }
    }

    @Test(
        "a template that cannot be used is refused with its file, its line and the formats by name",
        arguments: [
            ("{{ messages", "line 1"), ("\n{% include 'x' %}", "line 2"), ("nothing", "does not render the user's"),
            ("{{ messages[-1].content }}", "omits the model's earlier answers"),
            ("{{ raise_exception('no') }}", "refuses the conversation: no"),
        ])
    func refused(template: String, words: String) {
        let error = #expect(throws: ConversationError.self) { _ = try encoder(template) }
        #expect(
            error?.description.contains(words) == true && error?.description.contains("chat_template.jinja") == true,
            "\(String(describing: error))")
    }

    @Test("messages that a template refuses are told from those that it takes")
    func alternation() throws {
        let strict =
            "{% for m in messages %}{% if (m.role == 'user') != (loop.index0 % 2 == 0) %}"
            + "{{ raise_exception('roles must alternate') }}{% endif %}{{ m.content }}{% endfor %}"
        let encoder = try encoder(strict)
        #expect(throws: ConversationError.refusedByTemplate(file: "chat_template.jinja", reason: "roles must alternate")) {
            _ = try encoder.prompt(of: [Message(.user, "a"), Message(.user, "b")])
        }
    }
}
