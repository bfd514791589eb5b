import Autodidact
import Texts

/// A spelling of tags other than `B-PER` and `O`, such as `PER-B` or numbers, by which a measure joins tokens into entities.
struct TagSpelling: Sendable, Hashable, Codable {
    private enum Style: Sendable, Hashable, Codable {
        /// As in `b-per`, `B:PER` or `Begin-PER`.
        case prefix
        /// As in `PER-B`.
        case suffix
        /// As in `BPER`.
        case joinedPrefix
        /// The usual tag for each one that has another.
        case listed(tags: [String: String])
    }

    private let style: Style
    /// The tag outside of entities.
    private let outside: String

    private static let outsideWords: Set = ["o", "0", "out", "outside", "other", "none", "null", "no", "_", "-", "--", ""]
    private static let separators = Set("-_:./ ")
    private static let positions: [String: String] = [
        "b": "B", "beg": "B", "begin": "B", "start": "B", "i": "I", "in": "I", "inside": "I", "m": "I", "middle": "I", "e": "E", "end": "E",
        "l": "E", "last": "E", "s": "S", "single": "S", "u": "S", "unit": "S",
    ]

    /// Infers the spelling from the tags of rows; nil if it is the usual one, or says nothing about entities.
    ///
    /// - Parameter checksOrder: Whether words such as `end` name a position only if the order of the tags agrees.
    init?(_ rows: [[String]], checksOrder: Bool = true) {
        let all = Array(rows.joined())
        let counts = all.tally
        guard let commonest = all.commonestElement else { return nil }
        if Self.areNumbers(rows) {
            // Data sets of the hub give the number 0 to the tag O; an alphabetical order gives it a later one.
            let isOther = 5 * counts[commonest, default: 0] >= 2 * all.count && 4 * counts["0", default: 0] < all.count
            let other = isOther && rows.contains { $0.first == commonest } ? commonest : "0"
            let joined = Self.joinedNumbers(in: rows, outside: other)
            if joined.isEmpty && other == "0" { return nil }
            (style, outside) = (.listed(tags: joined), other)
            return
        }
        let other: String = counts["O"] == nil && Self.outsideWords.contains(commonest.lowercased()) ? commonest : "O"
        let typed = counts.filter { $0.key != other }
        let total: Int = typed.values.reduce(0, +)
        let hasPair = typed.keys.contains { $0.hasPrefix("B") && typed["I" + String($0.dropFirst())] != nil }
        let styles: [Style] = [.prefix, .suffix] + (hasPair ? [Style.joinedPrefix] : [])
        let fitting: Style? = styles.first { style in
            let parsed: Int = typed.filter { Self.usual($0.key, in: style) != nil }.values.reduce(0, +)
            return 10 * parsed >= 9 * total && (!checksOrder || Self.endsFollowBeginnings(in: rows, style: style))
        }
        let isUsual = fitting == nil || typed.keys.allSatisfy { Self.usual($0, in: fitting ?? .prefix) == nil || TagScheme.hasPrefix($0) }
        if isUsual && (other == "O" || other == "0") { return nil }
        (style, outside) = (fitting ?? .listed(tags: [:]), other)
    }

    /// The spelling of tags that are numbers from 0 with these names, such as `O` and `B-PER`.
    init(numbersNamed names: [String]) {
        let spelling = TagSpelling([names], checksOrder: false)
        let usual: [String] = names.map { spelling?.usual($0) ?? $0 }
        style = .listed(tags: Dictionary(uniqueKeysWithValues: usual.enumerated().map { ("\($0)", $1) }))
        outside = "O"
    }

    /// Whether all tags are numbers, or names such as `LABEL_2`.
    static func areNumbers(_ rows: [[String]]) -> Bool {
        let tags = Set(rows.joined())
        return !tags.isEmpty && tags.allSatisfy { Int($0.hasPrefix("LABEL_") ? String($0.dropFirst(6)) : $0) != nil }
    }

    /// A tag in the usual spelling.
    func usual(_ tag: String) -> String {
        if tag == outside { return "O" }
        return Self.usual(tag, in: style) ?? (tag == "0" ? "I-0" : tag)
    }

    /// The note on tags that are numbers, given their spelling.
    static func note(onNumbers spelling: TagSpelling?) -> String {
        let remedy = "if that is wrong, write tags such as O, B-PER and I-PER"
        var reading = "each run of another tag counts as one entity"
        if case .listed(let tags)? = spelling?.style, let inner = tags.filter({ $0.value.hasPrefix("I-") }).min(by: { $0.key < $1.key }) {
            reading = "\(inner.key.shown) continues an entity that \(String(inner.value.dropFirst(2)).shown) begins"
        }
        let outside: String = spelling?.outside ?? "0"
        return "the tags are numbers; by their order in the rows, \(outside.shown) marks no entity, and \(reading); \(remedy)"
    }

    private static func usual(_ tag: String, in style: Style) -> String? {
        switch style {
        case .prefix:
            guard let gap = tag.firstIndex(where: separators.contains), let letter = positions[tag[..<gap].lowercased()] else { return nil }
            return letter + "-" + String(tag[gap...].dropFirst())
        case .suffix:
            guard let gap = tag.lastIndex(where: separators.contains), let letter = positions[tag[gap...].dropFirst().lowercased()] else {
                return nil
            }
            return letter + "-" + String(tag[..<gap])
        case .joinedPrefix:
            guard tag.count > 1, let letter = positions[tag.prefix(1).lowercased()] else { return nil }
            return letter + "-" + String(tag.dropFirst())
        case .listed(let tags): return tags[tag]
        }
    }

    /// Whether nearly each last token follows the first of its entity; if not, `start_date` and `end_date` are two types.
    private static func endsFollowBeginnings(in rows: [[String]], style: Style) -> Bool {
        let respelled: [[String]] = rows.map { tags in tags.map { usual($0, in: style) ?? "O" } }
        // In schemes with inner tags or without beginnings, such as IOE, a last token may stand alone.
        let letters = Set(respelled.joined().compactMap(\.first))
        guard letters.contains("B"), !letters.contains("I") else { return true }
        var (ends, following) = (0, 0)
        for tags in respelled {
            for (before, tag) in zip(["O"] + tags, tags) where tag.hasPrefix("E-") {
                ends += 1
                if before == "B" + String(tag.dropFirst()) { following += 1 }
            }
        }
        return 10 * following >= 9 * ends
    }

    /// The usual tags of the numbers that begin and continue entities; a number continues one if it nearly never follows the outside.
    private static func joinedNumbers(in rows: [[String]], outside: String) -> [String: String] {
        let counts = rows.joined().filter { $0 != outside }.tally
        var openings: [String: Int] = [:]
        for tags in rows {
            for (before, tag) in zip([outside] + tags, tags) where before == outside { openings[tag, default: 0] += 1 }
        }
        func beginners(of continuing: Set<String>) -> [String: String] {
            var seen: [String: [String]] = [:]
            for tags in rows {
                var open = outside
                for tag in tags {
                    if continuing.contains(tag) { seen[tag, default: []].append(open) } else { open = tag }
                }
            }
            return seen.compactMapValues { all -> String? in
                guard let usual = all.commonestElement, usual != outside else { return nil }
                return 10 * all.count(where: { $0 == usual }) >= 9 * all.count ? usual : nil
            }
        }
        // In most data sets of the hub, an odd number begins an entity and the next number continues it.
        let even = Set(counts.keys.filter { Int($0)?.isMultiple(of: 2) == true })
        var pairs = beginners(of: even)
        if !even.isEmpty, even.allSatisfy({ tag in Int(tag).map { "\($0 &- 1)" } == pairs[tag] }) {
            for case let number? in counts.keys.map({ Int($0) }) where !number.isMultiple(of: 2) { pairs["\(number &+ 1)"] = "\(number)" }
        } else {
            pairs = beginners(of: Set(counts.filter { 50 * openings[$0.key, default: 0] <= $0.value }.keys))
        }
        var usual: [String: String] = [:]
        for (inner, first) in pairs {
            usual[inner] = "I-" + first
            usual[first] = "B-" + first
        }
        return usual
    }
}
