public import Randomness
import Texts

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
