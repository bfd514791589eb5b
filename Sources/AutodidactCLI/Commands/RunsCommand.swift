import ArgumentParser
import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Texts

struct RunsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "runs", abstract: "The runs and improvements in the store.",
        subcommands: [List.self, Show.self, Verify.self, Compare.self, Archive.self, Delete.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List all runs and improvements, the newest first.")

        @Flag(help: "List only the improvements; without this, --json lists only runs.") var improvements = false
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let console = output.console
            let opened = try store.openIfThere()
            let runs = try opened?.runs() ?? []
            let improvements = try opened?.improvements(notify: console.note) ?? []
            if self.improvements {
                let table = runTable([], improvements: improvements, width: console.width, color: console.color)
                return try console.show(improvements.map(\.entry), text: improvements.isEmpty ? "no improvements yet" : table)
            }
            if output.json, improvements.contains(where: \.stages.isEmpty) {
                console.note("note: improvements without a run are not in this list; add --improvements to list them")
            }
            try console.show(
                runs.map { run in RunEntry(run, improvement: improvements.first { $0.hasStage(run.id) }?.id) },
                text: runs.isEmpty && improvements.isEmpty
                    ? "no runs yet; 'autodidact run\(store.repeated)' makes one"
                    : runTable(runs, improvements: improvements, width: console.width, color: console.color))
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a run with its episodes, weights and report, or an improvement with its stages and rows.")

        @Argument(help: "The whole id of a run or an improvement.") var name: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let entry = try store.openExisting().delete(named: name, storeOption: store.repeated, notify: output.console.note)
            for id in entry.rowsKeptBy ?? [] {
                output.console.note("note: improvement \(id) continued it, and keeps its own copy of the rows")
            }
            let deleted = [entry.improvement == name ? nil : "run \(name)", entry.improvement.map { "improvement \($0) with its rows" }]
            try output.console.show(entry, text: "deleted " + deleted.compactMap(\.self).joined(separator: ", and "))
        }
    }
}

extension RunsCommand {
    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a run or an improvement: its result or its progress, and a run's lineage.")

        @Argument(help: ArgumentHelp(StoreOptions.nameHelp)) var name: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let console = output.console
            let opened = try store.openExisting()
            switch try opened.entry(named: name) {
            case .run(let run):
                let improvement = try opened.improvement(withStage: run)
                let shown = try shown(run, in: opened)
                let origin = improvement.map { "\n\nThis run is a stage of improvement \($0.id)." } ?? ""
                try console.show(WithImprovement(shown.json, improvement), text: shown.text + origin)
            case .improvement(let improvement, let run):
                let isPredictorAlone = run == nil && improvement.folder.hasPredictor
                let places = isPredictorAlone ? CommandPlaces(store: store.repeated) : CommandPlaces(store: store, model: improvement.model)
                try console.show(
                    WithImprovement(try run.map { try shown($0, in: opened).json }, improvement),
                    text: improvement.text(places: places, color: console.color))
            }
        }

        /// A run's result, or its progress if it is not finished.
        private func shown(_ overview: RunOverview, in opened: RunStore) throws -> (json: any Encodable, text: String) {
            let console = output.console
            let places = CommandPlaces(store: store, model: overview.manifest.model)
            let records = try opened.generations(of: overview.id)
            let lineage = try opened.lineage(of: overview.id)
            let rolledBackTo = overview.figures.rolledBackTo
            let summary = overview.state == .finished ? try opened.summary(of: overview.id) : nil
            let split = summary?.after.split ?? overview.manifest.resultSplit
            let origin = lineageText(lineage, split: split, width: console.width, color: console.color).map { "\n\n" + $0 } ?? ""
            guard let summary else {
                let progress = unfinishedText(overview, records: records, places: places, width: console.width, color: console.color)
                return (WithLineage(RunEntry(overview), lineage, rolledBackTo: rolledBackTo), progress + origin)
            }
            let result = RunResultJSON(
                summary: summary, records: records, manifest: overview.manifest, report: opened.reportFile(of: overview.id))
            let text = runSummaryText(
                summary: summary, records: records, manifest: overview.manifest, reportPath: nil, places: places,
                advice: Advice.nothingLearned(summary, records, overview.manifest), lineage: lineage, color: console.color)
            return (WithLineage(result, lineage, rolledBackTo: rolledBackTo), text + origin)
        }
    }
}

extension RunsCommand {
    struct Compare: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Compare the current models of two runs on the same problems.",
            discussion: """
                The test is paired, on the sealed problems if both runs are finished, else on the held-out ones. Runs whose problems \
                differ, in task, levels or number, are refused.
                """)

        @Argument(help: ArgumentHelp(StoreOptions.nameHelp)) var first: String
        @Argument(help: "The run that it is compared with.") var second: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let (compared, console) = (try ComparedRuns(first, second, in: try store.openExisting()), output.console)
            let names = zip(compared.runs, compared.gated).map { $0 + ($1 ? "" : " (ungated)") }
            try console.show(
                compared,
                text: comparisonText(
                    task: compared.task, incumbent: (names[1], compared.results[1]), candidate: (names[0], compared.results[0]),
                    comparison: compared.paired, color: console.color) + (compared.caveats ?? []).map { "\n" + $0 }.joined())
        }
    }
}

extension RunsCommand {
    struct Archive: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write a run with its episodes and weights, or a whole improvement, into a store of its own.",
            discussion: """
                The archive is verified after it was written. Every command reads it with --store; unpack a tar file first, which holds \
                the store in a folder named by the id. An improvement's archive holds its rows. The original stays where it is.
                """)

        @Argument(help: ArgumentHelp(StoreOptions.nameHelp)) var name: String
        @Argument(help: "A new folder, or a new file if the name ends in .tar.") var destination: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let store = try store.openExisting()
            let what = "the archive"
            let file =
                try destination.hasSuffix(".tar")
                ? OutputPath.newFile(destination, for: what) : OutputPath.newFolder(destination, for: what)
            let entry = try store.archive(named: name, to: file, notify: output.console.note)
            let archived = entry.improvement.map { "improvement \($0)" } ?? "run \(entry.runID)"
            let mark = entry.gated || entry.runID.isEmpty ? "" : " (ungated)"
            try output.console.show(
                entry,
                text: "archived \(archived)\(mark): \(file.path) (\(counted(entry.episodes, "episode")), "
                    + "\(counted(entry.artifacts, "artifact")), verified)")
        }
    }
}

extension RunsCommand {
    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check the stored runs for corruption.",
            discussion: """
                Checks the database, every record, episode and artifact against its digest, and that each kept model follows from the \
                previous one. One line for each finding; exit code 1 if there is any.
                """)

        @Argument(help: "Ids of runs or improvements, prefixes of ids, or 'last'. (default: all)") var names: [String] = []
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let result = try verification()
            let episodes = counted(result.episodes, "episode"), artifacts = counted(result.artifacts, "artifact")
            let undigested = result.episodes - result.digestedEpisodes
            let note = undigested == 0 ? "" : "; \(undigested) episodes are from before episodes had digests"
            let lines = result.findings.map { finding -> String in
                let problem = PlainWords.sentence(finding.problem).replacingOccurrences(of: "\n", with: " ")
                return (finding.run.map { "\($0): " } ?? "") + problem
            }
            let end =
                lines.isEmpty
                ? "\(counted(result.runs.count, "run")), \(episodes), \(artifacts): all intact\(note)"
                : "\(counted(lines.count, "finding"))"
            try output.console.show(result, text: (lines + [end]).joined(separator: "\n"))
            if !lines.isEmpty { throw ExitCode(Ending.workFailed) }
        }

        private func verification() throws -> StoreVerification {
            let opened: RunStore
            do {
                opened = try store.openExisting()
            } catch let error as StoreError {
                guard error.isDamage else { throw error }
                return StoreVerification(unopened: store.folder.path, error: error)
            }
            return try opened.verify(named: names)
        }
    }
}
