import Autodidact
import Texts

extension Job.Header {
    /// Finds the columns and the kind of a file's rows.
    ///
    /// - Returns: Remarks on the choice of the columns, and one if the rows could be read as another kind too.
    mutating func recognise(
        _ table: ColumnTable, of file: RowFile, fields: RowFields, kind given: JobKind?, hasDatabase: Bool, options: JobReader.Options
    ) throws(JobError) -> (onColumns: [String], onKind: String?) {
        let rows = table.rows
        let own = options.verifier
        verifier = own?.description
        var onColumns: [String] = []
        columns = try JobColumns(
            of: table, in: file.name, fields: options.learned?.columns.completing(fields, in: rows) ?? fields, hasDatabase: hasDatabase,
            mayLackAnswers: own.map { $0.kind != AnswerVerifier.self } ?? false, isLearned: options.learned != nil,
            remark: { onColumns.append($0) })
        // The model has the learned job's system message as its instruction; any other must stay in the rows.
        if let learned = options.learned { columns.system = learned.columns.system }
        if options.isTestOnly { columns.isFlat = options.learned?.columns.isFlat }
        var remark: String?
        if let given {
            kind = given
        } else {
            let survey = AnswerSurvey.withoutMissingValues(rows, columns: columns, numbers: file.numbers)
            let found = survey.kind(hasDatabase: hasDatabase)
            // Other kinds give prompts and responses the form that their own verifier reads.
            let isJudged = found == .text && JudgeRowVerifier.owns(own?.description ?? "")
            let keepsKind = own == nil || isJudged || found == .choices || found == .labels && columns.answer != nil
            kind = keepsKind ? found : .shortAnswers
            if own == nil { remark = survey.otherReading(than: found) }
        }
        if kind.traits.mayStateOffsets || own != nil {
            let known = columns
            let answers = stride(from: 0, to: rows.count, by: rows.count / 200 + 1).compactMap { known.readableAnswer(in: rows[$0])?.value }
            if columns.joinsTokens != true, answers.contains(where: EntityAnswer.hasOffsets) { columns.keepsText = true }
        }
        // An equation is not a worked solution.
        if kind != .calculations, !hasDatabase, let column = columns.solution, !JobColumns.solutionNames.contains(column) {
            columns.solution = nil
            columns.unread = (columns.unread ?? []) + [column]
        }
        if readsImpossible {
            let unread: [String] = (columns.unread ?? []).filter { JobColumns.key($0) != JobFields.impossibleName }
            columns.unread = unread.isEmpty ? nil : unread
            if JobColumns.key(columns.decisive ?? "") == JobFields.impossibleName { columns.decisive = nil }
        }
        return (onColumns, remark)
    }
}
