import Texts

/// A text without its invisible marks, with the conversion of offsets in Unicode scalars from and to the whole text.
struct VisibleText {
    let text: String
    /// The offset of each scalar in the whole text; nil if that has no marks.
    private let origins: [Int]?

    init(_ whole: String) {
        guard whole.unicodeScalars.contains(where: \.isInvisibleMark) else {
            (text, origins) = (whole, nil)
            return
        }
        let kept = whole.unicodeScalars.enumerated().filter { !$0.element.isInvisibleMark }
        text = String(String.UnicodeScalarView(kept.map(\.element)))
        origins = kept.map(\.offset)
    }

    /// A span of the whole text as one of this text.
    func span(fromWhole span: Target.Span) -> Target.Span {
        guard let origins else { return span }
        let start = origins.count { $0 < span.range.lowerBound }
        let end = origins.count { $0 < span.range.upperBound }
        return Target.Span(start..<end, type: span.type)
    }

    /// A span of this text as one of the whole text; nil if it holds nothing.
    func span(inWhole span: Target.Span) -> Target.Span? {
        guard let origins else { return span }
        let covered = origins[span.range.clamped(to: origins.indices)]
        guard let first = covered.first, let last = covered.last else { return nil }
        return Target.Span(first..<(last + 1), type: span.type)
    }
}

extension Unicode.Scalar {
    /// Whether it is a zero-width space, a byte order mark, a soft hyphen, a word joiner or a mark of the direction of writing.
    var isInvisibleMark: Bool {
        switch value {
        case 0x00AD, 0x200B, 0x200E, 0x200F, 0x202A...0x202E, 0x2060, 0x2066...0x2069, 0xFEFF: true
        default: false
        }
    }
}

extension String {
    /// A cell without invisible marks and outer white space, and with line feeds for Windows line ends.
    var tidied: String { withoutMarks.replacing("\r\n", with: "\n").withoutOuterSpace }
}
