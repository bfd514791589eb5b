import Tensors

/// The prefill and decode passes that fill the slots of a KV cache with prompts, and continue them by one token each.
struct CachedPasses {
    private let transformer: Transformer
    private let adapter: LowRankAdapter?
    private let pool: BufferPool
    private let cache: KVCache

    /// Passes over a cache of its own: so many sequences of at most `capacity` positions.
    init(_ transformer: Transformer, adapter: LowRankAdapter?, slots: Int, capacity: Int, pool: BufferPool) {
        self.transformer = transformer
        self.adapter = adapter
        self.pool = pool
        let a = transformer.architecture
        cache = KVCache(
            slots: slots, layers: a.layers, keyHeads: a.keyHeads, headWidth: a.headWidth, capacity: capacity, pool: pool)
    }

    /// How many sequences the cache holds.
    var slots: Int { cache.slots }

    /// Each prompt passes through the model once, on all workers if there are any; its keys and values go to all of its slots.
    func read(_ prompts: [(tokens: [Int32], slots: [Int])], workers: WorkerGroup? = nil) -> Prefill {
        let packed = PackedSequences(lengths: prompts.map(\.tokens.count))
        let tape = Tape(pool: pool, workers: workers), hidden = hiddenStates(tape, of: prompts, packed, rows: nil)
        return Prefill(transformer: transformer, adapter: adapter, tape: tape, hidden: hidden, ranges: packed.ranges)
    }

    /// The same if only the next-token logits [n, V] of each prompt are needed, which saves most of the last block.
    func logits(after prompts: [(tokens: [Int32], slots: [Int])], workers: WorkerGroup?) -> Tensor {
        let packed = PackedSequences(lengths: prompts.map(\.tokens.count)), tape = Tape(pool: pool, workers: workers)
        let hidden = hiddenStates(tape, of: prompts, packed, rows: packed.ranges.map { $0.upperBound - 1 })
        // A pass that was cancelled has not dropped its other rows.
        return transformer.logits(tape, tape.rows(Array(prompts.indices), of: hidden), adapter: adapter)
    }

    /// The keys and values of a prefix in each block.
    func keysAndValues(of prefix: [Int32], workers: WorkerGroup?) -> [Transformer.KeysAndValues] {
        var blocks: [Transformer.KeysAndValues] = []
        let tape = Tape(pool: pool, workers: workers)
        _ = transformer.hiddenStates(tape, of: PackedPrefixes([prefix]), at: [prefix.count - 1], adapter: adapter) { blocks.append($1) }
        return blocks
    }

    /// The logits [n, V] after prompts that continue a prefix whose keys and values are known; a prefix that they share is read once.
    func logits(after prompts: [(tokens: [Int32], slots: [Int])], past: [Transformer.KeysAndValues], workers: WorkerGroup?) -> Tensor {
        let start = past.first?.keys.rows ?? 0
        let tree = PackedPrefixes(prompts.map(\.tokens), start: start), tape = Tape(pool: pool, workers: workers)
        let (hidden, rows) = transformer.hiddenStates(tape, of: tree, at: tree.paths.compactMap(\.last), adapter: adapter, past: past) {
            layer, block in
            for (prompt, path) in zip(prompts, tree.paths) {
                for slot in prompt.slots {
                    if start > 0 {
                        cache.store(keys: past[layer].keys, values: past[layer].values, rows: 0..<start, layer: layer, slot: slot, start: 0)
                    }
                    // A path consists of a few runs of consecutive rows.
                    var first = 0
                    for end in 1...path.count where end == path.count || path[end] != path[end - 1] + 1 {
                        let run = path[first]..<path[end - 1] + 1
                        cache.store(keys: block.keys, values: block.values, rows: run, layer: layer, slot: slot, start: start + first)
                        first = end
                    }
                }
            }
        }
        return transformer.logits(tape, tape.rows(rows, of: hidden), adapter: adapter)
    }

    private func hiddenStates(_ tape: Tape, of prompts: [(tokens: [Int32], slots: [Int])], _ packed: PackedSequences, rows: [Int]?)
        -> Tensor
    {
        let headWidth = transformer.architecture.headWidth
        return transformer.hiddenStates(
            tape, tokens: prompts.flatMap(\.tokens), positions: packed.positions, adapter: adapter, rows: rows
        ) { layer, queries, keys, values in
            for (prompt, rows) in zip(prompts, packed.ranges) {
                for slot in prompt.slots { cache.store(keys: keys, values: values, rows: rows, layer: layer, slot: slot, start: 0) }
            }
            return tape.attention(
                q: queries.allColumns, k: keys.allColumns, v: values, headWidth: headWidth, sequences: packed,
                window: transformer.architecture.attention(ofBlock: layer).window)
        }
    }

    /// Takes one token for each of some slots, at its position there; returns the next-token logits [n, V].
    ///
    /// - Parameter copies: Further slots that hold the same sequence as a row's, and get its key and value too.
    func advance(
        _ tokens: [Int32], at positions: [Int32], slots: [Int], copies: [(row: Int, slot: Int)] = [], workers: WorkerGroup? = nil
    ) -> Tensor {
        let tape = Tape(pool: pool, workers: workers)
        let headWidth = transformer.architecture.headWidth
        let hidden = transformer.hiddenStates(
            tape, tokens: tokens, positions: positions, adapter: adapter
        ) { layer, queries, keys, values in
            for (row, slot) in copies {
                cache.store(keys: keys, values: values, rows: row..<row + 1, layer: layer, slot: slot, start: Int(positions[row]))
            }
            return tape.cachedAttention(
                q: queries, k: keys, v: values, headWidth: headWidth, cache: cache, layer: layer, slots: slots, positions: positions,
                window: transformer.architecture.attention(ofBlock: layer).window)
        }
        return transformer.logits(tape, hidden, adapter: adapter)
    }
}

/// The result of a prefill.
struct Prefill {
    fileprivate let transformer: Transformer
    fileprivate let adapter: LowRankAdapter?
    fileprivate let tape: Tape
    /// [T, C], all prompts end to end.
    fileprivate let hidden: Tensor
    /// The rows of each prompt.
    fileprivate let ranges: [Range<Int>]

    /// The next-token logits [n, V] of each prompt.
    func logitsOfNext() -> Tensor { logits(ranges.map { $0.upperBound - 1 }) }

    /// The logits [n, V] at some positions of one prompt.
    func logits(ofPrompt prompt: Int, at positions: Range<Int>) -> Tensor { logits(positions.map { ranges[prompt].lowerBound + $0 }) }

    private func logits(_ rows: [Int]) -> Tensor { transformer.logits(tape, tape.rows(rows, of: hidden), adapter: adapter) }
}
