/// A training sequence together with its source question, so that the origin of all training data is known.
///
/// ```swift
/// let whole = TrainingExample(groups[0][0])  // all turns of the policy carry loss
/// let turns = groups[0][0].turns.map { Span($0, advantage: 0.5) }
/// let weighted = TrainingExample(SpanSample(question: problem.question, spans: turns), group: 1)
/// ```
public struct TrainingExample: Sendable, Hashable {
    /// The question that the sequence answers; it must be in the training split.
    public let question: Question
    /// The tokens and the objective's other inputs.
    public var sequence: TrainingSequence
    /// The context length needed to train on this example; the sequence's own length unless it is one of several answers.
    let neededContext: Int

    /// A sequence and its origin.
    public init(question: Question, sequence: TrainingSequence) {
        self.init(question: question, sequence: sequence, neededContext: sequence.longestPart)
    }

    /// Creates an example that is skipped whenever a sequence of `neededContext` tokens would be.
    init(question: Question, sequence: TrainingSequence, neededContext: Int) {
        self.question = question
        self.sequence = sequence
        self.neededContext = neededContext
    }

    /// An episode, token for token as it was sampled; only the policy's own turns carry loss.
    ///
    /// - Parameters:
    ///   - advantage: The advantage of each trained token, if the objective uses one.
    ///   - group: The number shared by the episodes of one problem.
    ///   - reward: The scalar that objectives over pairs and sets compare.
    ///   - groupReward: The mean reward of the whole group.
    public init(
        _ episode: Episode, advantage: Float? = nil, group: Int = 0, reward: Float? = nil, groupReward: Float? = nil
    ) {
        self.init(episode.attempt, advantage: advantage, group: group, reward: reward, groupReward: groupReward)
    }

    /// An attempt, in the same way.
    public init(
        _ attempt: Attempt, advantage: Float? = nil, group: Int = 0, reward: Float? = nil, groupReward: Float? = nil
    ) {
        let spans = attempt.turns.map { Span($0, advantage: advantage) }
        self.init(SpanSample(question: attempt.question, spans: spans), group: group, reward: reward, groupReward: groupReward)
    }

    /// The same example with the logprobs of a reference policy.
    func referenced(_ reference: Logprobs<FullVocabulary>) -> TrainingExample {
        TrainingExample(question: question, sequence: sequence.referenced(reference), neededContext: neededContext)
    }
}
