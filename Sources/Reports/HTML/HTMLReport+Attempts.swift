import Autodidact

extension HTMLReport {
    /// The effect of each attempt, before and after the run; empty for a task of one attempt.
    static func attempts(_ dossier: RunDossier) -> Markup {
        guard let (before, after) = dossier.sides, let old = before.attempts, let new = after.attempts else { return .empty }
        let tables =
            before.weightsHash == after.weightsHash
            ? [AttemptTable(new, showsPValues: true)]
            : [AttemptTable(old, of: "before", showsPValues: true), AttemptTable(new, of: "after", showsPValues: true)]
        let note =
            "On \(after.split.rawValue) problems. An episode that ends early keeps its last attempt. New samples keep the same first "
            + "attempts, and get the tokens of all feedback and later attempts."
        return section("What each attempt fixed and broke", note: note) {
            tables.map { figures in
                let columns: [Column] = [.text(Markup(text: figures.title)), .figures("right")]
                let rows = figures.rows.map { [Markup(text: $0.name), share($0.accuracy)] + $0.counts.map(Markup.init(text:)) }
                return Markup(
                    [table(columns + AttemptTable.countHeadings.map { .figures(Markup(text: $0)) }, rows: rows)]
                        + figures.facts.map { label, fact in tag("p", class: "legend") { "\(label): \(fact)." } })
            }
        }
    }

    /// The task's further measures, before and after the run; empty if it has none.
    static func measures(_ dossier: RunDossier) -> Markup {
        guard let (before, after) = dossier.sides, case let pairs = before.measures(beside: after), !pairs.isEmpty else { return .empty }
        let note = "Means on \(after.split.rawValue) problems. The gate refuses a candidate that is shown to lose in a protected measure."
        return section("Further measures", note: note) {
            table(
                [.text(""), .figures("before"), .figures("after")],
                rows: pairs.map { [Markup(text: $1.label), share($0.mean), share($1.mean)] })
        }
    }
}

extension RunDossier {
    /// Base and incumbent: on sealed problems if they were read, on held-out ones otherwise; nil before the first evaluation.
    var sides: (before: EvaluationResult, after: EvaluationResult)? {
        summary.map { ($0.before, $0.after) } ?? baseline.flatMap { base in incumbentEvaluation.map { (base, $0) } }
    }
}
