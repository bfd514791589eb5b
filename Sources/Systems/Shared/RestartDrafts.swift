import Autodidact
import Randomness
import TaskLibrary

/// The complete attempts at a problem from which responses that restart are assembled, as tokens without the end of the turn.
struct RestartDrafts: Sendable {
    let question: Question
    let prompt: [TokenID]
    private(set) var right: [[TokenID]] = []
    private(set) var wrong: [[TokenID]] = []

    /// No attempts yet.
    init(_ question: Question, prompt: [TokenID]) { (self.question, self.prompt) = (question, prompt) }

    /// The attempts of the responses to one problem, without those that are empty or cut off; nil if there is no response.
    init?(_ responses: [RestartedResponse]) {
        guard let first = responses.first?.episode else { return nil }
        self.init(first.problem.question, prompt: first.attempt.prompt)
        for response in responses {
            let tokens = response.episode.attempt.completion
            for (attempt, verdict) in zip(response.attempts, response.verdicts)
            where attempt.decision != .missing && !attempt.solution.isEmpty {
                add(Array(tokens[attempt.solution]), isRight: verdict.isCorrect)
            }
        }
    }

    mutating func add(_ tokens: [TokenID], isRight: Bool) {
        if isRight { right.append(tokens) } else { wrong.append(tokens) }
    }

    /// The prompt, the spans of a response, and the end of the turn.
    func sample(_ spans: [Span], as policy: any Policy) -> SpanSample {
        SpanSample(question: question, spans: [Span(.context, prompt)] + spans + [Span(.verdict, [policy.endOfTurn].compactMap(\.self))])
    }

    /// Each right attempt as a whole response.
    func confirmations(as policy: any Policy) -> [SpanSample] { right.map { sample([Span(.own, $0)], as: policy) } }

    /// Each wrong attempt, followed by the mark and by one of the repairs, in turn; empty if there is no repair.
    ///
    /// - Parameter kind: The kind of the wrong attempts, which decides whether they carry loss.
    func corrections(by repairs: [[TokenID]], kind: SpanKind = .wrong, as policy: any Policy) throws -> [SpanSample] {
        guard !repairs.isEmpty else { return [] }
        let mark = Span(.verdict, try policy.encode("\n\(Retraction.attempt.rawValue)\n"))
        return wrong.enumerated().map { sample([Span(kind, $1), mark, Span(.repair, repairs[$0 % repairs.count])], as: policy) }
    }

    /// The explanation of the figure that `Workshop.fitting` records.
    static let metric = MetricCard(
        "restarts/too_long", "share",
        "assembled responses that exceed the token limit and are not learned; raise --maximum-tokens if high", healthy: "near 0",
        remedy: "more `--maximum-tokens`")
}

extension Workshop {
    /// The samples whose response is within the token limit, since the model would be cut off in writing the others.
    nonisolated func fitting(_ samples: [SpanSample], maximumTokens: Int) async -> [SpanSample] {
        let limit = sampling(temperature: 1, maximumTokens: maximumTokens).maximumTokens
        let kept = samples.filter { $0.tokens.count - $0.spans[0].tokens.count <= limit }
        if !samples.isEmpty { await record(RestartDrafts.metric.name, 1 - Double(kept.count) / Double(samples.count)) }
        return kept
    }
}

/// A recipe that teaches a model to make several attempts within one response.
protocol RestartingRecipe: RetractingRecipe {}

extension RestartingRecipe {
    /// Twice the usual token limit for a task from a file; built-in tasks fix their own.
    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        guard family is JSONLTask else { return [] }
        return [TaskDefault("maximumTokens", "\(2 * family.card.maximumResponseTokens)", because: "a response may hold two attempts")]
    }

    /// Refuses a task whose responses are restricted, so that they cannot hold a mark.
    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard family.responseSpace != .open else { return }
        throw .noEffect(
            key: "recipe",
            because: "responses to '\(family.card.slug)' are held to its labels or choices, and leave no room for a second attempt; "
                + "use 'run' with a --verifier, and without --test")
    }
}

extension RunSettings {
    /// The defaults of a run whose responses become several times as long, which then raises no alarm.
    static var restarting: RunSettings { RunSettings(safety: SafetySettings().with { $0.lengthFactor = 1000 }) }
}

extension TrainingPlan {
    /// The plan of the fine-tuning that teaches restarts before reinforcement learning.
    static func priming(epochs: Int, learningRate: Float) -> TrainingPlan {
        TrainingPlan(epochs: epochs, sequencesPerStep: 16, warmUpSteps: 3, optimizer: OptimizerParameters(learningRate: learningRate))
    }
}
