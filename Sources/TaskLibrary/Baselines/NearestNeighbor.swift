/// A cheap baseline for any kind of answer: the most similar known text, by the cosine of `TextFeatures`.
package struct NearestNeighbor: Sendable {
    private let features: TextFeatures
    /// The inverted index: the texts that have feature `f` are `postings[starts[f]..<starts[f + 1]]`.
    private let postings: [Int32]
    private let starts: [Int32]
    /// For each text, the factors that scale its word terms and its character terms so that the whole vector has unit length.
    private let scales: [(word: Float, character: Float)]

    /// Indexes the texts.
    package init(texts: [String]) {
        let (features, vectors) = TextFeatures.fit(texts)
        var starts = [Int32](repeating: 0, count: features.weights.count + 1)
        for vector in vectors { for id in vector.ids { starts[Int(id) + 1] += 1 } }
        for id in features.weights.indices { starts[id + 1] += starts[id] }
        var (postings, next) = ([Int32](repeating: 0, count: Int(starts[features.weights.count])), starts)
        for (text, vector) in vectors.enumerated() {
            for id in vector.ids {
                postings[Int(next[Int(id)])] = Int32(text)
                next[Int(id)] += 1
            }
        }
        (self.features, self.postings, self.starts) = (features, postings, starts)
        scales = vectors.map { vector in
            let length: Float = vector.wordScale > 0 && vector.characterScale > 0 ? Float(2).squareRoot() : 1
            return (vector.wordScale / length, vector.characterScale / length)
        }
    }

    /// The index of the most similar text, the first of equally similar ones; nil if no text shares a term with this one.
    package func index(nearestTo text: String) -> Int? {
        let vector = features.vector(of: text)
        let (words, characters) = (products(of: vector.ids[..<vector.wordCount]), products(of: vector.ids[vector.wordCount...]))
        var best: (index: Int?, similarity: Float) = (nil, 0)
        for (index, scale) in scales.enumerated() {
            let similarity = words[index] * scale.word * vector.wordScale + characters[index] * scale.character * vector.characterScale
            if similarity > best.similarity { best = (index, similarity) }
        }
        return best.index
    }

    /// The unscaled dot product of these features with each text.
    private func products(of ids: ArraySlice<Int32>) -> [Float] {
        var sums = [Float](repeating: 0, count: scales.count)
        for id in ids.lazy.map({ Int($0) }) {
            let square = features.weights[id] * features.weights[id]
            for place in Int(starts[id])..<Int(starts[id + 1]) { sums[Int(postings[place])] += square }
        }
        return sums
    }
}
