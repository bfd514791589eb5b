/// The way in which a file counts the offsets of entities.
struct EntityOffsets: Sendable, Hashable, Codable {
    enum Unit: String, Sendable, Hashable, Codable, CaseIterable {
        case scalars
        case utf16
        case tokens
    }

    var unit = Unit.scalars
    /// Whether `end` is the entity's last unit, and not the one after it.
    var includesEnd = false

    /// The counting by which most entities have their stated text, or else lie at word boundaries; Python's in a tie.
    static func fitting(_ rows: [(entities: [EntityAnswer.Entity], text: IndexedText)]) -> EntityOffsets {
        var best = EntityOffsets()
        var most = 0
        let stated: Int = rows.reduce(0) { count, row in count + row.entities.count { $0.start != nil } }
        for unit in Unit.allCases {
            for includesEnd in [false, true] {
                let offsets = EntityOffsets(unit: unit, includesEnd: includesEnd)
                var fits = 0
                for row in rows where row.entities.contains(where: { $0.start != nil }) {
                    for case let range? in offsets.statedRanges(of: row.entities, in: row.text) {
                        if row.text.isAtWordBoundaries(range) && row.text.trimmed(range) == range { fits += 1 }
                    }
                }
                // An inclusive end also fits by chance wherever a suffix of one letter follows, as Korean particles do.
                let fitsByChance = includesEnd && unit != .tokens && 10 * fits < 9 * stated && 10 * most > stated
                guard fits > most, !fitsByChance else { continue }
                most = fits
                best = offsets
            }
        }
        return best
    }

    /// The scalars of each unit of a text.
    func units(of text: IndexedText) -> [Range<Int>] {
        if unit == .tokens { return text.tokenRanges }
        var units: [Range<Int>] = []
        for (index, scalar) in text.scalars.enumerated() {
            units += repeatElement(index..<(index + 1), count: unit == .utf16 ? UTF16.width(scalar) : 1)
        }
        return units
    }

    /// The scalars of each entity, by its offsets or else by its text; nil if one is not found, or two overlap.
    ///
    /// - Parameter isOrdered: Whether the entities are likely to be listed in the order of the text.
    func ranges(of entities: [EntityAnswer.Entity], in text: IndexedText, isOrdered: Bool) -> [Range<Int>]? {
        let stated = statedRanges(of: entities, in: text)
        let candidates = entities.indices.map { index -> [Range<Int>] in
            if let range = stated[index].flatMap(text.trimmed) { return [range] }
            return text.occurrences(of: entities[index].text ?? "")
        }
        func placed(_ order: [Int], advances: Bool) -> [Range<Int>]? {
            var found: [Int: Range<Int>] = [:]
            var cursor = 0
            for index in order {
                let free = candidates[index].filter { range in !found.values.contains { $0.overlaps(range) } }
                let words = free.filter(text.isAtWordBoundaries)
                guard let range = (words.isEmpty ? free : words).first(where: { $0.lowerBound >= cursor }) else { return nil }
                found[index] = range
                if advances { cursor = range.upperBound }
            }
            return entities.indices.compactMap { found[$0] }
        }
        if isOrdered, let inOrder = placed(Array(entities.indices), advances: true) { return inOrder }
        // Long entities go first, so that `2` does not take the place of `2 pm`.
        let lengths: [Int] = candidates.map { $0.first?.count ?? 0 }
        return placed(entities.indices.sorted { lengths[$0] > lengths[$1] }, advances: false)
    }

    /// The scalars that each entity's offsets name; nil if they lie outside of the text, or name another text than the entity's.
    private func statedRanges(of entities: [EntityAnswer.Entity], in text: IndexedText) -> [Range<Int>?] {
        let all = units(of: text)
        return entities.map { entity -> Range<Int>? in
            guard let start = entity.start, let end = entity.end, start >= 0, end >= 0 else { return nil }
            let last = includesEnd ? end : end - 1
            guard start <= last, last < all.count else { return nil }
            let range = all[start].lowerBound..<all[last].upperBound
            guard let stated = entity.text else { return range }
            return text.trimmed(range).map { text.text(in: $0) } == stated ? range : nil
        }
    }
}
