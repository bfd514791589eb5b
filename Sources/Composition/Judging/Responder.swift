import Autodidact
import LanguageModel
import Remote
import RunStore

/// The frozen model whose responses are judged.
struct Responder {
    let policy: any Policy
    /// A text that differs if its responses may.
    let identity: String

    /// A policy in its present state, which was opened with these settings.
    init(_ trained: TrainedPolicy, settings: RunSettings) async throws {
        let hash = try await trained.policy.snapshot().weightsHash
        policy = trained.policy
        identity = [trained.model.exactName, hash, trained.conversation, settings.instruction, settings.precision.rawValue]
            .joined(separator: "\u{0}")
    }

    /// The incumbent of the run of this name if the store has one, else the model; it is prompted in its own way.
    init(named name: String, backend: BackendSettings, host: ProgramHost, store: RunStore?) async throws {
        if !name.contains("/"), let store = try store ?? host.environment.openStore(), let run = try store.run(ifNamed: name) {
            try run.manifest.checkResponds(option: "--responder")
            let opened = try await TrainedPolicy.of(run, holding: try store.incumbent(of: run.id), host: host)
            self = try await Responder(opened, settings: try ResolvedSettings(of: run.manifest).run)
            return
        }
        let model = try await host.environment.resolve(name, for: "--responder")
        let opened = try await MeasuredPolicy(model, as: .judge, settings: backend, host: host)
        (policy, identity) = (opened.policy, model.exactName + opened.weightsHash)
    }
}

extension RunManifest {
    /// Refuses a run whose incumbent cannot write the responses that are judged.
    func checkResponds(option: String) throws {
        if hasNotes { throw BadInput("\(option): run \(runID) wrote notes; name a model, or a run that trained weights") }
        guard try judging != nil else { return }
        throw BadInput("\(option): run \(runID) trained a judge, which writes no answers; name a model that answers with --responder")
    }
}

extension TrainedPolicy {
    /// The model of a run, opened with the run's settings, in one of its states.
    static func of(_ run: RunOverview, holding snapshot: PolicySnapshot, host: ProgramHost) async throws -> TrainedPolicy {
        let settings = try ResolvedSettings(of: run.manifest)
        let trained = try await TrainedPolicy(
            run.manifest.exactModel, settings: settings.run, backend: settings.backend, environment: host.environment, host: host)
        try await trained.policy.restore(snapshot)
        return trained
    }
}
