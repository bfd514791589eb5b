import Texts

extension Notebook {
    /// A conversation with the notes for its question.
    ///
    /// Examples become earlier turns, the most similar last. All other notes follow the system message.
    public func conversation(_ asked: AskedConversation) -> AskedConversation { asked.adding(notes(for: asked.lastQuestion)) }

    /// The system message with all notes, which gives the same prompts as the notebook; nil if any note is retrieved by its topic.
    public var systemMessage: String? {
        guard notes.allSatisfy(\.topic.isEmpty) else { return nil }
        return conversation(AskedConversation([ConversationTurn(.user, "")])).turns.first { $0.speaker == .system }?.text ?? ""
    }
}

extension AskedConversation {
    /// The text of the user's last message, by which notes are retrieved.
    package var lastQuestion: String { turns.last { $0.speaker == .user }?.text ?? "" }

    /// The conversation with these notes, which are in the order of `Notebook.notes(for:hidesOwn:)`.
    package func adding(_ notes: [Note]) -> AskedConversation {
        func texts(_ kind: Note.Kind) -> [String] {
            notes.filter { $0.kind == kind }.map { $0.showsTopic ? "\($0.topic.withoutOuterSpace): \($0.text)" : $0.text }
        }
        func list(_ title: String, _ kind: Note.Kind) -> [String] {
            texts(kind).isEmpty ? [] : [([title] + texts(kind).map { "- " + $0 }).joined(separator: "\n")]
        }
        var noted = self
        let own = turns.firstIndex { $0.speaker == .system }
        var system = own.map { turns[$0].text } ?? ""
        // A client may repeat the first paragraphs of the system message, as the rows of a file do.
        if let whole = texts(.system).first, own == nil || (whole + "\n\n").hasPrefix(system.withoutOuterSpace + "\n\n") { system = whole }
        let paragraphs = [system] + texts(.instruction) + texts(.plan) + list("Rules:", .rule) + list("Skills:", .skill)
        system = paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n")
        if let own { noted.turns[own].text = system } else if !system.isEmpty { noted.turns.insert(.init(.system, system), at: 0) }
        let examples = notes.filter { $0.kind == .example }.reversed().flatMap {
            [ConversationTurn(.user, $0.topic), ConversationTurn(.assistant, $0.text)]
        }
        noted.turns.insert(contentsOf: examples, at: noted.turns.prefix { $0.speaker == .system }.count)
        return noted
    }
}
