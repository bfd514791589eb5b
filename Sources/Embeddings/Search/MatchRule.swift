/// The rule that decides whether one of the nearest entries may answer a question word for word.
///
/// An entry answers if its wording has no conflict with the question, if it is similar enough alone or other entries support its answer,
/// and if no entry with another answer is about as near.
struct MatchRule {
    /// One of the nearest entries.
    struct Candidate {
        let id: Int64
        let answer: String
        /// The position of its group among those searched.
        let rank: Int
        /// The scaled similarity.
        let similarity: Float
        /// The calibrated threshold of its group.
        let threshold: Float
        let difference: QuestionDifference
    }

    /// The number of nearest entries that the rule reads.
    static let candidateCount = 16
    /// The number of related entries with one answer from which the calibrated threshold suffices.
    private static let quorum = 3

    /// The related entries, nearest first.
    let candidates: [Candidate]

    /// Returns the nearest safe entry and the scaled similarity that it had to reach.
    func match() -> (id: Int64, threshold: Float)? {
        for candidate in candidates where candidate.difference.conflict == nil {
            var required = candidate.difference.requiredSimilarity(calibrated: candidate.threshold)
            if candidate.similarity < required, isSupported(candidate) { required = candidate.threshold }
            if candidate.similarity >= required, !candidates.contains(where: { contests($0, candidate) }) {
                return (candidate.id, required)
            }
        }
        return nil
    }

    /// Returns whether several entries have the candidate's answer, and the question is no reversed or qualified form of any of them.
    private func isSupported(_ candidate: Candidate) -> Bool {
        let allies = candidates.filter { $0.answer == candidate.answer }
        guard allies.count >= Self.quorum else { return false }
        return !allies.contains { ally in
            if let conflict = ally.difference.conflict { return conflict == .reversal && ally.similarity > candidate.similarity }
            let (added, dropped) = (ally.difference.added, ally.difference.dropped)
            // A small change matters if it brings a term that no entry of the answer has, or omits one that all have.
            guard added.count + dropped.count <= 2, dropped.count <= 1 else { return false }
            if added.isEmpty { return dropped.contains { term in allies.allSatisfy { $0.difference.entry.has(term) } } }
            return added.contains { term in !allies.contains { $0.difference.entry.has(term) } }
        }
    }

    /// Returns whether a rival is too near for the candidate to be safe; within the margin, the earlier group wins.
    private func contests(_ rival: Candidate, _ candidate: Candidate) -> Bool {
        guard rival.answer != candidate.answer, rival.difference.conflict == nil else { return false }
        if candidate.difference.hasSameTerms, !rival.difference.hasSameTerms { return false }
        return rival.similarity > candidate.similarity + (rival.rank > candidate.rank ? 1 : -1) * SimilarityScale.margin
    }
}
