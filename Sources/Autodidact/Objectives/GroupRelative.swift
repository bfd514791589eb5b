import Foundation

/// The GRPO family of losses: a clipped surrogate per token plus a KL penalty, on group advantages (arXiv:2402.03300).
///
/// L = (1/Z) Σᵢ wᵢ Σₜ [ −min(rᵢₜAᵢₜ, clip(rᵢₜ, 1−low, 1+high)Aᵢₜ) + β·κᵢₜ·k3ᵢₜ ], r = π/π_behavior (its eq. 3), κ the token's KL
/// weight (1 in the paper). Advantages come with the sequences: `groupNormalized` for GRPO and DAPO, `centered` for Dr. GRPO. Variants:
/// DAPO (arXiv:2503.14476) has `clipHigh` 0.28 and `.tokens`; Dr. GRPO (arXiv:2503.20783) `.constant(longest completion)`; the GRPO paper
/// trains with β = 0.04.
///
/// Metrics are means over all trained tokens before clipping and weighting: `ratio/mean`, `clip_ratio/low_mean` and
/// `clip_ratio/high_mean` (shares of tokens that are clipped), `entropy_proxy` (mean −logprob, nats) and, if there are
/// reference logprobs, `kl` (k3, nats).
///
/// ```swift
/// let examples = groups.enumerated().flatMap { group, episodes in
///     zip(episodes, groupNormalized(episodes.map(\.verdict.reward))).map { TrainingExample($0, advantage: Float($1), group: group) }
/// }
/// let dapo = GroupRelative(clipHigh: 0.28, normalization: .tokens)
/// try await workshop.step(on: examples, objective: dapo, optimizer: OptimizerParameters(learningRate: 1e-5))
/// ```
public struct GroupRelative: Objective, Hashable, Codable {
    /// How far the ratio may fall below 1.
    public let clipLow: Double
    /// How far the ratio may rise above 1.
    public let clipHigh: Double
    /// β, the weight of the KL to the reference; 0 needs no reference.
    public let klCoefficient: Double
    /// The divisor of the sum of token losses.
    public let normalization: LossNormalization

    /// Creates the objective; the defaults are the paper's clip range and normalisation, without a KL penalty.
    public init(
        clipLow: Double = 0.2, clipHigh: Double = 0.2, klCoefficient: Double = 0, normalization: LossNormalization = .sequenceMean
    ) {
        precondition(clipLow >= 0 && clipHigh >= 0, "clip bounds \(clipLow), \(clipHigh) must not be negative")
        self.clipLow = clipLow
        self.clipHigh = clipHigh
        self.klCoefficient = klCoefficient
        self.normalization = normalization
    }

    /// Advantages and behavior logprobs, plus reference logprobs if there is a KL penalty.
    public var requirements: Set<ObjectiveRequirement> {
        klCoefficient == 0 ? [.advantages, .behaviorLogprobs] : [.advantages, .behaviorLogprobs, .referenceLogprobs]
    }

    /// A token's slope follows from its own logprob.
    public var isSeparable: Bool { true }

    /// The clipped surrogate; nil with a KL penalty, or if a negative weight would flip the side on which an advantage is clipped.
    public func surrogate(of batch: TrainingBatch) -> TokenSurrogate? {
        guard klCoefficient == 0, batch.sequences.allSatisfy({ $0.weight >= 0 }) else { return nil }
        requireInputs(of: batch)
        let coefficients = batch.coefficients(normalization) { sequence, t in sequence.advantages[t] }
        return TokenSurrogate(.clippedRatio(low: clipLow, high: clipHigh), coefficients: coefficients)
    }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        let surrogate = ClippedSurrogate(low: clipLow, high: clipHigh)
        var ratios = RunningMean()
        var low = RunningMean()
        var high = RunningMean()
        var entropy = RunningMean()
        var kl = RunningMean()
        let (loss, slopes) = batch.sum(over: policy, normalization: normalization) { sequence, t, logprob in
            // `requireInputs` has already trapped if behavior logprobs are missing; a ratio of 1 is never assumed.
            let behavior = sequence.behavior.map { Double($0.values[t]) } ?? .nan
            let parts = surrogate.evaluate(logprob, behavior: behavior, advantage: Double(sequence.advantages[t]))
            ratios.add(parts.ratio)
            low.add(parts.clippedLow)
            high.add(parts.clippedHigh)
            entropy.add(-logprob)
            guard let (k3, penalty) = sequence.klPenalty(at: t, logprob: logprob, coefficient: klCoefficient) else { return parts.token }
            kl.add(k3)
            return parts.token + penalty
        }
        var metrics = [
            "ratio/mean": ratios.value, "clip_ratio/low_mean": low.value, "clip_ratio/high_mean": high.value,
            "entropy_proxy": entropy.value,
        ]
        if !kl.isEmpty { metrics["kl"] = kl.value }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: metrics)
    }
}

/// The clipped surrogate of one token, with separate lower and upper bounds.
///
/// PPO, arXiv:1707.06347, eq. 7; two bounds: DAPO's clip-higher, arXiv:2503.14476, eq. 10. Logprobs in nats; bounds ≥ 0, unitless. A
/// NaN or infinite ratio propagates into loss and slope, except that both are 0 at advantage 0.
struct ClippedSurrogate {
    /// The ratio may fall to 1 − `low` before a negative advantage stops counting.
    let low: Double
    /// The ratio may rise to 1 + `high` before a positive advantage stops counting.
    let high: Double

    /// Loss and slope, the ratio π/π_behavior, and whether either bound clipped it.
    func evaluate(
        _ logprob: Double, behavior: Double, advantage: Double
    ) -> (token: TokenLoss, ratio: Double, clippedLow: Bool, clippedHigh: Bool) {
        let ratio = exp(logprob - behavior)
        let clippedLow = advantage < 0 && ratio < 1 - low
        let clippedHigh = advantage > 0 && ratio > 1 + high
        let token: TokenLoss =
            if advantage == 0 {
                TokenLoss(loss: 0, slope: 0)
            } else if clippedLow {
                TokenLoss(loss: -(1 - low) * advantage, slope: 0)
            } else if clippedHigh {
                TokenLoss(loss: -(1 + high) * advantage, slope: 0)
            } else {
                TokenLoss(loss: -ratio * advantage, slope: -ratio * advantage)
            }
        return (token, ratio, clippedLow, clippedHigh)
    }
}
