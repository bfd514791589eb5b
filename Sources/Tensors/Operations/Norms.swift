import CKernels

extension Tape {
    /// Root-mean-square norm of each row, times a gain (arXiv:1910.07467), plus `residual` if given.
    ///
    /// `x`: [T, C]; `gain`: [C]; returns [T, C].
    public func rmsNorm(_ x: Tensor, gain: Tensor, epsilon: Float, addedTo residual: Tensor? = nil) -> Tensor {
        let y = rmsNorm(x.allColumns, gain: gain, epsilon: epsilon)
        guard let residual else { return y }
        precondition(residual.count == y.count, "residual \(residual.shape) is not \(y.shape)")
        let sum = make(y.shape, requiresGradient: y.requiresGradient || residual.requiresGradient)
        nonisolated(unsafe) let (normed, stream, total) = unsafe (y.base, residual.base, sum.base)
        shareFloats(y.count) { range in
            unsafe (total + range.lowerBound).update(from: normed + range.lowerBound, count: range.count)
            unsafe ck_add(range.count, stream + range.lowerBound, total + range.lowerBound)
        }
        // The norm itself is not looked at again.
        forget(y)
        unsafe record(sum) { [self] dSum in
            if wantsGradient(y) { unsafe add(dSum, count: y.count, to: gradient(of: y)) }
            passGradient(of: sum, to: residual)
        }
        return sum
    }

    /// The same of some columns of each row.
    ///
    /// `x`: C columns of [T, …]; `gain`: [C]; returns [T, C].
    public func rmsNorm(_ x: Columns, gain: Tensor, epsilon: Float) -> Tensor {
        let T = x.tensor.rows, C = x.width
        precondition(gain.count == C, "rmsNorm of \(C) columns needs a gain of [\(C)], not \(gain.shape)")
        let y = make(x.tensor.shape.dropLast() + [C], requiresGradient: x.tensor.requiresGradient || gain.requiresGradient)
        let inverseRMS = pool.storage(T)
        // Rows that lie apart go one by one.
        let distance = x.stride, together = distance == C ? max(T, 1) : 1
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, gain, y) = unsafe (x.base, gain.base, y)
            share(T, floats: 2 * C) { rows in
                for t in stride(from: rows.lowerBound, to: rows.upperBound, by: together) {
                    unsafe ck_rmsnorm(min(together, rows.count), C, x + t * distance, gain, epsilon, y + t * C, inverseRMS.base + t)
                }
            }
        }
        unsafe record(y) { [self] dy in
            let unwanted = wantsGradient(x.tensor) ? nil : pool.storage(x.tensor.count)
            nonisolated(unsafe) let dx = unsafe (unwanted?.base ?? zeroedGradient(of: x.tensor)) + x.start
            nonisolated(unsafe) let (input, gains, dy) = unsafe (x.base, gain.base, dy)
            unsafe shareRows(T, floats: 4 * C, summingInto: [gain]) { rows, sums in
                for t in stride(from: rows.lowerBound, to: rows.upperBound, by: together) {
                    unsafe ck_rmsnorm_backward(
                        min(together, rows.count), C, input + t * distance, gains, inverseRMS.base + t, dy + t * C, dx + t * distance,
                        sums[0])
                }
            }
            withExtendedLifetime(unwanted) {}
        }
        withExtendedLifetime(inverseRMS) {}
        return y
    }
}

extension Tape {
    /// Each row less its mean and over its deviation, times a gain, plus a bias (arXiv:1607.06450).
    ///
    /// `x`: [T, C]; `gain`, `bias`: [C]; returns [T, C].
    public func layerNorm(_ x: Tensor, gain: Tensor, bias: Tensor, epsilon: Float) -> Tensor {
        let T = x.rows, C = x.width
        precondition(gain.count == C && bias.count == C, "layerNorm of \(x.shape) needs gain and bias of [\(C)], not \(gain.shape)")
        let y = make(x.shape, requiresGradient: x.requiresGradient || gain.requiresGradient || bias.requiresGradient)
        let means = pool.storage(T), inverseDeviations = pool.storage(T)
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, gain, bias, y) = unsafe (x.base, gain.base, bias.base, y)
            share(T, floats: 2 * C) { rows in
                let t = rows.lowerBound
                unsafe ck_layernorm(rows.count, C, x + t * C, gain, bias, epsilon, y + t * C, means.base + t, inverseDeviations.base + t)
            }
        }
        unsafe record(y) { [self] dy in
            let unwanted = wantsGradient(x) ? nil : pool.storage(T * C)
            nonisolated(unsafe) let (input, gains, dy, dx) = unsafe (x.base, gain.base, dy, unwanted?.base ?? zeroedGradient(of: x))
            unsafe shareRows(T, floats: 4 * C, summingInto: [gain, bias]) { rows, sums in
                let t = rows.lowerBound
                unsafe ck_layernorm_backward(
                    rows.count, C, input + t * C, gains, means.base + t, inverseDeviations.base + t, dy + t * C, dx + t * C, sums[0],
                    sums[1])
            }
            withExtendedLifetime(unwanted) {}
        }
        withExtendedLifetime((means, inverseDeviations)) {}
        return y
    }
}

extension Tape {
    /// silu(gate) · up (arXiv:2002.05202), each row of `x` holding the gates and then the ups.
    ///
    /// `x`: [T, 2F]; returns [T, F].
    public func swiGLU(_ x: Tensor) -> Tensor {
        let T = x.rows, F = x.width / 2
        precondition(x.width % 2 == 0, "swiGLU needs gates and ups, an even width, not \(x.width)")
        let y = make(x.shape.dropLast() + [F], requiresGradient: x.requiresGradient)
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, y) = unsafe (x.base, y)
            share(T, floats: 4 * F) { rows in unsafe ck_swiglu(rows.count, F, x + rows.lowerBound * 2 * F, y + rows.lowerBound * F) }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let slot = gradient(of: x)
            nonisolated(unsafe) let (input, dy, dx) = unsafe (x.base, dy, slot.base)
            share(T, floats: 6 * F) { [isFresh = slot.isFresh] rows in
                let first = rows.lowerBound * F
                unsafe ck_swiglu_backward(rows.count, F, input + 2 * first, dy + first, dx + 2 * first, isFresh ? 0 : 1)
            }
            withExtendedLifetime(slot) {}
        }
        return y
    }
}

extension Tape {
    /// gelu(gate) · up (arXiv:2002.05202) by the tanh formula, each row of `x` holding the gates and then the ups.
    ///
    /// `x`: [T, 2F]; returns [T, F].
    public func geGLU(_ x: Tensor) -> Tensor {
        precondition(x.width % 2 == 0, "geGLU needs gates and ups, an even width, not \(x.width)")
        return fastGELU(x, isGated: true)
    }

    /// gelu(x) by the tanh formula of GPT-2 (arXiv:1606.08415); `gelu` is the exact one.
    ///
    /// Returns the shape of `x`.
    public func tanhGELU(_ x: Tensor) -> Tensor { fastGELU(x, isGated: false) }

    private func fastGELU(_ x: Tensor, isGated: Bool) -> Tensor {
        let T = x.rows, F = isGated ? x.width / 2 : x.width
        let y = make(x.shape.dropLast() + [F], requiresGradient: x.requiresGradient)
        let width = x.width, gated: Int32 = isGated ? 1 : 0
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, y) = unsafe (x.base, y)
            share(T, floats: 4 * F) { rows in unsafe ck_gelu(rows.count, F, gated, x + rows.lowerBound * width, y + rows.lowerBound * F) }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            nonisolated(unsafe) let (input, dy, dx) = unsafe (x.base, dy, zeroedGradient(of: x))
            share(T, floats: 6 * F) { rows in
                let t = rows.lowerBound
                unsafe ck_gelu_backward(rows.count, F, gated, input + t * width, dy + t * F, dx + t * width)
            }
        }
        return y
    }
}
