/// The four constants by which Granite differs from Llama (maximal update parametrisation, arXiv:2408.13359).
struct Multipliers: Hashable, Sendable {
    /// The factor of token embeddings.
    var embedding = 1.0
    /// The factor of attention scores, which replaces 1/√D.
    var attention = 1.0
    /// The factor of each sublayer's output, before it is added to the residual stream.
    var residual = 1.0
    /// The divisor of the logits.
    var logits = 1.0

    /// Each constant with its names in `config.json` and in GGUF files.
    static var fields: [(value: WritableKeyPath<Multipliers, Double>, key: ModelConfiguration.Key, ggufName: String)] {
        [
            (\.embedding, .embeddingMultiplier, "embedding_scale"), (\.attention, .attentionMultiplier, "attention.scale"),
            (\.residual, .residualMultiplier, "residual_scale"), (\.logits, .logitsScaling, "logit_scale"),
        ]
    }
}

extension Architecture {
    /// Applies Granite's constants.
    ///
    /// The residual multiplier costs no work. Only RMS norms read the residual stream, so the stream is held divided by the multiplier,
    /// with the norms' epsilon divided by its square.
    mutating func apply(_ multipliers: Multipliers) {
        embeddingScale = Float(multipliers.embedding / multipliers.residual)
        normEpsilon = Float(Double(normEpsilon) / (multipliers.residual * multipliers.residual))
        queryScale = Float(multipliers.attention * Double(headWidth).squareRoot())
        logitScale = Float(1 / multipliers.logits)
    }
}

extension ModelConfiguration {
    /// The constants in a file; nil if the family has none.
    static func multipliers(_ fields: ConfigurationFields<Key>, family: ModelFamily) throws(ConfigurationError) -> Multipliers? {
        guard var multipliers = family.multipliers else { return nil }
        for field in Multipliers.fields {
            multipliers[keyPath: field.value] = try fields.optional(field.key) ?? multipliers[keyPath: field.value]
        }
        return multipliers
    }

    /// Refuses constants that would not give finite, non-zero factors in fp32.
    func checkMultipliers(file: String) throws(ConfigurationError) {
        guard let multipliers else { return }
        for field in Multipliers.fields where !(1e-6...1e6).contains(multipliers[keyPath: field.value]) {
            throw .outOfRange(file: file, field: field.key.rawValue, value: "\(multipliers[keyPath: field.value])", allowed: "1e-6 to 1e6")
        }
    }

    /// Refuses the parts of Granite 4.0 that its dense models lack: Mamba blocks, experts, and attention without positions.
    static func refuseHybrid(_ fields: ConfigurationFields<Key>) throws(ConfigurationError) {
        // Missing fields have the defaults of transformers, which describe a hybrid.
        let layerTypes: [String] = try fields.optional(.layerTypes) ?? ["mamba"]
        if let other = layerTypes.first(where: { $0 != "attention" && $0 != "full_attention" }) {
            throw fields.refuse(.layerTypes, found: other, supported: "attention, as in the Granite models without -h- in their name")
        }
        let experts: Int = try fields.optional(.experts) ?? 8
        guard experts == 0 else { throw fields.refuse(.experts, found: "a mixture of \(experts) experts", supported: "0") }
        let positions: String = try fields.optional(.positionEmbeddingType) ?? "null"
        guard positions == "rope" else { throw fields.refuse(.positionEmbeddingType, found: positions, supported: "rope") }
    }

    /// Writes the constants, and the fields that mark a Granite 4.0 as dense.
    func encodeGranite(to container: inout KeyedEncodingContainer<Key>) throws {
        guard let multipliers else { return }
        for field in Multipliers.fields { try container.encode(multipliers[keyPath: field.value], forKey: field.key) }
        guard family == .granite4 else { return }
        try container.encode(Array(repeating: "attention", count: layers), forKey: .layerTypes)
        try container.encode(0, forKey: .experts)
        try container.encode(0, forKey: .expertsPerToken)
        try container.encode("rope", forKey: .positionEmbeddingType)
        // llama.cpp's converter takes the width of the feed-forward block from this field.
        try container.encode(intermediateSize, forKey: .intermediateSize)
        // transformers checks that the Mamba heads divide their width, even if no block has any.
        try container.encode(1, forKey: .mambaHeads)
    }
}
