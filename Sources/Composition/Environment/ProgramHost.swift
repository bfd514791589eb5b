package import Autodidact
import Backends
import LanguageModel
import Queries
package import Randomness
package import Remote
import Sandbox
import Synchronization
package import TaskLibrary
import Tensors

/// The owner of a request's external resources: sandboxed programs, the user's verifier processes, and connections to remote models.
///
/// Tasks are opened first, and those that run programs take the host as their runner. `prepare` then starts the resources, or throws,
/// before any work. They are closed when the request ends, also after an error.
package final class ProgramHost: ProgramRunner {
    package let confinement: Confinement
    /// The machine that judges are opened on, and the receiver of notes.
    package let environment: RunEnvironment
    private let state = Mutex(State())

    private struct State {
        var isNeeded = false
        var sandbox: ProgramSandbox?
        var runner: PythonRunner?
        /// Judges that are not connected yet.
        var judges: [EndpointJudge] = []
        /// The logprob mismatch between a service's sampler and trainer.
        var mismatch = MismatchReading.none
        /// Open remote models, in the order of opening, with their names for messages.
        var closing: [(name: String, close: @Sendable () async throws -> Void)] = []
        /// The model of the work if it is at an endpoint.
        var endpoint: OpenAIPolicy?
        var verifiers: [CommandVerifier] = []
        var harnesses: [any HarnessProgram] = []
        /// How many of the harnesses were started.
        var started = 0
        var spending: SpendingMeter?
        var paidAnswers: AnswerFile?
        var pluginModel: PluginModel?
        var preparations: [@Sendable (BackendSettings) async throws -> Void] = []
    }

    private init(_ confinement: Confinement, _ environment: RunEnvironment) {
        (self.confinement, self.environment) = (confinement, environment)
    }

    /// Performs work with a new host, and closes the host afterwards.
    package static func with<Result>(
        _ confinement: Confinement = .sandbox, in environment: RunEnvironment = RunEnvironment(),
        _ work: (ProgramHost) async throws -> Result
    ) async throws -> Result {
        let host = ProgramHost(confinement, environment)
        let result: Result
        do {
            result = try await work(host)
        } catch {
            await host.close()
            throw error
        }
        await host.close()
        return result
    }

    /// The budget from which models that are opened from now on are paid; nil for none.
    package var spending: SpendingMeter? {
        get { state.withLock { $0.spending } }
        set { state.withLock { $0.spending = newValue } }
    }

    /// The cache of the endpoints that are opened after the first call of `keepPaidAnswers`.
    package var paidAnswers: AnswerFile? { state.withLock { $0.paidAnswers } }

    /// Lets all endpoints that are opened from now on share one cache of answers.
    package func keepPaidAnswers() { state.withLock { $0.paidAnswers = $0.paidAnswers ?? AnswerFile(warn: environment.notify) } }

    /// The request's model if it is a plugin's, which then decides how its task is read.
    var pluginModel: PluginModel? {
        get { state.withLock { $0.pluginModel } }
        set { state.withLock { $0.pluginModel = newValue } }
    }

    /// The confinement for the manifest; nil if no task runs programs.
    package var recorded: Confinement? { state.withLock { $0.isNeeded } ? confinement : nil }

    /// The sandbox of programs; nil before `prepare`, and if no task runs programs.
    var sandbox: ProgramSandbox? { state.withLock { $0.sandbox } }

    /// Marks the program runner as needed, and returns the host as that runner.
    package func needed() -> any ProgramRunner {
        state.withLock { $0.isNeeded = true }
        return self
    }

    /// The family of the catalogue with that slug.
    package func family(named slug: String) throws(UnknownTask) -> any ProceduralFamily {
        try TaskCatalogue.family(named: slug, runner: needed)
    }

    /// The verifier of that name, with the runners that it needs; `rubric` is for a judge model.
    ///
    /// - Throws: `CommandVerifierError` if a file is not executable; `BadInput` if a pattern is invalid, SQLite is too old, or a model
    ///   cannot judge.
    package func verifier(_ name: VerifierName, rubric: TaskRubric?) throws -> any RowVerifier {
        do {
            return try name.verifier(
                with: VerifierMeans(
                    programs: needed,
                    queries: { do { return try SQLiteRunner() } catch { throw BadInput("--verifier \(name): \(error)") } },
                    command: { [self] path in
                        let verifier = try CommandVerifier(ProgramName(path), notify: environment.notify)
                        state.withLock { $0.verifiers.append(verifier) }
                        return verifier
                    },
                    judge: { [self] in try judge($0, by: rubric) }))
        } catch let fault as TaskFileFault {
            throw BadInput("--verifier \(name): \(fault)")
        }
    }

    /// Registers a judge, to which `prepare` connects.
    package func willConnect(to judge: EndpointJudge) { state.withLock { $0.judges.append(judge) } }

    /// Registers work that `prepare` does once with the backend's settings, such as opening a critic.
    func willPrepare(_ work: @escaping @Sendable (BackendSettings) async throws -> Void) { state.withLock { $0.preparations.append(work) } }

    /// Registers the programs of a harness, which `prepare` starts.
    func willStart(_ program: any HarnessProgram) { state.withLock { $0.harnesses.append(program) } }

    /// Starts the program runner and harnesses, connects to judges, and tries the user's verifier of `task`, as far as each is needed.
    ///
    /// It may be called again for a later run: the runner is started once, and each judge is connected once.
    ///
    /// - Parameter backend: The settings of a remote judge.
    /// - Throws: `SandboxError` if the sandbox does not work on this machine; `BadInput` if `--unsafe-exec` has no effect, or the
    ///   verifier fails.
    package func prepare(judging task: OpenedTask? = nil, backend: BackendSettings = BackendSettings()) async throws {
        try await startRunner()
        for judge in state.withLock({ $0.judges }) {
            let policy = try await judge.connect(backend, tell: environment.notify)
            state.withLock {
                $0.closing.append(("the judge", policy.close))
                $0.judges.removeAll { $0 === judge }
            }
        }
        let unstarted = state.withLock { state in
            defer { state.started = state.harnesses.count }
            return state.harnesses[state.started...]
        }
        for program in unstarted { try await program.start() }
        try await task?.tryVerifier(advisesCheck: pluginModel == nil, notify: environment.notify)
        if !unstarted.isEmpty { try await task?.tryHarness() }
        while let work = state.withLock({ $0.preparations.isEmpty ? nil : $0.preparations.removeFirst() }) { try await work(backend) }
    }

    private func startRunner() async throws {
        guard state.withLock({ $0.isNeeded }) else {
            if confinement == .sandbox { return }
            throw BadInput("--unsafe-exec would have no effect: no task here runs programs")
        }
        guard state.withLock({ $0.runner == nil }) else { return }
        let sandbox: ProgramSandbox = confinement == .sandbox ? try await .confined() : try .unconfined()
        let runner = try PythonRunner(sandbox)
        state.withLock { ($0.sandbox, $0.runner) = (sandbox, runner) }
        if confinement == .none { environment.notify("warning: programs that the model writes run without a sandbox (--unsafe-exec)") }
    }

    /// Whether a program passes its tests; unscorable before the host is ready.
    package func verdict(on program: String, under tests: ProgramTests) async -> Verdict {
        guard let runner = state.withLock({ $0.runner }) else {
            return .unscorable(reason: "the program runner has not been started")
        }
        return await runner.verdict(on: program, under: tests)
    }

    private func close() async {
        let ended = state.withLock { state in
            defer { state = State() }
            return state
        }
        let note = environment.notify
        if ended.mismatch.tokens > 0 { note("sampler and trainer of the service: \(ended.mismatch)") }
        // A failure to close is reported, and does not change the result.
        for (name, close) in ended.closing.reversed() {
            do { try await close() } catch { note("note: while closing the connection to \(name): \(error)") }
        }
        for program in ended.harnesses { await program.close() }
        await ended.runner?.close()
        for verifier in ended.verifiers { await verifier.close() }
    }
}

extension ProgramHost {
    /// Connects to a model at an endpoint.
    ///
    /// - Parameter conversation: `auto` for chat, `plain` for text that is continued.
    /// - Throws: As `OpenAIPolicy.open`, or `SettingsError` for another format.
    package func endpoint(
        _ address: OpenAIAddress, key: Secret?, from place: KeyPlace = .model, conversation: String, settings: BackendSettings
    ) async throws -> OpenAIPolicy {
        let form: OpenAIOptions.Form
        switch conversation {
        case _ where ConversationFormat.isAutomatic(conversation): form = .chat
        case ConversationFormat.plain.name: form = .text
        default:
            throw SettingsError.outOfRange(
                key: "conversation", value: conversation,
                allowed: "\(ConversationFormat.automatic) (a chat, which the endpoint formats itself) or \(ConversationFormat.plain.name)")
        }
        let (spending, tell) = (spending, environment.notify)
        @Sendable func open() async throws -> OpenAIPolicy {
            try await OpenAIPolicy.open(address, key: key, from: place, form: form, settings: settings, spending: spending, tell: tell)
        }
        var policy = if let spending { try await spending.inTime(open) } else { try await open() }
        policy.answers = paidAnswers?.answers
        state.withLock { [policy] state in
            state.closing.append(("a model", policy.close))
            if place == .model { state.endpoint = policy }
        }
        return policy
    }

    /// Whether the model is at an endpoint that has counted tokens of reasoning.
    package var hasModelThatReasons: Bool { state.withLock { $0.endpoint }?.reasons == true }

    /// Connects to a training service and creates an adapter, which `seed` initialises.
    ///
    /// - Throws: `TinkerError`, `ConversationError`, or `BadInput` if the tokenizer cannot be read.
    package func service(
        _ address: ServiceAddress, key: Secret?, conversation: String, instruction: String = "", settings: BackendSettings, seed: SeedTree
    ) async throws -> (policy: TinkerPolicy, text: LocalText) {
        let text = try LocalText.read(for: address, conversation: conversation, settings: settings).instructed(instruction)
        let policy = try await TinkerPolicy.open(
            address, key: key, text: text, options: settings.tinkerOptions(seed: Int(seed("adapter").key >> 34)),
            pacing: settings.pacing(at: .service, tell: environment.notify)
        ) { [self] reading in
            state.withLock { $0.mismatch = $0.mismatch.merged(with: reading) }
        }
        state.withLock { $0.closing.append(("a model", policy.close)) }
        return (policy, text)
    }
}
