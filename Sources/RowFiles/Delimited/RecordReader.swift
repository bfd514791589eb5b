import Texts

/// A reader of the records of delimited text.
struct RecordReader: Sendable {
    private let bytes: ArraySlice<UInt8>
    private var position: Int
    /// The number of the line that comes next.
    private(set) var line: Int
    /// The line of a quote that is not closed; nothing after it is read.
    private(set) var openQuote: Int?
    /// Whether quotes are text from here on.
    private(set) var isPlain = false
    /// The byte order marks that were removed from the cells of the latest record.
    private(set) var marks = CellMarks()

    init(_ bytes: ArraySlice<UInt8>, line: Int = 1) {
        (self.bytes, position, self.line) = (bytes, bytes.startIndex, line)
    }

    /// The bytes that have not been read.
    var rest: ArraySlice<UInt8> { bytes[position...] }

    /// The line that comes next, without its end.
    var nextLine: ArraySlice<UInt8> { bytes[position...].prefix { !$0.isLineEnd } }

    /// The next record that is not empty; nil at the end.
    mutating func nextRecord(between separator: UInt8) -> (line: Int, cells: [String])? {
        while let record = record(between: separator) {
            if !record.cells.allSatisfy({ $0.allSatisfy(\.isWhitespace) }) { return record }
        }
        return nil
    }

    /// The next record; nil at the end.
    mutating func record(between separator: UInt8) -> (line: Int, cells: [String])? {
        guard position < bytes.endIndex, openQuote == nil else { return nil }
        let start = line
        var cells: [String] = []
        marks = CellMarks()
        while true {
            cells.append(marks.removing(from: cell(before: separator), at: cells.count))
            guard position < bytes.endIndex else { return (start, cells) }
            let end = bytes[position]
            position += 1
            if end == separator { continue }
            if end == UInt8(ascii: "\r"), position < bytes.endIndex, bytes[position] == UInt8(ascii: "\n") { position += 1 }
            line += 1
            return (start, cells)
        }
    }

    /// Reads the next cell, up to its separator or line end.
    private mutating func cell(before separator: UInt8) -> String {
        if rest.starts(with: "\u{FEFF}\"".utf8) { position += 3 }
        let isQuoted = !isPlain && position < bytes.endIndex && bytes[position] == UInt8(ascii: "\"")
        if isQuoted, let text = quoted(before: separator) { return text }
        let text = bytes[position...].prefix { $0 != separator && !$0.isLineEnd }
        position = text.endIndex
        return String(decoding: isQuoted && Self.quotesWithin(text) ? text.dropFirst().dropLast() : text, as: UTF8.self)
    }

    /// Whether a quoted text contains quotes that are not doubled, as in `"say "hi" twice"`: its second quote opens a quotation.
    private static func quotesWithin(_ text: ArraySlice<UInt8>) -> Bool {
        let quote = UInt8(ascii: "\"")
        guard text.count > 1, text.last == quote, let second = text.dropFirst().firstIndex(of: quote) else { return false }
        return text[second - 1] == UInt8(ascii: " ") && second < text.endIndex - 1
    }

    /// Reads a quoted cell; nil if the quote is part of the text, because no separator or line end follows the closing one.
    private mutating func quoted(before separator: UInt8) -> String? {
        let quote = UInt8(ascii: "\"")
        var (place, text) = (position + 1, [UInt8]())
        while let end = bytes[place...].firstIndex(of: quote) {
            text += bytes[place..<end]
            place = end + 1
            if place < bytes.endIndex, bytes[place] == quote {
                text.append(quote)
                place += 1
                continue
            }
            guard place == bytes.endIndex || bytes[place] == separator || bytes[place].isLineEnd else { return nil }
            if separator == UInt8(ascii: "\t"), spansRecords(until: place) { return nil }
            line += Self.lineEnds(in: bytes[position..<place])
            position = place
            return String(decoding: text, as: UTF8.self)
        }
        // Between tabs a quote is mostly text.
        isPlain = separator == UInt8(ascii: "\t")
        if !isPlain { (openQuote, position) = (line, bytes.endIndex) }
        return nil
    }

    /// Whether the quotes here and before `end` are text in different records: all their lines have the same number of tabs.
    private func spansRecords(until end: Int) -> Bool {
        let tab = UInt8(ascii: "\t")
        guard bytes[position..<end].contains(tab), bytes[position..<end].contains(where: \.isLineEnd) else { return false }
        let first = bytes[..<position].lastIndex(where: \.isLineEnd) ?? bytes.startIndex
        let last = bytes[end...].firstIndex(where: \.isLineEnd) ?? bytes.endIndex
        let tabs = bytes[first..<last].split(whereSeparator: \.isLineEnd).map { line in line.count { $0 == tab } }
        return Set(tabs).count == 1
    }

    private static func lineEnds(in text: ArraySlice<UInt8>) -> Int {
        zip(text, text.dropFirst() + [0]).count { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") && $1 != UInt8(ascii: "\n") }
    }
}

/// The byte order marks at the start of a record's cells, which only offsets count.
struct CellMarks: Sendable {
    private var counts: [Int: Int] = [:]

    var isEmpty: Bool { counts.isEmpty }

    /// Returns a cell without its marks, and notes them.
    mutating func removing(from cell: String, at column: Int) -> String {
        guard cell.unicodeScalars.first == "\u{FEFF}" else { return cell }
        counts[column] = cell.unicodeScalars.prefix { $0 == "\u{FEFF}" }.count
        return cell.withoutByteOrderMark
    }

    /// The cells with their marks.
    func restored(in cells: [String]) -> [String] {
        cells.enumerated().map { String(repeating: "\u{FEFF}", count: counts[$0.offset] ?? 0) + $0.element }
    }
}

extension UInt8 {
    /// Whether the byte is LF or CR.
    var isLineEnd: Bool { self == 0x0A || self == 0x0D }
}
