/// A user's feedback on an answer.
public struct Feedback: Sendable, Hashable, Codable {
    /// The content of feedback.
    public enum Statement: Sendable, Hashable, Codable {
        /// The response is right, or wrong.
        case verdict(isRight: Bool)
        /// How good the response is, from 0 to 1.
        case rating(Double)
        /// The response that should have been given.
        case correction(String)
        /// The response is better than all others of the answer.
        case preference
    }

    /// The answer that it refers to.
    public let answer: RecordedAnswer.ID
    /// The index of the response that it refers to.
    public let choice: Int
    /// The author; empty if anonymous.
    public let user: String
    /// Seconds since 1970.
    public let time: Double
    /// The content of the feedback.
    public let statement: Statement

    /// Creates feedback given at a time.
    public init(on answer: RecordedAnswer.ID, choice: Int = 0, by user: String = "", at time: Double, _ statement: Statement) {
        (self.answer, self.choice, self.user, self.time, self.statement) = (answer, choice, user, time, statement)
    }
}

/// The reason why feedback is refused.
public enum FeedbackRefusal: Error, Sendable, Hashable {
    /// No answer of this id is known.
    case unknownAnswer(String)
    /// The answer has fewer responses.
    case noChoice(Int, of: Int)
    /// A preference needs at least two responses.
    case nothingToPrefer
    /// The user has exceeded the rate limit for feedback; with the seconds until more is accepted.
    case tooMuch(retryAfter: Int)
    /// It could not be stored, for the given reason.
    case failed(String)
}
