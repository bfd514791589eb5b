import Texts

/// A conversation for a model to continue, with the tools and extra arguments for its chat template.
public struct AskedConversation: Sendable, Hashable, Codable {
    /// The messages so far.
    public var turns: [ConversationTurn]
    /// The tools that the model may call, as a JSON list of definitions in OpenAI's format; nil if there are none.
    ///
    /// The order of JSON members matters, because templates preserve it.
    public var tools: String?
    /// Extra template arguments as a JSON object, such as `{"enable_thinking": false}`; nil if there are none.
    public var arguments: String?

    /// Creates a conversation.
    public init(_ turns: [ConversationTurn], tools: String? = nil, arguments: String? = nil) {
        (self.turns, self.tools, self.arguments) = (turns, tools, arguments)
    }
}

/// One message of a conversation.
public struct ConversationTurn: Sendable, Hashable, Codable {
    /// The role of a message's author.
    public enum Speaker: String, Sendable, Hashable, Codable, CaseIterable {
        case system, user, assistant
        /// The result of a tool call.
        case tool
    }

    /// The role of the author.
    public let speaker: Speaker
    /// The content, treated as plain text even if it contains the text of a special token.
    ///
    /// Each image stands in it as a mark with the image's digest; `text.images` lists them.
    public var text: String
    /// A name that distinguishes participants with the same role; only some templates use it.
    public var name: String?
    /// The tool calls that follow the assistant's text.
    public var calls: [ToolCall] = []
    /// The `id` of the call that a tool message answers; only some templates use it.
    public var callID: String?
    /// The images whose bytes the message keeps in memory; they are not encoded with it.
    package var attachments: [ImageAttachment] = []

    /// Creates a text message.
    public init(_ speaker: Speaker, _ text: String) { (self.speaker, self.text) = (speaker, text) }

    private enum CodingKeys: String, CodingKey {
        case speaker, text, name, calls, callID
    }
}

/// An error in turning a conversation into a prompt, with a human-readable reason.
public enum ConversationRefusal: Error, Hashable, Sendable {
    /// The model's chat template rejects the messages.
    case messages(String)
    /// The tools or tool calls cannot be rendered.
    case tools(String)
    /// The template does not use one of the extra arguments.
    case arguments(String)
    /// The model cannot see the images.
    case images(String)
}

extension ConversationRefusal: CustomStringConvertible {
    /// The error message.
    public var description: String {
        switch self {
        case .messages(let reason): "the model's chat template refuses the messages: \(reason.shown)"
        case .tools(let reason), .arguments(let reason), .images(let reason): reason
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

    /// The transcript without the definitions of the tools.
    package var transcriptWithoutTools: String { AskedConversation(turns).transcript }

    /// A transcript without its tools, whose definitions must stand on one line, as those of rows do.
    package static func withoutTools(_ transcript: String) -> String {
        var paragraphs = transcript.split(separator: "\n\n", omittingEmptySubsequences: false)
        guard let place = paragraphs.firstIndex(where: { $0.hasPrefix(#"Tools: [{"type": "function""#) }) else { return transcript }
        paragraphs.remove(at: place)
        return paragraphs.joined(separator: "\n\n")
    }

    private static let labels: [ConversationTurn.Speaker: String] = [
        .system: "System", .user: "User", .assistant: "Assistant", .tool: "Tool",
    ]

    /// The turns without the system messages.
    package var dialogueTurns: [ConversationTurn] { turns.filter { $0.speaker != .system } }

    /// The conversation, or nil if it is a single user message that plain text represents equally well.
    package var unlessPlain: AskedConversation? {
        turns.count == 1 && turns[0].speaker == .user && turns[0].name == nil && tools == nil && arguments == nil ? nil : self
    }

    /// Wraps a function's JSON description in the tool definition that chat templates expect.
    ///
    /// Members keep their order. Null members, and those meant for the server and not the model, are dropped.
    package static func toolDefinition(ofFunction json: String) -> String {
        let members = (JSONNode.parts(of: json) ?? []).filter { $0.text != "null" && !["type", "strict"].contains($0.name) }
        let written = members.map { JSONNode.string($0.name ?? "").text + ": " + $0.text }.joined(separator: ", ")
        return "{\"type\": \"function\", \"function\": {\(written)}}"
    }
}

extension Policy {
    /// The tokens of a question: its conversation if it has one or shows images, and otherwise its prompt as the user's message.
    ///
    /// - Throws: `ConversationRefusal`, or the errors of `prompt(for:)`.
    public func prompt(asking question: Question) throws -> [TokenID] {
        try question.conversation != nil || question.prompt.hasImages ? prompt(of: question.asked) : prompt(for: question.prompt)
    }

    /// The tokens of a conversation; a single user message without images is encoded as a plain prompt, as in a question.
    package func prompt(continuing conversation: AskedConversation) throws -> [TokenID] {
        try conversation.unlessPlain != nil || conversation.hasImages ? prompt(of: conversation) : prompt(for: conversation.turns[0].text)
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

    /// The text of an answer to a question, without the parts that it takes back (`Retraction`).
    ///
    /// If the question offers tools, its calls are in the tagged form, whatever the model's syntax.
    public func response(in tokens: [TokenID], to question: Question) -> String {
        Retraction.resolved(question.conversation?.tools == nil ? decode(tokens) : decodeWithCalls(tokens)).escapingImageMarks
    }
}
