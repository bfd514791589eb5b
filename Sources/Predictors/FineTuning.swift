import Embeddings
import Randomness
import TaskLibrary
import Tensors
import Texts

/// The training of an encoder's layers together with a head that has been fitted to it frozen (LP-FT, arXiv:2202.10054).
struct FineTuning {
    /// The hyperparameters that depend on the job.
    struct Settings {
        let rate: Float
        let batch: Int
        var mostSteps: Int
    }

    private let encoder: any TunableEncoder
    private let space: OutputSpace
    private let settings: Settings
    private let cores: Cores
    private let gradients: ParameterGradients
    private let optimizer: AdamW
    private let headParameters: Parameters
    private let headOptimizer: AdamW
    private let headRate: Float
    /// Dropout masks, of which each token draws one, which is faster than a draw for each element.
    private let masks: Tensor
    private let pool = BufferPool()

    /// The steps over which the learning rate rises, and the pace is measured.
    static let warmUp = 20
    private static let dropout: Float = 0.1
    private static let labelSmoothing: Float = 0.1
    /// The head's learning rate, relative to the root mean square of its first weights.
    private static let relativeHeadRate: Float = 0.01

    init(_ start: any TunableEncoder, head: TaskHead, space: OutputSpace, settings: Settings, cores: Cores) {
        encoder = start.copy(isTrainable: true)
        self.space = space
        self.settings = settings
        self.cores = cores
        gradients = ParameterGradients(encoder.parameters)
        optimizer = AdamW(encoder.parameters)
        headParameters = Parameters([ParameterSpecification("head", shape: [head.weights.count + head.biases.count], decays: false)])
        headParameters.storage.write(head.weights + head.biases)
        headOptimizer = AdamW(headParameters)
        headRate = Self.relativeHeadRate * (LBFGS.dot(head.weights, head.weights) / Float(head.weights.count)).squareRoot()
        let ones = Tensor(Array(repeating: 1, count: 512 * start.hiddenWidth), shape: [512, start.hiddenWidth])
        masks = Tape(recording: true).dropout(ones, probability: Self.dropout, seed: SeedTree(root: 0)("masks"))
    }

    /// The encoder and its head as they are now, frozen.
    var member: any EncoderMember { encoder.copy(isTrainable: false).member(under: head) }

    private var head: TaskHead {
        let values = headParameters.storage.read(0..<headParameters.count)
        return TaskHead(weights: values.dropLast(space.width), biases: values.suffix(space.width))
    }

    /// Trains with a rate that falls linearly to zero, and returns the number of steps.
    ///
    /// The pace of the warm-up decides that number. If the machine slows down later, training ends when no time is left.
    /// - Parameter goesOn: Gets the steps so far after each pass but the last, at most once in 100 steps; false ends the training.
    func run(
        on examples: [Example], noise: InputNoise? = nil, key: SeedTree, secondsLeft: () -> Double,
        goesOn: (Int) throws -> Bool = { _ in true }
    ) throws -> Int {
        let interval = max(100, examples.count / settings.batch)
        let work = LongWork("fine-tuning the encoder", of: 100, isCountedBelow: false)
        defer { work.end() }
        let seconds = secondsLeft()
        var generator = key("order").generator
        var waiting: [Example] = []
        var steps = settings.mostSteps
        var step = 0
        while step < steps && secondsLeft() > 0 {
            try Task.checkCancellation()
            if waiting.count < settings.batch { waiting += examples }
            let batch = (0..<min(settings.batch, waiting.count)).map { place in
                waiting.swapAt(generator.index(below: waiting.count), waiting.count - 1)
                let example = waiting.removeLast()
                return noise?.varied(example, key: key("noise", step, place)) ?? example
            }
            step += 1
            let share = step <= Self.warmUp ? Float(step) / Float(Self.warmUp) : Float(steps - step + 1) / Float(steps - Self.warmUp)
            try learn(batch, step: step, rateShare: share, key: key("dropout", step))
            if step == Self.warmUp {
                steps = max(step, Int(min(Double(steps), Double(step) * seconds / max(seconds - secondsLeft(), 1e-9))))
            }
            work.reach(100 * step / steps)
            if step.isMultiple(of: interval), steps - step >= interval / 2, try !goesOn(step) { break }
        }
        return step
    }

    private func learn(_ batch: [Example], step: Int, rateShare: Float, key: SeedTree) throws {
        let shards = try encoder.shards(of: batch, cores: cores)
        let head = head
        let matrix = Tensor(head.weights, shape: head.shape, requiresGradient: true)
        let bias = Tensor(head.biases, shape: [space.width], requiresGradient: true)
        gradients.clear()
        WorkerGroup.with(cores) { workers in
            var generator = key.generator
            for shard in shards {
                let tape = Tape(pool: pool, gradients: gradients, workers: workers)
                let dropout = { (x: Tensor) in
                    tape.multiply(x, tape.rows((0..<x.rows).map { _ in generator.index(below: masks.rows) }, of: masks))
                }
                let logits = tape.adding(bias: bias, to: tape.linear(shard.vectors(tape, dropout), matrix))
                let slopes = zip(space.divided(logits.values, among: batch[shard.rows]), batch[shard.rows]).flatMap {
                    space.slopes(of: $0, for: $1, smoothing: Self.labelSmoothing)
                }
                tape.backward(from: logits, seed: slopes.map { $0 / Float(batch.count) })
            }
        }
        let headGradients = Storage(count: headParameters.count)
        headGradients.write([matrix, bias].compactMap(\.gradientValues).flatMap(\.self))
        // A step whose gradient is not finite is skipped; the validation rows judge the result.
        var adam = AdamW.Settings(learningRate: rateShare * settings.rate, beta2: 0.99, maximumNorm: 1)
        _ = optimizer.step(step, gradients: gradients.completed(), settings: adam, cores: cores)
        adam.learningRate = rateShare * headRate
        _ = headOptimizer.step(step, gradients: headGradients, settings: adam, cores: cores)
    }
}
