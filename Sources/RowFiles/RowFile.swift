import Autodidact
import Texts

/// A file of rows: JSON lines, JSON, CSV or TSV, CoNLL, XML, an Excel workbook or Parquet, each plain or compressed by gzip.
///
/// The format is detected from the content, never from the name. Each row is kept as unparsed JSON. Exact repetitions of a row are dropped
/// at once, since some published files have each row a hundred times.
public struct RowFile: Sendable {
    /// The file as messages name it.
    public let name: String
    /// SHA-256 of the file's bytes.
    public let contentHash: String
    /// The unit of row numbers.
    public let unit: RowUnit
    /// The distinct rows, in the order of the file.
    package let rows: [Row]
    /// Rows that exactly repeat an earlier one.
    package let repetitions: [(line: Int, earlier: Int)]
    /// Records that could not be converted to rows.
    package let faults: [(line: Int, fault: TaskFileFault)]
    /// How numbers are written.
    package let numbers: NumberStyle
    /// The code page that was guessed; nil if the file is in a form of Unicode.
    package let encodingGuess: EncodingGuess?
    /// The layout of the rows, for the conversion commands in messages.
    package let layout: RowLayout
    /// The names that the columns of a table without a header were given; nil for any other file.
    package let inferredNames: [String]?
    /// The header of a workbook or of delimited text, as it is written; nil for any other file.
    private let header: [String]?

    /// One of the rows.
    package struct Row: Sendable {
        /// The number of its first line, or its row number, from 1.
        package let number: Int
        /// Its position among the rows, from 1.
        package let place: Int
        /// The number of bytes before it in its line.
        package var indent = 0
        package let json: ArraySlice<UInt8>
        /// The row of delimited text with the byte order marks that begin its cells; nil if there are none.
        package var markedJSON: [UInt8]?
    }

    /// The maximum size of a file in bytes, before and after decompression.
    public static let mostBytes = 2 << 30

    /// Reads a file's content.
    ///
    /// - Parameters:
    ///   - name: The file as messages should name it.
    ///   - fields: The fields that the user named, which help to find the header of a table.
    /// - Throws: A fault of the file as a whole.
    public init(_ bytes: [UInt8], named name: String, fields: RowFields = RowFields()) throws(TaskFileError) {
        try self.init(bytes, named: name, columns: ColumnNames(fields))
    }

    /// The same of a file whose columns may have these names.
    package init(_ bytes: [UInt8], named name: String, columns: ColumnNames) throws(TaskFileError) {
        do {
            try self.init(bytes, name: name, columns: columns)
        } catch {
            throw TaskFileError(file: name, line: error.line, unit: error.unit, fault: error.fault)
        }
    }

    private init(_ file: [UInt8], name: String, columns: ColumnNames) throws(RowFileFault) {
        guard file.count <= Self.mostBytes else { throw RowFileFault(.tooManyBytes(file.count, limit: Self.mostBytes)) }
        (self.name, contentHash) = (name, ContentHash.hexadecimal(of: file))
        let isPacked = Gzip.hasMagic(file)
        let bytes = try Self.unpacked(file)
        var (all, layout, numbers) = ([Row](), RowLayout.other, NumberStyle())
        var guess: EncodingGuess?
        var inferred: [String]?
        var written: [String]?
        var (unit, faults) = (RowUnit.line, [(line: Int, fault: TaskFileFault)]())
        if ParquetTable.hasMagic(bytes) {
            (all, unit) = (try Self.parquetRows(of: bytes), .row)
        } else if let sheet = try SheetRows.read(bytes, names: columns) {
            all = sheet.records.enumerated().map { Row(number: $1.number, place: $0 + 1, json: sheet.json(of: $1.cells)) }
            unit = .row
            written = sheet.written
        } else if let other = ForeignFile(bytes) {
            throw RowFileFault(.foreign(other))
        } else {
            var text: ArraySlice<UInt8>
            do { (text, guess) = try TextEncoding.utf8(bytes) } catch { throw RowFileFault(error) }
            text = Self.withoutFrame(text)
            guard let first = JSONCutter.content(of: text).first else { throw RowFileFault(.noRows) }
            if let converted = try Self.converted(text) {
                all = converted.rows
                unit = converted.unit
            } else if first == UInt8(ascii: "{") || first == UInt8(ascii: "[") {
                let found = try JSONRows(text, names: columns).rows
                (all, unit) = Self.numbered(found, in: text)
                let isLines = unit == .line && !all.contains { $0.json.contains(UInt8(ascii: "\n")) }
                layout = first == UInt8(ascii: "[") ? .array : isLines && all.count > 1 ? .lines : .other
            } else {
                let table = try DelimitedRows(text, names: columns)
                all = table.rows.enumerated().map { place, row in
                    Row(number: row.line, place: place + 1, json: row.json[...], markedJSON: table.markedRows[row.line])
                }
                (faults, layout, numbers) = (table.faults, .delimited(table.separator), table.numbers)
                inferred = table.inferredNames
                written = table.columns
            }
        }
        if all.isEmpty && faults.isEmpty { throw RowFileFault(.noRows) }
        (self.unit, self.faults, self.layout) = (unit, faults, isPacked ? .other : layout)
        (self.numbers, encodingGuess) = (numbers, guess)
        inferredNames = inferred
        header = written
        var (known, rows, repetitions) = ([ArraySlice<UInt8>: Int](), [Row](), [(line: Int, earlier: Int)]())
        for row in all {
            if let earlier = known[row.json] {
                repetitions.append((row.number, earlier))
            } else {
                known[row.json] = row.number
                rows.append(row)
            }
        }
        (self.rows, self.repetitions) = (rows, repetitions)
    }

    /// The file with other rows, which are valid JSON and were made of its own.
    package init(_ file: RowFile, converted: [(number: Int, json: String)], unit: RowUnit) {
        name = file.name
        contentHash = file.contentHash
        self.unit = unit
        rows = converted.enumerated().map { Row(number: $1.number, place: $0 + 1, json: ArraySlice($1.json.utf8)) }
        repetitions = []
        faults = []
        numbers = NumberStyle()
        encodingGuess = file.encodingGuess
        layout = .other
        inferredNames = nil
        header = nil
    }

    /// The names of the columns in the order and the spelling of the file, which the rows of a table do not keep.
    package var writtenColumns: [String] {
        if let header { return header.filter { !$0.isEmpty } }
        let members = rows.prefix(20).flatMap { JSONNode.parts(of: String(decoding: $0.json, as: UTF8.self)) ?? [] }
        return members.compactMap(\.name).uniqued()
    }

    /// The content of a file that gzip has compressed; any other file as it is.
    static func unpacked(_ file: [UInt8]) throws(RowFileFault) -> [UInt8] {
        if Gzip.hasMagic(file), Gzip.exceeds(mostBytes, file) { throw RowFileFault(.unpacksTooLarge(.gzip, limit: mostBytes)) }
        return Gzip.hasMagic(file) ? try table(.gzip) { () throws(TableFault) in try Gzip.content(of: file, atMost: mostBytes) } : file
    }

    /// Whether a text with this start is CoNLL or XML.
    static func needsConversion(_ start: ArraySlice<UInt8>) -> Bool { XMLRows.isDeclared(in: start) || CoNLLLayout(start) != nil }

    /// The rows of CoNLL or XML; nil for a text of another format.
    static func converted(_ text: ArraySlice<UInt8>) throws(RowFileFault) -> (rows: [Row], unit: RowUnit)? {
        if XMLRows.isDeclared(in: text) {
            guard let rows = XMLRows.rows(of: text) else { throw RowFileFault(.noJSON(line: XMLRows.declaration, looksLikeCSV: false)) }
            return (rows: rows, unit: .row)
        }
        guard let layout = CoNLLLayout(text) else { return nil }
        return (rows: try layout.rows(of: text), unit: .line)
    }

    /// The rows of a Parquet file.
    static func parquetRows(of bytes: [UInt8]) throws(RowFileFault) -> [Row] {
        let rows: [[UInt8]]
        do { rows = try ParquetTable.rows(of: bytes, atMost: mostBytes) } catch {
            throw RowFileFault(error.limitOfParquet(bytes: mostBytes) ?? error.fault(of: .parquet))
        }
        return rows.enumerated().map { Row(number: $0.offset + 1, place: $0.offset + 1, json: $0.element[...]) }
    }

    /// The text without lines that belong to no row: a fence of Markdown around all, and comments before JSON.
    ///
    /// They are left empty, so that the others keep their numbers.
    package static func withoutFrame(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        func begins(_ rest: ArraySlice<UInt8>, _ marks: String...) -> Bool { marks.contains { rest.starts(with: $0.utf8) } }
        func next(_ rest: ArraySlice<UInt8>) -> ArraySlice<UInt8> { JSONCutter.content(of: rest.drop { $0 != UInt8(ascii: "\n") }) }
        let fence = "```"
        var (rest, end) = (JSONCutter.content(of: text), text.endIndex)
        if begins(rest, fence) {
            rest = next(rest)
            end = rest.lastIndex { !$0.isSpace }.map { $0 + 1 } ?? end
            if rest[..<end].suffix(fence.utf8.count).elementsEqual(fence.utf8) { end -= fence.utf8.count }
        }
        var rows = rest
        while begins(rows, "//", "#") { rows = next(rows) }
        if begins(rows, "{", "[") { rest = rows }
        let skipped = text[..<rest.startIndex]
        guard end < text.endIndex || skipped.contains(where: { !$0.isSpace }) else { return text }
        return (skipped.filter { $0 == UInt8(ascii: "\n") } + rest[..<max(end, rest.startIndex)])[...]
    }

    /// Calls a reader of a binary format, and converts its fault.
    private static func table<Result>(_ kind: PackedKind, _ read: () throws(TableFault) -> Result) throws(RowFileFault) -> Result {
        do { return try read() } catch { throw RowFileFault(error.fault(of: kind)) }
    }

    /// Numbers rows by their first lines, or by their positions if several begin in one line or their lines are unknown.
    static func numbered(_ rows: [(start: Int?, json: ArraySlice<UInt8>)], in text: ArraySlice<UInt8>) -> ([Row], RowUnit) {
        var (line, lineStart, position, last) = (1, text.startIndex, text.startIndex, 0)
        var found: [Row] = []
        found.reserveCapacity(rows.count)
        for (place, row) in rows.enumerated() {
            guard let start = row.start else { break }
            while position < start {
                if text[position] == UInt8(ascii: "\n") {
                    line += 1
                    lineStart = position + 1
                }
                position += 1
            }
            if line == last { break }
            found.append(Row(number: line, place: place + 1, indent: start - lineStart, json: row.json))
            last = line
        }
        if found.count == rows.count { return (found, .line) }
        return (rows.enumerated().map { Row(number: $0.offset + 1, place: $0.offset + 1, json: $0.element.json) }, .row)
    }
}

/// The unit in which the rows of a file are numbered, in messages and in every `line` property.
public enum RowUnit: String, Sendable, Hashable, Codable {
    /// The line of the file in which a row begins.
    case line
    /// A row's position among all rows, or its number in a workbook's sheet.
    case row

    /// A row of a file, for messages.
    public func place(_ number: Int, in file: String) -> String { self == .line ? "\(file):\(number)" : "\(file), row \(number)" }
}

/// The layout of the rows in a file, which selects the conversion command in an error message.
public enum RowLayout: Sendable, Hashable {
    /// One object a line.
    case lines
    /// One array.
    case array
    /// Delimited text with this separator.
    case delimited(UInt8)
    /// A compressed or binary file, or any other layout.
    case other
}

/// A fault of a file as a whole, with the line at which it was found.
package struct RowFileFault: Error, Hashable {
    package let line: Int?
    let unit: RowUnit
    package let fault: TaskFileFault

    package init(_ fault: TaskFileFault) { self.init(line: nil, fault: fault) }

    package init(line: Int?, unit: RowUnit = .line, fault: TaskFileFault) { (self.line, self.unit, self.fault) = (line, unit, fault) }

    /// A text that stops being JSON at a position.
    package init(_ gap: JSONCutter.Gap, in text: ArraySlice<UInt8>) {
        let before = text[..<min(gap.position, text.endIndex)].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let found = String(decoding: text[min(gap.position, text.endIndex)...].prefix(8), as: UTF8.self).unicodeScalars.first
        let column = String(decoding: before.last ?? [], as: UTF8.self).unicodeScalars.count + 1
        self.init(
            line: before.count,
            fault: .notJSON(column: column, found: found.map { "'\($0)'" } ?? "the end of the text", expected: gap.expected))
    }
}
