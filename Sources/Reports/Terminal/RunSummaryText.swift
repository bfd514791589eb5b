public import Autodidact
import Texts

/// The terminal summary of a finished run: the result and its evidence first, then the gate's decisions, the cost and next steps.
///
/// - Parameters:
///   - places: The options that commands need to find the run and its model.
///   - advice: Advice that is shown only if nothing was promoted.
///   - lineage: Shows whether the run was rolled back after its sealed result, which is then not that of the incumbent.
public func runSummaryText(
    summary: RunSummary, records: [GenerationRecord], manifest: RunManifest, reportPath: String?,
    places: CommandPlaces = CommandPlaces(), advice: String? = nil, lineage: RunHistory? = nil, color: TerminalColor
) -> String {
    let (conclusion, standing) = (Conclusion(summary), Standing(lineage, split: summary.after.split))
    let headline = conclusion.headline(after: records, on: summary.after.split)
    let style: StyledText.Style = conclusion == .better ? .good : conclusion == .worse ? .bad : .strong
    let ungated = manifest.isGated ? [] : [StyledText("Ungated: every candidate was kept, better or not", .bad)]
    let unconfined = manifest.isUnconfined ? [StyledText("Unconfined: programs that the model wrote ran without a sandbox", .bad)] : []
    let warnings = manifest.accuracyWarnings.map { StyledText($0.sentence, .bad) }
    let caveats = (summary.caveats ?? []).map { StyledText(PlainWords.sentence($0), .bad) }
    let title = [
        StyledText("\(manifest.recipe) on \(manifest.task) · \(manifest.model) · seed \(manifest.seed) · run \(manifest.runID)", .soft),
        StyledText(standing?.headline ?? headline, standing == nil ? style : .bad),
    ]
    let withdrawn = standing.map { _ in [StyledText("Their result was: \(headline)", .soft)] } ?? []
    let chosen = summary.selectionWarning(isGated: manifest.isGated).map { [StyledText($0, .soft)] } ?? []
    let peers = manifest.peerFacts.map { ($0, $1 + ", which this run does not measure") }
    let parent = (manifest.parentRun.map { [("parent run", $0)] } ?? []) + peers
    let heading = Array([title, withdrawn, chosen, ungated, unconfined, warnings, caveats, [StyledText()]].joined())
    let scores = scoreTable(
        before: Scores(summary.before).forTerminal, after: Scores(summary.after).forTerminal,
        heads: (counted(summary.after.outcomes.count, "\(summary.after.split.rawValue) problem"), "before", "after"))
    let isOnlyBase = conclusion.isUnchanged && standing == nil
    let isWorse = conclusion == .worse && standing == nil
    let isWorthExporting = !isWorse && !(isOnlyBase && manifest.parentRun == nil)
    let rows =
        (isOnlyBase ? advice.map { [("advice", $0)] } ?? [] : [])
        + comparisonFacts(summary.comparison, hasGreedy: summary.after.hasGreedy)
        + taskFacts(summary) + courseFacts(summary, records, isGated: manifest.isGated)
        + (summary.after.calls.map { [("calls", $0.sentence)] } ?? [])
        + (manifest.modelSource.map { [("model", $0.inWords)] } ?? []) + parent + learned(summary, manifest, standing)
        + nextSteps(manifest, reportPath, places, isWorthExporting: isWorthExporting, standing: standing)
    let facts = table(
        columns: [TextColumn(""), TextColumn("")],
        rows: rows.map { [StyledText($0.0, .soft), StyledText($0.1)] },
        indent: 2
    )
    return (heading + scores + attemptLines(summary.before, summary.after, names: ("before", "after")) + [StyledText()] + facts).map {
        $0.rendered(color)
    }.joined(separator: "\n")
}

/// The attempts of two evaluations, or of one if they are equal; empty for a task of one attempt.
func attemptLines(_ before: EvaluationResult, _ after: EvaluationResult, names: (String, String)) -> [StyledText] {
    guard let old = before.attempts, let new = after.attempts else { return [] }
    return old == new ? AttemptTable(new).lines : AttemptTable(old, of: names.0).lines + AttemptTable(new, of: names.1).lines
}

/// The figures of two evaluations side by side.
func scoreTable(before: [TerminalFigure], after: [TerminalFigure], heads: (String, String, String)) -> [StyledText] {
    table(
        columns: [
            TextColumn(heads.0), TextColumn(heads.1, isRightAligned: true), TextColumn("", isRightAligned: true),
            TextColumn(heads.2, isRightAligned: true), TextColumn("", isRightAligned: true),
        ],
        rows: zip(before, after).map { old, new in [StyledText(old.name)] + old.cells(.plain) + new.cells(.strong) },
        indent: 2
    )
}

/// The difference in accuracy, and whether the comparison shows it.
func differenceText(_ comparison: PairedComparison, noun: ProblemNoun = .problem) -> String {
    let points = "\(Figures.signed(comparison.meanAtK.value)) points \(Figures.interval(comparison.meanAtK))"
    let verdict = PlainWords.verdict(isSignificant: Conclusion(comparison) != .notShown, beside: comparison.meanAtK)
    return "\(points) on \(counted(comparison.n, noun.word)), \(verdict)"
}

/// A paired comparison as labelled lines, with a note if its two methods disagree.
func comparisonFacts(_ comparison: PairedComparison, hasGreedy: Bool = true, noun: ProblemNoun = .problem) -> [(String, String)] {
    var facts: [(String, String)] = [("difference", differenceText(comparison, noun: noun))]
    if comparison.disagreement != nil { facts.append(("note", "the result is borderline; more \(noun.word)s could decide it")) }
    let greedy = "\(comparison.won) became right, \(comparison.lost) became wrong, \(PlainWords.verdict(pValue: comparison.mcNemarP))"
    if hasGreedy { facts.append(("greedy", greedy)) }
    return facts + [("brackets", "95 % intervals")]
}

/// The result of each task, if several are practised in turn.
private func taskFacts(_ summary: RunSummary) -> [(String, String)] {
    Set(summary.after.outcomes.compactMap(\.task)).sorted().map { task in
        let (before, after) = (summary.before.restricted { $0.task == task }, summary.after.restricted { $0.task == task })
        return (
            task,
            "accuracy \(Figures.percent(before.meanAtK().value)) → \(Figures.percent(after.meanAtK().value)) on "
                + counted(after.outcomes.count, "problem")
        )
    }
}

private func courseFacts(_ summary: RunSummary, _ records: [GenerationRecord], isGated: Bool) -> [(String, String)] {
    let promoted = records.count { $0.decision.outcome == .promoted }
    let tokens = (sampled: records.reduce(0) { $0 + $1.tokensSampled }, trained: records.reduce(0) { $0 + $1.tokensTrained })
    let phases = Phase.allCases.map { "\($0.rawValue) \(Figures.seconds(summary.seconds[$0]))" }.joined(separator: " · ")
    let gate = isGated ? "\(promoted) promoted, \(records.count - promoted) rolled back" : "all \(promoted) kept"
    return [("updates", "\(gate) in \(counted(records.count, "generation"))")] + safetyFacts(records, isGated: isGated)
        + SelfMadeFigures(records).facts + [
            ("tokens", "\(Figures.count(tokens.sampled)) sampled, \(Figures.count(tokens.trained)) trained"),
            ("time", "\(Figures.seconds(summary.wallSeconds)): \(phases)\(unexplained(summary))"),
        ]
}

/// The time that no phase accounts for; empty if it is too small to show, as it should be.
private func unexplained(_ summary: RunSummary) -> String {
    let seconds = summary.wallSeconds - summary.seconds.total
    return seconds >= max(0.5, summary.wallSeconds / 100) ? " · unexplained \(Figures.seconds(seconds))" : ""
}

/// The hash of the run's weights or adapter, and that of the incumbent if these were withdrawn.
private func learned(_ summary: RunSummary, _ manifest: RunManifest, _ standing: Standing?) -> [(String, String)] {
    if let standing {
        return [("withdrawn", summary.weightsHash), ("stands", "\(standing.incumbent), \(standing.weightsHash)")]
    }
    let isUnchanged = summary.before.weightsHash == summary.after.weightsHash
    guard let adapter = manifest.adapter else {
        let owner = manifest.parentRun == nil ? "base model" : "parent run"
        return [
            (manifest.hasNotes ? "notes" : "weights", summary.weightsHash + (isUnchanged ? ", the \(owner)'s: nothing was promoted" : ""))
        ]
    }
    let unchanged = (manifest.parentRun == nil ? "nothing" : "the parent run's adapter") + ": no candidate was promoted"
    return [
        ("adapter", "\(adapter.inWords), over the weights of \(manifest.model), which stay as they are"),
        ("learned", isUnchanged ? unchanged : "the adapter \(summary.weightsHash)"),
    ]
}

/// The alarms and audits; empty if there were none.
private func safetyFacts(_ records: [GenerationRecord], isGated: Bool) -> [(String, String)] {
    let alarms = records.filter { !$0.alarms.isEmpty }.map { "\($0.alarms.map(\.name).joined(separator: ", ")) in generation \($0.number)" }
    let audits = records.compactMap(\.audit)
    let audited = audits.reduce(0) { $0 + $1.audited }
    return (alarms.isEmpty ? [] : [("alarms", alarms.joined(separator: "; "))])
        + (pausesInWords(records, isGated: isGated).map { [("paused", $0)] } ?? [])
        + (audited == 0 ? [] : [("audit", "\(audits.reduce(0) { $0 + $1.rejected }) of \(audited) accepted responses rejected")])
}

/// The location of the report, and the command that exports the result if that is worth it.
private func nextSteps(
    _ manifest: RunManifest, _ reportPath: String?, _ places: CommandPlaces, isWorthExporting: Bool, standing: Standing?
) -> [(String, String)] {
    let run = manifest.runID.shellWord + places.store
    let report = ("report", reportPath ?? "autodidact report \(run)")
    guard isWorthExporting else { return [report] }
    if let standing, standing.isBase {
        return [report, ("take back", "autodidact rollback \(run) --to \(standing.withdrawn)")]
    }
    if manifest.hasRouter { return [report, ("next", "autodidact serve \(run)\(places.models)")] }
    let export =
        "autodidact export \(run)\(places.models) "
        + (manifest.hasNotes
            ? "--notes FILE"
            : manifest.adapter == nil && !manifest.isTrainedElsewhere ? "--model DIR" : "--adapter DIR, or --model DIR with it merged")
    return [report, ("next", export)]
}

/// The options that commands need besides a run's id to find it and its model; each begins with a space, and defaults are empty.
public struct CommandPlaces: Sendable, Hashable, Codable {
    /// Finds the store, such as ` --store folder`.
    public var store: String
    /// Finds named models, such as ` --models folder`.
    public var models: String

    /// Options as a shell reads them; the defaults need none.
    public init(store: String = "", models: String = "") {
        self.store = store
        self.models = models
    }

    /// An option with its value as a shell reads both; nothing if the value was not given.
    public static func option(_ name: String, _ value: String?) -> String { value.map { " \(name) " + $0.shellWord } ?? "" }
}

/// The shortest distinct names of models: the last component of a path, or as many components as it takes.
///
/// A name may have several parts, such as a model and its adapter.
package func shortNames(_ names: [String]) -> [String] {
    let longest = names.map { $0.split(separator: "/").count }.max() ?? 0
    for count in 1...max(1, longest) {
        let short = names.map { name in name.split(separator: separator).map { shortened($0, to: count) }.joined(separator: separator) }
        if Set(short).count == Set(names).count { return short }
    }
    return names
}

/// The last part of a model's path; other names as they are.
package func shortName(_ name: String) -> String { shortNames([name])[0] }

private let separator = " + "

private func shortened(_ path: Substring, to count: Int) -> String {
    // An address may have the model's name behind a mark of its own.
    if count == 1, path.contains("://"), let mark = path.lastIndex(of: "#") {
        return shortened(path[path.index(after: mark)...], to: 1)
    }
    return path.contains("/") ? path.split(separator: "/").suffix(count).joined(separator: "/") : String(path)
}
