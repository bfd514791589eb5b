import Texts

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
        guard try Self.opening(by: program, of: template, [:]).units.contains(where: { TracedText.origin($0) == .message }) else {
            throw .unusableTemplate(file: template.file, line: nil, reason: "it does not render the user's message")
        }
        var effective: [String] = []
        if let thinking {
            effective = try Self.switches(of: program, in: template)
            guard !effective.isEmpty else { throw .noThinkingSwitch(file: template.file, wanted: thinking) }
        }
        (self.template, self.thinking, self.program, switches, frames) = (template, thinking, program, effective, ([], []))
        frames = (try parts(of: [Self.question], opensReply: true), try parts(behindAnswerTo: [Self.question], then: [Self.question]))
    }

    /// Whether its prompts end in an open block of reasoning, which it has a switch for.
    func opensOptionalThoughts() throws(ConversationError) -> Bool {
        guard frames.question.last?.text.withoutOuterSpace.hasSuffix("<think>") == true else { return false }
        return try !Self.switches(of: program, in: template).isEmpty
    }

    /// The switches for thinking that change a prompt.
    private static func switches(of program: JinjaTemplate, in template: ChatTemplate) throws(ConversationError) -> [String] {
        var effective: [String] = []
        for name in switchNames {
            let on = try opening(by: program, of: template, [name: .bool(true)])
            if try opening(by: program, of: template, [name: .bool(false)]) != on { effective.append(name) }
        }
        return effective
    }

    private static func opening(
        by program: JinjaTemplate, of template: ChatTemplate, _ switches: [String: JinjaValue]
    ) throws(ConversationError) -> TracedText {
        try written([(question, .message)], opensReply: true, by: program, of: template, switches)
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

extension TemplateLayout: Hashable {
    static func == (a: TemplateLayout, b: TemplateLayout) -> Bool { a.template == b.template && a.thinking == b.thinking }

    func hash(into hasher: inout Hasher) {
        hasher.combine(template)
        hasher.combine(thinking)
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
