import Autodidact
public import Foundation
import SQLiteAccess
import Texts

extension RunStore {
    /// Writes a run with its episodes and artifacts as a store of its own, which every command reads.
    ///
    /// It is verified whole before it takes its name, so a damaged run is refused; nothing is left behind on failure.
    ///
    /// - Parameter destination: A folder that is not there yet; or, if the name ends in `.tar`, a file of that format which holds
    ///   such a folder under the run's name.
    /// - Returns: The result of verifying the archive.
    /// - Throws: `archiveExists`, `archiveDiffers`, `unknownRun`, `runInUse`; damage; disk errors.
    public func archive(_ runID: String, to destination: URL) throws(StoreError) -> StoreVerification {
        try archive([runID], with: nil, named: runID, to: destination)
    }

    /// The same for several runs, the newest first.
    ///
    /// - Parameters:
    ///   - files: A folder two levels below the store's, such as an improvement's, which gets the same place in the archive.
    ///   - name: The name of the store's folder in a tar file.
    package func archive(_ runIDs: [String], with files: URL?, named name: String, to destination: URL) throws(StoreError)
        -> StoreVerification
    {
        if artifacts.disk.exists(destination) { throw .archiveExists(file: destination.path) }
        // No artifact may be deleted meanwhile.
        let locks = try runIDs.map { runID throws(StoreError) in try RunLock(run: runID, file: lockFile(of: runID)) }
        defer { withExtendedLifetime(locks) {} }
        let parent = destination.deletingLastPathComponent()
        let work = parent.appendingPathComponent(".\(destination.lastPathComponent).\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: work) }
        let folder = work.appendingPathComponent(name)
        let result = try copy(runIDs, to: folder)
        let responses = Set(runIDs.map { responsesFolder(of: $0).path })
        for source in [files].compactMap(\.self) + runIDs.map(taskFolder).filter(SystemDisk().exists) {
            let target = folder.appendingPathComponent(source.pathComponents.suffix(2).joined(separator: "/"))
            try StoreError.wrapping { () throws(DiskError) in try copyTree(source, to: target, except: responses) }
        }
        var whole = folder
        if destination.pathExtension == "tar" {
            whole = work.appendingPathComponent(destination.lastPathComponent)
            try StoreError.wrapping { [whole] () throws(DiskError) in try TarFile.write(folder, to: whole, disk: artifacts.disk) }
            if let difference = try TarFile.difference(from: folder, in: whole, disk: artifacts.disk) {
                throw .archiveDiffers(file: destination.path, reason: difference)
            }
        }
        do {
            try FileManager.default.moveItem(at: whole, to: destination)
        } catch {
            throw .disk(DiskError(action: "rename", path: destination.path, underlying: error))
        }
        try StoreError.wrapping { () throws(DiskError) in try AtomicFile.synchronizeFolder(parent) }
        return result
    }

    /// Copies a file, or a folder with all in it but the excluded paths.
    private func copyTree(_ source: URL, to target: URL, except excluded: Set<String>) throws(DiskError) {
        if excluded.contains(source.path) { return }
        let disk = artifacts.disk
        guard FileManager.default.fileExists(atPath: source.path + "/") else {
            try disk.writeAtomically(try disk.read(source), to: target)
            return
        }
        try disk.createDirectory(target)
        for name in try disk.contents(of: source) {
            try copyTree(source.appendingPathComponent(name), to: target.appendingPathComponent(name), except: excluded)
        }
    }

    /// Copies runs into a new store, which is closed again, and verifies it.
    private func copy(_ runIDs: [String], to folder: URL) throws(StoreError) -> StoreVerification {
        let copy = try RunStore(opening: folder, disk: artifacts.disk)
        var copied = Set<String>()
        for runID in runIDs { copied.formUnion(try add(runID, to: copy, exceptArtifacts: copied)) }
        let result = try copy.verify()
        if let finding = result.findings.first { throw .archiveDiffers(file: folder.path, reason: finding.problem) }
        return result
    }

    /// Copies a run into another store, and returns the hashes of the artifacts that it added.
    private func add(_ runID: String, to copy: RunStore, exceptArtifacts copied: Set<String>) throws(StoreError) -> [String] {
        try database.read("archive run \(runID)") { db in
            let run = try stored(runID, in: db)
            return try copy.database.write("archive run \(runID)") { output in
                let states = [run.base, run.incumbent] + (try StoredGeneration.all(of: run, in: db, coding: coding)).compactMap(\.state)
                let companions = try CompanionTable(db: db, run: run.key).states()
                let hashes = Set((states + companions).flatMap { [$0.weights, $0.optimizer] }).subtracting(copied).sorted()
                let work = LongWork("copying run \(runID)", of: hashes.count)
                defer { work.end() }
                for hash in hashes {
                    try Task.checkCancellation()
                    defer { work.advance() }
                    try copy.artifacts.write(try artifacts.read(hash), hash: hash)
                    try copyRows(of: "artifact", where: "hash = ?", hash, from: db, to: output)
                }
                try copyRows(of: "run", where: "key = ?", run.key, from: db, to: output)
                for table in ["generation", "companion", "rollback", "problem", "episode"] {
                    try Task.checkCancellation()
                    try copyRows(of: table, where: "run = ?", run.key, from: db, to: output)
                }
                return hashes
            }
        }
    }

    /// Copies rows column by column, keys included: the store that they come to has only rows of this one.
    private func copyRows(
        of table: String, where condition: String, _ value: any DatabaseValueConvertible, from db: Database, to output: Database
    ) throws {
        let rows = try Row.fetchCursor(db, sql: "SELECT * FROM \(table) WHERE \(condition)", arguments: [value.databaseValue])
        while let row = try rows.next() {
            let columns = row.columnNames.joined(separator: ", "), places = row.columnNames.map { _ in "?" }.joined(separator: ", ")
            try output.cachedStatement(sql: "INSERT INTO \(table) (\(columns)) VALUES (\(places))").execute(
                arguments: StatementArguments(row.databaseValues))
        }
    }
}
