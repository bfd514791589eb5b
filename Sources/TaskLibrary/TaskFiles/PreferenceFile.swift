public import Autodidact

/// A file of preferences in one of TRL's forms: `prompt`, `chosen` and `rejected`, or `prompt`, `completion` and `label`.
///
/// Each may be a text or a list of messages. `chosen` and `rejected` may be whole conversations, or texts that begin with the prompt, so
/// that it is said nowhere else; texts such as `Human: … Assistant: …` are conversations, too. Without a `label` a completion is good. The
/// text of a prompt decides its split as in task files, and conversations with several turns and tools are read as there.
///
/// ```swift
/// let row = #"{"prompt": "What color is the sky?", "chosen": "It is blue.", "rejected": "It is green."}"#
/// let file = try PreferenceFile(Array(row.utf8), named: "mine.jsonl")
/// print(file.preferences[0].chosen ?? "")  // It is blue.
/// ```
public struct PreferenceFile: Sendable {
    /// The file as it was named.
    public let file: String
    /// SHA-256 of its bytes.
    public let contentHash: String
    /// The unit of row numbers.
    public let unit: RowUnit
    /// The distinct preferences, in the order of the file.
    public private(set) var preferences: [GivenPreference] = []
    /// The row of each of `preferences`.
    package private(set) var lines: [Int] = []
    /// Rows that repeat an earlier one; they are left out.
    public private(set) var repetitions: [(line: Int, earlier: Int)]
    /// Rows that cannot be used, and why; they are left out.
    public private(set) var omissions: [(line: Int, fault: TaskFileFault)] = []
    /// The code page that was guessed; nil if the file is in a Unicode encoding.
    public let encodingGuess: EncodingGuess?
    /// Facts about the reading of the rows that the user should know, each a sentence without its full stop.
    public private(set) var remarks: [String] = []
    private var faults: [(line: Int, fault: TaskFileFault)]

    /// The preferences that a file states.
    ///
    /// - Parameter name: The file as messages should name it.
    /// - Throws: `TaskFileError` with the first fault.
    public init(_ bytes: [UInt8], named name: String) throws(TaskFileError) { try self.init(bytes, named: name, isFlat: false) }

    /// The same; `isFlat` makes one user's message of each prompt, as `RowFields.isFlat` does.
    package init(_ bytes: [UInt8], named name: String, isFlat: Bool) throws(TaskFileError) {
        let (file, faults) = try Self.examine(bytes, named: name, isFlat: isFlat)
        if let first = faults.first {
            throw TaskFileError(file: name, line: first.line, unit: first.unit, fault: first.fault, others: faults.count - 1)
        }
        self = file
    }

    /// The preferences that the good rows of a file state, with the faults of the others.
    ///
    /// - Throws: `TaskFileError` if the file as a whole cannot be read.
    public static func examine(
        _ bytes: [UInt8], named name: String
    ) throws(TaskFileError) -> (file: PreferenceFile, faults: [TaskFileError]) { try examine(bytes, named: name, isFlat: false) }

    private static func examine(
        _ bytes: [UInt8], named name: String, isFlat: Bool
    ) throws(TaskFileError) -> (file: PreferenceFile, faults: [TaskFileError]) {
        let rows: RowFile
        do {
            rows = try RowFile(bytes, named: name, columns: ColumnNames(whole: PreferenceRow.responses))
        } catch {
            throw error.fault == .noRows ? TaskFileError(file: name, fault: .preference(.noRows)) : error
        }
        let file = try PreferenceFile(rows, isFlat: isFlat)
        return (file, file.faults.map { TaskFileError(file: name, line: $0.line, unit: rows.unit, fault: $0.fault) })
    }

    private init(_ rows: RowFile, isFlat: Bool) throws(TaskFileError) {
        (file, contentHash, unit, encodingGuess) = (rows.name, rows.contentHash, rows.unit, rows.encodingGuess)
        (repetitions, faults) = (rows.repetitions, rows.faults)
        var known: [GivenPreference.ID: (line: Int, doubt: Float)] = [:]
        var noted = RowRemarks()
        for found in rows.rows {
            do throws(TaskFileFault) {
                let row = try PreferenceRow(
                    try found.members(), hasDecimalCommas: rows.numbers.hasDecimalCommas, isFlat: isFlat)
                let calls = [row.chosen, row.rejected].contains { $0?.contains(ToolCall.opening) == true }
                noted.add(row.conversation.remarks.union(calls ? [.preferredCalls] : []), line: found.number)
                let preference = GivenPreference(
                    question: JSONLTask.question(row.conversation.asked, in: rows.name), chosen: row.chosen, rejected: row.rejected,
                    doubt: row.doubt)
                if let earlier = known[preference.id] {
                    guard earlier.doubt == row.doubt else { throw TaskFileFault.preference(.otherDoubt(line: earlier.line, unit: unit)) }
                    repetitions.append((found.number, earlier.line))
                } else {
                    known[preference.id] = (found.number, row.doubt)
                    preferences.append(preference)
                    lines.append(found.number)
                }
            } catch {
                faults.append(error.placed(in: found, unit: unit))
            }
            if preferences.count > RowLimits.mostRows { throw TaskFileError(file: file, fault: .tooManyRows(limit: RowLimits.mostRows)) }
        }
        faults.sort { $0.line < $1.line }
        repetitions.sort { $0.line < $1.line }
        remarks = noted.sentences(unit: unit)
        omit()
    }

    /// Leaves out rows whose turns are out of order, and a few that published files have; none if nothing else is there.
    private mutating func omit() {
        if preferences.isEmpty { return }
        let few = faults.filter(\.fault.isRareInPreferences)
        let mayOmit = TaskRows.mayOmit(few.count, besides: preferences.count)
        func isOmitted(_ fault: TaskFileFault) -> Bool {
            if case .turns = fault { true } else { mayOmit && fault.isRareInPreferences }
        }
        omissions = faults.filter { isOmitted($0.fault) }
        faults.removeAll { isOmitted($0.fault) }
    }

    /// How many preferences of a form a split has.
    public func count(_ split: Split, as form: PreferenceForm = .responses) -> Int {
        preferences.count { $0.question.split == split && ($0.isPair || form == .responses) }
    }
}

extension TaskFileFault {
    /// Whether published files have a few such rows: responses that are empty, or the same twice.
    fileprivate var isRareInPreferences: Bool {
        switch self {
        case .blank(let field): PreferenceRow.responses.contains(field)
        case .preference(.equalResponses), .preference(.twoPrompts): true
        default: false
        }
    }
}
