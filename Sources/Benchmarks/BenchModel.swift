import Autodidact
import Composition
import Foundation
import LanguageModel
import Randomness
import Tensors

/// A model to time: of known size with random weights, or one from a directory.
struct BenchModel: Sendable {
    let name: String
    let directory: ModelDirectory

    /// The default models: width, blocks and feed-forward width.
    static let sizes: [(name: String, width: Int, layers: Int, feedForward: Int)] = [("0.83M", 128, 4, 384), ("4.8M", 256, 6, 768)]
    /// The model sizes of the scaling table.
    static let scalingSizes: [(name: String, width: Int, layers: Int, feedForward: Int)] = [
        ("0.3M", 64, 4, 256), ("0.83M", 128, 4, 384), ("4.8M", 256, 6, 768), ("19M", 512, 6, 1536), ("51M", 768, 7, 2304),
    ]

    private static let vocabulary = 320

    /// Random weights, without an end-of-text token, so that every sample is as long as asked for.
    init(_ size: (name: String, width: Int, layers: Int, feedForward: Int)) throws {
        let configuration = try ModelConfiguration(
            vocabularySize: Self.vocabulary, hiddenSize: size.width, intermediateSize: size.feedForward, layers: size.layers,
            attentionHeads: size.width / 32, keyValueHeads: size.width / 64, headDimension: 32, maxPositions: 4096,
            tiesWordEmbeddings: true)
        let transformer = Transformer(Architecture(configuration))
        transformer.initialize(SeedTree(root: 0)(named: size.name))
        name = size.name
        directory = ModelDirectory(
            configuration: configuration, generation: GenerationConfiguration(eosTokenIDs: [], padTokenID: nil),
            tokenizer: try BPETrainer(vocabularySize: Self.vocabulary, specialTokens: ["<|endoftext|>"]).train(
                on: TokenizerBench.pages().prefix(20)),
            transformer: transformer)
    }

    /// The model in a directory in Hugging Face layout, without its end-of-text tokens.
    init(_ folder: URL, named name: String, weights use: WeightUse, precision: Precision = .exact) throws {
        let model = try ModelDirectory(folder, weights: use, precision: precision)
        let sizes = model.transformer.architecture
        guard sizes.contextLength >= 80 && sizes.vocabulary >= 2 else {
            throw BadInput(
                "\(folder.path)/config.json says max_position_embeddings \(sizes.contextLength) and vocab_size \(sizes.vocabulary); bench "
                    + "samples sequences of 80 positions from at least 2 tokens: name another model")
        }
        self.name = name
        directory = ModelDirectory(
            configuration: model.configuration, generation: GenerationConfiguration(eosTokenIDs: [], padTokenID: nil),
            tokenizer: model.tokenizer, transformer: model.transformer)
    }

    var parameters: Int { directory.transformer.parameters.count }

    /// Its sizes.
    var sizes: Architecture { directory.transformer.architecture }

    /// Whether work is measured in the sizes that suit models of a hundred million weights.
    var isLarge: Bool { parameters >= WeightUse.uncached }

    /// Bytes of all matrices, as they are held.
    var matrixBytes: Double {
        switch directory.transformer.parameters.frozen {
        case nil, .float32: 2 * sizes.productOperations
        case .bfloat16: sizes.productOperations
        case .int8: 0.53125 * sizes.productOperations
        }
    }

    /// The bytes of a sequence's keys, values and recurrent states.
    func cacheBytes(positions: Double) -> Double {
        let states = directory.transformer.cacheBytes(ofRow: 0)
        let panel = directory.transformer.cacheBytes(ofRow: KVCache.panel) - states
        return Double(states) + Double(panel / KVCache.panel) * positions
    }

    /// Random token sequences.
    func sequences(_ count: Int, length: Int, key: SeedTree) -> [[Int32]] {
        var generator = key.generator
        return (0..<count).map { _ in (0..<length).map { _ in Int32(1 + generator.index(below: sizes.vocabulary - 1)) } }
    }
}
