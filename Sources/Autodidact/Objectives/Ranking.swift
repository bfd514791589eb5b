import Foundation

/// A Bradley–Terry loss: L = −(1/groups) Σ log σ(Σᵢ rᵢ log π(yᵢ)), a sum over the sequences of each `group`.
///
/// `reward` r is 1 for a sequence that should become more likely and −1 for one that should become less likely. Applied to the answer yes
/// for a better and for a worse response, this trains a ranker that scores by log π(yes): `CriticExamples.rankings`. Metric: `ranked`, the
/// share of groups whose sum is above 0.
public struct Ranking: Objective, Hashable, Codable {
    /// The loss.
    public init() {}

    /// Rewards.
    public var requirements: Set<ObjectiveRequirement> { [.reward] }

    /// The sequences of a group share their loss.
    public var comparesGroups: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        var margins: [Int: Double] = [:]
        for (sequence, logprobs) in zip(batch.sequences, policy) where sequence.trainedTokens > 0 {
            let trained = sequence.targets.indices.filter(sequence.isTrained)
            margins[sequence.group, default: 0] += Double(sequence.reward ?? 0) * trained.reduce(0) { $0 + Double(logprobs.values[$1]) }
        }
        let groups = Double(max(1, margins.count))
        // Summed in the order of the groups, so that equal batches have equal losses.
        let loss = margins.sorted { $0.key < $1.key }.reduce(0) { $0 + max(0, -$1.value) + log1p(exp(-abs($1.value))) } / groups
        let slopes = batch.sequences.map { sequence in
            let slope = Float(-Double(sequence.reward ?? 0) / (1 + exp(margins[sequence.group] ?? 0)) / groups)
            return sequence.targets.indices.map { sequence.isTrained($0) ? slope : 0 }
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: ["ranked": Double(margins.values.count { $0 > 0 }) / groups])
    }
}
