import Texts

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
