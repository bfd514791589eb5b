import Foundation

/// The DPO family of losses, over pairs of responses to one problem and their log-ratios of policy to reference (arXiv:2305.18290).
///
/// L = (1/pairs) Σ w·ℓ(Δ) − (c/pairs) Σᵢ wᵢ Σₜ Aᵢₜ log π(yᵢₜ), where ℓ is a `PairLoss` and the pairs are all pairs of trained sequences of
/// one `group`; the one with the higher `reward` is chosen, and a pair's weight is the mean of its sequences' weights. If only the order
/// counts, tied pairs are skipped. Log-ratios are sums over tokens, because dividing by length would change the optimum.
///
/// A pair whose sequences carry a `labelDoubt` a has the loss (1 − a)·ℓ(Δ) + a·ℓ(−Δ), as if its order were wrong with that probability.
///
/// The second term applies if `linearCoefficient` c is not 0. It is XPO's optimism (arXiv:2405.21046, algorithm 1) with advantages −1
/// on the response drawn from the reference and 0 on the other, and a likelihood anchor with +1 on the chosen one.
///
/// A group must be in the batch whole: a lone trained sequence is an error. Metrics, unweighted means over pairs: `rewards/margins`
/// (βΔ), `rewards/accuracies` (share of Δ > 0), `rewards/chosen`, `rewards/rejected` (β·log-ratio), `logps/chosen`, `logps/rejected` (nats
/// a sequence) and `pairs/tied` (share of pairs of equal reward; these enter the other metrics only if the loss uses them).
///
/// ```swift
/// let pairs = groups.compactMap { episodes -> PreferencePair? in
///     guard let right = episodes.first(where: \.verdict.isCorrect), let wrong = episodes.first(where: { $0.verdict.reward == 0 }) else {
///         return nil
///     }
///     return PreferencePair(TrainingExample(right), reward: 1, TrainingExample(wrong), reward: 0)
/// }
/// let examples = pairs.enumerated().flatMap { $1.examples(group: $0) }
/// let scored = try await workshop.scored(examples, by: try await workshop.reference(.generationStart))
/// let plan = TrainingPlan(sequencesPerStep: 32, optimizer: OptimizerParameters(learningRate: 1e-6))
/// try await workshop.train(on: scored, objective: Pairwise(beta: 0.1), plan: plan)
/// ```
public struct Pairwise: Objective, Hashable, Codable {
    /// The loss of one pair.
    public let loss: PairLoss
    /// β: how strongly the policy is held to the reference.
    public let beta: Double
    /// c: the weight of the linear term.
    public let linearCoefficient: Double

    /// Creates the objective; the default is DPO with the paper's β.
    public init(loss: PairLoss = .sigmoid(labelSmoothing: 0), beta: Double = 0.1, linearCoefficient: Double = 0) {
        precondition(beta > 0, "β \(beta) must be positive")
        if case .sigmoid(let smoothing) = loss {
            precondition((0..<0.5).contains(smoothing), "label smoothing must be at least 0 and below 0.5, not \(smoothing)")
        }
        self.loss = loss
        self.beta = beta
        self.linearCoefficient = linearCoefficient
    }

    /// Rewards and reference logprobs; advantages for the linear term.
    public var requirements: Set<ObjectiveRequirement> {
        linearCoefficient == 0 ? [.reward, .referenceLogprobs] : [.reward, .referenceLogprobs, .advantages]
    }

    /// Pairs are made of the sequences of a group.
    public var comparesGroups: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        precondition(policy.count == batch.sequences.count, "\(policy.count) logprob arrays for \(batch.sequences.count) sequences")
        let likelihoods = zip(batch.sequences, policy).map(SequenceLikelihood.init)
        let pairs = Self.pairs(of: batch)
        var tally = PairTally()
        var value = 0.0
        // dLoss / d(whole logprob of each sequence), [N].
        var slope_N = [Double](repeating: 0, count: batch.sequences.count)
        for pair in pairs {
            let isTied = pair.rewardGap == 0
            tally.tied.add(isTied)
            if isTied && loss.readsOrderOnly { continue }
            let (chosen, rejected) = (likelihoods[pair.chosen], likelihoods[pair.rejected])
            tally.add(chosen: chosen, rejected: rejected, beta: beta)
            let doubt = Double(max(batch.sequences[pair.chosen].labelDoubt, batch.sequences[pair.rejected].labelDoubt))
            let part = loss.evaluate(margin: chosen.logRatio - rejected.logRatio, rewardGap: pair.rewardGap, beta: beta, doubt: doubt)
            let weight = Double(batch.sequences[pair.chosen].weight + batch.sequences[pair.rejected].weight) / 2 / Double(pairs.count)
            value += weight * part.loss
            slope_N[pair.chosen] += weight * part.slope
            slope_N[pair.rejected] -= weight * part.slope
        }
        var slopes: [[Float]] = []
        for (i, sequence) in batch.sequences.enumerated() {
            let scale = pairs.isEmpty ? 0 : linearCoefficient * Double(sequence.weight) / Double(pairs.count)
            slopes.append(
                sequence.targets.indices.map { t in
                    guard sequence.isTrained(t) else { return 0 }
                    guard linearCoefficient != 0, sequence.advantages[t] != 0 else { return Float(slope_N[i]) }
                    let slope = -scale * Double(sequence.advantages[t])
                    value += slope * Double(policy[i].values[t])
                    return Float(slope_N[i] + slope)
                })
        }
        return ObjectiveValue(loss: value, slopes: slopes, metrics: tally.metrics)
    }

    /// All pairs of trained sequences of a group, in the order of the batch; of equal rewards the first counts as chosen.
    private static func pairs(of batch: TrainingBatch) -> [(chosen: Int, rejected: Int, rewardGap: Double)] {
        let trained = batch.sequences.indices.filter { batch.sequences[$0].trainedTokens > 0 }
        var members: [Int: [Int]] = [:]
        for i in trained { members[batch.sequences[i].group, default: []].append(i) }
        return trained.flatMap { i in
            let group = members[batch.sequences[i].group] ?? []
            precondition(group.count > 1, "group \(batch.sequences[i].group) has one sequence only; a pair must be in one batch")
            return group.filter { $0 > i }.map { j in
                let gap = Double(batch.sequences[i].reward ?? .nan) - Double(batch.sequences[j].reward ?? .nan)
                return gap < 0 ? (j, i, -gap) : (i, j, gap)
            }
        }
    }
}

/// The whole logprob of a sequence's trained tokens under the policy, and its ratio to the reference's, in nats.
struct SequenceLikelihood {
    let logprob: Double
    let logRatio: Double

    init(_ sequence: TrainingSequence, _ policy: Logprobs<FullVocabulary>) {
        precondition(policy.count == sequence.targets.count, "\(policy.count) logprobs for \(sequence.targets.count) targets")
        var (logprob, reference) = (0.0, 0.0)
        for t in sequence.targets.indices where sequence.isTrained(t) {
            logprob += Double(policy.values[t])
            reference += sequence.reference.map { Double($0.values[t]) } ?? .nan
        }
        self.logprob = logprob
        logRatio = logprob - reference
    }
}

/// The metrics of the pairs of a batch.
private struct PairTally {
    var tied = RunningMean()
    private var margins = RunningMean()
    private var accuracies = RunningMean()
    private var chosenRewards = RunningMean()
    private var rejectedRewards = RunningMean()
    private var chosenLogprobs = RunningMean()
    private var rejectedLogprobs = RunningMean()

    mutating func add(chosen: SequenceLikelihood, rejected: SequenceLikelihood, beta: Double) {
        margins.add(beta * (chosen.logRatio - rejected.logRatio))
        accuracies.add(chosen.logRatio > rejected.logRatio)
        chosenRewards.add(beta * chosen.logRatio)
        rejectedRewards.add(beta * rejected.logRatio)
        chosenLogprobs.add(chosen.logprob)
        rejectedLogprobs.add(rejected.logprob)
    }

    var metrics: [String: Double] {
        guard !margins.isEmpty else { return ["pairs/tied": tied.value] }
        return [
            "pairs/tied": tied.value, "rewards/margins": margins.value, "rewards/accuracies": accuracies.value,
            "rewards/chosen": chosenRewards.value, "rewards/rejected": rejectedRewards.value,
            "logps/chosen": chosenLogprobs.value, "logps/rejected": rejectedLogprobs.value,
        ]
    }
}

/// The loss of one pair of responses, as a function of the difference between their log-ratios.
///
/// Δ = (log π(y) − log π_ref(y)) − (log π(y′) − log π_ref(y′)), in nats, sums over whole sequences; y is the one of higher reward.
public enum PairLoss: Sendable, Hashable, Codable {
    /// −(1 − s)·log σ(βΔ) − s·log σ(−βΔ): DPO (arXiv:2305.18290, eq. 7), with label smoothing s (conservative DPO).
    case sigmoid(labelSmoothing: Double)
    /// (Δ − 1/(2β))²: IPO (arXiv:2310.12036, eq. 17), which stops raising the margin once it reaches its target.
    case squaredLogRatio
    /// (βΔ − (r − r′))²: regression of the implicit reward's difference onto the rewards'.
    ///
    /// Its minimum over pairs is the optimum of reward − β·KL (REBEL, arXiv:2404.16767; CoPG, arXiv:2406.19185, up to the factor 1/2β).
    case rewardRegression

    /// Whether only the order of the rewards counts, so that a tied pair carries no signal.
    var readsOrderOnly: Bool { self != .rewardRegression }

    /// Loss and dLoss/dΔ at `margin` Δ of a pair whose order is wrong with probability `doubt`; `rewardGap` is r − r′.
    func evaluate(margin: Double, rewardGap: Double, beta: Double, doubt: Double) -> TokenLoss {
        let stated = evaluate(margin: margin, rewardGap: rewardGap, beta: beta)
        if doubt == 0 { return stated }
        let reversed = evaluate(margin: -margin, rewardGap: rewardGap, beta: beta)
        return TokenLoss(
            loss: (1 - doubt) * stated.loss + doubt * reversed.loss, slope: (1 - doubt) * stated.slope - doubt * reversed.slope)
    }

    /// Loss and dLoss/dΔ of a pair whose order is certain.
    func evaluate(margin: Double, rewardGap: Double, beta: Double) -> TokenLoss {
        switch self {
        case .sigmoid(let smoothing):
            let scaled = beta * margin
            let loss = (1 - smoothing) * Self.softplus(-scaled) + smoothing * Self.softplus(scaled)
            return TokenLoss(loss: loss, slope: beta * (1 / (1 + exp(-scaled)) - (1 - smoothing)))
        case .squaredLogRatio:
            let excess = margin - 1 / (2 * beta)
            return TokenLoss(loss: excess * excess, slope: 2 * excess)
        case .rewardRegression:
            let residual = beta * margin - rewardGap
            return TokenLoss(loss: residual * residual, slope: 2 * beta * residual)
        }
    }

    /// log(1 + eˣ), without overflow.
    private static func softplus(_ x: Double) -> Double { x > 0 ? x + log1p(exp(-x)) : log1p(exp(x)) }
}
