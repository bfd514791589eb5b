public import Randomness

/// The parameters for sampling tokens from a policy.
///
/// ```swift
/// let creative = SamplingOptions(temperature: 1, topP: 0.95, maximumTokens: 256, stopStrings: ["\n\n"])
/// let mostProbable = SamplingOptions.greedy(maximumTokens: 256)
/// ```
public struct SamplingOptions: Sendable, Hashable, Codable {
    /// Divides the logits; 0 means greedy (the most probable token, the lowest index on a tie).
    public var temperature: Float
    /// Keeps this many most probable tokens; 0 keeps all.
    public var topK: Int
    /// Keeps the fewest most probable tokens whose probabilities reach this sum; 1 keeps all.
    public var topP: Float
    /// The most tokens a completion may have.
    public var maximumTokens: Int
    /// Strings that end a completion and remain part of it; the end-of-text token always ends it.
    public var stopStrings: [String]

    /// Creates options; the defaults sample from the model's unmodified distribution.
    public init(temperature: Float = 1, topK: Int = 0, topP: Float = 1, maximumTokens: Int, stopStrings: [String] = []) {
        self.temperature = temperature
        self.topK = topK
        self.topP = topP
        self.maximumTokens = maximumTokens
        self.stopStrings = stopStrings
    }

    /// Options for greedy decoding.
    public static func greedy(maximumTokens: Int) -> SamplingOptions {
        SamplingOptions(temperature: 0, maximumTokens: maximumTokens)
    }
}

/// A request for `count` completions of a prompt; sample `i` draws from the stream `key("sample", i)`.
///
/// ```swift
/// let requests = try problems.map {
///     SamplingRequest(prompt: try policy.prompt(asking: $0.question), count: 4, key: seed(named: $0.id))
/// }
/// let groups = try await policy.sample(requests, options: SamplingOptions(maximumTokens: 64))
/// let texts = groups.map { $0.map { policy.decode($0.tokens) } }
/// ```
public struct SamplingRequest: Sendable, Hashable {
    /// The tokens that the policy continues.
    public let prompt: [TokenID]
    /// How many continuations are wanted.
    public let count: Int
    /// The key of the random draws; they depend on nothing else.
    public let key: SeedTree

    /// A request for `count` continuations of `prompt`.
    public init(prompt: [TokenID], count: Int, key: SeedTree) {
        self.prompt = prompt
        self.count = count
        self.key = key
    }
}
