package import Autodidact
package import Foundation
import LanguageModel
import Remote
import Reports
package import RunStore
import Texts

/// A model that rates responses: the critic of a run, an exported one, or any model with logprobs.
struct OpenedCritic {
    let policy: any Policy
    let rating: Rating
    /// A text that differs if the ratings may.
    let identity: String

    /// Opens the critic of the run of this name if there is one, else the model.
    init(_ name: String, host: ProgramHost, store openStore: () throws -> RunStore?) async throws {
        let environment = host.environment
        // A run's id has no slash.
        if !name.contains("/"), let store = try openStore(), try name == "last" || store.runs().contains(where: { $0.id.hasPrefix(name) }) {
            let run = try store.run(name), kept = try store.companion(Companion.criticRole, of: run)
            let settings = try ResolvedSettings(of: run.manifest)
            let trained = try await TrainedPolicy(
                run.manifest.exactModel, settings: settings.run, backend: settings.backend, environment: environment, host: host)
            try await trained.policy.restore(try store.snapshot(of: kept))
            (policy, rating, identity) = (trained.policy, kept.rating ?? .verdict, kept.weightsHash)
            environment.notify("note: rating by the critic of run \(run.id), which was trained on task '\(run.manifest.task)'")
            return
        }
        let shelf = try await environment.shelf(with: [name]), model: ModelName
        do { model = try ModelName(name, on: shelf) } catch { throw BadInput("--critic names no run, and \(error)") }
        guard case .here(let place) = model else {
            throw BadInput("--critic: '\(model.name)' is remote; name a run or a local model")
        }
        let measured = try await MeasuredPolicy(
            model, on: shelf, cores: environment.cores, conversation: ConversationFormat.automatic, key: nil, settings: .init(), host: host)
        (policy, identity) = (measured.policy, measured.weightsHash)
        rating = try CompanionFile.read(in: place.folder)?.rating ?? .verdict
    }
}

/// The file in an exported companion's folder that states its role, and the question by which it rates.
package enum CompanionFile {
    private static let name = "autodidact-companion.json"

    package static func write(_ companion: Companion, in folder: URL) throws {
        try SystemDisk().writeAtomically(Data((try jsonText(companion) + "\n").utf8), to: folder.appendingPathComponent(name))
    }

    /// The companion in a model's folder; nil if the model is none.
    static func read(in folder: URL) throws -> Companion? {
        let file = folder.appendingPathComponent(name)
        guard SystemDisk().exists(file) else { return nil }
        do { return try JSONDecoder().decode(Companion.self, from: try SystemDisk().read(file)) } catch is DecodingError {
            throw BadInput("\(file.path) does not describe a critic; export it again")
        }
    }
}

extension RunStore {
    /// The policy that a run has kept in a role.
    ///
    /// - Throws: `BadInput` with the run's roles if it has no such policy.
    package func companion(_ role: String, of run: RunOverview) throws -> Companion {
        let kept = try companions(of: run.id).filter(\.isPolicy)
        if let companion = kept.first(where: { $0.role == role }) { return companion }
        let remedy =
            kept.isEmpty
            ? "critics are kept by recipes that train one, such as reward-ranker, from generations that pass the safety checks"
            : "it has \(kept.map { "'\($0.role)'" }.joined(separator: ", "))"
        throw BadInput("run \(run.id) of \(run.manifest.recipe) has kept no '\(role.shown)'; \(remedy)")
    }
}
