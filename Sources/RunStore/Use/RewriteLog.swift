package import Autodidact
package import Foundation
import SQLiteAccess

/// The record of the answers whose requests were rewritten, in a database beside `use.sqlite`.
///
/// It holds ids and digests, and no words, so forgetting need not reach it. Only a server that rewrites requests creates it.
package struct RewriteLog: Sendable {
    /// The newest answers from which rewrites are mined, and the most rows of the log.
    package static let window = 10_000

    private let database: StoreDatabase

    private static let fileName = UseStore.fileName + ".rewrites"
    private static let format = StoreFormat(version: 1, applicationID: 0x4175_5277, pragmas: "") { db, _ in
        try db.execute(sql: "CREATE TABLE rewritten (key INTEGER PRIMARY KEY, answer TEXT NOT NULL UNIQUE, target TEXT NOT NULL) STRICT")
    }

    /// Opens the log in a store's folder, and creates it if there is none.
    package init(folder: URL) throws(StoreError) {
        database = try StoreDatabase(file: folder.appendingPathComponent(Self.fileName), isExpected: false, format: Self.format)
        try OwnerAccess.restrict(["", "-wal", "-shm"].map { Self.fileName + $0 }, in: folder)
    }

    /// Adds answers, each with the digest of the wording that was answered in the place of its request.
    package func add(_ rewritten: [(answer: RecordedAnswer.ID, target: String)]) throws(StoreError) {
        try database.write("keep rewrites") { db in
            for (answer, target) in rewritten {
                try db.run("INSERT OR IGNORE INTO rewritten (answer, target) VALUES (?, ?)", [answer, target])
            }
            try db.run("DELETE FROM rewritten WHERE key <= (SELECT max(key) FROM rewritten) - ?", [Self.window])
        }
    }

    /// Returns those digests by the answers' ids.
    package func targets() throws(StoreError) -> [RecordedAnswer.ID: String] {
        try database.read("read rewrites") { db in
            try db.rows("SELECT answer, target FROM rewritten").reduce(into: [:]) { targets, row in
                let reader = RowReader(row: row, file: database.path, record: "a rewrite")
                targets[try reader.value("answer")] = try reader.value("target", as: String.self)
            }
        }
    }
}

// The requests from which rewrites are mined.
extension UseStore {
    /// A request with the verdict on its answer.
    package struct JudgedRequest: Sendable {
        package let id: RecordedAnswer.ID
        package let time: Double
        package let inquiry: Inquiry
        /// The verifier's verdict, or else the latest feedback; nil if there is neither.
        package let isRight: Bool?
    }

    /// Reads the newest answers, the oldest first, except private ones and those whose feedback was set aside.
    ///
    /// - Parameter keeping: Reduces a request to the part that the caller needs, since conversations can be long.
    package func sharedRequests<Kept>(last count: Int, keeping: (JudgedRequest) -> Kept?) throws(StoreError) -> [Kept] {
        try read("read requests") { editor in
            let sql = """
                SELECT key FROM (SELECT key, is_private FROM answer ORDER BY key DESC LIMIT ?) AS newest
                WHERE NOT is_private AND NOT EXISTS (SELECT 1 FROM statement WHERE answer = newest.key AND set_aside > 0) ORDER BY key
                """
            return try editor.db.rows(sql, [count]).compactMap { found in
                guard let row = try editor.db.row("SELECT * FROM answer WHERE key = ?", [found["key"]]) else { return nil }
                let answer = try editor.answer(in: row), isRight: Bool? = try reader(row).optional("is_right")
                return keeping(JudgedRequest(id: answer.id, time: answer.time, inquiry: answer.inquiry, isRight: isRight))
            }
        }
    }

    /// A value that changes whenever an answer or feedback is added, set aside or forgotten.
    package func revision() throws(StoreError) -> [Int] {
        try read("read the journal's revision") { editor in
            try [
                "SELECT max(key) FROM answer", "SELECT max(key) FROM feedback", "SELECT forgotten FROM tally",
                "SELECT count(*) FROM statement WHERE set_aside IS NOT NULL AND set_aside > 0",
            ].map { try Int.fetchOne(editor.db, sql: "SELECT coalesce((\($0)), 0)") ?? 0 }
        }
    }
}
