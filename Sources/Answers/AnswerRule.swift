/// A rule by which a response is compared with the answer of a row.
///
/// All rules read the text after a response's thoughts, or only the content of `<answer>…</answer>` if there is one (`JudgedResponse`).
public enum AnswerRule: String, Sendable, Hashable, Codable, CaseIterable {
    /// The whole response is the answer, white space at either end left out and any other run of it counted as one space.
    ///
    /// Upper and lower case differ; characters that Unicode calls equivalent do not.
    case exact
    /// The response gives the answer word for word; capital letters, accents and an article before it do not count.
    ///
    /// It may mark the answer, or give it in a sentence (`StatedText`). A JSON object is compared by value.
    case stated = "answer"
    /// The choice that the response settles on is the answer's.
    ///
    /// It is named by its letter, as in `B`, `So it must be B.` and `La réponse est B`, or by its text; see `StatedChoice`.
    case choice
    /// The number that the response states is the answer, compared exactly.
    ///
    /// A marked number takes precedence over the conclusion (`StatedNumber`). Nothing is rounded; `PlainNumbers` lists the notations.
    case number
    /// The final answer of the response is proven to be equal.
    ///
    /// It may be LaTeX as in the answers of MATH, or plain text; see `MathAnswer` for the syntax, and `MathResponse` for its place.
    case math

    /// Named in run records; changes with the rule.
    public var version: String {
        switch self {
        case .exact: "\(rawValue)/2"
        case .stated, .choice: "\(rawValue)/4"
        case .number, .math: "\(rawValue)/5"
        }
    }

    /// One line for people.
    public var summary: String {
        switch self {
        case .exact: "the whole response is the answer, but for white space"
        case .stated: "the response gives the answer word for word, marked or in a sentence"
        case .choice: "the choice that the response settles on is the answer"
        case .number: "the number that the response marks or concludes with equals the answer exactly"
        case .math: "the final answer, in LaTeX or plain text, has the answer's value"
        }
    }

    /// The form of a valid answer, to complete "the answer must be …".
    package var requirement: String {
        switch self {
        case .exact, .stated: "some text"
        case .math: "some text with balanced braces"
        case .choice:
            "one letter from A to Z, or the text of a choice in the row's field 'choices'; write that as a list, such as "
                + "[\"Rome\", \"Paris\"]"
        case .number: "one number such as 42, -1,234.5, 3/4 or 6e-3, or a solution that ends in one after ####"
        }
    }
}
