/// The layer of the answer finder that found an answer.
public enum AnswerLayer: String, Sendable, Hashable, Codable, CaseIterable {
    /// The response marks its answer, or consists of nothing else.
    case marked
    /// The answer was inferred from sentences.
    case prose
}
