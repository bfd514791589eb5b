import Autodidact

/// The losses that every service of the API computes.
enum LossName: String, Codable, Sendable, Hashable {
    case crossEntropy = "cross_entropy"
    case importanceSampling = "importance_sampling"
    case ppo
}

/// The input of a forward or backward pass.
struct PassInput: Codable, Sendable, Hashable {
    let data: [Datum]
    let lossName: LossName

    enum CodingKeys: String, CodingKey {
        case data
        case lossName = "loss_fn"
    }
}

/// Logprobs of given tokens; nothing changes.
struct Forward: QueuedCall, Decodable, Hashable {
    static let path = "forward"
    typealias Outcome = PassOutcome
    var idempotency: Idempotency { .idempotent }

    let modelID: String
    let input: PassInput
    let seqID: Int

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case input = "forward_input"
        case seqID = "seq_id"
    }
}

/// Adds the gradient of a loss to the gradients of the next step.
struct ForwardBackward: QueuedCall, Decodable, Hashable {
    static let path = "forward_backward"
    typealias Outcome = PassOutcome
    var idempotency: Idempotency { .numbered }

    let modelID: String
    let input: PassInput
    let seqID: Int

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case input = "forward_backward_input"
        case seqID = "seq_id"
    }
}

/// The result of a pass for each sequence.
struct PassOutcome: Codable, Sendable, Hashable {
    struct Sequence: Codable, Sendable, Hashable {
        /// Numbers in which the service may have put null for values that are not finite.
        struct Values: Codable, Sendable, Hashable {
            let data: [Float?]
        }

        /// One for each position, before any gradient of the same request is applied.
        let logprobs: Values
    }

    let outputs: [Sequence]
    /// Names end in how chunks are to be combined, as in `loss:sum`.
    let metrics: [String: Double]?

    enum CodingKeys: String, CodingKey {
        case outputs = "loss_fn_outputs"
        case metrics
    }
}

/// Applies the gradients that were added, by Adam with decoupled decay, and clears them.
struct OptimStep: QueuedCall, Decodable, Hashable {
    static let path = "optim_step"
    var idempotency: Idempotency { .numbered }

    struct Adam: Codable, Sendable, Hashable {
        let learningRate: Float
        let beta1: Float
        let beta2: Float
        let eps: Float
        let weightDecay: Float
        /// 0 never scales.
        let gradClipNorm: Float

        enum CodingKeys: String, CodingKey {
            case beta1, beta2, eps
            case learningRate = "learning_rate"
            case weightDecay = "weight_decay"
            case gradClipNorm = "grad_clip_norm"
        }
    }

    let modelID: String
    let adam: Adam
    let seqID: Int
    var type = "optim_step"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case adam = "adam_params"
        case seqID = "seq_id"
        case type
    }

    /// The result of a step: metrics, which a service may leave out; SkyRL-tx 0.3.0 says null.
    struct Outcome: Codable, Sendable, Hashable {
        let metrics: [String: Double]?

        enum CodingKeys: String, CodingKey {
            case metrics, type
            /// Of passes, saved weights and samples.
            case path, sequences
            case outputs = "loss_fn_outputs"
        }

        /// Requests whose results hold nothing but their type.
        private static let others: Set = [LoadWeights.path, UnloadModel.path]

        init(metrics: [String: Double]?) { self.metrics = metrics }

        /// Refuses the result of another request, which is known by its own fields.
        init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: CodingKeys.self)
            let type = try container.decodeIfPresent(String.self, forKey: .type)
            let fields: [CodingKeys] = [.outputs, .path, .sequences]
            let named = type.flatMap { Self.others.contains($0) ? CodingKeys.type : nil }
            if let foreign = fields.first(where: { container.contains($0) }) ?? named {
                throw DecodingError.dataCorruptedError(
                    forKey: foreign, in: container, debugDescription: "this is the result of a request other than optim_step")
            }
            metrics = try container.decodeIfPresent([String: Double].self, forKey: .metrics)
        }

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(metrics, forKey: .metrics)
        }
    }
}

/// Saves weights and optimiser under an unused name; names have ASCII letters, digits, `-` and `_`, 255 at most.
struct SaveWeights: QueuedCall, Decodable, Hashable {
    static let path = "save_weights"
    var idempotency: Idempotency { .named }

    let modelID: String
    let name: String
    let seqID: Int
    var type = "save_weights"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case name = "path"
        case seqID = "seq_id"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {
        /// `tinker://MODEL/weights/NAME`.
        let path: String
    }
}

/// Saves weights in the form that the sampler takes, under an unused name.
struct SaveWeightsForSampler: QueuedCall, Decodable, Hashable {
    static let path = "save_weights_for_sampler"
    var idempotency: Idempotency { .named }

    let modelID: String
    let name: String
    let seqID: Int
    var type = "save_weights_for_sampler"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case name = "path"
        case seqID = "seq_id"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {
        /// `tinker://MODEL/NAME` or `tinker://MODEL/sampler_weights/NAME`.
        let path: String?
    }
}

/// Hands a model's weights to a new sampling session without keeping a checkpoint; current dialect only.
struct OpenSampler: QueuedCall, Decodable, Hashable {
    static let path = SaveWeightsForSampler.path
    /// The same numbers name the same sampling session.
    var idempotency: Idempotency { .idempotent }

    let modelID: String
    /// Counts the sampling sessions of a session, from 0.
    let samplerSeqID: Int
    let seqID: Int
    var type = "save_weights_for_sampler"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case samplerSeqID = "sampling_session_seq_id"
        case seqID = "seq_id"
        case type
    }

    struct Outcome: Codable, Sendable, Hashable {
        let samplingSessionID: String

        enum CodingKeys: String, CodingKey {
            case samplingSessionID = "sampling_session_id"
        }
    }
}

/// Creates a model from a state that `SaveWeights` saved; the current dialect's form of `load_weights`.
struct CreateModelFromWeights: QueuedCall, Decodable, Hashable {
    static let path = LoadWeights.path
    /// The same numbers name the same model.
    var idempotency: Idempotency { .idempotent }

    let sessionID: String
    /// Shares its count with `CreateModel`.
    let modelSeqID: Int
    let path: String
    /// Whether the optimiser's moments are taken too.
    let optimizer: Bool
    var type = "load_weights"

    /// The id of the new model, as the SDK derives it.
    var modelID: String { "\(sessionID):train:\(modelSeqID)" }

    enum CodingKeys: String, CodingKey {
        case sessionID = "session_id"
        case modelSeqID = "model_seq_id"
        case path, optimizer, type
    }

    struct Outcome: Codable, Sendable, Hashable {
        let modelID: String?

        enum CodingKeys: String, CodingKey {
            case modelID = "model_id"
        }
    }
}

/// Loads a checkpoint of `SaveWeights` into an existing model; not in the current dialect.
///
/// SkyRL 0.5.0 allows it as a model's first request alone and answers 400 to any later one; SkyRL-tx 0.3.0 allows it always,
/// and takes the optimiser regardless of `optimizer`.
struct LoadWeights: QueuedCall, Decodable, Hashable {
    static let path = "load_weights"
    /// Loading the same state twice has the same result.
    var idempotency: Idempotency { .idempotent }

    let modelID: String
    let path: String
    /// Whether the optimiser's moments are taken too.
    let optimizer: Bool
    let seqID: Int
    var type = "load_weights"

    enum CodingKeys: String, CodingKey {
        case modelID = "model_id"
        case path, optimizer, type
        case seqID = "seq_id"
    }

    struct Outcome: Codable, Sendable, Hashable {}
}

/// Asks whether saved weights exist: 425 while they are being written, 404 if there are none.
struct WeightsInfo: Call, Decodable, Hashable {
    static let path = "weights_info"
    var idempotency: Idempotency { .idempotent }

    let tinkerPath: String

    enum CodingKeys: String, CodingKey {
        case tinkerPath = "tinker_path"
    }

    struct Answer: Codable, Sendable, Hashable {
        let baseModel: String

        enum CodingKeys: String, CodingKey {
            case baseModel = "base_model"
        }
    }
}

/// The tokens of a sequence, in chunks of which text has one.
struct ModelInput: Codable, Sendable, Hashable {
    struct Chunk: Codable, Sendable, Hashable {
        let tokens: [TokenID]
        var type = "encoded_text"
    }

    let chunks: [Chunk]

    init(_ tokens: [TokenID]) { chunks = [Chunk(tokens: tokens)] }

    /// All tokens.
    var tokens: [TokenID] { chunks.flatMap(\.tokens) }
}

/// Numbers with their type and shape, of which the service reads one dimension.
struct TensorData<Element: Codable & Sendable & Hashable & TensorElement>: Codable, Sendable, Hashable {
    let data: [Element]
    var dtype = Element.dtype
    var shape: [Int]?

    init(_ data: [Element]) {
        self.data = data
        shape = [data.count]
    }
}

/// An element type of tensors.
protocol TensorElement {
    static var dtype: String { get }
}

extension Float: TensorElement {
    static var dtype: String { "float32" }
}

extension TokenID: TensorElement {
    static var dtype: String { "int64" }
}

/// One sequence of a training request: the model's input, and all that the loss needs about each position.
///
/// Position t reads token t and is trained to predict `targetTokens[t]`, the token after it.
struct Datum: Codable, Sendable, Hashable {
    struct LossInputs: Codable, Sendable, Hashable {
        let targetTokens: TensorData<TokenID>
        /// Cross-entropy: how much each target counts.
        var weights: TensorData<Float>?
        /// Importance sampling and PPO: logprobs under the policy that sampled, nats.
        var logprobs: TensorData<Float>?
        /// Importance sampling and PPO.
        var advantages: TensorData<Float>?

        enum CodingKeys: String, CodingKey {
            case targetTokens = "target_tokens"
            case weights, logprobs, advantages
        }
    }

    let modelInput: ModelInput
    let lossInputs: LossInputs

    enum CodingKeys: String, CodingKey {
        case modelInput = "model_input"
        case lossInputs = "loss_fn_inputs"
    }

    /// Tokens that the model reads.
    var positions: Int { lossInputs.targetTokens.data.count }
}

/// Asks for continuations of a prompt, by saved weights.
struct Sample: QueuedCall, Decodable, Hashable {
    static let path = "asample"
    /// Sampling changes nothing at the service.
    var idempotency: Idempotency { .idempotent }

    /// Every field but the seed is always sent: services differ in their defaults for missing ones.
    struct Params: Codable, Sendable, Hashable {
        let maxTokens: Int
        /// Sample i of a request draws from seed + i (SkyRL); nil lets the service draw.
        let seed: Int?
        /// Token ids; SkyRL takes ids or texts, never both.
        let stop: [TokenID]
        /// 0 is greedy.
        let temperature: Float
        /// -1 keeps all.
        let topK: Int
        let topP: Float

        enum CodingKeys: String, CodingKey {
            case seed, stop, temperature
            case maxTokens = "max_tokens"
            case topK = "top_k"
            case topP = "top_p"
        }
    }

    let numSamples: Int
    let prompt: ModelInput
    let params: Params
    /// The path that `SaveWeightsForSampler` returned; nil in a sampling session.
    var modelPath: String?
    let promptLogprobs: Bool
    /// The sampling session that `OpenSampler` returned, and the number of the request in it.
    var samplingSessionID: String?
    var seqID: Int?
    var type = "sample"

    enum CodingKeys: String, CodingKey {
        case prompt, type
        case numSamples = "num_samples"
        case params = "sampling_params"
        case modelPath = "model_path"
        case samplingSessionID = "sampling_session_id"
        case seqID = "seq_id"
        case promptLogprobs = "prompt_logprobs"
    }

    struct Outcome: Codable, Sendable, Hashable {
        struct Sequence: Codable, Sendable, Hashable {
            let tokens: [TokenID]
            /// Of each token, nats; null if not finite.
            let logprobs: [Float?]?
            /// `stop` or `length`.
            let stopReason: String

            enum CodingKeys: String, CodingKey {
                case tokens, logprobs
                case stopReason = "stop_reason"
            }
        }

        let sequences: [Sequence]
        /// Of the prompt's tokens: from the second on (SkyRL), or from the first on with null for it (the SDK).
        let promptLogprobs: [Float?]?

        enum CodingKeys: String, CodingKey {
            case sequences
            case promptLogprobs = "prompt_logprobs"
        }
    }
}
