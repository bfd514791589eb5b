public import Foundation
public import Tensors
import Texts

/// A model in the Hugging Face directory layout: `config.json`, `model.safetensors` (or shards with an index), `tokenizer.json`,
/// `generation_config.json`.
///
/// A GGUF file is read as one too, and saved as a directory.
///
/// ```swift
/// let model = try ModelDirectory(folder)  // with weights: .frozen it takes less memory, and only adapters can be trained
/// print(model.configuration.modelType, model.transformer.parameters.count, model.tokenizer.encode("Hello").count)
/// try model.save(to: folder.appendingPathComponent("copy"), format: .bfloat16)
/// ```
public struct ModelDirectory: Sendable {
    /// The contents of `config.json`.
    public let configuration: ModelConfiguration
    /// The contents of `generation_config.json`.
    public let generation: GenerationConfiguration
    /// The tokenizer of `tokenizer.json`.
    public let tokenizer: BPETokenizer
    /// The weights.
    public let transformer: Transformer
    /// The model's chat template; nil if it has none.
    public let chatTemplate: ChatTemplate?

    /// A model made of its parts.
    public init(
        configuration: ModelConfiguration, generation: GenerationConfiguration, tokenizer: BPETokenizer, transformer: Transformer,
        chatTemplate: ChatTemplate? = nil
    ) {
        self.configuration = configuration
        self.generation = generation
        self.tokenizer = tokenizer
        self.transformer = transformer
        self.chatTemplate = chatTemplate
    }

    /// Reads a directory, a GGUF file, or a folder with one alone, the weights for a use; nothing is allocated before the files' sizes have
    /// been checked against each other.
    ///
    /// `precision` applies to frozen weights; those that may change are always exact.
    public init(_ directory: URL, weights use: WeightUse = .changing, precision: Precision = .exact) throws(ModelDirectoryError) {
        if let file = Self.ggufFile(at: directory) {
            self = try Self(gguf: file) { (architecture, weights) throws(GGUFError) in
                try Transformer(architecture, loading: weights, use: use, precision: precision)
            }
            return
        }
        try self.init(directory) { (architecture, weights) throws(SafetensorsError) in
            try Transformer(architecture, loading: weights, name: directory.path, use: use, precision: precision)
        }
    }

    /// Reads a directory, but not the weights of a model that has more than so many parameters: a smaller one of the same shapes, all
    /// zeros, takes its place.
    package init(
        _ directory: URL, weights use: WeightUse = .changing, precision: Precision = .exact, orStandInBeyond parameters: Int,
        ofAbout size: Int
    ) throws(ModelDirectoryError) {
        if let file = Self.ggufFile(at: directory) {
            self = try Self(gguf: file) { (architecture, weights) throws(GGUFError) in
                _ = try Transformer.sources(of: architecture, in: weights)
                guard architecture.parameterCount > parameters else {
                    return try Transformer(architecture, loading: weights, use: use, precision: precision)
                }
                return Transformer(architecture.standIn(ofAbout: size), frozen: use.standInForm, precision: precision)
            }
            return
        }
        try self.init(directory) { (architecture, weights) throws(SafetensorsError) in
            // Sizes that the weights bear out can be counted with.
            try Transformer.check(weights, against: architecture, name: directory.path)
            guard architecture.parameterCount > parameters else {
                return try Transformer(architecture, loading: weights, name: directory.path, use: use, precision: precision)
            }
            return Transformer(architecture.standIn(ofAbout: size), frozen: use.standInForm, precision: precision)
        }
    }

    private init(
        _ directory: URL, transformer make: (Architecture, SafetensorsCollection) throws(SafetensorsError) -> Transformer
    ) throws(ModelDirectoryError) {
        var isDirectory: ObjCBool = false
        guard unsafe FileManager.default.fileExists(atPath: directory.path, isDirectory: &isDirectory), isDirectory.boolValue else {
            throw .notADirectory(directory.path)
        }
        let missing = Self.missingFiles(of: directory)
        if missing.contains("config.json"), let adapter = PEFTConfiguration.base(in: directory) {
            throw .adapter(directory.path, base: adapter)
        }
        if let other = Self.otherForm(of: missing, in: directory) { throw other }
        guard missing.isEmpty else { throw .incomplete(directory.path, missing: missing) }
        let metadata = try ModelMetadata(folder: directory)
        do {
            self = metadata.model(with: try make(Architecture(metadata.configuration), SafetensorsCollection(directory: directory)))
        } catch {
            throw .weights(error)
        }
    }

    /// The files that a model cannot do without, of those that the directory does not have.
    private static func missingFiles(of directory: URL) -> [String] {
        // Of a directory that cannot be listed nothing is known; reading its files says why.
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory.path) else { return [] }
        let isSharded = names.contains(SafetensorsCollection.indexName)
        let needed = ["config.json", "tokenizer.json"] + (isSharded ? [] : [SafetensorsCollection.fileName])
        return needed.filter { !names.contains($0) }
    }

    /// The error for a folder that holds the missing files in a format that other programs convert; nil if it does not.
    private static func otherForm(of missing: [String], in directory: URL) -> ModelDirectoryError? {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory.path))?.sorted() ?? []
        let weights = names.first { $0.hasPrefix("pytorch_model") && $0.hasSuffix(".bin") }
        let tokenizer = Conversion.tokenizerFiles.first(where: names.contains)
        let found = [
            missing.contains(SafetensorsCollection.fileName) ? weights : nil, missing.contains("tokenizer.json") ? tokenizer : nil,
        ].compactMap(\.self)
        guard !found.isEmpty, found.count == missing.count else { return nil }
        return .otherForm(
            directory.path, found: found,
            remedy: missing.contains(SafetensorsCollection.fileName)
                ? "convert it with transformers, and use '\(Conversion.converted(directory))': \(Conversion.model(directory))"
                : "create tokenizer.json with transformers: \(Conversion.tokenizer(directory))")
    }

    /// The tokens that end a text.
    public var endOfTextTokens: Set<Int32> {
        Set(generation.eosTokenIDs.isEmpty ? configuration.eosTokenIDs : generation.eosTokenIDs)
    }

    /// Writes all files, each atomically, the weights last.
    public func save(to directory: URL, format: SafetensorsWriter.Format = .float32) throws(ModelDirectoryError) {
        try ModelMetadata(of: self).save(with: transformer, to: directory, format: format)
    }
}

/// An error in reading or writing a model directory.
public enum ModelDirectoryError: Error, Hashable, Sendable, CustomStringConvertible {
    /// There is no such directory.
    case notADirectory(String)
    /// Files that every model has are not there.
    case incomplete(String, missing: [String])
    /// The directory holds a model, but these files are in an unsupported format.
    case otherForm(String, found: [String], remedy: String)
    /// The directory holds a PEFT adapter; `base` is its base model, empty if it names none.
    case adapter(String, base: String)
    /// `config.json` or `generation_config.json`.
    case configuration(ConfigurationError)
    /// `tokenizer.json`.
    case tokenizer(TokenizerError)
    /// The chat template.
    case conversation(ConversationError)
    /// The weights.
    case weights(SafetensorsError)
    /// A GGUF file.
    case gguf(GGUFError)
    /// The tokenizer has tokens that the model does not know.
    case vocabularyMismatch(String, tokenizer: Int, configuration: Int)

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        switch self {
        case .notADirectory(let path): "\(path) is not a directory with a model; name one that holds \(Self.needs)."
        case .incomplete(let path, let missing):
            "\(path) has no \(missing.joined(separator: " and no ")); a model directory holds \(Self.needs)."
        case .otherForm(let path, let found, let remedy):
            "\(path) has \(found.joined(separator: " and ")), a format that is not supported; \(remedy)"
        case .adapter(let path, let base):
            "\(path) is an adapter\(base.isEmpty ? "" : " of '\(base.shown)'"), not a model; name its model, and the adapter "
                + "beside it with --adapter, or " + AdapterMerging(folder: path).byPEFT(base.isEmpty ? nil : base)
        case .configuration(let error): error.description
        case .tokenizer(let error): error.description
        case .conversation(let error): error.description
        case .weights(let error): error.description
        case .gguf(let error): error.description
        case .vocabularyMismatch(let path, let tokenizer, let configuration):
            "\(path): tokenizer.json has \(tokenizer) tokens, but config.json says vocab_size \(configuration); the files belong to "
                + "different models."
        }
    }

    /// The files that a model directory needs.
    private static let needs =
        "config.json, tokenizer.json and \(SafetensorsCollection.fileName) (or its shards with \(SafetensorsCollection.indexName)), "
        + "or one GGUF file alone"
}
