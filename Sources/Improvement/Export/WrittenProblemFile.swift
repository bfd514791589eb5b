import Autodidact
import Composition
import Foundation
import Reports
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
    /// A question that several generations answered has only the rows of the last.
    /// - Parameter sources: The ids of the runs that are read, the oldest first.
    /// - Throws: `BadInput` if there are none, or the store's errors.
    init(of run: RunOverview, from sources: [String], in store: RunStore) throws {
        let generations = try sources.flatMap { id in
            try store.companions(of: id).filter(\.holdsWrittenProblems).sorted { $0.generation < $1.generation }
        }
        var latest: [(id: Problem.ID, row: JSONNode)] = []
        for kept in generations {
            let problems = try JSONDecoder().decode([WrittenProblem].self, from: Data(try store.snapshot(of: kept).weights))
            let answered = Set(problems.filter { $0.label != nil }.map(\.id))
            latest.removeAll { answered.contains($0.id) }
            latest += problems.map { ($0.id, Self.row($0, of: kept.generation)) }
        }
        rows = latest.map(\.row)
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

extension [ImprovementResult.Stage] {
    /// The ids of the kept stages up to the one with this id; nil if there is no such stage.
    func keptRuns(upTo runID: String, evenIfRefused: Bool) -> [String]? {
        guard let last = firstIndex(where: { $0.runID == runID }) else { return nil }
        return self[...last].filter { $0.isPromoted || evenIfRefused && $0.runID == runID }.map(\.runID)
    }
}
