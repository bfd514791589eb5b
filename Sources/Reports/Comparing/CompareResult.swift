public import Autodidact
import Foundation

/// The result of `compare`: the scores of the base model and of each contestant (a recipe, solver or predictor), with a test of each pair.
public struct CompareResult: Sendable, Hashable, Codable {
    /// The way in which a contestant spends its budget.
    public enum Kind: String, Sendable, Hashable, Codable {
        /// The untouched model, which answers greedily.
        case base
        /// Training, after which the model answers greedily; the search for a predictor counts as such.
        case recipe
        /// Answering the test rows with the untouched model.
        case solver
    }

    /// The result of one contestant, or of the base model.
    public struct Standing: Sendable, Hashable, Codable {
        /// The contestant as the user named it, or `base model`.
        public let name: String
        /// Whether this entry is the base model, a recipe or a solver; a predictor counts as a recipe, and has the field `predictor`.
        public let kind: Kind
        /// The share of right answers, with its 95 % Wilson interval.
        public let accuracy: Estimate
        /// `accuracy` minus the base model's accuracy; nil for the base model.
        ///
        /// Its paired 95 % interval is not corrected for multiple comparisons.
        public let gain: Estimate?
        /// The job's primary measure, such as chrF, with the lead over the base model; nil if the entries are ranked by accuracy.
        public let measure: MeasuredValue?
        /// The number of tokens that the contestant spent from its budget.
        public let tokens: Int
        /// The mean number of tokens spent on one answer, which is also the cost of each future question.
        public let tokensPerAnswer: Double
        /// The number of optimiser steps that led from the base model to the tested model; nil unless a recipe trained weights.
        public let optimizerSteps: Int?
        /// The model that a predictor's search chose, such as `fine-tuned encoder`; nil for other contestants.
        public let predictor: String?
        /// The wall-clock time, including the test.
        public let seconds: Double
        /// Whether the time limit stopped the contestant before it had spent its budget.
        public let isCutShort: Bool
        /// The contestant's settings, whether the user gave them or `compare` chose them.
        ///
        /// A recipe's sizes are those of its largest generation. A solver's number of attempts is the mean over the test rows.
        public let settings: [String]
        /// A command that runs the contestant with these settings; nil for the base model.
        public let command: String?
        /// For each test row, whether the answer was right.
        public let verdicts: [Bool]

        /// The figure by which it ranks.
        var score: Estimate { measure?.value ?? accuracy }
    }

    /// A paired significance test between two entries of `standings`.
    public struct Pair: Sendable, Hashable, Codable {
        /// The name of the entry that ranks higher.
        public let first: String
        /// The name of the entry that ranks lower.
        public let second: String
        /// The lead of `first` over `second` in the job's primary measure, or in accuracy if the entries are ranked by that.
        ///
        /// Its paired 95 % interval is not corrected for multiple comparisons.
        public let difference: Estimate
        /// The p-value of `difference`, from an exact two-sided McNemar test for accuracy, or else a paired randomisation test.
        public let pValue: Double
        /// `pValue` after Holm's correction for the number of pairs.
        public let adjustedPValue: Double

        /// Whether the first beats the second after the correction, at the 5 % level.
        public var isSignificant: Bool { adjustedPValue < CompareResult.level }
    }

    /// A contestant that ended in an error.
    public struct Failure: Sendable, Hashable, Codable {
        /// The contestant as the user named it.
        public let name: String
        /// The error's message.
        public let reason: String

        package init(name: String, reason: String) { (self.name, self.reason) = (name, reason) }
    }

    /// The results of the base model and of the contestants that finished, the best first; in a tie the base model comes first.
    public let standings: [Standing]
    /// The significance test for each pair of entries in `standings`.
    public let pairs: [Pair]
    /// The contestants that ended in an error; they are not in `standings` or `pairs`.
    public let failures: [Failure]
    /// The names of the best entry in `standings` and of all entries that are not significantly worse, after Holm's correction.
    public let leaders: [String]
    /// The contestant that is significantly better than the base model and all others, after Holm's correction; nil if there is none.
    public let winner: String?
    /// The smallest lead that this many test rows would detect with about 80 % power, after Holm's correction; at most 1.
    public let detectableDifference: Double
    /// The number of test rows on which the base model and all contestants were judged.
    public let n: Int
    /// The number of test rows that were left out because the base model or a contestant got no verdict on them.
    public let unjudged: Int
    /// The token budget of each recipe and solver.
    public let tokens: Int
    /// The base model, as the user named it or as it was chosen by default.
    public var model = ""
    /// The task, as the user named it.
    public var task = ""
    /// The system message before each row; nil if there is none.
    public var instruction: String?
    /// The random seed of all training.
    public var seed: UInt64 = 1
    /// The precision, `exact` or `fastest`; nil for a remote model.
    public var precision: String?
    /// The total time spent, not counting model downloads.
    public var seconds = 0.0
    /// The time limit; nil if the user gave a token budget instead.
    public var timeLimit: Double?
    /// The path of the plot.
    public var plot = ""
    /// A command that repeats the comparison with the same token budget and test rows, and no time limit.
    public var command = ""

    /// The chance of any false finding among all pairs, and the power for which `detectableDifference` is stated.
    private static let level = 0.05, power = 0.8

    /// Compares outcomes on the rows that all were judged on.
    ///
    /// - Parameter measure: Ranks in place of accuracy, unless an outcome was stored without its statistics.
    /// - Throws: `ComparisonError.nothingJudged` if there is no such row.
    package init(
        base: ContestantOutcome, contestants: [ContestantOutcome], failures: [Failure], tokens: Int, measure: RankingMeasure? = nil
    ) throws(ComparisonError) {
        precondition(!contestants.isEmpty, "a comparison needs a contestant")
        let all = [base] + contestants, rows = base.answers.verdicts.indices
        let judged = rows.filter { row in all.allSatisfy { $0.answers.verdicts[row] != nil } }
        guard !judged.isEmpty else { throw .nothingJudged }
        func verdicts(_ outcome: ContestantOutcome) -> [Bool] { judged.map { outcome.answers.verdicts[$0] == true } }
        let statistics: [String: [[Double]]] = all.reduce(into: [:]) { found, outcome in
            if let own = outcome.answers.statistics { found[outcome.name] = judged.map { own[$0] } }
        }
        func measured(_ name: String, against rival: String?) -> MeasuredValue? {
            guard let measure, statistics.count == all.count, let own = statistics[name] else { return nil }
            return measure(own, rival.flatMap { statistics[$0] })
        }
        let standings = all.map { outcome in
            let right = verdicts(outcome)
            return Standing(
                name: outcome.name, kind: outcome.kind, accuracy: ImprovementResult.Score("", right: right).accuracy,
                gain: outcome.kind == .base ? nil : ImprovementResult.Score("", right: verdicts(base), improved: right).difference,
                measure: measured(outcome.name, against: outcome.kind == .base ? nil : base.name),
                tokens: outcome.tokens, tokensPerAnswer: Double(outcome.answers.tokens) / Double(rows.count),
                optimizerSteps: outcome.optimizerSteps, predictor: outcome.predictor, seconds: outcome.seconds,
                isCutShort: outcome.isCutShort, settings: outcome.settings, command: outcome.command, verdicts: right)
        }.sorted { $0.score.value > $1.score.value }
        let pairs = Self.pairs(of: standings) { measured($0, against: $1) }
        let leaders = standings.filter { other in
            !pairs.contains { $0.first == standings[0].name && $0.second == other.name && $0.isSignificant }
        }
        (self.standings, self.pairs, self.failures, self.leaders, self.tokens) = (standings, pairs, failures, leaders.map(\.name), tokens)
        winner = leaders.count == 1 && leaders[0].kind != .base ? leaders[0].name : nil
        (n, unjudged) = (judged.count, rows.count - judged.count)
        detectableDifference = Self.detectableDifference(
            between: standings[0], and: leaders.count > 1 ? Array(leaders.dropFirst()) : [standings[1]], among: pairs)
    }

    private static func pairs(of standings: [Standing], measured: (String, String) -> MeasuredValue?) -> [Pair] {
        let tests = standings.indices.flatMap { place in
            standings.dropFirst(place + 1).compactMap { second -> (first: String, second: String, difference: Estimate, p: Double)? in
                if let lead = measured(standings[place].name, second.name), let difference = lead.difference, let p = lead.pValue {
                    return (standings[place].name, second.name, difference, p)
                }
                let score = ImprovementResult.Score("", right: second.verdicts, improved: standings[place].verdicts)
                guard let difference = score.difference, let p = score.pValue else { return nil }
                return (standings[place].name, second.name, difference, p)
            }
        }
        return zip(tests, holmAdjusted(tests.map(\.p))).map {
            Pair(first: $0.first, second: $0.second, difference: $0.difference, pValue: $0.p, adjustedPValue: $1)
        }
    }

    /// The normal approximation at the strictest level of Holm's method, for the observed share of rows on which two disagree.
    ///
    /// It is at least the share of rows that the exact test needs if one side wins them all. The standard error of another measure
    /// than accuracy comes from its bootstrap intervals.
    private static func detectableDifference(between best: Standing, and others: [Standing], among pairs: [Pair]) -> Double {
        let n = Double(best.verdicts.count)
        let strictest = level / Double(pairs.count)
        let errors = normalQuantile(1 - strictest / 2) + normalQuantile(power)
        let names = others.map(\.name)
        let leads: [Estimate] = pairs.filter { $0.first == best.name && names.contains($0.second) }.map(\.difference)
        let width: Double = leads.map { $0.high - $0.low }.max() ?? 0
        if best.measure != nil && width > 0 { return min(1, errors * width / (2 * normalQuantile(1 - level / 2))) }
        let discordant = Double(others.reduce(0) { $0 + zip(best.verdicts, $1.verdicts).count { $0 != $1 } }) / Double(others.count)
        let normal = errors * discordant.squareRoot()
        return min(1, max(normal, log2(2 / strictest).rounded(.up)) / n)
    }
}
