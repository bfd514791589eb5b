import Foundation

/// The KTO loss, over single responses labelled good or bad (arXiv:2402.01306, §4).
///
/// L = (1/N) Σ w (λ_y − v), with v = λ_D σ(β(ρ − z₀)) for a good response and λ_U σ(β(z₀ − ρ)) for a bad one. ρ = log π(y) − log π_ref(y)
/// is a sum over the trained tokens, in nats; N counts the sequences that train a token. A sequence is good if its `reward` is above 0.
/// With a `labelDoubt` a, its loss is (1 − a) times that plus a times the loss under the opposite label.
///
/// The reference point z₀ ≥ 0 measures how far the policy has moved on arbitrary responses: it is the paper's estimate of KL(π ‖ π_ref),
/// which carries no gradient. It is specific to one step, so the caller supplies it.
///
/// Metrics, unweighted means over the sequences of a label, and absent if there are none: `rewards/chosen`, `rewards/rejected` (β·ρ of
/// good and bad ones), `logps/chosen`, `logps/rejected` (nats a sequence). `rewards/reference` is β·z₀.
///
/// ```swift
/// let batch = TrainingBatch([
///     TrainingSequence(context: [1], targets: [2, 3], reference: Logprobs([-1, -1]), reward: 1)
/// ])
/// print(KahnemanTversky().evaluate(batch, policy: [Logprobs([-1, -1])]).loss)  // 0.5: neither liked nor disliked yet
/// ```
public struct KahnemanTversky: Objective, Hashable, Codable {
    /// β: how quickly the value function saturates.
    public let beta: Double
    /// λ_D: the weight of a good response.
    public let goodWeight: Double
    /// λ_U: the weight of a bad response.
    public let badWeight: Double
    /// z₀, in nats a response.
    public let referencePoint: Double

    /// Creates the objective; the defaults are the paper's values, for a policy that still equals its reference.
    public init(beta: Double = 0.1, goodWeight: Double = 1, badWeight: Double = 1, referencePoint: Double = 0) {
        precondition(beta > 0 && goodWeight >= 0 && badWeight >= 0, "β \(beta), λ \(goodWeight) and \(badWeight) must not be negative")
        precondition(referencePoint >= 0, "the reference point \(referencePoint) must not be negative")
        (self.beta, self.goodWeight, self.badWeight, self.referencePoint) = (beta, goodWeight, badWeight, referencePoint)
    }

    /// Labels, as rewards, and reference logprobs.
    public var requirements: Set<ObjectiveRequirement> { [.reward, .referenceLogprobs] }

    /// A sequence's slopes follow from its own logprobs.
    public var isSeparable: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        precondition(policy.count == batch.sequences.count, "\(policy.count) logprob arrays for \(batch.sequences.count) sequences")
        let factor_N = LossNormalization.sequences.factors(for: batch)
        var (loss, rewards, logprobs) = (0.0, [true: RunningMean(), false: RunningMean()], [true: RunningMean(), false: RunningMean()])
        let slopes = batch.sequences.indices.map { i -> [Float] in
            let sequence = batch.sequences[i]
            guard factor_N[i] > 0 else { return sequence.targets.map { _ in 0 } }
            let (likelihood, isGood) = (SequenceLikelihood(sequence, policy[i]), (sequence.reward ?? 0) > 0)
            rewards[isGood]?.add(beta * likelihood.logRatio)
            logprobs[isGood]?.add(likelihood.logprob)
            let (stated, other) = (part(likelihood.logRatio, isGood: isGood), part(likelihood.logRatio, isGood: !isGood))
            let (doubt, scale) = (Double(sequence.labelDoubt), factor_N[i] * Double(sequence.weight))
            loss += scale * ((1 - doubt) * stated.loss + doubt * other.loss)
            let slope = Float(scale * ((1 - doubt) * stated.slope + doubt * other.slope))
            return sequence.targets.indices.map { sequence.isTrained($0) ? slope : 0 }
        }
        var metrics = ["rewards/reference": beta * referencePoint]
        for (isGood, name) in [(true, "chosen"), (false, "rejected")] {
            metrics["rewards/" + name] = rewards[isGood]?.known
            metrics["logps/" + name] = logprobs[isGood]?.known
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: metrics)
    }

    /// λ_y − v of a response, and its derivative by ρ.
    private func part(_ logRatio: Double, isGood: Bool) -> TokenLoss {
        let (weight, sign) = isGood ? (goodWeight, 1.0) : (badWeight, -1.0)
        let value = 1 / (1 + exp(-sign * beta * (logRatio - referencePoint)))
        return TokenLoss(loss: weight * (1 - value), slope: -sign * weight * beta * value * (1 - value))
    }
}
