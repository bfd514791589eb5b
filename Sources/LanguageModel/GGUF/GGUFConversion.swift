package import Foundation
import Tensors
import Texts

/// A model in llama.cpp's terms: the metadata of its GGUF file, and how its tensors are named and changed.
///
/// The initialiser refuses every model that llama.cpp would not load, or would compute otherwise.
package struct GGUFConversion: Sendable {
    let model: ModelMetadata
    let vocabulary: GGUFVocabulary
    private let architecture: String
    private let sizes: [(key: String, value: GGUFValue)]

    package init(_ model: ModelMetadata) throws(GGUFWritingError) {
        let family = [.mistral: .llama, .granite4: .granite][model.configuration.family] ?? model.configuration.family
        guard let architecture = GGUFFile.families.first(where: { $0.value == family })?.key else {
            throw .unsupported("llama.cpp has no architecture for \(family.modelType)")
        }
        try Self.check(model.configuration, as: architecture)
        (self.model, self.architecture, vocabulary) = (model, architecture, try GGUFVocabulary(model))
        sizes = try Self.sizes(of: model.configuration, as: architecture)
    }

    /// Writes the file atomically.
    ///
    /// - Parameter texts: Further metadata, by its keys.
    /// - Throws: `GGUFWritingError.unwritable`, `CancellationError`.
    package func write(_ transformer: Transformer, named name: String, precision: GGUFPrecision, texts: [String: String] = [:], to url: URL)
        throws
    {
        let generation = model.generation
        var writer = GGUFWriter(tensors: tensors(of: transformer, precision: precision))
        writer.metadata = [
            ("general.architecture", .string(architecture)), ("general.type", .string("model")), ("general.name", .string(name)),
            ("general.file_type", .integer(precision.fileType)), ("general.quantization_version", .integer(2)),
            // Without these, llama.cpp samples at temperature 0.8 from a truncated distribution.
            ("general.sampling.temp", .number(generation.doSample == true ? generation.temperature ?? 1 : 0)),
            ("general.sampling.top_k", .integer(generation.topK ?? 0)), ("general.sampling.top_p", .number(generation.topP ?? 1)),
            ("general.sampling.min_p", .number(0)), ("general.sampling.penalty_repeat", .number(1)),
        ]
        writer.metadata += sizes + vocabulary.metadata
        for (key, text) in texts.sorted(by: <) { writer.metadata.append((key, .string(text))) }
        do { try writer.write(to: url) } catch let error where !(error is CancellationError) {
            throw GGUFWritingError.unwritable(file: url.path, reason: error.localizedDescription)
        }
    }

    /// Reads the texts that a file's metadata has under the keys with a prefix.
    package static func texts(withPrefix prefix: String, in url: URL) throws -> [String: String] {
        let file = try GGUFFile(url)
        var texts: [String: String] = [:]
        for key in file.metadata.keys.sorted() where key.hasPrefix(prefix) { texts[key] = try file.string(key) }
        return texts
    }

    // MARK: Sizes

    private static func check(_ c: ModelConfiguration, as architecture: String) throws(GGUFWritingError) {
        func require(_ holds: Bool, _ feature: String) throws(GGUFWritingError) {
            if !holds { throw .unsupported("llama.cpp's \(architecture) has no \(feature)") }
        }
        if !["llama", "granite"].contains(architecture) {
            try require(!c.attentionBias, "attention_bias")
            try require(!c.feedForwardBias, "mlp_bias")
            if case .llama3 = c.ropeScaling { try require(false, "rope_scaling of type llama3") }
        }
        if ["qwen2", "olmo2"].contains(architecture) {
            try require(c.attentionHeads * c.headDimension == c.hiddenSize, "head_dim other than hidden_size / num_attention_heads")
        }
        if let linear = c.linearAttention {
            try require(linear.keyHeadWidth == linear.valueHeadWidth, "linear_value_head_dim other than linear_key_head_dim")
        }
        if c.family == .smolLM3 {
            try require(c.blockKinds == c.family.blockKinds(layers: c.layers), "no_rope_layers other than every fourth")
        }
    }

    private static func sizes(
        of c: ModelConfiguration, as architecture: String
    ) throws(GGUFWritingError) -> [(key: String, value: GGUFValue)] {
        var fields: [(key: String, value: GGUFValue)] = [
            ("vocab_size", .integer(c.vocabularySize)), ("context_length", .integer(c.maxPositions)),
            ("embedding_length", .integer(c.hiddenSize)), ("feed_forward_length", .integer(c.intermediateSize)),
            ("block_count", .integer(c.layers)), ("attention.head_count", .integer(c.attentionHeads)),
            ("attention.head_count_kv", .integer(c.keyValueHeads)), ("attention.key_length", .integer(c.headDimension)),
            ("attention.value_length", .integer(c.headDimension)),
            ("attention.layer_norm_\(c.family.norm == .layer ? "" : "rms_")epsilon", .number(c.rmsNormEpsilon)),
        ]
        if !c.family.learnsPositions {
            fields += [("rope.freq_base", .number(c.ropeTheta)), ("rope.dimension_count", .integer(c.rotatedWidth))]
        }
        switch c.ropeScaling {
        case .none: break
        case .linear(let factor): fields += [("rope.scaling.type", .string("linear")), ("rope.scaling.factor", .number(factor))]
        case .llama3(let factor, let low, let high, let positions):
            // llama.cpp reads the tensor rope_freqs alone; these numbers let our own reader restore the configuration.
            fields.append((GGUFFile.llama3Scaling, .numbers([factor, low, high, Double(positions)])))
        }
        /// The interval of full attention between blocks of another kind.
        func period(between kind: ModelConfiguration.BlockKind, usual: Int) throws(GGUFWritingError) -> Int {
            let periods = [usual] + Array(1...c.layers + 1)
            guard let period = periods.first(where: { GGUFFile.blocks(kind, exceptEvery: $0, of: c.layers) == c.blockKinds }) else {
                throw .unsupported("llama.cpp's \(architecture) needs layer_types with full attention at regular intervals")
            }
            return period
        }
        if let multipliers = c.multipliers { fields += Multipliers.fields.map { ($0.ggufName, .number(multipliers[keyPath: $0.value])) } }
        if let linear = c.linearAttention {
            // The rotated pairs take turns at the three axes of an image, which in a text all count its positions.
            let pairs = c.rotatedWidth / 2
            fields += [
                ("rope.dimension_sections", .integers([(pairs + 2) / 3, (pairs + 1) / 3, pairs / 3, 0])),
                ("full_attention_interval", .integer(try period(between: .linear, usual: 4))), ("ssm.conv_kernel", .integer(linear.taps)),
                ("ssm.state_size", .integer(linear.keyHeadWidth)), ("ssm.group_count", .integer(linear.keyHeads)),
                ("ssm.time_step_rank", .integer(linear.valueHeads)), ("ssm.inner_size", .integer(linear.valueWidth)),
            ]
        }
        if let window = c.slidingWindow, let theta = c.slidingRopeTheta {
            let usual = 6
            let period = try period(between: .sliding, usual: usual)
            fields += [("attention.sliding_window", .integer(window)), ("rope.freq_base_swa", .number(theta))]
            if period != usual { fields.append(("attention.sliding_window_pattern", .integer(period))) }
        }
        return fields.map { ("\(architecture).\($0.key)", $0.value) }
    }

    // MARK: Tensors

    private func tensors(of transformer: Transformer, precision: GGUFPrecision) -> [GGUFWriter.Tensor] {
        let (a, c) = (transformer.architecture, model.configuration)
        var tensors = GGUFArray.all(of: a, as: architecture).flatMap(\.written).map { array in
            // A block cannot span two rows.
            let isPacked = array.isPackable && array.shape[1] % precision.format.block.numbers == 0
            return GGUFWriter.Tensor(name: array.name, shape: array.shape, format: isPacked ? precision.format : .f32) {
                let floats = array.rows($0, of: transformer.parameters)
                return array.name.hasSuffix("attn_q_norm.weight") ? floats.map { $0 * queryFactor } : floats
            }
        }
        // llama.cpp's OLMo 2 does not tie its head.
        if a.tiesHead, c.family == .olmo2, let table = tensors.first(where: { $0.name == "token_embd.weight" }) {
            tensors.append(GGUFWriter.Tensor(name: "output.weight", shape: table.shape, format: table.format, rows: table.rows))
        }
        if case .llama3 = c.ropeScaling {
            let divisors = GGUFFile.divisors(of: c.ropeScaling, theta: c.ropeTheta, headWidth: c.headDimension).map { Float($0) }
            tensors.append(GGUFWriter.Tensor(name: "rope_freqs.weight", shape: [divisors.count], format: .f32) { Array(divisors[$0]) })
        }
        return tensors
    }

    /// The factor of the gains of queries, which makes up for a `query_pre_attn_scalar` that a file has no field for.
    private var queryFactor: Float {
        let c = model.configuration
        let assumed = GGUFFile.queryScalar(layers: c.layers, width: c.hiddenSize, heads: c.attentionHeads, headWidth: c.headDimension)
        return Float((assumed / (c.queryScalar ?? assumed)).squareRoot())
    }
}

/// An error in writing a model as a GGUF file.
public enum GGUFWritingError: Error, Hashable, Sendable, CustomStringConvertible {
    /// llama.cpp would not load the model, or would compute something else.
    case unsupported(String)
    /// The file cannot be written.
    case unwritable(file: String, reason: String)

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        switch self {
        case .unsupported(let reason): "the model cannot be written as GGUF: \(reason); export it as a folder instead."
        case .unwritable(let file, let reason):
            "\(file) cannot be written (\(reason.shown)); check the folder, its permissions and the free space."
        }
    }
}
