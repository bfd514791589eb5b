import CKernels

/// Sequences of different lengths laid end to end: no padding is computed.
public struct PackedSequences: Sendable, Hashable {
    /// The rows of each sequence, in order, without gaps.
    public let ranges: [Range<Int>]
    /// The position of each row within its sequence.
    public let positions: [Int32]

    /// Sequences of these lengths.
    public init(lengths: [Int]) {
        var ranges: [Range<Int>] = []
        var positions: [Int32] = []
        for length in lengths {
            ranges.append(positions.count..<positions.count + length)
            positions.append(contentsOf: 0..<Int32(length))
        }
        self.ranges = ranges
        self.positions = positions
    }

    /// Rows in all.
    public var rows: Int { positions.count }
}

extension Tape {
    /// Causal grouped-query attention within each packed sequence (arXiv:2305.13245).
    ///
    /// `q`: [T, H·D]; `k`, `v`: columns of [T, …], K·D wide; each key head serves H/K query heads; returns [T, H·D].
    ///
    /// - Parameter window: How many positions a row attends over, its own among them; nil for all up to its own.
    public func attention(
        q: Columns, k: Columns, v: Columns, headWidth D: Int, sequences: PackedSequences, window: Int? = nil
    ) -> Tensor {
        let T = q.tensor.rows, keyHeads = k.width / D, group = q.width / k.width
        precondition(q.width % D == 0 && k.width % D == 0 && k.width == v.width && q.width % k.width == 0, "heads do not divide")
        precondition(sequences.rows == T && k.tensor.rows == T && v.tensor.rows == T, "\(sequences.rows) packed rows for \(T)")
        let y = make(
            [T, q.width],
            requiresGradient: q.tensor.requiresGradient || k.tensor.requiresGradient || v.tensor.requiresGradient)
        let scale = 1 / Float(D).squareRoot()
        let longest = sequences.ranges.map(\.count).max() ?? 0
        // [H][T]: the softmax statistics that the backward pass needs.
        let logsumexps = pool.storage(keyHeads * group * T), pool = pool
        let ranges = sequences.ranges.filter { !$0.isEmpty }, (qWidth, qStride, kStride, vStride) = (q.width, q.stride, k.stride, v.stride)
        nonisolated(unsafe) let (query, key, value, output) = unsafe (q.base, k.base, v.base, y.base)
        let blocks = queryBlocks(of: ranges.map(\.count), heads: keyHeads)
        share(blocks.count, floats: longest * longest * group * D / 16 * ranges.count * keyHeads / max(blocks.count, 1)) { some in
            let keys = pool.storage(ck_packed_size(D, longest)), scratch = pool.storage(ck_attend_scratch(longest))
            for (sequence, head, own) in blocks[some] {
                let start = ranges[sequence].lowerBound, first = start + own.lowerBound
                let values = unsafe value + start * vStride + head * D
                unsafe ck_pack(key + start * kStride + head * D, kStride, D, own.upperBound, 1, keys.base)
                for member in head * group..<(head + 1) * group {
                    let (q, y) = unsafe (query + first * qStride + member * D, output + first * qWidth + member * D)
                    let (n, totals) = unsafe (own.lowerBound + 1, logsumexps.base + member * T + first)
                    if let window, window < ranges[sequence].count {
                        unsafe ck_attend_window(
                            own.count, 1, n, window, D, q, qStride, keys.base, values, vStride, scale, y, qWidth, totals, scratch.base)
                    } else {
                        unsafe ck_attend(own.count, 1, n, D, q, qStride, keys.base, values, vStride, scale, y, qWidth, totals, scratch.base)
                    }
                }
            }
            withExtendedLifetime((keys, scratch)) {}
        }
        unsafe record(y) { [self] dy in
            // Kernels of windows only add.
            let isCut = window.map { $0 < longest } ?? false
            let dQ = gradient(of: q, beside: k, v, isAdded: isCut), dK = gradient(of: k, beside: q, v, isAdded: isCut)
            let dV = gradient(of: v, beside: q, k, isAdded: isCut)
            nonisolated(unsafe) let (query, key, value, output) = unsafe (q.base, k.base, v.base, y.base)
            nonisolated(unsafe) let (dy, dq, dk, dv) = unsafe (dy, dQ.base + q.start, dK.base + k.start, dV.base + v.start)
            let adds = [dQ, dK, dV].map { Int32($0.isFresh ? 0 : 1) }
            // Columns that overlap have one gradient, to which only one core may add.
            let overlap = q.overlaps(k) || q.overlaps(v) || k.overlaps(v)
            let parts = isCut || overlap ? 1 : backwardParts(heads: ranges.count * keyHeads, longest: longest)
            let backward: @Sendable (Range<Int>) -> Void = { items in
                let scratch = pool.storage(ck_attend_backward_scratch(longest, D))
                for item in items {
                    let (rows, head) = (ranges[item / parts / keyHeads], item / parts % keyHeads), first = rows.lowerBound
                    let (atQ, atY) = (first * qStride + head * group * D, first * qWidth + head * group * D)
                    let (atK, atV) = (first * kStride + head * D, first * vStride + head * D)
                    let totals = unsafe logsumexps.base + head * group * T + first
                    if let window, window < rows.count {
                        unsafe ck_attend_window_backward(
                            rows.count, window, group, D, query + atQ, key + atK, value + atV, output + atY, dy + atY, qStride, kStride,
                            vStride, qWidth, scale, totals, T, dq + atQ, dk + atK, dv + atV, qStride, kStride, vStride, scratch.base)
                    } else {
                        unsafe ck_attend_backward(
                            rows.count, 0, group, D, query + atQ, key + atK, value + atV, output + atY, dy + atY, qStride, kStride, vStride,
                            qWidth, scale, totals, T, adds[0], adds[1], adds[2], dq + atQ, dk + atK, dv + atV, qStride, kStride, vStride,
                            item % parts, parts, scratch.base)
                    }
                }
                withExtendedLifetime(scratch) {}
            }
            let items = ranges.count * keyHeads * parts
            if overlap { backward(0..<items) } else { share(items, floats: longest * longest * group * D / 8 / parts, backward) }
            withExtendedLifetime((dQ, dK, dV)) {}
        }
        withExtendedLifetime(logsumexps) {}
        return y
    }

    /// The gradient slot of columns: fresh only if they are a whole tensor of their own; scratch memory if no gradient is wanted.
    private func gradient(of columns: Columns, beside others: Columns..., isAdded: Bool) -> GradientSlot {
        guard wantsGradient(columns.tensor) else {
            return GradientSlot(storage: pool.storage(columns.tensor.count), offset: 0, count: columns.tensor.count, isFresh: true)
        }
        let slot = gradient(of: columns.tensor)
        let isShared = isAdded || columns.width < columns.tensor.width || others.contains { $0.tensor === columns.tensor }
        return isShared ? zeroed(slot) : slot
    }

    /// The tasks of attention's forward pass: each key head of each sequence, cut into blocks of query rows if there are cores to spare.
    func queryBlocks(of lengths: [Int], heads: Int) -> [(sequence: Int, head: Int, rows: Range<Int>)] {
        // Whole tiles with every instruction set.
        let unit = Int(CK_DOT_ROWS), all = lengths.reduce(0, +) * heads
        let height = max(1, ((all + pieceCount - 1) / pieceCount + unit - 1) / unit) * unit
        return lengths.enumerated().flatMap { sequence, length in
            // The last rows see the most keys, so they begin first.
            stride(from: 0, to: length, by: height).reversed().flatMap { start in
                (0..<heads).map { (sequence, $0, start..<min(length, start + height)) }
            }
        }
    }

    /// The parts of each head's backward pass; more than one take more products, so they are used only if cores would be idle.
    func backwardParts(heads: Int, longest: Int) -> Int {
        guard heads > 0 && heads < coreCount else { return 1 }
        return 2 * max(1, min(2 * coreCount / heads, longest / Int(CK_PANEL)))
    }
}
