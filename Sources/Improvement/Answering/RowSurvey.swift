import Autodidact
import Composition
import Foundation
import TableWriting
import TaskLibrary
import Texts

/// A first pass over a file of rows: it finds faults before any row is answered, and counts rows and columns.
struct RowSurvey {
    private(set) var rows = 0
    private(set) var columns: [String] = []
    /// The first row whose own cells or column names get an apostrophe in the output.
    private(set) var firstGuarded: Int?
    private var isDelimited = false
    /// Whether the file's cells are all read as texts, and those that look like numbers can be taken for numbers.
    private var mayInferNumbers = false
    /// The digest of the rows and their images.
    private(set) var contentHash: String
    private let path: String
    private let kind: JobKind
    private var layout: JobColumns
    /// The columns that stand for those of another name from which the model learned.
    private var substitutes: [(learned: String, given: String)] = []
    /// The names in lower case by which the header is found.
    private let headerNames: Set<String>
    /// The names in lower case of the columns that may hold lists of tokens.
    private let tokenColumns: Set<String>
    let output: OutputFormat
    private var unit = RowUnit.line
    /// The rows of a document that is not a table as it stands.
    private let document: DocumentRows?
    private var images: NewRowImages?

    init(
        of path: String, header: (columns: JobColumns, kind: JobKind), promptField: String?, output: OutputFormat,
        notify: (String) -> Void
    ) throws {
        var named = header.columns
        if let promptField { named.prompt = promptField.split(separator: ",").map { String($0).withoutOuterSpace } }
        self.path = path
        self.output = output
        kind = header.kind
        layout = named
        headerNames = JobColumns.usualNames.union(named.prompt.map { $0.lowercased() })
        tokenColumns = named.joinsTokens == true ? Set(JobColumns.tokenNames + named.prompt.map { $0.lowercased() }) : []
        document = try DocumentRows(at: path, promptOf: named)
        let folderHash = FileManager.default.fileExists(atPath: path + "/") ? document?.contentHash : nil
        contentHash = try folderHash ?? InputFile(path, kind: "file of rows").contentHash()
        for note in document?.notes ?? [] { notify("note: " + note) }
        var stream = try stream()
        // Only tables have columns before a row is read. Between semicolons, `1.250` may be a thousand or more.
        mayInferNumbers = !stream.columns.isEmpty && stream.separator != ";"
        var prompts = 0
        var lastRow = 0
        var lacking: [String] = []
        let work = LongWork("reading \(path)", of: 0)
        defer { work.end() }
        while case let block = try stream.next(4_096), !block.isEmpty {
            try Task.checkCancellation()
            unit = stream.unit
            rows += block.count
            let filled = block.filter { !$0.members.isEmpty }
            guard let last = filled.last else { continue }
            if lastRow == 0 {
                images = try NewRowImages(among: filled.map(\.members), of: path, for: header.columns, promptField: promptField)
                if let note = images?.note { notify("note: " + note) }
                if promptField == nil, try filled.allSatisfy({ try prompt(of: $0) == nil }) {
                    try layout.findPrompt(in: filled.map(\.members), file: path)
                    spellPrompt(as: stream.columns)
                    notify("note: the prompts are taken from \(layout.promptInWords)")
                }
                spellPrompt(as: stream.columns)
                lacking = layout.prompt.filter { header.columns.images?.contains($0) != true }
                align(with: header.columns, notify: notify)
            }
            lastRow = last.number
            if case .table(let table) = output { try checkCells(of: filled, fit: table) }
            let asked = try filled.compactMap { try prompt(of: $0) }
            prompts += asked.count
            if case let shown = asked.flatMap(\.images), !shown.isEmpty {
                contentHash = ContentHash.hexadecimal(of: contentHash + shown.map(\.digest).joined())
            }
            lacking.removeAll { column in filled.contains { JobColumns.value(of: column, in: $0.members) != nil } }
            if separator != nil, !stream.isDelimited, firstGuarded == nil { firstGuarded = filled.first(where: Self.hasFormula)?.number }
        }
        columns = stream.columns
        isDelimited = stream.isDelimited
        if let guess = stream.encodingGuess { notify("note: \(path) was read as \(guess)") }
        let known = columns.prefix(12).joined(separator: ", ").shown
        if prompts == 0, header.columns.template != nil, columns.contains(where: { ["request", "messages", "input"].contains($0) }) {
            throw BadInput("\(path): no row is a request with the template that the model has learned; name a log of the same application")
        }
        guard prompts > 0 else {
            let sought = promptField == nil ? layout : named
            throw BadInput(
                "\(path): no row has a prompt in \(sought.promptInWords); the columns are \(known); name one with --prompt-field")
        }
        for column in lacking {
            notify(
                "note: no row of \(path) has a value for '\(layout.spelling(of: column).shown)', so the prompts lack it; "
                    + "the columns are \(known); name all those of the prompt with --prompt-field")
        }
        if let line = stream.firstSkippedLine, line < lastRow {
            notify("note: blank lines and others that are no rows are left out (first \(path):\(line)), so later rows move up")
        }
        if let firstGuarded { notify(formulaNote(row: firstGuarded)) }
        if let row = stream.firstRewrittenRow {
            notify("note: rows that are not valid JSON are rewritten, with null for NaN (first \(path):\(row))")
        }
        if separator == ",", stream.separator == ";" {
            notify("note: \(path) has semicolons between its cells, and the output gets commas; a name in .tsv gives tabs")
        }
        if separator != nil, stream.hasByteOrderMark {
            notify("note: \(path) has a byte order mark, and the output gets none; import it into a spreadsheet as UTF-8")
        }
    }

    /// The format in which the rows are written again.
    var format: RowOutput {
        switch output {
        case .jsonLines: .jsonLines
        case .delimited(let separator): .csv(columns: columns, separator: separator, guardsInput: !isDelimited)
        case .table: .alignedJSONLines(columns: columns)
        }
    }

    /// The file's columns and those with the added names, for a workbook or Parquet.
    func tableColumns(adding names: [String]) -> [TableColumn] {
        columns.map { TableColumn($0, infersNumbers: mayInferNumbers) } + names.map { TableColumn($0) }
    }

    /// The rows from the beginning, with the empty ones.
    func stream() throws -> RowStream {
        var stream = try document?.stream() ?? RowStream(path: path, promptColumns: headerNames, tokenColumns: tokenColumns)
        stream.keepsEmptyRows = true
        stream.keepsMarks = layout.keepsText == true
        return stream
    }

    /// The conversation of a row; nil if it has no prompt.
    func prompt(of row: StreamedRow) throws(TaskFileError) -> AskedConversation? {
        if row.members.isEmpty { return nil }
        do throws(TaskFileFault) {
            let whole = layout.restoringMarks(in: try images?.read(row.members) ?? row.members) { row.fields }
            var members = whole
            for (learned, given) in substitutes { members[learned] = JobColumns.value(of: given, in: whole) }
            return try layout.conversation(in: members, kind: kind)
        } catch {
            throw TaskFileError(file: path, line: row.number, unit: unit, fault: error)
        }
    }

    /// Whether the output puts an apostrophe before one of these cells.
    func guards(_ cells: [RowOutput.AddedCell]) -> Bool { separator != nil && cells.contains { Self.isFormula($0.text ?? "") } }

    /// The note on the first row that gets an apostrophe.
    func formulaNote(row: Int) -> String {
        "note: cells that look like formulas get an apostrophe (first \(path):\(row)); a name in .jsonl keeps them"
    }

    /// A name for a new column that no column of the file has.
    func freeName(_ name: String) -> String {
        columns.contains { $0.lowercased() == name.lowercased() } ? freeName("model_" + name) : name
    }

    private var separator: Character? { if case .delimited(let separator) = output { separator } else { nil } }

    /// Refuses a cell that is too long for the output.
    private func checkCells(of rows: [StreamedRow], fit table: TableFormat) throws(BadInput) {
        for row in rows {
            for field in row.fields {
                guard let objection = table.objection(toCell: field.json, in: field.name) else { continue }
                throw BadInput("\(unit.place(row.number, in: path)): \(objection); \(OutputFormat.remedyOfLimits)")
            }
        }
    }

    /// Lets messages name the prompt's columns as this file spells them.
    private mutating func spellPrompt(as written: [String]) {
        var spellings = layout.spellings ?? [:]
        for column in layout.prompt {
            let found = written.first { $0 == column } ?? written.first { $0.withoutOuterSpace.lowercased() == column.lowercased() }
            if let found { spellings[column] = found.withoutOuterSpace }
        }
        layout.spellings = spellings
    }

    /// Gives the columns the names and the order that the model knows, since a prompt of several columns spells their names.
    private mutating func align(with learned: JobColumns, notify: (String) -> Void) {
        guard learned.prompt.count > 1 else { return }
        let absent = learned.promptColumns(notIn: layout)
        let others = layout.promptColumns(notIn: learned)
        guard absent.count == others.count else {
            return notify("note: the model learned from \(learned.promptInWords), and gets \(layout.promptInWords)")
        }
        for (name, given) in zip(absent, others) {
            substitutes.append((name, given))
            let (new, old) = (layout.spelling(of: given), learned.spelling(of: name))
            notify("note: '\(new.shown)' takes the place of '\(old.shown)', from which the model learned")
        }
        layout.prompt = learned.prompt
    }

    private static func hasFormula(_ row: StreamedRow) -> Bool {
        row.fields.contains { isFormula($0.name) || isFormula(RowOutput.cell(json: $0.json)) }
    }

    private static func isFormula(_ cell: String) -> Bool { RowOutput.guarded(cell) != cell }
}
