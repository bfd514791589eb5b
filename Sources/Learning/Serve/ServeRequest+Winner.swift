import Autodidact
import Composition
import LanguageModel
import Predictors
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

    /// The predictor that the source names; nil if it has none, or if an option needs the language model.
    ///
    /// - Throws: `BadInput` if an option needs a language model, and the source has only a predictor.
    func winner(in environment: RunEnvironment) throws -> Winner? {
        let (meant, prefersRuns): (String, Bool) =
            switch source {
            case .model(let name, _, _): (name, false)
            case .run(let name), .runOrModel(let name): (name, true)
            }
        let found: Winner?
        do {
            found = try environment.winner(named: meant, prefersRuns: prefersRuns)
        } catch let error as StoreError where error.isOfMissingRun {
            // `OpenedSource` tries the name as a model's, and else reports this error.
            return nil
        }
        guard found != nil, modelOptions().needsLanguageModel else { return found }
        // `OpenedSource` replaces these names by a run's id, which has no winner.
        if meant == "last" || source == .run(meant) {
            _ = try environment.result(named: meant, prefersRuns: prefersRuns)
            try environment.noteWinner(of: meant, prefersRuns: prefersRuns)
        }
        return nil
    }
}

extension PredictorPolicy {
    /// The predictor of a job, for a server that queues at most `waiting` prompts.
    func served(waiting: Int, job: Job.Header) -> ServedPredictor {
        ServedPredictor(labels: predictor.codec.names, waiting: waiting, limit: job.columns.template?.limit) { conversations in
            try await self.predictor.predictions(for: conversations.map { self.decode(self.prompt(of: $0)) })
        }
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
