public import Randomness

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
    /// The partitions of the prefix cache for every prompt, by ascending start; empty for the partition of all requests without one.
    public var cacheScopes: [CacheScope] = []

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

/// A partition of a prefix cache, which keeps clients from learning each other's prompts by `cachedTokens` or by timing.
///
/// Two requests share a token's keys and values only if their tokens and their scopes are equal up to that token.
public struct CacheScope: Sendable, Hashable {
    /// The name of the partition.
    public var name: String
    /// The position of the first token in it.
    public var start: Int

    /// Creates a scope.
    public init(_ name: String, from start: Int = 0) { (self.name, self.start) = (name, start) }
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
