/// A text that records each character's origin: the template, a message, or a placeholder for a model's answer.
///
/// A message's characters keep their origin when a template slices, joins, trims or replaces them. So a mark spelled in a
/// message never becomes a token of the template, and the text after an answer can be found by the answer's own characters.
struct TracedText: Sendable {
    /// The origin of a character.
    enum Origin: UInt32, Sendable {
        case template = 0
        case message = 0x8000_0000
        case standIn = 0xC000_0000
    }

    /// Scalars, their origin in the bits above.
    private(set) var units: [UInt32]
    /// Whether it was declared safe (`|safe`): text that is joined to it is escaped for HTML, as in Python, though nothing else ever is.
    var isMarkup = false

    private static let scalarBits: UInt32 = 0x1F_FFFF

    init(_ units: [UInt32] = [], isMarkup: Bool = false) { (self.units, self.isMarkup) = (units, isMarkup) }

    init(_ text: String, by origin: Origin = .template) { units = text.unicodeScalars.map { $0.value | origin.rawValue } }

    /// The number of characters as Python counts them: Unicode scalars.
    var count: Int { units.count }
    var isEmpty: Bool { units.isEmpty }

    /// The character at an index, without its origin.
    @inline(__always)
    func value(_ index: Int) -> UInt32 { units[index] & Self.scalarBits }

    func scalar(_ index: Int) -> Unicode.Scalar { Self.scalar(units[index]) }

    static func scalar(_ unit: UInt32) -> Unicode.Scalar { Unicode.Scalar(unit & scalarBits) ?? "\u{FFFD}" }

    static func origin(_ unit: UInt32) -> Origin { Origin(rawValue: unit & 0xC000_0000) ?? .template }

    var string: String {
        var view = String.UnicodeScalarView()
        for unit in units { view.append(Self.scalar(unit)) }
        return String(view)
    }

    /// A stretch of it.
    subscript(range: Range<Int>) -> TracedText { TracedText(Array(units[range]), isMarkup: isMarkup) }

    mutating func append(_ other: TracedText) { units += other.units }

    mutating func append(_ unit: UInt32) { units.append(unit) }

    /// The characters of `text` as the writer of `unit` would have written them.
    mutating func append(_ text: String, as unit: UInt32) {
        for scalar in text.unicodeScalars { units.append(scalar.value | Self.origin(unit).rawValue) }
    }

    /// Whether `other` occurs at an index.
    func has(_ other: TracedText, at start: Int) -> Bool {
        guard start >= 0, start + other.count <= count else { return false }
        for index in 0..<other.count where value(start + index) != other.value(index) { return false }
        return true
    }

    /// The first index of `other` from an index on; nil if it does not occur.
    func firstIndex(of other: TracedText, from start: Int = 0) -> Int? {
        guard other.count <= count else { return nil }
        return (start..<max(start, count - other.count + 1)).first { has(other, at: $0) }
    }
}

extension TracedText: Hashable, Comparable {
    static func == (a: TracedText, b: TracedText) -> Bool { a.count == b.count && a.has(b, at: 0) }

    func hash(into hasher: inout Hasher) { for index in 0..<count { hasher.combine(value(index)) } }

    /// In the order of the characters' numbers, as Python sorts.
    static func < (a: TracedText, b: TracedText) -> Bool {
        for index in 0..<min(a.count, b.count) where a.value(index) != b.value(index) { return a.value(index) < b.value(index) }
        return a.count < b.count
    }
}

// Python's string methods.
extension TracedText {
    /// Python's `isspace`.
    static func isSpace(_ unit: UInt32) -> Bool {
        let value = unit & scalarBits
        if value < 0x80 { return value == 0x20 || 0x09...0x0D ~= value || 0x1C...0x1F ~= value }
        return scalar(unit).properties.isWhitespace
    }

    /// Without the given characters at its ends; without white space if none are given.
    func trimmed(_ characters: TracedText? = nil, start: Bool = true, end: Bool = true) -> TracedText {
        func goes(_ index: Int) -> Bool {
            guard let characters else { return Self.isSpace(units[index]) }
            return characters.units.contains { $0 & Self.scalarBits == value(index) }
        }
        var (first, last) = (0, count)
        while start, first < last, goes(first) { first += 1 }
        while end, first < last, goes(last - 1) { last -= 1 }
        return self[first..<last]
    }

    /// The stretches between occurrences of a separator, at most so many cuts from the left.
    func split(by separator: TracedText, most: Int = .max) -> [TracedText] {
        var pieces: [TracedText] = []
        var start = 0
        while pieces.count < most, let next = firstIndex(of: separator, from: start) {
            pieces.append(self[start..<next])
            start = next + separator.count
        }
        return pieces + [self[start..<count]]
    }

    /// The words between white space, at most so many cuts from the left.
    func words(most: Int = .max) -> [TracedText] {
        var words: [TracedText] = []
        var index = 0
        while true {
            while index < count, Self.isSpace(units[index]) { index += 1 }
            guard index < count else { return words }
            if words.count == most { return words + [self[index..<count]] }
            let start = index
            while index < count, !Self.isSpace(units[index]) { index += 1 }
            words.append(self[start..<index])
        }
    }

    /// The lines, without their terminators.
    func lines() -> [TracedText] {
        var lines: [TracedText] = []
        var (start, index) = (0, 0)
        while index < count {
            let value = value(index)
            guard 0x0A...0x0D ~= value || 0x1C...0x1E ~= value || [0x85, 0x2028, 0x2029].contains(value) else {
                index += 1
                continue
            }
            lines.append(self[start..<index])
            index += value == 0x0D && index + 1 < count && self.value(index + 1) == 0x0A ? 2 : 1
            start = index
        }
        return start < count ? lines + [self[start..<count]] : lines
    }

    /// With a text in the place of another, at most so often.
    func replacing(_ old: TracedText, by new: TracedText, most: Int = .max) -> TracedText {
        var result = TracedText(isMarkup: isMarkup)
        if old.isEmpty {  // Python puts it between all characters
            for index in 0...count {
                if index < most { result.append(new) }
                if index < count { result.append(units[index]) }
            }
            return result
        }
        for (number, piece) in split(by: old, most: most).enumerated() {
            if number > 0 { result.append(new) }
            result.append(piece)
        }
        return result
    }

    enum Casing { case upper, lower, title }

    func cased(_ casing: Casing) -> TracedText {
        var result = TracedText(isMarkup: isMarkup)
        for unit in units { result.append(unit, casing) }
        return result
    }

    /// The first character as in a title, the others small.
    func capitalized() -> TracedText {
        var result = TracedText(isMarkup: isMarkup)
        for (index, unit) in units.enumerated() { result.append(unit, index == 0 ? .title : .lower) }
        return result
    }

    /// Each word as `capitalized` makes it; `isBoundary` says after which characters a word begins.
    func titled(after isBoundary: (Unicode.Scalar) -> Bool) -> TracedText {
        var result = TracedText(isMarkup: isMarkup)
        var begins = true
        for unit in units {
            result.append(unit, begins ? .title : .lower)
            begins = isBoundary(Self.scalar(unit))
        }
        return result
    }

    private mutating func append(_ unit: UInt32, _ casing: Casing) {
        let properties = Self.scalar(unit).properties
        switch casing {
        case .upper: append(properties.uppercaseMapping, as: unit)
        case .lower: append(properties.lowercaseMapping, as: unit)
        case .title: append(properties.titlecaseMapping, as: unit)
        }
    }

    /// The text with HTML's special characters written as entities.
    func escaped() -> TracedText {
        if isMarkup { return self }
        var result = TracedText(isMarkup: true)
        for unit in units {
            switch Self.scalar(unit) {
            case "&": result.append("&amp;", as: unit)
            case "<": result.append("&lt;", as: unit)
            case ">": result.append("&gt;", as: unit)
            case "'": result.append("&#39;", as: unit)
            case "\"": result.append("&#34;", as: unit)
            default: result.append(unit)
            }
        }
        return result
    }

    /// Both, one after the other.
    static func + (a: TracedText, b: TracedText) -> TracedText {
        guard a.isMarkup || b.isMarkup else { return TracedText(a.units + b.units) }
        return TracedText(a.escaped().units + b.escaped().units, isMarkup: true)
    }
}
