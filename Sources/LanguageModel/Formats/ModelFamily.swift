/// A family of open models: the features of its decoders, and the defaults that transformers assumes for its `config.json`.
struct ModelFamily: Hashable, Sendable {
    /// `model_type` in `config.json`.
    let modelType: String
    /// The class of transformers that loads it.
    let className: String
    /// Whether query and key heads pass through an RMS norm.
    var normalizesHeads = false
    /// Whether the whole query and key rows do.
    var normalizesRows = false
    /// The kind and the position of the residual stream's norms.
    var norm = Architecture.Norm.rms
    var normPlacement = Architecture.NormPlacement.before
    /// The activation between the feed-forward block's projections.
    var activation = Architecture.Activation.swiGLU
    /// Whether positions are learned instead of rotary.
    var learnsPositions = false
    /// Whether token embeddings are multiplied by the root of their width.
    var scalesEmbeddings = false
    /// Whether the output of attention is gated.
    var gatesAttention = false
    /// `partial_rotary_factor`; nil if whole heads must be rotated.
    var rotatedShare: Double?
    /// The sizes of linear attention; nil if it has none.
    var linearAttention: LinearAttention?
    /// The defaults of Granite's constants; nil if it has none.
    var multipliers: Multipliers?
    /// How checkpoints name and store the arrays.
    var checkpointStyle = CheckpointStyle.llama
    /// Biases that its models always have.
    var biases: Architecture.Biases = []
    /// Whether `attention_bias` may ask for biases of all four projections of attention.
    var mayBiasAttention = false
    /// Whether `mlp_bias` may ask for biases of the feed-forward block.
    var mayBiasFeedForward = false
    /// How its files say that attention sees the whole sequence, if that is the only kind that is supported.
    var window = Window.absent
    /// Which blocks attend otherwise than the rest, if the file does not say.
    var pattern = Pattern.alike
    /// `max_position_embeddings`.
    let maxPositions: Int
    /// `num_key_value_heads` if the file has no such field; nil if there are as many as query heads.
    ///
    /// A null in the file always means as many as query heads.
    var keyValueHeads: Int?
    /// `head_dim`; nil if it is `hidden_size / num_attention_heads`.
    var headDimension: Int?
    /// `rms_norm_eps`.
    var normEpsilon = 1e-6
    /// `rope_theta`.
    var ropeTheta = 10_000.0
    /// `tie_word_embeddings`.
    var tiesWordEmbeddings = false
    /// `bos_token_id`.
    var bosTokenID: Int32?
    /// `eos_token_id`.
    var eosTokenIDs: [Int32] = []
    /// `pad_token_id`.
    var padTokenID: Int32?
    /// The family's own names for fields that most families name differently.
    var fieldNames: [ModelConfiguration.Key: ModelConfiguration.Key] = [:]
    /// The factor of the usual learning rates; docs/background/measuring-practice.md has the measurements for Granite.
    var learningRateFactor = 1.0

    /// The name of a field in its files.
    func field(_ key: ModelConfiguration.Key) -> ModelConfiguration.Key { fieldNames[key] ?? key }

    /// The names of the activation in its files; the first is written.
    var activationNames: [String] {
        switch activation {
        case .swiGLU: ["silu"]
        case .geGLU: ["gelu_pytorch_tanh"]
        case .gelu: ["gelu_new", "gelu_pytorch_tanh"]
        }
    }

    /// The way in which a `config.json` can ask for sliding-window attention.
    enum Window: Hashable {
        /// None; `sliding_window`, if present, has to be null.
        case absent
        /// `use_sliding_window` has to be false, then `sliding_window` means nothing.
        case switched
        /// `sliding_window` is the width of the blocks that `layer_types` calls sliding.
        case used(default: Int)
        /// `sliding_window` has to be null; if the field is missing, transformers takes this many positions.
        case field(default: Int)
    }

    /// Which blocks attend otherwise than the rest.
    enum Pattern: Hashable {
        /// None.
        case alike
        /// Every n-th does not rotate its heads.
        case unrotated(every: Int)
        /// All but every n-th see the last positions alone.
        case sliding(exceptEvery: Int)
        /// All but every n-th have linear attention.
        case linear(exceptEvery: Int)
    }

    /// The families that can be read, with the defaults of their configuration classes in transformers.
    static let all = [qwen3, qwen2, llama, mistral, gpt2, gemma3, smolLM3, olmo2, qwen35, granite, granite4]

    /// The `model_type` of Qwen3.5 as it is published, which also sees images and has the fields of its decoder in `text_config`.
    static let qwen35WithImages = "qwen3_5"

    /// The family of a `model_type`, if it is supported.
    static func named(_ modelType: String) -> ModelFamily? { all.first { $0.modelType == modelType } }

    /// Qwen3, dense (arXiv:2505.09388).
    static let qwen3 = ModelFamily(
        modelType: "qwen3", className: "Qwen3ForCausalLM", normalizesHeads: true, mayBiasAttention: true, window: .switched,
        maxPositions: 32_768, keyValueHeads: 32, headDimension: 128)
    /// The decoder of Qwen3.5, dense.
    static let qwen35 = ModelFamily(
        modelType: "qwen3_5_text", className: "Qwen3_5ForCausalLM", normalizesHeads: true, norm: .rmsAroundOne, gatesAttention: true,
        rotatedShare: 0.25, linearAttention: LinearAttention(keyHeads: 16, valueHeads: 32, keyHeadWidth: 128, valueHeadWidth: 128, taps: 4),
        pattern: .linear(exceptEvery: 4), maxPositions: 32_768, keyValueHeads: 4, headDimension: 256)
    /// Qwen2 and Qwen2.5, dense (arXiv:2407.10671).
    static let qwen2 = ModelFamily(
        modelType: "qwen2", className: "Qwen2ForCausalLM", biases: .queryKeyValue, window: .switched, maxPositions: 32_768,
        keyValueHeads: 32)
    /// Llama 2 and 3 (arXiv:2307.09288, arXiv:2407.21783), and all that share their form: SmolLM, TinyLlama.
    static let llama = ModelFamily(
        modelType: "llama", className: "LlamaForCausalLM", mayBiasAttention: true, mayBiasFeedForward: true, maxPositions: 2048,
        bosTokenID: 1, eosTokenIDs: [2])
    /// Mistral 7B from version 0.2 on (arXiv:2310.06825, without its sliding window).
    static let mistral = ModelFamily(
        modelType: "mistral", className: "MistralForCausalLM", window: .field(default: 4096), maxPositions: 131_072, keyValueHeads: 8,
        bosTokenID: 1, eosTokenIDs: [2])
    /// GPT-2 and DistilGPT2.
    static let gpt2 = ModelFamily(
        modelType: "gpt2", className: "GPT2LMHeadModel", norm: .layer, activation: .gelu, learnsPositions: true, checkpointStyle: .gpt2,
        biases: [.queryKeyValue, .attentionOutput, .feedForward], maxPositions: 1024, normEpsilon: 1e-5, tiesWordEmbeddings: true,
        bosTokenID: 50_256, eosTokenIDs: [50_256],
        fieldNames: [
            .hiddenSize: .gpt2Width, .intermediateSize: .gpt2FeedForward, .layers: .gpt2Layers, .attentionHeads: .gpt2Heads,
            .maxPositions: .gpt2Positions, .rmsNormEpsilon: .layerNormEpsilon, .activation: .activationFunction,
        ])
    /// Gemma 3, its models of text alone (arXiv:2503.19786).
    static let gemma3 = ModelFamily(
        modelType: "gemma3_text", className: "Gemma3ForCausalLM", normalizesHeads: true, norm: .rmsAroundOne, normPlacement: .around,
        activation: .geGLU, scalesEmbeddings: true, mayBiasAttention: true, window: .used(default: 4096),
        pattern: .sliding(exceptEvery: 6), maxPositions: 131_072, keyValueHeads: 4, headDimension: 256, ropeTheta: 1_000_000,
        tiesWordEmbeddings: true, bosTokenID: 2, eosTokenIDs: [1], padTokenID: 0, fieldNames: [.activation: .hiddenActivation])
    /// SmolLM3.
    static let smolLM3 = ModelFamily(
        modelType: "smollm3", className: "SmolLM3ForCausalLM", mayBiasAttention: true, mayBiasFeedForward: true, window: .switched,
        pattern: .unrotated(every: 4), maxPositions: 32_768, keyValueHeads: 4, ropeTheta: 2_000_000, tiesWordEmbeddings: true,
        bosTokenID: 128_000, eosTokenIDs: [128_001], padTokenID: 128_004)
    /// OLMo 2 (arXiv:2501.00656).
    static let olmo2 = ModelFamily(
        modelType: "olmo2", className: "Olmo2ForCausalLM", normalizesRows: true, normPlacement: .after, mayBiasAttention: true,
        maxPositions: 2048, normEpsilon: 1e-5, eosTokenIDs: [50_279], padTokenID: 1)
    /// Granite 3, dense, and every dense Granite that is read from a GGUF file.
    static let granite = ModelFamily(
        modelType: "granite", className: "GraniteForCausalLM", multipliers: Multipliers(), mayBiasAttention: true,
        mayBiasFeedForward: true, maxPositions: 2048, bosTokenID: 1, eosTokenIDs: [2], learningRateFactor: 0.14)
    /// Granite 4.0, dense: neither Mamba blocks nor experts, in spite of its `model_type`.
    static let granite4 = ModelFamily(
        modelType: "granitemoehybrid", className: "GraniteMoeHybridForCausalLM", multipliers: Multipliers(), checkpointStyle: .granite,
        mayBiasAttention: true, maxPositions: 2048, bosTokenID: 1, eosTokenIDs: [2],
        fieldNames: [.intermediateSize: .sharedIntermediateSize], learningRateFactor: granite.learningRateFactor)
}
