import Texts

/// A conversation that a model is to continue, with what its chat template is told beside the messages.
public struct AskedConversation: Sendable, Hashable, Codable {
    /// The messages so far.
    public var turns: [ConversationTurn]
    /// The tools that the model may call, as a JSON list of definitions in OpenAI's format; nil if there are none.
    ///
    /// The order of members counts: templates write them in it.
    public var tools: String?
    /// Further values that the template reads: a JSON object such as `{"enable_thinking": false}`; nil for none.
    public var arguments: String?

    /// Messages, and nothing beside them.
    public init(_ turns: [ConversationTurn], tools: String? = nil, arguments: String? = nil) {
        (self.turns, self.tools, self.arguments) = (turns, tools, arguments)
    }
}

/// One message of a conversation.
public struct ConversationTurn: Sendable, Hashable, Codable {
    /// Who speaks.
    public enum Speaker: String, Sendable, Hashable, Codable, CaseIterable {
        case system, user, assistant
        /// The result of a tool call.
        case tool
    }

    /// Who speaks.
    public let speaker: Speaker
    /// The content: plain text, even if it spells a special token.
    public var text: String
    /// The name of who speaks, among several of one kind; for templates that write it.
    public var name: String?
    /// The tools that the assistant calls after what it says.
    public var calls: [ToolCall] = []
    /// The `id` of the call that a tool answers; for templates that write it.
    public var callID: String?

    /// A message of text.
    public init(_ speaker: Speaker, _ text: String) { (self.speaker, self.text) = (speaker, text) }
}

/// Why an engine makes no prompt of a conversation, each with a reason for people.
public enum ConversationRefusal: Error, Hashable, Sendable {
    /// The model's chat template does not take the messages.
    case messages(String)
    /// Tools, or calls of them, cannot be written.
    case tools(String)
    /// The template does not read one of the further values.
    case arguments(String)
}

extension ConversationRefusal: CustomStringConvertible {
    /// One sentence for people.
    public var description: String {
        switch self {
        case .messages(let reason): "the model's chat template refuses the messages: \(reason.shown)"
        case .tools(let reason), .arguments(let reason): reason
        }
    }
}

extension AskedConversation {
    /// The conversation as one text, for verifiers, critics and reports.
    ///
    /// A single question is its text, after the system message and a blank line if there is one. Longer conversations name each speaker.
    public var transcript: String {
        let dialogue = turns.drop { $0.speaker == .system }
        let head = turns.prefix { $0.speaker == .system }.map(\.text.withoutOuterSpace) + [tools.map { "Tools: " + $0 } ?? ""]
        let body =
            dialogue.count == 1 && dialogue.first?.speaker == .user
            ? dialogue.map(\.text) : dialogue.map { "\(Self.labels[$0.speaker] ?? ""): " + ToolCall.text($0.text, calling: $0.calls) }
        return (head.filter { !$0.isEmpty } + body).joined(separator: "\n\n")
    }

    private static let labels: [ConversationTurn.Speaker: String] = [
        .system: "System", .user: "User", .assistant: "Assistant", .tool: "Tool",
    ]

    /// The conversation; nil if it is one message of a user, which its text says as well.
    package var unlessPlain: AskedConversation? {
        turns.count == 1 && turns[0].speaker == .user && turns[0].name == nil && tools == nil && arguments == nil ? nil : self
    }

    /// A function's definition as chat templates get it, from the JSON object that describes the function.
    ///
    /// Members keep their order. Those that are null, or are meant for the server and not for the model, are left out.
    package static func toolDefinition(ofFunction json: String) -> String {
        let members = (JSONNode.parts(of: json) ?? []).filter { $0.text != "null" && !["type", "strict"].contains($0.name) }
        let written = members.map { JSONNode.string($0.name ?? "").text + ": " + $0.text }.joined(separator: ", ")
        return "{\"type\": \"function\", \"function\": {\(written)}}"
    }
}

extension Policy {
    /// The tokens of a question: its conversation if it has one, and otherwise its prompt as the user's message.
    ///
    /// - Throws: `ConversationRefusal`, or the errors of `prompt(for:)`.
    public func prompt(asking question: Question) throws -> [TokenID] {
        try question.conversation.map(prompt(of:)) ?? prompt(for: question.prompt)
    }

    /// The tokens of a given answer to a question; if the question offers tools, its calls are written in the model's own syntax.
    ///
    /// - Throws: `ConversationRefusal`, or the errors of `encode`.
    public func turn(saying text: String, to question: Question) throws -> [TokenID] {
        guard question.conversation?.tools != nil, case let (words, calls) = ToolCall.split(text), !calls.isEmpty else {
            return try turn(saying: text)
        }
        return try encode(words, calling: calls) + [endOfTurn].compactMap(\.self)
    }

    /// The text of an answer to a question; if the question offers tools, its calls are in the tagged form, whatever the model's syntax.
    public func response(in tokens: [TokenID], to question: Question) -> String {
        question.conversation?.tools == nil ? decode(tokens) : decodeWithCalls(tokens)
    }
}
