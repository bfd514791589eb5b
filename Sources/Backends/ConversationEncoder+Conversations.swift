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
