import CKernels

/// A copy of a frozen head in 8 bits, which finds the likely tokens; only their logits are computed with the head itself.
///
/// The other tokens hold at most `tolerance` of the screened probability. If rounding moves no logit by more than δ, the softmax over
/// all tokens at temperature 1 is within `tolerance` · e^δ · (e^δ − 1) of the true one, in total variation.
struct HeadScreen: Sendable {
    private let head: FrozenMatrix
    private let rounded: FrozenMatrix
    private let tolerance: Float

    init(_ head: FrozenMatrix, tolerance: Float) {
        (self.head, self.tolerance) = (head, tolerance)
        rounded = FrozenMatrix(rows: head.rows, columns: head.columns, form: .int8, precision: .fastest)
        let panel = Int(CK_PANEL), values = Storage(count: panel * head.columns)
        for first in stride(from: 0, to: head.rows, by: panel) {
            let rows = first..<min(first + panel, head.rows)
            unsafe head.read(rows, into: values.base)
            unsafe rounded.write(values.base, rows: rows)
        }
        withExtendedLifetime(values) {}
    }

    /// Writes the logits [M, V] of hidden states; a row's bits do not depend on the other rows.
    func writeLogits(M: Int, of hidden: UnsafePointer<Float>, stride: Int, into logits: UnsafeMutablePointer<Float>, on tape: Tape) {
        unsafe rounded.multiply(M: M, hidden, stride: stride, .transposed, into: logits, addend: nil, on: tape)
        nonisolated(unsafe) let (hidden, logits) = unsafe (hidden, logits)
        let (V, C) = (head.rows, head.columns)
        tape.share(M, floats: 2 * V) { [pool = tape.pool] rows in
            let weights = pool.storage(C)
            for row in rows {
                let (state, own) = unsafe (hidden + row * stride, logits + row * V)
                for token in unsafe LikelyTokens(own, count: V, logsumexp: ck_logsumexp(own, V, 1), tolerance: tolerance).tokens {
                    unsafe head.read(Int(token)..<Int(token) + 1, into: weights.base)
                    var sum: Float = 0
                    for column in 0..<C { unsafe sum += state[column] * weights.base[column] }
                    unsafe own[Int(token)] = sum
                }
            }
            withExtendedLifetime(weights) {}
        }
    }
}

extension Tensor {
    /// The same frozen head, whose logits are screened (`HeadScreen`).
    package func screened(tolerance: Float) -> Tensor {
        guard let frozen, let parameterOffset, let parameters else { preconditionFailure("only a frozen head is screened") }
        return Tensor(frozen, parameterOffset: parameterOffset, parameters: parameters, screen: HeadScreen(frozen, tolerance: tolerance))
    }
}
