import Autodidact
import Foundation
import RunStore
import Systems
import TaskLibrary
import Texts

extension RunRequest {
    /// The request with the options that `--judging` reads in its own way turned into settings; unchanged if nothing is judged.
    ///
    /// `--preferences` gives the truth, `--feedback` the feedback that is judged, and `--rubric` is the judge's unless a model verifies.
    /// - Parameter recorded: The settings of a resumed run.
    /// - Returns: Also the assignments that hold unless the user chose otherwise; nil if nothing is judged.
    func judgingOptions(of recipe: any Recipe.Type, recorded: String = "{}") throws -> (request: RunRequest, defaults: [String]?) {
        let form = try ResolvedSettings(of: recipe, json: recorded, changes: changes, validating: false).form
        guard form.judging.enabled else { return (self, nil) }
        var (request, defaults) = (self, [String]())
        let feedback = "attempts.feedback"
        request.settings = settings.map { SettingsChanges.key(of: $0) == feedback ? $0.replacing(feedback, with: "judging.feedback") : $0 }
        if task.judgePlace == nil, let rubric = try task.readRubric() {
            request.settings.append("judging.rubric=" + rubric.text)
            request.task.rubric = nil
        }
        if let preferences {
            request.settings.append("judging.preferences=" + URL(fileURLWithPath: preferences).standardizedFileURL.path)
            request.preferences = nil
            let rows = try PreferenceFile(try OpenedPreferences.bytes(of: preferences), named: preferences).preferences
            if form.judging.asked.kind == .verdict, rows.allSatisfy(\.isPair) { defaults.append("judging.question=comparison") }
        }
        return (request, defaults)
    }
}

extension ComposedRun {
    /// The key of a manifest's versions for the digest that names the file of the judged samples.
    static let responsesKey = "responses"

    /// Whether the run trains a judge.
    package var isJudging: Bool { task.pendingJudging != nil }

    /// Gives a new run its responses to judge; `trained` must be in the state that the run starts from.
    ///
    /// - Returns: The digest of its samples; nil if it has none.
    func gatherResponses(for trained: TrainedPolicy, in store: RunStore, host: ProgramHost) async throws -> String? {
        guard let source = task.pendingJudging?.source else { return nil }
        var responder: Responder?
        if source.needsResponder {
            if source.settings.responder.isEmpty { try parent?.checkResponds(option: "--from") }
            responder = try await self.responder(of: source, starting: trained, in: store, host: host)
        }
        let digest = responder.map { source.digest(ofResponder: $0.identity) }
        try await fill(for: trained, digest: digest, in: store, host: host) { responder?.policy ?? trained.policy }
        return digest
    }

    /// Gives a resumed run the responses that it began with; they are sampled again if their file is gone.
    func gatherResponses(for trained: TrainedPolicy, resuming manifest: RunManifest, in store: RunStore, host: ProgramHost) async throws {
        guard let source = task.pendingJudging?.source else { return }
        try await fill(for: trained, digest: manifest.versions[Self.responsesKey], in: store, host: host) {
            if manifest.parentRun != nil || manifest.hasNotes {
                let optimizer = try store.incumbent(of: manifest.runID).optimizer
                try await trained.policy.restore(PolicySnapshot(weights: try store.baseWeights(of: manifest.runID), optimizer: optimizer))
            }
            return try await responder(of: source, starting: trained, in: store, host: host).policy
        }
        guard manifest.versions["verifier"] != family.verifier.version else { return }
        throw BadInput(
            "the responses that run \(manifest.runID) judges have changed; restore "
                + (source.settings.preferences.isEmpty ? "its responder and its verifier" : "'\(source.settings.preferences.shown)'")
                + " and resume, or start a new run")
    }

    private func responder(of source: ResponseSource, starting trained: TrainedPolicy, in store: RunStore, host: ProgramHost) async throws
        -> Responder
    {
        let name = source.settings.responder
        return name.isEmpty
            ? try await Responder(trained, settings: settings)
            : try await Responder(named: name, backend: backend, host: host, store: store)
    }

    private func fill(
        for trained: TrainedPolicy, digest: String?, in store: RunStore, host: ProgramHost, responder: () async throws -> any Policy
    ) async throws {
        guard let pending = task.pendingJudging else { return }
        let judging = form.judging
        let evaluation = settings.evaluation
        var demand = PendingJudging.Demand(
            judges: [trained.policy], levels: settings.levels, counts: [.train: (judging.problems, 2)], question: judging.asked)
        demand.counts[.heldOut] = (evaluation.problems, settings.gate.enabled ? Gate(settings: settings.gate).fewestProblems(atLook: 1) : 1)
        if evaluation.sealedProblems > 0 { demand.counts[.sealed] = (max(2, evaluation.sealedProblems), 1) }
        // The store deletes this folder with the last run on the task's file.
        let folder = store.votes(of: taskFile?.contentHash ?? ContentHash.hexadecimal(of: family.card.slug))
        try await pending.fill(
            demand, cache: digest.map { folder.appendingPathComponent("responses-\($0.filter(\.isHexDigit)).json") },
            environment: host.environment, responder: responder)
    }
}
