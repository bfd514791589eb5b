import Autodidact
import Foundation
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Texts

/// An evaluation whose task and models are open.
struct PreparedEvaluation: Sendable {
    let task: OpenedTask
    /// The same problems with the labels and the token limit of the second policy.
    let comparedTask: OpenedTask
    let levels: [Int]
    let policies: [MeasuredPolicy]
    /// The id of each policy that was named as an improvement.
    let improvements: [String?]
    /// The notes of the first policy.
    let notes: GivenNotes?
    let settings: EvaluationSettings
    /// The most tokens of a response; nil for the task's limit.
    let maximumTokens: Int?
    /// The file for the greedy responses.
    let listing: URL?
    /// Whether that file gets each label's probability.
    let addsProbabilities: Bool
    /// The run beside which the greedy responses of the second policy are kept; nil if neither policy is a run in the store.
    let keepingRunID: String?
    let environment: RunEnvironment

    /// The policies as they answer; if the first has notes, both are decoded in the same way.
    var models: [AnsweringModel] {
        policies.enumerated().map { place, policy in
            let name = improvements[place] ?? policy.name
            guard let notes, place == 0 || policy.runID == nil, !(policy.policy is PredictorPolicy) else {
                return AnsweringModel(policy, named: name)
            }
            return AnsweringModel(policy, named: name, with: notes, isCompared: place > 0)
        }
    }

    /// Measures each policy in turn.
    func measurements() async throws -> [AccuracyMeasurement] {
        let labels = try listedLabels()
        var (measurements, settings) = ([AccuracyMeasurement](), settings)
        for (policy, model) in zip(policies, models) {
            let measurement =
                if measurements.isEmpty {
                    try await measure(policy, as: model, on: task, settings: settings)
                } else {
                    try await measureCompared(policy, as: model, settings: settings)
                }
            if let note = measurement.note { environment.notify(note) }
            if let failure = measurement.failure, policies.count > 1 { throw failure }
            measurements.append(measurement)
            // Two models are compared on the same problems.
            settings.problems = measurement.result.outcomes.count
        }
        measurements[0].labels = labels
        if !labels.isEmpty, measurements[0].failure == nil {
            let questions: [Question] = measurements[0].greedy.map { $0.problem.question }
            let work = LongWork("scoring labels", of: 0, isCountedBelow: false)
            defer { work.end() }
            measurements[0].probabilities = try await LabelProbabilities.values(of: labels, for: questions, by: models[0].policy)
        }
        return measurements
    }

    /// A solver with the names under which its outcome is reported.
    typealias Way = (plan: SolvingPlan, effort: Effort, named: EffortOutcome.Named?)

    /// Measures a solver with the first policy.
    ///
    /// - Returns: The outcome, and the endpoint's error if one ended the measurement early.
    func outcome(of way: Way) async throws -> (outcome: EffortOutcome, failure: OpenAIError?) {
        let (family, measured, model) = (task.family, policies[0], models[0]), view = display(of: model)
        defer { view.close() }
        let evaluator = Evaluator(
            family: family, levels: levels, settings: EvaluationSettings(problems: settings.problems),
            maximumTokens: (maximumTokens ?? family.card.maximumResponseTokens) + 1, meter: PhaseMeter(clock: environment.world.clock),
            events: { view.receive($0) })
        let (problems, end) = (try evaluator.problems(.heldOut), EarlyEnd(of: task.family))
        let measurement = try await evaluator.measure(
            way.plan, by: model.policy, on: problems, isGrowing: measured.budget == nil,
            endingWhere: measured.endpoint == nil ? nil : end.isPlanned)
        if let note = end.note(measured: measurement.solutions.count, of: problems.count, budget: measured.budget) {
            environment.notify("note: " + note)
        }
        let outcome = try EffortOutcome(
            measurement, of: way.effort, named: way.named, model: measured.policy, name: model.name, task: family.card.slug,
            problems: problems, job: (family as? JobTask)?.job.header, votedBy: task.file?.votedBy)
        return (outcome, end.failure)
    }

    /// The labels of the first policy if their probabilities are wanted; else none.
    private func listedLabels() throws -> [String] {
        guard addsProbabilities else { return [] }
        let model = models[0]
        if let predicting = model.policy as? PredictorPolicy {
            return try LabelProbabilities.labels(of: predicting.predictor, named: model.name)
        }
        return try LabelProbabilities.labels(in: task.family.responseSpace, scoredBy: model.policy)
    }

    /// Measures the second policy; if it only answers greedily, the responses that are kept beside any run are not computed again.
    private func measureCompared(_ measured: MeasuredPolicy, as model: AnsweringModel, settings: EvaluationSettings) async throws
        -> AccuracyMeasurement
    {
        guard settings.temperature == 0, let keepingRunID, let store = try environment.openStore(),
            let kept = try await KeptResponses(
                by: model.policy, weightsHash: model.weightsHash, on: comparedTask.family, in: store, notify: environment.notify)
        else { return try await measure(measured, as: model, on: comparedTask, settings: settings) }
        var known: [Problem.ID: Completion] = [:]
        let measurement = try await measure(measured, as: model, on: comparedTask, settings: settings) { problems in
            known = try kept.read(for: problems, beside: try store.allRunIDs())
            let count = problems.count { known[$0.id] != nil }
            if count > 0 { environment.notify("Reusing \(counted(count, "response")) that \(shortName(model.name)) has given before.") }
            return known
        }
        try kept.add(measurement.greedy.filter { known[$0.problem.id] == nil }, beside: keepingRunID)
        return measurement
    }

    private func measure(
        _ measured: MeasuredPolicy, as model: AnsweringModel, on task: OpenedTask, settings: EvaluationSettings,
        known: ([Problem]) throws -> [Problem.ID: Completion] = { _ in [:] }
    ) async throws -> AccuracyMeasurement {
        let view = display(of: model)
        defer { view.close() }
        return try await evaluation(
            of: measured, as: (model.policy, model.weightsHash), on: task.family, levels: levels, settings: settings,
            maximumTokens: maximumTokens, clock: environment.world.clock, events: { view.receive($0) }, known: known)
    }

    /// The display of a model's progress.
    func display(of model: AnsweringModel) -> any ProgressDisplay {
        environment.display(titled: "\(shortName(model.name)) on \(task.family.card.slug)")
    }
}
