import Autodidact
import Texts

/// The text of a solution with its reasoning, as GSM8K and MATH have them.
enum WorkedSolution {
    /// Whether a row's answer is a whole solution that marks its result.
    static func isWorked(_ answer: String) -> Bool { answer.contains("####") || answer.contains(#"\boxed"#) && answer.contains(" ") }

    /// The text without outer white space and calculator annotations such as `<<48/2=24>>`, which repeat the step that they are in.
    static func cleaned(_ text: String) -> String { withoutAnnotations(text).withoutOuterSpace }

    /// The set of results computed so far after each line, up to the first line with a false calculation (arXiv:2205.14318).
    ///
    /// A line's result is the number after its last `=`. A line without one leads to a state that only the same text reaches. The result
    /// is empty for a single line, and if no line computes anything.
    static func states(in response: String) -> [String] {
        guard response.utf8.contains(UInt8(ascii: "=")) else { return [] }
        let lines = withoutAnnotations(response).split(separator: "\n", omittingEmptySubsequences: false)
        var (results, states) = (Set<String>(), [String]())
        for line in lines {
            let result = Self.result(of: line)
            if let result {
                guard !isMiscalculated(line, result: result) else { break }
                results.insert(result)
            }
            states.append(results.sorted().joined(separator: " ") + (result == nil ? "\n\(line)" : ""))
        }
        return results.isEmpty || lines.count < 2 ? [] : states
    }

    private static func withoutAnnotations(_ text: String) -> String {
        // A regular expression would be parsed anew for each row, which takes longer than reading the row.
        var rest = Array(text.utf8)[...]
        var kept: [UInt8] = []
        while let byte = rest.first {
            if byte == UInt8(ascii: "<"), rest.starts(with: "<<".utf8) {
                let body = rest.dropFirst(2).prefix { !"<>\n".utf8.contains($0) }
                if body.contains(UInt8(ascii: "=")), rest[body.endIndex...].starts(with: ">>".utf8) {
                    rest = rest[body.endIndex...].dropFirst(2)
                    continue
                }
            }
            kept.append(rest.removeFirst())
        }
        return String(decoding: kept, as: UTF8.self)
    }

    /// The number after the last `=` in canonical form; nil if there is none, or if it only begins an expression.
    private static func result(of line: Substring) -> String? {
        guard let sign = line.lastIndex(of: "="), !"<>!".contains(line[..<sign].last ?? " "),
            let match = line[sign...].prefixMatch(of: /[=][\s\\$€£]*(-?(?:\d[\d,]*(?:\.\d+)?|\.\d+)(?:\/\d+)?)/),
            line[match.range.upperBound...].prefixMatch(of: /\s*[-+*\/^×÷x]\s*[\d($]|[(^]|[a-z]\b|\s*\\[a-z]/) == nil
        else { return nil }
        return ExactNumber(match.1.replacing(",", with: ""))?.text
    }

    /// Whether the line is one operation on its only two numbers, and the result is not that of the operation, even if it is rounded.
    private static func isMiscalculated(_ line: Substring, result: String) -> Bool {
        guard line.count(where: { $0 == "=" }) == 1,
            let match = line.prefixMatch(of: /[^\d\-.]*(\d+(?:\.\d+)?)\s*([-+*\/×÷x])\s*\$?(\d+(?:\.\d+)?)\s*=/),
            let left = Double(match.1), let right = Double(match.3), let stated = Double(result), !line.contains("%")
        else { return false }
        let value =
            switch match.2 {
            case "+": left + right
            case "-": left - right
            case "/", "÷": left / right
            default: left * right
            }
        let decimals = result.drop { $0 != "." }.dropFirst()
        return !(abs(value - stated) < decimals.reduce(1.0) { unit, _ in unit / 10 })
    }
}

/// A verifier that can judge a row's worked solution without running anything, so that it can be learned in place of the bare answer.
protocol WorkedSolutionReader: RowVerifier {
    /// The right response with this reasoning; nil if the text does not lead to the problem's answer.
    func response(reasoning text: String, to problem: Problem) -> String?
}

extension AnswerVerifier: WorkedSolutionReader {
    /// The text gets the answer as its last line if it states none, or states the right one without the mark that is required.
    func response(reasoning text: String, to problem: Problem) -> String? {
        if verdict(on: text, for: problem).isCorrect { return text }
        let contradicts = rule.answer(in: text, to: problem.prompt) != nil && !rule.verdict(on: text, for: problem).verdict.isCorrect
        let concluded = rule.concluding(text, with: RightAnswers.all(in: problem.reference)[0])
        return !contradicts && verdict(on: concluded, for: problem).isCorrect ? concluded : nil
    }
}

extension LabelVerifier: WorkedSolutionReader {
    func response(reasoning text: String, to problem: Problem) -> String? { verdict(on: text, for: problem).isCorrect ? text : nil }
}

extension JSONValueVerifier: WorkedSolutionReader {
    func response(reasoning text: String, to problem: Problem) -> String? { verdict(on: text, for: problem).isCorrect ? text : nil }
}

extension SQLVerifier: WorkedSolutionReader {
    /// The text must state the row's own query, since another one would have to be run.
    func response(reasoning text: String, to problem: Problem) -> String? {
        func plain(_ query: String?) -> String? { query?.replacing(/[;\s]+$/, with: "").collapsingSpace }
        let stated = plain(answer(in: text, to: problem.question))
        return stated != nil && stated == plain(solution(to: problem, stated: nil)) ? text : nil
    }
}

extension AnswerRule {
    /// A worked solution that ends in the marked answer; numbers and formulas that it marks already stay as they are.
    func concluding(_ solution: String, with reference: String) -> String {
        let isMarked = solution.contains("####") || solution.contains(#"\boxed"#)
        return switch self {
        case .number: isMarked ? solution : solution + "\n#### " + reference
        case .math: isMarked ? solution : solution + "\nThe answer is \\boxed{\(reference)}"
        case .choice, .stated, .exact: solution + "\nThe answer is " + reference
        }
    }
}

extension RowVerifier {
    /// The states of a worked solution; empty unless answers are numbers or formulas.
    func states(in response: String) -> [String] {
        [.number, .math].contains((self as? AnswerVerifier)?.rule) ? WorkedSolution.states(in: response) : []
    }
}
