import Autodidact
import Composition
import LanguageModel
import Tensors

/// The use of cores by a frozen model: the speed-up from one core to all, and the parallelism of work that is cut for many.
struct CoresBench {
    let model: BenchModel
    let cores: Cores

    /// The cores for which work is cut to measure its parallelism.
    private static let many = Cores(32)
    private static let rounds = 3

    /// Reports two figures for each kind of work, as soon as they are known.
    func measure(report: (BenchMeasurement) throws -> Void) async throws {
        let length = min(256, model.sizes.contextLength)
        let works: [(name: String, batch: Int, length: Int, make: (Bench) -> () -> Void)] = [
            ("adapter_train", 1, length, { $0.trainingStep(sequences: 1, length: length, adapter: $0.adapter()) }),
            ("adapter_train", 4, length, { $0.trainingStep(sequences: 4, length: length, adapter: $0.adapter()) }),
            ("prefill", 1, length, { $0.samplingRound(sequences: 1, prompt: length - 1, new: 1) }),
            ("sample", 1, 48, { $0.samplingRound(sequences: 1, prompt: 16, new: 32) }),
            ("sample", 32, 48, { $0.samplingRound(sequences: 32, prompt: 16, new: 32) }),
        ]
        for (name, batch, length, make) in works {
            func line(_ figure: String, cores: Cores, value: Double) -> BenchMeasurement {
                BenchMeasurement(
                    name: "\(name)_\(figure)", model: model.name, parameters: model.parameters, batch: batch, length: length,
                    cores: cores.count, value: value, unit: "×", roofline: figure == "speedup" ? Double(cores.count) : nil,
                    rooflineOpenBLAS: nil)
            }
            func work(on cores: Cores) -> () -> Void { make(Bench(model: model, cores: cores)) }
            let speedup = try await Cancellation.heeding { Self.speedup(from: work(on: Cores(1)), to: work(on: cores)) }
            try report(line("speedup", cores: cores, value: speedup))
            let parallelism = try await Cancellation.heeding { Self.parallelism(of: work(on: Self.many)) }
            try report(line("parallelism", cores: Self.many, value: parallelism))
        }
    }

    /// The ratio of the best times; the two take turns, so that a slow spell of the machine meets both.
    private static func speedup(from one: () -> Void, to all: () -> Void) -> Double {
        let times = (0..<rounds).map { _ in (one: Stopwatch.seconds(one), all: Stopwatch.seconds(all)) }
        return (times.map(\.one).min() ?? 1) / (times.map(\.all).min() ?? 1)
    }

    /// The total time of all tasks over that of their longest chain, in the best round: any interruption lengthens the chain.
    private static func parallelism(of work: () -> Void) -> Double {
        let start = ContinuousClock.now
        let times = (0..<rounds).map { _ in CriticalPath.measure(now: { (ContinuousClock.now - start) / .seconds(1) }, work) }
        return (times.map(\.total).min() ?? 1) / (times.map(\.span).min() ?? 1)
    }
}
