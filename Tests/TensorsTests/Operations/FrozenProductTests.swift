import Randomness
import Testing

@testable import Tensors

@Suite("Products with a frozen matrix at the fastest precision")
struct FrozenProductTests {
    private static let (T, N, K) = (61, 333, 301)

    private static func floats(_ count: Int, _ name: String) -> [Float] {
        var generator = SeedTree(root: 1)(named: name).generator
        return (0..<count).map { _ in Float(generator.normal()) }
    }

    /// Rows of very different sizes, written in two pieces that end within a panel.
    private static func weights(_ form: FrozenForm, _ precision: Precision) -> (parameters: Parameters, matrix: Tensor) {
        weights { Parameters($0, frozen: form, precision: precision) }
    }

    private static func weights(in make: ([ParameterSpecification]) -> Parameters) -> (parameters: Parameters, matrix: Tensor) {
        let parts = [("a", 45), ("b", N - 45)].map { ParameterSpecification($0, shape: [$1, K], decays: true) }
        let parameters = make(parts), matrix = parameters.tensor("a", shape: [N, K])
        for part in parts {
            let values = floats(part.count, part.name)
            _ = parameters.write(part.name) { start, piece in
                for i in piece.indices { piece[i] = values[start + i] * Float(1 + (start + i) / K % 7 * 10) }
            }
        }
        return (parameters, matrix)
    }

    /// x · Wᵀ + residual and the gradient of x, for the first rows, with the work cut for so many cores.
    private static func products(with matrix: Tensor, rows: Int = T, cores: Int = 1) -> [[Float]] {
        let x = Tensor(floats(rows * K, "x"), shape: [rows, K], requiresGradient: true)
        let y = Tensor(Array(repeating: 0, count: rows * N), shape: [rows, N])
        WorkerGroup.with(Cores(cores)) { workers in
            let tape = Tape(recording: true)
            tape.workers = workers
            let product = tape.linear(x, matrix, addedTo: Tensor(floats(rows * N, "residual"), shape: [rows, N]))
            y.storage.write(product.values)
            tape.backward(from: product, seed: floats(rows * N, "dy"))
        }
        return [y.values, x.gradientValues ?? []]
    }

    @Test("are near the exact ones, in the arithmetic that the parameters name", arguments: FrozenForm.allCases)
    func error(form: FrozenForm) {
        let (exact, fastest) = (Self.weights(form, .exact), Self.weights(form, .fastest))
        #expect(exact.parameters.namedArrays.map(\.floats) == fastest.parameters.namedArrays.map(\.floats))
        let errors = zip(Self.products(with: exact.matrix), Self.products(with: fastest.matrix)).map { exact, fastest in
            Self.relativeError(of: fastest, beside: exact)
        }
        let expected: ClosedRange<Float> =
            switch fastest.parameters.arithmetic {
            case .float32, .int8By16: 0...0
            case .int16: 1e-5...5e-4
            case .bfloat16: 5e-4...4e-3
            case .int8: 2e-3...1.2e-2
            }
        #expect(expected.contains(errors[0]) && errors[1] < 4e-3)
    }

    @Test("give a row the same bits in any batch and on any number of cores", arguments: FrozenForm.allCases, Precision.allCases)
    func invariance(form: FrozenForm, precision: Precision) {
        expectInvariance(of: Self.weights(form, precision).matrix)
    }

    @Test("in coarse bytes are near those in fp32, with the same bits in any batch and on any number of cores")
    func coarse() {
        let matrix = Self.weights(in: Parameters.init(inCoarseBytes:)).matrix
        let exact = Self.products(with: Self.weights(.float32, .exact).matrix)[0]
        let error = Self.relativeError(of: Self.products(with: matrix)[0], beside: exact)
        #expect(error > 4e-3 && error < 2e-2, "\(error)")
        expectInvariance(of: matrix)
    }

    private static func relativeError(of found: [Float], beside exact: [Float]) -> Float {
        let squares = zip(exact, found).reduce(Float(0)) { $0 + ($1.0 - $1.1) * ($1.0 - $1.1) }
        return (squares / exact.reduce(0) { $0 + $1 * $1 }).squareRoot()
    }

    private func expectInvariance(of matrix: Tensor) {
        let whole = Self.products(with: matrix)
        for (rows, cores) in [(1, 1), (1, 32), (2, 2), (3, 1), (13, 3), (Self.T, 2), (Self.T, 32)] {
            let part = Self.products(with: matrix, rows: rows, cores: cores)
            #expect(part == [Array(whole[0].prefix(rows * Self.N)), Array(whole[1].prefix(rows * Self.K))])
        }
    }
}
