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
        let family = model.configuration.family == .mistral ? .llama : model.configuration.family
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

    /// Reads the texts that a file's metadata has under these keys.
    package static func texts(_ keys: [String], in url: URL) throws -> [String: String] {
        let file = try GGUFFile(url)
        var texts: [String: String] = [:]
        for key in keys { texts[key] = try file.string(key) }
        return texts
    }

    // MARK: Sizes

    private static func check(_ c: ModelConfiguration, as architecture: String) throws(GGUFWritingError) {
        func require(_ holds: Bool, _ feature: String) throws(GGUFWritingError) {
            if !holds { throw .unsupported("llama.cpp's \(architecture) has no \(feature)") }
        }
        if architecture != "llama" {
            try require(!c.attentionBias, "attention_bias")
            try require(!c.feedForwardBias, "mlp_bias")
            if case .llama3 = c.ropeScaling { try require(false, "rope_scaling of type llama3") }
        }
        if ["qwen2", "olmo2"].contains(architecture) {
            try require(c.attentionHeads * c.headDimension == c.hiddenSize, "head_dim other than hidden_size / num_attention_heads")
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
            fields += [("rope.freq_base", .number(c.ropeTheta)), ("rope.dimension_count", .integer(c.headDimension))]
        }
        switch c.ropeScaling {
        case .none: break
        case .linear(let factor): fields += [("rope.scaling.type", .string("linear")), ("rope.scaling.factor", .number(factor))]
        case .llama3(let factor, let low, let high, let positions):
            // llama.cpp reads the tensor rope_freqs alone; these numbers let our own reader restore the configuration.
            fields.append((GGUFFile.llama3Scaling, .numbers([factor, low, high, Double(positions)])))
        }
        if let window = c.slidingWindow, let theta = c.slidingRopeTheta {
            let usual = 6, periods = [usual] + Array(1...c.layers + 1)
            guard let period = periods.first(where: { GGUFFile.slidingBlocks(exceptEvery: $0, of: c.layers) == c.blockKinds }) else {
                throw .unsupported("llama.cpp's \(architecture) needs layer_types with full attention at regular intervals")
            }
            fields += [("attention.sliding_window", .integer(window)), ("rope.freq_base_swa", .number(theta))]
            if period != usual { fields.append(("attention.sliding_window_pattern", .integer(period))) }
        }
        return fields.map { ("\(architecture).\($0.key)", $0.value) }
    }

    // MARK: Tensors

    private func tensors(of transformer: Transformer, precision: GGUFPrecision) -> [GGUFWriter.Tensor] {
        let (a, c) = (transformer.architecture, model.configuration)
        let names = Transformer.namesInGGUF(a)
        var tensors = transformer.parameters.specifications.map { specification in
            let name = names[specification.name] ?? specification.name, shape = specification.shape
            // llama.cpp adds learned positions without unpacking them, and a block cannot span two rows.
            let isPacked = shape.count == 2 && name != "position_embd.weight" && shape[1] % precision.format.block.numbers == 0
            return GGUFWriter.Tensor(
                name: name, shape: shape, format: isPacked ? precision.format : .f32, rows: rows(of: specification, as: name, transformer))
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

    /// Gives rows of an array as llama.cpp expects them.
    private func rows(of array: ParameterSpecification, as name: String, _ transformer: Transformer) -> (Range<Int>) -> [Float] {
        let (c, columns) = (model.configuration, array.count / array.shape[0])
        func stored(_ rows: Range<Int>) -> [Float] {
            transformer.parameters.values(of: array.name, in: rows.lowerBound * columns..<rows.upperBound * columns)
        }
        if GGUFFile.interleaving.contains(architecture), name.contains(".attn_q.") || name.contains(".attn_k.") {
            // The two rows of each rotated pair go next to each other; here they are half a head apart.
            let width = c.headDimension
            return { rows in
                rows.flatMap { row in
                    let place = row % width, source = row - place + place % 2 * (width / 2) + place / 2
                    return stored(source..<source + 1)
                }
            }
        }
        guard c.family.norm == .rmsAroundOne, name.hasSuffix("norm.weight") else { return stored }
        // Files hold the gains themselves. They have no field for query_pre_attn_scalar, so the gains of the queries make up for it.
        let assumed = GGUFFile.queryScalar(layers: c.layers, width: c.hiddenSize, heads: c.attentionHeads, headWidth: c.headDimension)
        let factor = name.hasSuffix("attn_q_norm.weight") ? Float((assumed / (c.queryScalar ?? assumed)).squareRoot()) : 1
        return { stored($0).map { ($0 + 1) * factor } }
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
