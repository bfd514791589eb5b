import Autodidact
import Texts

/// An answer with the name of the field that holds it.
typealias AnswerField = (field: String, value: JSONNode)

/// A row's answer, from which its kind makes the response that a model learns.
struct GivenAnswer {
    let stated: AnswerField
    /// The verifier's reading of the answer.
    let reference: String
    /// The row's worked solution or equation; nil if it has none.
    var solution: String?
    let columns: JobColumns
    let source: RowFile.Row

    /// The answer as text.
    var text: String { stated.value.anything }

    /// The object of an answer that has several columns; nil if it has one.
    var joinedColumns: String? {
        guard let names = columns.answers, case .object(let members) = stated.value else { return nil }
        let values: [String] = names.compactMap { members[$0] }.map { JSONNode.spaced($0.text) }
        return JSONLine.object(keys: names.filter { members[$0] != nil }, values: values)
    }

    /// A list of labels or entities in the user's notation, which is JSON or plain text.
    var writtenList: String {
        if let joinedColumns { return joinedColumns }
        if case .string(let cell) = stated.value.spelled { return cell.withoutMarks.withoutOuterSpace }
        return writtenJSON(keepsNulls: true) ?? JSONNode.spaced(stated.value.spelled.text)
    }

    /// The answer's JSON with its members in the user's order, which is often that of the text; nil if it is not written as JSON.
    func writtenJSON(keepsNulls: Bool) -> String? {
        let written = if case .string(let text) = stated.value { text.withoutOuterSpace } else { source.writtenValue(of: stated.field) }
        return written.flatMap { (try? JSONNode.read($0)) == nil ? nil : JSONNode.spaced($0, keepsNulls: keepsNulls) }
    }

    /// The worked solution, ending in the result as a rule reads it; nil if the row has none.
    func workedSolution(concludedBy rule: AnswerRule) -> String? {
        solution.map { rule.concluding(WorkedSolution.cleaned($0), with: reference) }
    }
}

extension RowFile.Row {
    /// A field's JSON as the row spells it.
    func writtenValue(of field: String) -> String? {
        JSONNode.parts(of: String(decoding: json, as: UTF8.self))?.first { $0.name.map(JobColumns.key) == JobColumns.key(field) }?.text
    }
}
