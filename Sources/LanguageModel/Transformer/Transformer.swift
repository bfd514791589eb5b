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
    let cacheFormat: CacheFormat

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
        /// Its linear attention, which replaces rotation and softmax; nil if it has none.
        let linear: LinearAttentionLayer?
        /// Its index among the blocks with the same kind of attention, by which a cache finds it.
        let cacheLayer: Int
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
        let a = architecture
        let style = a.checkpointStyle
        precondition(a.heads % a.keyHeads == 0, "\(a.heads) heads do not divide into \(a.keyHeads) key heads")
        self.architecture = a
        parameters = Parameters(Self.specifications(a), frozen: frozen, precision: precision)
        let parameters = parameters
        cacheFormat = parameters.precision == .fastest ? .float16 : .float32
        func vector(_ name: String, _ width: Int) -> Tensor { parameters.tensor(name, shape: [width]) }
        func norm(_ name: String) -> Norm {
            Norm(gain: vector(name + ".weight", a.width), bias: a.norm == .layer ? vector(name + ".bias", a.width) : nil)
        }
        var tables: [Architecture.Rotation?: RotaryTable] = [:]
        func rotary(_ rotation: Architecture.Rotation?) -> RotaryTable {
            if let table = tables[rotation] { return table }
            let frequencies = rotation.map { $0.scaling.frequencies(theta: $0.theta, headWidth: a.rotatedWidth ?? a.headWidth) }
            let table = RotaryTable(positions: a.contextLength, headWidth: a.headWidth, frequencies: frequencies ?? [])
            tables[rotation] = table
            return table
        }
        blocks = (0..<a.layers).map { layer in
            let name = style.block(layer)
            let layers = a.projections(ofBlock: layer)
            let isLinear = a.attention(ofBlock: layer).isLinear
            func projection(_ targets: [AdapterTarget], _ bias: Architecture.Biases) -> Projection {
                let first = name + style.name(of: targets[0])
                let shape = a.shape(of: targets)
                return Projection(
                    weight: parameters.tensor(first + ".weight", shape: [shape.outputs, shape.inputs]),
                    bias: a.biases.contains(bias) ? vector(first + ".bias", shape.outputs) : nil)
            }
            return Block(
                norms: style.norms(a.normPlacement).map { norm(name + $0) },
                queryKeyValue: projection(layers.queryKeyValue, .queryKeyValue),
                headGains: (isLinear ? nil : a.headGainWidths).map {
                    (vector(name + "self_attn.q_norm.weight", $0.queries), vector(name + "self_attn.k_norm.weight", $0.keys))
                },
                rotary: rotary(a.attention(ofBlock: layer).rotation),
                linear: (isLinear ? a.linearAttention : nil).map { LinearAttentionLayer($0, in: parameters, block: name) },
                cacheLayer: (0..<layer).count { a.attention(ofBlock: $0).isLinear == isLinear },
                attentionOutput: projection(layers.attentionOutput, .attentionOutput),
                gateUp: projection(layers.gateUp, .feedForward), down: projection(layers.down, .feedForward))
        }
        embedding = parameters.tensor(style.embedding + ".weight", shape: [a.vocabulary, a.width])
        positions = a.learnsPositions ? parameters.tensor(style.positions + ".weight", shape: [a.contextLength, a.width]) : nil
        finalNorm = norm(style.finalNorm)
        head = a.tiesHead ? embedding : parameters.tensor("lm_head.weight", shape: [a.vocabulary, a.width])
    }

    /// A model on the same weights that computes less exactly.
    ///
    /// - Parameters:
    ///   - quantizesCache: Whether keys and values have 8 bits.
    ///   - screenTolerance: That of the screen of its head, which must be frozen; nil for no screen.
    package init(approximating model: Transformer, quantizesCache: Bool, screenTolerance: Float?) {
        (architecture, parameters, cacheFormat) = (model.architecture, model.parameters, quantizesCache ? .int8 : model.cacheFormat)
        (blocks, embedding, positions, finalNorm) = (model.blocks, model.embedding, model.positions, model.finalNorm)
        head = screenTolerance.map(model.head.screened) ?? model.head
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
    ///   - recurrence: The order of the rows for linear attention; evaluated only if the model has any.
    func hiddenStates(
        _ tape: Tape, tokens: [Int32], positions: [Int32], adapter: LowRankAdapter? = nil, mixes: RowAdapters = RowAdapters(),
        rows: [Int]? = nil, shift: Tensor? = nil, recurrence: @autoclosure () -> Recurrence, attend: @escaping Attend
    ) -> Tensor {
        let recurrence = architecture.isRecurrent ? recurrence() : nil
        var x_TC = embedded(tape, tokens, positions)
        // A leaf that is added to the embeddings gets their gradient, position by position.
        if let shift { x_TC = tape.add(x_TC, shift) }
        // The last blocks keep their activations, as many as fit; the others keep only their input.
        let floatsPerBlock = tokens.count * architecture.activationsPerToken / max(1, blocks.count)
        let keptBlocks = max(1, tape.activationLimit / max(1, floatsPerBlock))
        for layer in blocks.indices where !Cancellation.isCancelled {
            let wanted = layer == blocks.count - 1 ? rows : nil
            let block: (Tensor) -> Tensor = {
                self.output(
                    tape, ofBlock: layer, $0, positions: positions, adapter: adapter, mixes: mixes, rows: wanted, recurrence: recurrence,
                    attend: attend)
            }
            if layer < tape.frozenBlocks {
                x_TC = tape.constant { block(x_TC) }
            } else {
                x_TC = blocks.count - layer > keptBlocks ? tape.checkpoint(x_TC, block) : block(x_TC)
            }
        }
        let h_TC = normalized(tape, x_TC, finalNorm)
        return architecture.logitScale == 1 ? h_TC : tape.scale(h_TC, by: architecture.logitScale)
    }

    /// The residual stream after one block, at `rows` or at all rows.
    private func output(
        _ tape: Tape, ofBlock layer: Int, _ input: Tensor, positions: [Int32], adapter: LowRankAdapter?, mixes: RowAdapters, rows: [Int]?,
        recurrence: Recurrence?, attend: Attend
    ) -> Tensor {
        let block = blocks[layer]
        var mixes = mixes
        var x_TC = input
        let update = adapter?.layers[layer]
        func mixed(_ matrix: Int) -> [RowUpdates] { mixes.updates(ofMatrix: 4 * layer + matrix) }
        let h_TC = normalized(tape, x_TC, block.norms.beforeAttention)
        let qkv = tape.project(h_TC, block.queryKeyValue, update: update?.queryKeyValue, mixed: mixed(0))
        var attended =
            if let linear = block.linear, let recurrence {
                linear.output(tape, of: qkv, along: recurrence, layer: block.cacheLayer, normEpsilon: architecture.normEpsilon)
            } else {
                softmaxAttention(tape, ofBlock: layer, qkv, positions: positions, attend: attend)
            }
        if let rows {
            (attended, x_TC) = tape.keeping(rows, of: attended, x_TC)
            mixes = mixes.keeping(rows)
        }
        x_TC = added(tape, attended, block.attentionOutput, update?.attentionOutput, mixed(1), block.norms.afterAttention, to: x_TC)
        let g_TC = normalized(tape, x_TC, block.norms.beforeFeedForward)
        let s_TF = activated(tape, tape.project(g_TC, block.gateUp, update: update?.gateUp, mixed: mixed(2)))
        x_TC = added(tape, s_TF, block.down, update?.down, mixed(3), block.norms.afterFeedForward, to: x_TC)
        // With queries and keys a fifth of a block's activations; computing it again takes a hundredth of the products' time.
        for tensor in [h_TC, g_TC] { tape.forget(tensor) }
        // Another fifth, but with exponentials: worth it if the model is large, as those with adapters usually are.
        if sharesWeights || adapter != nil { tape.forget(s_TF) }
        return x_TC
    }

    /// The output [T, H·D] of a block's attention for projected rows: queries, perhaps with their gates, then keys and values.
    private func softmaxAttention(_ tape: Tape, ofBlock layer: Int, _ qkv: Tensor, positions: [Int32], attend: Attend) -> Tensor {
        let a = architecture
        let block = blocks[layer]
        let firstKey = a.shape(of: .query).outputs
        /// The query heads, or their gates, of rows in which these alternate.
        func alternate(from first: Int) -> Tensor {
            tape.concatenating(stride(from: first, to: firstKey, by: 2 * a.headWidth).map { qkv.columns($0..<$0 + a.headWidth) })
        }
        let queryHeads = a.gatesAttention ? alternate(from: 0).allColumns : qkv.columns(0..<firstKey)
        let queries = scaled(tape, placed(tape, queryHeads, gain: block.headGains?.queries, block, positions))
        var keys = placed(tape, qkv.columns(firstKey..<firstKey + a.keyWidth), gain: block.headGains?.keys, block, positions)
        let values = qkv.columns(firstKey + a.keyWidth..<qkv.width)
        keys = tape.rounded(keys, to: cacheFormat, headWidth: a.headWidth)
        tape.round(values, to: cacheFormat, headWidth: a.headWidth)
        let attended = attend(layer, queries, keys, values)
        for tensor in [queries, keys] { tape.forget(tensor) }
        return a.gatesAttention ? tape.multiply(attended, tape.sigmoid(alternate(from: a.headWidth))) : attended
    }

    /// Heads whose rotated numbers begin their two halves, between which the kernels rotate; as they are if all numbers are rotated.
    ///
    /// Queries and keys get the same order, so their products do not change.
    private func inHalves(_ tape: Tape, _ heads: Columns) -> Columns {
        guard let rotated = architecture.rotatedWidth else { return heads }
        let width = architecture.headWidth
        let middle = (rotated + width) / 2
        let order = [0..<rotated / 2, rotated..<middle, rotated / 2..<rotated, middle..<width]
        let parts = stride(from: heads.start, to: heads.start + heads.width, by: width).flatMap { head in
            order.map { heads.tensor.columns(head + $0.lowerBound..<head + $0.upperBound) }
        }
        return tape.concatenating(parts).allColumns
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
        let heads = inHalves(tape, heads)
        guard let stored else { return tape.rotate(heads, positions: positions, table: block.rotary) }
        let gain = inHalves(tape, gain(tape, stored).allColumns).tensor
        let epsilon = architecture.normEpsilon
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
        hiddenStates(
            tape, tokens: tokens, positions: sequences.positions, adapter: adapter, rows: rows, shift: shift,
            recurrence: Recurrence(sequences)
        ) { [self] layer, queries, keys, values in
            tape.attention(
                q: queries.allColumns, k: keys.allColumns, v: values, headWidth: architecture.headWidth, sequences: sequences,
                window: architecture.attention(ofBlock: layer).window)
        }
    }

    /// The hidden states of some rows of branches that continue the sequences in a KV cache.
    func hiddenStates(
        _ tape: Tape, of pass: PackedBranches, cache: KVCache, adapter: LowRankAdapter?, mixes: RowAdapters = RowAdapters(), rows: [Int]
    ) -> Tensor {
        hiddenStates(
            tape, tokens: pass.tokens, positions: pass.positions, adapter: adapter, mixes: mixes, rows: rows,
            recurrence: pass.recurrence(keptIn: cache)
        ) { [self] layer, queries, keys, values in
            tape.branchAttention(
                q: queries, k: keys, v: values, cache: cache, layer: blocks[layer].cacheLayer, pass: pass,
                window: architecture.attention(ofBlock: layer).window)
        }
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
    public func rowsTogether(capacity: Int) -> Int { rowsTogether(bytesOfRow: cacheBytes(ofRow: capacity)) }

    func rowsTogether(bytesOfRow: Int) -> Int {
        let slot = max(bytesOfRow, 1)
        let balanced = 2 * parameters.count * MemoryLayout<Float>.size / slot
        return max(8, min(max(32, min(balanced, 96)), Self.cacheLimit / slot))
    }

    /// Whether all cores continue one batch together, so that a step reads the weights once: they come from memory, not from a cache.
    ///
    /// If products are a BLAS library's, a row's bits depend on its batch, which must not depend on cores.
    var sharesWeights: Bool { MatrixProduct.usesKernels && parameters.count >= WeightUse.uncached }

    /// Whether a cached sequence can be continued from any of its positions, with the same bits, as prefix caches and drafts need.
    var reusesPositions: Bool { MatrixProduct.usesKernels && !architecture.isRecurrent }

    /// How many sequences of at most so many positions `cores` continue at the same time.
    public func rowsTogether(capacity: Int, cores: Cores) -> Int { rowsTogether(bytesOfRow: cacheBytes(ofRow: capacity), cores: cores) }

    func rowsTogether(bytesOfRow: Int, cores: Cores) -> Int {
        guard sharesWeights else { return rowsTogether(bytesOfRow: bytesOfRow) * cores.count }
        let slot = max(bytesOfRow, 1)
        // Keys and values take no more memory than weights in fp32, unless that were too few rows to be worth reading the weights for.
        return max(Self.fewestRows, min(parameters.count * MemoryLayout<Float>.size / slot, Self.mostRows))
    }

    /// How many sequences `cores` continue at the same time from prompts of these lengths, within the memory for keys and values.
    package func rowsTogether(prompts lengths: [Int], capacity: Int, caches: Int = 1, cores: Cores) -> Int {
        let efficient = rowsTogether(bytesOfRow: cacheBytes(ofRow: capacity, caches: caches), cores: cores)
        return min(efficient, rowsFitting(prompts: lengths, caches: caches))
    }

    /// How many of the longest prompts have their keys and values within 2 GiB, or the size of the weights in fp32; at least one.
    func rowsFitting(prompts lengths: [Int], caches: Int = 1) -> Int {
        var room = max(Self.promptCacheLimit, parameters.count * MemoryLayout<Float>.size)
        var rows = 0
        for length in lengths.sorted(by: >) {
            room -= cacheBytes(ofRow: length, caches: caches)
            if room < 0 { break }
            rows += 1
        }
        return max(1, rows)
    }

    private static let promptCacheLimit = 1 << 31
    private static let fewestRows = 16
    private static let mostRows = 128

    /// The bytes of a cached sequence of so many positions: keys and values, which the fastest precision halves, and recurrent states.
    public func cacheBytes(ofRow capacity: Int) -> Int { cacheLayout.bytes(ofSlot: capacity) }

    /// The same in several caches together, as under guidance.
    func cacheBytes(ofRow capacity: Int, caches: Int) -> Int { cacheBytes(ofRow: caches * capacity) + (caches - 1) * cacheBytes(ofRow: 0) }

    /// The form of its keys, values and states in a cache.
    var cacheLayout: KVCache.Layout {
        let a = architecture
        return KVCache.Layout(
            layers: a.layers - a.linearBlocks, keyHeads: a.keyHeads, headWidth: a.headWidth, format: cacheFormat,
            states: a.linearAttention?.stateLayout(layers: a.linearBlocks))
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
