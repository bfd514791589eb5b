public import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The memory: questions with right answers, found by their words.
///
/// A question that is given as one text has the form of `RecordedAnswer.question`.
extension UseStore {
    /// So many entries are ranked at most to find those like a question.
    private static let mostRanked = 500

    /// Updates a question's memory entry to match its lesson: without a right answer, there is no entry.
    ///
    /// An entry that a user has edited by hand stays as it is.
    public func remember(_ lesson: UseReport.Lesson?, of question: String) throws(StoreError) {
        try remember([question: lesson])
    }

    /// The same for several questions, in one step.
    public func remember(_ lessons: [String: UseReport.Lesson?]) throws(StoreError) {
        try edit("remember lessons") { editor in
            for (question, lesson) in lessons.sorted(by: { $0.key < $1.key }) {
                let topic = Inquiry(joined: question).topic, key = try editor.key(of: topic, isJoined: true)
                if try editor.entries(of: key).first?.isOwners != true { try editor.remember(lesson, of: key, topic: topic) }
            }
        }
    }

    /// The entry of this very question, then others that share words with it, the most alike first; of all applications and users.
    ///
    /// - Parameter turn: When people began to want other answers; then the others are only those that have helped with like questions and
    ///   still hold. Nil for all.
    public func entries(like question: String, atMost count: Int, helpfulSince turn: Double? = nil) throws(StoreError) -> [MemoryEntry] {
        let topic = Inquiry(joined: question).topic
        return try read("search the memory") { editor in
            let own = try editor.key(ofDigest: topic.digest).map(editor.entries(of:)) ?? []
            let others = try alike(
                topic, in: editor, atMost: count,
                where: "(?3 IS NULL OR standing = 'admitted' AND (memory.time > ?3 OR is_edited OR origin = ?4)) AND digest <> ?5",
                [turn, MemoryEntry.verified, topic.digest])
            return Array((own + others).prefix(count))
        }
    }

    /// The entries that may answer a topic for an asker: the owner's first, and of those and the others the most specific first.
    ///
    /// - Parameters:
    ///   - joined: The topic under which an earlier format would have filed the request, if that is another.
    ///   - isPrivate: Whether an entry that users taught their whole application serves only those users.
    package func entries(answering topic: Topic, for asker: Audience, joined: Topic? = nil, isPrivate: Bool) throws(StoreError)
        -> [MemoryEntry]
    {
        try read("search the memory") { editor in
            let sql = "SELECT key FROM topic WHERE digest = ? AND is_joined >= ?"
            let wanted = topic.candidates(for: asker).map { ($0, false) } + [joined].compactMap { $0.map { ($0, true) } }
            var found: [MemoryEntry] = []
            for (place, (candidate, isJoined)) in wanted.enumerated() {
                guard let key: Int64 = try editor.db.row(sql, [candidate.digest, isJoined]).map({ try reader($0).value("key") }) else {
                    continue
                }
                let entries = try editor.entries(of: key), spelled = topic.question.collapsingSpace
                guard let entry = entries.first(where: { $0.isOwners || $0.question.collapsingSpace == spelled }) ?? entries.first else {
                    continue
                }
                if !entry.isOwners {
                    let support = "SELECT 1 FROM statement WHERE user = ? AND topic = ? AND set_aside IS NULL AND is_for = 1 AND digest = ?"
                    if isPrivate, entry.user == nil,
                        try asker.user.isEmpty || editor.db.row(support, [asker.user, key, Topic.digest(ofResponse: entry.answer)]) == nil
                    {
                        continue
                    }
                    if place > 0, try editor.isRejected(entry.answer, for: topic) { continue }
                }
                found.append(entry)
            }
            return found.filter(\.isOwners) + found.filter { !$0.isOwners }
        }
    }

    /// Whether users have called a response wrong for a topic, or dispute the topic.
    package func isRejected(_ response: String, for topic: Topic) throws(StoreError) -> Bool {
        try read("read feedback") { try $0.isRejected(response, for: topic) }
    }

    /// The entries of an asker's audiences that share words with a question and may be examples, the most alike first.
    ///
    /// - Parameter isPrivate: Whether entries that users taught their whole application are left out.
    package func examples(like topic: Topic, for asker: Audience, isPrivate: Bool, atMost count: Int) throws(StoreError) -> [MemoryEntry] {
        try read("search the memory") { editor in
            try alike(
                topic, in: editor, atMost: count,
                where: """
                    (application IS NULL OR application = ?3) AND user IN ('', ?4) AND (is_edited OR user <> '' OR NOT ?5)
                        AND dialogue IS NULL AND format IS ?6 AND NOT is_joined AND wording <> ?7
                    """, [asker.application, asker.user, isPrivate, topic.format.map { Data($0.utf8) }, topic.wording])
        }
    }

    /// Whether an entry was stored in one text with its system message, and so must never be shown as an example.
    package func isJoined(_ id: MemoryEntry.ID) throws(StoreError) -> Bool {
        try read("read the memory") {
            try $0.db.row("SELECT 1 FROM memory JOIN topic ON key = memory.topic WHERE id = ? AND is_joined", [id]) != nil
        }
    }

    /// - Parameter condition: SQL whose parameters, from `?3` on, are `values`.
    private func alike(
        _ topic: Topic, in editor: TopicEditor, atMost count: Int, where condition: String, _ values: [(any DatabaseValueConvertible)?]
    ) throws -> [MemoryEntry] {
        let words = try telling(Self.words(of: topic.question), in: editor)
        if words.isEmpty { return [] }
        let sql = """
            \(TopicEditor.entries) JOIN memory_words ON memory_words.rowid = memory.id
            WHERE memory_words MATCH ?1 AND \(condition) ORDER BY rank, memory.id DESC LIMIT ?2
            """
        let arguments = [words.joined(separator: " OR "), count] + values
        return try editor.db.rows(sql, StatementArguments(arguments.map { $0?.databaseValue ?? .null })).map(editor.entry(in:))
    }

    /// The different words of a text, as the index is asked for them: quoted, a word has no meaning for it beyond itself.
    private static func words(of text: String) -> [String] {
        Set(text.lowercased().split { !$0.isLetter && !$0.isNumber }.prefix(64)).sorted().map { "\"\($0)\"" }
    }

    /// The rarest of some words, as many as occur in few enough entries: common ones carry no information, and would take long to rank.
    private func telling(_ words: [String], in editor: TopicEditor) throws -> [String] {
        let sql = "SELECT count(*) AS count FROM (SELECT 1 FROM memory_words WHERE memory_words MATCH ? LIMIT ?)"
        let counts = try words.map { word in
            (word, try editor.db.row(sql, [word, Self.mostRanked + 1]).map { try reader($0).value("count", as: Int.self) } ?? 0)
        }
        var room = Self.mostRanked
        return counts.sorted { ($0.1, $0.0) < ($1.1, $1.0) }.prefix {
            room -= $0.1
            return room >= 0
        }.map(\.0)
    }

    /// The entries that changed last first.
    public func entries(last count: Int) throws(StoreError) -> [MemoryEntry] {
        try entries("ORDER BY memory.time DESC, id DESC LIMIT ?", [count])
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
        var conditions = isOnTrial ? [("standing = ?", MemoryEntry.Standing.onTrial.rawValue)] : []
        if let words {
            let parts = words.split { $0.isWhitespace || $0.isPunctuation && !$0.isASCII }
            // The index knows only words between spaces.
            let unspaced = parts.filter { $0.unicodeScalars.contains(where: Wording.isUnspaced) }
            let wanted = Self.words(of: parts.filter { !unspaced.contains($0) }.joined(separator: " "))
            if wanted.isEmpty && unspaced.isEmpty { return [] }
            conditions += unspaced.prefix(16).map {
                ("instr(CAST(question AS TEXT), ?)", $0.trimmingCharacters(in: .punctuationCharacters))
            }
            if !wanted.isEmpty {
                conditions.append(("id IN (SELECT rowid FROM memory_words WHERE memory_words MATCH ?)", wanted.joined(separator: " ")))
            }
        }
        return try entries(last: count, before: earlier, where: conditions)
    }

    /// The entries whose question or answer contains every word of a text, in any case; the newest first.
    package func entries(last count: Int, before earlier: MemoryEntry.ID?, containing text: String) throws(StoreError) -> [MemoryEntry] {
        let words = Wording.folded(text).split(whereSeparator: \.isWhitespace).map { $0.trimmingCharacters(in: .punctuationCharacters) }
        return try entries(last: count, before: earlier, where: words.prefix(16).map { ("instr(folded, ?)", $0) })
    }

    /// Some entries, the oldest first.
    package func entries(first count: Int, after later: MemoryEntry.ID) throws(StoreError) -> [MemoryEntry] {
        try entries("WHERE id > ? ORDER BY id LIMIT ?", [later, count])
    }

    /// Puts all entries on trial again, because the weights have changed.
    public func tryMemoryAgain() throws(StoreError) {
        try edit("try the memory again") {
            try $0.db.run("UPDATE memory SET standing = ?1 WHERE standing <> ?1", [MemoryEntry.Standing.onTrial.rawValue])
        }
    }

    /// The entries whose answers a user has written by hand.
    public func editedEntries() throws(StoreError) -> [MemoryEntry] { try entries("WHERE is_edited ORDER BY id", []) }

    /// The entry of this number; nil if there is none.
    public func entry(_ id: MemoryEntry.ID) throws(StoreError) -> MemoryEntry? { try read("read the memory") { try $0.entry(id) } }

    /// Puts another answer in an entry's place, which no feedback changes from then on; false if there is no such entry.
    public func overwrite(_ id: MemoryEntry.ID, with answer: String, at time: Double) throws(StoreError) -> Bool {
        try edit("overwrite an entry") { editor in
            guard let entry = try editor.entry(id) else { return false }
            let key = try editor.key(of: entry.topic), origin = entry.origin == MemoryEntry.written ? entry.origin : MemoryEntry.edited
            try editor.remove(try editor.entries(of: key).map(\.id).filter { $0 != id })
            try editor.write(answer, in: key, topic: entry.topic, origin: origin, at: time)
            return true
        }
    }

    /// Notes whether an entry has helped with questions that it was not made from.
    public func judge(_ id: MemoryEntry.ID, _ standing: MemoryEntry.Standing) throws(StoreError) {
        try edit("judge an entry") { try $0.db.run("UPDATE memory SET standing = ? WHERE id = ?", [standing.rawValue, id]) }
    }

    private func entries(last count: Int, before earlier: MemoryEntry.ID?, where conditions: [(String, String)]) throws(StoreError)
        -> [MemoryEntry]
    {
        let values = [(earlier ?? .max).databaseValue] + conditions.map(\.1.databaseValue) + [count.databaseValue]
        return try entries("WHERE id < ? \(conditions.map { "AND \($0.0) " }.joined())ORDER BY id DESC LIMIT ?", StatementArguments(values))
    }

    private func entries(_ rest: String, _ arguments: StatementArguments) throws(StoreError) -> [MemoryEntry] {
        try read("read the memory") { try $0.db.rows(TopicEditor.entries + rest, arguments).map($0.entry(in:)) }
    }
}

/// The embeddings of the entries' questions.
extension UseStore {
    /// Sets the encoder whose embeddings are kept, and removes those of another.
    package func keepEmbeddings(of encoder: String) throws(StoreError) {
        try edit("change the sentence encoder") { editor in
            try editor.db.run("UPDATE tally SET encoder = ?1 WHERE encoder IS NOT ?1", [encoder])
            if editor.db.changesCount > 0 { try editor.db.run("DELETE FROM embedding") }
        }
    }

    /// Returns the entries with these ids that still exist, each with its embedding if it has one.
    package func embeddedEntries(_ ids: [MemoryEntry.ID]) throws(StoreError) -> [(entry: MemoryEntry, vector: [Float]?)] {
        try read("read embeddings") { editor in
            try ids.compactMap { id in
                guard let entry = try editor.entry(id) else { return nil }
                let stored = try editor.db.row("SELECT vector FROM embedding WHERE entry = ?", [id])
                return (entry, try stored.flatMap { NumberBlob.floats(try reader($0).bytes("vector")) })
            }
        }
    }

    /// Keeps the embeddings of those entries that still exist.
    package func keep(_ embeddings: [MemoryEntry.ID: [Float]]) throws(StoreError) {
        try edit("keep embeddings") { editor in
            for (id, vector) in embeddings {
                try editor.db.run("INSERT OR REPLACE INTO embedding SELECT id, ? FROM memory WHERE id = ?", [NumberBlob.data(vector), id])
            }
        }
    }

    /// The ids of the entries with an embedding, or without one.
    package func entryIDs(embedded: Bool) throws(StoreError) -> [MemoryEntry.ID] {
        try read("read embeddings") { editor in
            let sql = "SELECT id FROM memory WHERE EXISTS (SELECT 1 FROM embedding WHERE entry = id) = ? ORDER BY id"
            return try Int64.fetchAll(editor.db, sql: sql, arguments: [embedded])
        }
    }
}

extension TopicEditor {
    fileprivate func isRejected(_ response: String, for topic: Topic) throws -> Bool {
        guard let key = try key(ofDigest: topic.digest) else { return false }
        let sql = """
            SELECT 1 FROM topic WHERE key = ?1 AND (disputed IS NOT NULL OR 0 > (
                SELECT total(iif(is_for, strength, -strength))
                FROM (SELECT * FROM statement WHERE topic = ?1 AND digest = ?2 AND set_aside IS NULL ORDER BY time DESC LIMIT 32)))
            """
        return try db.row(sql, [key, Topic.digest(ofResponse: response)]) != nil
    }
}
