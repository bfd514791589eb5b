import Autodidact
import Backends
import Composition
import Remote
import RunStore
import Serving
import Systems

extension ServeRequest {
    /// Opens the solver of a server; nil if none is named.
    ///
    /// Its task is `solverTask`, else that of `learning`, else that of the run that is served.
    /// - Parameter endpoint: The model of a source that is behind an API.
    func servedSolver(for source: OpenedSource, endpoint: (any Policy)?, host: ProgramHost, store openStore: () throws -> RunStore?)
        async throws -> ServedSolver?
    {
        guard let resolved = try solver?.resolved() else { return nil }
        try checkWeights(for: resolved)
        let task: OpenedTask?
        if let named = solverTask ?? learning.flatMap({ $0.task.name == nil ? nil : $0.task }) {
            let served = source.resolved.result ?? source.trainedWeights
            task = try await host.task(named, for: try TaskReading(for: [served])).with(maximumTokens: named.maximumTokens ?? 0)
        } else if let manifest = source.run, learning == nil || resolved.usesTask {
            task = try OpenedTask(of: manifest, in: try openStore(), programs: host)
                .with(maximumTokens: try ResolvedSettings(of: manifest).run.maximumTokens)
        } else {
            task = nil
        }
        if let task { try await host.prepare(judging: task) }
        var policy: any Policy
        if case .local(let model) = source.backend {
            let specialist = resolved.requires(.adapter) ? model.namedAdapters.first?.adapter : nil
            policy = EmbeddedPolicy(
                model.directory, name: model.facts.name, conversation: model.conversation, adapter: model.adapter ?? specialist,
                cores: host.environment.cores)
        } else if let model = source.onDevice {
            policy = model.opened.policy
        } else if let endpoint {
            policy = endpoint
        } else {
            preconditionFailure("a source behind an API is connected before its solver is opened")
        }
        if let notebook = source.notebook { policy = NotedPolicy(policy, notebook: notebook, isAtEndpoint: endpoint != nil) }
        let opened = try await resolved.opened(by: policy, on: task, of: source.run?.runID, host: host, store: openStore)
        if learning == nil, !resolved.requires(.tests), task == nil { try await host.prepare() }
        host.environment.notify("note: chat requests are answered by solver \(opened.card.slug), unless they state a reasoning_effort")
        var served = ServedSolver(opened.plan, name: opened.card.slug, resamples: opened.card.resamples)
        if let family = task?.family {
            served.answer = { family.answer(in: $0, to: $1) }
            served.responseTokens = family.card.maximumCompletionTokens
            // The responses of an endpoint cannot be held to a set of labels.
            if endpoint == nil { served.decoding = Decoding(of: family) }
        }
        return served
    }

    /// Refuses learning and named adapters beside a solver that holds the weights with which the server began.
    private func checkWeights(for solver: ResolvedSolver) throws(BadInput) {
        guard [.hiddenStates, .training, .adapter].contains(where: solver.requires) else { return }
        let reason = "solver '\(solver.card.slug)' reads one fixed set of weights"
        if learning != nil { throw BadInput("\(reason), which does not go with --learn; leave one out") }
        if adapters.count > (solver.requires(.adapter) ? 1 : 0) {
            throw BadInput("\(reason); serve one adapter with --adapter DIR, or leave the solver out")
        }
    }
}
