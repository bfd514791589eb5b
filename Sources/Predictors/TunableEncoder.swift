import Embeddings
import TaskLibrary
import Tensors

/// An encoder of texts or of images, as the source of the vectors that a task head reads.
protocol TunableEncoder: Sendable {
    /// Some rows of a batch, with the forward pass that gives their vectors [positions, width].
    typealias Shard = (rows: Range<Int>, vectors: @Sendable (Tape, _ dropout: ((Tensor) -> Tensor)?) -> Tensor)

    /// The length of a vector.
    var width: Int { get }
    /// The width of the hidden states, to which dropout applies.
    var hiddenWidth: Int { get }
    /// The weights that fine-tuning changes.
    var parameters: Parameters { get }
    /// The cost of training on a row, in answers to it.
    var trainingCost: Double { get }

    /// The vectors of some rows end to end, computed on all cores.
    func embeddings(of examples: [Example], cores: Cores) throws -> [Float]

    /// The hyperparameters for so many training rows.
    func settings(for kind: Target.Kind, rows: Int) -> FineTuning.Settings

    /// A copy whose `parameters` can learn, or are frozen.
    func copy(isTrainable: Bool) -> Self

    /// Prepares an optimiser step, and divides its batch so that the activations of each part are small.
    func shards(of batch: [Example], cores: Cores) throws -> [Shard]

    /// The model that answers with this encoder and a head.
    func member(under head: TaskHead) -> any EncoderMember
}

/// A member that is an encoder under a task head.
protocol EncoderMember: Member {
    var encoder: any TunableEncoder { get }
    var head: TaskHead { get }
}

extension EncoderMember {
    var distinctiveWeights: [Float] { head.weights + head.biases }

    var roundedArithmetic: Arithmetic? { encoder.parameters.frozen == .int8 ? encoder.parameters.arithmetic : nil }

    /// The output for rows that have one vector each, which is also their embedding.
    func output(for vectors: [Float], of examples: [Example], in space: OutputSpace, truncated: Set<Int> = []) -> Output {
        let width = encoder.width
        let embeddings = stride(from: 0, to: vectors.count, by: width).map { Array(vectors[$0..<$0 + width]) }
        return (space.divided(head.logits(of: vectors), among: examples), truncated, embeddings)
    }
}

extension Tape {
    /// Each row of a matrix, scaled to length 1.
    func unitRows(of x: Tensor) -> Tensor {
        rmsNorm(x, gain: Tensor(Array(repeating: 1 / Float(x.width).squareRoot(), count: x.width), shape: [x.width]), epsilon: 1e-12)
    }
}
