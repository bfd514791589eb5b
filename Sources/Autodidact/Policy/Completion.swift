/// A sampled continuation with its exact tokens.
public struct Completion: Sendable, Hashable, Codable {
    /// The sampled tokens, including the end-of-text token.
    public let tokens: [TokenID]
    /// [T], nats: under the model's own distribution; empty if an inference-only backend does not report them.
    public let logprobs: Logprobs<FullVocabulary>
    /// [T], nats: under the distribution that was drawn from.
    ///
    /// Zeros for greedy decoding; empty if the backend does not report them.
    public let drawnLogprobs: Logprobs<AfterTruncation>
    /// Why it ended.
    public let stopReason: StopReason
    /// The reason why the completion is missing, for example because an endpoint refused the prompt; nil if it is present.
    public let missing: String?

    /// A completion as a sampler returns it.
    public init(
        tokens: [TokenID], logprobs: Logprobs<FullVocabulary>, drawnLogprobs: Logprobs<AfterTruncation>, stopReason: StopReason,
        missing: String? = nil
    ) {
        self.missing = missing
        self.tokens = tokens
        self.logprobs = logprobs
        self.drawnLogprobs = drawnLogprobs
        self.stopReason = stopReason
    }
}

extension Completion {
    /// A placeholder for a completion that the backend did not return.
    public static func missing(_ reason: String) -> Completion {
        Completion(tokens: [], logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .length, missing: reason)
    }
}

/// The reason why a completion ended.
public enum StopReason: String, Sendable, Hashable, Codable {
    /// The policy wrote its end-of-text token, which is the completion's last token.
    case endOfText
    /// One of the stop strings was written.
    case stopString
    /// `maximumTokens` or the policy's context was reached.
    case length
}
