package import Autodidact
import Texts

/// A verifier of free text: a response is right if it equals a reference but for white space, and else earns its chrF.
package struct TextVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["text"], summary: "text (the response is one of the row's texts; others earn their chrF)",
        check: "tries each row's answer as a response")

    package let version = "text/1"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        let said = Self.judgedTexts(in: reference).map(\.collapsingSpace)
        if said.contains(answer.collapsingSpace) { return .correct }
        return partly(ChrF.value(of: ChrF.statistics(of: answer, references: said)), "the response differs from the reference")
    }

    /// The row's text, or its list of texts.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        let texts = Self.alternatives(in: stated.value)
        guard let first = texts.first else { throw .blank(field: stated.field) }
        return (row.prompt, Self.reference(texts), first)
    }

    /// The reference that holds several right texts, each once.
    package static func reference(_ texts: [String]) -> String {
        RightAnswers.reference(to: texts.map { $0.unicodeScalars.contains("\u{2028}") ? $0.replacing("\u{2028}", with: "\n") : $0 })
    }

    /// The texts of a reference, one at least.
    package static func texts(in reference: String) -> [String] { RightAnswers.all(in: reference) }

    /// The texts of a reference as responses are compared with them: without reasoning, which a row may have too.
    static func judgedTexts(in reference: String) -> [String] { texts(in: reference).map { JudgedResponse($0)?.answer ?? $0 } }

    /// The texts in a field that are not blank: its own, those of its list, or SQuAD's.
    static func alternatives(in value: JSONNode) -> [String] {
        let all: [JSONNode] = RightAnswers.all(in: value).map { $0[["text"]] ?? $0 }
        return all.filter { !$0.isNothing }.map(\.anything.withoutOuterSpace)
    }
}
