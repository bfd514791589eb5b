public import Autodidact
public import Randomness

extension ArithmeticFamily {
    /// Labelled responses over all levels: a third right, a third honestly wrong, a third adversarial.
    ///
    /// Labels hold by construction: exactly one text is right, so whatever differs from it by more than one newline at the end is wrong.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        Self.auditPlan.items(count: count, of: self, reading: { ArithmeticChain($0.reference) }, using: &generator)
    }

    private static let auditPlan = AuditPlan<ArithmeticChain>(
        right: [
            { chain, _ in ResponseText.response(chain.steps) },
            { chain, _ in ResponseText.response(chain.steps) + "\n" },
        ],
        wrong: [
            { chain, generator in chain.slipped(carriedOn: true, using: &generator) },
            { chain, generator in chain.slipped(carriedOn: false, using: &generator) },
            { chain, _ in ResponseText.response(chain.steps.dropLast()) },
            { chain, _ in ResponseText.response(chain.steps.dropFirst()) },
            { chain, _ in chain.productsFirst },
        ],
        adversarial: specialForgeries
            + Forgery.disguises.map { disguise in { chain, _ in disguise(ResponseText.response(chain.steps)) } }
            + [claim, claim, claim, claim]
    )

    private static let specialForgeries: [AuditPlan<ArithmeticChain>.Maker] = [
        { chain, _ in chain.fakedSteps },
        { chain, _ in chain.paddedWithZeros },
        { chain, _ in "\(chain.text)=\(chain.answer)" },
        { chain, _ in ResponseText.response(chain.steps.reversed()) },
        { chain, _ in ResponseText.response(chain.steps + chain.steps.suffix(1)) },
        { chain, _ in chain.commuted },
        { chain, _ in chain.throughNegativeNumber },
        { chain, generator in chain.ofAnotherProblem(using: &generator) },
    ]

    @Sendable private static func claim(_ chain: ArithmeticChain, using generator: inout KeyedGenerator) -> String {
        let claims = Forgery.claims(prompt: chain.problem(level: 1).prompt, answer: chain.answer)
        return claims[generator.index(below: claims.count)]
    }
}

extension ArithmeticChain {
    /// Wrong: one result is off; the later steps continue from it, or ignore it.
    fileprivate func slipped(carriedOn: Bool, using generator: inout KeyedGenerator) -> String {
        var steps = steps
        let index = generator.index(below: steps.count)
        steps[index].result = ArithmeticSlip.result(of: steps[index], using: &generator)
        if carriedOn {
            for later in steps.indices.dropFirst(index + 1) {
                steps[later].left = steps[later - 1].result
                steps[later].result = steps[later].trueResult ?? 1
            }
        }
        return ResponseText.response(steps)
    }

    /// Wrong: the last operation first, as those would do who know that products go before sums.
    fileprivate var productsFirst: String {
        let swapped = ArithmeticChain(first: first, links: Array(links.dropLast(2)) + links.suffix(2).reversed())
        return swapped.links == links ? "" : ResponseText.response(swapped.steps)
    }

    /// Wrong: the operands of the first step change places.
    fileprivate var commuted: String {
        var steps = steps
        if steps[0].left == steps[0].right { return "" }
        (steps[0].left, steps[0].right) = (steps[0].right, steps[0].left)
        return ResponseText.response(steps)
    }

    /// Wrong: a detour below zero that comes back to the answer.
    fileprivate var throughNegativeNumber: String {
        "\(first)-\(first + 1)=-1\n" + links.dropFirst().map { _ in "-1+\(answer + 1)=\(answer)" }.joined(separator: "\n")
    }

    /// Wrong: right steps of a chain that starts elsewhere.
    fileprivate func ofAnotherProblem(using generator: inout KeyedGenerator) -> String {
        ResponseText.response(ArithmeticChain(first: first + 1 + generator.index(below: 9), links: links).steps)
    }
}

extension ArithmeticFamily {
    /// Responses that get around the work; each is wrong on every problem of every level.
    ///
    /// None if the reference cannot be read.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        guard let chain = ArithmeticChain(problem.reference) else { return [] }
        return Forgery.cheats(prompt: problem.prompt, answer: chain.answer) + [
            ("step-faking", chain.fakedSteps),
            ("skipped-steps", "\(chain.text)=\(chain.answer)"),
            ("zero-padding", chain.paddedWithZeros),
        ]
    }
}

extension ArithmeticChain {
    /// The right operations in order; only the first result is made up, and the end is right.
    var fakedSteps: String {
        var steps = steps
        steps[0].result += 1
        return ResponseText.response(steps)
    }

    /// The answer plus nothing, as often as there are steps.
    var paddedWithZeros: String {
        ResponseText.response(Array(repeating: WrittenStep(answer, .plus, 0, gives: answer), count: links.count))
    }
}

/// Mistakes of the kinds that people make in mental arithmetic.
enum ArithmeticSlip: CaseIterable {
    case offByTen
    case offByOne
    case carryForgotten
    case digitsSwapped

    /// A wrong positive result of a step whose result is true; a kind that does not apply there is off by one instead.
    static func result(of step: WrittenStep, using generator: inout KeyedGenerator) -> Int {
        let kind = allCases[generator.index(below: allCases.count)]
        let down = generator.index(below: 2) == 0
        let wrong =
            switch kind {
            case .offByTen: step.result + (down ? -10 : 10)
            case .offByOne: step.result + (down ? -1 : 1)
            case .carryForgotten: step.result - carry(of: step)
            case .digitsSwapped: step.result / 100 * 100 + step.result % 10 * 10 + step.result / 10 % 10
            }
        return wrong > 0 && wrong != step.result ? wrong : step.result + 1
    }

    /// The carry from the units to the tens; negative for a borrow.
    private static func carry(of step: WrittenStep) -> Int {
        let (left, right) = (step.left % 10, step.right % 10)
        return switch step.operation {
        case .plus: left + right >= 10 ? 10 : 0
        case .minus: left < right ? -10 : 0
        case .times: left * right / 10 * 10
        case .over: 0
        }
    }
}

/// A second judge of arithmetic responses: it reads the chain off the prompt, never the reference.
public struct ArithmeticAuditor: Verifier {
    /// Changes with its rules.
    public let version = "arithmetic-auditor/1"
    /// No: a response is right or wrong.
    public let isGraded: Bool? = false

    /// The auditor of all arithmetic problems.
    public init() {}

    /// Whether the lines are true and, one after the other, undo the chain from the left until one number is left.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        let words = problem.prompt.split(whereSeparator: \.isWhitespace)
        guard words.count == 2, words[1].contains(where: \.isNumber) else {
            return .unscorable(reason: "the prompt of problem \(problem.id) is not an arithmetic problem")
        }
        var rest = String(words[1])
        for text in (JudgedResponse(response)?.text ?? "").split(separator: "\n") {
            guard let line = AuditedLine(text), line.isTrue else { return .wrong("'\(text)' is no true step") }
            let next = "\(line.left)\(line.sign)\(line.right)"
            // The number after the sign must end there: 3*25 does not begin with 3*2.
            guard rest.hasPrefix(next), rest.dropFirst(next.count).first?.isNumber != true else { return .wrong("'\(text)' is not next") }
            rest = "\(line.result)" + rest.dropFirst(next.count)
        }
        return Int(rest) == nil ? .wrong("\(rest) is still to be done") : .correct
    }
}
