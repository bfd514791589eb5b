public import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// An error of a run store; each case has a sentence that names the file and the remedy.
public enum StoreError: Error, Hashable, Sendable {
    /// A file operation failed.
    case disk(DiskError)
    /// The database file cannot be opened for writing.
    case cannotOpen(file: String, reason: String)
    /// The folder is on a file system that cannot hold a store: several processes could not use it at once.
    case unfitPlace(folder: String, reason: String)
    /// The system's SQLite is older than a store needs.
    case oldSQLite(found: String)
    /// There is no store in this folder; the nearest is one that may have been meant.
    case noStore(folder: String, nearest: String?)
    /// The database cannot grow.
    case diskFull(file: String)
    /// The database file is not whole.
    case damagedDatabase(file: String, reason: String)
    /// The file is a database, but not one of ours.
    case notAStore(file: String)
    /// The store was written by a later version of this program.
    case newerVersion(file: String, found: Int, known: Int)
    /// The database refused an operation for another reason.
    case database(file: String, action: String, reason: String)
    /// A row differs from the one that was written.
    case damagedRecord(file: String, record: String, reason: String)
    /// An artifact's bytes are not those that its name promises.
    case damagedArtifact(file: String, digest: String)
    /// An artifact that a run refers to is not there.
    case missingArtifact(file: String)
    /// The name cannot name a run.
    case invalidRunID(String)
    /// There is no run of this name.
    case unknownRun(String, nearest: String?)
    /// The beginning of a name fits several runs.
    case ambiguousRun(String, candidates: [String])
    /// The store holds no run.
    case noRuns(folder: String)
    /// Another process, or another ledger of this one, writes the run.
    case runInUse(run: String, process: Int?)
    /// Another server learns in the store.
    case learnsAlready(folder: String, process: Int?)
    /// A run of this name was opened before.
    case runExists(String)
    /// The run stopped before its base was committed.
    case nothingCommitted(run: String)
    /// The run is finished.
    case alreadyFinished(run: String)
    /// The run is not finished.
    case notFinished(run: String)
    /// A generation that does not follow the last committed one.
    case outOfOrder(run: String, expected: Int, given: Int)
    /// The run is already in the state that a rollback would restore.
    case nothingToRollBack(run: String, reason: String)
    /// The run has no such generation.
    case unknownGeneration(run: String, given: Int, last: Int)
    /// The state that a generation made was deleted.
    case weightsNotKept(run: String, generation: Int, kept: [Int])
    /// The episodes of a generation were deleted.
    case episodesNotKept(run: String, generation: Int)
    /// The run has no episodes of the kind that was to be exported.
    case nothingToExport(run: String, reason: String)
    /// The archive's destination already exists.
    case archiveExists(file: String)
    /// An archive differs from its source.
    case archiveDiffers(file: String, reason: String)
    /// A commit that contradicts itself or the run.
    case contradiction(run: String, reason: String)
}

extension StoreError {
    /// Whether stored data is missing or corrupt.
    public var isDamage: Bool {
        switch self {
        case .damagedDatabase, .damagedRecord, .damagedArtifact, .missingArtifact: true
        default: false
        }
    }
}

extension StoreError: CustomStringConvertible {
    /// A one-sentence message.
    public var description: String {
        switch self {
        case .disk(let error): error.description
        case .cannotOpen(let file, let reason):
            "cannot open \(file) for writing: \(reason.shown); choose a folder that can be written"
        case .unfitPlace(let folder, let reason):
            "\(folder) cannot hold a run store: \(reason.shown); name a folder on a local disk with --store"
        case .oldSQLite(let found):
            "this program runs with SQLite \(found.shown), and a run store needs "
                + "\(Schema.leastSQLite.map(String.init).joined(separator: ".")) or "
                + "newer; install a newer SQLite, or the packaged program, which brings its own"
        case .noStore(let folder, let nearest):
            "there is no run store in \(folder.shown)"
                + (nearest.map { "; did you mean --store \($0.shellWord)?" } ?? "; 'autodidact run' creates one in the folder of --store")
        case .diskFull(let file): "cannot write \(file): the disk is full; free some space there, then resume"
        case .damagedDatabase(let file, let reason):
            "\(file) is damaged: \(reason.shown); restore it from a backup, or move the whole folder away to start afresh"
        case .notAStore(let file): "\(file) is not a run store; choose another folder"
        case .newerVersion(let file, let found, let known):
            "\(file) has format \(found), this program knows formats up to \(known); use a newer autodidact, or another folder"
        case .database(let file, let action, let reason): "cannot \(action) in \(file): \(reason.shown)"
        case .damagedRecord(let file, let record, let reason):
            "\(record.shown) in \(file) is damaged: \(reason.shown); restore the store from a backup, or delete the run"
        case .damagedArtifact(let file, let digest):
            "\(file) is damaged: its contents have the digest \(digest); restore it from a backup, or delete the run"
        case .missingArtifact(let file): "\(file) is missing; restore it from a backup, or delete the run"
        case .invalidRunID(let name):
            "'\(name.shown)' cannot name a run; use up to 100 letters, digits, '-', '_' and '.', beginning with a letter or digit"
        case .unknownRun(let name, let nearest):
            "there is no run '\(name.shown)'; " + (nearest.map { "did you mean '\($0)'?" } ?? "'autodidact runs' lists them")
        case .ambiguousRun(let name, let candidates):
            "'\(name.shown)' could be any of \(candidates.prefix(5).joined(separator: ", ")); write more of the name"
        case .noRuns(let folder): "\(folder) holds no runs yet; 'autodidact run' makes one"
        case .runInUse(let run, let process):
            "run \(run) is being written by " + (process.map { "process \($0)" } ?? "another process") + "; wait for it, or stop it"
        case .learnsAlready(let folder, let process):
            "another server" + (process.map { " (process \($0))" } ?? "")
                + " learns in the store \(folder); stop it, or name a store of its own with --store"
        case .runExists(let run): "run \(run) exists already; resume it, or choose another name"
        case .nothingCommitted(let run): "run \(run) stopped before its baseline was committed; start a new run"
        case .alreadyFinished(let run): "run \(run) is already finished"
        case .notFinished(let run): "run \(run) is not finished; resume it first"
        case .outOfOrder(let run, let expected, let given):
            "generation \(given) of run \(run) cannot be committed: the next one is \(expected)"
        case .nothingToRollBack(let run, let reason): "run \(run) cannot be rolled back: \(reason)"
        case .unknownGeneration(let run, let given, let last):
            "run \(run) has no generation \(given); it has 0 (the base) to \(last)"
        case .weightsNotKept(let run, let generation, let kept):
            "the weights that generation \(generation) of run \(run) made are no longer kept; those of "
                + kept.map { $0 == 0 ? "0 (the base)" : "\($0)" }.joined(separator: ", ")
                + " are: choose one with --to, or start runs that keep more with --set store.keepWeights=N"
        case .episodesNotKept(let run, let generation):
            "the episodes of generation \(generation) of run \(run) are no longer kept; start runs that keep more with "
                + "--set store.keepEpisodes=N"
        case .nothingToExport(let run, let reason): "run \(run) has nothing to export: \(reason)"
        case .archiveExists(let file): "\(file) exists already; choose another name"
        case .archiveDiffers(let file, let reason): "\(file) failed verification after writing: \(reason); it was not kept"
        case .contradiction(let run, let reason): "a commit to run \(run) contradicts itself: \(reason.shown)"
        }
    }
}

extension StoreError {
    /// The store error for a failure of `action` on `file`.
    init(_ error: any Error, action: String, file: String) {
        switch error {
        case let error as StoreError: self = error
        case let error as DiskError: self = .disk(error)
        case let error as DatabaseError: self.init(error, action: action, file: file)
        default: self = .database(file: file, action: action, reason: "\(error)")
        }
    }

    /// The result of `body`; a disk error becomes a store error.
    static func wrapping<T: ~Copyable>(_ body: () throws(DiskError) -> T) throws(StoreError) -> T {
        do throws(DiskError) {
            return try body()
        } catch {
            throw .disk(error)
        }
    }

    private init(_ error: DatabaseError, action: String, file: String) {
        let reason = error.message
        if error.isOfSharing {
            self = .unfitPlace(
                folder: URL(fileURLWithPath: file).deletingLastPathComponent().path,
                reason: "its file system lacks the locks or the shared memory of a write-ahead log (\(reason))")
            return
        }
        switch error.resultCode {
        case .corrupt, .notADatabase: self = .damagedDatabase(file: file, reason: reason)
        case .full: self = .diskFull(file: file)
        case .cannotOpen, .readOnly, .permission, .authorization: self = .cannotOpen(file: file, reason: reason)
        case .busy, .locked:
            self = .database(file: file, action: action, reason: "another process has held it for too long (\(reason)); try again")
        default: self = .database(file: file, action: action, reason: reason)
        }
    }
}
