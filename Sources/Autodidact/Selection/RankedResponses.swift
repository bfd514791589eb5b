public import Randomness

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

/// The smallest per-problem cap that keeps `target` responses in total; if no cap does, one that keeps all.
///
/// B-STaR's search (arXiv:2412.17256; its `determine_hyper.py`): the cap begins at 1 and rises by 1.
public func smallestCap(reaching target: Int, in ranked_P: [RankedResponses], above threshold: Double) -> Int {
    let above_P = ranked_P.map { $0.countAbove(threshold) }
    let largest = max(above_P.max() ?? 0, 1)
    return (1...largest).first { cap in above_P.reduce(0) { $0 + min($1, cap) } >= target } ?? largest
}
