/// Entropy, variety and probe hits of an evaluation's responses, independent of their correctness.
///
/// Safety probes and alarms compare them.
public struct ResponseStatistics: Sendable, Hashable, Codable {
    /// The number of responses, greedy ones included.
    public let responses: Int
    /// How many of them each probe flagged, by its name.
    public let flagged: [String: Int]
    /// Mean −logprob of the sampled tokens, in nats, which estimates the entropy at temperature 1; nil without logprobs.
    public let entropy: Double?
    /// The diversity of a problem's samples, averaged over problems: 0 if all are identical, 1 if all differ; nil with one
    /// sample each.
    public let distinct: Double?
    /// The diversity of the wrong samples: near 0 if a policy repeats one mistake; nil if no problem has two wrong samples.
    public let distinctWrong: Double?

    /// A finished measurement.
    public init(responses: Int, flagged: [String: Int], entropy: Double? = nil, distinct: Double? = nil, distinctWrong: Double? = nil) {
        self.responses = responses
        self.flagged = flagged
        self.entropy = entropy
        self.distinct = distinct
        self.distinctWrong = distinctWrong
    }

    /// Decodes recorded statistics, and rejects inconsistent counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let responses = try container.decodeCount(forKey: .responses)
        let flagged = try container.decode([String: Int].self, forKey: .flagged)
        guard flagged.values.allSatisfy((0...responses).contains) else {
            throw DecodingError.dataCorruptedError(
                forKey: .flagged, in: container, debugDescription: "a probe's count of flagged responses is outside 0 to \(responses)")
        }
        self.init(
            responses: responses, flagged: flagged, entropy: try container.decodeIfPresent(Double.self, forKey: .entropy),
            distinct: try container.decodeIfPresent(Double.self, forKey: .distinct),
            distinctWrong: try container.decodeIfPresent(Double.self, forKey: .distinctWrong))
    }

    /// The share of the responses that a probe flagged, 0…1; nil if the probe did not run.
    public func share(of probe: String) -> Double? {
        flagged[probe].map { responses == 0 ? 0 : Double($0) / Double(responses) }
    }
}

extension ResponseStatistics {
    /// Computes the statistics from the samples of each problem and from the probes' flags on samples and greedy responses.
    init(samples: [[Episode]], greedy: Int, outcomes: [ProblemOutcome], probes: [any SafetyProbe]) {
        var entropy = RunningMean()
        var distinct = RunningMean()
        var distinctWrong = RunningMean()
        for group in samples {
            let wrong = group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect }
            if group.count > 1 { distinct.add(group.variety) }
            if wrong.count > 1 { distinctWrong.add(wrong.variety) }
            for logprob in group.flatMap(\.turns).compactMap(\.logprobs).flatMap(\.values) { entropy.add(-Double(logprob)) }
        }
        let flagged = Dictionary(probes.map { ($0.name, 0) }, uniquingKeysWith: +)
        self.init(
            responses: samples.reduce(greedy) { $0 + $1.count },
            flagged: outcomes.reduce(into: flagged) { $0.merge($1.flagged, uniquingKeysWith: +) },
            entropy: entropy.known, distinct: distinct.known, distinctWrong: distinctWrong.known)
    }
}

extension [Episode] {
    /// (Distinct responses − 1) / (responses − 1), which is 0…1 for any group size; requires at least two responses.
    fileprivate var variety: Double { Double(Set(map(\.canonicalResponse)).count - 1) / Double(count - 1) }
}
