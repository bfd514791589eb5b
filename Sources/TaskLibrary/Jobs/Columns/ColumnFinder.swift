import Autodidact
import Texts

/// The search for the columns of a job, by their content and by their names.
///
/// Rows in a known form, such as chats, queries or tagged tokens, state their roles. In all others `AnswerRanking` finds the answer, and
/// `InputChoice` then the prompt.
struct ColumnFinder {
    /// Remarks for the user on the choices that were made.
    private(set) var remarks: [String] = []
    let profiles: TableProfile
    private let file: String
    private var columns: JobColumns

    private var table: ColumnTable { profiles.table }

    private static let tagNames = ["ner_tags", "tags", "labels", "ner", "slots", "label"]
    /// The fields that shapes read.
    private static let shapeNames = ["prompt", "question", "problem", "instruction", "input", "context", "passage", "messages"]

    init(_ columns: JobColumns, in table: ColumnTable, file: String) {
        self.columns = columns
        profiles = TableProfile(table)
        self.file = file
    }

    /// Finds the columns that the user has not named; the parameters are those of `JobColumns.init(of:in:fields:…)`.
    mutating func all(fields: RowFields, hasDatabase: Bool, mayLackAnswers: Bool, isLearned: Bool) throws(JobError) -> JobColumns {
        let table = self.table
        columns.prompt = try named(fields.prompt, by: "--prompt-field")
        let answers = try named(fields.answer, by: "--answer-field")
        if let shared = answers.first(where: { columns.prompt.map(JobColumns.key).contains(JobColumns.key($0)) }) {
            throw JobError(
                "\(file): --prompt-field has the column of the answer, '\(shared.shown)', which would give it away; leave that out")
        }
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
        if needsAnswer { try findAnswer(hasShape: hasShape) }
        if columns.prompt.isEmpty && !hasShape {
            // The numbers in rows without answers may be references for a verifier.
            let mayHideAnswers = lacksAnswers && columns.answer == nil && InputChoice.isTable(profiles.columns, hasAnswer: false)
            if isLearned || isProgram || mayHideAnswers { try findPlainPrompt() } else { try findPrompt() }
        }
        if hasShape && !isProgram { widenShape(onlyByPassages: isLearned) }
        if !hasDatabase && !isProgram { columns.solution = free(JobColumns.solutionNames).first ?? equation ?? unnamedEquation }
        noteMisspellings()
        return columns
    }

    /// Finds the prompt's columns anew for a trained model, in rows that may have no answer.
    mutating func withNewPrompt() throws(JobError) -> JobColumns {
        columns.prompt = []
        if table.hasShape { return columns }
        if free(JobColumns.promptNames).isEmpty, let tokens = free(JobColumns.tokenNames).first, table.holdsTokens(tokens, taggedIn: tokens)
        {
            columns.prompt = [tokens]
            columns.joinsTokens = true
        } else {
            try findPlainPrompt()
        }
        return columns
    }

    private func named(_ value: String?, by option: String) throws(JobError) -> [String] {
        guard let value else { return [] }
        let names = table.columns(named: value)
        if let absent = names.isEmpty ? value : names.first(where: { !table.has($0) }) {
            throw JobError("\(file): \(option) names '\(absent.shown)', which no row has a value for; the columns are \(table.listed)")
        }
        return names
    }

    private mutating func noteMisspellings() {
        for (key, column) in profiles.misspellings.prefix(3) {
            remarks.append(
                "\(file) has '\(key.column.shown)' in place of '\(table.spelling(of: column).shown)' in \(counted(key.count, "row")), "
                    + "so those values are not read; correct the spelling")
        }
    }

    /// Those of the names that the table has, and that have no role yet.
    private func free(_ names: [String]) -> [String] {
        let taken = columns.named.map(JobColumns.key)
        return names.filter { table.has($0) && !taken.contains($0) }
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

    private mutating func findPrompt() throws(JobError) {
        let found = InputChoice(besides: columns, in: profiles).prompt()
        guard !found.columns.isEmpty else { throw missingPrompt }
        columns.prompt = found.columns
        remarks += found.remarks
    }

    /// Finds a prompt of one text or of a usual pair, and refuses to choose among several.
    ///
    /// Stored jobs rely on these rules if a file lacks their columns, since their models must get no further text.
    private mutating func findPlainPrompt() throws(JobError) {
        let usual = free(JobColumns.promptNames)
        if let pair = JobColumns.promptPairs.first(where: { pair in free(pair) == pair && usual.allSatisfy { pair.contains($0) } }) {
            columns.prompt = pair
            return
        }
        let others = profiles.columns(besides: columns.named + JobColumns.solutionNames)
        guard let main = InputChoice.mainText(among: others, mayBeAnswer: false) else { throw missingPrompt }
        let texts: [String] = others.filter { $0.isWorded && !$0.isMostlyEmpty }.map(\.column)
        let candidates = usual.isEmpty ? (texts.isEmpty ? others.filter { $0.content != .list }.map(\.column) : texts) : usual
        guard candidates.count <= 1 else {
            throw JobError(
                "\(file): the prompt could be in column \(table.listed(candidates, separator: " or ")); name it, or several with commas "
                    + "between them, such as: \(table.option("--prompt-field", naming: [main.column]))")
        }
        columns.prompt = [candidates.first ?? main.column]
    }

    private var missingPrompt: JobError {
        JobError("\(file): no column holds a prompt (the columns are \(table.listed)); add a column 'text' or 'prompt'")
    }

    /// Names the prompt's columns if the rows' shape would repeat a text, or leave out one that belongs to the input.
    private mutating func widenShape(onlyByPassages: Bool) {
        let rows = table.rows.prefix(50)
        let repeating = rows.count { row in
            guard case .string(let body)? = row.members["body"], let question = row.members["question"] else { return false }
            return body.count > 20 && question.anything.hasPrefix(body.withoutOuterSpace)
        }
        if 2 * repeating > rows.count {
            columns.prompt = ["question"]
            return
        }
        guard let stated = rows.lazy.compactMap({ try? TaskRow.prompt(in: $0.members, fields: RowFields()) }).first,
            case .string(let text) = stated.value, TemplatedText.turns(in: text) == nil, let main = profiles[stated.field]
        else { return }
        let known = columns
        let shown = profiles.columns(besides: known.named + [main.column]).filter { other in
            let mayBeRead = Self.shapeNames.contains(other.column) || other.name.isInput
            return mayBeRead && known.shows(other.column, in: table, kind: .labels)
        }
        let choice = InputChoice(besides: known, in: profiles)
        if let wider = choice.widenedShape(reading: [main] + shown, onlyPassages: onlyByPassages) {
            columns.prompt = wider
        } else if !onlyByPassages {
            remarks += choice.remarks(onShapeReading: [main] + shown)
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
        let usual = JobColumns.answerNames.filter { table.has($0) && !known.prompt.map(JobColumns.key).contains($0) }
        let isChat = known.prompt.count == 1 && RowFields.mayEndInReply(known.prompt[0]) && usual.isEmpty
        let isStated = (hasShape || isChat) && rows.contains { known.readableAnswer(in: $0) != nil }
        let found = withoutDescriptions(usual, isStated: isStated)
        if isStated && found.allSatisfy({ $0 != "label" && JobColumns.labelNames.contains($0) }) { return }
        if found.isEmpty && hasShape { try refuseUnreadableRows() }
        let excluded = known.prompt + (hasShape ? Self.shapeNames : []) + JobColumns.solutionNames + usual.filter { !found.contains($0) }
        let pool = profiles.columns(besides: excluded).filter {
            !hasShape || !$0.isWorded || found.contains($0.name.key) || !known.shows($0.column, in: table)
        }
        let ranking = AnswerRanking(of: pool, in: profiles, hasPrompt: hasShape || !known.prompt.isEmpty)
        if found.isEmpty {
            try refuseRetrieval(ranking)
            try refuseColumnsOfLabels()
            if let computed = computedColumn(among: pool.map(\.column)) { return setAnswer([computed]) }
            if ranking.lacksEvidence, ranking.clearWinner == nil, findAnswerWithoutColumn() { return }
            if ranking.clearWinner == nil, let code = codeBesideText { return setAnswer([code]) }
        }
        let chosen = try winner(of: ranking)
        guard chosen.count == 1, let name = found.first(where: { $0 == JobColumns.key(chosen[0]) }) else { return setAnswer(chosen) }
        // Some fields, such as HellaSwag's label, can only be read by the row's shape.
        if !isStated || rows.contains(where: { known.readableAnswer(in: $0).map { JobColumns.key($0.field) != name } ?? false }) {
            columns.answer = name
        }
    }

    /// The second of two columns, if it has a date, a link or a name for each short text; beside documents, these describe the row.
    private var codeBesideText: String? {
        let all = profiles.columns
        let filled = table.names.count { !["id", "idx", "index"].contains(JobColumns.key($0)) }
        guard all.count == 2, filled == 2, table.written.count <= table.names.count, all[0].isWorded, all[0].length <= 300 else {
            return nil
        }
        let isCode = [.date, .identifier].contains(all[1].content) || all[1].describesRow && [.category, .phrase].contains(all[1].content)
        return isCode && !all[1].isNumeric ? all[1].column : nil
    }

    /// The usual names of answers, without those that only describe a row beside another.
    private func withoutDescriptions(_ usual: [String], isStated: Bool) -> [String] {
        let isReview = profiles["answer"].map { Set($0.counts.keys).isSubset(of: JobColumns.verdicts) } ?? false
        let hasAnnotations = profiles["answer"]?.content == .constant || profiles.columns.contains { $0.content == .spans }
        var found = usual.filter { $0 != "answer" || !isReview || !hasAnnotations }
        // Data sets of the hub often have a label's number beside its name.
        if found.contains("label_text") || found.contains("label_name") { found.removeAll { $0 == "label" } }
        if let plain = ["final_answer", "answer"].first(where: found.contains) { found.removeAll { $0 != plain && $0 != "output" } }
        let responds = isStated && ["output", "response", "completion"].contains(where: found.contains)
        return found.filter { !responds || !["category", "topic", "tag", "tags"].contains($0) }
    }

    /// The columns of the clear winner, with a remark if the choice could be wrong.
    private mutating func winner(of ranking: AnswerRanking) throws(JobError) -> [String] {
        let isBlank = table.written.contains { (JobColumns.labelNames + ["answer"]).contains(JobColumns.key($0)) && !table.has($0) }
        guard let first = ranking.candidates.first, first.nameEvidence > 0 || !isBlank else {
            throw JobError(
                "\(file): no row has an answer (the columns are \(table.listed)), and Autodidact does not train on plain text; give at "
                    + "least \(JobSplits.fewestRows) rows an answer, in a column 'answer' or 'label', or name their column "
                    + "with --answer-field")
        }
        let choices = ranking.candidates.prefix(AnswerQuestion.mostChoices).map { candidate in
            AnswerQuestion.Choice(columns: candidate.columns.map { table.spelling(of: $0.column) }, examples: candidate.profile.examples)
        }
        guard let winner = ranking.clearWinner else {
            throw JobError(asking: AnswerQuestion(file: file, choices: choices), mayBePlain: ranking.lacksEvidence)
        }
        if let rival = ranking.rival {
            let names: [String] = rival.columns.map(\.column)
            remarks.append(
                "column \(table.listed(names, separator: " and ")) could hold the answers too; if it does, add: "
                    + table.option("--answer-field", naming: names))
        }
        return winner.columns.map(\.column)
    }

    /// Takes the worked solutions as the answers, or the ends of texts that hold prompt and answer; false if the rows have neither.
    private mutating func findAnswerWithoutColumn() -> Bool {
        if let only = JobColumns.solutionNames.first(where: table.has) {
            columns.answer = only
            return true
        }
        let texts = columns.prompt.isEmpty ? free(JobColumns.promptNames) : columns.prompt
        guard texts.count == 1, !table.hasShape || !columns.prompt.isEmpty, let mark = table.answerMark(in: texts[0]) else { return false }
        columns.prompt = texts
        columns.answerMark = mark
        columns.impliedAnswer = texts[0]
        return true
    }

    /// Refuses queries with the passages that match them, from which only an embedding model could learn.
    private func refuseRetrieval(_ ranking: AnswerRanking) throws(JobError) {
        let texts = profiles.columns.filter { !$0.isNumeric && !$0.name.isIdentifier && $0.length >= 10 }
        guard let query = texts.first(where: { ["anchor", "query", "question"].contains($0.name.words.last) }) else { return }
        let matching = texts.first { text in text.name.words.contains { ["positive", "pos"].contains($0) } && text.content != .category }
            .flatMap { $0.name.isResponse ? nil : $0 }
        let isUnanswered = ranking.candidates.allSatisfy { $0.nameEvidence <= 0 && ($0.profile.name.isPassage || $0.evidence <= 1) }
        let passage = isUnanswered ? texts.first(where: { $0.name.isPassage && $0.length > query.length }) : nil
        guard let match = matching ?? passage else { return }
        throw JobError(
            "\(file): \(table.listed([query.column, match.column], separator: " and ")) look like pairs for retrieval, and Autodidact does "
                + "not train embedding models; use a library such as Sentence Transformers, or if a column holds answers, name it with "
                + "--answer-field")
    }

    /// Refuses a table whose columns are lists of unrelated texts, each under its label; they end in different rows.
    private func refuseColumnsOfLabels() throws(JobError) {
        let all = profiles.columns
        guard columns.prompt.isEmpty, all.count > 2, all.allSatisfy(\.isWorded), Set(all.map(\.count)).count > 2,
            all.allSatisfy({ profile in table.rows.prefix(profile.count).share { $0.cell(profile.column) != nil } >= 0.98 })
        else { return }
        throw JobError(
            "\(file): each column seems to list the texts of one label; write one row for each text, with the columns 'text' and 'label', "
                + "or if a column holds answers, name it with --answer-field")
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
}
