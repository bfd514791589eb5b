import Composition
import LanguageModel
import Synchronization
import Tensors
import Texts

/// The speed of a model's matrix products alone on all cores: the upper bound for a measurement.
struct Roofline: Sendable {
    /// Operations a second of our kernels, in the arithmetic of the model's precision.
    let kernels: Double
    /// Of OpenBLAS (Accelerate on Apple platforms); nil if it is not installed.
    let blas: Double?

    private static let operations = 1e9
    private static let trials = 3
    /// Trials that take this long in total are not repeated, since their noise is small.
    private static let enough = Duration.milliseconds(500)

    /// The mean over the model's matrices, weighed by their work, with so many rows at a time on each core.
    init(_ model: BenchModel, rows: Int, cores: Cores) {
        kernels = Self.speed(model, rows: rows, cores: cores, usingBLAS: !MatrixProduct.usesKernels)
        blas = MatrixProduct.hasBLAS ? Self.speed(model, rows: rows, cores: cores, usingBLAS: true) : nil
    }

    /// The memory bandwidth of all cores together, in bytes a second; each reads its own buffer of so many bytes.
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
                    func elapsed(_ work: () -> Void) -> Double { Stopwatch.seconds(work) }
                    let weights = model.directory.transformer.parameters
                    guard !usingBLAS, weights.arithmetic != .float32, let form = weights.frozen else {
                        return MatrixProduct.measuredFlops(
                            M: M, N: N, K: K, repetitions: repetitions, usingBLAS: usingBLAS, elapsed: elapsed)
                    }
                    return form.measuredOperations(at: weights.precision, M: M, N: N, K: K, repetitions: repetitions, elapsed: elapsed)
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

/// A timer of repeated work.
enum Stopwatch {
    static func seconds(_ work: () throws -> Void) rethrows -> Double {
        try ContinuousClock().measure(work) / .seconds(1)
    }

    /// Work that takes so many seconds needs neither warm-up nor repetition.
    private static let long = 20.0

    /// The seconds of each of `count` rounds after the warm-up rounds; slow work gets fewer rounds, but at least one.
    static func times(_ count: Int, after warmUp: Int = 0, _ work: () throws -> Void) rethrows -> [Double] {
        var times: [Double] = []
        while !isEnough(times, count, warmUp) { times.append(try seconds(work)) }
        return Array(times.dropFirst(min(warmUp, times.count - 1)))
    }

    /// The same for asynchronous work, which gets the number of the round.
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
