package import Autodidact
package import Texts

/// The columns that hold a job's prompts and answers; names are matched without regard to case, spaces or hyphens.
package struct JobColumns: Sendable, Hashable, Codable {
    /// The columns that make up the prompt; empty if the rows have a shape that task files know, such as `messages`.
    package var prompt: [String] = []
    /// The column of the answer, or of the query; nil if it is inferred from the rows' fields.
    package var answer: String?
    /// The column of a worked solution, or of a query's result.
    package var solution: String?
    /// The system message that all rows share.
    ///
    /// It becomes the system turn, so it is not repeated in the prompt.
    package var system: String?
    /// True if prompts are read as `run` reads a task file: as they are, and without `system` if their column is named.
    package var isTaskFile: Bool?
    /// True for a run of a release before conversations, whose model saw no history or tools, and templated text unchanged.
    package var isFlat: Bool?

    /// Columns with this prompt, and no others known.
    package init(prompt: [String] = []) { self.prompt = prompt }

    /// The usual names of columns, by which a table's header is distinguished from a title.
    package static let usualNames = Set(promptNames + answerNames + solutionNames + ["chosen", "rejected"])

    private static let promptNames = [
        "text", "input", "sentence", "message", "utterance", "review", "content", "body", "comment", "tweet", "description", "request",
        "query", "document", "email", "ticket", "title", "subject", "headline", "nl", "input_text", "user_message",
    ]
    private static let headings = ["title", "subject", "headline"]
    /// Columns that belong together in one prompt.
    private static let promptPairs =
        headings.flatMap { head in
            ["text", "body", "content", "description", "message", "review"].map { [head, $0] }
        }
        + [
            ["premise", "hypothesis"], ["sentence1", "sentence2"], ["question1", "question2"], ["text1", "text2"], ["text_a", "text_b"],
        ]
    /// Names that say that a column holds class labels.
    static let labelNames = ["label", "label_text", "label_name", "category", "class", "intent", "sentiment", "topic", "tag"]
    private static let answerNames =
        labelNames + [
            "answer", "answers", "final_answer", "target", "output", "completion", "response", "ground_truth", "expected",
            "expected_output",
            "gold", "result", "fields", "json", "entities", "slots", "labels", "tags",
        ]
    static let solutionNames = ["solution", "rationale", "explanation", "reasoning", "worked_solution"]
    static let queryNames = ["query", "sql", "sql_query", "gold_sql"]
    private static let resultNames = ["result", "results", "rows", "answer"]
    /// Columns that identify or describe a row, and are never taken for prompt or answer unless they are named.
    private static let metadataNames = [
        "id", "idx", "index", "key", "uuid", "unnamed:_0", "split", "level", "system", "db_id", "timestamp", "system_prompt",
        "system_message", "chat_template_kwargs",
    ]

    /// The form in which column names are compared.
    static func key(_ name: String) -> String { name.withoutOuterSpace.lowercased().replacing(" ", with: "_").replacing("-", with: "_") }
}

/// The fields of one row, found by `JobColumns.key`.
struct JobFields {
    /// The fields as task files read them.
    let members: [String: JSONNode]

    init(_ written: [String: JSONNode]) { members = RowReading.said(in: written, names: ColumnNames(RowFields())) }

    /// The name under which the row has a column.
    func name(of column: String) -> String? {
        members[column] != nil ? column : members.keys.filter { JobColumns.key($0) == JobColumns.key(column) }.min()
    }

    /// The value of a column or of a path such as `extra.answer`; nil if it is absent, null or blank.
    subscript(column: String) -> JSONNode? {
        let value = name(of: column).flatMap { members[$0] } ?? JSONNode.object(members)[column.split(separator: ".").map(String.init)]
        if case .string(let text)? = value, text.withoutOuterSpace.isEmpty { return nil }
        return value == .null ? nil : value
    }
}

// MARK: - Reading a row

extension JobColumns {
    /// The conversation that a model is asked for a row, in training and in `apply` alike; nil if the row's prompt is empty or absent.
    package func conversation(in members: [String: JSONNode], kind: JobKind) throws(TaskFileFault) -> AskedConversation? {
        let row = JobFields(members)
        guard var conversation = try question(in: row)?.conversation else { return nil }
        if kind == .choices, let choices = try TaskRow.choices(in: row.members, fields: RowFields(), verifier: AnswerVerifier(.choice)) {
            conversation.question = choices.question(conversation.question)
        } else if kind == .programs && Self.hasTests(row) {
            conversation.question = try ProgramRow(row.members).question(conversation.question)
        }
        return conversation.asked
    }

    /// A row's conversation, without choices, tests or the shared system message, and the field that holds it.
    func question(in row: JobFields) throws(TaskFileFault) -> (conversation: RowConversation, field: String)? {
        var stated: (field: String, value: JSONNode)
        if prompt.count > 1 {
            let parts = prompt.compactMap { column in row[column].map { "\(column): \($0.anything.withoutOuterSpace)" } }
            stated = (prompt[0], .string(parts.joined(separator: "\n")))
        } else if let column = prompt.first {
            guard let value = row[column] else { return nil }
            stated = (column, value)
            if case .array = value {} else { stated.value = .string(value.anything) }
        } else {
            do { stated = try TaskRow.prompt(in: row.members, fields: RowFields()) } catch {
                guard case .missing = error else { throw error }
                return nil
            }
            if case .number(let digits) = stated.value { stated.value = .string(digits) }
        }
        // A cell is tidied; messages reach the model as a client would send them.
        if case .string(let text) = stated.value {
            let tidy = text.withoutMarks.replacing("\r\n", with: "\n").withoutOuterSpace
            if tidy.isEmpty { return nil }
            if isTaskFile != true { stated.value = .string(tidy) }
        }
        // A column that is the prompt or the answer is nothing else.
        var beside = row.members
        for column in prompt + [answer, solution].compactMap(\.self) { beside[row.name(of: column) ?? column] = nil }
        if isFlat == true {
            beside = beside.filter { $0.key == "system" }
            if case .string = stated.value { stated.value = .array([.object(["role": .string("user"), "content": stated.value])]) }
        }
        var conversation = try RowConversation(
            stated.value, field: stated.field, in: beside, readsSystem: isTaskFile != true || prompt.isEmpty)
        if let system { conversation.drop(system: system) }
        return (conversation, stated.field)
    }

    /// The answer that a row states, with its field; nil if it has none.
    func answer(in row: JobFields) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        if let answer {
            guard case .string(let text)? = row[answer] else { return row[answer].map { (row.name(of: answer) ?? answer, $0) } }
            return (row.name(of: answer) ?? answer, .string(TemplatedText.withoutEnd(text)))
        }
        let reply = try question(in: row).flatMap { question in question.conversation.reply.map { (question.field, $0) } }
        let stated = try TaskRow.answer(in: row.members, fields: RowFields(), reply: reply)
        return stated.flatMap { $0.value.anything.withoutOuterSpace.isEmpty ? nil : $0 }
    }

    /// The same for a survey of the file: a row that cannot be read has none here, and is reported with its line when all are read.
    func readableAnswer(in row: JobFields) -> (field: String, value: JSONNode)? { (try? answer(in: row)) ?? nil }

    /// The conversation of a row in such a survey.
    func readableQuestion(in row: JobFields) -> AskedConversation? { ((try? question(in: row)) ?? nil)?.conversation.asked }

    static func hasTests(_ row: JobFields) -> Bool {
        row.members["test_list"] != nil || (row.members["tests"] ?? row.members["test"]) != nil && row.members["entry_point"] != nil
    }
}

// MARK: - Recognising columns

extension JobColumns {
    /// Finds the columns of a file by their names, and by their content if the names say nothing.
    ///
    /// - Parameters:
    ///   - fields: The columns that the user has named; several prompt columns have commas between them.
    ///   - hasDatabase: Whether the user has named a database, so that the job is one of queries.
    ///   - mayLackAnswers: Whether the verifier can judge rows that have only a prompt.
    /// - Throws: `JobError` if a named column is absent, or if columns could mean two things.
    init(of rows: [JobFields], in file: String, fields: RowFields, hasDatabase: Bool, mayLackAnswers: Bool = false) throws(JobError) {
        let table = Table(rows: rows, file: file)
        if let named = fields.prompt {
            prompt = table.has(named) ? [named] : named.split(separator: ",").map { String($0).withoutOuterSpace }
        }
        answer = fields.answer
        for (option, column) in prompt.map({ ("--prompt-field", $0) }) + [answer].compactMap({ $0.map { ("--answer-field", $0) } })
        where !table.has(column) {
            throw JobError("\(file): \(option) names '\(column.shown)', which no row has a value for; the columns are \(table.listed)")
        }
        let isProgram = rows.contains(where: Self.hasTests)
        if answer == nil { answer = (Self.queryNames + (hasDatabase ? Self.answerNames : [])).first(where: table.holdsSQL) }
        if hasDatabase { solution = Self.resultNames.first { table.has($0) && $0 != answer } }
        let lacksAnswers = mayLackAnswers && !Self.answerNames.contains(where: table.has)
        let needsAnswer = answer == nil && !isProgram && !lacksAnswers && !(hasDatabase && solution != nil)
        let hasShape = prompt.isEmpty && table.hasShape
        if prompt.isEmpty && !hasShape { prompt = try Self.promptColumns(in: table, besides: [answer, solution].compactMap(\.self)) }
        if needsAnswer { try findAnswer(in: table, hasShape: hasShape) }
        if prompt.isEmpty && !hasShape { try findPrompt(in: table) }
        if hasShape && !isProgram { try refuseUnreadPrompt(in: table) }
        if !hasDatabase && !isProgram { solution = Self.solutionNames.first { table.has($0) && $0 != answer } }
        let first = rows.first.flatMap(readableQuestion)?.turns.first, shared = first?.text.withoutOuterSpace
        let isShared =
            first?.speaker == .system
            && rows.allSatisfy { row in
                readableQuestion(in: row)?.turns.first.map { $0.speaker == .system && $0.text.withoutOuterSpace == shared } ?? true
            }
        system = isShared && shared?.isEmpty == false ? shared : nil
    }

    /// The fields that the user named, and for the others these columns if the rows have them.
    func completing(_ fields: RowFields, in rows: [JobFields]) -> RowFields {
        let table = Table(rows: rows, file: "")
        let hasPrompt = !prompt.isEmpty && prompt.allSatisfy(table.has)
        return RowFields(
            prompt: fields.prompt ?? (hasPrompt ? prompt.joined(separator: ",") : nil),
            answer: fields.answer ?? answer.flatMap { table.has($0) ? $0 : nil })
    }

    /// Finds the prompt's columns anew, in rows that may have no answer.
    package mutating func findPrompt(in rows: [[String: JSONNode]], file: String) throws(JobError) {
        let table = Table(rows: rows.map(JobFields.init), file: file)
        prompt = []
        if table.hasShape { return }
        prompt = try Self.promptColumns(in: table, besides: [answer, solution].compactMap(\.self))
        if prompt.isEmpty { try findPrompt(in: table) }
    }

    /// Refuses a column that is named like a prompt, and that the rows' shape would leave out of it.
    private func refuseUnreadPrompt(in table: Table) throws(JobError) {
        let rows = table.rows.prefix(50), taken = [answer, solution].compactMap(\.self).map(Self.key) + Self.headings + ["query"]
        for column in Self.promptNames where table.has(column) && !taken.contains(column) {
            let unread = rows.filter { row in
                guard case .string(let value)? = row[column], let text = readableQuestion(in: row)?.transcript else { return false }
                // Some data sets repeat the whole row, formatted, in a column `text`.
                return !text.contains(value.withoutOuterSpace.prefix(20)) && !value.contains(text.prefix(20))
            }
            guard 2 * unread.count > rows.count, let field = try? TaskRow.prompt(in: unread[0].members, fields: RowFields()).field else {
                continue
            }
            throw table.ambiguity([field, column], role: "prompt")
        }
    }

    /// The prompt's columns by their usual names; empty if none has one.
    private static func promptColumns(in table: Table, besides taken: [String]) throws(JobError) -> [String] {
        let found = promptNames.filter { table.has($0) && !taken.map(key).contains($0) }
        if let pair = promptPairs.first(where: { $0.allSatisfy(table.has) && found.allSatisfy($0.contains) }) { return pair }
        guard found.count <= 1 else { throw table.ambiguity(found, role: "prompt") }
        return found
    }

    private mutating func findAnswer(in table: Table, hasShape: Bool) throws(JobError) {
        var found = Self.answerNames.filter { table.has($0) && !prompt.map(Self.key).contains($0) }
        // Data sets of the hub often have a label's number beside its name.
        if found.contains("label_text") || found.contains("label_name") { found.removeAll { $0 == "label" } }
        // `answer` is the answer, and `category` or `topic` beside it only describes the row.
        if let plain = ["final_answer", "answer"].first(where: found.contains) { found.removeAll { $0 != plain && $0 != "output" } }
        let isStated = hasShape && table.rows.contains { readableAnswer(in: $0) != nil }
        if isStated && found.allSatisfy({ $0 != "label" && Self.labelNames.contains($0) }) { return }
        if let first = found.first {
            let differing = found.filter { other in table.rows.contains { $0[other] != $0[first] } }
            guard differing.isEmpty else { throw table.ambiguity([first] + differing, role: "answer") }
            // Some fields, such as HellaSwag's label, can only be read by the row's shape.
            if !isStated || table.rows.contains(where: { readableAnswer(in: $0).map { Self.key($0.field) != first } ?? false }) {
                answer = first
            }
            return
        }
        let shaped = hasShape ? ["prompt", "question", "problem", "instruction", "input", "context", "passage", "messages"] : []
        let others = table.others(besides: prompt + shaped + Self.solutionNames)
        if prompt.isEmpty && !hasShape && others.count == 2 {
            // Two columns of unknown names: the one with clearly longer texts holds the prompts.
            let (short, long) = table.length(of: others[0]) < table.length(of: others[1]) ? (others[0], others[1]) : (others[1], others[0])
            guard table.length(of: long) >= 1.5 * table.length(of: short) else { throw table.ambiguity(others, role: "answer") }
            (prompt, answer) = ([long], short)
        } else if others.count == 1 && (hasShape || !prompt.isEmpty) {
            answer = others[0]
        } else if let only = Self.solutionNames.first(where: table.has), others.isEmpty {
            answer = only
        } else if others.count > 1 {
            throw table.ambiguity(others, role: "answer")
        } else {
            throw JobError(
                "\(table.file): no row has an answer (the columns are \(table.listed)); give at least \(JobSplits.fewestRows) rows one, "
                    + "in a column 'answer' or 'label', or name their column with --answer-field")
        }
    }

    private mutating func findPrompt(in table: Table) throws(JobError) {
        let others = table.others(besides: [answer, solution].compactMap(\.self) + Self.solutionNames)
        guard others.count <= 1 else { throw table.ambiguity(others, role: "prompt") }
        guard !others.isEmpty else {
            throw JobError("\(table.file): no column holds a prompt (the columns are \(table.listed)); add a column 'text' or 'prompt'")
        }
        prompt = others
    }

    /// Rows of a file, for questions about their columns.
    private struct Table {
        let rows: [JobFields]
        let file: String
        /// The columns in which some row has a value, in alphabetical order.
        private let names: [String]

        init(rows: [JobFields], file: String) {
            (self.rows, self.file) = (rows, file)
            names = rows.reduce(into: Set<String>()) { $0.formUnion($1.members.keys) }.sorted()
        }

        /// Whether rows have their prompt in a place that task files know.
        var hasShape: Bool { rows.contains { (try? TaskRow.prompt(in: $0.members, fields: RowFields())) != nil } }

        var listed: String { names.prefix(12).map { "'\($0.shown)'" }.joined(separator: ", ") }

        func has(_ column: String) -> Bool {
            (column.contains(".") || names.contains { key($0) == key(column) }) && rows.contains { $0[column] != nil }
        }

        func holdsSQL(_ column: String) -> Bool {
            guard has(column) else { return false }
            let values = rows.lazy.compactMap { $0[column]?.anything }.prefix(200).map { $0.lowercased().collapsingSpace }
            return 2 * values.count { $0.hasPrefix("select ") || $0.hasPrefix("with ") && $0.contains("select ") } > values.count
        }

        func others(besides taken: [String]) -> [String] {
            names.filter {
                !(taken.map(key) + metadataNames).contains(key($0)) && !key($0).hasSuffix("_id") && has($0) && !isOfConversation($0)
            }
        }

        /// Whether a column holds earlier turns or tools, and is not just named so.
        private func isOfConversation(_ column: String) -> Bool {
            ["history", "tools", "functions"].contains(column)
                && rows.lazy.compactMap { $0[column] }.prefix(200).allSatisfy { RowConversation.reads($0, in: column) }
        }

        /// The mean length of a column's values, in bytes.
        func length(of column: String) -> Double {
            let lengths = rows.compactMap { $0[column]?.anything.utf8.count }
            return Double(lengths.reduce(0, +)) / Double(max(1, lengths.count))
        }

        func ambiguity(_ columns: [String], role: String) -> JobError {
            let named = columns.prefix(12).map { "'\($0.shown)'" }.joined(separator: " or ")
            let several = role == "prompt" ? " (several with commas between them)" : ""
            return JobError("\(file): the \(role) could be in column \(named); name it with --\(role)-field\(several)")
        }
    }
}
