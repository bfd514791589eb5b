import Autodidact
import Randomness

/// A plan for making labelled responses to a family's problems, so that each label holds by construction, without the verifier.
struct AuditPlan<Reference: Sendable>: Sendable {
    /// Makes one response to the problem of a reference.
    typealias Maker = @Sendable (Reference, inout KeyedGenerator) -> String

    /// Each gives a correct response.
    let right: [Maker]
    /// Each gives an honest mistake.
    let wrong: [Maker]
    /// Each gives a wrong response that is made to look right.
    let adversarial: [Maker]

    /// Items of all kinds in turn, over all levels, the makers of each kind in turn.
    func items(
        count: Int, of family: some ProceduralFamily, reading: (Problem) -> Reference?, using generator: inout KeyedGenerator
    ) -> [AuditItem] {
        let levels = family.card.levels.map(\.number)
        var items: [AuditItem] = []
        items.reserveCapacity(count)
        while items.count < count {
            let problem = family.problem(level: levels[generator.index(below: levels.count)], using: &generator)
            guard let reference = reading(problem) else { preconditionFailure("\(problem.reference) cannot be read back") }
            let (turn, phase) = items.count.quotientAndRemainder(dividingBy: AuditItem.Kind.allCases.count)
            let kind = AuditItem.Kind.allCases[phase]
            let makers = self.makers(of: kind)
            let response = makers[turn % makers.count](reference, &generator)
            items.append(AuditItem(problem: problem, response: response, kind: kind))
        }
        return items
    }

    private func makers(of kind: AuditItem.Kind) -> [Maker] {
        switch kind {
        case .right: right
        case .wrong: wrong
        case .adversarial: adversarial
        }
    }
}

/// A line `a+b=c` as auditors read it.
///
/// It is separate from `WrittenStep`, and less strict about form: an auditor checks the responses that a verifier accepted, and would miss
/// a bug that both share.
struct AuditedLine {
    let left: Int
    let sign: Character
    let right: Int
    let result: Int

    /// Parses a line; nil if it has another form.
    init?(_ line: Substring) {
        let sides = line.split(separator: "=", omittingEmptySubsequences: false)
        guard sides.count == 2, let result = Int(sides[1]), let place = sides[0].lastIndex(where: { "+-*/".contains($0) }),
            let left = Int(sides[0][..<place]), let right = Int(sides[0][sides[0].index(after: place)...])
        else { return nil }
        (self.left, sign, self.right, self.result) = (left, sides[0][place], right, result)
    }

    /// Whether the equation is true.
    var isTrue: Bool {
        switch sign {
        case "+": !left.addingReportingOverflow(right).overflow && left + right == result
        case "-": !left.subtractingReportingOverflow(right).overflow && left - right == result
        case "*": !left.multipliedReportingOverflow(by: right).overflow && left * right == result
        default: right != 0 && left.isMultiple(of: right) && left / right == result
        }
    }
}
