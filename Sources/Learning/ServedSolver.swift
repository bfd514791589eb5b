import Autodidact
import Backends
import Composition
import RunStore
import Serving
import Systems

extension ServeRequest {
    /// Opens the solver of a server; nil if none is named.
    ///
    /// Its task is `solverTask`, else that of `learning`, else that of the run that is served.
    func servedSolver(for model: ServedModel, host: ProgramHost, store openStore: () throws -> RunStore?) async throws -> ServedSolver? {
        guard let resolved = try solver?.resolved() else { return nil }
        let task: OpenedTask?
        if let named = solverTask ?? learning.flatMap({ $0.task.name == nil ? nil : $0.task }) {
            task = try OpenedTask(named, programs: host).with(maximumTokens: named.maximumTokens ?? 0)
        } else if let manifest = model.run, learning == nil || resolved.usesTask {
            task = try OpenedTask(of: manifest, movedTo: nil, programs: host)
                .with(maximumTokens: try ResolvedSettings(of: manifest).run.maximumTokens)
        } else {
            task = nil
        }
        if let task { try await host.prepare(judging: task) }
        let policy = EmbeddedPolicy(
            model.directory, name: model.name, conversation: model.conversation, adapter: model.adapter, cores: host.environment.cores)
        let opened = try await resolved.opened(by: policy, on: task, of: model.run?.runID, host: host, store: openStore)
        if learning == nil, !resolved.requires(.tests), task == nil { try await host.prepare() }
        host.environment.notify("note: chat requests are answered by solver \(opened.card.slug), unless they state a reasoning_effort")
        var served = ServedSolver(opened.plan, name: opened.card.slug, resamples: opened.card.resamples)
        if let family = task?.family {
            served.answer = { family.answer(in: $0, to: $1) }
            (served.decoding, served.responseTokens) = (Decoding(of: family), family.card.maximumCompletionTokens)
        }
        return served
    }
}
