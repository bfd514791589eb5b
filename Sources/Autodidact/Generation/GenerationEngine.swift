/// An inference engine with continuous batching: requests join and leave the batch between tokens.
///
/// Laws: a sequence's events depend on its prompt, options and key alone; every sequence of an accepted request gets exactly one `end`
/// unless the request is cancelled or the engine stops, which finish its events early.
public protocol GenerationEngine: Sendable {
    /// The maximum number of tokens in a prompt and its continuation together.
    var contextLength: Int { get }
    /// The maximum number of sequences in one request.
    var sequencesAtMost: Int { get }
    /// The size of the vocabulary; every smaller id is a valid token.
    var vocabularySize: Int { get }

    /// The tokens of a text that begins a sequence.
    /// - Throws: `GenerationRefusal.mark` if the text contains a special token.
    func prompt(of text: String) throws(GenerationRefusal) -> [TokenID]
    /// The reason why the model's chat template rejects a conversation; nil if it accepts it.
    func refusal(of turns: [ConversationTurn]) -> String?
    /// The tokens of an accepted conversation, followed by the generation prompt.
    func prompt(of turns: [ConversationTurn]) -> [TokenID]
    /// The tokens of a conversation with its tools and template arguments, followed by the generation prompt.
    func prompt(of conversation: AskedConversation) throws(ConversationRefusal) -> [TokenID]
    /// The model's tool-call syntax; nil if its chat template does not support tools, or uses an unsupported syntax.
    var toolCallForm: ToolCallForm? { get }
    /// Whether a request may have a `constraint`.
    var takesConstraints: Bool { get }
    /// The bytes of a token, and whether it is a special token.
    func spelling(of token: TokenID) -> TokenSpelling
    /// The text of tokens, without special tokens.
    func text(of tokens: [TokenID]) -> String
    /// The token that ends a turn of the model; nil if there is no such token.
    var endOfTurn: TokenID? { get }
    /// The tokens between two turns of the model: a user message and the generation prompt; nil if the engine does not support this.
    ///
    /// - Parameter isClosed: Whether the turn ended with `endOfTurn`; if it was truncated, that token is added.
    func followUp(to text: String, isClosed: Bool) -> [TokenID]?

    /// An identifier of the weights; nil if the engine reports none.
    var weights: String? { get }
    /// The engine that currently answers, for a series of requests that must use the same weights; `self` unless it can be swapped.
    var answering: any GenerationEngine { get }

    /// Queues a request, which must respect the limits above; returns immediately and never waits for room.
    /// - Throws: `GenerationRefusal.busy`, `.stopped`.
    func submit(_ request: GenerationRequest) throws(GenerationRefusal) -> GenerationTicket
    /// Processes requests until it is stopped or cancelled; cancellation finishes the events of all open requests early.
    func run() async
    /// Stops accepting requests, so that `run` returns after the accepted ones.
    func stop()
}

extension GenerationEngine {
    /// Accepts every conversation.
    public func refusal(of turns: [ConversationTurn]) -> String? { nil }

    /// No support for tools.
    public var toolCallForm: ToolCallForm? { nil }

    /// No support for constraints.
    public var takesConstraints: Bool { false }

    /// None.
    public var endOfTurn: TokenID? { nil }

    /// No identifier.
    public var weights: String? { nil }

    /// Itself.
    public var answering: any GenerationEngine { self }

    /// No support for follow-up turns.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID]? { nil }

    /// The default for an engine that supports only text messages, without tools or template arguments.
    public func prompt(of conversation: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        guard conversation.tools == nil, conversation.turns.allSatisfy(\.calls.isEmpty) else {
            throw .tools("the model does not support tools")
        }
        guard conversation.arguments == nil else { throw .arguments("the model takes no chat template arguments") }
        guard !conversation.hasImages else { throw .textOnly }
        if let reason = refusal(of: conversation.turns) { throw .messages(reason) }
        return prompt(of: conversation.turns)
    }
}

/// A handle to an accepted request.
public struct GenerationTicket: Sendable {
    /// The request's events; the stream ends after the last sequence, or early on cancellation.
    public let events: AsyncStream<GenerationEvent>
    /// Cancels the request.
    public let cancel: @Sendable () -> Void
    /// An identifier of the weights that answer it; nil if the engine reports none.
    public let weights: String?
    /// Returns how many tokens of the prompts a prefix cache has served so far; the count is final once every sequence has had an event.
    public var cachedTokens: @Sendable () -> Int = { 0 }

    /// Creates a ticket.
    public init(events: AsyncStream<GenerationEvent>, weights: String? = nil, cancel: @escaping @Sendable () -> Void) {
        self.events = events
        self.weights = weights
        self.cancel = cancel
    }
}

/// The byte representation of a token.
public struct TokenSpelling: Sendable, Hashable {
    /// Its bytes, which may be part of a character; for a special token, its name.
    public let bytes: [UInt8]
    /// Whether it is a special token, which is omitted from decoded text.
    public let isMark: Bool

    /// A spelling.
    public init(bytes: [UInt8], isMark: Bool) { (self.bytes, self.isMark) = (bytes, isMark) }
}

/// The reason why an engine refuses a request or a prompt.
public enum GenerationRefusal: Error, Hashable, Sendable {
    /// The queue is full.
    case busy
    /// The engine is shutting down.
    case stopped
    /// A prompt contains the text of a special token, which would not be encoded as that token.
    case mark(String)
}
