extension SentenceEmbedding {
    /// Creates an embedding with the direction of a vector; nil if the vector is empty, zero or not finite.
    package init?(normalizing vector: [Float], tokens: Int = 0, isTruncated: Bool = false) {
        let length = vector.reduce(0.0) { $0 + Double($1) * Double($1) }.squareRoot()
        guard length > 0, length.isFinite else { return nil }
        self.init(vector.map { Float(Double($0) / length) }, tokens: tokens, isTruncated: isTruncated)
    }
}
