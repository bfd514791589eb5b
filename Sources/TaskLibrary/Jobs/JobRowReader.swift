import Autodidact
import Texts

/// Reads one row of a job whose kind and columns are known: its prompt, the verifier's reference, and the response to learn.
struct JobRowReader {
    var header: Job.Header
    let verifier: any RowVerifier
    let hasDatabase: Bool
    /// Whether an empty cell marks a question as unanswerable, since the file has no lists that could be empty.
    var blankIsUnanswerable = false
    /// The marks for which a row is left out; nil if every answer counts as it is written.
    var missing: MissingValues?
    /// Whether a row without a worked solution has no response to learn.
    var needsSolution = false
    /// The way in which the training file names its choices; nil until that file has been read.
    var census: ChoiceCensus?

    /// The facts that hold for a whole file, such as its decimal sign and whether choices count from 0.
    func reading(of file: RowFile, first rows: [JobFields]) throws(TaskFileError) -> RowReading {
        let answer = header.columns.answer.flatMap { column in rows.lazy.compactMap { $0.name(of: column) }.first }
        // A job's columns may have names that a task file's cannot.
        func answers() -> [JSONNode] {
            let stated = rows.filter { missing?.mark(in: $0) == nil }
            return stated.compactMap { header.columns.readableAnswer(in: $0)?.value }
        }
        do {
            let fields = RowFields(prompt: "prompt", answer: answer)
            return try RowReading(of: file, fields: fields, verifier: verifier, answers: answers, after: census)
        } catch {
            throw TaskFileError(file: file.name, fault: error)
        }
    }

    /// The row; nil if it has no prompt.
    func row(_ source: RowFile.Row, _ fields: JobFields, as reading: RowReading) throws(TaskFileFault) -> Job.Row? {
        let columns = header.columns
        let whole = columns.restoringMarks(in: fields.members) {
            let json = String(decoding: source.markedJSON?[...] ?? source.json, as: UTF8.self)
            return (JSONNode.parts(of: json) ?? []).map { (name: $0.name ?? "", json: $0.text) }
        }
        guard let question = try columns.question(in: fields), let asked = try columns.conversation(in: whole, kind: header.kind) else {
            return nil
        }
        var row = Job.Row(line: source.number, prompt: asked.transcript, conversation: asked.unlessPlain), members = fields.members
        if header.readsImpossible, fields.isImpossible == false {
            let stated = try columns.answer(in: fields)
            if !PassageVerifier.hasAnswer(stated?.value) { return row }
        }
        if header.verifier != nil { return try self.row(row, fields, asking: question.conversation.question, as: reading) }
        if header.kind == .programs {
            guard JobColumns.hasTests(fields) else { return row }
            let program = try ProgramRow(members)
            (row.reference, row.response) = (program.tests.reference, program.solution)
            return row
        }
        if hasDatabase {
            let lacksQuery = columns.lacksQuery(in: fields)
            // A file that marks missing queries marks missing results in the same way.
            if lacksQuery, let query = columns.answer, let result = columns.solution, fields[query] == fields[result] { return row }
            let stated = lacksQuery ? nil : try columns.answer(in: fields)
            row.response = stated?.value.anything.withoutOuterSpace
            var query = row.response
            if query == nil, let column = columns.solution { query = try Self.query(returning: column, of: source, fields) }
            row.reference = query.map { QueryReference(setup: "", query: $0).text }
            return row
        }
        guard let answer = try self.answer(in: fields) else { return row }
        if header.kind == .text {
            row.add(TextVerifier.alternatives(in: answer.value), in: header)
            return row
        }
        if header.kind == .toolCalls {
            let calls = ToolCall.response(stated: answer.value, offersTools: asked.tools != nil)
            row.response = calls ?? answer.value.anything.withoutOuterSpace
            row.reference = calls.flatMap(ToolCallVerifier.canonicalCalls) ?? row.response
            return row
        }
        // The verifier reads a row that states its prompt and its answer in the plainest way.
        let field = reading.fields.answer ?? RowFields.defaultAnswer
        let kind = header.kind.definition
        if !kind.traits.readsOtherColumns { members = [:] }
        (members["prompt"], members[field]) = (.string(question.conversation.question), answer.value)
        let isWorked = kind.traits.isDerivedInSteps && WorkedSolution.isWorked(answer.value.anything)
        if isWorked && reading.fields.answer == nil { (members[field], members["solution"]) = (nil, answer.value) }
        let reference = try verifier.read(try WrittenRow(members, as: reading)).reference
        let solution = isWorked ? answer.value.anything : columns.solution.flatMap { fields.solution(in: $0) }
        row.reference = reference
        if needsSolution && solution == nil { return row }
        var given = GivenAnswer(stated: answer, reference: reference, solution: solution, columns: columns, source: source)
        row.response = kind.response(for: given)
        // A solution in a column of its own may mark another result than the row's answer.
        if !isWorked, solution != nil, let verifier = verifier as? AnswerVerifier, let worked = row.response {
            let problem = Problem(task: "", canonical: "", prompt: row.prompt, reference: reference, level: 1)
            if !verifier.verdict(on: worked, for: problem).isCorrect {
                given.solution = nil
                row.response = kind.response(for: given)
            }
        }
        return row
    }

    /// The answer that a row states, in its column or in the other ways that the kind has.
    private func answer(in fields: JobFields) throws(TaskFileFault) -> AnswerField? {
        header.kind.definition.answer(in: fields, stated: try header.columns.answer(in: fields), reader: self)
    }

    /// A row with the reference that the user's own verifier reads in it.
    private func row(_ asked: Job.Row, _ fields: JobFields, asking question: String, as reading: RowReading) throws(TaskFileFault)
        -> Job.Row
    {
        let texts = header.isFreeText && header.kind == .text ? try self.answer(in: fields) : nil
        var answer = try header.columns.answer(in: fields) ?? texts
        if header.judgesShortAnswers {
            let listed: [String]? = answer.flatMap { JudgeRowVerifier.alternatives(in: $0) }
            let isMarkedByList = listed?.isEmpty == true && fields.passage != nil
            if fields.isImpossible ?? isMarkedByList {
                answer = (field: RowFields.defaultAnswer, value: JSONNode.string(PassageVerifier.noAnswer))
            }
        }
        if answer == nil && header.columns.answer != nil { return asked }
        var members = fields.members
        members["prompt"] = .string(question)
        if let answer { members[reading.fields.answer ?? RowFields.defaultAnswer] = answer.value }
        let content = try verifier.read(try WrittenRow(members, as: reading))
        let problem = Problem(task: "", canonical: "", prompt: asked.prompt, reference: content.reference, level: 1)
        // Rules know the form of a right response; for a program the answer is taken as it is written.
        let written = verifier.card.judge == .program ? answer?.value.anything.withoutOuterSpace : nil
        var row = asked
        row.reference = content.reference
        if let texts {
            row.add(TextVerifier.alternatives(in: texts.value), in: header)
            if row.response == nil { return asked }
        } else if verifier is JudgeRowVerifier, let answer {
            let first: String? = header.judgesShortAnswers ? JudgeRowVerifier.alternatives(in: answer)?.first : nil
            row.response = first ?? answer.value.anything
        } else {
            row.response = verifier.solution(to: problem, stated: content.solution) ?? written
        }
        return row
    }

    /// Why a row's answer cannot be checked; nil if it can.
    ///
    /// A query may fail on the database or return nothing.
    func objection(to row: Job.Row) async -> String? {
        guard header.kind == .queries, let reference = row.reference else { return nil }
        let problem = Problem(task: "", canonical: row.prompt, prompt: row.prompt, reference: reference, level: 1)
        let verdict = await verifier.verifier.verdict(on: "", for: problem)
        return verdict.reward == nil ? verdict.feedback : nil
    }

    /// A query that returns the result which a row states: a list of rows, a list of the values of one column, or one value.
    private static func query(returning column: String, of source: RowFile.Row, _ fields: JobFields) throws(TaskFileFault) -> String? {
        guard let value = fields[column] else { return nil }
        // A table has the result as text; in JSON the spelling keeps the order of the columns of rows that are objects.
        let cell = if case .string(let text) = value { text } else { source.writtenValue(of: column) ?? value.text }
        let json: String = ResultRows.json(of: cell) ?? JSONNode.string(cell.withoutOuterSpace).text
        let rows = (json.withoutOuterSpace.hasPrefix("[") ? JSONNode.parts(of: json)?.map(\.text) : nil) ?? [json]
        let values = try rows.map { row throws(TaskFileFault) in
            try (JSONNode.parts(of: row)?.map(\.text) ?? [row]).map { cell throws(TaskFileFault) -> String in
                switch try? JSONNode.read(cell, keepsNumbers: true) {
                case .null?: return "NULL"
                case .bool(let value)?: return value ? "1" : "0"
                case .number(let digits)?: return digits
                case .string(let text)?: return "'" + text.replacing("'", with: "''") + "'"
                default: throw .wrongType(field: column, found: "a nested value", expected: #"rows of values, such as [["Rome", 3]]"#)
                }
            }
        }
        return values.isEmpty
            ? "SELECT 1 WHERE 0" : "VALUES " + values.map { "(" + $0.joined(separator: ", ") + ")" }.joined(separator: ", ")
    }
}

extension Job.Row {
    /// A row of a job of queries, with a query that returns its stated result as the response.
    package var withResultAsResponse: Job.Row {
        var row = self
        row.response = reference.flatMap { QueryReference($0) }.map { "SELECT * FROM (\($0.query))" }
        return row
    }
}
