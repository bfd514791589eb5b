public import Autodidact
import TaskLibrary

/// The accuracy with which a judge model ranks right answers above wrong ones, on the rows of a file.
///
/// A wrong response is the answer of another row. The judge is prompted as in a run; if some rows have no answer, it is shown none.
public struct JudgeRanking: Sendable, Encodable {
    /// The number of rows for which the judge rated both a right and a wrong response; the wrong one is another row's answer.
    public let pairs: Int
    /// The share of pairs in which the right response scores higher; ties count half, so ½ is chance.
    public let rightFirst: Estimate
    /// The share of the right responses that the judge accepts.
    public let acceptedRight: Double
    /// The share of the wrong responses that the judge accepts.
    public let acceptedWrong: Double

    /// The most rows that are ranked: those whose answers `check` sends to the judge anyway.
    private static let mostRows = 64

    /// Queries the judge of a task; nil if no model judges, or no two rows have different answers.
    init?(of task: JSONLTask) async {
        guard task.verifier.version.hasPrefix("judge/") else { return nil }
        let answered = task.problems.compactMap { _, problem in task.solution(to: problem).map { (problem: problem, answer: $0) } }
        let rows = stride(from: 0, to: answered.count, by: max(1, (answered.count + Self.mostRows - 1) / Self.mostRows)).map {
            answered[$0]
        }
        let isBlind = answered.count < task.problems.count
        let verdicts_P = await withTaskGroup(of: (Int, [Verdict]).self) { group in
            for (place, row) in rows.enumerated() {
                let others = rows[place...].dropFirst() + rows[..<place]
                guard let other = others.first(where: { Self.folded($0.answer) != Self.folded(row.answer) }) else { continue }
                let problem = isBlind ? row.problem.withoutAnswer : row.problem
                group.addTask {
                    async let right = task.verifier.verdict(on: row.answer, for: problem)
                    return (place, [await right, await task.verifier.verdict(on: other.answer, for: problem)])
                }
            }
            return await group.reduce(into: [(Int, [Verdict])]()) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
        }.filter { $0.allSatisfy { $0.reward != nil } }
        guard let accuracy = RankingAccuracy(verdicts_P.map { [($0[0].reward, 1), ($0[1].reward, 0)] }) else { return nil }
        (pairs, rightFirst) = (accuracy.pairs, accuracy.share)
        func accepted(_ place: Int) -> Double { Double(verdicts_P.count { $0[place].isCorrect }) / Double(verdicts_P.count) }
        (acceptedRight, acceptedWrong) = (accepted(0), accepted(1))
    }

    /// An answer without case, white space and punctuation, for comparison.
    private static func folded(_ answer: String) -> String { answer.lowercased().filter { $0.isLetter || $0.isNumber || $0 == "-" } }
}

extension Problem {
    /// The problem without its answer, as the judge sees rows that have none.
    fileprivate var withoutAnswer: Problem {
        let reference = JudgeReference(rubric: JudgeReference(reference)?.rubric).text
        return Problem(task: task, canonical: id, prompt: prompt, reference: reference, level: level)
    }
}
