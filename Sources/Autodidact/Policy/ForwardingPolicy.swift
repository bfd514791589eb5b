/// A policy that wraps another, and leaves its description and its tokenizer to that one.
package protocol ForwardingPolicy: Policy {
    /// The policy that is wrapped.
    var wrapped: any Policy { get }
}

extension ForwardingPolicy {
    package var name: String { wrapped.name }
    package var capabilities: Set<Capability> { wrapped.capabilities }
    package var contextLength: Int { wrapped.contextLength }
    package var drawsGreedily: Bool { wrapped.drawsGreedily }
    package var opensThoughts: Bool { wrapped.opensThoughts }
    package var endOfTurn: TokenID? { wrapped.endOfTurn }

    package func encode(_ text: String) throws -> [TokenID] { try wrapped.encode(text) }
    package func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try wrapped.encode(words, calling: calls) }
    package func prompt(for text: String) throws -> [TokenID] { try wrapped.prompt(for: text) }
    package func prompt(of conversation: AskedConversation) throws -> [TokenID] { try wrapped.prompt(of: conversation) }
    package func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try wrapped.followUp(to: text, isClosed: isClosed) }
    package func decode(_ tokens: [TokenID]) -> String { wrapped.decode(tokens) }
    package func decodeWithCalls(_ tokens: [TokenID]) -> String { wrapped.decodeWithCalls(tokens) }
}
