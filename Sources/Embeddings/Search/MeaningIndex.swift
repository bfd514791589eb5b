/// Questions with their answers, searched by the meaning of a new question.
///
/// Under the fixed rule, a result depends only on the entries of the groups that the search names, not on their order.
/// Similarities and thresholds are cosines of the encoder. Every vector must have `scale.dimension` components.
package struct MeaningIndex: Sendable {
    /// An entry near the question.
    package struct Neighbour: Sendable, Hashable {
        package let id: Int64
        package let similarity: Float
        /// Whether the entry is near enough to be an example in a prompt.
        package let isExample: Bool
    }

    /// The outcome of a search.
    package struct Result: Sendable, Hashable {
        /// The entry whose answer is safe to give word for word; it need not be the nearest.
        package let match: Neighbour?
        /// The similarity that the match had to reach; without a match, the calibrated threshold of the nearest entry's group.
        package let threshold: Float
        /// The nearest entries, nearest first; ties go to the earlier group, then to the smaller id.
        package let neighbours: [Neighbour]
        /// Whether an accuracy was asked for, and the nearest entry's group cannot certify it.
        package var isUncertified = false
    }

    package let scale: SimilarityScale
    private let accuracy: Double?
    private var groups: [GroupName: EntryGroup] = [:]
    private var places: [Int64: (group: GroupName, slot: Int)] = [:]

    /// Creates an empty index.
    ///
    /// - Parameter accuracy: The share of the matches that is certified to be right; nil for the fixed rule.
    package init(scale: SimilarityScale, accuracy: Double? = nil) {
        self.scale = scale
        self.accuracy = accuracy
    }

    /// The number of entries in all groups.
    package var count: Int { places.count }

    /// Adds an entry, or replaces the one with its id, in amortised constant time.
    package mutating func insert(id: Int64, group: String, question: String, answer: String, vector: [Float]) {
        precondition(vector.count == scale.dimension, "the vector is not from the index's encoder")
        remove(id: id)
        let group = GroupName(group.utf8)
        places[id] = (group, groups[group]?.entries.count ?? 0)
        groups[group, default: EntryGroup()].append(EntryGroup.Entry(id: id, question: question, answer: answer, vector: vector))
    }

    /// Removes the entry with this id, if there is one, in constant time.
    package mutating func remove(id: Int64) {
        guard let (group, slot) = places.removeValue(forKey: id) else { return }
        if let last = groups[group]?.entries.last?.id { places[last]?.slot = slot }
        groups[group]?.remove(at: slot)
        if groups[group]?.entries.isEmpty == true { groups[group] = nil }
    }

    /// Returns the safe match among the entries of the named groups, and up to `neighbours` nearest entries.
    ///
    /// The time is linear in the entries of those groups. A group whose sample has changed is calibrated again, at a bounded cost.
    package mutating func search(_ question: String, vector: [Float], in names: [String], neighbours: Int) -> Result {
        precondition(vector.count == scale.dimension, "the vector is not from the index's encoder")
        precondition(neighbours >= 0, "the number of neighbours is negative")
        let (scale, names) = (scale, names.map { GroupName($0.utf8) })
        let hits = nearest(max(neighbours, MatchRule.candidateCount), to: QuantizedVector(vector), in: names)
        let found = hits.map {
            Neighbour(id: $0.entry.id, similarity: $0.cosine, isExample: scale.scaled($0.cosine) >= SimilarityScale.related)
        }
        if let accuracy, let nearest = hits.first, let rule = groups[names[nearest.rank]]?.rule(for: accuracy, on: scale) {
            // The entry of a narrower audience, such as a user's own correction, is not outvoted.
            let isContested = hits.contains {
                $0.rank < nearest.rank && $0.entry.answer != nearest.entry.answer
                    && scale.scaled($0.cosine) > scale.scaled(nearest.cosine) - SimilarityScale.margin
            }
            let voters = hits.prefix(MatchRule.candidateCount).map { (scale.scaled($0.cosine), $0.entry) }
            let match = isContested ? nil : rule.match(for: question, among: voters)
            return Result(
                match: found.first { $0.id == match?.id }, threshold: scale.cosine(of: rule.leastSimilarity),
                neighbours: Array(found.prefix(neighbours)), isUncertified: rule.threshold == nil)
        }
        let thresholds = names.map { groups[$0]?.thresholds(on: scale) ?? EntryGroup.Thresholds() }
        let related = hits.prefix(min(MatchRule.candidateCount, found.count(where: \.isExample)))
        let match = QuestionTerms(question).flatMap { asked in
            let candidates = related.compactMap { hit in
                QuestionTerms(hit.entry.question).map {
                    MatchRule.Candidate(
                        id: hit.entry.id, answer: hit.entry.answer, rank: hit.rank, similarity: scale.scaled(hit.cosine),
                        thresholds: thresholds[hit.rank], difference: QuestionDifference(question: asked, entry: $0))
                }
            }
            return MatchRule(candidates: candidates).match()
        }
        let threshold = match?.threshold ?? hits.first.map { thresholds[$0.rank].single } ?? SimilarityScale.thresholds.lowerBound
        return Result(
            match: found.first { $0.id == match?.id }, threshold: scale.cosine(of: threshold), neighbours: Array(found.prefix(neighbours)))
    }

    /// The bytes of a name; as strings, two users whose names differ only in Unicode normalisation would share a group.
    private typealias GroupName = [UInt8]
    private typealias Hit = (cosine: Float, rank: Int, entry: EntryGroup.Entry)

    private func nearest(_ count: Int, to vector: QuantizedVector, in names: [GroupName]) -> [Hit] {
        var hits = Shortlist<Hit>(capacity: count) { (-$0.cosine, $0.rank, $0.entry.id) < (-$1.cosine, $1.rank, $1.entry.id) }
        var lowest = -Float.infinity
        for (rank, name) in names.enumerated() where !names[..<rank].contains(name) {
            guard let entries = groups[name]?.entries else { continue }
            for slot in entries.indices {
                let cosine = vector.cosine(with: entries[slot].vector)
                guard cosine >= lowest else { continue }
                hits.offer((cosine, rank, entries[slot]))
                lowest = hits.limit?.cosine ?? lowest
            }
        }
        return hits.elements
    }
}
