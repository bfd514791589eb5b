import Autodidact
import Embeddings
import Foundation
import LanguageModel
import TaskLibrary
import Tensors

/// One of the models whose logits a predictor adds.
enum Member: Sendable {
    case words(WordModel)
    case encoder(EncoderFeatures, TaskHead)

    /// The vectors that its head reads; nil for words.
    var input: TaskHead.Input? { if case .encoder(let features, _) = self { features.input } else { nil } }

    /// A name for its folder that differs between models: any training changes the last layer.
    var folderName: String {
        func digest(_ values: [Float]) -> Substring {
            ContentHash.hexadecimal(of: SafetensorsWriter.data(tensors: [("", [values.count], values)])).prefix(12)
        }
        switch self {
        case .words(let model): return "words-" + digest(model.classifier.arrays.sorted { $0.key < $1.key }.flatMap(\.value))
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
            self = .encoder(EncoderFeatures(checkpoint: checkpoint, input: input), head)
            return
        }
        let file = try SafetensorsFile(folder.appending(path: SafetensorsCollection.fileName))
        let arrays = Dictionary(uniqueKeysWithValues: try file.tensorNames.map { ($0, try file.floats($0)) })
        guard let classifier = WordClassifier(arrays: arrays, analyzer: WordModel.analyzer(for: space), outputs: space.width) else {
            throw Predictor.damage(of: folder)
        }
        self = .words(WordModel(classifier: classifier, space: space))
    }

    /// Writes the model, whose logits have these names, into a folder that exists.
    func save(to folder: URL, names: [String]) throws {
        switch self {
        case .words(let model):
            let tensors = model.classifier.arrays.map { ($0.key, [$0.value.count], $0.value) }
            try SafetensorsWriter.write(tensors: tensors, to: folder.appending(path: SafetensorsCollection.fileName))
        case .encoder(let features, let head):
            try features.checkpoint.save(with: head, for: features.input, names: names, to: folder)
        }
        try Self.checksums(in: folder).write(to: folder.appending(path: Self.checksumFile), options: .atomic)
    }

    /// The logits of each row, and the rows of which an encoder has read only a part.
    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) throws -> (rows: [[Float]], truncated: Set<Int>) {
        switch self {
        case .words(let model):
            return (examples.map(model.logits), [])
        case .encoder(let features, let head):
            let tokens = examples.map(features.tokens)
            let logits = try features.values(of: tokens, under: head, cores: cores)
            return (space.divided(logits, among: examples), Set(tokens.indices.filter { tokens[$0].isTruncated }))
        }
    }

    private static let checksumFile = "SHA256SUMS"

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
