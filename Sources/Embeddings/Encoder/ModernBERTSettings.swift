import Foundation
import LanguageModel

/// The fields of a `config.json` that only ModernBERT has, in the form of transformers 4 or 5.
package struct ModernBERTSettings: Sendable, Hashable {
    private enum Key: String, CodingKey {
        case activation = "hidden_activation"
        case normBias = "norm_bias"
        case attentionBias = "attention_bias"
        case feedForwardBias = "mlp_bias"
        case window = "local_attention"
        case globalInterval = "global_attn_every_n_layers"
        case layerTypes = "layer_types"
        case globalTheta = "global_rope_theta"
        case localTheta = "local_rope_theta"
        case rotations = "rope_parameters"
        case scaling = "rope_scaling"
        case padding = "pad_token_id"
    }

    /// An entry of `rope_parameters`.
    private struct Rotation: Decodable {
        private enum CodingKeys: String, CodingKey {
            case type = "rope_type"
            case theta = "rope_theta"
        }

        let type: String?
        let theta: Double?
    }

    /// The width of the sliding window, which has the query at its centre.
    package let window: Int
    /// Every layer whose index is a multiple of this attends over the whole sequence.
    package let globalInterval: Int
    /// The bases of the rotary frequencies in those layers and in the others.
    package let globalTheta: Double
    package let localTheta: Double
    /// The id of the padding token, which transformers needs.
    private let padding: Int?

    private static let globalType = "full_attention"
    private static let localType = "sliding_attention"

    /// Reads the fields; absent ones have the defaults of transformers' `ModernBertConfig`.
    init(from decoder: any Decoder, layers: Int) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        func refuse(_ key: Key, _ found: String, _ supported: String) -> ConfigurationError {
            fields.refuse(key, found: found, supported: "\(supported), as in answerdotai/ModernBERT-base")
        }
        let activation: String = try fields.optional(.activation) ?? "gelu"
        guard activation == "gelu" else { throw refuse(.activation, activation, "gelu") }
        for key in [Key.normBias, .attentionBias, .feedForwardBias] {
            if try fields.optional(key, as: Bool.self) == true { throw refuse(key, "true", "false") }
        }
        if try fields.optional(.scaling, as: Rotation.self) != nil { throw refuse(.scaling, "a scaling", "null") }

        let rotations: [String: Rotation] = try fields.optional(.rotations) ?? [:]
        func theta(of layerType: String, _ oldKey: Key, usual: Double) throws -> Double {
            if let type = rotations[layerType]?.type, type != "default" { throw refuse(.rotations, type, "default") }
            let stated: Double? = rotations[layerType]?.theta
            let old: Double? = try fields.optional(oldKey)
            let theta = stated ?? old ?? usual
            try fields.check(theta > 1, stated == nil ? oldKey : .rotations, theta, "above 1")
            return theta
        }
        let global = try theta(of: Self.globalType, .globalTheta, usual: 160_000)
        globalTheta = global
        // A null stands for the global value.
        localTheta = try theta(of: Self.localType, .localTheta, usual: fields.contains(.localTheta) ? global : 10_000)

        var interval: Int = try fields.optional(.globalInterval) ?? 3
        if let types = try fields.optional(.layerTypes, as: [String].self) {
            let second = types.dropFirst().firstIndex(of: Self.globalType) ?? layers
            let regular: [String] = (0..<layers).map { $0.isMultiple(of: second) ? Self.globalType : Self.localType }
            guard types == regular else { throw refuse(.layerTypes, "an irregular list", "\(Self.globalType) at equal intervals") }
            interval = second
        }
        try fields.check(interval >= 1, .globalInterval, interval, "1 or more")
        globalInterval = interval
        let window: Int = try fields.optional(.window) ?? 128
        try fields.check(window >= 2 && window <= 1 << 16, .window, window, "from 2 to 65536")
        self.window = window
        padding = try fields.optional(.padding)
    }

    /// The fields in the form of transformers 4, which version 5 reads too.
    var fields: [String: Any] {
        var fields: [Key: Any] = [.window: window, .globalInterval: globalInterval, .globalTheta: globalTheta, .localTheta: localTheta]
        if let padding { fields[.padding] = padding } else { fields[.padding] = NSNull() }
        return Dictionary(uniqueKeysWithValues: fields.map { ($0.rawValue, $1) })
    }
}
