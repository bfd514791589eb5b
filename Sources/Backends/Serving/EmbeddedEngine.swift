public import Autodidact
public import LanguageModel
import Randomness
public import Tensors
import Texts

/// The embedded CPU engine for serving: it continues the prompts of many clients in one continuous batch.
///
/// A sequence equals the sample of `EmbeddedPolicy` for the same weights, options and key: bit for bit if our product kernels run,
/// regardless of the rest of the batch.
public final class EmbeddedEngine: GenerationEngine {
    /// The limits on context length, batch size and queue length.
    public struct Limits: Sendable, Hashable {
        /// The most tokens of a prompt and its continuation together; at most the model's context.
        public var context: Int
        /// Sequences that are continued together.
        public var rows: Int
        /// Sequences that may wait for a place; also the most that one request may take.
        public var waiting: Int

        /// Limits as they are given.
        public init(context: Int, rows: Int, waiting: Int) { (self.context, self.rows, self.waiting) = (context, rows, waiting) }
    }

    private let model: ModelDirectory
    private let conversation: ConversationEncoder
    private let adapter: LowRankAdapter?
    private let cores: Cores
    private let limits: Limits
    private let queue: RequestQueue
    /// The weights' identifier.
    public let weights: String?
    /// As the model's own chat template writes calls, and as text if it has no place for them; nil for a model that knows no messages.
    public let toolCallForm: ToolCallForm?

    /// Prompt tokens that a step reads besides the tokens that it draws, so that running responses do not wait long for new requests.
    private static let promptTokens = 1024

    /// An engine over a model, or over an adapter of it; the weights must not change any more.
    ///
    /// - Parameter weights: The weights' identifier, if they have one.
    public init(
        _ model: ModelDirectory, conversation: ConversationEncoder, adapter: LowRankAdapter? = nil, weights: String? = nil, limits: Limits,
        cores: Cores = .all
    ) {
        precondition(
            limits.rows > 0 && limits.waiting > 0 && (1...model.transformer.architecture.contextLength).contains(limits.context),
            "limits of \(limits)")
        (self.model, self.conversation, self.adapter, self.limits, self.cores) = (model, conversation, adapter, limits, cores)
        self.weights = weights
        queue = RequestQueue(waitingAtMost: limits.waiting)
        toolCallForm = conversation.toolCallForm
    }

    /// As many rows as a sampler would continue together, and not so many that their caches pass `bytes`; at least one.
    public static func rows(of transformer: Transformer, context: Int, cores: Cores, cacheBytes bytes: Int) -> Int {
        let row = transformer.cacheBytes(ofRow: context)
        return max(1, min(transformer.rowsTogether(capacity: context, cores: cores), bytes / row))
    }

    /// The limit of tokens.
    public var contextLength: Int { limits.context }
    /// The maximum number of waiting sequences.
    public var sequencesAtMost: Int { limits.waiting }
    /// Those of the tokenizer: the head may have more rows.
    public var vocabularySize: Int { model.tokenizer.vocabularySize }

    /// The tokens of a text, after those that the tokenizer's files put before it.
    public func prompt(of text: String) throws(GenerationRefusal) -> [TokenID] {
        if let mark = model.tokenizer.specialTokens.first(where: { text.utf8.firstRange(of: $0.content.utf8) != nil }) {
            throw .mark(mark.content)
        }
        // It contains no special token by now; other added tokens are recognised, as everywhere.
        return model.tokenizer.framing.before + model.tokenizer.encode(text, allowSpecial: true)
    }

    /// The reason why the model's chat template rejects the messages; nil if it accepts them.
    public func refusal(of turns: [ConversationTurn]) -> String? {
        do {
            _ = try prompt(of: AskedConversation(turns))
            return nil
        } catch {
            switch error {
            case .messages(let reason), .tools(let reason), .arguments(let reason): return reason
            }
        }
    }

    /// The vocabulary can write any grammar.
    public var takesConstraints: Bool { true }

    /// The messages in the model's conversation format.
    public func prompt(of turns: [ConversationTurn]) -> [TokenID] {
        conversation.tokens(of: turns.map { Message($0) }, opensReply: true)
    }

    /// The messages as the model's chat template writes them, with tools and template arguments.
    public func prompt(of asked: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        if let arguments = asked.arguments {
            let names = JSONNode.parts(of: arguments)?.map { $0.name ?? "" } ?? [""]
            if let stranger = names.first(where: { !conversation.format.reads($0) }) {
                throw .arguments("its chat template does not read '\(stranger.shown)'")
            }
        }
        return try conversation.prompt(of: asked)
    }

    /// As the tokenizer spells it.
    public func spelling(of token: TokenID) -> TokenSpelling {
        let isMark = model.tokenizer.isSpecial(token)
        let name = model.tokenizer.spelling(of: token) ?? ""
        return TokenSpelling(bytes: isMark ? Array(name.utf8) : Array(model.tokenizer.bytes(of: token)), isMark: isMark)
    }

    /// As the policy decodes it.
    public func text(of tokens: [TokenID]) -> String { model.tokenizer.decode(tokens) }

    /// As the policy has it.
    public var endOfTurn: TokenID? { conversation.endOfTurn ?? model.generation.eosTokenIDs.first }

    /// In the model's conversation format.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID]? { conversation.followUp(to: text, isClosed: isClosed) }

    /// Puts a request behind those that wait.
    public func submit(_ request: GenerationRequest) throws(GenerationRefusal) -> GenerationTicket {
        precondition(
            (1...limits.waiting).contains(request.sequences) && request.keys.count == request.prompts.count,
            "a request of \(request.sequences) sequences")
        return try queue.enter(request, weights: weights)
    }

    /// Runs the batch, one token for every sequence at a time; sleeps while there is no request.
    public func run() async {
        var scheduler = BatchScheduler(tokenizer: model.tokenizer, stopTokens: stopTokens)
        let batch = ContinuousBatch(model.transformer, adapter: adapter, rows: limits.rows, capacity: limits.context, cores: cores)
        for await _ in queue.wakeups {
            repeat {
                queue.leave(scheduler.receive(queue.takeNews(), in: batch))
                queue.leave(scheduler.admit(to: batch, promptTokens: Self.promptTokens))
                scheduler.receive(batch.step(), in: batch)
                // On a machine with one core no other task would get to run.
                await Task.yield()
            } while !scheduler.isEmpty && !Task.isCancelled
        }
        queue.close()
        _ = scheduler.receive(queue.takeNews(), in: batch)
        scheduler.abandonAll()
    }

    /// Stops accepting requests: `run` ends once the accepted ones have been answered.
    public func stop() { queue.close() }

    private var stopTokens: Set<TokenID> {
        conversation.endOfTurn.map { model.endOfTextTokens.union([$0]) } ?? model.endOfTextTokens
    }
}

/// A running request: the text of its sequences, which is reported as it becomes certain.
struct OpenRequest {
    private let request: GenerationRequest
    private let tokenizer: BPETokenizer
    private let events: AsyncStream<GenerationEvent>.Continuation
    private var texts: [SequenceText]
    /// Sequences that have not ended.
    private(set) var open: Set<Int>

    private struct SequenceText {
        var tokens: TokenTextStream
        var scanner: StopScanner
    }

    init(_ arrival: RequestQueue.Arrival, tokenizer: BPETokenizer) {
        (request, self.tokenizer) = (arrival.request, tokenizer)
        events = arrival.events
        open = Set(0..<request.sequences)
        texts = (0..<request.sequences).map { [request] sequence in
            let context = request.continuesText ? request.prompts[sequence / request.samples] : []
            return SequenceText(tokens: TokenTextStream(tokenizer, after: context), scanner: StopScanner(request.options.stopStrings))
        }
    }

    /// A sequence as the batch takes it.
    func entry(_ sequence: Int, stopTokens: Set<TokenID>) -> BatchEntry {
        let (prompt, sample) = (sequence / request.samples, sequence % request.samples)
        let options = request.options
        let guide = request.constraint.map {
            GrammarGuide($0, spelledMarks: request.spelledMarks, tokenizer: tokenizer, stopTokens: stopTokens)
        }
        let penalties = request.penalties
        return BatchEntry(
            prompt: request.prompts[prompt], key: request.keys[prompt]("sample", sample).key,
            rule: DrawRule(temperature: options.temperature, topK: options.topK, topP: options.topP),
            maximumTokens: options.maximumTokens, stopTokens: stopTokens, alternatives: request.alternatives ?? 0,
            scoresPrompt: request.scoresPrompts, guide: guide,
            penalties: TokenPenalties(frequency: penalties.frequency, presence: penalties.presence, repetition: penalties.repetition))
    }

    /// Reports a step's outcome for a sequence; false if a stop string has ended it, so that it has to leave the batch.
    mutating func receive(_ outcome: BatchOutcome, of sequence: Int) -> Bool {
        if let scores = outcome.prompt {
            let first = GeneratedToken(request.prompts[sequence / request.samples][0], logprob: nil)
            events.yield(.prompt(sequence: sequence, [first] + scores.map { GeneratedToken($0) }))
        }
        var end = outcome.end.map { StopReason($0) }
        if let drawn = outcome.drawn {
            var piece = texts[sequence].tokens.append(drawn.chosen.token)
            if let mark = tokenizer.spelledMark(drawn.chosen.token, among: request.spelledMarks) {
                piece += texts[sequence].tokens.finish() + mark
            }
            let text = texts[sequence].scanner.append(piece)
            events.yield(.token(sequence: sequence, GeneratedToken(drawn), text: text))
            if texts[sequence].scanner.hasStopped { end = .stopString }
        }
        guard let end else { return true }
        open.remove(sequence)
        let piece = texts[sequence].tokens.finish()
        var rest = texts[sequence].scanner.append(piece)
        // The last bytes can complete a stop string too.
        let isStopped = texts[sequence].scanner.hasStopped
        if !isStopped { rest += texts[sequence].scanner.finish() }
        events.yield(.end(sequence: sequence, isStopped ? .stopString : end, text: rest))
        if open.isEmpty { events.finish() }
        return end != .stopString || outcome.end != nil
    }

    /// Ends the events if the request is over before its sequences are.
    func abandon() { events.finish() }
}

extension GeneratedToken {
    fileprivate init(_ token: BatchToken) {
        self.init(
            token.chosen.token, logprob: token.chosen.logprob, alternatives: token.alternatives.map { Scored($0.token, $0.logprob) })
    }
}

/// Holds the tokens of a sequence to the constraint of its request.
struct GrammarGuide: TokenGuide {
    /// How far the text has come.
    private struct Course {
        let start: TextGrammar.Position
        /// The text after which the grammar applies; nil if it applies from the beginning.
        let opening: [UInt8]?
        /// The position in the grammar; nil if anything may follow.
        var position: TextGrammar.Position?
        /// The last bytes before the grammar holds, at most as many as open it.
        var seen: [UInt8] = []

        /// Moves on by some bytes; false if one of them cannot follow.
        mutating func take(_ bytes: [UInt8]) -> Bool {
            for byte in bytes {
                if position != nil {
                    guard position?.take(byte) == true else { return false }
                    if opening != nil, position?.isFull == true { position = nil }
                } else if let opening {
                    seen = seen.suffix(opening.count - 1) + [byte]
                    if seen == opening { (position, seen) = (start, []) }
                }
            }
            return true
        }
    }

    private let tokenizer: BPETokenizer
    private let stopTokens: Set<TokenID>
    private let spelledMarks: Set<String>
    private var course: Course

    init(_ constraint: TextConstraint, spelledMarks: Set<String>, tokenizer: BPETokenizer, stopTokens: Set<TokenID>) {
        (self.tokenizer, self.stopTokens, self.spelledMarks) = (tokenizer, stopTokens, spelledMarks)
        let start = TextGrammar.Position(in: constraint.grammar)
        let opening = constraint.opening.map { Array($0.utf8) }
        course = Course(start: start, opening: opening, position: opening == nil ? start : nil)
    }

    func admits(_ token: TokenID) -> Bool {
        guard let position = course.position else {
            var course = course
            return stopTokens.contains(token) || course.take(bytes(of: token))
        }
        if stopTokens.contains(token) { return position.canEnd }
        let bytes = bytes(of: token)
        // Most tokens fail at once, and a token without text would never come to an end.
        guard let first = bytes.first, position.admits(first) else { return false }
        var course = course
        return course.take(bytes)
    }

    mutating func take(_ token: TokenID) -> Bool {
        _ = course.take(bytes(of: token))
        return course.opening != nil || course.position?.isFull != true
    }

    private func bytes(of token: TokenID) -> [UInt8] {
        tokenizer.isSpecial(token)
            ? tokenizer.spelledMark(token, among: spelledMarks).map { Array($0.utf8) } ?? [] : Array(tokenizer.bytes(of: token))
    }
}

extension BPETokenizer {
    /// The name of a token that is a mark of these; nil for all others.
    func spelledMark(_ token: TokenID, among marks: Set<String>) -> String? {
        guard !marks.isEmpty, isSpecial(token), let name = spelling(of: token), marks.contains(name) else { return nil }
        return name
    }
}
