import Autodidact
public import Composition
import LanguageModel
import Reports
public import Tensors

/// A benchmark of the engine on this machine: the arguments of `autodidact bench`.
///
/// ```swift
/// for figure in try await BenchRequest(work: .sample, model: "seedling").run() { print(figure.batch, figure.value, figure.unit) }
/// ```
public struct BenchRequest: Sendable, Hashable, Codable {
    /// The work to measure; nil for everything except `adapter`, `cores` and `scaling`.
    public var work: BenchWork?
    /// A local model, one of the hub, or a run, whose base model is measured; nil for synthetic models with random weights.
    public var model: String?
    /// The one synthetic model to measure, from `syntheticModels`; nil for all.
    public var only: String?
    /// Whether the weights of `model` are quantised to 8 bits, for work that does not train them.
    public var uses8BitWeights = false
    /// The precision of `model`, for work that does not train its weights; nil for exact.
    public var precision: Precision?
    /// The batch sizes of `train`, `sample` or `adapter`, which then leaves its GRPO step out; nil for the usual ones.
    public var batches: [Int]?
    /// Whether the work `adapter` compares the shortcuts of practice; nil, as in requests that earlier releases encoded, means false.
    package var comparesShortcuts: Bool?

    /// The names of the synthetic models.
    public static let syntheticModels = BenchModel.sizes.map(\.name)

    private static let batchSizes = 1...4096

    /// A request.
    public init(work: BenchWork? = nil, model: String? = nil, only: String? = nil) {
        (self.work, self.model, self.only) = (work, model, only)
    }

    /// Takes the measurements, the quick ones first; `receive` gets each as soon as it is known.
    ///
    /// - Throws: `BadInput` for properties that exclude each other or an unusable model; `SandboxError`; `CancellationError`.
    public func run(
        environment: RunEnvironment = RunEnvironment(), receive: (BenchMeasurement) throws -> Void = { _ in }
    ) async throws -> [BenchMeasurement] {
        try validate()
        var measurements: [BenchMeasurement] = []
        func report(_ measurement: BenchMeasurement) throws {
            measurements.append(measurement)
            try receive(measurement)
        }
        if work == .scaling {
            try await ScalingBench(cores: environment.cores) { environment.notify("measuring \($0)") }.measure(report: report)
        } else {
            // Sandboxed programs take seconds, a large model minutes.
            if work == .sandbox || (work == nil && model == nil && only == nil) {
                try await measureSandbox(in: environment, report: report)
            }
            if work != .sandbox { try await measureModels(in: environment, report: report) }
        }
        return measurements
    }

    /// Refuses an unknown synthetic model, and properties that exclude each other.
    package func validate() throws(BadInput) {
        if let only, !Self.syntheticModels.contains(only) {
            throw BadInput("--only is '\(only)'; allowed: \(Self.syntheticModels.joined(separator: ", "))")
        }
        if model != nil && only != nil { throw BadInput("--model and --only exclude each other; name one") }
        if uses8BitWeights && (model == nil || work?.changesWeights != false) {
            throw BadInput("--weights is for --model with --work sample, adapter, cores, encode or machine")
        }
        if precision == .fastest && (model == nil || work?.changesWeights != false) {
            throw BadInput("--precision fastest is for --model with --work sample, adapter, cores, encode or machine")
        }
        if batches != nil && ![.train, .sample, .adapter].contains(work) {
            throw BadInput("--batch is for --work train, sample or adapter")
        }
        if let batch = batches?.first(where: { !Self.batchSizes.contains($0) }) {
            throw BadInput("--batch is \(batch); allowed: from 1 up to \(Self.batchSizes.upperBound)")
        }
        if comparesShortcuts == true {
            if model == nil || work != .adapter { throw BadInput("--shortcuts is for --model with --work adapter") }
            if batches != nil || uses8BitWeights {
                throw BadInput("--shortcuts chooses batches and weights itself; leave --batch and --weights out")
            }
        }
        guard model != nil || only != nil else { return }
        if work == .scaling { throw BadInput("--work scaling measures models of its own; leave --model and --only out") }
        if work == .sandbox { throw BadInput("--work sandbox measures no model; leave --model and --only out") }
    }

    private func measureModels(in environment: RunEnvironment, report: (BenchMeasurement) throws -> Void) async throws {
        let resolved: ResolvedModel? = if let model { try await environment.resolve(model) } else { nil }
        let own = try resolved?.localPlace()
        if let resolved, resolved.run != nil {
            environment.notify("note: the base model of run \(resolved.exactName) is measured, which has the sizes of the run's export")
        }
        let frozen: WeightUse = uses8BitWeights ? .frozenIn8Bits : .frozen
        let asked = work.map { [$0] } ?? BenchWork.ofModels
        // The user's model is loaded once for work on frozen weights, and once for the rest.
        for asked in model == nil ? [asked] : [asked.filter { !$0.changesWeights }, asked.filter(\.changesWeights)] {
            for model in asked.isEmpty ? [] : try benched(own, weights: asked.contains(where: \.changesWeights) ? .changing : frozen) {
                let computed = PrecisionInForce(model.directory), precision = computed == .exact ? "" : " at precision \(computed)"
                environment.notify("measuring \(model.name) on \(counted(environment.cores.count, "core"))\(precision)")
                let bench = Bench(model: model, cores: environment.cores, batches: batches, comparesShortcuts: comparesShortcuts == true)
                for kind in asked {
                    try await bench.measure(kind) { measurement in
                        var figure = measurement
                        (figure.precision, figure.arithmetic) = (computed.precision, computed.arithmetic)
                        try report(figure)
                    }
                }
            }
        }
    }

    /// Measures sandboxed programs; without a sandbox it only notes the reason, unless this work was requested.
    private func measureSandbox(in environment: RunEnvironment, report: (BenchMeasurement) throws -> Void) async throws {
        environment.notify("measuring programs in sandboxes")
        let measurement: BenchMeasurement
        do {
            measurement = try await SandboxBench(cores: environment.cores).measurement()
        } catch {
            if work != nil || error is CancellationError { throw error }
            return environment.notify("note: programs in sandboxes are not measured: \(error)")
        }
        try report(measurement)
    }

    private func benched(_ own: ModelShelf.Place?, weights use: WeightUse) throws -> [BenchModel] {
        if let own { return [try BenchModel(own.folder, named: shortName(own.name), weights: use, precision: precision ?? .exact)] }
        return try BenchModel.sizes.filter { only == nil || only == $0.name }.map { try BenchModel($0) }
    }
}

/// A kind of work that `autodidact bench` measures.
public enum BenchWork: String, CaseIterable, Sendable, Codable {
    /// Forward, backward and an optimiser step.
    case train
    /// Continuing prompts.
    case sample
    /// A whole GRPO step.
    case grpo
    /// Supervised and GRPO steps on an adapter over frozen weights; measured only on request.
    case adapter
    /// Texts to tokens, by the model's tokenizer.
    case encode
    /// Matrix products and memory alone.
    case machine
    /// Short programs under their tests, each in a sandbox of its own; of no model.
    case sandbox
    /// Training and sampling against batch, length, model size and cores; takes minutes, and is measured only on request.
    case scaling
    /// The speed-up from one core to all, and the parallelism for 32; measured only on request.
    case cores

    /// Whether the model's own weights are trained.
    var changesWeights: Bool { self == .train || self == .grpo }

    /// The default work for each model, the quick before the slow.
    static let ofModels: [BenchWork] = [.encode, .machine, .sample, .train, .grpo]
}

/// One figure of `autodidact bench`, with its roofline.
public struct BenchMeasurement: Encodable, Sendable {
    /// The figure's name.
    ///
    /// The names are `train_tokens_per_s`, `sample_tokens_per_s` (at batch 1, 32, 64 and 512), `grpo_step_s`, `encode_mb_per_s`,
    /// `sgemm_gflops`, `memory_gb_per_s` and `peak_rss_mb` (of training and of GRPO steps). `sandbox_programs_per_s` counts short
    /// programs judged in sandboxes of their own, `batch` at once; it is not measured with `--only` or `--model`. `--work cores` gives
    /// `adapter_train`, `prefill` and `sample`, each with the endings `_speedup` and `_parallelism`. `--shortcuts` gives
    /// `sample`, `long_sample` and `adapter_train`, with endings such as `_plain` and `_8bit`.
    public let name: String
    /// The model's name.
    public let model: String
    /// Its number of parameters.
    public let parameters: Int
    /// Sequences in a batch; for matrix products, rows on each core.
    public let batch: Int
    /// Tokens of a sequence, including its prompt.
    public let length: Int
    /// The cores that were used.
    public let cores: Int
    /// The measured figure.
    public let value: Double
    /// Its unit.
    public let unit: String
    /// The value if only matrix products and attention took time, at the speed of our kernels on the model's shapes.
    ///
    /// For sampling, memory bandwidth may be the tighter bound. For matrix products it is the speed of OpenBLAS, for bandwidth that of a
    /// core's own cache, and for peak memory the size of weights, gradients and optimiser state. It is nil for tokenizers,
    /// sandboxes, shortcuts and parallelism; for a speed-up it is the number of cores.
    public let roofline: Double?
    /// The same with OpenBLAS's products.
    public let rooflineOpenBLAS: Double?
    /// The precision of the model; nil for sandboxes, and for `scaling`, which is exact.
    public internal(set) var precision: Precision?
    /// The arithmetic of the model's matrix products; nil if `precision` is.
    public internal(set) var arithmetic: Arithmetic?

    /// The share of the roofline that is reached, from 0 to 1 if the roofline holds.
    public var share: Double? { roofline.map { unit == "s" || unit == "MB" ? $0 / value : value / $0 } }
}
