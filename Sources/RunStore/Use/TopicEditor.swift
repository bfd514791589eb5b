import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The operations on topics within one transaction of `use.sqlite`.
///
/// A topic's lesson and entry are a function of its own statements and of the owner's entries, and change only if one of those does. So
/// feedback costs the same in a store of any size, and a restart has nothing to compute again.
final class TopicEditor {
    let db: Database
    /// Named in errors.
    let file: String
    /// The entries that were added, changed or removed.
    private(set) var changedEntries: Set<MemoryEntry.ID> = []

    /// The source of a lesson, in the order of the trust that shared weights may put in it.
    enum Teacher: Int { case nobody, users, owner }

    init(_ db: Database, file: String) { (self.db, self.file) = (db, file) }

    /// Returns the key of a topic, and adds the topic if it is new.
    ///
    /// - Parameter isJoined: Whether its question was cut from a text that may also hold a system message.
    func key(of topic: Topic, isJoined: Bool = false) throws -> Int64 {
        let digest = topic.digest
        if let key = try key(ofDigest: digest) { return key }
        try db.run(
            """
            INSERT INTO topic (digest, wording, application, user, question, dialogue, mentions, format, is_joined)
            VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
            """,
            [
                digest, topic.wording, topic.audience.application, topic.audience.user, Data(topic.question.utf8),
                try topic.dialogue.map(json), topic.mentions, topic.format.map { Data($0.utf8) }, isJoined,
            ])
        return db.lastInsertedRowID
    }

    func key(ofDigest digest: String) throws -> Int64? {
        try db.row("SELECT key FROM topic WHERE digest = ?", [digest]).map { try reader($0).value("key") }
    }

    func topic(_ key: Int64) throws -> Topic? { try db.row("SELECT * FROM topic WHERE key = ?", [key]).map(topic(in:)) }

    /// Derives a topic's lesson and entry anew, and removes the topic if nothing is left of it.
    ///
    /// - Parameter reweighing: Whether its statements take their authors' present reliability, and not that of its last feedback.
    func refresh(_ key: Int64, reweighing: Bool = false) throws {
        guard let topic = try topic(key) else { return }
        let known = try entries(of: key)
        if let own = known.first, own.isOwners {
            try remove(known.dropFirst().map(\.id))
            return try store(own.lesson, of: key, by: topic.audience.user.isEmpty ? .owner : .nobody)
        }
        let claims = try TopicClaims(of: key, in: self, reweighing: reweighing)
        if claims.isEmpty, try db.row(Self.traces, [key]) == nil { return try delete(key) }
        try claims.keepTrust(in: db)
        let isOverruled = try isOverruled(topic), lesson = isOverruled ? nil : claims.lesson
        try store(lesson, of: key, by: topic.audience.user.isEmpty ? .users : .nobody, claims: isOverruled ? nil : claims)
        try remember(lesson, of: key, topic: topic)
    }

    /// Derives the lesson of a topic from an earlier format, and leaves its entries as they are.
    func adopt(_ key: Int64) throws {
        let (claims, entry) = (try TopicClaims(of: key, in: self, reweighing: false), try entries(of: key).first)
        // An answer that the memory has dropped stays dropped.
        let isKept = entry.map { $0.answer == claims.lesson?.right && !$0.isOwners } ?? (claims.lesson?.isSaidRight == false)
        let isOwners = entry?.isOwners == true
        try store(isKept ? claims.lesson : entry?.lesson, of: key, by: isOwners ? .owner : .users, claims: isOwners ? nil : claims)
    }

    /// Updates a topic's entry to match a lesson: without a right answer, there is no entry.
    func remember(_ lesson: UseReport.Lesson?, of key: Int64, topic: Topic) throws {
        // A response that was only preferred to others is not an answer to repeat word for word.
        guard let lesson, let right = lesson.right, lesson.isSaidRight else { return try remove(try entries(of: key).map(\.id)) }
        let origin = lesson.people == 0 ? MemoryEntry.verified : lesson.people == 1 ? "1 person" : "\(lesson.people) people"
        try put(right, in: key, topic: topic, origin: origin, at: lesson.time)
    }

    /// Writes the owner's answer, and updates the topics that it overrules.
    func write(_ answer: String, in key: Int64, topic: Topic, origin: String, at time: Double) throws {
        let wasOwners = try entries(of: key).first?.isOwners == true
        try put(answer, in: key, topic: topic, origin: origin, at: time)
        try close("is_disliked", topic)
        try refresh(key)
        if !wasOwners { try refreshOthers(worded: topic.wording, than: key) }
    }

    /// Refreshes a question in its other shared audiences and conversations.
    func refreshOthers(worded wording: String, than key: Int64) throws {
        for row in try db.rows("SELECT key FROM topic WHERE wording = ? AND user = '' AND key <> ?", [wording, key]) {
            try refresh(try reader(row).value("key"))
        }
    }

    func entry(_ id: MemoryEntry.ID) throws -> MemoryEntry? { try db.row(Self.entries + "WHERE id = ?", [id]).map(entry(in:)) }

    /// The topic of a dispute; nil if there is no dispute of this id.
    func topic(ofDispute id: String) throws -> Topic? {
        try db.row("SELECT * FROM topic WHERE digest = ? AND disputed IS NOT NULL", [id]).map(topic(in:))
    }

    /// A topic's entries, the owner's and the newest first; only a store of an earlier format can have several.
    func entries(of key: Int64) throws -> [MemoryEntry] {
        try db.rows(Self.entries + "WHERE memory.topic = ? ORDER BY is_edited DESC, memory.time DESC, id DESC", [key]).map(entry(in:))
    }

    /// Removes a topic with its entries and statements.
    func delete(_ key: Int64) throws {
        try remove(try entries(of: key).map(\.id))
        try db.run("DELETE FROM topic WHERE key = ?", [key])
    }

    func remove(_ entries: [MemoryEntry.ID]) throws {
        for id in entries {
            try db.run("DELETE FROM memory_words WHERE rowid = ?", [id])
            try db.run("DELETE FROM memory WHERE id = ?", [id])
            changedEntries.insert(id)
        }
    }

    /// Adds an entry's question to the full-text index.
    func index(_ question: String, as id: MemoryEntry.ID) throws {
        try db.run("INSERT INTO memory_words (rowid, question) VALUES (?, ?)", [id, question.withoutNUL])
    }

    /// The text in which the owner's search looks.
    static func folded(_ question: String, _ answer: String) -> String { Wording.folded(question + "\n" + answer) }

    /// Whether an entry of the owner answers a shared topic's requests in its place; a private entry stays, and is passed over when asked.
    private func isOverruled(_ topic: Topic) throws -> Bool {
        try topic.audience.user.isEmpty
            && topic.candidates(for: topic.audience).dropFirst().contains { other in
                try other.format == topic.format && db.row(Self.ownersEntry, [other.digest]) != nil
            }
    }

    private func put(_ answer: String, in key: Int64, topic: Topic, origin: String, at time: Double) throws {
        let (known, onTrial) = (try entries(of: key), MemoryEntry.Standing.onTrial.rawValue)
        let isEdited = [MemoryEntry.edited, MemoryEntry.written].contains(origin)
        try remove(known.dropFirst().map(\.id))
        if let entry = known.first {
            // Another answer has to prove again that it helps.
            try db.run(
                "UPDATE memory SET answer = ?, folded = ?, origin = ?, time = ?, standing = ?, is_edited = ? WHERE id = ?",
                [
                    Data(answer.utf8), Self.folded(entry.question, answer), origin, time,
                    entry.answer == answer && !isEdited ? entry.standing.rawValue : onTrial, isEdited, entry.id,
                ])
            if entry.answer != answer || entry.isOwners != isEdited { changedEntries.insert(entry.id) }
            return try db.run("UPDATE topic SET entry = ?1 WHERE key = ?2 AND entry IS NOT ?1", [entry.id, key])
        }
        // An entry that comes back, after a dispute or an undo, has its old id.
        try db.run(
            """
            INSERT INTO memory (id, topic, question, answer, folded, origin, time, standing, uses, is_edited)
            SELECT entry, key, question, ?, ?, ?, ?, ?, 0, ? FROM topic WHERE key = ?
            """, [Data(answer.utf8), Self.folded(topic.question, answer), origin, time, onTrial, isEdited, key])
        let id = db.lastInsertedRowID
        try db.run("UPDATE topic SET entry = ? WHERE key = ?", [id, key])
        try index(topic.question, as: id)
        if topic.dialogue == nil { try close("is_unanswered", topic) }
        changedEntries.insert(id)
    }

    /// Takes the answers to a question, within its audience, off one of the owner's lists.
    private func close(_ list: String, _ topic: Topic) throws {
        var (sql, values) = ("UPDATE answer SET \(list) = 0 WHERE \(list) AND wording = ?", [topic.wording])
        for (column, value) in [("application", topic.audience.application ?? ""), ("user", topic.audience.user)] where !value.isEmpty {
            sql += " AND \(column) = ?"
            values.append(value)
        }
        try db.run(sql, StatementArguments(values.map(\.databaseValue)))
    }

    private func store(_ lesson: UseReport.Lesson?, of key: Int64, by teacher: Teacher, claims: TopicClaims? = nil) throws {
        let lesson = lesson?.right == nil ? nil : lesson
        // A lesson waits for training from the moment that its answer changes, also if that is back to an earlier one.
        try db.run(
            """
            UPDATE topic SET since = iif(taught IS ?1, since, iif(taught IS NULL, ?2, ?3)), taught = ?1, time = ?3, avoided = ?4,
                certainty = ?5, people = ?6, is_said_right = ?7, teacher = ?8, disputed = ?9, repeated = ?10
            WHERE key = ?11
            """,
            [
                lesson?.right.map { Data($0.utf8) }, lesson?.since, lesson?.time, lesson?.wrong.map { Data($0.utf8) }, lesson?.certainty,
                lesson?.people, lesson?.isSaidRight, (lesson == nil ? .nobody : teacher).rawValue,
                claims.flatMap { $0.isDisputed ? $0.time : nil }, claims.flatMap { $0.isRepeated && teacher == .users ? $0.time : nil },
                key,
            ])
    }

    private static let traces = "SELECT 1 FROM statement WHERE topic = ?1 UNION ALL SELECT 1 FROM replaced WHERE topic = ?1 LIMIT 1"
    private static let ownersEntry = "SELECT 1 FROM topic JOIN memory ON memory.topic = topic.key WHERE digest = ? AND is_edited"
}

// Rows as values.
extension TopicEditor {
    /// The start of a query whose rows `entry(in:)` reads.
    static let entries = """
        SELECT id, memory.question, answer, origin, memory.time, standing, uses, application, user, dialogue, format
        FROM memory JOIN topic ON topic.key = memory.topic\u{20}
        """

    func reader(_ row: Row) -> RowReader { RowReader(row: row, file: file, record: "a record of use") }

    func entry(in row: Row) throws -> MemoryEntry {
        let reader = RowReader(row: row, file: file, record: "an entry of the memory")
        var entry = MemoryEntry(
            id: try reader.value("id"), question: try reader.text("question"), answer: try reader.text("answer"),
            origin: try reader.value("origin"), time: try reader.value("time"), standing: try reader.choice("standing"),
            uses: try reader.value("uses"))
        let user: String = try reader.value("user")
        (entry.application, entry.user) = (try reader.optional("application"), user.isEmpty ? nil : user)
        (entry.dialogue, entry.format) = (try reader.decoded("dialogue"), try reader.optionalText("format"))
        return entry
    }

    func topic(in row: Row) throws -> Topic {
        let reader = reader(row)
        return Topic(
            try reader.text("question"), for: Audience(application: try reader.optional("application"), user: try reader.value("user")),
            dialogue: try reader.decoded("dialogue"), format: try reader.optionalText("format"))
    }

    /// A value as the blob that `RowReader.decoded` reads.
    func json(_ value: some Encodable) throws -> Data { Data(try RecordCoding(file: file).text(of: value, record: "a record of use").utf8) }
}

extension RowReader {
    /// A text of any characters; nil for NULL.
    func optionalText(_ column: String) throws(StoreError) -> String? {
        try optional(column, as: Data.self).map { String(decoding: $0, as: UTF8.self) }
    }

    /// A value that is stored as JSON in a blob; nil for NULL.
    func decoded<Value: Decodable>(_ column: String) throws(StoreError) -> Value? {
        guard let data = try optional(column, as: Data.self) else { return nil }
        do { return try JSONDecoder().decode(Value.self, from: data) } catch { throw damage("\(column) is not valid JSON") }
    }
}

// Statements that run for every answer or feedback are prepared once.
extension Database {
    func run(_ sql: String, _ arguments: StatementArguments = []) throws { try cachedStatement(sql: sql).execute(arguments: arguments) }

    func rows(_ sql: String, _ arguments: StatementArguments = []) throws -> [Row] {
        try Row.fetchAll(try cachedStatement(sql: sql), arguments: arguments)
    }

    func row(_ sql: String, _ arguments: StatementArguments = []) throws -> Row? {
        try Row.fetchOne(try cachedStatement(sql: sql), arguments: arguments)
    }
}

extension Topic {
    /// The digests of the turns of its conversation, by which forgetting finds the conversations that contain a question or an answer.
    var mentions: String { turnDigests.joined(separator: " ") }
}

extension MemoryEntry {
    /// The lesson of an entry that needs no votes.
    fileprivate var lesson: UseReport.Lesson {
        UseReport.Lesson(question: question, right: answer, wrong: nil, certainty: 1, people: 0, time: time)
    }
}

extension String {
    /// The text without NUL characters, at which SQLite's own functions would end it.
    var withoutNUL: String { utf8.contains(0) ? filter { $0 != "\0" } : self }
}
