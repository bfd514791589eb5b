/// A model that maps texts to embeddings, whose dot product is high if the texts have the same meaning.
public protocol SentenceEncoder: Sendable {
    /// The model's name for clients.
    var name: String { get }
    /// An identifier of the model; embeddings can be compared only if it is equal.
    var identity: String { get }

    /// Returns the embedding of each text, which does not depend on the other texts.
    func embeddings(of texts: [String]) async throws -> [SentenceEmbedding]
}

/// The embedding of one text.
public struct SentenceEmbedding: Sendable, Hashable {
    /// A vector of length 1.
    public var vector: [Float]
    /// The number of tokens that the encoder read; 0 if it is unknown.
    public var tokens: Int
    /// Whether the text was longer than the encoder's context, so that its end was ignored.
    public var isTruncated: Bool

    /// Creates an embedding.
    public init(_ vector: [Float], tokens: Int = 0, isTruncated: Bool = false) {
        (self.vector, self.tokens, self.isTruncated) = (vector, tokens, isTruncated)
    }
}
