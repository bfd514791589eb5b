public import Autodidact
public import Foundation
import SQLiteAccess

/// The store of runs: one SQLite file and a folder of content-addressed artifacts.
///
/// ```swift
/// let store = try RunStore(folder: URL(fileURLWithPath: RunStore.defaultFolderName))
/// let ledger = try store.ledger("brisk-otter-7")  // to write a run or resume it
/// for run in try store.runs() { print(run.id, run.state) }
/// ```
///
/// Any number of processes may read a store while one process writes each run. Its folder holds:
///
/// - `runs.sqlite`: the tables, with the number of their format in `user_version`;
/// - `artifacts/ab/abcdef…`: weights and optimiser states, named by the SHA-256 of their bytes;
/// - `locks/RUN.run.lock`: held by the process that writes the run, which records there how long it has worked since the last commit. The
///   system frees it when that process ends;
/// - `tasks/RUN/`: the digests of the rows that the run's model knows, its job file if the rows were recognised, its images, and its
///   calibration;
/// - `erased/RUN`: an empty file for each run whose texts were erased.
///
/// Records, episodes and artifacts are checked against their digests whenever they are read.
///
/// After a crash at any instant the store opens, a run is as its last commit left it, and every artifact that a run refers to is whole:
/// artifacts are durable before the transaction that names them, and are removed only after the transaction that forgets them,
/// both under SQLite's write lock.
public struct RunStore: Sendable {
    /// The folder's name if none was chosen, in the working directory.
    public static let defaultFolderName = ".autodidact"

    /// The store's folder.
    public let folder: URL

    let database: StoreDatabase
    let artifacts: ArtifactFolder

    /// Opens the store in `folder`, making it if there is none and bringing an older format up to date.
    ///
    /// - Throws: `StoreError`: the folder cannot be written, the database is damaged, is not a store, or is of a later format.
    public init(folder: URL, disk: any Disk = SystemDisk()) throws(StoreError) {
        if !Self.isThere(folder) { try Self.checkPlace(folder) }
        try self.init(opening: folder, disk: disk)
    }

    /// The same on any file system: an archive is written by one process alone, and may be on shared storage.
    init(opening folder: URL, disk: any Disk) throws(StoreError) {
        self.folder = folder
        artifacts = ArtifactFolder(folder: folder.appendingPathComponent(Self.artifactsName), disk: disk)
        let isUsed = try !artifacts.isEmpty()
        let locks = folder.appendingPathComponent("locks")
        let opening = try StoreError.wrapping { [artifacts] () throws(DiskError) in
            for place in [folder, artifacts.folder, locks] { try disk.createDirectory(place) }
            return try FileDescriptor(lockFile: locks.appendingPathComponent("open.lock"))
        }
        // Two programs that make one store at the same time would both create its tables.
        try StoreError.wrapping { () throws(DiskError) in try opening.waitForLock() }
        database = try StoreDatabase(file: folder.appendingPathComponent(Self.databaseName), isExpected: isUsed)
        _ = consume opening
        try StoreError.wrapping { () throws(DiskError) in try registerImages() }
    }

    /// Whether a folder holds a store, even a damaged one.
    public static func isThere(_ folder: URL) -> Bool {
        [databaseName, artifactsName].contains { FileManager.default.fileExists(atPath: folder.appendingPathComponent($0).path) }
    }

    /// Refuses a folder on which no store should be made.
    package static func checkPlace(_ folder: URL) throws(StoreError) {
        guard let kind = StoreLocation.networkFileSystem(of: folder) else { return }
        throw .unfitPlace(
            folder: folder.path,
            reason: "it is on \(kind), a network file system, on which concurrent processes could corrupt it")
    }

    /// The error for a folder without a store, with the one that was probably meant: a sibling folder of a similar name, or the default one
    /// within it or beside it.
    package static func missing(in folder: URL) -> StoreError {
        let parent = folder.deletingLastPathComponent(), usual = defaultFolderName
        // A folder that cannot be listed gives no suggestion.
        let names = (try? FileManager.default.contentsOfDirectory(atPath: parent.path)) ?? []
        let stores = names.filter { isThere(parent.appendingPathComponent($0)) }
        let near = nearestName(to: folder.lastPathComponent, among: stores).map { parent.appendingPathComponent($0) }
        let others = [folder.appendingPathComponent(usual), parent.appendingPathComponent(usual)]
        return .noStore(folder: folder.path, nearest: (near ?? others.first(where: isThere))?.standardizedFileURL.path)
    }

    private static let databaseName = "runs.sqlite"
    private static let artifactsName = "artifacts"
    private static let votesName = "votes"
    package static let tasksName = "tasks"

    /// The folder of the answers that a run's own model has voted on, by the SHA-256 of their file.
    package func votes(of contentHash: String) -> URL {
        folder.appendingPathComponent(Self.votesName).appendingPathComponent(String(contentHash.prefix(16)))
    }

    /// The folder of a run's files on its rows, which is archived and deleted with it.
    package func taskFolder(of runID: String) -> URL { folder.appendingPathComponent(Self.tasksName).appendingPathComponent(runID) }

    /// The folder of the responses that are kept beside a run; they are deleted and erased with it, and never archived.
    package func responsesFolder(of runID: String) -> URL { taskFolder(of: runID).appendingPathComponent("responses") }

    /// Removes the task folders of runs that were stopped before their first commit or while they were deleted; returns their ids.
    package func removeOrphanedTaskFolders() throws -> Set<String> {
        let root = folder.appendingPathComponent(Self.tasksName)
        guard SystemDisk().exists(root) else { return [] }
        // A run that is not locked now cannot be committed afterwards, so the locks are read first.
        // Only a run leaves a lock file, which keeps a user's own entries safe if the store shares its folder with them.
        let locks = Set(try SystemDisk().contents(of: folder.appendingPathComponent("locks")))
        let idle = try SystemDisk().contents(of: root).filter { try locks.contains("\($0).run.lock") && !isLocked($0) }
        let orphans = Set(idle).subtracting(try allRunIDs())
        for runID in orphans { try removeTaskFolder(of: runID) }
        return orphans
    }

    package func removeTaskFolder(of runID: String) throws(StoreError) {
        guard SystemDisk().exists(taskFolder(of: runID)) else { return }
        try StoreError.wrapping { () throws(DiskError) in try SystemDisk().remove(taskFolder(of: runID)) }
    }

    /// An empty store in a folder of its own under the system's temporary folder; for tests and trials.
    public static func temporary(disk: any Disk = SystemDisk()) throws(StoreError) -> RunStore {
        try RunStore(folder: FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)"), disk: disk)
    }

    var coding: RecordCoding { RecordCoding(file: database.path) }

    /// The lock file of a run.
    ///
    /// - Throws: `invalidRunID` if the name could not be that of a file.
    func lockFile(of runID: String) throws(StoreError) -> URL {
        let letters = runID.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
                UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                true
            default: false
            }
        }
        guard letters, let first = runID.first, first.isLetter || first.isNumber, runID.utf8.count <= 100, runID != "last" else {
            throw .invalidRunID(runID)
        }
        return folder.appendingPathComponent("locks").appendingPathComponent("\(runID).run.lock")
    }

    /// Whether a process holds the lock of this id, as `ledger` takes it.
    package func isLocked(_ id: String) throws(StoreError) -> Bool {
        let lock = try lockFile(of: id)
        return try StoreError.wrapping { () throws(DiskError) in try RunLock.isHeld(lock) }
    }

    /// Performs work while no other process can take the lock of this id.
    ///
    /// - Parameter removes: Whether the lock's file is removed after the work has succeeded.
    /// - Throws: `runInUse` if the lock is taken; the error of `work`.
    package func holdingLock<Result>(of id: String, removingIt removes: Bool = false, _ work: () throws -> Result) throws -> Result {
        let lock = try RunLock(run: id, file: lockFile(of: id))
        let result = try withExtendedLifetime(lock, work)
        if removes { try lock.removeFile() }
        return result
    }
}

extension RunStore {
    /// All runs, the newest first.
    public func runs() throws(StoreError) -> [RunOverview] {
        let stored = try database.read("list the runs") { db in
            try String.fetchAll(db, sql: "SELECT id FROM run ORDER BY key DESC").compactMap { id in
                try StoredRun.find(id, in: db, file: database.path)
            }
        }
        return try stored.map { (run) throws(StoreError) in try overview(run) }
    }

    /// The run of this name, the one run whose name begins so, or, for `last`, the newest.
    ///
    /// - Throws: `unknownRun` with the nearest name, `ambiguousRun`, or `noRuns` for the last of none.
    public func run(_ name: String) throws(StoreError) -> RunOverview {
        let run = try database.read("find run \(name)") { db in
            let names = try String.fetchAll(db, sql: "SELECT id FROM run ORDER BY key DESC")
            let id = try resolve(name, among: names)
            return try StoredRun.find(id, in: db, file: database.path)
        }
        guard let run else { throw .unknownRun(name, nearest: nil) }
        return try overview(run)
    }

    /// The whole name of a run, as `run` finds it, even if the run itself is damaged: so that it can be deleted.
    public func runID(_ name: String) throws(StoreError) -> String {
        try resolve(name, among: try allRunIDs())
    }

    /// The ids of all runs, even of damaged ones, the newest first.
    package func allRunIDs() throws(StoreError) -> [String] {
        try database.read("list the runs") { db in try String.fetchAll(db, sql: "SELECT id FROM run ORDER BY key DESC") }
    }

    /// The base on the held-out problems.
    public func baseline(of runID: String) throws(StoreError) -> EvaluationResult {
        try coding.value(EvaluationResult.self, from: try stored(runID).baseline, record: "the baseline of run \(runID)")
    }

    /// The committed generations, in order.
    public func generations(of runID: String) throws(StoreError) -> [GenerationRecord] {
        try database.read("read run \(runID)") { db in
            try StoredGeneration.all(of: try stored(runID, in: db), in: db, coding: coding).map(\.record)
        }
    }

    /// The sealed result.
    ///
    /// - Throws: `notFinished` if there is none yet.
    public func summary(of runID: String) throws(StoreError) -> RunSummary {
        guard let text = try stored(runID).summary else { throw .notFinished(run: runID) }
        return try coding.value(RunSummary.self, from: text, record: "the summary of run \(runID)")
    }

    /// The incumbent on the held-out problems.
    public func incumbentEvaluation(of runID: String) throws(StoreError) -> EvaluationResult {
        let records = try generations(of: runID)
        let made = ActiveGenerations(records, rollbacks: try rollbacks(of: runID)).incumbent
        return made == 0 ? try baseline(of: runID) : records[made - 1].evaluation
    }

    /// The weights of the incumbent, checked against their digest.
    public func weights(of runID: String) throws(StoreError) -> [UInt8] {
        try artifacts.read(try stored(runID).incumbent.weights)
    }

    /// The incumbent's state, weights and optimiser, checked against their digests.
    public func incumbent(of runID: String) throws(StoreError) -> PolicySnapshot {
        try artifacts.snapshot(try stored(runID).incumbent)
    }

    /// The weights that the run began with, checked against their digest.
    public func baseWeights(of runID: String) throws(StoreError) -> [UInt8] {
        try artifacts.read(try stored(runID).base.weights)
    }

    /// The row of a run of this exact name.
    func stored(_ runID: String, in db: Database) throws -> StoredRun {
        guard let run = try StoredRun.find(runID, in: db, file: database.path) else {
            let names = try String.fetchAll(db, sql: "SELECT id FROM run ORDER BY key DESC")
            throw StoreError.unknownRun(runID, nearest: nearestName(to: runID, among: names))
        }
        return run
    }

    private func stored(_ runID: String) throws(StoreError) -> StoredRun {
        try database.read("read run \(runID)") { db in try stored(runID, in: db) }
    }

    private func resolve(_ name: String, among names: [String]) throws(StoreError) -> String {
        if names.contains(name) { return name }
        if name == "last" {
            guard let newest = names.first else { throw .noRuns(folder: folder.path) }
            return newest
        }
        let candidates = name.isEmpty ? [] : names.filter { $0.hasPrefix(name) }
        if candidates.count > 1 { throw .ambiguousRun(name, candidates: candidates) }
        guard let only = candidates.first else { throw .unknownRun(name, nearest: nearestName(to: name, among: names)) }
        return only
    }

    private func overview(_ run: StoredRun) throws(StoreError) -> RunOverview {
        RunOverview(
            manifest: try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(run.id)"),
            state: try state(of: run),
            generations: run.generations,
            figures: try coding.value(RunFigures.self, from: run.figures, record: "the figures of run \(run.id)"),
            spent: try coding.value(RunExpense.self, from: run.spent, record: "the expense of run \(run.id)"),
            uncommittedSeconds: try uncommittedSeconds(of: run),
            weightsHash: run.incumbent.weights
        )
    }

    private func uncommittedSeconds(of run: StoredRun) throws(StoreError) -> Double? {
        if run.summary != nil { return nil }
        let lock = try lockFile(of: run.id)
        return try StoreError.wrapping { () throws(DiskError) in try RunLock.uncommittedSeconds(in: lock) }
    }

    private func state(of run: StoredRun) throws(StoreError) -> RunState {
        if run.summary != nil { return .finished }
        return try isLocked(run.id) ? .running : .interrupted
    }
}

extension RunStore {
    /// Deletes a run with its episodes, and the artifacts and voted answers that no other run refers to; at last its lock file.
    ///
    /// - Parameter report: A file that was made of the run and goes with it, if it exists; first, because it can be made again.
    /// - Throws: `runInUse` if the run is being written; `unknownRun`, also for the beginning of a name.
    public func deleteRun(_ runID: String, report: URL? = nil) throws(StoreError) {
        let lock = try RunLock(run: runID, file: lockFile(of: runID))
        if let report, SystemDisk().exists(report) {
            try StoreError.wrapping { () throws(DiskError) in try SystemDisk().remove(report) }
        }
        try removeErasureNote(of: runID)
        let votes = try database.write("delete run \(runID)") { db -> URL? in
            let run = try Int64.fetchOne(db, sql: "SELECT key FROM run WHERE id = ?", arguments: [runID])
            guard let run else {
                // An interrupted deletion may have left it.
                try removeTaskFolder(of: runID)
                throw StoreError.unknownRun(
                    runID, nearest: nearestName(to: runID, among: try String.fetchAll(db, sql: "SELECT id FROM run")))
            }
            let hash = try taskHash(of: run, in: db)
            try db.execute(sql: "DELETE FROM run WHERE key = ?", arguments: [run])
            try ArtifactTable(db: db, folder: artifacts).forgetUnreferenced()
            guard let hash else { return nil }
            let others = try Int.fetchOne(db, sql: "SELECT count(*) FROM run WHERE instr(manifest, ?) > 0", arguments: [hash]) ?? 0
            return others == 0 ? self.votes(of: hash) : nil
        }
        // Only now, since a run must not outlive the digests of its rows.
        try removeTaskFolder(of: runID)
        if let votes, SystemDisk().exists(votes) {
            try StoreError.wrapping { () throws(DiskError) in
                try SystemDisk().remove(votes)
                let all = votes.deletingLastPathComponent()
                if try SystemDisk().contents(of: all).isEmpty { try SystemDisk().remove(all) }
            }
        }
        try removeForgottenFiles()
        try lock.removeFile()
    }

    /// The SHA-256 of the file that a run's problems came from; nil if there is none, or the run is too damaged to say.
    private func taskHash(of run: Int64, in db: Database) throws -> String? {
        let manifest = try String.fetchOne(db, sql: "SELECT manifest FROM run WHERE key = ?", arguments: [run]) ?? ""
        return (try? JSONDecoder().decode(RunManifest.self, from: Data(manifest.utf8)))?.taskFile?.contentHash
    }
}

/// The status of a run.
public enum RunState: String, Sendable, Hashable, Codable {
    /// A process is writing it now.
    case running
    /// It is not finished, and no process is writing it: it can be resumed.
    case interrupted
    /// It has its sealed result.
    case finished
}

/// The summary of a run for a list of runs.
public struct RunOverview: Sendable, Hashable, Codable, Identifiable {
    /// The run's manifest: its recipe, task, model and settings.
    public let manifest: RunManifest
    /// Its status.
    public let state: RunState
    /// Generations committed.
    public let generations: Int
    /// Its headlines.
    public let figures: RunFigures
    /// Time spent up to the last commit.
    public let spent: RunExpense
    /// Seconds of work since then, on a generation that is running or was interrupted; nil for a finished run.
    public let uncommittedSeconds: Double?
    /// SHA-256 of the incumbent's weights.
    public let weightsHash: String

    /// The run's name.
    public var id: String { manifest.runID }

    /// Facts that weaken its result, each a sentence without its full stop.
    public var caveats: [String] { (state == .finished ? [] : manifest.caveats ?? []) + (figures.caveats ?? []) }
}
