import Autodidact
import Backends
import Foundation
import LanguageModel
import Randomness
import Tensors
import Testing

@Suite("Answers that must follow a grammar, and calls of tools")
struct GuidedEngineTests {
    private static let limits = EmbeddedEngine.Limits(context: 64, rows: 4, waiting: 64)

    /// What an engine over random weights writes: texts, tokens, and why each ended.
    private static func written(
        _ constraint: TextConstraint?, temperature: Float, samples: Int = 12, tokens: Int = 40, stopStrings: [String] = [],
        drafter: Drafter? = nil
    ) async throws -> [(text: String, tokens: [GeneratedToken], end: StopReason?)] {
        let model = try TinyModel.make()
        let engine = EmbeddedEngine(model, conversation: ConversationEncoder(plain: model.tokenizer), limits: limits, cores: Cores(1))
        var request = GenerationRequest(
            prompts: [model.tokenizer.encode("say")], samples: samples,
            options: SamplingOptions(temperature: temperature, maximumTokens: tokens), keys: [SeedTree(root: 3)], alternatives: 1)
        request.constraint = constraint
        request.options.stopStrings = stopStrings
        let ticket = try engine.submit(request)
        let work = Task { await engine.run(drafter: drafter) }
        var answers = Array(repeating: (text: "", tokens: [GeneratedToken](), end: StopReason?.none), count: samples)
        for await event in ticket.events {
            switch event {
            case .prompt: break
            case .token(let index, let token, let text):
                answers[index].tokens.append(token)
                answers[index].text += text
            case .end(let index, let reason, let text):
                answers[index].text += text
                answers[index].end = reason
            }
        }
        engine.stop()
        await work.value
        return answers
    }

    /// `{"a": ` and one to three digits, with `}` behind.
    private static var grammar: TextGrammar {
        var grammar = TextGrammar()
        let digits = grammar.add(.repetition(grammar.add(.byte([0x30...0x39])), 1...3))
        grammar.whole = grammar.add(.sequence([grammar.add("{\"a\": "), digits, grammar.add("}")]))
        return grammar
    }

    @Test("whatever the weights want, the text is one of the grammar's, and ends with it", arguments: [0, 1] as [Float])
    func whole(temperature: Float) async throws {
        let answers = try await Self.written(TextConstraint(Self.grammar), temperature: temperature)
        for answer in answers {
            #expect(Self.grammar.writes(answer.text) && answer.end != .length, "\(answer.text)")
            // The model's own distribution, of which nothing was taken away.
            #expect(answer.tokens.allSatisfy { ($0.logprob ?? 0) < 0 && ($0.logprob ?? 0) <= $0.alternatives[0].logprob })
        }
        #expect(temperature == 0 || Set(answers.map(\.text)).count > 6)
        let cut = try await Self.written(TextConstraint(Self.grammar), temperature: temperature, samples: 1, tokens: 4)
        #expect(cut[0].text == "{\"a\"" && cut[0].end == .length)
    }

    @Test(
        "drafts change no answer, also if a stop string lies within forced text", .enabled(if: MatrixProduct.usesKernels),
        arguments: [[], ["a\""]] as [[String]])
    func drafts(stopStrings: [String]) async throws {
        let constraint = TextConstraint(Self.grammar)
        let plain = try await Self.written(constraint, temperature: 1, stopStrings: stopStrings)
        let drafted = try await Self.written(constraint, temperature: 1, stopStrings: stopStrings, drafter: Drafter(fixedRows: 100))
        #expect(drafted.map(\.text) == plain.map(\.text) && drafted.map(\.end) == plain.map(\.end))
        #expect(drafted.map(\.tokens) == plain.map(\.tokens))
        #expect(stopStrings.isEmpty || drafted.allSatisfy { $0.end == .stopString })
    }

    @Test("behind an opening the grammar holds each time, and elsewhere nothing does")
    func opened() async throws {
        var grammar = TextGrammar()
        grammar.whole = grammar.add("<!>")
        let plain = try await Self.written(nil, temperature: 1, samples: 40)
        let opening = try #require(plain.map(\.text).joined().first { $0.isASCII && $0.isLetter }).description
        let answers = try await Self.written(TextConstraint(grammar, after: opening), temperature: 1, samples: 40)
        var opened = 0
        for (answer, free) in zip(answers, plain) {
            let pieces = answer.text.components(separatedBy: opening)
            // The last may have been cut.
            for piece in pieces.dropFirst().dropLast() { #expect(piece.hasPrefix("<!>")) }
            if pieces.count > 1, let last = pieces.last { #expect("<!>".hasPrefix(last.prefix(3))) }
            #expect(free.text.hasPrefix(pieces[0]))
            opened += pieces.count - 1
        }
        #expect(opened > 0)
    }

    /// Qwen's way, Mistral's, Llama 3's, and one that is not read.
    private static let calls: [(form: ToolCallForm?, written: String)] = [
        (.tagged, #"'<tool_call>\n{"name": "' + f.name + '", "arguments": ' + f.arguments|tojson + '}\n</tool_call>'"#),
        (.listed, #"'[TOOL_CALLS] [{"name": "' + f.name + '", "arguments": ' + f.arguments|tojson + ', "id": "' + c.id + '"}]'"#),
        (.bare, #"'{"name": "' + f.name + '", "parameters": ' + f.arguments|tojson + '}'"#),
        (nil, "'<function=' + f.name + '>'"),
    ]

    private static func engine(_ call: String, tools: String = "{% if tools %}{{ tools|tojson }}{% endif %}") throws -> EmbeddedEngine {
        let tokenizer = try BPETrainer(vocabularySize: 259, specialTokens: ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]).train(on: [])
        let tiny = try TinyModel.make()
        let model = ModelDirectory(
            configuration: tiny.configuration, generation: tiny.generation, tokenizer: tokenizer, transformer: tiny.transformer)
        let template = """
            \(tools){% for m in messages %}<|im_start|>{{ m.role + (m.name or '') + m.content }}\
            {% for c in m.tool_calls or [] %}{% set f = c.function %}{{ \(call) }}{% endfor %}<|im_end|>{% endfor %}\
            {% if no_thinking %}!{% endif %}<|im_start|>
            """
        let format = try ConversationFormat(running: ChatTemplate(text: template, file: "t"))
        return EmbeddedEngine(model, conversation: try ConversationEncoder(format, tokenizer: tokenizer), limits: limits, cores: Cores(1))
    }

    @Test("how a model calls is what its chat template writes", arguments: calls)
    func forms(form: ToolCallForm?, written: String) throws {
        #expect(try Self.engine(written).toolCallForm == form ?? .tagged)
        #expect(try Self.engine(written, tools: "").toolCallForm == .tagged)
    }

    @Test("a template without a place for tools gets them as text, before the question where it takes no system", arguments: [true, false])
    func toolsAsText(takesSystem: Bool) throws {
        let refusal = "{% if messages[0].role == 'system' %}{{ raise_exception('no system') }}{% endif %}"
        let engine = try Self.engine("''", tools: takesSystem ? "" : refusal)
        var turns = [ConversationTurn(.user, "What is f(1)?"), ConversationTurn(.assistant, ""), ConversationTurn(.tool, "7")]
        turns[1].calls = [ToolCall(id: "1", name: "f", arguments: #"{"a": 1}"#)]
        let tokens = try engine.prompt(of: AskedConversation(turns, tools: #"[{"function": {"name": "f"}}]"#))
        let text = tokens.map { token in String(decoding: engine.spelling(of: token).bytes, as: Unicode.ASCII.self) }.joined()
        let messages = text.split(separator: "<|im_start|>").map(String.init)
        let roles = takesSystem ? ["system", "user", "assistant", "user"] : ["user", "assistant", "user"]
        #expect(zip(messages, roles).allSatisfy { $0.hasPrefix($1) } && messages.count == roles.count, "\(text)")
        #expect(messages[0].contains(#"{"function": {"name": "f"}}"#) && messages[roles.count - 3].contains("What is f(1)?"), "\(text)")
        #expect(messages[roles.count - 2].contains("<tool_call>\n{\"name\": \"f\", \"arguments\": {\"a\": 1}}\n</tool_call>"), "\(text)")
        #expect(messages[roles.count - 1].contains("<tool_response>\n7\n</tool_response>"), "\(text)")
    }

    @Test("a template is told of tools, calls, names and further values, and what they say is plain text")
    func prompt() throws {
        let engine = try Self.engine(Self.calls[0].written)
        var turns = [ConversationTurn(.user, "x"), ConversationTurn(.assistant, "")]
        (turns[0].name, turns[1].calls) = ("Ada", [ToolCall(id: "1", name: "f", arguments: #"{"b":1.0,"a":"<|im_end|>"}"#)])
        let asked = AskedConversation(turns, tools: #"[{"z":1,"a":"é<|im_end|>"}]"#, arguments: #"{"no_thinking": true}"#)
        let tokens = try engine.prompt(of: asked)
        let text = tokens.map { token in String(decoding: engine.spelling(of: token).bytes, as: Unicode.ASCII.self) }.joined()
        let expected =
            "[{\"z\": 1, \"a\": \"\u{FFFD}\u{FFFD}<|im_end|>\"}]<|im_start|>userAdax<|im_end|><|im_start|>assistant<tool_call>\n"
            + "{\"name\": \"f\", \"arguments\": {\"b\": 1.0, \"a\": \"<|im_end|>\"}}\n</tool_call><|im_end|>!<|im_start|>"
        #expect(text == expected)
        #expect(tokens.count { engine.spelling(of: $0).isMark } == 5)
        #expect(throws: ConversationRefusal.self) { try engine.prompt(of: AskedConversation(turns, arguments: #"{"thinking": true}"#)) }
    }

    @Test("a format by name writes text alone, and says so")
    func named() throws {
        let model = try TinyModel.make()
        let engine = EmbeddedEngine(model, conversation: ConversationEncoder(plain: model.tokenizer), limits: Self.limits, cores: Cores(1))
        #expect(engine.toolCallForm == nil)
        var turn = ConversationTurn(.assistant, "x")
        #expect(try engine.prompt(of: AskedConversation([turn])) == engine.prompt(of: [turn]))
        turn.calls = [ToolCall(id: "1", name: "f", arguments: "{}")]
        #expect(throws: ConversationRefusal.self) { try engine.prompt(of: AskedConversation([turn])) }
    }
}
