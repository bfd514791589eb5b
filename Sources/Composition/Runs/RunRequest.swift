public import Autodidact
public import RunStore
import TaskLibrary

/// A self-improvement run, with its recipe, model and task by name: the arguments of `autodidact run`.
///
/// ```swift
/// let request = RunRequest(recipe: "grpo", model: "seedling", task: TaskRequest("countdown"), settings: ["generations=3"])
/// let (manifest, summary) = try await request.run(in: store, environment: RunEnvironment(notify: { print($0) }))
/// print(manifest.runID, summary.before.meanAtK().value, "→", summary.after.meanAtK().value)
/// ```
public struct RunRequest: Sendable, Hashable, Codable {
    /// The recipe; nil for `grpo`.
    public var recipe: String?
    /// A model's name, directory, name at the hub or address at a training service; nil for the parent's model, else `seedling`.
    public var model: String?
    /// The task to practise.
    public var task: TaskRequest
    /// The path of a file of preferences.
    public var preferences: String?
    /// The run whose incumbent is the base of this run: its id, a prefix of the id, or `last`.
    public var parentRun: String?
    /// The model whose verified answers the recipe learns, named as `eval` names models; nil for none.
    public var teacher: String?
    /// The models that learn beside `model`, each local or at a training service; nil for those of `parentRun`, or none.
    public var peers: [String]?
    /// The path of the documents or code about which the recipe writes problems: a file or a folder.
    public var material: String?
    /// The path of a file of notes from which a recipe that writes notes starts; nil to start without any.
    public var notes: String?
    /// The path of a JSON file of settings, which is applied before `settings`.
    public var settingsFile: String?
    /// Assignments of the form `key=value`, such as `precision=fastest`; each key at most once.
    public var settings: [String]
    /// Whether programs that the model writes run without a sandbox.
    public var isUnconfined: Bool
    /// The time limit to which the settings that are not stated are fitted, not counting downloads; nil keeps their defaults.
    public var seconds: Double?
    /// The assignments that follow from an exported model's card, unless the user chose otherwise.
    var modelDefaults: [String]?

    /// A function that gets a run's manifest and number of generations before the first event, and returns a receiver of the events.
    ///
    /// It is the place to note the run's id, or to begin a `RunLog` or `RunMetrics`.
    public typealias Observer = (RunManifest, _ generations: Int) -> @Sendable (LoopEvent) -> Void

    package static let defaultRecipe = "grpo"
    package static let defaultTask = "countdown"
    package static let defaultModel = "seedling"

    /// A request with the defaults of `autodidact run`.
    public init(
        recipe: String? = nil, model: String? = nil, task: TaskRequest = TaskRequest(), preferences: String? = nil,
        parentRun: String? = nil, settingsFile: String? = nil, settings: [String] = [], isUnconfined: Bool = false
    ) {
        (self.recipe, self.model, self.task, self.preferences) = (recipe, model, task, preferences)
        (self.parentRun, self.settingsFile, self.settings, self.isUnconfined) = (parentRun, settingsFile, settings, isUnconfined)
    }

    /// Performs the run and records it in the store.
    ///
    /// Cancelling the task stops the run. Committed generations stay, and `resume` continues from them.
    ///
    /// - Throws: `BadInput`, `SettingsError` or `TaskFileError` before any training; later the errors of `ImprovementLoop.run`.
    public func run(
        in store: RunStore, environment: RunEnvironment = RunEnvironment(), events: @escaping @Sendable (LoopEvent) -> Void = { _ in },
        observer: Observer? = nil
    ) async throws -> (manifest: RunManifest, summary: RunSummary) {
        let environment = environment.with(store)
        return try await withSetup(in: environment, store: { store }) { setup in
            for case let note? in [setup.composed.task.note, setup.composed.defaultsNote, setup.composed.preferences?.note] {
                environment.notify(note)
            }
            return try await Self.perform(setup, environment: environment, events: events, observer: observer)
        }
    }

    /// Resumes an unfinished run from its last committed generation.
    ///
    /// ```swift
    /// let (manifest, summary) = try await RunRequest.resume("last", in: store)
    /// print(manifest.runID, summary.after.meanAtK().value)
    /// ```
    ///
    /// - Parameters:
    ///   - name: The run's id, a prefix of the id, or `last`.
    ///   - request: May name the new place of a task file, a file of preferences or a training service; it cannot change the run.
    /// - Throws: `BadInput` if the run is finished, or its files or settings have changed; later the errors of `ImprovementLoop.resume`.
    public static func resume(
        _ name: String, in store: RunStore, with request: RunRequest = RunRequest(), environment: RunEnvironment = RunEnvironment(),
        events: @escaping @Sendable (LoopEvent) -> Void = { _ in }, observer: Observer? = nil
    ) async throws -> (manifest: RunManifest, summary: RunSummary) {
        let environment = environment.with(store)
        return try await request.withSetup(resuming: try store.run(name), in: store, environment: environment) { setup in
            for case let note? in [setup.verifierNote, setup.versionsNote] { environment.notify(note) }
            return try await perform(setup, environment: environment, events: events, observer: observer)
        }
    }

    /// Sets up a new run, whose programs live as long as `work`.
    ///
    /// - Parameter store: Opens the store; without a parent run, only once the request has been accepted.
    package func withSetup<Result>(
        in environment: RunEnvironment, store: () throws -> RunStore, _ work: (RunSetup) async throws -> Result
    ) async throws -> Result {
        try await environment.fetchJudges(of: task.verifier, rewardsAmong: settings)
        return try await ProgramHost.with(confinement, in: environment) { programs in
            let setup = try await RunSetup(self, environment: environment, programs: programs, store: store)
            return try await work(setup)
        }
    }

    /// Sets up a resumed run, whose programs live as long as `work`.
    package func withSetup<Result>(
        resuming run: RunOverview, in store: RunStore, environment: RunEnvironment, _ work: (RunSetup) async throws -> Result
    ) async throws -> Result {
        let recorded = try confinement(resuming: run.manifest)
        try await environment.fetchJudge(of: run.manifest.taskFile?.verifier)
        return try await ProgramHost.with(recorded, in: environment) { programs in
            let setup = try await RunSetup(resuming: run, in: store, request: self, environment: environment, programs: programs)
            return try await work(setup)
        }
    }

    private static func perform(
        _ setup: RunSetup, environment: RunEnvironment, events: @escaping @Sendable (LoopEvent) -> Void, observer: Observer?
    ) async throws -> (manifest: RunManifest, summary: RunSummary) {
        let observe = observer?(setup.manifest, setup.generations)
        let receive = try environment.recording(setup.manifest.runID) { event in
            observe?(event)
            events(event)
        }
        let summary = try await setup.run(events: receive)
        return (try setup.finalManifest(), summary)
    }

    /// The arguments of `autodidact run` for the same run.
    public var arguments: [String] {
        let own: [(name: String, value: String?)] = [
            ("--from", parentRun), ("--model", model), ("--teacher", teacher), ("--notes", notes), ("--task", task.name),
            ("--verifier", task.verifier),
            ("--prompt-field", task.fields.prompt), ("--answer-field", task.fields.answer), ("--choices-field", task.fields.choices),
            ("--level-field", task.fields.level), ("--setup-field", task.fields.setup), ("--rubric", task.rubric),
            ("--maximum-tokens", task.maximumTokens.map { "\($0)" }), ("--preferences", preferences), ("--settings", settingsFile),
            ("--material", material), ("--test", task.test), ("--database", task.database), ("--kind", task.kind?.rawValue),
            ("--time", seconds.map(TimeLimit.argument)),
        ]
        let options = own + (peers ?? []).map { ("--peer", $0) } + (task.harness?.options ?? []).map { ($0.name, $0.value) }
        var words = recipe.map { [$0] } ?? []
        for case (let name, let value?) in options {
            // A separate argument that starts with a dash would be read as an option.
            words += value.hasPrefix("-") ? ["\(name)=\(value)"] : [name, value]
        }
        if isUnconfined { words.append("--unsafe-exec") }
        return settings.isEmpty ? words : words + ["--set"] + settings
    }

    /// The confinement of the programs that the model writes.
    package var confinement: Confinement { isUnconfined ? .none : .sandbox }

    /// The confinement of a resumed run: the one that it was created with.
    ///
    /// - Throws: `BadInput` if the request asks for another.
    package func confinement(resuming manifest: RunManifest) throws(BadInput) -> Confinement {
        if isUnconfined && manifest.confinement == .sandbox {
            throw BadInput("run \(manifest.runID) was created with a sandbox; --resume cannot change it with --unsafe-exec")
        }
        return manifest.confinement ?? confinement
    }
}
