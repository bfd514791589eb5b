/// A column of a text table.
public struct TextColumn: Sendable, Hashable {
    /// Its heading; if all columns have an empty one, the table has no heading row.
    public let title: String
    /// Whether its cells end at one edge, as figures do.
    public let isRightAligned: Bool

    /// A column of words, or of figures.
    public init(_ title: String, isRightAligned: Bool = false) {
        self.title = title
        self.isRightAligned = isRightAligned
    }
}

/// Rows under aligned columns, two blanks apart, without a line end at the end.
///
/// - Parameters:
///   - columns: The columns; a row's missing cells are empty, surplus ones are left out.
///   - width: The columns of the terminal; the last column is cut to fit. Nil never cuts, as scripts and files want it.
public func table(columns: [TextColumn], rows: [[String]], width: Int? = nil, color: TerminalColor = .none) -> String {
    table(columns: columns, rows: rows.map { $0.map { StyledText($0) } }, width: width).map { $0.rendered(color) }.joined(separator: "\n")
}

/// As above, from styled cells to styled lines.
func table(columns: [TextColumn], rows: [[StyledText]], width: Int? = nil, indent: Int = 0) -> [StyledText] {
    let heads = columns.map { StyledText($0.title, .soft) }
    let hasHead = !heads.allSatisfy(\.isEmpty)
    let lines = (hasHead ? [heads] : []) + rows
    let widths = columns.indices.map { index in lines.map { index < $0.count ? $0[index].width : 0 }.max() ?? 0 }
    return lines.map { cells in
        var line = StyledText(String(repeating: " ", count: indent))
        for (index, column) in columns.enumerated() {
            let cell = index < cells.count ? cells[index] : StyledText()
            line = line + cell.padded(to: widths[index], onTheRight: column.isRightAligned) + StyledText("  ")
        }
        return width.map { line.trimmed.cut(to: $0) } ?? line.trimmed
    }
}

/// The columns that text takes on a terminal: none for combining marks, two for East Asian wide characters and pictures.
func columns(of text: some StringProtocol) -> Int {
    text.reduce(0) { $0 + columns(of: $1) }
}

/// The columns of one character, decided by its first scalar.
func columns(of character: Character) -> Int {
    guard let scalar = character.unicodeScalars.first else { return 0 }
    switch scalar.properties.generalCategory {
    case .nonspacingMark, .enclosingMark, .format, .control: return 0
    default: break
    }
    if scalar.properties.isEmojiPresentation || character.unicodeScalars.contains("\u{FE0F}") { return 2 }
    return wide.contains { $0.contains(scalar.value) } ? 2 : 1
}

/// Hangul, CJK and full-width forms.
private let wide: [ClosedRange<UInt32>] = [
    0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F,
    0xFF00...0xFF60, 0xFFE0...0xFFE6, 0x1F300...0x1F64F, 0x1F900...0x1F9FF, 0x20000...0x3FFFD,
]
