public import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The memory: questions with right answers, found by their words.
extension UseStore {
    /// So many entries are ranked at most to find those like a question.
    private static let mostRanked = 2000

    /// Updates a question's memory entry to match its lesson: without a right answer, there is no entry.
    ///
    /// An entry that a user has edited by hand stays as it is.
    public func remember(_ lesson: UseReport.Lesson?, of question: String) throws(StoreError) {
        try remember([question: lesson])
    }

    /// The same for several questions, in one step.
    public func remember(_ lessons: [String: UseReport.Lesson?]) throws(StoreError) {
        try database.write("remember lessons") { db in
            for (question, lesson) in lessons.sorted(by: { $0.key < $1.key }) { try remember(lesson, of: question, in: db) }
        }
    }

    private func remember(_ lesson: UseReport.Lesson?, of question: String, in db: Database) throws {
        let comparable = question.collapsingSpace.withoutNUL
        let known = try Row.fetchOne(db, sql: "SELECT id, answer, is_edited FROM memory WHERE question = ?", arguments: [comparable])
        if let known, try reader(known).value("is_edited", as: Bool.self) { return }
        // A response that was only preferred to others is not an answer to repeat word for word.
        guard let lesson, let right = lesson.right, lesson.isSaidRight else { return try forgetEntry(of: comparable, in: db) }
        let origin = lesson.people == 0 ? MemoryEntry.verified : lesson.people == 1 ? "1 person" : "\(lesson.people) people"
        let onTrial = MemoryEntry.Standing.onTrial.rawValue
        guard let known else {
            try db.execute(
                sql: """
                    INSERT INTO memory (question, shown, answer, origin, time, standing, uses, is_edited)
                    VALUES (?, ?, ?, ?, ?, ?, 0, 0)
                    """,
                arguments: [comparable, Data(question.utf8), Data(right.utf8), origin, lesson.time, onTrial])
            return try db.execute(
                sql: "INSERT INTO memory_words (rowid, question) VALUES (?, ?)", arguments: [db.lastInsertedRowID, comparable])
        }
        // Another answer has to prove again that it helps.
        let isSame = try reader(known).text("answer") == right
        try db.execute(
            sql: "UPDATE memory SET answer = ?, origin = ?, time = ?, standing = iif(?, standing, ?) WHERE id = ?",
            arguments: [Data(right.utf8), origin, lesson.time, isSame, onTrial, try reader(known).value("id", as: Int64.self)])
    }

    /// The entry of this very question, then others that share words with it, the most alike first.
    ///
    /// - Parameter turn: When people began to want other answers; then the others are only those that have helped with like questions and
    ///   still hold. Nil for all.
    public func entries(like question: String, atMost count: Int, helpfulSince turn: Double? = nil) throws(StoreError) -> [MemoryEntry] {
        let wanted = question.collapsingSpace.withoutNUL
        let asked = Self.words(of: wanted)
        return try database.read("search the memory") { db in
            var rows = try Row.fetchAll(db, sql: "SELECT * FROM memory WHERE question = ?", arguments: [wanted])
            let words = try telling(asked, in: db)
            if !words.isEmpty {
                rows += try Row.fetchAll(
                    db,
                    sql: """
                        SELECT memory.* FROM memory_words JOIN memory ON memory.id = memory_words.rowid
                        WHERE memory_words MATCH ?1 AND memory.question <> ?2
                            AND (?3 IS NULL OR memory.standing = ?4 AND (memory.time > ?3 OR memory.origin IN (?5, ?6)))
                        ORDER BY rank, memory.id DESC LIMIT ?7
                        """,
                    arguments: [
                        words.joined(separator: " OR "), wanted, turn, MemoryEntry.Standing.admitted.rawValue, MemoryEntry.edited,
                        MemoryEntry.verified, count,
                    ])
            }
            return try rows.prefix(count).map(entry)
        }
    }

    /// The different words of a text, as the index is asked for them: quoted, a word has no meaning for it beyond itself.
    private static func words(of text: String) -> [String] {
        Set(text.lowercased().split { !$0.isLetter && !$0.isNumber }.prefix(64)).sorted().map { "\"\($0)\"" }
    }

    /// The rarest of some words, as many as occur in few enough entries: common ones carry no information, and would take long to rank.
    private func telling(_ words: [String], in db: Database) throws -> [String] {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM memory_words WHERE memory_words MATCH ? LIMIT ?)"
        let counts = try words.map { word in
            (word, try Int.fetchOne(db, sql: sql, arguments: [word, Self.mostRanked + 1]) ?? 0)
        }
        var room = Self.mostRanked
        return counts.sorted { ($0.1, $0.0) < ($1.1, $1.0) }.prefix {
            room -= $0.1
            return room >= 0
        }.map(\.0)
    }

    /// The entries that changed last first.
    public func entries(last count: Int) throws(StoreError) -> [MemoryEntry] {
        try database.read("read the memory") { db in
            try Row.fetchAll(db, sql: "SELECT * FROM memory ORDER BY time DESC, id DESC LIMIT ?", arguments: [count]).map(entry)
        }
    }

    /// Some entries, the newest first.
    ///
    /// - Parameters:
    ///   - earlier: Only those that are older than the one of this number; nil for all.
    ///   - words: Only those whose questions have all of these words; nil for all.
    ///   - isOnTrial: Whether only those are wanted of which nothing is known yet.
    public func entries(
        last count: Int, before earlier: MemoryEntry.ID?, with words: String? = nil, isOnTrial: Bool = false
    ) throws(StoreError) -> [MemoryEntry] {
        var (conditions, arguments): ([String], [DatabaseValue]) = (["id < ?"], [(earlier ?? .max).databaseValue])
        if let words {
            let wanted = Self.words(of: words)
            if wanted.isEmpty { return [] }
            conditions.append("id IN (SELECT rowid FROM memory_words WHERE memory_words MATCH ?)")
            arguments.append(wanted.joined(separator: " ").databaseValue)
        }
        if isOnTrial {
            conditions.append("standing = ?")
            arguments.append(MemoryEntry.Standing.onTrial.rawValue.databaseValue)
        }
        let sql = "SELECT * FROM memory WHERE \(conditions.joined(separator: " AND ")) ORDER BY id DESC LIMIT ?"
        let values = StatementArguments(arguments + [count.databaseValue])
        return try database.read("read the memory") { db in try Row.fetchAll(db, sql: sql, arguments: values).map(entry) }
    }

    /// Puts all entries on trial again, because the weights have changed.
    public func tryMemoryAgain() throws(StoreError) {
        try database.write("try the memory again") { db in
            try db.execute(sql: "UPDATE memory SET standing = ?", arguments: [MemoryEntry.Standing.onTrial.rawValue])
        }
    }

    /// The entries whose answers a user has written by hand.
    public func editedEntries() throws(StoreError) -> [MemoryEntry] {
        try database.read("read the memory") { db in
            try Row.fetchAll(db, sql: "SELECT * FROM memory WHERE is_edited = 1 ORDER BY id").map(entry)
        }
    }

    /// The entry of this number; nil if there is none.
    public func entry(_ id: MemoryEntry.ID) throws(StoreError) -> MemoryEntry? {
        try database.read("read the memory") { db in
            try Row.fetchOne(db, sql: "SELECT * FROM memory WHERE id = ?", arguments: [id]).map(entry)
        }
    }

    /// Puts another answer in an entry's place, which no feedback changes from then on; false if there is no such entry.
    public func overwrite(_ id: MemoryEntry.ID, with answer: String, at time: Double) throws(StoreError) -> Bool {
        try database.write("overwrite an entry") { db in
            try db.execute(
                sql: "UPDATE memory SET answer = ?, origin = ?, time = ?, standing = ?, is_edited = 1 WHERE id = ?",
                arguments: [Data(answer.utf8), MemoryEntry.edited, time, MemoryEntry.Standing.onTrial.rawValue, id])
            return db.changesCount > 0
        }
    }

    /// Notes whether an entry has helped with questions that it was not made from.
    public func judge(_ id: MemoryEntry.ID, _ standing: MemoryEntry.Standing) throws(StoreError) {
        try database.write("judge an entry") { db in
            try db.execute(sql: "UPDATE memory SET standing = ? WHERE id = ?", arguments: [standing.rawValue, id])
        }
    }

    /// Removes the entry of a question, as it is compared.
    func forgetEntry(of question: String, in db: Database) throws {
        guard let id = try Int64.fetchOne(db, sql: "SELECT id FROM memory WHERE question = ?", arguments: [question.withoutNUL]) else {
            return
        }
        try remove(id, in: db)
    }

    private func remove(_ id: Int64, in db: Database) throws {
        try db.execute(sql: "DELETE FROM memory_words WHERE rowid = ?", arguments: [id])
        try db.execute(sql: "DELETE FROM memory WHERE id = ?", arguments: [id])
    }

    private func entry(_ row: Row) throws(StoreError) -> MemoryEntry {
        let reader = RowReader(row: row, file: path, record: "an entry of the memory")
        return MemoryEntry(
            id: try reader.value("id"), question: try reader.text("shown"), answer: try reader.text("answer"),
            origin: try reader.value("origin"), time: try reader.value("time"), standing: try reader.choice("standing"),
            uses: try reader.value("uses"))
    }
}

extension String {
    /// The text without NUL characters, at which SQLite's own functions would end it.
    fileprivate var withoutNUL: String { utf8.contains(0) ? filter { $0 != "\0" } : self }
}
