import Autodidact
public import Systems

/// The Markdown card of a studied system: its commands, results, settings and metrics, and its departures from the paper.
///
/// It is a pure function of the record and the recipe, so that a test can check that the card in the repository is current.
public enum AtlasCard {
    /// The file beside the record.
    public static func name(_ record: StudyRecord) -> String { "\(record.slug).md" }

    /// The card.
    ///
    /// - Parameters:
    ///   - page: The relative link from the card to the Atlas page; the plots are in a folder beside that page.
    ///   - runs: Runs with default settings; the card reports that of its own recipe.
    /// - Throws: `UnknownStudy` if the record's system is not in the catalogue.
    public static func markdown(_ record: StudyRecord, page: String, runs: [DefaultRun] = []) throws(UnknownStudy) -> String {
        try markdown(record, page: page, runs: runs, figures: [])
    }

    /// The card with those results on real models that belong to its system.
    package static func markdown(_ record: StudyRecord, page: String, runs: [DefaultRun], figures: [any CardResult])
        throws(UnknownStudy) -> String
    {
        let system = try record.system()
        let real: [String] = figures.filter { $0.system == record.slug }.map(\.section)
        let useAndResults: [String] = [ownUse(system)] + real + [result(record, page: page)]
        var parts = [head(record, system)]
        // A study without a language model has its own world, in which no run can take place.
        if let recipe = system.recipe, !record.model.weightsHash.isEmpty {
            parts.append(run(record, system))
            if let own = runs.first(where: { $0.recipe == record.slug }) { parts.append(own.sentence) }
            parts += useAndResults
            parts += [departures(recipe), settings(recipe, in: record.recipeArm), metrics(record)]
        } else {
            parts += ["## Run it\n\n```sh\n\(record.command)\n```"] + useAndResults
            if let recipe = system.recipe { parts.append(departures(recipe)) }
        }
        return parts.joined(separator: "\n\n") + "\n"
    }

    private static func head(_ record: StudyRecord, _ system: SystemEntry) -> String {
        let paper = system.recipe.map { $0.card.paper + ", " } ?? ""
        let scope = StudyCard.limits(in: record.notes).map { $0 + "\n\n" } ?? ""
        return """
            <!-- Written by `autodidact study --atlas` from \(record.slug).json and \(system.file). Not edited by hand. -->

            # \(record.title)

            \(scope)\(paper)[arXiv:\(record.arxiv)](https://arxiv.org/abs/\(record.arxiv)). \(system.form.inWords) `\(record.slug)`: \
            \(system.summary). Source: \(link(system.file)).

            **Claim.** \(record.claim)
            """
    }

    private static func run(_ record: StudyRecord, _ system: SystemEntry) -> String {
        let settings = record.recipeArm?.settings ?? [:]
        guard let task = record.builtInTask else { return "## Run it\n\n```sh\n\(record.command)  # repeats the study\n```" }
        let command = (["autodidact run \(record.slug) --task \(task)"] + system.ownUse.requiredRewards).joined(separator: " ")
        let changed = ["generations", "levels"].compactMap { key in settings[key].map { "\(key)=\($0.filter { !" []".contains($0) })" } }
        let lines = [
            (command, "with the recipe's defaults; 'plan' in place of 'run' estimates the cost"),
            ("\(command) --set \(changed.joined(separator: " "))", "generations and levels of the study; its other settings are below"),
            (record.command, "repeats the study"),
        ].filter { !$0.0.hasSuffix("--set ") }
        let width = lines.map(\.0.count).filter { $0 < 80 }.max() ?? 0
        let block = lines.map { line, comment in line + String(repeating: " ", count: max(0, width - line.count)) + "  # " + comment }
        return "## Run it\n\n```sh\n\(block.joined(separator: "\n"))\n```"
    }

    private static func ownUse(_ system: SystemEntry) -> String {
        let use = system.ownUse
        var sentences = use.remarks
        if use.rows == .goals {
            sentences.append("Protocols and examples: [Agents](../docs/guides/agents.md).")
        } else if use.files != nil {
            sentences.append("Tables, verifiers and environments: [Numbers](../docs/guides/numbers.md).")
        } else if use.rows != nil {
            sentences.append("Rows, verifiers and an example: [OwnTask](../Examples/OwnTask/README.md).")
        }
        if system.recipe?.card.feedback == FeedbackSource.none {
            sentences.append("Answers are read by the gate alone; the recipe learns without them.")
        }
        let parts = ["## On your own rows", use.commands.isEmpty ? "" : "```sh\n\(use.script)\n```", sentences.joined(separator: " ")]
        let notes: [String] = [UsageNotes.bySlug[system.slug] ?? ""]
        return (parts + notes).filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private static func result(_ record: StudyRecord, page: String) -> String {
        let parts: [String?] = [
            "## Result in miniature",
            "**\(record.outcome)** · \(seeds(record)) · \(model(record))\(scale(record)). The [Atlas](\(page)) explains the verdicts.",
            record.lead.map { "**Beside the best plain baseline**, '\($0.arm)' \($0.inWords)." },
            earlierRules(record), clauses(record), armTable(record), record.baselines.map { "**Baselines.** \($0)" }, plan(record),
            criterion(record), "**Checks.**\(power(record))", checks(record),
        ]
        let images = AtlasPage.plots(record).map { AtlasPage.image($0.name, page: page) }
        return (parts.compactMap(\.self) + images + notes(record)).joined(separator: "\n\n")
    }

    private static func earlierRules(_ record: StudyRecord) -> String? {
        guard record.hasEarlierVerdict else { return nil }
        return "**Judged by earlier rules.** Today's study cannot judge this record, so its verdict, checks and intervals are as they "
            + "were written. Run the study again for a verdict by today's rules."
    }

    /// The table of the claim's clauses, each with the outcome of its votes.
    private static func clauses(_ record: StudyRecord) -> String? {
        guard record.isJudged, let clauses = record.clauses else { return nil }
        let rows = clauses.map { clause in
            let cells = [clause.text, record.outcome(of: clause), clause.untestedBecause ?? clause.criteria.joined(separator: "; ")]
            return "| \(cells.map(AtlasPage.cell).joined(separator: " | ")) |"
        }
        return (["| clause of the claim | outcome | checks, or why there are none |\n|---|---|---|"] + rows).joined(separator: "\n")
    }

    /// The planned conditions for a reproduction, and the study's departures from them.
    private static func plan(_ record: StudyRecord) -> String? {
        guard let planned = record.planned, !planned.isEmpty else { return nil }
        let departures = record.departures ?? []
        return "**Planned bar.** \(planned.joined(separator: " "))\n\n**Departures from that bar.** "
            + (departures.isEmpty ? "None." : departures.joined(separator: " "))
    }

    private static func criterion(_ record: StudyRecord) -> String {
        guard record.isJudged, let first = record.firstVerdict else { return "**Criterion, written before the run.** \(record.criterion)" }
        return "**Criterion, revised after the run.** The one written before the run gave *\(first.rawValue)*. \(record.criterion)"
    }

    /// The sample behind the figures: `3 seeds, second draw`.
    private static func seeds(_ record: StudyRecord) -> String {
        let draws = ["", ", second draw", ", third draw"]
        let draw = record.draw ?? 0
        let limit = record.maximumSeeds.map { " of at most \($0)" } ?? ""
        return counted(record.seeds, "seed") + limit + (draws.indices.contains(draw) ? draws[draw] : ", draw \(draw + 1)")
    }

    private static func model(_ record: StudyRecord) -> String {
        let model = record.model
        return model.weightsHash.isEmpty
            ? "subject: \(AtlasPage.cell(model.name))" : "model `\(model.name)` (`\(model.weightsHash.prefix(12))`)"
    }

    private static func scale(_ record: StudyRecord) -> String { record.isJudged ? "" : ", quick form: shows only that every part works" }

    /// The paragraph of a record's notes; empty if it has none.
    private static func notes(_ record: StudyRecord) -> [String] {
        let notes = record.notes.dropFirst(StudyCard.limits(in: record.notes) == nil ? 0 : 1)
        return notes.isEmpty ? [] : ["**Notes.** " + notes.joined(separator: " ")]
    }

    /// The sentence on the smallest effect that the study could detect.
    private static func power(_ record: StudyRecord) -> String {
        guard record.isJudged, let effect = record.smallestEffect else { return "" }
        return " By the spread between seeds, differences in \(record.quantity.measurement) below about "
            + "\(Figures.plain(effect, digits: 2)) may have been missed."
    }

    /// The list of the checks behind the verdict.
    private static func checks(_ record: StudyRecord) -> String {
        guard record.isJudged else { return "Nothing is judged in the quick form, which is too small for it." }
        return record.checks.map(check).joined(separator: "\n")
    }

    private static func check(_ check: StudyCheck) -> String {
        "- **\(check.outcome)** \(check.name) (\(check.weight.rawValue)): \(check.evidence.joined(separator: "; "))"
    }

    private static func armTable(_ record: StudyRecord) -> String {
        let titles = ["arm", "what it does", AtlasPage.cell(record.quantity.title), "n", "tokens sampled", "trained", "time"]
        let head = "| \(titles.joined(separator: " | ")) |\n|---|---|---|---:|---:|---:|---:|"
        let rows = record.arms.map { arm in
            let seeds = Double(max(1, arm.tokens.count))
            let trained = Double(arm.tokens.reduce(0) { $0 + $1.trained }) / seeds
            let seconds = arm.measuredSeconds.reduce(0, +) / seeds
            let cells = [
                arm.name, arm.summary + ownBudget(arm), record.figure(of: arm), "\(arm.problems)", Figures.count(arm.meanSampledTokens),
                Figures.count(trained), Figures.seconds(seconds),
            ]
            return "| \(cells.map(AtlasPage.cell).joined(separator: " | ")) |"
        }
        return ([head] + rows).joined(separator: "\n")
            + "\n\nEach figure is the mean over seeds\(record.isJudged ? ", with its 95 % interval" : ""). "
            + "All seeds use the same n problems. Tokens (sampled for training, and trained on) and times are averages for one seed."
    }

    /// The reason why an arm is exempt from the equal token budget; empty if it is not.
    private static func ownBudget(_ arm: StudyArmRecord) -> String {
        arm.budget.hasPrefix("own: ") ? "; exempt from the equal token budget, as \(arm.budget.dropFirst(5))" : ""
    }

    /// The metrics that the recipe's generations recorded in the study.
    private static func metrics(_ record: StudyRecord) -> String {
        let rows = (record.recipeArm?.series.keys.sorted() ?? []).compactMap(SystemCatalogue.metric).map {
            "| `\($0.name)` | \(AtlasPage.cell($0.unit)) | \(AtlasPage.cell($0.meaning)) |"
        }
        return """
            ## Metrics

            The recipe recorded these metrics in the study. The [reference](../docs/reference/metrics.md) lists healthy values and remedies.

            \((["| name | unit | how to read it |\n|---|---|---|"] + rows).joined(separator: "\n"))
            """
    }

    private static func departures(_ recipe: any Recipe.Type) -> String {
        (["## Departures from the paper\n"] + recipe.departures.map { "- " + $0 }).joined(separator: "\n")
    }

    private static func settings(_ recipe: any Recipe.Type, in arm: StudyArmRecord?) -> String {
        let rows = recipe.settingLines.map { key, value, help in
            "| `\(key)` | \(value) | \(AtlasPage.cell(arm?.valueInUse(of: key) ?? "–")) | \(AtlasPage.cell(help)) |"
        }
        let head = "| setting | default | in the study | meaning |\n|---|---:|---:|---|"
        return "## Settings\n\n" + (arm.map { "In the study: those of the arm *\($0.name)*.\n\n" } ?? "")
            + ([head] + rows).joined(separator: "\n")
    }

    /// A file of the repository, in which cards lie one folder deep.
    private static func link(_ path: String) -> String { "[\(path.split(separator: "/").last ?? "")](../\(path))" }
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
