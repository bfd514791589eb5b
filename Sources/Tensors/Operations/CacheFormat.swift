import CKernels

/// The number type of keys and values in a KV cache; every pass attends over numbers of this type, so that all passes agree.
package enum CacheFormat: Sendable, Hashable {
    case float32
    case float16
    /// Bytes, with a scale for each head and position.
    case int8

    /// The bytes of one head's key, or of its value, at one position.
    func bytes(ofWidth width: Int) -> Int {
        switch self {
        case .float32: 4 * width
        case .float16: 2 * width
        case .int8: width + MemoryLayout<Float>.size
        }
    }
}

extension Tape {
    /// The nearest numbers of a format to heads `x` [T, K·D], with a straight-through gradient (arXiv:1308.3432).
    ///
    /// It forgets `x`, which it needs only to compute a forgotten result again.
    package func rounded(_ x: Tensor, to format: CacheFormat, headWidth: Int) -> Tensor {
        guard format != .float32 else { return x }
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        unsafe compute(y) { [self] y in
            unsafe round(x.allColumns, to: format, headWidth: headWidth, into: StridedRows(base: y, stride: x.width))
            forget(x)
        }
        unsafe record(y) { [self] _ in passGradient(of: y, to: x) }
        return y
    }

    /// The same in place, for columns of a product: its backward pass does not read it, and it is never computed again.
    package func round(_ x: Columns, to format: CacheFormat, headWidth: Int) {
        if format != .float32 { round(x, to: format, headWidth: headWidth, into: StridedRows(x)) }
    }

    private func round(_ x: Columns, to format: CacheFormat, headWidth: Int, into y: StridedRows) {
        // Reading `x` here computes it again if it was forgotten, before several workers ask for it.
        nonisolated(unsafe) let source = StridedRows(x), target = y
        share(x.tensor.rows, floats: x.width) { rows in
            for row in rows {
                guard format == .int8 else {
                    unsafe ck_round_to_half(x.width, source[row, 0], target[row, 0])
                    continue
                }
                for column in stride(from: 0, to: x.width, by: headWidth) {
                    unsafe ck_round_to_bytes(headWidth, source[row, column], target[row, column])
                }
            }
        }
    }
}
