import CKernels
import Foundation
import Synchronization

extension Tape {
    /// RMS norm of each head with a shared gain, then rotation by its row's position: Qwen3's queries and keys.
    ///
    /// `x`: columns of [T, …] that hold whole heads; `gain`: [D]; `positions`: [T]; returns [T, heads · D].
    public func normRotate(_ x: Columns, gain: Tensor, epsilon: Float, positions: [Int32], table: RotaryTable) -> Tensor {
        let T = x.tensor.rows, D = table.headWidth, heads = x.width / D
        precondition(x.width % D == 0 && gain.count == D, "normRotate of \(x.width) columns with heads of \(D) and gain \(gain.shape)")
        precondition(positions.count == T, "\(positions.count) positions for \(T) rows")
        let angles = table.rows(for: positions)
        let y = make([T, x.width], requiresGradient: x.tensor.requiresGradient || gain.requiresGradient)
        let inverseRMS = pool.storage(T * heads)
        let (width, distance) = (x.width, x.stride)
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, gain, y) = unsafe (x.base, gain.base, y)
            share(T, floats: 2 * width) { rows in
                let t = rows.lowerBound
                unsafe ck_norm_rotate(
                    rows.count, heads, D, x + t * distance, distance, gain, epsilon, Array(positions[rows]), angles.cosines.base,
                    angles.sines.base, y + t * width, width, inverseRMS.base + t * heads)
            }
        }
        unsafe record(y) { [self] dy in
            let unwanted = wantsGradient(x.tensor) ? nil : pool.storage(x.tensor.count)
            nonisolated(unsafe) let dx = unsafe (unwanted?.base ?? zeroedGradient(of: x.tensor)) + x.start
            nonisolated(unsafe) let (input, gains, dy) = unsafe (x.base, gain.base, dy)
            unsafe shareRows(T, floats: 4 * width, summingInto: [gain]) { rows, sums in
                let t = rows.lowerBound
                unsafe ck_norm_rotate_backward(
                    rows.count, heads, D, input + t * distance, distance, gains, Array(positions[rows]), angles.cosines.base,
                    angles.sines.base, inverseRMS.base + t * heads, dy + t * width, width, dx + t * distance, distance, sums[0])
            }
            withExtendedLifetime(unwanted) {}
        }
        withExtendedLifetime((inverseRMS, angles)) {}
        return y
    }

    /// RMS norm of each head with a shared gain [D], where D is even.
    package func headNorm(_ x: Columns, gain: Tensor, epsilon: Float) -> Tensor {
        let table = RotaryTable(withoutRotation: 1, headWidth: gain.count)
        return normRotate(x, gain: gain, epsilon: epsilon, positions: Array(repeating: 0, count: x.tensor.rows), table: table)
    }

    /// Rotation of each head by its row's position, without a norm: queries and keys of Qwen2, Llama and Mistral.
    ///
    /// `x`: columns of [T, …] that hold whole heads; `positions`: [T]; returns [T, heads · D].
    public func rotate(_ x: Columns, positions: [Int32], table: RotaryTable) -> Tensor {
        let T = x.tensor.rows, D = table.headWidth, (width, distance) = (x.width, x.stride)
        precondition(x.width % D == 0, "rotate of \(x.width) columns with heads of \(D)")
        precondition(positions.count == T, "\(positions.count) positions for \(T) rows")
        let angles = table.rows(for: positions)
        let y = make([T, x.width], requiresGradient: x.tensor.requiresGradient)
        unsafe compute(y) { [self] y in
            nonisolated(unsafe) let (x, y) = unsafe (x.base, y)
            share(T, floats: 2 * width) { rows in
                unsafe ck_rotate(
                    rows.count, width / D, D, x + rows.lowerBound * distance, distance, Array(positions[rows]), angles.cosines.base,
                    angles.sines.base, y + rows.lowerBound * width, width)
            }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x.tensor) else { return }
            nonisolated(unsafe) let (dy, dx) = unsafe (dy, zeroedGradient(of: x.tensor) + x.start)
            share(T, floats: 3 * width) { rows in
                unsafe ck_rotate_backward(
                    rows.count, width / D, D, Array(positions[rows]), angles.cosines.base, angles.sines.base, dy + rows.lowerBound * width,
                    width, dx + rows.lowerBound * distance, distance)
            }
        }
        withExtendedLifetime((x, angles)) {}
        return y
    }
}

/// A RoPE scaling: the change of rotary frequencies by which a model takes longer sequences than it was first trained on.
public enum RotaryScaling: Sendable, Hashable {
    /// Not at all.
    case none
    /// Every frequency is divided by `factor` (arXiv:2306.15595).
    case linear(factor: Double)
    /// Llama 3.1 (arXiv:2407.21783): of a wave that turns more than `highFrequencyFactor` times within `originalPositions` the frequency
    /// stays, of one that turns less than `lowFrequencyFactor` times it is divided by `factor`, and in between it goes linearly, in turns,
    /// from one to the other.
    case llama3(factor: Double, lowFrequencyFactor: Double, highFrequencyFactor: Double, originalPositions: Int)

    /// Radians for each position of each pair of a head: θ^(−2i/D), scaled, in double precision.
    public func frequencies(theta: Double, headWidth: Int) -> [Double] {
        let plain = (0..<headWidth / 2).map { pow(theta, -2 * Double($0) / Double(headWidth)) }
        switch self {
        case .none: return plain
        case .linear(let factor): return plain.map { $0 / factor }
        case .llama3(let factor, let low, let high, let originalPositions):
            return plain.map { frequency in
                let turns = Double(originalPositions) * frequency / (2 * .pi)
                // The share that keeps its frequency; if both limits are equal, the step between them.
                let kept = high > low ? min(max((turns - low) / (high - low), 0), 1) : (turns > low ? 1 : 0)
                return frequency * (kept + (1 - kept) / factor)
            }
        }
    }
}

/// Cosines and sines of the rotary position embedding (arXiv:2104.09864), for pairs made of the two halves of a head.
///
/// A model may allow a hundred thousand positions and more; the table holds as many as were asked for so far, rounded up.
public final class RotaryTable: Sendable {
    /// How many positions it covers.
    public let positions: Int
    /// The width of a head.
    public let headWidth: Int
    private let frequencies: [Double]
    private let filled: Mutex<Rows>

    /// The first `count` positions, each of both [count, D/2].
    struct Rows: Sendable {
        let count: Int
        let cosines: Storage
        let sines: Storage
    }

    /// Angles position · θ^(−2i/D), scaled, computed in double precision.
    public convenience init(positions: Int, headWidth: Int, theta: Double, scaling: RotaryScaling = .none) {
        self.init(positions: positions, headWidth: headWidth, frequencies: scaling.frequencies(theta: theta, headWidth: headWidth))
    }

    /// Angles of zero, which leave their input unchanged.
    public convenience init(withoutRotation positions: Int, headWidth: Int) {
        self.init(positions: positions, headWidth: headWidth, frequencies: [])
    }

    /// Angles by the radians for each position of a head's first pairs; its other pairs are not rotated.
    package init(positions: Int, headWidth: Int, frequencies: [Double]) {
        // The kernel's backward pass holds one head on the stack: WIDEST_HEAD in norm.h.
        precondition(headWidth % 2 == 0 && headWidth <= 512, "a rotary head needs an even width of at most 512, not \(headWidth)")
        self.positions = positions
        self.headWidth = headWidth
        self.frequencies = frequencies + Array(repeating: 0, count: headWidth / 2 - frequencies.count)
        filled = Mutex(Rows(count: 0, cosines: Storage(count: 0), sines: Storage(count: 0)))
    }

    /// Rows that cover all of `wanted`; every one of them must be below `positions`.
    func rows(for wanted: [Int32]) -> Rows {
        let last = wanted.max() ?? 0
        precondition(Int(last) < positions && wanted.allSatisfy { $0 >= 0 }, "a position is outside 0..<\(positions)")
        return filled.withLock { rows in
            if rows.count <= Int(last) { rows = grown(rows, toHold: Int(last) + 1) }
            return rows
        }
    }

    /// Twice as many rows at least, so that a sequence that grows by one position after another seldom pays.
    ///
    /// Rows that a tape still holds stay as they are.
    private func grown(_ old: Rows, toHold count: Int) -> Rows {
        let half = headWidth / 2, count = min(positions, max(count, 2 * old.count, 256))
        let cosines = Storage(count: count * half), sines = Storage(count: count * half)
        unsafe cosines.base.update(from: old.cosines.base, count: old.count * half)
        unsafe sines.base.update(from: old.sines.base, count: old.count * half)
        for position in old.count..<count {
            for i in 0..<half {
                let angle = Double(position) * frequencies[i]
                unsafe cosines.base[position * half + i] = Float(cos(angle))
                unsafe sines.base[position * half + i] = Float(sin(angle))
            }
        }
        return Rows(count: count, cosines: cosines, sines: sines)
    }
}
