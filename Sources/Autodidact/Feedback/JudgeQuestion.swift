import Texts

/// The question that a judge is asked about responses, with the way in which its reply is read.
///
/// Every kind of reply is read as one score from 0 to 1 for each response that was shown. With the defaults the prompts are those of
/// `FeedbackPrompts`, on which the built-in models were trained.
///
/// ```swift
/// let asked = JudgeQuestion(.verdict, reasonTokens: 64)
/// print(asked.prompt(about: ["41"], to: Question(asking: "What is 17 + 25?")))
/// print(asked.reading(of: "17 + 25 = 42\nno")?.scores ?? [])  // [0.0]
/// ```
public struct JudgeQuestion: Sendable, Hashable, Codable {
    /// The form of a judgement.
    public enum Kind: String, Sendable, Hashable, Codable, CaseIterable {
        /// Whether one response is correct: `yes` or `no`.
        case verdict
        /// The better of two responses: `A` or `B`.
        case comparison
        /// A score from 0 to 100 for one response.
        case score
        /// A score from 0 to 100 for each of two responses, such as `70 40`.
        case scores
    }

    /// The form of the judgement.
    public var kind: Kind
    /// The most tokens of reasons that the judge writes before its judgement; 0 if it judges at once.
    public var reasonTokens: Int
    /// The criteria that open the prompt; nil for none.
    public var rubric: String?
    /// The criterion that is named in a line before the judged question, for a judge of several criteria; nil for none.
    public var criterion: String?
    /// The text that closes the prompt; nil for the usual request of the kind.
    public var request: String?
    /// Whether a score that is read from logprobs is the probability of 100 instead of the expectation.
    public var readsTopScore = false
    /// True if the lines of a response are numbered, so that reasons can refer to them; otherwise nil.
    package var numbersLines: Bool?

    /// Creates a question.
    public init(_ kind: Kind = .verdict, reasonTokens: Int = 0, rubric: String? = nil, request: String? = nil) {
        precondition(reasonTokens >= 0, "\(reasonTokens) tokens of reasons")
        (self.kind, self.reasonTokens, self.rubric, self.request) = (kind, reasonTokens, rubric, request)
    }

    /// The question of a rating.
    public init(_ rating: Rating) {
        self.init(rating == .verdict ? .verdict : .score)
        readsTopScore = rating == .topGrade
    }

    /// Whether the judge is shown two responses instead of one.
    public var comparesTwo: Bool { kind == .comparison || kind == .scores }

    /// The replies whose logprobs give the judgement; empty if the judge writes its reply.
    public var labels: [String] { reasonTokens == 0 ? answers : [] }

    /// The most tokens of a reply, at one token a byte for the judgement.
    public var replyTokens: Int { reasonTokens + Self.longestJudgement }

    /// The prompt about one response to a question, or about two if the judge compares.
    public func prompt(about responses: [String], to question: Question) -> String {
        precondition(responses.count == (comparesTwo ? 2 : 1), "a \(kind.rawValue) is not given on \(responses.count) responses")
        let asked = (criterion.map { Self.criterionMark + $0 + "\n" } ?? "") + question.prompt
        let texts: [String] = responses.map(\.withoutOuterSpace)
        let shown = FeedbackPrompts.showing(numbersLines == true ? texts.map(Self.numbered) : texts, to: asked)
        return (rubric.map { "Rubric: \($0)\n" } ?? "") + shown + (request ?? usualRequest) + "\n"
    }

    /// The reply that gives these scores, 0…1, with the reasons on the lines before it.
    public func reply(giving scores: [Double], after reasons: String = "") -> String {
        precondition(scores.count == (comparesTwo ? 2 : 1), "a \(kind.rawValue) does not have \(scores.count) scores")
        let judgement =
            switch kind {
            case .verdict: answers[scores[0] >= 0.5 ? 0 : 1]
            case .comparison: answers[scores[0] >= scores[1] ? 0 : 1]
            case .score, .scores: scores.map { "\(Int(($0 * 10).rounded()) * 10)" }.joined(separator: " ")
            }
        return reasons.isEmpty ? judgement : reasons + "\n" + judgement
    }

    /// Reads a written reply; nil if it states no judgement, or several.
    ///
    /// The judgement is the first line if the judge answers at once, and ends the last line if it gives reasons. A model's hidden
    /// reasoning is ignored.
    public func reading(of reply: String) -> JudgeReading? {
        let lines = (JudgedResponse(reply)?.answer ?? "").split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }
        guard let line = reasonTokens == 0 ? lines.first : lines.last else { return nil }
        let words = line.replacing("/100", with: "").split { !$0.isLetter && !$0.isNumber }.map(String.init)
        let scores = kind == .verdict || kind == .comparison ? chosen(in: words) : numbers(in: words)
        return scores.map { JudgeReading(scores: $0, reasons: reasonTokens == 0 ? "" : lines.dropLast().joined(separator: "\n")) }
    }

    /// Reads a distribution over `labels`.
    public func reading(of distribution: [Double]) -> JudgeReading {
        precondition(!labels.isEmpty && distribution.count == labels.count, "\(distribution.count) probabilities of \(labels.count) labels")
        return JudgeReading(scores: comparesTwo ? distribution : [rating.value(of: distribution)])
    }

    /// The question in a few words, such as "a verdict after reasons".
    public var summary: String {
        let form =
            switch kind {
            case .verdict: "a verdict"
            case .comparison: "the better of two responses"
            case .score: "a score"
            case .scores: "scores of two responses"
            }
        let basis = criterion.map { " by the criterion '\($0.shown)'" } ?? (rubric == nil ? "" : " by a rubric")
        return form + basis + (reasonTokens == 0 ? "" : " after reasons")
    }

    /// The nearest rating: `verdict` unless one response gets a score.
    package var rating: Rating { kind != .score ? .verdict : readsTopScore ? .topGrade : .grade }

    /// A digest of all that decides its prompts and readings.
    package var digest: String {
        var parts = [kind.rawValue, "\(reasonTokens)", rubric ?? "", request ?? "", "\(readsTopScore)"] + [criterion].compactMap(\.self)
        if numbersLines == true { parts.append("numbered lines") }
        return String(ContentHash.hexadecimal(of: parts.joined(separator: "\u{0}")).prefix(16))
    }

    /// A solution with numbered lines, to which a critique can refer.
    package static func numbered(_ solution: String) -> String {
        solution.split(whereSeparator: \.isNewline).enumerated().map { "\($0 + 1): \($1)" }.joined(separator: "\n")
    }

    /// The text before a criterion.
    package static let criterionMark = "Criterion: "

    /// The bytes of a line break and `100 100`.
    private static let longestJudgement = 8

    private var answers: [String] {
        switch kind {
        case .verdict: [FeedbackPrompts.yesNoAnswers.yes, FeedbackPrompts.yesNoAnswers.no]
        case .comparison: [FeedbackPrompts.pairwiseAnswers.first, FeedbackPrompts.pairwiseAnswers.second]
        case .score: FeedbackPrompts.scoreAnswers
        case .scores: []
        }
    }

    private var usualRequest: String {
        switch (kind, reasonTokens > 0) {
        case (.verdict, false): FeedbackPrompts.requests.yesNo
        case (.comparison, false): FeedbackPrompts.requests.pairwise
        case (.score, false): FeedbackPrompts.requests.score
        case (.scores, false): "Score A and B from 0 to 100, in one line:"
        case (.verdict, true): "Is this correct? Give reasons, then yes or no in the last line."
        case (.comparison, true): "Which is better? Give reasons, then A or B in the last line."
        case (.score, true): "Give reasons, then a score from 0 to 100 in the last line."
        case (.scores, true): "Give reasons, then scores of A and B from 0 to 100 in the last line."
        }
    }

    /// The scores of the only label among the words; after reasons it must be the last word, which that of a truncated reply rarely is.
    private func chosen(in words: [String]) -> [Double]? {
        let words = kind == .verdict ? words.map { $0.lowercased() } : words, found = answers.filter(words.contains)
        guard found.count == 1, reasonTokens == 0 || words.last == found[0] else { return nil }
        let first = found[0] == answers[0] ? 1.0 : 0
        return comparesTwo ? [first, 1 - first] : [first]
    }

    private func numbers(in words: [String]) -> [Double]? {
        let numbers = words.filter { $0.contains(where: \.isNumber) }, scores = numbers.compactMap(score(in:))
        guard numbers.count == (comparesTwo ? 2 : 1), scores.count == numbers.count else { return nil }
        return reasonTokens == 0 || words.last == numbers.last ? scores : nil
    }
}

/// A judge's reply as it was read.
public struct JudgeReading: Sendable, Hashable {
    /// One score for each response that was shown, 0…1: a probability if it was read from logprobs.
    public let scores: [Double]
    /// The text before the judgement; empty if the judge answers at once.
    public let reasons: String

    /// Creates a reading.
    public init(scores: [Double], reasons: String = "") { (self.scores, self.reasons) = (scores, reasons) }
}
