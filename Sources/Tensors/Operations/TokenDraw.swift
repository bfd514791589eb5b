import CKernels
import Randomness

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

/// A draw that is to be made: from which row of which logits, how, and with which number of which random stream.
package struct TokenDraw: Sendable {
    private let logits: Tensor
    private let row: Int
    private let rule: DrawRule
    private let key: UInt64
    private let counter: Int
    /// The only tokens that may be drawn; nil allows all.
    private let allowed: [Int32]?

    /// A draw from a row of logits [T, V].
    package init(from logits: Tensor, row: Int, rule: DrawRule, key: UInt64, counter: Int, allowed: [Int32]? = nil) {
        (self.logits, self.row, self.rule, self.key, self.counter, self.allowed) = (logits, row, rule, key, counter, allowed)
    }

    /// Makes the draw.
    package func token(pool: BufferPool) -> DrawnToken {
        guard let allowed else { return logits.draw(row: row, rule: rule, key: key, counter: counter, pool: pool) }
        let all = unsafe logits.base + row * logits.width
        let few = Tensor(allowed.map { unsafe all[Int($0)] }, shape: [1, allowed.count])
        let chosen = few.draw(row: 0, rule: rule, key: key, counter: counter, pool: pool), token = allowed[Int(chosen.token)]
        return DrawnToken(token: token, logprob: logits.logprob(row: row, of: token), drawnLogprob: chosen.drawnLogprob)
    }
}

extension Tape {
    /// The results of independent work on rows of logits, in order, on all workers if there are any.
    ///
    /// A row is the smallest piece: its sums over the vocabulary have a fixed order.
    package func mapRows<Result: Sendable>(_ count: Int, _ body: @escaping @Sendable (Int) -> Result) -> [Result] {
        guard workers != nil && count > 1 else { return (0..<count).map(body) }
        return unsafe Array(unsafeUninitializedCapacity: count) { buffer, initialized in
            nonisolated(unsafe) let results = unsafe buffer
            share(count) { rows in
                for row in rows { unsafe results.initializeElement(at: row, to: body(row)) }
            }
            initialized = count
        }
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
        guard rule.temperature > 0 else {
            let token = unsafe ck_argmax(logits, V), total = unsafe ck_logsumexp(logits, V, 1)
            return unsafe DrawnToken(token: Int32(token), logprob: logits[token] - total, drawnLogprob: 0)
        }
        let inverse = 1 / rule.temperature
        let probabilities = pool.storage(V)
        let temperedTotal = unsafe ck_softmax(logits, V, inverse, probabilities.base)
        let total = rule.temperature == 1 ? temperedTotal : unsafe ck_logsumexp(logits, V, 1)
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

    /// Sets the probabilities outside top-k and top-p to zero; returns the sum of the rest.
    ///
    /// Ties keep the lower index.
    private static func truncate(_ probabilities: Storage, _ rule: DrawRule) -> Float {
        let values = probabilities.floats
        var order = descendingOrder(of: values)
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

    /// The indices of probabilities, the largest first and equal ones in order.
    ///
    /// A radix sort of their bits, which rise with the value: comparisons over a large vocabulary would take as long as the model's pass.
    private static func descendingOrder(of probabilities: [Float]) -> [Int] {
        var (order, next) = (Array(probabilities.indices), Array(probabilities.indices))
        for shift in stride(from: 0 as UInt32, to: 32, by: 8) {
            func digit(_ index: Int) -> Int { Int(~probabilities[index].magnitude.bitPattern >> shift & 0xff) }
            var starts = [Int](repeating: 0, count: 257)
            for index in probabilities.indices { starts[digit(index) + 1] += 1 }
            for digit in 1...256 { starts[digit] += starts[digit - 1] }
            for index in order {
                next[starts[digit(index)]] = index
                starts[digit(index)] += 1
            }
            swap(&order, &next)
        }
        return order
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
