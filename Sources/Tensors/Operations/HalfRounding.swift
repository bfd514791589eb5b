import CKernels

extension Tape {
    /// The nearest fp16 numbers to `x` [T, C], with a straight-through gradient (arXiv:1308.3432).
    ///
    /// It forgets `x`, which it needs only to compute a forgotten result again.
    package func roundedToHalf(_ x: Tensor) -> Tensor {
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        unsafe compute(y) { [self] y in
            unsafe round(x.allColumns, into: StridedRows(base: y, stride: x.width))
            forget(x)
        }
        unsafe record(y) { [self] _ in passGradient(of: y, to: x) }
        return y
    }

    /// The same in place, for columns of a product: its backward pass does not read it, and it is never computed again.
    package func roundToHalf(_ x: Columns) { round(x, into: StridedRows(x)) }

    private func round(_ x: Columns, into y: StridedRows) {
        // Reading `x` here computes it again if it was forgotten, before several workers ask for it.
        nonisolated(unsafe) let source = StridedRows(x), target = y
        share(x.tensor.rows, floats: x.width) { rows in
            for row in rows { unsafe ck_round_to_half(x.width, source[row, 0], target[row, 0]) }
        }
    }
}
