// The names of stored results: the id of a run or an improvement, a prefix of one, or `last`.

package import Autodidact
import Foundation
import Reports
package import RunStore

/// The run or the improvement that a name denotes in a store.
package enum StoredEntry: Sendable {
    /// A run; it may be a stage of an improvement, if it was named by its own id.
    case run(RunOverview)
    /// An improvement as a whole, with the run that stands for it: the newest for `last`, else that of its result. An unfinished
    /// improvement has its newest stage, and nil before the first, as has one without a language model.
    case improvement(StoredImprovement, run: RunOverview?)
}

extension RunStore {
    /// The run or the improvement of a name; `last` is an improvement if nothing else has begun since.
    package func entry(named name: String) throws -> StoredEntry {
        if let folder = try ImprovementFolder(ifNamed: name, in: self) {
            let improvement = try StoredImprovement(folder, among: try runs(), in: self)
            let tested = improvement.stages.first { $0.id == improvement.result?.runID }
            return .improvement(improvement, run: tested ?? improvement.stages.first)
        }
        guard name == "last" else { return .run(try run(name)) }
        if let newest = try improvementAfterAllRuns(), newest.result == nil || newest.stages.isEmpty {
            return .improvement(newest, run: newest.stages.first)
        }
        let run = try run(name)
        return try improvement(withStage: run).map { .improvement($0, run: run) } ?? .run(run)
    }

    /// The run of a name; for an improvement's id, the run of its language model.
    ///
    /// - Throws: `StoreError`, or `BadInput` for an improvement that is not finished or has no language model.
    package func run(named name: String) throws -> RunOverview {
        // An older run must not stand in for an improvement that has only a predictor.
        if name == "last", try ImprovementFolder.all(in: self).last?.hasPredictor == true,
            let newest = try improvementAfterAllRuns(), newest.stages.isEmpty
        {
            return try run(try newest.resultRunID())
        }
        guard let folder = try ImprovementFolder(ifNamed: name, in: self) else { return try run(name) }
        return try run(try StoredImprovement(folder, among: [], in: self).resultRunID())
    }

    /// The same; nil if the name is neither a run's nor an improvement's, and so may be a model's.
    func run(ifNamed name: String) throws -> RunOverview? { try has(name) ? try run(named: name) : nil }

    /// Whether a name is `last`, or begins the id of a run or an improvement.
    func has(_ name: String) throws -> Bool {
        // An id has no slash.
        if name.contains("/") { return false }
        if try name == "last" || ImprovementFolder(ifNamed: name, in: self) != nil { return true }
        do { _ = try runID(name) } catch StoreError.unknownRun { return false }
        return true
    }

    /// Whether a name begins like an id, but neither is a prefix of a run's nor names itself as an improvement's.
    func isTimeOfNoRun(_ name: String) throws -> Bool {
        try Self.resemblesID(name) && !name.contains("-improve-") && !allRunIDs().contains { $0.hasPrefix(name) }
    }

    /// Whether a name could begin an id that a command has made, such as `20261121-153012-countdown-grpo-s1`.
    package static func resemblesID(_ name: String) -> Bool {
        !name.isEmpty && !name.contains("/") && name.prefix(8).allSatisfy(\.isNumber) && (name.count <= 8 || name.dropFirst(8).first == "-")
    }

    /// The newest improvement; nil if a run has begun since.
    private func improvementAfterAllRuns() throws -> StoredImprovement? {
        // An id begins with its time, so the record of an older improvement is not read, and may be damaged.
        let newestRun = try newestRun()
        let began = newestRun.map { RunSetup.text(ofTime: $0.manifest.createdAt) } ?? ""
        guard let folder = try ImprovementFolder.all(in: self).last, folder.id >= began else { return nil }
        let newest = try StoredImprovement(folder, among: try runs(), in: self)
        let isLatest = newestRun.map { $0.manifest.createdAt <= newest.createdAt } ?? true
        return isLatest ? newest : nil
    }

    private func newestRun() throws -> RunOverview? {
        do { return try run("last") } catch StoreError.noRuns { return nil }
    }

    /// The id of a run, even a damaged one; for an improvement, also as `last`, those of all runs on its job file.
    package func runIDs(named name: String) throws -> [String] {
        do {
            if name == "last", case .improvement(let newest, let stage) = try entry(named: name),
                stage != nil || newest.folder.hasPredictor
            {
                return try runIDs(named: newest.id)
            }
        } catch let error as StoreError where error.isDamage {
            // A damaged run cannot say whose stage it is, and a verification must reach it.
            return try allRunIDs()
        }
        return try ImprovementFolder(ifNamed: name, in: self)?.runs(among: runs()).map(\.id) ?? [runID(name)]
    }

    /// The run that answers for a name: as `run(named:)`, but `last` stands for the origin of the newest run.
    package func result(named name: String) throws -> RunOverview {
        let run = try run(named: name)
        return name == "last" ? try origin(of: run) : run
    }

    /// The same, but the newest stage of an unfinished improvement is not taken for the result that its user means.
    package func finishedResult(named name: String) throws -> RunOverview {
        if name == "last", case .improvement(let improvement, _) = try entry(named: name) { _ = try improvement.finishedResult() }
        return try result(named: name)
    }

    /// The run that found the notes of a run, whose evidence is the one that describes them; the run itself if it has weights.
    ///
    /// The last stage of an improvement usually changes nothing, and is measured on a few rows only.
    package func origin(of run: RunOverview) throws -> RunOverview {
        guard run.manifest.hasNotes, let parent = try runs().first(where: { $0.id == run.manifest.parentRun }),
            parent.weightsHash == run.weightsHash
        else { return run }
        return try origin(of: parent)
    }

    /// The path of a run's job file in this store, which may be an archive or have been moved; nil if it has none here.
    package func jobFile(of manifest: RunManifest) -> String? {
        let own = taskFolder(of: manifest.runID).appendingPathComponent(ImprovementFolder.jobName)
        return SystemDisk().exists(own) ? own.path : ImprovementFolder(withJobOf: manifest, in: self)?.jobFile.path
    }
}
