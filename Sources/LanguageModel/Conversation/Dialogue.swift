/// A conversation as tokens, which grows turn by turn and is never encoded again.
///
/// Sampled tokens are kept as they are: decoding and encoding them again could give other tokens, and a model must be trained on the tokens
/// that it produced.
///
/// Under a model's own template, added messages are rendered when the next answer is opened, since a message's rendering may depend on
/// later ones; the template must accept the conversation.
public struct Dialogue: Sendable {
    /// A turn and the range of its tokens.
    public struct Turn: Hashable, Sendable {
        /// The messages in it: one; none for the template's default system message; several if answers of tools share a turn, or the
        /// model's own template wrote them together.
        public let messages: [Message]
        /// Its tokens, marks and separators included.
        public let tokens: Range<Int>
        /// Of these the ones that were sampled; empty if none was.
        public let sampled: Range<Int>
    }

    /// How messages become tokens.
    public let encoder: ConversationEncoder
    /// All tokens so far.
    public private(set) var tokens: [Int32]
    /// All turns that are complete.
    public private(set) var turns: [Turn] = []
    /// All messages so far.
    public private(set) var messages: [Message] = []
    private var replyStart: Int?
    /// Of the last answer its place among the messages, and whether the mark that ends a turn was sampled.
    private var lastAnswer: (index: Int, isClosed: Bool)?

    /// A conversation in which nothing was said yet.
    public init(_ encoder: ConversationEncoder) {
        self.encoder = encoder
        tokens = encoder.beginning
    }

    /// Adds messages, among them perhaps answers of the assistant that were not sampled here.
    ///
    /// The encoder's instruction is added to the first messages, unless one of them is a system message.
    public mutating func add(_ new: [Message]) {
        precondition(replyStart == nil, "the assistant's turn is open; give it a reply first")
        let start = messages.count
        messages += messages.isEmpty ? encoder.prepared(new) : new
        for turn in encoder.format.turns(of: messages, from: start) {
            let first = tokens.count
            append(turn.parts)
            turns.append(
                Turn(messages: Array(messages[turn.messages]), tokens: first..<tokens.count, sampled: tokens.count..<tokens.count))
        }
    }

    /// Opens the assistant's turn: the next sample continues `tokens`.
    public mutating func openReply() {
        precondition(replyStart == nil, "the assistant's turn is open already")
        if case .template(let layout) = encoder.format.layout { write(by: layout) }
        replyStart = tokens.count
        append([.template(encoder.format.replyOpening)])
    }

    /// Puts sampled tokens into the open turn, token by token, and closes it.
    ///
    /// The mark that ends a turn is added if the sample does not end in it.
    public mutating func reply(_ sampled: [Int32]) {
        guard let start = replyStart else { preconditionFailure("open the assistant's turn first") }
        let first = tokens.count
        tokens += sampled
        let range = first..<tokens.count
        lastAnswer = (messages.count, sampled.last == encoder.endOfTurn)
        if case .template = encoder.format.layout {
        } else {
            if let end = encoder.endOfTurn, sampled.last != end { tokens.append(end) }
            append([.template(encoder.format.afterTurn)])
        }
        let said = sampled.last == encoder.endOfTurn ? sampled.dropLast() : sampled[...]
        let message = Message(.assistant, encoder.tokenizer.decode(said))
        messages.append(message)
        turns.append(Turn(messages: [message], tokens: start..<tokens.count, sampled: range))
        replyStart = nil
    }

    /// Writes the messages added since the last answer, and opens the next.
    private mutating func write(by layout: TemplateLayout) {
        let first = tokens.count, new = Array(messages[(lastAnswer.map { $0.index + 1 } ?? 0)...])
        if let (index, isClosed) = lastAnswer {
            do {
                let parts = try layout.parts(behindAnswerTo: Array(messages[..<index]), then: new)
                tokens += encoder.tokens(behindAnswer: parts, isClosed: isClosed)
            } catch { preconditionFailure(error.description) }
        } else {
            tokens += encoder.tokenizer.encode(layout.partsTaken(of: messages, opensReply: true))
        }
        turns.append(Turn(messages: new, tokens: first..<tokens.count, sampled: tokens.count..<tokens.count))
    }

    private mutating func append(_ parts: [TextPart]) {
        tokens += encoder.tokenizer.encode(parts, isContinuation: !tokens.isEmpty)
    }
}
