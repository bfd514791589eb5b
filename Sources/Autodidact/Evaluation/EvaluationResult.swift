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
    /// The model calls of its episodes; nil for a task without an agent or tools.
    public internal(set) var calls: CallCounts?
    /// The values of the task's measures; nil if it has none.
    public internal(set) var measures: [MeasureResult]?
    /// The effect of each attempt; nil for a task of one attempt.
    public internal(set) var attempts: AttemptReport?
    /// The task's primary measure, which the gate then compares in place of mean@k; see `CorpusScoredTask`.
    package var corpusScore: CorpusScore?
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
        calls = try container.decodeIfPresent(CallCounts.self, forKey: .calls)
        measures = try container.decodeIfPresent([MeasureResult].self, forKey: .measures)
        attempts = try container.decodeIfPresent(AttemptReport.self, forKey: .attempts)
        corpusScore = try container.decodeIfPresent(CorpusScore.self, forKey: .corpusScore)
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
    /// Responses to each problem: its samples and the greedy one, which at temperature 0 is the sample.
    package var responsesPerProblem: Int { samplesPerProblem + (temperature == 0 ? 0 : 1) }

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
        (result.cutByContext, result.calls, result.measures, result.attempts) = (cutByContext, calls, measures, attempts)
        result.corpusScore = corpusScore
        return result
    }
}
