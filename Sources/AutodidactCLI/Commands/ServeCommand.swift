import ArgumentParser
import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Logging
import Remote
import Reports
import RunStore
import Serving
import Tensors
import Texts

struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve", abstract: "Serve a run's incumbent, or any model, to clients of OpenAI's interface.",
        discussion: """
            Answers /v1/models, /v1/completions, /v1/chat/completions and /v1/responses until it is interrupted; requests that are open \
            then are answered first. What docs/SERVING.md does not list is refused, never ignored.

            With --learn it learns from its use: try 'autodidact serve seedling --learn --task arithmetic'.
            """)

    @Argument(
        help: ArgumentHelp(
            "A run id, the beginning of one, or 'last'; or a model, as --model names it. (default: last, unless a model is named)",
            valueName: "run"))
    var runName: String?

    @Option(help: "Serve this model: a name from 'autodidact models', a directory, or OWNER/NAME[@REVISION] of the Hugging Face hub.")
    var model: String?

    @Option(help: ArgumentHelp("Serve the model with this adapter, a directory of PEFT's.", valueName: "dir"))
    var adapter: String?

    @Option(help: ArgumentHelp("What clients call the model. (default: the run's id, or the last part of the model's name)"))
    var name: String?

    @Option(help: ArgumentHelp("\(ConversationHelp.text). (default: the run's own, or auto)", valueName: "format"))
    var conversation: String?

    @OptionGroup var precision: PrecisionOptions

    @OptionGroup(title: "Learning") var learning: LearningOptions
    @OptionGroup(title: "Server") var server: ServeOptions
    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        if let runName, let model { throw ValidationError("'\(runName)' names a run and --model '\(model)' a model; name one of them") }
        if adapter != nil && model == nil { throw ValidationError("--adapter needs --model, the model that it belongs to") }
        if precision.weights != .exact && model == nil {
            throw ValidationError("--weights needs --model; a run's incumbent is served as it was measured")
        }
        if let name, name.isEmpty { throw ValidationError("--name is empty") }
        if let conversation { try ConversationHelp.check(conversation) }
    }

    mutating func run() async throws {
        try learning.check()
        let (command, console) = (self, output.console)
        guard learning.isOn else { return try await serve(try await opened(console)) }
        let environment = try await learning.own.environment(models, engine, console: console)
        try await ProgramHost.with(learning.programs.confinement, in: environment) { programs in
            let served = try await LearningServer(command, serving: try await command.opened(console), programs: programs)
            try await served.during { try await command.serve(served.model, by: served.engine, journal: served.journal) }
        }
    }

    /// Answers requests until it is interrupted.
    ///
    /// - Parameters:
    ///   - engine: Who answers, where somebody can take its place; else one over the model.
    ///   - journal: What the model learns from; nil where it does not learn.
    private func serve(_ opened: ServedModel, by engine: EngineSwitch? = nil, journal: LiveJournal? = nil) async throws {
        let (console, clock) = (output.console, SystemClock())
        for note in opened.notes { console.note("note: " + note) }
        if opened.conversation.format.template?.readsDate == true {
            console.note("note: the chat template asks for today's date, and gets \(ChatTemplate.fixedDate), as in training")
        }
        let limits = try server.engineLimits(for: opened, engine: self.engine)
        let name = ServedModelName(
            name ?? opened.name, longName: name == nil ? opened.longName : nil, fingerprint: opened.fingerprint,
            created: Int(clock.secondsSince1970()))
        let engine = engine ?? EngineSwitch(opened.engine(limits, cores: self.engine.cores))
        let server = try server.server(engine, as: name, clock: clock, journal: journal)
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        let format = opened.conversation.format.name
        let isDrained = try await Interruption.shared.heeding {
            console.note("ending: requests that are open are answered first; interrupt again to end at once")
            stop.yield()
        } perform: {
            do {
                return try await server.serve(until: stops) { address in
                    let served = Served(
                        model: name.name, address: "http://\(address)/v1", conversation: format, context: limits.context,
                        sequences: limits.rows, waiting: limits.waiting)
                    console.note(served.text)
                    if journal != nil { console.note("it learns from feedback: watch it at http://\(address)/") }
                    guard console.isJSON else { return }
                    do { try console.show(served, text: "") } catch { console.note(Ending.sentence(of: error)) }
                }
            } catch let error as ListeningError {
                throw BadInput("--listen: \(error)")
            } catch let error as ServerEnded {
                throw WorkFailed("\(error)")
            }
        }
        guard isDrained else { throw WorkFailed("requests that were open after \(self.server.drain) s were cut; see --drain") }
    }

    private func opened(_ console: Console) async throws -> ServedModel {
        if let model { return try await opened(model: model, console) }
        let name = runName ?? "last"
        // A name with a slash is no run's.
        if name.contains("/") { return try await opened(model: name, console) }
        let shelf = try models.shelf()
        do {
            let store = try self.store.openExisting()
            let run = try store.run(name)
            try await shelf.fetch([run.manifest.exactModel], environment: RunEnvironment(console))
            return try ServedModel(incumbentOf: run, in: store, at: self.store, conversation: conversation, on: shelf)
        } catch let error as StoreError {
            guard error.isOfMissingRun, runName != nil else { throw error }
            if shelf.models.contains(where: { $0.name == name }) { return try await opened(model: name, console) }
            guard let meant = nearestName(to: name, among: shelf.models.map(\.name)) else { throw error }
            throw BadInput("there is no run and no model '\(name.shown)'; did you mean '\(meant)'?")
        }
    }

    private func opened(model: String, _ console: Console) async throws -> ServedModel {
        let shelf = try await models.shelf(with: model, console: console)
        return try ServedModel(model, adapterFolder: adapter, conversation: conversation, on: shelf, weights: precision.use)
    }
}

extension StoreError {
    /// Whether it only says that there is no such run.
    fileprivate var isOfMissingRun: Bool {
        switch self {
        case .unknownRun, .noRuns, .noStore: true
        default: false
        }
    }
}

/// What is served where.
private struct Served: Encodable {
    let model: String
    let address: String
    let conversation: String
    let context: Int
    let sequences: Int
    let waiting: Int

    var text: String {
        "serving '\(model)' at \(address) (conversation \(conversation), context \(context), \(sequences) sequences together)"
    }
}

/// A model that is to be served: one from the shelf, or the incumbent of a run.
struct ServedModel {
    let directory: ModelDirectory
    var conversation: ConversationEncoder
    let adapter: LowRankAdapter?
    /// What it is called unless a name is given.
    var name: String
    /// Its whole name at the hub; nil where it is from elsewhere, or is served with an adapter.
    var longName: String?
    /// What names its weights; nil where that is not known.
    let fingerprint: String?
    /// Facts about its run that the server's owner should know.
    var notes: [String] = []
    /// The folder that its files came from.
    let origin: URL
    /// What a run calls it that trains it further; nil where it lies in no folder as it is served.
    let trainedAs: String?
    /// Writes it into a folder as it is served, an adapter merged into it.
    let save: @Sendable (URL) throws -> Void

    /// An engine that answers with it.
    func engine(_ limits: EmbeddedEngine.Limits, cores: Cores, weights: String? = nil) -> EmbeddedEngine {
        EmbeddedEngine(
            directory, conversation: conversation, adapter: adapter, weights: weights ?? fingerprint, limits: limits, cores: cores)
    }

    /// A model by its name or path, with the adapter of a folder where one is named.
    init(_ name: String, adapterFolder path: String?, conversation format: String?, on shelf: ModelShelf, weights use: WeightUse) throws {
        let opened = try OpenedModel(name, on: shelf, weights: use)
        directory = opened.directory
        conversation = try opened.conversation(format ?? ConversationFormat.automatic, adapterFolder: path)
        adapter = try path.map {
            try LowRankAdapter(
                directory: URL(fileURLWithPath: $0).standardizedFileURL, of: opened.directory.transformer, named: opened.place.folder.path)
        }
        longName = path == nil ? opened.place.snapshot?.repository : nil
        self.name = URL(fileURLWithPath: path ?? opened.place.snapshot?.repository ?? opened.name).lastPathComponent
        fingerprint = nil
        (origin, trainedAs) = (opened.place.folder, path == nil ? opened.place.exactName : nil)
        let place = opened.place
        save = { folder in
            let (fresh, adapter) = (try OpenedModel(place).directory, path.map { URL(fileURLWithPath: $0).standardizedFileURL })
            if let adapter { try LowRankAdapter(directory: adapter, of: fresh.transformer).merge(into: fresh.transformer) }
            try fresh.save(to: folder)
            if let adapter { try ChatTemplate.load(from: adapter)?.save(to: folder) }
        }
    }

    /// The incumbent of a run, asked as the run asked it unless another format is named; an adapter stays one, so that the weights are
    /// those that were measured.
    init(
        incumbentOf run: RunOverview, in store: RunStore, at places: StoreOptions, conversation format: String?, on shelf: ModelShelf
    ) throws {
        if run.manifest.isTrainedElsewhere {
            throw BadInput(
                "run \(run.id) was trained at a service, which keeps its weights; fetch them with "
                    + "'autodidact export \(run.id)\(places.repeated) --model DIR', and serve that folder: 'autodidact serve --model DIR'")
        }
        let weights = try StoredWeights(of: run, in: store, on: shelf, weights: .frozen)
        (directory, adapter) = (weights.opened.directory, weights.adapter)
        conversation = try weights.opened.conversation(format ?? RecordedAsking(of: run.manifest).format)
            .asked(asIn: run.manifest)
        name = run.id
        fingerprint = "fp_" + run.weightsHash.prefix(16)
        (origin, trainedAs) = (weights.opened.place.folder, nil)
        save = { try StoredWeights(of: run, in: store, on: shelf).saveModel(to: $0) }
        if try store.lineage(of: run.id).baseHash == run.weightsHash {
            let weights = run.manifest.parentRun.map { "these are the weights of its parent run \($0)" }
            notes = ["no generation of run \(run.id) is promoted; " + (weights ?? "this is model '\(run.manifest.model)' as it was")]
        }
        notes += run.caveats
    }
}

/// Where a model is served, and how much the server takes on.
struct ServeOptions: ParsableArguments {
    /// Where the token is looked for unless a file is named.
    static let variable = "AUTODIDACT_API_TOKEN"
    /// The most tokens of a sequence unless told otherwise; a model with fewer positions has fewer.
    private static let defaultContext = 4096
    /// The most bytes of keys and values that the server keeps unless told how many sequences it has.
    private static let cacheBytes = 2 << 30

    @Option(
        name: [.customLong("listen"), .customLong("port")],
        help: ArgumentHelp("Where to listen; a port alone is on loopback, 0 is any free one.", valueName: "[host:]port"))
    var address = "8000"

    @Option(
        name: .customLong("token-file"),
        help: ArgumentHelp(
            "File of the bearer token that clients must present; needed beyond loopback. (default: \(variable) in the environment)",
            valueName: "file"))
    var tokenFile: String?

    @Option(
        help: ArgumentHelp(
            "The most tokens of a prompt and its answer. (default: the model's positions, at most \(defaultContext))", valueName: "tokens"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var context: Int?

    @Option(
        help: ArgumentHelp("Sequences that are continued together. (default: as many as pay and fit into 2 GiB)", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.samples))
    var sequences: Int?

    @Option(
        help: ArgumentHelp("Sequences that may wait; who comes after is told to try again. (default: 512)", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var waiting = 512

    @Option(
        help: ArgumentHelp("Connections that are open at once; more wait. (default: 512)", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var connections = 512

    @Option(
        name: .customLong("body-kib"), help: ArgumentHelp("The most KiB of a request. (default: 1024)", valueName: "KiB"),
        transform: WholeNumber.reader(1...Self.bodyAtMost))
    var bodyKiB = 1024

    @Option(
        help: ArgumentHelp("How long open requests may take once the server is to end. (default: 30)", valueName: "seconds"),
        transform: WholeNumber.reader(0...CountLimits.items))
    var drain = 30

    private static let bodyAtMost = 1 << 18

    func validate() throws {
        try WholeNumber.check([
            ("context", context, 1...CountLimits.items), ("sequences", sequences, 1...CountLimits.samples),
            ("waiting", waiting, 1...CountLimits.items), ("connections", connections, 1...CountLimits.items),
            ("body-kib", bodyKiB, 1...Self.bodyAtMost), ("drain", drain, 0...CountLimits.items),
        ])
    }

    /// What an engine over a model takes on.
    ///
    /// - Throws: `BadInput` for more positions than the model has, or more sequences than memory holds.
    func engineLimits(for model: ServedModel, engine: EngineOptions) throws(BadInput) -> EmbeddedEngine.Limits {
        let transformer = model.directory.transformer
        let positions = transformer.architecture.contextLength
        if let context, context > positions { throw BadInput("--context is \(context), but the model has \(positions) positions") }
        let context = context ?? min(positions, Self.defaultContext)
        let rows = EmbeddedEngine.rows(of: transformer, context: context, cores: engine.cores, cacheBytes: Self.cacheBytes)
        let limits = EmbeddedEngine.Limits(context: context, rows: sequences ?? rows, waiting: waiting)
        let (kept, memory) = (limits.rows * transformer.cacheBytes(ofRow: context), ProcessInfo.processInfo.physicalMemory)
        guard kept < memory else {
            throw BadInput(
                "\(limits.rows) sequences of \(context) tokens would keep \(kept >> 20) MiB of keys and values, and this machine has "
                    + "\(memory >> 20) MiB; lower --sequences or --context")
        }
        return limits
    }

    /// The server; nothing listens yet.
    ///
    /// - Throws: `BadInput` for an address or a token that cannot be taken.
    func server(
        _ engine: EngineSwitch, as model: ServedModelName, clock: any WorldClock, journal: (any UseJournal)? = nil
    ) throws(BadInput) -> APIServer<EngineSwitch> {
        do {
            return try APIServer(
                engine, as: model, at: ListenAddress(address), token: secret(in: tokenFile, or: Self.variable),
                limits: APIServer.Limits(connections: connections, bodyBytes: bodyKiB << 10, drain: .seconds(drain)), clock: clock,
                logger: Logger(label: "autodidact.api") { _ in SwiftLogNoOpLogHandler() }, journal: journal)
        } catch let error as ListeningError {
            throw BadInput("--listen: \(error); put it into \(Self.variable) or name its file with --token-file")
        } catch let error as SecretError {
            throw BadInput("\(tokenFile == nil ? Self.variable : "--token-file"): \(error)")
        } catch {
            throw BadInput("--listen: \(error)")
        }
    }
}
