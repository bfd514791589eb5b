import CKernels

extension Tape {
    /// Multi-head attention in which each row attends over its whole packed sequence, as in BERT (arXiv:1810.04805).
    ///
    /// `q`, `k`, `v`: columns of [T, …], H·D wide; returns [T, H·D].
    package func bidirectionalAttention(
        q: Columns, k: Columns, v: Columns, headWidth D: Int, sequences: PackedSequences, bias: DistanceBias? = nil
    ) -> Tensor {
        let T = sequences.rows, width = q.width, heads = width / D
        precondition(!isRecording || !(q.overlaps(k) || q.overlaps(v) || k.overlaps(v)), "cores would add to one gradient")
        precondition(width % D == 0 && k.width == width && v.width == width, "heads do not divide")
        precondition([q, k, v].allSatisfy { $0.tensor.rows == T }, "\(T) packed rows for \(q.tensor.rows)")
        let y = make([T, width], requiresGradient: [q, k, v].contains(where: \.tensor.requiresGradient))
        let scale = 1 / Float(D).squareRoot()
        let pool = pool
        let ranges = sequences.ranges.filter { !$0.isEmpty }, longest = ranges.map(\.count).max() ?? 0
        let (qStride, kStride, vStride) = (q.stride, k.stride, v.stride)
        nonisolated(unsafe) let (query, key, value, output) = unsafe (q.base, k.base, v.base, y.base)
        share(ranges.count * heads, floats: longest * longest * D / 8) { items in
            let keys = pool.storage(ck_packed_size(D, longest))
            let scratch = pool.storage(bias == nil ? ck_attend_scratch(longest) : ck_packed_size(longest, D))
            let scores = bias == nil ? scratch : pool.storage(Self.biasedRows * longest)
            for item in items {
                let (first, n, column) = (ranges[item / heads].lowerBound, ranges[item / heads].count, item % heads * D)
                unsafe ck_pack(key + first * kStride + column, kStride, D, n, 1, keys.base)
                let queries = unsafe query + first * qStride + column
                let values = unsafe value + first * vStride + column
                let results = unsafe output + first * width + column
                guard let bias else {
                    unsafe ck_attend(n, 0, n, D, queries, qStride, keys.base, values, vStride, scale, results, width, nil, scratch.base)
                    continue
                }
                unsafe ck_pack(values, vStride, n, D, 0, scratch.base)
                for start in stride(from: 0, to: n, by: Self.biasedRows) {
                    let rows = min(Self.biasedRows, n - start)
                    unsafe ck_gemm(rows, n, D, queries + start * qStride, qStride, 0, keys.base, scores.base, n, nil)
                    unsafe bias.add(to: scores.base, queries: start..<start + rows, keys: n, head: item % heads, scale: scale)
                    for row in 0..<rows { _ = unsafe ck_softmax(scores.base + row * n, n, scale, scores.base + row * n) }
                    unsafe ck_gemm(rows, D, n, scores.base, n, 0, scratch.base, results + start * width, width, nil)
                }
            }
            withExtendedLifetime((keys, scratch, scores)) {}
        }
        unsafe record(y) { [self] dy in unsafe addAttentionGradients(dy, q: q, k: k, v: v, headWidth: D, ranges: ranges, bias: bias) }
        return y
    }

    /// The queries whose scores are held at once if there is a bias, which keeps the memory linear in the length.
    private static let biasedRows = 48

    /// Computes each head's probabilities P again, and adds dV = Pᵀ·dY, dQ = dS·K and dK = dSᵀ·Q, with dS the gradient of the scores.
    private func addAttentionGradients(
        _ dy: UnsafeMutablePointer<Float>, q: Columns, k: Columns, v: Columns, headWidth D: Int, ranges: [Range<Int>], bias: DistanceBias?
    ) {
        let heads = q.width / D
        let scale = 1 / Float(D).squareRoot()
        let longest = ranges.map(\.count).max() ?? 0
        let pool = pool
        let slots = [q, k, v].map { wantsGradient($0.tensor) ? zeroed(gradient(of: $0.tensor)) : nil }
        nonisolated(unsafe) let dy = unsafe dy
        share(ranges.count * heads, floats: longest * longest * D / 2) { items in
            let packed = pool.storage(max(ck_packed_size(D, longest), ck_packed_size(longest, D)))
            let probabilities = pool.storage(longest * longest)
            let slopes = pool.storage(longest * longest)
            for item in items {
                let first = ranges[item / heads].lowerBound
                let n = ranges[item / heads].count
                let column = item % heads * D
                let dOutput = unsafe dy + first * q.width + column
                func head(of columns: Columns) -> UnsafeMutablePointer<Float> { unsafe columns.base + first * columns.stride + column }
                /// Adds the product of a matrix [n, n] with the packed one to this head's part of a gradient.
                func addProduct(_ square: Storage, isTransposed: Bool, to slot: GradientSlot?, of columns: Columns) {
                    guard let slot else { return }
                    let sum = unsafe slot.base + first * columns.stride + columns.start + column
                    unsafe ck_gemm(n, D, n, square.base, n, isTransposed ? 1 : 0, packed.base, sum, columns.stride, sum)
                }
                unsafe ck_pack(head(of: k), k.stride, D, n, 1, packed.base)
                unsafe ck_gemm(n, n, D, head(of: q), q.stride, 0, packed.base, slopes.base, n, nil)
                if let bias { unsafe bias.add(to: slopes.base, queries: 0..<n, keys: n, head: item % heads, scale: scale) }
                for row in 0..<n { _ = unsafe ck_softmax(slopes.base + row * n, n, scale, probabilities.base + row * n) }
                unsafe ck_pack(head(of: v), v.stride, D, n, 1, packed.base)
                unsafe ck_gemm(n, n, D, dOutput, q.width, 0, packed.base, slopes.base, n, nil)
                for row in 0..<n {
                    let probability = unsafe probabilities.base + row * n
                    let slope = unsafe slopes.base + row * n
                    var mean: Float = 0
                    for i in 0..<n { unsafe mean += probability[i] * slope[i] }
                    // Negligible probabilities would make subnormal products, which are slow.
                    for i in 0..<n { unsafe probability[i] = probability[i] < 1e-12 ? 0 : probability[i] }
                    for i in 0..<n { unsafe slope[i] = scale * probability[i] * (slope[i] - mean) }
                }
                unsafe ck_pack(head(of: k), k.stride, n, D, 0, packed.base)
                addProduct(slopes, isTransposed: false, to: slots[0], of: q)
                unsafe ck_pack(head(of: q), q.stride, n, D, 0, packed.base)
                addProduct(slopes, isTransposed: true, to: slots[1], of: k)
                unsafe ck_pack(dOutput, q.width, n, D, 0, packed.base)
                addProduct(probabilities, isTransposed: true, to: slots[2], of: v)
            }
            withExtendedLifetime((packed, probabilities, slopes)) {}
        }
    }
}
