import CSystemSQLite
import Foundation

/// A connection to a database file, used by one thread at a time and closed with its last owner.
@safe package final class Database {
    /// The access mode of a connection.
    package enum Access: Sendable {
        case reading
        /// Also creates the file if it does not exist.
        case writing
    }

    /// The statement that begins a transaction.
    package enum TransactionKind: String, Sendable {
        /// A snapshot, taken by the first statement that reads.
        case deferred = "BEGIN DEFERRED TRANSACTION"
        /// The write lock, which is waited for.
        case immediate = "BEGIN IMMEDIATE TRANSACTION"
    }

    private let connection: OpaquePointer
    private var statements: [String: Statement] = [:]
    private var isInTransaction = false

    /// Opens a file; foreign keys are enforced.
    ///
    /// - Parameter patience: How long to wait for a lock that another connection holds.
    package init(path: String, access: Access, patience: Duration) throws(DatabaseError) {
        let rights = access == .reading ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        var opened: OpaquePointer?
        let code = unsafe sqlite3_open_v2(path, &opened, rights | SQLITE_OPEN_NOMUTEX, nil)
        guard let opened = unsafe opened else { throw DatabaseError(.noMemory, "SQLite has no memory for a connection") }
        unsafe connection = opened
        guard code == SQLITE_OK else { throw lastError }
        _ = unsafe sqlite3_extended_result_codes(connection, 1)
        _ = unsafe sqlite3_busy_timeout(connection, Int32(clamping: Int64(patience / .milliseconds(1))))
        // fullfsync has an effect only on macOS, whose fsync leaves data in the drive's cache.
        try execute(sql: "PRAGMA foreign_keys = ON; PRAGMA fullfsync = ON")
    }

    deinit {
        statements = [:]
        // A statement that is still referenced keeps the connection open until it is released.
        _ = unsafe sqlite3_close_v2(connection)
    }

    /// Runs one or more statements, each with the same values for its parameters.
    package func execute(sql: String, arguments: StatementArguments = []) throws(DatabaseError) {
        var rest = sql
        while !rest.isEmpty {
            let (statement, length) = try prepare(rest)
            try statement?.execute(arguments: arguments)
            rest = String(decoding: rest.utf8.dropFirst(length), as: UTF8.self)
        }
    }

    /// A new statement.
    package func makeStatement(sql: String) throws(DatabaseError) -> Statement {
        guard let statement = try prepare(sql).statement else { throw DatabaseError(.misuse, "there is no statement in '\(sql)'") }
        return statement
    }

    /// The statement of this text that the connection keeps; not to be run again while its rows are read.
    package func cachedStatement(sql: String) throws(DatabaseError) -> Statement {
        if let known = statements[sql] { return known }
        let statement = try makeStatement(sql: sql)
        statements[sql] = statement
        return statement
    }

    /// The first statement of a text, nil if only space is left, and how many bytes it takes.
    private func prepare(_ sql: String) throws(DatabaseError) -> (statement: Statement?, length: Int) {
        var prepared: OpaquePointer?
        let (code, length) = unsafe sql.withCString { text in
            var rest: UnsafePointer<CChar>?
            let code = unsafe sqlite3_prepare_v2(connection, text, -1, &prepared, &rest)
            return (code, unsafe rest.map { unsafe $0 - text } ?? 0)
        }
        guard code == SQLITE_OK else { throw lastError }
        return (unsafe prepared.map { unsafe Statement($0, of: self) }, length)
    }

    /// The key of the row that was added last.
    package var lastInsertedRowID: Int64 { unsafe sqlite3_last_insert_rowid(connection) }

    /// How many rows the last statement that writes has added, changed or removed.
    package var changesCount: Int { unsafe Int(sqlite3_changes(connection)) }

    /// Copies committed pages from the write-ahead log into the database, as far as no reader needs the log.
    package func checkpoint() throws(DatabaseError) {
        guard unsafe sqlite3_wal_checkpoint_v2(connection, "main", SQLITE_CHECKPOINT_PASSIVE, nil, nil) == SQLITE_OK else {
            throw lastError
        }
    }

    /// Runs `body` in one transaction, which is committed if it returns and rolled back if it throws.
    package func inTransaction<T>(_ kind: TransactionKind, _ body: () throws -> T) throws -> T {
        try cachedStatement(sql: kind.rawValue).execute()
        isInTransaction = true
        do {
            let result = try body()
            try cachedStatement(sql: "COMMIT TRANSACTION").execute()
            isInTransaction = false
            return result
        } catch {
            isInTransaction = false
            // The first error is the informative one. After some errors SQLite has rolled back by itself.
            if !isIdle { try? cachedStatement(sql: "ROLLBACK TRANSACTION").execute() }
            throw error
        }
    }

    /// Whether no transaction is open.
    var isIdle: Bool { unsafe sqlite3_get_autocommit(connection) != 0 }

    /// Throws if SQLite has rolled a transaction back by itself: each statement would be committed alone.
    func checkTransaction() throws(DatabaseError) {
        if isInTransaction && isIdle { throw DatabaseError(.abort, "the transaction was rolled back after an error") }
    }

    /// Why the last call failed.
    var lastError: DatabaseError {
        unsafe DatabaseError(
            DatabaseError.Code(rawValue: sqlite3_extended_errcode(connection)), String(cString: sqlite3_errmsg(connection)))
    }
}

/// A database file with a write-ahead log: one writes at a time, and any number read meanwhile.
package final class DatabasePool: Sendable {
    private let path: String
    private let writing = NSLock()
    /// Used only while `writing` is held.
    private nonisolated(unsafe) let writer: Database
    private let lending = NSLock()
    /// The idle read connections; the list is used only under `lending`, and a connection only by the caller that took it out.
    private nonisolated(unsafe) var readers: [Database] = []

    /// Opens or creates a file and asks for the write-ahead log, which it keeps.
    ///
    /// - Parameter patience: How long to wait for the lock of another process that writes.
    package init(path: String, patience: Duration) throws(DatabaseError) {
        self.path = path
        let writer = try Database(path: path, access: .writing, patience: patience)
        _ = try String.fetchOne(writer, sql: "PRAGMA journal_mode = WAL")
        unsafe self.writer = writer
    }

    // The writer closes last: only it can empty the log and remove it.
    deinit { unsafe readers = [] }

    /// Runs `body` on one snapshot, unaffected by concurrent writes; it must not read or write by the pool itself.
    package func read<T>(_ body: (Database) throws -> T) throws -> T {
        // Readers wait only while another process recovers the log or closes the database.
        let reader = try lending.withLock { unsafe readers.popLast() } ?? Database(path: path, access: .reading, patience: .seconds(10))
        defer { if reader.isIdle { lending.withLock { unsafe readers.append(reader) } } }
        return try reader.inTransaction(.deferred) {
            // The first statement takes the snapshot.
            try reader.cachedStatement(sql: "PRAGMA schema_version").execute()
            return try body(reader)
        }
    }

    /// Runs `body` in one transaction that holds the write lock from its beginning.
    package func write<T>(_ body: (Database) throws -> T) throws -> T {
        try writeWithoutTransaction { db in try db.inTransaction(.immediate) { try body(db) } }
    }

    /// Runs `body` with each statement as a transaction of its own.
    package func writeWithoutTransaction<T>(_ body: (Database) throws -> T) throws -> T {
        writing.lock()
        defer { writing.unlock() }
        return try unsafe body(writer)
    }
}

/// An SQLite error, with its result code and message.
package struct DatabaseError: Error, Sendable, Hashable, CustomStringConvertible {
    /// A result code of SQLite's (https://www.sqlite.org/rescode.html).
    package struct Code: RawRepresentable, Sendable, Hashable {
        package let rawValue: Int32

        package init(rawValue: Int32) { self.rawValue = rawValue }

        package static let abort = Code(rawValue: SQLITE_ABORT)
        package static let authorization = Code(rawValue: SQLITE_AUTH)
        package static let busy = Code(rawValue: SQLITE_BUSY)
        package static let cannotOpen = Code(rawValue: SQLITE_CANTOPEN)
        package static let corrupt = Code(rawValue: SQLITE_CORRUPT)
        package static let full = Code(rawValue: SQLITE_FULL)
        package static let locked = Code(rawValue: SQLITE_LOCKED)
        package static let mismatch = Code(rawValue: SQLITE_MISMATCH)
        package static let misuse = Code(rawValue: SQLITE_MISUSE)
        package static let noMemory = Code(rawValue: SQLITE_NOMEM)
        package static let notADatabase = Code(rawValue: SQLITE_NOTADB)
        package static let permission = Code(rawValue: SQLITE_PERM)
        package static let readOnly = Code(rawValue: SQLITE_READONLY)
        /// An extended code: a transaction was interrupted, and only a writer can roll it back.
        package static let readOnlyRollback = Code(rawValue: SQLITE_READONLY | 3 << 8)
    }

    /// The kind of failure.
    package var resultCode: Code { Code(rawValue: extendedResultCode.rawValue & 0xFF) }
    /// The extended result code.
    package let extendedResultCode: Code
    /// SQLite's message.
    package let message: String

    /// Whether the file system lacks a feature that processes need to share a database: locks that hold among them, or memory mapped from a
    /// file.
    package var isOfSharing: Bool {
        // The last is not SQLITE_IOERR_SHMSIZE, which a full disk gives.
        let codes = [
            SQLITE_PROTOCOL, SQLITE_IOERR | 9 << 8, SQLITE_IOERR | 15 << 8, SQLITE_IOERR | 18 << 8, SQLITE_IOERR | 20 << 8,
            SQLITE_IOERR | 21 << 8,
        ]
        return codes.contains(extendedResultCode.rawValue)
    }

    init(_ code: Code, _ message: String) {
        extendedResultCode = code
        self.message = message
    }

    package var description: String { "\(message) (SQLite's code \(extendedResultCode.rawValue))" }
}
