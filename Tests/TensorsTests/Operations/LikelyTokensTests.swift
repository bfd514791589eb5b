import Randomness
import Synchronization
import Tensors
import Testing

@Suite("The backward pass of a frozen head over the likely tokens")
struct LikelyTokensTests {
    private static let (vocabulary, width, rows) = (20_000, 24, 300)
    private static let weights = RandomFloats.normal(vocabulary * width, SeedTree(root: 1))
    private static let slopes = RandomFloats.normal(rows, SeedTree(root: 2))

    /// The logprobs of fixed targets, and the gradient at hidden states whose scale decides how peaked the softmax is.
    private func pass(scale: Float, tolerance: Float, form: FrozenForm = .bfloat16, cores: Int = 1) -> (
        logprobs: [Float], gradient: [Float]
    ) {
        let parameters = Parameters([ParameterSpecification("head", shape: [Self.vocabulary, Self.width], decays: true)], frozen: form)
        let head = parameters.tensor("head", shape: [Self.vocabulary, Self.width])
        _ = parameters.write("head") { start, piece in
            for index in piece.indices { piece[index] = Self.weights[start + index] }
        }
        let hidden = RandomFloats.normal(Self.rows * Self.width, SeedTree(root: 3)).map { scale * $0 }
        let x = Tensor(hidden, shape: [Self.rows, Self.width], requiresGradient: true)
        let unrelated = ParameterGradients(Parameters([]))
        let logprobs = Mutex([Float]())
        WorkerGroup.with(Cores(cores)) { workers in
            let tape = Tape(pool: BufferPool(), gradients: unrelated, workers: workers)
            tape.vocabularyTolerance = tolerance
            let targets = (0..<Self.rows).map { Int32(61 * $0) }
            let y = tape.selectedLogprobs(x, head: head, rows: Array(0..<Self.rows), targets: targets)
            tape.backward(from: y, seed: Self.slopes)
            logprobs.withLock { $0 = y.values }
        }
        return (logprobs.withLock { $0 }, x.gradientValues ?? [])
    }

    private static func length(_ vector: some Sequence<Float>) -> Float { vector.reduce(0) { $0 + $1 * $1 }.squareRoot() }

    @Test("keeps the logprobs, and each row's gradient within its bound", arguments: FrozenForm.allCases, [Float(0.05), 0.002])
    func bound(form: FrozenForm, tolerance: Float) {
        let (whole, likely) = (pass(scale: 2, tolerance: 0, form: form), pass(scale: 2, tolerance: tolerance, form: form))
        #expect(likely.logprobs == whole.logprobs && likely.gradient != whole.gradient)
        func row(_ index: Int, of values: [Float]) -> ArraySlice<Float> { values[index * Self.width..<(index + 1) * Self.width] }
        let longest = (0..<Self.vocabulary).map { Self.length(row($0, of: Self.weights)) }.max() ?? 0
        for index in 0..<Self.rows {
            let error = Self.length(zip(row(index, of: whole.gradient), row(index, of: likely.gradient)).map(-))
            #expect(error <= abs(Self.slopes[index]) * tolerance * 2 * longest, "row \(index)")
        }
    }

    @Test("has the same bits on any number of cores")
    func cores() {
        #expect(pass(scale: 2, tolerance: 0.01, cores: 3).gradient == pass(scale: 2, tolerance: 0.01).gradient)
    }

    @Test("is the whole one if most tokens are likely")
    func flat() {
        #expect(pass(scale: 0.01, tolerance: 0.01).gradient == pass(scale: 0.01, tolerance: 0).gradient)
    }

    @Test("passes a logit that is not a number on to the gradient")
    func notANumber() {
        #expect(pass(scale: .nan, tolerance: 0.01).gradient.count { $0.isNaN } == Self.rows * Self.width)
    }
}
