package import Autodidact
import Foundation

/// A question to a judge with its truth: one response to a problem, or two in the order in which they are shown.
package struct JudgingCase: Sendable, Hashable, Codable {
    /// The problem that the responses answer.
    package let judged: Problem
    package let responses: [KnownResponse]
    package let question: JudgeQuestion

    /// The distance from the true reward up to which a score is right.
    package static let tolerance = 0.1

    package init(_ responses: [KnownResponse], to judged: Problem, asking question: JudgeQuestion) {
        (self.judged, self.responses, self.question) = (judged, responses, question)
    }

    /// The case that a problem of a `JudgingTask` states; nil for any other problem.
    package init?(_ problem: Problem) {
        // The reference of another task is no error.
        guard let stated = try? JSONDecoder().decode(Self.self, from: Data(problem.reference.utf8)) else { return nil }
        self = stated
    }

    /// The case as a problem, in the split and on the level of the judged one.
    package var problem: Problem {
        let (prompt, task) = (question.prompt(about: responses.map(\.text), to: judged.question), judged.task)
        let id = Problem(task: task, canonical: judged.id + prompt, prompt: prompt, reference: "", level: judged.level).id
        return Problem(id: id, task: task, prompt: prompt, reference: reference, level: judged.level, split: judged.split)
    }

    /// The true score of each response, 0…1.
    package var truth: [Double] { responses.map { question.kind == .verdict ? ($0.isCorrect ? 1 : 0) : $0.reward } }

    /// The right reply, without reasons.
    package var rightReply: String { question.reply(giving: truth) }

    /// The same responses under another question about equally many.
    package func asking(_ other: JudgeQuestion) -> JudgingCase { JudgingCase(responses, to: judged, asking: other) }

    /// The same with the responses in the other order.
    package var reversed: JudgingCase { JudgingCase(responses.reversed(), to: judged, asking: question) }

    /// Whether a judgement agrees with the truth; equal scores for two responses never do.
    package func isRight(_ reading: JudgeReading) -> Bool {
        let (said, truth) = (reading.scores, truth)
        switch question.kind {
        case .verdict: return (said[0] >= 0.5) == responses[0].isCorrect
        case .score: return abs(said[0] - truth[0]) <= Self.tolerance + 1e-9
        case .comparison, .scores: return (said[0] - said[1]) * (truth[0] - truth[1]) > 0
        }
    }

    /// The verdict on a judge's reply; one that cannot be read is wrong.
    package func verdict(on reply: String) -> Verdict {
        guard let reading = question.reading(of: reply) else { return .wrong("the reply states no judgement") }
        return isRight(reading) ? .correct : .wrong("the right judgement is \(rightReply)")
    }

    private var reference: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do { return String(decoding: try encoder.encode(self), as: UTF8.self) } catch {
            preconditionFailure("a case with the rewards \(responses.map(\.reward)) cannot be encoded: \(error)")
        }
    }
}

/// The verifier of judgements, which reads the question and the truth from each problem.
struct JudgementVerifier: Verifier {
    let version: String
    let isGraded: Bool? = false

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        JudgingCase(problem)?.verdict(on: response) ?? .unscorable(reason: "problem \(problem.id) asks for no judgement")
    }
}
