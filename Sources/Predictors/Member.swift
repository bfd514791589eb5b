import Autodidact
import Embeddings
import Foundation
import LanguageModel
import TaskLibrary
import Tensors

/// One of the models whose logits a predictor adds.
enum Member: Sendable {
    case words(WordModel)
    case network(WordNetwork)
    case encoder(EncoderFeatures, TaskHead)

    /// The vectors that its head reads; nil for words.
    var input: TaskHead.Input? { if case .encoder(let features, _) = self { features.input } else { nil } }

    /// The arithmetic of its encoder's linear layers if their weights have 8 bits; else nil.
    var roundedArithmetic: Arithmetic? {
        guard case .encoder(let features, _) = self, features.checkpoint.model.parameters.frozen == .int8 else { return nil }
        return features.checkpoint.model.parameters.arithmetic
    }

    /// The same model with an encoder that multiplies in 8 bits; a model on words stays as it is.
    func in8Bits() -> Member {
        guard case .encoder(var features, let head) = self, roundedArithmetic == nil else { return self }
        features.checkpoint.model = features.checkpoint.model.in8Bits()
        return .encoder(features, head)
    }

    /// A name for its folder that differs between models: any training changes the last layer.
    var folderName: String {
        func digest(_ values: [Float]) -> Substring {
            ContentHash.hexadecimal(of: SafetensorsWriter.data(tensors: [("", [values.count], values)])).prefix(12)
        }
        switch self {
        case .words(let model): return "words-" + digest(model.classifier.arrays.sorted { $0.key < $1.key }.flatMap(\.value))
        case .network(let network): return Self.networkPrefix + digest(network.arrays.sorted { $0.key < $1.key }.flatMap(\.value))
        case .encoder(_, let head): return "encoder-" + digest(head.weights + head.biases)
        }
    }

    /// Reads a folder that `save` wrote.
    init(folder: URL, input: TaskHead.Input?, space: OutputSpace) throws {
        // Git on Windows may end the lines with CRLF.
        let stated = FileManager.default.contents(atPath: folder.appending(path: Self.checksumFile).path)?.filter { $0 != 0x0D }
        guard try stated == Self.checksums(in: folder) else {
            throw Predictor.damage(of: folder)
        }
        if let input {
            let checkpoint = try EncoderCheckpoint(folder: folder)
            guard let head = try checkpoint.storedHead(for: input, outputs: space.width) else { throw Predictor.damage(of: folder) }
            var features = EncoderFeatures(checkpoint: checkpoint, input: input)
            if space.readsWholeTexts != true { features.mostTokens = nil }
            self = .encoder(features, head)
            return
        }
        let file = try SafetensorsFile(folder.appending(path: SafetensorsCollection.fileName))
        let arrays = Dictionary(uniqueKeysWithValues: try file.tensorNames.map { ($0, try file.floats($0)) })
        if folder.lastPathComponent.hasPrefix(Self.networkPrefix) {
            guard WordNetwork.kinds.contains(space.kind), let network = WordNetwork(arrays: arrays, outputs: space.width) else {
                throw Predictor.damage(of: folder)
            }
            self = .network(network)
            return
        }
        guard let classifier = WordClassifier(arrays: arrays, analyzer: WordModel.analyzer(for: space), outputs: space.width) else {
            throw Predictor.damage(of: folder)
        }
        self = .words(WordModel(classifier: classifier, space: space))
    }

    /// Writes the model, whose logits have these names, into a folder that exists.
    func save(to folder: URL, names: [String]) throws {
        func write(_ arrays: [String: [Float]]) throws {
            let tensors = arrays.map { ($0.key, [$0.value.count], $0.value) }
            try SafetensorsWriter.write(tensors: tensors, to: folder.appending(path: SafetensorsCollection.fileName))
        }
        switch self {
        case .words(let model): try write(model.classifier.arrays)
        case .network(let network): try write(network.arrays)
        case .encoder(let features, let head):
            try features.checkpoint.save(with: head, for: features.input, names: names, to: folder)
        }
        try Self.checksums(in: folder).write(to: folder.appending(path: Self.checksumFile), options: .atomic)
    }

    /// The logits of each row, the rows of which it has read only a part, and each row's embedding if it has one.
    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) throws -> (
        rows: [[Float]], truncated: Set<Int>, embeddings: [[Float]]?
    ) {
        switch self {
        case .words(let model):
            return (examples.map(model.logits), Set(examples.indices.filter { model.cuts(examples[$0]) }), nil)
        case .network(let network):
            return (space.divided(network.logits(of: examples), among: examples), [], nil)
        case .encoder(let features, let head):
            let tokens = examples.map(features.tokens)
            let truncated = Set(tokens.indices.filter { tokens[$0].isTruncated })
            guard features.input == .sentence else {
                return (space.divided(try features.values(of: tokens, under: head, cores: cores), among: examples), truncated, nil)
            }
            let vectors = try features.values(of: tokens, cores: cores)
            let embeddings = stride(from: 0, to: vectors.count, by: features.width).map { Array(vectors[$0..<$0 + features.width]) }
            return (space.divided(head.logits(of: vectors), among: examples), truncated, embeddings)
        }
    }

    /// The multiplications by weights in its answer to a row, which measure its speed without a clock.
    func multiplications(for example: Example) -> Int {
        switch self {
        case .words(let model): model.multiplications(for: example)
        case .network(let network): network.multiplications(for: example)
        case .encoder(let features, _): features.tokens(of: example).count * features.checkpoint.model.parameters.count
        }
    }

    static let checksumFile = "SHA256SUMS"
    /// The start of the name of a network's folder, by which it is told from a linear model.
    static let networkPrefix = "network-"

    /// The digests of a folder's weights, as `sha256sum` prints them.
    private static func checksums(in folder: URL) throws -> Data {
        let paths = [SafetensorsCollection.fileName, "head/" + SafetensorsCollection.fileName]
        let lines = try paths.filter { FileManager.default.fileExists(atPath: folder.appending(path: $0).path) }.map { path in
            // Opening it first refuses whatever is not a whole regular file.
            _ = try SafetensorsFile(folder.appending(path: path))
            return "\(try BERTEncoder.hash(of: folder.appending(path: path)))  \(path)\n"
        }
        return Data(lines.joined().utf8)
    }
}

extension OutputSpace {
    /// The ways in which an encoder can read the rows.
    func inputs(forPairs: Bool) -> [TaskHead.Input] {
        switch kind {
        case .entities: [.words]
        case .passage: [.passage]
        case .label, .labelSet, .score: forPairs ? [.sentence, .similarity] : [.sentence]
        }
    }
}
