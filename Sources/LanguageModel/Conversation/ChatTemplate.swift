public import Foundation
import Texts

/// A model's chat template: Jinja source that renders messages as a prompt.
public struct ChatTemplate: Hashable, Sendable {
    /// The template.
    public let text: String
    /// The file that contains it, for messages.
    public let file: String
    /// The tokens that the template can name, such as `eos_token`, as the model's files say.
    public let marks: [String: String]

    static let ownFile = "chat_template.jinja"
    static let configurationFile = "tokenizer_config.json"
    private static let marksFile = "special_tokens_map.json"
    /// The names that transformers gives to a template.
    private static let specialTokenNames = ["bos_token", "eos_token", "unk_token", "sep_token", "pad_token", "cls_token", "mask_token"]

    /// The template's `bos_token`; nil if the model's files do not state it.
    public var beginningOfText: String? { marks["bos_token"] }

    /// A template with its file and the special tokens that it can name.
    ///
    /// Line endings are normalised to `\n`, as Python and Jinja do, since Git or an editor may have changed them.
    public init(text: String, file: String, marks: [String: String]) {
        self.text = text.replacing("\r\n", with: "\n").replacing("\r", with: "\n")
        (self.file, self.marks) = (file, marks)
    }

    /// A template with its file.
    public init(text: String, file: String, beginningOfText: String? = nil) {
        self.init(text: text, file: file, marks: beginningOfText.map { ["bos_token": $0] } ?? [:])
    }

    /// The template of a model's directory: `chat_template.jinja`, or `chat_template` in `tokenizer_config.json`, of several the one
    /// called `default`; nil if there is none.
    /// - Throws: `ConversationError.unreadable`, `.noDefaultTemplate`.
    public static func load(from directory: URL) throws(ConversationError) -> ChatTemplate? {
        let url = directory.appendingPathComponent(configurationFile)
        let document = try json(at: url)
        let own = directory.appendingPathComponent(ownFile)
        let found: (text: String, file: String)
        if let data = try contents(of: own) {
            guard let text = String(validating: data, as: UTF8.self) else { throw .unreadable(file: own.path, reason: "it is not UTF-8") }
            found = (text, own.path)
        } else if let text = try text(in: document, file: url.path) {
            found = (text, url.path)
        } else {
            return nil
        }
        return ChatTemplate(text: found.text, file: found.file, marks: try marks(in: document, directory: directory))
    }

    /// The named tokens, which older models state in a file of their own.
    private static func marks(in configuration: JSONValue, directory: URL) throws(ConversationError) -> [String: String] {
        var documents = [configuration]
        if configuration["added_tokens_decoder"] == nil { documents.append(try json(at: directory.appendingPathComponent(marksFile))) }
        var marks: [String: String] = [:]
        for document in documents {
            for name in specialTokenNames {
                if let mark = document[name].flatMap({ $0.string ?? $0["content"]?.string }) { marks[name] = mark }
            }
        }
        return marks
    }

    private static func text(in document: JSONValue, file: String) throws(ConversationError) -> String? {
        switch document["chat_template"] ?? .null {
        case .null: return nil
        case .string(let text): return text
        case .array(let entries):
            let named = entries.compactMap { entry in
                entry["name"]?.string.flatMap { name in entry["template"]?.string.map { (name: name, text: $0) } }
            }
            guard let chosen = named.first(where: { $0.name == "default" }) else {
                throw .noDefaultTemplate(file: file, names: named.map(\.name))
            }
            return chosen.text
        case let value:
            throw .unreadable(file: file, reason: "chat_template is \(value.kind), not a string or a list of templates")
        }
    }

    /// Writes the template as `chat_template.jinja`, where transformers looks first.
    /// - Throws: `ConversationError.unwritable`.
    public func save(to directory: URL) throws(ConversationError) {
        let url = directory.appendingPathComponent(Self.ownFile)
        do {
            try Data(text.utf8).write(to: url, options: .atomic)
        } catch {
            throw .unwritable(file: url.path, reason: error.localizedDescription)
        }
    }

    /// The document in a file; null if there is no such file.
    private static func json(at url: URL) throws(ConversationError) -> JSONValue {
        guard let data = try contents(of: url) else { return .null }
        do { return try JSONValue.read([UInt8](data)) } catch { throw .unreadable(file: url.path, reason: error.description) }
    }

    private static func contents(of url: URL) throws(ConversationError) -> Data? {
        guard FileManager.default.fileExists(atPath: url.path) else { return nil }
        do { return try ModelFile.text(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
    }
}

/// The layout of messages by a model's own chat template, which is run.
///
/// A template's output in one place can depend on the whole conversation, so it is always given whole conversations. The text after an
/// answer is found by rendering a placeholder for it: the answer itself is tokens, and is never encoded again.
struct TemplateLayout: Sendable {
    let template: ChatTemplate
    /// Whether the model is to think before it answers; nil leaves it to the template.
    let thinking: Bool?
    /// The template's switches for that, of the names that published templates use.
    let switches: [String]
    let program: JinjaTemplate
    /// The template's output for one question, and after an answer to it.
    private var frames: (question: [TextPart], followUp: [TextPart])

    private static let switchNames = ["enable_thinking", "thinking"]
    private static let question = Message(.user, "What is said?")

    /// Reads a template, and tries it on a question and on a second.
    /// - Throws: `ConversationError.unusableTemplate`, `.refusedByTemplate`, `.noThinkingSwitch`.
    init(_ template: ChatTemplate, thinking: Bool? = nil) throws(ConversationError) {
        let program: JinjaTemplate
        do { program = try JinjaTemplate(template.text) } catch { throw Self.failure(error, in: template) }
        func opening(_ switches: [String: JinjaValue]) throws(ConversationError) -> TracedText {
            try Self.written([(Self.question, .message)], opensReply: true, by: program, of: template, switches)
        }
        guard try opening([:]).units.contains(where: { TracedText.origin($0) == .message }) else {
            throw .unusableTemplate(file: template.file, line: nil, reason: "it does not render the user's message")
        }
        var effective: [String] = []
        if let thinking {
            for name in Self.switchNames where try opening([name: .bool(true)]) != opening([name: .bool(false)]) { effective.append(name) }
            guard !effective.isEmpty else { throw .noThinkingSwitch(file: template.file, wanted: thinking) }
        }
        (self.template, self.thinking, self.program, switches, frames) = (template, thinking, program, effective, ([], []))
        frames = (try parts(of: [Self.question], opensReply: true), try parts(behindAnswerTo: [Self.question], then: [Self.question]))
    }

    /// A question as the template writes it.
    ///
    /// The template accepted the probe question, so it accepts this one, unless the text is so long that it hits the step limit. Such a
    /// text is put into the probe question's frame.
    ///
    /// - Parameter asked: Adds the instruction to a conversation.
    func parts(ofQuestion text: String, asked: ([Message]) -> [Message] = { $0 }) -> [TextPart] {
        let messages = asked([Message(.user, text)])
        return (try? parts(of: messages, opensReply: true))
            ?? Self.framed(messages.map(\.content).joined(separator: "\n\n"), in: frames.question)
    }

    /// The text between an answer and the next, with a user's message in between; total as `parts(ofQuestion:)` is.
    func parts(ofFollowUp text: String, asked: ([Message]) -> [Message] = { $0 }) -> [TextPart] {
        (try? parts(behindAnswerTo: asked([Self.question]), then: [Message(.user, text)])) ?? Self.framed(text, in: frames.followUp)
    }

    /// The template's output after the last answer of a conversation; empty if it rejects conversations that end in an answer.
    var endOfAnswer: [TextPart] { (try? parts(behindAnswerTo: [Self.question], then: [])) ?? [] }

    private static func framed(_ text: String, in frame: [TextPart]) -> [TextPart] {
        frame.map { if case .content = $0 { .content(text) } else { $0 } }
    }

    /// The messages as the template writes them.
    func parts(of messages: [Message], opensReply: Bool) throws(ConversationError) -> [TextPart] {
        Self.parts(try written(messages.map { ($0, .message) }, opensReply: opensReply).units[...])
    }

    /// The messages as the template writes them, if it is known to accept them.
    func partsTaken(of messages: [Message], opensReply: Bool) -> [TextPart] {
        do { return try parts(of: messages, opensReply: opensReply) } catch { preconditionFailure(error.description) }
    }

    /// The template's output after an answer of the assistant: its end, the next messages, and the opening of the next answer; without a
    /// next message only the end.
    ///
    /// - Throws: `ConversationError.unusableTemplate` if the template leaves out earlier answers.
    func parts(behindAnswerTo earlier: [Message], then next: [Message]) throws(ConversationError) -> [TextPart] {
        let answer = (Message(.assistant, "That."), TracedText.Origin.standIn)
        let messages = earlier.map { ($0, TracedText.Origin.message) } + [answer] + next.map { ($0, .message) }
        let text = try written(messages, opensReply: !next.isEmpty)
        guard let end = text.units.lastIndex(where: { TracedText.origin($0) == .standIn }) else {
            throw .unusableTemplate(
                file: template.file, line: nil,
                reason: "it omits the model's earlier answers, so a conversation cannot be continued")
        }
        return Self.parts(text.units[(end + 1)...])
    }

    /// The messages as the template writes them for an answer, with tools and template arguments; both are JSON.
    func parts(of messages: [Message], tools: String?, arguments: String?) throws(ConversationError) -> [TextPart] {
        var values: [String: JinjaValue] = [:]
        if let arguments {
            guard case .mapping(let given) = try given(arguments) else { throw refusal("template arguments must be a JSON object") }
            for (name, value) in given.entries { if case .text(let name) = name { values[name.string] = value } }
        }
        if let tools { values["tools"] = try given(tools) }
        return Self.parts(try written(messages.map { ($0, .message) }, opensReply: true, values).units[...])
    }

    /// A JSON text as a value of the template, whose strings count as message content.
    private func given(_ text: String) throws(ConversationError) -> JinjaValue {
        do {
            return JinjaValue(try JSONValue.read(Array(text.utf8)))
        } catch {
            throw refusal("its tools or arguments are not valid JSON: \(error.reason)")
        }
    }

    private func refusal(_ reason: String) -> ConversationError { .refusedByTemplate(file: template.file, reason: reason) }

    private func written(
        _ messages: [(Message, TracedText.Origin)], opensReply: Bool, _ more: [String: JinjaValue] = [:]
    ) throws(ConversationError) -> TracedText {
        var values = more
        if let thinking { for name in switches where values[name] == nil { values[name] = .bool(thinking) } }
        return try Self.written(messages, opensReply: opensReply, by: program, of: template, values)
    }

    private static func written(
        _ messages: [(Message, TracedText.Origin)], opensReply: Bool, by program: JinjaTemplate, of template: ChatTemplate,
        _ more: [String: JinjaValue]
    ) throws(ConversationError) -> TracedText {
        let values = values(of: messages, opensReply: opensReply, marks: template.marks).merging(more) { $1 }
        do { return try program.render(values) } catch { throw failure(error, in: template) }
    }

    /// The variables that transformers passes to a template, and no others.
    static func values(
        of messages: [(Message, TracedText.Origin)], opensReply: Bool, marks: [String: String]
    ) -> [String: JinjaValue] {
        var values: [String: JinjaValue] = [
            "messages": .list(messages.map { JinjaValue($0, by: $1) }), "tools": .none, "documents": .none,
            "add_generation_prompt": .bool(opensReply),
        ]
        for (name, mark) in marks { values[name] = .text(mark) }
        return values
    }

    private static func failure(_ fault: JinjaFault, in template: ChatTemplate) -> ConversationError {
        switch fault.kind {
        case .refused: .refusedByTemplate(file: template.file, reason: fault.reason)
        case .failed, .unreadable: .unusableTemplate(file: template.file, line: fault.line, reason: fault.reason)
        }
    }

    /// The output, split wherever its origin changes.
    private static func parts(_ units: ArraySlice<UInt32>) -> [TextPart] {
        var parts: [TextPart] = []
        var rest = units
        while let first = rest.first {
            let isTemplate = TracedText.origin(first) == .template
            let stretch = rest.prefix { (TracedText.origin($0) == .template) == isTemplate }
            let text = TracedText(Array(stretch)).string
            parts.append(isTemplate ? .template(text) : .content(text))
            rest = rest.dropFirst(stretch.count)
        }
        return parts
    }
}

extension JinjaValue {
    /// A message as transformers gives it to a template: absent fields are omitted.
    fileprivate init(_ message: Message, by origin: TracedText.Origin) {
        func mapping(_ entries: [(String, JinjaValue?)]) -> JinjaValue {
            .mapping(JinjaMapping(entries.compactMap { name, value in value.map { (.text(name), $0) } }))
        }
        func text(_ text: String) -> JinjaValue { .text(TracedText(text, by: origin)) }
        let calls = message.calls?.map { call in
            // Templates write arguments as JSON in their own way; they write invalid JSON unchanged.
            let arguments = (try? JSONValue.read(Array(call.arguments.utf8))).map { JinjaValue($0) } ?? text(call.arguments)
            return mapping([
                ("id", text(call.id)), ("type", .text("function")),
                ("function", mapping([("name", text(call.name)), ("arguments", arguments)])),
            ])
        }
        self = mapping([
            ("role", .text(message.role.rawValue)), ("content", text(message.content)), ("name", message.name.map(text)),
            ("tool_call_id", message.callID.map(text)), ("tool_calls", calls.map { .list($0) }),
        ])
    }

    /// A JSON value that came with a message.
    fileprivate init(_ value: JSONValue) {
        func text(_ string: String) -> JinjaValue { .text(TracedText(string, by: .message)) }
        switch value {
        case .null: self = .none
        case .bool(let value): self = .bool(value)
        case .integer(let value): self = .integer(value)
        case .number(let value): self = .number(value)
        case .string(let value): self = text(value)
        case .array(let values): self = .list(values.map { JinjaValue($0) })
        case .object(let members): self = .mapping(JinjaMapping(members.map { (text($0.key), JinjaValue($0.value)) }))
        }
    }
}

extension TemplateLayout: Hashable {
    static func == (a: TemplateLayout, b: TemplateLayout) -> Bool { a.template == b.template && a.thinking == b.thinking }

    func hash(into hasher: inout Hasher) {
        hasher.combine(template)
        hasher.combine(thinking)
    }
}

/// A template in a form in which templates that always write the same look the same.
///
/// White space is removed if it has no effect: inside tags, and around them if Jinja, as transformers sets it up (`trim_blocks`,
/// `lstrip_blocks`), takes it away. Inside quotes it stays, and a line break and its escape `\n` count as one. Comments go.
struct JinjaText {
    /// The form; nil if a tag does not end.
    static func normalized(_ template: String) -> String? {
        var text = Array(template.unicodeScalars)
        if text.last == "\n" { text.removeLast() }  // Jinja drops one line break at the end
        var output = String.UnicodeScalarView()
        var index = 0
        var plain = String.UnicodeScalarView()
        var previous: Tag?
        while index < text.count {
            guard text[index] == "{", index + 1 < text.count, let close = closings[text[index + 1]] else {
                plain.append(text[index])
                index += 1
                continue
            }
            guard let tag = Tag(text, at: index, close: close) else { return nil }
            output.append(contentsOf: visible(plain, after: previous, before: tag))
            output.append(contentsOf: tag.body)
            (plain, previous, index) = ("".unicodeScalars, tag, tag.end)
        }
        output.append(contentsOf: visible(plain, after: previous, before: nil))
        return String(output)
    }

    private static let closings: [Unicode.Scalar: Unicode.Scalar] = ["{": "}", "%": "%", "#": "#"]

    private struct Tag {
        let isBlock: Bool
        let trimsBefore: Bool
        let trimsAfter: Bool
        let body: String.UnicodeScalarView
        let end: Int

        init?(_ text: [Unicode.Scalar], at start: Int, close: Unicode.Scalar) {
            isBlock = close != "}"
            trimsBefore = start + 2 < text.count && text[start + 2] == "-"
            var body = String.UnicodeScalarView()
            var index = start + (trimsBefore ? 3 : 2)
            var quote: Unicode.Scalar?
            while true {
                guard index + 1 < text.count else { return nil }
                let scalar = text[index]
                if let open = quote {
                    if scalar == "\\" {
                        body.append(contentsOf: text[index + 1] == "n" ? ["\n"] : [scalar, text[index + 1]])
                        index += 2
                        continue
                    }
                    if scalar == open { quote = nil }
                    body.append(scalar)
                } else if scalar == close, text[index + 1] == "}" {
                    break
                } else if close != "#", scalar == "'" || scalar == "\"" {
                    quote = scalar
                    body.append(scalar)
                } else if !scalar.properties.isWhitespace {
                    body.append(scalar)
                }
                index += 1
            }
            trimsAfter = text[index - 1] == "-" && index - 1 > start + 1
            if trimsAfter, body.last == "-" { body.removeLast() }
            end = index + 2
            let (opening, closing): (String, String) = close == "}" ? ("{{", "}}") : ("{%", "%}")
            self.body = close == "#" ? "".unicodeScalars : (opening + String(body) + closing).unicodeScalars
        }
    }

    /// The part of the text between two tags that is output.
    private static func visible(_ text: String.UnicodeScalarView, after: Tag?, before: Tag?) -> String.UnicodeScalarView {
        var rest = text[...]
        if let after {
            if after.trimsAfter {
                rest = rest.drop { $0.properties.isWhitespace }
            } else if after.isBlock, rest.first == "\n" {
                rest.removeFirst()
            }
        }
        if let before {
            if before.trimsBefore {
                while let last = rest.last, last.properties.isWhitespace { rest.removeLast() }
            } else if before.isBlock {
                let kept = rest.reversed().drop { $0 == " " || $0 == "\t" }
                // Only if nothing else precedes the tag in its line.
                if kept.first == "\n" || kept.isEmpty && (after == nil || after?.isBlock == true && text.first == "\n") {
                    rest = rest.prefix(kept.count)
                }
            }
        }
        return String.UnicodeScalarView(rest)
    }
}

/// Which ends of a text are trimmed.
enum TrimmedEnds: Hashable, Sendable {
    case start, end, both
}

extension String {
    /// This text without `scalar` at its ends.
    func trimming(_ scalar: Unicode.Scalar, at ends: TrimmedEnds) -> String {
        trimming(at: ends) { $0 == scalar }
    }

    /// This text without the white space that Python's `strip` removes.
    func trimmingSpace() -> String {
        trimming(at: .both) { $0.properties.isWhitespace || 0x1C...0x1F ~= $0.value }
    }

    // Scalar by scalar: "\r\n" is one character to Swift.
    private func trimming(at ends: TrimmedEnds, _ isTrimmed: (Unicode.Scalar) -> Bool) -> String {
        var rest = unicodeScalars[...]
        if ends != .end { rest = rest.drop(while: isTrimmed) }
        if ends != .start {
            while let last = rest.last, isTrimmed(last) { rest.removeLast() }
        }
        return String(rest)
    }
}

// Byte by byte, as Python compares: to Swift a mark and a combining character after it are not the mark any more.
extension String {
    /// Whether this text begins with `other`.
    func begins(with other: String) -> Bool { utf8.starts(with: other.utf8) }

    /// Whether this text ends in `other`.
    func ends(in other: String) -> Bool { utf8.count >= other.utf8.count && utf8.suffix(other.utf8.count).elementsEqual(other.utf8) }

    /// This text without so many bytes at its ends; they must be whole characters.
    func dropping(bytesAtStart start: Int, atEnd end: Int = 0) -> String {
        String(decoding: utf8.dropFirst(start).dropLast(end), as: UTF8.self)
    }

    /// The stretches between occurrences of `separator`; one if there is none.
    func pieces(between separator: String) -> [String] {
        let (text, separator) = (Array(utf8), Array(separator.utf8))
        var pieces: [String] = []
        var (start, index) = (0, 0)
        while index + separator.count <= text.count {
            if text[index...].starts(with: separator) {
                pieces.append(String(decoding: text[start..<index], as: UTF8.self))
                index += separator.count
                start = index
            } else {
                index += 1
            }
        }
        return pieces + [String(decoding: text[start...], as: UTF8.self)]
    }
}
