public import Randomness

/// A response with its reward and its correctness, as the input of reward-based selection.
public struct ScoredResponse: Sendable, Hashable, Codable {
    /// The canonical derivation or answer; responses of equal `text` count as one.
    public let text: String
    /// The reward that the selection ranks by, on any scale.
    public let reward: Double
    /// Whether it is correct according to the feedback that the method may use; false if it may use none.
    public let isCorrect: Bool
    /// Its index among the samples of its problem.
    public let member: Int

    /// A response with its reward.
    public init(text: String, reward: Double, isCorrect: Bool = false, member: Int) {
        self.text = text
        self.reward = reward
        self.isCorrect = isCorrect
        self.member = member
    }
}

/// The distinct responses to one problem, ranked by reward so that a threshold and a cap select a prefix.
///
/// Among responses with equal text the highest reward is kept, and among equal rewards the first sampled. Ties between different
/// responses are drawn at random by key and text, so the order of sampling does not decide. A reward that is NaN is never kept.
public struct RankedResponses: Sendable, Hashable {
    /// One response for each text, by descending reward.
    public let responses: [ScoredResponse]

    /// Ranks the responses to one problem; `key` breaks ties.
    public init(_ responses: [ScoredResponse], key: SeedTree) {
        var best: [String: ScoredResponse] = [:]
        for response in responses where !response.reward.isNaN {
            if let known = best[response.text], (known.reward, -known.member) >= (response.reward, -response.member) { continue }
            best[response.text] = response
        }
        self.responses = best.values
            .map { (response: $0, order: key(named: $0.text).key) }
            .sorted { ($1.response.reward, $0.order, $0.response.text) < ($0.response.reward, $1.order, $1.response.text) }
            .map(\.response)
    }

    /// The best `cap` of the responses whose reward is above `threshold`.
    public func kept(above threshold: Double, cap: Int) -> ArraySlice<ScoredResponse> {
        responses.prefix(min(cap, countAbove(threshold)))
    }

    /// How many responses have a reward above `threshold`.
    func countAbove(_ threshold: Double) -> Int {
        // Rewards are descending, so the first one that is not above the threshold ends the search.
        responses.firstIndex { !($0.reward > threshold) } ?? responses.count
    }
}

/// The smallest per-problem cap that keeps `target` responses in total; if no cap does, one that keeps all.
///
/// B-STaR's search (arXiv:2412.17256; its `determine_hyper.py`): the cap begins at 1 and rises by 1.
public func smallestCap(reaching target: Int, in ranked_P: [RankedResponses], above threshold: Double) -> Int {
    let above_P = ranked_P.map { $0.countAbove(threshold) }
    let largest = max(above_P.max() ?? 0, 1)
    return (1...largest).first { cap in above_P.reduce(0) { $0 + min($1, cap) } >= target } ?? largest
}

/// A sampled response to a question: an episode, judged or not.
public protocol SampledResponse: Sendable {
    /// The policy's last turn as text.
    var response: String { get }
    /// Why the last turn ended.
    var stopReason: StopReason { get }
    /// Its provenance.
    var origin: EpisodeOrigin { get }
}

extension Episode: SampledResponse {}
extension Attempt: SampledResponse {}

extension StopReason {
    /// Whether a response that ended for this reason is neither empty nor truncated.
    fileprivate func isComplete(_ response: String) -> Bool { !response.withoutOuterSpace.isEmpty && self != .length }
}

extension Completion {
    /// Whether this completion, decoded as `text`, is neither empty nor truncated.
    public func isComplete(as text: String) -> Bool { stopReason.isComplete(text) }
}

extension SampledResponse {
    /// The response without surrounding white space: equal texts count as one response.
    public var canonicalResponse: String { response.withoutOuterSpace }

    /// Whether it is neither empty nor truncated.
    public var isComplete: Bool { stopReason.isComplete(response) }

    /// The random number for this response in a draw, derived from its origin.
    func drawKey(_ key: SeedTree) -> UInt64 {
        key("episode", origin.member, Int(truncatingIfNeeded: origin.key)).key
    }
}

/// At most `count` of several responses to one question, no two with the same text, drawn at random by `key`.
///
/// The draw depends on the texts and their origins, not on their order or number. Among token sequences that spell the same text
/// one is drawn.
public func selectDistinct<Response: SampledResponse>(from responses: [Response], count: Int, key: SeedTree) -> [Response] {
    var drawn: [String: (order: UInt64, response: Response)] = [:]
    for response in responses {
        let (text, order) = (response.canonicalResponse, response.drawKey(key))
        if let kept = drawn[text], kept.order <= order { continue }
        drawn[text] = (order, response)
    }
    return drawn.map { (order: key(named: $0.key).key, text: $0.key, response: $0.value.response) }
        .sorted { ($0.order, $0.text) < ($1.order, $1.text) }
        .prefix(count)
        .map(\.response)
}

/// The correct episodes to learn from: of each problem at most `perProblem`, no two with the same response.
///
/// The filter of rejection-sampling methods (STaR, arXiv:2203.14465; RFT, arXiv:2308.01825; ReST-EM, arXiv:2312.06585). Responses are
/// equal if their texts agree up to surrounding white space. The kept ones are drawn at random, keyed by `seed`, problem and response,
/// so the result depends neither on the order of sampling nor on the rest of the batch. Problems are in the order of their first group,
/// and a problem's episodes in the order drawn. Groups of one problem count together.
public func selectCorrect(from groups: [[Episode]], perProblem: Int, seed: SeedTree) -> [Episode] {
    precondition(perProblem >= 0, "cannot keep \(perProblem) episodes of a problem")
    var problems: [String] = []
    var correct: [String: [Episode]] = [:]
    for episode in groups.joined() where episode.verdict.isCorrect {
        if correct[episode.problem.id] == nil { problems.append(episode.problem.id) }
        correct[episode.problem.id, default: []].append(episode)
    }
    return problems.flatMap { selectDistinct(from: correct[$0] ?? [], count: perProblem, key: seed("correct")(named: $0)) }
}

/// The judged episode with the highest reward in each group, ties drawn at random (RAFT's local ranking, arXiv:2304.06767, algorithm 1).
///
/// A group without a judged episode gives none. The draw is keyed by `seed`, problem and the episode's origin, never by its index.
/// - Parameter reward: The reward of an episode, or nil if it is unknown; the verdict's by default.
public func bestOfK(
    from groups: [[Episode]], by reward: (Episode) -> Double? = { $0.verdict.reward }, seed: SeedTree
) -> [Episode] {
    groups.compactMap { group in
        var best: (reward: Double, order: UInt64, episode: Episode)?
        for episode in group {
            guard let reward = reward(episode) else { continue }
            let order = episode.drawKey(seed("best")(named: episode.problem.id))
            if let kept = best, (kept.reward, kept.order) >= (reward, order) { continue }
            best = (reward, order, episode)
        }
        return best?.episode
    }
}

extension Array {
    /// A random sample of at most `count` elements, in their original order; `key` determines the draws.
    public func drawn(_ count: Int, key: SeedTree) -> [Element] {
        indices.map { (draw: key("place", $0).key, place: $0) }.sorted { $0 < $1 }.prefix(Swift.max(0, count)).map(\.place).sorted()
            .map { self[$0] }
    }
}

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

/// B-STaR's balance score of exploration and exploitation for the kept responses of one problem, 0…1.
///
/// min(n′/n*, 1)·n′/n, where n responses are kept, n′ of them correct, and n* = `target` correct ones are wanted: the first factor asks for
/// enough different correct responses, the second for a reward that keeps no wrong ones. `kept` must hold no text twice. 0 if nothing is
/// kept (arXiv:2412.17256, §4).
public func balanceScore(of kept: some Collection<ScoredResponse>, target: Int) -> Double {
    precondition(target > 0, "a target of \(target) correct responses")
    guard !kept.isEmpty else { return 0 }
    let correct = Double(kept.count { $0.isCorrect })
    return min(correct / Double(target), 1) * correct / Double(kept.count)
}

/// The mean over problems of a function of their kept responses; 0 without problems.
///
/// A problem of which nothing is kept counts too. (B-STaR's code leaves it out, so a threshold that gives up problems costs nothing there;
/// with its reference solutions among the candidates that is rare.)
public func meanOverProblems(_ kept_P: [ArraySlice<ScoredResponse>], _ value: (ArraySlice<ScoredResponse>) -> Double) -> Double {
    kept_P.isEmpty ? 0 : kept_P.reduce(0) { $0 + value($1) } / Double(kept_P.count)
}

/// A tuner that finds the best sampling temperature and reward threshold for a selection, from samples of a few problems.
///
/// It is a grid search on probe problems (B-STaR, arXiv:2412.17256, §4; M-STaR uses another value). Each temperature needs its own samples;
/// thresholds share them. The value is any function of the kept responses, such as the mean `balanceScore`. Ties go to the first
/// temperature, then to the lowest threshold.
public struct ConfigurationTuner: Sendable, Hashable, Codable {
    /// The thresholds to try, rising.
    public let thresholds: [Double]
    /// How many responses of each problem, on average, the smallest cap must keep.
    public let keptPerProblem: Double

    /// Creates a tuner; the default thresholds are B-STaR's, −1 to 1 in steps of 0.01.
    public init(thresholds: [Double] = (-100...100).map { Double($0) / 100 }, keptPerProblem: Double) {
        precondition(!thresholds.isEmpty && keptPerProblem > 0, "\(thresholds.count) thresholds, \(keptPerProblem) kept of a problem")
        self.thresholds = thresholds
        self.keptPerProblem = keptPerProblem
    }

    /// A threshold with its cap, and the value of the resulting selection.
    public struct Choice: Sendable, Hashable, Codable {
        /// Rewards must lie above it.
        public let threshold: Double
        /// The maximum number of responses kept for one problem.
        public let cap: Int
        /// The value of the kept responses.
        public let value: Double
    }

    /// The best threshold for these problems, each with the smallest cap that reaches the target.
    public func choice(for ranked_P: [RankedResponses], value: ([ArraySlice<ScoredResponse>]) -> Double) -> Choice {
        let target = Int((keptPerProblem * Double(ranked_P.count)).rounded())
        let tried = thresholds.map { threshold in
            let cap = smallestCap(reaching: target, in: ranked_P, above: threshold)
            return Choice(threshold: threshold, cap: cap, value: value(ranked_P.map { $0.kept(above: threshold, cap: cap) }))
        }
        return tried.dropFirst().reduce(tried[0]) { best, next in next.value > best.value ? next : best }
    }

    /// The index of the probe whose best threshold has the highest value, with that threshold; nil without probes.
    ///
    /// `probes` holds for each configuration, such as a temperature, the ranked samples of the probe problems.
    public func best(
        of probes: [[RankedResponses]], value: ([ArraySlice<ScoredResponse>]) -> Double
    ) -> (probe: Int, choice: Choice)? {
        probes.enumerated().reduce(nil) { best, next in
            let choice = choice(for: next.element, value: value)
            if let best, best.choice.value >= choice.value { return best }
            return (next.offset, choice)
        }
    }
}
