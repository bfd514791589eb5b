package import Autodidact
import Foundation
import Texts

/// A verifier that computes the arithmetic expression in a response, and compares its value with the row's.
///
/// A response that is no expression is read as by `number`. The row's value may have floating-point error, and may round a value of
/// more than eight decimals to two or more.
package struct CalculationVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["calculation"], summary: "calculation (the response is an arithmetic expression with the row's value)",
        check: "tries each row's answer as a response")

    package let version = "calculation/2"
    package let isGraded: Bool? = false

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        guard let expected = ScoreVerifier.number(in: reference) else { return .unscorable(reason: "the reference is not a number") }
        guard let result = Self.result(of: answer), let stated = ScoreVerifier.number(in: result) else {
            return .wrong("the response is not an arithmetic expression that has a value")
        }
        let decimals = ScoreVerifier.decimals(of: reference)
        let isRounded = decimals >= 2 && ScoreVerifier.decimals(of: result) > 8
        let rounding: Double = isRounded ? 0.5 * pow(10, -Double(decimals)) : 0
        let noise: Double = 1e-12 * abs(expected)
        let areWhole = stated == stated.rounded() && expected == expected.rounded()
        let isEqual = areWhole ? result == reference : abs(stated - expected) <= max(rounding, noise)
        return isEqual ? .correct : .wrong("the expression has another value than the answer")
    }

    /// The row's number, or the value of its expression.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        let text = stated.value.anything.withoutOuterSpace
        if Self.hasOperation(text), let value = Self.value(of: text) {
            return (row.prompt, value, text)
        }
        return try AnswerVerifier(.number).read(row)
    }

    /// The value of the response.
    package func answer(in response: String, to question: Question) -> String? {
        JudgedResponse(response).flatMap { Self.result(of: $0.answer) }
    }

    /// The value of numbers with `+ - * / ^`, parentheses and integer functions, as a decimal; nil for other text and for division by zero.
    ///
    /// The arithmetic is exact, and only a result that is not whole is rounded to a `Double`. In `x = 8 - 2 = 5`, only `8 - 2` is read.
    package static func value(of expression: String) -> String? {
        guard let plain = IntegerFunction.evaluatingCalls(in: expression) else { return nil }
        let sides = plain.split(separator: "=").map { String($0).withoutOuterSpace }.filter { !$0.allSatisfy(\.isLetter) }
        guard let side = sides.first, sides.joined().allSatisfy({ operators.contains($0) || "0123456789., ()".contains($0) }),
            let answer = MathAnswer(side), answer.isReadable
        else { return nil }
        let parts = answer.canonical.split(separator: "/")
        let numbers = parts.compactMap { Rational(json: String($0)) }
        guard numbers.count == parts.count, numbers.count == 1 || numbers.count == 2 && !numbers[1].isZero else { return nil }
        let value = numbers.count == 1 ? numbers[0] : numbers[0] / numbers[1]
        return ExactNumber(value.isWhole ? value.text : "\(value.approximate)")?.text
    }

    /// The value that a user gets for a model's text; nil for arithmetic without a value, from which no operand may be taken.
    package static func response(for text: String) -> String? {
        guard let answer = JudgedResponse(text)?.answer.withoutOuterSpace else { return nil }
        let bare = IntegerFunction.removingNames(from: answer) ?? answer
        let isArithmetic = bare.count(where: \.isLetter) <= 1 && hasOperation(answer)
        return isArithmetic ? value(of: answer) : result(of: answer)
    }

    /// Whether a text has an operator or calls a function.
    static func hasOperation(_ text: String) -> Bool {
        text.dropFirst().contains { operators.contains($0) } || IntegerFunction.removingNames(from: text) != nil
    }

    private static let operators = Set("+-−*×·/÷^")

    private static func result(of answer: String) -> String? { value(of: answer) ?? AnswerRule.number.answer(in: answer) }
}
