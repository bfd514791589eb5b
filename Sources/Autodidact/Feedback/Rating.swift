/// The question by which a model rates a response, with the way to read a number from 0 to 1 off its answer.
public enum Rating: String, Sendable, Hashable, Codable, CaseIterable {
    /// Whether the response is correct: P(yes).
    case verdict
    /// A score from 0 to 100: its expectation.
    case grade
    /// A score from 0 to 100: the probability of 100.
    case topGrade = "top-grade"

    /// The question about a response.
    public func probe(of response: String, to question: Question) -> LabelProbe {
        self == .verdict ? .isCorrect(response, to: question) : .score(of: response, to: question)
    }

    /// The rating that a distribution over the probe's labels gives, 0…1.
    public func value(of distribution: [Double]) -> Double {
        switch self {
        case .verdict: distribution[0]
        case .grade: min(1, LabelProbe.expectedScore(distribution))
        case .topGrade: distribution[distribution.count - 1]
        }
    }
}
