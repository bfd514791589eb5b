/// The difference in wording between a question and an entry's question.
struct QuestionDifference {
    /// A difference that changes the answer however similar the embeddings are.
    enum Conflict {
        /// Another number, code, name, day, month, owner or kind of question, or a negation.
        case detail
        /// An opposite word, or exchanged roles as in "from A to B" and "from B to A".
        case reversal
    }

    /// The terms of the entry's question.
    let entry: QuestionTerms
    /// The terms that only the question has.
    let added: [QuestionTerms.Term]
    /// The terms that only the entry has.
    let dropped: [QuestionTerms.Term]
    private(set) var conflict: Conflict?
    private let question: QuestionTerms
    /// Whether the languages differ, so that only listed words and numbers can be compared.
    private let isTranslation: Bool

    init(question: QuestionTerms, entry: QuestionTerms) {
        (self.question, self.entry) = (question, entry)
        added = question.terms.filter { !entry.has($0) }
        dropped = entry.terms.filter { !question.has($0) }
        // Two texts in an unknown language may each resemble another known one; their common words reveal that.
        let (asked, stored) = (Set(question.words), Set(entry.words))
        isTranslation =
            question.language != nil && entry.language != nil && question.language != entry.language
            && 2 * asked.intersection(stored).count <= min(asked.count, stored.count)
        conflict = hasOtherDetail ? .detail : isReversal ? .reversal : nil
    }

    /// Whether the two differ only in fillers, inflection and word order.
    var hasSameTerms: Bool { added.isEmpty && dropped.isEmpty }

    /// Returns the scaled similarity at which this entry alone may answer; infinity if one side has a qualifier that the other lacks.
    func requiredSimilarity(calibrated threshold: Float) -> Float {
        if hasSameTerms {
            // With a single term, or question words alone, the fillers carry the meaning: "What is a visa?", "Do you have a visa?"
            let isSpecific = question.terms.count > max(1, question.kinds.count)
            return isSpecific ? SimilarityScale.sameTerms : max(threshold, SimilarityScale.synonyms)
        }
        if isTranslation { return max(threshold, SimilarityScale.translation) }
        if added.isEmpty || dropped.isEmpty {
            let isLight = question.lightTerms.isSuperset(of: added) && entry.lightTerms.isSuperset(of: dropped)
            return isLight ? max(threshold, SimilarityScale.lightTerms) : .infinity
        }
        // An encoder hardly tells a synonym from a sibling, such as "front wheel" from "rear wheel", if all other terms are the same.
        if added.count == 1, dropped.count == 1, question.terms.count > 1, !question.lightTerms.contains(added[0]),
            !entry.lightTerms.contains(dropped[0])
        {
            return max(threshold, SimilarityScale.replacedTerm)
        }
        // Common terms raise the similarity whatever the others mean, so the allowed distance shrinks with the share of the others.
        let (different, common) = (Float(added.count + dropped.count), Float(2 * (question.terms.count - added.count)))
        return max(threshold, SimilarityScale.synonyms, 1 - 0.45 * different / (different + common))
    }

    private var hasOtherDetail: Bool {
        if question.numbers != entry.numbers || question.symbols != entry.symbols || question.details != entry.details { return true }
        if Self.exclude(question.owners, entry.owners) { return true }
        // "How many days" asks for a duration.
        if Self.exclude(question.kinds, entry.kinds), question.kinds.union(entry.kinds) != QuestionLexicon.durationAndCount { return true }
        return !isTranslation && !(Self.hasNames(of: question, entry) && Self.hasNames(of: entry, question))
    }

    private var isReversal: Bool {
        if added.contains(where: { dropped.contains(where: $0.isOpposite) }) { return true }
        if isTranslation { return Self.exclude(Set(question.directions.values), Set(entry.directions.values)) }
        return hasExchangedDirections || hasExchangedWords
    }

    /// Whether a term follows "from" here and "to" there, or "A to B" has become "B to A".
    private var hasExchangedDirections: Bool {
        question.directions.contains { a, direction in
            entry.directions.contains { b, other in
                if a.resembles(b) { return direction != other }
                return direction == other && question.terms.prefix { $0 != a }.contains(where: b.resembles)
                    && entry.terms.prefix { $0 != b }.contains(where: a.resembles)
            }
        }
    }

    /// Whether two terms have changed places around other words, in any language.
    private var hasExchangedWords: Bool {
        let (a, b) = (question.words, entry.words)
        guard a.count == b.count else { return false }
        let places = a.indices.filter { a[$0] != b[$0] }
        return places.count == 2 && places[1] - places[0] > 1 && a[places[0]] == b[places[1]] && a[places[1]] == b[places[0]]
            && places.allSatisfy { question.terms.contains(QuestionTerms.Term(a[$0])) }
    }

    private static func exclude<Element>(_ a: Set<Element>, _ b: Set<Element>) -> Bool { !a.isEmpty && !b.isEmpty && a.isDisjoint(with: b) }

    private static func hasNames(of named: QuestionTerms, _ other: QuestionTerms) -> Bool {
        named.names.allSatisfy { other.terms.contains(where: $0.isSameName) }
    }
}
