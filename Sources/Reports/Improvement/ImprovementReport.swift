import Autodidact
import Texts

extension ImprovementResult {
    /// The improved model first, then its earlier states, the baselines and the groups of rows.
    var scores: [Score] {
        let models: [Score] = [after, selfTeaching?.givenAlone, before].compactMap(\.self)
        return models + baselines + (groups ?? []).flatMap { [$0.after, $0.before] }.filter { $0.n > 0 }
    }

    /// A sentence if the interval of the gain excludes zero and the exact test, which decides the headline, does not.
    private var disagreement: String {
        let measured = primary(before)
        guard let p = measured.pValue, p >= 0.05, measured.difference?.low ?? 0 > 0 else { return "" }
        return " The gain rests on too few rows for the exact test that decides the headline; more test rows could prove it."
    }

    /// The sentence that states on which rows the scores were measured.
    var basis: String {
        let rows =
            after.n < testRows
            ? "a random \(after.n) of \(testRows) test rows, as many as the \(budget == nil ? "time" : "budget") allowed"
            : "all \(testRows) test rows"
        let computed = precision.map { " at precision \($0)" + (arithmetic.map { " (\($0))" } ?? "") } ?? ""
        return "Measured\(winner == nil ? computed : "") on \(rows): \(measure). Brackets hold 95 % intervals.\(disagreement)"
            + (isAgreement == true ? " The given answers are those of another model, which may be wrong itself." : "")
            + (constraintCaveat.map { " " + $0 } ?? "") + (play?.calls.map { " Its \($0.sentence)." } ?? "") + penaltyCaveat
    }

    private var penaltyCaveat: String {
        guard let frequencyPenalty else {
            let hadOne = stages.contains { $0.command.contains("evaluation.frequencyPenalty=") }
            return hadOne ? " The improved model answers without the frequency penalty that the stages' commands name." : ""
        }
        return " The improved model had a frequency penalty of \(frequencyPenalty) against loops; other programs need it too."
    }

    /// The sentences that name the model which answers, the gain of self-teaching, the sure answers, and the baselines which do as well.
    private var verdicts: [String] {
        let comparisons: [String] = [tradeoff?.verdict, selfTeachingVerdict, sureVerdict].compactMap(\.self) + baselineVerdicts
        guard trials != nil else { return comparisons }
        let loser = winner != nil && !runID.isEmpty ? " The language model did not win; it is run \(runID)." : ""
        return ["The \(winner ?? "language model") was chosen on the held-out rows, and gives the answers.\(loser)"] + comparisons
    }

    /// The verdicts that speak against the result.
    private var warnings: [String] { baselineVerdicts + (sure?.isCertified == false ? [sureVerdict].compactMap(\.self) : []) }

    /// The measures of a score that do not carry the claim.
    private func others(of score: Score) -> [MeasuredValue] {
        let key = primary(score).key
        let accuracy = MeasuredValue.showsAccuracy(besidePrimary: primaryMeasure) ? [score.accuracy(named: accuracyName)] : []
        return ((score.measures ?? []) + accuracy).filter { $0.key != key }
    }

    /// The words that follow the repetition of stages on a device.
    private static let lackOfPromise = ", though PyTorch may give other results"

    /// The condition under which the stages can be repeated.
    private var condition: String {
        budget?.isAtEndpoint == true ? ", if the endpoint is deterministic" : play == nil ? "" : ", if your programs are deterministic"
    }

    var timeSpent: String {
        "\(Figures.seconds(seconds.total)) of \(Figures.seconds(seconds.limit)), "
            + "\(Figures.seconds(seconds.evaluate)) of it evaluating"
            + (play.map { " and \(Figures.seconds($0.seconds)) in the programs of \($0.harness.option)" } ?? "")
            + "; \(PlainWords.sentence(ending))"
    }

    /// The result for a terminal; `places` holds the options that the next commands must repeat.
    public func text(places: CommandPlaces = CommandPlaces(), color: TerminalColor = .none) -> String {
        func columns(_ names: [String], figures: Range<Int>) -> [TextColumn] {
            names.enumerated().map { TextColumn($1, isRightAligned: figures.contains($0)) }
        }
        let scoreRows = scores.map { score -> [String] in
            let measured = primary(score)
            return [score.name, measured.text, measured.intervalText ?? "", "\(score.n)", measured.differenceText ?? ""]
        }
        let stageRows = stages.map { stage in
            [
                "\(stage.source) (\(stage.recipe))", Figures.seconds(stage.seconds),
                stage.hasFinalist == false ? "" : stage.course,
                stage.hasFinalist == false ? "" : "\(stage.n)", stage.decision,
            ]
        }
        let options = places.store + places.models
        let found: [String] = stages.filter { $0.isPromoted && $0.foundResponses != nil }.map { "export \($0.runID) --problems FILE" }
        let commands =
            (play == nil ? ["apply \(id) FILE --output OUT"] : [])
            + [
                "export \(id) \(budget == nil ? "--model DIR" : "--notes FILE")", "serve \(id)",
                sure?.isCertified == true ? "serve \(id) --fallback openai+URL#MODEL" : nil,
            ].compactMap(\.self) + found.suffix(1)
        var uses = commands.enumerated().map { [$0 == 0 ? "use it" : "", "autodidact \($1)\(options)"] }
        if let from, beatsImprovedModel(before) { uses = [["next", "keep using \(from); 'last' now names the worse result"]] }
        let help = play == nil ? "say what the task is with --instruction" : "add a recorded 'episode' to some rows"
        let more = budget == nil ? "more --time" : "a larger budget",
            larger = budget == nil ? "take a larger --model" : "name a stronger --teacher"
        let hasSuspects = from != nil && play == nil && !suspects.isEmpty
        let checking = hasSuspects ? "check the \(counted(suspects.count, "doubtful answer")) that the report lists; or " : ""
        let further = stages.isEmpty ? "" : ", \(help), or \(larger)"
        var advice = [["next", "\(checking)give it \(more) or more rows\(further)"]]
        if let play, play.calls != nil, play.seconds > seconds.total / 2 {
            advice.append(["", "your agent took most of the time; the guide to agents shows how to start it only once"])
        }
        let noted = [
            budget.map { ["spent", $0.sentence] },
            stages.contains { $0.isPromoted && $0.writesNotes } ? notebook.map { ["notes", "\($0.sentence): \($0.file)"] } : nil,
        ]
        var facts: [[String]] = [["time", timeSpent]] + noted.compactMap(\.self) + [["report", report]] + (isChanged ? uses : advice)
        if let encoderCommand, baselines.contains(where: beatsImprovedModel) { facts.append(["or", visible(encoderCommand) + options]) }
        if let columnAdvice { facts.append(["columns", visible(columnAdvice)]) }
        let heads = ["", primary(after).name, "", "rows", "lead of the improved model"]
        var blocks = [headline, table(columns: columns(heads, figures: 1..<4), rows: scoreRows, color: color)]
        if case let names = others(of: after).map(\.name), !names.isEmpty {
            let rows: [[String]] = scores.map { [$0.name] + others(of: $0).map(\.fullText) }
            blocks.append(table(columns: columns([""] + names, figures: 1..<names.count + 1), rows: rows, color: color))
        }
        blocks.append(([basis] + verdicts).joined(separator: "\n"))
        if let trials {
            let rows: [[String]] = trials.map { [$0.title, Figures.seconds($0.seconds), $0.text, "\($0.n)"] }
            blocks.append(table(columns: columns(["trial", "time", "held-out result", "rows"], figures: 1..<4), rows: rows, color: color))
        }
        if !stages.isEmpty {
            let measured = primaryMeasure == nil ? "held-out \(accuracyName)" : "held-out result"
            let titles = ["stage", "time", measured, "rows", "decision"]
            blocks.append(table(columns: columns(titles, figures: 1..<4), rows: stageRows, color: color))
            let lines = stages.map { "  " + visible($0.command) }.joined(separator: "\n")
            let promise = device == nil ? " bit for bit\(condition)" : Self.lackOfPromise
            blocks.append("These commands repeat the stages\(promise):\n" + lines)
        }
        blocks.append(table(columns: columns(["", ""], figures: 0..<0), rows: facts, color: color))
        return blocks.joined(separator: "\n\n")
    }

    /// The job and the result as sections of a model card, in Markdown.
    public var cardSection: String {
        let rows = scores.map { "| \($0.name) | \(primary($0).fullText) | \($0.n) |" }
        let head = [
            "## Result of the improvement", "", "\(headline). \(basis)", "", "| | \(primary(after).name) | rows |", "|---|---|---|",
        ]
        let job = JobSection(
            kind: kind, inputColumns: inputColumns, answerColumns: answerColumns, labels: labels, measure: primary(after).name)
        return job.text + "\n\n" + (head + rows + [""] + verdicts).joined(separator: "\n")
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
                    measureSection
                    roundSection
                    trialSection
                    if !stages.isEmpty { stageSection }
                    notesSection
                    partSections
                    Self.rowSection("Errors", note: errorNote, errors, other: "model")
                    if let play {
                        HTMLReport.section("Episodes", note: "Test rows turn by turn, first those whose verdict changed.") {
                            play.examples.map(HTMLReport.example)
                        }
                    } else {
                        Self.rowSection(
                            "Given answers that look wrong",
                            note: "Check these rows; a wrong answer in the file teaches and measures wrongly.", suspects, other: "instead")
                    }
                    if !stages.isEmpty { commandSection }
                }
            }
        }
        return Markup.document(root)
    }

    private var errorNote: String {
        primaryMeasure == nil ? "Test rows that the improved model got wrong, drawn at random." : "The test rows with the lowest scores."
    }

    private var commandSection: Markup {
        let product = budget == nil ? "weights" : "notes"
        let outcome =
            device == nil ? "end with the same \(product), \(weightsHash.prefix(16))\(condition)" : "repeat the stages\(Self.lackOfPromise)"
        return HTMLReport.section("Repeat it", note: "In this order, these commands \(outcome).") {
            stages.map { stage in tag("pre", class: "command") { Markup(text: stage.command) } }
        }
    }

    @MarkupBuilder private var measureSection: Markup {
        if after.measures != nil {
            HTMLReport.section("Other measures") {
                HTMLReport.table(
                    [.text("measure"), .text(""), .figures("value"), .figures("improved model minus this")], rows: measureRows)
            }
        }
    }

    private var measureRows: [[Markup]] {
        var rows: [[String]] = []
        for key in others(of: after).map(\.key) {
            for score in scores {
                for value in others(of: score) where value.key == key {
                    rows.append([value.name, score.name, value.fullText, value.differenceText ?? ""])
                }
            }
        }
        return rows.map { row in row.map { Markup(text: $0) } }
    }

    @MarkupBuilder private var roundSection: Markup {
        if let roundsPlot {
            HTMLReport.section("Self-teaching", note: "The plot is optimistic, since its rows decided which rounds were kept.") {
                tag("figure") { roundsPlot.picture }
            }
        }
    }

    @MarkupBuilder private var trialSection: Markup {
        if let trials {
            HTMLReport.section("Trials", note: "The models that competed on the held-out rows. \(timeSpent).") {
                HTMLReport.table(
                    [.text("model"), .figures("time"), .figures("result"), .figures("rows")],
                    rows: trials.map { ["\($0.title)", "\(Figures.seconds($0.seconds))", "\($0.text)", "\($0.n)"] })
            }
        }
    }

    private var leadSentence: String {
        let own = primary(after)
        return (primaryMeasure == nil && isAgreement != true ? "\(own.fullText) of its answers are right" : "\(own.name) \(own.fullText)")
            + ", on \(counted(after.n, "test row"))."
    }

    private func cells(of score: Score) -> [Markup] {
        let measured = primary(score)
        var value = Markup(text: measured.fullText)
        var lead = Markup(text: measured.differenceText ?? "")
        if primaryMeasure == nil {
            value = HTMLReport.share(score.accuracy)
            lead = score.difference.map(HTMLReport.difference) ?? .empty
        }
        return [Markup(text: score.name), value, "\(score.n)", lead, Markup(text: measured.pValue.map(Figures.pValue) ?? "")]
    }

    private var summarySection: Markup {
        tag("header") {
            tag("p", class: "kicker") { "Autodidact · \(winner ?? model) on \(file) · \(id)" }
            tag("h1") { Markup(text: headline) }
            tag("p", class: "lead") { Markup(text: leadSentence) }
            verdicts.map { verdict in tag("p", warnings.contains(verdict) ? ["class": "notice"] : [:]) { Markup(text: verdict) } }
            HTMLReport.table(
                [.text(""), .figures("\(primary(after).name)"), .figures("rows"), .figures("lead of the improved model"), .figures("p")],
                rows: scores.map { cells(of: $0) })
            tag("p", class: "legend") { Markup(text: basis) }
            tag("h3") { "The rows" }
            tag("p", class: "feedback") { Markup(text: PlainWords.sentence(job)) }
            if !rowNotes.isEmpty {
                tag("ul", class: "notes") { rowNotes.map { note in tag("li", class: "feedback") { Markup(text: note) } } }
            }
        }
    }

    /// The notes on the rows and on the confidence, as sentences.
    private var rowNotes: [String] {
        let confidence = calibrationError.map {
            "on the test rows, apply's confidence is off by \(Figures.fixed(100 * $0, 1)) points on average"
        }
        return (notes + [confidence].compactMap(\.self)).map { note in
            // The name of a file or a model keeps its case.
            let beginsWithWord = note.prefix { $0 != " " }.allSatisfy(\.isLetter)
            return Self.withFullStop(beginsWithWord ? note.prefix(1).uppercased() + note.dropFirst() : note)
        }
    }

    private static func withFullStop(_ text: String) -> String { text.last.map(".?!".contains) == true ? text : text + "." }

    private var stageSection: Markup {
        HTMLReport.section(
            "Stages",
            note: "Greedy answers on the held-out rows that each decision needed. \(timeSpent).\(budget.map { " \($0.sentence)." } ?? "")"
        ) {
            HTMLReport.table(
                [.text("learned from"), .figures("time"), .figures("before → after"), .figures("rows"), .text("decision")],
                rows: stages.map { stage in
                    let verdict = tag("span", class: stage.isPromoted ? "tag good" : "tag bad") {
                        Markup(text: stage.decision)
                    }
                    let reason = PlainWords.aboutRows(PlainWords.sentence(stage.reason))
                    return [
                        "\(stage.source) (\(stage.recipe))", "\(Figures.seconds(stage.seconds))", "\(stage.course)", "\(stage.n)",
                        Markup([
                            verdict,
                            tag("div", class: "reason") {
                                Markup(text: stage.hasFinalist == false ? "No candidate was ahead on the training rows." : reason)
                            },
                        ]),
                    ]
                })
        }
    }

    @MarkupBuilder private var partSections: Markup {
        if !parts.isEmpty {
            let unit = kind == "objects" ? "field" : kind == "entities" ? "type" : kind == "passages" ? "kind of question" : "label"
            HTMLReport.section("\(isAgreement == true ? "Agreement" : "Accuracy") by \(unit)", note: "The lowest first.") {
                HTMLReport.table(
                    [.text("\(unit)"), .figures("\(accuracyName)"), .figures("right"), .figures("rows")],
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
        let usual = usualRemark(of: rows)
        let lead = note + (usual.map { " Unless a row says otherwise: " + withFullStop(excerpt(of: $0)) } ?? "")
        return HTMLReport.section(title, note: rows.isEmpty ? "None was found." : lead) {
            rows.map { row in
                tag("div", class: "example") {
                    tag("p", class: "kicker") { Markup(text: row.place) }
                    tag("pre") { Markup(text: excerpt(of: row.prompt.replacingImages { "[image \($0)]" })) }
                    tag("div", class: "answers") {
                        answer("given", row.given)
                        answer(other, row.answered)
                    }
                    if row.remark != usual { tag("p", class: "feedback") { Markup(text: excerpt(of: row.remark)) } }
                }
            }
        }
    }

    /// The one-line remark that most rows share, and that is therefore stated once; nil if there is none, or if a row has no remark.
    private static func usualRemark(of rows: [Row]) -> String? {
        let remarks = rows.map(\.remark)
        guard remarks.count > 1, !remarks.contains("") else { return nil }
        return remarks.first { remark in 2 * remarks.count { $0 == remark } > remarks.count && !remark.contains(where: \.isNewline) }
    }
}
