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
    /// The id of the application whose requests it serves, `none` for those without a system message; nil for all applications.
    public var application: String?
    /// The user whose requests it serves; nil for all users.
    public var user: String?
    /// The conversation that it answers, without system messages and greetings; nil if that is only the question.
    public var dialogue: [ConversationTurn]?
    /// The JSON schema of the requests that it answers; nil for requests for text.
    public var format: String?

    /// Whether it survives concept drift, because the owner wrote it or a verifier confirmed it.
    public var isLasting: Bool { isOwners || origin == Self.verified }

    /// Whether the owner wrote or edited it.
    package var isOwners: Bool { [Self.edited, Self.written].contains(origin) }

    /// The topic that it answers.
    package var topic: Topic {
        Topic(question, for: Audience(application: application, user: user ?? ""), dialogue: dialogue, format: format)
    }

    /// The origin of an entry whose question and answer both come from the owner.
    public static let written = "owner"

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
    /// Whether a question matches this entry's, ignoring case, spacing and punctuation, except in numbers and formulas.
    public func isAsked(by other: String) -> Bool { Wording.comparable(question) == Wording.comparable(other) }

    /// Whether a question is similar enough for the entry to be an example: they share most of their words, and at least two.
    ///
    /// Numbers do not count: `12+3*4` has no more to do with `What does article 4 cost?` than with anything else.
    public func isLike(_ other: String) -> Bool {
        let (own, others) = (Self.words(of: question), Self.words(of: other))
        let common = own.intersection(others).count
        return common >= 2 && 2 * common >= own.union(others).count
    }

    private static func words(of question: String) -> Set<String> {
        Set(Wording.words(of: question).filter { !$0.contains(where: \.isNumber) })
    }
}
