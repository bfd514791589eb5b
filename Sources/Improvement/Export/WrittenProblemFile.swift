import Autodidact
import Composition
import Foundation
import RunStore
import Systems
import Texts

/// The problems that a run wrote or completed, as the rows of a task file.
struct WrittenProblemFile {
    private let rows: [JSONNode]

    /// The number of rows.
    var count: Int { rows.count }
    /// One JSON object a line.
    var data: Data { Data(rows.map { $0.text + "\n" }.joined().utf8) }

    /// Reads the problems of all generations that passed the safety checks and were not rolled back by hand.
    ///
    /// - Throws: `BadInput` if there are none, or the store's errors.
    init(of run: RunOverview, in store: RunStore) throws {
        rows = try store.companions(of: run.id).filter(\.holdsWrittenProblems).sorted { $0.generation < $1.generation }.flatMap { kept in
            try JSONDecoder().decode([WrittenProblem].self, from: Data(try store.snapshot(of: kept).weights)).map {
                Self.row($0, of: kept.generation)
            }
        }
        guard rows.isEmpty else { return }
        throw BadInput(
            "--problems: run \(run.id) has kept no written problems; if its recipe writes some, as self-instruct does, its report "
                + "says why they were dropped")
    }

    private static func row(_ problem: WrittenProblem, of generation: Int) -> JSONNode {
        var fields: [String: JSONNode] = ["generation": .number("\(generation)")]
        if let conversation = problem.question.conversation {
            fields["messages"] = .array(
                conversation.turns.map { .object(["role": .string($0.speaker.rawValue), "content": .string($0.text)]) })
            // As text, since the order of their members matters to templates.
            fields["tools"] = conversation.tools.map(JSONNode.string)
        } else {
            fields["prompt"] = .string(problem.question.prompt)
        }
        fields["document"] = problem.document.map(JSONNode.string)
        guard let label = problem.label else { return .object(fields) }
        fields["answer"] = .string(label.answer)
        fields["answered_by"] = .string(label.source.rawValue)
        fields["agreement"] = label.agreement.flatMap { JSONNode(number: "\($0)") }
        fields.merge(label.fields.mapValues(JSONNode.string)) { $1 }
        let stated: [JSONNode?] = [fields["answer"], fields[WrittenProblem.equationField]]
        if !stated.contains(.string(label.solution.withoutOuterSpace)) { fields["solution"] = .string(label.solution) }
        return .object(fields)
    }
}
