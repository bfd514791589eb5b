/// The way in which a file counts the offsets of entities.
struct EntityOffsets: Sendable, Hashable, Codable {
    enum Unit: String, Sendable, Hashable, Codable, CaseIterable {
        case scalars
        case utf16
        case tokens
        case utf8
    }

    var unit = Unit.scalars
    /// Whether `end` is the entity's last unit, and not the one after it.
    var includesEnd = false
    /// True if the first unit has the offset 1.
    var countsFromOne: Bool?

    /// A text with the entities that its answer states.
    typealias Row = (entities: [EntityAnswer.Entity], text: IndexedText)

    /// Whether releases before format 7 of job files lack this counting.
    var isRecent: Bool { unit == .utf8 || countsFromOne == true }

    private var firstOffset: Int { countsFromOne == true ? 1 : 0 }

    /// The counting by which most entities have their stated text, or else lie at word boundaries; Python's in a tie.
    ///
    /// - Returns: The counting, and the share of the entities with offsets that fit it; 0 if none has offsets.
    static func fitting(_ rows: [Row]) -> (offsets: EntityOffsets, share: Double) {
        var best = EntityOffsets()
        var most = 0
        let stated: Int = rows.reduce(0) { count, row in count + row.entities.count { $0.start != nil } }
        for countsFromOne in [nil, true] as [Bool?] {
            for unit in Unit.allCases {
                for includesEnd in [false, true] where most < stated {
                    let offsets = EntityOffsets(unit: unit, includesEnd: includesEnd, countsFromOne: countsFromOne)
                    let fits = offsets.fits(in: rows)
                    // An inclusive end also fits by chance wherever a suffix of one letter follows, as Korean particles do.
                    let fitsByChance = offsets.isRecent || includesEnd && unit != .tokens && 10 * most > stated
                    guard fits > most, !fitsByChance || 10 * fits >= 9 * stated else { continue }
                    most = fits
                    best = offsets
                }
            }
        }
        return (best, Double(most) / Double(max(1, stated)))
    }

    /// The scalars of each unit of a text.
    func units(of text: IndexedText) -> [Range<Int>] {
        if unit == .tokens { return text.tokenRanges }
        var units: [Range<Int>] = []
        for (index, scalar) in text.scalars.enumerated() {
            let width = unit == .utf16 ? UTF16.width(scalar) : unit == .utf8 ? UTF8.width(scalar) : 1
            units += repeatElement(index..<(index + 1), count: width)
        }
        return units
    }

    /// The offsets of a part of a text as they are written, given the indices of its units.
    func written(_ units: ClosedRange<Int>) -> (start: Int, end: Int) {
        (units.lowerBound + firstOffset, units.upperBound + firstOffset + (includesEnd ? 0 : 1))
    }

    /// An entity's offsets without the white space that they include at their ends; nil if they include none.
    func trimmed(_ entity: EntityAnswer.Entity, in text: IndexedText) -> (start: Int, end: Int)? {
        guard let range = statedRanges(of: [entity], in: text)[0], let part = text.trimmed(range), part != range else { return nil }
        let all = units(of: text)
        guard let first = all.firstIndex(where: { $0.overlaps(part) }), let last = all.lastIndex(where: { $0.overlaps(part) }) else {
            return nil
        }
        return written(first...last)
    }

    /// Whether the offsets of some entity include white space at their ends.
    func includeSpace(of entities: [EntityAnswer.Entity], in text: IndexedText) -> Bool {
        entities.contains { $0.start != nil } && statedRanges(of: entities, in: text).contains { $0.flatMap(text.trimmed) != $0 }
    }

    /// The scalars of each entity, by its offsets or else by its text; nil if one is not found, or two overlap.
    ///
    /// - Parameter isOrdered: Whether the entities are likely to be listed in the order of the text.
    func ranges(of entities: [EntityAnswer.Entity], in text: IndexedText, isOrdered: Bool) -> [Range<Int>]? {
        let stated = statedRanges(of: entities, in: text)
        let candidates = entities.indices.map { index -> [Range<Int>] in
            if let range = stated[index].flatMap(text.trimmed) { return [range] }
            let part: String = entities[index].text ?? ""
            let places = text.occurrences(of: part)
            return places.isEmpty ? text.occurrences(of: part.tidied) : places.compactMap(text.trimmed)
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

    /// The number of entities whose offsets name their text, or whole words.
    private func fits(in rows: [Row]) -> Int {
        // Annotators often mark a space with a word. In a rarer counting, such a space more likely shows that the counting is wrong.
        let allowsSpace = !includesEnd && !isRecent
        var count = 0
        for row in rows where row.entities.contains(where: { $0.start != nil }) {
            for case let range? in statedRanges(of: row.entities, in: row.text) {
                guard let part = row.text.trimmed(range), allowsSpace || part == range else { continue }
                if row.text.isAtWordBoundaries(part) { count += 1 }
            }
        }
        return count
    }

    /// The scalars that each entity's offsets name; nil if they lie outside of the text, or name another text than the entity's.
    private func statedRanges(of entities: [EntityAnswer.Entity], in text: IndexedText) -> [Range<Int>?] {
        let all = units(of: text)
        return entities.map { entity -> Range<Int>? in
            guard let first = entity.start, let end = entity.end, first >= firstOffset, end >= 0 else { return nil }
            let start = first - firstOffset
            let last = (includesEnd ? end : end - 1) - firstOffset
            guard start <= last, last < all.count else { return nil }
            let range = all[start].lowerBound..<all[last].upperBound
            guard let stated = entity.text else { return range }
            return text.trimmed(range).map { text.text(in: $0).tidied } == stated.tidied ? range : nil
        }
    }
}
