public import Autodidact
import Dispatch
public import Foundation
import LanguageModel
import Synchronization
public import Tensors

/// A sentence encoder of the BERT family that runs on this machine, read from a folder of sentence-transformers.
///
/// A text's embedding has the same bits in any batch and on any number of cores. The work is done on a queue of its own, in rounds of a
/// few hundred tokens for each core: a short call waits for one round of a long one, and a cancelled call ends after its round.
///
/// ```swift
/// let encoder = try BERTEncoder(folder: URL(fileURLWithPath: "all-MiniLM-L6-v2"))
/// let vectors = try await encoder.embeddings(of: ["Where is my card?", "My card has not arrived."]).map(\.vector)
/// print(zip(vectors[0], vectors[1]).map(*).reduce(0, +))
/// ```
public final class BERTEncoder: SentenceEncoder {
    /// The model's name for clients.
    public let name: String
    /// The SHA-256 of the weights, the tokenizer and the configuration.
    public let identity: String
    private let checkpoint: EncoderCheckpoint
    private let cores: Cores
    private let pools = PoolStack()
    private let queue = DispatchQueue(label: "autodidact.encoder")

    /// The text of one shard, about 256 tokens, unless a single text has more; with more, the activations leave the cache.
    ///
    /// Shards are cut by bytes, so that each core tokenizes its own.
    private static let shardBytes = 1024
    /// The bytes that count for the two special tokens around a text.
    private static let framingBytes = 8

    /// Reads a folder.
    ///
    /// - Parameter name: Nil for the folder's name.
    /// - Throws: `EncoderError`, `ConfigurationError`, `TokenizerError` or `SafetensorsError`.
    public init(folder: URL, name: String? = nil, cores: Cores = .all) throws {
        let (tokenizerFile, weightsFile) = (
            folder.appending(path: "tokenizer.json"), folder.appending(path: SafetensorsCollection.fileName)
        )
        let configuration = try EncoderConfiguration(folder: folder)
        let architecture = configuration.architecture
        checkpoint = try EncoderCheckpoint(folder: folder, configuration: configuration)
        var settings =
            "\(architecture.layers) \(architecture.heads) \(architecture.epsilon.bitPattern) \(configuration.pooling.rawValue) "
            + "\(configuration.contextLength) \(configuration.lowercases)"
        if let modern = architecture.modern {
            settings += " \(modern.window) \(modern.globalInterval) \(modern.globalTheta) \(modern.localTheta)"
        }
        identity = ContentHash.hexadecimal(of: "\(try Self.hash(of: weightsFile)) \(try Self.hash(of: tokenizerFile)) \(settings)")
        self.name = name ?? folder.lastPathComponent
        self.cores = cores
    }

    /// Returns the embedding of each text; the end of a text that is longer than the context is ignored.
    ///
    /// - Throws: `CancellationError`, or `EncoderError` if the weights overflow.
    public func embeddings(of texts: [String]) async throws -> [SentenceEmbedding] {
        var embeddings: [SentenceEmbedding] = []
        while embeddings.count < texts.count {
            try Task.checkCancellation()
            let rest = texts[embeddings.count...]
            embeddings += try await withCheckedThrowingContinuation { continuation in
                queue.async { continuation.resume(with: Result { try self.round(of: rest) }) }
            }
        }
        return embeddings
    }

    /// Returns the tokens that the model reads of a text.
    package func tokens(of text: String) -> (ids: [Int32], isTruncated: Bool) {
        checkpoint.tokenizer.encode(text, most: checkpoint.configuration.contextLength, lowercasing: checkpoint.configuration.lowercases)
    }

    /// Embeds as many of the first texts as fill one shard for each core.
    private func round(of texts: ArraySlice<String>) throws -> [SentenceEmbedding] {
        var shards: [[String]] = []
        var free = 0
        for text in texts {
            let size = text.utf8.count + Self.framingBytes
            if size > free {
                guard shards.count < cores.count else { break }
                shards.append([])
                free = Self.shardBytes
            }
            shards[shards.count - 1].append(text)
            free -= size
        }
        let results = Mutex([[SentenceEmbedding?]](repeating: [], count: shards.count))
        WorkerGroup.forEach(shards.count, on: cores) { [shards] shard, workers in
            let read = shards[shard].map(tokens)
            let sums = pools.lending { pooled(read.map(\.ids), on: Tape(pool: $0, workers: workers)) }
            let embeddings = zip(sums, read).map { SentenceEmbedding(normalizing: $0, tokens: $1.ids.count, isTruncated: $1.isTruncated) }
            results.withLock { $0[shard] = embeddings }
        }
        return try results.withLock { $0 }.joined().map { embedding in
            guard let embedding else { throw EncoderError(name, "its weights give a vector that is zero or not finite") }
            return embedding
        }
    }

    /// Returns the sum of each sequence's pooled hidden states, which has the direction of their mean.
    private func pooled(_ sequences: [[Int32]], on tape: Tape) -> [[Float]] {
        let inputs = sequences.map { BERT.Input(ids: $0, types: Array(repeating: 0, count: $0.count)) }
        let states = checkpoint.model.hiddenStates(of: inputs, on: tape).values
        let C = checkpoint.model.width
        var first = 0
        return sequences.map { sequence in
            defer { first += sequence.count }
            var sum = [Float](repeating: 0, count: C)
            for row in first..<first + (checkpoint.poolsFirstToken ? 1 : sequence.count) {
                for column in 0..<C { sum[column] += states[row * C + column] }
            }
            return sum
        }
    }

    /// The SHA-256 of a file that has passed the checks of `ModelFile`.
    package static func hash(of file: URL) throws -> String {
        let handle = try FileHandle(forReadingFrom: file)
        return try ContentHash.hexadecimal { try handle.read(upToCount: 4 << 20).map { [UInt8]($0) } }
    }
}
