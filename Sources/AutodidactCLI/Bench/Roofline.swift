import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Randomness
import Synchronization
import Tensors
import Texts

/// How fast the matrix products of a model alone go on all cores at once: the bound that a measurement is held against.
struct Roofline: Sendable {
    /// Floating-point operations a second of our kernels.
    let kernels: Double
    /// Of OpenBLAS (Accelerate on Apple platforms); nil where it is not installed.
    let blas: Double?

    private static let operations = 1e9
    private static let trials = 3
    /// Trials that take so long together are not repeated: chance has no part in them.
    private static let enough = Duration.milliseconds(500)

    /// The mean over the model's matrices, weighed by their work, with so many rows at a time on each core.
    init(_ model: BenchModel, rows: Int, cores: Cores) {
        kernels = Self.speed(model, rows: rows, cores: cores, usingBLAS: !MatrixProduct.usesKernels)
        blas = MatrixProduct.hasBLAS ? Self.speed(model, rows: rows, cores: cores, usingBLAS: true) : nil
    }

    /// Bytes a second that all cores together read of memory, each from a stretch of its own of so many bytes.
    static func bandwidth(_ bytes: Double, cores: Cores) -> Double {
        let count = max(1 << 14, Int(bytes) / 4), repetitions = max(1, 1 << 25 / count)
        return best(cores) { MemoryReading(count: count).bytesPerSecond(repetitions: repetitions) { work in Stopwatch.seconds(work) } }
    }

    private static func speed(_ model: BenchModel, rows: Int, cores: Cores, usingBLAS: Bool) -> Double {
        var speeds: [Int: Double] = [:]
        var seconds = 0.0
        let work = LongWork("timing matrix products", of: model.sizes.matrices.count)
        defer { work.end() }
        for matrix in model.sizes.matrices {
            defer { work.advance() }
            let shape = matrix.outputs << 20 | matrix.inputs
            let (M, N, K) = (rows, matrix.outputs, matrix.inputs)
            let repetitions = max(1, Int(operations / Double(2 * M * N * K)))
            let speed =
                speeds[shape]
                ?? best(cores) {
                    MatrixProduct.measuredFlops(M: M, N: N, K: K, repetitions: repetitions, usingBLAS: usingBLAS) { work in
                        Stopwatch.seconds(work)
                    }
                }
            speeds[shape] = speed
            seconds += 2 * Double(N * K) / speed
        }
        return model.sizes.productOperations / seconds
    }

    /// The sum over cores at once, in the best trial.
    private static func best(_ cores: Cores, _ speed: @Sendable () -> Double) -> Double {
        var best = 0.0
        let start = ContinuousClock.now
        for trial in 0..<trials where trial == 0 || ContinuousClock.now - start < enough {
            let sum = Mutex(0.0)
            cores.forEach(cores.count) { _ in
                let own = speed()
                sum.withLock { $0 += own }
            }
            best = max(best, sum.withLock { $0 })
        }
        return best
    }
}

/// Measured time.
enum Stopwatch {
    static func seconds(_ work: () throws -> Void) rethrows -> Double {
        try ContinuousClock().measure(work) / .seconds(1)
    }

    /// What takes so long by itself needs neither warming up nor to be repeated.
    private static let long = 20.0

    /// The seconds of some rounds after others to warm up; of the first alone where that takes long, and of fewer where all together do.
    static func times(_ count: Int, after warmUp: Int = 0, _ work: () throws -> Void) rethrows -> [Double] {
        var times: [Double] = []
        while !isEnough(times, count, warmUp) { times.append(try seconds(work)) }
        return Array(times.dropFirst(min(warmUp, times.count - 1)))
    }

    /// The same of work that waits; it is told the number of the round.
    nonisolated(nonsending) static func times(
        _ count: Int, after warmUp: Int, _ work: nonisolated(nonsending) (Int) async throws -> Void
    ) async throws -> [Double] {
        var times: [Double] = []
        while !isEnough(times, count, warmUp) {
            let start = ContinuousClock.now
            try await work(times.count)
            times.append((ContinuousClock.now - start) / .seconds(1))
        }
        return Array(times.dropFirst(min(warmUp, times.count - 1)))
    }

    static func isEnough(_ times: [Double], _ count: Int, _ warmUp: Int) -> Bool {
        times.count >= count + warmUp || times.reduce(0, +) > long
    }
}

/// A model to time: of known size with random weights, or one from a directory.
struct BenchModel: Sendable {
    let name: String
    let directory: ModelDirectory

    /// The models that are measured where none is named: width, blocks and width of the feed-forward part.
    static let sizes: [(name: String, width: Int, layers: Int, feedForward: Int)] = [("0.83M", 128, 4, 384), ("4.8M", 256, 6, 768)]
    /// Those of the scaling table.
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
            tokenizer: try BPETrainer(vocabularySize: Self.vocabulary, specialTokens: [PretrainingPlan.endOfText]).train(
                on: TokenizerBench.pages().prefix(20)),
            transformer: transformer)
    }

    /// The model in a directory in Hugging Face layout, its weights for a use, without its end-of-text tokens.
    init(_ folder: URL, named name: String, weights use: WeightUse) throws {
        let model = try ModelDirectory(folder, weights: use)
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

    /// Bytes of keys and values that one position takes.
    var cacheBytes: Double { 8 * Double(sizes.layers * sizes.keyHeads * sizes.headWidth) }

    /// Random token sequences.
    func sequences(_ count: Int, length: Int, key: SeedTree) -> [[Int32]] {
        var generator = key.generator
        return (0..<count).map { _ in (0..<length).map { _ in Int32(1 + generator.index(below: sizes.vocabulary - 1)) } }
    }
}
