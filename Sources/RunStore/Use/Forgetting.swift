import Autodidact
import Foundation
import SQLiteAccess

/// The removal of a question or a user from all rows, with the copies that the memory has spread.
final class Forgetting {
    private let editor: TopicEditor
    private var db: Database { editor.db }
    /// The digests of the responses that must go, by the digest of the topic whose entry gave them.
    private var condemned: [String: Set<String>] = [:]
    /// The texts of those responses, by the entries that may have been shown as examples.
    private var shown: [MemoryEntry.ID: [String]] = [:]
    /// The digests of the questions and responses of the answers that repeated them.
    private var copied = (questions: Set<String>(), responses: Set<String>())
    /// The topics that have lost statements.
    private var touched: Set<Int64> = []
    private var hadLessons = false

    init(_ editor: TopicEditor) { self.editor = editor }

    /// Returns whether anything was known of the subject.
    func forget(_ subject: Forgettable) throws -> Bool {
        switch subject {
        case .entry(let id):
            guard let entry = try editor.entry(id) else { return false }
            try forget(entry.topic)
        case .dispute(let id):
            guard let topic = try editor.topic(ofDispute: id) else { return false }
            try forget(topic)
        case .question(let wording):
            guard let row = try db.row("SELECT * FROM answer WHERE wording = ? LIMIT 1", [wording]) else { return false }
            try db.run("UPDATE answer SET is_unanswered = 0, is_disliked = 0 WHERE wording = ?", [wording])
            try forget(Topic(try editor.answer(in: row).inquiry.question, for: Audience()), sparingEntries: true)
        case .user(let name): return try forget(user: name)
        }
        return true
    }

    /// Forgets a topic in all formats, conversations and audiences that it answers.
    ///
    /// In a narrower audience, private entries and those that the owner wrote stay. So do the entries of a message such as "yes" in other
    /// conversations, where it means something else.
    func forget(_ topic: Topic, sparingEntries: Bool = false) throws {
        let isGeneral = topic.dialogue == nil && SmallTalk.isSelfContained(topic.question)
        func isCovered(_ row: Row) throws -> Bool {
            try isWithin(topic.audience, row) && (topic.dialogue == nil || editor.reader(row).value("mentions") == topic.mentions)
        }
        var spared: Set<String> = []
        for row in try db.rows("SELECT * FROM topic WHERE wording = ?", [topic.wording]) where try isCovered(row) {
            let (key, other) = (try editor.reader(row).value("key", as: Int64.self), try editor.topic(in: row))
            let isOwn = other.audience == topic.audience, isSame = other.mentions == topic.mentions || isGeneral
            if let entry = try editor.entries(of: key).first,
                sparingEntries || !isSame || !isOwn && (entry.user != nil || entry.origin == MemoryEntry.written)
            {
                spared.insert(other.digest)
            } else {
                try delete(topic: key)
            }
        }
        for row in try db.rows("SELECT * FROM answer WHERE wording = ?", [topic.wording]) where try isCovered(row) {
            guard !spared.contains(try editor.reader(row).value("topic")) else { continue }
            // Later turns repeat the response, which may repeat the question.
            copied.responses.formUnion(try editor.answer(in: row).responses.map(Topic.digest(ofResponse:)))
            try delete(answer: row["key"])
        }
        copied.questions.insert(topic.wording)
        try finish(within: topic.audience, question: topic.dialogue == nil ? topic.wording : nil)
    }

    private func forget(user: String) throws -> Bool {
        try condemnCorrections(of: user)
        let topics = try Int64.fetchAll(db, sql: "SELECT key FROM topic WHERE user = ?", arguments: [user])
        for key in topics { try delete(topic: key) }
        let asked = try db.rows("SELECT key FROM answer WHERE user = ?", [user])
        for row in asked { try delete(answer: row["key"]) }
        let judged = "SELECT topic FROM statement WHERE feedback IN (SELECT key FROM feedback WHERE user = ?)"
        touched.formUnion(try Int64.fetchAll(db, sql: judged, arguments: [user]))
        try db.run("DELETE FROM feedback WHERE user = ?", [user])
        guard db.changesCount > 0 || !topics.isEmpty || !asked.isEmpty else { return false }
        for table in ["trust", "correction"] { try db.run("DELETE FROM \(table) WHERE user = ?", [user]) }
        try db.run("DELETE FROM change WHERE kind = 'distrust' AND subject = ?", [user])
        // A question that nobody else has asked is the user's text, even if the owner has edited its answer.
        let isOthersToo = """
            SELECT 1 FROM memory WHERE topic = ?1 AND origin = ?2
            UNION ALL SELECT 1 FROM replaced WHERE topic = ?1
            UNION ALL SELECT 1 FROM topic JOIN statement ON statement.topic = topic.key JOIN answer ON answer.key = statement.answer
                WHERE topic.key = ?1 AND answer.wording = topic.wording
            UNION ALL SELECT 1 FROM topic JOIN answer ON answer.source = topic.digest
                WHERE topic.key = ?1 AND answer.wording = topic.wording
            LIMIT 1
            """
        for key in touched.sorted() where try db.row(isOthersToo, [key, MemoryEntry.written]) == nil { try delete(topic: key) }
        try finish(within: Audience(), question: nil)
        return true
    }

    /// Condemns the corrections by a user and of that user's answers, even if others liked them, unless another has written the same.
    private func condemnCorrections(of user: String) throws {
        let sql = """
            WITH all_of (topic, digest, is_own) AS NOT MATERIALIZED (
                SELECT correction.topic, digest, ?1 IN (correction.user, answer.user)
                FROM correction JOIN answer ON key = correction.answer)
            SELECT DISTINCT own.digest AS said, topic.key, topic.digest, entry FROM all_of AS own JOIN topic ON topic.digest = own.topic
            WHERE is_own AND NOT EXISTS (SELECT 1 FROM all_of WHERE topic = own.topic AND digest = own.digest AND NOT is_own)
            """
        for row in try db.rows(sql, [user]) {
            let reader = editor.reader(row), (key, said): (Int64, String) = (try reader.value("key"), try reader.value("said"))
            if try editor.entries(of: key).contains(where: { $0.isOwners && Topic.digest(ofResponse: $0.answer) == said }) { continue }
            condemned[try reader.value("digest"), default: []].insert(said)
            let stated = "FROM statement WHERE topic = ? AND digest = ?"
            if let text = try db.row("SELECT response " + stated, [key, said]) {
                try condemn(try editor.reader(text).text("response"), of: row)
            }
            try db.run("DELETE " + stated, [key, said])
            touched.insert(key)
        }
    }

    /// Removes the copies of the condemned responses, also from other conversations, and updates the topics that are left.
    ///
    /// - Parameter question: The wording of a question that must not stay in any conversation of the audience.
    private func finish(within audience: Audience, question: String?) throws {
        try removeCopies()
        let responses = copied.responses.union(condemned.values.joined())
        for (table, column) in [("answer", "turns"), ("topic", "dialogue")] {
            for row in try db.rows("SELECT key, application, user, mentions FROM \(table) WHERE mentions <> ''") {
                let mentions = try editor.reader(row).value("mentions", as: String.self).split(separator: " ").map(String.init)
                let exchanges = zip(mentions, mentions.dropFirst()).filter { copied.questions.contains($0) && responses.contains($1) }
                let gone = Set(exchanges.flatMap { [$0, $1] } + mentions.dropLast().filter { $0 == question })
                guard !gone.isEmpty, try isWithin(audience, row) else { continue }
                try redact(gone, in: column, of: table, at: row["key"])
                if table == "answer" { try removeEchoes(at: row["key"]) }
            }
        }
        for key in touched.sorted() { try editor.refresh(key) }
        try db.run(
            """
            DELETE FROM context WHERE NOT EXISTS (SELECT 1 FROM answer WHERE answer.context = context.digest)
                AND NOT EXISTS (SELECT 1 FROM topic WHERE topic.context = context.digest)
            """)
        try editor.notePurge(ofLessons: hadLessons || !touched.isEmpty)
    }

    /// Removes the words of some turns from a stored conversation; its own question and its entry stay.
    private func redact(_ digests: Set<String>, in column: String, of table: String, at key: DatabaseValue?) throws {
        guard let row = try db.row("SELECT \(column) FROM \(table) WHERE key = ?", [key]),
            let turns: [ConversationTurn] = try editor.reader(row).decoded(column)
        else { return }
        let question = turns.lastIndex { $0.speaker == .user }
        let redacted = turns.indices.map { $0 != question && digests.contains(turns[$0].digest) ? turns[$0].forgotten : turns[$0] }
        try db.run("UPDATE \(table) SET \(column) = ? WHERE key = ?", [try editor.json(redacted), key])
        hadLessons = hadLessons || table == "topic"
    }

    /// Empties the responses of a later turn if they repeat a condemned one, unless a user has called them right.
    private func removeEchoes(at key: DatabaseValue?) throws {
        let sql =
            "SELECT * FROM answer WHERE key = ?1 AND NOT EXISTS (SELECT 1 FROM statement WHERE answer = ?1 AND is_for AND NOT is_written)"
        guard let answer = try db.row(sql, [key]).map(editor.answer(in:)),
            answer.responses.contains(where: { shown.values.joined().contains(where: $0.contains) })
        else { return }
        try removeResponses(of: answer, at: key)
    }

    /// Empties an answer's responses, and removes the statements on them.
    private func removeResponses(of answer: RecordedAnswer, at key: DatabaseValue?) throws {
        try touch(topicsOf: key)
        try db.run("DELETE FROM statement WHERE answer = ? AND NOT is_written", [key])
        try db.run("UPDATE answer SET responses = ? WHERE key = ?", [try editor.json(answer.withoutResponses.responses), key])
    }

    /// Removes the condemned responses from the answers that repeated them; a correction of such an answer is its author's own, and stays.
    private func removeCopies() throws {
        // An answer that others have taught without the memory's help, such as a label, is no copy of one example.
        let isTaughtElsewhere =
            "SELECT 1 FROM statement JOIN answer ON answer.key = statement.answer WHERE digest = ? AND is_for AND recalled = ''"
        let common = try Set(shown.values.joined()).filter {
            try db.row(isTaughtElsewhere + " LIMIT 1", [Topic.digest(ofResponse: $0)]) != nil
        }
        for row in condemned.isEmpty ? [] : try db.rows("SELECT key, wording, source, recalled FROM answer WHERE recalled <> ''") {
            let reader = editor.reader(row), digests = condemned[try reader.optional("source") ?? ""] ?? []
            let examples = try reader.value("recalled", as: String.self).split(separator: " ").compactMap { MemoryEntry.ID($0) }
            let texts = examples.flatMap { shown[$0] ?? [] }.filter { !common.contains($0) }
            guard !digests.isEmpty || !texts.isEmpty, let stored = try db.row("SELECT * FROM answer WHERE key = ?", [row["key"]]) else {
                continue
            }
            let answer = try editor.answer(in: stored)
            let copies = answer.responses.filter { digests.contains(Topic.digest(ofResponse: $0)) || texts.contains(where: $0.contains) }
            guard !copies.isEmpty else { continue }
            copied.questions.insert(try reader.value("wording"))
            copied.responses.formUnion(copies.map(Topic.digest(ofResponse:)))
            try removeResponses(of: answer, at: row["key"])
            try db.run("DELETE FROM answer WHERE key = ?1 AND NOT EXISTS (SELECT 1 FROM statement WHERE answer = ?1)", [row["key"]])
        }
    }

    /// Whether the asker of an answer, or the audience of a topic, belongs to an audience.
    private func isWithin(_ audience: Audience, _ row: Row) throws -> Bool {
        let reader = editor.reader(row)
        return Audience(application: try reader.optional("application"), user: try reader.value("user")).including.contains(audience)
    }

    /// Marks a response of the topic in a row for removal.
    private func condemn(_ response: String, of topic: Row) throws {
        let reader = editor.reader(topic)
        condemned[try reader.value("digest"), default: []].insert(Topic.digest(ofResponse: response))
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
