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
            guard let row = rows.first(where: { columns.lacksQuery(in: $0.fields) && Self.mayListValues($0.fields[column]) }) else {
                return
            }
            let place = file.unit.place(row.source.number, in: file.name)
            note = "\(place): '\(column)' is read as one value; if it has several, write a list such as [\"Rome\", \"Oslo\"]"
        } else if header.kind.traits.isDerivedInSteps {
            let areSolved: [Bool] = rows.compactMap { row in
                guard let answer = columns.readableAnswer(in: row.fields)?.value.anything else { return nil }
                return row.fields.solution(in: column) != nil || WorkedSolution.isWorked(answer)
            }
            let solved = areSolved.count { $0 }
            let unsolved = areSolved.count - solved
            note = Job.practiceNote(unsolved: unsolved, besides: solved, column: column)
            arePractised = note != nil
        }
    }

    /// The JSON of a result that is written in JSON or as a Python literal; nil if it is plain text.
    static func json(of cell: String) -> String? { (try? JSONNode.read(cell)) == nil ? PythonLiteral.read(cell)?.text : cell }

    private static func mayListValues(_ result: JSONNode?) -> Bool {
        guard case .string(let text)? = result, json(of: text) == nil else { return false }
        return text.withoutOuterSpace.contains { ",;|".contains($0) || $0.isNewline }
    }
}

extension JobColumns {
    /// Whether a row of a file with a column of results has no query.
    ///
    /// In other files, any of the usual answer fields may hold it.
    func lacksQuery(in row: JobFields) -> Bool { solution != nil && answer.flatMap { row.solution(in: $0) } == nil }
}

extension Job.Header {
    /// Whether a program of the user's checks the responses.
    package var hasVerifierProgram: Bool { verifier.flatMap { VerifierName($0) }?.kind.card.judge == .program }

    /// Whether the file has a column of solutions, which the user's verifier program checks.
    package var hasCheckedSolutions: Bool { columns.solution != nil && hasVerifierProgram }
}

extension Job {
    /// The note that rows without a solution are practised; nil if they are too few, or if too few solutions show that steps are wanted.
    ///
    /// A few remarks in a large file do not show it.
    package static func practiceNote(unsolved: Int, besides solved: Int, column: String) -> String? {
        let wantsSteps: Bool = solved >= max(fewestIncomplete, (solved + unsolved) / 50)
        guard wantsSteps, unsolved >= fewestIncomplete(besides: solved) else { return nil }
        return "\(unsolved) rows have no '\(column)', so the model looks for its own; to learn bare answers, delete that column"
    }
}
