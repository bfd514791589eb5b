import Foundation

/// The token-level REINFORCE loss: L = (1/Z) Σᵢ wᵢ Σₜ [ −Aᵢₜ log π(yᵢₜ) + β·κᵢₜ·k3ᵢₜ ] (Williams 1992; RLOO, arXiv:2402.14740).
///
/// Advantages and KL weights κ (1 by default) are per token, so the spans of a sequence may have different rewards and KL penalties,
/// as with two attempts of which the first is held to the reference (SCoRe, arXiv:2409.12917). `leaveOneOut`
/// gives RLOO's advantages, `perAttempt` those of several attempts.
///
/// With `usesImportanceRatio` the token loss is −A·π/π_behavior instead, which has the same slope for on-policy tokens and stays
/// unbiased per token for slightly stale ones; nothing is clipped.
/// Metrics over the trained tokens, unweighted: `entropy_proxy` (mean −logprob, nats), `ratio/mean` if there are behavior logprobs,
/// and `kl` (k3, nats) if there are reference logprobs.
public struct PolicyGradient: Objective, Hashable, Codable {
    /// Whether each token is weighted by π/π_behavior.
    public let usesImportanceRatio: Bool
    /// β, the weight of the KL to the reference; 0 needs no reference.
    public let klCoefficient: Double
    /// The divisor of the sum of token losses.
    public let normalization: LossNormalization

    /// Creates the objective; the default is the plain estimator on whole sequences.
    public init(usesImportanceRatio: Bool = false, klCoefficient: Double = 0, normalization: LossNormalization = .sequences) {
        self.usesImportanceRatio = usesImportanceRatio
        self.klCoefficient = klCoefficient
        self.normalization = normalization
    }

    /// Advantages; behavior logprobs for the ratio, reference logprobs for the KL penalty.
    public var requirements: Set<ObjectiveRequirement> {
        var needed: Set<ObjectiveRequirement> = [.advantages]
        if usesImportanceRatio { needed.insert(.behaviorLogprobs) }
        if klCoefficient != 0 { needed.insert(.referenceLogprobs) }
        return needed
    }

    /// A token's slope follows from its own logprob.
    public var isSeparable: Bool { true }

    /// Cross-entropy weighted by advantages, or importance sampling; none with a KL penalty.
    public func surrogate(of batch: TrainingBatch) -> TokenSurrogate? {
        guard klCoefficient == 0 else { return nil }
        requireInputs(of: batch)
        let coefficients = batch.coefficients(normalization) { sequence, t in sequence.advantages[t] }
        return TokenSurrogate(usesImportanceRatio ? .ratio : .logprob, coefficients: coefficients)
    }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        var entropy = RunningMean()
        var ratios = RunningMean()
        var kl = RunningMean()
        let (loss, slopes) = batch.sum(over: policy, normalization: normalization) { sequence, t, logprob in
            let ratio = sequence.behavior.map { exp(logprob - Double($0.values[t])) }
            entropy.add(-logprob)
            if let ratio { ratios.add(ratio) }
            let reinforcement = reinforcement(Double(sequence.advantages[t]), logprob: logprob, ratio: ratio)
            guard let (k3, penalty) = sequence.klPenalty(at: t, logprob: logprob, coefficient: klCoefficient) else { return reinforcement }
            kl.add(k3)
            return reinforcement + penalty
        }
        var metrics = ["entropy_proxy": entropy.value]
        if !ratios.isEmpty { metrics["ratio/mean"] = ratios.value }
        if !kl.isEmpty { metrics["kl"] = kl.value }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: metrics)
    }

    private func reinforcement(_ advantage: Double, logprob: Double, ratio: Double?) -> TokenLoss {
        // A token with zero advantage contributes nothing, even if its logprob is not finite: 0 · ∞ must not become NaN.
        if advantage == 0 { return TokenLoss(loss: 0, slope: 0) }
        if usesImportanceRatio, let ratio { return TokenLoss(loss: -advantage * ratio, slope: -advantage * ratio) }
        return TokenLoss(loss: -advantage * logprob, slope: -advantage)
    }
}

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

/// A loss in the form that training services compute: −Σ c·f over tokens, with coefficients c that do not depend on the current logprobs.
///
/// An objective of this form needs one pass through a remote model for a step; any other needs a pass for its slopes first. Law, checked
/// for each objective that has one: its slopes are those of `evaluate`.
public struct TokenSurrogate: Sendable, Hashable {
    /// f, a function of a token's logprob.
    public enum Form: Sendable, Hashable {
        /// log π: cross-entropy with weights c.
        case logprob
        /// π/π_behavior: importance sampling with advantages c.
        case ratio
        /// π/π_behavior, with zero slope if it is above 1 + `high` for c > 0, or below 1 − `low` for c < 0 (arXiv:1707.06347, eq. 7).
        case clippedRatio(low: Double, high: Double)
    }

    /// f.
    public let form: Form
    /// c, aligned with the targets of each sequence; 0 for masked tokens.
    public let coefficients: [[Float]]

    /// A loss of this form.
    public init(_ form: Form, coefficients: [[Float]]) {
        (self.form, self.coefficients) = (form, coefficients)
    }

    /// dLoss/dlogprob of each target at `policy`.
    public func slopes(of batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> [[Float]] {
        zip(zip(batch.sequences, policy), coefficients).map { known, coefficient_T in
            let (sequence, logprobs) = known
            return coefficient_T.indices.map { t in
                let coefficient = coefficient_T[t]
                guard coefficient != 0, form != .logprob else { return -coefficient }
                // Without behavior logprobs there is no ratio; 1 is never assumed.
                let behavior = sequence.behavior.map { Double($0.values[t]) } ?? .nan
                let ratio = exp(Double(logprobs.values[t]) - behavior)
                if case .clippedRatio(let low, let high) = form {
                    if coefficient > 0 && ratio > 1 + high || coefficient < 0 && ratio < 1 - low { return 0 }
                }
                return Float(-Double(coefficient) * ratio)
            }
        }
    }
}

extension TrainingBatch {
    /// The coefficients of token losses, weighted and normalised as in `sum(over:normalization:)`; 0 for masked tokens.
    func coefficients(_ normalization: LossNormalization, _ value: (_ sequence: TrainingSequence, _ t: Int) -> Float) -> [[Float]] {
        zip(sequences, normalization.factors(for: self)).map { sequence, factor in
            sequence.targets.indices.map { t in
                sequence.isTrained(t) ? Float(factor * Double(sequence.weight) * Double(value(sequence, t))) : 0
            }
        }
    }
}

/// (r − mean)/(std + `epsilon`) within a group (GRPO, arXiv:2402.03300, §4.1.2); std with n − 1, as in the TRL implementation.
///
/// `reward_G`: [G], nil if unscorable: excluded from mean and std, advantage 0. All zero if the rewards are equal or fewer than two.
public func groupNormalized(_ reward_G: [Double?], epsilon: Double = 1e-4) -> [Double] {
    let known = reward_G.compactMap(\.self)
    let advantage_G = centered(reward_G)
    guard known.count > 1 else { return advantage_G }
    let variance = advantage_G.reduce(0) { $0 + $1 * $1 } / Double(known.count - 1)
    return advantage_G.map { $0 / (variance.squareRoot() + epsilon) }
}

/// r − mean within a group, without dividing by the std, which would overweight very easy and very hard problems (arXiv:2503.20783).
///
/// `reward_G`: [G], nil if unscorable: excluded from the mean, advantage 0. Exactly zero if the rewards are equal or fewer than two.
public func centered(_ reward_G: [Double?]) -> [Double] {
    let known = reward_G.compactMap(\.self)
    guard let first = known.first, known.contains(where: { $0 != first }) else { return reward_G.map { _ in 0 } }
    let mean = known.reduce(0, +) / Double(known.count)
    return reward_G.map { reward in reward.map { $0 - mean } ?? 0 }
}

/// r minus the mean of the others' rewards: an unbiased baseline without a critic (RLOO, arXiv:2402.14740).
///
/// `reward_G`: [G], nil if unscorable: excluded from every mean, advantage 0. Exactly zero if the rewards are equal or fewer than two.
public func leaveOneOut(_ reward_G: [Double?]) -> [Double] {
    let known = reward_G.count { $0 != nil }
    guard known > 1 else { return reward_G.map { _ in 0 } }
    // r − (S − r)/(n − 1) = n/(n − 1) · (r − S/n).
    let factor = Double(known) / Double(known - 1)
    return centered(reward_G).map { $0 * factor }
}

/// Advantages of several attempts in one episode, each attempt against its own baseline (SCoRe, arXiv:2409.12917, stage II).
///
/// `reward_NA`: [N][A], the reward of each attempt of each episode, nil if unscorable; an episode may have fewer attempts than others.
/// `rule` receives the rewards of one attempt over all N episodes: use `leaveOneOut` on a group, or `centered` for the mean of any set,
/// such as a whole batch. The result has the shape of the input, with 0 for unscorable attempts.
public func perAttempt(_ reward_NA: [[Double?]], _ rule: ([Double?]) -> [Double]) -> [[Double]] {
    let attempts = reward_NA.map(\.count).max() ?? 0
    let advantage_AN = (0..<attempts).map { attempt in
        rule(reward_NA.map { $0.indices.contains(attempt) ? $0[attempt] : nil })
    }
    return reward_NA.enumerated().map { n, reward_A in reward_A.indices.map { advantage_AN[$0][n] } }
}

/// An incrementally computed mean.
struct RunningMean {
    private var sum = 0.0
    private var count = 0

    /// The mean, or 0 if no value was added.
    var value: Double { count == 0 ? 0 : sum / Double(count) }

    /// The mean, or nil if no value was added.
    var known: Double? { isEmpty ? nil : value }

    /// Whether nothing was added.
    var isEmpty: Bool { count == 0 }

    /// Adds a value.
    mutating func add(_ value: Double) {
        sum += value
        count += 1
    }

    /// Adds 1 if the condition holds and 0 otherwise, so that the mean is a share.
    mutating func add(_ condition: Bool) {
        add(condition ? 1 : 0)
    }
}
