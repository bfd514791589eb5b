// The one way from a conversation to tokens: policies, the serving engine and models at a training service all take it.

package import Autodidact
package import LanguageModel

extension ConversationEncoder {
    /// The form in which the model is asked to call tools; nil if it takes none.
    package var toolCallForm: ToolCallForm? {
        toolCallSyntax.map {
            switch $0 {
            case .tagged: .tagged
            case .listed: .listed
            case .bare: .bare
            }
        }
    }

    /// The tokens of a conversation, with the assistant's turn opened.
    ///
    /// Template arguments have no effect on a format by name, as on a template that does not read them.
    package func prompt(of asked: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        guard !asked.hasImages else { throw .textOnly }
        do {
            return try prompt(
                of: asked.turns.map(Message.init), tools: asked.tools, arguments: format.template == nil ? nil : asked.arguments)
        } catch {
            throw ConversationRefusal(error)
        }
    }

    /// The tokens of an answer that calls tools, without the end of the turn.
    package func answer(_ text: String, calling calls: [ToolCall]) throws(ConversationRefusal) -> [TokenID] {
        do { return try answer(text, calling: calls.map(Message.Call.init)) } catch { throw ConversationRefusal(error) }
    }

    /// The text of an answer with its calls in the tagged form; it is read as the server reads it for its clients.
    package func decodeWithCalls(_ tokens: [TokenID]) -> String {
        let marks: Set = [ToolCall.opening, ToolCall.closing, Self.listMark]
        let shown = tokens.filter { !tokenizer.isSpecial($0) || marks.contains(tokenizer.spelling(of: $0) ?? "") }
        let text = tokenizer.decode(shown, skipSpecial: false)
        switch toolCallSyntax {
        case .tagged, nil: return text
        case .bare: return ToolCall(json: text).map { ToolCall.text("", calling: [$0]) } ?? text
        case .listed:
            guard let mark = text.firstRange(of: Self.listMark), let calls = ToolCall.list(json: String(text[mark.upperBound...])) else {
                return text
            }
            return ToolCall.text(String(text[..<mark.lowerBound]), calling: calls)
        }
    }

    private static let listMark = "[TOOL_CALLS]"

    /// The messages of a conversation as the format gets them: with the instruction, and without system turns if it has none.
    package func prepared(_ asked: AskedConversation) -> [ConversationTurn] {
        prepared(asked.turns.map(Message.init)).map { message in
            var turn = ConversationTurn(ConversationTurn.Speaker(rawValue: message.role.rawValue) ?? .user, message.content)
            (turn.name, turn.callID) = (message.name, message.callID)
            turn.calls = (message.calls ?? []).map { ToolCall(id: $0.id, name: $0.name, arguments: $0.arguments) }
            return turn
        }
    }
}

extension ConversationRefusal {
    fileprivate init(_ error: ConversationError) {
        switch error {
        case .refusedByTemplate(_, let reason): self = .messages(reason)
        case .textAlone: self = .tools(error.description)
        default: self = .messages(error.description)
        }
    }
}

extension Message {
    init(_ turn: ConversationTurn) {
        let role: Role =
            switch turn.speaker {
            case .system: .system
            case .user: .user
            case .assistant: .assistant
            case .tool: .tool
            }
        self.init(role, turn.text)
        (name, callID) = (turn.name, turn.callID)
        if !turn.calls.isEmpty { calls = turn.calls.map(Call.init) }
    }
}

extension Message.Call {
    fileprivate init(_ call: ToolCall) { self.init(id: call.id, name: call.name, arguments: call.arguments) }
}
