import Autodidact
import Composition
import Foundation
import Predictors
import TaskLibrary

/// A contender's best model, as the choice of the winner and the final test see it.
struct Finalist {
    /// An episode with the answer that `apply` and `serve` would give, so that the rule of `--sure` is tested as it is used.
    typealias JudgedAnswer = (episode: Episode, answer: ModelAnswer?)

    let name: String
    /// A hash that differs between models whose answers may.
    let identity: String
    let answers: GreedyAnswers
    /// Whether it is quick enough to answer all test rows, whatever the budget.
    private(set) var answersAllRows = false
    /// Whether its responses are held to the job's labels, so that those without that help are worth measuring too.
    private(set) var isHeldToLabels = false
    /// Whether the probabilities of its responses have to be calibrated before they can serve as confidence.
    private(set) var needsCalibration = false
    /// Whether it is behind an API, which gives no logprobs of greedy chat responses and cannot be held to labels.
    private(set) var isAtEndpoint = false
    /// The facts that the result states about a predictor; nil for a language model.
    private(set) var predictor: TestedPredictor?
    private var predictorPolicy: PredictorPolicy?

    /// The name of a predictor, and whether it is that of the continued result.
    struct TestedPredictor {
        let name: String
        let isEarlier: Bool
    }

    /// A language model with these weights or notes.
    init(_ answers: GreedyAnswers, weightsHash: String, isAtEndpoint: Bool = false) {
        name = ImprovedModel.languageModel
        identity = weightsHash
        self.answers = answers
        self.isAtEndpoint = isAtEndpoint
        if case .labels = answers.family.responseSpace { isHeldToLabels = !isAtEndpoint }
        // Only `apply` states a confidence, and it neither ranks responses nor plays episodes.
        needsCalibration = answers.family.responseSpace != .ranking && answers.family.harness == nil && !isAtEndpoint
    }

    /// A predictor for the job of an improvement.
    init(_ predictor: Predictor, in open: OpenImprovement, isEarlier: Bool = false) {
        name = predictor.name
        identity = predictor.identity
        let policy = PredictorPolicy(predictor, header: open.record.header)
        answers = GreedyAnswers(family: open.task.family, policy: policy, isUnconstrained: true)
        predictorPolicy = policy
        answersAllRows = true
        self.predictor = TestedPredictor(name: predictor.name, isEarlier: isEarlier)
    }

    /// Answers problems, and judges the answers.
    func judgedAnswers(to problems: [Problem]) async throws -> [JudgedAnswer] {
        guard var policy = predictorPolicy else { return try await answers.episodes(on: problems).map(Self.judged) }
        let prompts: [String] = problems.map { policy.predictor.codec.prompt(in: $0.question.asked) }
        let given = try await policy.predictor.predictions(for: prompts)
        policy.known = Dictionary(zip(prompts, given)) { first, _ in first }
        let episodes = try await GreedyAnswers(family: answers.family, policy: policy, isUnconstrained: true).episodes(on: problems)
        return zip(episodes, given).map { ($0, $1) }
    }

    /// An episode of a language model with its answer.
    static func judged(_ episode: Episode) -> JudgedAnswer {
        let answer = ModelAnswer(response: episode.response, probability: exp(episode.logprob), isTruncated: episode.stopReason == .length)
        return (episode, episode.sampledTokens > 0 ? answer : nil)
    }
}
