import Autodidact
import Foundation
import SQLiteAccess

/// The SQLite file of a store: opened once, read by many, written by one at a time.
///
/// Its write lock also guards the artifacts: they are written and removed only inside a write transaction, so no process
/// can remove a file that another one is about to refer to.
struct StoreDatabase: Sendable {
    /// The file's path, for errors.
    let path: String
    private let pool: DatabasePool

    /// Opens or creates the file and brings it to the newest format.
    ///
    /// - Parameters:
    ///   - isExpected: Whether something else in the folder shows that the file must be there.
    ///   - format: The kind of database.
    init(file: URL, isExpected: Bool, format: StoreFormat = Schema.format) throws(StoreError) {
        path = file.path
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
                try db.execute(sql: "PRAGMA synchronous = FULL")
                // Before any table, so that a store whose creation was interrupted is recognised as one. It is also a commit at each
                // opening: a killed process's unsynchronised commits become durable before artifacts are removed because of them.
                try db.execute(sql: "PRAGMA application_id = \(format.applicationID)")
                try Self.settle(db)
            }
            try pool.writeWithoutTransaction(format.migrate)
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
            return try pool.write(body)
        } catch {
            throw StoreError(error, action: action, file: path)
        }
    }

    /// Refuses an SQLite that cannot make or read the tables of a store.
    static func checkVersion(_ version: String) throws(StoreError) {
        let numbers = version.split(separator: ".").compactMap { Int($0) }
        if numbers.lexicographicallyPrecedes(Schema.leastSQLite) { throw .oldSQLite(found: version) }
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

/// The tables of a store, as numbered migrations that are never edited.
///
/// Texts that a model or a task wrote are blobs of UTF-8, because SQLite's texts end at a NUL character. Small columns come before
/// blobs, so that sums over episodes do not read the blobs.
enum Schema {
    /// The format that this program writes; equal to the number of the last migration.
    static let version = 4
    /// The first SQLite with strict tables.
    static let leastSQLite = [3, 37]
    /// "Auto" in ASCII: distinguishes a store from any other SQLite file.
    static let applicationID = 0x4175_746F

    /// The format of the database of runs.
    static let format = StoreFormat(version: version, applicationID: applicationID, migration: migrate)

    private static func migrate(_ db: Database, to format: Int) throws {
        switch format {
        case 1: try db.execute(sql: first)
        case 2:
            // An environment's verdicts on turns before the last, if it judged any: JSON.
            try db.execute(sql: "ALTER TABLE episode ADD COLUMN turn_verdicts BLOB")
        case 3:
            try db.execute(sql: third)
            try RunDigestMigration.coverFiguresAndRollbacks(in: db)
        case 4:
            // The messages and tools of a problem that is more than one question: JSON.
            try db.execute(sql: "ALTER TABLE problem ADD COLUMN conversation BLOB")
        default: preconditionFailure("no migration leads to format \(format)")
        }
    }

    // Generations and episodes of earlier formats keep a null: data that was not recorded at the time cannot be vouched for.
    private static let third = """
        ALTER TABLE run ADD COLUMN rollbacks INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE generation ADD COLUMN lineage TEXT;
        ALTER TABLE generation ADD COLUMN collected INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE episode ADD COLUMN digest BLOB;
        CREATE TABLE rollback (
            run INTEGER NOT NULL REFERENCES run (key) ON DELETE CASCADE,
            number INTEGER NOT NULL,
            record TEXT NOT NULL,
            PRIMARY KEY (run, number)
        ) STRICT;
        """

    // No foreign key leads from episode to problem: each removed problem would be looked for in all episodes of the store.
    private static let first = """
        CREATE TABLE artifact (
            hash TEXT PRIMARY KEY NOT NULL,
            bytes INTEGER NOT NULL,
            kind TEXT NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE run (
            key INTEGER PRIMARY KEY AUTOINCREMENT,
            id TEXT NOT NULL UNIQUE,
            generations INTEGER NOT NULL,
            base_weights TEXT NOT NULL REFERENCES artifact (hash),
            base_optimizer TEXT NOT NULL REFERENCES artifact (hash),
            incumbent_weights TEXT NOT NULL REFERENCES artifact (hash),
            incumbent_optimizer TEXT NOT NULL REFERENCES artifact (hash),
            manifest TEXT NOT NULL,
            spent TEXT NOT NULL,
            figures TEXT NOT NULL,
            baseline TEXT NOT NULL,
            summary TEXT,
            digest TEXT NOT NULL
        ) STRICT;
        CREATE TABLE generation (
            run INTEGER NOT NULL REFERENCES run (key) ON DELETE CASCADE,
            number INTEGER NOT NULL,
            outcome TEXT NOT NULL,
            episodes INTEGER NOT NULL,
            correct INTEGER NOT NULL,
            unscorable INTEGER NOT NULL,
            tokens_sampled INTEGER NOT NULL,
            tokens_trained INTEGER NOT NULL,
            mean_at_k REAL,
            greedy REAL,
            weights TEXT REFERENCES artifact (hash),
            optimizer TEXT REFERENCES artifact (hash),
            digest TEXT NOT NULL,
            record TEXT NOT NULL,
            PRIMARY KEY (run, number)
        ) STRICT;
        CREATE TABLE problem (
            key INTEGER PRIMARY KEY,
            run INTEGER NOT NULL REFERENCES run (key) ON DELETE CASCADE,
            id TEXT NOT NULL,
            task TEXT NOT NULL,
            level INTEGER NOT NULL,
            split TEXT NOT NULL,
            prompt BLOB,
            reference BLOB
        ) STRICT;
        CREATE INDEX problem_of_run ON problem (run, id);
        CREATE TABLE episode (
            run INTEGER NOT NULL,
            generation INTEGER NOT NULL,
            ordinal INTEGER NOT NULL,
            problem INTEGER NOT NULL,
            verdict TEXT NOT NULL,
            score REAL,
            sampled INTEGER NOT NULL,
            stop_reason TEXT NOT NULL,
            member INTEGER NOT NULL,
            stream INTEGER NOT NULL,
            step INTEGER NOT NULL,
            weights TEXT NOT NULL,
            turns BLOB,
            tokens BLOB,
            logprobs BLOB,
            response BLOB,
            feedback BLOB,
            PRIMARY KEY (run, generation, ordinal),
            FOREIGN KEY (run, generation) REFERENCES generation (run, number) ON DELETE CASCADE
        ) STRICT;
        """
}

/// The change of format 3 to the digests of runs; like its migration, it is never edited.
enum RunDigestMigration {
    /// Makes the digest of each whole run cover its figures and the number of its rollbacks.
    ///
    /// A damaged run keeps its digest, and so is still found out.
    static func coverFiguresAndRollbacks(in db: Database) throws {
        let columns = [
            "id", "generations", "manifest", "baseline", "spent", "summary", "base_weights", "base_optimizer", "incumbent_weights",
            "incumbent_optimizer",
        ]
        for row in try Row.fetchAll(db, sql: "SELECT * FROM run") {
            func text(_ column: String) -> String {
                let value = row[column]
                return value.flatMap { String.fromDatabaseValue($0) } ?? value.flatMap { Int64.fromDatabaseValue($0) }.map { "\($0)" } ?? ""
            }
            let old = columns.map(text)
            guard text("digest") == ContentHash.hexadecimal(of: old.joined(separator: "\u{0}")) else { continue }
            let digest = ContentHash.hexadecimal(of: (old + [text("figures"), "0"]).joined(separator: "\u{0}"))
            try db.execute(sql: "UPDATE run SET digest = ? WHERE id = ?", arguments: [digest, text("id")])
        }
    }
}

/// Records as JSON text, the form in which they are stored in the database: sorted keys, exact numbers, non-finite ones as words.
struct RecordCoding {
    /// Named in errors.
    let file: String

    func text(of value: some Encodable, record: String) throws(StoreError) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN"
        )
        do {
            return String(decoding: try encoder.encode(value), as: UTF8.self)
        } catch {
            throw .database(file: file, action: "store \(record)", reason: "\(error)")
        }
    }

    func value<T: Decodable>(_ type: T.Type, from text: String, record: String) throws(StoreError) -> T {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN"
        )
        do {
            return try decoder.decode(type, from: Data(text.utf8))
        } catch {
            throw .damagedRecord(file: file, record: record, reason: "\(error)")
        }
    }
}

/// Reads a row column by column without trusting it: a value of another type than expected is an error, never a trap.
struct RowReader {
    let row: Row
    /// Named in errors.
    let file: String
    /// The name of the row's record, for errors.
    let record: String

    func value<T: DatabaseValueConvertible>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T {
        guard let value = try optional(column, as: type) else { throw damage("\(column) is missing") }
        return value
    }

    func optional<T: DatabaseValueConvertible>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T? {
        guard let stored = row[column], !stored.isNull else { return nil }
        guard let value = T.fromDatabaseValue(stored) else { throw damage("\(column) has the wrong type") }
        return value
    }

    func choice<T: RawRepresentable>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T where T.RawValue == String {
        let name = try value(column, as: String.self)
        guard let choice = T(rawValue: name) else { throw damage("\(column) is '\(name)'") }
        return choice
    }

    /// A text of any characters, stored as UTF-8; NULL is read as empty.
    func text(_ column: String) throws(StoreError) -> String {
        String(decoding: try bytes(column), as: UTF8.self)
    }

    /// A blob; NULL is read as empty.
    func bytes(_ column: String) throws(StoreError) -> Data {
        try optional(column) ?? Data()
    }

    func damage(_ reason: String) -> StoreError {
        .damagedRecord(file: file, record: record, reason: reason)
    }
}

/// Arrays of 32-bit numbers as little-endian bytes, the same on every machine.
enum NumberBlob {
    static func data(_ integers: some Sequence<Int32>) -> Data {
        data(words: integers.lazy.map { UInt32(bitPattern: $0) })
    }

    static func data(_ numbers: some Sequence<Float>) -> Data {
        data(words: numbers.lazy.map(\.bitPattern))
    }

    /// The integers, or nil if the bytes are not whole words.
    static func integers(_ data: Data) -> [Int32]? {
        words(data).map { $0.map { Int32(bitPattern: $0) } }
    }

    /// The numbers, bit for bit, or nil if the bytes are not whole words.
    static func floats(_ data: Data) -> [Float]? {
        words(data).map { $0.map { Float(bitPattern: $0) } }
    }

    private static func data(words: some Sequence<UInt32>) -> Data {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(4 * words.underestimatedCount)
        for word in words {
            bytes.append(UInt8(truncatingIfNeeded: word))
            bytes.append(UInt8(truncatingIfNeeded: word >> 8))
            bytes.append(UInt8(truncatingIfNeeded: word >> 16))
            bytes.append(UInt8(truncatingIfNeeded: word >> 24))
        }
        return Data(bytes)
    }

    private static func words(_ data: Data) -> [UInt32]? {
        guard data.count.isMultiple(of: 4) else { return nil }
        let bytes = Array(data)
        return stride(from: 0, to: bytes.count, by: 4).map { i in
            UInt32(bytes[i]) | UInt32(bytes[i + 1]) << 8 | UInt32(bytes[i + 2]) << 16 | UInt32(bytes[i + 3]) << 24
        }
    }
}
