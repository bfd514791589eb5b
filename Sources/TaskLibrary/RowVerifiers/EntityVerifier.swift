package import Autodidact
import Texts

/// A verifier of typed entities, in any order; a wrong response earns its F1.
///
/// An entity matches if its type, its text and its offsets are equal, as far as the notation has them. Tags must be as many as the row's.
package struct EntityVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["entities"], summary: "entities (the response has the row's entities, as JSON or as tags)",
        check: "tries each row's answer as a response")

    package let version = "entities/1"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        guard let expected = EntityAnswer(reference) else { return .unscorable(reason: "the reference is not a list of entities") }
        guard let stated = EntityAnswer(answer), stated.tags.isEmpty == expected.tags.isEmpty else {
            return .wrong("the response is not a list of entities in the form of the answers")
        }
        let counts = expected.matches(of: stated)
        guard stated.tags.count == expected.tags.count else { return partly(counts.f1 / 2, "the response has not one tag for each token") }
        return counts.isExact ? .correct : partly(counts.f1, "the response lacks an entity or has a wrong one")
    }

    /// The row's entities as JSON with sorted keys, or its tags.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        let reference = JSONNode.string(stated.value.anything.withoutOuterSpace).spelled.anything
        guard stated.value != .null, EntityAnswer(reference) != nil else {
            throw .wrongType(
                field: stated.field, found: stated.value.name,
                expected: #"entities such as [{"text": "Rome", "type": "city"}] or [[0, 4, "city"]], or one tag for each token"#)
        }
        return (row.prompt, reference, JSONNode.spaced(reference))
    }
}
