package import Autodidact
import Texts

/// The rows of a file that have no answer yet, with all that a teacher should know to give one.
package struct OpenRows: Sendable {
    /// Each prompt without an answer once, in the order of the file.
    package private(set) var prompts: [AskedConversation] = []
    /// The rows that have an answer.
    package private(set) var given: [(prompt: AskedConversation, answer: String)] = []
    /// The system message that all rows share.
    package var system: String? { columns.system }
    /// Whether a test file has answers.
    package let hasTest: Bool
    private let columns: JobColumns

    /// Reads the rows that `JobReader` reads under the same time limit.
    ///
    /// - Parameter learned: The column of answers of the result that is continued.
    /// - Throws: `TaskFileError`, or `JobError` if the prompts cannot be found or an answer has several columns.
    package init(_ file: JobReader.File, test: JobReader.File?, fields: RowFields, learned: String?, seconds: Double) throws {
        func table(of file: JobReader.File) throws -> ColumnTable {
            let parsed = try ParsedFile(
                file, fields: fields, seconds: seconds, calls: CallLog.Choice(), imageChoice: RowImages.Choice(fields))
            return ColumnTable(rows: parsed.rows.map(\.fields), written: parsed.columns)
        }
        let own = try table(of: file)
        let tested = try test.flatMap { try Self.answeredColumns(of: try table(of: $0), in: $0.name, fields: fields) }
        hasTest = tested != nil
        if let answered = try Self.answeredColumns(of: own, in: file.name, fields: fields) {
            columns = answered
        } else {
            var found = try JobColumns(
                of: own, in: file.name, fields: RowFields(prompt: fields.prompt, answer: nil), hasDatabase: false, mayLackAnswers: true)
            let blank = own.names.first { JobColumns.answerNames.contains(JobColumns.key($0)) }
            // The test file is read with the same columns.
            let others: String? = tested.map { $0.answer } ?? blank ?? learned
            found.answer = fields.answer ?? others
            found.impliedAnswer = tested?.impliedAnswer
            columns = found
        }
        guard columns.answers == nil, columns.answerMark == nil else {
            throw JobError("\(file.name): --teacher writes each answer into one column; name a new one with --answer-field")
        }
        for row in own.rows {
            guard let prompt = columns.wholeQuestion(in: row) else { continue }
            if let answer = columns.readableAnswer(in: row) {
                given.append((prompt, answer.value.anything.withoutOuterSpace))
            } else {
                prompts.append(prompt)
            }
        }
        let answered = Set(given.map(\.prompt))
        prompts = prompts.uniqued().filter { !answered.contains($0) }
    }

    /// The answers in the form in which `JobReader` adds them to the rows.
    ///
    /// - Parameter splits: The split of each prompt that was drawn at random.
    package func adding(_ answers: [String: String], splits: [String: Split]) -> TeacherAnswers {
        TeacherAnswers(columns: columns, answers: answers, splits: splits)
    }

    /// The columns of rows with answers in a named column, a usual one or their messages; any other column only describes its rows.
    private static func answeredColumns(of table: ColumnTable, in file: String, fields: RowFields) throws(JobError) -> JobColumns? {
        let hasColumn = (fields.answer.map { table.columns(named: $0) } ?? JobColumns.answerNames).contains(where: table.has)
        let hasReplies = fields.answer == nil && table.hasShape && table.rows.contains { JobColumns().readableAnswer(in: $0) != nil }
        return hasColumn || hasReplies ? try JobColumns(of: table, in: file, fields: fields, hasDatabase: false) : nil
    }
}

/// The answers that a teacher has given to rows without one.
package struct TeacherAnswers: Sendable {
    let columns: JobColumns
    /// The answers by the transcripts of their prompts, and the splits of those that measure.
    let answers: [String: String]
    let splits: [String: Split]
    /// The task as the teacher was told it, by which a server knows the job's requests.
    package var instruction: String?

    /// Whether they look like labels.
    package var areLabels: Bool { ModelAnswers(Array(answers.values)).areLabels }

    /// The columns under which the rows are read with these answers.
    package var fields: RowFields {
        RowFields(prompt: columns.prompt.isEmpty ? nil : columns.promptWithImages.joined(separator: ","), answer: column)
    }

    /// Nil if answers are the replies of messages.
    private var column: String? {
        let name = columns.answer ?? columns.impliedAnswer ?? RowFields.defaultAnswer
        return columns.answer == nil && RowFields.mayEndInReply(name) ? nil : name
    }

    /// Adds the answers to the rows, and returns the splits of those rows by line.
    func fill(_ rows: inout [ParsedFile.Row]) -> [Int: Split] {
        var filled: [Int: Split] = [:]
        for (index, (source, fields)) in rows.enumerated() where columns.readableAnswer(in: fields) == nil {
            guard let prompt = columns.wholeQuestion(in: fields)?.transcript, let answer = answers[prompt] else { continue }
            var members = fields.members
            if let column {
                members[fields.name(of: column) ?? column] = .string(answer)
            } else if let name = columns.impliedAnswer, let asked = JobColumns().readableQuestion(in: fields) {
                let turns = asked.turns + [ConversationTurn(.assistant, answer)]
                members[name] = .array(ChatMessage.all(of: turns).map { .object($0.members) })
            }
            rows[index].fields = JobFields(members)
            filled[source.number] = splits[prompt] ?? .train
        }
        return filled
    }
}

extension JobColumns {
    /// A row's conversation with its choices or tests; nil if it cannot be read, which `JobReader` then reports.
    fileprivate func wholeQuestion(in row: JobFields) -> AskedConversation? {
        (try? conversation(in: row.members, kind: Self.hasTests(row) ? .programs : .choices)) ?? nil
    }
}
