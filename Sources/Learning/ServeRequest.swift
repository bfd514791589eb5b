public import Autodidact
import Backends
public import Composition
import Foundation
import Improvement
public import LanguageModel
import Logging
import Predictors
import Remote
import Reports
public import RunStore
public import Serving
import TaskLibrary
public import Tensors
import Texts

/// A request to serve a model over the OpenAI API, which may learn from feedback: the options of `autodidact serve`.
///
/// ```swift
/// let request = ServeRequest(.model("seedling"), learning: LearningRequest(task: TaskRequest("arithmetic")))
/// try await request.run(in: store) { server in
///     print("listening at", server.address)
///     try await Task.sleep(for: .seconds(3600))
/// }
/// ```
public struct ServeRequest: Sendable {
    /// The weights to serve.
    public enum Source: Sendable, Hashable {
        /// A model's name, directory or name on the hub, optionally with the directory of a PEFT adapter; or `openai+URL#MODEL`.
        case model(String, adapter: String? = nil, weights: WeightUse = .frozen)
        /// The weights or notes of a run: its id, a prefix of the id, or `last`. With learning, `last` skips the server's own runs.
        case run(String)
        /// The run of this name if there is one, else the model.
        case runOrModel(String)
    }

    /// The weights to serve.
    public var source: Source
    /// Adapters of a local model, which requests choose by `model` and mix by `adapters`; the model itself stays reachable.
    public var adapters: [NamedAdapter] = []
    /// The model's name for clients; nil for the run's id or the last part of the model's name.
    public var name: String?
    /// The conversation format; nil for the run's own, or else `auto`.
    public var conversation: String?
    /// The address to listen at.
    ///
    /// Port 0 selects a free port.
    public var address: ListenAddress
    /// The bearer token that clients must send.
    ///
    /// It is required for any address but loopback.
    public var token: Secret?
    /// The limits of engine and connections.
    public var limits: ServeLimits
    /// The settings for learning from feedback; nil to only serve.
    public var learning: LearningRequest?
    /// The precision of answers; nil for the one at which a run or an exported adapter was tested, else exact.
    ///
    /// A server that learns is exact: it merges promoted adapters into the weights, and rounding those would lose small updates.
    public var precision: Precision?
    /// Whether the weights of any source are quantised to 8 bits.
    public var uses8BitWeights = false
    /// Whether a predictor's encoders are quantised to 8 bits; an error if no predictor answers.
    public var uses8BitEncoders = false
    /// The bearer token that alone can read and edit the memory and roll back; nil to let `token` do that.
    public var ownerToken: Secret?
    /// The origins of web pages that may call the API, such as `https://shop.example`, or `*` for all.
    public var allowedOrigins: [String] = []
    /// The sentence encoder for `/v1/embeddings` and the memory: a folder, a name on the hub, or `openai+URL#MODEL`; nil for none.
    public var embeddings: String?
    /// The way of answering chat requests that state no reasoning effort; nil for a direct answer.
    public var solver: SolverRequest?
    /// The attempts at each chat request, in place of a solver; by default those of the run, unless the server learns.
    public var attempts = AttemptRequest()
    /// The task from which the solver takes its tests, examples and final answers; nil for that of `learning` or of the run.
    public var solverTask: TaskRequest?
    /// Whether programs that the solver tests run without a sandbox.
    public var isUnconfined = false
    /// The path of a file of notes, which conversations get in place of a run's own; nil for none.
    public var notes: String?
    /// Assignments such as `backend.connections=4` for a model at an endpoint.
    public var backendSettings: [String] = []
    /// The model behind an API, as `openai+URL#MODEL`, that answers whatever the source is not sure of; nil for none.
    ///
    /// With `learning`, the source may be this model too: the server then starts from nothing, or from what its store has learned.
    public var fallback: String?
    /// The share of the local answers, and of the memory's answers by meaning, that must be certified to be right; it needs `learning`.
    ///
    /// With nil the memory has its fixed rule, unless there is a fallback: then the source's share holds, or else 95 %.
    public var sure: Double?

    /// A request with the defaults of `autodidact serve`.
    public init(
        _ source: Source, name: String? = nil, conversation: String? = nil,
        address: ListenAddress = ListenAddress(host: "127.0.0.1", port: 8000), token: Secret? = nil, limits: ServeLimits = ServeLimits(),
        learning: LearningRequest? = nil
    ) {
        (self.source, self.name, self.conversation) = (source, name, conversation)
        (self.address, self.token, self.limits, self.learning) = (address, token, limits, learning)
    }

    /// Serves until `work` returns, then answers the open requests and shuts down.
    ///
    /// - Parameters:
    ///   - store: The store that holds the run to serve and everything that is learned; nil is enough to only serve a model.
    ///   - work: Called once the server listens. It is cancelled if the server fails.
    /// - Throws: `BadInput`, `ListeningError` or the errors of model and task before the server listens; later the errors of `work`,
    ///   `ServerEnded`, or `WorkFailed` if requests were still open after `limits.drainSeconds`.
    public func run<Result: Sendable>(
        in store: RunStore? = nil, environment: RunEnvironment = RunEnvironment(),
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        let folder = store.map { CommandPlaces.option("--store", $0.folder.path) } ?? ""
        return try await run(environment: environment.with(store), storeOption: folder, while: work) { _ in
            guard let store else { throw BadInput("serving a run and learning need a run store; pass one to 'run(in:)'") }
            return store
        }
    }

    /// Serves with a store that is opened only if it is needed.
    ///
    /// - Parameters:
    ///   - storeOption: The option that names the store in suggested commands.
    ///   - openStore: Opens the store; its argument says whether a missing store is to be created.
    package func run<Result: Sendable>(
        environment: RunEnvironment, storeOption: String, while work: @escaping @Sendable (RunningServer) async throws -> Result,
        store openStore: (_ creating: Bool) throws -> RunStore
    ) async throws -> Result {
        try checkRanges(limits.ranges)
        if name?.isEmpty == true { throw BadInput("--name is empty") }
        guard token != nil || address.isLoopback else { throw ListeningError.noToken(address) }
        try checkAdapters()
        try learning?.check()
        if learning != nil, environment.workerDevice != nil { throw BadInput("--learn needs the engine; leave it or --device out") }
        try ImprovementRequest.check(sure: sure)
        if sure != nil, learning == nil || fallback == nil && (embeddings == nil || learning?.usesMemory == false) {
            throw BadInput(
                "--sure needs --learn, with --fallback or with a memory and --embeddings; a result keeps the share of its 'improve'")
        }
        _ = try solver?.resolved()
        if solver == nil, attempts == AttemptRequest(), solverTask != nil || isUnconfined {
            throw BadInput("a solver's task or sandbox would have no effect without one")
        }
        if let ownerToken {
            if learning == nil { throw BadInput("the owner's token would have no effect without --learn") }
            if token?.matches(ownerToken.revealed) == true { throw BadInput("the owner's token equals the clients' token; choose another") }
        }
        var options = ServerOptions(ownerToken: ownerToken)
        do { options.origins = try AllowedOrigins(allowedOrigins) } catch { throw BadInput("--allow-origin: \(error)") }
        try await environment.fetchJudge(of: learning?.task.verifier ?? solverTask?.verifier)
        options.unenforced = UnenforcedKeywords(tell: environment.notify)
        if let fallback {
            return try await serve(before: fallback, options: options, environment: environment, while: work) { try openStore(true) }
        }
        let named = try namedModel(in: environment, storeOption: storeOption) { try openStore(false) }
        if let winner = named.winner {
            return try await listen(as: winner, options: options, environment: environment, while: work)
        }
        if uses8BitEncoders { throw Winner.refusalOf8BitEncoders }
        let source = try await OpenedSource(named, of: self, environment: environment, storeOption: storeOption)
        var (request, environment) = (self, environment)
        request.solver = try attempts.solver(besides: solver, for: learning == nil ? source.run : nil, notify: environment.notify)
        request.learning = try learning?.resolved(for: source, in: environment)
        if let endpoint = source.endpoint { environment = endpoint.hidingKey(in: environment) }
        try await addEncoder(to: &options, environment: environment)
        // Other adapters may have learned answers of another form.
        if learning == nil, adapters.isEmpty, let card = try source.card() {
            options.follow(card.job, learns: false)
            if source.onDevice == nil { options.greedyPenalty = card.frequencyPenalty }
        }
        try source.adapters?.checkNames(besides: [name ?? source.name, name == nil ? source.longName : nil, options.encoder?.name])
        options.adapters = source.adapters?.served
        (options.notes, options.retracts) = (source.notebook.map(ServedNotes.init), source.retracts)
        // An unchanged client should get the decoding that was tested.
        let hasNotes = source.notebook != nil || request.learning?.method?.writesNotes == true
        if request.solver == nil && (hasNotes || source.run?.taskFile?.harness != nil) {
            options.isGreedyByDefault = true
            let reason = hasNotes ? "notes are tested at temperature 0" : "the run was trained in a harness"
            environment.notify("note: \(reason), so requests without a temperature are answered greedily")
        }
        let isUnconfined = isUnconfined || learning?.isUnconfined == true
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
            func serve(through connection: ServedEndpoint.Connection?) async throws -> Result {
                try await request.serve(source, through: connection, options: options, programs: programs, while: work, store: openStore)
            }
            guard let endpoint = source.endpoint else { return try await serve(through: nil) }
            return try await endpoint.connected(in: programs, waiting: limits.waiting, serve)
        }
    }

    func addEncoder(to options: inout ServerOptions, environment: RunEnvironment) async throws {
        if let embeddings { options.encoder = try await sentenceEncoder(named: embeddings, environment: environment) }
        options.encoderFailed = { environment.notify("--embeddings: \(errorMessage(for: $0))") }
    }

    /// Serves a predictor under the name that its language model would have, so that clients need not know which of them won.
    private func listen<Result: Sendable>(
        as winner: Winner, options: ServerOptions, environment: RunEnvironment,
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        if embeddings == nil { try environment.checkKeys(for: []) }
        var options = options
        try await addEncoder(to: &options, environment: environment)
        options.removeTemplate(of: winner.header)
        let predictor = try winner.opened(in8Bits: uses8BitEncoders, environment: environment)
            .skippingSystemMessage(of: winner.header, instruction: winner.card.instruction)
        let columns = winner.header.columns
        let readsOnlyImages: Bool = !columns.prompt.isEmpty && Set(columns.prompt).isSubset(of: columns.images ?? [])
        let queue = ServedPredictor(labels: predictor.codec.names, waiting: limits.waiting, limit: columns.template?.limit) { asked in
            if readsOnlyImages, !asked.allSatisfy({ $0.hasImages }) {
                throw ConversationRefusal.images("this predictor reads only images; send one as an image part with a data URL")
            }
            return try await predictor.predictions(for: asked.map(predictor.prompt))
        }
        let isExport = winner.name.hasPrefix("/")
        let usual: String = isExport ? URL(fileURLWithPath: winner.name).lastPathComponent : winner.runID ?? winner.improvement
        var running = RunningServer(
            model: name ?? usual, waiting: limits.waiting, embeddings: options.encoder?.name, notes: nil, access: nil)
        running.winner = predictor.name
        let clock = environment.world.clock
        let served = ServedModelName(
            running.model, longName: name == nil && !isExport ? winner.improvement : nil,
            fingerprint: "fp_\(ContentHash.hexadecimal(of: predictor.identity).prefix(16))", created: Int(clock.secondsSince1970()))
        var sized = self
        if winner.header.hasImages && limits.bodyKiB == ServeLimits().bodyKiB { sized.limits.bodyKiB = ServeLimits.imageBodyKiB }
        return try await sized.listen(
            from: .predictor(queue), as: served, running: running, journal: nil, options: options, clock: clock, while: work)
    }

    /// Opens the solver and the learner, and serves.
    private func serve<Result: Sendable>(
        _ source: OpenedSource, through connection: ServedEndpoint.Connection?, options: ServerOptions, programs: ProgramHost,
        while work: @escaping @Sendable (RunningServer) async throws -> Result, store openStore: (_ creating: Bool) throws -> RunStore
    ) async throws -> Result {
        var options = options
        options.solver = try await servedSolver(for: source, endpoint: connection?.policy, host: programs) {
            do { return try openStore(false) } catch let error as StoreError where error.isOfMissingRun { return nil }
        }
        guard let learning else {
            return try await listen(source, relay: connection?.relay, options: options, environment: programs.environment, while: work)
        }
        let server = try await LearningServer(self, learning: learning, serving: source, encoder: options.encoder, programs: programs) {
            try openStore(true)
        }
        options.notes = server.notes
        if let card = server.continuedJob { options.follow(card.job, learns: true) }
        if try source.card()?.job.columns.template?.isRemoved == true {
            programs.environment.notify(
                "note: the model was trained without its log's template, which --learn does not remove from requests")
        }
        return try await server.during { [options] in
            try await listen(
                source, relay: connection?.relay, learning: server, options: options, environment: programs.environment, while: work)
        }
    }

    private func listen<Result: Sendable>(
        _ source: OpenedSource, relay: EndpointRelay?, learning: LearningServer? = nil, options: ServerOptions, environment: RunEnvironment,
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        for note in source.remarks { environment.notify("note: " + note) }
        let (clock, cores) = (environment.world.clock, environment.cores)
        var running = RunningServer(
            model: name ?? source.name, waiting: limits.waiting, embeddings: options.encoder?.name, notes: options.notes?.summary,
            access: learning == nil ? nil : accessRules(upstream: source.endpoint?.address.url))
        running.adapters = options.adapters?.names
        let answers: AnswerSource<EngineSwitch>
        var fingerprint: String?
        switch (source.backend, relay) {
        case (.local(let first), _):
            let model = learning?.local?.model ?? first, batch = try limits.engineLimits(for: model, cores: cores)
            if model.conversation.format.template?.readsDate == true {
                environment.notify("note: the chat template asks for today's date, and gets \(ChatTemplate.fixedDate), as in training")
            }
            (answers, fingerprint) = (
                .engine(learning?.local?.engine ?? EngineSwitch(source.adapters?.base ?? model.engine(batch, cores: cores))),
                model.facts.fingerprint
            )
            (running.conversation, running.context, running.sequences) = (model.conversation.format.name, batch.context, batch.rows)
            (running.precision, running.arithmetic) = (model.computed.precision, model.computed.arithmetic)
        case (.device(let model), _):
            answers = .engine(EngineSwitch(model.engine))
            fingerprint = model.engine.weights
            (running.conversation, running.context) = (model.opened.conversation.format.name, model.engine.contextLength)
            running.sequences = limits.waiting
            running.precision = model.precision
        case (.endpoint(let endpoint), let relay?):
            answers = .relay { RelayedCalls(through: relay) }
            (running.conversation, running.sequences) = (endpoint.conversation, endpoint.settings.connections)
            running.upstream = endpoint.address.description
        case (.endpoint, nil): preconditionFailure("a source behind an API is connected before the server listens")
        }
        let served = ServedModelName(
            running.model, longName: name == nil ? source.longName : nil, fingerprint: fingerprint, created: Int(clock.secondsSince1970()))
        return try await listen(
            from: answers, as: served, running: running, journal: learning?.journal, options: options, clock: clock, while: work)
    }

    func listen<Result: Sendable>(
        from answers: AnswerSource<EngineSwitch>, as served: ServedModelName, running: RunningServer, journal: (any UseJournal)?,
        options: ServerOptions, clock: any WorldClock, while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        let server = try APIServer(
            from: answers, as: served, at: address, token: token,
            limits: .init(connections: limits.connections, bodyBytes: limits.bodyKiB << 10, drain: .seconds(limits.drainSeconds)),
            clock: clock, logger: Logger(label: "autodidact.api") { _ in SwiftLogNoOpLogHandler() }, journal: journal,
            options: options)
        let (result, isDrained) = try await server.serve { [running] address in
            var running = running
            running.address = "http://\(address)/v1"
            return try await work(running)
        }
        guard isDrained else {
            throw WorkFailed("requests that were still open after \(limits.drainSeconds) s were cut off; see --drain")
        }
        return result
    }
}

extension APIServer {
    /// Serves while `work` runs, and returns its result and whether all open requests were answered in time.
    fileprivate func serve<Result: Sendable>(
        while work: @escaping @Sendable (ListenAddress) async throws -> Result
    ) async throws -> (Result, isDrained: Bool) {
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        let (addresses, listening) = AsyncStream.makeStream(of: ListenAddress.self)
        // If the server throws, leaving this scope cancels the work.
        async let result: Result = {
            defer { stop.finish() }
            guard let address = await addresses.first(where: { _ in true }) else { throw CancellationError() }
            return try await work(address)
        }()
        let isDrained = try await serve(until: stops) { listening.yield($0) }
        return (try await result, isDrained)
    }
}
