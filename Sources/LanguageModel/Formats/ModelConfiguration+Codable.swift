import Tensors

extension ModelConfiguration: Codable {
    /// The names of `config.json`.
    enum Key: String, CodingKey, CaseIterable {
        case architectures, dtype
        case modelType = "model_type"
        case vocabularySize = "vocab_size"
        case hiddenSize = "hidden_size"
        case intermediateSize = "intermediate_size"
        case layers = "num_hidden_layers"
        case attentionHeads = "num_attention_heads"
        case keyValueHeads = "num_key_value_heads"
        case headDimension = "head_dim"
        case rmsNormEpsilon = "rms_norm_eps"
        case ropeTheta = "rope_theta"
        case ropeParameters = "rope_parameters"
        case ropeScaling = "rope_scaling"
        case originalPositions = "original_max_position_embeddings"
        case partialRotaryFactor = "partial_rotary_factor"
        case maxPositions = "max_position_embeddings"
        case tiesWordEmbeddings = "tie_word_embeddings"
        case activation = "hidden_act"
        case attentionBias = "attention_bias"
        case feedForwardBias = "mlp_bias"
        case attentionDropout = "attention_dropout"
        case usesSlidingWindow = "use_sliding_window"
        case slidingWindow = "sliding_window"
        case layerTypes = "layer_types"
        case quantization = "quantization_config"
        case bosTokenID = "bos_token_id"
        case eosTokenID = "eos_token_id"
        case padTokenID = "pad_token_id"
        case torchDType = "torch_dtype"
        case slidingRopeTheta = "rope_local_base_freq"
        case slidingPattern = "sliding_window_pattern"
        case queryScalar = "query_pre_attn_scalar"
        case hiddenActivation = "hidden_activation"
        case finalSoftCap = "final_logit_softcapping"
        case attentionSoftCap = "attn_logit_softcapping"
        case isBidirectional = "use_bidirectional_attention"
        case rotatedLayers = "no_rope_layers"
        case unrotatedInterval = "no_rope_layer_interval"
        case gpt2Width = "n_embd"
        case gpt2FeedForward = "n_inner"
        case gpt2Layers = "n_layer"
        case gpt2Heads = "n_head"
        case gpt2Positions = "n_positions"
        case layerNormEpsilon = "layer_norm_epsilon"
        case activationFunction = "activation_function"
        case scalesScores = "scale_attn_weights"
        case scalesScoresByLayer = "scale_attn_by_inverse_layer_idx"
        case crossAttention = "add_cross_attention"
        case text = "text_config"
        case gatesAttention = "attn_output_gate"
        case fullAttentionInterval = "full_attention_interval"
        case linearKeyHeads = "linear_num_key_heads"
        case linearValueHeads = "linear_num_value_heads"
        case linearKeyWidth = "linear_key_head_dim"
        case linearValueWidth = "linear_value_head_dim"
        case linearTaps = "linear_conv_kernel_dim"
        case embeddingMultiplier = "embedding_multiplier"
        case attentionMultiplier = "attention_multiplier"
        case residualMultiplier = "residual_multiplier"
        case logitsScaling = "logits_scaling"
        case sharedIntermediateSize = "shared_intermediate_size"
        case experts = "num_local_experts"
        case expertsPerToken = "num_experts_per_tok"
        case positionEmbeddingType = "position_embedding_type"
        case mambaHeads = "mamba_n_heads"
    }

    /// Reads the fields that matter, with the defaults of the family's configuration class in transformers; fields that change nothing
    /// here are ignored.
    public init(from decoder: any Decoder) throws {
        let top = try ConfigurationFields(decoder, keyedBy: Key.self)
        let modelType: String = try top.required(.modelType)
        let seesImages = modelType == ModelFamily.qwen35WithImages
        let fields = seesImages ? try top.nested(.text) : top
        family = seesImages ? .qwen35 : try Self.family(modelType, file: fields.file)
        try Self.refuseUnsupported(fields, family: family)
        try Self.refuseQuantization(top)
        vocabularySize = try fields.required(.vocabularySize)
        hiddenSize = try fields.required(family.field(.hiddenSize))
        layers = try fields.required(family.field(.layers))
        attentionHeads = try fields.required(family.field(.attentionHeads))
        if family.learnsPositions {
            // GPT-2's: four times the width by default, and as many key heads as heads.
            intermediateSize = try fields.optional(family.field(.intermediateSize)) ?? 4 * max(0, min(hiddenSize, 1 << 30))
            keyValueHeads = attentionHeads
            headDimension = try Self.headDimension(hiddenSize: hiddenSize, heads: attentionHeads, family: family, file: fields.file)
        } else {
            intermediateSize = try fields.required(family.field(.intermediateSize))
            let silentHeads = fields.contains(.keyValueHeads) ? nil : family.keyValueHeads
            keyValueHeads = try fields.optional(.keyValueHeads) ?? silentHeads ?? attentionHeads
            headDimension =
                try fields.optional(.headDimension) ?? family.headDimension
                ?? Self.headDimension(hiddenSize: hiddenSize, heads: attentionHeads, family: family, file: fields.file)
        }
        rmsNormEpsilon = try fields.optional(family.field(.rmsNormEpsilon)) ?? family.normEpsilon
        maxPositions = try fields.optional(family.field(.maxPositions)) ?? family.maxPositions
        let rotations = try Self.rotations(fields, family: family, maxPositions: maxPositions)
        (ropeTheta, ropeScaling, slidingRopeTheta) = (rotations.theta, rotations.scaling, rotations.slidingTheta)
        rotatedWidth = Self.rotatedWidth(of: headDimension, share: rotations.share)
        linearAttention = try Self.linearAttention(fields, family: family)
        multipliers = try Self.multipliers(fields, family: family)
        blockKinds = try Self.blockKinds(fields, family: family, layers: layers)
        slidingWindow = family.slidingWindow == nil ? nil : try fields.optional(.slidingWindow) ?? family.slidingWindow
        queryScalar = family.queryScalar == nil ? nil : try fields.optional(.queryScalar) ?? family.queryScalar
        tiesWordEmbeddings = try fields.optional(.tiesWordEmbeddings) ?? top.optional(.tiesWordEmbeddings) ?? family.tiesWordEmbeddings
        attentionBias = family.mayBiasAttention ? try fields.optional(.attentionBias) ?? false : false
        feedForwardBias = family.mayBiasFeedForward ? try fields.optional(.feedForwardBias) ?? false : false
        bosTokenID = fields.contains(.bosTokenID) ? try fields.optional(.bosTokenID) : family.bosTokenID
        let eosTokens = try fields.optional(.eosTokenID, as: TokenIDList.self)?.ids ?? []
        eosTokenIDs = fields.contains(.eosTokenID) ? eosTokens : family.eosTokenIDs
        padTokenID = fields.contains(.padTokenID) ? try fields.optional(.padTokenID) : family.padTokenID
        dtype = try Self.dtype(fields)
        try validate(file: fields.file)
    }

    /// Writes every field that either version of transformers reads.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode([family.className], forKey: .architectures)
        try container.encode(modelType, forKey: .modelType)
        try container.encode(vocabularySize, forKey: .vocabularySize)
        try container.encode(hiddenSize, forKey: family.field(.hiddenSize))
        try container.encode(intermediateSize, forKey: family.field(.intermediateSize))
        try container.encode(layers, forKey: family.field(.layers))
        try container.encode(attentionHeads, forKey: family.field(.attentionHeads))
        try container.encode(rmsNormEpsilon, forKey: family.field(.rmsNormEpsilon))
        try container.encode(maxPositions, forKey: family.field(.maxPositions))
        try container.encode(family.activationNames[0], forKey: family.field(.activation))
        try container.encode(tiesWordEmbeddings, forKey: .tiesWordEmbeddings)
        if !family.learnsPositions {
            try container.encode(keyValueHeads, forKey: .keyValueHeads)
            try container.encode(headDimension, forKey: .headDimension)
            try encodeRotations(to: &container)
            try container.encode(0.0, forKey: .attentionDropout)
        }
        try encodeBlockKinds(to: &container)
        try encodeGranite(to: &container)
        try container.encodeIfPresent(queryScalar, forKey: .queryScalar)
        if let linearAttention {
            for (key, size) in Self.linearSizes { try container.encode(linearAttention[keyPath: size], forKey: key) }
        }
        if family.mayBiasAttention { try container.encode(attentionBias, forKey: .attentionBias) }
        if family.mayBiasFeedForward { try container.encode(feedForwardBias, forKey: .feedForwardBias) }
        if family.window == .switched { try container.encode(false, forKey: .usesSlidingWindow) }
        if family.window != .absent { try container.encode(slidingWindow, forKey: .slidingWindow) }
        try container.encode(bosTokenID, forKey: .bosTokenID)
        try container.encode(eosTokenIDs.isEmpty ? nil : TokenIDList(eosTokenIDs), forKey: .eosTokenID)
        try container.encode(padTokenID, forKey: .padTokenID)
        try container.encode(dtype.configurationName, forKey: .torchDType)
        try container.encode(dtype.configurationName, forKey: .dtype)
    }

    private static func headDimension(hiddenSize: Int, heads: Int, family: ModelFamily, file: String) throws(ConfigurationError) -> Int {
        guard heads > 0, hiddenSize % heads == 0 else {
            throw .outOfRange(
                file: file, field: family.field(.attentionHeads).rawValue, value: "\(heads)",
                allowed: "a divisor of \(family.field(.hiddenSize).rawValue) \(hiddenSize), if there is no head_dim")
        }
        return hiddenSize / heads
    }

    private static var linearSizes: [(Key, WritableKeyPath<LinearAttention, Int>)] {
        [
            (.linearKeyHeads, \.keyHeads), (.linearValueHeads, \.valueHeads), (.linearKeyWidth, \.keyHeadWidth),
            (.linearValueWidth, \.valueHeadWidth), (.linearTaps, \.taps),
        ]
    }

    private static func linearAttention(_ fields: ConfigurationFields<Key>, family: ModelFamily) throws(ConfigurationError)
        -> LinearAttention?
    {
        guard var linear = family.linearAttention else { return nil }
        for (key, size) in linearSizes { linear[keyPath: size] = try fields.optional(key) ?? linear[keyPath: size] }
        return linear
    }

    private static func dtype(_ fields: ConfigurationFields<Key>) throws(ConfigurationError) -> SafetensorsDType {
        for key in [Key.dtype, .torchDType] {
            guard let name: String = try fields.optional(key) else { continue }
            guard let dtype = SafetensorsDType.allCases.first(where: { $0.configurationName == name }) else {
                let supported = SafetensorsDType.allCases.map(\.configurationName).joined(separator: ", ")
                throw fields.refuse(key, found: name, supported: supported)
            }
            return dtype
        }
        return .float32
    }
}

/// Per-block settings of some families: the attention window and the position encoding.
extension ModelConfiguration {
    /// The rotary embeddings of a file.
    struct Rotations {
        var theta: Double
        var scaling = RotaryScaling.none
        /// Of sliding blocks, if the family has them.
        var slidingTheta: Double?
        /// The share of a head that is rotated.
        var share = 1.0
    }

    /// The numbers that a share of a head covers, rounded down as transformers does; 0 if that is no number.
    static func rotatedWidth(of headWidth: Int, share: Double) -> Int { Int(exactly: (Double(headWidth) * share).rounded(.down)) ?? 0 }

    /// `rope_theta` and `rope_scaling` of transformers 4, or `rope_parameters` of transformers 5; if both are present they must agree.
    ///
    /// With blocks that slide, `rope_parameters` holds the parameters of either kind by its name.
    static func rotations(
        _ fields: ConfigurationFields<Key>, family: ModelFamily, maxPositions: Int
    ) throws(ConfigurationError) -> Rotations {
        guard !family.learnsPositions else { return Rotations(theta: family.ropeTheta) }
        var theta: Double? = try fields.optional(.ropeTheta)
        var slidingTheta: Double? = try fields.optional(.slidingRopeTheta)
        var share: Double? = try fields.optional(.partialRotaryFactor)
        var scaling: (value: RotaryScaling, field: String)?
        // A model may give the positions of its first training outside of the scaling's own entries.
        let originalPositions: Int = try fields.optional(.originalPositions) ?? maxPositions
        func agree(_ nested: Double?, with outside: inout Double?, key: Key) throws(ConfigurationError) {
            guard let nested else { return }
            guard outside == nil || outside == nested else {
                throw .malformed(
                    file: fields.file, field: key.rawValue, reason: "its rope_theta is \(nested), but the top-level one is \(outside ?? 0)")
            }
            outside = nested
        }
        for key in [Key.ropeScaling, .ropeParameters] {
            var found: RopeParameters?
            if family.slidingRopeTheta != nil && key == .ropeParameters {
                let byKind = try fields.optional(key, as: RopeParametersByKind.self)
                if let sliding = byKind?.sliding {
                    try sliding.check(for: family)
                    guard try sliding.scaling(maxPositions: originalPositions) == .none else {
                        throw fields.refuse(key, found: "a position scaling of sliding blocks", supported: "default")
                    }
                    try agree(sliding.theta, with: &slidingTheta, key: key)
                }
                found = byKind?.full
            } else {
                found = try fields.optional(key)
            }
            guard let found else { continue }
            try found.check(for: family)
            share = found.share ?? share
            let value = try found.scaling(maxPositions: originalPositions)
            guard scaling == nil || scaling?.value == value else {
                throw .malformed(
                    file: fields.file, field: key.rawValue, reason: "its position scaling differs from \(scaling?.field ?? "")")
            }
            scaling = (value, key.rawValue)
            try agree(found.theta, with: &theta, key: key)
        }
        return Rotations(
            theta: theta ?? family.ropeTheta, scaling: scaling?.value ?? .none,
            slidingTheta: family.slidingRopeTheta.map { slidingTheta ?? $0 }, share: share ?? family.rotatedShare ?? 1)
    }

    /// Writes the rotary embeddings in the forms of both versions of transformers.
    func encodeRotations(to container: inout KeyedEncodingContainer<Key>) throws {
        var parameters = RopeParameters(theta: ropeTheta, scaling: ropeScaling)
        if family.rotatedShare != nil { parameters.share = Double(rotatedWidth) / Double(headDimension) }
        try container.encodeIfPresent(parameters.share, forKey: .partialRotaryFactor)
        try container.encode(ropeTheta, forKey: .ropeTheta)
        if let slidingRopeTheta {
            let sliding = RopeParameters(theta: slidingRopeTheta, scaling: .none)
            try container.encode(slidingRopeTheta, forKey: .slidingRopeTheta)
            try container.encode(RopeParametersByKind(full: parameters, sliding: sliding), forKey: .ropeParameters)
        } else {
            try container.encode(parameters, forKey: .ropeParameters)
        }
        if ropeScaling != .none { try container.encode(RopeParameters(theta: nil, scaling: ropeScaling), forKey: .ropeScaling) }
    }

    /// How each block attends, by `layer_types` or `no_rope_layers`, or by their interval.
    static func blockKinds(
        _ fields: ConfigurationFields<Key>, family: ModelFamily, layers: Int
    ) throws(ConfigurationError) -> [BlockKind] {
        var family = family
        func interval(_ key: Key, _ usual: Int) throws(ConfigurationError) -> Int {
            let interval: Int = try fields.optional(key) ?? usual
            try fields.check(interval >= 1, key, interval, "1 or more")
            return interval
        }
        func checkCount(_ count: Int, _ key: Key) throws(ConfigurationError) {
            guard count >= layers else {
                throw .malformed(file: fields.file, field: key.rawValue, reason: "it has \(count) entries for \(layers) blocks")
            }
        }
        /// The kinds in `layer_types`, each full attention or the other one; nil without that list.
        func listed(or other: BlockKind) throws(ConfigurationError) -> [BlockKind]? {
            guard let names = try fields.optional(.layerTypes, as: [String].self) else { return nil }
            try checkCount(names.count, .layerTypes)
            var kinds: [BlockKind] = []
            for name in names.prefix(max(layers, 0)) {
                guard let kind = BlockKind(rawValue: name), kind == .full || kind == other else {
                    throw fields.refuse(.layerTypes, found: name, supported: "full_attention, \(other.rawValue)")
                }
                kinds.append(kind)
            }
            return kinds
        }
        switch family.pattern {
        case .alike: return []
        case .unrotated(let usual):
            if let flags = try fields.optional(.rotatedLayers, as: [Int].self) {
                try checkCount(flags.count, .rotatedLayers)
                return flags.prefix(max(layers, 0)).map { $0 == 0 ? .unrotated : .full }
            }
            family.pattern = .unrotated(every: try interval(.unrotatedInterval, usual))
        case .sliding(let usual):
            if let kinds = try listed(or: .sliding) { return kinds }
            family.pattern = .sliding(exceptEvery: try interval(.slidingPattern, usual))
        case .linear(let usual):
            if let kinds = try listed(or: .linear) { return kinds }
            family.pattern = .linear(exceptEvery: try interval(.fullAttentionInterval, usual))
        }
        return family.blockKinds(layers: layers)
    }

    /// Writes the lists that `blockKinds` reads.
    func encodeBlockKinds(to container: inout KeyedEncodingContainer<Key>) throws {
        switch family.pattern {
        case .alike: break
        case .unrotated: try container.encode(blockKinds.map { $0 == .unrotated ? 0 : 1 }, forKey: .rotatedLayers)
        case .sliding, .linear: try container.encode(blockKinds.map(\.rawValue), forKey: .layerTypes)
        }
    }
}

extension ModelFamily {
    /// How the blocks of a model with so many attend; empty if all do alike.
    func blockKinds(layers: Int) -> [ModelConfiguration.BlockKind] {
        // The file's values are checked later.
        let numbers = (1...ModelConfiguration.mostLayers).prefix(max(0, layers))
        switch pattern {
        case .alike: return []
        case .unrotated(let interval): return numbers.map { $0 % interval == 0 ? .unrotated : .full }
        case .sliding(let interval): return numbers.map { $0 % interval == 0 ? .full : .sliding }
        case .linear(let interval): return numbers.map { $0 % interval == 0 ? .full : .linear }
        }
    }

    /// `sliding_window`, if blocks slide.
    var slidingWindow: Int? { if case .used(let width) = window { width } else { nil } }

    /// `rope_local_base_freq`, if blocks slide.
    var slidingRopeTheta: Double? { slidingWindow == nil ? nil : 10_000 }

    /// `query_pre_attn_scalar`, in Gemma's files.
    var queryScalar: Double? { slidingWindow == nil ? nil : 256 }
}

/// `rope_parameters` of a model whose blocks are of two kinds.
private struct RopeParametersByKind: Codable {
    let full: RopeParameters?
    let sliding: RopeParameters?

    private enum Key: String, CodingKey, CaseIterable {
        case full = "full_attention"
        case sliding = "sliding_attention"
    }

    init(full: RopeParameters?, sliding: RopeParameters?) {
        self.full = full
        self.sliding = sliding
    }

    init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        if let stranger = fields.strangers().first {
            throw ConfigurationError.unsupported(
                file: fields.file, field: fields.path, found: "the entry “\(stranger)”",
                supported: Key.allCases.map(\.rawValue).joined(separator: ", "))
        }
        full = try fields.optional(.full)
        sliding = try fields.optional(.sliding)
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encodeIfPresent(full, forKey: .full)
        try container.encodeIfPresent(sliding, forKey: .sliding)
    }
}
