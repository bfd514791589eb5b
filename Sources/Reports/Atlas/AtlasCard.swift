import Autodidact
public import Systems

/// The card of a studied system: how to run it, what came out, its settings and metrics, and where its code departs from the paper.
///
/// A pure function of the record and of what the recipe declares, so that a test can tell whether the card in the repository is theirs.
public enum AtlasCard {
    /// The file beside the record.
    public static func name(_ record: StudyRecord) -> String { "\(record.slug).md" }

    /// The card.
    ///
    /// - Parameters:
    ///   - page: The way from the card to the Atlas' page.
    ///   - runs: Recipes' runs with defaults; the card tells its own.
    /// - Throws: `UnknownStudy` where the record's system is not in the catalogue.
    public static func markdown(_ record: StudyRecord, page: String, runs: [DefaultRun] = []) throws(UnknownStudy) -> String {
        let system = try record.system()
        var parts = [head(record, system)]
        if let recipe = system.recipe {
            parts.append(run(record, recipe.card))
            if let own = runs.first(where: { $0.recipe == record.slug }) { parts.append(own.sentence) }
            parts.append(result(record, page: page))
            parts += [departures(recipe), settings(recipe, in: record.recipeArm), metrics(record)]
        } else {
            parts += ["## Run it\n\n```sh\n\(record.command)\n```", result(record, page: page)]
        }
        return parts.joined(separator: "\n\n") + "\n"
    }

    private static func head(_ record: StudyRecord, _ system: SystemEntry) -> String {
        let paper = system.recipe.map { $0.card.paper + ", " } ?? ""
        return """
            <!-- Written by `autodidact study --atlas` from \(record.slug).json and \(system.file). Not edited by hand. -->

            # \(record.title)

            \(paper)[arXiv:\(record.arxiv)](https://arxiv.org/abs/\(record.arxiv)). \(system.form.inWords) `\(record.slug)`: \
            \(system.summary). Source: \(link(system.file)).

            **Claim.** \(record.claim)
            """
    }

    private static func run(_ record: StudyRecord, _ card: RecipeCard) -> String {
        let settings = record.recipeArm?.settings ?? [:]
        let command = "autodidact run \(record.slug) --task \(settings["task"] ?? "countdown")"
        let changed = ["generations", "levels"].compactMap { key in settings[key].map { "\(key)=\($0)" } }
        var lines = [
            (command, "with the recipe's defaults; 'plan' in place of 'run' says first what it costs"),
            ("\(command) --set \(changed.joined(separator: " "))", "generations and levels of the study; its other settings are below"),
            (record.command, "the study again"),
        ]
        let ownTask: String
        if card.interaction == .environment {
            ownTask = """
                Data of your own: it practises environments, and a file of questions is none, so it is refused. An environment of your own \
                is a `TaskFamily` in Swift ([where](../CONTRIBUTING.md#where-do-i-go-to-)).
                """
        } else {
            lines.append(("autodidact run \(record.slug) --task my.jsonl --verifier number --model DIR", "your own rows and model"))
            ownTask =
                "Rows, verifiers and an example of a task of your own: [OwnTask](../Examples/OwnTask/README.md)."
                + (card.feedback == .none ? " Answers are read by the gate alone; the recipe learns without them." : "")
        }
        let width = lines.map(\.0.count).filter { $0 < 80 }.max() ?? 0
        let block = lines.map { line, comment in line + String(repeating: " ", count: max(0, width - line.count)) + "  # " + comment }
        return "## Run it\n\n```sh\n\(block.joined(separator: "\n"))\n```\n\n\(ownTask)"
    }

    private static func result(_ record: StudyRecord, page: String) -> String {
        let head = "| arm | \(AtlasPage.cell(record.quantity.title)) | n | tokens sampled |\n|---|---|---:|---:|"
        let rows = record.arms.map {
            "| \(AtlasPage.cell($0.name)) | \(record.figure(of: $0)) | \($0.problems) | \(Figures.count($0.meanSampledTokens)) |"
        }
        return """
            ## Result in miniature

            **\(record.outcome)** · \(AtlasPage.seeds(record)) · \(AtlasPage.model(record))\(AtlasPage.scale(record)). Mean over \
            seeds\(record.isJudged ? " with the 95 % Student-t interval" : ""); n problems, the same for every seed; tokens sampled for \
            training with one seed. Criterion and plots: [Atlas](\(page)#\(record.slug)).

            \(([head] + rows).joined(separator: "\n"))

            \(([AtlasPage.checks(record)] + AtlasPage.notes(record)).joined(separator: "\n\n"))
            """
    }

    /// What the recipe's generations recorded in the study.
    private static func metrics(_ record: StudyRecord) -> String {
        let rows = (record.recipeArm?.series.keys.sorted() ?? []).compactMap(SystemCatalogue.metric).map {
            "| `\($0.name)` | \(AtlasPage.cell($0.unit)) | \(AtlasPage.cell($0.meaning)) |"
        }
        return """
            ## Metrics

            What its generations recorded in the study. What is healthy, and what to do where it is not: [METRICS](../docs/METRICS.md).

            \((["| name | unit | how to read it |\n|---|---|---|"] + rows).joined(separator: "\n"))
            """
    }

    private static func departures(_ recipe: any Recipe.Type) -> String {
        (["## Departures from the paper\n"] + recipe.departures.map { "- " + $0 }).joined(separator: "\n")
    }

    private static func settings(_ recipe: any Recipe.Type, in arm: StudyArmRecord?) -> String {
        let rows = recipe.settingLines.map { key, value, help in
            "| `\(key)` | \(value) | \(arm?.settings[key] ?? "–") | \(AtlasPage.cell(help)) |"
        }
        let head = "| setting | default | in the study | what it is |\n|---|---:|---:|---|"
        return "## Settings\n\n" + (arm.map { "In the study: those of the arm *\($0.name)*.\n\n" } ?? "")
            + ([head] + rows).joined(separator: "\n")
    }

    /// A file of the repository, in which cards lie one folder deep.
    private static func link(_ path: String) -> String { "[\(path.split(separator: "/").last ?? "")](../\(path))" }
}

/// The Atlas: all studies' records as one Markdown page with its plots.
///
/// A pure function of the records, so that a test can tell whether the page in the repository is theirs.
public enum AtlasPage {
    /// The folder of the plots, beside the page.
    public static let plotFolder = "atlas"

    /// The page; records in any order, and that of simulated users where there is one.
    public static func markdown(_ records: [StudyRecord], users: UsersRecord? = nil, runs: [DefaultRun] = []) -> String {
        let sorted = records.sorted { $0.slug < $1.slug }
        let sections = (users.map { [section($0)] } ?? []) + (runs.isEmpty ? [] : [section(runs)]) + sorted.map(section)
        return ([introduction, count(sorted), table(sorted)] + sections).joined(separator: "\n\n") + "\n"
    }

    /// The plots of a study by file name.
    public static func plots(_ record: StudyRecord) -> [(name: String, svg: String)] {
        let arms = (armsPlotName(record), ArmsPlot(record).picture.source + "\n")
        return [arms]
            + record.curves.compactMap { quantity in
                CurvesPlot(quantity, of: record).map { (curveName(quantity, record), $0.picture.source + "\n") }
            }
    }

    private static let introduction = """
        # Atlas

        Published systems against their baselines in miniature, each judged by a criterion that was written before the run and is code:
        *reproduced* where every check that counts holds, *partly* where only some core check does, *not reproduced* where none does,
        *undecided* where the interval is too wide to exclude an effect of two points, *out of reach* where the model fails what the claim
        presupposes, *ours* where all hold but the source states no result. An arm's
        figure is its mean over seeds with the 95 % Student-t interval; all arms and seeds meet the same sealed problems,
        so an interval does not say how much other problems would change. Curves are on held-out problems. Where results on sealed problems
        were seen before, the notes say so; a *second draw* or a later one has other problems and other seeds. The arms of a study sample
        equally many tokens for their training unless it says why not. Times are those of the machine that ran it.

        `autodidact study --atlas` writes this page from the records in `Atlas/`, which hold everything needed to run a study again. It is
        not edited by hand.
        """

    private static func count(_ records: [StudyRecord]) -> String {
        let judged = records.filter(\.isJudged)
        let verdicts = StudyVerdict.allCases.compactMap { verdict in
            let count = judged.count { $0.verdict == verdict }
            return count == 0 ? nil : "\(count) \(verdict.rawValue)"
        }
        let known = Set(records.map(\.slug))
        let waiting = StudyCatalogue.all.map { $0.card.slug }.filter { !known.contains($0) }.map { "`\($0)`" }
        return "Of \(judged.count) systems: \(verdicts.joined(separator: ", "))."
            + (waiting.isEmpty ? "" : " Studies that have not run yet: \(waiting.joined(separator: ", ")).")
    }

    private static func table(_ records: [StudyRecord]) -> String {
        let head = "| system | verdict | figures | training tokens | time |\n|---|---|---|---:|---:|"
        let rows = records.map { record in
            let arms = record.arms.map { "\(cell($0.name)) \(record.figure(of: $0))" }.joined(separator: "<br>")
            let tokens = Figures.count(Double(record.tokens.sampled))
            let title = "[\(cell(record.title))](#\(record.slug))"
            return "| \(title) | **\(record.outcome)** | \(cell(record.quantity.title)):<br>\(arms) | \(tokens) | "
                + "\(Figures.seconds(record.measuredSeconds)) |"
        }
        return ([head] + rows).joined(separator: "\n")
    }

    private static func section(_ record: StudyRecord) -> String {
        var parts = [
            "<a id=\"\(record.slug)\"></a>\n\n## \(record.title)",
            "**\(record.outcome)** · [arXiv:\(record.arxiv)](https://arxiv.org/abs/\(record.arxiv)) · recipe `\(record.slug)` · "
                + "\(seeds(record)) · \(model(record))\(scale(record))",
            "**Claim.** \(record.claim)",
            "**Criterion, written before the run.** \(record.criterion)",
            "**What came out.**\(power(record))\n\n" + checks(record),
            armTable(record),
        ]
        parts += plots(record).map { "![\($0.name)](\(plotFolder)/\($0.name))" }
        parts += notes(record)
        parts.append("Again: `\(record.command)`")
        return parts.joined(separator: "\n\n")
    }

    /// What the figures rest on: `3 seeds, second draw`.
    static func seeds(_ record: StudyRecord) -> String {
        let draws = ["", ", second draw", ", third draw"]
        let draw = record.draw ?? 0
        return counted(record.seeds, "seed") + (draws.indices.contains(draw) ? draws[draw] : ", draw \(draw + 1)")
    }

    static func model(_ record: StudyRecord) -> String {
        let model = record.model
        return model.weightsHash.isEmpty ? "subject: \(cell(model.name))" : "model `\(model.name)` (`\(model.weightsHash.prefix(12))`)"
    }

    static func scale(_ record: StudyRecord) -> String { record.isJudged ? "" : ", quick form: shows only that every part works" }

    /// The paragraph of a record's notes; none where it has none.
    static func notes(_ record: StudyRecord) -> [String] {
        record.notes.isEmpty ? [] : ["**Notes.** " + record.notes.joined(separator: " ")]
    }

    /// What could have been missed.
    private static func power(_ record: StudyRecord) -> String {
        guard record.isJudged, let effect = record.smallestEffect else { return "" }
        return " By the spread between seeds, differences in \(record.quantity.measurement) below about "
            + "\(Figures.plain(effect, digits: 2)) may have been missed."
    }

    /// What the verdict rests on.
    static func checks(_ record: StudyRecord) -> String {
        guard record.isJudged else { return "Nothing is judged in the quick form, which is too small for it." }
        return record.checks.map(check).joined(separator: "\n")
    }

    private static func check(_ check: StudyCheck) -> String {
        "- **\(check.holds ? "holds" : "fails")** \(check.name) (\(check.weight.rawValue)): "
            + check.figures.map(\.text).joined(separator: "; ")
    }

    private static func armTable(_ record: StudyRecord) -> String {
        let titles = ["arm", "what it does", cell(record.quantity.title), "n", "tokens sampled", "trained", "time"]
        let head = "| \(titles.joined(separator: " | ")) |\n|---|---|---|---:|---:|---:|---:|"
        let rows = record.arms.map { arm in
            let seeds = Double(max(1, arm.tokens.count))
            let trained = Double(arm.tokens.reduce(0) { $0 + $1.trained }) / seeds
            let seconds = arm.measuredSeconds.reduce(0, +) / seeds
            return "| \(cell(arm.name)) | \(cell(arm.summary + ownBudget(arm))) | \(record.figure(of: arm)) | \(arm.problems) | "
                + "\(Figures.count(arm.meanSampledTokens)) | \(Figures.count(trained)) | \(Figures.seconds(seconds)) |"
        }
        return ([head] + rows).joined(separator: "\n") + "\n\nTokens and times are those of one seed, on average."
    }

    /// Why an arm samples as much as it needs, where it does.
    private static func ownBudget(_ arm: StudyArmRecord) -> String {
        arm.budget.hasPrefix("own: ") ? "; tokens of its own, as \(arm.budget.dropFirst(5))" : ""
    }

    private static func armsPlotName(_ record: StudyRecord) -> String { "\(record.slug).svg" }

    private static func curveName(_ quantity: StudyQuantity, _ record: StudyRecord) -> String {
        let name = quantity.measurement.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? String($0) : "-" }.joined()
        return "\(record.slug)-\(name).svg"
    }

    /// Text that stays within its cell.
    static func cell(_ text: String) -> String { text.replacing("|", with: "\\|").replacing("\n", with: " ") }
}

/// A finished study on a terminal: the verdict, the arms, and check by check what it rests on.
///
/// A quick one shows that its parts work, so it has neither intervals nor checks.
public func studyText(_ record: StudyRecord, color: TerminalColor) -> String {
    let style: StyledText.Style =
        switch record.verdict {
        case .reproduced: .good
        case .partly, .undecided, .outOfReach, .ours: .strong
        case .notReproduced: .bad
        }
    let heading = [
        StyledText("\(record.title) (arXiv:\(record.arxiv)) · \(record.model.name) · \(counted(record.seeds, "seed"))", .soft),
        record.isJudged
            ? StyledText(record.outcome, style)
            : StyledText("quick form: every part works; too small for a verdict, intervals or checks", .strong),
        StyledText(),
    ]
    let arms = table(
        columns: [
            TextColumn(record.quantity.title), TextColumn("mean", isRightAligned: true),
            TextColumn(record.isJudged ? "95 % over seeds" : ""), TextColumn("tokens a seed", isRightAligned: true),
            TextColumn("time a seed", isRightAligned: true),
        ],
        rows: record.arms.map { arm in
            [
                StyledText(arm.name), StyledText(record.quantity.text(arm.estimate), .strong),
                StyledText(record.isJudged ? record.quantity.interval(arm.low, arm.high) : "", .soft),
                StyledText(Figures.count(arm.meanSampledTokens)),
                StyledText(Figures.seconds(arm.measuredSeconds.reduce(0, +) / Double(max(1, arm.measuredSeconds.count)))),
            ]
        },
        indent: 2)
    let checks = (record.isJudged ? record.checks : []).flatMap { check in
        [
            StyledText(check.holds ? "  holds   " : "  fails   ", check.holds ? .good : .bad) + StyledText(check.name, .strong)
                + StyledText(" (\(check.weight.rawValue)): \(check.text)"),
            StyledText("          " + check.figures.map(\.text).joined(separator: " · "), .soft),
        ]
    }
    return (heading + arms + (checks.isEmpty ? [] : [StyledText()] + checks)).map { $0.rendered(color) }.joined(separator: "\n")
}

extension StudyQuantity {
    /// A value as the quantity is written: `41.2 %`, or a plain number.
    func text(_ value: Double) -> String { unit == .share ? Figures.percent(value) : Figures.plain(value) }

    /// An interval as the quantity is written.
    func interval(_ low: Double, _ high: Double) -> String {
        unit == .share ? Figures.interval(Estimate(0, low: low, high: high)) : "[\(Figures.plain(low)), \(Figures.plain(high))]"
    }

    /// A value for an axis.
    func tick(_ value: Double, among ticks: [Double]) -> String {
        unit == .share
            ? Figures.fixed(value * 100, decimals(for: ticks.map { $0 * 100 })) + " %" : Figures.fixed(value, decimals(for: ticks))
    }
}

extension StudyFigure {
    /// The figure with its interval, if it has one: `nft − rft 0.031 [0.012, 0.05]`.
    var text: String {
        let value = abs(estimate) >= 10_000 ? Figures.count(estimate) : Figures.plain(estimate)
        guard let low, let high else { return "\(name) \(value)" }
        return "\(name) \(value) [\(Figures.plain(low)), \(Figures.plain(high))]"
    }
}

extension StudyRecord {
    /// Whether its figures may be judged; the quick form shows only that every part works, so nothing of it is.
    var isJudged: Bool { scale == .full }

    /// What came out, in a word or two.
    var outcome: String { isJudged ? verdict.rawValue : "quick form" }

    /// An arm's figure, with its interval where it may be judged.
    func figure(of arm: StudyArmRecord) -> String {
        quantity.text(arm.estimate) + (isJudged ? " " + quantity.interval(arm.low, arm.high) : "")
    }

    /// Tokens of all arms and seeds.
    var tokens: StudyTokens {
        arms.flatMap(\.tokens).reduce(into: StudyTokens()) {
            $0.sampled += $1.sampled
            $0.trained += $1.trained
            $0.evaluated += $1.evaluated
        }
    }

    /// Wall seconds of all arms and seeds.
    var measuredSeconds: Double { arms.flatMap(\.measuredSeconds).reduce(0, +) }
}

extension StudyArmRecord {
    /// The training tokens sampled for one seed, on average.
    var meanSampledTokens: Double { tokens.isEmpty ? 0 : Double(tokens.reduce(0) { $0 + $1.sampled }) / Double(tokens.count) }
}

extension SystemEntry.Form {
    /// The form at the beginning of a sentence.
    fileprivate var inWords: String {
        switch self {
        case .recipe: "Recipe"
        case .answering: "Way of answering"
        case .monitor: "Monitor"
        case .analysis: "Analysis"
        case .survey: "Survey"
        }
    }
}
