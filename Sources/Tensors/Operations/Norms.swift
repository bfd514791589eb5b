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
        unsafe sum.base.update(from: y.base, count: y.count)
        unsafe ck_add(y.count, residual.base, sum.base)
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
        let together = x.stride == C ? T : 1
        unsafe compute(y) { y in
            for t in stride(from: 0, to: T, by: together) {
                unsafe ck_rmsnorm(together, C, x.base + t * x.stride, gain.base, epsilon, y + t * C, inverseRMS.base + t)
            }
        }
        unsafe record(y) { [self] dy in
            let spare = pool.zeros(C)
            let unwanted = wantsGradient(x.tensor) ? nil : pool.storage(x.tensor.count)
            let dx = unsafe (unwanted?.base ?? zeroedGradient(of: x.tensor)) + x.start
            let dGain = unsafe wantsGradient(gain) ? zeroedGradient(of: gain) : spare.base
            for t in stride(from: 0, to: T, by: together) {
                unsafe ck_rmsnorm_backward(
                    together, C, x.base + t * x.stride, gain.base, inverseRMS.base + t, dy + t * C, dx + t * x.stride, dGain)
            }
            withExtendedLifetime((spare, unwanted)) {}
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
        unsafe compute(y) { y in
            unsafe ck_layernorm(T, C, x.base, gain.base, bias.base, epsilon, y, means.base, inverseDeviations.base)
        }
        unsafe record(y) { [self] dy in
            let unwanted = wantsGradient(x) ? nil : pool.storage(T * C), spare = pool.zeros(2 * C)
            unsafe ck_layernorm_backward(
                T, C, x.base, gain.base, means.base, inverseDeviations.base, dy, unwanted?.base ?? zeroedGradient(of: x),
                wantsGradient(gain) ? zeroedGradient(of: gain) : spare.base,
                wantsGradient(bias) ? zeroedGradient(of: bias) : spare.base + C)
            withExtendedLifetime((unwanted, spare)) {}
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
            share(T) { rows in unsafe ck_swiglu(rows.count, F, x + rows.lowerBound * 2 * F, y + rows.lowerBound * F) }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let slot = gradient(of: x)
            nonisolated(unsafe) let (input, dy, dx) = unsafe (x.base, dy, slot.base)
            share(T) { [isFresh = slot.isFresh] rows in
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
        unsafe compute(y) { y in unsafe ck_gelu(T, F, isGated ? 1 : 0, x.base, y) }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            unsafe ck_gelu_backward(T, F, isGated ? 1 : 0, x.base, dy, zeroedGradient(of: x))
        }
        return y
    }
}
