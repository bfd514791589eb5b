import Foundation
import Randomness
import Synchronization
import Tensors
import Testing

@Suite("A frozen head over the likely tokens")
struct LikelyTokensTests {
    private static let (vocabulary, width, rows) = (20_000, 24, 300)
    private static let weights = RandomFloats.normal(vocabulary * width, SeedTree(root: 1))
    private static let slopes = RandomFloats.normal(rows, SeedTree(root: 2))

    private static func head(_ form: FrozenForm, precision: Precision = .exact) -> Tensor {
        let shape = [vocabulary, width]
        let parameters = Parameters([ParameterSpecification("head", shape: shape, decays: true)], frozen: form, precision: precision)
        let head = parameters.tensor("head", shape: shape)
        _ = parameters.write("head") { start, piece in
            for index in piece.indices { piece[index] = weights[start + index] }
        }
        return head
    }

    /// The logprobs of fixed targets, and the gradient at hidden states whose scale decides how peaked the softmax is.
    private func pass(scale: Float, tolerance: Float, form: FrozenForm = .bfloat16, cores: Int = 1, isScreened: Bool = false) -> (
        logprobs: [Float], gradient: [Float]
    ) {
        let head = Self.head(form)
        let hidden = RandomFloats.normal(Self.rows * Self.width, SeedTree(root: 3)).map { scale * $0 }
        let x = Tensor(hidden, shape: [Self.rows, Self.width], requiresGradient: true)
        let unrelated = ParameterGradients(Parameters([]))
        let logprobs = Mutex([Float]())
        WorkerGroup.with(Cores(cores)) { workers in
            let tape = Tape(pool: BufferPool(), gradients: unrelated, workers: workers)
            tape.vocabularyTolerance = tolerance
            let targets = (0..<Self.rows).map { Int32(61 * $0) }
            let head = isScreened ? head.screened(tolerance: tolerance) : head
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

    @Test("a screen keeps the softmax within its bound, which 8 bits alone do not", arguments: [Float(0.01), 0.001])
    func screen(tolerance: Float) {
        let x = Tensor(RandomFloats.normal(20 * Self.width, SeedTree(root: 3)).map { 2 * $0 }, shape: [20, Self.width])
        let (tape, head) = (Tape(recording: false), Self.head(.float32))
        let logits = [head, head.screened(tolerance: tolerance), Self.head(.int8, precision: .fastest)].map { tape.linear(x, $0) }
        let error = Double(zip(logits[0].values, logits[2].values).map { abs($0 - $1) }.max() ?? 0)
        let exact = tape.softmax(logits[0]).values
        let distances = logits.dropFirst().map { other in
            let differences = zip(exact, tape.softmax(other).values).map { Double(abs($0 - $1)) / 2 }
            return (0..<x.rows).map { differences[($0 * Self.vocabulary)...].prefix(Self.vocabulary).reduce(0, +) }.max() ?? 0
        }
        let bound = Double(tolerance) * exp(error) * (exp(error) - 1)
        #expect(distances[0] <= bound && distances[1] > bound, "\(distances) and \(bound)")
    }

    @Test("has the same bits on any number of cores", arguments: [false, true])
    func cores(isScreened: Bool) {
        let passes = [1, 3].map { pass(scale: 2, tolerance: 0.01, cores: $0, isScreened: isScreened) }
        #expect(passes[0] == passes[1])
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
