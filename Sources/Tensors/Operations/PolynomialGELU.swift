extension Tape {
    /// The function of `gelu` to within 3e-6, by a formula without calls that the compiler vectorises; for inference only.
    ///
    /// erfc(z) ≈ (1 + a₁z + … + a₆z⁶)⁻¹⁶ for z ≥ 0 (Abramowitz and Stegun, 7.1.28). Returns the shape of `x`; NaN gives NaN.
    package func polynomialGELU(_ x: Tensor) -> Tensor {
        precondition(!isRecording, "this GELU has no backward pass")
        let y = make(x.shape, requiresGradient: false)
        nonisolated(unsafe) let (input, output) = unsafe (x.base, y.base)
        shareFloats(x.count) { range in
            let (input, output) = unsafe (input + range.lowerBound, output + range.lowerBound)
            for i in 0..<range.count { unsafe output[i] = Self.gelu(of: input[i]) }
        }
        return y
    }

    /// gelu(gate) · up by the same formula, each row of `x` holding the gates and then the ups.
    ///
    /// `x`: [T, 2F]; returns [T, F].
    package func polynomialGeGLU(_ x: Tensor) -> Tensor {
        precondition(!isRecording, "this GELU has no backward pass")
        let F = x.width / 2
        let y = make([x.rows, F], requiresGradient: false)
        nonisolated(unsafe) let (input, output) = unsafe (x.base, y.base)
        share(x.rows, floats: 4 * F) { rows in
            for row in rows {
                let gates = unsafe input + 2 * row * F
                let results = unsafe output + row * F
                for i in 0..<F { unsafe results[i] = Self.gelu(of: gates[i]) * gates[F + i] }
            }
        }
        return y
    }

    /// x · Φ(x) = max(x, 0) − |x| · erfc(|x| / √2) / 2.
    @inline(__always) private static func gelu(of x: Float) -> Float {
        // Beyond 8 the second term is below the rounding error, and would become subnormal, which is slow.
        let size = x.magnitude < 8 ? x.magnitude : 8, z = size * 0.707_106_78
        var power: Float = 0.000_276_567_2 + z * 0.000_043_063_8
        power = 0.000_152_014_3 + z * power
        power = 0.009_270_527_2 + z * power
        power = 0.042_282_012_3 + z * power
        power = 0.070_523_078_4 + z * power
        power = 1 + z * power
        power *= power
        power *= power
        power *= power
        power *= power
        return (x < 0 ? 0 : x) - 0.5 * size / power
    }
}
