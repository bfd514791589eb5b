import Autodidact
import Texts

/// The search for the columns of a job, by their names and by their content.
///
/// If columns could mean two things, it continues with a guess, so that one refusal can state all the options that the file needs.
struct ColumnFinder {
    private let table: ColumnTable
    private let file: String
    private var columns: JobColumns
    private var ambiguities: [(role: Role, candidates: [String], guess: String)] = []

    private enum Role: String { case prompt, answer }

    private static let tagNames = ["ner_tags", "tags", "labels", "ner", "slots", "label"]
    /// Names that mean the answer if no column has a usual one.
    private static let rareAnswerNames = ["gold_label", "classification", "cats", "spans", "ents", "target_text", "tgt"]
    /// Names that often mean the answer, but may also describe a row.
    private static let possibleAnswerNames = [
        "score", "similarity", "rating", "stars", "summary", "translation", "reply", "ref", "reference", "references",
    ]
    /// The mean length in bytes up to which values may be labels.
    private static let labelLength = 25.0

    init(_ columns: JobColumns, in table: ColumnTable, file: String) {
        self.columns = columns
        self.table = table
        self.file = file
    }

    /// Finds the columns that the user has not named; the parameters are those of `JobColumns.init(of:in:fields:…)`.
    mutating func all(fields: RowFields, hasDatabase: Bool, mayLackAnswers: Bool) throws(JobError) -> JobColumns {
        let table = self.table
        columns.prompt = try named(fields.prompt, as: .prompt)
        let answers = try named(fields.answer, as: .answer)
        setAnswer(answers)
        let isProgram = table.rows.contains(where: JobColumns.hasTests)
        if columns.answer == nil {
            columns.answer = (JobColumns.queryNames + (hasDatabase ? JobColumns.answerNames : [])).first(where: table.holdsSQL)
        }
        if hasDatabase { columns.solution = free(JobColumns.resultNames).first }
        if hasDatabase && columns.answer != nil && columns.solution == nil { columns.solution = free(JobColumns.rareResultNames).first }
        findTokens()
        let lacksAnswers = mayLackAnswers && !JobColumns.answerNames.contains(where: table.has)
        let needsAnswer = columns.answer == nil && !isProgram && !lacksAnswers && !(hasDatabase && columns.solution != nil)
        let hasShape = columns.prompt.isEmpty && table.hasShape
        if columns.prompt.isEmpty && !hasShape { findUsualPrompt() }
        if needsAnswer { try findAnswer(hasShape: hasShape) }
        if columns.prompt.isEmpty && !hasShape { try findOtherPrompt() }
        if hasShape && !isProgram { checkShape() }
        if !hasDatabase && !isProgram { columns.solution = free(JobColumns.solutionNames).first ?? equation ?? unnamedEquation }
        return try result()
    }

    /// Finds the prompt's columns anew, in rows that may have no answer.
    mutating func withNewPrompt() throws(JobError) -> JobColumns {
        columns.prompt = []
        if table.hasShape { return columns }
        findUsualPrompt()
        if columns.prompt.isEmpty, let tokens = free(JobColumns.tokenNames).first, table.holdsTokens(tokens, taggedIn: tokens) {
            columns.prompt = [tokens]
            columns.joinsTokens = true
        }
        if columns.prompt.isEmpty { try findOtherPrompt() }
        return try result()
    }

    private func result() throws(JobError) -> JobColumns {
        guard let first = ambiguities.first else { return columns }
        let role = first.role.rawValue
        let options = ambiguities.map { "--\($0.role.rawValue)-field \($0.guess.shown.shellWord)" }.joined(separator: " ")
        throw JobError(
            "\(file): the \(role) could be in column \(JobColumns.listed(first.candidates, separator: " or ")); name it, or several with "
                + "commas between them, such as: \(options)")
    }

    private func named(_ option: String?, as role: Role) throws(JobError) -> [String] {
        guard let option else { return [] }
        let names = table.columns(named: option)
        if let absent = names.isEmpty ? option : names.first(where: { !table.has($0) }) {
            throw JobError(
                "\(file): --\(role.rawValue)-field names '\(absent.shown)', which no row has a value for; the columns are \(table.listed)")
        }
        return names
    }

    /// Those of the names that the table has, and that have no role yet.
    private func free(_ names: [String]) -> [String] {
        let taken = columns.named.map(JobColumns.key)
        return names.filter { table.has($0) && !taken.contains($0) }
    }

    private mutating func guess(_ guess: [String], as role: Role, among candidates: [String]) {
        ambiguities.append((role: role, candidates: candidates, guess: guess.joined(separator: ",")))
        if role == .prompt { columns.prompt = guess } else { setAnswer(guess) }
    }

    // MARK: - Prompts

    private mutating func findTokens() {
        guard columns.prompt.count <= 1, columns.answers == nil else { return }
        for tokens in columns.prompt.isEmpty ? free(JobColumns.tokenNames) : columns.prompt {
            let candidates = columns.answer.map { [$0] } ?? free(Self.tagNames) + table.others(besides: [tokens])
            guard let tags = candidates.first(where: { table.holdsTokens(tokens, taggedIn: $0) }) else { continue }
            // Tags of an unusual name may only describe the tokens of a row that has another answer.
            if columns.answer == nil && !Self.tagNames.contains(tags) && table.others(besides: [tokens]).count > 1 { continue }
            columns.prompt = [tokens]
            columns.answer = tags
            columns.joinsTokens = true
            return
        }
    }

    private mutating func findUsualPrompt() {
        let found = free(JobColumns.promptNames)
        let pair = JobColumns.promptPairs.first { pair in free(pair) == pair && found.allSatisfy { pair.contains($0) } }
        columns.prompt = pair ?? found
        if pair == nil && found.count > 1 { guess(found, as: .prompt, among: found) }
    }

    private mutating func findOtherPrompt() throws(JobError) {
        let all = table.others(besides: columns.named + JobColumns.solutionNames)
        // Expressions that only some rows have are solutions.
        let others = all.filter { name in
            guard all.count > 1, table.holdsExpressions(name, withResult: { columns.readableAnswer(in: $0)?.value }) else { return true }
            return 2 * table.rows.count { $0.solution(in: name) != nil } >= table.rows.count
        }
        guard let longest = others.count == 1 ? others[0] : table.longest(of: others) else {
            throw JobError("\(file): no column holds a prompt (the columns are \(table.listed)); add a column 'text' or 'prompt'")
        }
        // Lists and objects beside a column such as `question_text` hold its tokens or annotations.
        let texts = others.filter { name in !table.holds(name, only: Self.isNested) }
        let isClear = others.count == 1 || texts == [longest] && JobColumns.key(longest).contains("question")
        if isClear { columns.prompt = [longest] } else { guess([longest], as: .prompt, among: others) }
    }

    private static func isNested(_ value: JSONNode) -> Bool {
        switch value {
        case .array, .object: true
        default: false
        }
    }

    /// A column such as `Context` beside a plain question; the rows' shape reads it only in small letters.
    private var capitalisedPassage: String? {
        guard table.names.contains("question"), let first = table.firstRows(with: "question", atMost: 1).first,
            columns.readableQuestion(in: first)?.turns.last?.text == first["question"]?.anything.withoutOuterSpace
        else { return nil }
        return table.others(besides: columns.named).first { name in
            name != name.lowercased() && JobFields.passageNames.contains(name.lowercased()) && table.length(of: name) > Self.labelLength
        }
    }

    /// Looks for a column that is named like a prompt, and that the rows' shape would leave out or repeat.
    private mutating func checkShape() {
        if let passage = capitalisedPassage {
            columns.prompt = [passage, "question"]
            return
        }
        let rows = table.rows.prefix(50)
        let repeating = rows.count { row in
            guard case .string(let body)? = row.members["body"], let question = row.members["question"] else { return false }
            return body.count > 20 && question.anything.hasPrefix(body.withoutOuterSpace)
        }
        if 2 * repeating > rows.count {
            columns.prompt = ["question"]
            return
        }
        for column in free(JobColumns.promptNames) where !JobColumns.headings.contains(column) && column != "query" {
            let unread = rows.filter { row in
                guard case .string(let value)? = row[column], let text = columns.readableQuestion(in: row)?.transcript else { return false }
                // Some data sets repeat the whole row, formatted, in a column `text`.
                return !text.contains(value.withoutOuterSpace.prefix(20)) && !value.contains(text.prefix(20))
            }
            guard 2 * unread.count > rows.count, let field = try? TaskRow.prompt(in: unread[0].members, fields: RowFields()).field else {
                continue
            }
            guess(RowFields.mayEndInReply(field) ? [field] : [field, column], as: .prompt, among: [field, column])
            return
        }
    }

    // MARK: - Answers

    private mutating func setAnswer(_ names: [String]) {
        columns.answer = names.isEmpty ? nil : names.joined(separator: ",")
        guard names.count > 1 else { return }
        columns.answers = names
        let areMarks = names.allSatisfy { name in table.holds(name, only: { Flag($0)?.isYesOrNo == false }) }
        if areMarks { columns.areFlags = true }
    }

    /// The column of equations, if the answers beside them are numbers.
    private var equation: String? {
        guard let column = free(JobColumns.equationNames).first else { return nil }
        let answers = table.firstRows(with: column, atMost: 50).compactMap { columns.readableAnswer(in: $0)?.value.anything }
        return 2 * answers.count { $0.prefix(2).contains(where: \.isNumber) } >= answers.count ? column : nil
    }

    /// A column of another name whose expressions give the answers, and are no part of the prompts.
    private var unnamedEquation: String? {
        table.others(besides: columns.named).first { column in
            table.holdsExpressions(column) { columns.result(ofExpressionIn: column, of: $0) }
        }
    }

    private mutating func findAnswer(hasShape: Bool) throws(JobError) {
        let known = columns
        let rows = table.rows
        var found = JobColumns.answerNames.filter { table.has($0) && !known.prompt.map(JobColumns.key).contains($0) }
        // Data sets of the hub often have a label's number beside its name.
        if found.contains("label_text") || found.contains("label_name") { found.removeAll { $0 == "label" } }
        // `answer` is the answer, and `category` or `topic` beside it only describes the row.
        if let plain = ["final_answer", "answer"].first(where: found.contains) { found.removeAll { $0 != plain && $0 != "output" } }
        let isChat = known.prompt.count == 1 && RowFields.mayEndInReply(known.prompt[0]) && found.isEmpty
        let isStated = (hasShape || isChat) && rows.contains { known.readableAnswer(in: $0) != nil }
        if isStated && found.allSatisfy({ $0 != "label" && JobColumns.labelNames.contains($0) }) { return }
        guard let first = found.first else {
            if hasShape { try refuseUnreadableRows() }
            return try findOtherAnswer(hasShape: hasShape)
        }
        let differing = found.filter { other in rows.contains { $0[other] != $0[first] } }
        guard differing.isEmpty else { return guess([first], as: .answer, among: [first] + differing) }
        // Some fields, such as HellaSwag's label, can only be read by the row's shape.
        if !isStated || rows.contains(where: { known.readableAnswer(in: $0).map { JobColumns.key($0.field) != first } ?? false }) {
            columns.answer = first
        }
    }

    /// Names the cause if no conversation can be read, since their answers are then unknown and not missing.
    private func refuseUnreadableRows() throws(JobError) {
        if table.rows.contains(where: { columns.readableQuestion(in: $0) != nil }) { return }
        for (index, row) in table.rows.enumerated() {
            do throws(TaskFileFault) { _ = try columns.question(in: row) } catch {
                throw JobError("\(RowUnit.row.place(index + 1, in: file)): \(error)")
            }
        }
    }

    private mutating func findOtherAnswer(hasShape: Bool) throws(JobError) {
        let shaped = hasShape ? ["prompt", "question", "problem", "instruction", "input", "context", "passage", "messages"] : []
        let others = table.others(besides: columns.prompt + shaped + JobColumns.solutionNames)
        let hasPrompt = hasShape || !columns.prompt.isEmpty
        let flags = others.filter(table.holdsFlags)
        let rare = others.filter { Self.rareAnswerNames.contains(JobColumns.key($0)) }
        let possible = Self.possibleAnswerNames.compactMap { name in others.first { JobColumns.key($0) == name } }.first
        if rare.count == 1 {
            setAnswer(rare)
        } else if flags.count > 1 && others.count - flags.count == (hasPrompt ? 0 : 1) {
            setAnswer(flags)
        } else if others.count == 2 && !hasPrompt {
            chooseAnswer(of: others, possible: possible)
        } else if others.count == 1 && hasPrompt {
            setAnswer(others)
        } else if let only = JobColumns.solutionNames.first(where: table.has), others.isEmpty {
            columns.answer = only
        } else if let computed = computedColumn(among: others) {
            setAnswer([computed])
        } else if others.count > 1 {
            let prompt = hasPrompt ? nil : table.longest(of: others)
            let single = possible ?? table.longest(of: others.filter { $0 != prompt }) ?? others[0]
            guess(flags.count > 2 ? flags : [single], as: .answer, among: others)
        } else if columns.prompt.count == 2 {
            let pair = columns.prompt
            ambiguities = []
            guess([pair[1]], as: .answer, among: pair)
            guess([pair[0]], as: .prompt, among: pair)
        } else if let column = columns.prompt.first, columns.prompt.count == 1, let mark = table.answerMark(in: column) {
            columns.answerMark = mark
            columns.impliedAnswer = column
        } else {
            throw JobError(
                "\(file): no row has an answer (the columns are \(table.listed)); give at least \(JobSplits.fewestRows) rows one, "
                    + "in a column 'answer' or 'label', or name their column with --answer-field (plain text alone cannot be learned)")
        }
    }

    /// The column that holds the values of another one's expressions.
    private func computedColumn(among names: [String]) -> String? {
        // Comparing all pairs would be slow in a wide table.
        let candidates = names.filter { name in
            table.rows.lazy.compactMap { $0.solution(in: name) }.prefix(5).contains(where: CalculationVerifier.hasOperation)
        }
        return names.first { result in
            candidates.contains { column in table.holdsExpressions(column) { $0[result] } }
        }
    }

    /// Chooses between two columns: by a name that often means the answer, else the one with clearly shorter texts.
    private mutating func chooseAnswer(of pair: [String], possible: String?) {
        let lengths = pair.map(table.length)
        let short = lengths[0] < lengths[1] ? 0 : 1
        let isClear = lengths[1 - short] >= 1.5 * lengths[short]
        if let possible, !isClear || lengths[short] > Self.labelLength {
            columns.answer = possible
        } else if isClear {
            columns.answer = pair[short]
        } else {
            guess([pair[short]], as: .answer, among: pair)
        }
    }
}
