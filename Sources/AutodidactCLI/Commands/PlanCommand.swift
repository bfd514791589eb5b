import ArgumentParser
import Autodidact
import Composition
import Reports
import RunStore
import Texts

struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Estimate the work, time and memory of a run, and list its settings.",
        discussion: """
            The time is estimated from a few seconds of work on this machine as it is now, whatever the size of the model. Nothing is \
            stored.
            """)

    @OptionGroup(title: "The run") var options: RunOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() async throws {
        let (console, request) = (output.console, try options.requestWithAdapters())
        // The command's error for a missing store names the folder.
        if request.parentRun != nil { _ = try store.openExisting() }
        let given = RunEnvironment(console, models: models, engine: engine, remote: options.remote, own: options.own, store: store)
        try await store.reportingIfUnused(in: given) { environment in
            let plan = try await environment.interruptible(notice: "stopping") { try await request.plan(environment: environment) }
            try console.show(plan, text: plan.text(width: console.width, color: console.color))
        }
    }
}

extension RunPlan {
    /// The table rows on the task's file.
    private var fileRows: [[String]] {
        guard let file else { return [] }
        let splits = Split.allCases.map { "\(file.problems[$0.rawValue] ?? 0) \($0.rawValue)" }
        return [["file", file.path], ["problems", splits.joined(separator: ", ") + ", verifier \(file.verifier)"]]
    }

    /// A count in three digits with its noun.
    private static func count(_ number: Int, _ noun: String) -> String { "\(Figures.count(number)) \(plural(noun, number))" }

    private func samples(_ cost: RunCost) -> String {
        let number = Figures.count(cost.samples)
        // A file's problems are drawn repeatedly.
        let own = file?.problems[Split.train.rawValue] ?? .max
        return (cost.searchedSamples > 0 ? "at most \(number), found by searches," : number)
            + " on \(Self.count(cost.problems, "training problem"))"
            + (own < cost.problems ? ", drawn from \(own)" : "")
            + (cost.turnsPerEpisode > 1 ? ", of at most \(cost.turnsPerEpisode) turns" : "")
    }

    /// The table rows on samples outside rollouts.
    private func continuationRows(_ cost: RunCost) -> [[String]] {
        var rows: [[String]] = []
        if cost.continuations > 0 {
            let source = peers == nil ? "searches and steps" : "peers and other roles"
            rows.append(["more samples", "at most \(Figures.count(cost.continuations)) of a turn or less, by \(source)"])
        }
        if cost.writtenScores > 0 { rows.append(["written scores", "at most \(Figures.count(cost.writtenScores)), by judges"]) }
        return rows
    }

    /// The table row on sequences that references and judges score.
    private func scoringRows(_ cost: RunCost) -> [[String]] {
        let parts = [("references", cost.referenceSequences), ("judges", cost.probeSequences)].filter { $0.1 > 0 }
        guard !parts.isEmpty else { return [] }
        return [["scoring", "at most " + parts.map { "\(Self.count($0.1, "sequence")) by \($0.0)" }.joined(separator: ", ")]]
    }

    private func criticRows(_ cost: RunCost) -> [[String]] {
        guard cost.criticSequences > 0 else { return [] }
        return [
            [
                peers == nil ? "critics" : "peers' training",
                "at most \(Self.count(cost.criticSequences, "sequence")) in \(Self.count(cost.criticSteps, "step"))",
            ]
        ]
    }

    private func tokens(_ cost: RunCost) -> String {
        let bound = cost.continuations > 0 || cost.writtenScores > 0 || cost.service != nil ? "at most" : "about"
        return "\(bound) \(Figures.count(cost.tokensSampled)) sampled, at most \(Figures.count(cost.tokensTrained)) trained"
            + (cost.tokensScored > 0 ? ", at most \(Figures.count(cost.tokensScored)) scored" : "")
    }

    /// The table rows on local time and memory, or on the traffic to a service.
    private static func placeRows(_ cost: RunCost) -> [[String]] {
        var rows: [[String]] = []
        if let service = cost.service {
            // Each of a search's rounds waits for the one before.
            let bound = cost.continuations > 0 ? "more than" : "about"
            let moved = Figures.megabytes(service.megabytes)
            let waits = Figures.seconds(Double(service.roundTrips) / 10)
            rows += [
                ["requests", "about \(Figures.count(service.requests)) to the service, at most \(moved) with their answers"],
                ["round trips", "\(bound) \(Figures.count(service.roundTrips)) one after the other: \(waits) at 100 ms each"],
                ["memory, time", "those of the service; not estimated, and it was not contacted"],
            ]
        }
        if let megabytes = cost.megabytes { rows.append(["memory", "about \(Figures.megabytes(megabytes))"]) }
        if let seconds = cost.seconds {
            let parts = [
                ("sample", seconds.sample), ("verify", seconds.verify), ("train", seconds.train), ("evaluate", seconds.evaluate),
                ("write", seconds.write),
            ]
            rows.append([
                "time",
                "about \(Figures.seconds(seconds.total)) on this machine as busy as it is now: "
                    + parts.map { "\($0.0) \(Figures.seconds($0.1))" }.joined(separator: " · "),
            ])
            rows.append([
                "",
                "from \(Figures.seconds(seconds.least)), if responses are short or teach little, to \(Figures.seconds(seconds.most))",
            ])
        }
        return rows
    }

    /// The table rows on the run's work and cost.
    private func rows(_ cost: RunCost) -> [[String]] {
        var rows = [["generations", "\(cost.generations)"], ["samples", samples(cost)]] + continuationRows(cost)
        if let vote = cost.vote {
            let work = "\(Self.count(vote.samples, "sample")) on \(Self.count(vote.prompts, "prompt"))"
            rows.insert(["vote", "first \(work), to find the answers; prompts without a majority are left out"], at: 0)
        }
        let isUnsealed = settings.contains { $0.key == "evaluation.sealedProblems" && $0.value == "0" }
        let problems = isUnsealed ? "held-out problems, which the gate chooses on; no final test" : "held-out and sealed problems"
        rows.append(["evaluation", "\(Self.count(cost.evaluationSamples, "sample")) on \(problems)"])
        rows += scoringRows(cost)
        rows.append([
            "training", "at most \(Self.count(cost.sequencesTrained, "sequence")) in \(Self.count(cost.optimizerSteps, "step"))",
        ])
        rows += criticRows(cost)
        if let audit { rows.append(["audit", audit]) }
        rows.append(["tokens", tokens(cost)])
        return rows + Self.placeRows(cost)
    }

    /// The plan as text; settings that differ from their defaults are marked.
    func text(width: Int?, color: TerminalColor) -> String {
        let unknown = costUnknown.map { [["cost", $0]] } ?? []
        let players = [["run", "\(recipe) on \(task) with \(model)"]] + (peers.map { [["peers", $0.joined(separator: ", ")]] } ?? [])
        let facts = players + fileRows + (preferences?.rows ?? []) + (cost.map(rows) ?? unknown)
        let list = table(
            columns: [TextColumn("setting"), TextColumn("value", isRightAligned: true), TextColumn(""), TextColumn("")],
            rows: settings.filter { !withoutEffect.contains($0.key) }.map {
                [
                    $0.key, $0.value.isEmpty ? "–" : $0.key == "instruction" ? $0.value.shown : $0.value, $0.isDefault ? "" : "changed",
                    $0.help,
                ]
            }, width: width,
            color: color)
        let rest =
            withoutEffect.isEmpty ? "" : "\n\n\(counted(withoutEffect.count, "more setting")) would have no effect here; --json has them"
        return table(columns: [TextColumn(""), TextColumn("")], rows: facts, width: width, color: color) + "\n\n" + list + rest
            + (note.map { "\n\nnote: " + $0 } ?? "")
    }
}
