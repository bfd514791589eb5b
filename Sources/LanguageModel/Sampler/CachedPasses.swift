import Tensors

/// The prefill and decode passes that fill the slots of a KV cache with prompts, and continue them.
struct CachedPasses {
    /// A prompt, and the slots that get its keys and values.
    struct Prompt {
        let key: ScopedTokens
        /// At least one.
        var slots: [Int]
        /// Whether the logits of all its positions are wanted, so that none of them can be skipped.
        var isScored = false
        /// Its own adapters, whose scope is part of the key.
        var adapters = AdapterMix.none
    }

    /// A prompt's part in a prefill pass.
    private struct Reading {
        /// Its index among the prompts.
        let index: Int
        /// The positions that come from the prefix cache.
        let prefix: PrefixCache.Prefix
        /// The first position that it computes; those between `prefix` and this one are computed for an earlier prompt of the pass.
        let start: Int
        /// Whether its positions before `start` are those of the prompt before it.
        let forks: Bool
    }

    /// Tokens of prompts that pass through the model together, but for one that is longer; this bounds a pass's memory.
    private static let promptTokens = 2048

    private let transformer: Transformer
    private let adapter: LowRankAdapter?
    private let pool: BufferPool
    private let cache: KVCache
    private let prefixes: PrefixCache
    /// Whether a pass was cancelled, after which the slots may hold anything.
    private var wasCancelled = false

    /// Passes over a KV cache of its own, so many sequences of at most `capacity` positions, and a prefix cache that others may share.
    init(_ transformer: Transformer, adapter: LowRankAdapter?, slots: Int, capacity: Int, prefixes: PrefixCache, pool: BufferPool) {
        (self.transformer, self.adapter, self.prefixes, self.pool) = (transformer, adapter, prefixes, pool)
        cache = KVCache(transformer.cacheLayout, slots: slots, capacity: capacity, pool: pool)
    }

    /// How many sequences the cache holds.
    var slots: Int { cache.slots }

    /// Fills the slots of prompts, and returns a result for each, in order.
    ///
    /// A prefix that the prefix cache holds is copied, and one that several prompts share, with its scopes, is computed once. If a row's
    /// bits depend on its batch, each prompt is computed whole, in the order given.
    mutating func prefill(_ prompts: [Prompt], workers: WorkerGroup?) -> [Prefill] {
        var order = Array(prompts.indices)[...], results = [Prefill?](repeating: nil, count: prompts.count)
        if MatrixProduct.usesKernels { order.sort { prompts[$0].key.precedes(prompts[$1].key) } }
        while !order.isEmpty {
            let readings = nextPass(of: prompts, in: order)
            for (reading, result) in zip(readings, read(readings, of: prompts, workers: workers)) { results[reading.index] = result }
            order = order.dropFirst(readings.count)
        }
        return results.compactMap(\.self)
    }

    /// The logits [n, V] at some positions of a prompt that is scored.
    func logits(of prefill: Prefill, at positions: Range<Int>, workers: WorkerGroup?) -> Tensor {
        let tape = Tape(pool: pool, workers: workers)
        var mixes = RowAdapters()
        mixes.append(prefill.adapters, rows: positions.count)
        let hidden = tape.rows(positions.map { prefill.rows.lowerBound + $0 }, of: prefill.hidden)
        return transformer.logits(tape, hidden, adapter: adapter, mixes: mixes)
    }

    /// Continues some slots; returns the next-token logits [n, V] of all rows.
    ///
    /// - Parameters:
    ///   - scoped: How many of the rows have a scope.
    ///   - mixes: The adapters of single rows.
    mutating func advance(_ rows: DecodeRows, scoped: Int = 0, mixes: RowAdapters = RowAdapters(), workers: WorkerGroup?) -> Tensor {
        let tape = Tape(pool: pool, workers: workers)
        let hidden = transformer.hiddenStates(
            tape, tokens: rows.tokens, positions: rows.positions, adapter: adapter, mixes: mixes,
            recurrence: Recurrence(continuing: rows.slots, copies: rows.copies, in: cache)
        ) { [cache, transformer] block, queries, keys, values in
            let window = transformer.architecture.attention(ofBlock: block).window
            let layer = transformer.blocks[block].cacheLayer
            tape.store(keys: keys, values: values, at: rows.copies, in: cache, layer: layer)
            return tape.cachedAttention(
                q: queries, k: keys, v: values, cache: cache, layer: layer, slots: rows.slots, positions: rows.positions,
                shared: rows.shared, window: window)
        }
        didPass()
        prefixes.count(computed: rows.tokens.count - scoped, isScoped: false)
        if scoped > 0 { prefixes.count(computed: scoped, isScoped: true) }
        return transformer.logits(tape, hidden, adapter: adapter, mixes: mixes)
    }

    /// Offers the sequence of a slot to the prefix cache; its last sampled token has not passed through the model.
    func keep(_ prompt: [Int32], sampled: [Int32], scopes: [PrefixScope] = [], slot: Int, workers: WorkerGroup?) {
        keep(ScopedTokens((prompt + sampled.dropLast())[...], scopes: scopes), slot: slot, on: Tape(pool: pool, workers: workers))
    }

    /// The first of some prompts, as many as one pass takes.
    private func nextPass(of prompts: [Prompt], in order: ArraySlice<Int>) -> [Reading] {
        var (readings, load) = ([Reading](), 0)
        for index in order {
            let tokens = prompts[index].key, skips = MatrixProduct.usesKernels && !prompts[index].isScored
            var prefix = skips ? prefixes.prefix(of: tokens) : PrefixCache.Prefix()
            var (start, forks) = (prefix.count, false)
            if skips, let previous = readings.last {
                let shared = tokens.dropLast().commonPrefixCount(with: prompts[previous.index].key)
                if shared >= prefix.count {
                    (prefix, start, forks) = (previous.prefix, shared, true)
                    prefix.count = min(prefix.count, shared)
                }
            }
            load += tokens.count - start
            guard readings.isEmpty || load <= Self.promptTokens else { break }
            readings.append(Reading(index: index, prefix: prefix, start: start, forks: forks))
        }
        return readings
    }

    /// One prefill pass, into the first slot of each prompt, from which the others are copied.
    private mutating func read(_ readings: [Reading], of all: [Prompt], workers: WorkerGroup?) -> [Prefill] {
        let tape = Tape(pool: pool, workers: workers), prompts = readings.map { all[$0.index] }
        // Only these rows pass through the rest of the last block; each prompt has a range of them.
        var (pass, mixes, wanted, ranges) = (PackedBranches(), RowAdapters(), [Int](), [Range<Int>]())
        for (reading, prompt) in zip(readings, prompts) {
            let own = prompt.key.tokens.dropFirst(reading.start), first = wanted.count
            let rows = pass.append(own, start: reading.start, slot: prompt.slots[0], forks: reading.forks, isKept: true)
            mixes.append(prompt.adapters, rows: rows.count)
            wanted += prompt.isScored ? rows : rows.suffix(1)
            ranges.append(first..<wanted.count)
        }
        tape.copy(zip(readings, prompts).flatMap { $0.prefix.copies(to: cache, slot: $1.slots[0]) })
        let hidden = transformer.hiddenStates(tape, of: pass, cache: cache, adapter: adapter, mixes: mixes, rows: wanted)
        didPass()
        for (reading, prompt) in zip(readings, prompts) {
            prefixes.count(computed: prompt.key.count - reading.start, reused: reading.prefix.count, isScoped: prompt.key.isScoped)
        }
        tape.copy(
            prompts.flatMap { prompt in
                prompt.slots.dropFirst().map { (prompt.key.count, cache.region(slot: prompt.slots[0]), cache.region(slot: $0)) }
            })
        // Whole pages serve other prompts while this one is continued; the last page is still to grow.
        for prompt in prompts { keep(prompt.key.dropLast(prompt.key.count % PrefixCache.pageSize), slot: prompt.slots[0], on: tape) }
        let last = tape.rows(ranges.map { $0.upperBound - 1 }, of: hidden)
        let logits = transformer.logits(tape, last, adapter: adapter, mixes: RowAdapters(prompts.map(\.adapters)))
        return readings.indices.map {
            Prefill(
                logits: logits, row: $0, cachedTokens: readings[$0].start, hidden: hidden, rows: ranges[$0], adapters: prompts[$0].adapters)
        }
    }

    private mutating func didPass() { wasCancelled = wasCancelled || Cancellation.isCancelled }

    private func keep(_ tokens: ScopedTokens, slot: Int, on tape: Tape) {
        if !wasCancelled { prefixes.keep(tokens, from: cache, slot: slot, on: tape) }
    }
}

/// The result of a prefill for one prompt.
struct Prefill {
    /// The next-token logits [n, V] of the prompts of its pass.
    let logits: Tensor
    /// Its row of the logits.
    let row: Int
    /// How many of its first tokens did not pass through the model for it.
    let cachedTokens: Int
    /// The hidden states of its pass, and its rows among them: all positions if it is scored, else the last.
    fileprivate let hidden: Tensor
    fileprivate let rows: Range<Int>
    fileprivate let adapters: AdapterMix
}
