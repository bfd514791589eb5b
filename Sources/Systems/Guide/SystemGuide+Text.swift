extension SystemGuide {
    /// The situations and their goals on one screen, with the first command and the way to the details.
    public static var overview: String {
        let rows =
            [["--have", "you have", "--want"]] + situations.map { [$0.name, $0.summary, $0.goals.map(\.name).joined(separator: ", ")] }
        let steps = [
            ["autodidact recipes --have answers --want accuracy", "a few systems, with verdicts and commands"],
            ["autodidact recipes --all", "all \(SystemCatalogue.known.count) systems and baselines"],
            ["autodidact recipes show NAME", "one system in detail"],
        ]
        let winners = RecordedLeads.bySlug.filter(\.value.wins).map { "On a real model, \($0.key) \($0.value.inWords).\n" }.sorted()
        let start = "With a file of rows, start with 'autodidact improve FILE --time 20m': it chooses the methods for you.\n"
        return [
            start + winners.joined() + "To choose yourself, say what you have and, if you like, what you want:",
            aligned(rows).joined(separator: "\n"), aligned(steps).joined(separator: "\n"),
        ].joined(separator: "\n\n")
    }

    /// Advice as text: for each goal its first command and its recommended systems, then the meaning of their verdicts.
    ///
    /// - Parameter showsOthers: Whether the other systems are listed too; if not, they are counted, unless none is recommended.
    public static func text(of advice: [Advice], showsOthers: Bool = false) -> String {
        guard !advice.isEmpty else { return "This program includes none of the systems for that." }
        let shown = advice.flatMap { $0.listed(withOthers: showsOthers) }
        let ending = "'autodidact recipes show NAME' explains a system, and the files that its command reads."
        let words: [String] = shown.map(\.standing) + shown.compactMap(\.finding?.rawValue)
        return (advice.map { section($0, showsOthers: showsOthers) } + [legend(for: words) + "\n" + ending]).joined(separator: "\n\n")
    }

    /// The meaning of a verdict in one line, then a line for each of these values of `SystemEntry.standing` and of `StudyFinding`.
    public static func legend(for standings: [String]) -> String {
        let findings: [(name: String, meaning: String)] = StudyFinding.allCases.map { ($0.rawValue, $0.meaning) }
        let meanings = (SystemEntry.standings + findings).filter { standings.contains($0.name) }.map { ["  " + $0.name, $0.meaning] }
        return ([StudyVerdict.caveat] + aligned(meanings)).joined(separator: "\n")
    }

    private static func section(_ advice: Advice, showsOthers: Bool) -> String {
        var lines = ["--have \(advice.have) --want \(advice.want): \(advice.summary) (\(advice.page))"]
        if let command = advice.command { lines.append("  start with: " + command) }
        if let note = advice.note { lines.append("  " + note) }
        let systems = advice.listed(withOthers: showsOthers)
        let rows = aligned(systems.map { ["  " + $0.slug, $0.standing + StudyFinding.suffix($0.finding), $0.summary] })
        for (place, system) in systems.enumerated() {
            if place == advice.recommended.count { lines.append(place == 0 ? "  none of these is recommended:" : "  others:") }
            lines.append(rows[place])
            if let lead = system.realModel { lines.append("      on a real model it " + lead.inWords) }
            if let lead = RecordedVerdicts.bySlug[system.slug]?.lead { lines.append("      in its study it " + lead) }
            if let command = system.command { lines.append("      " + command) }
        }
        if systems.count < advice.recommended.count + advice.others.count { lines.append("  and \(advice.others.count) more with --all") }
        return lines.joined(separator: "\n")
    }

    /// Rows of equally many cells as lines, with two blanks between the columns.
    private static func aligned(_ rows: [[String]]) -> [String] {
        let widths = (rows.first ?? []).indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { cells in
            zip(cells, widths).dropLast().map { $0 + String(repeating: " ", count: $1 - $0.count + 2) }.joined() + (cells.last ?? "")
        }
    }
}

extension SystemGuide.Advice {
    fileprivate func listed(withOthers: Bool) -> [SystemGuide.Suggestion] {
        recommended + (withOthers || recommended.isEmpty ? others : [])
    }
}
