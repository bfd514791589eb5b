import Texts

/// An answer that a served model gave, as it is kept so that people can say what they think of it.
public struct RecordedAnswer: Sendable, Hashable, Codable, Identifiable {
    /// The id that the client was given with the answer.
    public let id: String
    /// Seconds since 1970.
    public let time: Double
    /// Who asked, as the request said; empty where it did not.
    public let user: String
    /// What was asked: the system's message if there was one, a blank line, and the user's.
    public let question: String
    /// The system message with which `question` begins; nil if there was none, or an earlier release recorded the answer.
    public var system: String?
    /// What the model said, once for each choice.
    public let responses: [String]
    /// What names the weights that said it.
    public let weights: String
    /// How sure the way of answering was, in a scale of its own; nil where it says nothing.
    public var confidence: Double?
    /// How much was done for the answer; nil where the model only wrote it.
    public var effort: Effort?
    /// The entries of the memory that stood in the prompt, or the one whose answer it is.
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

/// What somebody says of an answer.
public struct Feedback: Sendable, Hashable, Codable {
    /// What is said.
    public enum Statement: Sendable, Hashable, Codable {
        /// The response is right, or wrong.
        case verdict(isRight: Bool)
        /// How good the response is, from 0 to 1.
        case rating(Double)
        /// What the response should have been.
        case correction(String)
        /// The response is better than all others of the answer.
        case preference
    }

    /// The answer that is meant.
    public let answer: RecordedAnswer.ID
    /// Which of its responses is meant.
    public let choice: Int
    /// Who says it; empty where nobody is named.
    public let user: String
    /// Seconds since 1970.
    public let time: Double
    /// What is said.
    public let statement: Statement

    /// What somebody said at a time.
    public init(on answer: RecordedAnswer.ID, choice: Int = 0, by user: String = "", at time: Double, _ statement: Statement) {
        (self.answer, self.choice, self.user, self.time, self.statement) = (answer, choice, user, time, statement)
    }
}

/// Why feedback is not taken.
public enum FeedbackRefusal: Error, Sendable, Hashable {
    /// No answer of this id is known.
    case unknownAnswer(String)
    /// The answer has fewer responses.
    case noChoice(Int, of: Int)
    /// A preference needs others to be better than.
    case nothingToPrefer
    /// The user has said more than counts for now; seconds until more is taken.
    case tooMuch(retryAfter: Int)
    /// It could not be kept; with the reason.
    case failed(String)
}

/// A question with a right answer, which is given when the same is asked again, and can help with questions alike.
public struct MemoryEntry: Sendable, Hashable, Codable, Identifiable {
    /// Where an entry stands.
    public enum Standing: String, Sendable, Hashable, Codable {
        /// Nothing is known yet of whether it helps with others; it answers its own question alone.
        case onTrial = "on trial"
        /// It has helped with questions alike that it was not made from.
        case admitted
        /// It has not helped with these; it answers its own question alone.
        case unhelpful = "unhelpful"
    }

    /// Its number in the store.
    public let id: Int64
    /// What was asked.
    public var question: String
    /// What is right.
    public var answer: String
    /// Who or what says so, for people: such as `correction by ann`, `verifier`.
    public var origin: String
    /// When it was made or last changed, seconds since 1970.
    public var time: Double
    /// Whether it may be shown for other questions.
    public var standing: Standing
    /// How often it was an answer, or stood in a prompt.
    public var uses: Int

    /// Whether it holds however needs change: somebody wrote it by hand, or a verifier says so.
    public var isLasting: Bool { [Self.edited, Self.verified].contains(origin) }

    /// The origins of entries that do not rest on what people say of answers.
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
    /// Whether a question is this entry's, but for spaces and, in a sentence, the case of its first letter and the point at its end.
    public func isAsked(by other: String) -> Bool { Self.comparable(question) == Self.comparable(other) }

    /// Whether a question is alike enough for the entry to be an example: they share most of their words, and at least two.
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

/// What a server keeps of its use and learns from, as far as the server itself has to know.
public protocol UseJournal: Sendable {
    /// An answer begins; it is written as long as somebody holds what is returned.
    func answering() -> (any AnyObject & Sendable)?

    /// Keeps an answer; returns at once.
    func record(_ answer: RecordedAnswer)

    /// Keeps what somebody says of an answer; it is on the medium when this returns.
    ///
    /// - Returns: Whether the task's verifier says the same; nil where none can tell.
    @discardableResult
    func take(_ feedback: Feedback) async throws(FeedbackRefusal) -> Bool?

    /// Entries that may help with a question, the most alike first; that of the question itself, if there is one, before all.
    func recall(for question: String) async -> [MemoryEntry]

    /// Changes an entry's answer, or forgets the entry and all that it could teach where the answer is nil; false where there is none.
    func overwrite(_ entry: MemoryEntry.ID, with answer: String?) async throws(FeedbackRefusal) -> Bool

    /// The chance that an answer of this confidence is right, as judged answers have shown; nil where there are too few.
    func chance(of confidence: Double, effort: Effort) -> Double?

    /// Reads the answers by which several responses are compared.
    var answers: SolvingMeans.AnswerReader { get }

    /// How things stand.
    func report() async -> UseReport

    /// Entries of the memory, the newest first.
    ///
    /// - Parameters:
    ///   - words: What their questions have words of; nil for all.
    ///   - earlier: Only entries with smaller numbers are given; nil for all.
    func memory(with words: String?, before earlier: MemoryEntry.ID?, atMost count: Int) async throws(FeedbackRefusal) -> [MemoryEntry]

    /// Goes back to the weights before the last that were taken over.
    ///
    /// - Returns: What is served now; nil where there is nothing to go back to.
    func rollBack() async throws(FeedbackRefusal) -> String?
}

extension UseJournal {
    /// Nobody asks.
    public func answering() -> (any AnyObject & Sendable)? { nil }

    /// Nothing is known.
    public func chance(of confidence: Double, effort: Effort) -> Double? { nil }

    /// Responses agree where their texts do.
    public var answers: SolvingMeans.AnswerReader { { response, _ in JudgedResponse.said(in: response) } }
}

/// How a served model that learns stands: what the page at its address shows.
public struct UseReport: Sendable, Hashable, Codable {
    /// Answers that were judged, one after the other in time, as a share that was right.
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
        /// What named the weights of the last of them.
        public let weights: String

        /// The share of one stretch of time.
        public init(time: Double, judged: Int, estimate: Double, low: Double, high: Double, weights: String) {
            (self.time, self.judged, self.estimate, self.low, self.high) = (time, judged, estimate, low, high)
            self.weights = weights
        }
    }

    /// A question with what may be taught of it.
    public struct Lesson: Sendable, Hashable, Codable {
        /// What was asked.
        public let question: String
        /// The response to learn; nil where only a wrong one is known.
        public let right: String?
        /// A response to avoid.
        public let wrong: String?
        /// The chance that this is so, by those who say it and how far they are to be trusted.
        public let certainty: Double
        /// How many people say it, or contradict it.
        public let people: Int
        /// The time of the last word on it, seconds since 1970.
        public let time: Double
        /// When somebody first said so.
        public let since: Double
        /// Whether somebody, or a verifier, calls the response right, and not just better than others.
        public let isSaidRight: Bool

        /// What may be taught of a question; `since` is the time of the last word unless told otherwise.
        public init(
            question: String, right: String?, wrong: String?, certainty: Double, people: Int, time: Double, since: Double? = nil,
            isSaidRight: Bool = true
        ) {
            (self.question, self.right, self.wrong, self.certainty) = (question, right, wrong, certainty)
            (self.people, self.time, self.since, self.isSaidRight) = (people, time, since ?? time, isSaidRight)
        }
    }

    /// What came of a run that learned.
    public struct Decision: Sendable, Hashable, Codable {
        /// Seconds since 1970.
        public let time: Double
        /// The run's id; nil where somebody decided by hand.
        public let run: String?
        /// What happened: `promoted`, `refused`, `failed` or `rolled back`.
        public let outcome: String
        /// Why, in a sentence for people.
        public let reason: String
        /// What names the weights that were served then.
        public let weights: String

        /// What came of a run.
        public init(time: Double, run: String?, outcome: String, reason: String, weights: String) {
            (self.time, self.run, self.outcome, self.reason, self.weights) = (time, run, outcome, reason, weights)
        }
    }

    /// What is served, as clients call it.
    public var model: String
    /// What names the weights that answer now.
    public var weights: String
    /// Answers that were given in all.
    public var answers: Int
    /// What people have said in all.
    public var feedback: Int
    /// What the learner does now, in a sentence for people, such as `waits for 12 more lessons`.
    public var activity: String
    /// Questions of which people say different things, so that nothing is learned of them for now.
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
