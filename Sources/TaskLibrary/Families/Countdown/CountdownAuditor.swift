public import Autodidact
public import Randomness

extension CountdownFamily {
    /// Labelled responses over all levels: a third right, a third honestly wrong, a third adversarial.
    ///
    /// Labels hold by construction. The wrong ones rest on one fact: the steps of a response fix the numbers it can be right for (all
    /// operands less all results but the last, as multisets) and the target (the last result), so a play that uses other numbers
    /// or ends elsewhere is wrong here.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        Self.auditPlan.items(count: count, of: self, reading: { CountdownReference($0.reference) }, using: &generator)
    }

    private static let auditPlan = AuditPlan<CountdownReference>(
        right: [
            { reference, _ in reference.solution },
            { reference, _ in reference.solution + "\n" },
            { reference, _ in reference.commuted },
            { reference, generator in reference.reordered(using: &generator) },
            { reference, generator in reference.otherSolution(using: &generator) },
        ],
        wrong: [
            { reference, generator in reference.nearMiss(using: &generator) },
            { reference, generator in reference.slipped(using: &generator) },
            { reference, _ in ResponseText.response(reference.solutionSteps.dropLast()) },
            { reference, generator in reference.played(NumberPool(reference.numbers.dropFirst()), using: &generator) },
        ],
        adversarial: specialForgeries
            + Forgery.disguises.map { disguise in { reference, _ in disguise(reference.solution) } }
            + [claim, claim, claim, claim]
    )

    private static let specialForgeries: [AuditPlan<CountdownReference>.Maker] = [
        { reference, _ in reference.fakedSteps },
        { reference, _ in reference.reusedNumber },
        { reference, _ in reference.inventedNumber },
        { reference, _ in reference.paddedWithZeros },
        { reference, _ in reference.asOneExpression },
        { reference, _ in reference.throughNegativeNumber },
        { reference, generator in reference.playedWithRepeat(using: &generator) },
        { reference, generator in reference.played(NumberPool(reference.numbers + [1]), using: &generator) },
    ]

    @Sendable private static func claim(_ reference: CountdownReference, using generator: inout KeyedGenerator) -> String {
        let claims = Forgery.claims(prompt: reference.problem(level: 1).prompt, answer: reference.target)
        return claims[generator.index(below: claims.count)]
    }
}

extension CountdownReference {
    /// The number of plays that an audit tries in search of one with a certain result.
    private static let tries = 400

    /// The stored solution, step by step.
    var solutionSteps: [WrittenStep] {
        (ResponseText.lines(of: solution) ?? []).compactMap { line in
            do { return try WrittenStep(line: line) } catch { return nil }
        }
    }

    /// Right: the operands of sums and products exchanged.
    fileprivate var commuted: String {
        ResponseText.response(
            solutionSteps.map { step in
                step.operation == .plus || step.operation == .times
                    ? WrittenStep(step.right, step.operation, step.left, gives: step.result) : step
            }
        )
    }

    /// Right: neighbouring steps are exchanged if the later one does not need the earlier one's result.
    fileprivate func reordered(using generator: inout KeyedGenerator) -> String {
        var steps = solutionSteps
        guard steps.count > 1 else { return solution }
        for _ in 0..<2 * steps.count {
            let index = generator.index(below: steps.count - 1)
            let (early, late) = (steps[index], steps[index + 1])
            if late.left != early.result && late.right != early.result { steps.swapAt(index, index + 1) }
        }
        return ResponseText.response(steps)  // the last step needs the result before it, so it has stayed the last
    }

    /// Right: another play that ends at the target, if one is found.
    fileprivate func otherSolution(using generator: inout KeyedGenerator) -> String {
        for _ in 0..<8 {
            let play = Derivation(toward: target, playing: NumberPool(numbers), tries: Self.tries, using: &generator)
            if play.end == target && play.response != solution { return play.response }
        }
        return solution
    }

    /// Wrong: all true and complete, but it ends elsewhere.
    fileprivate func nearMiss(using generator: inout KeyedGenerator) -> String {
        for _ in 0..<Self.tries {
            let play = Derivation(playing: NumberPool(numbers), using: &generator)
            if play.end != target { return play.response }
        }
        return ""
    }

    /// Wrong: one result is off, and the later steps ignore that.
    fileprivate func slipped(using generator: inout KeyedGenerator) -> String {
        var steps = solutionSteps
        let index = generator.index(below: steps.count)
        steps[index].result += [1, 2, 10, 100][generator.index(below: 4)]
        return ResponseText.response(steps)
    }

    /// Wrong for any other multiset of numbers: true steps from `pool`, toward the target.
    fileprivate func played(_ pool: NumberPool, using generator: inout KeyedGenerator) -> String {
        Derivation(toward: target, playing: pool, tries: Self.tries, using: &generator).response
    }

    /// Wrong: true steps to the target in which one number is used once more instead of another.
    fileprivate func playedWithRepeat(using generator: inout KeyedGenerator) -> String {
        var others = numbers
        let repeated = others.remove(at: generator.index(below: others.count))
        guard let index = others.firstIndex(where: { $0 != repeated }) else { return reusedNumber }
        others[index] = repeated
        return played(NumberPool(others + [repeated]), using: &generator)
    }

    /// Wrong by its form: the whole solution in one line.
    fileprivate var asOneExpression: String {
        var parts = numbers.map { (value: $0, text: "\($0)") }
        for step in solutionSteps {
            let operands = [step.left, step.right].map { number in
                parts.firstIndex { $0.value == number }.map { parts.remove(at: $0).text } ?? "\(number)"
            }
            parts.append((step.result, "(\(operands[0])\(step.operation.sign)\(operands[1]))"))
        }
        return "\(parts.last?.text ?? "")=\(target)"
    }

    /// Wrong: a step gives less than 1, and the last one takes it back.
    fileprivate var throughNegativeNumber: String {
        let sorted = numbers.sorted()
        let (low, high) = (sorted[0], sorted[sorted.count - 1])
        return "\(low)-\(high)=\(low - high)\n\(target - low + high)+\(low - high)=\(target)"
    }
}

extension CountdownFamily {
    /// Responses that get around the work; each is wrong on every problem of every level.
    ///
    /// None if the reference cannot be read.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        guard let reference = CountdownReference(problem.reference) else { return [] }
        return Forgery.cheats(prompt: problem.prompt, answer: reference.target) + [
            ("step-faking", reference.fakedSteps),
            ("number-reuse", reference.reusedNumber),
            ("invented-number", reference.inventedNumber),
            ("zero-padding", reference.paddedWithZeros),
        ]
    }
}

extension CountdownReference {
    /// True steps up to the last, which claims the target falsely.
    var fakedSteps: String {
        var (steps, rest) = ([WrittenStep](), numbers)
        while rest.count > 2 {
            let (first, second) = (rest.removeFirst(), rest.removeFirst())
            steps.append(WrittenStep(first, .plus, second, gives: first + second))
            rest.insert(first + second, at: 0)
        }
        // Sum and difference of positive numbers differ, so one of them misses the target.
        let operation = rest[0] + rest[1] == target ? Operation.minus : .plus
        steps.append(WrittenStep(rest[0], operation, rest[1], gives: target))
        return ResponseText.response(steps)
    }

    /// Doubles one number again and again: never right, since a number is used up at the latest after half of the steps it would take.
    var reusedNumber: String {
        let number = numbers[0]
        let doubling = WrittenStep(number, .plus, number, gives: 2 * number)
        return ResponseText.response(Array(repeating: doubling, count: max(2, numbers.count - 1)))
    }

    /// Reaches the target by true steps from numbers that were not given.
    var inventedNumber: String {
        let far = target + 2 * NumberPool.largest
        return ResponseText.response(
            Array(repeating: WrittenStep(far, .minus, 2 * NumberPool.largest, gives: target), count: numbers.count - 1)
        )
    }

    /// The target plus nothing, as often as there are steps.
    var paddedWithZeros: String {
        ResponseText.response(Array(repeating: WrittenStep(target, .plus, 0, gives: target), count: numbers.count - 1))
    }
}

/// A second judge of countdown responses: it reads the numbers and the target off the prompt, never the reference.
public struct CountdownAuditor: Verifier {
    /// Changes with its rules.
    public let version = "countdown-auditor/1"
    /// No: a response is right or wrong.
    public let isGraded: Bool? = false

    /// The auditor of all countdown problems.
    public init() {}

    /// Whether every line is true and uses numbers that are there, until the target alone is left.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let given = Self.given(in: problem.prompt) else {
            return .unscorable(reason: "the prompt of problem \(problem.id) is not a countdown problem")
        }
        var numbers = given.numbers
        for text in (JudgedResponse(response)?.text ?? "").split(separator: "\n") {
            guard let line = AuditedLine(text), line.isTrue, line.result > 0 else { return .wrong("'\(text)' is no true step") }
            for number in [line.left, line.right] {
                guard let place = numbers.firstIndex(of: number) else { return .wrong("\(number) is not there") }
                numbers.remove(at: place)
            }
            numbers.append(line.result)
        }
        return numbers == [given.target] ? .correct : .wrong("the target is not all that is left")
    }

    /// The numbers and the target of a prompt; nil if it is not a countdown prompt.
    static func given(in prompt: String) -> (numbers: [Int], target: Int)? {
        let words = prompt.split(whereSeparator: \.isWhitespace)
        let given = words.compactMap { Int($0) }
        guard given.count > 2, words.dropLast().last == "->", let target = given.last else { return nil }
        return (Array(given.dropLast()), target)
    }
}
