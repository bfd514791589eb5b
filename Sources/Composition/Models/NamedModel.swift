import Autodidact
import RunStore
import TaskLibrary

/// The model that answers for a name, before anything is downloaded or opened: an improvement's winner, or else a language model.
package struct NamedModel {
    /// The name that the user gave.
    package let name: String
    /// The predictor that answers; nil if a language model does.
    package let winner: Winner?
    /// The run or the export of the language model; nil for other models.
    package let result: TrainedResult?
    /// Nil if it has learned no file.
    package let card: JobCard?
    private let prefersRuns: Bool

    /// Resolves a name; a predictor that has won answers, unless the options need a language model.
    ///
    /// - Parameter prefersRuns: Whether a run takes precedence over a model or a folder of the same name.
    package init(_ name: String, for options: ResolvedModel.Options, prefersRuns: Bool = false, in environment: RunEnvironment) throws {
        self.name = name
        self.prefersRuns = prefersRuns
        winner = try options.needsLanguageModel ? nil : environment.winner(named: name, prefersRuns: prefersRuns)
        result = try winner == nil ? environment.result(named: name, prefersRuns: prefersRuns) : nil
        card = try winner?.card ?? result?.card()
    }

    /// Its language model, which is downloaded if it is on the hub and not in the cache.
    package func languageModel(in environment: RunEnvironment) async throws -> ResolvedModel {
        precondition(winner == nil, "a predictor answers for '\(name)'")
        return try await environment.resolve(name, as: result, prefersRuns: prefersRuns)
    }

    /// The name of the improvement that it was named as; nil for other models, also for a stage that is named by its own id.
    var improvement: String? {
        guard let run = result?.run else { return winner?.name }
        return run.id.hasPrefix(name) ? nil : card?.improvement
    }

    /// Its run, or that of the language model beside its predictor; nil if the store has none.
    var storedRunID: String? { result?.run?.id ?? winner?.storedRunID }

    /// The rows that it was trained, validated or tested on.
    func knownRows() throws -> KnownRows { try winner?.knownRows() ?? result?.knownRows() ?? KnownRows() }
}
