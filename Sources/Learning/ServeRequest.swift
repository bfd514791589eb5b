public import Autodidact
import Backends
public import Composition
import Foundation
public import LanguageModel
import Logging
import Reports
public import RunStore
public import Serving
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
        /// A model's name, its directory or its name on the hub, optionally with the directory of a PEFT adapter.
        case model(String, adapter: String? = nil, weights: WeightUse = .frozen)
        /// The incumbent of a run: its id, a prefix of the id, or `last`. With learning, `last` skips the server's own training runs.
        case run(String)
        /// The run of this name if there is one, else the model.
        case runOrModel(String)
    }

    /// The weights to serve.
    public var source: Source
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
    /// The bearer token that alone can read and edit the memory and roll back; nil to let `token` do that.
    public var ownerToken: Secret?
    /// The origins of web pages that may call the API, such as `https://shop.example`, or `*` for all.
    public var allowedOrigins: [String] = []
    /// The sentence encoder for `/v1/embeddings` and the memory: a folder, a name on the hub, or `openai+URL#MODEL`; nil for none.
    public var embeddings: String?
    /// The way of answering chat requests that state no reasoning effort; nil for a direct answer.
    public var solver: SolverRequest?
    /// The task from which the solver takes its tests, examples and final answers; nil for that of `learning` or of the run.
    public var solverTask: TaskRequest?
    /// Whether programs that the solver tests run without a sandbox.
    public var isUnconfined = false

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
        return try await run(environment: environment, storeOption: folder, while: work) { _ in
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
        try learning?.check(in: environment)
        _ = try solver?.resolved()
        if solver == nil, solverTask != nil || isUnconfined {
            throw BadInput("a solver's task or sandbox would have no effect without one")
        }
        if let ownerToken {
            if learning == nil { throw BadInput("the owner's token would have no effect without --learn") }
            if token?.matches(ownerToken.revealed) == true { throw BadInput("the owner's token equals the clients' token; choose another") }
        }
        var options = ServerOptions(ownerToken: ownerToken)
        do { options.origins = try AllowedOrigins(allowedOrigins) } catch { throw BadInput("--allow-origin: \(error)") }
        try await environment.fetchJudge(of: learning?.task.verifier ?? solverTask?.verifier)
        let model = try await opened(environment: environment, storeOption: storeOption) { try openStore(false) }
        if let embeddings { options.encoder = try await sentenceEncoder(named: embeddings, environment: environment) }
        options.encoderFailed = { environment.notify("--embeddings: \(errorMessage(for: $0))") }
        // An unchanged agent should get the decoding that was tested.
        if model.run?.taskFile?.harness != nil && solver == nil {
            options.isGreedyByDefault = true
            environment.notify("note: the run was trained in a harness, so requests without a temperature are answered greedily")
        }
        let isUnconfined = isUnconfined || learning?.isUnconfined == true
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { [options] programs in
            var options = options
            options.solver = try await servedSolver(for: model, host: programs) {
                do { return try openStore(false) } catch let error as StoreError where error.isOfMissingRun { return nil }
            }
            guard let learning else { return try await serve(model, options: options, environment: environment, while: work) }
            let server = try await LearningServer(self, learning: learning, serving: model, encoder: options.encoder, programs: programs) {
                try openStore(true)
            }
            return try await server.during { [options] in
                try await serve(server.model, learning: server, options: options, environment: environment, while: work)
            }
        }
    }

    private func opened(environment: RunEnvironment, storeOption: String, store openStore: () throws -> RunStore) async throws
        -> ServedModel
    {
        if learning != nil && precision == .fastest {
            throw BadInput("--precision fastest: --learn serves the exact weights that its gate has tested; leave one of them out")
        }
        let shelf = try environment.shelf(), precision = learning == nil ? precision : .exact
        func model(_ name: String, adapter: String? = nil, weights: WeightUse = .frozen) async throws -> ServedModel {
            try await shelf.fetch([name], environment: environment)
            let use = uses8BitWeights ? .frozenIn8Bits : weights
            return try ServedModel(
                name, adapterFolder: adapter, conversation: conversation, on: shelf, weights: use,
                precision: try precision ?? (use == .changing ? .exact : Precision(testedWithAdapter: adapter)))
        }
        func incumbent(of name: String) async throws -> ServedModel {
            let store = try openStore()
            // The server's own runs become `last`, and a restart with the same request must find the same model.
            let original = learning != nil && name == "last" ? try store.runs().first { !LessonFiles.areLearned(by: $0.manifest) } : nil
            let run = try original ?? store.run(name)
            if uses8BitWeights && learning != nil {
                throw BadInput("--weights 8bit: --learn trains and tests run \(run.id) with its exact weights; leave one of them out")
            }
            try await shelf.fetch([run.manifest.exactModel], environment: environment)
            return try ServedModel(
                incumbentOf: run, in: store, storeOption: storeOption, conversation: conversation, on: shelf,
                weights: uses8BitWeights ? .frozenIn8Bits : .frozen, precision: precision ?? Precision(testedIn: run.manifest))
        }
        switch source {
        case .model(let name, let adapter, let weights): return try await model(name, adapter: adapter, weights: weights)
        case .run(let name): return try await incumbent(of: name)
        // A run's id has no slash.
        case .runOrModel(let name) where name.contains("/"): return try await model(name)
        case .runOrModel(let name):
            do {
                return try await incumbent(of: name)
            } catch let error as StoreError where error.isOfMissingRun {
                if shelf.models.contains(where: { $0.name == name }) { return try await model(name) }
                guard let meant = nearestName(to: name, among: shelf.models.map(\.name)) else { throw error }
                throw BadInput("there is no run and no model '\(name.shown)'; did you mean '\(meant)'?")
            }
        }
    }

    private func serve<Result: Sendable>(
        _ model: ServedModel, learning: LearningServer? = nil, options: ServerOptions, environment: RunEnvironment,
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        for note in model.notes { environment.notify("note: " + note) }
        if model.conversation.format.template?.readsDate == true {
            environment.notify("note: the chat template asks for today's date, and gets \(ChatTemplate.fixedDate), as in training")
        }
        let (clock, cores) = (environment.world.clock, environment.cores)
        let batch = try limits.engineLimits(for: model, cores: cores)
        let served = ServedModelName(
            name ?? model.name, longName: name == nil ? model.longName : nil, fingerprint: model.fingerprint,
            created: Int(clock.secondsSince1970()))
        let server = try APIServer(
            learning?.engine ?? EngineSwitch(model.engine(batch, cores: cores)), as: served, at: address, token: token,
            limits: .init(connections: limits.connections, bodyBytes: limits.bodyKiB << 10, drain: .seconds(limits.drainSeconds)),
            clock: clock, logger: Logger(label: "autodidact.api") { _ in SwiftLogNoOpLogHandler() }, journal: learning?.journal,
            options: options)
        let (format, computed) = (model.conversation.format.name, model.computed)
        let (result, isDrained) = try await server.serve { address in
            try await work(
                RunningServer(
                    model: served.name, address: "http://\(address)/v1", conversation: format, context: batch.context,
                    sequences: batch.rows, waiting: batch.waiting, precision: computed.precision, arithmetic: computed.arithmetic,
                    embeddings: options.encoder?.name, access: learning == nil ? nil : accessRules))
        }
        guard isDrained else {
            throw WorkFailed("requests that were still open after \(limits.drainSeconds) s were cut off; see --drain")
        }
        return result
    }
}

/// A server that listens, with the limits that it chose.
public struct RunningServer: Sendable, Hashable, Codable {
    /// The model's name in requests.
    public let model: String
    /// The base URL for OpenAI clients, such as `http://127.0.0.1:8000/v1`.
    public let address: String
    /// The conversation format.
    public let conversation: String
    /// The most tokens of a prompt and its answer.
    public let context: Int
    /// The sequences in one batch.
    public let sequences: Int
    /// The sequences that may be queued.
    public let waiting: Int
    /// The precision of its answers; nil only if decoded from the output of an earlier release.
    public let precision: Precision?
    /// The arithmetic of its matrix products; nil if `precision` is.
    public let arithmetic: Arithmetic?
    /// The name of the sentence encoder at `/v1/embeddings`; nil if there is none.
    public let embeddings: String?
    /// The rules for who can see and teach what, one sentence each; nil if the server does not learn.
    public let access: [String]?

    /// The URL of the page that shows a learning server's progress.
    public var page: String { String(address.dropLast("v1".count)) }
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

extension StoreError {
    /// Whether the error only means that there is no such run.
    fileprivate var isOfMissingRun: Bool {
        switch self {
        case .unknownRun, .noRuns, .noStore: true
        default: false
        }
    }
}
