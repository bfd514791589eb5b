import Embeddings

/// Unit vectors with chosen cosines.
enum SyntheticVectors {
    static let dimension = 64

    /// Returns a vector that has `cosine` with the axis `topic`; the rest of it lies on the axis `side`.
    static func vector(_ cosine: Float = 1, topic: Int = 0, side: Int = 1) -> [Float] {
        var vector = [Float](repeating: 0, count: dimension)
        (vector[topic], vector[side]) = (cosine, (1 - cosine * cosine).squareRoot())
        return vector
    }

    /// Returns the reference vectors of an encoder that gives questions on one topic the cosine `related`.
    static func references(related: Float) -> [[Float]] {
        SimilarityScale.referenceSentences.indices.map { vector($0 % 3 == 2 ? related : 1) }
    }

    /// Returns an index whose entries have the ids 0, 1, … and these cosines with `vector()`.
    static func index(_ entries: [(question: String, answer: String, cosine: Float)] = [], related: Float = 0.5) throws -> MeaningIndex {
        var index = MeaningIndex(scale: try SimilarityScale(referenceVectors: references(related: related)))
        for (id, entry) in entries.enumerated() {
            index.insert(
                id: Int64(id), group: "", question: entry.question, answer: entry.answer, vector: vector(entry.cosine, side: id + 1))
        }
        return index
    }

    /// Returns the id of the entry that answers a question with the embedding `vector()`.
    static func match(
        _ question: String, among entries: [(question: String, answer: String, cosine: Float)], related: Float = 0.5
    ) throws -> Int64? {
        var index = try index(entries, related: related)
        return index.search(question, vector: vector(), in: [""], neighbours: 0).match?.id
    }
}
