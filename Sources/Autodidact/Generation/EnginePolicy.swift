import Randomness

/// A policy backed by a serving engine, so that a `Solver` or other user of policies can run alongside the engine's clients.
///
/// Its requests wait in the engine's queue like any others, and are cancelled with their task. `GenerationEngine.run` must be running.
/// A question can be the last message of a conversation; the earlier messages are then part of every prompt.
///
///     let policy = EnginePolicy(engine, name: "served", after: AskedConversation(earlier))
///     let means = SolvingMeans(policy, samples: effort.samples, options: options, key: key)
///     let solution = try await effort.solver.solutions(to: [Question(asking: message)], with: means)[0]
public struct EnginePolicy: Policy {
    /// The model's name.
    public let name: String
    /// The partitions of the prefix cache in which its requests stay.
    public var cacheScopes: [CacheScope] = []
    /// The grammar that its samples follow; nil for none.
    package var constraint: TextConstraint?
    private let engine: any GenerationEngine
    private let conversation: AskedConversation

    /// The result of one sequence of a request.
    private struct Outcome {
        var read: [GeneratedToken] = []
        var written: [GeneratedToken] = []
        var end: StopReason?
    }

    /// A policy that works through an engine.
    ///
    /// - Parameter conversation: The messages before each question, with the tools and arguments for the chat template.
    public init(_ engine: any GenerationEngine, name: String, after conversation: AskedConversation = AskedConversation([])) {
        (self.engine, self.name, self.conversation) = (engine, name, conversation)
    }

    /// Logprobs only; it cannot be trained.
    public var capabilities: Set<Capability> { [.logprobs] }
    /// The engine's context length.
    public var contextLength: Int { engine.contextLength }
    /// The engine's end-of-turn token.
    public var endOfTurn: TokenID? { engine.endOfTurn }

    /// The tokens of a text.
    ///
    /// - Throws: `GenerationRefusal.mark` if the text contains a special token.
    public func encode(_ text: String) throws -> [TokenID] {
        // Drop the tokens, such as BOS, that the engine puts before every text.
        Array(try engine.prompt(of: text).dropFirst(try engine.prompt(of: "").count))
    }

    /// The conversation so far with the text as the user's message, followed by the generation prompt.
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

    /// The user's next message, followed by the generation prompt.
    ///
    /// - Throws: `EnginePolicyError.noFollowUp` if the engine cannot encode follow-up turns.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] {
        guard let tokens = engine.followUp(to: text, isClosed: isClosed) else { throw EnginePolicyError.noFollowUp }
        return tokens
    }

    /// The text of tokens, without special tokens.
    public func decode(_ tokens: [TokenID]) -> String { engine.text(of: tokens) }

    /// Continues each prompt.
    ///
    /// - Throws: `EnginePolicyError`, `CancellationError`, or `GenerationRefusal` if the engine is full or shutting down.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        // All prompts of one engine request share the number of samples and the token limit.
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

    /// Submits a request and collects all its events.
    private func outcome(of request: GenerationRequest) async throws -> [Outcome] {
        var request = request
        request.cacheScopes = cacheScopes
        if let constraint, !request.scoresPrompts {
            (request.constraint, request.continuesText, request.spelledMarks) = (constraint, false, engine.toolCallForm?.marks ?? [])
        }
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

/// An error for a policy request that the engine cannot serve.
public enum EnginePolicyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A prompt or a text is empty, or does not fit into the context.
    case length(Int, context: Int)
    /// More continuations of one prompt than the engine takes at once.
    case tooManySequences(Int, most: Int)
    /// The engine cannot encode a further turn after an answer.
    case noFollowUp

    /// The error message.
    public var description: String {
        switch self {
        case .length(let tokens, let context):
            "a text has \(counted(tokens, "token")), but the served model takes from 1 up to \(context), including its response"
        case .tooManySequences(let count, let most):
            "\(count) responses to one question are wanted, and the server takes \(most) at once; lower the effort, or raise --waiting"
        case .noFollowUp: "the served model does not support follow-up turns after an answer; use a solver that starts afresh"
        }
    }
}
