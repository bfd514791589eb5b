import Autodidact
import Composition
import TaskLibrary

/// A contender's best model, as the choice of the winner and the final test see it.
struct Finalist {
    let name: String
    /// A hash that differs between models whose answers may.
    let identity: String
    let answers: GreedyAnswers
    /// Whether it is behind an API, which gives no logprobs of greedy chat responses and cannot be held to labels.
    private(set) var isAtEndpoint = false
    /// Whether it is the unchanged predictor of the continued result.
    var isEarlier = false
    /// The seconds in which it has learned.
    var trainingSeconds = 0.0
    /// The most seconds that its answers in a duel may take.
    var duelSeconds = Double.infinity
    /// The answers to held-out rows that the gates and the choices after them have asked for.
    var known = EvaluationCache()
    /// The identity under which `known` has the answers of its base model; nil if it has none.
    var baseIdentity: String?
    /// The same model before self-teaching; nil if there was none.
    var givenAlone: GreedyAnswers?
    /// Puts that model's weights in the place of its own; nil if that model has separate ones.
    var undoSelfTeaching: (() async throws -> Void)?

    /// A model that gives whole answers with their confidence, and is quick enough to answer all test rows.
    init(_ model: some Answering, named name: String, identity: String, on family: any TaskFamily) {
        self.name = name
        self.identity = identity
        answers = GreedyAnswers(family: family, model: .answering(model))
    }

    /// A language model with these weights or notes.
    init(_ answers: GreedyAnswers, weightsHash: String, isAtEndpoint: Bool = false) {
        name = ImprovedModel.languageModel
        identity = weightsHash
        self.answers = answers
        self.isAtEndpoint = isAtEndpoint
    }

    /// Whether it writes its responses token by token, so that the budget decides how many rows it answers.
    var isLanguageModel: Bool { answers.policy != nil }

    /// Whether its responses are held to the job's labels, so that those without that help are worth measuring too.
    var isHeldToLabels: Bool { if case .labels = answers.family.responseSpace { isLanguageModel && !isAtEndpoint } else { false } }

    /// Whether the probabilities of its responses have to be calibrated before they can serve as confidence.
    var needsCalibration: Bool {
        // Only `apply` states a confidence, and it neither ranks responses nor plays episodes.
        isLanguageModel && !isAtEndpoint && answers.family.responseSpace != .ranking && answers.family.harness == nil
    }

    /// Its answers to held-out rows, which are taken from `known` and added to it.
    func keptAnswers() async -> GreedyAnswers { await answers.keeping(in: known, as: identity) }
}
