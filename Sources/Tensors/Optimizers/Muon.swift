import CKernels

/// Muon (arXiv:2502.16982) for the factors of an adapter: each matrix moves along its orthogonalised Nesterov momentum.
///
/// A few features of a transformer are far larger than the others, and would dominate each update. So each feature is divided by the
/// fourth root of its second moment, before and after the orthogonalisation. The moments are AdamW's, which can take over at any step.
package struct Muon: Sendable {
    private let state: AdamW

    /// The decay of the momentum; the usual 0.9 learned more slowly in a trial of 48 steps.
    static let momentum: Float = 0.7
    /// The root mean square of an update at learning rate 1, which is about that of AdamW.
    static let updateSize: Float = 0.25
    /// The share of the mean second moment that is added to each feature's.
    private static let damping: Float = 0.01

    /// An optimiser of the same parameters, which must all be matrices.
    package init(sharingMomentsWith state: AdamW) { self.state = state }

    /// Moves the parameters from offset `start` on, unless the gradient is not finite; β₁ and ε are not used.
    package func step(gradients: Storage, from start: Int, settings: AdamW.Settings, cores: Cores) -> AdamW.Outcome {
        let norm = AdamW.norm(of: gradients, cores: cores)
        guard norm.isFinite else { return AdamW.Outcome(gradientNorm: norm, applied: false) }
        let specifications = state.parameters.specifications
        let pools = PoolStack()
        cores.forEach(specifications.count) { index in
            let matrix = specifications[index]
            let offset = state.parameters.offset(of: matrix.name)
            guard offset >= start else { return }
            pools.lending { pool in
                let tape = Tape(recording: false, pool: pool)
                move(matrix, at: offset, gradients: gradients, scale: settings.clipping(norm), settings: settings, on: tape)
            }
        }
        state.parameters.didChange()
        return AdamW.Outcome(gradientNorm: norm, applied: true)
    }

    private func move(
        _ matrix: ParameterSpecification, at offset: Int, gradients: Storage, scale: Float, settings: AdamW.Settings, on tape: Tape
    ) {
        precondition(matrix.shape.count == 2, "Muon needs matrices, but \(matrix.name) has shape \(matrix.shape)")
        let count = matrix.count
        let nesterov = tape.make(matrix.shape, requiresGradient: false)
        let g = unsafe gradients.base + offset
        let m = unsafe state.firstMoment.base + offset
        let v = unsafe state.secondMoment.base + offset
        let u = unsafe nesterov.base
        for i in 0..<count {
            let gradient: Float = unsafe g[i] * scale
            let added: Float = (1 - Self.momentum) * gradient
            let square: Float = (1 - settings.beta2) * gradient * gradient
            unsafe m[i] = Self.momentum * m[i] + added
            unsafe v[i] = settings.beta2 * v[i] + square
            unsafe u[i] = Self.momentum * m[i] + added
        }
        let weights = unsafe state.parameters.storage.base + offset
        if matrix.decays { unsafe ck_scale(count, 1 - settings.learningRate * settings.weightDecay, weights) }

        // With the features as columns, the Gram matrix has the size of the rank.
        func oriented(_ x: Tensor) -> Tensor { matrix.shape[0] > matrix.shape[1] ? tape.transpose(x) : x }
        let secondMoment = Tensor(shape: matrix.shape, storage: state.secondMoment, offset: offset, requiresGradient: false)
        let scales = Self.featureScales(oriented(secondMoment))
        let direction = tape.multiplyRow(oriented(nesterov), scales)
        guard Self.rescale(direction, toNorm: 1) else { return }
        let update = oriented(tape.multiplyRow(Self.orthogonalized(direction, on: tape), scales))
        guard Self.rescale(update, toNorm: -settings.learningRate * Self.updateSize * Float(count).squareRoot()) else { return }
        unsafe ck_add(count, update.base, weights)
        withExtendedLifetime(update) {}
    }

    /// The inverse fourth root of each column's second moment, relative to their mean.
    private static func featureScales(_ secondMoment: Tensor) -> Tensor {
        let width = secondMoment.width
        var sums = [Float](repeating: 0, count: width)
        for row in 0..<secondMoment.rows { unsafe ck_add(width, secondMoment.base + row * width, &sums) }
        withExtendedLifetime(secondMoment) {}
        let mean: Float = max(sums.reduce(0, +) / Float(width), .leastNormalMagnitude)
        let scales: [Float] = sums.map { (sum: Float) in 1 / (sum / mean + damping).squareRoot().squareRoot() }
        return Tensor(scales, shape: [width])
    }

    /// Scales a matrix in place; false if it is next to zero, as a first factor's gradient is before the second has moved.
    private static func rescale(_ x: Tensor, toNorm wanted: Float) -> Bool {
        let norm = unsafe ck_sum_of_squares(x.count, x.base).squareRoot()
        guard norm > 1e-15 else { return false }
        unsafe ck_scale(x.count, wanted / Float(norm), x.base)
        return true
    }

    /// Brings the singular values of a wide matrix of norm 1 near to 1, by five Newton–Schulz steps X ← (a + bG + cG²)·X with G = X·Xᵀ.
    ///
    /// The steps are applied to G, so that X is multiplied only once.
    static func orthogonalized(_ x: Tensor, on tape: Tape) -> Tensor {
        var gram = tape.linear(x, x)
        var steps: [Tensor] = []
        for _ in 0..<5 {
            if let last = steps.last { gram = tape.matmul(tape.matmul(last, gram), last) }
            let step = tape.add(tape.scale(gram, by: -4.775), tape.scale(tape.matmul(gram, gram), by: 2.0315))
            for row in 0..<x.rows { unsafe step.base[row * x.rows + row] += 3.4445 }
            steps.append(step)
        }
        return tape.matmul(steps.dropFirst().reduce(steps[0]) { tape.matmul($1, $0) }, x)
    }
}
