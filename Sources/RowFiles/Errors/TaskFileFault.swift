public import Answers
import Autodidact
import Texts

/// A fault in a task file.
public enum TaskFileFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// There is no row.
    case noRows
    /// The file's format is not supported.
    case foreign(ForeignFile)
    /// The file's format is supported, but its content cannot be decoded.
    case damaged(PackedKind, reason: String)
    /// The file is compressed, and the system library that decompresses it cannot be loaded; `reason` names the package.
    case missingLibrary(reason: String)
    /// The file is binary, and in no supported format.
    case binary
    /// The text is damaged, or in an unsupported encoding; `name` is the likeliest one.
    case encoding(name: String)
    /// The file has several lists that may be its rows.
    case severalLists(names: [String])
    /// A workbook has several sheets that may hold its rows.
    case severalSheets(names: [String])
    /// A workbook was saved without the value of a formula.
    case uncomputedFormula(cell: String)
    /// The system cannot read the file.
    case unreadableFile(reason: String)
    /// The first record of a table is not a header; `likely` are names that would fit its cells. A workbook has no separator.
    case noHeader(likely: [String], separator: String)
    /// A text is neither JSON nor a table with a known column; `line` is its first line.
    case noTable(line: String)
    /// A document or a folder cannot be converted to rows; `reason` includes the remedy.
    case unconvertible(reason: String)
    /// A table has a name twice.
    case repeatedColumn(String)
    /// A record has more cells than there are names.
    case tooManyCells(found: Int, expected: Int)
    /// A cell begins with a quote that nothing closes.
    case openQuote
    /// The file exceeds the size limit.
    case tooManyBytes(Int, limit: Int)
    /// A compressed file exceeds the size limit after decompression.
    case unpacksTooLarge(PackedKind, limit: Int)
    /// The distinct rows exceed the size limit.
    case tooLarge(limit: Int)
    /// The number of distinct rows exceeds the limit.
    case tooManyRows(limit: Int)
    /// The number of rows of a Parquet file, repetitions included, exceeds the limit.
    case tooManyStoredRows(Int, limit: Int)
    /// A row of a large file exceeds the size limit; its end was not looked for.
    case rowTooLong(limit: Int)
    /// A line exceeds the size limit.
    case lineTooLong(bytes: Int, limit: Int)
    /// A byte of the line, counted from 1, is not UTF-8.
    case notUTF8(byte: Int)
    /// The line is not JSON from this column on, counted from 1 in characters.
    case notJSON(column: Int, found: String, expected: String)
    /// The line is not JSON and does not begin as an object does.
    case noJSON(line: String, looksLikeCSV: Bool)
    /// The line is JSON, but not an object.
    case notAnObject(found: String)
    /// A field is not there; `option` names another one.
    case missing(field: String, option: String?, known: [String])
    /// Both `prompt` and `messages` are there.
    case twoPrompts
    /// Several fields may hold the prompt.
    case ambiguousPrompt(fields: [String])
    /// Fields of one rank state different answers.
    case ambiguousAnswer(fields: [String])
    /// Two fields may hold the script before a query.
    case ambiguousSetup(fields: [String])
    /// A field has the wrong type.
    case wrongType(field: String, found: String, expected: String)
    /// A field holds text without content.
    case blank(field: String)
    /// A list of messages is not one turn of a user.
    case turns(field: String, roles: [String])
    /// The verifier cannot use the value of a field; `problem` gives the reason.
    case unreadable(field: String, problem: String)
    /// An answer is not valid under the rule.
    case notAnAnswer(field: String, value: String, rule: AnswerRule)
    /// A field that the verifier does not read, though it belongs to the problem.
    case unread(field: String, verifier: String)
    /// A field would be replaced by one of a vote.
    case taken(field: String)
    /// A field that the verifier needs is missing; `remedy` describes it.
    case incomplete(field: String, known: [String], remedy: String)
    /// Tests make values of a type that the program defines, and do not see the program.
    case testsNeedTypes(names: [String])
    /// An answer is neither the letter nor the text of a choice; `last` is the last letter.
    case notAChoice(field: String, value: String, last: String)
    /// An answer may mean several choices, by letter or by text.
    case ambiguousChoice(value: String, letters: [String])
    /// The letter of an answer has no choice.
    case noSuchChoice(letter: String, choices: Int)
    /// Answers such as `value` are indices of choices, and it is unclear whether they count from 0 or from 1.
    case unclearPlaces(field: String, value: String, layout: RowLayout)
    /// An answer such as `1.250` is ambiguous, and no other cell of the table reveals the decimal separator.
    case unclearNumber(field: String, value: String, meanings: [String], separator: UInt8)
    /// No verifier was named, and none can be inferred from the rows.
    case noRule
    /// The rows imply a verifier that must be named, because it needs more than rules.
    case needsVerifier(String)
    /// An earlier line has the same prompt with another answer or level.
    case contradiction(line: Int, what: String)
    /// The same in a file whose rows are numbered by position.
    case contradictsRow(Int, what: String)
    /// A fault that only rows of preferences can have.
    case preference(PreferenceFault)
    /// A split has fewer problems than a run needs.
    case tooFew(split: String, count: Int, needed: Int, rows: Int, rowsNeeded: Int)
    /// Never thrown, since JSON of any layout is read.
    @available(*, deprecated, message: "files of JSON are read, however they are laid out") case wholeJSON(WholeJSON)
    /// Never thrown, since Parquet is read.
    @available(*, deprecated, message: "Parquet files are read") case parquet

    /// The fault and its remedy.
    public var description: String {
        switch self {
        case .noRows: "has no rows; each must be a JSON object with a prompt and an answer, such as \(Self.sample)"
        case .foreign(let kind): "is \(kind.name)"
        case .damaged(_, let reason), .missingLibrary(let reason): reason.shown
        case .binary: "is a binary file in an unsupported format; use JSON, JSON lines, CSV, TSV, .xlsx or Parquet"
        case .encoding(let name): "is damaged or has an unsupported text encoding, perhaps \(name)"
        case .severalLists(let names): "has several lists of rows: \(names.prefix(12).map { "'\($0)'" }.joined(separator: ", ").shown)"
        case .severalSheets(let names):
            "has several sheets that may hold the rows: \(names.prefix(12).map { "'\($0)'" }.joined(separator: ", ").shown); hide or "
                + "delete the others, or save the right one as CSV"
        case .uncomputedFormula(let cell):
            "cell \(cell.shown) has a formula without a saved value; open the workbook in a spreadsheet program and save it again"
        case .unreadableFile(let reason): "cannot be read (\(reason.shown)); check its name and permissions"
        case .noHeader: "the first line must name the columns, such as prompt and answer"
        case .noTable(let line):
            "the first line ('\(String(line.prefix(40)).shown)') names no column of texts; give a table a header such as text,label, and "
                + "a list of prompts a first line 'text'; Autodidact does not train on plain text"
        case .unconvertible(let reason): reason
        case .repeatedColumn(let name): "the first line names column '\(name.shown)' twice; rename one of them"
        case .tooManyCells(let found, let expected):
            "the record has \(found) cells, and the first line names \(expected); put text that holds a separator into double quotes"
        case .openQuote: "the cell begins with a quote that is never closed; close it, or quote the cell and double the quotes inside it"
        case .tooManyBytes(let bytes, let limit): "has \(bytes) bytes, and the limit is \(limit); use a part of the file"
        case .tooLarge(let limit): "has more than \(limit) bytes of different rows, which is the limit; use a part of the file"
        case .unpacksTooLarge(let kind, let limit):
            "holds more than \(limit >> 20) MiB when unpacked, which is the limit; "
                + (kind == .workbook
                    ? "save the sheet as CSV"
                    : kind == .parquet
                        ? "write a file with fewer rows, or only the columns that you need"
                        : "unpack only a part of it, such as its first 100,000 rows")
        case .tooManyStoredRows(let rows, let limit):
            "has \(rows) rows, and the limit for Parquet is \(limit); write a file with a part of them, such as the first 100,000"
        case .rowTooLong(let limit):
            "the row has more than \(limit) bytes, which is the limit; shorten or remove it, or add a missing line break or closing quote"
        case .wholeJSON: "is one JSON value, and JSONL has one object a line"
        case .parquet: "is a Parquet file"
        case .tooManyRows(let limit): "has more than \(limit) different rows, which is the limit; use a part of the file"
        case .lineTooLong(let bytes, let limit): "the line has \(bytes) bytes, and the limit is \(limit); shorten or remove the row"
        case .notUTF8(let byte): "byte \(byte) of the line is not UTF-8; save the file as UTF-8"
        case .notJSON(let column, let found, let expected): "column \(column) is not JSON: found \(found.shown), expected \(expected.shown)"
        case .noJSON(let line, _) where line == XMLRows.declaration:
            "the XML is not well-formed, has a DTD, or is not a flat table; write rows such as <row><text>…</text><label>…</label></row>"
        case .noJSON(let line, let looksLikeCSV):
            "the line is not a JSON object" + (looksLikeCSV ? ", perhaps CSV" : "") + " ('\(String(line.prefix(40)).shown)'); each row "
                + "must be one line such as \(Self.sample); a plain list of texts needs a first line 'text'"
        case .notAnObject(let found): "the line holds \(found.shown), not a JSON object such as \(Self.sample)"
        case .missing(let field, let option, let known):
            "field '\(field.shown)' is missing; the row has "
                + (known.isEmpty ? "no fields" : known.prefix(12).joined(separator: ", ").shown)
                + (known.contains("chosen") && known.contains("rejected")
                    ? "; to learn from preference pairs, give the file to --preferences"
                    : (option.map { "; name another with \($0)" } ?? "")
                        + (field == RowFields.defaultAnswer ? ", or let a model answer by vote: see 'autodidact vote --help'" : ""))
        case .twoPrompts: "the row has both 'prompt' and 'messages'; name one of them with --prompt-field"
        case .ambiguousPrompt(let fields):
            "the row has \(fields.map { "'\($0)'" }.joined(separator: " and ")); name the one that is the prompt with --prompt-field"
        case .ambiguousAnswer(let fields):
            "the row states different answers in \(fields.map { "'\($0)'" }.joined(separator: " and ")); name one with --answer-field"
        case .ambiguousSetup(let fields):
            "the row has both \(fields.map { "'\($0)'" }.joined(separator: " and ")); name one with --setup-field, or rename the other"
        case .wrongType(let field, let found, let expected): "field '\(field.shown)' holds \(found.shown); it must hold \(expected.shown)"
        case .blank(let field): "field '\(field.shown)' is empty; leave the row out"
        case .turns(let field, let roles):
            "field '\(field.shown)' has the turns \(roles.joined(separator: ", ").shown); it needs a user's turn, and must end "
                + "with a user's or a tool's" + (RowFields.mayEndInReply(field) ? ", before the assistant's reply if it has one" : "")
        case .notAnAnswer(let field, let value, let rule):
            "field '\(field.shown)' holds '\(value.shown)'; for verifier \(rule.rawValue) the answer must be \(rule.requirement)"
        case .unreadable(let field, let problem): "field '\(field.shown)' cannot be used: \(problem.shown)"
        case .incomplete(let field, let known, let remedy):
            "field '\(field.shown)' is missing, which verifier python-tests needs: \(remedy); the row has "
                + (known.isEmpty ? "no fields" : known.prefix(12).joined(separator: ", ").shown)
        case .testsNeedTypes(let names):
            "the tests use \(names.joined(separator: " and ").shown), which only the program defines; let them use plain data, or leave "
                + "the row out"
        case .unread(let field, let verifier):
            "field '\(field.shown)' belongs to multiple choice and is not read by verifier \(verifier.shown); use choice, or "
                + "rename the field"
        case .taken(let field): "field '\(field.shown)' would be overwritten by the result of the vote; rename it"
        case .notAChoice(let field, let value, let last):
            "field '\(field.shown)' holds '\(value.shown)', which is neither a letter from A to \(last) nor the text of a choice; correct "
                + "one of them"
        case .ambiguousChoice(let value, let letters):
            "the answer '\(value.shown)' may mean choice \(letters.joined(separator: " or ")), by letter or text; change the choices, or "
                + "leave the row out"
        case .noSuchChoice(let letter, let choices): "the answer is \(letter), but there are \(choices) choices"
        case .unclearPlaces(let field, let value, _):
            "field '\(field.shown)' holds indices of choices, such as '\(value.shown)', and it is unclear whether they count from 0 or "
                + "from 1; write letters"
        case .unclearNumber(let field, let value, let meanings, _):
            "field '\(field.shown)' holds '\(value.shown)', which may be \(meanings.joined(separator: " or ")), and no other cell shows "
                + "whether the decimal separator is a point or a comma; for \(meanings.last ?? "") write ',' for '.'"
        case .noRule:
            "choose a --verifier, such as answer or number, or vote:number if rows have no answers; "
                + "'autodidact check --help' lists all verifiers"
        case .needsVerifier(let verifier): "its rows need verifier \(verifier.shown); choose it with --verifier"
        case .contradiction(let line, let what): "the prompt is that of line \(line), with another \(what); correct one or leave one out"
        case .contradictsRow(let row, let what): "the prompt is that of row \(row), with another \(what); correct one or leave one out"
        case .preference(let fault): "\(fault)"
        case .tooFew(let split, let count, let needed, let rows, let rowsNeeded):
            "its \(counted(rows, "problem")) \(rows == 1 ? "leaves" : "leave") \(count) for the \(split) split, and at least \(needed) "
                + "are needed (a problem's text decides its split: 80 % train, 10 % held-out, 10 % sealed); "
                + "add problems, about \(rowsNeeded) in all are enough to begin"
        }
    }

    private static let sample = "{\"prompt\": \"2+2=\", \"answer\": \"4\"}"
}

/// The layout of a JSON file that is not JSON lines; such files were once refused and are now read.
///
/// Only the case that holds it is deprecated: otherwise the declaration of that case would cause a warning.
public enum WholeJSON: Hashable, Sendable {
    case array
    case brokenObjects
}
