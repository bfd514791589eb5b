/// A way to mark entities by one tag for each token: IO, IOB1, BIO, BILOU, BIOES, or types without prefixes.
struct TagScheme: Sendable, Hashable, Codable {
    private enum Position: Int, CaseIterable {
        case inside
        case first
        case last
        case only
        /// The first token of an entity that follows one of its type, which IOB1 alone marks.
        case firstAfterSame
        case onlyAfterSame

        init(of token: Int, in range: Range<Int>, followsSame: Bool) {
            if token > range.lowerBound {
                self = token == range.upperBound - 1 ? .last : .inside
            } else if range.count == 1 {
                self = followsSame ? .onlyAfterSame : .only
            } else {
                self = followsSame ? .firstAfterSame : .first
            }
        }
    }

    /// The prefix of each position, such as `B-`.
    private let prefixes: [String]
    /// The tag outside of entities; the most frequent one if all tokens have a type.
    private let outside: String

    /// Infers the scheme from the tags of rows.
    init(_ rows: [[String]]) {
        var seen: [Position: [String]] = [:]
        for tags in rows {
            for token in Self.tokens(of: Self.entities(in: tags)) {
                seen[token.position, default: []].append(Self.parts(of: tags[token.index]).prefix)
            }
        }
        let usual: [Position: String] = seen.compactMapValues { $0.commonestElement }
        let first: String = usual[.first] ?? usual[.only] ?? ""
        let inside = first.isEmpty ? "" : "I" + String(first.dropFirst())
        prefixes = Position.allCases.map { position -> String in
            if let prefix = usual[position] { return prefix }
            switch position {
            case .inside, .last: return inside
            case .first, .only, .firstAfterSame: return first
            case .onlyAfterSame: return usual[.only] ?? first
            }
        }
        let all = Array(rows.joined())
        outside = all.first(where: Self.isOutside) ?? all.commonestElement ?? "O"
    }

    /// Whether a decoded scheme has a prefix for each position.
    var isConsistent: Bool { prefixes.count == Position.allCases.count }

    /// The entities that tags of any scheme mark, with offsets in tokens; as in conlleval, `I-` may begin one.
    static func entities(in tags: [String]) -> [EntityAnswer.Entity] {
        var entities: [EntityAnswer.Entity] = []
        var isOpen = false
        for (index, tag) in tags.enumerated() where !isOutside(tag) {
            let parsed = parts(of: tag)
            let letter: Character = parsed.prefix.first ?? "I"
            if isOpen, "IMLE".contains(letter), let last = entities.last, last.end == index, last.type == parsed.name {
                entities[entities.count - 1].end = index + 1
            } else {
                entities.append(EntityAnswer.Entity(type: parsed.name, start: index, end: index + 1))
            }
            isOpen = "BIM".contains(letter)
        }
        return entities
    }

    /// Whether a tag begins with its position in an entity, as `B-PER` does.
    static func hasPrefix(_ tag: String) -> Bool { !parts(of: tag).prefix.isEmpty }

    /// The tags of `count` tokens, for entities in order and without overlap.
    func tags(for entities: [EntityAnswer.Entity], count: Int) -> [String] {
        var tags = [String](repeating: outside, count: count)
        for token in Self.tokens(of: entities) { tags[token.index] = prefixes[token.position.rawValue] + token.name }
        return tags
    }

    private static func tokens(of entities: [EntityAnswer.Entity]) -> [(index: Int, position: Position, name: String)] {
        var tokens: [(index: Int, position: Position, name: String)] = []
        for entity in entities {
            guard let start = entity.start, let end = entity.end else { continue }
            let followsSame = tokens.last.map { $0.index + 1 == start && $0.name == entity.type } ?? false
            for index in start..<end { tokens.append((index, Position(of: index, in: start..<end, followsSame: followsSame), entity.type)) }
        }
        return tokens
    }

    private static func isOutside(_ tag: String) -> Bool { tag == "O" || tag == "0" }

    /// A tag's prefix and its type; a file with one type may have bare `B` and `I`.
    private static func parts(of tag: String) -> (prefix: String, name: String) {
        if tag == "B" || tag == "I" { return (tag, "") }
        guard let letter = tag.first, "BIMLEUS".contains(letter), let sign = tag.dropFirst().first, sign == "-" || sign == "_" else {
            return ("", tag)
        }
        return (String(tag.prefix(2)), String(tag.dropFirst(2)))
    }
}
