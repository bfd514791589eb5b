public import Randomness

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

/// A request to continue one or more prompts, streamed token by token.
public struct GenerationRequest: Sendable, Hashable {
    /// The prompts, each of at least one token.
    public var prompts: [[TokenID]]
    /// Whether the output continues the prompt's text; otherwise it is a separate text, such as a chat turn.
    public var continuesText = true
    /// How many continuations of each prompt are wanted.
    public var samples: Int
    /// How tokens are drawn; a stop string ends a continuation and is not part of its text.
    public var options: SamplingOptions
    /// The penalties on tokens that already occur in a sequence.
    public var penalties = RepetitionPenalties()
    /// Sample `i` of prompt `p` draws from the stream `keys[p]("sample", i)`, regardless of other requests.
    public var keys: [SeedTree]
    /// The number of top alternatives reported at each position; nil if no logprobs are wanted.
    public var alternatives: Int?
    /// Whether the logprobs of the prompts' own tokens are wanted.
    public var scoresPrompts = false
    /// A constraint on the output text; nil for none.
    public var constraint: TextConstraint?
    /// The names of special tokens that are included in the output text; all others are omitted.
    public var spelledMarks: Set<String> = []

    /// A request for `samples` continuations of each prompt.
    public init(prompts: [[TokenID]], samples: Int = 1, options: SamplingOptions, keys: [SeedTree], alternatives: Int? = nil) {
        self.prompts = prompts
        self.samples = samples
        self.options = options
        self.keys = keys
        self.alternatives = alternatives
    }

    /// How many sequences it takes; sequence `p · samples + i` is sample `i` of prompt `p`.
    public var sequences: Int { prompts.count * samples }
}

/// The frequency, presence and repetition penalties on tokens that already occur in a sequence.
public struct RepetitionPenalties: Sendable, Hashable {
    /// Subtracted from a token's logit for each time that it was generated.
    public var frequency: Float = 0
    /// Subtracted from the logit of each token that was generated.
    public var presence: Float = 0
    /// Divides the logit of each prompt or generated token, or multiplies it if it is negative; above 0.
    public var repetition: Float = 1

    /// No penalties.
    public init() {}
}

/// A prompt token or generated token, with its logprob and the top alternatives at its position.
public struct GeneratedToken: Sendable, Hashable {
    /// A token with its logprob, nats, under the model's own distribution.
    public struct Scored: Sendable, Hashable {
        /// Which token.
        public let token: TokenID
        /// Full vocabulary, temperature 1.
        public let logprob: Float

        /// A token with its logprob.
        public init(_ token: TokenID, _ logprob: Float) { (self.token, self.logprob) = (token, logprob) }
    }

    /// The token itself; the first token of a prompt has no logprob.
    public let token: TokenID
    /// Its logprob under the model's own distribution, nats.
    public let logprob: Float?
    /// The most probable tokens at its position, in descending order.
    public let alternatives: [Scored]

    /// Creates a token with its logprob and alternatives.
    public init(_ token: TokenID, logprob: Float?, alternatives: [Scored] = []) {
        (self.token, self.logprob, self.alternatives) = (token, logprob, alternatives)
    }
}

/// An event in the stream of a request; the events of each sequence arrive in order.
public enum GenerationEvent: Sendable, Hashable {
    /// The prompt of a sequence was processed; its tokens are included if their logprobs were requested.
    case prompt(sequence: Int, [GeneratedToken])
    /// A token was generated, with the text that is now final: later tokens cannot change it, and no stop string begins in it.
    case token(sequence: Int, GeneratedToken, text: String)
    /// The sequence has ended, with the rest of its text.
    case end(sequence: Int, StopReason, text: String)
}

/// A scanner that passes streamed text through until a stop string occurs.
///
/// Text that could be the start of a stop string is held back until that is decided. Texts are compared byte by byte.
public struct StopScanner: Sendable {
    private let stops: [[UInt8]]
    private var kept: [UInt8] = []
    /// Whether a stop string has occurred; no text is returned after that.
    public private(set) var hasStopped = false

    /// A scanner for stop strings, none of them empty: the first to be complete ends the text.
    public init(_ stops: [String]) {
        precondition(stops.allSatisfy { !$0.isEmpty }, "an empty stop string")
        self.stops = stops.map { Array($0.utf8) }
    }

    /// Appends a piece of text, and returns the text in which no stop string can begin.
    public mutating func append(_ piece: String) -> String {
        guard !hasStopped else { return "" }
        guard !stops.isEmpty else { return piece }
        kept += piece.utf8
        if let found = firstStop {
            hasStopped = true
            defer { kept = [] }
            return String(decoding: kept[..<found], as: UTF8.self)
        }
        let open = kept.indices.first { start in stops.contains { $0.starts(with: kept[start...]) } } ?? kept.endIndex
        defer { kept.removeFirst(open) }
        return String(decoding: kept[..<open], as: UTF8.self)
    }

    /// The start of the first stop string to be completed, or of the longest on a tie, so that chunk boundaries do not matter.
    private var firstStop: Int? {
        var first: (end: Int, start: Int)?
        for start in kept.indices {
            for stop in stops where kept[start...].starts(with: stop) {
                let found = (end: start + stop.count, start: start)
                if first.map({ found < $0 }) ?? true { first = found }
            }
        }
        return first?.start
    }

    /// Returns the held-back text at the end of the stream.
    public mutating func finish() -> String {
        defer { kept = [] }
        return String(decoding: kept, as: UTF8.self)
    }
}
