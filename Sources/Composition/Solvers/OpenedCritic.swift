package import Autodidact
import Backends
package import Foundation
import LanguageModel
import Remote
import Reports
package import RunStore
import Texts

/// A model that rates responses: the judge or the critic of a run, an exported one, or any model with logprobs.
struct OpenedCritic {
    let policy: any Policy
    let rating: Rating
    /// A text that differs if the ratings may.
    let identity: String

    /// Opens the judge or the critic of the run of this name if there is one, else the model.
    init(_ name: String, host: ProgramHost, store openStore: () throws -> RunStore?) async throws {
        let store = name.contains("/") ? nil : try openStore()
        let environment = host.environment.with(store)
        let model = try await environment.resolve(name, for: "--critic", prefersRuns: true)
        if case .stored(let run, let store)? = model.result {
            let kept = try run.manifest.judging == nil ? try store.companion(Companion.criticRole, of: run) : nil
            let card = try JudgeCard(of: run, companion: kept, in: store)
            try card?.checkJudgesAnswers()
            var options = ResolvedModel.Options()
            options.critic = kept
            let opened = try await MeasuredPolicy(model, options, settings: try ResolvedSettings(of: run.manifest).backend, host: host)
            policy = card.map { ModelJudge(opened.policy, asking: $0.question) } ?? opened.policy
            rating = card?.question.rating ?? .verdict
            identity = opened.weightsHash
            environment.notify(
                "note: rating by the \(kept?.role ?? "judge") of run \(run.id), which was trained on task '\(run.manifest.task)'"
                    + (card.map { "; it " + $0.summary } ?? ""))
            return
        }
        guard case .here(let place) = model.base else {
            throw BadInput("--critic: '\(model.base.name)' is remote; name a run or a local model")
        }
        if let card = try model.judgeCard() {
            let opened = try card.judge(model, environment: environment)
            policy = opened.judge
            rating = card.question.rating
            identity = opened.weightsHash + card.question.digest
            environment.notify(card.note(on: name))
            return
        }
        let opened = try await MeasuredPolicy(model, settings: BackendSettings(), host: host)
        policy = opened.policy
        identity = opened.weightsHash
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
