import Autodidact
import Foundation
import Predictors
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Texts

/// An evaluation whose task and models are open.
struct PreparedEvaluation: Sendable {
    /// An open model; only a plain evaluation has predictors.
    enum Subject: Sendable {
        case predictor(Predictor)
        case languageModel(MeasuredPolicy)

        var predictor: Predictor? { if case .predictor(let predictor) = self { predictor } else { nil } }
        var measured: MeasuredPolicy? { if case .languageModel(let measured) = self { measured } else { nil } }
    }

    let task: OpenedTask
    /// The same problems with the labels and the token limit of the second model.
    let comparedTask: OpenedTask
    let levels: [Int]
    let subjects: [Subject]
    /// The id of each model that was named as an improvement.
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
    /// The run beside which greedy responses are kept; nil if neither policy is a run in the store.
    let keepingRunID: String?
    let environment: RunEnvironment

    /// The language models among the subjects.
    var policies: [MeasuredPolicy] { subjects.compactMap(\.measured) }

    /// The language models as they answer.
    var models: [AnsweringModel] {
        subjects.enumerated().compactMap { place, subject in subject.measured.map { model(of: $0, at: place) } }
    }

    /// The name of each subject in results.
    var names: [String] {
        subjects.enumerated().map { place, subject in
            switch subject {
            case .predictor(let predictor): improvements[place] ?? predictor.name
            case .languageModel(let measured): model(of: measured, at: place).name
            }
        }
    }

    /// A language model as it answers; if the first has notes, both are decoded in the same way.
    private func model(of policy: MeasuredPolicy, at place: Int) -> AnsweringModel {
        let name = improvements[place] ?? policy.name
        guard let notes, place == 0 || policy.runID == nil else { return AnsweringModel(policy, named: name) }
        return AnsweringModel(policy, named: name, with: notes, isCompared: place > 0)
    }

    /// Measures each subject in turn.
    func measurements() async throws -> [AccuracyMeasurement] {
        let labels = try listedLabels()
        var (measurements, settings) = ([AccuracyMeasurement](), settings)
        for place in subjects.indices {
            let measurement = try await measure(subjectAt: place, settings: settings)
            let owner = subjects.count > 1 ? "for \(shortNames(names)[place]), " : ""
            for note in measurement.notes { environment.notify("note: " + owner + note) }
            if let failure = measurement.failure, subjects.count > 1 { throw failure }
            measurements.append(measurement)
            // Two models are compared on the same problems.
            settings.problems = measurement.result.outcomes.count
        }
        measurements[0].labels = labels
        if !labels.isEmpty, measurements[0].failure == nil, subjects[0].measured != nil {
            let questions: [Question] = measurements[0].greedy.map { $0.problem.question }
            let work = LongWork("scoring labels", of: 0, isCountedBelow: false)
            defer { work.end() }
            measurements[0].probabilities = try await models[0].policy.probabilities(ofLabels: labels, for: questions)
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

    /// The labels of the first model if their probabilities are wanted; else none.
    private func listedLabels() throws -> [String] {
        guard addsProbabilities else { return [] }
        if let predictor = subjects[0].predictor { return try LabelProbabilities.labels(of: predictor, named: names[0]) }
        return try LabelProbabilities.labels(in: task.family.responseSpace, scoredBy: models[0].policy)
    }

    private func measure(subjectAt place: Int, settings: EvaluationSettings) async throws -> AccuracyMeasurement {
        switch subjects[place] {
        case .languageModel(let measured):
            let model = model(of: measured, at: place)
            // The responses of a run belong beside that run, and only the last one keeps any.
            if place == 0 && measured.runID != nil { return try await measure(measured, as: model, on: task, settings: settings) }
            return try await measureKeeping(measured, as: model, on: place == 0 ? task : comparedTask, settings: settings)
        case .predictor(let predictor):
            try settings.validate(prefix: "")
            let family = (place == 0 ? task : comparedTask).family
            let evaluator = Evaluator(family: family, levels: levels, settings: settings, meter: PhaseMeter(clock: environment.world.clock))
            return try await AccuracyMeasurement(of: predictor, on: try evaluator.problems(.heldOut), of: family, settings: settings)
        }
    }

    /// Measures a policy; if it only answers greedily, the responses that are kept beside any run are not computed again.
    private func measureKeeping(_ measured: MeasuredPolicy, as model: AnsweringModel, on task: OpenedTask, settings: EvaluationSettings)
        async throws -> AccuracyMeasurement
    {
        guard settings.temperature == 0, let keepingRunID, let store = try environment.openStore(),
            let kept = try await KeptResponses(
                by: model.policy, weightsHash: model.weightsHash, on: task.family, in: store, notify: environment.notify)
        else { return try await measure(measured, as: model, on: task, settings: settings) }
        var known: [Problem.ID: Completion] = [:]
        let measurement = try await measure(measured, as: model, on: task, settings: settings) { problems in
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
