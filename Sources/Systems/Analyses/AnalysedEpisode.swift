import Autodidact

/// An episode that an analysis selected or annotated.
public struct AnalysedEpisode: Sendable, Hashable, Codable {
    /// The id of the episode's problem.
    public let problem: String
    /// The prompt or row of the episode's problem.
    public let goal: String
    /// The row of the report's tables to which the episode belongs.
    public let subject: String
    /// The text of the model's turns, in which tool calls are written as tags.
    public let actions: [String]
    /// Whether the episode's outcome was correct; nil if it has no verdict.
    public let isCorrect: Bool?
    /// The surprisal of each turn, in nats; nil if the analysis does not measure it.
    ///
    /// A turn that the model cannot score has no value, which is `null` in JSON.
    public internal(set) var surprise: [Double?]?
    /// The number of the first turn that the analysis marked as a mistake, counted from 1; nil if it marked none.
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
