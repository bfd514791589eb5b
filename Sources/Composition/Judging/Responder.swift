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
        identity = Self.identity(of: trained.model, weights: hash, conversation: trained.conversation, settings: settings)
    }

    /// The incumbent of the run of this name if the store has one, else the model; it is prompted in its own way.
    init(named name: String, backend: BackendSettings, host: ProgramHost, store: RunStore?) async throws {
        let model = try await host.environment.with(store).resolve(name, for: "--responder", prefersRuns: true)
        try model.run?.manifest.checkResponds(option: "--responder")
        let recorded = try model.run.map { try ResolvedSettings(of: $0.manifest) }
        let role: KeyPlace = recorded == nil ? .judge : .model
        let opened = try await MeasuredPolicy(model, as: role, settings: recorded?.backend ?? backend, host: host)
        policy = opened.policy
        if let settings = recorded?.run {
            identity = Self.identity(of: model.base, weights: opened.weightsHash, conversation: settings.conversation, settings: settings)
        } else {
            identity = model.exactName + opened.weightsHash
        }
    }

    private static func identity(of model: ModelName, weights: String, conversation: String, settings: RunSettings) -> String {
        [model.exactName, weights, conversation, settings.instruction, settings.precision.rawValue].joined(separator: "\u{0}")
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
