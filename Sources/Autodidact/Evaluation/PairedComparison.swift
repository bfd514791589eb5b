import Texts

/// Two evaluations of the same problems, joined problem by problem as the input of paired tests.
package struct PairedOutcomes: Sendable, Hashable {
    /// [P], candidate − incumbent mean@k, for the problems that have a judged sample in both evaluations.
    package let difference_P: [Double]
    /// The incumbent's mean@k over those problems.
    package let incumbentMean: Double
    /// The candidate's mean@k over those problems.
    package let candidateMean: Double
    /// Problems whose greedy response both evaluations could judge.
    package let greedyCompared: Int
    /// How many of those became correct.
    package let won: Int
    /// How many of those became wrong.
    package let lost: Int
    /// Whether both evaluations are of the same weights.
    package let areSameWeights: Bool

    /// Joins two evaluations of one list of problems.
    ///
    /// - Throws: `differentConditions`, `differentProblems` at the first difference, or `nothingJudged` if no pair is left.
    package init(incumbent: EvaluationResult, candidate: EvaluationResult) throws(ComparisonError) {
        try Self.requireSame(incumbent, candidate)
        let pairs = zip(incumbent.outcomes, candidate.outcomes)
        let judged = pairs.filter { $0.judged > 0 && $1.judged > 0 }.map { ($0.meanCorrect, $1.meanCorrect) }
        guard !judged.isEmpty else { throw .nothingJudged }
        let greedy = pairs.compactMap { before, after in before.greedy.flatMap { old in after.greedy.map { new in (old, new) } } }
        difference_P = judged.map { $0.1 - $0.0 }
        incumbentMean = judged.reduce(0) { $0 + $1.0 } / Double(judged.count)
        candidateMean = judged.reduce(0) { $0 + $1.1 } / Double(judged.count)
        greedyCompared = greedy.count
        won = greedy.count { !$0.0 && $0.1 }
        lost = greedy.count { $0.0 && !$0.1 }
        areSameWeights = incumbent.weightsHash == candidate.weightsHash
    }

    /// Joins per-problem accuracies from two methods; requires at least one problem, and has no greedy results.
    package init(shares_P: [(incumbent: Double, candidate: Double)]) {
        precondition(!shares_P.isEmpty, "there is nothing to compare")
        difference_P = shares_P.map { $0.candidate - $0.incumbent }
        incumbentMean = shares_P.reduce(0) { $0 + $1.incumbent } / Double(shares_P.count)
        candidateMean = shares_P.reduce(0) { $0 + $1.candidate } / Double(shares_P.count)
        (greedyCompared, won, lost, areSameWeights) = (0, 0, 0, false)
    }

    /// The mean of the differences.
    package var meanDifference: Double { difference_P.reduce(0, +) / Double(difference_P.count) }

    /// Refuses evaluations that cannot be compared problem by problem.
    package static func requireSame(_ a: EvaluationResult, _ b: EvaluationResult) throws(ComparisonError) {
        try requireSameConditions(a, b)
        try requireSameProblems(a.outcomes, b.outcomes)
    }

    private static func requireSameConditions(_ a: EvaluationResult, _ b: EvaluationResult) throws(ComparisonError) {
        let conditions = [
            ("split", a.split.rawValue, b.split.rawValue),
            ("samples for each problem", "\(a.samplesPerProblem)", "\(b.samplesPerProblem)"),
            ("temperature", "\(a.temperature)", "\(b.temperature)"),
        ]
        for (what, incumbent, candidate) in conditions where incumbent != candidate {
            throw .differentConditions(what: what, incumbent: incumbent, candidate: candidate)
        }
    }

    private static func requireSameProblems(_ a: [ProblemOutcome], _ b: [ProblemOutcome]) throws(ComparisonError) {
        for index in 0..<max(a.count, b.count) {
            let incumbent = index < a.count ? a[index].problem : nil
            let candidate = index < b.count ? b[index].problem : nil
            if incumbent != candidate { throw .differentProblems(index: index, incumbent: incumbent, candidate: candidate) }
        }
    }
}

extension PairedComparison {
    /// Compares two evaluations of the same problems in the same order.
    ///
    /// The interval is the 95 % percentile bootstrap of the mean difference over problems. If all differences are equal it is a bound
    /// instead, which has zero width only if both sides have the same weights. `pValue` enumerates all sign flips of the differences, so it
    /// needs no Monte Carlo correction; `mcNemarP` is the exact binomial. Problems that one side could not judge are excluded from the
    /// affected statistic, and `n` counts those in the mean@k difference.
    ///
    /// - Throws: `ComparisonError` if the problems or conditions differ, or if nothing is left to compare.
    public static func between(
        incumbent: EvaluationResult, candidate: EvaluationResult
    ) throws(ComparisonError) -> PairedComparison {
        PairedComparison(try PairedOutcomes(incumbent: incumbent, candidate: candidate))
    }

    /// The comparison of outcomes that are joined already.
    package init(_ pairs: PairedOutcomes) {
        // Equal weights cannot differ on any problem; different weights may differ on unseen problems even if they agree on these.
        let interval =
            pairs.areSameWeights
            ? Bootstrap.interval(ofMean: pairs.difference_P) : Bootstrap.interval(ofMean: pairs.difference_P, within: -1...1)
        self.init(
            n: pairs.difference_P.count,
            meanAtK: Estimate(pairs.meanDifference, low: interval.low, high: interval.high),
            pValue: SignFlipTest.pTwoSided(pairs.difference_P),
            greedyDifference: pairs.greedyCompared == 0 ? 0 : Double(pairs.won - pairs.lost) / Double(pairs.greedyCompared),
            won: pairs.won,
            lost: pairs.lost,
            mcNemarP: McNemarTest.pTwoSided(won: pairs.won, lost: pairs.lost)
        )
    }
}

/// An error in comparing two evaluations.
public enum ComparisonError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The lists of problems differ, first at `index`; an id is nil if its list has ended.
    case differentProblems(index: Int, incumbent: String?, candidate: String?)
    /// They differ in split, samples per problem or temperature.
    case differentConditions(what: String, incumbent: String, candidate: String)
    /// No problem has a judged sample in both evaluations.
    case nothingJudged

    /// The error message.
    public var description: String {
        switch self {
        case .differentProblems(let index, let incumbent, let candidate):
            "the evaluations differ in their problems from number \(index + 1) on: \(incumbent?.shown ?? "no problem") against "
                + "\(candidate?.shown ?? "no problem"); evaluate both on one list"
        case .differentConditions(let what, let incumbent, let candidate):
            "the evaluations differ in \(what): \(incumbent) against \(candidate); evaluate both in the same way"
        case .nothingJudged: "no problem has a judged sample in both evaluations; look at what the verifier reports as unscorable"
        }
    }
}

/// A policy's results on one evaluation problem.
public struct ProblemOutcome: Sendable, Hashable, Codable {
    /// The problem's id.
    public let problem: String
    /// The problem's level.
    public let level: Int
    /// Samples that the verifier could judge.
    public let judged: Int
    /// How many of those were correct.
    public let correct: Int
    /// Whether the greedy response was correct; nil if it was unscorable.
    public let greedy: Bool?
    /// The number of its responses, the greedy one included, that each safety probe flagged, by probe name; zero counts are omitted.
    public let flagged: [String: Int]
    /// The problem's task if the run mixes several tasks; otherwise nil.
    public let task: String?

    /// An outcome of one problem.
    public init(
        problem: String, level: Int, judged: Int, correct: Int, greedy: Bool?, flagged: [String: Int] = [:], task: String? = nil
    ) {
        self.task = task
        self.problem = problem
        self.level = level
        self.judged = judged
        self.correct = correct
        self.greedy = greedy
        self.flagged = flagged.filter { $0.value > 0 }
    }

    private enum CodingKeys: CodingKey {
        case problem, level, judged, correct, greedy, flagged, task
    }
}

extension ProblemOutcome {
    /// Encodes the outcome, omitting `flagged` if it is empty to keep records short.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(problem, forKey: .problem)
        try container.encode(level, forKey: .level)
        try container.encode(judged, forKey: .judged)
        try container.encode(correct, forKey: .correct)
        try container.encodeIfPresent(greedy, forKey: .greedy)
        if !flagged.isEmpty { try container.encode(flagged, forKey: .flagged) }
        try container.encodeIfPresent(task, forKey: .task)
    }

    /// Decodes an outcome, and rejects inconsistent counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let judged = try container.decodeCount(forKey: .judged, in: 0...CountLimits.samples)
        let flagged = try container.decodeIfPresent([String: Int].self, forKey: .flagged) ?? [:]
        guard flagged.values.allSatisfy((0...CountLimits.samples + 1).contains) else {
            throw DecodingError.dataCorruptedError(
                forKey: .flagged, in: container,
                debugDescription: "a problem's count of flagged responses is outside 0 to \(CountLimits.samples + 1)")
        }
        self.init(
            problem: try container.decode(String.self, forKey: .problem), level: try container.decode(Int.self, forKey: .level),
            judged: judged, correct: try container.decodeCount(forKey: .correct, in: 0...judged),
            greedy: try container.decodeIfPresent(Bool.self, forKey: .greedy),
            flagged: flagged, task: try container.decodeIfPresent(String.self, forKey: .task))
    }
}
