import Randomness
import TaskLibrary
import Tensors
import Texts

/// A static embedding of a text's n-grams, as in fastText (arXiv:1607.01759), under a perceptron with one hidden layer.
///
/// It answers nearly as quickly as a linear model on words, and unlike that can learn how words act together.
struct WordNetwork: Sendable {
    private typealias Lanes = SIMD16<Float>

    private let features: TextFeatures
    /// The vector of each feature, end to end.
    private var table: [Lanes]
    private var perceptron: Perceptron

    /// The kinds of job that it can learn: those with one answer for a whole text.
    static let kinds: [Target.Kind] = [.label, .labelSet, .score]
    private static let tableName = "embedding"
    /// Longer vectors and more passes gained nothing (docs/background/measuring-improve.md).
    private static let width = 128, hiddenWidth = 512, batch = 128, passes = 4, fewestSteps = 300
    private static let perceptronRate: Float = 0.003, tableRate: Float = 0.01
    /// The probability that an n-gram is left out in training.
    private static let dropChance = 0.2
    /// The most n-grams with a vector: 51 MB.
    private static let mostFeatures = 100_000

    /// An untrained network on the n-grams of some rows.
    init(reading examples: [Example], outputs: Int, key: SeedTree) {
        var generator = key.generator
        func uniform(_ count: Int, within bound: Float) -> [Float] { (0..<count).map { _ in bound * Float(2 * generator.uniform() - 1) } }
        features = TextFeatures(of: examples.map(\.wholeText), analyzer: .wholeNgrams, featureLimit: Self.mostFeatures)
        table = Self.lanes(uniform(features.count * Self.width, within: 0.017))
        perceptron = Perceptron(width: Self.width, hidden: Self.hiddenWidth, outputs: outputs, frozen: nil)
        for array in perceptron.parameters.specifications where array.shape.count == 2 {
            perceptron.write(uniform(array.count, within: 1 / Float(array.shape[1]).squareRoot()), to: array.name)
        }
    }

    /// The logits of rows, end to end.
    func logits(of examples: [Example]) -> [Float] {
        if examples.isEmpty { return [] }
        let sums = examples.flatMap { sum(of: features.terms(of: $0.wholeText)) }
        return perceptron.logits(of: Tensor(sums, shape: [examples.count, perceptron.width]), on: Tape(recording: false)).values
    }

    /// The multiplications of the answer to a row.
    func multiplications(for example: Example) -> Int {
        features.terms(of: example.wholeText).count * perceptron.width + perceptron.parameters.count
    }

    /// Trains once, with rates that fall to zero by the last step or the end of the time, and returns the number of steps.
    ///
    /// - Parameters:
    ///   - gain: The factor by which the logits are multiplied afterwards.
    ///   - slopes: The gradient of the loss for the logits of a row.
    mutating func train(
        on examples: [Example], gain: Float, key: SeedTree, secondsLeft: () -> Double, slopes: ([Float], _ row: Int) -> [Float]
    ) throws -> Int {
        let work = LongWork("training the network on words", of: 100, isCountedBelow: false)
        defer { work.end() }
        let steps = max(Self.fewestSteps, Self.passes * examples.count / Self.batch)
        let seconds = max(secondsLeft(), 1e-9)
        let (width, outputs) = (perceptron.width, perceptron.outputs)
        let gradients = ParameterGradients(perceptron.parameters)
        let optimizer = AdamW(perceptron.parameters)
        let pool = BufferPool()
        var squares = [Float](repeating: 0, count: features.count)
        var generator = key.generator
        var waiting: [Int] = []
        var step = 0
        while case let rest = Float(min(1 - Double(step) / Double(steps), secondsLeft() / seconds)), rest > 0 {
            try Task.checkCancellation()
            step += 1
            let rows = (0..<Self.batch).map { _ in
                if waiting.isEmpty { waiting = Array(examples.indices) }
                waiting.swapAt(generator.index(below: waiting.count), waiting.count - 1)
                return waiting.removeLast()
            }
            let terms = rows.map { features.terms(of: examples[$0].wholeText).filter { _ in generator.uniform() >= Self.dropChance } }
            let sums = Tensor(terms.flatMap(sum), shape: [rows.count, width], requiresGradient: true)
            gradients.clear()
            let tape = Tape(recording: true, pool: pool, gradients: gradients)
            let logits = perceptron.logits(of: sums, on: tape)
            let values = logits.values
            let seed = rows.enumerated().flatMap { slopes(Array(values[$0 * outputs..<($0 + 1) * outputs]), $1) }
            tape.backward(from: logits, seed: seed.map { $0 / Float(rows.count) })
            let adam = AdamW.Settings(learningRate: rest * Self.perceptronRate, beta2: 0.99)
            _ = optimizer.step(step, gradients: gradients.completed(), settings: adam, cores: Cores(1))
            guard let errors = sums.gradientValues else { preconditionFailure("the logits depend on the sums") }
            move(terms, against: Self.lanes(errors), rate: rest * Self.tableRate, squares: &squares)
            work.reach(Int(100 * (1 - rest)))
        }
        perceptron = perceptron.frozen(gain: gain)
        return step
    }

    /// Takes a step of AdaGrad for the vectors of each row's terms; `squares` has one sum of squared gradients for each vector.
    private mutating func move(_ rows: [[TextFeatures.Term]], against errors: [Lanes], rate: Float, squares: inout [Float]) {
        let count = perceptron.width / Lanes.scalarCount
        for (row, terms) in rows.enumerated() {
            let square = errors[row * count..<(row + 1) * count].reduce(0) { $0 + ($1 * $1).sum() } / Float(perceptron.width)
            for term in terms { squares[term.feature] += term.value * term.value * square }
        }
        for (row, terms) in rows.enumerated() {
            for term in terms {
                let factor = rate * term.value / (squares[term.feature] + 1e-16).squareRoot()
                for lane in 0..<count { table[term.feature * count + lane] -= factor * errors[row * count + lane] }
            }
        }
    }

    /// The weighted sum of the terms' vectors.
    private func sum(of terms: [TextFeatures.Term]) -> [Float] {
        var sum = [Lanes](repeating: .zero, count: perceptron.width / Lanes.scalarCount)
        for term in terms {
            for lane in sum.indices { sum[lane] += term.value * table[term.feature * sum.count + lane] }
        }
        return Self.floats(sum)
    }

    private static func floats(_ lanes: [Lanes]) -> [Float] {
        (0..<lanes.count * Lanes.scalarCount).map { lanes[$0 / Lanes.scalarCount][$0 % Lanes.scalarCount] }
    }

    private static func lanes(_ floats: [Float]) -> [Lanes] {
        stride(from: 0, to: floats.count, by: Lanes.scalarCount).map { Lanes(floats[$0..<$0 + Lanes.scalarCount]) }
    }
}

extension WordNetwork: ArrayMember {
    static let folderPrefix = "network-"
    static let format = 6

    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) -> Output {
        (space.divided(logits(of: examples), among: examples), [], nil)
    }

    var arrays: [String: [Float]] {
        var arrays = features.arrays
        arrays[Self.tableName] = Self.floats(table)
        for array in perceptron.parameters.namedArrays { arrays[array.name] = array.floats }
        return arrays
    }

    func onnx(in space: OutputSpace) -> ONNXMember {
        ONNXMember(
            features: arrays, analyzer: .wholeNgrams, table: Self.tableName, width: perceptron.width, head: perceptron.logits(in:of:))
    }

    init?(arrays: [String: [Float]], space: OutputSpace) {
        guard Self.kinds.contains(space.kind) else { return nil }
        self.init(arrays: arrays, outputs: space.width)
    }

    /// A stored model; nil if the arrays do not fit together.
    init?(arrays: [String: [Float]], outputs: Int) {
        guard let features = TextFeatures(arrays: arrays, analyzer: .wholeNgrams), let vectors = arrays[Self.tableName],
            let hidden = arrays["hidden.bias"]?.count, hidden > 0, let width = arrays["hidden.weight"].map({ $0.count / hidden }),
            width > 0, width.isMultiple(of: Lanes.scalarCount), vectors.count == features.count * width,
            Perceptron.arrays(width: width, hidden: hidden, outputs: outputs).allSatisfy({ arrays[$0.name]?.count == $0.count }),
            arrays.values.joined().allSatisfy(\.isFinite)
        else { return nil }
        self.features = features
        table = Self.lanes(vectors)
        perceptron = Perceptron(width: width, hidden: hidden, outputs: outputs, frozen: .float32)
        for array in perceptron.parameters.specifications { perceptron.write(arrays[array.name, default: []], to: array.name) }
    }
}

/// The layers of a `WordNetwork`: an RMS norm without a gain, a hidden layer with GELU, and the logits.
private struct Perceptron: Sendable {
    let parameters: Parameters
    /// In the order of `arrays`.
    private let tensors: [Tensor]

    private static let epsilon: Float = 1e-6

    var width: Int { tensors[0].width }
    var outputs: Int { tensors[2].rows }

    static func arrays(width: Int, hidden: Int, outputs: Int) -> [ParameterSpecification] {
        [("hidden.weight", [hidden, width]), ("hidden.bias", [hidden]), ("output.weight", [outputs, hidden]), ("output.bias", [outputs])]
            .map { ParameterSpecification($0, shape: $1, decays: false) }
    }

    init(width: Int, hidden: Int, outputs: Int, frozen: FrozenForm?) {
        let parameters = Parameters(Self.arrays(width: width, hidden: hidden, outputs: outputs), frozen: frozen)
        self.parameters = parameters
        tensors = parameters.specifications.map { parameters.tensor($0.name, shape: $0.shape) }
    }

    func logits(of sums: Tensor, on tape: Tape) -> Tensor {
        let normalized = tape.rmsNorm(sums, gain: Tensor(Array(repeating: 1, count: width), shape: [width]), epsilon: Self.epsilon)
        let hidden = tape.tanhGELU(tape.adding(bias: tensors[1], to: tape.linear(normalized, tensors[0])))
        return tape.adding(bias: tensors[3], to: tape.linear(hidden, tensors[2]))
    }

    /// Adds the same layers to a graph.
    func logits(in graph: ONNXGraph, of sums: String) -> String {
        let arrays = parameters.namedArrays.map { graph.constant($0.floats, shape: $0.shape, named: $0.name) }
        let hidden = graph.tanhGELU(graph.linear(graph.rmsNorm(sums, epsilon: Self.epsilon), weight: arrays[0], bias: arrays[1]))
        return graph.linear(hidden, weight: arrays[2], bias: arrays[3])
    }

    /// A copy with its logits multiplied by `gain`; frozen matrices give a row the same bits in any batch.
    func frozen(gain: Float) -> Perceptron {
        let copy = Perceptron(width: width, hidden: tensors[0].rows, outputs: outputs, frozen: .float32)
        for (name, _, values) in parameters.namedArrays {
            copy.write(name.hasPrefix("output.") ? values.map { gain * $0 } : values, to: name)
        }
        return copy
    }

    func write(_ values: [Float], to name: String) {
        _ = parameters.write(name) { start, piece in
            for index in piece.indices { piece[index] = values[start + index] }
        }
        parameters.didChange()
    }
}
