// System messages: the default one of a run, and formats that have no turn for them.

extension ConversationEncoder {
    /// The same encoder with a system message for every conversation that has none of its own; an empty text removes it.
    ///
    /// A system message that equals the instruction's first paragraphs stands for the whole instruction. The text is message content, so
    /// it never becomes a special token.
    public func instructed(_ instruction: String) -> ConversationEncoder {
        var encoder = self
        encoder.instruction = instruction.isEmpty ? nil : instruction
        return encoder
    }

    /// The same encoder, which puts system messages before the user's text even if the format has a turn for them.
    public func foldingSystemMessages() -> ConversationEncoder {
        var encoder = self
        (encoder.hasSystemTurn, encoder.toolLayout) = (false, ToolLayoutCache())
        return encoder
    }

    /// The messages as the format gets them: with the instruction, and without system messages if it has no turn for them.
    package func prepared(_ messages: [Message]) -> [Message] {
        hasSystemTurn ? addingInstruction(to: messages) : Self.folded(addingInstruction(to: messages))
    }

    func addingInstruction(to messages: [Message]) -> [Message] {
        guard let instruction, let first = messages.first else { return messages }
        guard messages.contains(where: { $0.role == .system }) else { return [Message(.system, instruction)] + messages }
        let isAbridged = first.role == .system && (instruction + "\n\n").begins(with: first.content.trimmingSpace() + "\n\n")
        return isAbridged ? [Message(.system, instruction)] + messages.dropFirst() : messages
    }

    /// Puts each system message before the next user's text, with a blank line; one that no user follows becomes a user's message.
    private static func folded(_ messages: [Message]) -> [Message] {
        var (result, pending) = ([Message](), "")
        for message in messages {
            if message.role == .system {
                let text = message.content.trimmingSpace()
                if !text.isEmpty { pending += text + "\n\n" }
            } else if message.role == .user, !pending.isEmpty {
                result.append(Message(.user, pending + message.content))
                pending = ""
            } else {
                result.append(message)
            }
        }
        return pending.isEmpty ? result : result + [Message(.user, pending.trimmingSpace())]
    }
}

extension ConversationFormat {
    /// Whether a system message reaches the model as a turn: plain text has none, and some templates refuse or drop it.
    var takesSystemMessages: Bool {
        guard case .template(let layout) = layout else { return !isPlainText }
        let question = Message(.user, "What is said?")
        do {
            let texts = try ["Be brief.", "Be brief. And kind."].map {
                try layout.parts(of: [Message(.system, $0), question], opensReply: true).map(\.text).joined()
            }
            return texts[0] != texts[1]
        } catch {
            // Templates refuse a role by raising an error, and a refusal is the answer to this probe.
            return false
        }
    }
}
