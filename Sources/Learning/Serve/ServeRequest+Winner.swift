import Autodidact
import Composition
import Foundation
import LanguageModel
import RunStore
import Serving
import TaskLibrary
import Tensors
import Texts

extension ServeRequest {
    /// The options with which the source is opened; a run has its own form of weights.
    func modelOptions(forRun isRun: Bool = false) -> ResolvedModel.Options {
        var options = ResolvedModel.Options(conversation: conversation ?? ConversationFormat.automatic)
        options.keepsRunFormat = conversation == nil
        options.precision = learning == nil ? precision : .exact
        if case .model(_, let adapter, let weights) = source {
            options.adapter = adapter
            if !isRun { options.weights = weights }
        }
        if uses8BitWeights { options.weights = .frozenIn8Bits }
        let changesAnswers = learning != nil || solver != nil || attempts != AttemptRequest() || notes != nil || !adapters.isEmpty
        let setsEngine = !backendSettings.isEmpty || limits.context != nil || limits.sequences != nil
        options.hasOtherNeeds = changesAnswers || setsEngine
        return options
    }

    /// The model that the source names, as in other commands, except that `last` skips the rounds of a server.
    ///
    /// - Parameter storeOption: The option that names the store in suggested commands.
    /// - Throws: `BadInput` if an option needs a language model, and the source has only a predictor; `StoreError`.
    func namedModel(in environment: RunEnvironment, storeOption: String, store openStore: () throws -> RunStore) throws -> NamedModel {
        func model(named name: String, prefersRuns: Bool) throws -> NamedModel {
            try NamedModel(name, for: modelOptions(), prefersRuns: prefersRuns, in: environment)
        }
        let (name, prefersRuns): (String, Bool) =
            switch source {
            case .model(let name, _, _): (name, false)
            case .run(let name), .runOrModel(let name): (name, true)
            }
        let hasPredictor: Bool
        do {
            hasPredictor = try environment.winner(named: name, prefersRuns: prefersRuns) != nil
        } catch let error as StoreError where error.isOfMissingRun {
            // Unless a model has the name, this error is thrown again below.
            hasPredictor = false
        }
        guard name == "last" else {
            let mustBeRun = source == .run(name) && !hasPredictor
            return try model(named: mustBeRun ? try openStore().run(named: name).id : name, prefersRuns: prefersRuns)
        }
        if hasPredictor || !prefersRuns {
            let named = try model(named: name, prefersRuns: prefersRuns)
            // A predictor answers, or a model is called `last`.
            if named.result?.run == nil { return named }
            // The run's id, which replaces the name below, has no winner.
            try environment.noteWinner(of: name, prefersRuns: prefersRuns)
        }
        do {
            return try model(named: try lastRun(in: try openStore(), storeOption: storeOption).id, prefersRuns: true)
        } catch let error as StoreError where error.isOfMissingRun && source == .runOrModel(name) {
            let isModel = try FileManager.default.fileExists(atPath: name) || environment.shelf().models.contains { $0.name == name }
            guard isModel else { throw error }
            return try model(named: name, prefersRuns: false)
        }
    }

    /// The newest run that is no round of a server, since a restart must find the same model, and a round's notes may be those of one
    /// application; without learning, a round that trained weights counts.
    private func lastRun(in store: RunStore, storeOption: String) throws -> RunOverview {
        let rounds = try RoundRuns(in: UseStore.isThere(in: store.folder) ? try UseStore(folder: store.folder) : nil)
        let original = try store.runs().first { !rounds.contains($0.manifest) || learning == nil && !$0.manifest.hasNotes }
        let run = try original ?? store.run("last")
        guard original != nil || !run.manifest.hasNotes else {
            throw BadInput(
                "the store has only rounds of a server that learns, whose notes may be those of one application; name the model, "
                    + "as in 'autodidact serve \(run.manifest.model.shellWord) --learn\(storeOption)', or a run by its id")
        }
        return try store.origin(of: run)
    }
}

extension ServerOptions {
    /// Lets clients go on sending the requests that a job's log had.
    mutating func removeTemplate(of job: Job.Header) {
        if let template = job.columns.template, template.isRemoved { removingTemplate = { template.removed(from: $0) } }
    }

    /// Gives chat responses the form of a job's answers.
    ///
    /// - Parameter learns: Whether feedback may teach members and labels that the job did not have.
    mutating func follow(_ job: Job.Header, learns: Bool) {
        shape = learns ? job.shape?.generalised : job.shape
        grammar = shape?.grammar()
        // A memory tells applications apart by their system messages.
        if !learns { removeTemplate(of: job) }
        if !learns, case .labels(let known) = job.responseSpace { labels = known }
        guard job.kind == .calculations else { return }
        computed = { CalculationVerifier.response(for: $0) }
        shape = .number
    }
}
