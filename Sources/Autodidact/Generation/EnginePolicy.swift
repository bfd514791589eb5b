import Randomness

/// A served model as a policy, so that what works with policies, such as a `Solver`, works beside those whom the model answers.
///
/// Its requests wait in the engine's queue as all others do, and are given up where their task is cancelled. `GenerationEngine.run` must be
/// under way. A question can be the last message of a conversation: what was said before then stands in every prompt.
///
///     let policy = EnginePolicy(engine, name: "served", after: AskedConversation(earlier))
///     let means = SolvingMeans(policy, samples: effort.samples, options: options, key: key)
///     let solution = try await effort.solver.solutions(to: [Question(asking: message)], with: means)[0]
public struct EnginePolicy: Policy {
    /// As the model is called.
    public let name: String
    private let engine: any GenerationEngine
    private let conversation: AskedConversation

    /// What one sequence of a request came to.
    private struct Outcome {
        var read: [GeneratedToken] = []
        var written: [GeneratedToken] = []
        var end: StopReason?
    }

    /// A policy that works through an engine.
    ///
    /// - Parameter conversation: What was said before each question, with what the chat template is told beside it.
    public init(_ engine: any GenerationEngine, name: String, after conversation: AskedConversation = AskedConversation([])) {
        (self.engine, self.name, self.conversation) = (engine, name, conversation)
    }

    /// It scores texts, and learns nothing.
    public var capabilities: Set<Capability> { [.logprobs] }
    /// The engine's.
    public var contextLength: Int { engine.contextLength }
    /// The engine's.
    public var endOfTurn: TokenID? { engine.endOfTurn }

    /// The tokens of a text.
    ///
    /// - Throws: `GenerationRefusal.mark` where it spells a mark of the model.
    public func encode(_ text: String) throws -> [TokenID] {
        // An engine begins each text with what the tokenizer puts before all.
        Array(try engine.prompt(of: text).dropFirst(try engine.prompt(of: "").count))
    }

    /// The conversation so far with the text as the user's message, and the opening of the reply.
    ///
    /// - Throws: `ConversationRefusal`.
    public func prompt(for text: String) throws -> [TokenID] {
        var asked = conversation
        asked.turns.append(ConversationTurn(.user, text))
        return try engine.prompt(of: asked)
    }

    /// The conversation so far, continued by another one.
    ///
    /// - Throws: `ConversationRefusal`.
    public func prompt(of next: AskedConversation) throws -> [TokenID] {
        try engine.prompt(
            of: AskedConversation(
                conversation.turns + next.turns, tools: next.tools ?? conversation.tools,
                arguments: next.arguments ?? conversation.arguments))
    }

    /// The user's next message, and the opening of the reply.
    ///
    /// - Throws: `EnginePolicyError.noFollowUp` where the engine cannot tell.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] {
        guard let tokens = engine.followUp(to: text, isClosed: isClosed) else { throw EnginePolicyError.noFollowUp }
        return tokens
    }

    /// The text of tokens, without marks.
    public func decode(_ tokens: [TokenID]) -> String { engine.text(of: tokens) }

    /// Continues each prompt.
    ///
    /// - Throws: `EnginePolicyError`, `CancellationError`, or `GenerationRefusal` where the engine is full or ends.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        // The prompts of a request to the engine have number and length of their continuations in common.
        func form(_ request: SamplingRequest) -> [Int] {
            [request.count, min(options.maximumTokens, contextLength - request.prompt.count)]
        }
        for request in requests {
            try check(length: request.prompt.count, writing: 1)
            guard request.count <= engine.sequencesAtMost else {
                throw EnginePolicyError.tooManySequences(request.count, most: engine.sequencesAtMost)
            }
        }
        var completions: [[Completion]] = []
        while completions.count < requests.count {
            let rest = requests[completions.count...], (first, count) = (form(rest[rest.startIndex]), max(1, rest[rest.startIndex].count))
            let part = rest.prefix(engine.sequencesAtMost / count).prefix { form($0) == first }
            var own = options
            own.maximumTokens = first[1]
            let request = GenerationRequest(
                prompts: part.map(\.prompt), samples: first[0], options: own, keys: part.map(\.key), alternatives: 0)
            let written = first[0] == 0 ? [] : try await outcome(of: request).map(Self.completion)
            completions += part.indices.map { place in
                let start = (place - part.startIndex) * first[0]
                return Array(written[start..<start + first[0]])
            }
        }
        return completions
    }

    /// The logprob of each target after its context, which must not be empty.
    ///
    /// - Throws: As `sample`.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        for sequence in sequences { try check(length: sequence.context.isEmpty ? 0 : sequence.tokenCount, writing: 0) }
        var logprobs: [Logprobs<FullVocabulary>] = []
        while logprobs.count < sequences.count {
            let part = sequences[logprobs.count...].prefix(engine.sequencesAtMost)
            var request = GenerationRequest(
                prompts: part.map { $0.context + $0.targets }, options: SamplingOptions(maximumTokens: 0),
                keys: part.map { _ in SeedTree(root: 0) }, alternatives: 0)
            request.scoresPrompts = true
            logprobs += zip(part, try await outcome(of: request)).map { sequence, outcome in
                Logprobs(outcome.read.suffix(sequence.targets.count).compactMap(\.logprob))
            }
        }
        return logprobs
    }

    private func check(length: Int, writing tokens: Int) throws(EnginePolicyError) {
        guard length > 0, length + tokens <= contextLength else { throw .length(length, context: contextLength) }
    }

    /// Waits for all that comes of a request.
    private func outcome(of request: GenerationRequest) async throws -> [Outcome] {
        let ticket = try engine.submit(request)
        let sequences = await withTaskCancellationHandler {
            var sequences = Array(repeating: Outcome(), count: request.sequences)
            for await event in ticket.events {
                switch event {
                case .prompt(let sequence, let tokens): sequences[sequence].read = tokens
                case .token(let sequence, let token, _): sequences[sequence].written.append(token)
                case .end(let sequence, let reason, _): sequences[sequence].end = reason
                }
            }
            return sequences
        } onCancel: {
            ticket.cancel()
        }
        try Task.checkCancellation()
        guard sequences.allSatisfy({ $0.end != nil }) else { throw GenerationRefusal.stopped }
        return sequences
    }

    private static func completion(_ outcome: Outcome) -> Completion {
        Completion(
            tokens: outcome.written.map(\.token), logprobs: Logprobs(outcome.written.compactMap(\.logprob)), drawnLogprobs: Logprobs([]),
            stopReason: outcome.end ?? .length)
    }
}

/// What a policy cannot ask of an engine.
public enum EnginePolicyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A prompt or a text is empty, or does not fit into the context.
    case length(Int, context: Int)
    /// More continuations of one prompt than the engine takes at once.
    case tooManySequences(Int, most: Int)
    /// The engine cannot tell how a conversation goes on after an answer.
    case noFollowUp

    /// One sentence for people.
    public var description: String {
        switch self {
        case .length(let tokens, let context):
            "a text has \(counted(tokens, "token")), and the served model takes from 1 up to \(context) with what it writes"
        case .tooManySequences(let count, let most):
            "\(count) responses to one question are wanted, and the server takes \(most) at once; lower the effort, or raise --waiting"
        case .noFollowUp: "the served model cannot be asked again after an answer; take a way of answering that begins afresh"
        }
    }
}
