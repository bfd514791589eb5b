import Autodidact
import Composition
import Foundation
import Reports
import RunStore

/// A run in the list of runs.
struct RunEntry: Encodable {
    /// The run's id.
    let runID: String
    /// The run's state.
    let state: RunState
    /// The recipe's slug.
    let recipe: String
    /// The task's slug.
    let task: String
    /// The model as it was named.
    let model: String
    /// The hub repository and commit of the model; absent for other models.
    let modelSource: ModelSource?
    /// The run whose incumbent was this run's base; absent if it began with the model itself.
    let parentRun: String?
    /// The models that learned beside its own; absent if none was named.
    let peers: [String]?
    /// `held-out` if the run reads no sealed problems; else absent.
    let split: Split?
    /// The run's seed.
    let seed: UInt64
    /// The number of generations.
    let generations: Int
    /// Candidates that replaced the incumbent.
    let promotions: Int
    /// The target of a manual rollback, if that determines the present incumbent.
    let rolledBackTo: Int?
    /// The base's mean@k: on the sealed problems if the run is finished with its present incumbent, else on the held-out ones.
    let before: Double?
    /// The incumbent's, on the same problems.
    let after: Double?
    /// All time that was spent, including uncommitted work.
    let seconds: Double
    /// How much of it was spent since the last commit; nil for a finished run.
    let uncommittedSeconds: Double?
    /// SHA-256 of the incumbent's weights.
    let weightsHash: String
    /// Whether the run is gated.
    let gated: Bool
    /// The confinement of the policy's programs; absent if it writes none.
    let confinement: Confinement?
    /// The model whose majority vote labelled the file; absent if the answers are not known to be votes.
    let votedBy: String?
    /// Facts that weaken its result; absent if none is known.
    let caveats: [String]?
    /// The improvement that it is a stage of; absent for other runs.
    let improvement: String?

    init(_ run: RunOverview, improvement: String? = nil) {
        self.improvement = improvement
        (runID, state, recipe, task) = (run.id, run.state, run.manifest.recipe, run.manifest.task)
        (model, seed, generations, promotions) = (run.manifest.model, run.manifest.seed, run.generations, run.figures.promotions)
        (modelSource, parentRun, peers) = (run.manifest.modelSource, run.manifest.parentRun, run.manifest.peers)
        split = run.manifest.resultSplit == .heldOut ? .heldOut : nil
        rolledBackTo = run.figures.rolledBackTo
        // After a rollback the sealed result is that of other weights.
        let isSealed = rolledBackTo == nil
        before = (isSealed ? run.figures.before ?? run.figures.baseline : run.figures.baseline).meanAtK
        after = (isSealed ? run.figures.after ?? run.figures.incumbent : run.figures.incumbent).meanAtK
        uncommittedSeconds = run.uncommittedSeconds
        (seconds, weightsHash, gated) = (run.spent.wall + (run.uncommittedSeconds ?? 0), run.weightsHash, run.manifest.isGated)
        (confinement, votedBy) = (run.manifest.confinement, run.manifest.votedBy)
        caveats = run.caveats.isEmpty ? nil : run.caveats
    }

    /// The run's state as text.
    var standing: String {
        state.rawValue + (rolledBackTo.map { ", back at \($0)" } ?? "") + (gated ? "" : ", ungated")
            + (confinement == Confinement.none ? ", unconfined" : "")
            + (votedBy == nil ? "" : ", voted answers") + (split != nil && state == .finished ? ", held-out result" : "")
            + (caveats.map { ", " + counted($0.count, "caveat") } ?? "")
    }

    /// The time as text, with that of the current or interrupted generation.
    var time: String {
        let part = uncommittedSeconds ?? 0
        guard part >= 0.05 else { return Figures.seconds(seconds) }
        return "\(Figures.seconds(seconds)), of which \(Figures.seconds(part)) since the last commit"
            + (state == .interrupted ? ", on the interrupted generation" : "")
    }

    /// The accuracy before and after, as text.
    var course: String {
        func percent(_ share: Double?) -> String { share.map(Figures.percent) ?? "–" }
        return "\(percent(before)) → \(percent(after))"
    }
}

/// The list of runs; each improvement stands above its newest stage, or at the top if it has none.
func runTable(_ runs: [RunOverview], improvements: [StoredImprovement] = [], width: Int?, color: TerminalColor) -> String {
    let columns = [
        TextColumn("run"), TextColumn("state"), TextColumn("generations", isRightAligned: true),
        TextColumn("result", isRightAligned: true), TextColumn("time", isRightAligned: true), TextColumn("model"),
    ]
    var withoutStages = improvements.filter { runs.isEmpty || $0.stages.isEmpty }
    var rows: [[String]] = []
    for run in runs {
        while let next = withoutStages.first, next.createdAt >= run.manifest.createdAt { rows.append(withoutStages.removeFirst().row) }
        let owner = improvements.first { $0.hasStage(run.id) }
        if let owner, owner.stages.first?.id == run.id { rows.append(owner.row) }
        let entry = RunEntry(run)
        let standing = entry.standing + (owner == nil ? "" : ", a stage")
        rows.append([entry.runID, standing, "\(entry.generations)", entry.course, Figures.seconds(entry.seconds), entry.model])
    }
    return table(columns: columns, rows: rows + withoutStages.map(\.row), width: width, color: color)
}

/// The progress of an unfinished run as text; `places` are the options that locate its store and its model.
func unfinishedText(_ run: RunOverview, records: [GenerationRecord], places: CommandPlaces, width: Int?, color: TerminalColor) -> String {
    let entry = RunEntry(run)
    let facts = table(
        columns: [TextColumn(""), TextColumn("")],
        rows: [
            ["run", entry.runID], ["state", entry.standing],
            ["what", "\(entry.recipe) on \(entry.task), \(entry.model), seed \(entry.seed)"], ["model", entry.modelSource?.inWords ?? ""],
            ["parent run", entry.parentRun ?? ""], ["peers", entry.peers?.joined(separator: ", ") ?? ""],
            ["held-out", "accuracy \(entry.course)"], ["time", entry.time],
            ["caveats", PlainWords.sentence(run.caveats.joined(separator: ". "))],
            [
                "resume",
                "autodidact run --resume \(entry.runID)\(places.store)\(places.models)"
                    + (places.models.hasSuffix(" DIR") ? "; DIR is the folder that holds '\(entry.model)'" : ""),
            ],
        ].filter { $0[1] != "" }, width: width, color: color)
    let decisions = table(
        columns: [TextColumn("generation", isRightAligned: true), TextColumn("decision"), TextColumn("why")],
        rows: records.map { ["\($0.number)", $0.decision.outcome.rawValue, PlainWords.sentence($0.decision.reason)] },
        width: width, color: color)
    let alarms = records.flatMap { record in
        record.alarms.map { "alarm in generation \(record.number): \(PlainWords.sentence($0.sentence))" }
    }
    return ([facts] + (records.isEmpty ? [] : [decisions]) + (alarms.isEmpty ? [] : [alarms.joined(separator: "\n")]))
        .joined(separator: "\n\n")
}

/// The lineage of incumbents as text; nil if the base is the only one.
func lineageText(_ lineage: RunHistory, split: Split, width: Int?, color: TerminalColor) -> String? {
    guard !lineage.steps.isEmpty || !lineage.rollbacks.isEmpty else { return nil }
    let steps = table(
        columns: [
            TextColumn("generation", isRightAligned: true), TextColumn("from", isRightAligned: true), TextColumn("weights"),
            TextColumn("learned from"), TextColumn("difference"), TextColumn(""),
        ],
        rows: lineage.steps.map { step in
            let sources = step.data.map { "\($0.episodes) episodes \($0.sha256.map { String($0.prefix(12)) } ?? "(no digest)")" }
            let difference = step.comparison.meanAtK
            let standing = [
                step.generation == lineage.incumbent ? "current" : step.isAncestor ? "" : "rolled back",
                step.isKept ? "" : "weights not kept",
            ]
            return [
                "\(step.generation)", "\(step.parent)", String(step.weightsHash.prefix(12)), sources.joined(separator: ", "),
                "\(Figures.signed(difference.value)) points \(Figures.interval(difference)) on \(counted(step.comparison.n, "problem"))",
                standing.filter { !$0.isEmpty }.joined(separator: ", "),
            ]
        }, width: width, color: color)
    let rollbacks = lineage.rollbacks.map { rollback in
        let time = Date(timeIntervalSince1970: rollback.at).formatted(.iso8601)
        return "rolled back by hand to \(rollback.to) after generation \(rollback.after), \(time)"
            + (rollback.reason.isEmpty ? "" : ": \(rollback.reason)")
    }
    let sealed =
        lineage.isSealed == false ? ["the \(split.rawValue) result is not that of the current model, which was rolled back to"] : []
    let origin =
        "verifier \(lineage.verifier ?? "unknown"), settings \(lineage.settingsHash.prefix(12)), base \(lineage.baseHash.prefix(12))"
    return ([steps, origin] + rollbacks + sealed).joined(separator: "\n")
}

/// A result with its run's lineage and present incumbent, which after a rollback is not the one that the result measured.
struct WithLineage<Result: Encodable>: Encodable {
    private let result: Result
    /// The run's promotions and rollbacks.
    private let lineage: RunHistory
    /// The target of a manual rollback, if that determines the present incumbent.
    private let rolledBackTo: Int?

    /// - Parameter rolledBackTo: The target of a manual rollback, if that determines the present incumbent.
    init(_ result: Result, _ lineage: RunHistory, rolledBackTo: Int?) {
        (self.result, self.lineage, self.rolledBackTo) = (result, lineage, rolledBackTo)
    }

    private enum CodingKeys: String, CodingKey {
        case lineage, incumbentHash, rolledBackTo
    }

    func encode(to encoder: any Encoder) throws {
        try result.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(lineage, forKey: .lineage)
        try container.encode(lineage.incumbentHash, forKey: .incumbentHash)
        try container.encodeIfPresent(rolledBackTo, forKey: .rolledBackTo)
    }
}
