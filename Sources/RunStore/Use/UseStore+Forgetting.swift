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
            try removeUnusedImages(in: editor.db)
        }
        try database.purge("remove forgotten words")
    }

    /// Notes that a purge is done, in this file and in all others; a later one stays due.
    package func end(_ purge: Purge) throws(StoreError) {
        try edit("end a purge") { try $0.db.run("UPDATE tally SET purged = ?", [purge.number]) }
    }
}

extension TopicEditor {
    /// Makes a purge due.
    func notePurge(ofLessons: Bool) throws {
        try db.run("UPDATE tally SET forgotten = forgotten + 1, forgotten_lesson = iif(?, forgotten + 1, forgotten_lesson)", [ofLessons])
    }
}
