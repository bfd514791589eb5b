import Randomness

/// A solver that votes over the final answers of several responses (self-consistency, arXiv:2203.11171), weighted by their certainty.
///
/// Without a task's answer reader, equal texts agree; if all differ, the most certain response wins. A truncated response has no vote.
public struct WeightedVote: Solver {
    /// The weighting of responses in a vote.
    public enum Weighing: String, Sendable, Hashable, Codable, CaseIterable {
        /// Equal weights: the plain majority.
        case equal
        /// The mean probability of a response's tokens, or 1 if the backend reports no logprobs.
        case certainty
    }

    /// The weighting of responses.
    public let weighing: Weighing

    /// Creates a vote over as many responses of the maximum length as the budget covers.
    public init(by weighing: Weighing = .certainty) { self.weighing = weighing }

    /// `weighted vote`, or `majority vote`.
    public var name: String { weighing == .equal ? "majority vote" : "weighted vote" }

    /// The heaviest response of those that give the winning answer; the confidence is the answer's share of all weight.
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        let count = means.wholeResponses
        try await means.write(drafts.indices.map { DraftOrder(place: $0, count: count) }, to: &drafts)
        return drafts.map { solution(among: $0, with: means) }
    }

    private func solution(among drafts: Drafts, with means: SolvingMeans) -> Solution {
        var drafts = drafts
        let weight_N = drafts.all.map { weighing == .equal ? 1 : $0.certainty ?? 1 }
        let answer_N = drafts.all.map { $0.isComplete ? means.answer($0.response, drafts.question) : nil }
        let votes = Votes(answer_N, weights: weight_N)
        let winner = votes.winner(key: means.key(named: drafts.question.id)("tie"))
        let share = min(1, (votes.ballots.first?.weight ?? 0) / weight_N.reduce(0, +))
        drafts.note(.voted(answer: winner, share: share, voters: drafts.all.count))
        guard let speaker = Votes.speaker(for: winner, among: answer_N, weights: weight_N) else {
            return drafts.solution(keeping: drafts.best, confidence: 0)
        }
        return drafts.solution(keeping: speaker, confidence: share)
    }
}

extension Votes {
    /// The index of the highest-weighted response with an answer, the first on ties; nil if no response has it.
    static func speaker(for answer: String?, among answers: [String?], weights: [Double]) -> Int? {
        guard let answer else { return nil }
        return answers.indices.filter { answers[$0] == answer }.max { (weights[$0], $1) < (weights[$1], $0) }
    }
}
