/// A text that is addressed by offsets in Unicode scalars, with its word boundaries.
///
/// A word is a run of letters, digits and marks. In scripts without spaces, such as Chinese, Japanese and Thai, each letter is a word.
struct IndexedText {
    let scalars: [Unicode.Scalar]

    init(_ text: String) { scalars = Array(text.unicodeScalars) }

    /// The words of a text in lower case.
    static func words(in text: String) -> [Substring] {
        let lower = IndexedText(text.lowercased())
        return lower.wordRanges.map { Substring(lower.text(in: $0)) }
    }

    /// The part of the text that lies in a range.
    func text(in range: Range<Int>) -> String { String(String.UnicodeScalarView(scalars[range.clamped(to: scalars.indices)])) }

    var wordRanges: [Range<Int>] {
        var ranges: [Range<Int>] = []
        var start = 0
        for last in scalars.indices where isBoundary(last + 1) {
            if Self.isOfWord(scalars[start]) { ranges.append(start..<(last + 1)) }
            start = last + 1
        }
        return ranges
    }

    /// The runs between spaces and line feeds.
    var tokenRanges: [Range<Int>] { scalars.split(whereSeparator: { $0 == " " || $0 == "\n" }).map { $0.startIndex..<$0.endIndex } }

    /// Whether a range neither begins nor ends inside a word.
    func isAtWordBoundaries(_ range: Range<Int>) -> Bool { isBoundary(range.lowerBound) && isBoundary(range.upperBound) }

    /// A range within the text, without the white space and invisible marks at its ends; nil if nothing is left.
    func trimmed(_ range: Range<Int>) -> Range<Int>? {
        let part = scalars[range.clamped(to: scalars.indices)]
        guard let first = part.firstIndex(where: Self.isVisible), let last = part.lastIndex(where: Self.isVisible)
        else { return nil }
        return first..<(last + 1)
    }

    /// All places of a part, in order; none for an empty one.
    func occurrences(of part: String, ignoresCase: Bool = false) -> [Range<Int>] {
        let whole = ignoresCase ? scalars.map(Self.lowercased) : scalars
        let sought: [Unicode.Scalar] = part.unicodeScalars.map { ignoresCase ? Self.lowercased($0) : $0 }
        guard !sought.isEmpty, sought.count <= whole.count else { return [] }
        var places: [Range<Int>] = []
        for start in 0...(whole.count - sought.count) where whole[start] == sought[0] && whole[start...].starts(with: sought) {
            places.append(start..<(start + sought.count))
        }
        return places
    }

    private func isBoundary(_ offset: Int) -> Bool {
        guard offset > 0, offset < scalars.count else { return true }
        let before = scalars[offset - 1]
        let after = scalars[offset]
        if Self.isMark(after) { return false }
        return !Self.isOfWord(before) || !Self.isOfWord(after) || Self.isUnspaced(before) || Self.isUnspaced(after)
    }

    private static func isVisible(_ scalar: Unicode.Scalar) -> Bool { !scalar.properties.isWhitespace && !scalar.isInvisibleMark }

    private static func lowercased(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        scalar.properties.isUppercase ? scalar.properties.lowercaseMapping.unicodeScalars.first ?? scalar : scalar
    }

    private static func isOfWord(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isAlphabetic || scalar.properties.numericType != nil || isMark(scalar)
    }

    /// Whether a scalar is a combining mark; variation selectors, which follow emoji, do not count.
    private static func isMark(_ scalar: Unicode.Scalar) -> Bool {
        guard !scalar.isASCII, !scalar.properties.isVariationSelector else { return false }
        return scalar.properties.generalCategory == .nonspacingMark || scalar.properties.generalCategory == .spacingMark
    }

    private static func isUnspaced(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x0E00: false
        // Thai and Lao, Myanmar, Khmer, kana and half-width kana.
        case 0x0E00...0x0EFF, 0x1000...0x109F, 0x1780...0x17FF, 0x3040...0x30FF, 0xFF66...0xFF9F: true
        default: scalar.properties.isIdeographic
        }
    }
}
