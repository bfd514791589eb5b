import Foundation

/// The negative entropy of the policy, estimated from sampled tokens alone, so that an entropy bonus runs on every backend.
///
/// A token's loss is r·(log π − 1) + 1 with r = π/π_behavior. Over the tokens that the behavior policy draws, its mean is −H(π), and the
/// mean of its gradient is −∇H(π). The metric `entropy_proxy` is the mean −logprob, in nats.
public struct SampledEntropy: Objective, Hashable {
    /// The divisor of the sum of token losses.
    public let normalization: LossNormalization

    /// Creates the objective.
    public init(normalization: LossNormalization = .tokens) { self.normalization = normalization }

    /// Behavior logprobs.
    public var requirements: Set<ObjectiveRequirement> { [.behaviorLogprobs] }

    /// A token's slope follows from its own logprob.
    public var isSeparable: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        var entropy = RunningMean()
        let (loss, slopes) = batch.sum(over: policy, normalization: normalization) { sequence, t, logprob in
            let ratio = exp(logprob - Double(sequence.behavior?.values[t] ?? .nan))
            entropy.add(-logprob)
            return TokenLoss(loss: ratio * (logprob - 1) + 1, slope: ratio * logprob)
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: ["entropy_proxy": entropy.value])
    }
}
