import Autodidact
import Composition
import TaskLibrary
import Texts

/// A first pass over a file of rows: it finds faults before any row is answered, and counts rows and columns.
struct RowSurvey {
    private(set) var rows = 0
    private(set) var columns: [String] = []
    private(set) var isDelimited = false
    /// The separator of delimited text with several columns; else nil.
    private(set) var separator: Character?
    let contentHash: String
    private let path: String
    private let kind: JobKind
    private var layout: JobColumns
    private var unit = RowUnit.line

    init(of path: String, header: (columns: JobColumns, kind: JobKind), promptField: String?, notify: (String) -> Void) throws {
        (self.path, kind, layout) = (path, header.kind, header.columns)
        contentHash = try InputFile(path, kind: "file of rows").contentHash()
        if let promptField { layout.prompt = promptField.split(separator: ",").map { String($0).withoutOuterSpace } }
        var (stream, prompts) = (try stream(), 0)
        var nextLine = 2
        var firstGap: Int?
        let work = LongWork("reading \(path)", of: 0)
        defer { work.end() }
        while case let block = try stream.next(4_096), !block.isEmpty {
            try Task.checkCancellation()
            unit = stream.unit
            if rows == 0, promptField == nil, try block.allSatisfy({ try prompt(of: $0) == nil }) {
                try layout.findPrompt(in: block.map(\.members), file: path)
                notify("note: the prompts are taken from \(layout.promptInWords)")
            }
            prompts += try block.count { try prompt(of: $0) != nil }
            rows += block.count
            // In a table of one column an empty row is a blank line, which the stream skips.
            guard stream.isDelimited, stream.columns.count == 1 else { continue }
            for row in block where firstGap == nil {
                if row.number > nextLine { firstGap = nextLine }
                nextLine = row.number + 1 + RowOutput.cell(json: row.fields[0].json).count(where: \.isNewline)
            }
        }
        columns = stream.columns
        isDelimited = stream.isDelimited
        separator = stream.separator
        if let firstGap { notify("note: lines without a prompt are left out (first \(path):\(firstGap)), so later rows move up") }
        if let guess = stream.encodingGuess { notify("note: \(path) was read as \(guess)") }
        guard prompts > 0 else {
            let known = columns.prefix(12).joined(separator: ", ").shown
            throw BadInput(
                "\(path): no row has a prompt in \(layout.promptInWords); the columns are \(known); name one with --prompt-field")
        }
    }

    /// The rows from the beginning.
    func stream() throws -> RowStream {
        try RowStream(path: path, promptColumns: JobColumns.usualNames.union(layout.prompt.map { $0.lowercased() }))
    }

    /// The conversation of a row; nil if it has no prompt.
    func prompt(of row: StreamedRow) throws(TaskFileError) -> AskedConversation? {
        do { return try layout.conversation(in: row.members, kind: kind) } catch {
            throw TaskFileError(file: path, line: row.number, unit: unit, fault: error)
        }
    }

    /// A name for a new column that no column of the file has.
    func freeName(_ name: String) -> String { columns.contains { $0.lowercased() == name } ? freeName("model_" + name) : name }
}
