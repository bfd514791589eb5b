/// A journal that knows conversations, applications and users; a plain `UseJournal` is asked about single questions only.
package protocol ConversationJournal: UseJournal {
    /// Whether feedback belongs to its user alone.
    var isPrivate: Bool { get }

    /// Returns the entries that may answer an inquiry, or else be examples for it.
    func recollection(for inquiry: Inquiry) async -> Recollection

    /// Stores an answer that is still being streamed, so that it takes feedback already; `record` completes it.
    func begin(_ answer: RecordedAnswer)

    /// Returns a recorded answer; nil if there is none of this id.
    func answer(_ id: RecordedAnswer.ID) async throws(FeedbackRefusal) -> RecordedAnswer?

    /// Stores feedback as `take` does, on an answer that the caller has read, and returns its effect.
    func receive(_ feedback: Feedback, on answer: RecordedAnswer) async throws(FeedbackRefusal) -> FeedbackReceipt
}

/// The entries that the memory has for an inquiry.
package struct Recollection: Sendable, Hashable {
    /// An entry that may be given word for word.
    package struct Match: Sendable, Hashable {
        package let entry: MemoryEntry
        /// The cosine similarity of the questions if the entry was found by meaning; nil if it has the same question.
        package let similarity: Double?

        package init(_ entry: MemoryEntry, similarity: Double? = nil) { (self.entry, self.similarity) = (entry, similarity) }

        /// The name of the way in which it was found.
        package var kind: String { similarity == nil ? "exact" : "meaning" }
    }

    /// The best first; the first that fits the request's tools and format answers it.
    package var matches: [Match]
    /// Entries of similar questions for the prompt, the most similar first.
    package var examples: [MemoryEntry]

    package init(matches: [Match] = [], examples: [MemoryEntry] = []) { (self.matches, self.examples) = (matches, examples) }
}

/// The effect of feedback that was stored.
package struct FeedbackReceipt: Sendable, Hashable {
    /// Whether the task's verifier agrees; nil if it cannot judge.
    package var isConfirmed: Bool?
    /// Whether the memory now has the response that the feedback calls right; nil if it calls none right.
    package var isRemembered: Bool?
    /// The reason why it is not remembered, or only for some requests; nil if there is none.
    package var note: String?

    package init(isConfirmed: Bool?) { self.isConfirmed = isConfirmed }
}
