import Autodidact

/// The entries of one group of a `MeaningIndex`, with the threshold that is calibrated on them.
struct EntryGroup: Sendable {
    struct Entry: Sendable {
        let id: Int64
        let question: String
        let answer: String
        let vector: QuantizedVector
        /// A hash of the question; the entries with the smallest are the sample for calibration.
        let key: UInt64

        init(id: Int64, question: String, answer: String, vector: [Float]) {
            (self.id, self.question, self.answer, self.vector) = (id, question, answer, QuantizedVector(vector))
            key = ContentHash.digest(of: question.utf8).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        }
    }

    /// The entries, in an order on which no result depends.
    private(set) var entries: [Entry] = []
    /// The threshold, and the largest key whose insertion or removal changes the sample.
    private var calibration: (threshold: Float, lastKey: UInt64)?

    private static let sampleSize = 1024
    private static let probeCount = 256
    private static let rivalsPerProbe = 4
    private static let quantile = 0.7

    mutating func append(_ entry: Entry) {
        invalidateCalibration(for: entry)
        entries.append(entry)
    }

    /// Removes an entry, and moves the last one to its place.
    mutating func remove(at slot: Int) {
        invalidateCalibration(for: entries[slot])
        entries.swapAt(slot, entries.count - 1)
        entries.removeLast()
    }

    /// Returns the scaled similarity that 70 % of the entries do not exceed with any entry of another answer.
    ///
    /// Each probe stands for a question whose answer the memory lacks. Pairs with a conflict do not count, since they never match.
    mutating func threshold(on scale: SimilarityScale) -> Float {
        if let calibration { return calibration.threshold }
        var shortlist = Shortlist<(key: UInt64, id: Int64, slot: Int)>(capacity: Self.sampleSize) { ($0.key, $0.id) < ($1.key, $1.id) }
        for slot in entries.indices { shortlist.offer((entries[slot].key, entries[slot].id, slot)) }
        let sample = shortlist.elements.map { entries[$0.slot] }
        let similarities = sample.prefix(Self.probeCount).map { Self.nearestRival(of: $0, in: sample, on: scale) }.sorted()
        let threshold = min(similarities[Int(Self.quantile * Double(similarities.count - 1))], SimilarityScale.thresholds.upperBound)
        calibration = (threshold, shortlist.limit?.key ?? .max)
        return threshold
    }

    private mutating func invalidateCalibration(for entry: Entry) {
        if let calibration, entry.key <= calibration.lastKey { self.calibration = nil }
    }

    /// Returns the scaled similarity of the nearest entry with another answer and no conflict, or the lowest threshold if that is more.
    private static func nearestRival(of probe: Entry, in sample: [Entry], on scale: SimilarityScale) -> Float {
        let lowest = SimilarityScale.thresholds.lowerBound
        var rivals = Shortlist<(similarity: Float, slot: Int)>(capacity: rivalsPerProbe) { $0.similarity > $1.similarity }
        for slot in sample.indices {
            let similarity = scale.scaled(probe.vector.cosine(with: sample[slot].vector))
            if similarity >= lowest, sample[slot].answer != probe.answer { rivals.offer((similarity, slot)) }
        }
        guard !rivals.elements.isEmpty, let question = QuestionTerms(probe.question) else { return lowest }
        let nearest = rivals.elements.first { rival in
            QuestionTerms(sample[rival.slot].question).map { QuestionDifference(question: question, entry: $0).conflict == nil } ?? false
        }
        return nearest?.similarity ?? lowest
    }
}
