/// A stored answer of a served model, to which users can give feedback.
public struct RecordedAnswer: Sendable, Hashable, Codable, Identifiable {
    /// The id that the client was given with the answer.
    public let id: String
    /// Seconds since 1970.
    public let time: Double
    /// The user named in the request; empty if none was.
    public let user: String
    /// The system message and a blank line if there was one, then the user's message; for a longer conversation, its transcript.
    public let question: String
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
    /// The request and the origin of the answer; nil if only `question` is known.
    package var details: Details?

    /// The circumstances of an answer that a server gave.
    package struct Details: Sendable, Hashable, Codable {
        package var inquiry: Inquiry
        /// The choices that a token limit or the client cut short.
        package var cut: [Int] = []
        /// Whether the memory answered, with the only entry of `recalled`.
        package var isFromMemory = false

        package init(_ inquiry: Inquiry) { self.inquiry = inquiry }
    }

    /// The request, as far as it is known.
    package var inquiry: Inquiry { details?.inquiry ?? Inquiry(joined: question, user: user) }

    /// Whether a choice has a complete response.
    package func isWhole(_ choice: Int) -> Bool {
        responses.indices.contains(choice) && details?.cut.contains(choice) != true && !responses[choice].allSatisfy(\.isWhitespace)
    }

    /// An answer as it was given.
    public init(
        id: String, time: Double, user: String = "", question: String, responses: [String], weights: String, confidence: Double? = nil,
        effort: Effort? = nil, recalled: [MemoryEntry.ID] = []
    ) {
        (self.id, self.time, self.user, self.question, self.responses, self.weights) = (id, time, user, question, responses, weights)
        (self.confidence, self.effort, self.recalled) = (confidence, effort, recalled)
    }
}
