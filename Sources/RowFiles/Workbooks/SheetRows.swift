import Texts

/// The table of a workbook: the rows below the header of its one sheet with data, or of the only one that has a prompt column.
struct SheetRows {
    /// The names of the columns as they are written; empty for a column without a name.
    let written: [String]
    /// The number of the header's row in the sheet.
    let headerNumber: Int
    /// Each with its number in the sheet.
    let records: [(number: Int, cells: [String])]
    /// The names by which fields are found.
    private let names: [String]

    /// Reads the table of a workbook; nil if the file is of another kind.
    static func read(_ bytes: [UInt8], names: ColumnNames) throws(RowFileFault) -> SheetRows? {
        let workbook: Workbook?
        do { workbook = try Workbook.read(bytes) } catch {
            throw RowFileFault(
                error.isTooLarge ? .unpacksTooLarge(.workbook, limit: Workbook.mostBytes) : error.fault(of: .workbook))
        }
        guard let sheets = workbook?.sheets else { return nil }
        if sheets.isEmpty { throw RowFileFault(.noRows) }
        let likely = sheets.filter { $0.rows[header(of: $0, names: names)].cells.contains { names.isPrompt($0.withoutOuterSpace) } }
        func columns(of sheet: Workbook.Sheet) -> [String] { sheet.rows[header(of: sheet, names: names)].cells }
        // A sheet with other columns and under a tenth of the rows is a legend or a summary.
        let possible = likely.isEmpty ? sheets : likely
        let candidates = possible.filter { sheet in
            !possible.contains { $0.rows.count > 10 * sheet.rows.count && columns(of: $0) != columns(of: sheet) }
        }
        guard candidates.count == 1 else { throw RowFileFault(.severalSheets(names: sheets.map(\.name))) }
        return try SheetRows(candidates[0], names: names)
    }

    private init(_ sheet: Workbook.Sheet, names columns: ColumnNames) throws(RowFileFault) {
        if let cell = sheet.uncomputedCell { throw RowFileFault(.uncomputedFormula(cell: cell)) }
        let start = Self.header(of: sheet, names: columns), header = sheet.rows[start]
        headerNumber = header.number
        records = sheet.rows[(start + 1)...].filter { $0.cells != header.cells }
        let width = records.reduce(header.cells.count) { max($0, $1.cells.count) }
        written = header.cells + repeatElement("", count: width - header.cells.count)
        names = header.cells.map { columns.common($0.withoutOuterSpace) }
        let isCertain = TableSample.isHeader(header.cells, above: records.map { $0.cells })
        // Without a separator, the message offers no shell command: that would damage a workbook.
        if let fault = DelimitedHeader.fault(of: names, separator: "", columns: columns, isCertain: isCertain) {
            throw RowFileFault(line: header.number, unit: .row, fault: fault)
        }
    }

    /// A record as a JSON object of texts, without its empty cells.
    func json(of cells: [String]) -> ArraySlice<UInt8> {
        let members = zip(names, cells).filter { !$0.isEmpty && !$1.isEmpty }.map { ($0, JSONNode.string($1)) }
        return Array(JSONNode.object(Dictionary(members) { first, _ in first }).text.utf8)[...]
    }

    /// The index of the row that names the columns.
    ///
    /// A title above it has fewer cells, or fewer than the header has known names.
    private static func header(of sheet: Workbook.Sheet, names: ColumnNames) -> Int {
        var mostCells = 0
        for (index, row) in sheet.rows.prefix(DelimitedHeader.mostTitles + 1).enumerated() {
            let cells = row.cells.map(\.withoutOuterSpace).filter { !$0.isEmpty }
            if cells.count > mostCells, cells.contains(where: names.isRead) { return index }
            mostCells = max(mostCells, cells.count)
        }
        return sheet.rows.prefix(DelimitedHeader.mostTitles + 1).firstIndex { $0.cells.count { !$0.isEmpty } > 1 } ?? 0
    }
}
