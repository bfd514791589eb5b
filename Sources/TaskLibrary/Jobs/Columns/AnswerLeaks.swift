import Autodidact
import Texts

/// The test for target leakage: whether a column gives a job's answers away.
struct AnswerLeaks {
    private let rows: [(fields: JobFields, answer: String)]
    private let counts: [String: Int]
    private let name: ColumnName

    init(of columns: JobColumns, in table: ColumnTable) {
        let stated = columns.answer.map { columns.answers == nil ? [$0] : [] } ?? []
        let answered = stated.isEmpty ? table.rows : table.rows.filter { $0[stated[0]] != nil }
        let sample = answered.evenlySpaced(atMost: TableProfile.mostCompared)
        rows = sample.compactMap { row in columns.readableAnswer(in: row).map { (row, $0.value.anything.withoutOuterSpace) } }
        counts = rows.map(\.answer).tally
        name = ColumnName(columns.answer ?? rows.first.flatMap { columns.readableAnswer(in: $0.fields)?.field } ?? "")
    }

    /// Whether a column is named after the answer, or its values restate or decide it.
    func isLeak(_ profile: ColumnProfile) -> Bool {
        let isNamedAfter = profile.name.extends(name) && !(profile.isWorded && profile.name.isInput && !profile.name.isResponse)
        if isNamedAfter || profile.name.isSibling(of: name) && name.isResponse { return true }
        // One answer in nearly all rows follows from any column.
        guard rows.count >= 20, 20 * (counts.values.max() ?? 0) <= 19 * rows.count else { return false }
        let cells: [(value: String?, answer: String)] = rows.map { ($0.fields.cell(profile.column)?.anything, $0.answer) }
        if isFilledForOneAnswer(cells) { return true }
        if profile.isWorded {
            return profile.counts.count <= 2 * counts.count && decides(cells) || quotes(cells) && !profile.name.isPassage
        }
        return decides(cells) || profile.content == .number && orders(cells)
    }

    /// Whether rows with equal values have equal answers.
    private func decides(_ cells: [(value: String?, answer: String)]) -> Bool {
        let groups: [[String]] = Dictionary(grouping: cells, by: \.value).values.map { $0.map(\.answer) }
        let repeated = cells.count - groups.count
        let agreeing = groups.reduce(0) { $0 + ($1.tally.values.max() ?? 1) - 1 }
        return 2 * repeated >= cells.count && 200 * agreeing >= 199 * repeated
    }

    /// Whether the answers are ranges of the numbers, or numbers in the same order.
    private func orders(_ cells: [(value: String?, answer: String)]) -> Bool {
        let numbered = cells.compactMap { cell in cell.value.flatMap(ColumnProfile.number).map { (number: $0, answer: cell.answer) } }
        guard 2 * numbered.count >= cells.count else { return false }
        let answers: [String] = numbered.sorted { $0.number < $1.number }.map(\.answer)
        if 10 * counts.count <= answers.count, zip(answers, answers.dropFirst()).count(where: { $0 != $1 }) <= counts.count { return true }
        let values: [Double] = answers.compactMap(ColumnProfile.number)
        let steps = Array(zip(values, values.dropFirst()))
        return values.count == answers.count && max(steps.share { $0.0 <= $0.1 }, steps.share { $0.0 >= $0.1 }) >= 0.99 && counts.count > 20
    }

    /// Whether only rows with one answer have a value, as with the reason for a complaint.
    private func isFilledForOneAnswer(_ cells: [(value: String?, answer: String)]) -> Bool {
        let filled: [String] = cells.filter { $0.value != nil }.map(\.answer)
        guard filled.count >= 20, let (answer, count) = filled.tally.max(by: { $0.value < $1.value }) else { return false }
        return 100 * count >= 97 * filled.count && 5 * counts[answer, default: 0] <= 4 * cells.count
    }

    /// Whether the texts contain answers that are labels or sentences; short answers may have to be extracted from them.
    private func quotes(_ cells: [(value: String?, answer: String)]) -> Bool {
        let areLabels = 10 * counts.count <= rows.count
        let quoting = cells.evenlySpaced(atMost: 60).share { cell in
            cell.answer.count >= (areLabels ? 3 : 30) && cell.value?.lowercased().contains(cell.answer.prefix(60).lowercased()) == true
        }
        return quoting >= 0.9
    }
}
