public import Autodidact

/// The tokenization for a remote model: services exchange only tokens.
public protocol RemoteText: Sendable {
    /// The most tokens that the model takes.
    var contextLength: Int { get }
    /// The token that ends a turn of the model.
    var endOfTurn: TokenID? { get }
    /// All tokens that end a response.
    var stopTokens: Set<TokenID> { get }
    /// The tokens of a text; special tokens written in it are ordinary text.
    func encode(_ text: String) throws -> [TokenID]
    /// The tokens of a request to answer a text.
    func prompt(for text: String) throws -> [TokenID]
    /// The tokens of a conversation, with the model's turn opened.
    func prompt(of conversation: AskedConversation) throws -> [TokenID]
    /// The tokens of words and then calls of tools, in the model's own syntax.
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID]
    /// The text of an answer, with its calls in the form `ToolCallForm.tagged`.
    func decodeWithCalls(_ tokens: [TokenID]) -> String
    /// The tokens between a finished turn of the model and its next.
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID]
    /// The text of tokens, without special tokens.
    func decode(_ tokens: [TokenID]) -> String
}

extension RemoteText {
    /// The conversation's transcript as one message.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try prompt(for: conversation.transcript) }

    /// The calls in the tagged form.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try encode(ToolCall.text(words, calling: calls)) }

    /// The text as it is.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { decode(tokens) }
}
