import Autodidact
public import Composition
import Foundation
import Predictors
public import Reports
public import RunStore
import Texts

extension ImprovedModel {
    /// Opens the winner of an improvement in a store, or the model of a run that has learned rows.
    ///
    /// ```swift
    /// let model = try await ImprovedModel(named: "last", in: store)
    /// print(model.name, model.result?.headline ?? "untested")
    /// ```
    ///
    /// - Parameter name: An id, a prefix of one, or `last`.
    public init(named name: String, in store: RunStore, environment: RunEnvironment = RunEnvironment()) async throws {
        self = try await ModelError.catching(as: .invalidModel, property: "name") {
            try await Self.open(name, in: store, environment: environment.with(store), trainedWith: nil)
        }
    }

    /// The final test of its improvement, with scores, intervals and baselines; nil if it is untested, or was opened from an export.
    public var result: ImprovementResult? { (origin as? StoredModel)?.result }

    /// - Parameter input: The input on which it has just been trained; nil for a model that is opened by its name.
    static func open(_ name: String, in store: RunStore, environment: RunEnvironment, trainedWith input: Training.Input?) async throws
        -> ImprovedModel
    {
        var origin = StoredModel(store: store, environment: environment)
        switch try store.entry(named: name) {
        case .run(let run): origin.id = run.id
        case .improvement(let improvement, _): (origin.id, origin.result) = (improvement.id, improvement.result)
        }
        var source = try await AnswerSource(named: origin.id, environment: environment)
        if let input {
            origin.result = origin.result.map(input.wording.result)
            if let scratch = input.scratch, store.folder.path.hasPrefix(scratch.url.path) { origin.scratch = scratch }
            // A training that was stopped must end soon.
            source.calibrates = false
        }
        guard let card = source.card else {
            throw BadInput("run \(origin.id) has learned a built-in task, and no rows; serve it to get its answers")
        }
        if source.languageModel?.base.url != nil {
            throw BadInput("the model of \(origin.id) is remote; use 'autodidact apply', or serve it")
        }
        let answerer = try await ProgramHost.with(source.confinement, in: environment) { try await Answerer(source, host: $0) }
        if origin.result == nil && source.languageModel == nil { origin.untestedPredictor = answerer.weights }
        if let warning = answerer.columns.sure?.warning { environment.notify(warning) }
        return ImprovedModel(answerer.model, named: answerer.name, card: card, rule: answerer.columns.sure, origin: origin)
    }

    /// Opens an export as `apply` does, so that its language model runs on the environment's device.
    static func open(exportAt url: URL, environment: RunEnvironment) async throws -> ImprovedModel {
        try await ModelError.catching(as: .invalidModel, property: "url") {
            let source = try await AnswerSource(named: url.path, environment: environment)
            guard let card = source.card else {
                throw BadInput("'\(url.path.shown)' has no \(JobCard.fileName); name the export of a model that was trained on your rows")
            }
            let answerer = try await ProgramHost.with(in: environment) { try await Answerer(source, host: $0) }
            return ImprovedModel(
                answerer.model, named: answerer.name, card: card, rule: answerer.columns.sure, origin: ExportedFiles(url: url))
        }
    }
}

/// An improvement or a run in a store.
private struct StoredModel: ModelOrigin {
    var id = ""
    var result: ImprovementResult?
    let store: RunStore
    let environment: RunEnvironment
    /// Keeps a temporary store until the model is released.
    var scratch: ScratchFolder?
    /// The identity of the predictor if its improvement was not finished, so that a resumption may replace it.
    var untestedPredictor: String?

    func export(to folder: URL) async throws {
        if let untestedPredictor, try store.winner(named: id)?.predictor(cores: environment.cores).identity != untestedPredictor {
            throw ModelError(.invalidModel, "improvement \(id) was resumed, and has replaced this model; open it again by that name")
        }
        var request = ExportRequest(run: id)
        request.model = try ImprovedModel.newFolder(folder).path
        do { _ = try await request.run(in: store, environment: environment) } catch let error as BadInput {
            throw ModelError(.invalidModel, error.description)
        }
    }
}
