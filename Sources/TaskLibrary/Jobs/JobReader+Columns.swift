import Autodidact
import Texts

// Columns that many rows of a file lack, or all rows of its test file.
extension JobReader {
    /// Refuses a file in which over a tenth of the rows have an answer but lack the prompt, and have a text in a column that is not read.
    func checkPrompts(lackedBy empty: [Int], in parsed: ParsedFile) throws(JobError) {
        let (columns, file, lacking) = (job.header.columns, parsed.file, Set(empty))
        let answered = parsed.rows.filter { source, fields in
            lacking.contains(source.number) && columns.readableAnswer(in: fields) != nil
                && (columns.unread ?? []).contains { AnswerSurvey.words(in: fields[$0]?.anything ?? "") >= 5 }
        }
        let count = file.count(withRepetitionsOf: answered.map(\.source.number))
        let all = file.count(withRepetitionsOf: parsed.rows.map(\.source.number))
        guard let first = answered.first?.source.number, 10 * count > all, !options.isTestOnly else { return }
        let inputs: [String] = (columns.prompt.isEmpty ? columns.impliedPrompt ?? [] : columns.prompt).map(columns.spelling)
        let other = inputs.count == 1 || !columns.prompt.isEmpty ? inputs.joined(separator: ",").shown.shellWord : nil
        throw JobError(
            "\(file.unit.place(first, in: file.name)): \(count) of the \(all) rows have no prompt in \(columns.promptInWords); "
                + "fill or delete them" + (other.map { ", or to leave them out, add: --prompt-field \($0)" } ?? ""))
    }

    /// Refuses a test file that lacks the column of the answers, and names the column that has them instead.
    func checkAnswerColumn(of test: ParsedFile, trainedOn main: String) throws(JobError) {
        let columns = job.header.columns
        let table = ColumnTable(rows: test.rows.map(\.fields), written: test.columns)
        guard let answer = columns.answers?.first ?? columns.answer ?? columns.impliedAnswer, !table.has(answer) else { return }
        let profiles = TableProfile(table)
        let others = profiles.columns(besides: columns.prompt + (columns.impliedPrompt ?? []) + (columns.unread ?? []))
        let found = AnswerRanking(of: others, in: profiles, hasPrompt: true).candidates.first?.profile.column
        let name = "'\(columns.spelling(of: answer).shown)'"
        let remedy = found.map { "if \(table.listed([$0])) holds them, rename it to \(name)" } ?? "add them, or leave out --test"
        throw JobError("\(test.file.name): no row has a value for \(name), which holds the answers of \(main); \(remedy)")
    }
}

extension RowFile {
    /// The number of the rows in some lines, and of those that repeat them exactly.
    func count(withRepetitionsOf lines: [Int]) -> Int {
        let repeated = Set(lines)
        return lines.count + repetitions.count { repeated.contains($0.earlier) }
    }
}
