import Autodidact
import Backends
import Foundation
import LanguageModel
import Remote
import RunStore
import Tensors
import Texts

extension ModelRequest {
    /// The description of a local or a remote model; it encodes as its associated value.
    public enum Description: Sendable, Encodable {
        case local(ModelDescription)
        case remote(RemoteDescription)

        /// Encodes the associated value.
        public func encode(to encoder: any Encoder) throws {
            switch self {
            case .local(let description): try description.encode(to: encoder)
            case .remote(let description): try description.encode(to: encoder)
            }
        }
    }

    /// The models in the model folders, followed by those in the Hugging Face cache.
    public static func list(environment: RunEnvironment = RunEnvironment()) throws(BadInput) -> [ModelEntry] {
        try environment.shelf().named
    }

    /// Describes the model, as `autodidact models show` does; probing an endpoint costs some tokens.
    ///
    /// - Throws: As `withPolicy`; also `BadInput` if `adapter` is set, or `conversation` for a model that is not at an endpoint.
    public func describe(environment: RunEnvironment = RunEnvironment()) async throws -> Description {
        if adapter != nil { throw BadInput("an adapter would have no effect on the description of a model; leave it out") }
        let resolved = try await environment.resolve(name)
        let model = resolved.base
        let (backend, key) = (try RemoteSettings.resolved(settings, for: [model]), try environment.key(for: [model]))
        if conversation != ConversationFormat.automatic, model.place != .endpoint {
            throw BadInput("--conversation would have no effect: the model is not at an endpoint")
        }
        let format = try resolved.conversation(ResolvedModel.Options(conversation: conversation))
        switch model {
        case .here(let place):
            return .local(await ModelDescription(try OpenedModel(place, weights: .frozen), of: resolved.run, conversation: format))
        case .service(let address):
            let offer = try await ServiceOffer(of: address, key: key, pacing: backend.pacing(at: .service, tell: environment.notify))
            return .remote(RemoteDescription(offer, at: address))
        case .endpoint(let address):
            return try await ProgramHost.with(in: environment) { host in
                let policy = try await host.endpoint(address, key: key, conversation: format, settings: backend)
                return .remote(RemoteDescription(policy, at: address))
            }
        }
    }

    /// Downloads the newest revision of a model of the hub, even if the cache has an older one.
    ///
    /// - Throws: `BadInput` if the name is not of the form `OWNER/NAME[@REVISION]` or `HF_HUB_OFFLINE` is set; `HubError`.
    public func fetch(environment: RunEnvironment = RunEnvironment()) async throws -> FetchedModel {
        guard let model = HubModelName(name) else { throw BadInput("'\(name.shown)' is not the name of a hub model; write OWNER/NAME") }
        let settings = try HubSettings(environment: ProcessInfo.processInfo.environment)
        if settings.isOffline {
            throw BadInput(
                "HF_HUB_OFFLINE forbids fetching the newest revision of '\(model)'; unset it, or use a model from 'autodidact models'")
        }
        let snapshot = try await environment.shelf().download(model, settings: settings, isRead: false, environment: environment)
        return FetchedModel(name: "\(model)", commit: snapshot.commit, folder: snapshot.folder.path)
    }
}

/// The architecture, sizes and digest of a local model.
public struct ModelDescription: Sendable, Encodable {
    /// The name under which runs record it.
    public let name: String
    /// The path of its files.
    public let folder: String
    /// The hub commit of the files; nil for a model that is not from the hub.
    public let commit: String?
    /// The `model_type` of its configuration.
    public let architecture: String
    /// The number of parameters.
    public let parameters: Int
    /// The number of blocks.
    public let layers: Int
    /// The hidden size.
    public let width: Int
    /// The intermediate size of the feed-forward layers.
    public let feedForward: Int
    /// The number of query heads.
    public let heads: Int
    /// The number of key-value heads.
    public let keyHeads: Int
    /// The dimension of a head.
    public let headWidth: Int
    /// The number of tokens.
    public let vocabulary: Int
    /// The most tokens of a sequence.
    public let contextLength: Int
    /// Whether the output head is tied to the embedding.
    public let tiesHead: Bool
    /// Its default conversation format; nil if its chat template cannot be run.
    public let conversation: String?
    /// The SHA-256 of the weights, as runs record it.
    public let weightsHash: String

    /// Describes a model, or the result of a run on it.
    init(_ model: OpenedModel, of run: RunOverview?, conversation format: String) async {
        let configuration = model.directory.configuration
        name = run?.id ?? model.name
        folder = model.place.folder.path
        parameters = model.parameters
        commit = model.place.snapshot?.commit
        architecture = configuration.modelType
        (layers, width, feedForward) = (configuration.layers, configuration.hiddenSize, configuration.intermediateSize)
        (heads, keyHeads, headWidth) = (configuration.attentionHeads, configuration.keyValueHeads, configuration.headDimension)
        (vocabulary, contextLength) = (configuration.vocabularySize, configuration.maxPositions)
        tiesHead = configuration.tiesWordEmbeddings
        // A model is described even if a run would refuse its template.
        conversation = (try? model.conversation(format))?.format.name
        weightsHash =
            if let run { run.weightsHash } else { await EmbeddedPolicy(model.directory, name: model.name, cores: Cores(1)).weightsHash }
    }
}

/// The capabilities of a model at an endpoint or a training service.
public struct RemoteDescription: Sendable, Encodable {
    /// Its full address.
    public let name: String
    /// The server's URL.
    public let url: String
    /// The model's name at the server.
    public let model: String
    /// The capabilities that recipes can use.
    public let capabilities: [String]
    /// The results of probing an endpoint; empty for a training service, which is probed when a run begins.
    public let findings: [String]
    /// The context length that a service states; nil if it states none.
    public let contextLength: Int?

    init(_ policy: OpenAIPolicy, at address: OpenAIAddress) {
        (name, url, model) = (address.description, address.url, address.model)
        (capabilities, findings, contextLength) = (policy.capabilities.map(\.rawValue).sorted(), policy.findings, nil)
    }

    init(_ offer: ServiceOffer, at address: ServiceAddress) {
        (name, url, model) = (address.description, address.url, address.baseModel)
        (capabilities, findings) = (Capability.allCases.map(\.rawValue).sorted(), [])
        contextLength = offer.contextLength
    }
}

/// A model that was downloaded into the Hugging Face cache.
public struct FetchedModel: Sendable, Encodable {
    /// Its name on the hub.
    public let name: String
    /// The commit of the files.
    public let commit: String
    /// The path of the snapshot.
    public let folder: String
}

/// A model that can be opened by its name without a download.
public struct ModelEntry: Sendable, Encodable {
    /// The name.
    public let name: String
    /// The path of its files.
    public let folder: String
}
