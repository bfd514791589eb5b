package import Foundation
import LanguageModel
import Texts

/// The architecture, pooling and context length that the small files of a sentence-transformers folder state.
package struct EncoderConfiguration: Sendable, Hashable {
    /// The reduction of a text's hidden states to one vector.
    enum Pooling: String, Sendable { case mean, cls }

    let architecture: BERTArchitecture
    let pooling: Pooling
    /// The maximum number of tokens of a text, special ones included.
    private(set) var contextLength: Int
    /// Whether a text is put in lower case before the tokenizer reads it.
    let lowercases: Bool

    /// The files that an encoder has beside those of a language model, as paths in its folder.
    package static let files = ["modules.json", poolingFolder + "/config.json", "sentence_bert_config.json"]
    /// The other files that are read if they are there.
    package static let optionalFiles = [promptFile, "tokenizer_config.json"]
    private static let promptFile = "config_sentence_transformers.json"
    static let poolingFolder = "1_Pooling"
    /// The module of a task head that this program has trained.
    static let headFolder = "head"

    /// Reads a folder.
    ///
    /// - Throws: `EncoderError` or `ConfigurationError`.
    package init(folder: URL, mayHaveHead: Bool = false) throws {
        func has(_ name: String) -> Bool { FileManager.default.fileExists(atPath: folder.appendingPathComponent(name).path) }
        func load<Value: Decodable>(_ type: Value.Type, _ name: String) throws -> Value {
            try ConfigurationDocument.load(type, from: folder.appendingPathComponent(name), in: folder)
        }
        guard has("modules.json") else {
            try Self.refuseLanguageModel(in: folder)
            throw EncoderError(folder.path, "it has no modules.json, so it is not a sentence encoder")
        }
        let modules = try load([Module].self, "modules.json").filter { !mayHaveHead || $0.path != Self.headFolder }
        try Self.check(modules, file: folder.appendingPathComponent("modules.json").path)
        architecture = try load(BERTArchitecture.self, "config.json")
        pooling = try load(PoolingFile.self, Self.poolingFolder + "/config.json").mode
        if has(Self.promptFile) { _ = try load(PromptFile.self, Self.promptFile) }
        let text = has("sentence_bert_config.json") ? try load(TextFile.self, "sentence_bert_config.json") : nil
        lowercases = text?.lowercases ?? false
        // Without a length of its own, sentence-transformers takes the tokenizer's.
        let stated = try text?.length ?? (has("tokenizer_config.json") ? load(TextFile.self, "tokenizer_config.json").length : nil)
        contextLength = Int(min(stated ?? .infinity, Double(architecture.positions)))
    }

    /// Reads a folder that may also be a plain checkpoint of transformers, whose hidden states are then averaged.
    package init(checkpoint folder: URL) throws {
        if FileManager.default.fileExists(atPath: folder.appendingPathComponent("modules.json").path) {
            try self.init(folder: folder, mayHaveHead: true)
            // Training on ModernBERT's whole context would take many gigabytes.
            if architecture.family == .modernbert { contextLength = min(contextLength, 512) }
        } else {
            try Self.refuseLanguageModel(in: folder)
            self.init(try ConfigurationDocument.load(BERTArchitecture.self, from: folder.appendingPathComponent("config.json"), in: folder))
        }
    }

    private init(_ architecture: BERTArchitecture) {
        self.architecture = architecture
        pooling = .mean
        contextLength = min(architecture.positions, 512)
        lowercases = false
    }

    /// The `model_type` of a folder's `config.json`; nil if it cannot be read, which the caller reports later.
    static func modelType(in folder: URL) -> String? {
        struct Kind: Decodable {
            let type: String

            enum CodingKeys: String, CodingKey { case type = "model_type" }
        }
        return (try? ConfigurationDocument.load(Kind.self, from: folder.appendingPathComponent("config.json"), in: folder))?.type
    }

    /// Throws if a folder holds a supported language model; the caller reports any other fault of the folder.
    private static func refuseLanguageModel(in folder: URL) throws(EncoderError) {
        guard let type = modelType(in: folder) else { return }
        // A model that also reads images is supported by its part for text.
        guard ModelConfiguration.supportedModelTypes.contains(where: { $0 == type || $0 == type + "_text" }) else { return }
        throw EncoderError(
            description: "\(folder.path.shown) holds a language model (\(type)); name it with --model, or use an encoder such as "
                + EncoderError.example)
    }

    /// Requires a transformer, its pooling and at most a normalisation, in this order.
    private static func check(_ modules: [Module], file: String) throws(EncoderError) {
        // The Python package of a module depends on the version of sentence-transformers.
        let kinds = modules.map { $0.type.hasPrefix("sentence_transformers.") ? String($0.type.split(separator: ".").last ?? "") : $0.type }
        guard kinds == ["Transformer", "Pooling"] || kinds == ["Transformer", "Pooling", "Normalize"] else {
            throw EncoderError(file, "the modules are [\(kinds.joined(separator: ", ").shown)], not Transformer, Pooling and Normalize")
        }
        guard modules[0].path.isEmpty, modules[1].path == poolingFolder else {
            throw EncoderError(file, "the transformer must be in the folder itself, and the pooling in \(poolingFolder)")
        }
    }
}

/// An entry of `modules.json`.
private struct Module: Decodable {
    private enum Key: String, CodingKey { case type, path }

    let type: String
    let path: String

    init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        (type, path) = (try fields.required(.type), try fields.required(.path))
    }
}

/// The pooling module's `config.json`, which names its mode or has a flag for each.
private struct PoolingFile: Decodable {
    private enum Key: String, CodingKey {
        case mode = "pooling_mode"
        case mean = "pooling_mode_mean_tokens"
        case cls = "pooling_mode_cls_token"
        case max = "pooling_mode_max_tokens"
        case root = "pooling_mode_mean_sqrt_len_tokens"
        case weighted = "pooling_mode_weightedmean_tokens"
        case last = "pooling_mode_lasttoken"
    }

    let mode: EncoderConfiguration.Pooling

    init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        let flags = try [Key.mean, .cls, .max, .root, .weighted, .last].filter { try fields.optional($0) ?? false }
        let name = try fields.optional(.mode) ?? flags.map { [.mean: "mean", .cls: "cls"][$0] ?? $0.rawValue }.joined(separator: " with ")
        guard let mode = EncoderConfiguration.Pooling(rawValue: name) else {
            throw fields.refuse(.mode, found: name.isEmpty ? "no mode" : name, supported: "mean or cls, as in \(EncoderError.example)")
        }
        self.mode = mode
    }
}

/// The length and case of texts, in `sentence_bert_config.json` or `tokenizer_config.json`.
private struct TextFile: Decodable {
    private enum Key: String, CodingKey {
        case length = "max_seq_length"
        case tokenizerLength = "model_max_length"
        case lowercases = "do_lower_case"
    }

    /// A Double, since transformers writes 10³⁰ for no limit.
    let length: Double?
    let lowercases: Bool?

    init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        let key: Key = fields.contains(.length) ? .length : .tokenizerLength
        (length, lowercases) = (try fields.optional(key), try fields.optional(.lowercases))
        if let length { try fields.check(length >= 3, key, length, "3 or more") }
    }
}

/// `config_sentence_transformers.json`, which is refused if it puts a prompt before every text.
private struct PromptFile: Decodable {
    private enum Key: String, CodingKey { case name = "default_prompt_name" }

    init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        guard let name: String = try fields.optional(.name) else { return }
        throw fields.refuse(.name, found: name, supported: "null, as in \(EncoderError.example)")
    }
}
