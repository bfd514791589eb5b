package import Autodidact
import Texts

/// A task of rows that can turn a solution into a reference, so that its own verifier judges responses to written problems.
package protocol ReferenceWriter: TaskFamily {
    /// The verifier of its rows.
    var rowVerifier: any RowVerifier { get }
    /// Builds an index of the given problems' references.
    func referencesByID() -> [Problem.ID: String]
    /// Whether each row states its own database, so that an exported row must state it too.
    var statesSetupInRows: Bool { get }
}

extension ReferenceWriter {
    /// The reference that accepts the responses equivalent to a solution, with the fields of an exported row that differ from its label.
    ///
    /// Nil if the verifier does not compare answers, or the solution states none.
    /// - Parameter seedReference: The reference of the given problem from which it was written.
    package func reference(
        from solution: String, to written: WrittenProblem, seedReference: String?
    ) -> (text: String, fields: [String: String])? {
        guard let answer = answer(in: solution, to: written.question) else { return nil }
        switch rowVerifier {
        case is SQLVerifier:
            guard let setup = seedReference.flatMap({ QueryReference($0)?.setup }) else { return nil }
            return (QueryReference(setup: setup, query: answer).text, statesSetupInRows ? [RowFields.defaultSetup: setup] : [:])
        case is LabelVerifier: return (answer, [RowFields.defaultAnswer: JudgedResponse.said(in: solution) ?? answer])
        case is AnswerVerifier, is JSONValueVerifier: return (answer, [:])
        default: return nil
        }
    }

    /// Whether a program or a judge can tell right responses from the question alone; that a query runs does not make it right.
    package var judgesWithoutAnswer: Bool {
        var given: AnySequence<Problem> { searchedProblems(levels: []).prefix(50) }
        if rowVerifier is PythonTestsVerifier { return given.contains { !ShownTests(in: $0.question).tests.isEmpty } }
        return rowVerifier.card.judge == .model || rowVerifier.card.judge == .program && given.contains { $0.reference.isEmpty }
    }
}

extension JSONLTask: ReferenceWriter {
    package func referencesByID() -> [Problem.ID: String] {
        Dictionary(problems.map { ($0.problem.id, $0.problem.reference) }) { first, _ in first }
    }

    package var statesSetupInRows: Bool { true }
}

extension JobTask: ReferenceWriter {
    package func referencesByID() -> [Problem.ID: String] { Dictionary(problems.map { ($0.id, $0.reference) }) { first, _ in first } }

    package var statesSetupInRows: Bool { false }
}
