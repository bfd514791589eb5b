/// A part of a study's claim, with the criteria that vote on it.
public struct StudyClause: Sendable, Hashable, Codable {
    /// The clause, as a sentence.
    public let text: String
    /// The names of the core and required criteria that test it; empty if it is untested.
    public let criteria: [String]
    /// The reason why the study does not test it; nil if it does.
    public let untestedBecause: String?
    /// True if it is untested only because it speaks of a larger scale or of images; otherwise nil.
    var isBeyondMiniature: Bool?

    /// A clause that the named criteria test.
    public static func clause(_ text: String, by criteria: String...) -> StudyClause { clause(text, by: criteria) }

    /// A clause that a list of named criteria tests.
    public static func clause(_ text: String, by criteria: [String]) -> StudyClause {
        StudyClause(text: text, criteria: criteria, untestedBecause: nil)
    }

    /// A clause that the study cannot test, so that its verdict is at best "partly".
    public static func untested(_ text: String, because reason: String) -> StudyClause {
        StudyClause(text: text, criteria: [], untestedBecause: reason)
    }

    /// An untested clause that speaks only of a larger scale or of images, so that the claim can still hold in miniature.
    package static func beyondMiniature(_ text: String, because reason: String) -> StudyClause {
        StudyClause(text: text, criteria: [], untestedBecause: reason, isBeyondMiniature: true)
    }
}
