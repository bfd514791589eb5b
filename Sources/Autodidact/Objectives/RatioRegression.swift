/// SPPO's regression loss: the squared distance of each sequence's log-ratio from its own target (arXiv:2405.00675).
///
/// L = (1/2N) Σᵢ wᵢ (ρᵢ − τᵢ)², where ρᵢ = log π(yᵢ) − log π_ref(yᵢ) is a sum over the trained tokens and the target τᵢ is the sequence's
/// `reward`, both in nats. N counts the sequences that train a token. Unlike a pairwise objective it sets an absolute target for each
/// response, not only an order. Metrics, unweighted means over sequences: `targets/distance`, |ρ − τ|, and
/// `targets/size`, |τ|, in nats a response.
///
/// ```swift
/// let batch = TrainingBatch([
///     TrainingSequence(context: [1], targets: [2, 3], reference: Logprobs([-1, -1]), reward: 0.5)  // half a nat above the reference
/// ])
/// print(RatioRegression().evaluate(batch, policy: [Logprobs([-1, -1])]).loss)  // 0.125
/// ```
public struct RatioRegression: Objective, Hashable, Codable {
    /// The regression.
    public init() {}

    /// Targets, as rewards, and reference logprobs.
    public var requirements: Set<ObjectiveRequirement> { [.reward, .referenceLogprobs] }

    /// A sequence's slopes follow from its own logprobs.
    public var isSeparable: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        precondition(policy.count == batch.sequences.count, "\(policy.count) logprob arrays for \(batch.sequences.count) sequences")
        let factor_N = LossNormalization.sequences.factors(for: batch)
        var loss = 0.0
        var (distance, size) = (RunningMean(), RunningMean())
        let slopes = batch.sequences.indices.map { i -> [Float] in
            let sequence = batch.sequences[i]
            guard factor_N[i] > 0 else { return sequence.targets.map { _ in 0 } }
            let target = Double(sequence.reward ?? .nan)
            let excess = SequenceLikelihood(sequence, policy[i]).logRatio - target  // ρ − τ
            distance.add(abs(excess))
            size.add(abs(target))
            let slope = factor_N[i] * Double(sequence.weight) * excess
            loss += slope * excess / 2
            return sequence.targets.indices.map { sequence.isTrained($0) ? Float(slope) : 0 }
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: ["targets/distance": distance.value, "targets/size": size.value])
    }
}
