/// A final mathematical answer: its text, and its value if it can be parsed.
///
/// An answer may be plain text, or LaTeX as in the answers of the MATH dataset. It may contain numbers, fractions, roots, powers, π, e, i,
/// variables, functions, units, amounts of money, percentages, degrees, tuples, vectors, matrices, sets, intervals, inequalities,
/// equations, ± and the letters of multiple-choice options. If any part of an answer cannot be parsed, the whole answer counts as
/// unparsable.
package struct MathAnswer: Sendable {
    /// The text as it was written, without surrounding markup.
    package let text: String
    /// The value; nil if the text cannot be parsed.
    let value: MathValue?
    private let tokens: [MathToken]?

    /// Parses a text; nil if it is empty.
    package init?(_ written: some StringProtocol) {
        let text = MathText.cleaned(written)
        guard !text.isEmpty else { return nil }
        self.text = text
        do {
            let tokens = try MathLexer.tokens(of: text)
            guard !tokens.isEmpty else { return nil }
            self.tokens = tokens
            var reader = MathReader()
            do {
                value = try reader.value(of: try MathParser.answer(of: tokens))
            } catch {
                value = nil
            }
        } catch {
            (tokens, value) = (nil, nil)
        }
    }

    /// Whether its value is known; otherwise it is only compared as text.
    package var isReadable: Bool { value != nil }

    /// Whether both are written alike, but for spaces and spellings of the same sign.
    func isWritten(as other: MathAnswer) -> Bool {
        guard let tokens, let others = other.tokens else { return text == other.text }
        return tokens.map(\.text) == others.map(\.text)
    }

    /// Whether it is proven to equal the reference.
    ///
    /// It is if both are written alike or have the same value. If either cannot be parsed, they must be written alike.
    ///
    /// - Throws: `tooMuchWork` if the limit of work is reached first.
    package func agrees(with reference: MathAnswer, listsAreOrdered: Bool = false) throws(MathFault) -> Bool {
        if isWritten(as: reference) { return true }
        guard let value, let expected = reference.value else { return false }
        var comparison = MathComparison(listsAreOrdered: listsAreOrdered)
        do {
            return try comparison.agrees(value, with: expected)
        } catch {
            // Beyond the sizes that are looked at nothing is proven.
            if error == .tooMuchWork { throw error }
            return false
        }
    }

    /// Whether it is a calculation of several steps, which ends in its result: `2\pi r = 2\pi(7) = 14\pi`.
    var isChain: Bool {
        text.count { $0 == "=" } > 1 && !text.contains { ",;<>!≤≥≠".contains($0) }
            && !text.contains(#/(?:\b(?:or|and|oder|und|ou|et)\b|\\text|\\quad|\\le|\\ge|\\ne)/#)
    }

    /// A text that parsed answers of equal value share, for votes and records.
    package var canonical: String { value.map { MathText.cleaned($0.text) } ?? text }
}
