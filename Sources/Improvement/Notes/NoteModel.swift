import Autodidact
import Composition
import LanguageModel
import Remote
import Systems
import TaskLibrary
import Texts

/// The frozen model that all stages of notes share, with its teacher; both are opened once and paid from one budget.
struct NoteModel {
    let trained: TrainedPolicy
    let policy: NotedPolicy
    let backend: BackendSettings
    let instruction: String
    /// The user's own settings that apply to notes.
    let overrides: [String: String]
    /// The settings of the recipe with those.
    let settings: PromptNotes.Settings
    /// The state before any stage.
    let base: PolicySnapshot
    private let named: RunTeacher?
    private(set) var teacher: (any Policy)?

    init(_ name: String, request: ImprovementRequest, instruction: String, notebook: Notebook, host: ProgramHost) async throws {
        let own = PromptNotes.settingLines.map(\.key)
        let overrides = request.overrides.filter { key, _ in
            if key.hasPrefix("recipe.") { return own.contains(key) }
            return request.means == .notes || !["adapter.", "training."].contains(where: key.hasPrefix)
        }
        let named = try await RunTeacher(request.teacher, environment: host.environment)
        host.keepPaidAnswers()
        let assignments = overrides.merging(["instruction": instruction]) { $1 }.map { "\($0)=\($1)" }.sorted()
        let resolved = try ResolvedSettings(of: PromptNotes.self, changes: SettingsChanges(assignments: assignments))
        if resolved.run.adapter.isUsed { throw BadInput("--set adapter.rank would have no effect: notes train no weights") }
        trained = try await TrainedPolicy(
            noting: name, notebook: notebook, settings: resolved.run, endsLines: overrides["conversation"] == nil,
            backend: resolved.backend, host: host
        ) {
            try resolved.backend.validate(for: Set([$0.place, named?.model.place].compactMap(\.self)))
        }
        guard let policy = trained.policy as? NotedPolicy else { preconditionFailure("the model was opened with a notebook") }
        backend = resolved.backend
        self.policy = policy
        base = policy.snapshot()
        self.instruction = instruction
        self.overrides = trained.statingLines(in: overrides)
        self.named = named
        let changes = overrides.filter { own.contains($0.key) }.map { "\($0.dropFirst("recipe.".count))=\($1)" }
        settings = try SettingsChanges(assignments: changes).applied(to: SettingsTree(defaults: PromptNotes.Settings())).resolved()
    }

    /// Opens the teacher, if there is one.
    mutating func openTeacher(for task: OpenedTask, host: ProgramHost) async throws {
        teacher = try await named?.policy(for: task, levels: [], instruction: instruction, endsLines: true, settings: backend, host: host)
    }

    /// The mean cost of answering some training rows, and the share of their responses that the token limit left without an answer.
    ///
    /// - Throws: `BadInput` if most of the rows get no verdict.
    func trial(on family: any TaskFamily, meter: SpendingMeter) async throws -> (cost: Spending, cutOffShare: Double) {
        let answers = GreedyAnswers(family: family, policy: policy), before = meter.spent
        let episodes = try await answers.episodes(on: try answers.problems(.train, atMost: 8))
        if case let failed = episodes.filter({ $0.verdict.reward == nil }), 2 * failed.count > episodes.count {
            throw BadInput("\(failed.count) of \(episodes.count) trial rows got no verdict: \(failed[0].verdict.feedback)")
        }
        var cost = 1 / Double(episodes.count) * (meter.spent - before)
        cost.calls = max(1, cost.calls)
        let cutOff = episodes.count { $0.stopReason == .length && JudgedResponse.said(in: $0.response) == nil }
        return (cost, Double(cutOff) / Double(episodes.count))
    }
}
