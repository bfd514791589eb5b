/// A scanner that finds the rows of JSON or delimited text in chunks, and holds at most one row.
///
/// It checks no syntax. If the ends of rows are unclear, it reports fewer and shorter rows than the full reader finds.
struct RowCutter {
    /// The arrangement of rows in the text.
    enum Layout: Equatable {
        /// One row a line, in any syntax.
        case lines
        /// JSON objects one after another.
        case objects
        /// One JSON array.
        case array
        /// One large JSON object; the objects in its arrays may be rows.
        case wrapped
        case delimited(UInt8)
    }

    /// The line of the first row that is known to be too long.
    private(set) var longRow: Int?
    /// The line of a quote that is still open at the end of delimited text.
    private(set) var openQuote: Int?

    private enum State { case plain, cellStart, quoted, afterQuote, escaped }

    private let layout: Layout
    private let limits: RowLimits
    private var state = State.cellStart
    private var line: Int
    /// The number of bytes before the current one.
    private var offset = 0
    /// The offset and the line of the current row; nil between rows.
    private var row: (offset: Int, line: Int)?
    /// The part of the current row that earlier chunks held, unless it is too long.
    private var held: [UInt8] = []
    private var lineStart = 0
    /// The last byte of JSON that is not white space; in delimited text, the last byte.
    private var previous: UInt8 = 0
    private var (depth, rowDepth) = (0, 0)
    /// Bit `n` is set if the bracket at depth `n` opens an array.
    private var arrays: UInt64 = 0
    private var stringStart = 0
    private var longString: Int?
    private var hasRows = false

    private static let (lineFeed, quote, comma) = (UInt8(ascii: "\n"), UInt8(ascii: "\""), UInt8(ascii: ","))

    /// A cutter of text that begins in this line.
    init(_ layout: Layout, line: Int, limits: RowLimits) { (self.layout, self.line, self.limits) = (layout, line, limits) }

    /// Passes each row that ends in the chunk, and is not too long, to `body`.
    mutating func cut(_ chunk: ArraySlice<UInt8>, _ body: (ArraySlice<UInt8>) -> Void) {
        let base = offset
        var separator: UInt8?
        if case .delimited(let byte) = layout { separator = byte }
        let isLines = layout == .lines
        for byte in chunk {
            let end: Int?
            if let separator {
                end = stepDelimited(byte, separator: separator)
            } else if state == .quoted, byte != Self.quote, byte != UInt8(ascii: "\\"), byte != Self.lineFeed {
                end = nil
            } else {
                end = isLines ? stepLines(byte) : stepJSON(byte)
            }
            if let end, let (start, first) = row {
                if end - start > limits.rowBytes {
                    noteLong(end - start, line: first)
                } else {
                    let part = chunk.dropFirst(max(0, start - base)).prefix(end - max(start, base))
                    hasRows = true
                    body(start < base ? (held + part)[...] : part)
                }
                // A row that ends before an opening brace is followed by one that begins with it.
                row = end == offset && byte == UInt8(ascii: "{") ? (offset, line) : nil
            }
            offset += 1
        }
        if separator == nil, state == .quoted, offset - stringStart > limits.rowBytes { longString = longString ?? line }
        guard let (start, first) = row else { return }
        if start >= base { held = [] }
        if offset - start <= limits.rowBytes { held += chunk.dropFirst(max(0, start - base)) }
        // An open quote in a table may yet prove to be text.
        noteLong(offset - (separator == nil ? start : lineStart), line: first)
    }

    /// Ends the text.
    mutating func finish(_ body: (ArraySlice<UInt8>) -> Void) {
        if case .delimited(let separator) = layout, state == .quoted, separator != UInt8(ascii: "\t") { openQuote = row?.line }
        cut([Self.lineFeed], body)
        if layout == .wrapped, !hasRows { longRow = longRow ?? longString }
    }

    private mutating func noteLong(_ size: Int, line: Int) {
        // A large object may have other lists than that of its rows, and these have no limit.
        if longRow == nil, size > (layout == .wrapped ? limits.smallContent : limits.rowBytes) { longRow = line }
    }

    // MARK: - Steps

    // Each takes one byte, and returns the offset at which the current row ends, if it does.

    private mutating func stepLines(_ byte: UInt8) -> Int? {
        if row == nil, !byte.isSpace { row = (offset, line) }
        guard byte == Self.lineFeed else { return nil }
        line += 1
        return offset
    }

    private mutating func stepDelimited(_ byte: UInt8, separator: UInt8) -> Int? {
        let isLineEnd = byte == Self.lineFeed || byte == 0x0D
        if isLineEnd {
            if let row { noteLong(offset - lineStart, line: row.line) }
            if byte == 0x0D || previous != 0x0D { line += 1 }
            lineStart = offset + 1
        } else if row == nil {
            row = (offset, line)
        }
        previous = byte
        if state == .quoted {
            if byte == Self.quote { state = .afterQuote }
        } else if isLineEnd || byte == separator {
            state = .cellStart
            if isLineEnd { return offset }
        } else if byte == Self.quote, state != .plain {
            state = .quoted
        } else {
            // The opening quote was text, so the lines since then were rows of their own. They are skipped.
            if state == .afterQuote, let start = row?.offset, start < lineStart { row = (offset, line) }
            state = .plain
        }
        return nil
    }

    private mutating func stepJSON(_ byte: UInt8) -> Int? {
        if byte == Self.lineFeed {
            let isBroken = state == .quoted || state == .escaped
            (state, line, lineStart) = (.plain, line + 1, offset + 1)
            if isBroken, layout == .objects { depth = 0 }
            return depth == rowDepth ? offset : nil
        }
        if state == .escaped || state == .quoted {
            state = state == .escaped ? .quoted : byte == Self.quote ? .plain : .escaped
            if offset - stringStart > limits.rowBytes { longString = longString ?? line }
            return nil
        }
        if byte.isSpace { return nil }
        defer { previous = byte }
        let isClosing = byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]")
        if row == nil, byte != Self.comma, !isClosing { beginRow(at: byte) }
        if byte == Self.quote {
            (state, stringStart) = (.quoted, offset)
        } else if byte == UInt8(ascii: "{"), offset == lineStart, layout == .objects, depth > 0, !":,[".utf8.contains(previous) {
            // The row before lacks a closing bracket.
            depth = 1
            return offset
        } else if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "[") {
            depth += 1
            arrays = byte == UInt8(ascii: "[") ? arrays | 1 << depth : arrays & ~(1 << depth)
        } else if isClosing {
            depth = max(0, depth - 1)
            if depth <= rowDepth { return offset + 1 }
        } else if byte == Self.comma, depth == rowDepth {
            return offset
        }
        return nil
    }

    private mutating func beginRow(at byte: UInt8) {
        if layout == .wrapped {
            // A second object shows that the first was a row.
            if depth == 0, previous != 0, byte == UInt8(ascii: "{"), offset > limits.rowBytes { longRow = longRow ?? 1 }
            guard byte == UInt8(ascii: "{"), arrays >> depth & 1 == 1 else { return }
        } else if layout == .array, depth == 0 {
            return
        }
        (row, rowDepth) = ((offset, line), depth)
    }
}
