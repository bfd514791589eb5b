import CKernels
import Foundation
public import Randomness

extension Tape {
    /// y[i] = value(x[i]); its gradient is dy[i] · slope(x[i], y[i]).
    func map(
        _ x: Tensor, _ value: (Float) -> Float, slope: @escaping (_ x: Float, _ y: Float) -> Float
    ) -> Tensor {
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for i in 0..<x.count { unsafe output[i] = value(input[i]) }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let input = unsafe x.base, output = unsafe y.base
            accumulate(gradient(of: x), x.count) { i in unsafe dy[i] * slope(input[i], output[i]) }
            withExtendedLifetime((x, y)) {}
        }
        return y
    }

    /// z[i] = value(x[i], y[i]); the gradients are dz[i] times the two slopes.
    ///
    /// `x` and `y` may be one tensor.
    func combine(
        _ x: Tensor, _ y: Tensor, _ value: (_ x: Float, _ y: Float) -> Float, xSlope: @escaping (_ x: Float, _ y: Float) -> Float,
        ySlope: @escaping (_ x: Float, _ y: Float) -> Float
    ) -> Tensor {
        precondition(x.shape == y.shape, "shapes \(x.shape) and \(y.shape) differ")
        let z = make(x.shape, requiresGradient: x.requiresGradient || y.requiresGradient)
        let left = unsafe x.base, right = unsafe y.base, output = unsafe z.base
        for i in 0..<x.count { unsafe output[i] = value(left[i], right[i]) }
        unsafe record(z) { [self] dz in
            let left = unsafe x.base, right = unsafe y.base
            if wantsGradient(x) { accumulate(gradient(of: x), x.count) { i in unsafe dz[i] * xSlope(left[i], right[i]) } }
            if wantsGradient(y) { accumulate(gradient(of: y), y.count) { i in unsafe dz[i] * ySlope(left[i], right[i]) } }
            withExtendedLifetime((x, y)) {}
        }
        return z
    }

    /// Adds contribution(i) to each of a gradient's `count` floats; sets them if nothing has arrived yet.
    func accumulate(_ slot: GradientSlot, _ count: Int, _ contribution: (Int) -> Float) {
        let target = unsafe slot.base
        if slot.isFresh {
            for i in 0..<count { unsafe target[i] = contribution(i) }
        } else {
            for i in 0..<count { unsafe target[i] += contribution(i) }
        }
        withExtendedLifetime(slot) {}
    }
}

extension Float {
    static func logarithm(_ x: Float) -> Float { log(x) }
}

extension Tape {
    /// x + y, element by element.
    ///
    /// Both of one shape, which is returned.
    ///
    /// Empty gives empty; infinite and NaN follow IEEE 754 (∞ − ∞ is NaN).
    public func add(_ x: Tensor, _ y: Tensor) -> Tensor {
        combine(x, y, { $0 + $1 }, xSlope: { _, _ in 1 }, ySlope: { _, _ in 1 })
    }
}

extension Tape {
    /// x − y, element by element.
    ///
    /// Both of one shape, which is returned.
    ///
    /// Empty gives empty; infinite and NaN follow IEEE 754 (∞ − ∞ is NaN).
    public func subtract(_ x: Tensor, _ y: Tensor) -> Tensor {
        combine(x, y, { $0 - $1 }, xSlope: { _, _ in 1 }, ySlope: { _, _ in -1 })
    }
}

extension Tape {
    /// x · y, element by element.
    ///
    /// Both of one shape, which is returned.
    ///
    /// Empty gives empty; infinite and NaN follow IEEE 754 (0 · ∞ is NaN).
    public func multiply(_ x: Tensor, _ y: Tensor) -> Tensor {
        combine(x, y, { $0 * $1 }, xSlope: { $1 }, ySlope: { x, _ in x })
    }
}

extension Tape {
    /// x · factor, element by element; the factor is a constant.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty; infinite and NaN follow IEEE 754.
    public func scale(_ x: Tensor, by factor: Float) -> Tensor {
        map(x, { $0 * factor }, slope: { _, _ in factor })
    }

    /// x + distance, element by element; the distance is a constant.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty; infinite and NaN follow IEEE 754.
    public func shift(_ x: Tensor, by distance: Float) -> Tensor {
        map(x, { $0 + distance }, slope: { _, _ in 1 })
    }

    /// −x, element by element.
    ///
    /// Returns the shape of `x`; NaN stays NaN.
    public func negate(_ x: Tensor) -> Tensor {
        map(x, { -$0 }, slope: { _, _ in -1 })
    }
}

extension Tape {
    /// e to the power x, element by element.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, NaN gives NaN; below −87.3 (and for −∞) the result is 0, above 88.37 it stays at 2.4·10³⁸.
    public func exp(_ x: Tensor) -> Tensor {
        let count = x.count
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        unsafe ck_exp(count, x.base, y.base)
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let output = unsafe y.base
            accumulate(gradient(of: x), count) { i in unsafe dy[i] * output[i] }
            withExtendedLifetime(y) {}
        }
        return y
    }
}

extension Tape {
    /// The natural logarithm, element by element.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, 0 gives −∞ (with slope ∞), a negative number or NaN gives NaN.
    public func log(_ x: Tensor) -> Tensor {
        map(x, { Float.logarithm($0) }, slope: { x, _ in 1 / x })
    }
}

extension Tape {
    /// The larger of x and 0, element by element; the slope at 0 is 0.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, −∞ gives 0, NaN gives NaN.
    public func relu(_ x: Tensor) -> Tensor {
        // Written so that NaN fails the comparison and passes through.
        map(x, { $0 <= 0 ? 0 : $0 }, slope: { x, _ in x <= 0 ? 0 : 1 })
    }
}

extension Tape {
    /// x · Φ(x) with the normal distribution's Φ, exactly and not by the tanh formula (arXiv:1606.08415).
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, ∞ gives ∞, NaN gives NaN; −∞ gives NaN, since it is ∞ · 0.
    public func gelu(_ x: Tensor) -> Tensor {
        func cumulative(_ x: Float) -> Float { 0.5 * Foundation.erfc(-x * Float(0.5).squareRoot()) }
        // 1/√(2π)
        let height: Float = 0.398_942_28
        return map(x, { $0 * cumulative($0) }, slope: { x, _ in cumulative(x) + x * height * Foundation.exp(-0.5 * x * x) })
    }
}

extension Tape {
    /// 1 / (1 + e^−x), element by element.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, −∞ gives 0 and ∞ gives 1 (with slope 0), NaN gives NaN.
    public func sigmoid(_ x: Tensor) -> Tensor {
        map(x, { 1 / (1 + Foundation.exp(-$0)) }, slope: { _, y in y * (1 - y) })
    }
}

extension Tape {
    /// log(1 + e^x), element by element, without overflow.
    package func softplus(_ x: Tensor) -> Tensor {
        map(x, { max($0, 0) + log1p(Foundation.exp(-abs($0))) }, slope: { x, _ in 1 / (1 + Foundation.exp(-x)) })
    }
}

extension Tape {
    /// The hyperbolic tangent, element by element.
    ///
    /// Returns the shape of `x`.
    ///
    /// Empty gives empty, ±∞ gives ±1 (with slope 0), NaN gives NaN.
    public func tanh(_ x: Tensor) -> Tensor {
        map(x, { Foundation.tanh($0) }, slope: { _, y in 1 - y * y })
    }
}

extension Tape {
    /// Zeroes each element with probability `probability` and multiplies the others by 1 / (1 − probability) (arXiv:1207.0580).
    ///
    /// Element i is dropped if the uniform number at i of the stream of `seed` lies below `probability`: the mask is a function of
    /// key and position. On a tape that does not record, or at probability 0, `x` itself is returned.
    /// A dropped element is 0 even if it was infinite or NaN. Empty gives empty.
    public func dropout(_ x: Tensor, probability: Float, seed: SeedTree) -> Tensor {
        precondition(probability >= 0 && probability < 1, "a dropout probability of \(probability) is outside 0..<1")
        guard isRecording && probability > 0 else { return x }
        let count = x.count, key = seed.key, factor = 1 / (1 - probability)
        func isKept(_ i: Int) -> Bool { Philox.uniform(key: key, counter: UInt64(i)) >= probability }
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for i in 0..<count { unsafe output[i] = isKept(i) ? input[i] * factor : 0 }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            accumulate(gradient(of: x), count) { i in unsafe isKept(i) ? dy[i] * factor : 0 }
        }
        return y
    }
}

extension Tape {
    /// Adds a bias to each row of a product, in place; `addRow` is the same with memory of its own.
    ///
    /// `y`: [T, N], made by an operation of this tape whose backward pass does not look at its result, such as `linear`, and not read
    /// yet; `bias`: [N]; returns `y`.
    ///
    /// The bias' gradient is the sum of the rows, in order.
    package func adding(bias: Tensor, to y: Tensor) -> Tensor {
        let T = y.rows, N = y.width
        precondition(bias.shape == [N], "a bias for \(y.shape) has shape [\(N)], not \(bias.shape)")
        precondition(y.parameterOffset == nil, "a bias would be added to a parameter in place")
        precondition(y.requiresGradient || !wantsGradient(bias), "a bias learns beside a result that has no gradient")
        nonisolated(unsafe) let (vector, rows) = unsafe (bias.base, y.base)
        share(T, floats: N) { for row in $0 { unsafe ck_add(N, vector, rows + row * N) } }
        unsafe recordAddition(to: y) { [self] dy in
            guard wantsGradient(bias) else { return }
            unsafe scatter(dy, width: N, onto: Array(repeating: 0, count: T), of: zeroedGradient(of: bias))
        }
        return y
    }
}

extension Tape {
    /// Adds a vector to each row: a bias.
    ///
    /// `x`: […, C]; `row`: [C]; returns the shape of `x`.
    ///
    /// No rows give none (and a zero gradient of `row`); infinite and NaN follow IEEE 754.
    public func addRow(_ x: Tensor, _ row: Tensor) -> Tensor {
        broadcast(x, row, { $0 + $1 }, xSlope: { _, _ in 1 }, rowSlope: { _, _ in 1 })
    }

    /// Multiplies each row by a vector, element by element: a gain.
    ///
    /// `x`: […, C]; `row`: [C]; returns the shape of `x`.
    ///
    /// No rows give none (and a zero gradient of `row`); infinite and NaN follow IEEE 754.
    public func multiplyRow(_ x: Tensor, _ row: Tensor) -> Tensor {
        broadcast(x, row, { $0 * $1 }, xSlope: { $1 }, rowSlope: { x, _ in x })
    }

    /// y[t, c] = value(x[t, c], row[c]).
    ///
    /// The row's gradient is summed over t in Double, in order.
    private func broadcast(
        _ x: Tensor, _ row: Tensor, _ value: (_ x: Float, _ row: Float) -> Float,
        xSlope: @escaping (_ x: Float, _ row: Float) -> Float, rowSlope: @escaping (_ x: Float, _ row: Float) -> Float
    ) -> Tensor {
        let T = x.rows, C = x.width
        precondition(row.shape == [C], "a row for \(x.shape) has shape [\(C)], not \(row.shape)")
        let y = make(x.shape, requiresGradient: x.requiresGradient || row.requiresGradient)
        let input = unsafe x.base, vector = unsafe row.base, output = unsafe y.base
        for t in 0..<T {
            for c in 0..<C { unsafe output[t * C + c] = value(input[t * C + c], vector[c]) }
        }
        unsafe record(y) { [self] dy in
            let input = unsafe x.base, vector = unsafe row.base
            if wantsGradient(x) {
                accumulate(gradient(of: x), T * C) { i in unsafe dy[i] * xSlope(input[i], vector[i % C]) }
            }
            if wantsGradient(row) {
                accumulate(gradient(of: row), C) { c in
                    var sum = 0.0
                    for t in 0..<T {
                        let i = t * C + c
                        unsafe sum += Double(dy[i]) * Double(rowSlope(input[i], vector[c]))
                    }
                    return Float(sum)
                }
            }
            withExtendedLifetime((x, row)) {}
        }
        return y
    }
}
