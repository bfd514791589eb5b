/// A verifier's judgement of a response.
///
/// A response that could not be judged never gets a numeric reward.
///
/// ```swift
/// let verdict = await family.verifier.verdict(on: "42", for: problem)
/// if let reward = verdict.reward { print("reward \(reward)") } else { print("not judged: \(verdict.feedback)") }
/// ```
public enum Verdict: Sendable, Hashable, Codable {
    /// The response solves the problem; `score` is in 0...1, for tasks that grade correct answers.
    case correct(score: Double, feedback: String)
    /// The response is wrong; `feedback` describes the mistake, and `score` is the partial credit.
    case wrong(score: Double, feedback: String)
    /// The checker failed (crash, time-out, broken reference): nothing is known about the response.
    case unscorable(reason: String)

    /// A fully correct response.
    public static let correct = Verdict.correct(score: 1, feedback: "")

    /// A wrong response without partial credit.
    public static func wrong(_ feedback: String) -> Verdict { .wrong(score: 0, feedback: feedback) }

    /// Whether the response was found correct.
    public var isCorrect: Bool {
        if case .correct = self { true } else { false }
    }

    /// The reward for learning, 0...1; nil if the response is unscorable.
    public var reward: Double? {
        switch self {
        case .correct(let score, _), .wrong(let score, _): score
        case .unscorable: nil
        }
    }

    /// The verifier's explanation, for users and for self-correction methods.
    public var feedback: String {
        switch self {
        case .correct(_, let feedback), .wrong(_, let feedback): feedback
        case .unscorable(let reason): reason
        }
    }
}
