import Autodidact
import Foundation

/// The limits on the mismatch between sampler and trainer, and the action beyond them.
public struct MismatchLimits: Sendable, Hashable, Codable, CustomStringConvertible {
    /// The action when a limit is exceeded.
    public enum Action: String, Sendable, Hashable, Codable, CaseIterable {
        /// The reading is shown; training continues as if there were no difference.
        case show
        /// Recorded behavior logprobs are raised until no importance ratio trainer ÷ sampler is above `truncation`: objectives that weigh
        /// by ratios then begin with truncated importance weights. Those that weigh by none are refused.
        case truncate
        /// The run stops.
        case stop
    }

    /// The action when a limit is exceeded.
    public var action: Action
    /// The limit on mean |Δ|, nats.
    public var meanAbsolute: Double
    /// The limit on the largest |Δ|, nats.
    public var maximum: Double
    /// The limit on k3, nats.
    public var k3: Double
    /// The largest importance weight under `.truncate`.
    public var truncation: Float

    /// By default the run stops if the mean exceeds the error that is typical of low-precision samplers.
    public init(
        action: Action = .stop, meanAbsolute: Double = 0.05, maximum: Double = 3, k3: Double = 0.02, truncation: Float = 2
    ) {
        self.action = action
        self.meanAbsolute = meanAbsolute
        self.maximum = maximum
        self.k3 = k3
        self.truncation = truncation
    }

    /// Whether a reading exceeds one of the limits.
    public func arePassed(by reading: MismatchReading) -> Bool {
        reading.meanAbsolute > meanAbsolute || reading.maximum > maximum || reading.k3 > k3
    }

    /// A description for messages.
    public var description: String {
        "mean |Δ| \(meanAbsolute.inWords), largest \(maximum.inWords), k3 \(k3.inWords) nats"
    }
}

/// The mismatch between a sampler's logprobs and the trainer's, over the same sampled tokens.
///
/// δ = trainer − sampler, nats. k3 = exp(δ) − δ − 1 ≥ 0 is an estimate of KL(sampler ‖ trainer) over tokens that the sampler drew
/// (Schulman, "Approximating KL divergence", 2020). It is taken before anything is truncated.
public struct MismatchReading: Sendable, Hashable, Codable, CustomStringConvertible {
    /// Tokens compared.
    public let tokens: Int
    /// Mean |δ|.
    public let meanAbsolute: Double
    /// Largest |δ|.
    public let maximum: Double
    /// Mean k3.
    public let k3: Double

    /// A reading of no tokens.
    public static let none = MismatchReading(sampler: [], trainer: [])

    /// The reading of pairs of logprobs; those that are not finite make it infinite.
    public init(sampler: [Float], trainer: [Float]) {
        precondition(sampler.count == trainer.count, "\(sampler.count) and \(trainer.count) logprobs of the same tokens")
        var (sum, most, divergence) = (0.0, 0.0, 0.0)
        for (sampled, trained) in zip(sampler, trainer) {
            let difference = Double(trained) - Double(sampled)
            let size = difference.isFinite ? abs(difference) : .infinity
            sum += size
            most = max(most, size)
            divergence += size.isFinite ? expm1(difference) - difference : .infinity
        }
        tokens = sampler.count
        let count = Double(max(tokens, 1))
        (meanAbsolute, maximum, k3) = (sum / count, most, divergence / count)
    }

    private init(tokens: Int, meanAbsolute: Double, maximum: Double, k3: Double) {
        (self.tokens, self.meanAbsolute, self.maximum, self.k3) = (tokens, meanAbsolute, maximum, k3)
    }

    /// The reading of both readings' tokens together.
    public func merged(with other: MismatchReading) -> MismatchReading {
        let total = tokens + other.tokens
        guard total > 0 else { return self }
        let share = Double(tokens) / Double(total)
        func mean(_ path: KeyPath<MismatchReading, Double>) -> Double {
            if tokens == 0 { return other[keyPath: path] }
            return other.tokens == 0 ? self[keyPath: path] : share * self[keyPath: path] + (1 - share) * other[keyPath: path]
        }
        return MismatchReading(
            tokens: total, meanAbsolute: mean(\.meanAbsolute), maximum: max(maximum, other.maximum), k3: mean(\.k3))
    }

    /// By the names of `docs/reference/metrics.md`; empty if nothing was compared.
    var metrics: [String: Double] {
        tokens == 0 ? [:] : ["mismatch/mean": meanAbsolute, "mismatch/largest": maximum, "mismatch/k3": k3]
    }

    /// A description for messages.
    public var description: String {
        "mean |Δ| \(meanAbsolute.inWords), largest \(maximum.inWords), k3 \(k3.inWords) nats over \(tokens) tokens"
    }
}

/// A sampler's response to one fixed request, with the trainer's logprobs at that time; comparing two of them detects stale weights.
struct SamplerEvidence: Sendable, Hashable {
    /// The result of comparing draws with earlier ones.
    enum Finding: Sendable, Hashable {
        /// The sampler has new weights.
        case new
        /// The trainer has hardly moved since, so that nothing can be seen; the earlier draws are to be kept for the next comparison.
        case undecided
        /// The sampler reports the same logprobs as before, though the trainer has moved by so much, mean |Δ| in nats.
        case stale(Double)
    }

    /// Mean |Δ| that a sampler in a coarse format may round away, nats.
    private static let coarseness = 0.01
    /// The share of the trainer's movement that a sampler of new weights shows at least.
    private static let followed = 0.1

    /// Of each sample.
    let tokens: [[TokenID]]
    /// The sampler's logprobs of all tokens, nats.
    let sampler: [Float]
    /// The trainer's logprobs of all tokens, nats.
    let trainer: [Float]

    /// Compares the draws with earlier ones; other tokens mean other weights, or a service whose samples are not reproducible.
    func compared(with earlier: SamplerEvidence) -> Finding {
        guard tokens == earlier.tokens else { return .new }
        let moved = MismatchReading(sampler: earlier.trainer, trainer: trainer).meanAbsolute
        guard moved > Self.coarseness else { return .undecided }
        let follows = MismatchReading(sampler: earlier.sampler, trainer: sampler).meanAbsolute >= Self.followed * moved
        return follows ? .new : .stale(moved)
    }
}
