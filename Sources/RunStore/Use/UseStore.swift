public import Autodidact
public import Foundation
import SQLiteAccess

/// The store of a served model's use: answers, users' feedback, memory, and the weights that were served.
///
/// It is beside the runs, in a database of its own: a run that writes large weights holds the lock of the other, and answers must not
/// wait for that.
///
/// ```swift
/// let use = try UseStore(folder: store.folder)
/// let answer = RecordedAnswer(id: "a1", time: 0, user: "ann", question: "6 * 7?", responses: ["41"], weights: "w", confidence: 0.5)
/// try use.add([answer])
/// try use.add(Feedback(on: answer.id, by: "ann", at: 1, .correction("42")))
/// var book = LessonBook()
/// for statement in try use.statements() { book.add(statement) }
/// ```
public struct UseStore: Sendable {
    /// Named in errors.
    let path: String
    let database: StoreDatabase
    /// Receives the entries that a transaction has added, changed or removed, after its commit.
    package var observer: (@Sendable (Set<MemoryEntry.ID>) -> Void)?

    /// The number of answers without feedback that are kept; older ones are deleted.
    static let mostUnjudged = 100_000
    package static let fileName = "use.sqlite"

    /// Opens the records of the store in an existing folder, and creates them if there are none; only their owner may read them.
    ///
    /// - Throws: As `RunStore`.
    public init(folder: URL) throws(StoreError) {
        let file = folder.appendingPathComponent(Self.fileName)
        path = file.path
        database = try StoreDatabase(file: file, isExpected: false, format: UseTables.format)
        try OwnerAccess.restrict(["", "-wal", "-shm"].map { Self.fileName + $0 }, in: folder)
        if images.exists { images.register() }
    }

    /// Whether the store in a folder has records of use.
    public static func isThere(in folder: URL) -> Bool {
        FileManager.default.fileExists(atPath: folder.appendingPathComponent(fileName).path)
    }

    /// Reads one snapshot.
    func read<T>(_ action: String, _ body: (TopicEditor) throws -> T) throws(StoreError) -> T {
        try database.read(action) { db in try body(TopicEditor(db, file: path)) }
    }

    /// Makes one transaction, and reports the entries that it changed.
    func edit<T>(_ action: String, _ body: (TopicEditor) throws -> T) throws(StoreError) -> T {
        let (result, changed) = try database.write(action) { db in
            let editor = TopicEditor(db, file: path)
            return (try body(editor), editor.changedEntries)
        }
        if !changed.isEmpty { observer?(changed) }
        return result
    }
}

/// An answer on its way into the store.
package struct PendingAnswer: Sendable {
    package let answer: RecordedAnswer
    /// Whether it completes an answer of the same id that was stored while it was streamed.
    package let completes: Bool
    /// Whether the task's verifier finds the first response right; nil if it cannot judge.
    package var verdict: Bool?

    package init(_ answer: RecordedAnswer, completes: Bool = false, verdict: Bool? = nil) {
        (self.answer, self.completes, self.verdict) = (answer, completes, verdict)
    }
}

extension UseStore {
    /// Keeps answers; `verdicts` has whether the task's verifier finds the first response of each right, nil if it cannot judge.
    public func add(_ answers: [RecordedAnswer], verdicts: [Bool?] = []) throws(StoreError) {
        try add(answers.enumerated().map { PendingAnswer($1, verdict: $0 < verdicts.count ? verdicts[$0] : nil) }, learning: false)
    }

    /// Keeps answers.
    ///
    /// - Parameter learning: Whether the verifier's verdicts update lessons and memory in the same transaction.
    package func add(_ answers: [PendingAnswer], learning: Bool) throws(StoreError) {
        try edit("keep answers") { editor in
            let newest = "(SELECT coalesce(max(key), 0) FROM answer)"
            let before = try Int.fetchOne(editor.db, sql: "SELECT \(newest)") ?? 0
            try images.keep(answers.flatMap(\.answer.question.images))
            let topics = try answers.flatMap { try editor.add($0.answer, verdict: $0.verdict, completes: $0.completes) }
            if learning { for topic in Set(topics).sorted() { try editor.refresh(topic, reweighing: true) } }
            // Only the answers that have just become too old are looked at.
            try editor.db.run(
                """
                DELETE FROM answer WHERE key > ?1 - ?2 AND key <= \(newest) - ?2 AND is_right IS NULL
                    AND NOT EXISTS (SELECT 1 FROM feedback WHERE feedback.answer = answer.key)
                """, [before, Self.mostUnjudged])
            // Reading all rows takes long, so the images of those answers go with every thousandth.
            if before > Self.mostUnjudged, before / 1_000 != (before + answers.count) / 1_000 { try removeUnusedImages(in: editor.db) }
        }
    }

    /// The answer of this id; nil if there is none.
    public func answer(_ id: RecordedAnswer.ID) throws(StoreError) -> RecordedAnswer? {
        try read("find an answer") { try $0.db.row("SELECT * FROM answer WHERE id = ?", [id]).map($0.answer(in:)) }
    }

    /// The answers that are not known to be wrong, the oldest first.
    package func unrefutedAnswers() throws(StoreError) -> [RecordedAnswer] {
        try read("read the answers") { try $0.db.rows("SELECT * FROM answer WHERE is_right IS NOT 0 ORDER BY key").map($0.answer(in:)) }
    }

    /// The answers that a fallback gave, the oldest first, each with whether it is known to be wrong, and whether it is of the sample.
    ///
    /// A question that a local model has answered since `changedAt` has had its chance of being sampled, and gets no other.
    package func fallbackAnswers(changedAt: Double) throws(StoreError) -> [(answer: RecordedAnswer, isRefuted: Bool, isSampled: Bool)] {
        let sql = """
            SELECT answer.*, is_right IS 0 AS is_refuted, weights = ?2 AND coalesce(first_local > key, 1) AS is_sampled
            FROM answer LEFT JOIN (
                SELECT wording, min(key) AS first_local FROM answer WHERE time >= ?3 AND weights LIKE ?4 GROUP BY wording
            ) USING (wording)
            WHERE weights IN (?1, ?2) ORDER BY key
            """
        return try read("read the answers") { editor in
            try editor.db.rows(sql, [FallbackMarks.relayed, FallbackMarks.sampled, changedAt, FallbackMarks.localPrefix + "%"]).map {
                (try editor.answer(in: $0), try reader($0).value("is_refuted"), try reader($0).value("is_sampled"))
            }
        }
    }

    /// Stores a user's feedback on a response, replacing that user's earlier feedback on it; a thumbs-down leaves a correction.
    ///
    /// - Parameter verdicts: The verdicts of the task's verifier; nil for any that it cannot give.
    /// - Returns: False if there is no such answer.
    @discardableResult
    public func add(_ feedback: Feedback, verdicts: FeedbackVerdicts = FeedbackVerdicts()) throws(StoreError) -> Bool {
        try edit("keep feedback") { try $0.add(feedback, verdicts: verdicts) != nil }
    }

    /// Stores feedback, and updates lessons and memory in the same transaction; returns false if there is no such answer.
    package func learn(from feedback: Feedback, verdicts: FeedbackVerdicts = FeedbackVerdicts()) throws(StoreError) -> Bool {
        try edit("keep feedback") { editor in
            guard let topics = try editor.add(feedback, verdicts: verdicts) else { return false }
            for topic in Set(topics).sorted() { try editor.refresh(topic, reweighing: true) }
            return true
        }
    }

    /// All that people and verifiers say of responses, in the order in which it was said.
    public func statements() throws(StoreError) -> [LessonBook.Statement] {
        try read("read feedback") { editor in
            var statements = try editor.db.rows("SELECT * FROM answer WHERE verified IS NOT NULL ORDER BY key").compactMap { row in
                try editor.answer(in: row).statement(ofVerdict: try reader(row).value("verified"))
            }
            for row in try editor.db.rows("SELECT * FROM feedback ORDER BY key") {
                guard let stored = try editor.db.row("SELECT * FROM answer WHERE key = ?", [row["answer"]]) else { continue }
                let answer = try editor.answer(in: stored), (feedback, verdicts) = try editor.feedback(in: row, on: answer.id)
                statements += feedback.statements(on: answer, verdicts: verdicts)
            }
            return statements.sorted { $0.time < $1.time }
        }
    }

    /// How many answers and statements there are.
    public func counts() throws(StoreError) -> (answers: Int, feedback: Int) {
        let tally = try tally()
        return (tally.answers, tally.feedback)
    }

    /// Whether answers were right that were judged, the newest last.
    public func judged(last count: Int) throws(StoreError) -> [(time: Double, isRight: Bool, weights: String)] {
        try database.read("read verdicts") { db in
            try Row.fetchAll(
                db, sql: "SELECT time, is_right, weights FROM answer WHERE is_right IS NOT NULL ORDER BY key DESC LIMIT ?",
                arguments: [count]
            ).reversed().map { row in
                let reader = reader(row)
                return (try reader.value("time"), try reader.value("is_right"), try reader.value("weights"))
            }
        }
    }

    /// How sure the way of answering was, and whether the answer was right, of the newest answers of an effort that were judged.
    public func certainty(of effort: Effort, last count: Int) throws(StoreError) -> Certainty {
        try database.read("read verdicts") { db in
            let rows = try Row.fetchAll(
                db,
                sql: """
                    SELECT confidence, is_right FROM answer WHERE is_right IS NOT NULL AND confidence IS NOT NULL AND effort = ?
                    ORDER BY key DESC LIMIT ?
                    """, arguments: [effort.rawValue, count])
            return Certainty(
                probabilities: try rows.map { try reader($0).value("confidence") },
                truths: try rows.map { try reader($0).value("is_right") })
        }
    }

    func reader(_ row: Row) -> RowReader { RowReader(row: row, file: path, record: "an answer") }
}
