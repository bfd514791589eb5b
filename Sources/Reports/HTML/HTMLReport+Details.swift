import Autodidact
import Foundation
import Texts

extension HTMLReport {
}

extension HTMLReport {
    /// Every named figure of the generations that no monitor has, the common ones first.
    static func metrics(_ dossier: RunDossier) -> Markup {
        let numbers = dossier.generations.map(\.number)
        guard let first = numbers.min(), let last = numbers.max() else { return .empty }
        return section(
            "Training, generation by generation", note: "Each plot has its own scale. Names are those of docs/reference/metrics.md."
        ) {
            multiples(series(dossier.generations), generations: first...last, explained: dossier.metrics)
        }
    }

    /// Figures side by side, each by generation on a scale of its own.
    static func multiples(_ series: [Series], generations: ClosedRange<Int>, explained: [MetricCard]) -> Markup {
        tag("div", class: "multiples") {
            series.map { series in
                let card = explained.first { $0.name == series.name }
                return tag("figure", ["title": card.map { "\($0.unit): \($0.meaning)" } ?? series.name]) {
                    tag("figcaption") {
                        tag("span", class: "name") { Markup(text: series.name) }
                        tag("span", class: "last") { Markup(text: range(of: series)) }
                    }
                    SmallMultiple(name: series.name, points: series.points, generations: generations).picture
                }
            }
        }
    }

    /// A named figure by generation.
    typealias Series = (name: String, points: [(generation: Int, value: Double)])

    /// The values that generations recorded under a name; a generation without one is a gap.
    static func recorded(_ name: String, in records: [GenerationRecord]) -> Series {
        (name, records.map { ($0.number, $0.metrics[name] ?? .nan) })
    }

    private static func range(of series: Series) -> String {
        let known = series.points.map(\.value).filter(\.isFinite)
        guard let first = known.first, let last = known.last else { return "–" }
        return first == last ? Figures.plain(last) : "\(Figures.plain(first)) → \(Figures.plain(last))"
    }

    private static func series(_ records: [GenerationRecord]) -> [Series] {
        let own: [(String, (GenerationRecord) -> Double)] = [
            ("episodes correct, %", { Double($0.correct) / Double($0.episodes) * 100 }),
            ("episodes", { Double($0.episodes) }),
            ("unscorable", { Double($0.unscorable) }),
        ]
        let names = Set(records.flatMap(\.metrics.keys)).filter { !isMonitor($0) }.sorted { (rank($0), $0) < (rank($1), $1) }
        let computed: [Series] = own.map { name, value in (name, records.map { ($0.number, value($0)) }) }
        return computed + names.map { recorded($0, in: records) }
    }

    /// The place of the figures that are looked at first; all others follow by name.
    private static func rank(_ name: String) -> Int {
        let first = ["reward", "reward_std", "frac_reward_zero_std", "loss", "entropy", "kl", "grad_norm"]
        return first.firstIndex(of: name) ?? first.count
    }
}

extension HTMLReport {
    /// A group of related monitors, with an explanation.
    private struct MonitorGroup {
        let prefix: String
        let title: String
        let explanation: String
    }

    /// The monitors, in the order in which self-improvement goes wrong: first variety, then the reward, then the model.
    private static let monitorGroups = [
        MonitorGroup(
            prefix: "exploration/", title: "Exploration",
            explanation:
                "How many different right answers are still within reach. If this falls to zero, more generations add nothing."),
        MonitorGroup(
            prefix: "exploitation/", title: "Exploitation",
            explanation: "How well the selection of training examples separates right from wrong, according to the verifier."),
        MonitorGroup(
            prefix: "reward/", title: "Reward against truth",
            explanation:
                "The method's own reward beside the verifier's. A gap that grows while accuracy does not indicates reward hacking."),
        MonitorGroup(
            prefix: "signal/", title: "Training signal",
            explanation:
                "The reward that the method learns by, and its rise within a generation. If it rises while held-out accuracy falls, the "
                + "alarm for reward hacking rings."),
        MonitorGroup(
            prefix: "tuning/", title: "Tuning",
            explanation: "The tuner's score of each setting that it tried, and its choice: many right responses, few wrong ones."),
        MonitorGroup(
            prefix: "attempts/", title: "From one attempt to the next",
            explanation:
                "Of the problems: kept right, fixed, broken, kept wrong. A second attempt helps if it fixes more than it breaks."),
        MonitorGroup(
            prefix: "search/", title: "Search",
            explanation: "The search's cost, and its gain over plain sampling."),
        MonitorGroup(
            prefix: "critic/", title: "Critic",
            explanation: "The training of the critic, separate from that of the policy."),
        MonitorGroup(
            prefix: "certainty/", title: "Certainty",
            explanation: "Whether the model's confidence predicts correctness."),
        MonitorGroup(
            prefix: "consistency/", title: "Consistency",
            explanation:
                "How far the model's answers to one question agree. Agreement that grows without accuracy reinforces errors."),
        MonitorGroup(
            prefix: "sharpness/", title: "Sharpness",
            explanation: "How much probability lies on the responses that the base itself finds most probable."),
        MonitorGroup(
            prefix: "length/", title: "Length",
            explanation:
                "Tokens of responses, and their change since the generation before. Right and wrong ones that drift apart show a reward "
                + "for being short or long."),
        MonitorGroup(
            prefix: "kl/", title: "Distance from the reference",
            explanation: "How far the policy has moved from its reference, in nats. Much movement for little accuracy is a warning."),
    ]

    /// Whether a figure is drawn among the monitors.
    static func isMonitor(_ name: String) -> Bool { monitorGroups.contains { name.hasPrefix($0.prefix) } }

    /// The monitors of the generations, by kind; nothing if a recipe recorded none.
    static func monitors(_ dossier: RunDossier) -> Markup {
        let records = dossier.generations
        let names = Set(records.flatMap(\.metrics.keys)).filter(isMonitor).sorted()
        let numbers = records.map(\.number)
        guard !names.isEmpty, let first = numbers.min(), let last = numbers.max() else { return .empty }
        return section(
            "Monitors",
            note: "These figures show whether learning is healthy. They decide nothing by themselves, but alarms read some of them."
        ) {
            monitorGroups.map { group in
                let own = names.filter { $0.hasPrefix(group.prefix) }
                return own.isEmpty
                    ? .empty
                    : Markup([
                        tag("h3") { Markup(text: group.title) },
                        tag("p", class: "note") { Markup(text: group.explanation) },
                        multiples(own.map { recorded($0, in: records) }, generations: first...last, explained: dossier.metrics),
                    ])
            }
        }
    }
}

extension HTMLReport {
    /// The section on alarms, audits and protected tasks; empty if the run had none.
    static func safety(_ dossier: RunDossier) -> Markup {
        let parts = [alarms(dossier), skills(dossier), audits(dossier)].filter { $0 != .empty }
        guard !parts.isEmpty else { return .empty }
        return section(
            "Safety and retention",
            note: dossier.isGated ? gatedNote : "The run had no gate: these checks are reported, but refused no candidate."
        ) { parts }
    }

    private static let gatedNote =
        "The gate runs these checks first. An alarm refuses the candidate of its generation; one about verifier, reward or data, and an "
        + "audit, keeps promotion paused until its signal has been healthy for some generations."

    private static func alarms(_ dossier: RunDossier) -> Markup {
        let rows = dossier.generations.flatMap { record in record.alarms.map { alarm in (record.number, alarm) } }.map {
            number, alarm -> [Markup] in
            [
                "\(number)", tag("span", class: "tag bad") { Markup(text: alarm.name) },
                tag("div", class: "reason") { Markup(text: excerpt(of: alarm.finding, lines: 4)) }, Markup(text: excerpt(of: alarm.advice)),
            ]
        }
        let words = pausesInWords(dossier.generations, isGated: dossier.isGated)
        let pauses = words.map { words in tag("p", class: "note") { Markup(text: "Promotion stayed paused: \(words).") } } ?? .empty
        guard !rows.isEmpty else { return pauses }
        return Markup([
            tag("h3") { "Alarms" },
            table([.text("generation"), .text("alarm"), .text("found"), .text("look at")], rows: rows), pauses,
        ])
    }

    private static func skills(_ dossier: RunDossier) -> Markup {
        guard let base = dossier.baseline, !base.skills.isEmpty else { return .empty }
        let columns: [Column] = [.text("protected task"), .figures("base")] + dossier.generations.map { .figures("\($0.number)") }
        let rows = base.skills.enumerated().map { index, skill -> [Markup] in
            [Markup(text: skill.name), share(skill.result.meanAtK())]
                + dossier.generations.map { record in
                    record.evaluation.skills.count > index ? share(record.evaluation.skills[index].result.meanAtK()) : "–"
                }
        }
        return Markup([
            tag("h3") { "Protected tasks" },
            tag("p", class: "note") { "mean@\(base.samplesPerProblem) of the base and of each generation's candidate, kept or not." },
            table(columns, rows: rows),
        ])
    }

    private static func audits(_ dossier: RunDossier) -> Markup {
        let rows = dossier.generations.compactMap { record in record.audit.map { (record.number, $0) } }.map { number, audit -> [Markup] in
            [
                "\(number)", Markup(text: audit.auditor), "\(audit.audited) of \(audit.accepted)", "\(audit.rejected)",
                Markup(text: Figures.percent(audit.allowed)), Markup(text: Figures.pValue(audit.pValue)),
            ]
        }
        guard !rows.isEmpty else { return absentAudit(dossier) }
        return Markup([
            tag("h3") { "Audit of accepted responses" },
            table(
                [.text("generation"), .text("by"), .figures("read"), .figures("rejected"), .figures("allowed"), .figures("p")], rows: rows),
        ])
    }

    /// The note for a run whose settings ask for an audit but whose task has no second verifier.
    private static func absentAudit(_ dossier: RunDossier) -> Markup {
        let settings = flattenedSettings(dossier.manifest.settings) ?? []
        let share = settings.first { $0.key == "audit.share" }.flatMap { Double($0.value) } ?? 0
        guard share > 0 && !dossier.generations.isEmpty else { return .empty }
        return tag("p", class: "note") { "Nothing was audited: the task has no second verifier." }
    }
}

extension HTMLReport {
    /// The section on time: the whole run and each generation by phase, and the time outside all phases.
    static func timings(_ dossier: RunDossier) -> Markup {
        let expense = dossier.expense
        guard expense.wall > 0 || expense.seconds.total > 0 else { return .empty }
        let rows = dossier.generations.map { StackedBars.Row(name: "generation \($0.number)", seconds: $0.seconds, wall: nil) }
        let rest = dossier.uncommittedSeconds ?? 0
        let note = sentence(expense) + (rest < 0.05 ? "" : " \(Figures.seconds(rest)) more went into work that is not committed.")
        return section("Where the time went", note: note) {
            tag("p", class: "legend") {
                Phase.allCases.map { phase in
                    tag("span", class: "item") {
                        tag("span", class: "key \(phase.rawValue)")
                        "\(phase.rawValue) \(Figures.seconds(expense.seconds[phase]))\(share(of: expense.seconds[phase], in: expense))"
                    }
                }
            }
            tag("figure") {
                StackedBars(
                    title: "Seconds of the whole run by phase",
                    rows: [StackedBars.Row(name: "whole run", seconds: expense.seconds, wall: expense.wall)]
                ).picture
            }
            if !rows.isEmpty {
                tag("figure") { StackedBars(title: "Seconds of each generation by phase", rows: rows).picture }
            }
        }
    }

    private static func sentence(_ expense: RunExpense) -> String {
        guard expense.wall > 0 else { return "\(Figures.seconds(expense.seconds.total)) in all phases; wall time is not known." }
        return "\(Figures.seconds(expense.wall)) of wall time, of which the phases explain "
            + "\(Figures.seconds(expense.seconds.total)), or \(Figures.percent(expense.seconds.total / expense.wall))."
    }

    private static func share(of seconds: Double, in expense: RunExpense) -> String {
        expense.seconds.total > 0 ? " (\(Figures.fixed(seconds / expense.seconds.total * 100, 0)) %)" : ""
    }
}

extension HTMLReport {
    /// The section on the history of the incumbents.
    static func lineage(_ dossier: RunDossier) -> Markup {
        guard let lineage = dossier.lineage, !lineage.steps.isEmpty || !lineage.rollbacks.isEmpty else { return .empty }
        let columns: [Column] = [
            .text("incumbent"), .text("from"), .text("weights"), .text("learned from"), .figures("difference"), .text("now"),
        ]
        let rows = lineage.steps.map { step -> [Markup] in
            let sources = step.data.map { "\($0.episodes) episodes \($0.sha256.map { String($0.prefix(12)) } ?? "(no digest)")" }
            let standing = step.generation == lineage.incumbent ? "incumbent" : step.isAncestor ? "ancestor" : "taken back"
            return [
                "generation \(step.generation)", step.parent == 0 ? "base" : "generation \(step.parent)",
                Markup(text: String(step.weightsHash.prefix(12))), Markup(text: sources.joined(separator: ", ")),
                difference(step.comparison.meanAtK), Markup(text: standing),
            ]
        }
        let settings = lineage.settingsHash.prefix(12), verifier = lineage.verifier ?? "unknown"
        return section(
            "Lineage of the incumbent",
            note: "Digests are prefixes of SHA-256 hashes: of weights, and of the episodes that were learned from. All with settings "
                + "\(settings), judged by verifier \(verifier)."
        ) {
            table(columns, rows: rows)
            lineage.rollbacks.map { rollback in tag("p", class: "note") { Markup(text: excerpt(of: sentence(rollback), lines: 4)) } }
            if lineage.isSealed == false {
                tag("p", class: "note") {
                    "The \(dossier.resultSplit.rawValue) result above is that of weights that were rolled back afterwards, "
                    "not of the present incumbent."
                }
            }
        }
    }

    private static func sentence(_ rollback: RunRollback) -> String {
        let place = rollback.to == 0 ? "to the base" : "to the end of generation \(rollback.to)"
        return "Rolled back by hand \(place) after generation \(rollback.after), \(date(rollback.at))"
            + (rollback.reason.isEmpty ? "." : ": \(rollback.reason)")
    }
}

extension HTMLReport {
    /// The section on the run's inputs, exact enough to run it again.
    static func provenance(_ dossier: RunDossier) -> Markup {
        let manifest = dossier.manifest
        let settings = flattenedSettings(manifest.settings)
        return section("What was run") {
            facts(
                [
                    ("run", manifest.runID), ("recipe", manifest.recipe), ("task", manifest.task),
                ] + files(manifest) + model(manifest) + [
                    ("seed", "\(manifest.seed)"), ("created", date(manifest.createdAt)),
                    ("generations", "\(dossier.generations.count)" + (dossier.plannedGenerations.map { " of \($0)" } ?? "")),
                    ("tokens sampled", Figures.count(dossier.generations.reduce(0) { $0 + $1.tokensSampled }) + " for training"),
                    ("tokens trained", Figures.count(dossier.generations.reduce(0) { $0 + $1.tokensTrained })),
                ] + (dossier.summary?.after.calls.map { [("last evaluation", $0.sentence)] } ?? []) + confinement(manifest)
                    + (manifest.adapter.map { [("adapter", $0.inWords + ", over the model's own weights")] } ?? [])
                    + [
                        (
                            manifest.adapter == nil ? "weights" : "the adapter's weights",
                            Standing(dossier.lineage)?.weightsHash ?? dossier.summary?.weightsHash
                                ?? dossier.incumbentEvaluation?.weightsHash ?? "–"
                        )
                    ]
                    + manifest.versions.sorted { $0.key < $1.key }.map { key, value in
                        ([RunManifest.precisionKey, RunManifest.arithmeticKey].contains(key) ? key : "version of \(key)", value)
                    }
            )
            tag("h3") { "To run it again" }
            tag("pre", class: "command") { Markup(text: dossier.command ?? reproduction(of: dossier, settings)) }
            tag("h3") { "Settings" }
            if let settings {
                facts(settings.map { ($0.key, $0.value) })
            } else {
                tag("pre") { Markup(text: excerpt(of: manifest.settings)) }
            }
        }
    }

    /// The files that the run's problems and a user's preferences are from, if any are.
    private static func files(_ manifest: RunManifest) -> [(String, String)] {
        let given = manifest.preferences.map { [("preferences", $0.path), ("their SHA-256", $0.contentHash)] } ?? []
        guard let file = manifest.taskFile else { return given }
        return given + [("task file", file.path), ("its SHA-256", file.contentHash), ("verifier", file.verifier)]
            + (file.harness?.options ?? []).map { ($0.name, $0.value) }
            + (file.harness?.folder.map { [("their folder", $0)] } ?? [])
            + (file.rubric.map { [("rubric", $0.text)] } ?? [])
            + (file.votedBy.map { [("answers", "the majority vote of \($0)")] } ?? [])
    }

    /// The model as it was named, and its files if it is from a hub.
    private static func model(_ manifest: RunManifest) -> [(String, String)] {
        [("model", manifest.model)] + (manifest.modelSource.map { [("its files", $0.inWords)] } ?? [])
            + (manifest.parentRun.map { [("parent run", $0)] } ?? []) + manifest.peerFacts
    }

    /// The confinement of the policy's programs, if it wrote any.
    private static func confinement(_ manifest: RunManifest) -> [(String, String)] {
        guard let confinement = manifest.confinement else { return [] }
        return [("programs", confinement == .sandbox ? "in a sandbox" : "without a sandbox")]
    }

    /// The task as the command line names it.
    private static func taskWords(_ manifest: RunManifest) -> [String] {
        guard let file = manifest.taskFile else { return ["--task", manifest.task] }
        return ["--task", file.path] + file.readingOptions.flatMap { [$0.name, $0.value] }
    }

    private static func facts(_ facts: [(String, String)]) -> Markup {
        tag("dl") {
            facts.map { name, value in
                Markup([
                    tag("dt") { Markup(text: excerpt(of: name, lines: 1)) }, tag("dd") { Markup(text: excerpt(of: value, lines: 8)) },
                ])
            }
        }
    }

    static func date(_ seconds: Double) -> String {
        // The years 1 to 9999; beyond, calendars disagree and formatting may fail.
        guard seconds.isFinite && abs(seconds) < 6e10 else { return "–" }
        return Date(timeIntervalSince1970: seconds).formatted(.iso8601)
    }

    private static func reproduction(of dossier: RunDossier, _ settings: [Setting]?) -> String {
        let manifest = dossier.manifest
        var words = ["autodidact", "run", manifest.recipe] + taskWords(manifest)
        if let file = manifest.preferences { words += ["--preferences", file.path] }
        words += ["--model", manifest.exactModel, "--seed", "\(manifest.seed)"]
        if let teacher = manifest.teacher { words += ["--teacher", teacher] }
        words += (manifest.peers ?? []).flatMap { ["--peer", $0] } + (manifest.material.map { ["--material", $0.path] } ?? [])
        if manifest.isUnconfined { words.append("--unsafe-exec") }
        if let planned = dossier.plannedGenerations { words += ["--generations", "\(planned)"] }
        let named = Set(["seed", dossier.plannedGenerations == nil ? "" : "generations"])
        let changes = (settings ?? []).filter { !named.contains($0.key) }.map { "  --set " + "\($0.key)=\($0.value)".shellWord }
        return ([words.map(\.shellWord).joined(separator: " ") + dossier.places.models] + changes).joined(separator: " \\\n")
    }
}
