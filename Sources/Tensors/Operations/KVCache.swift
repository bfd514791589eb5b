import CKernels

/// A KV cache: the keys and values of sequences that are being continued, one slot for each.
///
/// Keys lie in panels of 32 positions, [layer][key head][capacity/32][D][32], values as [layer][key head][capacity][D]: the data that one
/// head of one row reads is contiguous. A cache belongs to one sampling shard.
package final class KVCache {
    /// How many sequences it holds.
    package let slots: Int
    /// The most positions of each.
    package let capacity: Int
    private let keyHeads: Int
    private let headWidth: Int
    let keys: Storage
    let values: Storage
    private let layerSize: Int
    private let slotSize: Int

    /// Floats that one slot takes for keys and values together.
    package static func slotSize(layers: Int, keyHeads: Int, headWidth: Int, capacity: Int) -> Int {
        2 * layers * keyHeads * headWidth * paneled(capacity)
    }

    /// An empty cache.
    package init(slots: Int, layers: Int, keyHeads: Int, headWidth: Int, capacity: Int, pool: BufferPool) {
        self.slots = slots
        self.capacity = Self.paneled(capacity)
        self.keyHeads = keyHeads
        self.headWidth = headWidth
        layerSize = keyHeads * headWidth * self.capacity
        slotSize = layers * layerSize
        // Most sequences end before the capacity does: memory that no position has reached is not taken.
        keys = pool.storage(slots * slotSize, isFilled: false)
        values = pool.storage(slots * slotSize, isFilled: false)
    }

    /// Takes over `rows` of one layer's keys and values as the positions of a slot from `start` on.
    package func store(keys k: Tensor, values v: Columns, rows: Range<Int>, layer: Int, slot: Int, start: Int) {
        precondition(start >= 0 && start + rows.count <= capacity && slot < slots, "\(rows.count) positions at \(start) of slot \(slot)")
        let width = keyHeads * headWidth
        for head in 0..<keyHeads {
            let base = base(layer: layer, slot: slot) + head * headWidth * capacity
            unsafe ck_store_keys(
                rows.count, headWidth, k.base + rows.lowerBound * width + head * headWidth, width, keys.base + base, start)
            for (i, row) in rows.enumerated() {
                unsafe (values.base + base + (start + i) * headWidth).update(
                    from: v.base + row * v.stride + head * headWidth, count: headWidth)
            }
        }
    }

    /// The offset of a slot's keys and values of one layer.
    func base(layer: Int, slot: Int) -> Int { slot * slotSize + layer * layerSize }

    private static func paneled(_ capacity: Int) -> Int { (capacity + 31) & ~31 }
}

extension Tape {
    /// Attention of one new position for each row: row `r` continues slot `slots[r]` at position `positions[r]`, to which its key and
    /// value are added first.
    ///
    /// Gives the same result as `attention` for that row, by the same kernel. Not differentiable.
    package func cachedAttention(
        q: Tensor, k: Tensor, v: Columns, headWidth D: Int, cache: KVCache, layer: Int, slots: [Int], positions: [Int32],
        window: Int? = nil
    ) -> Tensor {
        precondition(!isRecording, "cached attention has no backward pass")
        precondition(slots.count == q.rows && positions.count == q.rows, "\(slots.count) slots for \(q.rows) rows")
        precondition(
            slots.allSatisfy { (0..<cache.slots).contains($0) } && positions.allSatisfy { (0..<Int32(cache.capacity)).contains($0) },
            "a slot or position is outside the cache")
        let keyHeads = k.width / D
        let y = make([q.rows, q.width], requiresGradient: false)
        if let window, positions.contains(where: { $0 >= window }) {
            attend(q, k, v, headWidth: D, cache: cache, layer: layer, slots: slots, positions: positions, window: window, into: y)
            return y
        }
        let group = q.width / k.width, scale = 1 / Float(D).squareRoot(), pool = pool
        let bases = slots.map { cache.base(layer: layer, slot: $0) }, (keys, values, capacity) = (cache.keys, cache.values, cache.capacity)
        share(q.rows) { rows in
            let first = rows.lowerBound, scratch = pool.storage(ck_attend_scratch(capacity))
            unsafe ck_attend_cached(
                rows.count, keyHeads, group, D, q.base + first * q.width, k.base + first * k.width, v.base + first * v.stride, v.stride,
                keys.base, values.base, Array(bases[rows]), capacity, Array(positions[rows]), scale, y.base + first * q.width, scratch.base)
            withExtendedLifetime(scratch) {}
        }
        return y
    }

    /// Attention of branches that follow each other in the first slot of a cache: each replaces the keys and values from its first
    /// position on, and attends over those before.
    ///
    /// Gives the same result as `attention` for these rows, by the same kernel. Not differentiable.
    /// - Parameter branches: The rows of each, at least one, in order and without gaps.
    package func branchAttention(
        q: Tensor, k: Tensor, v: Columns, headWidth D: Int, cache: KVCache, layer: Int, branches: [Range<Int>], positions: [Int32],
        window: Int?
    ) -> Tensor {
        precondition(!isRecording, "cached attention has no backward pass")
        precondition(positions.count == q.rows && branches.allSatisfy { $0.upperBound <= q.rows }, "a branch is outside \(q.rows) rows")
        let y = make([q.rows, q.width], requiresGradient: false)
        let group = q.width / k.width, scale = 1 / Float(D).squareRoot(), scratch = pool.storage(ck_attend_scratch(cache.capacity))
        for rows in branches {
            let start = Int(positions[rows.lowerBound])
            cache.store(keys: k, values: v, rows: rows, layer: layer, slot: 0, start: start)
            for head in 0..<q.width / D {
                let base = cache.base(layer: layer, slot: 0) + head / group * D * cache.capacity
                let first = rows.lowerBound * q.width + head * D
                if let window, window < start + rows.count {
                    unsafe ck_attend_window(
                        rows.count, 1, start + 1, window, D, q.base + first, q.width, cache.keys.base + base, cache.values.base + base, D,
                        scale, y.base + first, q.width, nil, scratch.base)
                } else {
                    unsafe ck_attend(
                        rows.count, 1, start + 1, D, q.base + first, q.width, cache.keys.base + base, cache.values.base + base, D, scale,
                        y.base + first, q.width, nil, scratch.base)
                }
            }
        }
        withExtendedLifetime((scratch, cache)) {}
        return y
    }

    /// Row by row, over the last positions alone.
    private func attend(
        _ q: Tensor, _ k: Tensor, _ v: Columns, headWidth D: Int, cache: KVCache, layer: Int, slots: [Int], positions: [Int32],
        window: Int, into y: Tensor
    ) {
        let group = q.width / k.width, scratch = pool.storage(ck_attend_scratch(cache.capacity))
        for (row, slot) in slots.enumerated() {
            let position = Int(positions[row])
            cache.store(keys: k, values: v, rows: row..<row + 1, layer: layer, slot: slot, start: position)
            for head in 0..<k.width / D {
                let base = cache.base(layer: layer, slot: slot) + head * D * cache.capacity, first = row * q.width + head * group * D
                unsafe ck_attend_window(
                    group, 0, position + 1, window, D, q.base + first, D, cache.keys.base + base, cache.values.base + base, D,
                    1 / Float(D).squareRoot(), y.base + first, D, nil, scratch.base)
            }
        }
        withExtendedLifetime((scratch, cache)) {}
    }
}
