import Foundation

/// A training loss as a pure function of token logprobs and recorded data, which returns its value and its slope for each token.
///
/// Law, checked for each objective by central differences: `slopes[i][t]` is dLoss/dlogprob of target `t` of sequence `i`, and 0
/// if the mask is false.
///
/// ```swift
/// struct Likelihood: Objective {
///     let requirements: Set<ObjectiveRequirement> = []
///
///     func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
///         var loss = 0.0
///         let slopes = zip(batch.sequences, policy).map { sequence, logprobs in
///             logprobs.values.enumerated().map { t, logprob -> Float in
///                 guard sequence.isTrained(t) else { return 0 }
///                 loss -= Double(logprob)
///                 return -1
///             }
///         }
///         return ObjectiveValue(loss: loss, slopes: slopes)
///     }
/// }
/// ```
public protocol Objective: Sendable {
    /// The inputs that each sequence must carry.
    var requirements: Set<ObjectiveRequirement> { get }

    /// Whether sequences of one group are compared with each other, so that a group must not be split over batches.
    var comparesGroups: Bool { get }

    /// Whether the slopes of a sequence are independent of all other sequences' logprobs.
    ///
    /// A backend may then process the batch in micro-batches, and needs memory only for those in progress. It passes arbitrary logprobs for
    /// the sequences whose slopes it does not use.
    var isSeparable: Bool { get }

    /// This loss in a form that training services can compute; nil if it has no such form.
    func surrogate(of batch: TrainingBatch) -> TokenSurrogate?

    /// Loss and slopes at `policy`, one logprob array for each sequence of the batch, aligned with its targets.
    func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue
}

extension Objective {
    /// False by default: sequences are not compared.
    public var comparesGroups: Bool { false }

    /// False by default.
    public var isSeparable: Bool { false }

    /// None.
    public func surrogate(of batch: TrainingBatch) -> TokenSurrogate? { nil }
}

/// An input that an objective needs besides the policy's own logprobs.
public enum ObjectiveRequirement: String, Sendable, Hashable, Codable {
    /// `TrainingSequence.advantages`.
    case advantages
    /// `TrainingSequence.behavior`.
    case behaviorLogprobs
    /// `TrainingSequence.reference`.
    case referenceLogprobs
    /// `TrainingSequence.reward`.
    case reward
    /// `TrainingSequence.groupReward`.
    case groupReward
}

/// The result of evaluating an objective: loss, slopes and metrics.
public struct ObjectiveValue: Sendable, Hashable {
    /// The loss; lower is better, and values are comparable only within one objective.
    public let loss: Double
    /// dLoss/dlogprob, aligned with the targets of each sequence.
    public let slopes: [[Float]]
    /// Named metrics such as `kl`, `clip_ratio/low_mean`, `ratio/mean`.
    public let metrics: [String: Double]

    /// Creates a value from loss, slopes and metrics.
    public init(loss: Double, slopes: [[Float]], metrics: [String: Double] = [:]) {
        self.loss = loss
        self.slopes = slopes
        self.metrics = metrics
    }
}

/// A backend's report of one gradient accumulation.
public struct ObjectiveReport: Sendable, Hashable, Codable {
    /// The objective's loss before the step.
    public let loss: Double
    /// The objective's metrics.
    public let metrics: [String: Double]
    /// Tokens that passed through the model, contexts included.
    public let tokens: Int

    /// A report.
    public init(loss: Double, metrics: [String: Double], tokens: Int) {
        self.loss = loss
        self.metrics = metrics
        self.tokens = tokens
    }
}

extension Objective {
    /// A message naming the first required input that the batch lacks; nil if nothing is missing.
    public func missing(in batch: TrainingBatch) -> String? {
        let needed = requirements.sorted { $0.rawValue < $1.rawValue }
        for (i, sequence) in batch.sequences.enumerated() where !sequence.targets.isEmpty {
            for requirement in needed where !requirement.isMet(by: sequence) {
                return "sequence \(i) has no \(requirement.rawValue), which \(Self.self) needs"
            }
        }
        return nil
    }

    /// Traps if the batch lacks a required input, which is always a programming error in the recipe.
    func requireInputs(of batch: TrainingBatch) {
        let missing = missing(in: batch)
        precondition(missing == nil, missing ?? "")
    }
}

extension ObjectiveRequirement {
    /// Whether a sequence carries this input.
    func isMet(by sequence: TrainingSequence) -> Bool {
        switch self {
        case .advantages: sequence.advantages.count == sequence.targets.count
        case .behaviorLogprobs: sequence.behavior != nil
        case .referenceLogprobs: sequence.reference != nil
        case .reward: sequence.reward != nil
        case .groupReward: sequence.groupReward != nil
        }
    }
}

/// The loss of one token, and its derivative with respect to the token's logprob.
struct TokenLoss {
    /// Lower is better.
    let loss: Double
    /// dLoss/dlogprob.
    let slope: Double
}

extension TrainingBatch {
    /// Weights, normalises and sums token losses; masked tokens are skipped and get slope 0.
    ///
    /// `policy` holds one array for each sequence, aligned with its targets, in nats. Sums run in Double in the order of the batch.
    /// Non-finite values propagate and are never clipped, so that the optimiser skips the step.
    func sum(
        over policy: [Logprobs<FullVocabulary>], normalization: LossNormalization,
        _ tokenLoss: (_ sequence: TrainingSequence, _ t: Int, _ logprob: Double) -> TokenLoss
    ) -> (loss: Double, slopes: [[Float]]) {
        precondition(policy.count == sequences.count, "\(policy.count) logprob arrays for \(sequences.count) sequences")
        var loss = 0.0
        var slopes: [[Float]] = []
        slopes.reserveCapacity(sequences.count)
        for (i, factor) in normalization.factors(for: self).enumerated() {
            let sequence = sequences[i]
            let logprobs = policy[i].values
            precondition(logprobs.count == sequence.targets.count, "\(logprobs.count) logprobs for \(sequence.targets.count) targets")
            let scale = factor * Double(sequence.weight)
            var slope_T = [Float](repeating: 0, count: logprobs.count)
            for t in logprobs.indices where sequence.isTrained(t) {
                let token = tokenLoss(sequence, t, Double(logprobs[t]))
                loss += scale * token.loss
                slope_T[t] = Float(scale * token.slope)
            }
            slopes.append(slope_T)
        }
        return (loss, slopes)
    }
}

extension TokenLoss {
    /// The loss and slope of two terms together.
    static func + (first: TokenLoss, second: TokenLoss) -> TokenLoss {
        TokenLoss(loss: first.loss + second.loss, slope: first.slope + second.slope)
    }
}

/// The k3 estimate of KL(policy ‖ reference) from one token drawn from the policy: exp(q − p) − (q − p) − 1 ≥ 0, nats.
///
/// p and q are the token's logprobs under policy and reference. Its mean over the policy's tokens is the KL; GRPO trains on its derivative
/// with respect to p, 1 − exp(q − p) (arXiv:2402.03300, eq. 4; Schulman, "Approximating KL divergence", 2020).
func klK3(policy p: Double, reference q: Double) -> TokenLoss {
    let difference = q - p
    // expm1 stays accurate when the two policies nearly agree, which is the usual case.
    let excess = expm1(difference)
    return TokenLoss(loss: excess - difference, slope: -excess)
}

extension TrainingSequence {
    /// k3 of target `t` and its penalty β·wₜ·k3, wₜ being the target's KL weight; nil without reference logprobs.
    ///
    /// k3 is returned as a metric even if the weight is 0; the penalty is then exactly 0, even for a non-finite k3.
    func klPenalty(at t: Int, logprob: Double, coefficient: Double) -> (k3: Double, penalty: TokenLoss)? {
        guard let reference else { return nil }
        let k3 = klK3(policy: logprob, reference: Double(reference.values[t]))
        let scale = coefficient * (klWeights.isEmpty ? 1 : Double(klWeights[t]))
        if scale == 0 { return (k3.loss, TokenLoss(loss: 0, slope: 0)) }
        return (k3.loss, TokenLoss(loss: scale * k3.loss, slope: scale * k3.slope))
    }
}
