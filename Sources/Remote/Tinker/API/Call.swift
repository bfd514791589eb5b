import Foundation

/// A request to a training service: its body, and the type of the immediate response.
///
/// The names of all fields are those of the Tinker REST API, as its SDK 0.43 sends them and SkyRL-tx 0.3.0 reads them.
protocol Call: Encodable, Sendable {
    associatedtype Answer: Decodable & Sendable

    /// Below `/api/v1/`.
    static var path: String { get }
    /// The effect of repeating the request.
    var idempotency: Idempotency { get }

    /// The path in a dialect.
    static func path(in dialect: Dialect) -> String
    /// The body in the dialects that use protobuf; nil if that is JSON too.
    func protobuf() throws(TinkerError) -> Data?
}

extension Call {
    static func path(in dialect: Dialect) -> String { path }

    func protobuf() throws(TinkerError) -> Data? { nil }
}

/// A request whose result comes later, by `retrieve_future`.
protocol QueuedCall: Call, Hashable where Answer == APIFuture {
    associatedtype Outcome: Decodable & Sendable
}

/// The effect of a service getting the same request twice, because the response to the first was lost.
enum Idempotency: Sendable, Hashable {
    /// None that matters: the request only reads, or nothing else uses its result.
    case idempotent
    /// It would change the model twice, unless the service deduplicates it by `seq_id`.
    case numbered
    /// The service refuses the second (409), because the name is taken; so the first was accepted.
    case named
}

/// The handle of a queued request.
struct APIFuture: Codable, Sendable, Hashable {
    /// The id to pass to `retrieve_future`.
    let requestID: String
    /// The model that the request is about, if the service says so.
    let modelID: String?

    enum CodingKeys: String, CodingKey {
        case requestID = "request_id"
        case modelID = "model_id"
    }
}

/// Waits for the result of a queued request.
struct RetrieveFuture: Codable, Sendable, Hashable {
    static let path = "retrieve_future"

    let requestID: String

    enum CodingKeys: String, CodingKey {
        case requestID = "request_id"
    }
}

/// The status fields of a response to `RetrieveFuture`, which are read before its result.
struct FutureState: Decodable, Sendable, Hashable {
    /// `try_again` while the request waits or runs.
    let type: String?
    /// Why the request failed.
    let error: String?
    /// Why it waits, such as `paused_rate_limit`.
    let queueState: String?
    /// The same in words.
    let reason: String?

    enum CodingKeys: String, CodingKey {
        case type, error
        case queueState = "queue_state"
        case reason = "queue_state_reason"
    }
}

/// Opens a session, which keeps a client's models loaded while it sends heartbeats.
struct CreateSession: Call, Decodable, Hashable {
    static let path = "create_session"
    var idempotency: Idempotency { .idempotent }

    let tags: [String]
    let userMetadata: [String: String]
    let sdkVersion: String
    var type = "create_session"

    enum CodingKeys: String, CodingKey {
        case tags, type
        case userMetadata = "user_metadata"
        case sdkVersion = "sdk_version"
    }

    struct Answer: Codable, Sendable, Hashable {
        let sessionID: String
        /// A message from the operator, shown to the user.
        let infoMessage: String?
        let warningMessage: String?
        let errorMessage: String?

        enum CodingKeys: String, CodingKey {
            case sessionID = "session_id"
            case infoMessage = "info_message"
            case warningMessage = "warning_message"
            case errorMessage = "error_message"
        }
    }
}

/// Says that the client is still there; SkyRL unloads a session's models 300 seconds after the last one.
struct SessionHeartbeat: Call, Decodable, Hashable {
    static let path = "session_heartbeat"
    var idempotency: Idempotency { .idempotent }

    let sessionID: String
    var type = "session_heartbeat"

    enum CodingKeys: String, CodingKey {
        case sessionID = "session_id"
        case type
    }

    struct Answer: Codable, Sendable, Hashable {}
}

/// The capabilities of a service, read by GET.
struct ServerCapabilities: Codable, Sendable, Hashable {
    static let path = "get_server_capabilities"

    struct Model: Codable, Sendable, Hashable {
        let modelName: String?
        /// Tokens; SkyRL does not say.
        let maxContextLength: Int?
        /// Whether adapters of it can be trained, and sampled from; nil if the service does not say.
        var trainable: Bool?
        var sampleable: Bool?

        enum CodingKeys: String, CodingKey {
            case trainable, sampleable
            case modelName = "model_name"
            case maxContextLength = "max_context_length"
        }
    }

    let supportedModels: [Model]

    enum CodingKeys: String, CodingKey {
        case supportedModels = "supported_models"
    }
}

/// Makes an adapter over a base model.
///
/// There is no field for alpha: services fix it at 32.
struct CreateModel: QueuedCall, Decodable, Hashable {
    static let path = "create_model"
    /// A second adapter would stay unused until the session ends.
    var idempotency: Idempotency { .idempotent }

    struct LoRA: Codable, Sendable, Hashable {
        let rank: Int
        /// The seed of the adapter's initial weights.
        let seed: Int
        /// The hosted service would otherwise adapt the output layer too, and such an adapter cannot be exported.
        var trainsUnembedding: Bool? = false

        enum CodingKeys: String, CodingKey {
            case rank, seed
            case trainsUnembedding = "train_unembed"
        }
    }

    let sessionID: String
    /// Counts the models of a session, from 0.
    let modelSeqID: Int
    let baseModel: String
    let loraConfig: LoRA
    var type = "create_model"

    enum CodingKeys: String, CodingKey {
        case sessionID = "session_id"
        case modelSeqID = "model_seq_id"
        case baseModel = "base_model"
        case loraConfig = "lora_config"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {
        let modelID: String

        enum CodingKeys: String, CodingKey {
            case modelID = "model_id"
        }
    }
}

/// Unloads an adapter.
struct UnloadModel: QueuedCall, Decodable, Hashable {
    static let path = "unload_model"
    var idempotency: Idempotency { .idempotent }

    let modelID: String
    var type = "unload_model"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {}
}

/// Saves weights in the export format, under an unused name.
///
/// The SDK 0.43 calls it; to SkyRL it is an unknown path, and the weights that it saves for its sampler can be fetched instead.
struct SaveWeightsExternal: QueuedCall, Decodable, Hashable {
    static let path = "save_weights_external"
    /// The least that services allow: an hour, which is enough to fetch it.
    private static let leastSeconds = 3600
    var idempotency: Idempotency { .named }

    let modelID: String
    let name: String
    let seqID: Int
    /// Seconds after which the service removes it.
    var ttlSeconds = leastSeconds
    var type = "save_weights_external"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case name = "path"
        case seqID = "seq_id"
        case ttlSeconds = "ttl_seconds"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {
        /// `tinker://MODEL/external_weights/NAME`.
        let path: String
    }
}

/// The download URLs of the files that `SaveWeightsExternal` saved.
struct ExternalWeightsURLs: Codable, Sendable, Hashable {
    /// Addresses by the files' names.
    let urls: [String: String]
}

/// The download URL of one file.
struct DownloadURL: Codable, Sendable, Hashable {
    let url: String
}
