public import Autodidact
import Foundation

/// The outcome of `compare`: the accuracy of each contestant and of the base on the same rows, and the tests of all pairs.
public struct CompareResult: Sendable, Hashable, Codable {
    /// The way in which a contestant spends its tokens.
    public enum Kind: String, Sendable, Hashable, Codable {
        /// The untouched model, which answers greedily.
        case base
        /// Training, after which the model answers greedily.
        case recipe
        /// Answering the test rows with the untouched model.
        case solver
    }

    /// The result of a contestant or of the base.
    public struct Standing: Sendable, Hashable, Codable {
        /// The contestant as the user named it, or `base model`.
        public let name: String
        /// Whether it is the base, a recipe or a solver.
        public let kind: Kind
        /// The share of right answers, with Wilson's 95 % interval.
        public let accuracy: Estimate
        /// Its accuracy minus the base's, with a paired 95 % interval that is not corrected for the number of tests; nil for the base.
        public let gain: Estimate?
        /// The job's primary measure, such as chrF, with its difference to the base's; nil if accuracy ranks the standings.
        public let measure: MeasuredValue?
        /// The tokens that it spent of the budget.
        public let tokens: Int
        /// The mean tokens of an answer, which each later question costs again.
        public let tokensPerAnswer: Double
        /// The optimiser steps between the base and a recipe's tested policy; nil for others.
        public let optimizerSteps: Int?
        /// Wall seconds, its test included.
        public let seconds: Double
        /// Whether the time limit ended it before its tokens were spent.
        public let isCutShort: Bool
        /// The settings that were given or chosen; the sizes are those of a recipe's largest generation, and a solver's mean attempts.
        public let settings: [String]
        /// The command that uses it with these settings; nil for the base.
        public let command: String?
        /// Whether its answer to each test row was right.
        public let verdicts: [Bool]

        /// The figure by which it ranks.
        var score: Estimate { measure?.value ?? accuracy }
    }

    /// The paired test of two standings.
    public struct Pair: Sendable, Hashable, Codable {
        /// The one that ranks higher.
        public let first: String
        /// The other one.
        public let second: String
        /// The first's lead in the figure that ranks, with a paired 95 % interval that is not corrected for the number of tests.
        public let difference: Estimate
        /// The exact two-sided McNemar p-value; for another measure than accuracy, that of a paired randomisation test.
        public let pValue: Double
        /// The p-value after Holm's correction for all pairs.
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

    /// The base and the contestants that finished, the best first; the base comes before its equals.
    public let standings: [Standing]
    /// All pairs of standings.
    public let pairs: [Pair]
    /// The contestants that failed, which are in no pair.
    public let failures: [Failure]
    /// The best standing, and all that it does not beat after the correction.
    public let leaders: [String]
    /// The contestant that beats the base and all others after the correction; nil if none does.
    public let winner: String?
    /// The lead that these rows would show with a chance of about 80 % after the correction, at most 1.
    public let detectableDifference: Double
    /// The test rows on which all were judged.
    public let n: Int
    /// The test rows that are left out because a verdict on them is missing.
    public let unjudged: Int
    /// The budget of each contestant.
    public let tokens: Int
    /// The model as it was named or chosen.
    public var model = ""
    /// The task as it was named.
    public var task = ""
    /// The system message before each row; nil if there is none.
    public var instruction: String?
    /// The seed of all training.
    public var seed: UInt64 = 1
    /// The precision, `exact` or `fastest`; nil for a remote model.
    public var precision: String?
    /// All time spent, without the download of a model.
    public var seconds = 0.0
    /// The time limit; nil if tokens took its place.
    public var timeLimit: Double?
    /// The path of the plot.
    public var plot = ""
    /// The command that repeats the comparison without a clock.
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
                optimizerSteps: outcome.optimizerSteps, seconds: outcome.seconds, isCutShort: outcome.isCutShort,
                settings: outcome.settings, command: outcome.command, verdicts: right)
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
