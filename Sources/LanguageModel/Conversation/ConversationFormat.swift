/// A chat format: the layout of a conversation's messages as one text.
///
/// It is either the model's own chat template, which is run, or a format that is chosen by name and imitates the templates of a
/// family. Either way the result equals that of transformers' `apply_chat_template` for messages of plain text, with three departures:
///
/// - A special token spelled in a message stays text, so that no message can end a turn or open another by writing one.
/// - System messages and tools for which a format has no place are written into other messages (`ConversationEncoder`).
/// - If a template asks for today's date, a fixed one is written: equal runs must give equal tokens.
public struct ConversationFormat: Hashable, Sendable {
    /// The format's name, such as `chatml`.
    public let name: String
    let layout: Layout
    /// Whether each message of plain text ends in a line break.
    var endsLines = false

    /// The kinds of layout.
    enum Layout: Hashable, Sendable {
        /// The contents one after another, without marks.
        case plain
        case chatML(ChatMLLayout)
        case headers(HeaderLayout)
        case template(TemplateLayout)
    }

    /// A model that knows no turns: the contents, one after another, without marks.
    public static let plain = ConversationFormat(name: "plain", layout: .plain)
    /// Plain text in which each message ends in a line break, so that a model without a template can tell where a prompt ends.
    public static let lines = ConversationFormat(name: "lines", layout: .plain, endsLines: true)
    /// ChatML as most fine-tuned models and SmolLM use it, without a system message by default.
    public static let chatML = ConversationFormat(name: "chatml", layout: .chatML(ChatMLLayout()))
    /// Qwen 1.5 and 2: ChatML with a system message by default.
    public static let qwen2 = ConversationFormat(
        name: "qwen2", layout: .chatML(ChatMLLayout(defaultSystem: "You are a helpful assistant.")))
    /// Qwen 2.5: another system message by default, and answers of tools inside a user's turn.
    public static let qwen25 = ConversationFormat(
        name: "qwen2.5",
        layout: .chatML(
            ChatMLLayout(
                defaultSystem: "You are Qwen, created by Alibaba Cloud. You are a helpful assistant.", groupsToolAnswers: true)))
    /// Qwen 3, which thinks before it answers.
    public static let qwen3 = ConversationFormat(
        name: "qwen3", layout: .chatML(ChatMLLayout(groupsToolAnswers: true, thinking: .free)))
    /// Qwen 3 with thinking disabled (`enable_thinking=False`).
    public static let qwen3WithoutThinking = ConversationFormat(
        name: "qwen3-no-think", layout: .chatML(ChatMLLayout(groupsToolAnswers: true, thinking: .skipped)))
    /// SmolLM 2: ChatML with a system message by default.
    public static let smolLM2 = ConversationFormat(
        name: "smollm2",
        layout: .chatML(ChatMLLayout(defaultSystem: "You are a helpful AI assistant named SmolLM, trained by Hugging Face")))
    /// Llama 3.
    public static let llama3 = ConversationFormat(name: "llama3", layout: .headers(HeaderLayout()))
    /// Llama 3.1, 3.2 and 3.3, whose system message begins with dates.
    public static let llama31 = ConversationFormat(name: "llama3.1", layout: .headers(HeaderLayout(date: HeaderLayout.publishedDate)))

    /// All formats that need nothing of the model.
    public static let all = [plain, lines, chatML, qwen2, qwen25, qwen3, qwen3WithoutThinking, smolLM2, llama3, llama31]

    /// The name under which the format is taken from the model's own files.
    ///
    /// A run records the format that it stands for, and the digest of a template; it cannot be resumed under another.
    public static let automatic = "auto"

    /// As `automatic`, but `lines` for a model without a chat template.
    private static let automaticWithLines = "auto-lines"

    /// The name with which a model is opened for prompts that may be trimmed, as those of a recognised job are.
    ///
    /// - Parameter endsLines: Whether `auto` gives `lines` in place of `plain`. Without a line break, the prompt `15+2` with its answer
    ///   `17` would begin like the prompt `15+21`.
    package static func name(_ stated: String, endsLines: Bool) -> String { endsLines && stated == automatic ? automaticWithLines : stated }

    /// Whether a name leaves the format to the model's own files.
    package static func isAutomatic(_ name: String) -> Bool { name == automatic || name == automaticWithLines }

    /// The name of the model's own chat template.
    public static let ownTemplate = "template"

    /// The name of the model's own chat template with its switch for thinking.
    static func name(thinking: Bool) -> String { ownTemplate + (thinking ? "-think" : "-no-think") }

    /// The names that can be given: `auto`, those of the model's own template, then those of all formats.
    public static var names: [String] {
        [automatic, ownTemplate, name(thinking: true), name(thinking: false)] + all.map(\.name)
    }

    /// The arguments of the model's own chat template besides the messages, as `apply_chat_template` takes them.
    public var templateArguments: [String: Bool] {
        if self == .qwen3WithoutThinking { return ["enable_thinking": false] }
        guard case .template(let layout) = layout, let thinking = layout.thinking else { return [:] }
        return Dictionary(uniqueKeysWithValues: layout.switches.map { ($0, thinking) })
    }

    /// Whether messages are written one after another, without marks of turns.
    public var isPlainText: Bool { layout == .plain }

    /// The thinking switch of the model's own template; nil if it is left alone.
    var ownThinking: Bool? { if case .template(let layout) = layout { layout.thinking } else { nil } }

    /// The model's own chat template; nil for formats by name.
    public var template: ChatTemplate? { if case .template(let layout) = layout { layout.template } else { nil } }

    /// Whether the model's own chat template uses a value of this name; formats by name use only messages.
    public func reads(_ name: String) -> Bool {
        if case .template(let layout) = layout { layout.program.names.contains(name) } else { false }
    }

    /// The system message for a conversation that has none of its own; nil if there is no default.
    public var defaultSystem: String? {
        if case .chatML(let layout) = layout { layout.defaultSystem } else { nil }
    }

    /// The mark that ends a turn, and so ends generation; nil if turns have no marks, or under the model's own template, for which see
    /// `ConversationEncoder.endOfTurn`.
    public var endOfTurn: String? {
        switch layout {
        case .plain, .template: nil
        case .chatML: ChatMLLayout.end
        case .headers: HeaderLayout.end
        }
    }

    /// The marks that a tokenizer must have for this format.
    var marks: [String] {
        switch layout {
        case .plain, .template: []
        case .chatML: [ChatMLLayout.start, ChatMLLayout.end]
        case .headers: [HeaderLayout.beginning, HeaderLayout.start, HeaderLayout.endOfHeader, HeaderLayout.end]
        }
    }

    /// The separator after the mark that ends a turn.
    var afterTurn: String {
        if case .chatML = layout { "\n" } else { endsLines ? "\n" : "" }
    }

    /// The text that opens the assistant's turn; under the model's own template it depends on the conversation.
    var replyOpening: String {
        switch layout {
        case .plain, .template: ""
        case .chatML(let layout): layout.replyOpening
        case .headers(let layout): layout.replyOpening
        }
    }

    /// The turns of the messages from `start` on, of which those before were laid out already; none under the model's own template.
    func turns(of messages: [Message], from start: Int) -> [LaidOutTurn] {
        switch layout {
        case .template: []
        case .plain:
            messages.indices.dropFirst(start).map { index in
                let text = messages[index].content, isEnded = messages[index].role != .assistant && text.ends(in: "\n")
                return LaidOutTurn(messages: index..<(index + 1), parts: [.content(isEnded ? text : text + afterTurn)])
            }
        case .chatML(let layout): layout.turns(of: messages, from: start)
        case .headers(let layout): layout.turns(of: messages, from: start)
        }
    }

    /// The messages as one text, as `apply_chat_template` gives it.
    ///
    /// - Parameter opensReply: Whether the assistant's turn is opened at the end (`add_generation_prompt`).
    /// - Precondition: A model's own template does not refuse the messages.
    public func text(of messages: [Message], opensReply: Bool) -> String {
        if case .template(let layout) = layout { return layout.partsTaken(of: messages, opensReply: opensReply).map(\.text).joined() }
        let parts = turns(of: messages, from: 0).flatMap(\.parts)
        return parts.map(\.text).joined() + (opensReply ? replyOpening : "")
    }
}

extension ConversationFormat {
    /// The model's own chat template, with thinking switched on, off, or left at its default.
    /// - Throws: `ConversationError.unusableTemplate`, `.refusedByTemplate`, `.noThinkingSwitch`.
    public init(running template: ChatTemplate, thinking: Bool? = nil) throws(ConversationError) {
        self.init(
            name: thinking.map(Self.name(thinking:)) ?? Self.ownTemplate,
            layout: .template(try TemplateLayout(template, thinking: thinking)))
    }
}

/// One turn as text: the template's own parts and the messages' content.
struct LaidOutTurn: Hashable, Sendable {
    /// The messages that it holds; none for the template's default system message.
    let messages: Range<Int>
    let parts: [TextPart]
}

extension TextPart {
    var text: String {
        switch self {
        case .template(let text), .content(let text): text
        }
    }
}

extension ConversationFormat {
    /// The format that a template writes, if it is one of the published templates of a known family; nil otherwise.
    ///
    /// This lets a run that names its format resume with the same tokens. Templates are compared in the form of `JinjaText`, by a digest. A
    /// ChatML template's default system message is not compared but adopted: fine-tuned models differ in it and in nothing else.
    public init?(recognising template: String) {
        guard let text = JinjaText.normalized(template) else { return nil }
        let (form, said) = Self.takingDefaultSystem(from: text)
        guard let family = Self.families[Self.digest(form)] else { return nil }
        guard case .chatML(var layout) = family.layout, let said else {
            // A template without a default system message must be of a family that has none either.
            if family.defaultSystem != nil { return nil }
            self = family
            return
        }
        layout.defaultSystem = said
        self.init(name: said == Self.smolLM2.defaultSystem ? Self.smolLM2.name : family.name, layout: .chatML(layout))
    }

    /// The format called `name`; under `auto` the model's own template, or `plain` if it has none.
    ///
    /// If the template ends a prompt in an open `<think>` and can switch thinking off, `auto` does so. Given answers, labels and grammars
    /// would otherwise be written into the reasoning.
    ///
    /// The name of a family that the template belongs to gives the template's own variant, with its default system message.
    /// - Throws: `ConversationError.unknownFormat`, `.noTemplate`; if the template is to be run also as `init(running:thinking:)`.
    public init(named name: String, template: ChatTemplate?) throws(ConversationError) {
        let thinking = [true, false].first { Self.name(thinking: $0) == name }
        if thinking != nil || name == Self.ownTemplate || Self.isAutomatic(name) {
            if let template {
                let asked = try ConversationFormat(running: template, thinking: thinking)
                if Self.isAutomatic(name), case .template(let own) = asked.layout, try own.opensOptionalThoughts() {
                    try self.init(running: template, thinking: false)
                } else {
                    self = asked
                }
            } else if Self.isAutomatic(name) {
                self = name == Self.automatic ? .plain : .lines
            } else {
                throw .noTemplate(format: name)
            }
        } else if let template, let recognised = ConversationFormat(recognising: template.text), recognised.name == name {
            self = recognised
        } else if let format = Self.all.first(where: { $0.name == name }) {
            self = format
        } else {
            throw .unknownFormat(name)
        }
    }

    /// Whether a model's template, given this format's arguments, writes a conversation as this format does.
    public func agrees(with template: ChatTemplate) -> Bool {
        if case .template = layout { return true }
        let messages = [Message(.user, "one"), Message(.assistant, "two"), Message(.user, "three")]
        // A template that cannot be run agrees with nothing.
        guard let own = try? TemplateLayout(template, thinking: templateArguments["enable_thinking"]),
            let parts = try? own.parts(of: messages, opensReply: true)
        else { return false }
        return parts.map(\.text).joined().utf8.elementsEqual(text(of: messages, opensReply: true).utf8)
    }

    /// The digest of the model's own template; nil for formats by name.
    public var templateDigest: String? {
        guard case .template(let layout) = layout else { return nil }
        return String(Self.digest(layout.template.text), radix: 16)
    }

    /// The published templates: each digest is that of a template in `Tests/Parity/templates.py`, which names its source.
    private static let families: [UInt64: ConversationFormat] = [
        0x91F2_3F71_1E68_DF08: chatML, 0xCE06_6A08_2D5D_38FF: chatML,
        0xFFAA_341E_077E_5071: qwen2,
        0x9305_9E12_A664_C9DD: qwen25,
        0x47DB_CC3C_48AF_763A: qwen3, 0x3A3D_0578_9DD4_0921: qwen3,
        0x768D_C168_7F92_93A8: llama3,
        0x31C9_BC49_3285_E877: llama31, 0x3598_8192_B0C4_10A8: llama31,
    ]

    /// A template's form with a placeholder for its default system message, and that message.
    static func takingDefaultSystem(from text: String) -> (form: String, said: String?) {
        let (opening, closing) = ("'<|im_start|>system\n", "<|im_end|>\n'")
        var rest = text[...]
        while let start = rest.firstRange(of: opening) {
            rest = text[start.upperBound...]
            guard let end = rest.firstRange(of: closing) else { break }
            let words = rest[..<end.lowerBound]
            // A quote before the end: the rest is not one string.
            if !words.isEmpty, !words.contains("'"), let said = unescaped(words) {
                return (text.replacing(words, with: "\u{FFFC}"), said)
            }
        }
        return (text, nil)
    }

    /// The value of a template's string literal; nil if it has escapes that are not known here.
    private static func unescaped(_ text: Substring) -> String? {
        var result = ""
        var scalars = text.unicodeScalars.makeIterator()
        while let scalar = scalars.next() {
            guard scalar == "\\" else {
                result.unicodeScalars.append(scalar)
                continue
            }
            guard let escaped = scalars.next(), ["\\", "'", "\""].contains(escaped) else { return nil }
            result.unicodeScalars.append(escaped)
        }
        return result
    }

    /// The digest that identifies a published template.
    static func digest(_ text: String) -> UInt64 { FNV1a.sum(of: text.utf8) }
}
