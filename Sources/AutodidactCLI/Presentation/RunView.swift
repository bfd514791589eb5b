import Autodidact
import Foundation
import Reports
import RunStore
import Synchronization
import Systems

/// What a person sees of a run while it goes on, on stderr: a display that is redrawn, plain lines, or one line for each progress.
final class RunView: Sendable {
    /// How the course of a run is shown.
    enum Style: Sendable {
        case live
        case lines
        /// For scripts: every progress event as a line, between the plain ones.
        case everything
    }

    private let console: Console
    private let clock: any WorldClock
    private let writer: TerminalWriter?
    private let log: Mutex<PlainLog>
    private let style: Style
    private let advise: @Sendable (EvaluationResult) -> String?

    /// A view of the run that `title` describes; nothing is shown before the first event or the first quarter of a second.
    ///
    /// - Parameter advise: What may be done where the model solves nothing, by its evaluation.
    init(
        title: String, style: Style, console: Console, clock: any WorldClock,
        advise: @escaping @Sendable (EvaluationResult) -> String? = { _ in nil }
    ) {
        (self.style, self.console, self.clock, self.advise) = (style, console, clock, advise)
        let now = clock.monotonic()
        log = Mutex(PlainLog(at: now))
        let display = LiveDisplay(title: title, at: now)
        writer =
            style == .live
            ? TerminalWriter(display: display, color: console.noteColor) { text in
                // A terminal that has gone away must not end a run.
                try? FileHandle.standardError.write(contentsOf: Data(text.utf8))
            } : nil
        guard let writer else { return }
        StatusLine.shared.lend(
            to: StatusLine.Display(
                show: { writer.tick(at: clock.monotonic(), width: Terminal.error.width, work: $0) },
                note: { writer.note($0, at: clock.monotonic(), width: Terminal.error.width) }))
    }

    /// Shows an event of the loop.
    func receive(_ event: LoopEvent) {
        let now = clock.monotonic()
        let advice = if case .baseline(let result) = event { advise(result) } else { nil as String? }
        let notice = Notice.line(on: event, advice: advice)
        if let writer {
            writer.receive(event, at: now, width: Terminal.error.width)
            if let notice { writer.note(notice, at: now, width: Terminal.error.width) }
            return
        }
        // One event at a time, so that lines stand in the order of the events.
        log.withLock { log in
            if style == .everything, case .progress(let phase, let done, let total, _) = event {
                console.note("progress \(phase.rawValue) \(done)/\(total)")
            }
            if let line = log.line(for: event, at: now) { console.note(line) }
            if let notice { console.note(notice) }
        }
    }

    /// Shows a line that stays.
    func note(_ line: String) {
        if let writer { writer.note(line, at: clock.monotonic(), width: Terminal.error.width) } else { console.note(line) }
    }

    /// Draws the last state and lets go of the terminal.
    func close() {
        guard let writer else { return }
        writer.close(at: clock.monotonic(), width: Terminal.error.width)
        StatusLine.shared.takeBack()
    }
}

extension RunView {
    /// A view of the run that a manifest describes.
    convenience init(_ manifest: RunManifest, style: Style, console: Console, clock: any WorldClock) {
        self.init(title: manifest.title, style: style, console: console, clock: clock) { baseline in
            Advice.cutOff(baseline, manifest) ?? Advice.nothingSolved(manifest)
        }
    }
}

/// A run in the list of runs.
struct RunEntry: Encodable {
    let runID: String
    let state: RunState
    let recipe: String
    let task: String
    let model: String
    /// The files that it was, where they are from a hub; absent elsewhere.
    let modelSource: ModelSource?
    /// The run whose incumbent was this run's base; absent if it began with the model itself.
    let parentRun: String?
    /// `held-out` if the run reads no sealed problems; else absent.
    let split: Split?
    let seed: UInt64
    let generations: Int
    let promotions: Int
    /// The generation that a rollback by hand went back to, where the incumbent stands by it.
    let rolledBackTo: Int?
    /// The base's mean@k: on the sealed problems where the run is finished with its present incumbent, else on the held-out ones.
    let before: Double?
    /// The incumbent's, on the same problems.
    let after: Double?
    /// All time that was spent, on what is not committed too.
    let seconds: Double
    /// How much of it was spent since the last commit; nil for a finished run.
    let uncommittedSeconds: Double?
    let weightsHash: String
    /// Whether a gate decides what is kept.
    let gated: Bool
    /// What surrounds the programs of the policy; absent where it writes none.
    let confinement: Confinement?
    /// The model whose majority vote the answers are; absent where they are not known to be votes.
    let votedBy: String?
    /// Facts that weaken its result; absent if none is known.
    let caveats: [String]?

    init(_ run: RunOverview) {
        (runID, state, recipe, task) = (run.id, run.state, run.manifest.recipe, run.manifest.task)
        (model, seed, generations, promotions) = (run.manifest.model, run.manifest.seed, run.generations, run.figures.promotions)
        (modelSource, parentRun) = (run.manifest.modelSource, run.manifest.parentRun)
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

    /// Where the run stands, for people.
    var standing: String {
        state.rawValue + (rolledBackTo.map { ", back at \($0)" } ?? "") + (gated ? "" : ", ungated")
            + (confinement == Confinement.none ? ", unconfined" : "")
            + (votedBy == nil ? "" : ", voted answers") + (split != nil && state == .finished ? ", held-out result" : "")
            + (caveats.map { ", " + counted($0.count, "caveat") } ?? "")
    }

    /// The time for people, with that of the generation that is under way or was interrupted.
    var time: String {
        let part = uncommittedSeconds ?? 0
        guard part >= 0.05 else { return Figures.seconds(seconds) }
        return "\(Figures.seconds(seconds)), of which \(Figures.seconds(part)) since the last commit"
            + (state == .interrupted ? ", on what was interrupted" : "")
    }

    /// The headline for people.
    var course: String {
        func percent(_ share: Double?) -> String { share.map(Figures.percent) ?? "–" }
        return "\(percent(before)) → \(percent(after))"
    }
}

/// The list of runs.
func runTable(_ runs: [RunOverview], width: Int?, color: TerminalColor) -> String {
    let columns = [
        TextColumn("run"), TextColumn("state"), TextColumn("generations", isRightAligned: true), TextColumn("mean@k", isRightAligned: true),
        TextColumn("time", isRightAligned: true), TextColumn("model"),
    ]
    let rows = runs.map(RunEntry.init).map {
        [$0.runID, $0.standing, "\($0.generations)", $0.course, Figures.seconds($0.seconds), $0.model]
    }
    return table(columns: columns, rows: rows, width: width, color: color)
}

/// How far a run has come that is not finished; `places` are what a command needs to find it and its model.
func unfinishedText(_ run: RunOverview, records: [GenerationRecord], places: CommandPlaces, width: Int?, color: TerminalColor) -> String {
    let entry = RunEntry(run)
    let facts = table(
        columns: [TextColumn(""), TextColumn("")],
        rows: [
            ["run", entry.runID], ["state", entry.standing],
            ["what", "\(entry.recipe) on \(entry.task), \(entry.model), seed \(entry.seed)"], ["model", entry.modelSource?.inWords ?? ""],
            ["parent run", entry.parentRun ?? ""], ["held-out", "mean@k \(entry.course)"], ["time", entry.time],
            ["caveats", run.caveats.joined(separator: ". ")],
            [
                "go on",
                "autodidact run --resume \(entry.runID)\(places.store)\(places.models)"
                    + (places.models.hasSuffix(" DIR") ? "; DIR is the folder that holds '\(entry.model)'" : ""),
            ],
        ].filter { $0[1] != "" }, width: width, color: color)
    let decisions = table(
        columns: [TextColumn("generation", isRightAligned: true), TextColumn("decision"), TextColumn("why")],
        rows: records.map { ["\($0.number)", $0.decision.outcome.rawValue, $0.decision.explanation] }, width: width, color: color)
    let alarms = records.flatMap { record in record.alarms.map { "alarm in generation \(record.number): \($0.sentence)" } }
    return ([facts] + (records.isEmpty ? [] : [decisions]) + (alarms.isEmpty ? [] : [alarms.joined(separator: "\n")]))
        .joined(separator: "\n\n")
}

/// Where a run's report lies unless told otherwise.
func reportFile(of runID: String, in store: RunStore) -> String {
    store.folder.appendingPathComponent("reports").appendingPathComponent("\(runID).html").path
}

/// What led from one incumbent to the next, for people; nil where the base is the only one there ever was.
func lineageText(_ lineage: RunHistory, split: Split, width: Int?, color: TerminalColor) -> String? {
    guard !lineage.steps.isEmpty || !lineage.rollbacks.isEmpty else { return nil }
    let steps = table(
        columns: [
            TextColumn("incumbent", isRightAligned: true), TextColumn("from", isRightAligned: true), TextColumn("weights"),
            TextColumn("learned from"), TextColumn("difference"), TextColumn(""),
        ],
        rows: lineage.steps.map { step in
            let sources = step.data.map { "\($0.episodes) episodes \($0.sha256.map { String($0.prefix(12)) } ?? "(no digest)")" }
            let difference = step.comparison.meanAtK
            let standing = [
                step.generation == lineage.incumbent ? "incumbent" : step.isAncestor ? "" : "taken back",
                step.isKept ? "" : "weights not kept",
            ]
            return [
                "\(step.generation)", "\(step.parent)", String(step.weightsHash.prefix(12)), sources.joined(separator: ", "),
                "\(Figures.signed(difference.value)) points \(Figures.interval(difference)), n = \(step.comparison.n)",
                standing.filter { !$0.isEmpty }.joined(separator: ", "),
            ]
        }, width: width, color: color)
    let rollbacks = lineage.rollbacks.map { rollback in
        let time = Date(timeIntervalSince1970: rollback.at).formatted(.iso8601)
        return "rolled back by hand to \(rollback.to) after generation \(rollback.after), \(time)"
            + (rollback.reason.isEmpty ? "" : ": \(rollback.reason)")
    }
    let sealed =
        lineage.isSealed == false ? ["the \(split.rawValue) result is not that of the present incumbent, which was rolled back to"] : []
    let origin =
        "verifier \(lineage.verifier ?? "unknown"), settings \(lineage.settingsHash.prefix(12)), base \(lineage.baseHash.prefix(12))"
    return ([steps, origin] + rollbacks + sealed).joined(separator: "\n")
}

/// A result with the lineage of its run beside its own fields, and what stands now, which after a rollback is not what the result is of.
struct WithLineage<Result: Encodable>: Encodable {
    private let result: Result
    private let lineage: RunHistory
    private let rolledBackTo: Int?

    /// - Parameter rolledBackTo: The generation that a rollback by hand went back to, where the incumbent stands by it.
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

extension RunDossier {
    /// All that the store knows of a run, for its report.
    init(of runID: String, in store: RunStore) throws {
        let overview = try store.run(runID)
        let planned = try JSONDecoder().decode(Planned.self, from: Data(overview.manifest.settings.utf8))
        let explained = RecipeCatalogue.all.first { $0.card.slug == overview.manifest.recipe }?.metrics ?? []
        self.init(
            manifest: overview.manifest, plannedGenerations: planned.generations, baseline: try store.baseline(of: runID),
            generations: try store.generations(of: runID),
            digests: try store.histograms(of: runID).map { histograms in
                let examples = try store.exampleEpisodes(of: runID, generation: histograms.generation)
                return GenerationDigest(histograms, samples: VerdictKind.allCases.flatMap { examples[$0] ?? [] })
            },
            lineage: try store.lineage(of: runID),
            summary: overview.state == .finished ? try store.summary(of: runID) : nil, spent: overview.spent,
            uncommittedSeconds: overview.uncommittedSeconds, metrics: explained + MetricCard.shared)
    }

    /// The part of the settings that a report shows apart.
    private struct Planned: Decodable {
        let generations: Int
    }
}

extension GenerationDigest {
    fileprivate init(_ histograms: EpisodeHistograms, samples: [Episode]) {
        self.init(
            number: histograms.generation,
            rewards: Histogram(low: 0, high: 1, counts: histograms.rewards),
            lengths: Histogram(low: 0, high: Double(histograms.tokensPerBin * histograms.lengths.count), counts: histograms.lengths),
            samples: samples)
    }
}

/// Writes the HTML report of a run, with the folders above it.
///
/// - Returns: The file's absolute path.
func writeReport(of runID: String, in store: RunStore, to path: String?, places: CommandPlaces) throws -> String {
    let file = URL(fileURLWithPath: path ?? reportFile(of: runID, in: store))
    var dossier = try RunDossier(of: runID, in: store)
    dossier.places = places
    return try write(HTMLReport.html(for: dossier), to: file)
}

/// Writes the plot of a run's held-out accuracy as a standalone SVG file, with the folders above it.
///
/// - Returns: The file's absolute path.
func writePlot(of runID: String, in store: RunStore, to path: String) throws -> String {
    try write(accuracyPlotSVG(try RunDossier(of: runID, in: store)), to: URL(fileURLWithPath: path))
}

private func write(_ page: String, to file: URL) throws(DiskError) -> String {
    let disk = World.system.disk
    try disk.createDirectory(file.deletingLastPathComponent())
    try disk.writeAtomically(Data(page.utf8), to: file)
    return file.standardizedFileURL.path
}
