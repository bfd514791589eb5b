/// The rule that decides whether one of the nearest entries may answer a question word for word.
///
/// An entry answers if its wording has no conflict with the question, and either it is similar enough alone with no other answer about as
/// near, or its answer has several wordings and a high enough `score`.
struct MatchRule {
    /// One of the nearest entries.
    struct Candidate {
        let id: Int64
        let answer: String
        /// The position of its group among those searched.
        let rank: Int
        /// The scaled similarity.
        let similarity: Float
        /// The calibrated thresholds of its group.
        let thresholds: EntryGroup.Thresholds
        let difference: QuestionDifference
    }

    /// The number of nearest entries that the rule reads.
    static let candidateCount = 32
    /// The number of related wordings from which an answer is scored, and from which the nearest alone tests for qualifiers.
    private static let wordings = (several: 3, many: 5)

    /// The related entries, nearest first.
    let candidates: [Candidate]

    /// Returns a safe entry and the scaled similarity that it, or the nearest wording of its answer, had to reach.
    func match() -> (id: Int64, threshold: Float)? {
        let fitting = candidates.filter { $0.difference.conflict == nil }
        for candidate in fitting {
            let required = candidate.difference.requiredSimilarity(calibrated: candidate.thresholds.single)
            if candidate.similarity >= required, !fitting.contains(where: { contests($0, candidate) }) { return (candidate.id, required) }
        }
        guard let nearest = candidates.first, let entry = fitting.first(where: { $0.answer == nearest.answer }), isSupported(entry) else {
            return nil
        }
        let rival = max(candidates.first { $0.answer != nearest.answer }?.similarity ?? 0, SimilarityScale.related)
        // The similarity at which the score reaches its threshold.
        let required = max((2 * nearest.thresholds.score + rival) / 3, rival + SimilarityScale.margin)
        return nearest.similarity >= required ? (entry.id, required) : nil
    }

    /// Returns the similarity of an answer's nearest wording plus half of its lead over the nearest entry with another answer.
    ///
    /// A question whose answer the memory lacks is usually about as near to several answers.
    static func score(_ similarity: Float, rival: Float?) -> Float {
        similarity + (similarity - max(rival ?? 0, SimilarityScale.related)) / 2
    }

    /// Returns whether several entries have the candidate's answer, and the question is no reversed or qualified form of them.
    private func isSupported(_ candidate: Candidate) -> Bool {
        let allies = candidates.filter { $0.answer == candidate.answer }
        guard allies.count >= Self.wordings.several else { return false }
        // Among many wordings, some differ from any paraphrase by a term or two.
        let (tested, smallChange) = allies.count < Self.wordings.many ? (allies[...], 2) : (allies.prefix(1), 1)
        return !tested.contains { ally in
            if let conflict = ally.difference.conflict { return conflict == .reversal && ally.similarity > candidate.similarity }
            let (added, dropped) = (ally.difference.added, ally.difference.dropped)
            // A small change matters if it brings a term that no entry of the answer has, or omits one that all have.
            guard added.count + dropped.count <= smallChange, dropped.count <= 1 else { return false }
            if added.isEmpty { return dropped.contains { term in allies.allSatisfy { $0.difference.entry.has(term) } } }
            return added.contains { term in !allies.contains { $0.difference.entry.has(term) } }
        }
    }

    /// Returns whether a rival is too near for the candidate to be safe; within the margin, the earlier group wins.
    private func contests(_ rival: Candidate, _ candidate: Candidate) -> Bool {
        guard rival.answer != candidate.answer else { return false }
        if candidate.difference.hasSameTerms, !rival.difference.hasSameTerms { return false }
        return rival.similarity > candidate.similarity + (rival.rank > candidate.rank ? 1 : -1) * SimilarityScale.margin
    }
}
