public import Autodidact
public import Randomness

/// A task of evaluating a chain of operations strictly from left to right, writing every step.
///
/// The prompt is `arithmetic 17+25*3-8` and a newline, and means ((17+25)*3)-8; `ArithmeticVerifier` defines the form of a response.
public struct ArithmeticFamily: ProceduralFamily {
    static let slug = "arithmetic"

    /// How probably the demonstrator slips in a step.
    ///
    /// On the default levels of four and five steps 0.94⁴ and 0.94⁵, 78 % and 73 %, of its responses are right.
    static let slipProbability = 0.06

    /// The task's entry in the catalogue.
    public let card = TaskCard(
        slug: slug,
        summary: "Evaluate a chain strictly left to right, 17+25*3-8 being ((17+25)*3)-8; one step a line.",
        levels: ArithmeticLevel.all.map(\.taskLevel),
        defaultLevels: ArithmeticLevel.defaults,
        maximumResponseTokens: 1 + (ArithmeticLevel.all.map(\.longestResponse).max() ?? 0)  // and the end-of-text token
    )

    /// Compares step by step.
    public let verifier: any Verifier = ArithmeticVerifier()
    /// Reads prompts instead of references.
    public let auditor: (any Verifier)? = ArithmeticAuditor()

    /// Elementary operations on digits in the written solution: pairs of digits for products, the longer number's for sums.
    ///
    /// 0 if the problem's reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        guard let chain = ArithmeticChain(problem.reference) else { return 0 }
        return chain.steps.reduce(0) { work, step in
            let (left, right) = (String(step.left).count, String(step.right).count)
            return work + Double(step.operation == .times ? left * right : max(left, right))
        }
    }

    /// The family, with the levels of `ArithmeticLevel`.
    public init() {}

    /// The result of the last line, however it was reached; nil if that line is not a step.
    public func answer(in response: String, to question: Question) -> String? {
        guard let line = ResponseText.lines(of: response)?.last else { return nil }
        do { return String(try WrittenStep(line: line).result) } catch { return nil }
    }

    /// A random problem.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        ArithmeticLevel.level(level).chain(using: &generator).problem(level: level)
    }

    /// Any chain that the verifier can judge, also one that no level has.
    public func problem(asking text: String) -> Problem? {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.first.map(String.init) == Self.slug, words.count == 2 else { return nil }
        return ArithmeticChain(String(words[1]))?.problem(level: 1)
    }

    /// Every step of the chain, each with `slipProbability` a slip in its result, which is carried on.
    ///
    /// If a slip makes a difference fall below 1, the smaller number is taken from the larger (another slip). Empty if the
    /// problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        guard let chain = ArithmeticChain(problem.reference) else { return "" }
        var (steps, value) = ([WrittenStep](), chain.first)
        steps.reserveCapacity(chain.links.count)
        for link in chain.links {
            let result = link.operation.result(value, link.operand) ?? max(1, link.operand - value)
            var step = WrittenStep(value, link.operation, link.operand, gives: result)
            if generator.uniform() < Self.slipProbability { step.result = ArithmeticSlip.result(of: step, using: &generator) }
            steps.append(step)
            value = step.result
        }
        return ResponseText.response(steps)
    }

    /// The right steps; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        ArithmeticChain(problem.reference).map { ResponseText.response($0.steps) } ?? ""
    }
}

/// A verifier that checks arithmetic responses step by step, and names the first wrong step.
///
/// The chain of the prompt is evaluated strictly from left to right. A response is right if its steps, one `a+b=c` a line, apply the
/// operations of the prompt in order, each to the result of the step before it (in that order of operands), with true results. One
/// newline at the very end is allowed; any other character more is wrong. So exactly one text is right. There is no partial credit.
public struct ArithmeticVerifier: Verifier {
    /// Changes with the rules above.
    public let version = "arithmetic/1"
    /// No: a response is right or wrong.
    public let isGraded: Bool? = false

    /// The judge of all arithmetic problems.
    public init() {}

    /// The verdict; unscorable if the problem's reference cannot be read.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let chain = ArithmeticChain(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) cannot be read")
        }
        return Self.fault(in: response, chain: chain).map(Verdict.wrong) ?? .correct
    }

    /// The fault of the response, in one line; nil if it has none.
    private static func fault(in response: String, chain: ArithmeticChain) -> String? {
        guard let lines = ResponseText.lines(of: response) else { return ResponseText.tooLong }
        if lines.isEmpty { return ResponseText.empty }
        let expected = chain.steps
        for (index, line) in lines.enumerated() {
            guard index < expected.count else {
                return "line \(index + 1) is one too many: the chain has \(counted(expected.count, "operation"))"
            }
            do {
                let fault = Self.fault(of: try WrittenStep(line: line), number: index + 1, expected: expected[index])
                if let fault { return fault }
            } catch {
                return error.feedback(line: index + 1)
            }
        }
        guard lines.count == expected.count else {
            let next = expected[lines.count]
            return "stops after step \(lines.count) of \(expected.count): \(next.operation.sign)\(next.right) is still to be done"
        }
        return nil
    }

    private static func fault(of step: WrittenStep, number: Int, expected: WrittenStep) -> String? {
        if step.left != expected.left { return "step \(number) must start from \(expected.left), not from \(step.left)" }
        if step.operation != expected.operation || step.right != expected.right {
            let (wanted, found) = (expected, step)
            return "step \(number) must do \(wanted.operation.sign)\(wanted.right), not \(found.operation.sign)\(found.right)"
        }
        return step.resultFault(step: number)
    }
}
