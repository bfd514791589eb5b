/// A sequence of a training batch, with all the data that objectives may need.
///
/// Arrays are [T], aligned with `targets`.
public struct TrainingSequence: Sendable, Hashable {
    /// The tokens before the first trained one.
    public let context: [TokenID]
    /// The tokens whose logprobs the objective sees.
    public let targets: [TokenID]
    /// Which targets carry loss; nil means all.
    public let mask: [Bool]?
    /// The weight of this sequence in the loss; 1 by default.
    public var weight: Float
    /// The advantage of each target (policy gradients), or empty.
    public let advantages: [Float]
    /// Logprobs under the policy that sampled the targets (importance ratios), if recorded.
    public let behavior: Logprobs<FullVocabulary>?
    /// Logprobs under the reference policy (KL), if computed.
    public var reference: Logprobs<FullVocabulary>?
    /// Sequences of one problem share a group number.
    public var group: Int
    /// The weight of each target's KL to the reference; empty if all weights are 1.
    public let klWeights: [Float]
    /// The reward of the whole sequence, which objectives over pairs and sets compare.
    public var reward: Float?
    /// The mean reward of all episodes of the sequence's group, whether they are in the batch or not.
    public var groupReward: Float?
    /// The probability that its label is wrong, 0…1: the order of its pair, or whether it is good; ½ gives no learning signal.
    ///
    /// Read by `Pairwise` and `KahnemanTversky`.
    public var labelDoubt: Float = 0
    /// The range of each target's ratio, for `ClippedSpans`; empty for the objective's own.
    public var clips: [RatioClip] = [] {
        didSet { precondition(clips.isEmpty || clips.count == targets.count, "clips and targets differ in length") }
    }
    /// A number for each target; `ClippedSpans` clips consecutive trained targets of one number together, and each alone if it is empty.
    public var spans: [Int] = [] {
        didSet { precondition(spans.isEmpty || spans.count == targets.count, "spans and targets differ in length") }
    }

    /// The ranges of masked targets that are the contexts of new conversations; the model reads each without the tokens before it.
    ///
    /// A `Workshop` splits the sequence at them, and a policy never sees them.
    public var restarts: [Range<Int>] = []

    /// Creates a sequence; fields that the objective does not need may be omitted.
    public init(
        context: [TokenID], targets: [TokenID], mask: [Bool]? = nil, weight: Float = 1, advantages: [Float] = [],
        behavior: Logprobs<FullVocabulary>? = nil, reference: Logprobs<FullVocabulary>? = nil, group: Int = 0,
        klWeights: [Float] = [], reward: Float? = nil, groupReward: Float? = nil
    ) {
        precondition(mask.map { $0.count == targets.count } ?? true, "mask and targets differ in length")
        precondition(advantages.isEmpty || advantages.count == targets.count, "advantages and targets differ in length")
        precondition(behavior.map { $0.count == targets.count } ?? true, "behavior logprobs and targets differ in length")
        precondition(reference.map { $0.count == targets.count } ?? true, "reference logprobs and targets differ in length")
        precondition(klWeights.isEmpty || klWeights.count == targets.count, "KL weights and targets differ in length")
        self.context = context
        self.targets = targets
        self.mask = mask
        self.weight = weight
        self.advantages = advantages
        self.behavior = behavior
        self.reference = reference
        self.group = group
        self.klWeights = klWeights
        self.reward = reward
        self.groupReward = groupReward
    }

    /// The same sequence with the logprobs of a reference policy.
    public func referenced(_ reference: Logprobs<FullVocabulary>) -> TrainingSequence {
        precondition(reference.count == targets.count, "reference logprobs and targets differ in length")
        var copy = self
        copy.reference = reference
        return copy
    }

    /// All its tokens, context included.
    var tokenCount: Int { context.count + targets.count }

    /// The most tokens that the model reads at once.
    var longestPart: Int {
        let ends = restarts.map(\.lowerBound) + [targets.count]
        return zip([-context.count] + ends, ends).map { $1 - $0 }.max() ?? 0
    }

    /// Whether target `t` carries loss.
    public func isTrained(_ t: Int) -> Bool { mask?[t] ?? true }

    /// How many targets carry loss.
    public var trainedTokens: Int { mask.map { $0.count { $0 } } ?? targets.count }
}

/// A sequence to be scored: `targets` conditioned on `context`.
public struct ScoredSequence: Sendable, Hashable {
    /// The preceding tokens, which are not scored.
    public let context: [TokenID]
    /// The tokens to score.
    public let targets: [TokenID]

    /// The restarts of the training sequence that it was made from.
    package private(set) var restarts: [Range<Int>] = []

    /// A sequence whose second part is scored.
    public init(context: [TokenID], targets: [TokenID]) {
        self.context = context
        self.targets = targets
    }

    /// The context and targets of a training sequence.
    public init(_ sequence: TrainingSequence) {
        self.init(context: sequence.context, targets: sequence.targets)
        restarts = sequence.restarts
    }

    /// All its tokens, context included.
    var tokenCount: Int { context.count + targets.count }
}

/// A batch of sequences whose gradient is computed together.
public struct TrainingBatch: Sendable, Hashable {
    /// The sequences, in the order in which the objective sees them.
    public let sequences: [TrainingSequence]

    /// Whether a backend may compute a prefix that sequences share once, which changes the gradient's last bits.
    public var sharesPrefixes: Bool {
        get { settings.sharesPrefixes }
        set { settings.sharesPrefixes = newValue }
    }

    /// How the embedded engine computes the gradient.
    package var settings = TrainingSettings()

    /// A batch of sequences.
    public init(_ sequences: [TrainingSequence]) {
        self.sequences = sequences
    }

    /// All tokens that pass through the model, contexts included.
    public var tokens: Int { sequences.reduce(0) { $0 + $1.tokenCount } }

    /// How many targets carry loss.
    public var trainedTokens: Int { sequences.reduce(0) { $0 + $1.trainedTokens } }
}
