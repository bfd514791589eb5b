import Autodidact
import Composition
import Foundation
import Improvement
import Remote
import Reports
import RunStore
import Texts

extension LearningServer {
    /// Restores the state of the last server that learned in front of this fallback.
    ///
    /// - Parameter given: The result that the owner has named; nil to continue, or to start from nothing.
    /// - Throws: `BadInput` if the store has learned for another model; `StoreError.learnsAlready` if another server learns in it.
    static func takingOver(
        _ fallback: OpenAIAddress, for request: ServeRequest, learning: LearningRequest, given: LocalModel?,
        encoder: (any SentenceEncoder)?, host: ProgramHost, runs: RunStore
    ) async throws -> (LearningServer, LocalModels) {
        let fewest = 2 * RoundCalls.smallestTest(for: request.sure ?? given?.model.accuracy ?? LocalModels.defaultSure)
        guard learning.window >= fewest else {
            throw BadInput("--learn-from is \(learning.window), and a round needs \(fewest) requests; raise it, or lower --sure")
        }
        let now = host.environment.world.clock.secondsSince1970()
        let store = try OpenedStore(runs)
        let models = try LocalModels(
            in: runs.folder, fallback: fallback.model, sure: request.sure, waiting: request.limits.waiting, host: host)
        guard try store.use.firstServed() ?? models.first == models.first else {
            throw BadInput(
                "the store '\(runs.folder.path)' has learned for another model, or without --fallback; name a separate store with --store")
        }
        try await models.restore(from: store.use, given: given, at: now)
        var start = given?.model ?? (models.current.identifier == models.record.start ? models.current.model?.model : nil)
        if start == nil, let name = models.record.start.flatMap({ models.record.given[$0] }) {
            do { start = try await SureModel(named: name, host: host) } catch  where !(error is CancellationError) {
                host.environment.notify(
                    "warning: new models will lack the rows of \(name), which cannot be read: \(errorMessage(for: error))")
            }
        }
        let embeddings = request.embeddings.flatMap { ModelName.isRemote($0) ? nil : $0 }
        let rounds = try TakeoverRounds(models, start: start, learning: learning, embeddings: embeddings, runs: runs)
        if learning.isPrivate {
            host.environment.notify("note: --private-memory keeps users' requests from the weights, so no new model is trained")
        } else if models.current.model == nil {
            host.environment.notify(
                "note: the fallback answers everything until a local model is certified to agree in \(Figures.percent(models.sure)) of its "
                    + "sure answers; --sure changes that")
        }
        var request = request
        request.sure = models.sure
        let server = try await LearningServer(
            request, learning: learning, parts: Parts(rounds: rounds, name: request.name ?? fallback.model, upstream: fallback.url),
            store: store, encoder: encoder, environment: host.environment)
        return (server, models)
    }
}
