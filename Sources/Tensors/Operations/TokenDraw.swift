import CKernels
import Randomness
import Synchronization

/// The rule by which a token is sampled from logits: temperature, top-k and top-p.
public struct DrawRule: Sendable, Hashable {
    /// Divides the logits; 0 takes the most probable token.
    public let temperature: Float
    /// Keeps this many most probable tokens; 0 keeps all.
    public let topK: Int
    /// Keeps the fewest most probable tokens whose probabilities reach this sum; 1 keeps all.
    public let topP: Float

    /// A rule; temperature at least 0, top-k at least 0, top-p in (0, 1].
    public init(temperature: Float, topK: Int, topP: Float) {
        precondition(temperature >= 0 && topK >= 0 && topP > 0 && topP <= 1, "draw rule \(temperature), \(topK), \(topP)")
        self.temperature = temperature
        self.topK = topK
        self.topP = topP
    }
}

/// A draw that is to be made: from which row of logits, how, and with which number of which random stream.
package struct TokenDraw: Sendable {
    let row: Int
    let rule: DrawRule
    let key: UInt64
    let counter: Int

    /// The only tokens that may be drawn; nil allows all.
    let allowed: [Int32]?

    /// A draw from a row.
    package init(row: Int, rule: DrawRule, key: UInt64, counter: Int, allowed: [Int32]? = nil) {
        (self.row, self.rule, self.key, self.counter, self.allowed) = (row, rule, key, counter, allowed)
    }
}

/// A drawn token with its logprob under the model's own distribution and under the one it was drawn from, in nats.
package struct DrawnToken: Sendable {
    /// Its index.
    package let token: Int32
    /// Full vocabulary, temperature 1.
    package let logprob: Float
    /// After temperature and truncation; 0 if the choice was greedy.
    package let drawnLogprob: Float
}

extension Tensor {
    /// Draws from row `row` of logits [T, V] with the uniform number at `counter` of the stream `key`.
    package func draw(row: Int, rule: DrawRule, key: UInt64, counter: Int, pool: BufferPool) -> DrawnToken {
        let V = width
        let logits = unsafe base + row * V
        let total = unsafe ck_logsumexp(logits, V, 1)
        guard rule.temperature > 0 else {
            let token = unsafe ck_argmax(logits, V)
            return unsafe DrawnToken(token: Int32(token), logprob: logits[token] - total, drawnLogprob: 0)
        }
        let inverse = 1 / rule.temperature
        let probabilities = pool.storage(V)
        let temperedTotal = unsafe ck_softmax(logits, V, inverse, probabilities.base)
        let u = Philox.uniform(key: key, counter: UInt64(counter))
        var kept: Float = 1
        if rule.topK > 0 || rule.topP < 1 { kept = Self.truncate(probabilities, rule) }
        let token = unsafe ck_draw(probabilities.base, V, u)
        // At temperature 1 without truncation both logprobs are the same number, bit for bit.
        let drawn = unsafe rule.temperature == 1 ? logits[token] - total : logits[token] * inverse - temperedTotal
        withExtendedLifetime(probabilities) {}
        return unsafe DrawnToken(
            token: Int32(token), logprob: logits[token] - total, drawnLogprob: kept == 1 ? drawn : drawn - Float.logarithm(kept))
    }

    /// Makes some draws, on all workers if there are any.
    package func draw(_ draws: [TokenDraw], pool: BufferPool, workers: WorkerGroup?) -> [DrawnToken] {
        @Sendable func drawn(_ draw: TokenDraw) -> DrawnToken {
            guard let allowed = draw.allowed else {
                return self.draw(row: draw.row, rule: draw.rule, key: draw.key, counter: draw.counter, pool: pool)
            }
            let logits = unsafe base + draw.row * width
            let few = Tensor(allowed.map { unsafe logits[Int($0)] }, shape: [1, allowed.count])
            let chosen = few.draw(row: 0, rule: draw.rule, key: draw.key, counter: draw.counter, pool: pool)
            let token = allowed[Int(chosen.token)]
            return DrawnToken(token: token, logprob: logprob(row: draw.row, of: token), drawnLogprob: chosen.drawnLogprob)
        }
        guard let workers else { return draws.map(drawn) }
        let tokens = Mutex([DrawnToken?](repeating: nil, count: draws.count))
        workers.forEach(draws.count) { index in
            let token = drawn(draws[index])
            tokens.withLock { $0[index] = token }
        }
        return tokens.withLock { $0.compactMap(\.self) }
    }

    /// Sets the probabilities outside top-k and top-p to zero; returns the sum of the rest.
    ///
    /// Ties keep the lower index.
    private static func truncate(_ probabilities: Storage, _ rule: DrawRule) -> Float {
        let values = probabilities.floats
        var order = values.indices.sorted { (values[$0], $1) > (values[$1], $0) }
        if rule.topK > 0 { order = Array(order.prefix(rule.topK)) }
        if rule.topP < 1 {
            let mass = order.reduce(into: 0.0) { $0 += Double(values[$1]) }
            var sum = 0.0
            var count = 0
            while count < order.count && (count == 0 || sum < Double(rule.topP) * mass) {
                sum += Double(values[order[count]])
                count += 1
            }
            order = Array(order.prefix(count))
        }
        probabilities.fill(0)
        var kept = 0.0
        for index in order {
            probabilities.write([values[index]], at: index)
            kept += Double(values[index])
        }
        return Float(kept)
    }
}

/// A token and its logprob, nats.
public struct RankedToken: Sendable, Hashable {
    /// Its index.
    public let token: Int32
    /// Full vocabulary, temperature 1.
    public let logprob: Float

    /// A token with its logprob.
    public init(token: Int32, logprob: Float) {
        self.token = token
        self.logprob = logprob
    }
}

extension Tensor {
    /// The logprob of `token` at row `row` of logits [T, V], nats: bit for bit the one with which it would be drawn there.
    package func logprob(row: Int, of token: Int32) -> Float {
        precondition((0..<rows).contains(row) && (0..<width).contains(Int(token)), "token \(token) at row \(row) of logits \(shape)")
        let logits = unsafe base + row * width
        return unsafe logits[Int(token)] - ck_logsumexp(logits, width, 1)
    }

    /// The most probable tokens at row `row` of logits [T, V], at most `count`, the most probable first.
    ///
    /// Of equal ones the lower index comes first.
    package func mostProbable(_ count: Int, row: Int) -> [RankedToken] {
        precondition((0..<rows).contains(row), "row \(row) of logits \(shape)")
        let V = width
        let count = min(count, V)
        guard count > 0 else { return [] }
        let logits = unsafe base + row * V
        var best: [(token: Int, logit: Float)] = []
        for token in 0..<V {
            let logit = unsafe logits[token]
            if best.count == count {
                guard logit > best[count - 1].logit else { continue }
                best.removeLast()
            }
            var place = best.count
            while place > 0 && best[place - 1].logit < logit { place -= 1 }
            best.insert((token, logit), at: place)
        }
        let total = unsafe ck_logsumexp(logits, V, 1)
        return best.map { RankedToken(token: Int32($0.token), logprob: $0.logit - total) }
    }
}
