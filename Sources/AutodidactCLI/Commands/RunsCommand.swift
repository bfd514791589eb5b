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

        @OptionGroup(title: "Where things are") var store: StoreOptions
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
        @OptionGroup(title: "Where things are") var store: StoreOptions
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
            try store.deleteRun(id, report: URL(fileURLWithPath: reportFile(of: id, in: store)))
            try output.console.show(["deleted": id], text: "deleted run \(id)")
        }
    }
}

extension RunsCommand {
    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show one run: its result, or how far it has come, and what led from one incumbent to the next.")

        @Argument(help: "A run id, the beginning of one, or 'last'.") var name: String
        @OptionGroup(title: "Where things are") var store: StoreOptions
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
                        summary: summary, records: records, manifest: overview.manifest, report: reportFile(of: overview.id, in: store)),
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
            abstract: "Compare the incumbents of two runs on the problems that both have met.",
            discussion: """
                On the sealed problems where both runs are finished, else on the held-out ones, problem by problem. Runs whose problems \
                differ, in task, levels or number, are refused.
                """)

        @Argument(help: "A run id, the beginning of one, or 'last'.") var first: String
        @Argument(help: "The run that it is compared with.") var second: String
        @OptionGroup(title: "Where things are") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let store = try store.openExisting()
            let runs = (try store.run(first), try store.run(second))
            let sides: (EvaluationResult, EvaluationResult)
            if let first = try sealed(runs.0, in: store), let second = try sealed(runs.1, in: store) {
                sides = (first, second)
            } else {
                sides = (try store.incumbentEvaluation(of: runs.0.id), try store.incumbentEvaluation(of: runs.1.id))
            }
            let comparison: PairedComparison
            do {
                comparison = try PairedComparison.between(incumbent: sides.1, candidate: sides.0)
            } catch {
                throw RunDifferences(runs.0.manifest, runs.1.manifest).refusal ?? error
            }
            let compared = ComparedRuns(runs, sides: sides, comparison: comparison)
            try output.console.show(
                compared,
                text: comparisonText(
                    task: runs.0.manifest.task, incumbent: (name(of: runs.1), sides.1), candidate: (name(of: runs.0), sides.0),
                    comparison: comparison, color: output.console.color) + (compared.caveats ?? []).map { "\n" + $0 }.joined())
        }

        /// A run as it is called here.
        private func name(of run: RunOverview) -> String { run.id + (run.manifest.isGated ? "" : " (ungated)") }

        /// The sealed evaluation of a run's incumbent, where that is the one that it was made for.
        private func sealed(_ run: RunOverview, in store: RunStore) throws -> EvaluationResult? {
            guard run.state == .finished else { return nil }
            let after = try store.summary(of: run.id).after
            return after.split == .sealed && after.weightsHash == run.weightsHash ? after : nil
        }
    }
}

/// How much better the first run's incumbent is than the second's.
private struct ComparedRuns: Encodable {
    let runs: [String]
    /// Whether a gate decided in each.
    let gated: [Bool]
    let weightsHashes: [String]
    /// Which problems.
    let split: Split
    /// Problems that both were judged on.
    let n: Int
    let k: Int
    let meanAtK: [Double]
    /// The first minus the second.
    let difference: RunResultJSON.Difference
    let pValue: Double
    let won: Int
    let lost: Int
    let mcNemar: Double
    /// The caveats of both runs, each prefixed with its run's id; nil if there are none.
    let caveats: [String]?

    init(_ runs: (RunOverview, RunOverview), sides: (EvaluationResult, EvaluationResult), comparison: PairedComparison) {
        self.runs = [runs.0.id, runs.1.id]
        gated = [runs.0.manifest.isGated, runs.1.manifest.isGated]
        weightsHashes = [runs.0.weightsHash, runs.1.weightsHash]
        (split, n, k) = (sides.0.split, comparison.n, sides.0.samplesPerProblem)
        meanAtK = [sides.0.meanAtK().value, sides.1.meanAtK().value]
        difference = RunResultJSON.Difference(comparison)
        (pValue, won, lost, mcNemar) = (comparison.pValue, comparison.won, comparison.lost, comparison.mcNemarP)
        let all = [runs.0, runs.1].flatMap { run in run.caveats.map { "run \(run.id): \($0)" } }
        caveats = all.isEmpty ? nil : all
    }
}

/// In what two runs differ that decides which problems they meet, and how.
struct RunDifferences {
    private let runs: [String]
    private let differences: [String]

    /// Holds the manifests of two runs against each other.
    init(_ first: RunManifest, _ second: RunManifest) {
        runs = [first.runID, second.runID]
        differences = zip(Self.conditions(of: first), Self.conditions(of: second)).compactMap { one, other in
            one.value == other.value ? nil : "\(one.name) \(one.value.shown) against \(other.value.shown)"
        }
    }

    /// Why they cannot be compared; nil where nothing that is known differs.
    var refusal: BadInput? {
        guard !differences.isEmpty else { return nil }
        return BadInput(
            "runs \(runs.joined(separator: " and ")) have not met the same problems: \(differences.joined(separator: "; ")); compare runs "
                + "of one task, with the same levels and evaluation")
    }

    private static func conditions(of run: RunManifest) -> [(name: String, value: String)] {
        let file = run.taskFile.map { " (file with SHA-256 \($0.contentHash.prefix(12)), verifier \($0.verifier))" } ?? ""
        let task = [("task", run.task + file)]
        // Settings that cannot be read decide nothing that could be named.
        guard let settings = try? JSONDecoder().decode(Settings.self, from: Data(run.settings.utf8)) else { return task }
        let (levels, evaluation) = (settings.levels ?? [], settings.evaluation)
        return task + [
            ("levels", levels.isEmpty ? "the task's own" : levels.map(String.init).joined(separator: ",")),
            ("held-out problems", "\(evaluation.problems)"), ("sealed problems", "\(evaluation.sealedProblems)"),
            ("samples of each (k)", "\(evaluation.samplesPerProblem)"),
        ]
    }

    /// The part of a run's settings that decides it.
    private struct Settings: Decodable {
        let levels: [Int]?
        let evaluation: Evaluation
    }

    private struct Evaluation: Decodable {
        let problems: Int
        let sealedProblems: Int
        let samplesPerProblem: Int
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

        @Argument(help: "A run id, the beginning of one, or 'last'.") var name: String
        @Argument(help: "A new folder, or a new file if the name ends in .tar.") var destination: String
        @OptionGroup(title: "Where things are") var store: StoreOptions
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

/// What an archive holds.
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
            abstract: "Read all that is kept of runs and say what is not as it was written.",
            discussion: """
                Checks the database, every record, episode and artifact against its digest, and that one incumbent follows from the \
                other. One line for each finding; exit code 1 if there is any.
                """)

        @Argument(help: "Run ids, the beginnings of some, or 'last'. (default: all)") var names: [String] = []
        @OptionGroup(title: "Where things are") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let result = try verification()
            let episodes = counted(result.episodes, "episode"), artifacts = counted(result.artifacts, "artifact")
            let undigested = result.episodes - result.digestedEpisodes
            let note = undigested == 0 ? "" : "; \(undigested) episodes are from before episodes had digests"
            let lines = result.findings.map { ($0.run.map { "\($0): " } ?? "") + $0.problem.replacingOccurrences(of: "\n", with: " ") }
            let end =
                lines.isEmpty
                ? "\(counted(result.runs.count, "run")), \(episodes), \(artifacts): all as written\(note)"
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

struct RollbackCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollback", abstract: "Make an earlier incumbent of a run its incumbent again.",
        discussion: """
            Weights and optimiser come back bit for bit; what was committed stays in the record, with the rollback. An unfinished run \
            goes on from there with --resume, with fresh draws. A finished run stays finished: its sealed result is that of the weights \
            that earned it, and the earlier ones can be exported. A rollback can be undone by one to the later generation. \
            A run keeps the weights of its base, of its incumbent and of the newest of its other promoted states, as many as its setting \
            store.keepWeights says (\(StoreSettings().keepWeights) unless set otherwise); to others it cannot go back.
            """)

    @Argument(help: "A run id or the beginning of one; not 'last'.")
    var name: String

    @Option(
        help: ArgumentHelp(
            "Go back to the end of this generation, 0 being the base. (default: the one before the incumbent was made)",
            valueName: "generation"),
        transform: WholeNumber.reader(0...CountLimits.generations))
    var to: Int?

    @Option(help: ArgumentHelp("Why, for the record.", valueName: "text"))
    var reason: String?

    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() throws {
        guard name != "last" else { throw BadInput("name the run to roll back by its id; 'autodidact runs' lists them") }
        let world = World.system
        let options = self.store, store = try options.openExisting(in: world)
        let before = try store.run(name), id = before.id
        let rollback = try store.rollBack(id, to: to, reason: reason ?? "", at: world.clock.secondsSince1970())
        let result = RolledBack(rollback, run: try store.run(id), lineage: try store.lineage(of: id))
        try output.console.show(result, text: result.text(CommandPlaces(store: options, model: before.manifest.model)))
    }
}

/// What a rollback did.
private struct RolledBack: Encodable {
    let runID: String
    let state: RunState
    /// Generations committed; the next one carries the number after.
    let generations: Int
    /// The generation whose end the run stands at.
    let to: Int
    /// The generation that made the incumbent; 0 is the base.
    let incumbent: Int
    let fromHash: String
    let weightsHash: String
    let reason: String
    let at: Double
    /// Whether the sealed result is of the incumbent; nil where the run has none.
    private let isSealed: Bool?
    private let split: Split
    let gated: Bool

    private enum CodingKeys: CodingKey { case runID, gated, state, generations, to, incumbent, fromHash, weightsHash, reason, at }

    init(_ rollback: RunRollback, run: RunOverview, lineage: RunHistory) {
        (runID, state, generations, to) = (run.id, run.state, rollback.after, rollback.to)
        (incumbent, fromHash, weightsHash) = (lineage.incumbent, rollback.fromHash, rollback.toHash)
        (reason, at, isSealed, gated) = (rollback.reason, rollback.at, lineage.isSealed, lineage.isGated)
        split = run.manifest.resultSplit
    }

    func text(_ places: CommandPlaces) -> String {
        let made = incumbent == 0 ? "the base" : "what generation \(incumbent) made"
        let remark = isSealed == false ? "; the \(split.rawValue) result is that of other weights" : ""
        let next =
            state != .finished
            ? "go on with generation \(generations + 1): autodidact run --resume \(runID)\(places.store)\(places.models)"
            : incumbent == 0
                ? "take it back with: autodidact rollback \(runID)\(places.store) --to \(generations)"
                : "go on with: autodidact export \(runID) --model DIR\(places.store)\(places.models)"
        return "run \(runID)\(gated ? "" : " (ungated)") stands at the end of generation \(to) again: its incumbent is \(made), "
            + "\(weightsHash)\(remark)\n\(next)"
    }
}
