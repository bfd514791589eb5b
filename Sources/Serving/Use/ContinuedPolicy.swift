import Autodidact

/// A policy whose prompts continue a conversation, so that a solver can answer the conversation's last message.
struct ContinuedPolicy: ForwardingPolicy {
    let wrapped: any Policy
    /// The messages before each question, with the tools and arguments for the chat template.
    let earlier: AskedConversation

    func prompt(for text: String) throws -> [TokenID] { try prompt(of: AskedConversation([ConversationTurn(.user, text)])) }

    func prompt(of next: AskedConversation) throws -> [TokenID] {
        try wrapped.prompt(
            of: AskedConversation(
                earlier.turns + next.turns, tools: next.tools ?? earlier.tools, arguments: next.arguments ?? earlier.arguments))
    }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await wrapped.sample(requests, options: options)
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await wrapped.logprobs(of: sequences) }
}
