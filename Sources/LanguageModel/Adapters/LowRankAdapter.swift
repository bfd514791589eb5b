import Foundation
public import Randomness
import Synchronization
public import Tensors
import Texts

/// A LoRA adapter (arXiv:2106.09685): low-rank updates W + s·B·A of a transformer's linear layers, over frozen weights.
///
/// The factors are parameters of their own, with PEFT's names. Gradients, optimiser state and snapshots have the size of the adapter.
/// Any number of adapters can be used with one transformer at the same time; none copies it.
///
/// ```swift
/// let model = try ModelDirectory(folder, weights: .frozen)
/// let adapter = LowRankAdapter(model.transformer.architecture, AdapterConfiguration(rank: 16, alpha: 32))
/// adapter.initialize(seed("adapter"))
/// let policy = EmbeddedPolicy(model, name: "mine", adapter: adapter)  // trains the adapter alone
/// ```
public final class LowRankAdapter: Sendable {
    /// The sizes of the transformer that it belongs to.
    public let architecture: Architecture
    /// Rank, scale and targets.
    public let configuration: AdapterConfiguration
    /// All factors.
    public let parameters: Parameters
    /// The hash of the weights that it was trained on, if its file states one; saving keeps it.
    package let baseHash: String?
    let layers: [Layer]
    package let head: LowRankTerm?
    /// A number that no other adapter of this process has, even after this one is gone.
    let serial = LowRankAdapter.made.add(1, ordering: .relaxed).newValue

    private static let made = Atomic<UInt64>(0)

    /// The updates of one decoder block, by the matrices of `Transformer.Block`.
    struct Layer: Sendable {
        let queryKeyValue: LowRankTerm?
        let attentionOutput: LowRankTerm?
        let gateUp: LowRankTerm?
        let down: LowRankTerm?
    }

    /// An adapter with zero factors, to be initialised or loaded.
    ///
    /// A head that is the embedding table cannot be a target: merged, the update would change the embedding too.
    public convenience init(_ architecture: Architecture, _ configuration: AdapterConfiguration) {
        self.init(architecture, configuration, baseHash: nil)
    }

    init(_ architecture: Architecture, _ configuration: AdapterConfiguration, baseHash: String?) {
        self.baseHash = baseHash
        let configuration = configuration.fitted(to: architecture)
        precondition(
            configuration.targets.isSubset(of: architecture.adapterTargets),
            "an adapter of \(configuration.targets) for a model that has \(architecture.adapterTargets)")
        self.architecture = architecture
        self.configuration = configuration
        let parameters = Parameters(Self.specifications(architecture, configuration))
        self.parameters = parameters
        layers = (0..<architecture.layers).map { layer in
            let terms = architecture.projections(ofBlock: layer).all.map { fused in
                Self.term(of: fused, layer: layer, architecture: architecture, configuration: configuration, parameters: parameters)
            }
            return Layer(queryKeyValue: terms[0], attentionOutput: terms[1], gateUp: terms[2], down: terms[3])
        }
        head = Self.term(of: [.head], layer: 0, architecture: architecture, configuration: configuration, parameters: parameters)
    }

    /// The updates of the four matrices of each block, and last that of the head.
    var terms: [LowRankTerm?] { layers.flatMap { [$0.queryKeyValue, $0.attentionOutput, $0.gateUp, $0.down] } + [head] }

    /// All matrices, as products use them.
    var factors: [Tensor] { Self.factors(of: terms[...]) }

    /// The factors of the blocks below `layer`, which are a prefix of `factors`.
    func factors(belowBlock layer: Int) -> [Tensor] { Self.factors(of: terms.prefix(4 * layer)) }

    private static func factors(of terms: ArraySlice<LowRankTerm?>) -> [Tensor] {
        terms.compactMap(\.self).flatMap { [$0.first] + $0.parts.map(\.factor) }
    }

    /// The offset of a block's factors in `parameters`.
    func offset(ofBlock layer: Int) -> Int { factors(belowBlock: layer).reduce(0) { $0 + $1.count } }

    /// How many numbers an adapter of a model of these sizes has.
    package static func parameterCount(of architecture: Architecture, _ configuration: AdapterConfiguration) -> Int {
        specifications(architecture, configuration).reduce(0) { $0 + $1.count }
    }

    /// A copy with factors of its own.
    public convenience init(copying other: LowRankAdapter) {
        self.init(other.architecture, other.configuration)
        parameters.storage.copy(from: other.parameters.storage)
        parameters.didChange()
    }

    /// Random A, uniform within ±1/√inputs as PEFT draws it (Kaiming with a = √5), and B = 0: the model is unchanged at first.
    public func initialize(_ seed: SeedTree) {
        var offset = 0
        for specification in parameters.specifications {
            var values = [Float](repeating: 0, count: specification.count)
            if specification.name.hasSuffix(Self.first) {
                let bound = 1 / Double(specification.shape[1]).squareRoot()
                var generator = seed(named: specification.name).generator
                for i in values.indices { values[i] = Float((2 * generator.uniform() - 1) * bound) }
            }
            parameters.storage.write(values, at: offset)
            offset += specification.count
        }
        parameters.didChange()
    }

    /// Adds all updates to the weights of a transformer, which then gives the same results without the adapter.
    public func merge(into transformer: Transformer) {
        precondition(transformer.architecture == architecture, "the adapter belongs to a model of other sizes")
        for (layer, block) in zip(layers, transformer.blocks) {
            layer.queryKeyValue?.merge(into: block.queryKeyValue.weight)
            layer.attentionOutput?.merge(into: block.attentionOutput.weight)
            layer.gateUp?.merge(into: block.gateUp.weight)
            layer.down?.merge(into: block.down.weight)
        }
        head?.merge(into: transformer.head)
        transformer.parameters.didChange()
    }

    /// The arrays of a PEFT checkpoint, in memory order: the first factors of a fused matrix on top of each other, then the second.
    static func specifications(_ architecture: Architecture, _ configuration: AdapterConfiguration) -> [ParameterSpecification] {
        let blocks = (0..<architecture.layers).flatMap { layer in
            architecture.projections(ofBlock: layer).all.flatMap { specifications(of: $0, layer: layer, architecture, configuration) }
        }
        return blocks + specifications(of: [.head], layer: 0, architecture, configuration)
    }

    private static func specifications(
        of fused: [AdapterTarget], layer: Int, _ architecture: Architecture, _ configuration: AdapterConfiguration
    ) -> [ParameterSpecification] {
        let targets = fused.filter(configuration.targets.contains), rank = configuration.rank
        return targets.map { target in
            let shape = [rank, architecture.shape(of: target).inputs]
            return ParameterSpecification(name(of: target, layer: layer, architecture) + first, shape: shape, decays: true)
        }
            + targets.map { target in
                let shape = [architecture.shape(of: target).outputs, rank]
                return ParameterSpecification(name(of: target, layer: layer, architecture) + second, shape: shape, decays: true)
            }
    }

    /// The key of `baseHash` in the metadata of a file of factors.
    package static let baseKey = "base_weights_hash"

    static let first = ".lora_A.weight"
    static let second = ".lora_B.weight"

    /// The name of the first factor of the layer at a path in checkpoints.
    static func first(ofLayerAt path: String) -> String { root + path + first }

    /// The prefix of all tensor names.
    static let root = "base_model.model."

    static func name(of target: AdapterTarget, layer: Int, _ architecture: Architecture) -> String {
        root + architecture.path(of: target, layer: layer)
    }

    /// The update of one fused matrix; nil if none of its parts is a target.
    private static func term(
        of fused: [AdapterTarget], layer: Int, architecture: Architecture, configuration: AdapterConfiguration, parameters: Parameters
    ) -> LowRankTerm? {
        let rank = configuration.rank, count = fused.count(where: configuration.targets.contains)
        var first: Tensor?
        var parts: [LowRankTerm.Part] = []
        var start = 0
        for target in fused {
            let (outputs, inputs) = architecture.shape(of: target)
            if configuration.targets.contains(target) {
                let name = name(of: target, layer: layer, architecture)
                first = first ?? parameters.tensor(name + Self.first, shape: [count * rank, inputs])
                parts.append(
                    LowRankTerm.Part(parameters.tensor(name + second, shape: [outputs, rank]), columns: start..<start + outputs))
            }
            start += outputs
        }
        return first.map { LowRankTerm(first: $0, parts: parts, scale: Float(configuration.scale)) }
    }
}

/// The configuration of a LoRA adapter: rank, scale and target layers.
public struct AdapterConfiguration: Hashable, Sendable {
    /// r: the rank of each update; at least 1.
    public var rank: Int
    /// α: updates are scaled by α / r, or by α / √r with rank stabilisation; positive.
    public var alpha: Double
    /// The linear layers that carry an update, in every block that has them; at least one.
    public var targets: Set<AdapterTarget>
    /// Whether updates are scaled by α / √r, so that they do not shrink as the rank grows (rsLoRA, arXiv:2312.03732).
    public var stabilizesRank: Bool

    /// The largest rank that is accepted.
    public static let largestRank = 1 << 16

    /// A configuration; by default of all linear layers of the blocks, except those of linear attention.
    public init(
        rank: Int, alpha: Double, targets: Set<AdapterTarget> = AdapterTarget.blockLayers, stabilizesRank: Bool = false
    ) {
        precondition(rank >= 1 && rank <= Self.largestRank, "an adapter's rank is 1 to \(Self.largestRank), not \(rank)")
        precondition(alpha > 0 && alpha.isFinite, "an adapter's alpha is positive, not \(alpha)")
        precondition(!targets.isEmpty, "an adapter needs a target")
        self.rank = rank
        self.alpha = alpha
        self.targets = targets
        self.stabilizesRank = stabilizesRank
    }

    /// The same for one model: if all of `AdapterTarget.blockLayers` are asked for, those that it has, or its own instead of them.
    ///
    /// The head and the layers of linear attention stay only if they are asked for too.
    public func fitted(to architecture: Architecture) -> AdapterConfiguration {
        guard targets.isSuperset(of: AdapterTarget.blockLayers) else { return self }
        var fitted = self
        let unasked = AdapterTarget.linearAttentionLayers.subtracting(targets)
        fitted.targets = architecture.adapterTargets.subtracting(unasked.union([.head])).union(targets.intersection([.head]))
        return fitted
    }

    /// s: the factor of B · A.
    public var scale: Double {
        alpha / (stabilizesRank ? Double(rank).squareRoot() : Double(rank))
    }
}

/// A linear layer that can carry an adapter, by its name in most checkpoints: those of every decoder block, and the head.
///
/// GPT-2's layers go by the same names: `o_proj` is its `attn.c_proj`, `up_proj` its `c_fc`, `down_proj` its `mlp.c_proj`.
/// In Granite 4.0, `down_proj` is `output_linear`.
public enum AdapterTarget: String, Hashable, Sendable, CaseIterable {
    /// Queries.
    case query = "q_proj"
    /// Keys.
    case key = "k_proj"
    /// Values.
    case value = "v_proj"
    /// The output projection of attention.
    case attentionOutput = "o_proj"
    /// Gates of the feed-forward block.
    case gate = "gate_proj"
    /// The up projection of the feed-forward block.
    case up = "up_proj"
    /// The down projection of the feed-forward block.
    case down = "down_proj"
    /// Logits; only if they are not read from the embedding table.
    case head = "lm_head"
    /// Queries, keys and values if they are one layer, as in GPT-2.
    case queryKeyValue = "c_attn"
    /// The gate and up projections if they are one layer, as in Granite 4.0.
    case gateUp = "input_linear"
    /// Queries, keys and values of linear attention, as in Qwen3.5.
    case linearQueryKeyValue = "in_proj_qkv"
    /// The gates of its output.
    case linearGate = "in_proj_z"
    /// The rates at which its heads write to their states.
    case linearRate = "in_proj_b"
    /// The steps by which its heads' states decay.
    case linearStep = "in_proj_a"
    /// Its output projection.
    case linearOutput = "out_proj"

    /// PEFT's name for all linear layers but the head.
    public static let allLinear = "all-linear"

    /// The layers of a usual block; a model that lacks some has its own instead of them.
    public static let blockLayers: Set<AdapterTarget> = [.query, .key, .value, .attentionOutput, .gate, .up, .down]

    static let linearAttentionLayers: Set<AdapterTarget> = [.linearQueryKeyValue, .linearGate, .linearRate, .linearStep, .linearOutput]

    /// The layers that `allLinear` stands for, before they are fitted to a model.
    public static let allOfBlocks = blockLayers.union(linearAttentionLayers)
}

extension Architecture {
    /// The layers that can carry an adapter.
    public var adapterTargets: Set<AdapterTarget> {
        Set((0..<layers).flatMap { projections(ofBlock: $0).all.joined() }).union(tiesHead ? [] : [.head])
    }

    /// [outputs, inputs] of a layer's matrix.
    func shape(of target: AdapterTarget) -> (outputs: Int, inputs: Int) {
        switch target {
        case .query: (gatesAttention ? 2 * queryWidth : queryWidth, width)
        case .key, .value: (keyWidth, width)
        case .queryKeyValue: (queryWidth + 2 * keyWidth, width)
        case .attentionOutput: (width, queryWidth)
        case .gate, .up: (feedForward, width)
        case .gateUp: (2 * feedForward, width)
        case .down: (width, feedForward)
        case .head: (vocabulary, width)
        case .linearQueryKeyValue: (linearAttention?.channels ?? 0, width)
        case .linearGate: (linearAttention?.valueWidth ?? 0, width)
        case .linearRate, .linearStep: (linearAttention?.valueHeads ?? 0, width)
        case .linearOutput: (width, linearAttention?.valueWidth ?? 0)
        }
    }

    /// [outputs, inputs] of the one matrix that holds several layers.
    func shape(of fused: [AdapterTarget]) -> (outputs: Int, inputs: Int) {
        (fused.reduce(0) { $0 + shape(of: $1).outputs }, shape(of: fused[0]).inputs)
    }

    /// A layer's path in checkpoints, without `.weight`.
    func path(of target: AdapterTarget, layer: Int) -> String {
        (target == .head ? "" : checkpointStyle.block(layer)) + checkpointStyle.name(of: target)
    }

    /// A layer's paths in all blocks that have it.
    func paths(of target: AdapterTarget) -> [String] {
        if target == .head { return [path(of: .head, layer: 0)] }
        return (0..<layers).filter { projections(ofBlock: $0).all.joined().contains(target) }.map { path(of: target, layer: $0) }
    }
}

/// An error in reading or writing an adapter's directory.
public enum AdapterError: Error, Hashable, Sendable, CustomStringConvertible {
    /// There is no such directory.
    case notADirectory(String)
    /// `adapter_config.json` cannot be opened, or is not JSON.
    case unreadable(file: String, reason: String)
    /// A field of `adapter_config.json` is absent or has a value that makes no sense.
    case malformed(file: String, field: String, reason: String)
    /// The adapter uses a feature that this engine does not have.
    case unsupported(file: String, field: String, found: String, remedy: String)
    /// A file is valid, but belongs to another model or has another program's format.
    case foreign(file: String, reason: String, remedy: String)
    /// The weights.
    case weights(SafetensorsError)
    /// A file cannot be written.
    case unwritable(file: String, reason: String)

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        switch self {
        case .notADirectory(let path):
            "\(path) is not a directory with an adapter; name one that holds adapter_config.json and adapter_model.safetensors."
        case .unreadable(let file, let reason): "\(file) cannot be read (\(reason.shown)); check that it is a JSON file that PEFT wrote."
        case .malformed(let file, let field, let reason): "\(file), field \(field.shown): \(reason.shown); correct the field."
        case .unsupported(let file, let field, let found, let remedy):
            "\(file), field \(field.shown): \(found.shown) is not supported; \(remedy)"
        case .foreign(let file, let reason, let remedy): "\(file) \(reason.shown); \(remedy)"
        case .weights(let error): error.description
        case .unwritable(let file, let reason):
            "\(file) cannot be written (\(reason.shown)); check the folder, its permissions and the free space."
        }
    }
}
