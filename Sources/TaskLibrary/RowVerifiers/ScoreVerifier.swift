package import Autodidact

/// A verifier of scores: a response is right if its number is the row's, and else earns 1 / (1 + distance).
package struct ScoreVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["score"], summary: "score (the response's number is the row's; others earn more the closer they are)",
        check: "tries each row's answer as a response")

    package let version = "score/1"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        guard let expected = Self.number(in: reference) else { return .unscorable(reason: "the reference is not a number") }
        guard let stated = Self.number(in: answer) else { return .wrong("the response states no number") }
        let distance = abs(stated - expected)
        return distance == 0 ? .correct : partly(1 / (1 + distance), "the response is not the right score")
    }

    /// The row's number, as rule `number` reads it.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent { try AnswerVerifier(.number).read(row) }

    /// The response's number in canonical form.
    package func answer(in response: String, to question: Question) -> String? { AnswerRule.number.answer(in: response) }

    /// The number that a text states; nil if there is none, or if it is so large that sums could overflow.
    static func number(in text: String) -> Double? {
        guard let exact = AnswerRule.number.answer(in: text) else { return nil }
        let sides: [Double] = exact.split(separator: "/").compactMap { Double(String($0)) }
        guard let first = sides.first, abs(first) < 1e100 else { return nil }
        return sides.count == 2 ? first / sides[1] : first
    }

    /// The number of digits after the point.
    static func decimals(of number: String) -> Int { number.drop { $0 != "." }.dropFirst().count }
}
