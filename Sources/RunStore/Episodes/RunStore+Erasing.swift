import Autodidact
package import Foundation
import SQLiteAccess
import Texts

extension RunStore {
    /// Removes all prompts, responses and tokens of finished runs from the files of the store, freed pages and write-ahead log included.
    ///
    /// A run loses its episodes, their problems, the examples of its summary, the quotations in that summary's caveats, its report in
    /// `reports`, and the responses that are kept beside it. It keeps its weights, decisions and evaluations, which name a problem by a
    /// hash. A name that no run has counts as a deleted run, whose bytes may still be on disk.
    ///
    /// The database is rewritten, unless all runs are erased already. The last step notes each run in the folder `erased`, so a call
    /// after a crash or an error does all that is left.
    ///
    /// - Parameter runIDs: Whole names.
    /// - Throws: `notFinished` or damage, before any run is changed; `database` if another process keeps the log in use.
    package func eraseTexts(ofRuns runIDs: [String]) throws(StoreError) {
        let pending = try database.read("find texts to erase") { db in
            try runIDs.filter { try !disk.exists(erasureNote(of: $0)) || holdsTexts($0, in: db) }
        }
        // An evaluation may have kept responses beside a run that is erased already.
        for runID in runIDs { try StoreError.wrapping { () throws(DiskError) in try removeDurably(responsesFolder(of: runID)) } }
        guard !pending.isEmpty else { return }
        for runID in pending { try removeErasureNote(of: runID) }
        try database.write("erase the texts of runs") { db in
            for runID in pending { try deleteTexts(of: runID, in: db) }
        }
        try StoreError.wrapping { () throws(DiskError) in try removeReports(of: pending) }
        try database.purge("erase the texts of runs")
        for runID in pending {
            let note = try erasureNote(of: runID)
            try StoreError.wrapping { () throws(DiskError) in
                try disk.createDirectory(note.deletingLastPathComponent())
                try disk.writeAtomically(Data(), to: note)
            }
        }
    }

    /// Removes the bytes of deleted runs from the database's files.
    package func purgeDeletedRuns() throws(StoreError) { try database.purge("erase deleted runs") }

    /// The default file of a run's HTML report.
    package func report(of runID: String) -> URL { reports.appendingPathComponent("\(runID).html") }

    /// Removes the note that a run of this name is erased, if there is one; it must not vouch for a later run of that name.
    func removeErasureNote(of runID: String) throws(StoreError) {
        let note = try erasureNote(of: runID)
        try StoreError.wrapping { () throws(DiskError) in try removeDurably(note) }
    }

    private var disk: any Disk { artifacts.disk }

    private var reports: URL { folder.appendingPathComponent("reports") }

    private func erasureNote(of runID: String) throws(StoreError) -> URL {
        // Refuses a name that would lead out of the folder.
        _ = try lockFile(of: runID)
        return folder.appendingPathComponent("erased").appendingPathComponent(runID)
    }

    /// Whether a run has texts or may get some, as it does in a database that was restored from a backup.
    private func holdsTexts(_ runID: String, in db: Database) throws -> Bool {
        let sql = """
            SELECT summary IS NULL OR instr(summary, '"examples":[]') = 0 OR EXISTS (SELECT 1 FROM problem WHERE problem.run = run.key)
            FROM run WHERE id = ?
            """
        return try Bool.fetchOne(db, sql: sql, arguments: [runID]) ?? false
    }

    private func deleteTexts(of runID: String, in db: Database) throws {
        guard var run = try StoredRun.find(runID, in: db, file: database.path) else { return }
        guard let summary = run.summary else { throw StoreError.notFinished(run: runID) }
        guard case .object(var members) = try JSONNode.read(summary, keepsNumbers: true) else {
            throw StoreError.damagedRecord(file: database.path, record: "the summary of run \(runID)", reason: "it is not a JSON object")
        }
        members["examples"] = .array([])
        // A finished run's figures repeat the caveats of its summary.
        var figures = try coding.value(RunFigures.self, from: run.figures, record: "the figures of run \(runID)")
        figures.caveats = figures.caveats?.map(Self.withoutQuotation)
        members["caveats"] = figures.caveats.map { .array($0.map(JSONNode.string)) }
        run.figures = try coding.text(of: figures, record: "the figures")
        run.summary = JSONNode.object(members).text
        try run.update(in: db)
        try Retention.deleteEpisodes(of: run, through: run.generations, in: db)
    }

    /// A caveat with an ellipsis between its outermost quotation marks, which may enclose the most frequent answer of a task.
    private static func withoutQuotation(_ caveat: String) -> String {
        caveat.replacing(#/(?s) '.*' /#.matchingSemantics(.unicodeScalar), with: " '…' ")
    }

    /// Removes the reports of runs, and the temporary files that a crash left of them.
    private func removeReports(of runIDs: [String]) throws(DiskError) {
        guard disk.exists(reports) else { return }
        let names = runIDs.map { report(of: $0).lastPathComponent }
        for file in try disk.contents(of: reports) where names.contains(where: { file == $0 || SystemDisk.isTemporary(file, of: $0) }) {
            try removeDurably(reports.appendingPathComponent(file))
        }
    }

    private func removeDurably(_ file: URL) throws(DiskError) {
        guard disk.exists(file) else { return }
        try disk.remove(file)
        try AtomicFile.synchronizeFolder(file.deletingLastPathComponent())
    }
}
