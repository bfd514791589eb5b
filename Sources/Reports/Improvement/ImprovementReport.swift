import Autodidact
import Texts

extension ImprovementResult {
    /// The improved model first, then the base, the baselines and the groups of rows.
    var scores: [Score] { [after, before] + baselines + (groups ?? []).flatMap { [$0.after, $0.before] }.filter { $0.n > 0 } }

    /// A sentence if the interval of the gain excludes zero and the exact test, which decides the headline, does not.
    private var disagreement: String {
        guard let p = before.pValue, p >= 0.05, before.difference?.low ?? 0 > 0 else { return "" }
        return " The gain rests on too few rows for the exact test that decides the headline; more test rows could prove it."
    }

    /// The sentence that states on which rows the scores were measured.
    var basis: String {
        let rows =
            after.n < testRows
            ? "a random \(after.n) of \(testRows) test rows, as many as the \(budget == nil ? "time" : "budget") allowed"
            : "all \(testRows) test rows"
        let computed = precision.map { " at precision \($0)" + (arithmetic.map { " (\($0))" } ?? "") } ?? ""
        return "Measured\(computed) on \(rows): \(measure). Brackets hold 95 % intervals.\(disagreement)"
            + (constraintCaveat.map { " " + $0 } ?? "") + (play?.calls.map { " Its \($0.sentence)." } ?? "")
    }

    /// The condition under which the stages can be repeated.
    private var condition: String {
        budget?.isAtEndpoint == true ? ", if the endpoint is deterministic" : play == nil ? "" : ", if your programs are deterministic"
    }

    var timeSpent: String {
        "\(Figures.seconds(seconds.total)) of \(Figures.seconds(seconds.limit)), "
            + "\(Figures.seconds(seconds.evaluate)) of it evaluating"
            + (play.map { " and \(Figures.seconds($0.seconds)) in the programs of \($0.harness.option)" } ?? "") + "; \(ending)"
    }

    /// The result for a terminal; `places` holds the options that the next commands must repeat.
    public func text(places: CommandPlaces = CommandPlaces(), color: TerminalColor = .none) -> String {
        func columns(_ names: [String], figures: Range<Int>) -> [TextColumn] {
            names.enumerated().map { TextColumn($1, isRightAligned: figures.contains($0)) }
        }
        let scoreRows = scores.map { score in
            [
                score.name, Figures.percent(score.accuracy.value), Figures.interval(score.accuracy), "\(score.n)",
                score.difference.map { "\(Figures.signed($0.value)) \(Figures.interval($0))" } ?? "",
            ]
        }
        let stageRows = stages.map { stage in
            [
                "\(stage.source) (\(stage.recipe))", Figures.seconds(stage.seconds),
                stage.hasFinalist == false ? "" : "\(Figures.percent(stage.before)) → \(Figures.percent(stage.after))",
                stage.hasFinalist == false ? "" : "\(stage.n)", stage.decision,
            ]
        }
        let options = places.store + places.models
        let commands =
            (play == nil ? ["apply \(id) FILE --output OUT"] : []) + [
                "export \(id) \(budget == nil ? "--model DIR" : "--notes FILE")", "serve \(id)",
            ]
        var uses = commands.enumerated().map { [$0 == 0 ? "use it" : "", "autodidact \($1)\(options)"] }
        if let from, before.beatsImprovedModel { uses = [["next", "keep using \(from); 'last' now names the worse result"]] }
        let help = play == nil ? "say what the task is with --instruction" : "add a recorded 'episode' to some rows"
        let more = budget == nil ? "more --time" : "a larger budget",
            larger = budget == nil ? "take a larger --model" : "name a stronger --teacher"
        let afresh = from == nil ? "" : "correct the old rows that contradict the new ones; or "
        let advice = [["next", "\(afresh)give it \(more) or more rows, \(help), or \(larger)"]]
        let noted = [
            budget.map { ["spent", $0.sentence] },
            stages.contains { $0.isPromoted && $0.writesNotes } ? notebook.map { ["notes", "\($0.sentence): \($0.file)"] } : nil,
        ]
        let facts = [["time", timeSpent]] + noted.compactMap(\.self) + [["report", report]] + (isChanged ? uses : advice)
        let blocks = [
            headline,
            table(
                columns: columns(["", "accuracy", "", "n", "lead of the improved model"], figures: 1..<4), rows: scoreRows, color: color),
            ([basis] + baselineVerdicts).joined(separator: "\n"),
            table(columns: columns(["stage", "time", "held-out accuracy", "n", "gate"], figures: 1..<4), rows: stageRows, color: color),
            "These commands repeat the stages bit for bit\(condition):\n"
                + stages.map { "  " + visible($0.command) }.joined(separator: "\n"),
            table(columns: columns(["", ""], figures: 0..<0), rows: facts, color: color),
        ]
        return blocks.joined(separator: "\n\n")
    }

    /// The result as a section of a model card, in Markdown.
    public var cardSection: String {
        let rows = scores.map { "| \($0.name) | \(Figures.percent($0.accuracy.value)) \(Figures.interval($0.accuracy)) | \($0.n) |" }
        return
            (["## Result of the improvement", "", headline + ". " + basis, "", "| | accuracy | n |", "|---|---|---|"] + rows + [""]
            + baselineVerdicts).joined(separator: "\n")
    }

    /// The result as one HTML page that needs no network.
    ///
    /// Users' and models' text is shown as text, never as markup.
    public var html: String {
        let root = tag("html", ["xmlns": "http://www.w3.org/1999/xhtml", "lang": "en"]) {
            HTMLReport.head(titled: "\(file) · \(id)")
            tag("body") {
                tag("main") {
                    summarySection
                    stageSection
                    notesSection
                    partSections
                    Self.rowSection("Errors", note: "Test rows that the improved model got wrong, drawn at random.", errors, other: "model")
                    if let play {
                        HTMLReport.section("Episodes", note: "Test rows turn by turn, first those whose verdict changed.") {
                            play.examples.map(HTMLReport.example)
                        }
                    } else {
                        Self.rowSection(
                            "Given answers that look wrong",
                            note: "Check these rows; a wrong answer in the file teaches and measures wrongly.", suspects, other: "instead")
                    }
                    HTMLReport.section(
                        "Repeat it",
                        note:
                            "In this order, these commands end with the same "
                            + "\(budget == nil ? "weights" : "notes"), \(weightsHash.prefix(16))\(condition)."
                    ) {
                        stages.map { stage in tag("pre", class: "command") { Markup(text: stage.command) } }
                    }
                }
            }
        }
        return Markup.document(root)
    }

    private var summarySection: Markup {
        tag("header") {
            tag("p", class: "kicker") { "Autodidact · \(model) on \(file) · \(id)" }
            tag("h1") { Markup(text: headline) }
            tag("p", class: "lead") {
                "\(Figures.percent(after.accuracy.value)) \(Figures.interval(after.accuracy)) of its answers are right, n = \(after.n)."
            }
            baselineVerdicts.map { verdict in tag("p", class: "notice") { Markup(text: verdict) } }
            HTMLReport.table(
                [.text(""), .figures("accuracy"), .figures("n"), .figures("lead of the improved model"), .figures("p")],
                rows: scores.map { score in
                    [
                        Markup(text: score.name), HTMLReport.share(score.accuracy), "\(score.n)",
                        score.difference.map(HTMLReport.difference) ?? .empty,
                        Markup(text: score.pValue.map(Figures.pValue) ?? ""),
                    ]
                })
            tag("p", class: "legend") { Markup(text: basis) }
            tag("h3") { "The rows" }
            ([job] + notes).map { note in tag("p", class: "feedback") { Markup(text: note) } }
            if let calibrationError {
                tag("p", class: "feedback") {
                    "On the test rows, apply's confidence is off by \(Figures.fixed(100 * calibrationError, 1)) points on average."
                }
            }
        }
    }

    private var stageSection: Markup {
        HTMLReport.section(
            "Stages",
            note: "Greedy accuracy on the held-out rows that the gate needed. \(timeSpent).\(budget.map { " \($0.sentence)." } ?? "")"
        ) {
            HTMLReport.table(
                [.text("learned from"), .figures("time"), .figures("before"), .figures("after"), .figures("n"), .text("gate")],
                rows: stages.map { stage in
                    let verdict = tag("span", class: stage.isPromoted ? "tag good" : "tag bad") {
                        Markup(text: stage.decision)
                    }
                    return [
                        "\(stage.source) (\(stage.recipe))", "\(Figures.seconds(stage.seconds))", "\(Figures.percent(stage.before))",
                        "\(Figures.percent(stage.after))", "\(stage.n)",
                        Markup([
                            verdict,
                            tag("div", class: "reason") {
                                Markup(text: stage.hasFinalist == false ? "No candidate was ahead on the training rows." : stage.reason)
                            },
                        ]),
                    ]
                })
        }
    }

    @MarkupBuilder private var partSections: Markup {
        if !parts.isEmpty {
            let unit = kind == "objects" ? "field" : "label"
            HTMLReport.section("Accuracy by \(unit)", note: "The lowest first.") {
                HTMLReport.table(
                    [.text("\(unit)"), .figures("accuracy"), .figures("right"), .figures("rows")],
                    rows: parts.map { ["\($0.name)", "\(Figures.percent(Double($0.right) / Double($0.n)))", "\($0.right)", "\($0.n)"] })
            }
        }
        if !confusions.isEmpty {
            HTMLReport.section("Most common confusions") {
                HTMLReport.table(
                    [.text("expected"), .text("answered"), .figures("rows")],
                    rows: confusions.map { ["\(excerpt(of: $0.expected))", "\(excerpt(of: $0.answered))", "\($0.count)"] })
            }
        }
    }

    private static func rowSection(_ title: String, note: String, _ rows: [Row], other: String) -> Markup {
        func answer(_ who: String, _ text: String) -> Markup {
            tag("div", class: "answer") {
                tag("div", class: "who") { Markup(text: who) }
                tag("pre") { Markup(text: excerpt(of: text)) }
            }
        }
        return HTMLReport.section(title, note: rows.isEmpty ? "None was found." : note) {
            rows.map { row in
                tag("div", class: "example") {
                    tag("p", class: "kicker") { Markup(text: row.place) }
                    tag("pre") { Markup(text: excerpt(of: row.prompt)) }
                    tag("div", class: "answers") {
                        answer("given", row.given)
                        answer(other, row.answered)
                    }
                    tag("p", class: "feedback") { Markup(text: excerpt(of: row.remark)) }
                }
            }
        }
    }
}
