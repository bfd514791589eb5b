package import Autodidact

/// A program that looks for responses with a problem's result, without a model.
package protocol SolutionSearch: Sendable {
    /// Up to `most` responses that seem to have the problem's result, the most plausible first; only the verifier's verdict is final.
    ///
    /// - Throws: `CancellationError`.
    func candidates(for problem: Problem, most: Int) async throws -> [String]

    /// Whether a response computes its result; one that merely states it would teach guessing.
    func isComputed(_ response: String) -> Bool

    /// Lets later searches build on a solution.
    func remember(_ solution: String, of problem: Problem) async throws
}

/// A problem with a right response.
package typealias SolvedProblem = (problem: Problem, solution: String)

extension TaskFamily {
    /// The search for this task's responses, in the style of the given ones; nil unless they are calculations or SQL queries.
    ///
    /// - Parameter tries: The most queries that one search runs.
    package func solutionSearch(like given: [SolvedProblem], tries: Int) -> (any SolutionSearch)? {
        switch (innermost as? any ReferenceWriter)?.rowVerifier {
        case is CalculationVerifier: ExpressionSearch(like: given)
        case let verifier as SQLVerifier: QuerySearch(like: given, runner: verifier.runner, tries: tries)
        default: nil
        }
    }
}

/// The numbers that a text writes in the digits of any script, in their order, without signs, and as a program reads them.
///
/// A comma before three digits separates thousands, and before one or two it is a decimal point.
func writtenNumbers(in text: String) -> [String] {
    let characters: [String] = text.map { character in
        let isDigit = character.unicodeScalars.first?.properties.numericType == .decimal
        return isDigit ? character.wholeNumberValue.map { "\($0)" } ?? "" : String(character)
    }
    let number = /(?:^|\s)\.[0-9]+|[0-9]+(?:,[0-9]{3}(?![0-9]))*(?:\.[0-9]+|,[0-9]{1,2}(?![0-9]))?/
    return characters.joined().matches(of: number).map { match in
        let digits: String = match.output.filter { !$0.isWhitespace }
        let plain: String = digits.replacing(/,(?=[0-9]{3})/, with: "").replacing(",", with: ".")
        return plain.hasPrefix(".") ? "0" + plain : plain
    }
}
