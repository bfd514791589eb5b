import CKernels

/// The likely tokens of a softmax at one position, which hold all but a small part of its probability.
///
/// The gradient of a logprob at the head's input is the target's row of the head minus the mean of all rows under the softmax. With the
/// mean of these tokens alone, its error is at most the dropped probability times the largest distance between two rows.
struct LikelyTokens: Sendable {
    /// Rising.
    private(set) var tokens: [Int32] = []
    /// Their probabilities, scaled to a sum of 1.
    private var shares: [Float] = []

    /// The factor by which the least probability of a likely token is lowered until enough is kept.
    private static let step: Float = 16
    /// The rows of the head that are unpacked at a time.
    private static let block = 512

    /// The likely tokens among `count` logits, which leave out at most `tolerance` of the probability.
    init(_ logits: UnsafePointer<Float>, count: Int, logsumexp: Float, tolerance: Float) {
        var least = tolerance
        var kept: Float = 0
        // Tokens below `tolerance / count` cannot hold more than the tolerance together, whatever the rounding of the sum.
        while kept < 1 - tolerance && least > tolerance / Float(count) {
            least /= Self.step
            let limit = logsumexp + Float.logarithm(least)
            tokens.removeAll(keepingCapacity: true)
            // NaN passes too, and reaches the gradient.
            for token in 0..<count where unsafe !(logits[token] < limit) { tokens.append(Int32(token)) }
            shares = tokens.map { unsafe logits[Int($0)] - logsumexp }
            unsafe shares.withUnsafeMutableBufferPointer { unsafe ck_exp($0.count, $0.baseAddress, $0.baseAddress) }
            kept = Float(shares.reduce(0.0) { $0 + Double($1) })
        }
        shares = shares.map { $0 / kept }
    }

    /// Whether these rows have so few tokens that adding them one by one is faster than a matrix product.
    static func areFew(_ rows: [LikelyTokens], of vocabulary: Int) -> Bool {
        rows.reduce(0) { $0 + $1.tokens.count } <= rows.count * vocabulary / 32
    }

    /// Writes the gradient [n, C] of the targets' logprobs at the input of a frozen head, each times its slope.
    static func writeGradient(
        of rows: [LikelyTokens], targets: [Int32], slopes: UnsafePointer<Float>, head: FrozenMatrix,
        to gradient: UnsafeMutablePointer<Float>,
        on tape: Tape
    ) {
        nonisolated(unsafe) let (slopes, gradient) = unsafe (slopes, gradient)
        let C = head.columns
        tape.share(rows.count, floats: 32 * C) { own in
            for row in own {
                let target = Int(targets[row])
                unsafe head.read(target..<target + 1, into: gradient + row * C)
            }
        }
        var isUsed = [Bool](repeating: false, count: head.rows)
        for token in rows.lazy.flatMap(\.tokens) { isUsed[Int(token)] = true }
        let used = isUsed.indices.filter { isUsed[$0] }
        let weights = tape.pool.storage(block * C)
        for start in stride(from: 0, to: used.count, by: block) where !Cancellation.isCancelled {
            let part = Array(used[start...].prefix(block))
            tape.share(part.count, floats: 32 * C) { places in
                for place in places { unsafe head.read(part[place]..<part[place] + 1, into: weights.base + place * C) }
            }
            tape.share(rows.count, floats: C) { own in
                for row in own { unsafe rows[row].subtract(weights.base, of: part, width: C, from: gradient + row * C) }
            }
        }
        for row in rows.indices { unsafe ck_scale(C, slopes[row], gradient + row * C) }
    }

    /// Subtracts the weighted rows of those of its tokens that are among `part`, which is rising and lacks none between its ends.
    private func subtract(_ weights: UnsafePointer<Float>, of part: [Int], width: Int, from sum: UnsafeMutablePointer<Float>) {
        var place = 0
        for (token, share) in zip(tokens, shares) where token >= part[0] {
            if token > part[part.count - 1] { return }
            while part[place] < token { place += 1 }
            let row = unsafe weights + place * width
            for column in 0..<width { unsafe sum[column] -= share * row[column] }
        }
    }
}
