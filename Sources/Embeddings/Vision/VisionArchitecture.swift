import LanguageModel

/// The design and sizes of a vision transformer, from its `config.json`.
package struct VisionArchitecture: Sendable, Hashable, Decodable {
    private enum Key: String, CodingKey {
        case type = "model_type"
        case vision = "vision_config"
        case text = "text_config"
        case shuffle = "scale_factor"
        case activation = "hidden_act"
        case width = "hidden_size"
        case innerWidth = "intermediate_size"
        case innerRatio = "mlp_ratio"
        case layers = "num_hidden_layers"
        case heads = "num_attention_heads"
        case imageSize = "image_size"
        case patchSize = "patch_size"
        case channels = "num_channels"
        case epsilon = "layer_norm_eps"
        case hasBias = "qkv_bias"
        case isGated = "use_swiglu_ffn"
        case hasMask = "use_mask_token"
        case hasPooling = "vision_use_head"
        case classes = "architectures"
    }

    /// The fields of the file, or of an object in it.
    private struct Section: Decodable {
        let fields: ConfigurationFields<Key>

        init(from decoder: any Decoder) throws { fields = try ConfigurationFields(decoder, keyedBy: Key.self) }

        func size(_ key: Key, _ usual: Int, most: Int) throws -> Int {
            let size = try fields.optional(key) ?? usual
            try fields.check(1...most ~= size, key, size, "from 1 to \(most)")
            return size
        }

        func require<Value: Decodable & Equatable>(_ key: Key, toBe supported: Value) throws {
            guard let found: Value = try fields.optional(key), found != supported else { return }
            throw fields.refuse(key, found: "\(found)", supported: "\(supported), as in \(EncoderError.imageExample)")
        }
    }

    /// The parts around the blocks, which are the same in all families.
    package enum Family: Sendable, Hashable {
        /// It has a class token and LayerScale, and interpolates its positions (arXiv:2304.07193).
        case dinov2
        /// The vision half of SigLIP and of SigLIP 2 at a fixed resolution, which ends in attention pooling (arXiv:2502.14786).
        case siglip
        /// The tower of Idefics3 and SmolVLM, whose connector joins `shuffle`² patches to a token of the decoder (arXiv:2504.05299).
        case idefics3(shuffle: Int, decoderWidth: Int)
    }

    /// A `hidden_act`.
    enum Activation: String {
        case gelu
        case tanhGELU = "gelu_pytorch_tanh"
    }

    package let family: Family
    package let width: Int
    /// The width of the feed-forward layers.
    let innerWidth: Int
    let layers: Int
    let heads: Int
    /// The pixels along the side of a patch.
    let patchSize: Int
    /// The patches along the side of the square for which positions were learned.
    let grid: Int
    let activation: Activation
    let epsilon: Float

    /// Each `model_type` that is read.
    static let types = ["dinov2", "siglip", "siglip_vision_model", "idefics3"]

    /// Reads the fields; absent ones have the defaults of the family's configuration in transformers.
    package init(from decoder: any Decoder) throws {
        let whole = try Section(from: decoder)
        let type = try whole.fields.required(.type, as: String.self)
        guard Self.types.contains(type) else {
            throw whole.fields.refuse(.type, found: type, supported: "siglip, idefics3 or dinov2, as in \(EncoderError.imageExample)")
        }
        let (isDINO, isTower) = (type == "dinov2", type == "idefics3")
        let vision: Section = type == "siglip" || isTower ? try whole.fields.required(.vision) : whole
        try vision.require(.channels, toBe: 3)
        try vision.require(.hasBias, toBe: true)
        try vision.require(.isGated, toBe: false)
        try vision.require(.hasPooling, toBe: true)
        width = try vision.size(.width, isTower ? 1152 : 768, most: 1 << 16)
        innerWidth = try isDINO ? width * vision.size(.innerRatio, 4, most: 16) : vision.size(.innerWidth, 3072, most: 1 << 18)
        layers = try vision.size(.layers, 12, most: 256)
        heads = try vision.size(.heads, isTower ? 16 : 12, most: width)
        try vision.fields.check(width % heads == 0, .heads, heads, "a divisor of hidden_size, \(width)")
        let imageSize = try vision.size(.imageSize, 224, most: ImagePreprocessing.longestSide)
        patchSize = try vision.size(.patchSize, isDINO ? 14 : isTower ? 32 : 16, most: imageSize)
        grid = imageSize / patchSize
        epsilon = Float(try vision.fields.optional(.epsilon, as: Double.self) ?? 1e-6)
        try vision.fields.check(epsilon > 0 && epsilon <= 1, .epsilon, epsilon, "above 0, up to 1")
        let function: String = try vision.fields.optional(.activation) ?? (isDINO ? Activation.gelu : .tanhGELU).rawValue
        guard let activation = Activation(rawValue: function) else {
            throw vision.fields.refuse(.activation, found: function, supported: "gelu or gelu_pytorch_tanh")
        }
        self.activation = activation
        guard isTower else {
            family = isDINO ? .dinov2 : .siglip
            return
        }
        let shuffle = try whole.size(.shuffle, 2, most: grid)
        try whole.fields.check(grid % shuffle == 0, .shuffle, shuffle, "a divisor of the \(grid) patches along a side")
        let text: Section = try whole.fields.required(.text)
        family = .idefics3(shuffle: shuffle, decoderWidth: try text.size(.width, 4096, most: 1 << 16))
    }

    /// The length of an output vector.
    package var outputWidth: Int {
        switch family {
        case .dinov2: 2 * width
        case .siglip: width
        case .idefics3(_, let decoderWidth): decoderWidth
        }
    }

    /// The fields of a `config.json` from which transformers makes this model, which must not be a language model's tower.
    var fields: [String: Any] {
        let sizes: [Key: Any] = [
            .width: width, .layers: layers, .heads: heads, .imageSize: grid * patchSize, .patchSize: patchSize, .epsilon: epsilon,
            .activation: activation.rawValue,
        ]
        let own: [Key: Any] =
            switch family {
            case .dinov2: [.type: "dinov2", .classes: ["Dinov2Model"], .innerRatio: innerWidth / width, .hasMask: false]
            case .siglip: [.type: "siglip_vision_model", .classes: ["SiglipVisionModel"], .innerWidth: innerWidth]
            case .idefics3: preconditionFailure("a tower is stored with its language model")
            }
        return Dictionary(uniqueKeysWithValues: [sizes, own].joined().map { ($0.key.rawValue, $0.value) })
    }

    /// The prefixes that the model's arrays may have in a checkpoint; the first is written.
    var prefixes: [String] {
        switch family {
        case .dinov2: ["", "dinov2."]
        case .siglip: ["vision_model.", ""]
        case .idefics3: ["model.", ""]
        }
    }

    /// The name in this family's checkpoints, after the prefix, of the array that SigLIP names so.
    func storedName(_ name: String) -> String {
        switch family {
        case .siglip: return name
        case .idefics3: return name.hasPrefix("connector.") ? name : "vision_model." + name
        case .dinov2:
            let replacements: KeyValuePairs<String, String> = [
                "patch_embedding": "patch_embeddings.projection", "position_embedding.weight": "position_embeddings",
                "encoder.layers.": "encoder.layer.", "self_attn.q_proj": "attention.attention.query",
                "self_attn.k_proj": "attention.attention.key", "self_attn.v_proj": "attention.attention.value",
                "self_attn.out_proj": "attention.output.dense", "layer_norm": "norm", "post_layernorm": "layernorm",
            ]
            return replacements.reduce(name) { $0.replacing($1.key, with: $1.value) }
        }
    }
}
