public import Randomness
public import Tensors

/// A decoder-only transformer over flat parameters with the names of Hugging Face checkpoints.
///
/// There is one forward: training, prefill and sampling differ only in how a block attends, which is handed in.
public final class Transformer: Sendable {
    /// The sizes.
    public let architecture: Architecture
    /// All weights.
    public let parameters: Parameters
    let blocks: [Block]
    let embedding: Tensor
    /// [positions, C], if they are learned.
    let positions: Tensor?
    let finalNorm: Norm
    /// [V, C]: the embedding table again if the head is tied.
    let head: Tensor

    /// One decoder block's parameters.
    ///
    /// Query, key and value projections lie next to each other and are used as one matrix; so do the feed-forward block's gate and up
    /// projections.
    struct Block: Sendable {
        let norms: BlockNorms<Norm>
        let queryKeyValue: Projection
        /// The gains of the query and key norms, if the architecture has them.
        let headGains: (queries: Tensor, keys: Tensor)?
        let rotary: RotaryTable
        let attentionOutput: Projection
        let gateUp: Projection
        let down: Projection
    }

    /// A norm's parameters.
    struct Norm: Sendable {
        let gain: Tensor
        /// Only in a layer norm.
        let bias: Tensor?
    }

    /// A decoder with zero weights, to be initialised or loaded; or one whose weights are frozen once they are loaded.
    public init(_ architecture: Architecture, frozen: FrozenForm? = nil, precision: Precision = .exact) {
        let a = architecture, style = a.checkpointStyle, layers = style.blockLayers
        precondition(a.heads % a.keyHeads == 0, "\(a.heads) heads do not divide into \(a.keyHeads) key heads")
        self.architecture = a
        parameters = Parameters(Self.specifications(a), frozen: frozen, precision: precision)
        let parameters = parameters
        func vector(_ name: String, _ width: Int) -> Tensor { parameters.tensor(name, shape: [width]) }
        func norm(_ name: String) -> Norm {
            Norm(gain: vector(name + ".weight", a.width), bias: a.norm == .layer ? vector(name + ".bias", a.width) : nil)
        }
        var tables: [Architecture.Rotation?: RotaryTable] = [:]
        func rotary(_ rotation: Architecture.Rotation?) -> RotaryTable {
            if let table = tables[rotation] { return table }
            let table =
                rotation.map { RotaryTable(positions: a.contextLength, headWidth: a.headWidth, theta: $0.theta, scaling: $0.scaling) }
                ?? RotaryTable(withoutRotation: a.contextLength, headWidth: a.headWidth)
            tables[rotation] = table
            return table
        }
        blocks = (0..<a.layers).map { layer in
            let name = style.block(layer)
            func projection(_ targets: [AdapterTarget], _ bias: Architecture.Biases) -> Projection {
                let first = name + style.name(of: targets[0]), rows = targets.reduce(0) { $0 + a.shape(of: $1).outputs }
                return Projection(
                    weight: parameters.tensor(first + ".weight", shape: [rows, a.shape(of: targets[0]).inputs]),
                    bias: a.biases.contains(bias) ? vector(first + ".bias", rows) : nil)
            }
            return Block(
                norms: style.norms(a.normPlacement).map { norm(name + $0) },
                queryKeyValue: projection(layers.queryKeyValue, .queryKeyValue),
                headGains: a.headGainWidths.map {
                    (vector(name + "self_attn.q_norm.weight", $0.queries), vector(name + "self_attn.k_norm.weight", $0.keys))
                },
                rotary: rotary(a.attention(ofBlock: layer).rotation), attentionOutput: projection(layers.attentionOutput, .attentionOutput),
                gateUp: projection(layers.gateUp, .feedForward), down: projection(layers.down, .feedForward))
        }
        embedding = parameters.tensor(style.embedding + ".weight", shape: [a.vocabulary, a.width])
        positions = a.learnsPositions ? parameters.tensor(style.positions + ".weight", shape: [a.contextLength, a.width]) : nil
        finalNorm = norm(style.finalNorm)
        head = a.tiesHead ? embedding : parameters.tensor("lm_head.weight", shape: [a.vocabulary, a.width])
    }

    /// Renews the packed copies of the weights for products, over cores, before shards of work ask for it.
    func prepare(cores: Cores, forBackward: Bool) {
        let matrices = blocks.flatMap { [$0.queryKeyValue, $0.attentionOutput, $0.gateUp, $0.down].map(\.weight) } + [head]
        cores.forEach(matrices.count) { matrices[$0].pack(forBackward: forBackward) }
    }

    /// How a block attends: queries [T, H·D] and keys [T, K·D], rotated, and values within fused rows; returns [T, H·D].
    typealias Attend = (_ layer: Int, _ queries: Tensor, _ keys: Tensor, _ values: Columns) -> Tensor

    /// The normed hidden states [T, C] of tokens at positions, from which the head reads logits, with the updates of an adapter.
    ///
    /// - Parameters:
    ///   - mixes: The adapters of single rows, whose updates follow that of `adapter`; only for a tape that does not record.
    ///   - rows: The rows to return, rising and at least one; all if nil. The others stop after the last block's attention.
    func hiddenStates(
        _ tape: Tape, tokens: [Int32], positions: [Int32], adapter: LowRankAdapter? = nil, mixes: RowAdapters = RowAdapters(),
        rows: [Int]? = nil, shift: Tensor? = nil, attend: @escaping Attend
    ) -> Tensor {
        var x_TC = embedded(tape, tokens, positions)
        // A leaf that is added to the embeddings gets their gradient, position by position.
        if let shift { x_TC = tape.add(x_TC, shift) }
        // The last blocks keep their activations, as many as fit; the others keep only their input.
        let floatsPerBlock = tokens.count * architecture.activationsPerToken / max(1, blocks.count)
        let keptBlocks = max(1, tape.activationLimit / max(1, floatsPerBlock))
        for layer in blocks.indices where !Cancellation.isCancelled {
            let wanted = layer == blocks.count - 1 ? rows : nil
            let block: (Tensor) -> Tensor = {
                self.output(tape, ofBlock: layer, $0, positions: positions, adapter: adapter, mixes: mixes, rows: wanted, attend: attend)
            }
            x_TC = blocks.count - layer > keptBlocks ? tape.checkpoint(x_TC, block) : block(x_TC)
        }
        return normalized(tape, x_TC, finalNorm)
    }

    /// The residual stream after one block, at `rows` or at all rows.
    private func output(
        _ tape: Tape, ofBlock layer: Int, _ input: Tensor, positions: [Int32], adapter: LowRankAdapter?, mixes: RowAdapters, rows: [Int]?,
        attend: Attend
    ) -> Tensor {
        let a = architecture
        let block = blocks[layer]
        var mixes = mixes
        var x_TC = input
        let update = adapter?.layers[layer]
        func mixed(_ matrix: Int) -> [RowUpdates] { mixes.updates(ofMatrix: 4 * layer + matrix) }
        let h_TC = normalized(tape, x_TC, block.norms.beforeAttention)
        let qkv = tape.project(h_TC, block.queryKeyValue, update: update?.queryKeyValue, mixed: mixed(0))
        let queries = scaled(tape, placed(tape, qkv.columns(0..<a.queryWidth), gain: block.headGains?.queries, block, positions))
        var keys = placed(tape, qkv.columns(a.queryWidth..<a.queryWidth + a.keyWidth), gain: block.headGains?.keys, block, positions)
        let values = qkv.columns(a.queryWidth + a.keyWidth..<a.queryWidth + 2 * a.keyWidth)
        if parameters.precision == .fastest {
            // A KV cache holds fp16, so every pass attends over these numbers.
            keys = tape.roundedToHalf(keys)
            tape.roundToHalf(values)
        }
        var attended = attend(layer, queries, keys, values)
        if let rows {
            (attended, x_TC) = tape.keeping(rows, of: attended, x_TC)
            mixes = mixes.keeping(rows)
        }
        x_TC = added(tape, attended, block.attentionOutput, update?.attentionOutput, mixed(1), block.norms.afterAttention, to: x_TC)
        let g_TC = normalized(tape, x_TC, block.norms.beforeFeedForward)
        let s_TF = activated(tape, tape.project(g_TC, block.gateUp, update: update?.gateUp, mixed: mixed(2)))
        x_TC = added(tape, s_TF, block.down, update?.down, mixed(3), block.norms.afterFeedForward, to: x_TC)
        // A fifth of a block's activations; computing it again takes a hundredth of the products' time.
        for tensor in [h_TC, queries, keys, g_TC] { tape.forget(tensor) }
        // Another fifth, but with exponentials: worth it if the model is large, as those with adapters usually are.
        if sharesWeights || adapter != nil { tape.forget(s_TF) }
        return x_TC
    }

    /// The embeddings of tokens, with those of their positions if these are learned.
    private func embedded(_ tape: Tape, _ tokens: [Int32], _ places: [Int32]) -> Tensor {
        let x_TC = tape.embedding(tokens, table: embedding)
        if let positions { return tape.add(x_TC, tape.embedding(places, table: positions)) }
        return architecture.embeddingScale == 1 ? x_TC : tape.scale(x_TC, by: architecture.embeddingScale)
    }

    /// Rows through a norm; as they are if there is none.
    private func normalized(_ tape: Tape, _ x: Tensor, _ norm: Norm?) -> Tensor {
        guard let norm else { return x }
        if let bias = norm.bias { return tape.layerNorm(x, gain: norm.gain, bias: bias, epsilon: architecture.normEpsilon) }
        return tape.rmsNorm(x, gain: gain(tape, norm.gain), epsilon: architecture.normEpsilon)
    }

    /// The gain that a norm's parameters stand for.
    private func gain(_ tape: Tape, _ stored: Tensor) -> Tensor { architecture.norm == .rmsAroundOne ? tape.shift(stored, by: 1) : stored }

    /// The residual stream plus a sublayer's output: a projection of `x`, normalised first if there is a norm for it.
    private func added(
        _ tape: Tape, _ x: Tensor, _ projection: Projection, _ update: LowRankTerm?, _ mixed: [RowUpdates], _ norm: Norm?, to stream: Tensor
    ) -> Tensor {
        guard let norm else { return tape.project(x, projection, addedTo: stream, update: update, mixed: mixed) }
        return tape.rmsNorm(
            tape.project(x, projection, update: update, mixed: mixed), gain: gain(tape, norm.gain), epsilon: architecture.normEpsilon,
            addedTo: stream)
    }

    private func activated(_ tape: Tape, _ x: Tensor) -> Tensor {
        switch architecture.activation {
        case .swiGLU: tape.swiGLU(x)
        case .geGLU: tape.geGLU(x)
        case .gelu: tape.tanhGELU(x)
        }
    }

    /// Query or key heads, rotated by their rows' positions and, if there is a gain, normalised before.
    private func placed(_ tape: Tape, _ heads: Columns, gain stored: Tensor?, _ block: Block, _ positions: [Int32]) -> Tensor {
        guard let stored else { return tape.rotate(heads, positions: positions, table: block.rotary) }
        let gain = gain(tape, stored), epsilon = architecture.normEpsilon
        guard architecture.normalizesRows else {
            return tape.normRotate(heads, gain: gain, epsilon: epsilon, positions: positions, table: block.rotary)
        }
        let normed = tape.rmsNorm(heads, gain: gain, epsilon: epsilon)
        defer { tape.forget(normed) }
        return tape.rotate(normed.allColumns, positions: positions, table: block.rotary)
    }

    private func scaled(_ tape: Tape, _ queries: Tensor) -> Tensor {
        architecture.queryScale == 1 ? queries : tape.scale(queries, by: architecture.queryScale)
    }

    /// The hidden states of whole sequences laid end to end.
    func hiddenStates(
        _ tape: Tape, tokens: [Int32], sequences: PackedSequences, adapter: LowRankAdapter? = nil, rows: [Int]? = nil, shift: Tensor? = nil
    ) -> Tensor {
        hiddenStates(tape, tokens: tokens, positions: sequences.positions, adapter: adapter, rows: rows, shift: shift) {
            [self] layer, queries, keys, values in
            tape.attention(
                q: queries.allColumns, k: keys.allColumns, v: values, headWidth: architecture.headWidth, sequences: sequences,
                window: architecture.attention(ofBlock: layer).window)
        }
    }

    /// The hidden states of some rows of branches that continue the sequences in a KV cache.
    func hiddenStates(
        _ tape: Tape, of pass: PackedBranches, cache: KVCache, adapter: LowRankAdapter?, mixes: RowAdapters = RowAdapters(), rows: [Int]
    ) -> Tensor {
        hiddenStates(tape, tokens: pass.tokens, positions: pass.positions, adapter: adapter, mixes: mixes, rows: rows) {
            [self] layer, queries, keys, values in
            tape.branchAttention(
                q: queries, k: keys, v: values, cache: cache, layer: layer, pass: pass,
                window: architecture.attention(ofBlock: layer).window)
        }
    }
}

extension Transformer {
    /// The arrays of a checkpoint, in memory order: those that are used as one matrix, or as one bias, follow each other.
    static func specifications(_ a: Architecture) -> [ParameterSpecification] {
        let style = a.checkpointStyle, norms = style.norms(a.normPlacement), layers = style.blockLayers
        func matrix(_ name: String, _ rows: Int, _ columns: Int) -> ParameterSpecification {
            ParameterSpecification(name, shape: [rows, columns], decays: true)
        }
        func vector(_ name: String, _ width: Int) -> ParameterSpecification {
            ParameterSpecification(name, shape: [width], decays: false)
        }
        func norm(_ name: String) -> [ParameterSpecification] {
            [vector(name + ".weight", a.width)] + (a.norm == .layer ? [vector(name + ".bias", a.width)] : [])
        }
        var all = [matrix(style.embedding + ".weight", a.vocabulary, a.width)]
        if a.learnsPositions { all.append(matrix(style.positions + ".weight", a.contextLength, a.width)) }
        for layer in 0..<a.layers {
            let block = style.block(layer)
            func blockNorm(_ name: String?) -> [ParameterSpecification] { name.map { norm(block + $0) } ?? [] }
            /// Projections of the same input, their biases after their matrices.
            func projections(_ targets: [AdapterTarget], _ bias: Architecture.Biases) -> [ParameterSpecification] {
                let parts = targets.map { (name: block + style.name(of: $0), shape: a.shape(of: $0)) }
                return parts.map { matrix($0.name + ".weight", $0.shape.outputs, $0.shape.inputs) }
                    + (a.biases.contains(bias) ? parts.map { vector($0.name + ".bias", $0.shape.outputs) } : [])
            }
            all += blockNorm(norms.beforeAttention) + projections(layers.queryKeyValue, .queryKeyValue)
            if let widths = a.headGainWidths {
                all += [vector(block + "self_attn.q_norm.weight", widths.queries), vector(block + "self_attn.k_norm.weight", widths.keys)]
            }
            all +=
                projections(layers.attentionOutput, .attentionOutput) + blockNorm(norms.afterAttention) + blockNorm(norms.beforeFeedForward)
            all += projections(layers.gateUp, .feedForward) + projections(layers.down, .feedForward) + blockNorm(norms.afterFeedForward)
        }
        all += norm(style.finalNorm)
        if !a.tiesHead { all.append(matrix("lm_head.weight", a.vocabulary, a.width)) }
        return all
    }

    /// Random weights: normal with deviation 0.02, projections into the residual stream scaled by 1/√(2·layers) (GPT-2), gains 1,
    /// biases 0.
    public func initialize(_ seed: SeedTree) {
        let residual = 1 / Double(2 * architecture.layers).squareRoot()
        let residualNames = [AdapterTarget.attentionOutput, .down].map { architecture.checkpointStyle.name(of: $0) + ".weight" }
        var offset = 0
        for specification in parameters.specifications {
            if specification.decays {
                var generator = seed(named: specification.name).generator
                let isResidual = residualNames.contains { specification.name.hasSuffix("." + $0) }
                let deviation = 0.02 * (isResidual ? residual : 1)
                parameters.storage.write((0..<specification.count).map { _ in Float(generator.normal() * deviation) }, at: offset)
            } else {
                let isZero = specification.name.hasSuffix(".bias") || architecture.norm == .rmsAroundOne
                parameters.storage.write(Array(repeating: isZero ? 0 : 1, count: specification.count), at: offset)
            }
            offset += specification.count
        }
        parameters.didChange()
    }
}

extension Architecture {
    /// The widths of the gains that normalise queries and keys; nil if they are not normalised.
    var headGainWidths: (queries: Int, keys: Int)? {
        normalizesRows ? (queryWidth, keyWidth) : normalizesHeads ? (headWidth, headWidth) : nil
    }
}

extension Transformer {
    /// The logits [T, V] of hidden states [T, C], with the updates of an adapter and of the rows' own mixes.
    func logits(_ tape: Tape, _ hidden: Tensor, adapter: LowRankAdapter? = nil, mixes: RowAdapters = RowAdapters()) -> Tensor {
        let mixed = mixes.updates(ofMatrix: 4 * blocks.count)
        return tape.project(hidden, Projection(weight: head, bias: nil), update: adapter?.head, mixed: mixed)
    }

    /// The logits [T, V] of one sequence, row by row: the next-token logits after each of `tokens`.
    package func logits(_ tokens: [Int32]) -> [Float] {
        let tape = Tape(recording: false)
        return logits(tape, hiddenStates(tape, tokens: tokens, sequences: PackedSequences(lengths: [tokens.count]))).values
    }
}

extension Transformer {
    /// Bytes of keys and values that the rows of a core may hold.
    private static let cacheLimit = 1 << 27

    /// How many sequences of at most so many positions a core continues together.
    ///
    /// A step reads all weights once and every row's keys and values: so many rows that the latter are the larger part, but not so many
    /// that they leave the caches without need. At least 8, even if their keys and values pass `cacheLimit`: fewer would read all
    /// weights for each token.
    public func rowsTogether(capacity: Int) -> Int {
        let slot = max(cacheBytes(ofRow: capacity), 1), balanced = 2 * parameters.count * MemoryLayout<Float>.size / slot
        return max(8, min(max(32, min(balanced, 96)), Self.cacheLimit / slot))
    }

    /// Whether all cores continue one batch together, so that a step reads the weights once: they come from memory, not from a cache.
    ///
    /// If products are a BLAS library's, a row's bits depend on its batch, which must not depend on cores.
    var sharesWeights: Bool { MatrixProduct.usesKernels && parameters.count >= WeightUse.uncached }

    /// How many sequences of at most so many positions `cores` continue at the same time.
    public func rowsTogether(capacity: Int, cores: Cores) -> Int {
        guard sharesWeights else { return rowsTogether(capacity: capacity) * cores.count }
        let slot = max(cacheBytes(ofRow: capacity), 1)
        // Keys and values take no more memory than weights in fp32, unless that were too few rows to be worth reading the weights for.
        return max(Self.fewestRows, min(parameters.count * MemoryLayout<Float>.size / slot, Self.mostRows))
    }

    /// How many of the longest prompts have their keys and values within 2 GiB, or the size of the weights in fp32; at least one.
    func rowsFitting(prompts lengths: [Int]) -> Int {
        var room = max(Self.promptCacheLimit, parameters.count * MemoryLayout<Float>.size)
        var rows = 0
        for length in lengths.sorted(by: >) {
            room -= cacheBytes(ofRow: length)
            if room < 0 { break }
            rows += 1
        }
        return max(1, rows)
    }

    private static let promptCacheLimit = 1 << 31
    private static let fewestRows = 16
    private static let mostRows = 128

    /// The bytes that the keys and values of a sequence of so many positions take: half as many at the fastest precision.
    public func cacheBytes(ofRow capacity: Int) -> Int { cacheLayout.bytes(ofSlot: capacity) }

    /// The form of its keys and values in a cache.
    var cacheLayout: KVCache.Layout {
        let a = architecture
        return KVCache.Layout(layers: a.layers, keyHeads: a.keyHeads, headWidth: a.headWidth, precision: parameters.precision)
    }
}

/// A linear map of rows, with a bias if the architecture has one.
struct Projection: Sendable {
    /// [N, K].
    let weight: Tensor
    /// [N].
    let bias: Tensor?
}

extension Tape {
    /// x · Wᵀ + b, plus `residual` and the updates of adapters if given.
    ///
    /// `x`: [T, K]; returns [T, N].
    func project(
        _ x: Tensor, _ projection: Projection, addedTo residual: Tensor? = nil, update: LowRankTerm? = nil, mixed: [RowUpdates] = []
    ) -> Tensor {
        var product = linear(x, projection.weight, addedTo: residual)
        if let update { product = adding(update, of: x, to: product) }
        if !mixed.isEmpty { product = adding(mixed, of: x, to: product) }
        return projection.bias.map { adding(bias: $0, to: product) } ?? product
    }
}
