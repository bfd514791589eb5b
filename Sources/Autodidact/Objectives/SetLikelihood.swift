import Foundation

/// The β-MML loss: the marginal likelihood of a set of correct solutions to one problem (arXiv:2205.14318, §3).
///
/// L = −(1/Z) Σ w·(1/β)·log meanⱼ exp(β·ℓⱼ) over sets, the trained sequences of one `group`; ℓⱼ = log π(yⱼ|x)·T/Tⱼ with T the trained
/// tokens of the longest of the set, so that no solution is preferred for being short. A solution is learned by its share
/// exp(βℓⱼ)/Σ exp(βℓ): β = 1 is marginal likelihood, which settles on the solution that the policy knows best, β near 0 learns all alike.
/// w is the mean weight of a set's sequences, Z the sum of T over sets, so that sets of one solution are `SupervisedFineTuning`.
/// Metrics: `nll`, the mean −logprob of the trained tokens in nats, unweighted.
public struct SetLikelihood: Objective, Hashable, Codable {
    /// How much a solution's likelihood decides its share.
    public let beta: Double

    /// An objective over sets; the paper recommends β = 0.25.
    public init(beta: Double = 0.25) {
        precondition(beta > 0, "β \(beta) must be positive")
        self.beta = beta
    }

    /// Nothing but the policy's own logprobs.
    public var requirements: Set<ObjectiveRequirement> { [] }

    /// The solutions of a problem are compared.
    public var comparesGroups: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        let sets = batch.trainedSets
        let longest = sets.map { set in Double(set.map { batch.sequences[$0].trainedTokens }.max() ?? 0) }
        let tokens = longest.reduce(0, +)
        var (loss, slope_N) = (0.0, [Double](repeating: 0, count: batch.sequences.count))
        for (set, longest) in zip(sets, longest) {
            let stretch = set.map { longest / Double(batch.sequences[$0].trainedTokens) }
            let scaled = zip(set, stretch).map { beta * $1 * batch.logprob(of: $0, policy) }
            let weight = batch.weight(of: set) / tokens
            loss -= weight * (logSumOfExponentials(scaled) - log(Double(set.count))) / beta
            let shares = LabelProbe.distribution(scaled)
            for (place, i) in set.enumerated() { slope_N[i] = -weight * shares[place] * stretch[place] }
        }
        var nll = RunningMean()
        for (sequence, logprobs) in zip(batch.sequences, policy) {
            for t in logprobs.values.indices where sequence.isTrained(t) { nll.add(-Double(logprobs.values[t])) }
        }
        return ObjectiveValue(loss: loss, slopes: batch.slopes(slope_N), metrics: ["nll": nll.value])
    }
}

/// The cross-entropy with soft labels: a teacher's probabilities over a set of answer choices.
///
/// L = −(1/N) Σ w Σ_c q_c·log p_c over N questions. The answers to a question are the trained sequences of one `group`, `reward` is q_c,
/// and p = softmax of the answers' log π, so probability mass outside the choices is not trained. The slope of an answer is
/// w(p_c − q_c)/N.
public struct SoftLabels: Objective, Hashable, Codable {
    /// Cross-entropy between the teacher's choice and the policy's.
    public init() {}

    /// The teacher's probability of each answer.
    public var requirements: Set<ObjectiveRequirement> { [.reward] }

    /// The answers to a question are compared.
    public var comparesGroups: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        let sets = batch.trainedSets
        var (loss, slope_N) = (0.0, [Double](repeating: 0, count: batch.sequences.count))
        for set in sets {
            let logprobs = set.map { batch.logprob(of: $0, policy) }
            let taught = set.map { Double(batch.sequences[$0].reward ?? .nan) }  // q
            let (all, weight) = (taught.reduce(0, +), batch.weight(of: set) / Double(sets.count))
            loss += weight * (all * logSumOfExponentials(logprobs) - zip(taught, logprobs).reduce(0) { $0 + $1.0 * $1.1 })
            let chances = LabelProbe.distribution(logprobs)  // p
            for (place, i) in set.enumerated() { slope_N[i] = weight * (all * chances[place] - taught[place]) }
        }
        return ObjectiveValue(loss: loss, slopes: batch.slopes(slope_N))
    }
}

extension TrainingBatch {
    /// The indices of the sequences with trained tokens, one list for each group, in the order of the batch.
    fileprivate var trainedSets: [[Int]] {
        var (places, sets) = ([Int: Int](), [[Int]]())
        for i in sequences.indices where sequences[i].trainedTokens > 0 {
            if let place = places[sequences[i].group] {
                sets[place].append(i)
            } else {
                places[sequences[i].group] = sets.count
                sets.append([i])
            }
        }
        return sets
    }

    /// The logprob of a sequence's trained tokens together, in nats.
    fileprivate func logprob(of i: Int, _ policy: [Logprobs<FullVocabulary>]) -> Double {
        policy[i].values.enumerated().reduce(0) { sequences[i].isTrained($1.offset) ? $0 + Double($1.element) : $0 }
    }

    fileprivate func weight(of set: [Int]) -> Double { set.reduce(0) { $0 + Double(sequences[$1].weight) } / Double(set.count) }

    /// The slope of each sequence on each of its trained tokens.
    fileprivate func slopes(_ slope_N: [Double]) -> [[Float]] {
        zip(sequences, slope_N).map { sequence, slope in sequence.targets.indices.map { sequence.isTrained($0) ? Float(slope) : 0 } }
    }
}

/// log Σ exp x, without overflow.
private func logSumOfExponentials(_ values: [Double]) -> Double {
    let largest = values.max() ?? 0
    return largest + log(values.reduce(0) { $0 + exp($1 - largest) })
}
