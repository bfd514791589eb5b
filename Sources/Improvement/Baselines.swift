import Autodidact
import Composition
import Randomness
import Reports
import TaskLibrary

/// Ways of answering that need no language model, fitted to a job's training rows.
struct Baselines {
    /// Each baseline's name, and its response to a row.
    private(set) var responders: [(name: String, respond: (Job.Row) -> String)] = []
    /// The names of those that learn nothing, and only repeat or follow a fixed rule.
    var trivial: [String] { responders.map(\.name).filter { !$0.hasPrefix(Self.linearName) } }
    /// The baseline that ignores the row; nil if the job has none.
    var commonestAnswer: ((Job.Row) -> String)? { responders.first { $0.name == Self.commonestName }?.respond }
    /// Training rows whose label a classifier that has not seen them confidently contradicts.
    private(set) var suspects: [ImprovementResult.Row] = []

    /// The most rows that a baseline is fitted to for each second of the time limit, and at all.
    private static let rowsPerSecond = 100.0, mostRows = 30_000.0
    private static let folds = 3
    private static let commonestName = "commonest answer"
    private static let linearName = "linear model on words"

    /// The baselines of a job whose time limit is `limit` seconds.
    init(of job: Job, files: JobFiles, within limit: Double, clock: any WorldClock) {
        var all = job.answered(.train).filter { $0.response != nil }
        if all.isEmpty && job.header.kind == .queries { all = job.answered(.train).map(\.withResultAsResponse) }
        let rows = all.drawn(Int(max(2_000, min(Self.mostRows, Self.rowsPerSecond * limit))), key: SeedTree(root: 0)("baselines"))
        let part = rows.count < all.count ? " (from \(rows.count) rows)" : ""
        guard !rows.isEmpty, job.header.harness == nil else { return }
        if job.header.kind == .preferences {
            let ranker = PairRanker(rows), length = ranker.prefersLong ? "longer" : "shorter"
            responders = [("\(length) response", ranker.pickByLength), (Self.linearName + part, ranker.pickByWords)]
            return
        }
        let commonest = Dictionary(grouping: all, by: \.reference).values.max { ($0.count, $1[0].line) < ($1.count, $0[0].line) }?[0]
            .response
        responders = [(Self.commonestName, { _ in commonest ?? "" })]
        // The other baselines read only text, so images alone leave them nothing to tell rows apart by.
        if job.header.hasImages, Set(rows.map { $0.prompt.withoutImages }).count == 1 { return }
        if job.header.kind == .labels {
            let watch = Stopwatch(clock: clock), linear = LabelClassifier(rows, labels: job.header.labels)
            responders.append((Self.linearName + part, { linear.best(for: $0).label }))
            // Cross-validation takes about twice as long again.
            if 2 * watch.seconds < 0.015 * limit { findSuspects(among: rows, labels: job.header.labels, files: files) }
        }
        let index = NearestNeighbor(texts: rows.map { $0.prompt.withoutImages })
        let nearest: (Job.Row) -> String = { row in
            index.index(nearestTo: row.prompt.withoutImages).flatMap { rows[$0].response } ?? commonest ?? ""
        }
        responders.append(("nearest neighbour" + part, nearest))
        // In corrections and the like, many inputs are right as they are.
        if job.header.kind.traits.mayResemblePrompt || all.contains(where: { $0.response == Self.input(of: $0) }) {
            responders.append(("copy of the input", Self.input))
        }
        let mayCall = job.hasTools || job.header.kind == .toolCalls
        if mayCall, let words = all.lazy.compactMap(\.response).first(where: { !$0.contains(ToolCall.opening) }) {
            responders.append(("answer without a tool", { _ in words }))
        }
    }

    private static func input(of row: Job.Row) -> String { row.conversation?.turns.last?.text ?? row.prompt }

    private mutating func findSuspects(among rows: [Job.Row], labels: [String], files: JobFiles) {
        var found: [(odds: Double, row: ImprovementResult.Row)] = []
        for fold in 0..<Self.folds {
            let classifier = LabelClassifier(rows.indices.filter { $0 % Self.folds != fold }.map { rows[$0] }, labels: labels)
            for row in stride(from: fold, to: rows.count, by: Self.folds).map({ rows[$0] }) {
                let best = classifier.best(for: row)
                guard best.probability >= 0.8, best.label != row.response else { continue }
                let remark = "a linear model that has not seen this row gives the other label \(Figures.percent(best.probability))"
                found.append(
                    (
                        best.probability,
                        .init(place: files.place(of: row), prompt: row.prompt, given: row.shownAnswer, answered: best.label, remark: remark)
                    ))
            }
        }
        suspects = found.sorted { $0.odds > $1.odds }.prefix(20).map(\.row)
    }
}
