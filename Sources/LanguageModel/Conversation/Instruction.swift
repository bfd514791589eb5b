extension ConversationEncoder {
    /// The same encoder with a system message for every conversation that has none of its own; an empty text removes it.
    ///
    /// The text is message content, so it never becomes a special token. If the format is `plain`, or the template refuses or drops
    /// system messages, the text precedes the user's first message, with a blank line between them.
    public func instructed(_ instruction: String) -> ConversationEncoder {
        var encoder = self
        encoder.instruction = instruction.isEmpty ? nil : instruction
        encoder.hasSystemTurn = !instruction.isEmpty && takesSystemMessage(instruction)
        return encoder
    }

    /// The messages with the instruction, unless they have a system message.
    package func addingInstruction(to messages: [Message]) -> [Message] {
        guard let instruction, !messages.isEmpty, !messages.contains(where: { $0.role == .system }) else { return messages }
        if hasSystemTurn { return [Message(.system, instruction)] + messages }
        guard let first = messages.firstIndex(where: { $0.role == .user }) else { return messages }
        var result = messages
        result[first] = Message(.user, instruction + "\n\n" + messages[first].content)
        result[first].name = messages[first].name
        return result
    }

    private func takesSystemMessage(_ instruction: String) -> Bool {
        guard case .template(let layout) = format.layout else { return format.layout != .plain }
        let question = Message(.user, "What is said?")
        do {
            _ = try layout.parts(behindAnswerTo: [Message(.system, instruction), question], then: [question])
            let texts = try [instruction, instruction + " And more."].map {
                try layout.parts(of: [Message(.system, $0), question], opensReply: true).map(\.text).joined()
            }
            return texts[0] != texts[1]
        } catch {
            // Templates refuse a role by raising an error, and a refusal is the answer to this probe.
            return false
        }
    }
}

extension ChatTemplate {
    /// This template with the instruction as its default system message, as `ConversationEncoder.instructed(_:)` applies it.
    ///
    /// - Returns: nil if the result would give other tokens than the instructed encoder. That is the case if the instruction spells a
    ///   special token, because a template's own text cannot be kept from becoming one.
    /// - Throws: `ConversationError` if this template cannot be run.
    public func withDefaultInstruction(_ instruction: String, tokenizer: BPETokenizer) throws(ConversationError) -> ChatTemplate? {
        if instruction.isEmpty { return self }
        let expected = try ConversationEncoder(ConversationFormat(running: self), tokenizer: tokenizer).instructed(instruction)
        let prefix =
            expected.hasSystemTurn
            ? """
            {%- if autodidact.missing %}
                {%- set messages = [{'role': 'system', 'content': \(Self.literal(instruction))}] + messages %}
            {%- endif %}
            """
            : """
            {%- for autodidact_message in messages %}
                {%- if autodidact.missing and autodidact_message['role'] == 'user' %}
                    {%- set autodidact.missing = false %}
                    {%- set autodidact_text = \(Self.literal(instruction + "\n\n")) + autodidact_message['content'] %}
                    {%- set autodidact.messages = autodidact.messages + [{'role': 'user', 'content': autodidact_text}] %}
                {%- else %}
                    {%- set autodidact.messages = autodidact.messages + [autodidact_message] %}
                {%- endif %}
            {%- endfor %}
            {%- set messages = autodidact.messages %}
            """
        // Jinja drops the line break after a block, so the prefix writes nothing.
        let template = ChatTemplate(text: Self.searchForSystemMessage + "\n" + prefix + "\n" + text, file: file, marks: marks)
        let written = try ConversationEncoder(ConversationFormat(running: template), tokenizer: tokenizer)
        let question = [Message(.user, "What is said?")]
        return try written.prompt(of: question) == expected.prompt(of: question) ? template : nil
    }

    private static let searchForSystemMessage = """
        {%- set autodidact = namespace(missing=true, messages=[]) %}
        {%- for autodidact_message in messages %}
            {%- if autodidact_message['role'] == 'system' %}{%- set autodidact.missing = false %}{%- endif %}
        {%- endfor %}
        """

    /// A Jinja string literal in printable ASCII, without quotes or braces inside.
    private static func literal(_ text: String) -> String {
        var result = "'"
        for scalar in text.unicodeScalars {
            if (0x20..<0x7F).contains(scalar.value), !"\\'{}".unicodeScalars.contains(scalar) {
                result.unicodeScalars.append(scalar)
            } else {
                let digits = String(scalar.value, radix: 16), isWide = scalar.value > 0xFFFF
                result += (isWide ? "\\U" : "\\u") + String(repeating: "0", count: (isWide ? 8 : 4) - digits.count) + digits
            }
        }
        return result + "'"
    }
}
