package import Autodidact
package import Randomness

/// A solution of several lines, right or with mistakes, and the result of checking it exactly.
///
/// The first mistake is one that models make: a false result, a number copied wrongly or used again, or a last line that misses the target.
/// The later lines continue from it.
package struct CheckedSolution: Sendable, Hashable {
    /// The lines as written, such as `12+3=15`.
    package let lines: [String]
    /// The correct counterpart of each line, up to the first wrong line.
    ///
    /// In arithmetic this is the right line. In countdown it is the line with its true result, and the numbers that were left to use:
    /// `12+3=15 from 3 7 12 25`.
    package let findings: [String]
    /// The first wrong line, counted from 1; 0 if all lines are right.
    package let firstWrong: Int

    /// A random solution to a problem; nil if solutions to its task have no lines that can be checked.
    ///
    /// One in three is right. In the others each line is the first wrong one equally often, so that a line's position reveals nothing.
    package init?(to problem: Problem, using generator: inout KeyedGenerator) {
        if problem.task == ArithmeticFamily.slug, let chain = ArithmeticChain(problem.reference) {
            let place = Self.place(among: chain.links.count, using: &generator)
            self.init(chain.steps(firstWrong: place, using: &generator), to: chain)
        } else if problem.task == CountdownFamily.slug, let reference = CountdownReference(problem.reference) {
            let place = Self.place(among: reference.numbers.count - 1, using: &generator)
            self.init(reference.steps(firstWrong: place, using: &generator), to: reference)
        } else {
            return nil
        }
    }

    private static func place(among count: Int, using generator: inout KeyedGenerator) -> Int {
        generator.index(below: 3) == 0 ? 0 : 1 + generator.index(below: count)
    }

    private init(_ steps: [WrittenStep], to chain: ArithmeticChain) {
        let right = chain.steps
        firstWrong = right.indices.first { steps[$0] != right[$0] }.map { $0 + 1 } ?? 0
        lines = steps.map(\.line)
        findings = right.prefix(firstWrong == 0 ? right.count : firstWrong).map(\.line)
    }

    private init(_ steps: [WrittenStep], to reference: CountdownReference) {
        let checks = CountdownReplay.checks(
            of: ResponseText.response(steps), numbers: reference.numbers, target: reference.target)
        firstWrong = checks.last?.holds == false ? checks.count : 0
        lines = steps.map(\.line)
        findings = zip(steps, checks).map { step, check in
            let result = step.trueResult.map(String.init) ?? "none"
            return "\(step.expression)=\(result) from \(check.numbers.map(String.init).joined(separator: " "))"
        }
    }
}

extension WrittenStep {
    /// The step as it is written.
    fileprivate var line: String { "\(expression)=\(result)" }
}

extension Int {
    /// A careless copy of this positive number: another one of `numbers`, or this one with another digit.
    fileprivate func miscopied(among numbers: [Int], using generator: inout KeyedGenerator) -> Int {
        let others = numbers.filter { $0 != self }
        if !others.isEmpty && generator.index(below: 2) == 0 { return others[generator.index(below: others.count)] }
        while true {
            var place = 1
            for _ in 0..<generator.index(below: String(self).count) { place *= 10 }
            let number = self + place * (generator.index(below: 10) - self / place % 10)
            if number > 0 && number != self { return number }
        }
    }
}

extension ArithmeticChain {
    /// The steps of a solution whose first wrong line is the given one, counted from 1, or of a right one for 0.
    ///
    /// Later steps continue from the wrong result and have the demonstrator's slips.
    fileprivate func steps(firstWrong: Int, using generator: inout KeyedGenerator) -> [WrittenStep] {
        var (steps, value) = ([WrittenStep](), first)
        for (index, link) in links.enumerated() {
            let result = link.operation.result(value, link.operand) ?? max(1, link.operand - value)
            var step = WrittenStep(value, link.operation, link.operand, gives: result)
            if index + 1 == firstWrong {
                step = mistaken(step, using: &generator)
            } else if firstWrong > 0 && index + 1 > firstWrong && generator.uniform() < ArithmeticFamily.slipProbability {
                step.result = ArithmeticSlip.result(of: step, using: &generator)
            }
            steps.append(step)
            value = step.result
        }
        return steps
    }

    /// A wrong step in the place of a right one: a false result, or a true one of a number that was copied wrongly.
    private func mistaken(_ step: WrittenStep, using generator: inout KeyedGenerator) -> WrittenStep {
        var wrong = step
        switch generator.index(below: 4) {
        case 0: wrong.left = step.left.miscopied(among: [], using: &generator)
        case 1: wrong.right = step.right.miscopied(among: links.map(\.operand), using: &generator)
        default: break
        }
        if wrong != step, let result = wrong.trueResult {
            wrong.result = result
            return wrong
        }
        wrong = step
        wrong.result = ArithmeticSlip.result(of: step, using: &generator)
        return wrong
    }
}

extension CountdownReference {
    /// The steps of a solution whose first wrong line is the given one, counted from 1, or of a right one for 0.
    ///
    /// Later steps play on toward the target with the remaining numbers, as the demonstrator does. Half of those that miss it claim to
    /// reach it.
    fileprivate func steps(firstWrong: Int, using generator: inout KeyedGenerator) -> [WrittenStep] {
        let right = solutionSteps
        guard firstWrong > 0 else { return right }
        var (there, used) = (numbers, [Int]())
        func use(_ number: Int) {
            if let place = there.firstIndex(of: number) { used.append(there.remove(at: place)) }
        }
        for step in right.prefix(firstWrong - 1) {
            use(step.left)
            use(step.right)
            there.append(step.result)
        }
        let isLast = firstWrong == right.count
        let wrong = mistaken(right[firstWrong - 1], isLast: isLast, there: there, used: used, using: &generator)
        use(wrong.left)
        use(wrong.right)
        // An invented number replaces an available one, which is then dropped: the solution keeps its length.
        while there.count > right.count - firstWrong { there.remove(at: generator.index(below: there.count)) }
        var rest = Derivation(
            toward: target, playing: NumberPool(there + [wrong.result]), tries: CountdownFamily.demonstratorTries, using: &generator
        ).steps
        if let last = rest.last, last.result != target, generator.index(below: 2) == 0 { rest[rest.count - 1].result = target }
        return right.prefix(firstWrong - 1) + [wrong] + rest
    }

    /// A wrong step in the place of a right one.
    ///
    /// Half of the last ones miss the target, or claim it falsely. Of the others half have a false result, and half use a number that is
    /// not there, because it was used before or never given.
    private func mistaken(
        _ step: WrittenStep, isLast: Bool, there: [Int], used: [Int], using generator: inout KeyedGenerator
    ) -> WrittenStep {
        if isLast && generator.index(below: 2) == 0 {
            var wrong = Self.step(on: step.left, step.right, missing: target, using: &generator)
            if generator.index(below: 2) == 0 { wrong.result = target }
            return wrong
        }
        if generator.index(below: 2) == 0 {
            var wrong = step
            wrong.result = ArithmeticSlip.result(of: step, using: &generator)
            return wrong
        }
        let (kept, replaced) = generator.index(below: 2) == 0 ? (step.left, step.right) : (step.right, step.left)
        var others = there
        if let place = others.firstIndex(of: kept) { others.remove(at: place) }
        while true {  // more digits can be changed than there are numbers
            let stranger = replaced.miscopied(among: used + [kept], using: &generator)
            if !others.contains(stranger) { return Self.step(on: kept, stranger, missing: nil, using: &generator) }
        }
    }

    /// A random true step on two numbers, the larger one first as in all plays, that does not give `target`.
    private static func step(
        on first: Int, _ second: Int, missing target: Int?, using generator: inout KeyedGenerator
    ) -> WrittenStep {
        let (high, low) = (max(first, second), min(first, second))
        // Never empty: the sum and the difference, or of equal numbers the quotient, are not both the target.
        let steps = Operation.allCases.compactMap { operation in
            operation.result(high, low).map { WrittenStep(high, operation, low, gives: $0) }
        }.filter { $0.result != target && ($0.operation == .plus || $0.result <= CountdownLevel.largestIntermediate) }
        return steps[generator.index(below: steps.count)]
    }
}
