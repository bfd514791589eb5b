import Autodidact

/// An episode that an analysis has chosen or marked.
public struct AnalysedEpisode: Sendable, Hashable, Codable {
    /// The id of its problem.
    public let problem: String
    /// The prompt or row of its problem.
    public let goal: String
    /// The row of the report's tables that it belongs to.
    public let subject: String
    /// The model's turns, with tool calls in the tagged form.
    public let actions: [String]
    /// Whether it ended right; nil if it has no verdict.
    public let isCorrect: Bool?
    /// The surprise of each turn in nats, nil for one that the model cannot read; nil if the analysis measures none.
    public internal(set) var surprise: [Double?]?
    /// The number of the first turn that is marked as a mistake, from 1; nil if none is.
    public internal(set) var markedStep: Int?

    init(_ episode: Episode, subject: String) {
        (problem, goal, self.subject, actions) = (episode.problem.id, episode.problem.prompt, subject, episode.actions)
        isCorrect = episode.verdict.reward == nil ? nil : episode.verdict.isCorrect
    }
}

extension Episode {
    /// The policy's turns as text.
    fileprivate var actions: [String] { policyTurns.map { $0.text ?? response } }
}
