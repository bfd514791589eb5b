import Autodidact
import Texts

/// The limits of a file of rows.
struct RowLimits {
    /// The most bytes of a row.
    var rowBytes = TaskRows.mostBytesOfLine
    /// The most rows of a task whose prompts differ.
    var rows = TaskRows.mostRows
    /// The most bytes of those rows.
    var bytes = TaskRows.mostBytesOfRows
    /// The most bytes that a file may unpack to.
    var content = RowFile.mostBytes
    /// Content up to this size is left to the full reader, which reports every faulty row.
    var smallContent = 32 << 20
}

/// Counts the rows of a task whose prompts differ, and their bytes, by hashes alone.
///
/// A collision of hashes can only lower the counts.
struct RowTally {
    private let fields: RowFields
    private let names: ColumnNames
    private let limits: RowLimits
    /// Hashes of whole rows, which spare parsing their repetitions.
    private var seen: Set<UInt64> = []
    private var prompts: Set<UInt64> = []
    private var size = 0

    init(fields: RowFields, limits: RowLimits) { (self.fields, names, self.limits) = (fields, ColumnNames(fields), limits) }

    /// The limit that the rows so far exceed; nil if there is none.
    var fault: TaskFileFault? {
        prompts.count > limits.rows ? .tooManyRows(limit: limits.rows) : size > limits.bytes ? .tooLarge(limit: limits.bytes) : nil
    }

    /// Counts a row.
    ///
    /// - Parameters:
    ///   - written: The row as the file has it.
    ///   - needsPrompt: Whether it may be something other than a row, and counts only if it has a prompt.
    ///   - parse: Gives the row as a JSON object, and the size that counts.
    mutating func add(_ written: ArraySlice<UInt8>, needsPrompt: Bool = false, parse: () -> (json: ArraySlice<UInt8>, size: Int)) {
        let whole = Self.hash(written)
        guard seen.count <= limits.rows ? seen.insert(whole).inserted : !seen.contains(whole) else { return }
        let (json, bytes) = parse()
        // A faulty row counts as a prompt of its own: the file cannot be used anyway, and the full reader names the fault.
        guard let key = (try? prompt(of: json)) ?? (needsPrompt ? nil : whole) else { return }
        if prompts.insert(key).inserted { size += bytes }
    }

    /// Counts a JSON object.
    mutating func add(_ json: ArraySlice<UInt8>, needsPrompt: Bool = false) { add(json, needsPrompt: needsPrompt) { (json, json.count) } }

    /// The hash of a row's prompt and choices.
    private func prompt(of json: ArraySlice<UInt8>) throws(TaskFileFault) -> UInt64 {
        let members = RowReading.said(in: try RowReading.members(of: RowFile.Row(number: 1, place: 1, json: json)), names: names)
        let (field, value) = try TaskRow.prompt(in: members, fields: fields)
        let choices = Self.hash((members[fields.choices ?? RowFields.defaultChoices]?.text ?? "").utf8)
        if case .string(let text) = value { return Self.hash(text.utf8, from: choices) }
        // The assistant's last reply is no part of the prompt.
        let conversation = try RowConversation(value, field: field, in: members, isFlat: fields.isFlat == true)
        return Self.hash(conversation.asked.transcript.utf8, from: choices)
    }

    /// FNV-1a.
    private static func hash(_ bytes: some Sequence<UInt8>, from start: UInt64 = 0xCBF2_9CE4_8422_2325) -> UInt64 {
        bytes.reduce(start) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
