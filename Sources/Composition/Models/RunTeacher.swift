package import Autodidact
import LanguageModel
package import Remote
import Systems

/// The model that teaches in a run: local, at a training service, or behind an API.
package struct RunTeacher: Sendable {
    package let model: ModelName

    /// The teacher of that name, which is downloaded if it is a model of the hub; nil without a name.
    package init?(_ name: String?, environment: RunEnvironment) async throws {
        guard let name else {
            if environment.teacherKeyFile != nil { throw BadInput("\(KeyPlace.teacher.option) would have no effect without --teacher") }
            return nil
        }
        let shelf = try await environment.shelf(with: [name])
        do { model = try ModelName(name, on: shelf) } catch { throw BadInput("--teacher: \(error)") }
        if model.url == nil, environment.teacherKeyFile != nil {
            throw BadInput("\(KeyPlace.teacher.option) would have no effect: the teacher is local")
        }
    }

    /// Reads the model or connects to it, and refuses prompts of the task that it has no room for.
    package func policy(for task: OpenedTask, levels: [Int], settings: BackendSettings, host: ProgramHost) async throws -> any Policy {
        let environment = host.environment
        let key = try model.url.flatMap { try KeyPlace.teacher.key(in: environment.teacherKeyFile, for: $0) }
        let policy: any Policy, format = ConversationFormat.automatic
        if case .endpoint(let address) = model {
            policy = try await host.endpoint(address, key: key, from: .teacher, conversation: format, settings: settings)
        } else {
            policy = try await MeasuredPolicy(
                model, on: try environment.shelf(), cores: environment.cores, conversation: format, key: key, settings: settings, host: host
            ).policy
        }
        try task.checkPrompts(for: policy, levels: levels)
        return policy
    }

    /// The same with the task and the settings of a run.
    func policy(for run: ComposedRun, host: ProgramHost) async throws -> any Policy {
        try await policy(for: run.task, levels: run.settings.levels, settings: run.backend, host: host)
    }
}
