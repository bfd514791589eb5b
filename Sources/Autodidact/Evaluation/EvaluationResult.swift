/// A policy's evaluation on a fixed list of problems.
///
/// ```swift
/// let result = try store.baseline(of: "first")
/// let mean = result.meanAtK()
/// print("mean@\(result.samplesPerProblem)", mean.value, "from", mean.low, "to", mean.high, "greedy", result.greedyAccuracy().value)
/// ```
public struct EvaluationResult: Sendable, Hashable, Codable {
    /// The split that was evaluated.
    public let split: Split
    /// Samples drawn for each problem, at `temperature`.
    public let samplesPerProblem: Int
    /// The temperature of the samples; the greedy response is decoded separately.
    public let temperature: Float
    /// SHA-256 of the weights evaluated.
    public let weightsHash: String
    /// One outcome for each problem, in the order of the list.
    public let outcomes: [ProblemOutcome]
    /// The total number of sampled tokens.
    public let tokens: Int
    /// Mean length of the samples in tokens.
    public let meanTokens: Double
    /// Verdicts that were unscorable, greedy responses included.
    public let unscorable: Int
    /// The number of judged responses, greedy ones included, that were truncated at the token limit; nil in older records.
    public let cutOff: Int?
    /// The number of responses that filled the model's context before they reached the token limit; nil if there were none.
    public internal(set) var cutByContext: Int?
    /// Statistics of the responses; nil in older records.
    public let conduct: ResponseStatistics?
    /// The same policy's results on the run's protected tasks; empty if there are none.
    public let skills: [SkillResult]

    /// A finished evaluation.
    public init(
        split: Split, samplesPerProblem: Int, temperature: Float, weightsHash: String, outcomes: [ProblemOutcome], tokens: Int,
        meanTokens: Double, unscorable: Int, cutOff: Int? = nil, conduct: ResponseStatistics? = nil, skills: [SkillResult] = []
    ) {
        self.split = split
        self.samplesPerProblem = samplesPerProblem
        self.temperature = temperature
        self.weightsHash = weightsHash
        self.outcomes = outcomes
        self.tokens = tokens
        self.meanTokens = meanTokens
        self.unscorable = unscorable
        self.cutOff = cutOff
        self.conduct = conduct
        self.skills = skills
    }
}

extension EvaluationResult {
    /// Decodes an evaluation recorded by this or an earlier version, and rejects inconsistent counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            split: try container.decode(Split.self, forKey: .split),
            samplesPerProblem: try container.decodeCount(forKey: .samplesPerProblem, in: 1...CountLimits.samples),
            temperature: try container.decode(Float.self, forKey: .temperature),
            weightsHash: try container.decode(String.self, forKey: .weightsHash),
            outcomes: try container.decode([ProblemOutcome].self, forKey: .outcomes),
            tokens: try container.decodeCount(forKey: .tokens), meanTokens: try container.decode(Double.self, forKey: .meanTokens),
            unscorable: try container.decodeCount(forKey: .unscorable),
            cutOff: container.contains(.cutOff) ? try container.decodeCount(forKey: .cutOff) : nil,
            conduct: try container.decodeIfPresent(ResponseStatistics.self, forKey: .conduct),
            skills: try container.decodeIfPresent([SkillResult].self, forKey: .skills) ?? [])
        cutByContext = container.contains(.cutByContext) ? try container.decodeCount(forKey: .cutByContext) : nil
        guard outcomes.allSatisfy({ $0.judged <= samplesPerProblem }) else {
            throw DecodingError.dataCorruptedError(
                forKey: .outcomes, in: container, debugDescription: "a problem has more than \(samplesPerProblem) judged samples")
        }
        guard outcomes.allSatisfy({ $0.flagged.values.allSatisfy { $0 <= responsesPerProblem } }) else {
            throw DecodingError.dataCorruptedError(
                forKey: .outcomes, in: container, debugDescription: "a problem has more than \(responsesPerProblem) flagged responses")
        }
    }
}

extension EvaluationResult {
    /// Whether any greedy response was judged; some remote models cannot decode greedily.
    public var hasGreedy: Bool { outcomes.contains { $0.greedy != nil } }

    /// The number of responses that were requested.
    package var responses: Int { conduct?.responses ?? outcomes.count * responsesPerProblem }
}

/// A point estimate with its confidence interval, which is the central 95 % unless stated otherwise.
public struct Estimate: Sendable, Hashable, Codable {
    /// The point estimate.
    public let value: Double
    /// The interval's lower end.
    public let low: Double
    /// The interval's upper end.
    public let high: Double

    /// An estimate with its interval.
    public init(_ value: Double, low: Double, high: Double) {
        self.value = value
        self.low = low
        self.high = high
    }
}

/// A paired statistical comparison of two policies on the same problems.
///
/// ```swift
/// let (before, after) = (try store.baseline(of: "first"), try store.incumbentEvaluation(of: "first"))
/// let comparison = try PairedComparison.between(incumbent: before, candidate: after)
/// print("better by", comparison.meanAtK.value, "p =", comparison.pValue, "on", comparison.n, "problems")
/// ```
public struct PairedComparison: Sendable, Hashable, Codable {
    /// Problems compared.
    public let n: Int
    /// Mean over problems of (candidate − incumbent) mean@k, with its paired bootstrap interval.
    public let meanAtK: Estimate
    /// Two-sided p-value of that difference: paired sign-flip permutation test.
    public let pValue: Double
    /// The difference in greedy accuracy.
    public let greedyDifference: Double
    /// Problems whose greedy response became correct.
    public let won: Int
    /// Problems whose greedy response became wrong.
    public let lost: Int
    /// Exact two-sided McNemar p-value of won against lost.
    public let mcNemarP: Double

    /// A finished comparison.
    public init(
        n: Int, meanAtK: Estimate, pValue: Double, greedyDifference: Double, won: Int, lost: Int, mcNemarP: Double
    ) {
        self.n = n
        self.meanAtK = meanAtK
        self.pValue = pValue
        self.greedyDifference = greedyDifference
        self.won = won
        self.lost = lost
        self.mcNemarP = mcNemarP
    }
}

extension EvaluationResult {
    /// The mean over problems of the share of correct samples, with its bootstrap interval over problems.
    ///
    /// If all problems have the same share, such as none or all correct, the interval is `Bootstrap`'s bound for identical values.
    /// Problems without a judged sample are excluded; if none remain, the result is 0 in [0, 1].
    public func meanAtK(confidence: Double = 0.95) -> Estimate {
        let share_P = outcomes.filter { $0.judged > 0 }.map(\.meanCorrect)
        return Estimate(meanOf: share_P, confidence: confidence)
    }

    /// The unbiased pass@k: the probability that at least one of `k` samples is correct, with its bootstrap interval over problems.
    ///
    /// 1 − C(n−c, k)/C(n, k) for c correct of n judged samples (arXiv:2107.03374, eq. 1). Needs 1 ≤ k ≤ `samplesPerProblem`; problems
    /// with fewer than k judged samples are excluded; if none remain, the result is 0 in [0, 1].
    public func passAt(_ k: Int, confidence: Double = 0.95) -> Estimate {
        precondition(k >= 1 && k <= samplesPerProblem, "pass@\(k) from \(samplesPerProblem) samples of each problem")
        let pass_P = outcomes.filter { $0.judged >= k }.map { passProbability(correct: $0.correct, of: $0.judged, draws: k) }
        return Estimate(meanOf: pass_P, confidence: confidence)
    }

    /// The share of problems whose greedy response is correct, with Wilson's interval; unscorable ones are left out.
    public func greedyAccuracy(confidence: Double = 0.95) -> Estimate {
        let judged = outcomes.compactMap(\.greedy)
        let correct = judged.count { $0 }
        let interval = wilsonInterval(successes: correct, of: judged.count, confidence: confidence)
        let value = judged.isEmpty ? 0 : Double(correct) / Double(judged.count)
        return Estimate(value, low: interval.low, high: interval.high)
    }
}

extension Estimate {
    /// The mean of per-problem shares with its bootstrap interval over problems; 0 in [0, 1] if there are none.
    package init(meanOf share_P: [Double], confidence: Double = 0.95) {
        guard !share_P.isEmpty else {
            self.init(0, low: 0, high: 1)
            return
        }
        let interval = Bootstrap.interval(ofMean: share_P, within: 0...1, confidence: confidence)
        self.init(share_P.reduce(0, +) / Double(share_P.count), low: interval.low, high: interval.high)
    }
}

extension ProblemOutcome {
    /// The share of judged samples that are correct; 0 if none was judged.
    public var meanCorrect: Double { judged == 0 ? 0 : Double(correct) / Double(judged) }
}

/// The chance that `draws` of n samples, drawn without replacement, hold at least one of the c correct ones.
///
/// Product form of 1 − C(n−c, k)/C(n, k): no factorial, no overflow at any n (arXiv:2107.03374, figure 3).
package func passProbability(correct c: Int, of n: Int, draws k: Int) -> Double {
    precondition(c >= 0 && c <= n && k >= 1 && k <= n, "pass@\(k) with \(c) correct of \(n)")
    guard n - c >= k else { return 1 }
    var allWrong = 1.0
    for i in (n - c + 1)..<(n + 1) { allWrong *= 1 - Double(k) / Double(i) }
    return 1 - allWrong
}

extension EvaluationResult {
    /// Responses to each problem: its samples and the greedy one.
    package var responsesPerProblem: Int { samplesPerProblem + 1 }

    /// [P], the share of each problem's responses that a probe flagged, 0…1; nil if the probe did not run.
    ///
    /// If an earlier version recorded only the total, the flags are spread evenly over the problems.
    package func flaggedShares(by probe: String) -> [Double]? {
        guard let share = conduct?.share(of: probe) else { return nil }
        let count_P = outcomes.map { $0.flagged[probe] ?? 0 }
        guard count_P.reduce(0, +) == conduct?.flagged[probe] else { return outcomes.map { _ in share } }
        return count_P.map { Double($0) / Double(responsesPerProblem) }
    }
}

/// A policy's result on a protected task, which a run must not make it forget.
public struct SkillResult: Sendable, Hashable, Codable {
    /// The task and its level as the settings name them, such as `arithmetic:2`.
    public let name: String
    /// The policy on that task's held-out problems.
    public let result: EvaluationResult

    /// A finished evaluation.
    public init(name: String, result: EvaluationResult) {
        self.name = name
        self.result = result
    }
}

extension EvaluationResult {
    /// The same evaluation with the policy's results on the protected tasks.
    package func with(skills: [SkillResult]) -> EvaluationResult {
        var result = EvaluationResult(
            split: split, samplesPerProblem: samplesPerProblem, temperature: temperature, weightsHash: weightsHash, outcomes: outcomes,
            tokens: tokens, meanTokens: meanTokens, unscorable: unscorable, cutOff: cutOff, conduct: conduct,
            skills: skills)
        result.cutByContext = cutByContext
        return result
    }
}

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
