// Verifying, archiving and deleting, for runs and for improvements as a whole.

import Autodidact
package import Foundation
import Predictors
import Reports
package import RunStore
import Tensors
import Texts

/// The contents of an archive, as `runs archive --json` prints them.
package struct ArchivedEntry: Sendable, Encodable {
    /// The run that was named, or that stands for the improvement; empty if that has only a predictor.
    package let runID: String
    /// The improvement, if it was archived with all its stages.
    package let improvement: String?
    /// Whether a gate decided which candidates were kept.
    package let gated: Bool
    /// The path of the archive.
    package let archive: String
    /// The number of archived episodes.
    package let episodes: Int
    /// The number of archived artifacts.
    package let artifacts: Int
}

/// The outcome of a deletion, as `runs delete --json` prints it.
package struct DeletedEntry: Sendable, Encodable {
    /// The id that was named.
    package let deleted: String
    /// The improvement whose folder is gone: the named one, or the one whose last remaining run was named.
    package let improvement: String?
    /// The improvements that continued it, and have their own copy of its rows; nil if there are none.
    package let rowsKeptBy: [String]?
}

extension RunStore {
    /// Checks the named runs and improvements, or all without a name, with their predictors.
    package func verify(named names: [String]) throws -> StoreVerification {
        var verification = try verify(runs: names.isEmpty ? nil : try names.flatMap(runIDs(named:)))
        let all = try ImprovementFolder.all(in: self)
        for folder in all where folder.hasPredictor {
            guard names.isEmpty || names.contains(where: { $0 == "last" ? folder.id == all.last?.id : folder.id.hasPrefix($0) }) else {
                continue
            }
            var problem: String?
            do { _ = try Predictor(folder: folder.predictorFolder, cores: Cores(1)) } catch { problem = "\(error)" }
            verification.add(artifact: folder.predictorFolder.path, problem: problem)
        }
        return verification
    }

    /// Writes a run, or an improvement with its stages and rows, as a store of its own.
    ///
    /// In a tar file the store's folder has the id that was named, and for `last` that of the newest run.
    package func archive(named name: String, to destination: URL, notify: (String) -> Void) throws -> ArchivedEntry {
        let run: RunOverview?
        var verified: StoreVerification
        var whole: String?
        switch try entry(named: name) {
        case .run(let named):
            run = named
            verified = try archive(named.id, to: destination)
            if let improvement = try improvement(withStage: named) {
                notify("note: this is one stage, without the rows that apply needs; for all of it, archive \(improvement.id)")
            }
        case .improvement(let improvement, let standing):
            guard standing != nil || improvement.folder.hasPredictor else {
                throw BadInput("improvement \(improvement.id) has no stage in the store; there is nothing to archive")
            }
            if improvement.folder.hasPredictor { _ = try Predictor(folder: improvement.folder.predictorFolder, cores: Cores(1)) }
            run = standing
            whole = improvement.id
            let folderName = name == "last" ? standing?.id ?? improvement.id : improvement.id
            verified = try holdingLock(of: improvement.id) {
                try archive(improvement.stages.map(\.id), with: improvement.folder.url, named: folderName, to: destination)
            }
            if improvement.folder.hasPredictor { verified.add(artifact: improvement.folder.predictorFolder.path, problem: nil) }
        }
        return ArchivedEntry(
            runID: run?.id ?? "", improvement: whole, gated: run?.manifest.isGated ?? false, archive: destination.path,
            episodes: verified.episodes, artifacts: verified.artifacts)
    }

    /// Deletes a run, or an improvement with its stages and its copy of the rows.
    ///
    /// A finished improvement also goes with the last run that used its rows, unless a predictor answers for it.
    /// After an interruption, the same call deletes the rest.
    ///
    /// - Parameters:
    ///   - name: A whole id.
    ///   - storeOption: The option that names the store in suggested commands.
    ///   - notify: Gets a warning for each improvement whose record does not say whether it continues this result.
    package func delete(named name: String, storeOption: String, notify: (String) -> Void = { _ in }) throws -> DeletedEntry {
        guard name != "last" else { throw BadInput("name the run to delete by its id; 'autodidact runs' lists them") }
        if try removeOrphanedTaskFolders().contains(name) { return DeletedEntry(deleted: name, improvement: nil, rowsKeptBy: nil) }
        let folder = try ImprovementFolder(ifNamed: name, in: self)
        let id = try folder?.id ?? runID(name)
        guard name == id else {
            throw BadInput(
                "'\(name.shown)' is not the whole id of \(folder == nil ? "a run" : "an improvement"); to delete the one that it names: "
                    + "'autodidact runs delete \(id)\(storeOption)'")
        }
        let doomed = Set(try runIDs(named: id) + [id])
        // A damaged record cannot be resumed, and must not prevent a deletion.
        let others = try improvements(in: try ImprovementFolder.all(in: self).filter { $0.id != id }, among: [], notify: notify)
        let heirs = others.filter { !doomed.isDisjoint(with: $0.continued) }
        if let heir = heirs.first(where: { $0.result == nil }) {
            throw BadInput("improvement \(heir.id) continues this result and is not finished; finish or delete it first")
        }
        let keptBy = heirs.isEmpty ? nil : heirs.map(\.id)
        if let folder {
            try delete(folder, storeOption: storeOption)
            return DeletedEntry(deleted: id, improvement: id, rowsKeptBy: keptBy)
        }
        let owner = try improvementFolder(ofRun: id)
        try deleteRun(id, report: report(of: id))
        guard let owner, !owner.hasPredictor, owner.runs(among: try runs()).isEmpty,
            try StoredImprovement(owner, among: [], in: self).result != nil
        else { return DeletedEntry(deleted: id, improvement: nil, rowsKeptBy: keptBy) }
        try delete(owner, storeOption: storeOption)
        return DeletedEntry(deleted: id, improvement: owner.id, rowsKeptBy: keptBy)
    }

    /// The improvement whose job file a run used; nil for other runs, and for one too damaged to say, which must remain deletable.
    private func improvementFolder(ofRun id: String) throws -> ImprovementFolder? {
        do {
            return ImprovementFolder(withJobOf: try run(id).manifest, in: self)
        } catch let error where error.isDamage {
            return nil
        }
    }

    private func delete(_ folder: ImprovementFolder, storeOption: String) throws {
        try holdingLock(of: folder.id, removingIt: true) {
            let using = folder.runs(among: try runs())
            // Without runs the record is not needed, so a damaged one can be deleted after its stages.
            let stages = try using.isEmpty ? [] : StoredImprovement(folder, among: using, in: self).stages.map(\.id)
            if let other = using.first(where: { !stages.contains($0.id) }) {
                throw BadInput(
                    "run \(other.id) is no stage of improvement \(folder.id), but holds its rows; delete it first: "
                        + "'autodidact runs delete \(other.id)\(storeOption)'")
            }
            for stage in stages { try deleteRun(stage, report: report(of: stage)) }
            try purgeDeletedRuns()
            // The record goes last, since the improvement is found by it.
            let disk = SystemDisk()
            for file in try disk.contents(of: folder.url) where file != folder.recordFile.lastPathComponent {
                try disk.remove(folder.url.appendingPathComponent(file))
            }
            try disk.remove(folder.url)
        }
    }
}
