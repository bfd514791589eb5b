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

    /// The limits that a group's entries set for a match, on the scale of similarities.
    struct Thresholds: Sendable {
        /// The similarity that a single wording needs at least.
        var single = SimilarityScale.thresholds.lowerBound
        /// The `MatchRule.score` that an answer with several wordings needs.
        var score = SimilarityScale.scores.lowerBound
    }

    /// The entries, in an order on which no result depends.
    private(set) var entries: [Entry] = []
    /// The thresholds, and the largest key whose insertion or removal changes the sample.
    private var calibration: (thresholds: Thresholds, lastKey: UInt64)?
    /// The certified rule, and the changes that it outlasts.
    private var certification: (rule: CertifiedRule, changes: Int)?

    private static let sampleSize = 1024
    private static let probeCount = 256
    private static let rivalsPerProbe = 4
    /// The shares of the probes that stay below each threshold.
    private static let quantiles = (single: 0.7, score: 0.93)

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

    /// Returns the thresholds that most entries do not reach with entries of other answers.
    ///
    /// Each probe stands for a question whose answer the memory lacks. Pairs with a conflict do not count, since they never match.
    mutating func thresholds(on scale: SimilarityScale) -> Thresholds {
        if let calibration { return calibration.thresholds }
        var shortlist = Shortlist<(key: UInt64, id: Int64, slot: Int)>(capacity: Self.sampleSize) { ($0.key, $0.id) < ($1.key, $1.id) }
        for slot in entries.indices { shortlist.offer((entries[slot].key, entries[slot].id, slot)) }
        let sample = shortlist.elements.map { entries[$0.slot] }
        let reached = sample.prefix(Self.probeCount).map { Self.reached(by: $0, in: sample, on: scale) }
        func quantile(_ share: Double, of values: [Float]) -> Float { values.sorted()[Int(share * Double(values.count - 1))] }
        let thresholds = Thresholds(
            single: min(quantile(Self.quantiles.single, of: reached.map(\.single)), SimilarityScale.thresholds.upperBound),
            score: min(quantile(Self.quantiles.score, of: reached.map(\.score)), SimilarityScale.scores.upperBound))
        calibration = (thresholds, shortlist.limit?.key ?? .max)
        return thresholds
    }

    /// Returns the certified rule, which is renewed once a twentieth of the entries have changed.
    mutating func rule(for accuracy: Double, on scale: SimilarityScale) -> CertifiedRule {
        if let certification, certification.changes >= 0 { return certification.rule }
        let rule = CertifiedRule(accuracy: accuracy, for: entries, on: scale)
        certification = (rule, entries.count / 20)
        return rule
    }

    private mutating func invalidateCalibration(for entry: Entry) {
        certification?.changes -= 1
        if let calibration, entry.key <= calibration.lastKey { self.calibration = nil }
    }

    /// Returns the similarity and the score of the nearest entry with another answer and no conflict, and at least the lowest thresholds.
    private static func reached(by probe: Entry, in sample: [Entry], on scale: SimilarityScale) -> Thresholds {
        var rivals = Shortlist<(similarity: Float, slot: Int)>(capacity: MatchRule.candidateCount) { $0.similarity > $1.similarity }
        for slot in sample.indices {
            let similarity = scale.scaled(probe.vector.cosine(with: sample[slot].vector))
            if similarity >= SimilarityScale.related, sample[slot].answer != probe.answer { rivals.offer((similarity, slot)) }
        }
        let (lowest, near) = (Thresholds(), rivals.elements.prefix(rivalsPerProbe).prefix { $0.similarity >= Thresholds().single })
        guard let first = near.first, let question = QuestionTerms(probe.question) else { return lowest }
        let nearest = near.first { rival in
            QuestionTerms(sample[rival.slot].question).map { QuestionDifference(question: question, entry: $0).conflict == nil } ?? false
        }
        guard let nearest else { return lowest }
        let next = rivals.elements.first { sample[$0.slot].answer != sample[first.slot].answer }
        return Thresholds(single: nearest.similarity, score: max(lowest.score, MatchRule.score(first.similarity, rival: next?.similarity)))
    }
}
