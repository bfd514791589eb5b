import Autodidact
import Texts

/// A run's report as one HTML page: no network, no scripts, light and dark, printable, readable by HTML and by XML parsers.
///
/// Text from models, tasks and recipes is never treated as markup; a content security policy forbids scripts besides.
public enum HTMLReport {
    /// The page.
    public static func html(for dossier: RunDossier) -> String { html(for: dossier, adding: []) }

    /// The page with further sections below its headline.
    package static func html(for dossier: RunDossier, adding sections: [Markup]) -> String {
        let course = AccuracyPlot(dossier)
        let root = tag("html", ["xmlns": "http://www.w3.org/1999/xhtml", "lang": "en"]) {
            head(titled: "\(dossier.manifest.recipe) on \(dossier.manifest.task) · \(dossier.manifest.runID)")
            tag("body") {
                tag("main") {
                    headline(dossier)
                    sections
                    attempts(dossier)
                    measures(dossier)
                    selfMade(dossier)
                    heldOut(dossier, course)
                    decisions(dossier, course)
                    safety(dossier)
                    lineage(dossier)
                    levels(dossier)
                    distributions(dossier)
                    examples(dossier)
                    monitors(dossier)
                    metrics(dossier)
                    timings(dossier)
                    provenance(dossier)
                }
            }
        }
        return Markup.document(root)
    }

    package static func head(titled title: String) -> Markup {
        tag("head") {
            tag("meta", ["charset": "utf-8"])
            tag("meta", ["name": "viewport", "content": "width=device-width, initial-scale=1"])
            tag("meta", ["name": "color-scheme", "content": "light dark"])
            tag("meta", ["http-equiv": "Content-Security-Policy", "content": "default-src 'none'; style-src 'unsafe-inline'"])
            tag("title") { "\(title) · Autodidact" }
            Markup.styleSheet(StyleSheet.rules)
        }
    }

    /// A section with its heading and, if it helps, one sentence on how to read it.
    package static func section(_ title: String, note: String? = nil, @MarkupBuilder _ content: () -> Markup) -> Markup {
        tag("section") {
            tag("h2") { Markup(text: title) }
            if let note { tag("p", class: "note") { Markup(text: note) } }
            content()
        }
    }

    /// A table that scrolls by itself if the page is narrow.
    package static func table(_ columns: [Column], rows: [[Markup]]) -> Markup {
        tag("div", class: "scroll") {
            tag("table") {
                tag("thead") {
                    tag("tr") { columns.map { column in tag("th", ["scope": "col", "class": column.style]) { column.title } } }
                }
                tag("tbody") {
                    rows.map { row in
                        tag("tr") { zip(columns, row).map { column, cell in tag("td", class: column.style) { cell } } }
                    }
                }
            }
        }
    }

    /// A column's heading, and whether it holds figures, text or a picture.
    package struct Column {
        let title: Markup
        let style: String

        package static func figures(_ title: Markup) -> Column { Column(title: title, style: "num") }
        package static func text(_ title: Markup) -> Column { Column(title: title, style: "text") }
        static func picture(_ title: Markup) -> Column { Column(title: title, style: "picture") }
    }

    /// A figure with its interval beneath it in small type.
    package static func figure(_ text: String, _ interval: String) -> Markup {
        Markup([tag("span", class: "value") { Markup(text: text) }, " ", tag("span", class: "interval") { Markup(text: interval) }])
    }

    /// A share with its interval.
    static func share(_ estimate: Estimate) -> Markup { figure(Figures.percent(estimate.value), Figures.interval(estimate)) }

    /// A difference in points with its interval.
    static func difference(_ estimate: Estimate) -> Markup { figure(Figures.signed(estimate.value), Figures.interval(estimate)) }
}

extension HTMLReport {
    /// The result first: one sentence, three figures, and the table they come from.
    static func headline(_ dossier: RunDossier) -> Markup {
        tag("header") {
            tag("p", class: "kicker") { "Autodidact · \(dossier.manifest.recipe) on \(dossier.manifest.task) · \(dossier.manifest.runID)" }
            if let summary = dossier.summary {
                finished(dossier, summary)
            } else {
                unfinished(dossier)
            }
            if !dossier.isGated {
                tag("p", class: "notice") {
                    "This run was not gated: every candidate replaced its predecessor, better or not. Only the comparison on "
                    "\(dossier.resultSplit.rawValue) "
                    "problems says whether it improved."
                }
            }
            if dossier.manifest.isUnconfined {
                tag("p", class: "notice") {
                    "This run was not confined: programs that the model wrote ran without a sandbox, with its user's access to files "
                    "and the network."
                }
            }
            dossier.manifest.accuracyWarnings.map { warning in tag("p", class: "notice") { "\(warning.sentence)." } }
            dossier.caveats.map { caveat in tag("p", class: "notice") { "\(caveat)." } }
        }
    }

    private static func finished(_ dossier: RunDossier, _ summary: RunSummary) -> Markup {
        let (before, after) = (Scores(summary.before), Scores(summary.after))
        let (comparison, standing) = (summary.comparison, Standing(dossier.lineage, split: summary.after.split))
        let conclusion = Conclusion(summary).headline(after: dossier.generations, on: summary.after.split)
        let reading =
            summary.selectionWarning(isGated: dossier.isGated)
            ?? "These problems were kept apart from training and from the gate, and read once, at the end"
        return Markup([
            tag("h1") { Markup(text: standing?.headline ?? conclusion) },
            standing.map { withdrawn($0, conclusion) } ?? .empty,
            tag("p", class: "lead") {
                "After \(counted(dossier.generations.count, "generation")) of "
                "\(dossier.manifest.hasNotes ? "writing notes" : "self-training"), "
                tag("code") { "\(dossier.manifest.model)" }
                " \(standing == nil ? "solves" : "solved") \(Figures.percent(after.meanAtK.value)) of its samples on "
                "\(counted(after.n, "\(summary.after.split.rawValue) problem")), against \(Figures.percent(before.meanAtK.value)) before. "
                "\(reading)."
            },
            tag("div", class: "tiles") {
                tile("mean@\(after.k), before → after") {
                    tag("span", class: "big") {
                        tag("span", class: "from") { Markup(text: Figures.fixed(before.meanAtK.value * 100, 1)) }
                        " → "
                        tag("span", class: "to") { Markup(text: Figures.fixed(after.meanAtK.value * 100, 1)) }
                        tag("span", class: "unit") { " %" }
                    }
                    detail("on \(counted(comparison.n, "problem")), \(counted(after.k, "sample")) each")
                }
                tile("paired difference") {
                    tag("span", class: "big") {
                        Markup(text: Figures.signed(comparison.meanAtK.value))
                        tag("span", class: "unit") { " points" }
                    }
                    detail("95 % interval \(Figures.interval(comparison.meanAtK))")
                    detail("\(Figures.pEquals(comparison.pValue)), sign-flip test")
                    comparison.disagreement.map { detail($0) } ?? .empty
                }
                tile("greedy answers won · lost") {
                    tag("span", class: "big") { "\(comparison.won) · \(comparison.lost)" }
                    detail("\(Figures.pEquals(comparison.mcNemarP)), McNemar test")
                }
            },
            scoreTable(before, after, names: ("before", "after"), comparison: comparison),
        ])
    }

    /// The notice for a run whose sealed result is that of weights that were rolled back.
    private static func withdrawn(_ standing: Standing, _ conclusion: String) -> Markup {
        tag("p", class: "notice") {
            "This run was rolled back by hand after it had finished. Its current model is \(standing.incumbent), with weights "
            tag("code") { "\(standing.weightsHash)" }
            ". The figures below are those of the weights that were withdrawn, whose result was: \(conclusion)."
        }
    }

    private static func resumption(of dossier: RunDossier) -> String {
        "autodidact run --resume \(dossier.manifest.runID.shellWord)\(dossier.places.store)\(dossier.places.models)"
    }

    private static func unfinished(_ dossier: RunDossier) -> Markup {
        let count = dossier.generations.count
        let committed = dossier.plannedGenerations.map { "\(count) of \(counted($0, "generation"))" } ?? counted(count, "generation")
        let missing = dossier.manifest.resultSplit == .sealed ? "The sealed problems have not been read" : "It makes no final test"
        return Markup([
            tag("h1") { dossier.baseline == nil ? "Not yet begun" : "Unfinished" },
            tag("p", class: "lead") {
                "This run is unfinished: \(committed) \(count == 1 ? "is" : "are") committed. \(missing), so "
                "nothing is proven yet; the figures below are held-out ones, which the gate has already looked at."
            },
            tag("p", class: "notice") {
                "Resume it with "
                tag("code") { Markup(text: resumption(of: dossier)) }
                "."
            },
            dossier.baseline.flatMap { base in
                dossier.incumbentEvaluation.map { scoreTable(Scores(base), Scores($0), names: ("base, held-out", "incumbent, held-out")) }
            } ?? .empty,
        ])
    }

    private static func scoreTable(
        _ before: Scores, _ after: Scores, names: (String, String), comparison: PairedComparison? = nil
    ) -> Markup {
        let axis = niceTicks(from: 0, to: 1, about: 4)
        let change = comparison.map { changes(before, after, $0) }
        let columns: [Column] = [
            .text(""), .figures(Markup(text: names.0)), .figures(Markup(text: names.1)),
            .figures(change == nil ? "" : "change, points"),
            .picture(IntervalRow.head(axis) { Figures.fixed($0 * 100, 0) + " %" }),
        ]
        let rows = zip(before.named, after.named).enumerated().map { index, pair -> [Markup] in
            let (old, new) = pair
            return [
                Markup(text: old.name), share(old.estimate), share(new.estimate), change?[index] ?? .empty,
                IntervalRow.beforeAfter(old.estimate, new.estimate, axis: axis),
            ]
        }
        return Markup([
            table(columns, rows: rows),
            tag("p", class: "legend") {
                "mean@\(after.k): share of \(counted(after.k, "sample")) that \(after.k == 1 ? "is" : "are") correct. "
                "pass@\(after.k): at least one of \(after.k) is. "
                "greedy: the most probable answer is. Brackets and whiskers are 95 % intervals."
            },
        ])
    }

    /// Each change with its significance test, if any, in the order of `Scores.named`.
    private static func changes(_ before: Scores, _ after: Scores, _ comparison: PairedComparison) -> [Markup] {
        [
            difference(comparison.meanAtK),
            figure(Figures.signed(after.passAtK.value - before.passAtK.value), "not tested"),
            figure(Figures.signed(comparison.greedyDifference), Figures.pEquals(comparison.mcNemarP)),
        ]
    }

    private static func tile(_ label: String, @MarkupBuilder _ content: () -> Markup) -> Markup {
        tag("div", class: "tile") {
            tag("span", class: "label") { Markup(text: label) }
            content()
        }
    }

    private static func detail(_ text: String) -> Markup { tag("span", class: "detail") { Markup(text: text) } }
}

extension HTMLReport {
    /// Held-out accuracy by generation.
    static func heldOut(_ dossier: RunDossier, _ course: AccuracyPlot) -> Markup {
        section(
            "The course of the run",
            note: dossier.isGated
                ? "The line is the incumbent on held-out problems. A candidate that is not shown to be better is rolled back, so the line "
                    + "moves only at a promoted candidate's dot."
                : "The line is the model on held-out problems after each generation; nothing was rolled back."
        ) {
            if course.trials.isEmpty {
                tag("p") { "No evaluation is committed yet." }
            } else {
                tag("figure") { course.picture() }
            }
        }
    }

    /// The section with the gate's decisions and their reasons.
    static func decisions(_ dossier: RunDossier, _ course: AccuracyPlot) -> Markup {
        let estimates = Dictionary(course.trials.map { ($0.number, $0.candidate) }) { first, _ in first }
        let columns: [Column] = [
            .text("generation"), .text("decision"), .figures("candidate"), .figures("difference"), .figures("p"), .text("why"),
        ]
        let rows = dossier.generations.map { record -> [Markup] in
            let comparison = record.decision.comparison
            return [
                "\(record.number)", outcome(record.decision.outcome, isGated: dossier.isGated),
                estimates[record.number].map(share) ?? "–", difference(comparison.meanAtK), Markup(text: Figures.pValue(comparison.pValue)),
                tag("div", class: "reason") { Markup(text: excerpt(of: record.decision.explanation, lines: 4)) },
            ]
        }
        let promoted = dossier.promotions
        return section(
            "What the gate decided",
            note: dossier.generations.isEmpty
                ? "No generation is committed yet."
                : "\(promoted) promoted, \(dossier.rollbacks) rolled back. Differences are in points against the incumbent of the time, "
                    + "with 95 % intervals and two-sided p-values; the gate itself tests one-sided, at a level that shrinks with every "
                    + "look."
        ) {
            if !dossier.generations.isEmpty { table(columns, rows: rows) }
        }
    }

    private static func outcome(_ outcome: GateDecision.Outcome, isGated: Bool) -> Markup {
        switch outcome {
        case .promoted where !isGated: tag("span", class: "tag open") { "kept, ungated" }
        case .promoted: tag("span", class: "tag good") { "● promoted" }
        case .rolledBack: tag("span", class: "tag bad") { "◇ rolled back" }
        }
    }
}

extension HTMLReport {
    /// The same comparison, level by level and task by task: on sealed problems if they were read, on held-out ones otherwise.
    static func levels(_ dossier: RunDossier) -> Markup {
        guard let sides = dossier.sides else { return .empty }
        let found = PartComparison.all(before: sides.before, after: sides.after)
        let hasTasks = found.contains { $0.part.task != nil }
        let known = found.compactMap { $0.difference?.meanAtK }
        let axis = niceTicks(from: min(0, known.map(\.low).min() ?? 0), to: max(0, known.map(\.high).max() ?? 0.1), about: 4)
        let columns: [Column] = [
            .text(hasTasks ? "task and level" : "level"), .figures("problems"), .figures("before"), .figures("after"),
            .figures("difference, points"),
            .picture(IntervalRow.head(axis) { ($0 > 0 ? "+" : "") + Figures.fixed($0 * 100, decimals(for: axis.map { $0 * 100 })) }),
        ]
        let rows = found.map { row -> [Markup] in
            [
                "\(row.part.name)", "\(row.after.outcomes.count)", share(row.before.meanAtK()), share(row.after.meanAtK()),
                row.difference.map { difference($0.meanAtK) } ?? "–",
                row.difference.map { IntervalRow.difference($0.meanAtK, axis: axis) } ?? .empty,
            ]
        }
        return section(
            hasTasks ? "By task and level" : "By level",
            note:
                "mean@\(sides.after.samplesPerProblem) on \(sides.after.split == .sealed ? "sealed" : "held-out") problems; a higher level "
                + "is harder. Intervals are for each \(hasTasks ? "row" : "level") alone."
        ) {
            table(columns, rows: rows)
        }
    }
}

/// A level, of one task if several are practised in turn.
struct OutcomePart: Hashable {
    let task: String?
    let level: Int

    init(_ outcome: ProblemOutcome) { (task, level) = (outcome.task, outcome.level) }

    var name: String { (task.map { $0 + " " } ?? "") + "\(level)" }
}

/// The problems of one part, before and after.
private struct PartComparison {
    let part: OutcomePart
    let before: EvaluationResult
    let after: EvaluationResult
    /// Nil if the two sides have no judged problem in common.
    let difference: PairedComparison?

    /// Each part that either side has, by task and level.
    static func all(before: EvaluationResult, after: EvaluationResult) -> [PartComparison] {
        Set((before.outcomes + after.outcomes).map(OutcomePart.init)).sorted { ($0.task ?? "", $0.level) < ($1.task ?? "", $1.level) }
            .map { PartComparison(part: $0, before: before, after: after) }
    }

    private init(part: OutcomePart, before: EvaluationResult, after: EvaluationResult) {
        self.part = part
        self.before = before.restricted { OutcomePart($0) == part }
        self.after = after.restricted { OutcomePart($0) == part }
        do throws(ComparisonError) {
            difference = try PairedComparison.between(incumbent: self.before, candidate: self.after)
        } catch {
            // A level that cannot be compared is shown as a dash.
            difference = nil
        }
    }
}

extension EvaluationResult {
    /// The same on some of its problems; tokens and unscorable verdicts are known only in all, and stay.
    func restricted(to isIncluded: (ProblemOutcome) -> Bool) -> EvaluationResult {
        EvaluationResult(
            split: split, samplesPerProblem: samplesPerProblem, temperature: temperature, weightsHash: weightsHash,
            outcomes: outcomes.filter(isIncluded), tokens: tokens, meanTokens: meanTokens, unscorable: unscorable
        )
    }
}

extension HTMLReport {
    /// Rewards and response lengths of the first and the last generation's training episodes.
    static func distributions(_ dossier: RunDossier) -> Markup {
        guard let first = dossier.digests.first, let last = dossier.digests.last else { return .empty }
        let later = first.number == last.number ? nil : last
        return section(
            "Distributions of training episodes", note: "Rewards and lengths of the training episodes, as shares of each generation."
        ) {
            if later != nil {
                tag("p", class: "legend") {
                    tag("span", class: "item") {
                        tag("span", class: "key earlier")
                        "generation \(first.number)"
                    }
                    tag("span", class: "item") {
                        tag("span", class: "key later")
                        "generation \(last.number)"
                    }
                }
            }
            tag("div", class: "pair") {
                plot("Reward", first, later, \.rewards, axis: "reward")
                plot("Response length", first, later, \.lengths, axis: "tokens")
            }
        }
    }

    private static func plot(
        _ title: String, _ first: GenerationDigest, _ later: GenerationDigest?, _ histogram: KeyPath<GenerationDigest, Histogram>,
        axis: String
    ) -> Markup {
        tag("figure") {
            tag("figcaption") { Markup(text: later == nil ? "\(title), generation \(first.number)" : title) }
            HistogramPlot(
                title: "\(title) of training episodes", earlierName: "generation \(first.number)",
                laterName: "generation \(later?.number ?? first.number)", earlier: first[keyPath: histogram],
                later: later?[keyPath: histogram], axisTitle: axis
            ).picture
        }
    }
}
