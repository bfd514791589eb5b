import Foundation
package import Texts

/// A row of a `RowStream`.
package struct StreamedRow: Sendable {
    /// The line in which the row begins, or its row number; see `RowStream.unit`.
    package let number: Int
    /// The fields as a task file's reader gets them.
    package let members: [String: JSONNode]
    /// The fields as written: original names, order, empty cells and number spellings.
    ///
    /// Each value is JSON text on one line.
    package let fields: [(name: String, json: String)]

    /// A row with these fields.
    package init(number: Int, members: [String: JSONNode], fields: [(name: String, json: String)]) {
        (self.number, self.members, self.fields) = (number, members, fields)
    }
}

/// The rows of a file in order, a few at a time: those of `RowFile`, with all repetitions.
///
/// JSON lines and delimited text in a regular file are read in chunks, in bounded memory. Other formats and pipes are read whole.
package struct RowStream: Sendable {
    /// The meaning of the rows' numbers.
    package private(set) var unit = RowUnit.line
    /// The header of a table as written, or the field names seen so far in order of first appearance.
    package private(set) var columns: [String] = []
    /// The code page that was guessed; nil if the file is in a form of Unicode.
    package private(set) var encodingGuess: EncodingGuess?
    /// Whether the file begins with the byte order mark of UTF-8.
    package private(set) var hasByteOrderMark = false
    /// The number of the first row so far that is not valid JSON, and whose fields are therefore not as written.
    package private(set) var firstRewrittenRow: Int?
    /// Whether a table's empty rows and repeated headers are streamed too, as rows without members.
    package var keepsEmptyRows = false
    /// Whether the `fields` of delimited text keep the byte order marks that begin its cells.
    package var keepsMarks = false

    private let path: String
    private var source = Source.rows([])
    private var knownColumns: Set<String> = []
    /// The number of the last row that was read from a sheet.
    private var sheetRow = 0

    /// The most rows that a spreadsheet has, which bounds the empty rows of a damaged workbook.
    private static let mostSheetRows = 1 << 20

    private enum Source: Sendable {
        case lines(JSONLineStream)
        case delimited(DelimitedStream)
        case sheet(SheetRows, next: Int)
        case rows(ArraySlice<RowFile.Row>)
    }

    /// Opens a file and reads its header.
    ///
    /// - Parameters:
    ///   - promptColumns: Names in lower case that identify the header, besides the usual ones.
    ///   - tokenColumns: Names in lower case of columns that hold lists of tokens, besides `tokens`.
    /// - Throws: `TaskFileError` for a fault of the file as a whole.
    package init(path: String, promptColumns: Set<String>, tokenColumns: Set<String> = []) throws {
        var names = ColumnNames(whole: promptColumns, infersNames: true)
        names.tokenColumns.formUnion(tokenColumns)
        try self.init(path: path, names: names, chunkSize: 1 << 18, headSize: 1 << 20)
    }

    /// Opens rows that were made of the file at a path, as JSON lines or an array.
    package init(converted rows: [UInt8], path: String) throws {
        self.path = path
        do { try openWhole(rows, names: ColumnNames(whole: [])) } catch { throw located(error) }
    }

    /// Opens a table whose header may have any names.
    package init(table path: String) throws {
        var names = ColumnNames(whole: [])
        names.acceptsAnyName = true
        try self.init(path: path, names: names, chunkSize: 1 << 18, headSize: 1 << 20)
    }

    /// Opens a file with the size of a chunk, and the size of the start from which format and header are inferred.
    init(path: String, promptColumns: Set<String>, chunkSize: Int, headSize: Int) throws {
        try self.init(path: path, names: ColumnNames(whole: promptColumns, infersNames: true), chunkSize: chunkSize, headSize: headSize)
    }

    private init(path: String, names: ColumnNames, chunkSize: Int, headSize: Int) throws {
        self.path = path
        do {
            let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: path))
            let start = [UInt8](try file.read(upToCount: 1 << 13) ?? Data())
            hasByteOrderMark = start.starts(with: [0xEF, 0xBB, 0xBF])
            let kind = try FileManager.default.attributesOfItem(atPath: URL(fileURLWithPath: path).resolvingSymlinksInPath().path)[.type]
            let isRegular = kind as? FileAttributeType == .typeRegular
            if isRegular, Self.isChunkable(start) {
                let chunks = try TextChunks(file, start: start, chunkSize: chunkSize)
                var window = TextWindow(chunks)
                while window.canGrow, window.bytes.count < headSize { try window.grow() }
                encodingGuess = chunks.guess
                if try open(&window, names: names) { return }
                try file.seek(toOffset: UInt64(start.count))
            }
            try openWhole(try Self.content(of: file, after: start), names: names)
        } catch {
            throw located(error)
        }
    }

    /// Whether the file is delimited text, such as CSV.
    package var isDelimited: Bool { if case .delimited = source { true } else { false } }

    /// The separator of delimited text; nil for other formats and for a single column.
    package var separator: Character? {
        guard case .delimited(let table) = source, table.header.separator != 0 else { return nil }
        return Character(Unicode.Scalar(table.header.separator))
    }

    /// The first line so far below the header of delimited text that is no row, such as a blank line in a table of several columns.
    package var firstSkippedLine: Int? { if case .delimited(let table) = source { table.firstSkippedLine } else { nil } }

    /// The next rows, at most `count`; empty at the end.
    ///
    /// - Throws: `TaskFileError` with the number of the first faulty row.
    package mutating func next(_ count: Int) throws -> [StreamedRow] {
        var rows: [StreamedRow] = []
        do {
            while rows.count < count, let row = try nextRow() { rows.append(row) }
        } catch {
            throw located(error)
        }
        return rows
    }

    // MARK: - Opening

    /// Whether a file that begins with these bytes is text in an encoding that `TextChunks` reads.
    private static func isChunkable(_ start: [UInt8]) -> Bool {
        let isUTF32 = start.count >= 4 && (start[0] == 0 && start[1] == 0 || start[2] == 0 && start[3] == 0)
        return !isUTF32 && !Gzip.hasMagic(start) && !start.starts(with: "PAR1".utf8) && ForeignFile(start) == nil
    }

    private static func content(of file: FileHandle, after start: [UInt8]) throws -> [UInt8] {
        var bytes = start
        while let more = try file.read(upToCount: 1 << 20), !more.isEmpty {
            guard bytes.count + more.count <= RowFile.mostBytes else {
                throw TaskFileFault.tooLarge(limit: RowFile.mostBytes)
            }
            bytes += more
        }
        return bytes
    }

    /// Opens text by its start; false if it must be read whole, as one JSON value or a Markdown code block must.
    private mutating func open(_ window: inout TextWindow, names: ColumnNames) throws -> Bool {
        if JSONCutter.content(of: window.bytes).starts(with: "```".utf8) { return false }
        window.bytes = RowFile.withoutFrame(window.bytes)
        if RowFile.needsConversion(window.bytes) { return false }
        let content = JSONCutter.content(of: window.bytes)
        guard let first = content.first, first != UInt8(ascii: "[") else { return false }
        if first != UInt8(ascii: "{") {
            try openDelimited(window, names: names)
            return true
        }
        let line = content.prefix { $0 != UInt8(ascii: "\n") }
        guard (try? JSONCutter.values(of: line))?.count == 1, !content[line.endIndex...].allSatisfy(\.isSpace) else { return false }
        source = .lines(JSONLineStream(window))
        return true
    }

    private mutating func openWhole(_ file: [UInt8], names: ColumnNames) throws {
        let bytes = try RowFile.unpacked(file)
        if ParquetTable.hasMagic(bytes) {
            (source, unit) = (.rows(try RowFile.parquetRows(of: bytes)[...]), .row)
        } else if let sheet = try SheetRows.read(bytes, names: names) {
            (source, unit, columns) = (.sheet(sheet, next: 0), .row, sheet.written)
            sheetRow = sheet.headerNumber
        } else if let other = ForeignFile(bytes) {
            throw TaskFileFault.foreign(other)
        } else {
            let (decoded, guess) = try TextEncoding.utf8(bytes), text = RowFile.withoutFrame(decoded)
            encodingGuess = guess
            if let converted = try RowFile.converted(text) {
                source = .rows(converted.rows[...])
                unit = converted.unit
                return
            }
            guard let first = JSONCutter.content(of: text).first else { throw TaskFileFault.noRows }
            guard first == UInt8(ascii: "{") || first == UInt8(ascii: "[") else { return try openDelimited(TextWindow(text), names: names) }
            let (rows, found) = RowFile.numbered(try JSONRows(text, names: names).rows, in: text)
            (source, unit) = (.rows(rows[...]), found)
        }
    }

    private mutating func openDelimited(_ window: TextWindow, names: ColumnNames) throws {
        let table = try DelimitedStream(window, names: names)
        (source, columns) = (.delimited(table), table.header.columns)
    }

    // MARK: - Rows

    private mutating func nextRow() throws -> StreamedRow? {
        switch source {
        case .lines(var lines):
            defer { source = .lines(lines) }
            return try lines.next().map { try streamed($0, cells: nil) }
        case .delimited(var table):
            defer { source = .delimited(table) }
            guard let (line, cells, isData) = try table.next(keepsEmptyRows: keepsEmptyRows) else { return nil }
            let json = table.header.json(of: isData ? cells : [], wholeNumbers: table.wholeNumbers)
            let written = keepsMarks ? table.marks.restored(in: cells) : cells
            return try streamed(RowFile.Row(number: line, place: line, json: json[...]), cells: written)
        case .sheet(let sheet, let next):
            guard next < sheet.records.count else { return nil }
            let (number, cells) = sheet.records[next]
            if keepsEmptyRows, number <= Self.mostSheetRows, 0 <= sheetRow, sheetRow < number, number - sheetRow > 1 {
                sheetRow += 1
                return try streamed(RowFile.Row(number: sheetRow, place: next + 1, json: sheet.json(of: [])), cells: [])
            }
            sheetRow = max(sheetRow, number)
            source = .sheet(sheet, next: next + 1)
            return try streamed(RowFile.Row(number: number, place: next + 1, json: sheet.json(of: cells)), cells: cells)
        case .rows(let rows):
            source = .rows(rows.dropFirst())
            return try rows.first.map { try streamed($0, cells: nil) }
        }
    }

    /// - Parameter cells: The cells of a table's row; nil for a JSON object.
    private mutating func streamed(_ row: RowFile.Row, cells: [String]?) throws -> StreamedRow {
        let members: [String: JSONNode]
        do { members = try row.members() } catch { throw RowFileFault(line: row.number, unit: unit, fault: error) }
        if let cells {
            let fields = columns.enumerated().map { (name: $1, json: ($0 < cells.count ? cells[$0] : "").jsonLiteral) }
            return StreamedRow(number: row.number, members: members, fields: fields)
        }
        let fields = writtenFields(of: row, members: members)
        for (name, _) in fields where knownColumns.insert(name).inserted { columns.append(name) }
        return StreamedRow(number: row.number, members: members, fields: fields)
    }

    /// The fields of an object in their order, each value as valid JSON on one line.
    private mutating func writtenFields(of row: RowFile.Row, members: [String: JSONNode]) -> [(name: String, json: String)] {
        func isJSON(_ text: String) -> Bool { (try? JSONNode.read(text, keepsNumbers: true)) != nil }
        let object = String(decoding: row.json, as: UTF8.self)
        let isValid = isJSON(object)
        if !isValid && firstRewrittenRow == nil { firstRewrittenRow = row.number }
        let valid = isValid ? object : JSONCutter.corrected(object).flatMap { isJSON($0) ? $0 : nil }
        if let valid, let written = try? JSONCutter.members(of: Array(valid.utf8)[...]) {
            // A line break in valid JSON is white space between values.
            return written.map { name, value in
                let lines = value.split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
                return (name, String(decoding: Array(lines.map { $0.drop(while: \.isSpace) }.joined()), as: UTF8.self))
            }
        }
        // A Python literal, whose values have to be written anew.
        let placed = members.map { (place: object.firstRange(of: "'\($0.key)':")?.lowerBound ?? object.endIndex, member: $0) }
        return placed.sorted { ($0.place, $0.member.key) < ($1.place, $1.member.key) }.map { ($0.member.key, $0.member.value.text) }
    }

    private func located(_ error: any Error) -> TaskFileError {
        switch error {
        case let error as RowFileFault: TaskFileError(file: path, line: error.line, unit: error.unit, fault: error.fault)
        case let fault as TaskFileFault: TaskFileError(file: path, fault: fault)
        default: TaskFileError(file: path, fault: .unreadableFile(reason: error.localizedDescription))
        }
    }
}

/// The objects of JSON lines, read through a window.
///
/// As in `JSONRows`, an object may span lines, and a comma may follow it.
private struct JSONLineStream: Sendable {
    private var window: TextWindow
    private var line = 1

    private static let lineFeed = UInt8(ascii: "\n")

    init(_ window: TextWindow) { self.window = window }

    mutating func next() throws -> RowFile.Row? {
        while true {
            let indent = window.bytes.prefix { $0 != Self.lineFeed && ($0.isSpace || $0 == UInt8(ascii: ",")) }.count
            let text = window.bytes.dropFirst(indent), first = text.prefix { $0 != Self.lineFeed }
            if first.endIndex == text.endIndex, !window.isComplete {
                guard window.canGrow else {
                    throw RowFileFault(line: line, fault: .lineTooLong(bytes: window.bytes.count, limit: RowLimits.mostBytesOfLine))
                }
                try window.grow()
            } else if first.isEmpty {
                guard !text.isEmpty else { return nil }
                (window.bytes, line) = (text.dropFirst(), line + 1)
            } else if let json = object(at: text, firstLine: first) {
                defer { (window.bytes, line) = (text[json.endIndex...], line + json.count { $0 == Self.lineFeed }) }
                return RowFile.Row(number: line, place: line, indent: indent, json: json)
            } else {
                try window.grow()
            }
        }
    }

    /// The object at the start of a text, or else its first line, whose reader then names the fault; nil if more text is needed.
    private func object(at text: ArraySlice<UInt8>, firstLine: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard text.first == UInt8(ascii: "{"), !text.starts(with: "{'".utf8) else { return firstLine }
        do {
            let value = try JSONCutter.firstValue(of: text)
            let next = text[value.endIndex...].first { $0 == Self.lineFeed || !$0.isSpace && $0 != UInt8(ascii: ",") }
            return next == nil || next == Self.lineFeed || next == UInt8(ascii: "{") ? value : firstLine
        } catch {
            return error.position >= text.endIndex && window.canGrow ? nil : firstLine
        }
    }
}

/// The records of delimited text, read through a window.
private struct DelimitedStream: Sendable {
    private(set) var header: DelimitedHeader
    private(set) var wholeNumbers = WholeNumberColumns(count: 0)
    private(set) var firstSkippedLine: Int?
    /// The byte order marks of the latest record.
    private(set) var marks = CellMarks()
    private var window: TextWindow
    private var reader: RecordReader
    /// The first record of a table without a header.
    private var pending: (line: Int, cells: [String])?

    /// Reads the header, and reads ahead as far as rules that concern a whole column require.
    init(_ window: TextWindow, names: ColumnNames) throws {
        self.window = window
        (header, reader) = DelimitedHeader.read(window.bytes, columns: names)
        var (ahead, isQuiz) = (self, header.mayBeQuiz)
        while isQuiz, let record = try ahead.nextRecord() { isQuiz = header.fitsQuiz(record.cells) }
        try header.settle(isQuiz: isQuiz, columns: names)
        if isQuiz { pending = (header.line, header.written) }
        var whole = WholeNumberColumns(count: header.names.count)
        if let pending { whole.note(pending.cells) }
        ahead = self
        while !whole.isSettled, let record = try ahead.nextRecord() {
            // A faulty record is reported when its turn comes.
            if let cells = try? header.cells(of: record.cells) { whole.note(cells) }
        }
        wholeNumbers = whole
    }

    /// The next row; an empty row and a repeated header are no data.
    mutating func next(keepsEmptyRows: Bool) throws -> (line: Int, cells: [String], isData: Bool)? {
        if let first = pending {
            pending = nil
            return (first.line, first.cells, true)
        }
        while !isAtEnd, let record = try nextRecord(skipsBlank: false) {
            do {
                if !Self.isBlank(record.cells), let cells = try header.cells(of: record.cells) { return (record.line, cells, true) }
            } catch {
                throw RowFileFault(line: record.line, fault: error)
            }
            // In a table of one column an empty row is a blank line. The rule of a Markdown table is no row.
            let isRule = header.separator == UInt8(ascii: "|") && record.cells.contains { $0.contains("--") }
            if keepsEmptyRows, !isRule, record.cells.count > 1 || header.separator == 0 { return (record.line, record.cells, false) }
            if firstSkippedLine == nil && !isRule { firstSkippedLine = record.line }
        }
        return nil
    }

    /// Whether only blank lines are left; at the end of a file they are no rows.
    private var isAtEnd: Bool { window.isComplete && reader.rest.allSatisfy(\.isLineEnd) }

    private static func isBlank(_ cells: [String]) -> Bool { cells.allSatisfy { $0.allSatisfy(\.isWhitespace) } }

    /// The next record.
    ///
    /// One that touches the end of the window is read again with more text.
    private mutating func nextRecord(skipsBlank: Bool = true) throws -> (line: Int, cells: [String])? {
        while true {
            var attempt = reader
            let record = attempt.record(between: header.separator)
            window.bytes = reader.rest
            if attempt.rest.isEmpty || attempt.isPlain, window.canGrow {
                try window.grow()
                reader = RecordReader(window.bytes, line: reader.line)
                continue
            }
            if let line = attempt.openQuote { throw RowFileFault(line: line, fault: .openQuote) }
            if attempt.rest.isEmpty, !window.isComplete {
                throw RowFileFault(line: reader.line, fault: .lineTooLong(bytes: window.bytes.count, limit: RowLimits.mostBytesOfLine))
            }
            // A quote that stays open in a full window is text, but quotes beyond the window count again.
            reader = RecordReader(attempt.rest, line: attempt.line)
            marks = attempt.marks
            guard let record else { return nil }
            if !skipsBlank || !Self.isBlank(record.cells) { return record }
        }
    }
}
