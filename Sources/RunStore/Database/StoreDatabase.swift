import Foundation
import Platform
import SQLiteAccess

/// The SQLite file of a store: opened once, read by many, written by one at a time.
///
/// Its write lock also guards the artifacts: they are written and removed only inside a write transaction, so no process
/// can remove a file that another one is about to refer to.
struct StoreDatabase: Sendable {
    /// The file's path, for errors.
    let path: String
    private let pool: DatabasePool
    private let system: OperatingSystem

    /// Opens or creates the file and brings it to the newest format.
    ///
    /// - Parameters:
    ///   - isExpected: Whether something else in the folder shows that the file must be there.
    ///   - format: The kind of database.
    ///   - system: The system whose SQLite decides what a commit needs to be durable.
    init(file: URL, isExpected: Bool, format: StoreFormat = Schema.format, system: OperatingSystem = .current) throws(StoreError) {
        path = file.path
        self.system = system
        do {
            try Self.inspect(file, isExpected: isExpected, format: format)
            pool = try DatabasePool(path: path, patience: Self.patience)
            try pool.writeWithoutTransaction { [path] db in
                // The pool asks for the write-ahead log, and SQLite may answer with another journal mode, in which a power loss could undo
                // acknowledged commits.
                guard try String.fetchOne(db, sql: "PRAGMA journal_mode") == "wal" else {
                    throw StoreError.database(
                        file: path, action: "open",
                        reason: "its write-ahead log could not be set up; try again, or name a folder on a local disk with "
                            + "--store")
                }
                try Self.checkVersion(try String.fetchOne(db, sql: "SELECT sqlite_version()") ?? "")
                try db.execute(sql: "PRAGMA synchronous = FULL;" + format.pragmas)
                // Before any table, so that a store whose creation was interrupted is recognised as one. It is also a commit at each
                // opening: a killed process's unsynchronised commits become durable before artifacts are removed because of them.
                try db.execute(sql: "PRAGMA application_id = \(format.applicationID)")
                try Self.settle(db)
            }
            try pool.writeWithoutTransaction(format.migrate)
            try flushDrive()
        } catch {
            throw StoreError(error, action: "open", file: path)
        }
    }

    /// One snapshot of the database, unaffected by concurrent writes.
    func read<T>(_ action: String, _ body: (Database) throws -> T) throws(StoreError) -> T {
        do {
            return try pool.read(body)
        } catch {
            throw StoreError(error, action: action, file: path)
        }
    }

    /// One transaction: committed and durable when this returns, rolled back when it throws.
    func write<T>(_ action: String, _ body: (Database) throws -> T) throws(StoreError) -> T {
        do {
            let result = try pool.write(body)
            try flushDrive()
            return result
        } catch {
            throw StoreError(error, action: action, file: path)
        }
    }

    /// Removes the bytes of deleted rows from the file and from its write-ahead log.
    ///
    /// It rewrites the whole database, which needs up to twice its size in free space, and waits for the readers of older snapshots. It
    /// must not be called within `read` or `write`, and may be repeated after an error.
    func purge(_ action: String) throws(StoreError) {
        do {
            try pool.writeWithoutTransaction { db in
                try db.execute(sql: "VACUUM")
                // The first column is 1 if the checkpoint was blocked, which SQLite does not count as an error.
                guard try Int.fetchOne(db, sql: "PRAGMA wal_checkpoint(TRUNCATE)") == 0 else {
                    throw StoreError.database(
                        file: path, action: action, reason: "deleted data stays in its write-ahead log, which is in use; try again")
                }
                // SQLite does not synchronise the truncation, so a power loss could bring the log back. It holds no locks on this file.
                try AtomicFile.synchronizeFile(URL(fileURLWithPath: path).resolvingSymlinksInPath().path + "-wal")
            }
        } catch {
            throw StoreError(error, action: action, file: path)
        }
    }

    /// Refuses an SQLite that cannot make or read the tables of a store.
    static func checkVersion(_ version: String) throws(StoreError) {
        let numbers = version.split(separator: ".").compactMap { Int($0) }
        if numbers.lexicographicallyPrecedes(Schema.leastSQLite) { throw .oldSQLite(found: version) }
    }

    /// Empties the drive's cache on macOS, where the system's SQLite takes `fullfsync` for a barrier that orders writes but does not wait.
    ///
    /// It synchronises the folder, because closing a descriptor of the database would release SQLite's locks.
    private func flushDrive() throws {
        guard system == .macOS else { return }
        try AtomicFile.synchronizeFolder(URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent())
    }

    /// How long to wait for another process, which may be writing large weights.
    private static let patience = Duration.seconds(60)

    /// Checkpoints the write-ahead log that earlier processes left.
    ///
    /// If a sync of the log failed, the system may show its pages and never write them. Later commits would be lost with them; pages of the
    /// database are written anew.
    private static func settle(_ db: Database) throws {
        do {
            try db.checkpoint()
        } catch let error where error.resultCode == .busy {
            // Another process is doing so: it opened the store before this one and has checkpointed the old log.
        }
    }

    /// Refuses a file that must not be touched, before anything is written.
    private static func inspect(_ file: URL, isExpected: Bool, format: StoreFormat) throws {
        let isThere = FileManager.default.fileExists(atPath: file.path)
        let size = isThere ? try FileManager.default.attributesOfItem(atPath: file.path)[.size] as? Int : nil
        guard let size, size > 0 else {
            if isExpected {
                throw StoreError.damagedDatabase(
                    file: file.path, reason: "it is \(size == nil ? "missing" : "empty"), but its folder holds artifacts")
            }
            return
        }
        do {
            try refuse(file, access: .reading, format: format)
        } catch let error as DatabaseError where error.extendedResultCode == .readOnlyRollback {
            // A crash interrupted a transaction: only a writer can roll it back, and nothing can be read before that.
            try refuse(file, access: .writing, format: format)
        }
    }

    /// Refuses a database that is not a store, or not one that this program knows.
    private static func refuse(_ file: URL, access: Database.Access, format: StoreFormat) throws {
        let db = try Database(path: file.path, access: access, patience: patience)
        try db.inTransaction(.deferred) {
            let version = try Int.fetchOne(db, sql: "PRAGMA user_version") ?? 0
            let owner = try Int.fetchOne(db, sql: "PRAGMA application_id") ?? 0
            let tables = try Int.fetchOne(db, sql: "SELECT count(*) FROM sqlite_schema") ?? 0
            if owner != format.applicationID && (owner != 0 || version != 0 || tables > 0) { throw StoreError.notAStore(file: file.path) }
            if version > format.version { throw StoreError.newerVersion(file: file.path, found: version, known: format.version) }
        }
    }
}

/// The format of one of a store's databases: its application id, its version and its migrations.
struct StoreFormat: Sendable {
    /// The format that this program writes; equal to the number of the last migration.
    let version: Int
    /// Distinguishes the file from any other SQLite file.
    let applicationID: Int
    /// Further settings of the connection that writes.
    var pragmas = ""
    /// Brings a database from the format before to the one of that number.
    let migration: @Sendable (Database, Int) throws -> Void

    /// Brings a database to the newest format, one transaction a migration.
    ///
    /// The table that names those made has the name and form that GRDB gave it, which wrote the first stores.
    func migrate(_ db: Database) throws {
        try db.execute(sql: "CREATE TABLE IF NOT EXISTS grdb_migrations (identifier TEXT NOT NULL PRIMARY KEY)")
        let made = try String.fetchAll(db, sql: "SELECT identifier FROM grdb_migrations")
        for format in 1...version where !made.contains("\(format)") {
            try db.inTransaction(.immediate) {
                try migration(db, format)
                try db.execute(sql: "PRAGMA user_version = \(format)")
                try db.execute(sql: "INSERT INTO grdb_migrations (identifier) VALUES (?)", arguments: ["\(format)"])
            }
        }
    }
}
