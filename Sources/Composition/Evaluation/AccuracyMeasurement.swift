package import Autodidact
import Remote
import RunStore
import Synchronization
import TaskLibrary
import Texts

/// What was measured of a policy.
package struct AccuracyMeasurement: Sendable {
    package let result: EvaluationResult
    /// The most probable response to each problem; none where an endpoint has no temperature.
    let greedy: [Episode]
    /// The problems behind those of the result that were to be measured too, before the budget of tokens was spent or the endpoint failed.
    let leftOut: Int
    /// What the endpoint does not take, as was told when that was found out.
    let conditions: [String]
    /// What else there is to know of the result, and what to do, each as a sentence.
    let notes: [String]
    /// Why problems were left out, where that was not planned.
    let failure: OpenAIError?

    /// The notes as lines for people; nil where there is none.
    var note: String? { notes.isEmpty ? nil : notes.map { "note: " + $0 }.joined(separator: "\n") }

    /// The greedy responses as rows of the form `kto`, which say besides why a response is wrong.
    var listing: String {
        greedy.map { episode in
            let verdict = episode.verdict
            var row: [String: JSONNode] = ["prompt": .string(episode.problem.prompt), "completion": .string(episode.response)]
            row["label"] = verdict.reward == nil ? .null : .bool(verdict.isCorrect)
            if !verdict.feedback.isEmpty { row["feedback"] = .string(verdict.feedback) }
            return JSONNode.object(row).text + "\n"
        }.joined()
    }
}

/// A policy on a task's held-out problems.
///
/// - Parameter maximumTokens: The most tokens of a response; as many as the task says where nil.
package func evaluation(
    of measured: MeasuredPolicy, on family: any TaskFamily, levels: [Int], settings: EvaluationSettings, maximumTokens: Int? = nil,
    clock: any WorldClock, events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
) async throws -> AccuracyMeasurement {
    try settings.validate(prefix: "")
    let room = maximumTokens ?? family.card.maximumResponseTokens
    let evaluator = Evaluator(
        family: family, levels: levels, settings: settings, maximumTokens: room + 1, meter: PhaseMeter(clock: clock), events: events)
    let problems = try evaluator.problems(.heldOut)
    let end = EarlyEnd()
    let evaluation = try await evaluator.evaluate(
        measured.policy, on: problems, split: .heldOut, weightsHash: measured.weightsHash, isGrowing: measured.budget == nil,
        endingWhere: measured.endpoint == nil ? nil : end.isPlanned)
    let (result, total) = (evaluation.result, problems.count)
    let count = result.outcomes.count
    var notes: [String] = []
    if count < total {
        let spent = end.failure == nil ? measured.budget?.note(measured: count, of: total) : nil
        notes.append(spent ?? "the result is that of the first \(count) of \(counted(total, "problem"))")
    }
    if let reason = evaluation.unanswered.min(by: { $0.key < $1.key })?.value {
        notes.append("\(evaluation.unanswered.count) of \(counted(count, "problem")) got no response, one because \(reason.shown)")
    }
    let takesLimit = family is JSONLTask || measured.endpoint != nil
    if let advice = Advice.cutOff(result, at: room, takesLimit: takesLimit) { notes.append(advice) }
    if let example = Advice.wrongExample(result, evaluation.greedy, of: family) { notes.append(example) }
    return AccuracyMeasurement(
        result: result, greedy: evaluation.greedy, leftOut: total - count,
        conditions: measured.endpoint?.losses.map { "the endpoint \($0)" } ?? [], notes: notes,
        failure: end.failure)
}

/// What ends an evaluation at an endpoint before its end, so that what was measured until then counts.
final class EarlyEnd: Sendable {
    private let state = Mutex<OpenAIError?>(nil)

    /// The failure that did; nil where it was a budget, or nothing.
    var failure: OpenAIError? { state.withLock { $0 } }

    /// Whether an error is such an end.
    @Sendable func isPlanned(_ error: any Error) -> Bool {
        guard let error = error as? OpenAIError else { return false }
        if !EvaluationBudget.isSpent(error) { state.withLock { $0 = error } }
        return true
    }
}
