import CKernels

extension Tape {
    /// Multi-head attention in which each row attends over its whole packed sequence, as in BERT (arXiv:1810.04805); for inference only.
    ///
    /// `q`, `k`, `v`: columns of [T, …], H·D wide; returns [T, H·D].
    package func bidirectionalAttention(q: Columns, k: Columns, v: Columns, headWidth D: Int, sequences: PackedSequences) -> Tensor {
        let T = sequences.rows, width = q.width, heads = width / D
        precondition(!isRecording, "bidirectional attention has no backward pass")
        precondition(width % D == 0 && k.width == width && v.width == width, "heads do not divide")
        precondition([q, k, v].allSatisfy { $0.tensor.rows == T }, "\(T) packed rows for \(q.tensor.rows)")
        let y = make([T, width], requiresGradient: false), scale = 1 / Float(D).squareRoot(), pool = pool
        let ranges = sequences.ranges.filter { !$0.isEmpty }, longest = ranges.map(\.count).max() ?? 0
        let (qStride, kStride, vStride) = (q.stride, k.stride, v.stride)
        nonisolated(unsafe) let (query, key, value, output) = unsafe (q.base, k.base, v.base, y.base)
        share(ranges.count * heads, floats: longest * longest * D / 8) { items in
            let keys = pool.storage(ck_packed_size(D, longest)), scratch = pool.storage(ck_attend_scratch(longest))
            for item in items {
                let (first, n, column) = (ranges[item / heads].lowerBound, ranges[item / heads].count, item % heads * D)
                unsafe ck_pack(key + first * kStride + column, kStride, D, n, 1, keys.base)
                unsafe ck_attend(
                    n, 0, n, D, query + first * qStride + column, qStride, keys.base, value + first * vStride + column, vStride, scale,
                    output + first * width + column, width, nil, scratch.base)
            }
            withExtendedLifetime((keys, scratch)) {}
        }
        return y
    }
}
