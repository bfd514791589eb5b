package import Autodidact
import Texts

/// A verifier of questions on a passage: SQuAD's exact match, with its F1 of words as partial credit.
///
/// Unlike in SQuAD, signs that change the meaning count, so `15` is not `1.5`, and `C` is not `C++`.
package struct PassageVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["passage"], summary: "passage (the response has the words of an answer, or is 'no answer' if the row lists none)",
        check: "tries each row's answer as a response")

    /// False for the rules of stored jobs, which drop all punctuation.
    private var keepsSigns = true

    package var version: String { keepsSigns ? "passage/2" : "passage/1" }
    package let isGraded: Bool? = true

    package init() {}

    /// The verifier by which a job is judged: a stored one keeps its rules.
    init(of header: Job.Header) { keepsSigns = header.kind != .passages || header.autodidactJob >= 7 }

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        let references = TextVerifier.texts(in: reference)
        func split(_ text: String) -> [Substring] {
            keepsSigns ? WordMeasures.exactWords(in: text) : WordMeasures.answerWords(in: text)
        }
        let words = split(answer)
        if references.contains(where: { split($0) == words }) { return .correct }
        return partly(WordMeasures.wordF1(of: answer, references: references, split: split), "the response is not the passage's answer")
    }

    /// The response to a question that the passage does not answer, and its reference.
    package static let noAnswer = "no answer"

    /// The row's answers; `is_impossible`, or else an empty list, says whether the question is unanswerable.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let isImpossible = JobFields(row.members).isImpossible
        if isImpossible == true { return (row.prompt, Self.noAnswer, Self.noAnswer) }
        let stated = try row.requiredAnswer()
        if stated.value.isNothing { throw .blank(field: stated.field) }
        // A table has lists as text, but `[3]` may also be a part of the passage.
        let isQuoted = row.prompt.contains(stated.value.anything)
        let texts = TextVerifier.alternatives(in: isQuoted ? stated.value : stated.value.spelled)
        if texts.isEmpty && isImpossible == false { throw .blank(field: stated.field) }
        guard let first = texts.first else { return (row.prompt, Self.noAnswer, Self.noAnswer) }
        return (row.prompt, TextVerifier.reference(texts), first)
    }

    /// Whether a field has an answer, and is neither blank nor an empty list nor `noAnswer`.
    static func hasAnswer(_ value: JSONNode?) -> Bool {
        guard let value else { return false }
        return TextVerifier.alternatives(in: value.spelled).contains { $0.lowercased() != noAnswer }
    }
}
