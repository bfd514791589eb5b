/// Questions with their answers, searched by the meaning of a new question.
///
/// A result depends only on the entries of the groups that the search names, not on the order of insertions and removals.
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
    }

    package let scale: SimilarityScale
    private var groups: [GroupName: EntryGroup] = [:]
    private var places: [Int64: (group: GroupName, slot: Int)] = [:]

    /// Creates an empty index.
    package init(scale: SimilarityScale) { self.scale = scale }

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
        let thresholds = names.map { groups[$0]?.thresholds(on: scale) ?? EntryGroup.Thresholds() }
        let hits = nearest(max(neighbours, MatchRule.candidateCount), to: QuantizedVector(vector), in: names)
        let found = hits.map {
            Neighbour(id: $0.entry.id, similarity: $0.cosine, isExample: scale.scaled($0.cosine) >= SimilarityScale.related)
        }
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
