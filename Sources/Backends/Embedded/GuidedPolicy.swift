public import Autodidact
import LanguageModel

/// A policy that mixes an adapter with its base model, token by token: softmax((1 − w) · log p_base + w · log p_adapter).
///
/// The weight 0 gives the base, 1 the adapter, and more than 1 goes beyond the adapter without training (RLG, arXiv:2508.21016). This mixes
/// two distributions and does not scale the adapter's update. Except at 0 and 1, each token takes two passes over the one copy of the
/// base weights, each with its own KV cache. Prompts have the conversation format of the tuned policy at every weight.
///
/// ```swift
/// let tuned = try await ModelRequest("seedling", adapter: "my-adapter").open(weights: .frozen)
/// let stronger = try GuidedPolicy(tuned, weight: 1.5)
/// let request = SamplingRequest(prompt: stronger.prompt(for: "What is 17 + 25?"), count: 1, key: SeedTree(root: 1))
/// print(stronger.decode(try await stronger.sample([request], options: .greedy(maximumTokens: 32))[0][0].tokens))
/// ```
public struct GuidedPolicy: Policy, ConstrainedPolicy {
    /// The policy with the adapter, whose weights it shares.
    public let tuned: EmbeddedPolicy
    /// w.
    public let weight: Float
    private let sampler: Sampler

    /// The weights that are accepted.
    public static let weights: ClosedRange<Float> = 0...10

    /// The mix of a policy's adapter with its base.
    ///
    /// - Throws: `GuidanceError` if the policy has no adapter, or the weight is not among `weights`.
    public init(_ tuned: EmbeddedPolicy, weight: Float) throws(GuidanceError) {
        try Self.check(weight: weight)
        guard tuned.adapter != nil else { throw .noAdapter(model: tuned.name) }
        (self.tuned, self.weight, sampler) = (tuned, weight, tuned.sampler.guided(weight: weight))
    }

    /// Refuses a weight that is not among `weights`.
    package static func check(weight: Float) throws(GuidanceError) {
        guard weights.contains(weight) else { throw .weightOutOfRange(weight) }
    }

    /// The tuned policy's name, with the weight.
    public var name: String { "\(tuned.name) at guidance \(weight)" }

    /// Logprobs; it cannot be trained.
    public var capabilities: Set<Capability> { [.logprobs] }

    /// Continues each request's prompt from the mix; sample `i` draws from `key("sample", i)`.
    ///
    /// - Throws: `EmbeddedPolicyError`, `CancellationError`.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await sample(requests, options: options, allowed: [], lastIsGreedy: false)
    }

    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        try await tuned.sample(requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy, with: sampler)
    }

    /// The logprob of each target after its context, under the mix.
    ///
    /// - Throws: `EmbeddedPolicyError`, `CancellationError`.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try await tuned.logprobs(of: sequences, guidance: weight)
    }

    /// The model's positions.
    public var contextLength: Int { tuned.contextLength }

    /// The token that ends a turn.
    public var endOfTurn: TokenID? { tuned.endOfTurn }

    /// The tokens of a text.
    public func encode(_ text: String) -> [TokenID] { tuned.encode(text) }

    /// The user's turn that says the text, and the opening of the assistant's.
    public func prompt(for text: String) -> [TokenID] { tuned.prompt(for: text) }

    /// The tokens of a conversation, with the assistant's turn opened.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try tuned.prompt(of: conversation) }

    /// The tokens of words and then calls of tools.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try tuned.encode(words, calling: calls) }

    /// The text of an answer, with its calls in the tagged form.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { tuned.decodeWithCalls(tokens) }

    /// The user's next turn, and the opening of the assistant's next.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID] { tuned.followUp(to: text, isClosed: isClosed) }

    /// The text of tokens, without special tokens.
    public func decode(_ tokens: [TokenID]) -> String { tuned.decode(tokens) }
}

/// An error for a mix of adapter and base that cannot be made.
public enum GuidanceError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The model has no adapter.
    case noAdapter(model: String)
    /// The weight is not among `GuidedPolicy.weights`.
    case weightOutOfRange(Float)

    /// A one-sentence message.
    public var description: String {
        switch self {
        case .noAdapter(let model): "guidance mixes an adapter with its base, and model '\(model)' has none; name one with --adapter"
        case .weightOutOfRange(let weight):
            "--guidance is \(weight); allowed: from \(Int(GuidedPolicy.weights.lowerBound)) up to \(Int(GuidedPolicy.weights.upperBound))"
        }
    }
}
