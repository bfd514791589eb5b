import Embeddings
import Synchronization
import Tensors

/// The fit of a task head to the fixed vectors of a frozen encoder, with an L2 penalty that validation rows choose.
struct LinearProbe {
    private let space: OutputSpace
    private let width: Int
    private let cores: Cores
    /// Rows with their vectors, which are centred and scaled to a mean square length of 1, so that one penalty suits all encoders.
    private let blocks: [(examples: [Example], vectors: Tensor)]
    private let mean: [Float]
    private let scale: Float

    /// - Parameter blocks: Groups of rows, each with its vectors end to end.
    init(_ blocks: [(examples: [Example], vectors: [Float])], width: Int, space: OutputSpace, cores: Cores) {
        let count = Float(max(1, blocks.reduce(0) { $0 + $1.vectors.count } / width))
        var mean = [Float](repeating: 0, count: width)
        for block in blocks {
            for index in block.vectors.indices { mean[index % width] += block.vectors[index] / count }
        }
        let centred = blocks.map { block in block.vectors.indices.map { block.vectors[$0] - mean[$0 % width] } }
        let scale = 1 / max(centred.reduce(0) { $0 + LBFGS.dot($1, $1) } / count, 1e-8).squareRoot()
        self.blocks = zip(blocks, centred).filter { !$1.isEmpty }.map { block, vectors in
            (block.examples, Tensor(vectors.map { $0 * scale }, shape: [vectors.count / width, width]))
        }
        self.mean = mean
        self.scale = scale
        self.space = space
        self.width = width
        self.cores = cores
    }

    /// Lowers the penalty while that lowers the validation loss, and returns the best head.
    func head(isLate: () -> Bool, validationLoss: (TaskHead) throws -> Double) throws -> TaskHead {
        var point = [Float](repeating: 0, count: space.width * (width + 1))
        var best = (head: head(at: point), loss: Double.infinity)
        for penalty: Float in [2, 0.5, 0.12, 0.03] {
            point = try LBFGS.minimum(from: point, iterations: 25, isLate: isLate) { objective(at: $0, penalty: penalty) }
            let loss = try validationLoss(head(at: point))
            guard loss < best.loss else { break }
            best = (head(at: point), loss)
            if isLate() { break }
        }
        return best.head
    }

    /// The head on the encoder's own vectors; a point holds the weights and then the biases for the standardised ones.
    private func head(at point: [Float]) -> TaskHead {
        let weights = point.dropLast(space.width).map { $0 * scale }
        let offsets = TaskHead(weights: weights, biases: Array(repeating: 0, count: space.width)).logits(of: mean)
        return TaskHead(weights: weights, biases: zip(point.suffix(space.width), offsets).map { Self.biasInput * $0 - $1 })
    }

    /// The constant that biases multiply; it is about as large as the main components of the vectors, which speeds up convergence.
    private static let biasInput: Float = 0.2

    private func objective(at point: [Float], penalty: Float) -> (value: Double, gradient: [Float]) {
        let weights = Array(point.dropLast(space.width))
        // A fixed number of partial sums bounds the memory, and gives the same bits on any number of cores.
        let lanes = min(16, blocks.count)
        let results = Mutex([(value: Double, gradient: [Float])](repeating: (0, []), count: lanes))
        cores.forEach(lanes) { lane in
            let tape = Tape(recording: true)
            let matrix = Tensor(weights, shape: [space.width, width], requiresGradient: true)
            let bias = Tensor(point.suffix(space.width), shape: [space.width], requiresGradient: true)
            var value = 0.0
            for block in stride(from: lane, to: blocks.count, by: lanes).map({ blocks[$0] }) {
                let logits = tape.adding(bias: tape.scale(bias, by: Self.biasInput), to: tape.linear(block.vectors, matrix))
                let losses = zip(space.divided(logits.values, among: block.examples), block.examples).map { space.loss(of: $0, for: $1) }
                tape.backward(from: logits, seed: losses.flatMap(\.slopes))
                value += losses.reduce(0) { $0 + $1.value }
            }
            let gradient = [matrix, bias].compactMap(\.gradientValues).flatMap(\.self)
            results.withLock { $0[lane] = (value, gradient) }
        }
        var value = Double(penalty / 2 * LBFGS.dot(weights, weights))
        var gradient = weights.map { penalty * $0 } + repeatElement(0, count: space.width)
        for result in results.withLock({ $0 }) {
            value += result.value
            gradient = LBFGS.sum(gradient, 1, times: result.gradient)
        }
        return (value, gradient)
    }
}
