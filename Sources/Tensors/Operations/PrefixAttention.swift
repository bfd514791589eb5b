import CKernels

/// Token sequences packed so that each prefix they share takes its rows once: a prefix tree, laid out branch after branch.
package struct PackedPrefixes: Sendable {
    /// The rows that a sequence adds to the tree, with the rows of the positions before them.
    struct Branch: Sendable {
        let rows: Range<Int>
        /// The rows of all positions of the sequence, in order; they end with `rows`.
        let path: [Int]
    }

    /// The token of each row.
    package private(set) var tokens: [Int32] = []
    /// The position of each row within its sequences.
    package private(set) var positions: [Int32] = []
    /// For each sequence, in the order given, the row of each of its positions.
    package private(set) var paths: [[Int]]
    private(set) var branches: [Branch] = []

    /// Packs sequences.
    package init(_ sequences: [[Int32]]) {
        paths = sequences.map { _ in [] }
        var previous: Int?
        for (index, shared) in sequences.prefixOrder {
            let sequence = sequences[index]
            let rows = tokens.count..<tokens.count + sequence.count - shared
            paths[index] = (previous.map { paths[$0].prefix(shared) } ?? []) + Array(rows)
            tokens += sequence[shared...]
            positions += Int32(shared)..<Int32(sequence.count)
            if !rows.isEmpty { branches.append(Branch(rows: rows, path: paths[index])) }
            previous = index
        }
    }
}

extension Tape {
    /// Causal grouped-query attention over a prefix tree: each row attends over its own path.
    ///
    /// A row has the same bits as under `attention` on whole sequences. `q`: [T, H·D]; `k`, `v`: K·D wide; returns [T, H·D].
    package func attention(q: Tensor, k: Columns, v: Columns, headWidth D: Int, tree: PackedPrefixes) -> Tensor {
        let T = q.rows, W = k.width, keyHeads = W / D, group = q.width / W, scale = 1 / Float(D).squareRoot()
        precondition(q.width % W == 0 && W % D == 0 && v.width == W, "heads do not divide")
        precondition(tree.tokens.count == T && k.tensor.rows == T && v.tensor.rows == T, "\(tree.tokens.count) packed rows for \(T)")
        let y = make([T, q.width], requiresGradient: q.requiresGradient || k.tensor.requiresGradient || v.tensor.requiresGradient)
        let pool = pool, branches = tree.branches, logsumexps = pool.storage(keyHeads * group * T)
        let blocks = queryBlocks(of: branches.map(\.rows.count), heads: keyHeads)
        share(blocks.count) { some in
            for (index, head, own) in blocks[some] {
                let branch = branches[index], first = branch.rows.lowerBound + own.lowerBound
                let path = Array(branch.path.dropLast(branch.rows.count - own.upperBound))
                let keys = Self.gathered(path, of: k, head: head, width: D, pool: pool)
                let values = Self.gathered(path, of: v, head: head, width: D, pool: pool)
                let n = path.count
                let panels = pool.storage(ck_packed_size(D, n)), scratch = pool.storage(ck_attend_scratch(n))
                unsafe ck_pack(keys.base, D, D, n, 1, panels.base)
                for member in head * group..<(head + 1) * group {
                    let place = first * q.width + member * D
                    unsafe ck_attend(
                        own.count, 1, n - own.count + 1, D, q.base + place, q.width, panels.base, values.base, D, scale,
                        y.base + place, q.width, logsumexps.base + member * T + first, scratch.base)
                }
                withExtendedLifetime((keys, values, panels, scratch)) {}
            }
        }
        unsafe record(y) { [self] dy in
            // Reading these here computes forgotten tensors again, before several workers ask for them.
            let held = (q.storage, k.tensor.storage, v.tensor.storage)
            let dQ = pool.storage(q.count)
            // Branches share rows, so each gets gradients of its own for its path; they are added in a fixed order.
            let parts = (0..<branches.count * keyHeads).map { pool.storage(2 * branches[$0 / keyHeads].path.count * D) }
            nonisolated(unsafe) let dy = unsafe dy
            let longest = branches.map(\.path.count).max() ?? 0, cuts = backwardParts(heads: parts.count, longest: longest)
            share(parts.count * cuts) { tasks in
                for (item, cut) in tasks.map({ $0.quotientAndRemainder(dividingBy: cuts) }) {
                    let (branch, head) = (branches[item / keyHeads], item % keyHeads), n = branch.path.count
                    let keys = Self.gathered(branch.path, of: k, head: head, width: D, pool: pool)
                    let values = Self.gathered(branch.path, of: v, head: head, width: D, pool: pool)
                    let scratch = pool.storage(ck_attend_backward_scratch(n, D))
                    let first = branch.rows.lowerBound, place = first * q.width + head * group * D
                    unsafe ck_attend_backward(
                        n, n - branch.rows.count, group, D, q.base + place, keys.base, values.base, y.base + place, dy + place, q.width, D,
                        D, q.width, scale, logsumexps.base + head * group * T + first, T, 0, 0, 0, dQ.base + place, parts[item].base,
                        parts[item].base + n * D, q.width, D, D, cut, cuts, scratch.base)
                    withExtendedLifetime((keys, values, scratch)) {}
                }
            }
            if wantsGradient(q) { unsafe add(dQ.base, count: q.count, to: gradient(of: q)) }
            for (half, columns) in [k, v].enumerated() where wantsGradient(columns.tensor) {
                nonisolated(unsafe) let target = unsafe zeroedGradient(of: columns.tensor) + columns.start
                // A row has the same position in every path, so cores that take different positions add to different rows.
                share(longest, floats: parts.count * D) { [distance = columns.stride] positions in
                    for (item, part) in parts.enumerated() {
                        let (path, head) = (branches[item / keyHeads].path, item % keyHeads)
                        for position in positions.clamped(to: path.indices) {
                            unsafe ck_add(D, part.base + (half * path.count + position) * D, target + path[position] * distance + head * D)
                        }
                    }
                }
            }
            withExtendedLifetime((held, dQ, parts, logsumexps)) {}
        }
        withExtendedLifetime(logsumexps) {}
        return y
    }

    /// One head of some rows of `columns`, contiguous: [n, width].
    private static func gathered(_ rows: [Int], of columns: Columns, head: Int, width: Int, pool: BufferPool) -> Storage {
        let copy = pool.storage(rows.count * width), source = unsafe columns.base + head * width, stride = columns.stride
        for (place, row) in rows.enumerated() { unsafe (copy.base + place * width).update(from: source + row * stride, count: width) }
        return copy
    }
}
