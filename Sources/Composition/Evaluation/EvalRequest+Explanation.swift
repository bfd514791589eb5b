import Autodidact
import Reports
public import Systems
import Texts

/// A comparison of two models, with the prompt words to which one model is more sensitive than the other.
///
/// It encodes as `autodidact eval --compare BASE --explain --json` prints it.
public struct ExplainedOutcome: Sendable, Encodable {
    /// The accuracy of both models.
    public let accuracy: EvalOutcome
    /// The importance of each frequent word and each part of the prompts, as its share of the prompt's gradient attribution.
    ///
    /// Each has three figures: `before` for the model of `--compare`, `after` for `--model`, and the `change` between them.
    public let explanation: AnalysisReport

    private enum CodingKeys: CodingKey { case explanation }

    /// Encodes the fields of `accuracy`, and the report under `explanation`.
    public func encode(to encoder: any Encoder) throws {
        try accuracy.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(explanation, forKey: .explanation)
    }
}

extension EvalRequest {
    /// The default number of problems of an explanation, each of which takes several backward passes.
    package static let explainedProblems = 48

    /// Compares two local models, and finds the words of the prompts that count more for `model` than for `compare`.
    ///
    /// Both are given the greedy responses of `model`. `problems` is 48 if nil. The errors are those of `run(environment:receive:)`.
    ///
    /// ```swift
    /// var request = EvalRequest(model: "seedling", task: TaskRequest("choice"))
    /// (request.adapter, request.compare) = ("my-adapter", "seedling")
    /// print(try await request.explain().explanation.conclusion)
    /// ```
    /// - Parameter tokens: The most tokens of a response that are explained, each by a backward pass of both models; 8 if nil.
    public func explain(tokens: Int? = nil, environment: RunEnvironment = RunEnvironment()) async throws -> ExplainedOutcome {
        try validateForExplanation(tokens: tokens)
        var request = self
        request.problems = problems ?? Self.explainedProblems
        return try await request.prepared(solvedBy: nil, in: environment) { work, _ in
            let (card, models) = (work.task.family.card, work.models)
            guard card.maximumTurns == 1, work.task.family.harness == nil else {
                throw BadInput("--explain is for tasks of one answer, and '\(card.slug)' is played in turns; compare without it")
            }
            if let remote = models.first(where: { $0.policy.inspectable == nil }) {
                throw BadInput("--explain needs gradients, which model '\(remote.policy.name)' does not offer; name a local model")
            }
            let (measurements, shift) = try await environment.interruptible(notice: "stopping") {
                let measurements = try await work.measurements()
                let responses = measurements[0].greedy.map { ($0.problem.question, $0.response) }
                let most = tokens ?? WordShift.defaultTokens
                return (measurements, try await WordShift(of: responses, from: models[1].policy, to: models[0].policy, tokens: most))
            }
            return ExplainedOutcome(
                accuracy: try outcome(of: measurements, by: work), explanation: shift.report(model: models[0].name, task: card.slug))
        }
    }

    /// Refuses counts that are out of range, and properties that an explanation lacks or cannot have.
    package func validateForExplanation(tokens: Int?) throws(BadInput) {
        try validate(solvedBy: nil)
        try checkRanges([("explain-tokens", tokens, 1...CountLimits.samples)])
        if compare == nil { throw BadInput("--explain compares two models; name the one before training with --compare") }
        if guidance != nil { throw BadInput("--explain needs the gradients of one model, and --guidance mixes two; leave it out") }
    }
}
