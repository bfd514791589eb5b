import Autodidact
import Foundation
import SQLiteAccess

/// The tables of a store, as numbered migrations that are never edited.
///
/// Texts that a model or a task wrote are blobs of UTF-8, because SQLite's texts end at a NUL character. Small columns come before
/// blobs, so that sums over episodes do not read the blobs.
enum Schema {
    /// The format that this program writes; equal to the number of the last migration.
    static let version = 5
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
        case 5: try db.execute(sql: fifth)
        default: preconditionFailure("no migration leads to format \(format)")
        }
    }

    // The artifacts of the companions that a generation's record lists, as long as the run can return to that generation.
    private static let fifth = """
        CREATE TABLE companion (
            run INTEGER NOT NULL,
            generation INTEGER NOT NULL,
            role TEXT NOT NULL,
            weights TEXT NOT NULL REFERENCES artifact (hash),
            optimizer TEXT NOT NULL REFERENCES artifact (hash),
            PRIMARY KEY (run, generation, role),
            FOREIGN KEY (run, generation) REFERENCES generation (run, number) ON DELETE CASCADE
        ) STRICT;
        """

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
