public import Randomness

/// A model that continues the prompts of many at once, each joining and leaving between two tokens.
///
/// Laws: a sequence's events depend on its prompt, options and key alone; every sequence of an accepted request gets exactly one `end`
/// unless the request is cancelled or the engine stops, which finish its events early.
public protocol GenerationEngine: Sendable {
    /// The most tokens of a prompt and its continuation together.
    var contextLength: Int { get }
    /// The most sequences that one request may take.
    var sequencesAtMost: Int { get }
    /// How many tokens there are; each below is one.
    var vocabularySize: Int { get }

    /// The tokens of a text that begins a sequence.
    /// - Throws: `GenerationRefusal.mark` where the text spells a mark of the model.
    func prompt(of text: String) throws(GenerationRefusal) -> [TokenID]
    /// Why the model's chat template does not take a conversation; nil where it does.
    func refusal(of turns: [ConversationTurn]) -> String?
    /// The tokens of a conversation that is not refused, with the opening of the model's turn.
    func prompt(of turns: [ConversationTurn]) -> [TokenID]
    /// The tokens of a conversation with what its chat template is told beside the messages, and the opening of the model's turn.
    func prompt(of conversation: AskedConversation) throws(ConversationRefusal) -> [TokenID]
    /// How the model calls a tool; nil where its chat template has no place for tools, or writes calls in a form that is not read.
    var toolCallForm: ToolCallForm? { get }
    /// Whether a request may have a `constraint`.
    var takesConstraints: Bool { get }
    /// The bytes that a token stands for, and whether it is a mark.
    func spelling(of token: TokenID) -> TokenSpelling
    /// The text of tokens, without marks.
    func text(of tokens: [TokenID]) -> String
    /// The token that ends a turn of the model; nil where turns have no end of their own.
    var endOfTurn: TokenID? { get }
    /// The tokens between a turn of the model and its next: a user's message, and the opening of the reply; nil where it cannot tell.
    ///
    /// - Parameter isClosed: Whether the turn ended in `endOfTurn`; where it was cut off, the end is supplied.
    func followUp(to text: String, isClosed: Bool) -> [TokenID]?

    /// What names the weights; nil where the engine does not say.
    var weights: String? { get }
    /// The engine that answers now, for work of several requests that must not be answered by two; itself unless others can take its place.
    var answering: any GenerationEngine { get }

    /// Takes a request in, which must hold to the bounds above; at once, and without waiting for room.
    /// - Throws: `GenerationRefusal.busy`, `.stopped`.
    func submit(_ request: GenerationRequest) throws(GenerationRefusal) -> GenerationTicket
    /// Does the work until it has been stopped, or is cancelled, which finishes the events of all open requests early.
    func run() async
    /// Takes no more requests in, so that `run` ends after those that it has.
    func stop()
}

extension GenerationEngine {
    /// None is refused.
    public func refusal(of turns: [ConversationTurn]) -> String? { nil }

    /// There is no place for tools.
    public var toolCallForm: ToolCallForm? { nil }

    /// Whatever is written is written.
    public var takesConstraints: Bool { false }

    /// None.
    public var endOfTurn: TokenID? { nil }

    /// It does not say.
    public var weights: String? { nil }

    /// Itself.
    public var answering: any GenerationEngine { self }

    /// It cannot tell.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID]? { nil }

    /// For an engine that knows messages of text and nothing beside them.
    public func prompt(of conversation: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        guard conversation.tools == nil, conversation.turns.allSatisfy(\.calls.isEmpty) else { throw .tools("it reads text alone") }
        guard conversation.arguments == nil else { throw .arguments("it is told of messages alone") }
        if let reason = refusal(of: conversation.turns) { throw .messages(reason) }
        return prompt(of: conversation.turns)
    }
}

/// A request that was taken in.
public struct GenerationTicket: Sendable {
    /// What happens to it; ends after the last sequence, or early.
    public let events: AsyncStream<GenerationEvent>
    /// Gives the request up: nobody waits for its answer any more.
    public let cancel: @Sendable () -> Void
    /// What names the weights that answer; nil where the engine does not say.
    public let weights: String?

    /// A ticket as an engine gives it.
    public init(events: AsyncStream<GenerationEvent>, weights: String? = nil, cancel: @escaping @Sendable () -> Void) {
        self.events = events
        self.weights = weights
        self.cancel = cancel
    }
}

/// How a token is written.
public struct TokenSpelling: Sendable, Hashable {
    /// What it stands for, part of a character perhaps; of a mark its name.
    public let bytes: [UInt8]
    /// Whether it marks something for the model and has no part in texts.
    public let isMark: Bool

    /// A spelling.
    public init(bytes: [UInt8], isMark: Bool) { (self.bytes, self.isMark) = (bytes, isMark) }
}

/// Why an engine takes no request, or no prompt.
public enum GenerationRefusal: Error, Hashable, Sendable {
    /// As many sequences wait as may.
    case busy
    /// The engine ends.
    case stopped
    /// A prompt spells a mark of the model, which as plain text is not the mark.
    case mark(String)
}

/// Prompts to be continued as soon as there is room, token by token, beside those of others.
public struct GenerationRequest: Sendable, Hashable {
    /// The prompts, each of at least one token.
    public var prompts: [[TokenID]]
    /// Whether what is written belongs to the text of its prompt; else it is a text of its own, such as a turn.
    public var continuesText = true
    /// How many continuations of each prompt are wanted.
    public var samples: Int
    /// How tokens are drawn; a stop string ends a continuation and is not part of its text.
    public var options: SamplingOptions
    /// How much less probable tokens are that a sequence has already.
    public var penalties = RepetitionPenalties()
    /// Sample `i` of prompt `p` draws from the stream `keys[p]("sample", i)`, whatever else is asked for.
    public var keys: [SeedTree]
    /// How many of the most probable tokens are told at each place; nil where no logprobs are wanted.
    public var alternatives: Int?
    /// Whether the logprobs of the prompts' own tokens are wanted.
    public var scoresPrompts = false
    /// What the text must be; nil where it may be anything.
    public var constraint: TextConstraint?
    /// Marks that are told as text, by their names; others have no part in it.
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

/// How much less probable tokens become that a sequence has already; as it is, not at all.
public struct RepetitionPenalties: Sendable, Hashable {
    /// Taken from a token's logit for each time that it was written.
    public var frequency: Float = 0
    /// Taken from the logit of each token that was written.
    public var presence: Float = 0
    /// Divides the logit of each token that was read or written, and multiplies it where that is negative; above 0.
    public var repetition: Float = 1

    /// No penalties.
    public init() {}
}

/// A token that was read or written, with its logprob and what else was probable at its place.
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

    /// The token itself; its logprob is nil where it begins a prompt, so that nothing predicted it.
    public let token: TokenID
    /// Its logprob under the model's own distribution, nats.
    public let logprob: Float?
    /// The most probable tokens at its place, the most probable first.
    public let alternatives: [Scored]

    /// A token as an engine tells it.
    public init(_ token: TokenID, logprob: Float?, alternatives: [Scored] = []) {
        (self.token, self.logprob, self.alternatives) = (token, logprob, alternatives)
    }
}

/// What happens to the sequences of a request, each in order.
public enum GenerationEvent: Sendable, Hashable {
    /// The prompt of a sequence was read; its tokens, where they were asked for.
    case prompt(sequence: Int, [GeneratedToken])
    /// A token was written, with the text that is certain by now: later tokens cannot change it, and no stop string begins in it.
    case token(sequence: Int, GeneratedToken, text: String)
    /// The sequence has ended, with the rest of its text.
    case end(sequence: Int, StopReason, text: String)
}

/// Text that comes in pieces, given out up to where a stop string ends it.
///
/// What could be the beginning of a stop string is kept back until it is decided. Texts are compared byte by byte.
public struct StopScanner: Sendable {
    private let stops: [[UInt8]]
    private var kept: [UInt8] = []
    /// Whether a stop string has come; nothing is given out after that.
    public private(set) var hasStopped = false

    /// A scanner for stop strings, none of them empty: the first to be complete ends the text.
    public init(_ stops: [String]) {
        precondition(stops.allSatisfy { !$0.isEmpty }, "an empty stop string")
        self.stops = stops.map { Array($0.utf8) }
    }

    /// Takes a piece of text in, and gives out what is certain: that no stop string begins in it.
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

    /// Where the stop string begins that is complete first; of several that end there the longest, so that pieces do not matter.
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

    /// The rest, once no more comes.
    public mutating func finish() -> String {
        defer { kept = [] }
        return String(decoding: kept, as: UTF8.self)
    }
}
