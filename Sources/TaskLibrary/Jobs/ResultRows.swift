import Autodidact
import Texts

/// The rows of a file that state a result but no solution, from which a model can teach itself.
struct ResultRows {
    /// Whether they are practised and not imitated, since bare results would teach the model to skip the steps of the other rows.
    private(set) var arePractised = false
    /// A remark for the user.
    private(set) var note: String?

    init(_ rows: [ParsedFile.Row], of file: RowFile, header: Job.Header, hasDatabase: Bool) {
        let columns = header.columns
        guard let column = columns.solution, header.verifier == nil else { return }
        if hasDatabase {
            let unsolved = rows.filter { row in columns.answer.flatMap { row.fields.solution(in: $0) } == nil }
            guard let row = unsolved.first(where: { Self.mayListValues($0.fields[column]) }) else { return }
            let place = file.unit.place(row.source.number, in: file.name)
            note = "\(place): '\(column)' is read as one value; if it has several, write a list such as [\"Rome\", \"Oslo\"]"
        } else if [.numbers, .math].contains(header.kind) {
            let areSolved: [Bool] = rows.compactMap { row in
                guard let answer = columns.readableAnswer(in: row.fields)?.value.anything else { return nil }
                return row.fields.solution(in: column) != nil || WorkedSolution.isWorked(answer)
            }
            let solved = areSolved.count { $0 }
            let unsolved = areSolved.count - solved
            // A few remarks in a large file do not show that steps are wanted.
            guard solved >= max(Job.fewestIncomplete, areSolved.count / 50), unsolved >= Job.fewestIncomplete(besides: solved) else {
                return
            }
            arePractised = true
            note = "\(unsolved) rows have no '\(column)', so the model looks for its own; to learn bare answers, delete that column"
        }
    }

    private static func mayListValues(_ result: JSONNode?) -> Bool {
        guard case .string(let text)? = result, (try? JSONNode.read(text)) == nil, PythonLiteral.read(text) == nil else { return false }
        return text.withoutOuterSpace.contains { ",;|".contains($0) || $0.isNewline }
    }
}
