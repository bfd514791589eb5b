package import Autodidact
package import Texts

/// The columns that hold a job's prompts and answers; names are matched without regard to case, spaces or hyphens.
package struct JobColumns: Sendable, Hashable, Codable {
    /// The columns that make up the prompt; empty if the rows have a shape that task files know, such as `messages`.
    package var prompt: [String] = []
    /// The columns of images, in the order in which the model sees them; empty if only messages have images, and nil for a job of text.
    package var images: [String]?
    /// The column of the answer, or of the query; nil if it is inferred from the rows' fields.
    package var answer: String?
    /// The columns of an answer that has several, which `answer` then names with commas between them.
    package var answers: [String]?
    /// True if those columns hold only 0 and 1.
    package var areFlags: Bool?
    /// True if the prompt's column holds lists of tokens beside their tags, which are joined by spaces.
    package var joinsTokens: Bool?
    /// True if answers state offsets, so that prompts keep every character of their cells.
    package var keepsText: Bool?
    /// The text that precedes the answer, if the prompt's column holds both.
    var answerMark: String?
    /// The column of a worked solution, of an equation, or of a query's result.
    package var solution: String?
    /// The system message that all rows share.
    ///
    /// It becomes the system turn, so it is not repeated in the prompt.
    package var system: String?
    /// The constant text of logged requests; nil unless the model has learned a log.
    package var template: RequestTemplate?
    /// True if prompts are read as `run` reads a task file: as they are, and without `system` if their column is named.
    package var isTaskFile: Bool?
    /// True for a run of a release before conversations, whose model saw no history or tools, and templated text unchanged.
    package var isFlat: Bool?
    /// The columns that reach the model besides `prompt`, because of the rows' shape; only messages use it.
    package var impliedPrompt: [String]?
    /// The column in which the rows' shape has the answer, if `answer` is nil; only messages use it.
    package var impliedAnswer: String?
    /// The columns that are left out; nil if there are none.
    package var unread: [String]?
    /// One of those that tells apart rows with equal prompts and different answers, and so may belong into the prompt.
    package var decisive: String?
    /// The file's spelling of each column that has another name here; only messages use it.
    package var spellings: [String: String]?

    /// Columns with this prompt, and no others known.
    package init(prompt: [String] = []) { self.prompt = prompt }

    /// The usual names of columns, by which a table's header is distinguished from a title.
    package static let usualNames = Set(promptNames + answerNames + solutionNames + ["chosen", "rejected"])

    static let promptNames = [
        "text", "input", "sentence", "message", "utterance", "review", "content", "body", "comment", "tweet", "description", "request",
        "query", "document", "email", "ticket", "title", "subject", "headline", "nl", "input_text", "user_message",
    ]
    static let headings = ["title", "subject", "headline"]
    /// Columns that belong together in one prompt.
    static let promptPairs =
        headings.flatMap { head in
            ["text", "body", "content", "description", "message", "review"].map { [head, $0] }
        }
        + [
            ["premise", "hypothesis"], ["sentence1", "sentence2"], ["question1", "question2"], ["text1", "text2"], ["text_a", "text_b"],
            ["sentence_1", "sentence_2"], ["question_1", "question_2"], ["text_1", "text_2"], ["sentence_a", "sentence_b"],
        ]
    /// The usual names of prompts and of their parts.
    static let usualInputNames = Set(promptNames + promptPairs.joined())
    /// Names that say that a column holds class labels.
    static let labelNames = ["label", "label_text", "label_name", "category", "class", "intent", "sentiment", "topic", "tag"]
    static let answerNames =
        labelNames + [
            "answer", "answers", "final_answer", "target", "output", "completion", "response", "ground_truth", "expected",
            "expected_output",
            "gold", "result", "fields", "json", "entities", "slots", "labels", "tags",
        ]
    /// The values of Prodigy's `answer`, which says whether an annotator has accepted a row's annotations.
    static let verdicts: Set = ["accept", "reject", "ignore"]
    static let solutionNames = ["solution", "rationale", "explanation", "reasoning", "worked_solution"]
    /// Names of a column whose value is computed from the prompt, and gives the answer.
    static let equationNames = ["equation", "expression", "formula", "calculation"]
    package static let tokenNames = ["tokens", "words"]
    static let queryNames = ["query", "sql", "sql_query", "gold_sql"]
    static let resultNames = ["result", "results", "rows", "answer"]
    /// Names that mean a query's result only beside a column of queries.
    static let rareResultNames = ["expected_result", "query_result", "denotation"]
    /// Columns that identify or describe a row, and are never taken for prompt or answer unless they are named.
    static let metadataNames = [
        "id", "idx", "index", "key", "uuid", "unnamed:_0", "split", "level", "system", "db_id", "timestamp", "system_prompt",
        "system_message", "chat_template_kwargs",
    ]

    /// Names of columns for a message, of which the first twelve are shown.
    package static func listed(_ names: [String], separator: String = ", ") -> String {
        names.prefix(12).map { "'\($0.shown)'" }.joined(separator: separator) + (names.count > 12 ? " and \(names.count - 12) more" : "")
    }

    /// The name of a column as the user's file spells it.
    package func spelling(of column: String) -> String { spellings?[column] ?? column }

    /// The form in which column names are compared.
    static func key(_ name: String) -> String { name.withoutOuterSpace.lowercased().replacing(" ", with: "_").replacing("-", with: "_") }
}

/// The fields of one row, found by `JobColumns.key`.
struct JobFields {
    /// The fields as task files read them.
    let members: [String: JSONNode]

    init(_ written: [String: JSONNode]) {
        members = Self.joiningSegments(RowReading.said(in: written, names: ColumnNames(RowFields())))
    }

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

    /// The fields with `text` and `entities` in place of Snips' `data`: the segments of a text, of which some name an entity.
    private static func joiningSegments(_ members: [String: JSONNode]) -> [String: JSONNode] {
        guard members.count == 1, case .array(let segments)? = members["data"] else { return members }
        var whole = ""
        var entities: [JSONNode] = []
        for segment in segments {
            guard case .object(let parts) = segment, case .string(let text)? = parts["text"],
                Set(parts.keys).isSubset(of: ["text", "entity", "slot_name"])
            else { return members }
            whole += text
            if let type = parts["slot_name"] ?? parts["entity"] {
                entities.append(.object(["text": .string(text.withoutOuterSpace), "type": type]))
            }
        }
        return ["text": .string(whole), "entities": .array(entities)]
    }
}

// MARK: - Reading a row

extension JobColumns {
    /// The conversation that a model is asked for a row, in training and in `apply` alike; nil if the row's prompt is empty or absent.
    package func conversation(in members: [String: JSONNode], kind: JobKind) throws(TaskFileFault) -> AskedConversation? {
        if template != nil, case let calls = LogRecord.all(in: members), calls.first?.request != nil {
            // A row with several calls, with one of another job, or with one that is no conversation has no prompt for this model.
            return calls.count == 1 ? question(in: calls[0]) : nil
        }
        if template?.admits(RequestedFormat(of: .object(members), isWhole: false)) == false { return nil }
        let row = JobFields(members)
        guard var conversation = try question(in: row)?.conversation else { return nil }
        if kind == .choices, let choices = try TaskRow.choices(in: row.members, fields: RowFields(), verifier: AnswerVerifier(.choice)) {
            conversation.question = choices.question(conversation.question)
        } else if kind == .programs && Self.hasTests(row) {
            conversation.question = try ProgramRow(row.members).question(conversation.question)
        }
        guard let template, template.isRemoved else { return conversation.asked }
        // A row may hold only the user's message or its bare text, and is of another job if it has another system message.
        let asked = conversation.asked
        return template.filling(of: asked) ?? (asked.turns[0].speaker == .system ? nil : template.removedAround(asked))
    }

    /// A row's conversation, without choices, tests or the shared system message, and the field that holds it.
    func question(in row: JobFields) throws(TaskFileFault) -> (conversation: RowConversation, field: String)? {
        if case let shown = row.imageColumns, !shown.isEmpty { return try question(in: row, showing: shown.sorted()) }
        var stated: (field: String, value: JSONNode)
        if prompt.count > 1 {
            let parts = prompt.compactMap { column -> String? in
                guard let cell = row[column]?.anything else { return nil }
                return "\(column): \(keepsText == true ? cell : cell.withoutOuterSpace)"
            }
            stated = (prompt[0], .string(parts.joined(separator: "\n")))
        } else if let column = prompt.first {
            guard let value = row[column] else { return nil }
            stated = (column, value)
            if case .array = value {} else { stated.value = .string(value.anything) }
            if let answerMark, let joined = JoinedText(value.anything, mark: answerMark) { stated.value = .string(joined.prompt) }
            if joinsTokens == true, let tokens = Self.tokens(value) { stated.value = .string(Self.sentence(of: tokens)) }
        } else {
            var members = row.members
            // Another file may have `Context` for the `context` that the model has learned with.
            for name in impliedPrompt ?? [] where members[name] == nil { members[name] = row[name] }
            do { stated = try TaskRow.prompt(in: members, fields: RowFields()) } catch {
                guard case .missing = error else { throw error }
                return nil
            }
            if case .number(let digits) = stated.value { stated.value = .string(digits) }
        }
        // A cell is tidied; messages reach the model as a client would send them.
        if case .string(let text) = stated.value {
            let tidy = text.tidied
            if tidy.isEmpty { return nil }
            if isTaskFile != true && keepsText != true { stated.value = .string(tidy) }
        }
        // A column that is the prompt or the answer is nothing else.
        var beside = row.members
        for column in named { beside[row.name(of: column) ?? column] = nil }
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
        if let answers {
            var members: [String: JSONNode] = [:]
            for column in answers { members[column] = row[column].map { areFlags == true ? Flag($0)?.number ?? $0 : $0 } }
            if members.isEmpty { return nil }
            for column in answers where areFlags == true && members[column] == nil { members[column] = .number("0") }
            return (answers.joined(separator: ","), .object(members))
        }
        if let answerMark, let column = prompt.first {
            guard let text = row[column]?.anything, let stated = JoinedText(text, mark: answerMark)?.answer else { return nil }
            return (column, .string(stated))
        }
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

    /// The answer of a row in such a survey; nil unless its prompt has a number of the expression in a column, but not all its text.
    func result(ofExpressionIn column: String, of row: JobFields) -> JSONNode? {
        guard let expression = row.solution(in: column), let prompt = readableQuestion(in: row)?.transcript else { return nil }
        if Set(writtenNumbers(in: prompt)).isDisjoint(with: writtenNumbers(in: expression)) { return nil }
        return prompt.contains(expression.withoutOuterSpace) ? nil : readableAnswer(in: row)?.value
    }

    /// The conversation of a row in such a survey.
    func readableQuestion(in row: JobFields) -> AskedConversation? { ((try? question(in: row)) ?? nil)?.conversation.asked }

    /// The columns that are named as prompt, answer or solution.
    var named: [String] {
        let single: [String?] = [answer, solution]
        return prompt + (answers ?? []) + single.compactMap(\.self)
    }

    /// The words of a list, which may be spelled in a cell; nil for any other value.
    static func tokens(_ value: JSONNode) -> [String]? {
        guard case .array(let elements) = value.spelled else { return nil }
        let words = elements.compactMap { element -> String? in if case .string(let word) = element { word } else { nil } }
        return words.count == elements.count ? words : nil
    }

    /// Joins tokens so that each is one run between spaces, also if it is blank or has a space of its own.
    private static func sentence(of tokens: [String]) -> String {
        let runs = tokens.map { token -> String in
            let parts = token.withoutMarks.unicodeScalars.split { $0.properties.isWhitespace }
            if parts.isEmpty { return "_" }
            let isSplit = token.unicodeScalars.contains { $0 == " " || $0 == "\n" }
            return isSplit ? parts.map { String(String.UnicodeScalarView($0)) }.joined(separator: "\u{A0}") : token
        }
        return runs.joined(separator: " ")
    }

    static func hasTests(_ row: JobFields) -> Bool {
        row.members["test_list"] != nil || (row.members["tests"] ?? row.members["test"]) != nil && row.members["entry_point"] != nil
    }
}

// MARK: - Recognising columns

extension JobColumns {
    /// Finds the columns of a file by their content and their names.
    ///
    /// - Parameters:
    ///   - fields: The columns that the user has named; several prompt columns have commas between them.
    ///   - hasDatabase: Whether the user has named a database, so that the job is one of queries.
    ///   - mayLackAnswers: Whether the verifier can judge rows that have only a prompt.
    ///   - isLearned: Whether a model has learned the job, and so must get no further texts.
    ///   - remark: Gets each remark on a choice that could be wrong.
    /// - Throws: `JobError` if a named column is absent, or if the answer's column is unclear.
    init(
        of table: ColumnTable, in file: String, fields: RowFields, hasDatabase: Bool, mayLackAnswers: Bool = false, isLearned: Bool = false,
        remark: (String) -> Void = { _ in }
    ) throws(JobError) {
        let rows = table.rows
        var finder = ColumnFinder(JobColumns(), in: table, file: file)
        if case let images = table.imageColumns, !images.isEmpty {
            self = try Self.withImages(
                images, of: table, in: file, fields: fields, hasDatabase: hasDatabase, mayLackAnswers: mayLackAnswers, remark: remark)
        } else {
            self = try finder.all(fields: fields, hasDatabase: hasDatabase, mayLackAnswers: mayLackAnswers, isLearned: isLearned)
        }
        finder.remarks.forEach(remark)
        recordUse(in: finder.profiles)
        let respelled = (table.names + named).map { ($0, table.spelling(of: $0)) }.filter { $0.0 != $0.1 }
        spellings = respelled.isEmpty ? nil : Dictionary(respelled) { first, _ in first }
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
        let table = ColumnTable(rows: rows)
        let hasPrompt = !prompt.isEmpty && prompt.allSatisfy(table.has)
        return RowFields(
            prompt: fields.prompt ?? (hasPrompt ? prompt.joined(separator: ",") : nil),
            answer: fields.answer ?? answer.flatMap { (answers ?? [$0]).allSatisfy(table.has) ? $0 : nil })
    }

    /// Finds the prompt's columns anew, in rows that may have no answer.
    package mutating func findPrompt(in rows: [[String: JSONNode]], file: String) throws(JobError) {
        var finder = ColumnFinder(self, in: ColumnTable(rows: rows.map(JobFields.init)), file: file)
        self = try finder.withNewPrompt()
    }
}

// MARK: - Columns that are left out

extension JobColumns {
    /// Fields that the verifier of programs reads.
    private static let programNames: Set = [
        "tests", "test", "test_list", "entry_point", "setup", "test_imports", "test_setup_code", "solution", "canonical_solution", "code",
    ]

    /// Records which columns are read: those without which a row would be read differently.
    private mutating func recordUse(in profiles: TableProfile) {
        let columns = self
        let table = profiles.table
        let taken = Set(named.flatMap { [Self.key($0), Self.key(String($0.prefix { $0 != "." }))] })
        var shown: [String] = []
        var left: [String] = []
        for name in table.names where !taken.contains(Self.key(name)) {
            let sample = table.firstRows(with: name, atMost: 3)
            guard let first = sample.first else { continue }
            let field = sample.compactMap { columns.readableAnswer(in: $0)?.field }.first { $0 == name || $0.hasPrefix(name + ".") }
            if answer == nil, let field { impliedAnswer = field }
            let isShown = columns.shows(name, in: table)
            // The answer's column can make a shape, as `target` does beside `input`; only messages hold both parts.
            if isShown && (field == nil || RowFields.mayEndInReply(name) || name == "text" || name == RowFields.defaultPrompt) {
                shown.append(name)
            } else if field == nil && !(Self.hasTests(first) && Self.programNames.contains(name)) {
                left.append(name)
            }
        }
        impliedPrompt = shown.isEmpty ? nil : shown
        unread = left.isEmpty ? nil : left
        decisive = columns.decisiveColumn(among: columns.possibleInputs(among: left, in: profiles), in: table)
    }

    /// Whether a column reaches the model in a job of this kind.
    func shows(_ column: String, in table: ColumnTable, kind: JobKind = .choices) -> Bool {
        // A row that cannot be read without a column needs that column; other faults are reported when all rows are read.
        func asked(_ members: [String: JSONNode]) -> AskedConversation? { try? conversation(in: members, kind: kind) }
        return table.firstRows(with: column, atMost: 3).contains { asked($0.members) != asked($0.members.filter { $0.key != column }) }
    }

    /// Those of some columns that may be advised for the prompt: they neither identify a row nor give its answer away.
    func possibleInputs(among names: [String], in profiles: TableProfile) -> [String] {
        let plain = profiles.columns.filter { profile in
            let name = profile.name
            let isOfAnswer = Self.answerNames.contains(name.key) || name.isResponse || name.words.contains("ans")
            return names.contains(profile.column) && (profile.isFeature || profile.isWorded) && !name.isIdentifier && !isOfAnswer
        }
        if plain.isEmpty { return [] }
        let leaks = AnswerLeaks(of: self, in: profiles.table)
        return plain.filter { !leaks.isLeak($0) }.map(\.column)
    }

    /// The options that exchange prompt and answer, if the prompts are a few labels and the answers are texts; else nil.
    func exchangingOptions(in rows: [JobFields]) -> String? {
        let profiles = TableProfile(ColumnTable(rows: rows))
        guard let answer = answer ?? impliedAnswer, case let inputs = prompt + (impliedPrompt ?? []), inputs.count == 1,
            profiles[inputs[0]]?.content == .category, let answers = profiles[answer], !answers.repeats, !answers.isNumeric
        else { return nil }
        return "--prompt-field \(spelling(of: answer).shown.shellWord) --answer-field \(spelling(of: inputs[0]).shown.shellWord)"
    }

    /// The prompt's columns and those left out, if together they tell so many answered rows apart; else nil.
    func widerPrompt(telling count: Int, apartAmong rows: [JobFields]) -> [String]? {
        let table = ColumnTable(rows: rows.filter { readableAnswer(in: $0) != nil })
        let added = possibleInputs(among: unread ?? [], in: TableProfile(table))
        let all: [String] = (prompt.isEmpty ? impliedPrompt ?? [] : prompt) + added
        guard !added.isEmpty, !all.contains(where: { $0.contains(",") || RowFields.mayEndInReply($0) }) else { return nil }
        let prompts: [[String]] = table.rows.map { row in all.map { JSONLTask.folded(row[$0]?.anything ?? "") } }
        return Set(prompts).count >= count ? all.map(spelling) : nil
    }

    /// The first column that resolves most contradictions, if at least one row in twenty has one.
    private func decisiveColumn(among candidates: [String], in table: ColumnTable) -> String? {
        if candidates.isEmpty { return nil }
        let rows = table.rows.prefix(2_000).compactMap { row -> (fields: JobFields, prompt: String, answer: JSONNode)? in
            guard let asked = readableQuestion(in: row), asked.unlessPlain == nil, let stated = readableAnswer(in: row) else { return nil }
            return (fields: row, prompt: asked.transcript, answer: stated.value)
        }
        func contradictions(byPrompt: Bool, column: String?) -> Int {
            var known: [[String]: JSONNode] = [:]
            var count = 0
            for row in rows {
                let cell = column.flatMap { row.fields.members[$0] }?.anything ?? ""
                let key = [byPrompt ? row.prompt : "", cell]
                if let earlier = known[key] { count += earlier == row.answer ? 0 : 1 } else { known[key] = row.answer }
            }
            return count
        }
        let all = contradictions(byPrompt: true, column: nil)
        guard all > 0, 20 * all >= rows.count else { return nil }
        // A column that alone gives the answer identifies the row, or repeats the answer.
        return candidates.first { 2 * contradictions(byPrompt: true, column: $0) <= all && contradictions(byPrompt: false, column: $0) > 0 }
    }
}
