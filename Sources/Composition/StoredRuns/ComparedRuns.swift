public import Autodidact
import Foundation
public import Reports
public import RunStore
import Texts

/// A paired comparison of the incumbents of two stored runs, as `autodidact runs compare` makes it.
///
/// ```swift
/// let compared = try ComparedRuns("last", "20261121-153012", in: store)
/// print(compared.difference.estimate, "with p =", compared.pValue)
/// ```
public struct ComparedRuns: Sendable, Encodable {
    /// The ids of both runs.
    public let runs: [String]
    /// Whether each run was gated.
    public let gated: [Bool]
    /// The hashes of both incumbents.
    public let weightsHashes: [String]
    /// The split of the problems: sealed if both incumbents had a final test, else held-out.
    public let split: Split
    /// The problems on which both were judged.
    public let n: Int
    /// The samples of each problem.
    public let k: Int
    /// The mean@k of both.
    public let meanAtK: [Double]
    /// The first's mean@k minus the second's.
    public let difference: RunResultJSON.Difference
    /// The p-value of that difference.
    public let pValue: Double
    /// The problems that only the first solves greedily.
    public let won: Int
    /// The problems that only the second solves greedily.
    public let lost: Int
    /// The p-value of McNemar's test on `won` and `lost`.
    public let mcNemar: Double
    /// The caveats of both runs, each prefixed with its run's id; nil if there are none.
    public let caveats: [String]?
    /// The outcomes of both on each problem.
    public let results: [EvaluationResult]
    package let task: String
    package let paired: PairedComparison

    private enum CodingKeys: CodingKey {
        case runs, gated, weightsHashes, split, n, k, meanAtK, difference, pValue, won, lost, mcNemar, caveats
    }

    /// Compares two runs, each named by its id, a prefix of the id, or `last`.
    ///
    /// - Throws: `StoreError` for an unknown run; `BadInput` or `ComparisonError` if the runs were evaluated on different problems.
    public init(_ first: String, _ second: String, in store: RunStore) throws {
        let runs = (try store.run(named: first), try store.run(named: second))
        let sides: (EvaluationResult, EvaluationResult)
        if let first = try Self.sealed(runs.0, in: store), let second = try Self.sealed(runs.1, in: store) {
            sides = (first, second)
        } else {
            sides = (try store.incumbentEvaluation(of: runs.0.id), try store.incumbentEvaluation(of: runs.1.id))
        }
        let comparison: PairedComparison
        do {
            comparison = try PairedComparison.between(incumbent: sides.1, candidate: sides.0)
        } catch {
            throw RunDifferences(runs.0.manifest, runs.1.manifest).refusal ?? error
        }
        (results, task, paired) = ([sides.0, sides.1], runs.0.manifest.task, comparison)
        self.runs = [runs.0.id, runs.1.id]
        gated = [runs.0.manifest.isGated, runs.1.manifest.isGated]
        weightsHashes = [runs.0.weightsHash, runs.1.weightsHash]
        (split, n, k) = (sides.0.split, comparison.n, sides.0.samplesPerProblem)
        meanAtK = [sides.0.meanAtK().value, sides.1.meanAtK().value]
        difference = RunResultJSON.Difference(comparison)
        (pValue, won, lost, mcNemar) = (comparison.pValue, comparison.won, comparison.lost, comparison.mcNemarP)
        let all = [runs.0, runs.1].flatMap { run in run.caveats.map { "run \(run.id): \($0)" } }
        caveats = all.isEmpty ? nil : all
    }

    /// The sealed evaluation of a run's incumbent; nil if there is none, or it is of other weights.
    private static func sealed(_ run: RunOverview, in store: RunStore) throws -> EvaluationResult? {
        guard run.state == .finished else { return nil }
        let after = try store.summary(of: run.id).after
        return after.split == .sealed && after.weightsHash == run.weightsHash ? after : nil
    }
}

/// The differences between two runs that affect which problems they are evaluated on, and how.
struct RunDifferences {
    private let runs: [String]
    private let differences: [String]

    /// Compares the manifests of two runs.
    init(_ first: RunManifest, _ second: RunManifest) {
        runs = [first.runID, second.runID]
        differences = zip(Self.conditions(of: first), Self.conditions(of: second)).compactMap { one, other in
            one.value == other.value ? nil : "\(one.name) \(one.value.shown) against \(other.value.shown)"
        }
    }

    /// The reason why they cannot be compared; nil if no difference is known.
    var refusal: BadInput? {
        guard !differences.isEmpty else { return nil }
        return BadInput(
            "runs \(runs.joined(separator: " and ")) were not evaluated on the same problems: \(differences.joined(separator: "; ")); "
                + "compare runs of one task, with the same levels and evaluation, or use "
                + "'autodidact eval --model NEW --compare OLD --test FILE'")
    }

    private static func conditions(of run: RunManifest) -> [(name: String, value: String)] {
        let file = run.taskFile.map { " (file with SHA-256 \($0.contentHash.prefix(12)), verifier \($0.verifier))" } ?? ""
        let task = [("task", run.task + file)]
        // If the settings cannot be decoded, only the task can be compared.
        guard let settings = try? JSONDecoder().decode(Settings.self, from: Data(run.settings.utf8)) else { return task }
        let (levels, evaluation) = (settings.levels ?? [], settings.evaluation)
        return task + [
            ("levels", levels.isEmpty ? "the task's own" : levels.map(String.init).joined(separator: ",")),
            ("held-out problems", "\(evaluation.problems)"), ("sealed problems", "\(evaluation.sealedProblems)"),
            ("samples of each (k)", "\(evaluation.samplesPerProblem)"),
        ]
    }

    /// The settings that select the problems.
    private struct Settings: Decodable {
        let levels: [Int]?
        let evaluation: Evaluation
    }

    private struct Evaluation: Decodable {
        let problems: Int
        let sealedProblems: Int
        let samplesPerProblem: Int
    }
}
