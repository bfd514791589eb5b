import CKernels

extension Tape {
    /// The function of `gelu` to within 3e-6, by a formula without exponentials; for inference only.
    ///
    /// Returns the shape of `x`; NaN gives NaN.
    package func polynomialGELU(_ x: Tensor) -> Tensor { polynomialGELU(x, isGated: false) }

    /// gelu(gate) · up by the same formula, each row of `x` holding the gates and then the ups.
    ///
    /// `x`: [T, 2F]; returns [T, F].
    package func polynomialGeGLU(_ x: Tensor) -> Tensor { polynomialGELU(x, isGated: true) }

    private func polynomialGELU(_ x: Tensor, isGated: Bool) -> Tensor {
        precondition(!isRecording, "this GELU has no backward pass")
        let width = x.width
        let F = isGated ? width / 2 : width
        let y = make(x.shape.dropLast() + [F], requiresGradient: false)
        nonisolated(unsafe) let input = unsafe x.base
        nonisolated(unsafe) let output = unsafe y.base
        share(x.rows, floats: 4 * F) { rows in
            unsafe ck_polynomial_gelu(rows.count, F, isGated ? 1 : 0, input + rows.lowerBound * width, output + rows.lowerBound * F)
        }
        return y
    }
}
