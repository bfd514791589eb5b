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
