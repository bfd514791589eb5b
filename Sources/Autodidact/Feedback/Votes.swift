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

/// The calibration of stated probabilities of being correct.
///
/// Pairs of a probability, 0…1, and whether the response was correct. Take the probability from a P(yes) probe, a vote's agreement or a
/// critic, and the truth from a verifier, which serves only the record if a method claims to need none (arXiv:2207.05221, §2).
public struct Certainty: Sendable, Hashable {
    /// The stated probabilities.
    public let probabilities: [Double]
    /// Whether each was correct.
    public let truths: [Bool]

    /// Pairs of probability and truth.
    public init(probabilities: [Double], truths: [Bool]) {
        precondition(probabilities.count == truths.count, "\(probabilities.count) probabilities for \(truths.count) truths")
        precondition(probabilities.allSatisfy { (0...1).contains($0) }, "probabilities must lie in 0...1")
        self.probabilities = probabilities
        self.truths = truths
    }

    /// The expected calibration error over bins of equal width, 0…1; nil without pairs.
    ///
    /// The mean over bins of |share correct − mean probability|, weighted by how many pairs fall into a bin (arXiv:1706.04599, eq. 3). The
    /// last bin holds 1.
    public func calibrationError(bins: Int = 10) -> Double? {
        precondition(bins > 0, "\(bins) bins")
        guard !truths.isEmpty else { return nil }
        // The sum of truth − probability in each bin.
        var excess = [Double](repeating: 0, count: bins)
        for (probability, truth) in zip(probabilities, truths) {
            excess[min(Int(probability * Double(bins)), bins - 1)] += (truth ? 1 : 0) - probability
        }
        return excess.reduce(0) { $0 + abs($1) } / Double(truths.count)
    }

    /// The mean squared difference of probability and truth, 0…1 (Brier 1950); nil without pairs.
    public var brier: Double? {
        truths.isEmpty
            ? nil
            : zip(probabilities, truths).reduce(0) { $0 + ($1.0 - ($1.1 ? 1 : 0)) * ($1.0 - ($1.1 ? 1 : 0)) } / Double(truths.count)
    }

    /// The Brier skill score relative to always predicting the base rate, at most 1; nil if all truths are equal.
    public var skill: Double? {
        let share = Double(truths.count { $0 }) / Double(max(1, truths.count))
        return share == 0 || share == 1 ? nil : brier.map { 1 - $0 / (share * (1 - share)) }
    }

    /// The area under the ROC curve: `areaUnderROC` of the probabilities.
    public var auroc: Double? { areaUnderROC(probabilities, truths: truths) }

    /// The defined metrics, as named in `docs/METRICS.md`.
    public var metrics: [String: Double] {
        ["certainty/ece": calibrationError(), "certainty/brier": brier, "certainty/auroc": auroc].compactMapValues(\.self)
    }
}

/// The AUROC: the probability that a correct response has a higher value than a wrong one, ties counting half; nil without both kinds.
///
/// Computed as the Mann–Whitney statistic from ranks, so any scale works; 0.5 is chance.
public func areaUnderROC(_ values: [Double], truths: [Bool]) -> Double? {
    precondition(values.count == truths.count, "\(values.count) numbers for \(truths.count) truths")
    let positives = truths.count { $0 }
    let negatives = truths.count - positives
    guard positives > 0 && negatives > 0 && !values.contains(where: \.isNaN) else { return nil }
    let rankSum = zip(ranks(of: values), truths).reduce(0) { $0 + ($1.1 ? $1.0 : 0) }
    let least = Double(positives) * Double(positives + 1) / 2
    return (rankSum - least) / (Double(positives) * Double(negatives))
}
