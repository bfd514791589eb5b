package import Autodidact
import Predictors
import Remote
import Reports
import RunStore
import Synchronization
import TaskLibrary
import Texts

/// The result of evaluating one policy, with its notes.
package struct AccuracyMeasurement: Sendable {
    package let result: EvaluationResult
    /// The greedy response to each problem; empty if an endpoint accepts no temperature.
    let greedy: [Episode]
    /// The problems that were skipped because the token budget ran out or the endpoint failed.
    let leftOut: Int
    /// The parameters that the endpoint does not support; they were reported when it was probed.
    let conditions: [String]
    /// Further notes and advice on the result, one sentence each.
    let notes: [String]
    /// The endpoint's error, if one ended the evaluation early.
    let failure: OpenAIError?
    /// The labels whose probabilities are listed.
    var labels: [String] = []
    /// Their probabilities for each greedy response; empty if they were not computed.
    var probabilities: [[Double]?] = []

    /// The notes as lines of text; nil if there are none.
    var note: String? { notes.isEmpty ? nil : notes.map { "note: " + $0 }.joined(separator: "\n") }

    /// The greedy responses as JSON lines in the `kto` format, with the verifier's feedback.
    var listing: String {
        greedy.enumerated().map { index, episode -> String in
            let verdict = episode.verdict
            var row: [String: JSONNode] = ["prompt": .string(episode.problem.prompt), "completion": .string(episode.response)]
            row["label"] = verdict.reward == nil ? .null : .bool(verdict.isCorrect)
            if episode.transcript != nil { row["episode"] = .array(episode.policyTurns.map { .string($0.text ?? "") }) }
            if !verdict.feedback.isEmpty { row["feedback"] = .string(verdict.feedback) }
            let values: [Double]? = probabilities.isEmpty ? nil : probabilities[index]
            for (place, label) in labels.enumerated() {
                let text: String? = RowOutput.fourDecimals(values?[place])
                row[LabelProbabilities.field(of: label)] = text.map { JSONNode.number($0) } ?? JSONNode.null
            }
            return JSONNode.object(row).text + "\n"
        }.joined()
    }
}

extension AccuracyMeasurement {
    /// Evaluates a predictor on some problems; it is asked once, since all its samples would equal its greedy answer.
    init(of predictor: Predictor, on problems: [Problem], of family: any TaskFamily, settings: EvaluationSettings) async throws {
        let work = LongWork("evaluating", of: problems.count, "responses")
        defer { work.end() }
        let judged = try await predictor.judgedAnswers(to: problems, by: family.verifier)
        let episodes = judged.map(\.episode)
        try family.verifier.confirm()
        var limit = UnscorableLimit()
        try limit.count(episodes)
        try limit.finishEvaluation()
        let samples = settings.samplesPerProblem
        let outcomes = episodes.map { episode -> ProblemOutcome in
            let isRight: Bool? = episode.verdict.reward == nil ? nil : episode.verdict.isCorrect
            return ProblemOutcome(
                problem: episode.problem.id, level: episode.problem.level, judged: isRight == nil ? 0 : samples,
                correct: isRight == true ? samples : 0, greedy: isRight)
        }
        let responsesPerProblem = samples + (settings.temperature > 0 ? 1 : 0)
        var result = EvaluationResult(
            split: .heldOut, samplesPerProblem: samples, temperature: settings.temperature, weightsHash: predictor.identity,
            outcomes: outcomes, tokens: 0, meanTokens: 0, unscorable: responsesPerProblem * outcomes.count { $0.greedy == nil }, cutOff: 0)
        if let task = family as? any CorpusScoredTask, task.isAlwaysScored { result.corpusScore = task.corpusScore(of: episodes) }
        self.init(
            result: result, greedy: episodes, leftOut: 0, conditions: [],
            notes: Advice.wrongExample(result, episodes, of: family).map { [$0] } ?? [], failure: nil,
            probabilities: judged.map { $0.answer?.probabilities })
    }
}

/// Evaluates a policy on a task's held-out problems.
///
/// - Parameters:
///   - noted: The same model with notes, and the hash of both; nil for the model as it is.
///   - maximumTokens: The most tokens of a response; nil for the task's limit.
///   - known: Returns the greedy responses that the policy has given to some of the problems before.
package func evaluation(
    of measured: MeasuredPolicy, as noted: (policy: any Policy, weightsHash: String)? = nil, on family: any TaskFamily, levels: [Int],
    settings: EvaluationSettings, maximumTokens: Int? = nil, clock: any WorldClock,
    events: @escaping @Sendable (LoopEvent) -> Void = { _ in }, known: ([Problem]) throws -> [Problem.ID: Completion] = { _ in [:] }
) async throws -> AccuracyMeasurement {
    try settings.validate(prefix: "")
    let room = maximumTokens ?? family.card.maximumResponseTokens
    var evaluator = Evaluator(
        family: family, levels: levels, settings: settings, maximumTokens: room + 1, meter: PhaseMeter(clock: clock), events: events)
    let problems = try evaluator.problems(.heldOut)
    evaluator.known = try known(problems)
    let end = EarlyEnd(of: family)
    var evaluation = try await evaluator.evaluate(
        noted?.policy ?? measured.policy, on: problems, split: .heldOut, weightsHash: noted?.weightsHash ?? measured.weightsHash,
        isGrowing: measured.budget == nil,
        endingWhere: measured.endpoint == nil ? nil : end.isPlanned)
    if evaluation.result.outcomes.count == problems.count {
        evaluation = try await evaluator.addingNewSamples(to: evaluation, by: noted?.policy ?? measured.policy)
    }
    let (result, total) = (evaluation.result, problems.count)
    let count = result.outcomes.count
    var notes = [end.note(measured: count, of: total, budget: measured.budget)].compactMap(\.self)
    if let reason = evaluation.unanswered.min(by: { $0.key < $1.key })?.value {
        notes.append("\(evaluation.unanswered.count) of \(counted(count, end.unit)) got no response, one because \(reason.shown)")
    }
    if let calls = result.calls { notes.append(calls.sentence) }
    let takesLimit = family.innermost is any RowTask || family.innermost is GoalTask || measured.endpoint != nil
    if let advice = Advice.cutOff(result, at: room, takesLimit: takesLimit) { notes.append(advice) }
    if let example = Advice.wrongExample(result, evaluation.greedy, of: family) { notes.append(example) }
    return AccuracyMeasurement(
        result: result, greedy: evaluation.greedy, leftOut: total - count,
        conditions: measured.endpoint?.losses.map { "the endpoint \($0)" } ?? [], notes: notes,
        failure: end.failure)
}

/// The handler of endpoint errors that end an evaluation early; the problems finished until then count.
final class EarlyEnd: Sendable {
    /// The word for one of the problems in notes.
    let unit: String
    private let state = Mutex<OpenAIError?>(nil)

    init(of family: any TaskFamily) { unit = (family.innermost is any RowTask ? ProblemNoun.row : .problem).word }

    /// The error that ended it; nil if the budget did, or it ran to its end.
    var failure: OpenAIError? { state.withLock { $0 } }

    /// A note on how many problems a partial result covers; nil if it covers all.
    func note(measured count: Int, of total: Int, budget: EvaluationBudget?) -> String? {
        guard count < total else { return nil }
        let spent = failure == nil ? budget?.note(measured: count, of: total, unit: unit) : nil
        return spent ?? "the result is that of the first \(count) of \(counted(total, unit))"
    }

    /// Whether an error ends the evaluation with a partial result.
    @Sendable func isPlanned(_ error: any Error) -> Bool {
        guard let error = error as? OpenAIError else { return false }
        if !EvaluationBudget.isSpent(error) { state.withLock { $0 = error } }
        return true
    }
}
