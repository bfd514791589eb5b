import CKernels

extension Tape {
    /// Attention of one new position for each row: row `r` continues slot `slots[r]` at position `positions[r]`, to which its key and
    /// value are added first.
    ///
    /// Neighbouring rows may continue one slot by consecutive positions.
    ///
    /// Gives the same result as `attention` for that row, by the same kernel. Workers share rows, key heads, or query heads if these are
    /// too few; sharing the positions of a head would change its sums. Not differentiable.
    ///
    /// - Parameter shared: For each row, the first positions in which its slot equals that of the row before; they are read only once.
    package func cachedAttention(
        q: Tensor, k: Tensor, v: Columns, cache: KVCache, layer: Int, slots: [Int], positions: [Int32], shared: [Int]? = nil,
        window: Int? = nil
    ) -> Tensor {
        precondition(!isRecording, "cached attention has no backward pass")
        precondition(slots.count == q.rows && positions.count == q.rows, "\(slots.count) slots for \(q.rows) rows")
        precondition(
            zip(slots, positions).allSatisfy { $1 >= 0 && cache.holds(Int($1) + 1, slot: $0) }, "a slot or position is outside the cache")
        let y = make([q.rows, q.width], requiresGradient: false)
        let (D, keyHeads, widens) = (cache.layout.headWidth, cache.layout.keyHeads, cache.layout.format != .float32)
        let group = q.width / k.width, cores = coreCount, longest = Int(positions.max() ?? 0) + 1, pool = pool
        let hasRuns = zip(slots, slots.dropFirst()).contains(where: ==)
        if !widens && !hasRuns && longest <= window ?? .max && (cores == 1 || slots.count >= 2 * cores) {
            attendByRows(q, k, v, cache: cache, layer: layer, slots: slots, positions: positions, longest: longest, into: y)
            return y
        }
        let parts = slots.count * keyHeads < cores ? group : 1, members = group / parts
        let storesFirst = parts > 1 || hasRuns
        if storesFirst {
            let places = slots.indices.map { KVCache.Placement(rows: $0..<$0 + 1, slot: slots[$0], start: Int(positions[$0])) }
            store(keys: k, values: v, at: places, in: cache, layer: layer)
        }
        share(slots.count * keyHeads * parts) { items in
            let scratch = AttentionScratch(positions: longest, headWidth: D, hasHead: widens, pool: pool)
            let (queries, keys, values) = (StridedRows(q.allColumns), StridedRows(k.allColumns), StridedRows(v))
            let outputs = StridedRows(y.allColumns)
            // The positions that the scratch head holds, which serve all rows of a run.
            var widened: (slot: Int, keyHead: Int, start: Int)?
            for item in items {
                let row = item / parts % slots.count
                let keyHead = item / parts / slots.count
                let column = (keyHead * parts + item % parts) * members * D
                let position = Int(positions[row]), whole = cache.head(keyHead, layer: layer, slot: slots[row])
                if !storesFirst { whole.store(row..<row + 1, of: keys, values, head: keyHead, at: position) }
                // Panels before the window are not read.
                let skipped = max(0, position + 1 - (window ?? .max)) / KVCache.panel * KVCache.panel
                let (seen, n) = (whole.dropFirst(skipped), position + 1 - skipped)
                if widens && widened.map({ $0 == (slots[row], keyHead, skipped) }) != true {
                    let laterRows = slots[(row + 1)...].prefix { $0 == slots[row] }.count
                    let follows = skipped == 0 && widened?.keyHead == keyHead && widened?.start == 0
                    let held = follows ? (shared?[row] ?? 0) / KVCache.panel * KVCache.panel : 0
                    scratch.head.dropFirst(held).copy(n + laterRows - held, from: seen.dropFirst(held))
                    widened = (slots[row], keyHead, skipped)
                }
                scratch.attend(
                    queries.starting(row: row, column: column, stride: D), rows: members, over: widens ? scratch.head : seen, n: n, step: 0,
                    window: window, into: outputs.starting(row: row, column: column, stride: D))
            }
            withExtendedLifetime(scratch) {}
        }
        return y
    }

    /// Whole rows over an fp32 cache, by a kernel that fetches each head while it attends over the one before.
    private func attendByRows(
        _ q: Tensor, _ k: Tensor, _ v: Columns, cache: KVCache, layer: Int, slots: [Int], positions: [Int32], longest: Int, into y: Tensor
    ) {
        let (D, keyHeads, pool) = (cache.layout.headWidth, cache.layout.keyHeads, pool)
        let bases = slots.map { cache.index(ofHead: 0, layer: layer, slot: $0) * cache.capacity * D }
        share(slots.count) { rows in
            let scratch = AttentionScratch(positions: longest, headWidth: D, hasHead: false, pool: pool)
            let first = rows.lowerBound, origin = cache.head(0, layer: 0, slot: 0)
            unsafe bases[rows].withUnsafeBufferPointer { bases in
                unsafe positions[rows].withUnsafeBufferPointer { positions in
                    unsafe ck_attend_cached(
                        rows.count, keyHeads, q.width / k.width, D, q.base + first * q.width, k.base + first * k.width,
                        v.base + first * v.stride, v.stride, origin.keys.floats, origin.values.floats, bases.baseAddress, cache.capacity,
                        positions.baseAddress, 1 / Float(D).squareRoot(), y.base + first * q.width, scratch.scores)
                }
            }
            withExtendedLifetime(scratch) {}
        }
    }
}
