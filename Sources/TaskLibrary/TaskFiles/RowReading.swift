import Autodidact
import Texts

/// The way to read the rows of a file: the user's options, and conventions that are inferred from all rows together.
struct RowReading: Sendable {
    /// The names that were given.
    let fields: RowFields
    /// How they are judged.
    let verifier: any RowVerifier
    /// Whether the verifier was inferred from choices, so that each row must have some.
    let requiresChoices: Bool
    private let names: ColumnNames
    let numbers: NumberStyle
    private(set) var census = ChoiceCensus()
    /// The number of labels, if the answers are sets that are written as multi-hot vectors.
    private(set) var vectorWidth: Int?

    /// - Parameters:
    ///   - verifier: The verifier of the rows; nil to infer it from their fields.
    ///   - runner: The runner of programs, in case the rows ask for programs.
    ///   - answers: Returns the answers that decide `vectorWidth`; nil for a sample of the file's.
    ///   - earlier: The census of the training file, if this is its test file.
    /// - Throws: `noRule` if no verifier can be inferred, `unclearPlaces` if indices may begin at 0 or at 1, `unclearNumber`.
    init(
        of file: RowFile, fields: RowFields, verifier: (any RowVerifier)?, runner: (() -> any ProgramRunner)? = nil,
        answers: (() -> [JSONNode])? = nil, after earlier: ChoiceCensus? = nil
    ) throws(TaskFileFault) {
        self.fields = fields
        numbers = verifier is ScoreVerifier ? file.numbers.ofScores : file.numbers
        let names = ColumnNames(fields)
        self.names = names
        if let verifier {
            (self.verifier, requiresChoices) = (verifier, false)
        } else {
            // A row that cannot be read is reported later.
            let rows = file.rows.lazy.compactMap { row in (try? row.members()).map { Self.said(in: $0, names: names) } }
            let callsTools = rows.prefix(100).contains { row in
                guard let (field, value) = try? TaskRow.prompt(in: row, fields: fields),
                    let conversation = try? RowConversation(value, field: field, in: row),
                    let answer = try? TaskRow.answer(in: row, fields: fields, reply: conversation.reply.map { (field, $0) })
                else { return false }
                let offersTools = conversation.asked.tools != nil
                return (offersTools || conversation.reply != nil)
                    && ToolCall.response(stated: answer.value, offersTools: offersTools) != nil
            }
            let rule: AnswerRule?
            (rule, requiresChoices) = callsTools ? (nil, false) : try AnswerRule.implied(by: rows, fields: fields)
            if callsTools {
                self.verifier = ToolCallVerifier()
            } else if let rule {
                self.verifier = AnswerVerifier(rule)
            } else if let runner {
                self.verifier = PythonTestsVerifier(runner())
            } else {
                throw .needsVerifier(PythonTestsVerifier.card.names.joined())
            }
        }
        try checkNumbers(of: file)
        if self.verifier is LabelSetVerifier {
            let stated: [JSONNode] = if let answers { answers() } else { sampledAnswers(of: file) }
            vectorWidth = MultiHotVector.width(of: stated)
        }
        guard self.verifier.readsChoices else { return }
        var field: String?
        for row in file.rows {
            guard let (members, answer) = answered(row),
                let choices = (try? TaskRow.choices(in: members, fields: fields, verifier: self.verifier)) ?? nil
            else { continue }
            census.count(answer.value, among: choices)
            field = field ?? answer.field
        }
        if let earlier { census.breakTies(by: earlier) }
        if census.isUnclear, let example = census.example {
            throw .unclearPlaces(field: field ?? RowFields.defaultAnswer, value: example, layout: file.layout)
        }
    }

    /// A row's fields and its answer; nil if they cannot be read, which is reported later.
    private func answered(_ row: RowFile.Row) -> (members: [String: JSONNode], answer: (field: String, value: JSONNode))? {
        guard let members = (try? row.members()).map({ Self.said(in: $0, names: names) }),
            let answer = (try? TaskRow.answer(in: members, fields: fields, reply: nil)) ?? nil
        else { return nil }
        return (members, answer)
    }

    /// The answers of at most 1,000 evenly spaced rows; a row that cannot be read is reported later.
    private func sampledAnswers(of file: RowFile) -> [JSONNode] {
        stride(from: 0, to: file.rows.count, by: file.rows.count / 1_000 + 1).compactMap { index -> JSONNode? in
            guard let members = try? file.rows[index].members() else { return nil }
            return try? WrittenRow(Self.said(in: members, names: names), as: self).answer()?.value
        }
    }

    /// Refuses answers such as `1.250` in a table whose decimal separator is unclear.
    private func checkNumbers(of file: RowFile) throws(TaskFileFault) {
        guard case .delimited(let separator) = file.layout, numbers.isUnclear,
            [.number, .math].contains((verifier as? AnswerVerifier)?.rule)
        else { return }
        for row in file.rows {
            guard let (_, answer) = answered(row), case .string(let text) = answer.value, let meanings = numbers.meanings(of: text) else {
                continue
            }
            throw .unclearNumber(field: answer.field, value: text, meanings: meanings, separator: separator)
        }
    }

    /// Normalises a row's fields: null fields are dropped, 4.0 is 4, and `Question` is `question`.
    static func said(in members: [String: JSONNode], names: ColumnNames) -> [String: JSONNode] {
        var said: [String: JSONNode] = [:]
        for (name, value) in members where value != .null {
            let common = names.common(name)
            said[members[common] == nil ? common : name] = value.withSpelledTurns.withWholeNumbers
        }
        // ARC, OpenBookQA and CommonsenseQA as their authors publish them: the question holds its text and its choices.
        if case .object(let question)? = said["question"], let stem = question["stem"], let choices = question["choices"] {
            said["question"] = stem
            said[RowFields.defaultChoices] = said[RowFields.defaultChoices] ?? choices
        }
        return said
    }

    /// A row of the file as a task's, or its fault.
    func row(_ found: RowFile.Row) -> Result<TaskRow, TaskFileFault> {
        do {
            return .success(try read(try found.members()) { members throws(TaskFileFault) in try TaskRow(members, as: self) })
        } catch {
            return .failure(error)
        }
    }

    /// Calls `make` with a row's normalised fields; an error about a missing field also lists the fields that are null.
    func read<Result>(
        _ members: [String: JSONNode], _ make: ([String: JSONNode]) throws(TaskFileFault) -> Result
    ) throws(TaskFileFault) -> Result {
        do {
            return try make(Self.said(in: members, names: names))
        } catch {
            guard case .missing(let field, let option, let known) = error else { throw error }
            let nulls = members.filter { $0.value == .null }.map { "\($0.key) (null)" }
            throw .missing(field: field, option: option, known: (known + nulls).sorted())
        }
    }
}

extension JSONNode {
    /// The value with whole numbers for those that pandas writes with a point.
    fileprivate var withWholeNumbers: JSONNode {
        switch self {
        case .number(let digits): .number(digits.withoutZeros)
        case .array(let elements): .array(elements.map(\.withWholeNumbers))
        case .object(let members): .object(members.mapValues(\.withWholeNumbers))
        case .null, .bool, .string: self
        }
    }
}
