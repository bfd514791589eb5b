public import Autodidact

/// A turn of the policy for a data set: its context, its text and its verdict.
struct ExportedTurn {
    /// The earlier messages, from the problem's prompt on.
    let context: [ChatMessage]
    /// The same as plain text.
    let plainContext: String
    let text: String
    /// Its place among the policy's turns, from 1 up.
    let number: Int
    /// The verdict on this turn: the episode's for the last turn; for an earlier one only if it was judged.
    let verdict: Verdict?
    /// Whether the policy wrote it.
    let isOwn: Bool
    /// Whether it is the last of its episode and was cut off there.
    let isCutOff: Bool
    /// The conversation of its problem; nil if that is one question.
    let conversation: AskedConversation?

    /// The definitions of the tools that it may call.
    var tools: String? { conversation?.tools }

    /// The turn as a message, with its calls apart from its words.
    var message: ChatMessage {
        let (words, calls) = tools == nil ? (text, []) : ToolCall.split(text)
        var turn = ConversationTurn(.assistant, words)
        turn.calls = calls
        return ChatMessage(turn)
    }
}

extension Episode {
    /// The policy's turns in order.
    ///
    /// - Throws: The reader's error; it is used only if there are several turns.
    func exportedTurns(_ reader: any TurnReader) throws -> [ExportedTurn] {
        var exported: [ExportedTurn] = []
        let (system, question) = reader.opening(for: problem.prompt)
        var context =
            problem.conversation.map { reader.messages(of: $0).map(ChatMessage.init) }
            ?? (system.map { [ChatMessage(role: .system, content: $0)] } ?? []) + [ChatMessage(role: .user, content: question)]
        // The transcript of a longer conversation names its speakers, which plain text does not.
        var opening = problem.conversation == nil ? question : context.map(\.content).joined()
        var conversation = problem.conversation
        var tail: [TokenID] = []
        let last = turns.lastIndex { $0.role == .policy }
        for (index, turn) in turns.enumerated() where index <= last ?? -1 {
            switch turn.role {
            case .environment where exported.isEmpty || turn.beginsSequence:
                // An agent or an environment may begin with another text than the problem's prompt.
                let shown = turn.text.flatMap { $0 == problem.prompt ? nil : AskedConversation([ConversationTurn(.user, $0)]) }
                if let asked = turn.call?.conversation ?? shown {
                    (context, conversation, tail) = (reader.messages(of: asked).map(ChatMessage.init), asked.unlessPlain, [])
                    opening = context.map(\.content).joined()
                }
                continue
            case .environment:
                context +=
                    try turn.call?.conversation.turns.map(ChatMessage.init) ?? [
                        ChatMessage(role: .user, content: try turn.text ?? reader.observed(turn.tokens))
                    ]
            case .policy:
                let text = index == last ? response : turn.text ?? reader.said(turn.tokens)
                exported.append(
                    ExportedTurn(
                        context: context, plainContext: opening + (tail.isEmpty ? "" : reader.spelled(tail)), text: text,
                        number: exported.count + 1, verdict: index == last ? verdict : turn.verdict, isOwn: turn.isTrainable,
                        isCutOff: index == last && stopReason == .length, conversation: conversation))
                context.append(exported[exported.count - 1].message)
            }
            tail += turn.tokens
        }
        return exported
    }
}

/// A decoder of an episode's turns, which are stored as tokens; it also knows the format in which the policy was prompted.
///
/// Of an episode of one turn only the form is asked for: its prompt and response are kept as texts.
public protocol TurnReader: Sendable {
    /// Whether the policy was asked in turns of a conversation; else in plain text.
    var isConversational: Bool { get }

    /// The chat template's arguments that reproduce the prompts that the policy saw; empty if it needs none.
    var templateArguments: [String: Bool] { get }

    /// The text of a turn of the policy, without special tokens.
    func said(_ tokens: [TokenID]) -> String

    /// Tokens as plain text with special tokens spelled out, so that a tokenizer finds them again.
    func spelled(_ tokens: [TokenID]) -> String

    /// The environment's message in the tokens between two turns of the policy.
    ///
    /// - Throws: If the tokens do not follow the format.
    func observed(_ tokens: [TokenID]) throws -> String

    /// The system message, if any, and the user's text with which the policy was asked this prompt.
    func opening(for prompt: String) -> (system: String?, user: String)

    /// The messages with which the policy was asked this conversation.
    func messages(of conversation: AskedConversation) -> [ConversationTurn]
}

extension TurnReader {
    /// The prompt alone, for a run without an instruction.
    public func opening(for prompt: String) -> (system: String?, user: String) { (nil, prompt) }

    /// The conversation's own, for a run without an instruction.
    public func messages(of conversation: AskedConversation) -> [ConversationTurn] { conversation.turns }
}
