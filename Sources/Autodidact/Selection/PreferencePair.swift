/// Two responses to one problem with their rewards, for objectives over pairs.
///
/// ```swift
/// let (better, worse) = (TrainingExample(groups[0][0]), TrainingExample(groups[0][1]))
/// let pair = PreferencePair(better, reward: 0.8, worse, reward: 0.3)
/// let examples = pair.examples(group: 0)  // for `Pairwise`, with logprobs of a reference
/// ```
public struct PreferencePair: Sendable, Hashable {
    /// One response.
    public let first: TrainingExample
    /// The other.
    public let second: TrainingExample
    /// The reward of `first`; the response of the higher reward is chosen.
    public let firstReward: Float
    /// The reward of `second`.
    public let secondReward: Float
    /// Whether `second` was drawn from the reference: it gets advantage −1 for `Pairwise`'s linear term (XPO, arXiv:2405.21046).
    public let secondIsReferenceSample: Bool
    /// The probability that the order is wrong, 0…1: conservative DPO's label smoothing, for this pair alone.
    public var doubt: Float = 0
    /// Whether `first` is also imitated: each of its T tokens gets advantage 1/T in `Pairwise`'s linear term, a per-token likelihood.
    public var firstIsImitated = false

    /// Creates a pair; by default neither response was drawn from the reference.
    public init(
        _ first: TrainingExample, reward firstReward: Float, _ second: TrainingExample, reward secondReward: Float,
        secondIsReferenceSample: Bool = false
    ) {
        self.first = first
        self.second = second
        self.firstReward = firstReward
        self.secondReward = secondReward
        self.secondIsReferenceSample = secondIsReferenceSample
    }

    /// Pairs the highest-reward response with the lowest, taking the first on ties; nil if no two rewards differ.
    public init?(bestAndWorstOf examples: [TrainingExample], rewards: [Double?]) {
        let known = zip(examples, rewards).compactMap { example, reward in reward.map { (example: example, reward: $0) } }
        guard let best = known.max(by: { $0.reward < $1.reward }), let worst = known.min(by: { $0.reward < $1.reward }),
            best.reward > worst.reward
        else { return nil }
        self.init(best.example, reward: Float(best.reward), worst.example, reward: Float(worst.reward))
    }

    /// The two examples of the pair; `group` must not be another pair's of the same batch.
    public func examples(group: Int) -> [TrainingExample] {
        var pair = [
            first.paired(reward: firstReward, advantage: firstIsImitated ? 1 / Float(first.sequence.targets.count) : 0, group: group),
            second.paired(reward: secondReward, advantage: secondIsReferenceSample ? -1 : 0, group: group),
        ]
        for place in pair.indices { pair[place].sequence.labelDoubt = doubt }
        return pair
    }
}

extension TrainingExample {
    /// The same example with the inputs of a pairwise objective.
    fileprivate func paired(reward: Float, advantage: Float, group: Int) -> TrainingExample {
        var example = self
        example.sequence = TrainingSequence(
            context: sequence.context, targets: sequence.targets, mask: sequence.mask, weight: sequence.weight,
            advantages: sequence.targets.map { _ in advantage }, behavior: sequence.behavior, reference: sequence.reference, group: group,
            klWeights: sequence.klWeights, reward: reward, groupReward: sequence.groupReward)
        return example
    }
}
