package import Autodidact
import Texts

extension Feedback.Statement {
    /// Whether the response is said to be right; nil if it is only compared.
    package var isRight: Bool? {
        switch self {
        case .verdict(let isRight): isRight
        case .rating(let share): share == 0.5 ? nil : share > 0.5
        case .correction: false
        case .preference: nil
        }
    }

    /// As it is stored.
    var columns: (kind: String, value: Double?, text: String?) {
        switch self {
        case .verdict(let isRight): ("verdict", isRight ? 1 : 0, nil)
        case .rating(let share): ("rating", share, nil)
        case .correction(let text): ("correction", nil, text)
        case .preference: ("preference", nil, nil)
        }
    }

    /// As it was stored; nil for a kind that is not known.
    init?(kind: String, value: Double?, text: String) {
        switch kind {
        case "verdict": self = .verdict(isRight: value == 1)
        case "rating": self = .rating(value ?? 0.5)
        case "correction": self = .correction(text)
        case "preference": self = .preference
        default: return nil
        }
    }
}

/// The task verifier's verdicts on the response and the correction of some feedback; nil if it cannot judge.
public struct FeedbackVerdicts: Sendable, Hashable {
    /// Whether the response is right that is meant.
    public var response: Bool?
    /// Whether the correction is right.
    public var correction: Bool?

    /// Verdicts as they were given.
    public init(response: Bool? = nil, correction: Bool? = nil) { (self.response, self.correction) = (response, correction) }
}

extension Feedback {
    /// Whether a verifier agrees; nil if it gave no verdict on the response or correction in question.
    package func isConfirmed(by verdicts: FeedbackVerdicts) -> Bool? {
        switch statement {
        case .verdict(let isRight): verdicts.response.map { $0 == isRight }
        case .rating(let share): verdicts.response.map { $0 == (share > 0.5) }
        case .correction: verdicts.correction
        case .preference: nil
        }
    }

    /// The feedback as statements on single responses to the question; the verifier's verdicts take precedence over the user's.
    ///
    /// A response that was cut short is never called right, and only a correction says something about the entry that it was cut from.
    package func statements(on answer: RecordedAnswer, verdicts: FeedbackVerdicts) -> [LessonBook.Statement] {
        guard answer.responses.indices.contains(choice) else { return [] }
        func says(_ response: String, isRight: Bool, strength: Double = 1, verdict: Bool?) -> LessonBook.Statement {
            .init(
                question: answer.question, response: response, user: verdict == nil ? user : nil, time: time, isRight: verdict ?? isRight,
                strength: verdict == nil ? strength : 1)
        }
        func judges(_ place: Int, isRight: Bool, strength: Double = 1, isCorrection: Bool = false) -> [LessonBook.Statement] {
            let (response, verdict) = (answer.responses[place], place == choice ? verdicts.response : nil)
            let isBlameOfCut = !(verdict ?? isRight) && !response.isEmpty && (isCorrection || answer.details?.isFromMemory != true)
            guard strength > 0, answer.isWhole(place) || isBlameOfCut else { return [] }
            return [says(response, isRight: isRight, strength: strength, verdict: verdict)]
        }
        switch statement {
        case .verdict(let isRight): return judges(choice, isRight: isRight)
        case .rating(let share): return judges(choice, isRight: share > 0.5, strength: abs(2 * share - 1))
        case .correction(let text):
            let isSame = answer.responses[choice].collapsingSpace == text.collapsingSpace
            return (isSame ? [] : judges(choice, isRight: false, isCorrection: true)) + [
                says(text, isRight: true, verdict: verdicts.correction)
            ]
        // Better than others is not right: half as much.
        case .preference: return answer.responses.indices.flatMap { judges($0, isRight: $0 == choice, strength: 0.5) }
        }
    }
}

extension RecordedAnswer {
    /// The verifier's verdict on the first response as a statement; nil if that would call a cut response right.
    func statement(ofVerdict isRight: Bool) -> LessonBook.Statement? {
        guard let response = responses.first, isWhole(0) || !isRight && !response.isEmpty else { return nil }
        return LessonBook.Statement(question: question, response: response, user: nil, time: time, isRight: isRight)
    }
}
