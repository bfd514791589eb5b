package import Texts

/// A counter of a task's rows with distinct prompts, and of their bytes, that keeps only hashes.
///
/// A collision of hashes can only lower the counts.
package struct RowTally {
    /// Returns the two texts that identify the prompt of a row: its choices and the prompt itself.
    package typealias PromptReader = ([String: JSONNode]) throws -> (choices: String, prompt: String)

    private let readPrompt: PromptReader
    private let limits: RowLimits
    /// Hashes of whole rows, which spare parsing their repetitions.
    private var seen: Set<UInt64> = []
    private var prompts: Set<UInt64> = []
    private var size = 0

    package init(limits: RowLimits, readPrompt: @escaping PromptReader) { (self.limits, self.readPrompt) = (limits, readPrompt) }

    /// The limit that the rows so far exceed; nil if there is none.
    package var fault: TaskFileFault? {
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
    package mutating func add(_ json: ArraySlice<UInt8>, needsPrompt: Bool = false) {
        add(json, needsPrompt: needsPrompt) { (json, json.count) }
    }

    /// The hash of a row's prompt and choices.
    private func prompt(of json: ArraySlice<UInt8>) throws -> UInt64 {
        let (choices, prompt) = try readPrompt(try RowFile.Row(number: 1, place: 1, json: json).members())
        return Self.hash(prompt.utf8, from: Self.hash(choices.utf8))
    }

    /// FNV-1a.
    private static func hash(_ bytes: some Sequence<UInt8>, from start: UInt64 = 0xCBF2_9CE4_8422_2325) -> UInt64 {
        bytes.reduce(start) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
