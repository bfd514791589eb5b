/// The rows of a table as spreadsheets save it: values between commas, semicolons or tabs (RFC 4180), a record of names first.
///
/// A cell in double quotes may hold separators and line breaks. Empty cells are fields that a row lacks; names are read without regard to
/// case. Which separator is meant the names tell.
struct DelimitedRows {
    /// Each with the line where it begins.
    private(set) var rows: [(line: Int, json: [UInt8])] = []
    /// Lines that cannot be read.
    private(set) var faults: [(line: Int, fault: TaskFileFault)] = []
    /// What stands between cells; 0 where there is one column, whose texts may hold anything.
    let separator: UInt8

    /// How numbers are written.
    private(set) var numbers = NumberStyle()

    /// Reads a text that is not JSON.
    ///
    /// - Throws: What is wrong with the text as a whole.
    init(_ text: ArraySlice<UInt8>, names: ColumnNames) throws(RowFileFault) {
        var (header, reader) = DelimitedHeader.read(text, columns: names)
        separator = header.separator
        var (ahead, isQuiz) = (reader, header.mayBeQuiz)
        while isQuiz, let record = ahead.nextRecord(between: separator) { isQuiz = header.fitsQuiz(record.cells) }
        try header.settle(isQuiz: isQuiz, columns: names)
        var records: [(line: Int, cells: [String])] = isQuiz ? [(header.line, header.written)] : []
        while let record = reader.nextRecord(between: separator) {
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
