public import Foundation
import Tensors
import Texts

extension GGUFFile {
    typealias BlockKind = ModelConfiguration.BlockKind

    /// The families by their names in `general.architecture`.
    static let families: [String: ModelFamily] = [
        "llama": .llama, "qwen2": .qwen2, "qwen3": .qwen3, "gpt2": .gpt2, "gemma3": .gemma3, "smollm3": .smolLM3, "olmo2": .olmo2,
        "qwen35": .qwen35, "granite": .granite,
    ]

    /// The architectures whose files have the two rows of each rotated pair of a query or key head next to each other.
    static let interleaving = ["llama", "smollm3", "granite"]

    /// Our own field with the four parameters from which the tensor `rope_freqs` was computed.
    static let llama3Scaling = "rope.scaling.llama3_parameters"

    /// The `query_pre_attn_scalar` that llama.cpp assumes: the width of a head, except in the largest Gemma 3.
    static func queryScalar(layers: Int, width: Int, heads: Int, headWidth: Int) -> Double {
        Double(layers == 62 ? width / heads : headWidth)
    }

    /// Blocks of one kind, except that every n-th has full attention; none has if n is 0.
    static func blocks(_ kind: BlockKind, exceptEvery period: Int, of layers: Int) -> [BlockKind] {
        (0..<min(layers, ModelConfiguration.mostLayers)).map { period > 0 && ($0 + 1) % period == 0 ? .full : kind }
    }

    /// The numbers by which a scaling divides the rotary frequencies, as the tensor `rope_freqs` holds them.
    static func divisors(of scaling: RotaryScaling, theta: Double, headWidth: Int) -> [Double] {
        let plain = RotaryScaling.none.frequencies(theta: theta, headWidth: headWidth)
        return zip(plain, scaling.frequencies(theta: theta, headWidth: headWidth)).map { $0 / $1 }
    }

    /// The file's `general.architecture`.
    var architecture: String {
        get throws(GGUFError) {
            guard let name = try string("general.architecture") else {
                throw .malformed(file: self.name, field: "general.architecture", reason: "it is missing")
            }
            return name
        }
    }

    /// How many of the file's last blocks only draft further tokens (multi-token prediction); they are not read.
    var draftBlocks: Int {
        get throws(GGUFError) { try integer("\(try architecture).nextn_predict_layers", in: 0...ModelConfiguration.mostLayers) ?? 0 }
    }

    /// The model that the metadata describes.
    func configuration() throws(GGUFError) -> ModelConfiguration {
        let architecture = try architecture
        guard let family = Self.families[architecture] else {
            throw .unsupported(
                file: name, field: "general.architecture", found: architecture,
                supported: Self.families.keys.sorted().joined(separator: ", "))
        }
        if let parts = try integer("split.count", in: 0...65_535), parts > 1 {
            throw .unsupported(
                file: name, field: "split.count", found: "one of \(parts) files", supported: "whole models; merge the files first")
        }
        func size(_ field: String) throws(GGUFError) -> Int? { try integer("\(architecture).\(field)", in: 1...1 << 30) }
        func required(_ field: String) throws(GGUFError) -> Int {
            guard let size = try size(field) else {
                throw .malformed(file: name, field: "\(architecture).\(field)", reason: "it is missing")
            }
            return size
        }
        let width = try required("embedding_length"), heads = try required("attention.head_count")
        let headWidth = try size("attention.key_length") ?? width / heads
        for field in ["attention.value_length"] + (family.rotatedShare == nil ? ["rope.dimension_count"] : []) {
            guard let other = try size(field), other != headWidth, !family.learnsPositions else { continue }
            throw .unsupported(
                file: name, field: "\(architecture).\(field)", found: "\(other)", supported: "\(headWidth), the width of a head")
        }
        try refuseUnsupported(architecture)
        let layers = max(0, try required("block_count") - draftBlocks)
        let theta = try number("\(architecture).rope.freq_base") ?? family.ropeTheta
        let epsilon = try number("\(architecture).attention.layer_norm_\(family.norm == .layer ? "" : "rms_")epsilon")
        let table = try tensor("token_embd.weight")
        do {
            var configuration = try ModelConfiguration(
                modelType: family.modelType, vocabularySize: table.shape[0], hiddenSize: width,
                intermediateSize: try required("feed_forward_length"), layers: layers, attentionHeads: heads,
                keyValueHeads: try size("attention.head_count_kv") ?? heads, headDimension: headWidth,
                rmsNormEpsilon: epsilon ?? family.normEpsilon, ropeTheta: family.learnsPositions ? family.ropeTheta : theta,
                ropeScaling: try scaling(architecture, headWidth: headWidth, theta: theta),
                maxPositions: try size("context_length") ?? family.maxPositions,
                tiesWordEmbeddings: tensors["output.weight"].map { areEqual($0, table) } ?? true,
                attentionBias: family.mayBiasAttention && tensors["blk.0.attn_q.bias"] != nil,
                feedForwardBias: family.mayBiasFeedForward && tensors["blk.0.ffn_up.bias"] != nil,
                bosTokenID: try token("bos_token_id"), eosTokenIDs: try ends(), padTokenID: try token("padding_token_id"),
                blockKinds: try blockKinds(architecture, of: family, layers: layers),
                slidingWindow: family.slidingWindow == nil ? nil : try size("attention.sliding_window"),
                slidingRopeTheta: family.slidingWindow == nil ? nil : try number("\(architecture).rope.freq_base_swa"),
                queryScalar: family.queryScalar.map { _ in
                    Self.queryScalar(layers: layers, width: width, heads: heads, headWidth: headWidth)
                })
            if family.linearAttention != nil {
                let heads = try required("ssm.time_step_rank")
                configuration.linearAttention = LinearAttention(
                    keyHeads: try required("ssm.group_count"), valueHeads: heads, keyHeadWidth: try required("ssm.state_size"),
                    valueHeadWidth: try required("ssm.inner_size") / heads, taps: try required("ssm.conv_kernel"))
                configuration.rotatedWidth = try size("rope.dimension_count") ?? headWidth
            }
            if family.multipliers != nil { configuration.multipliers = try multipliers(architecture, headWidth: headWidth) }
            try configuration.validate(file: name)
            return configuration
        } catch let error as GGUFError {
            throw error
        } catch let error as ConfigurationError {
            throw .malformed(file: name, field: "\(architecture).*", reason: "as a config.json it would be refused: \(error.reason)")
        } catch {
            throw .unreadable(file: name, reason: "\(error)")
        }
    }

    /// Granite's constants; as in llama.cpp, one that is missing or 0 is not applied.
    private func multipliers(_ architecture: String, headWidth: Int) throws(GGUFError) -> Multipliers {
        var multipliers = Multipliers(attention: 1 / Double(headWidth).squareRoot())
        for field in Multipliers.fields {
            if let value = try number("\(architecture).\(field.ggufName)"), value != 0 { multipliers[keyPath: field.value] = value }
        }
        return multipliers
    }

    /// Refuses fields that change a model's numbers in llama.cpp and that this engine does not have.
    private func refuseUnsupported(_ architecture: String) throws(GGUFError) {
        var neutral = [("attn_logit_softcapping", 0.0), ("final_logit_softcapping", 0), ("rope.scaling.attn_factor", 1)]
        // With a window, such a file holds OLMo 3.
        if architecture == "olmo2" { neutral.append(("attention.sliding_window", 0)) }
        for (field, usual) in neutral {
            guard let value = try number("\(architecture).\(field)"), value != usual else { continue }
            throw .unsupported(file: name, field: "\(architecture).\(field)", found: "\(value)", supported: "\(Int(usual))")
        }
        // Granite's switch for rotary embeddings.
        if architecture == "granite", try flag("granite.rope.scaling.finetuned") == false {
            throw .unsupported(file: name, field: "granite.rope.scaling.finetuned", found: "false", supported: "true")
        }
        if try flag("\(architecture).attention.causal") == false {
            throw .unsupported(file: name, field: "\(architecture).attention.causal", found: "false", supported: "true")
        }
    }

    /// The kinds of blocks by the file's list or interval, else by the family's interval; nil if its files do not state them.
    private func blockKinds(_ architecture: String, of family: ModelFamily, layers: Int) throws(GGUFError) -> [BlockKind]? {
        func kinds(_ kind: BlockKind, list: String, interval: String, usual: Int) throws(GGUFError) -> [BlockKind] {
            if case .integers(let flags)? = metadata["\(architecture).\(list)"] {
                return flags.dropLast(try draftBlocks).map { $0 == 0 ? .full : kind }
            }
            return Self.blocks(kind, exceptEvery: try integer("\(architecture).\(interval)", in: 0...1 << 30) ?? usual, of: layers)
        }
        switch family.pattern {
        case .alike, .unrotated: return nil
        case .linear(let usual):
            return try kinds(.linear, list: "attention.recurrent_layers", interval: "full_attention_interval", usual: usual)
        case .sliding(let usual):
            guard metadata["\(architecture).attention.sliding_window"] != nil else { return Self.blocks(.full, exceptEvery: 1, of: layers) }
            let pattern = "attention.sliding_window_pattern"
            return try kinds(.sliding, list: pattern, interval: pattern, usual: usual)
        }
    }

    /// The tokens that end a text.
    func ends() throws(GGUFError) -> [Int32] {
        var ends: [Int32] = []
        for field in ["eos_token_id", "eot_token_id", "eom_token_id"] { ends += try token(field).map { [$0] } ?? [] }
        // Ollama's field for any number of them.
        if case .integers(let ids)? = metadata["tokenizer.ggml.eos_token_ids"] { ends += ids.map { Int32(clamping: $0) } }
        var known: Set<Int32> = []
        return ends.filter { known.insert($0).inserted }
    }

    /// How rotary frequencies are scaled: by one factor, or by one for each pair of a head, which are Llama 3's.
    private func scaling(_ architecture: String, headWidth: Int, theta: Double) throws(GGUFError) -> RotaryScaling {
        let field = "\(architecture).rope.scaling"
        // As in llama.cpp, a factor without a type is linear, older files call it scale_linear, and 0 means none.
        switch try string("\(field).type") ?? "linear" {
        case "none": break
        case "linear":
            let (newer, older) = (try number("\(field).factor"), try number("\(architecture).rope.scale_linear"))
            let factor = newer ?? older ?? 1
            if factor == 0 || factor == 1 { break }
            guard tensors["rope_freqs.weight"] == nil else {
                throw .unsupported(
                    file: name, field: field, found: "a linear factor together with the tensor rope_freqs", supported: "one of them")
            }
            return .linear(factor: factor)
        case let other: throw .unsupported(file: name, field: "\(field).type", found: other, supported: "none, linear")
        }
        guard let tensor = tensors["rope_freqs.weight"] else { return .none }
        guard tensor.shape == [headWidth / 2] else {
            throw .malformed(file: name, field: "tensor rope_freqs.weight", reason: "it has shape \(tensor.shape), not [\(headWidth / 2)]")
        }
        let factors = floats(tensor).map(Double.init), largest = factors.max() ?? 1
        guard factors.contains(where: { $0 != 1 }) else { return .none }
        var scaling = RotaryScaling.llama3(factor: largest, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 8192)
        if case .numbers(let given)? = metadata["\(architecture).\(Self.llama3Scaling)"], given.count == 4,
            let positions = Int(exactly: given[3])
        {
            scaling = .llama3(factor: given[0], lowFrequencyFactor: given[1], highFrequencyFactor: given[2], originalPositions: positions)
        }
        let expected = Self.divisors(of: scaling, theta: theta, headWidth: headWidth)
        guard zip(factors, expected).allSatisfy({ abs($0 / $1 - 1) < 1e-3 }) else {
            throw .unsupported(
                file: name, field: "tensor rope_freqs.weight", found: "RoPE scaling with other factors", supported: "Llama 3's")
        }
        return scaling
    }

    // MARK: Fields

    private func wrong(_ field: String, _ wanted: String) -> GGUFError {
        .malformed(file: name, field: field, reason: "it must be \(wanted)")
    }

    func string(_ field: String) throws(GGUFError) -> String? {
        guard let value = metadata[field] else { return nil }
        guard case .string(let text) = value else { throw wrong(field, "a string") }
        return text
    }

    func flag(_ field: String) throws(GGUFError) -> Bool? {
        guard let value = metadata[field] else { return nil }
        guard case .flag(let flag) = value else { throw wrong(field, "true or false") }
        return flag
    }

    func integer(_ field: String, in range: ClosedRange<Int>) throws(GGUFError) -> Int? {
        guard let value = metadata[field] else { return nil }
        guard case .integer(let integer) = value, range.contains(integer) else {
            throw wrong(field, "a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return integer
    }

    func number(_ field: String) throws(GGUFError) -> Double? {
        guard let value = metadata[field] else { return nil }
        switch value {
        case .number(let number) where number.isFinite: return number
        case .integer(let integer): return Double(integer)
        default: throw wrong(field, "a number")
        }
    }

    func strings(_ field: String) throws(GGUFError) -> [String]? {
        guard let value = metadata[field] else { return nil }
        switch value {
        case .strings(let strings): return strings
        default: throw wrong(field, "a list of strings")
        }
    }

    /// The id of a token that the tokenizer's metadata names.
    func token(_ field: String) throws(GGUFError) -> Int32? {
        try integer("tokenizer.ggml.\(field)", in: 0...Int(Int32.max)).map { Int32($0) }
    }
}

extension ConfigurationError {
    /// Field and fault, without the file.
    fileprivate var reason: String {
        switch self {
        case .unreadable(_, let reason), .unwritable(_, let reason): reason
        case .missing(_, let field): "\(field) is missing"
        case .encoder(_, let modelType): "\(modelType) is an encoder, and no language model"
        case .malformed(_, let field, let reason): "\(field): \(reason)"
        case .outOfRange(_, let field, let value, let allowed): "\(field) \(value) is not allowed (allowed: \(allowed))"
        case .unsupported(_, let field, let found, let supported): "\(field): \(found) is not supported (supported: \(supported))"
        }
    }
}

extension ModelDirectory {
    /// The GGUF file that a path means: itself, or the only one in a folder without a `config.json`; nil if it means none.
    public static func ggufFile(at url: URL) -> URL? {
        if url.pathExtension.lowercased() == "gguf" { return FileManager.default.fileExists(atPath: url.path + "/") ? nil : url }
        // A folder that cannot be listed gives its error when it is read.
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: url.path), !names.contains("config.json") else { return nil }
        let files = names.filter { $0.lowercased().hasSuffix(".gguf") }
        return files.count == 1 ? url.appendingPathComponent(files[0]) : nil
    }

    /// Reads a GGUF file: configuration, tokenizer and chat template from its metadata, weights unpacked to fp32.
    init(
        gguf url: URL, transformer make: (Architecture, GGUFFile) throws(GGUFError) -> Transformer
    ) throws(ModelDirectoryError) {
        let file: GGUFFile
        do { file = try GGUFFile(url) } catch { throw .gguf(error) }
        let metadata = try ModelMetadata(file)
        do { self = metadata.model(with: try make(Architecture(metadata.configuration), file)) } catch { throw .gguf(error) }
    }
}
