package import Autodidact
import Texts

/// A verifier of answers that must be equal character by character; other responses earn their chrF.
///
/// Case, accents, signs and inner white space count. Outer white space and the Unicode normalisation form do not.
package struct VerbatimVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["verbatim"], summary: "verbatim (the response is the answer, character by character)",
        check: "tries each row's answer as a response")

    package let version = "verbatim/1"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        let expected = (JudgedResponse(reference)?.answer ?? reference).withoutOuterSpace
        if answer == expected { return .correct }
        return partly(ChrF.value(of: ChrF.statistics(of: answer, references: [expected])), "the response differs from the answer")
    }

    /// The row's answer as it is written.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        if stated.value.isNothing { throw .blank(field: stated.field) }
        let text = stated.value.anything.withoutOuterSpace
        return (row.prompt, text, text)
    }
}
