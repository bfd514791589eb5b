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
