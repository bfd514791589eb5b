/// The rows of delimited text (RFC 4180): a header, then records of values separated by commas, semicolons or tabs.
///
/// A cell in double quotes may contain separators and line breaks. An empty cell is a missing field; column names are matched without
/// regard to case. The separator is inferred from the header.
struct DelimitedRows {
    /// The rows, each with the number of its first line.
    private(set) var rows: [(line: Int, json: [UInt8])] = []
    /// The rows in which a cell begins with a byte order mark, with those marks, by line.
    private(set) var markedRows: [Int: [UInt8]] = [:]
    /// Lines that cannot be read.
    private(set) var faults: [(line: Int, fault: TaskFileFault)] = []
    /// The byte between cells; 0 if there is one column, whose cells may contain anything.
    let separator: UInt8
    /// The names that the columns of a table without a header were given; nil if it has one.
    let inferredNames: [String]?
    /// The names of the columns as they are written.
    let columns: [String]

    /// How numbers are written.
    private(set) var numbers = NumberStyle()

    /// Reads a text that is not JSON.
    ///
    /// - Throws: A fault of the text as a whole.
    init(_ text: ArraySlice<UInt8>, names: ColumnNames) throws(RowFileFault) {
        var (header, reader) = DelimitedHeader.read(text, columns: names)
        separator = header.separator
        inferredNames = header.written.isEmpty ? header.names : nil
        var (ahead, isQuiz) = (reader, header.mayBeQuiz)
        while isQuiz, let record = ahead.nextRecord(between: separator) { isQuiz = header.fitsQuiz(record.cells) }
        try header.settle(isQuiz: isQuiz, columns: names)
        columns = header.columns
        var records: [(line: Int, cells: [String])] = isQuiz ? [(header.line, header.written)] : []
        var marks: [Int: CellMarks] = [:]
        while let record = reader.nextRecord(between: separator) {
            if !reader.marks.isEmpty { marks[record.line] = reader.marks }
            do {
                if let cells = try header.cells(of: record.cells) { records.append((record.line, cells)) }
            } catch {
                faults.append((record.line, error))
            }
        }
        if let line = reader.openQuote { throw RowFileFault(line: line, fault: .openQuote) }
        numbers = NumberStyle(of: records.lazy.flatMap(\.cells), between: separator)
        var whole = WholeNumberColumns(count: header.names.count)
        for record in records where !whole.isSettled { whole.note(record.cells) }
        rows = records.map { ($0.line, header.json(of: $0.cells, wholeNumbers: whole)) }
        for (line, cells) in records {
            if let found = marks[line] { markedRows[line] = header.json(of: found.restored(in: cells), wholeNumbers: whole) }
        }
    }
}

/// The columns whose cells are all whole numbers that end in `.0`: pandas writes them so if one is missing.
struct WholeNumberColumns: Sendable {
    /// For each column, whether no cell so far has had another form.
    private var isWhole: [Bool]

    init(count: Int) { isWhole = Array(repeating: true, count: count) }

    /// Whether further rows can change nothing.
    var isSettled: Bool { !isWhole.contains(true) }

    func contains(_ column: Int) -> Bool { isWhole[column] }

    /// Takes a row's cells into account.
    mutating func note(_ cells: [String]) {
        for (column, cell) in zip(isWhole.indices, cells) where isWhole[column] && !cell.isEmpty {
            isWhole[column] = cell.wholeMatch(of: /-?[0-9]+\.0/) != nil
        }
    }
}
