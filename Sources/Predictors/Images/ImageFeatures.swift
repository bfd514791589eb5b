import Autodidact
import Embeddings
import Images
import Synchronization
import TaskLibrary
import Tensors
import Texts

/// A vision transformer as the source of the vectors that a task head reads.
///
/// A row's vector is the mean of the unit vectors of its images, and zero if it has none. Each core holds the pixels of one image at a
/// time, and an image is encoded once, however many rows show it.
struct ImageFeatures: Sendable {
    /// The unit vectors that one set of weights has given.
    private final class Cache: Sendable {
        let vectors = Mutex<[ImageID: [Float]]>([:])
    }

    let model: VisionTransformer
    /// The hidden states below the upper blocks, which all fine-tuned copies share; nil if they are not kept.
    private let states: StateFile?
    private let cache = Cache()
    private let pools = PoolStack()

    /// The limit of the cached vectors; beyond it the cache starts anew, so that a server's memory stays bounded.
    private static let mostCachedFloats = 1 << 24
    /// The images of a row that fine-tuning reads, which bounds its memory.
    private static let mostTrainedImages = 8

    init(_ model: VisionTransformer, states: StateFile? = nil) {
        self.model = model
        self.states = states
    }

    /// Computes something for each image, one image on each core at a time.
    private func map<Value: Sendable>(_ images: [ImageID], cores: Cores, _ work: @Sendable (ImageID, Tape) throws -> Value) throws
        -> [ImageID: Value]
    {
        var values: [ImageID: Value] = [:]
        for first in stride(from: 0, to: images.count, by: 8 * cores.count) {
            try Task.checkCancellation()
            let round = Array(images[first...].prefix(8 * cores.count))
            let results = Mutex([Result<Value, any Error>?](repeating: nil, count: round.count))
            WorkerGroup.forEach(round.count, on: cores) { index, workers in
                let result = pools.lending { pool in Result { try work(round[index], Tape(pool: pool, workers: workers)) } }
                results.withLock { $0[index] = result }
            }
            for (image, result) in zip(round, results.withLock { $0 }) { values[image] = try result?.get() }
        }
        return values
    }

    private func lowerStates(of image: ImageID, on tape: Tape) throws -> Tensor {
        if let kept = try states?.states(of: image) { return kept }
        let computed = model.lowerStates(of: try tile(of: image), on: tape)
        try states?.keep(computed, of: image)
        return computed
    }

    /// Decodes an image and reduces it to the network's input; its full size is in memory only here.
    private func tile(of image: ImageID) throws -> RGBImage {
        let bytes = try ImageCatalog.shared.bytes(of: image)
        let decoded: RGBImage
        do { decoded = try RGBImage(decoding: bytes) } catch { throw JobError("the image \(image): \(error)") }
        return model.configuration.preprocessing.tiles(of: decoded, tilesPerEdge: 1).images[0]
    }
}

extension ImageFeatures: TunableEncoder {
    var width: Int { model.configuration.architecture.outputWidth }
    var hiddenWidth: Int { model.configuration.architecture.width }
    var parameters: Parameters { model.parameters }
    /// A third of the blocks learn, and the others are not computed again.
    var trainingCost: Double { 1.2 }

    func embeddings(of examples: [Example], cores: Cores) throws -> [Float] {
        let images = Set(examples.flatMap(\.images)).sorted()
        var units: [ImageID: [Float]] = [:]
        cache.vectors.withLock { cached in
            for image in images { units[image] = cached[image] }
        }
        let new = try map(images.filter { units[$0] == nil }, cores: cores) { image, tape in
            tape.unitRows(of: model.outputs(from: try lowerStates(of: image, on: tape), on: tape)).values
        }
        cache.vectors.withLock { cached in
            if (cached.count + new.count) * width > Self.mostCachedFloats { cached = [:] }
            cached.merge(new) { $1 }
        }
        units.merge(new) { $1 }
        let zeros = [Float](repeating: 0, count: width)
        return examples.flatMap { example in
            example.images.compactMap { units[$0] }.reduce(zeros) { LBFGS.sum($0, 1 / Float(example.images.count), times: $1) }
        }
    }

    func settings(for kind: Target.Kind, rows: Int) -> FineTuning.Settings {
        // The rate is that of DINOv2-small, with 7.1 million weights in its upper blocks; larger encoders need lower ones.
        let rate: Float = 5e-5 * (7.1e6 / Float(parameters.count)).squareRoot()
        return FineTuning.Settings(rate: rate, batch: 16, mostSteps: max(4 * rows / 16, 60))
    }

    func copy(isTrainable: Bool) -> ImageFeatures { ImageFeatures(model.copy(isTrainable: isTrainable), states: states) }

    /// Each row is a shard; it gets no dropout, as in the pretraining of these models.
    func shards(of batch: [Example], cores: Cores) throws -> [Shard] {
        let trained: [[ImageID]] = batch.map { Array($0.images.prefix(Self.mostTrainedImages)) }
        // The copy outlives the memory that the tape has borrowed.
        let lower: [ImageID: Tensor] = try map(Set(trained.joined()).sorted(), cores: cores) { image, tape in
            let states = try lowerStates(of: image, on: tape)
            return Tensor(states.values, shape: states.shape)
        }
        model.pack(on: cores)
        return trained.enumerated().map { (row: Int, images: [ImageID]) -> Shard in
            (row..<row + 1, { tape, _ in meanVector(from: images.compactMap { lower[$0] }, on: tape) })
        }
    }

    func member(under head: TaskHead) -> any EncoderMember { ImageEncoderWithHead(self, head) }

    /// A row's vector [1, width] from the lower states of its images.
    private func meanVector(from states: [Tensor], on tape: Tape) -> Tensor {
        if states.isEmpty { return Tensor(Array(repeating: 0, count: width), shape: [1, width]) }
        let units = tape.unitRows(of: tape.concatRows(states.map { model.outputs(from: $0, on: tape) }))
        return tape.matmul(Tensor(states.map { _ in 1 / Float(states.count) }, shape: [1, states.count]), units)
    }
}
