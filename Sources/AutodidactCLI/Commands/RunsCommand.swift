import ArgumentParser
import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Texts

struct RunsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "runs", abstract: "The runs in the store.",
        subcommands: [List.self, Show.self, Verify.self, Compare.self, Archive.self, Delete.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List all runs, the newest first.")

        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let console = output.console, runs = try store.openIfThere()?.runs() ?? []
            try console.show(
                runs.map(RunEntry.init),
                text: runs.isEmpty
                    ? "no runs yet; 'autodidact run\(store.repeated)' makes one"
                    : runTable(runs, width: console.width, color: console.color))
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete one run with its episodes, weights and report.")

        @Argument(help: "A whole run id.") var name: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            guard name != "last" else { throw BadInput("name the run to delete by its id; 'autodidact runs' lists them") }
            let options = self.store, store = try options.openExisting()
            let id = try store.runID(name)
            guard name == id else {
                throw BadInput(
                    "'\(name.shown)' is not the whole id of a run; to delete the one that it names: "
                        + "'autodidact runs delete \(id)\(options.repeated)'")
            }
            try store.deleteRun(id, report: URL(fileURLWithPath: store.reportFile(of: id)))
            try output.console.show(["deleted": id], text: "deleted run \(id)")
        }
    }
}

extension RunsCommand {
    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show one run: its result or its progress, and the lineage of its incumbents.")

        @Argument(help: "A run id, a prefix of one, or 'last'.") var name: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let (console, options, store) = (output.console, store, try store.openExisting())
            let overview = try store.run(name)
            let places = CommandPlaces(store: options, model: overview.manifest.model)
            let records = try store.generations(of: overview.id), lineage = try store.lineage(of: overview.id)
            let rolledBackTo = overview.figures.rolledBackTo
            let origin =
                lineageText(lineage, split: overview.manifest.resultSplit, width: console.width, color: console.color).map { "\n\n" + $0 }
                ?? ""
            guard overview.state == .finished else {
                return try console.show(
                    WithLineage(RunEntry(overview), lineage, rolledBackTo: rolledBackTo),
                    text: unfinishedText(overview, records: records, places: places, width: console.width, color: console.color) + origin)
            }
            let summary = try store.summary(of: overview.id)
            try console.show(
                WithLineage(
                    RunResultJSON(
                        summary: summary, records: records, manifest: overview.manifest, report: store.reportFile(of: overview.id)),
                    lineage, rolledBackTo: rolledBackTo),
                text: runSummaryText(
                    summary: summary, records: records, manifest: overview.manifest, reportPath: nil, places: places,
                    advice: Advice.nothingLearned(summary, records, overview.manifest), lineage: lineage, color: console.color)
                    + origin)
        }
    }
}

extension RunsCommand {
    struct Compare: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Compare the incumbents of two runs on the same problems.",
            discussion: """
                The test is paired, on the sealed problems if both runs are finished, else on the held-out ones. Runs whose problems \
                differ, in task, levels or number, are refused.
                """)

        @Argument(help: "A run id, a prefix of one, or 'last'.") var first: String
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
            abstract: "Write a run with its episodes and weights into a store of its own.",
            discussion: """
                The archive is verified after it was written. Every command reads it with --store; unpack a tar file first, which holds \
                the store in a folder of the run's name. The run stays where it is.
                """)

        @Argument(help: "A run id, a prefix of one, or 'last'.") var name: String
        @Argument(help: "A new folder, or a new file if the name ends in .tar.") var destination: String
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let store = try store.openExisting()
            let run = try store.run(name), id = run.id, isGated = run.manifest.isGated
            let what = "the archive"
            let file =
                try destination.hasSuffix(".tar")
                ? OutputPath.newFile(destination, for: what) : OutputPath.newFolder(destination, for: what)
            let verified = try store.archive(id, to: file)
            try output.console.show(
                ArchivedRun(runID: id, gated: isGated, archive: file.path, episodes: verified.episodes, artifacts: verified.artifacts),
                text: "archived run \(id)\(isGated ? "" : " (ungated)"): \(file.path) (\(counted(verified.episodes, "episode")), "
                    + "\(counted(verified.artifacts, "artifact")), verified)")
        }
    }
}

/// The contents of an archive.
private struct ArchivedRun: Encodable {
    let runID: String
    let gated: Bool
    let archive: String
    let episodes: Int
    let artifacts: Int
}

extension RunsCommand {
    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check the stored runs for corruption.",
            discussion: """
                Checks the database, every record, episode and artifact against its digest, and that each incumbent follows from the \
                previous one. One line for each finding; exit code 1 if there is any.
                """)

        @Argument(help: "Run ids, prefixes of ids, or 'last'. (default: all)") var names: [String] = []
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let result = try verification()
            let episodes = counted(result.episodes, "episode"), artifacts = counted(result.artifacts, "artifact")
            let undigested = result.episodes - result.digestedEpisodes
            let note = undigested == 0 ? "" : "; \(undigested) episodes are from before episodes had digests"
            let lines = result.findings.map { ($0.run.map { "\($0): " } ?? "") + $0.problem.replacingOccurrences(of: "\n", with: " ") }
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
            return try opened.verify(runs: names.isEmpty ? nil : try names.map { try opened.runID($0) })
        }
    }
}
