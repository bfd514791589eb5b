import Texts

/// The rewriting of an equation with units, several steps, a remainder or a proportion as one expression that can be computed.
enum SchoolEquation {
    /// The most bytes of an equation and of its expression, which can double with each step.
    private static let longest = 1_000

    /// The expression that gives the row's answer; nil if no reading does, or if several do.
    static func expression(for equation: String, isRight: (String) -> Bool) -> String? {
        guard equation.utf8.count <= longest else { return nil }
        let steps: [String] = plain(equation).split(whereSeparator: { $0 == ";" || $0.isNewline }).map { String($0) }
        guard let last = steps.last else { return nil }
        let right: [String] = readings(of: last).filter(isRight)
        guard Set(right).count == 1 else { return nil }
        var expression = right[0]
        // Going backwards replaces a number only by a step that comes before it.
        for step in steps.dropLast().reversed() {
            guard let side = sides(of: step).first, let value = CalculationVerifier.value(of: side) else { return nil }
            let joined: String = expression.replacing(#/[0-9.]+/#) { match -> String in
                ExactNumber(match.output)?.text == value ? "(\(side))" : String(match.output)
            }
            guard joined != expression, joined.utf8.count <= longest else { return nil }
            expression = joined
        }
        return CalculationVerifier.hasOperation(expression) && isRight(expression) ? expression : nil
    }

    /// An equation without currency signs and units in parentheses, and with `*` for an `x` between numbers.
    private static func plain(_ equation: String) -> String {
        let signless: String = equation.filter { !$0.isCurrencySymbol }
        let bare: String = signless.replacing(#/\s*\(\p{L}[\p{L}\s/]*\)/#, with: "")
        return bare.replacing(#/[0-9)] ?[xX](?= ?[0-9(])/#) { match -> String in String(match.output.dropLast()) + "*" }
    }

    /// The sides of a step, without an unknown that stands alone.
    private static func sides(of step: String) -> [String] {
        step.split(separator: "=" as Character).map { String($0).withoutOuterSpace }.filter { !$0.allSatisfy(\.isLetter) }
    }

    /// The expressions that a step may stand for, since it does not say which of its numbers is asked for.
    private static func readings(of step: String) -> [String] {
        let sides = Self.sides(of: step)
        guard sides.count == 2 else { return Array(sides.prefix(1)) }
        let left = sides[0]
        if sides[1].contains(#/[0-9] *(?:r|R|remainder) *[1-9]/#), let sign = left.lastIndex(where: { $0 == "/" || $0 == "÷" }) {
            let dividend = String(left[..<sign]).withoutOuterSpace
            let divisor = String(left[sign...].dropFirst()).withoutOuterSpace
            return ["floor(\(left))", "ceil(\(left))", "mod(\(dividend), \(divisor))"]
        }
        let terms: [String] = sides.joined(separator: ":").split(separator: ":" as Character).map { part -> String in
            let term = String(part).withoutOuterSpace
            return CalculationVerifier.hasOperation(term) ? "(\(term))" : term
        }
        guard terms.count == 4 else { return [left] }
        let inner = "\(terms[1])*\(terms[2])"
        let outer = "\(terms[0])*\(terms[3])"
        return ["\(inner)/\(terms[3])", "\(outer)/\(terms[2])", "\(outer)/\(terms[1])", "\(inner)/\(terms[0])"]
    }
}
