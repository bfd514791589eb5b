import Texts

/// The header of delimited text, and the rules that turn the records below it into rows.
struct DelimitedHeader: Sendable {
    /// The byte between cells; 0 if there is one column.
    let separator: UInt8
    /// The line of the first record below any title.
    let line: Int
    /// The cells of that record.
    let written: [String]
    /// The names by which fields are found.
    private(set) var names: [String]
    /// Whether the first record may be a row: MMLU's files name no columns, and each record is a question, its choices and a letter.
    let mayBeQuiz: Bool
    private var isQuiz = false
    /// The first record's line, for messages.
    private let text: String
    /// The refusal of a first record that holds data, with names that fit the whole columns; nil if the records differ in width.
    private var missingHeader: TaskFileFault?
    /// Whether the records below show that the first is a header, however long its names are.
    private var isCertain = false

    /// The most lines above the names.
    static let mostTitles = 10
    private static let separators = [",", ";", "\t", "|"].map { UInt8(ascii: $0) }
    /// The prefix of the line in which some spreadsheets state their separator.
    private static let mark = Array("sep=".utf8)

    /// Finds the first record in the start of a text, and returns a reader of the records below it.
    ///
    /// `settle` must be called next.
    static func read(_ text: ArraySlice<UInt8>, columns: ColumnNames) -> (header: DelimitedHeader, reader: RecordReader) {
        if let implied = implied(in: text, columns: columns) { return (implied, RecordReader(text)) }
        var reader = header(in: text, names: columns)
        var first = reader.nextLine
        let separator: UInt8
        if first.starts(with: mark) && first.count == mark.count + 1 {
            separator = first[first.endIndex - 1]
            _ = reader.record(between: separator)
            first = text[first.endIndex...].drop(while: \.isLineEnd).prefix { !$0.isLineEnd }
        } else {
            separator = Self.separator(of: reader, names: columns)
        }
        let (line, written) = reader.nextRecord(between: separator) ?? (1, [])
        let names = written.map { columns.common($0.withoutOuterSpace) }
        var header = DelimitedHeader(
            separator: separator, line: line, written: written, names: names,
            mayBeQuiz: !names.contains(where: columns.isRead) && likelyNames(of: written).first == "question",
            text: String(decoding: first, as: UTF8.self))
        // Two known names make a header for certain, and most files have them.
        if !header.mayBeQuiz, names.count(where: columns.isRead) < 2, let sample = TableSample(text) {
            header.isCertain = TableSample.isHeader(sample.records[0], above: sample.records.dropFirst())
            if columns.infersNames, !header.isCertain, sample.lacksHeader(columns: columns) {
                let named = DelimitedHeader(
                    separator: sample.separator, line: 1, written: [], names: sample.names, mayBeQuiz: false, text: "")
                return (named, RecordReader(text))
            }
            header.missingHeader = .noHeader(likely: sample.taskNames, separator: String(UnicodeScalar(sample.separator)))
        }
        return (header, reader)
    }

    /// The names of the columns as they are written.
    var columns: [String] {
        isQuiz || written.isEmpty ? names : separator == UInt8(ascii: "|") ? written.map(\.withoutOuterSpace) : written
    }

    /// Whether a record has the same quiz form as the first.
    func fitsQuiz(_ cells: [String]) -> Bool {
        cells.count == written.count && Self.likelyNames(of: cells) == Self.likelyNames(of: written)
    }

    /// Names the columns of a quiz, or else refuses a first record that names no columns.
    mutating func settle(isQuiz: Bool, columns: ColumnNames) throws(RowFileFault) {
        self.isQuiz = isQuiz
        if isQuiz {
            names = Self.likelyNames(of: written)
        } else if names.count(where: { !$0.isEmpty }) < 2, !names.contains(where: { !$0.isEmpty && columns.isRead($0) }) {
            throw RowFileFault(line: line, fault: .noTable(line: text.withoutOuterSpace))
        } else if let fault = Self.fault(of: names, separator: String(UnicodeScalar(separator)), columns: columns, isCertain: isCertain) {
            if case .noHeader = fault, let missingHeader { throw RowFileFault(line: line, fault: missingHeader) }
            throw RowFileFault(line: line, fault: fault)
        }
    }

    /// The cells of a record's row; nil if the record is not a row.
    func cells(of record: [String]) throws(TaskFileFault) -> [String]? {
        // Concatenated tables repeat the header, and Markdown tables have a rule below it.
        if !isQuiz && record == written || record.allSatisfy(Self.isRule) { return nil }
        var cells = record
        if separator == UInt8(ascii: "|") {
            cells = cells.map(\.withoutOuterSpace)
            if Self.isRemark(cells, below: names) { return nil }
        }
        guard cells.dropFirst(names.count).allSatisfy(\.isEmpty) else { throw .tooManyCells(found: cells.count, expected: names.count) }
        return cells
    }

    /// A row as a JSON object, without its empty cells.
    func json(of cells: [String], wholeNumbers: WholeNumberColumns) -> [UInt8] {
        let named = zip(names, cells).enumerated().compactMap { place, member -> (String, JSONNode)? in
            if member.0.isEmpty || member.1.isEmpty { return nil }
            return (member.0, .string(wholeNumbers.contains(place) ? String(member.1.prefix { $0 != "." }) : Self.withoutFormula(member.1)))
        }
        return Array(JSONNode.object(Dictionary(named) { first, _ in first }).text.utf8)
    }

    /// The text of a cell that a spreadsheet protects from conversion by a formula, such as `="02100"`.
    private static func withoutFormula(_ cell: String) -> String {
        cell.hasPrefix("=\"") && cell.hasSuffix("\"") && cell.count > 3 ? String(cell.dropFirst(2).dropLast()) : cell
    }

    /// The header that `columns` implies if the first record is a row with as many cells; nil otherwise.
    private static func implied(in text: ArraySlice<UInt8>, columns: ColumnNames) -> DelimitedHeader? {
        guard !columns.implied.isEmpty else { return nil }
        // Cells between tabs or bars often contain commas.
        let records = "\t|;,".utf8.map { separator in
            var reader = RecordReader(text)
            return (separator: separator, cells: reader.nextRecord(between: separator)?.cells ?? [])
        }
        guard !records.contains(where: { $0.cells.count { columns.isRead($0.withoutOuterSpace) } > 1 }),
            let separator = records.first(where: { $0.cells.count == columns.implied.count })?.separator
        else { return nil }
        return DelimitedHeader(separator: separator, line: 1, written: [], names: columns.implied, mayBeQuiz: false, text: "")
    }

    /// Returns a reader that begins at the header, below any title or export notes.
    ///
    /// A title has fewer cells than the header has known names, or one cell above several names of which one is known.
    private static func header(in text: ArraySlice<UInt8>, names: ColumnNames) -> RecordReader {
        let all = RecordReader(text)
        if names.acceptsAnyName, names.mayHaveTitle, let reader = belowTitle(all) { return reader }
        var (reader, mostCells) = (all, 0)
        for _ in 0...mostTitles {
            var (known, cells) = (0, 0)
            for separator in separators {
                var line = reader
                let found = (line.record(between: separator)?.cells ?? []).filter { !$0.allSatisfy(\.isWhitespace) }
                let read = found.count { names.isRead($0.withoutOuterSpace) }
                if mostCells == 1, read > 0, found.count > 1, !found.contains(where: TableSample.isData) { return reader }
                known = max(known, read)
                cells = max(cells, found.count)
            }
            if known > mostCells { return reader }
            mostCells = max(mostCells, cells)
            guard reader.record(between: UInt8(ascii: ",")) != nil, reader.openQuote == nil else { break }
        }
        return aboveOneColumn(all, names: names) ?? all
    }

    /// Returns a reader that begins at the only column's name, such as `text`; nil unless one follows a title.
    private static func aboveOneColumn(_ start: RecordReader, names: ColumnNames) -> RecordReader? {
        if names.acceptsAnyName { return nil }
        var reader = start
        for _ in 0...mostTitles {
            let line = reader
            guard let cells = reader.record(between: 0)?.cells else { break }
            let words = cells[0].split { $0 == "\"" || $0.isASCII && separators.contains($0.utf8.first ?? 0) }
            guard words.contains(where: { names.isRead($0.withoutOuterSpace) }) else { continue }
            let isAlone = names.isPrompt(cells[0].withoutOuterSpace) && !mayBeTable(start)
            return isAlone ? line : nil
        }
        return nil
    }

    /// Whether the first two records have the same number of cells, and more than one.
    private static func mayBeTable(_ start: RecordReader) -> Bool {
        separators.contains { separator in
            var reader = start
            let widths = (0..<2).map { _ in reader.nextRecord(between: separator)?.cells.count ?? 0 }
            return widths[0] > 1 && widths[0] == widths[1]
        }
    }

    /// Returns a reader that begins at the first line of several words and no number; nil unless a title of one cell comes first.
    private static func belowTitle(_ start: RecordReader) -> RecordReader? {
        var reader = start
        var hasTitle = false
        for _ in 0...mostTitles {
            let records = separators.map { separator -> [String] in
                var line = reader
                return (line.record(between: separator)?.cells ?? []).map(\.withoutOuterSpace).filter { !$0.isEmpty }
            }
            let cells = records.max { $0.count < $1.count } ?? []
            if cells.count > 1 && !hasTitle { return nil }
            if cells.count(where: { $0.first?.isLetter == true }) > 1, cells.allSatisfy({ Double($0) == nil }) { return reader }
            hasTitle = hasTitle || !cells.isEmpty
            guard reader.record(between: UInt8(ascii: ",")) != nil, reader.openQuote == nil else { break }
        }
        return nil
    }

    /// Whether a cell is empty, or part of the rule below a header.
    private static func isRule(_ cell: String) -> Bool {
        cell.isEmpty || cell.utf8.allSatisfy { " :-+".utf8.contains($0) } && cell.contains("--")
    }

    /// Whether a line without a `|` is not a row: text below a Markdown table, or a database's footer such as `(30 rows)`.
    private static func isRemark(_ cells: [String], below header: [String]) -> Bool {
        guard cells.count == 1, header.count > 1 else { return false }
        return header[0].isEmpty || cells[0].wholeMatch(of: /\([0-9]+ rows?\)/) != nil
    }

    /// The separator that gives the most known column names, and on a tie the most cells.
    private static func separator(of reader: RecordReader, names: ColumnNames) -> UInt8 {
        func worth(_ separator: UInt8) -> (Int, Int) {
            var reader = reader
            let cells = reader.nextRecord(between: separator)?.cells ?? []
            return (cells.count { names.isRead($0.withoutOuterSpace) }, cells.count)
        }
        let worths = separators.map { (separator: $0, worth: worth($0)) }
        let best = worths.reduce(worths[0]) { $1.worth > $0.worth ? $1 : $0 }
        return best.worth.1 > 1 ? best.separator : 0
    }

    /// The fault of a header that holds data instead of names, or one name twice; nil if it has none.
    static func fault(of header: [String], separator: String, columns: ColumnNames, isCertain: Bool) -> TaskFileFault? {
        let known = header.filter { !$0.isEmpty }
        if !isCertain, !known.contains(where: columns.isRead), known.contains(where: TableSample.isData) {
            return .noHeader(likely: likelyNames(of: header), separator: separator)
        }
        return known.first { name in known.count { $0 == name } > 1 }.map { .repeatedColumn($0) }
    }

    /// Names for the cells of a record: a question, its choices and the letter of one, as MMLU has them, else a prompt and its answer.
    private static func likelyNames(of cells: [String]) -> [String] {
        let letters = (0..<max(0, min(26, cells.count - 2))).map { String(UnicodeScalar(UInt8(ascii: "A") + UInt8($0))) }
        if letters.count > 1, letters.contains(cells[cells.count - 1].withoutOuterSpace) { return ["question"] + letters + ["answer"] }
        return Array((["prompt", "answer"] + (0..<max(0, cells.count - 2)).map { "column\($0 + 3)" }).prefix(cells.count))
    }
}
