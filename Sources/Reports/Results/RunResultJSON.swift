public import Autodidact
import Foundation

/// The JSON that `autodidact run --json` prints.
///
/// Scripts rely on the names; others may be added.
public struct RunResultJSON: Sendable, Hashable, Codable {
    /// The three figures of one side, as shares.
    public struct Side: Sendable, Hashable, Codable {
        /// The mean share of correct samples.
        public let meanAtK: Double
        /// The chance that at least one of k samples is correct.
        public let passAtK: Double
        /// The share of problems whose greedy response is correct.
        public let greedy: Double
        /// The mean of each further measure of the task, by name; absent if it has none.
        public let measures: [String: Estimate]?
        /// The effect of each attempt; absent for a task of one attempt.
        public let attempts: AttemptReport?
    }

    /// A difference of shares with its 95 % interval.
    public struct Difference: Sendable, Hashable, Codable {
        /// The mean paired difference.
        public let estimate: Double
        /// The interval's lower end.
        public let low: Double
        /// The interval's upper end.
        public let high: Double

        /// The difference in mean@k of a comparison.
        public init(_ comparison: PairedComparison) {
            (estimate, low, high) = (comparison.meanAtK.value, comparison.meanAtK.low, comparison.meanAtK.high)
        }
    }

    /// Wall time and its phases.
    public struct Seconds: Sendable, Hashable, Codable {
        /// Wall time of the whole run.
        public let total: Double
        /// Drawing tokens for training.
        public let sample: Double
        /// Judging responses.
        public let verify: Double
        /// Gradients and optimiser steps.
        public let train: Double
        /// Held-out and sealed evaluation.
        public let evaluate: Double
        /// Snapshots and the run store.
        public let write: Double
    }

    /// The run's name.
    public let runID: String
    /// The recipe's slug.
    public let recipe: String
    /// The task's slug.
    public let task: String
    /// The model's files, if they are from a hub; otherwise absent.
    public let modelSource: ModelSource?
    /// The run whose incumbent was this run's base; absent if it began with the model itself.
    public let parentRun: String?
    /// The models that learned beside the run's own, and that no figure here measures; absent if none was named.
    public let peers: [String]?
    /// The run's seed.
    public let seed: UInt64
    /// Samples for each problem.
    public let k: Int
    /// `held-out` if the run read no sealed problems, so that the figures are of the problems that the gate chose on; else absent.
    public let split: Split?
    /// Problems compared: sealed ones, unless `split` is present.
    public let n: Int
    /// The base model.
    public let before: Side
    /// The final incumbent.
    public let after: Side
    /// The paired difference of mean@k.
    public let difference: Difference
    /// Two-sided, of that difference.
    public let pValue: Double
    /// Exact two-sided McNemar p-value of the greedy answers.
    public let mcNemar: Double
    /// Problems whose greedy answer became correct.
    public let won: Int
    /// Problems whose greedy answer became wrong.
    public let lost: Int
    /// Candidates that replaced the incumbent.
    public let promotions: Int
    /// Candidates that were discarded.
    public let rollbacks: Int
    /// Whether a gate decided which candidates are kept.
    public let gated: Bool
    /// The confinement of the policy's programs; absent if it wrote none.
    public let confinement: Confinement?
    /// The model whose majority vote the answers are, so that right means agreement with it; absent if they are not known to be votes.
    public let votedBy: String?
    /// Facts that weaken the result; absent if none is known.
    public let caveats: [String]?
    /// The alarms that rang, in order.
    public let alarms: [RungAlarm]
    /// The pauses of promotion that each generation left, in order; none without a gate.
    public let pauses: [StandingPause]
    /// Every question that a candidate did not pass, in order.
    public let refusals: [Check]
    /// The audits of the generations that had one, in order.
    public let audits: [AuditResult]
    /// Tokens sampled for training.
    public let tokensSampled: Int
    /// Tokens that passed through the trainer.
    public let tokensTrained: Int
    /// The wall time by phase.
    public let seconds: Seconds
    /// The adapter that was trained; absent if all weights were.
    public let adapter: AdapterSettings?
    /// The precision at which the model computed, `exact` or `fastest`; absent at a service, and for runs of earlier releases.
    public let precision: String?
    /// The arithmetic of its matrix products, such as `bf16`; absent if `precision` is.
    public let arithmetic: String?
    /// SHA-256 of the final incumbent's weights, the adapter's if one was trained.
    public let weightsHash: String
    /// The path of the HTML report.
    public let report: String

    /// The result of a finished run.
    public init(summary: RunSummary, records: [GenerationRecord], manifest: RunManifest, report: String) {
        let comparison = summary.comparison
        runID = manifest.runID
        recipe = manifest.recipe
        task = manifest.task
        modelSource = manifest.modelSource
        seed = manifest.seed
        (parentRun, peers) = (manifest.parentRun, manifest.peers)
        k = summary.after.samplesPerProblem
        split = summary.after.split == .heldOut ? .heldOut : nil
        n = comparison.n
        before = Side(Scores(summary.before))
        after = Side(Scores(summary.after))
        difference = Difference(comparison)
        pValue = comparison.pValue
        mcNemar = comparison.mcNemarP
        won = comparison.won
        lost = comparison.lost
        promotions = records.count { $0.decision.outcome == .promoted }
        rollbacks = records.count { $0.decision.outcome == .rolledBack }
        gated = manifest.isGated
        confinement = manifest.confinement
        votedBy = manifest.votedBy
        caveats = summary.caveats
        alarms = records.flatMap { record in
            record.alarms.map { RungAlarm(generation: record.number, name: $0.name, finding: $0.finding, advice: $0.advice) }
        }
        pauses = records.filter { _ in manifest.isGated }.flatMap { record in
            record.pauses.map {
                StandingPause(generation: record.number, name: $0.alarm.name, since: $0.since, healthy: $0.healthy)
            }
        }
        refusals = records.flatMap { record in
            record.decision.checks.filter { !$0.isPassed }.map { Check(generation: record.number, check: $0) }
        }
        audits = records.compactMap(\.audit)
        tokensSampled = records.reduce(0) { $0 + $1.tokensSampled }
        tokensTrained = records.reduce(0) { $0 + $1.tokensTrained }
        seconds = Seconds(summary)
        adapter = manifest.adapter
        (precision, arithmetic) = (manifest.versions[RunManifest.precisionKey], manifest.versions[RunManifest.arithmeticKey])
        weightsHash = summary.weightsHash
        self.report = report
    }
}

extension RunResultJSON.Side {
    init(_ scores: Scores) {
        self.init(
            meanAtK: scores.meanAtK.value, passAtK: scores.passAtK.value, greedy: scores.greedy.value,
            measures: scores.result.meansOfMeasures, attempts: scores.result.attempts)
    }
}

extension RunResultJSON.Seconds {
    init(_ summary: RunSummary) {
        let seconds = summary.seconds
        self.init(
            total: summary.wallSeconds, sample: seconds[.sample], verify: seconds[.verify], train: seconds[.train],
            evaluate: seconds[.evaluate], write: seconds[.write]
        )
    }
}

extension RunResultJSON {
    /// An alarm that rang in a generation.
    public struct RungAlarm: Sendable, Hashable, Codable {
        /// The generation, from 1 up.
        public let generation: Int
        /// The kind of alarm.
        public let name: String
        /// The alarm's finding.
        public let finding: String
        /// Advice on finding the cause.
        public let advice: String
    }

    /// One check of the gate on a generation's candidate.
    public struct Check: Sendable, Hashable, Codable {
        /// The generation, from 1 up.
        public let generation: Int
        /// The check and its result.
        public let check: GateCheck
    }

    /// A pause of promotion that a generation left.
    public struct StandingPause: Sendable, Hashable, Codable {
        /// The generation, from 1 up.
        public let generation: Int
        /// The alarm that paused.
        public let name: String
        /// The generation in which it rang last.
        public let since: Int
        /// How many generations in a row have been healthy since.
        public let healthy: Int
    }
}

/// After which generations promotion stayed paused, and by which alarms, neighbours with the same ones as a range; nil if it never did.
///
/// Without a gate nothing is paused, whatever older records say.
func pausesInWords(_ records: [GenerationRecord], isGated: Bool) -> String? {
    guard isGated else { return nil }
    var ranges: [(first: Int, last: Int, alarms: [String])] = []
    for record in records where !record.pauses.isEmpty {
        let alarms = record.pauses.map(\.alarm.name)
        if let range = ranges.last, range.last + 1 == record.number, range.alarms == alarms {
            ranges[ranges.count - 1].last = record.number
        } else {
            ranges.append((record.number, record.number, alarms))
        }
    }
    let words = ranges.map { range in
        "after \(range.first == range.last ? "generation \(range.first)" : "generations \(range.first) to \(range.last)") by "
            + range.alarms.map { "'\($0)'" }.joined(separator: ", ")
    }
    return words.isEmpty ? nil : words.joined(separator: "; ")
}

/// A value as JSON for people and scripts: indented, keys sorted, slashes as they are, without a line end at the end.
///
/// - Throws: `EncodingError` if the value holds a number that JSON lacks, or refuses to be encoded.
public func jsonText(_ value: some Encodable) throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    return String(decoding: try encoder.encode(value), as: UTF8.self)
}
