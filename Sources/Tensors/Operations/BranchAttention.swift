/// The rows of a pass over a KV cache: branches, each of which continues the positions in a slot or those of the branch before it.
///
/// In lexicographic order a sequence shares its longest prefix with its predecessor, so every shared prefix takes its rows once.
package struct PackedBranches: Sendable {
    /// A sequence: positions from its slot, then runs of rows, the last of which is its own.
    fileprivate struct Branch {
        let slot: Int
        /// How many positions come from the slot.
        let cached: Int
        let runs: [KVCache.Placement]
        /// How many positions it has in common with the branch before it.
        let shared: Int
        let isKept: Bool
    }

    /// Some rows of a branch: with one query head, the smallest piece of work.
    fileprivate struct Tile {
        let branch: Int
        let rows: Range<Int>
        let start: Int
    }

    /// The token of each row.
    package private(set) var tokens: [Int32] = []
    /// The position of each row within its sequence.
    package private(set) var positions: [Int32] = []
    fileprivate var branches: [Branch] = []
    fileprivate var tiles: [Tile] = []
    /// The keys and values that the pass leaves in the cache, each within one panel.
    fileprivate var kept: [KVCache.Placement] = []
    /// The positions of the longest sequence.
    fileprivate var longest = 0

    /// A multiple of the rows that the kernels attend with at once.
    private static let rowsOfTile = 24

    /// No rows yet.
    package init() {}

    /// Adds the tokens of a sequence from position `start` on, at least one, and returns their rows.
    ///
    /// - Parameters:
    ///   - forks: Whether the earlier positions are those of the previous branch. The slot must hold any that are not in this pass.
    ///   - isKept: Whether the slot holds the whole sequence after the pass.
    package mutating func append(_ own: ArraySlice<Int32>, start: Int, slot: Int, forks: Bool, isKept: Bool) -> Range<Int> {
        precondition(!own.isEmpty && start >= 0, "a branch of \(own.count) tokens at \(start)")
        let rows = tokens.count..<tokens.count + own.count, parent = forks ? branches.last : nil
        precondition(parent == nil || start <= Int(positions[rows.lowerBound - 1]) + 1, "a fork at \(start) is beyond its parent")
        var runs = (parent?.runs ?? []).filter { $0.start < start }.map {
            KVCache.Placement(rows: $0.rows.prefix(start - $0.start), slot: slot, start: $0.start)
        }
        runs.append(KVCache.Placement(rows: rows, slot: slot, start: start))
        for offset in stride(from: 0, to: rows.count, by: Self.rowsOfTile) {
            tiles.append(Tile(branch: branches.count, rows: rows.dropFirst(offset).prefix(Self.rowsOfTile), start: start + offset))
        }
        branches.append(Branch(slot: slot, cached: runs[0].start, runs: runs, shared: parent == nil ? 0 : start, isKept: isKept))
        if isKept { for run in runs { keep(run) } }
        tokens += own
        positions += Int32(start)..<Int32(start + own.count)
        longest = max(longest, start + own.count)
        return rows
    }

    /// The pass as recurrent layers read it; no branch may begin in its slot.
    package func recurrence(keptIn cache: KVCache) -> Recurrence {
        precondition(branches.allSatisfy { $0.cached == 0 }, "a slot has no states of its earlier positions")
        let paths = branches.map { Recurrence.Branch(path: $0.runs.flatMap(\.rows), first: $0.shared, slot: $0.isKept ? $0.slot : nil) }
        return Recurrence(paths, keptIn: cache)
    }

    private mutating func keep(_ run: KVCache.Placement) {
        var (rest, start) = (run.rows, run.start)
        while !rest.isEmpty {
            let rows = rest.prefix(KVCache.panel - start % KVCache.panel)
            kept.append(KVCache.Placement(rows: rows, slot: run.slot, start: start))
            (rest, start) = (rest.dropFirst(rows.count), start + rows.count)
        }
    }
}

extension Tape {
    /// Attention of branches over the earlier positions of their sequences; those that are kept then join the cache.
    ///
    /// Gives the same result as `attention` for these rows, by the same kernel. Each piece of work assembles its key head in scratch
    /// memory, so no branch waits for another. Not differentiable.
    package func branchAttention(q: Tensor, k: Tensor, v: Columns, cache: KVCache, layer: Int, pass: PackedBranches, window: Int?) -> Tensor
    {
        precondition(!isRecording, "cached attention has no backward pass")
        precondition(pass.tokens.count == q.rows && k.rows == q.rows, "\(pass.tokens.count) packed rows for \(q.rows)")
        precondition(pass.branches.allSatisfy { cache.holds($0.cached, slot: $0.slot) }, "a slot or position is outside the cache")
        let y = make([q.rows, q.width], requiresGradient: false)
        let (D, group, pool) = (cache.layout.headWidth, q.width / k.width, pool)
        share(cache.layout.keyHeads * pass.tiles.count * group) { items in
            let scratch = AttentionScratch(positions: pass.longest, headWidth: D, pool: pool), head = scratch.head
            let (queries, keys, values) = (StridedRows(q.allColumns), StridedRows(k.allColumns), StridedRows(v))
            let outputs = StridedRows(y.allColumns)
            // The scratch head holds the first `held` positions of this branch.
            var (current, held) = (0, 0)
            for item in items {
                let (keyHead, tile) = (item / group / pass.tiles.count, pass.tiles[item / group % pass.tiles.count])
                if item % group == 0 || item == items.lowerBound {
                    let branch = pass.branches[tile.branch], end = tile.start + tile.rows.count
                    if tile.rows.lowerBound == 0 { held = 0 } else if tile.branch != current { held = min(held, branch.shared) }
                    if held == 0 { head.copy(branch.cached, from: cache.head(keyHead, layer: layer, slot: branch.slot)) }
                    for run in branch.runs where run.start < end {
                        let first = max(held, run.start), rows = run.rows.prefix(end - run.start).dropFirst(first - run.start)
                        if !rows.isEmpty { head.store(rows, of: keys, values, head: keyHead, at: first) }
                    }
                    (current, held) = (tile.branch, end)
                }
                let (row, column) = (tile.rows.lowerBound, (keyHead * group + item % group) * D)
                scratch.attend(
                    queries.starting(row: row, column: column, stride: queries.stride), rows: tile.rows.count, over: head,
                    n: tile.start + 1, step: 1, window: window, into: outputs.starting(row: row, column: column, stride: outputs.stride))
            }
            withExtendedLifetime(scratch) {}
        }
        store(keys: k, values: v, at: pass.kept, in: cache, layer: layer)
        return y
    }
}
