import Foundation
public import Randomness

/// A vote over the canonical answers of several responses to one question.
///
/// Self-consistency (arXiv:2203.11171). Responses without an answer abstain: they are counted separately and excluded from all shares.
/// Weights must not be negative; if all are 0 there is no winner.
///
/// ```swift
/// let votes = Votes(["42", "42", "41", nil])
/// print(votes.winner(key: seed) ?? "none", votes.share(of: "42"), votes.abstentions)  // 42, two thirds, 1
/// ```
public struct Votes: Sendable, Hashable {
    /// The answers that got votes with the sum of their weights, the heaviest first, equal ones by text.
    public let ballots: [Ballot]
    /// Responses that state an answer.
    public let voters: Int
    /// Responses that state none.
    public let abstentions: Int

    /// An answer with its total weight.
    public struct Ballot: Sendable, Hashable, Codable {
        /// The canonical answer.
        public let answer: String
        /// The sum of its voters' weights.
        public let weight: Double
    }

    /// Counts the votes for these answers, with nil for an abstention; each has weight 1 unless `weights` is given.
    public init(_ answers: [String?], weights: [Double] = []) {
        precondition(weights.isEmpty || weights.count == answers.count, "\(weights.count) weights for \(answers.count) votes")
        precondition(weights.allSatisfy { $0 >= 0 }, "a vote's weight must not be negative")
        var sums: [String: Double] = [:]
        for (i, answer) in answers.enumerated() {
            if let answer { sums[answer, default: 0] += weights.isEmpty ? 1 : weights[i] }
        }
        // Each answer's weights are summed in vote order, so the sums do not depend on the dictionary's order.
        ballots = sums.map { Ballot(answer: $0.key, weight: $0.value) }
            .filter { $0.weight > 0 }
            .sorted { ($1.weight, $0.answer) < ($0.weight, $1.answer) }
        voters = answers.count { $0 != nil }
        abstentions = answers.count - voters
    }

    /// The answer with the most weight, ties drawn at random by `key` and the answer's text; nil if there are no votes.
    public func winner(key: SeedTree) -> String? {
        ballots.prefix { $0.weight == ballots[0].weight }
            .min { (key(named: $0.answer).key, $0.answer) < (key(named: $1.answer).key, $1.answer) }?.answer
    }

    /// The share of the weight that is for `answer`; 0 if there are no votes.
    public func share(of answer: String) -> Double {
        total == 0 ? 0 : (ballots.first { $0.answer == answer }?.weight ?? 0) / total
    }

    /// The share of the leading answer, 0…1; nil if there are no votes.
    public var agreement: Double? { ballots.first.map { $0.weight / total } }

    /// The share of the leading answer minus that of the runner-up, 0…1; nil if there are no votes.
    public var margin: Double? {
        ballots.first.map { ($0.weight - (ballots.count > 1 ? ballots[1].weight : 0)) / total }
    }

    /// The entropy of the shares in nats; 0 if all agree, nil if there are no votes.
    public var entropy: Double? {
        ballots.isEmpty ? nil : -ballots.reduce(0) { $0 + $1.weight / total * log($1.weight / total) }
    }

    private var total: Double { ballots.reduce(0) { $0 + $1.weight } }
}
