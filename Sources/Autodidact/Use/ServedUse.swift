import Texts

/// A stored answer of a served model, to which users can give feedback.
public struct RecordedAnswer: Sendable, Hashable, Codable, Identifiable {
    /// The id that the client was given with the answer.
    public let id: String
    /// Seconds since 1970.
    public let time: Double
    /// The user named in the request; empty if none was.
    public let user: String
    /// The question: the system message and a blank line if there was one, then the user's message.
    public let question: String
    /// The system message with which `question` begins; nil if there was none, or an earlier release recorded the answer.
    public var system: String?
    /// The model's responses, one for each choice.
    public let responses: [String]
    /// The identifier of the weights that answered.
    public let weights: String
    /// The solver's confidence on its own scale; nil if it gave none.
    public var confidence: Double?
    /// The effort spent on the answer; nil for plain generation.
    public var effort: Effort?
    /// The memory entries that were in the prompt, or the entry that supplied the answer.
    public var recalled: [MemoryEntry.ID]

    /// An answer as it was given.
    public init(
        id: String, time: Double, user: String = "", question: String, responses: [String], weights: String, confidence: Double? = nil,
        effort: Effort? = nil, recalled: [MemoryEntry.ID] = []
    ) {
        (self.id, self.time, self.user, self.question, self.responses, self.weights) = (id, time, user, question, responses, weights)
        (self.confidence, self.effort, self.recalled) = (confidence, effort, recalled)
    }
}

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

/// A stored question with its right answer, which answers the same question again and can be an example for similar ones.
public struct MemoryEntry: Sendable, Hashable, Codable, Identifiable {
    /// The admission status of an entry.
    public enum Standing: String, Sendable, Hashable, Codable {
        /// It has not yet been tested on other questions, and answers only its own.
        case onTrial = "on trial"
        /// It has helped with similar questions that it was not made from.
        case admitted
        /// It has not helped with similar questions, and answers only its own.
        case unhelpful = "unhelpful"
    }

    /// Its number in the store.
    public let id: Int64
    /// The question.
    public var question: String
    /// The right answer.
    public var answer: String
    /// A human-readable source, such as `correction by ann` or `verifier`.
    public var origin: String
    /// When it was made or last changed, seconds since 1970.
    public var time: Double
    /// Whether it may be shown for other questions.
    public var standing: Standing
    /// How often it was used as an answer or in a prompt.
    public var uses: Int

    /// Whether it survives concept drift, because it was edited by hand or confirmed by a verifier.
    public var isLasting: Bool { [Self.edited, Self.verified].contains(origin) }

    /// The origins of entries that do not come from users' feedback.
    public static let (edited, verified) = ("edited", "verifier")

    /// An entry as it is stored.
    public init(
        id: Int64, question: String, answer: String, origin: String, time: Double, standing: Standing = .onTrial, uses: Int = 0
    ) {
        (self.id, self.question, self.answer, self.origin, self.time) = (id, question, answer, origin, time)
        (self.standing, self.uses) = (standing, uses)
    }
}

extension MemoryEntry {
    /// Whether a question matches this entry's, ignoring spacing and, in a sentence, the first letter's case and final punctuation.
    public func isAsked(by other: String) -> Bool { Self.comparable(question) == Self.comparable(other) }

    /// Whether a question is similar enough for the entry to be an example: they share most of their words, and at least two.
    ///
    /// Numbers do not count: `12+3*4` has no more to do with `What does article 4 cost?` than with anything else.
    public func isLike(_ other: String) -> Bool {
        let (own, others) = (Self.words(of: question), Self.words(of: other))
        let common = own.intersection(others).count
        return common >= 2 && 2 * common >= own.union(others).count
    }

    private static func comparable(_ question: String) -> String {
        let text = question.collapsingSpace
        if words(of: text).count < 2 { return text }
        let sentence = text.prefix(1).lowercased() + text.dropFirst()
        return String(sentence.reversed().drop { "?. ".contains($0) }.reversed())
    }

    private static func words(of question: String) -> Set<String> {
        Set(question.lowercased().split { !$0.isLetter && $0 != "'" && $0 != "’" }.map(String.init))
    }
}

/// A server's interface to its record of answers, feedback and memory, from which it learns.
public protocol UseJournal: Sendable {
    /// Marks the start of an answer, which counts as in progress for as long as the caller retains the returned token.
    func answering() -> (any AnyObject & Sendable)?

    /// Stores an answer; returns immediately.
    func record(_ answer: RecordedAnswer)

    /// Stores feedback on an answer, which is durable when this returns.
    ///
    /// - Returns: Whether the task's verifier agrees; nil if no verifier can judge it.
    @discardableResult
    func take(_ feedback: Feedback) async throws(FeedbackRefusal) -> Bool?

    /// Entries that may help with a question: its own entry if there is one, then the most similar first.
    func recall(for question: String) async -> [MemoryEntry]

    /// Changes an entry's answer, or with nil deletes the entry and its lessons; returns false if there is no such entry.
    func overwrite(_ entry: MemoryEntry.ID, with answer: String?) async throws(FeedbackRefusal) -> Bool

    /// The calibrated probability that an answer with this confidence is right; nil if too few answers were judged.
    func chance(of confidence: Double, effort: Effort) -> Double?

    /// Reads the answers by which several responses are compared.
    var answers: SolvingMeans.AnswerReader { get }

    /// The current status.
    func report() async -> UseReport

    /// Entries of the memory, the newest first.
    ///
    /// - Parameters:
    ///   - words: Search words for the entries' questions; nil for all entries.
    ///   - earlier: An exclusive upper bound on the entries' ids; nil for all entries.
    func memory(with words: String?, before earlier: MemoryEntry.ID?, atMost count: Int) async throws(FeedbackRefusal) -> [MemoryEntry]

    /// Returns to the weights that were served before the last promotion.
    ///
    /// - Returns: The weights that are served now; nil if there is nothing to return to.
    func rollBack() async throws(FeedbackRefusal) -> String?
}

extension UseJournal {
    /// Does not track answers in progress.
    public func answering() -> (any AnyObject & Sendable)? { nil }

    /// No calibration.
    public func chance(of confidence: Double, effort: Effort) -> Double? { nil }

    /// Responses agree if their texts do.
    public var answers: SolvingMeans.AnswerReader { { response, _ in JudgedResponse.said(in: response) } }
}

/// The status of a served model that learns, as shown on its web page.
public struct UseReport: Sendable, Hashable, Codable {
    /// The accuracy over a window of consecutive judged answers.
    public struct Accuracy: Sendable, Hashable, Codable {
        /// The time of the last of them, seconds since 1970.
        public let time: Double
        /// How many answers were judged by a verifier or by people.
        public let judged: Int
        /// The share that was right, with its 95 % interval.
        public let estimate: Double
        /// The lower end of the interval.
        public let low: Double
        /// The upper end of the interval.
        public let high: Double
        /// The identifier of the weights that gave the last of them.
        public let weights: String

        /// The share of one stretch of time.
        public init(time: Double, judged: Int, estimate: Double, low: Double, high: Double, weights: String) {
            (self.time, self.judged, self.estimate, self.low, self.high) = (time, judged, estimate, low, high)
            self.weights = weights
        }
    }

    /// A lesson from users' feedback: a question with a response to learn, one to avoid, or both.
    public struct Lesson: Sendable, Hashable, Codable {
        /// The question.
        public let question: String
        /// The response to learn; nil if only a wrong one is known.
        public let right: String?
        /// A response to avoid.
        public let wrong: String?
        /// The probability that the lesson is right, given its supporters and their reliability.
        public let certainty: Double
        /// The number of users who support or contradict it.
        public let people: Int
        /// The time of the latest statement on it, seconds since 1970.
        public let time: Double
        /// The time at which it was first stated.
        public let since: Double
        /// Whether a user or verifier called the response right, and not just better than others.
        public let isSaidRight: Bool

        /// Creates a lesson; `since` defaults to the time of the latest statement.
        public init(
            question: String, right: String?, wrong: String?, certainty: Double, people: Int, time: Double, since: Double? = nil,
            isSaidRight: Bool = true
        ) {
            (self.question, self.right, self.wrong, self.certainty) = (question, right, wrong, certainty)
            (self.people, self.time, self.since, self.isSaidRight) = (people, time, since ?? time, isSaidRight)
        }
    }

    /// The outcome of a learning run or of a manual rollback.
    public struct Decision: Sendable, Hashable, Codable {
        /// Seconds since 1970.
        public let time: Double
        /// The run's id; nil for a manual decision.
        public let run: String?
        /// The outcome: `promoted`, `refused`, `failed` or `rolled back`.
        public let outcome: String
        /// The reason, as one sentence.
        public let reason: String
        /// The identifier of the weights that were served then.
        public let weights: String

        /// Creates a decision.
        public init(time: Double, run: String?, outcome: String, reason: String, weights: String) {
            (self.time, self.run, self.outcome, self.reason, self.weights) = (time, run, outcome, reason, weights)
        }
    }

    /// The name under which clients request the model.
    public var model: String
    /// The identifier of the weights that answer now.
    public var weights: String
    /// The total number of answers.
    public var answers: Int
    /// The total number of feedback items.
    public var feedback: Int
    /// The learner's current activity in words, such as `waits for 12 more lessons`.
    public var activity: String
    /// The number of questions on which users disagree, so that nothing is learned from them for now.
    public var disputed: Int
    /// The newest of these questions first; the last 50.
    public var disputes: [String]
    /// Lessons that no run has learned from yet.
    public var waiting: Int
    /// Right answers over time, the oldest first.
    public var accuracy: [Accuracy]
    /// The newest lessons first; the last 50.
    public var lessons: [Lesson]
    /// The newest decisions first; the last 50.
    public var decisions: [Decision]
    /// The newest entries of the memory first; the last 50.
    public var memory: [MemoryEntry]
    /// Whether there are earlier weights to go back to.
    public var canRollBack: Bool

    /// A report in which nothing has happened yet.
    public init(model: String, weights: String) {
        (self.model, self.weights, answers, feedback, disputed, waiting) = (model, weights, 0, 0, 0, 0)
        disputes = []
        (activity, accuracy, lessons, decisions, memory, canRollBack) = ("waits for feedback", [], [], [], [], false)
    }
}
