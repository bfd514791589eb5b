public import Autodidact
public import Backends
public import LanguageModel
import Remote
import Reports
public import RunStore
public import Tensors

/// A model, named as `--model` names it: `seedling`, a folder, a GGUF file, `OWNER/NAME` on the Hugging Face hub, or an address.
///
/// A local model opens as a policy that can be sampled, trained and served:
///
/// ```swift
/// let policy = try await ModelRequest("HuggingFaceTB/SmolLM2-135M-Instruct").open()
/// let question = SamplingRequest(prompt: policy.prompt(for: "What is the capital of France?"), count: 1, key: SeedTree(root: 1))
/// let completions = try await policy.sample([question], options: .greedy(maximumTokens: 32))
/// print(policy.decode(completions[0][0].tokens))
/// ```
///
/// A remote model holds a connection, so it is open for the duration of a closure:
///
/// ```swift
/// let capabilities = try await ModelRequest("openai+http://localhost:8000/v1#tutor").withPolicy { $0.capabilities }
/// print(capabilities)
/// ```
public struct ModelRequest: Sendable, Hashable, Codable {
    /// A name from `autodidact models`, a path, `OWNER/NAME[@REVISION]`, `openai+http://HOST:PORT/v1#MODEL` or
    /// `tinker+http://HOST:PORT/BASE_MODEL`.
    public var name: String
    /// The folder of a LoRA adapter in PEFT's format, for a local model.
    public var adapter: String?
    /// The conversation format, one of `ConversationFormat.names`; `auto` follows the model's chat template.
    public var conversation: String
    /// Backend settings of a remote model, such as `backend.connections=4`.
    public var settings: [String]
    /// The precision of a local model's frozen weights; nil for the one at which an exported `adapter` was tested, else exact.
    public var precision: Precision?

    /// A request for the model of that name.
    public init(_ name: String, adapter: String? = nil, conversation: String = ConversationFormat.automatic, settings: [String] = []) {
        (self.name, self.adapter, self.conversation, self.settings) = (name, adapter, conversation, settings)
    }

    /// Loads a local model; a model of the hub is downloaded first if it is not in the cache.
    ///
    /// - Parameter weights: `frozen` takes less memory, but then only an adapter can be trained. The fastest precision needs it.
    /// - Throws: `BadInput` for an unknown name or a remote model; `HubError`, `ModelDirectoryError`, `AdapterError` or
    ///   `ConversationError` if the files cannot be fetched or used.
    public func open(weights: WeightUse = .changing, environment: RunEnvironment = RunEnvironment()) async throws -> EmbeddedPolicy {
        let model = try await environment.model(named: name)
        guard case .here(let place) = model else {
            throw BadInput("model '\(model.name)' is remote, and open() loads local models; use withPolicy, which closes the connection")
        }
        _ = try RemoteSettings.resolved(settings, for: [model])
        let precision = try precision ?? (weights == .changing ? .exact : Precision(testedWithAdapter: adapter))
        return try OpenedModel(place, weights: weights, precision: precision)
            .policy(environment.cores, conversation: conversation, adapterFolder: adapter)
    }

    /// Opens a local or remote model for inference, and closes its connections when `work` ends.
    ///
    /// - Throws: As `open`, `OpenAIError` or `TinkerError` for a remote model, or the error of `work`.
    public func withPolicy<Result>(
        environment: RunEnvironment = RunEnvironment(), _ work: (any Policy) async throws -> Result
    ) async throws -> Result {
        let model = try await environment.model(named: name)
        if model.url != nil { try precision?.checkIsExact(forRemote: model.name) }
        return try await ProgramHost.with(in: environment) { host in
            let measured = try await MeasuredPolicy(
                model, on: try environment.shelf(), cores: environment.cores, conversation: conversation, adapter: adapter,
                precision: try precision ?? Precision(testedWithAdapter: adapter), key: try environment.key(for: [model]),
                settings: try RemoteSettings.resolved(settings, for: [model]), host: host)
            return try await work(measured.policy)
        }
    }

    /// Loads the incumbent of a stored run, with the run's conversation format and instruction.
    ///
    /// ```swift
    /// let policy = try await ModelRequest.open(run: "last", in: store)
    /// print(await policy.weightsHash)
    /// ```
    ///
    /// - Parameters:
    ///   - run: The id of a run or an improvement, a prefix of the id, or `last`.
    ///   - precision: Nil for the one at which the run was tested. At the fastest the model's weights are frozen.
    /// - Throws: `StoreError` for an unknown run, `BadInput` if a training service keeps its weights, or the errors of `open`.
    public static func open(
        run: String, in store: RunStore, precision: Precision? = nil, environment: RunEnvironment = RunEnvironment()
    ) async throws -> EmbeddedPolicy {
        let run = try store.run(named: run)
        let manifest = run.manifest
        if manifest.isTrainedElsewhere {
            throw BadInput("run \(run.id) was trained at a service, which keeps its weights; export the model, and open its folder")
        }
        let (precision, shelf) = (precision ?? Precision(testedIn: manifest), try await environment.shelf(with: [manifest.exactModel]))
        let weights = try StoredWeights(
            of: run, in: store, on: shelf, weights: precision == .exact ? .changing : .frozen, precision: precision)
        let conversation = try weights.conversation(asIn: manifest)
        return EmbeddedPolicy(
            weights.opened.directory, name: run.id, conversation: conversation, adapter: weights.adapter, cores: environment.cores)
    }
}

extension RunEnvironment {
    /// The shelf, after downloading those of the named models that are on the hub and not in the cache.
    package func shelf(with names: [String?]) async throws -> ModelShelf {
        let shelf = try shelf()
        try await shelf.fetch(names, environment: self)
        return shelf
    }

    /// Resolves a model's name, and downloads the model if necessary.
    func model(named name: String) async throws -> ModelName { try ModelName(name, on: try await shelf(with: [name])) }
}
