/// The repeated mentions of entities that answers list without offsets.
enum EntityMentions {
    /// Whether answers nearly always list an entity once, although their texts mention it several times.
    static func areListedOnce(in rows: [EntityOffsets.Row]) -> Bool {
        var (once, repeated) = (0, 0)
        for row in rows {
            if row.entities.contains(where: { $0.start != nil }) { return false }
            for (part, equal) in Dictionary(grouping: row.entities, by: { $0.text ?? "" }) {
                if equal.count > Set(equal).count {
                    repeated += 1
                } else if equal.count == 1, mentions(of: part, in: row.text).count > 1 {
                    once += 1
                }
            }
        }
        return once > 0 && 10 * repeated <= once
    }

    /// The spans of all mentions of some entities; the given spans if the mentions cannot be divided among the entities.
    static func all(of spans: [Target.Span], in text: IndexedText) -> [Target.Span] {
        var found: [Target.Span] = []
        // Long entities go first, so that `York` does not take a part of `New York`.
        for span in spans.sorted(by: { $0.range.count > $1.range.count }) {
            let before = found.count
            for place in mentions(of: text.text(in: span.range), in: text) where !found.contains(where: { $0.range.overlaps(place) }) {
                found.append(Target.Span(place, type: span.type))
            }
            if found.count == before { return spans }
        }
        return found
    }

    private static func mentions(of part: String, in text: IndexedText) -> [Range<Int>] {
        text.occurrences(of: part).filter(text.isAtWordBoundaries)
    }
}
