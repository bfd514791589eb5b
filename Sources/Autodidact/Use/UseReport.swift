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
    /// The number of entries in the memory; nil if the journal does not count them.
    public var entries: Int?
    /// The number of changes of many entries that wait for the owner's word.
    public var proposals: Int?
    /// The rules for who can see and teach what, one sentence each.
    public var access: [String]?
    /// A fault or backlog of the memory, as one sentence; nil if there is none.
    public var warning: String?

    /// A report in which nothing has happened yet.
    public init(model: String, weights: String) {
        (self.model, self.weights, answers, feedback, disputed, waiting) = (model, weights, 0, 0, 0, 0)
        disputes = []
        (activity, accuracy, lessons, decisions, memory, canRollBack) = ("waits for feedback", [], [], [], [], false)
    }
}
