import Autodidact
import Randomness
import TaskLibrary

/// A solution that a model is asked to check, with the reference answer and a parser for replies.
///
/// ```
/// countdown 3 7 12 25 -> 45
/// 1: 12+3=15
/// 2: 25-7=19
/// 3: 19+15=34
/// Check each line up to the first wrong one.
/// ```
///
/// The answer is `1: 12+3=15 from 3 7 12 25 yes` and `2: 25-7=18 from 7 25 15 no`. Before each verdict stands all that decides it, so that
/// the model works out one small fact at a time and then only compares.
struct LineCheck: Sendable {
    let problem: Problem
    let solution: CheckedSolution

    /// Enough tokens for every answer, at one token a byte.
    static let longestAnswer = 256

    /// A check of a random solution to a problem.
    init(of problem: Problem, using generator: inout KeyedGenerator) {
        guard let solution = CheckedSolution(to: problem, using: &generator) else {
            preconditionFailure("solutions to \(problem.task) have no lines to check")
        }
        (self.problem, self.solution) = (problem, solution)
    }

    /// All that the model is shown.
    var question: String {
        problem.prompt + solution.lines.enumerated().map { "\($0 + 1): \($1)\n" }.joined() + Self.request
    }

    /// The reference answer.
    var answer: String {
        let verdicts = FeedbackPrompts.yesNoAnswers
        return solution.findings.enumerated().map { index, finding in
            "\(index + 1): \(finding) \(index + 1 == solution.firstWrong ? verdicts.no : verdicts.yes)"
        }.joined(separator: "\n")
    }

    /// The demonstration, in which the model also learns the results of the lines before the first wrong one.
    ///
    /// It must know a line's correct result to notice a wrong one. From the answer alone it would mostly learn to copy the results that
    /// it is shown, since few of them are wrong.
    var demonstration: [DemonstrationPart] {
        let right = solution.firstWrong == 0 ? solution.lines.count : solution.firstWrong - 1
        var (parts, text) = ([DemonstrationPart.shown(problem.prompt)], "")
        for (index, line) in solution.lines.enumerated() {
            text += "\(index + 1): "
            if index < right, let sign = line.lastIndex(of: "=") {
                parts += [.shown(text + line[...sign]), .learnt(String(line[line.index(after: sign)...]))]
                text = "\n"
            } else {
                text += line + "\n"
            }
        }
        return parts + [.shown(text + Self.request), .written(answer)]
    }

    /// Returns the line that a reply names as the first wrong one, 0 if it accepts all lines, and nil if it cannot be parsed.
    func firstWrong(in reply: String) -> Int? {
        let count = solution.lines.count
        let verdicts = reply.split(separator: "\n", omittingEmptySubsequences: false).map { $0.split(separator: " ").last.map(String.init) }
        let (yes, no) = FeedbackPrompts.yesNoAnswers
        let agreed = verdicts.prefix { $0 == yes }.count
        if agreed < verdicts.count { return verdicts[agreed] == no && agreed < count ? agreed + 1 : nil }
        return agreed == count ? 0 : nil
    }

    private static let request = "Check each line up to the first wrong one.\n"
}
