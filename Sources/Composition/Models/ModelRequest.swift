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
    /// `tinker+http://HOST:PORT/BASE_MODEL`; or a run or an improvement in the store of `RunEnvironment.with(_:)`.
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
        let model = try await environment.resolve(name)
        guard model.base.url == nil else {
            throw BadInput(
                "model '\(model.base.name)' is remote, and open() loads local models; use withPolicy, which closes the connection")
        }
        try model.run?.manifest.checkHasWeights()
        _ = try RemoteSettings.resolved(settings, for: [model.base])
        var options = options
        options.weights = weights
        if weights == .changing { options.precision = precision ?? .exact }
        return try await model.testedPolicy(options, environment: environment)
    }

    private var options: ResolvedModel.Options {
        var options = ResolvedModel.Options(conversation: conversation)
        options.adapter = adapter
        options.precision = precision
        return options
    }

    /// Opens a local or remote model for inference, and closes its connections when `work` ends.
    ///
    /// - Throws: As `open`, `OpenAIError` or `TinkerError` for a remote model, or the error of `work`.
    public func withPolicy<Result>(
        environment: RunEnvironment = RunEnvironment(), _ work: (any Policy) async throws -> Result
    ) async throws -> Result {
        let model = try await environment.resolve(name)
        if model.base.url != nil { try precision?.checkIsExact(forRemote: model.base.name) }
        try environment.checkKeys(for: [model.base])
        let backend = try RemoteSettings.resolved(settings, for: [model.base])
        return try await ProgramHost.with(in: environment) { host in
            try await work(try await MeasuredPolicy(model, options, settings: backend, host: host).policy)
        }
    }

    /// Loads the incumbent of a stored run, with the run's conversation format and instruction.
    ///
    /// If a predictor has won the improvement, this is the language model that lost, and a note says so. `ImprovedModel` opens the winner.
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
        let name = run
        let run = try store.run(named: name)
        try environment.with(store).noteWinner(of: name, prefersRuns: true)
        let manifest = run.manifest
        if manifest.isTrainedElsewhere {
            throw BadInput("run \(run.id) was trained at a service, which keeps its weights; export the model, and open its folder")
        }
        var request = ModelRequest(run.id)
        request.precision = precision ?? Precision(testedIn: manifest)
        return try await request.open(weights: request.precision == .exact ? .changing : .frozen, environment: environment.with(store))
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
