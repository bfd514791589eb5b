import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Remote
import RunStore
import Tensors
import Texts

/// The model and the notes that a request to serve names.
struct OpenedSource {
    /// The place in which the model runs.
    enum Backend {
        case local(ServedModel)
        case endpoint(ServedEndpoint)
    }

    let backend: Backend
    /// The notes that conversations get; nil for none.
    private(set) var notebook: Notebook?
    /// The default name for clients, and a second one that they may use.
    private(set) var name: String, longName: String?
    /// The run that is served; nil for a model.
    private(set) var run: RunManifest?
    /// Facts about the run that the server's owner should know.
    private(set) var remarks: [String] = []
    /// The named adapters of a local model, with their engine; nil if there are none.
    private(set) var adapters: AdapterLibrary?

    /// Whether the model is local and was taught the marks of `Retraction`.
    var retracts: Bool { if case .local(let model) = backend { model.retracts } else { false } }

    /// The model if it is behind an API.
    var endpoint: ServedEndpoint? { if case .endpoint(let endpoint) = backend { endpoint } else { nil } }

    /// Opens the source of a request.
    ///
    /// - Parameter storeOption: The option that names the store in suggested commands.
    init(_ request: ServeRequest, environment: RunEnvironment, storeOption: String, store openStore: () throws -> RunStore) async throws {
        if request.learning != nil && request.precision == .fastest {
            throw BadInput("--precision fastest: --learn serves the exact weights that its gate has tested; leave one of them out")
        }
        let edited = try request.notes.map(Notebook.init(file:))
        let opener = Opener(request: request, environment: environment, shelf: try environment.shelf(), storeOption: storeOption)
        self = try await opener.source(store: openStore)
        if var edited {
            if edited.notes(of: .system).isEmpty, let system = notebook?.notes(of: .system).first { edited.keep(system) }
            notebook = edited
        }
        guard case .local(let model) = backend else { return }
        if !model.namedAdapters.isEmpty {
            let engine = model.engine(try request.limits.engineLimits(for: model, cores: environment.cores), cores: environment.cores)
            adapters = AdapterLibrary(base: engine, entries: model.namedAdapters)
        }
        if model.retracts { remarks.append("the model may take back its text, so a stream sends each response only once it is complete") }
        _ = try RemoteSettings.resolved(request.backendSettings, for: [])
        if environment.keyFile != nil && request.embeddings == nil {
            throw BadInput("--api-key-file would have no effect without --embeddings or a model at an endpoint")
        }
        if notebook == nil && request.learning?.method?.writesNotes == true { notebook = Notebook() }
        // The system message that notes add would otherwise displace the instruction with which a run trained the weights.
        if notebook?.notes(of: .system).isEmpty == true { notebook?.keep(Note(.system, model.conversation.instruction ?? "")) }
    }

    private init(_ model: ServedModel) {
        (backend, name, longName, run, remarks) = (.local(model), model.name, model.longName, model.run, model.notes)
    }

    private init(_ endpoint: ServedEndpoint) { (backend, name) = (.endpoint(endpoint), endpoint.address.model) }

    /// The resolution of a request's names.
    private struct Opener {
        let request: ServeRequest
        let environment: RunEnvironment
        let shelf: ModelShelf
        let storeOption: String

        private var precision: Precision? { request.learning == nil ? request.precision : .exact }

        func source(store openStore: () throws -> RunStore) async throws -> OpenedSource {
            switch request.source {
            case .model(let name, let adapter, let weights):
                if adapter == nil, request.adapters.isEmpty, case .stored(_, let store)? = try environment.result(named: name) {
                    return try await incumbent(of: name, in: store)
                }
                return try await model(name, adapter: adapter, weights: weights)
            case .run(let name): return try await incumbent(of: name, in: try openStore())
            // A run's id has no slash.
            case .runOrModel(let name) where name.contains("/") || ModelName.isRemote(name): return try await model(name)
            case .runOrModel(let name):
                do {
                    return try await incumbent(of: name, in: try openStore())
                } catch let error as StoreError where error.isOfMissingRun {
                    if FileManager.default.fileExists(atPath: name) || shelf.models.contains(where: { $0.name == name }) {
                        return try await model(name)
                    }
                    guard let meant = nearestName(to: name, among: shelf.models.map(\.name)) else { throw error }
                    throw BadInput("there is no run and no model '\(name.shown)'; did you mean '\(meant)'?")
                }
            }
        }

        private func model(_ name: String, adapter: String? = nil, weights: WeightUse = .frozen, recorded format: String? = nil)
            async throws -> OpenedSource
        {
            let format = request.conversation ?? format
            if ModelName.isRemote(name), case .endpoint(let address) = try ModelName(name, on: shelf) {
                if adapter != nil { throw BadInput("--adapter is for local models, and '\(address)' is at an endpoint") }
                return OpenedSource(
                    try ServedEndpoint(
                        address, conversation: format ?? ConversationFormat.automatic, for: request, environment: environment))
            }
            try await shelf.fetch([name], environment: environment)
            let use = request.uses8BitWeights ? .frozenIn8Bits : weights
            let tested: (precision: Precision, note: String?) =
                if let precision {
                    (precision, nil)
                } else if use == .changing {
                    (.exact, nil)
                } else if request.adapters.isEmpty {
                    (try Precision(testedWithAdapter: adapter), nil)
                } else {
                    try AdapterLibrary.precision(of: request.adapters)
                }
            var model = try ServedModel(
                name, adapterFolder: adapter, conversation: format, on: shelf, weights: use, precision: tested.precision,
                named: request.adapters)
            if let note = tested.note { model.notes.append(note) }
            return OpenedSource(model)
        }

        private func incumbent(of name: String, in store: RunStore) async throws -> OpenedSource {
            let run = try name == "last" ? store.origin(of: lastRun(in: store)) : store.run(named: name)
            if request.uses8BitWeights && request.learning != nil {
                throw BadInput("--weights 8bit: --learn trains and tests run \(run.id) with its exact weights; leave one of them out")
            }
            if run.manifest.hasNotes {
                var source = try await model(run.manifest.exactModel, recorded: try RecordedAsking(of: run.manifest).format)
                // An application that is pointed at the server may keep the name of its model.
                (source.name, source.longName) = (run.id, source.name)
                (source.notebook, source.run, source.remarks) = (try store.notebook(of: run.id), run.manifest, run.caveats)
                return source
            }
            try await shelf.fetch([run.manifest.exactModel], environment: environment)
            return OpenedSource(
                try ServedModel(
                    incumbentOf: run, in: store, storeOption: storeOption, conversation: request.conversation, on: shelf,
                    weights: request.uses8BitWeights ? .frozenIn8Bits : .frozen, precision: precision ?? Precision(testedIn: run.manifest)))
        }

        /// The newest run that is no round of a server, since a restart must find the same model, and a round's notes may be those of one
        /// application; without learning, a round that trained weights counts.
        private func lastRun(in store: RunStore) throws -> RunOverview {
            let rounds = try RoundRuns(in: UseStore.isThere(in: store.folder) ? try UseStore(folder: store.folder) : nil)
            let original = try store.runs().first { !rounds.contains($0.manifest) || request.learning == nil && !$0.manifest.hasNotes }
            let run = try original ?? store.run("last")
            guard original != nil || !run.manifest.hasNotes else {
                throw BadInput(
                    "the store has only rounds of a server that learns, whose notes may be those of one application; name the model, "
                        + "as in 'autodidact serve \(run.manifest.model.shellWord) --learn\(storeOption)', or a run by its id")
            }
            return run
        }
    }
}

extension StoreError {
    /// Whether the error only means that there is no such run.
    var isOfMissingRun: Bool {
        switch self {
        case .unknownRun, .noRuns, .noStore: true
        default: false
        }
    }
}
