package import Autodidact
import Foundation
import SQLiteAccess

/// The work that forgetting has left for the disk.
///
/// Freed pages, logs and finished training runs may hold forgotten words.
package struct Purge: Sendable, Hashable {
    /// The number of requests to forget so far.
    package let number: Int
    /// Whether the open round of training may hold the words too.
    package let includesRound: Bool
}

/// Forgetting: first the rows go, in one transaction, and then `purge` removes their traces from the files.
extension UseStore {
    /// Forgets a question in all its spellings: its answers, their feedback, and its memory entry; no word of them stays in the file.
    public func forget(_ question: String) throws(StoreError) {
        let topics = [Inquiry(joined: question).topic, Topic(question, for: Audience(application: Audience.withoutSystem))]
        try edit("forget a question") { editor in for topic in Set(topics) { try Forgetting(editor).forget(topic) } }
        try purge()
    }

    /// Removes the rows of a subject, and notes that a purge is due.
    ///
    /// - Returns: The number of entries that were removed; nil if nothing is known of the subject.
    package func forget(_ subject: Forgettable) throws(StoreError) -> Int? {
        try edit("forget") { editor in
            let (forgetting, count) = (Forgetting(editor), "SELECT entries FROM tally")
            let before = try Int.fetchOne(editor.db, sql: count) ?? 0
            guard try forgetting.forget(subject) else { return nil }
            return before - (try Int.fetchOne(editor.db, sql: count) ?? 0)
        }
    }

    /// The purge that is due; nil if none is.
    package func duePurge() throws(StoreError) -> Purge? {
        try read("read the state of forgetting") { editor in
            try editor.db.row("SELECT forgotten, forgotten_lesson > purged AS lesson FROM tally WHERE forgotten > purged").map {
                Purge(number: try reader($0).value("forgotten"), includesRound: try reader($0).value("lesson"))
            }
        }
    }

    /// Rewrites the database without the rows that were deleted.
    package func purge() throws(StoreError) {
        try edit("remove forgotten words") { editor in
            // The full-text index keeps deleted words until its segments are merged.
            try editor.db.run("INSERT INTO memory_words (memory_words) VALUES ('optimize')")
            let reason = "its error message was removed, since it may quote a forgotten lesson"
            try editor.db.run("UPDATE learning_round SET reason = ? WHERE outcome = 'failed'", [reason])
        }
        try database.purge("remove forgotten words")
    }

    /// Notes that a purge is done, in this file and in all others; a later one stays due.
    package func end(_ purge: Purge) throws(StoreError) {
        try edit("end a purge") { try $0.db.run("UPDATE tally SET purged = ?", [purge.number]) }
    }
}

/// The removal of a question or a user from all rows, with the copies that the memory has spread.
private final class Forgetting {
    private let editor: TopicEditor
    private var db: Database { editor.db }
    /// The digests of the responses that must go, by the digest of the topic whose entry gave them.
    private var responses: [String: Set<String>] = [:]
    /// The texts of those responses, by the entries that may have been shown as examples.
    private var shown: [MemoryEntry.ID: [String]] = [:]
    /// The topics that have lost statements.
    private var touched: Set<Int64> = []
    private var hadLessons = false

    init(_ editor: TopicEditor) { self.editor = editor }

    /// Returns whether anything was known of the subject.
    func forget(_ subject: Forgettable) throws -> Bool {
        switch subject {
        case .entry(let id):
            guard let row = try db.row(TopicEditor.entries + "WHERE id = ?", [id]) else { return false }
            try forget(try editor.entry(in: row).topic)
        case .dispute(let id):
            guard let row = try db.row("SELECT * FROM topic WHERE digest = ? AND disputed IS NOT NULL", [id]) else { return false }
            try forget(try editor.topic(in: row))
        case .question(let wording):
            guard let row = try db.row("SELECT * FROM answer WHERE wording = ? LIMIT 1", [wording]) else { return false }
            try db.run("UPDATE answer SET is_unanswered = 0, is_disliked = 0 WHERE wording = ?", [wording])
            try forget(Topic(try editor.answer(in: row).inquiry.question, for: Audience()), sparingEntries: true)
        case .user(let name): return try forget(user: name)
        }
        return true
    }

    /// Forgets a topic in all formats, and in the conversations and narrower audiences that it answers unless those have own entries.
    func forget(_ topic: Topic, sparingEntries: Bool = false) throws {
        let isSelfContained = SmallTalk.isSelfContained(topic.question)
        func isCovered(_ row: Row) throws -> Bool {
            let reader = editor.reader(row), mentions: String = try reader.value("mentions")
            let audience = Audience(application: try reader.optional("application"), user: try reader.value("user"))
            return audience.including.contains(topic.audience) && (mentions == topic.mentions || topic.dialogue == nil && isSelfContained)
        }
        var spared: Set<String> = []
        for row in try db.rows("SELECT * FROM topic WHERE wording = ?", [topic.wording]) where try isCovered(row) {
            let key: Int64 = try editor.reader(row).value("key")
            if try sparingEntries || editor.topic(in: row).audience != topic.audience, try !editor.entries(of: key).isEmpty {
                spared.insert(try editor.reader(row).value("digest"))
            } else {
                try delete(topic: key)
            }
        }
        for row in try db.rows("SELECT key, topic, application, user, mentions FROM answer WHERE wording = ?", [topic.wording]) {
            if try isCovered(row), !spared.contains(try editor.reader(row).value("topic")) { try delete(answer: row["key"]) }
        }
        // A short message such as "yes" occurs in many conversations that have nothing to do with this one.
        let isTelling = isSelfContained && topic.dialogue == nil && spared.isEmpty
        try finish(within: topic.audience, after: [topic.wording], whateverTheAnswer: isTelling ? topic.wording : nil)
    }

    private func forget(user: String) throws -> Bool {
        // A correction goes even if others have endorsed it, unless another user has written the same.
        let written = """
            SELECT statement.topic, statement.digest AS said, response, topic.digest, entry
            FROM statement JOIN topic ON topic.key = statement.topic
            WHERE is_written AND statement.user = ?1 AND NOT EXISTS (SELECT 1 FROM statement AS other
                WHERE other.topic = statement.topic AND other.digest = statement.digest AND other.is_written AND other.user IS NOT ?1)
                AND NOT EXISTS (SELECT 1 FROM memory WHERE memory.topic = topic.key AND is_edited AND answer = response)
            """
        for row in try db.rows(written, [user]) {
            try condemn(try editor.reader(row).text("response"), of: row)
            try db.run("DELETE FROM statement WHERE topic = ? AND digest = ?", [row["topic"], row["said"]])
            touched.insert(try editor.reader(row).value("topic"))
        }
        let topics = try Int64.fetchAll(db, sql: "SELECT key FROM topic WHERE user = ?", arguments: [user])
        for key in topics { try delete(topic: key) }
        let asked = try db.rows("SELECT key FROM answer WHERE user = ?", [user])
        for row in asked { try delete(answer: row["key"]) }
        let judged = "SELECT topic FROM statement WHERE feedback IN (SELECT key FROM feedback WHERE user = ?)"
        touched.formUnion(try Int64.fetchAll(db, sql: judged, arguments: [user]))
        try db.run("DELETE FROM feedback WHERE user = ?", [user])
        guard db.changesCount > 0 || !topics.isEmpty || !asked.isEmpty else { return false }
        try db.run("DELETE FROM trust WHERE user = ?", [user])
        try db.run("DELETE FROM change WHERE kind = 'distrust' AND subject = ?", [user])
        try finish(within: Audience(), after: [], whateverTheAnswer: nil)
        return true
    }

    /// Removes the copies of the condemned responses and the conversations that contain them, and updates the topics that are left.
    ///
    /// - Parameters:
    ///   - questions: The wordings to which the responses were given.
    ///   - question: The wording of a question that must not stay in any conversation.
    private func finish(within audience: Audience, after questions: Set<String>, whateverTheAnswer question: String?) throws {
        let (questions, said) = (questions.union(try removeCopies()), Set(responses.values.joined()))
        func contains(_ row: Row) throws -> Bool {
            let reader = editor.reader(row), turns = try reader.value("mentions", as: String.self).split(separator: " ").map(String.init)
            let own = Audience(application: try reader.optional("application"), user: try reader.value("user"))
            guard own.including.contains(audience) else { return false }
            return turns.contains { $0 == question } || turns.contains(where: questions.contains) && turns.contains(where: said.contains)
        }
        for table in ["answer", "topic"] {
            for row in try db.rows("SELECT key, application, user, mentions FROM \(table) WHERE mentions <> ''") where try contains(row) {
                try table == "answer" ? delete(answer: row["key"]) : delete(topic: try editor.reader(row).value("key"))
            }
        }
        let orphaned = "SELECT 1 FROM memory WHERE topic = ?1 AND origin = ?2 AND NOT EXISTS (SELECT 1 FROM statement WHERE topic = ?1)"
        for key in touched.sorted() {
            // The owner has edited such an entry's answer, but its question is a user's.
            try db.row(orphaned, [key, MemoryEntry.edited]) == nil ? editor.refresh(key) : editor.delete(key)
        }
        try db.run(
            """
            DELETE FROM context WHERE NOT EXISTS (SELECT 1 FROM answer WHERE answer.context = context.digest)
                AND NOT EXISTS (SELECT 1 FROM topic WHERE topic.context = context.digest)
            """)
        let sql = "UPDATE tally SET forgotten = forgotten + 1, forgotten_lesson = iif(?, forgotten + 1, forgotten_lesson)"
        try db.run(sql, [hadLessons || !touched.isEmpty])
    }

    /// Removes the condemned responses from the answers that repeated them, and returns the wordings of those answers' questions.
    ///
    /// A correction of such an answer is its author's own, and stays.
    private func removeCopies() throws -> Set<String> {
        var wordings: Set<String> = []
        for row in responses.isEmpty ? [] : try db.rows("SELECT key, wording, source, recalled FROM answer WHERE recalled <> ''") {
            let reader = editor.reader(row), condemned = responses[try reader.optional("source") ?? ""] ?? []
            let texts = try reader.value("recalled", as: String.self).split(separator: " ").flatMap {
                Int64($0).flatMap { shown[$0] } ?? []
            }
            guard !condemned.isEmpty || !texts.isEmpty, let stored = try db.row("SELECT * FROM answer WHERE key = ?", [row["key"]]) else {
                continue
            }
            let answer = try editor.answer(in: stored)
            let copies = answer.responses.filter { condemned.contains(Topic.digest(ofResponse: $0)) || texts.contains(where: $0.contains) }
            guard !copies.isEmpty else { continue }
            wordings.insert(try reader.value("wording"))
            responses[answer.id] = Set(copies.map(Topic.digest(ofResponse:)))
            try touch(topicsOf: row["key"])
            try db.run("DELETE FROM statement WHERE answer = ? AND NOT is_written", [row["key"]])
            try db.run(
                "UPDATE answer SET responses = ? WHERE key = ?", [try TopicEditor.json(answer.withoutResponses.responses), row["key"]])
            try db.run("DELETE FROM answer WHERE key = ?1 AND NOT EXISTS (SELECT 1 FROM statement WHERE answer = ?1)", [row["key"]])
        }
        return wordings
    }

    /// Marks a response of the topic in a row for removal.
    private func condemn(_ response: String, of topic: Row) throws {
        let reader = editor.reader(topic)
        responses[try reader.value("digest"), default: []].insert(Topic.digest(ofResponse: response))
        if let entry: Int64 = try reader.optional("entry") { shown[entry, default: []].append(response) }
    }

    private func delete(topic key: Int64) throws {
        guard let row = try db.row("SELECT * FROM topic WHERE key = ?", [key]) else { return }
        let sql = """
            SELECT response FROM statement WHERE topic = ?1 AND is_for UNION SELECT answer FROM memory WHERE topic = ?1
            UNION SELECT CAST(value AS BLOB) FROM answer, json_each(CAST(responses AS TEXT)) WHERE source = ?2 AND value <> ''
            """
        for given in try db.rows(sql, [key, row["digest"]]) { try condemn(try editor.reader(given).text("response"), of: row) }
        try editor.delete(key)
        hadLessons = true
    }

    private func delete(answer key: DatabaseValue?) throws {
        try touch(topicsOf: key)
        try db.run("DELETE FROM answer WHERE key = ?", [key])
    }

    private func touch(topicsOf answer: DatabaseValue?) throws {
        touched.formUnion(
            try db.rows("SELECT topic FROM statement WHERE answer = ?", [answer]).map { try editor.reader($0).value("topic") })
    }
}
