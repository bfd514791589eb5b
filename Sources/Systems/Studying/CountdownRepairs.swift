import Autodidact

/// Repairs of a countdown response that keep its choice of operands: the steps computed anew, with at most one other operator.
struct CountdownRepairs {
    private let numbers: [Int]

    private typealias Step = (left: Int, sign: Character, right: Int, claimed: Int)

    /// The repairs for the numbers that a question shows before its target.
    init(of question: Question) { numbers = question.prompt.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.dropLast() }

    /// The response that adds the numbers in their order.
    var sum: String {
        numbers.indices.dropFirst().map { "\(numbers[..<$0].reduce(0, +))+\(numbers[$0])=\(numbers[...$0].reduce(0, +))" }
            .joined(separator: "\n")
    }

    /// The repairs of a response; none if it has a line that is no step, or uses a number that is not there.
    func of(_ response: String) -> [String] {
        let lines = response.split(separator: "\n")
        let steps = lines.compactMap { line -> Step? in
            let values = line.split { "+-*/=".contains($0) }.compactMap { Int($0) }
            guard values.count == 3, let sign = line.first(where: "+-*/".contains) else { return nil }
            return (values[0], sign, values[1], values[2])
        }
        guard !steps.isEmpty, steps.count == lines.count else { return [] }
        let others = steps.indices.flatMap { index in
            "+-*/".filter { $0 != steps[index].sign }.map { sign in
                var changed = steps
                changed[index].sign = sign
                return changed
            }
        }
        return ([steps] + others).compactMap(computed)
    }

    /// The steps with true results, which later steps use in place of the claimed ones; nil if one is not a positive integer.
    private func computed(_ steps: [Step]) -> String? {
        var (pool, lines) = (numbers.map { (claimed: $0, value: $0) }, [String]())
        func take(_ claimed: Int) -> Int? { pool.firstIndex { $0.claimed == claimed }.map { pool.remove(at: $0).value } }
        for step in steps {
            guard let left = take(step.left), let right = take(step.right) else { return nil }
            let value =
                switch step.sign {
                case "+": left + right
                case "-": left - right
                case "*": left * right
                default: left.isMultiple(of: right) ? left / right : 0
                }
            guard value > 0 else { return nil }
            pool.append((step.claimed, value))
            lines.append("\(left)\(step.sign)\(right)=\(value)")
        }
        return lines.joined(separator: "\n")
    }
}
