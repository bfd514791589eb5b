/// A backend capability beyond sampling; a recipe that needs a missing one is refused before the run starts.
public enum Capability: String, Sendable, Hashable, Codable, CaseIterable {
    /// Returns the logprob of every token of given sequences.
    case logprobs
    /// Accumulates gradients and takes optimiser steps.
    case training
    /// Saves and restores its whole learning state.
    case snapshots
}

/// A language model that samples and scores token sequences.
///
/// Laws, checked by `PolicyLaws` for each implementation: equal requests and weights give equal completions; a completion's
/// `logprobs` equal those of `logprobs(of:)` for the same tokens (within 1e-5 on the embedded engine); decoding an encoded text
/// gives the text back.
///
/// ```swift
/// let question = try policy.prompt(for: "What is 17 + 25?")
/// let answer = ScoredSequence(context: question, targets: try policy.turn(saying: "42"))
/// let logprob = try await policy.logprobs(of: [answer])[0].sum  // nats, of the whole answer
/// ```
public protocol Policy: Sendable {
    /// The name it was opened by, such as `seedling` or a directory.
    var name: String { get }
    /// The capabilities of its backend.
    var capabilities: Set<Capability> { get }
    /// The most tokens a sequence may have, prompt included.
    var contextLength: Int { get }

    /// Whether it decodes greedily at temperature 0; some remote models do not accept that temperature.
    var drawsGreedily: Bool { get }

    /// Whether its responses start inside a reasoning block that its prompts do not show, as when a server's template opens one.
    var opensThoughts: Bool { get }

    /// The token that ends a turn of the policy; nil if there is no such token.
    var endOfTurn: TokenID? { get }

    /// The tokens of a text; special tokens written in it are ordinary text.
    func encode(_ text: String) throws -> [TokenID]

    /// The tokens of a prompt in the model's usual format: for a chat model, a user turn followed by the generation prompt.
    func prompt(for text: String) throws -> [TokenID]

    /// The tokens of a conversation, followed by the generation prompt.
    func prompt(of conversation: AskedConversation) throws -> [TokenID]

    /// The tokens of a text followed by tool calls in the model's own syntax, without the end-of-turn token.
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID]

    /// The text of a response, with its tool calls in the form `ToolCallForm.tagged`.
    func decodeWithCalls(_ tokens: [TokenID]) -> String

    /// The tokens between two turns of the policy: a user turn with the text, followed by the generation prompt.
    ///
    /// - Parameter isClosed: Whether the policy's turn ended with its end-of-text token; if it was truncated, that token is added.
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID]

    /// The text of tokens, without special tokens.
    func decode(_ tokens: [TokenID]) -> String

    /// Continues each request's prompt `count` times. The result is in the order of the requests, then of the samples.
    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]]

    /// The logprob, under the model's own distribution, of each token of `targets` after its context.
    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>]
}

extension Policy {
    /// The tokens of a policy turn with the given text, followed by the end-of-turn token if there is one.
    ///
    /// - Throws: Any error of `encode`.
    public func turn(saying text: String) throws -> [TokenID] { try encode(text) + [endOfTurn].compactMap(\.self) }

    /// The conversation's transcript as one prompt, for models without a chat format.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try prompt(for: conversation.transcript) }

    /// The calls in the tagged form.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try encode(ToolCall.text(words, calling: calls)) }

    /// The text as it is.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { decode(tokens) }

    /// True by default.
    public var drawsGreedily: Bool { true }

    /// False by default: the end of the prompt shows whether a reasoning block is open.
    public var opensThoughts: Bool { false }

    /// None.
    public var endOfTurn: TokenID? { nil }

    /// The text itself, for models without a chat format.
    ///
    /// - Throws: `ConversationRefusal.images` if the text shows an image.
    public func prompt(for text: String) throws -> [TokenID] {
        try ConversationRefusal.refuseImages(in: text)
        return try encode(text)
    }

    /// The text itself, for models without a chat format.
    ///
    /// - Throws: `ConversationRefusal.images` if the text shows an image.
    public func followUp(to text: String, isClosed: Bool) throws -> [TokenID] {
        try ConversationRefusal.refuseImages(in: text)
        return try encode(text)
    }
}

/// A token's index in its policy's vocabulary.
public typealias TokenID = Int32

/// A policy whose intermediate layers can be decoded through the final norm and head (the logit lens).
///
/// An early exit is a policy like any other: it samples, scores and is judged. Law: the exit after the last layer answers as the policy
/// itself does.
public protocol EarlyExitPolicy: Policy {
    /// The number of transformer blocks.
    var layers: Int { get }

    /// The current policy, truncated after the given number of blocks, from 1 to `layers`.
    func exit(afterLayer layer: Int) async throws -> any Policy
}
