/// A preference label: a chosen and a rejected response to a question, or a single response labelled good or bad.
///
/// ```swift
/// let sky = Problem(task: "mine", canonical: "sky", prompt: "What color is the sky?", reference: "", level: 1).question
/// let pair = GivenPreference(question: sky, chosen: "It is blue.", rejected: "It is green.")
/// let complaint = GivenPreference(question: sky, rejected: "Guess.", doubt: 0.2)  // one in five such complaints is wrong
/// ```
public struct GivenPreference: Sendable, Hashable, Identifiable {
    /// The first 16 hexadecimal digits of the SHA-256 of question and responses.
    public let id: String
    /// The question; its split decides whether the preference is used for training or for evaluation.
    public let question: Question
    /// The preferred or good response; nil if only a bad one is known.
    public let chosen: String?
    /// The rejected or bad response; nil if only a good one is known.
    public let rejected: String?
    /// The probability that the label is wrong, from 0 to below ½: that the pair is reversed, or the single response mislabelled.
    public let doubt: Float

    /// Creates a preference from one response or from two different ones.
    public init(question: Question, chosen: String? = nil, rejected: String? = nil, doubt: Float = 0) {
        precondition(chosen != rejected, "a preference needs a response, or two that differ")
        precondition((0..<0.5).contains(doubt), "doubt must be at least 0 and below 0.5, not \(doubt)")
        let parts = [question.id] + [chosen, rejected].map { $0.map { "1" + $0 } ?? "0" }
        id = String(ContentHash.hexadecimal(of: parts.joined(separator: "\u{0}")).prefix(16))
        (self.question, self.chosen, self.rejected, self.doubt) = (question, chosen, rejected, doubt)
    }

    /// Whether there are two responses.
    public var isPair: Bool { chosen != nil && rejected != nil }

    /// Whether a recipe that needs preferences in the given form may train on this one.
    public func isPractised(as form: PreferenceForm) -> Bool { question.split == .train && (isPair || form == .responses) }
}
