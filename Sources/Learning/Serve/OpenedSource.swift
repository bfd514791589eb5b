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
        case device(ServedDevice)
        case endpoint(ServedEndpoint)
    }

    let resolved: ResolvedModel
    let backend: Backend
    /// The notes that conversations get; nil for none.
    private(set) var notebook: Notebook?
    /// The default name for clients, and a second one that they may use.
    private(set) var name: String, longName: String?
    /// Facts about the run that the server's owner should know.
    private(set) var remarks: [String] = []
    /// The named adapters of a local model, with their engine; nil if there are none.
    private(set) var adapters: AdapterLibrary?

    /// The run that is served; nil for a model.
    var run: RunManifest? { resolved.run?.manifest }

    /// The run or the export that records the rows of the served weights; nil if there is none.
    var trainedWeights: TrainedResult? { facts?.result }

    /// Whether the model is local and was taught the marks of `Retraction`.
    var retracts: Bool { facts?.retracts ?? false }

    /// Nil if the model is behind an API.
    private var facts: ServedFacts? { if case .local(let model) = backend { model.facts } else { onDevice?.facts } }

    /// The model if a worker computes it.
    var onDevice: ServedDevice? { if case .device(let model) = backend { model } else { nil } }

    /// The model if it is behind an API.
    var endpoint: ServedEndpoint? { if case .endpoint(let endpoint) = backend { endpoint } else { nil } }

    /// The card of the job that the served weights or notes have learned; nil if there is none.
    func card() throws -> JobCard? { try (run?.hasNotes == true ? resolved.result : trainedWeights)?.card() }

    /// Opens the language model of a request.
    ///
    /// - Parameter storeOption: The option that names the store in suggested commands.
    init(_ source: NamedModel, of request: ServeRequest, environment: RunEnvironment, storeOption: String) async throws {
        if request.learning != nil && request.precision == .fastest {
            throw BadInput("--precision fastest: --learn serves the exact weights that its gate has tested; leave one of them out")
        }
        let edited = try request.notes.map(Notebook.init(file:))
        let named = try await source.languageModel(in: environment)
        resolved = named
        if let device = named.workerDevice(asked: environment.device) {
            backend = .device(try await ServedDevice(named, on: device, for: request, environment: environment))
        } else if environment.workerDevice != nil {
            throw BadInput("--device is for local models, and '\(named.base.name)' is remote")
        } else {
            backend = try request.backend(of: named, environment: environment, storeOption: storeOption)
        }
        switch backend {
        case .device(let model): name = model.facts.name
        case .endpoint(let endpoint): name = endpoint.address.model
        case .local(let model): name = model.facts.name
        }
        longName = facts?.longName
        remarks = facts?.notes ?? []
        if case .stored(let run, let store)? = named.result, run.manifest.hasNotes {
            // An application that is pointed at the server may keep the name of its model.
            longName = name
            name = run.id
            notebook = try store.notebook(of: run.id)
            remarks = run.caveats
        }
        if var edited {
            if edited.notes(of: .system).isEmpty, let system = notebook?.notes(of: .system).first { edited.keep(system) }
            notebook = edited
        }
        let instruction: String?
        switch backend {
        case .endpoint: return
        case .device(let model): instruction = model.opened.conversation.instruction
        case .local(let model):
            instruction = model.conversation.instruction
            if model.router != nil && (request.learning != nil || request.solver != nil) {
                throw BadInput(
                    "run \(model.facts.name) weights its adapters by the prompt, and --learn and --solver need fixed ones; leave them out")
            }
            if !model.namedAdapters.isEmpty {
                let engine = model.engine(try request.limits.engineLimits(for: model, cores: environment.cores), cores: environment.cores)
                adapters = AdapterLibrary(base: engine, entries: model.namedAdapters)
            }
        }
        if retracts { remarks.append("the model may take back its text, so a stream sends each response only once it is complete") }
        _ = try RemoteSettings.resolved(request.backendSettings, for: [])
        if environment.keyFile != nil && request.embeddings == nil {
            throw BadInput("--api-key-file would have no effect without --embeddings or a model at an endpoint")
        }
        if notebook == nil && request.learning?.method?.writesNotes == true { notebook = Notebook() }
        // The system message that notes add would otherwise displace the instruction with which a run trained the weights.
        if notebook?.notes(of: .system).isEmpty == true { notebook?.keep(Note(.system, instruction ?? "")) }
    }
}

extension ServeRequest {
    /// Reads the weights of a local model; an endpoint is connected to later.
    fileprivate func backend(of model: ResolvedModel, environment: RunEnvironment, storeOption: String) throws -> OpenedSource.Backend {
        var options = modelOptions(forRun: model.run != nil)
        if let run = model.run {
            if options.adapter != nil || !adapters.isEmpty {
                throw BadInput("--adapter needs the model that it belongs to, and '\(run.id)' is a run")
            }
            if uses8BitWeights && learning != nil {
                throw BadInput("--weights 8bit: --learn trains and tests run \(run.id) with its exact weights; leave one of them out")
            }
            if run.manifest.isTrainedElsewhere && !run.manifest.hasNotes {
                throw BadInput(
                    "run \(run.id) was trained at a service, which keeps its weights; fetch them with "
                        + "'autodidact export \(run.id)\(storeOption) --model DIR', and serve that folder: 'autodidact serve --model DIR'")
            }
        }
        if case .endpoint(let address) = model.base {
            if options.adapter != nil { throw BadInput("--adapter is for local models, and '\(address)' is at an endpoint") }
            let format = try model.conversation(options)
            return .endpoint(try ServedEndpoint(address, conversation: format, for: self, environment: environment))
        }
        let followsAdapters = !adapters.isEmpty && options.precision == nil && options.weights != .changing
        let tested = followsAdapters ? try AdapterLibrary.precision(of: adapters) : nil
        options.precision = options.precision ?? tested?.precision
        var served = try ServedModel(model, options, named: adapters, environment: environment)
        if let note = tested?.note { served.facts.notes.append(note) }
        return .local(served)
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
