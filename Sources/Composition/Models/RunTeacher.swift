package import Autodidact
import LanguageModel
package import Remote
import Systems

/// The model that teaches in a run: local, at a training service, or behind an API.
package struct RunTeacher: Sendable {
    /// The key among a manifest's versions whose presence says that a teacher without a chat template has the format `lines`.
    static let linesKey = "teacher's fallback format"

    let resolved: ResolvedModel
    package var model: ModelName { resolved.base }
    /// A name that keeps its meaning, which `last` does not.
    package var exactName: String { resolved.exactName }

    /// The teacher of that name, which is downloaded if it is a model of the hub; nil without a name.
    package init?(_ name: String?, environment: RunEnvironment) async throws {
        guard let name else {
            if environment.teacherKeyFile != nil { throw BadInput("\(KeyPlace.teacher.option) would have no effect without --teacher") }
            return nil
        }
        resolved = try await environment.resolve(name, for: "--teacher")
        if model.url == nil, environment.teacherKeyFile != nil {
            throw BadInput("\(KeyPlace.teacher.option) would have no effect: the teacher is local")
        }
    }

    /// Reads the model or connects to it, under the host's budget.
    package func policy(settings: BackendSettings, endsLines: Bool, host: ProgramHost) async throws -> any Policy {
        let options = ResolvedModel.Options(conversation: ConversationFormat.name(ConversationFormat.automatic, endsLines: endsLines))
        return host.budgeted(try await MeasuredPolicy(resolved, options, as: .teacher, settings: settings, host: host).policy, of: model)
    }

    /// The same, and refuses prompts of the task that it has no room for.
    ///
    /// - Parameters:
    ///   - instruction: The system message of questions that have none of their own; empty for none.
    ///   - endsLines: Whether a teacher without a chat template has the format `lines`.
    package func policy(
        for task: OpenedTask, levels: [Int], instruction: String, endsLines: Bool, settings: BackendSettings, host: ProgramHost
    ) async throws -> any Policy {
        let paid = try await policy(settings: settings, endsLines: endsLines, host: host)
        // A run is prompted with its own instruction.
        let instructed = instruction.isEmpty || resolved.run != nil ? paid : InstructedPolicy(wrapped: paid, instruction: instruction)
        try task.checkPrompts(for: instructed, levels: levels, in: [.train, .heldOut])
        return instructed
    }

    /// The same with the task and the settings of a run.
    func policy(for run: ComposedRun, endsLines: Bool, host: ProgramHost) async throws -> any Policy {
        try await policy(
            for: run.task, levels: run.settings.levels, instruction: run.settings.instruction, endsLines: endsLines,
            settings: run.backend, host: host)
    }
}

/// A policy that gets a system message before every conversation that has none.
private struct InstructedPolicy: ForwardingPolicy {
    let wrapped: any Policy
    let instruction: String

    func prompt(for text: String) throws -> [TokenID] { try prompt(of: AskedConversation([ConversationTurn(.user, text)])) }

    func prompt(of conversation: AskedConversation) throws -> [TokenID] {
        var instructed = conversation
        if !conversation.turns.contains(where: { $0.speaker == .system }) {
            instructed.turns.insert(ConversationTurn(.system, instruction), at: 0)
        }
        return try wrapped.prompt(of: instructed)
    }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await wrapped.sample(requests, options: options)
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await wrapped.logprobs(of: sequences) }
}
