import Texts

/// A file whose rows are read for their prompts, to get answers by vote.
public struct PromptFile: Sendable {
    /// The rows, each prompt once, in the order of the file.
    public let rows: [PromptRow]
    /// Lines whose prompt an earlier one has; they are left out.
    public let repetitions: [(line: Int, earlier: Int)]
    /// The unit of row numbers.
    public let unit: RowUnit
    /// Whether each row is a line, so that lines can be cut off.
    public let isCutByLine: Bool

    /// Reads the rows of a file.
    ///
    /// - Parameters:
    ///   - file: The file as messages should name it.
    ///   - rule: How answers are read in responses, and compared.
    /// - Throws: `TaskFileError` with the first fault.
    public init(_ bytes: [UInt8], file: String, fields: RowFields = RowFields(), rule: AnswerRule) throws(TaskFileError) {
        try self.init(try RowFile(bytes, named: file, fields: fields), fields: fields, rule: rule)
    }

    /// The prompts of a file that was read.
    ///
    /// - Throws: `TaskFileError` with the first fault.
    public init(_ file: RowFile, fields: RowFields = RowFields(), rule: AnswerRule) throws(TaskFileError) {
        (unit, isCutByLine) = (file.unit, file.layout == .lines)
        if let first = file.faults.first { throw TaskFileError(file: file.name, line: first.line, unit: file.unit, fault: first.fault) }
        let reading: RowReading
        do {
            reading = try RowReading(of: file, fields: fields, verifier: AnswerVerifier(rule))
        } catch {
            throw TaskFileError(file: file.name, fault: error)
        }
        var (rows, repetitions, known) = ([PromptRow](), file.repetitions, [String: Int]())
        for found in file.rows {
            do {
                let written = try found.members()
                let row = try reading.read(written) { members throws(TaskFileFault) in
                    try PromptRow(line: found.number, written: written, members: members, as: reading, by: AnswerVerifier(rule))
                }
                if let earlier = known[row.prompt] {
                    repetitions.append((found.number, earlier))
                } else {
                    known[row.prompt] = found.number
                    rows.append(row)
                }
            } catch {
                let (line, fault) = error.placed(in: found, unit: file.unit)
                throw TaskFileError(file: file.name, line: line, unit: file.unit, fault: fault)
            }
        }
        (self.rows, self.repetitions) = (rows, repetitions.sorted { $0.line < $1.line })
    }

    /// The file with a placeholder answer in each row, so that the task can be checked for faults before the vote.
    ///
    /// Each row keeps its line number.
    public var draft: [UInt8] {
        var lines: [String] = []
        for row in rows {
            guard let answer = row.anyAnswer else { continue }
            while lines.count < row.line - 1 { lines.append("") }
            lines.append(row.answered(VoteCount(answer: answer, agreement: 0, voters: 0), by: ""))
        }
        return Self.text(lines)
    }

    /// The content of a file with these lines.
    public static func text(_ lines: [String]) -> [UInt8] { Array(lines.map { $0 + "\n" }.joined().utf8) }
}

extension JSONNode {
    /// Whether a field that holds it states no answer.
    var isNothing: Bool {
        if case .string(let text) = self { text.withoutOuterSpace.isEmpty } else { self == .null }
    }
}

extension JSONNode {
    /// Whether a text holds another one.
    func has(_ other: JSONNode) -> Bool {
        if case (.string(let text), .string(let part)) = (self, other) { text.contains(part) } else { false }
    }

    /// A text that says something; nil for all else.
    var proseOnly: JSONNode? {
        if case .string(let text) = self, !text.withoutOuterSpace.isEmpty { self } else { nil }
    }
}
