import Autodidact
import Texts

/// The counts of a run's written problems and requested labels, and of the errors in its models' own labels and praise.
struct SelfMadeFigures {
    private let records: [GenerationRecord]

    /// The figures of these generations together.
    init(_ records: [GenerationRecord]) { self.records = records }

    /// Each figure that the generations have recorded, with its label.
    var facts: [(String, String)] {
        let figures = [("written", written), ("asked for", asked), ("own labels", errors(of: .labels)), ("praise", errors(of: .praise))]
        return figures.compactMap { label, figure in figure.map { (label, $0) } }
    }

    private func count(_ metric: String) -> Int { records.reduce(0) { $0 + Int($1.metrics[metric] ?? 0) } }

    private var asked: String? {
        records.contains { $0.metrics["labels/asked"] != nil } ? counted(count("labels/asked"), "label") : nil
    }

    private var written: String? {
        guard records.contains(where: { $0.metrics["written/drafts"] != nil }) else { return nil }
        let dropped = [
            (DraftFault.invalid.rawValue, "invalid"), (DraftFault.repeated.rawValue, "repeated"),
            (DraftFault.heldOut.rawValue, "like a held-out problem"), ("written/unanswered", "without an answer"),
        ]
        let others = count("written/drafts") - count("written/kept") - dropped.reduce(0) { $0 + count($1.0) }
        let parts = dropped.map { "\(count($0)) \($1)" } + (others > 0 ? ["\(others) not chosen, or only for the writer's training"] : [])
        let tooLong = count("written/too_long")
        return "\(count("written/kept")) kept of \(counted(count("written/drafts"), "draft")); \(parts.joined(separator: ", "))"
            + (tooLong > 0 ? "; \(counted(tooLong, "request")) too long for the writer" : "")
    }

    private func errors(of signal: SelfMadeSignal) -> String? {
        let (checked, wrong) = (count(signal.checkedMetric), count(signal.wrongMetric))
        guard checked > 0 else { return signal == .labels && count("written/kept") > 0 ? "not checked: their truth is unknown" : nil }
        let (low, high) = wilsonInterval(successes: wrong, of: checked), share = Double(wrong) / Double(checked)
        return "\(Figures.percent(share)) wrong \(Figures.interval(Estimate(share, low: low, high: high))), \(wrong) of \(checked)"
    }
}

extension HTMLReport {
    /// The written problems and the errors of self-made labels and praise, in all and by generation; empty if the run has none.
    static func selfMade(_ dossier: RunDossier) -> Markup {
        let all = SelfMadeFigures(dossier.generations).facts
        guard !all.isEmpty else { return .empty }
        let note =
            "Written problems are only trained on. Labels and praise are compared with the truth if the task knows it; the recipe does not "
            + "see the result. Brackets hold 95 % intervals, which treat all labels as independent."
        let each = dossier.generations.count == 1 ? [] : dossier.generations.map { ("\($0.number)", SelfMadeFigures([$0]).facts) }
        return section("Written problems and self-made labels", note: note) {
            table(
                [.text("generation")] + all.map { .text(Markup(text: $0.0)) },
                rows: (each + [("all", all)]).map { name, facts in
                    [Markup(text: name)] + all.map { column in Markup(text: facts.first { $0.0 == column.0 }?.1 ?? "–") }
                })
        }
    }
}
