public import Autodidact
public import Foundation
import SQLiteAccess
import Texts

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

    /// The number of answers without feedback that are kept; older ones are deleted.
    static let mostUnjudged = 100_000
    private static let fileName = "use.sqlite"

    /// Opens the records of the store in an existing folder, and creates them if there are none.
    ///
    /// - Throws: As `RunStore`.
    public init(folder: URL) throws(StoreError) {
        let file = folder.appendingPathComponent(Self.fileName)
        path = file.path
        database = try StoreDatabase(file: file, isExpected: false, format: UseTables.format)
    }

    /// Whether the store in a folder has records of use.
    public static func isThere(in folder: URL) -> Bool {
        FileManager.default.fileExists(atPath: folder.appendingPathComponent(fileName).path)
    }
}

extension UseStore {
    /// Keeps answers; `verdicts` has whether the task's verifier finds the first response of each right, nil if it cannot judge.
    public func add(_ answers: [RecordedAnswer], verdicts: [Bool?] = []) throws(StoreError) {
        try database.write("keep answers") { db in
            let statement = try db.cachedStatement(
                sql: """
                    INSERT OR IGNORE INTO answer
                    (id, time, user, question, responses, weights, confidence, effort, recalled, verified, is_right, system)
                    VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
                    """)
            for (place, answer) in answers.enumerated() {
                let verdict = place < verdicts.count ? verdicts[place] : nil
                let recalled = answer.recalled.map(String.init).joined(separator: " ")
                try statement.execute(arguments: [
                    answer.id, answer.time, answer.user, Data(answer.question.utf8), Data(try JSONEncoder().encode(answer.responses)),
                    answer.weights, answer.confidence, answer.effort?.rawValue, recalled, verdict, verdict,
                    answer.system.map { Data($0.utf8) },
                ])
                for entry in answer.recalled {
                    try db.execute(sql: "UPDATE memory SET uses = uses + 1 WHERE id = ?", arguments: [entry])
                }
            }
            try db.execute(
                sql: """
                    DELETE FROM answer WHERE is_right IS NULL AND key <= (SELECT max(key) FROM answer) - ?
                        AND key NOT IN (SELECT answer FROM feedback)
                    """, arguments: [Self.mostUnjudged])
        }
    }

    /// The answer of this id; nil if there is none.
    public func answer(_ id: RecordedAnswer.ID) throws(StoreError) -> RecordedAnswer? {
        try database.read("find answer \(id.shown)") { db in
            try Row.fetchOne(db, sql: "SELECT * FROM answer WHERE id = ?", arguments: [id]).map(answer)
        }
    }

    /// Stores a user's feedback on a response, replacing that user's earlier feedback on it.
    ///
    /// - Parameter verdicts: The verdicts of the task's verifier; nil for any that it cannot give.
    /// - Returns: False if there is no such answer.
    @discardableResult
    public func add(_ feedback: Feedback, verdicts: FeedbackVerdicts = FeedbackVerdicts()) throws(StoreError) -> Bool {
        try database.write("keep feedback") { db in
            let key = try Int64.fetchOne(db, sql: "SELECT key FROM answer WHERE id = ?", arguments: [feedback.answer])
            guard let key else { return false }
            let (kind, value, text) = feedback.statement.columns
            try db.execute(
                sql: "DELETE FROM feedback WHERE answer = ? AND choice = ? AND user = ?", arguments: [key, feedback.choice, feedback.user])
            try db.execute(
                sql: """
                    INSERT INTO feedback (answer, choice, user, time, kind, value, text, response_verified, text_verified)
                    VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
                    """,
                arguments: [
                    key, feedback.choice, feedback.user, feedback.time, kind, value, text.map { Data($0.utf8) }, verdicts.response,
                    verdicts.correction,
                ])
            if feedback.choice == 0, let isRight = feedback.statement.isRight {
                try db.execute(sql: "UPDATE answer SET is_right = ? WHERE key = ? AND verified IS NULL", arguments: [isRight, key])
            }
            return true
        }
    }

    /// All that people and verifiers say of responses, in the order in which it was said.
    public func statements() throws(StoreError) -> [LessonBook.Statement] {
        try database.read("read feedback") { db in
            var statements = try Row.fetchAll(db, sql: "SELECT * FROM answer WHERE verified IS NOT NULL ORDER BY key").compactMap {
                row -> LessonBook.Statement? in
                let answer = try answer(row)
                guard let response = answer.responses.first else { return nil }
                return LessonBook.Statement(
                    question: answer.question, response: response, user: nil, time: answer.time,
                    isRight: try reader(row).value("verified"))
            }
            let said = try Row.fetchAll(
                db,
                sql: """
                    SELECT answer.*, choice, feedback.user AS speaker, feedback.time AS said, kind, value, text, response_verified,
                        text_verified
                    FROM feedback JOIN answer ON answer.key = feedback.answer ORDER BY feedback.key
                    """)
            for row in said {
                let reader = reader(row)
                let statement = Feedback.Statement(
                    kind: try reader.value("kind"), value: try reader.optional("value"), text: try reader.text("text"))
                guard let statement else { throw reader.damage("its feedback is of no known kind") }
                let answer = try answer(row)
                let feedback = Feedback(
                    on: answer.id, choice: try reader.value("choice"), by: try reader.value("speaker"), at: try reader.value("said"),
                    statement)
                let verdicts = FeedbackVerdicts(
                    response: try reader.optional("response_verified"), correction: try reader.optional("text_verified"))
                statements += feedback.statements(on: answer, verdicts: verdicts)
            }
            return statements.sorted { $0.time < $1.time }
        }
    }

    /// How many answers and statements there are.
    public func counts() throws(StoreError) -> (answers: Int, feedback: Int) {
        try database.read("count answers") { db in
            (
                // Also those that were deleted.
                try Int.fetchOne(db, sql: "SELECT coalesce(max(key), 0) FROM answer") ?? 0,
                try Int.fetchOne(db, sql: "SELECT count(*) FROM feedback") ?? 0
            )
        }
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

    /// Forgets a question: its answers, their feedback, and its memory entry.
    public func forget(_ question: String) throws(StoreError) {
        let wanted = question.collapsingSpace
        try database.write("forget a question") { db in
            for row in try Row.fetchAll(db, sql: "SELECT key, question FROM answer") {
                let reader = reader(row)
                guard try reader.text("question").collapsingSpace == wanted else { continue }
                let key: Int64 = try reader.value("key")
                try db.execute(sql: "DELETE FROM answer WHERE key = ?", arguments: [key])
            }
            try forgetEntry(of: wanted, in: db)
        }
    }

    func reader(_ row: Row) -> RowReader { RowReader(row: row, file: path, record: "an answer") }

    private func answer(_ row: Row) throws(StoreError) -> RecordedAnswer {
        let reader = reader(row)
        let responses: [String]
        do {
            responses = try JSONDecoder().decode([String].self, from: try reader.bytes("responses"))
        } catch {
            throw reader.damage("its responses are not valid JSON")
        }
        let recalled: String = try reader.value("recalled")
        var answer = RecordedAnswer(
            id: try reader.value("id"), time: try reader.value("time"), user: try reader.value("user"),
            question: try reader.text("question"), responses: responses, weights: try reader.value("weights"),
            confidence: try reader.optional("confidence"),
            effort: try reader.optional("effort", as: String.self).flatMap(Effort.init),
            recalled: recalled.split(separator: " ").compactMap { MemoryEntry.ID($0) })
        answer.system = try reader.optional("system", as: Data.self).map { String(decoding: $0, as: UTF8.self) }
        return answer
    }

    /// The system message with which each question begins, by question; only questions that were judged or got feedback.
    public func systemMessages() throws(StoreError) -> [String: String] {
        try database.read("read system messages") { db in
            var messages: [String: String] = [:]
            let sql = """
                SELECT question, system FROM answer
                WHERE system IS NOT NULL AND (verified IS NOT NULL OR key IN (SELECT answer FROM feedback)) ORDER BY key
                """
            for row in try Row.fetchAll(db, sql: sql) {
                let reader = RowReader(row: row, file: database.path, record: "an answer")
                messages[try reader.text("question")] = try reader.text("system")
            }
            return messages
        }
    }
}

extension Feedback.Statement {
    /// Whether the response is said to be right; nil if it is only compared.
    var isRight: Bool? {
        switch self {
        case .verdict(let isRight): isRight
        case .rating(let share): share == 0.5 ? nil : share > 0.5
        case .correction: false
        case .preference: nil
        }
    }

    /// As it is stored.
    fileprivate var columns: (kind: String, value: Double?, text: String?) {
        switch self {
        case .verdict(let isRight): ("verdict", isRight ? 1 : 0, nil)
        case .rating(let share): ("rating", share, nil)
        case .correction(let text): ("correction", nil, text)
        case .preference: ("preference", nil, nil)
        }
    }

    /// As it was stored; nil for a kind that is not known.
    fileprivate init?(kind: String, value: Double?, text: String) {
        switch kind {
        case "verdict": self = .verdict(isRight: value == 1)
        case "rating": self = .rating(value ?? 0.5)
        case "correction": self = .correction(text)
        case "preference": self = .preference
        default: return nil
        }
    }
}

/// The task verifier's verdicts on the response and the correction of some feedback; nil if it cannot judge.
public struct FeedbackVerdicts: Sendable, Hashable {
    /// Whether the response is right that is meant.
    public var response: Bool?
    /// Whether the correction is right.
    public var correction: Bool?

    /// Verdicts as they were given.
    public init(response: Bool? = nil, correction: Bool? = nil) { (self.response, self.correction) = (response, correction) }
}

extension Feedback {
    /// Whether a verifier agrees; nil if it gave no verdict on the response or correction in question.
    package func isConfirmed(by verdicts: FeedbackVerdicts) -> Bool? {
        switch statement {
        case .verdict(let isRight): verdicts.response.map { $0 == isRight }
        case .rating(let share): verdicts.response.map { $0 == (share > 0.5) }
        case .correction: verdicts.correction
        case .preference: nil
        }
    }

    /// The feedback as statements on single responses to the question; the verifier's verdicts take precedence over the user's.
    package func statements(on answer: RecordedAnswer, verdicts: FeedbackVerdicts) -> [LessonBook.Statement] {
        guard answer.responses.indices.contains(choice) else { return [] }
        let meant = answer.responses[choice]
        func says(_ response: String, isRight: Bool, strength: Double = 1, verdict: Bool?) -> LessonBook.Statement {
            .init(
                question: answer.question, response: response, user: verdict == nil ? user : nil, time: time, isRight: verdict ?? isRight,
                strength: verdict == nil ? strength : 1)
        }
        switch statement {
        case .verdict(let isRight): return [says(meant, isRight: isRight, verdict: verdicts.response)]
        case .rating(let share):
            return [says(meant, isRight: share > 0.5, strength: abs(2 * share - 1), verdict: verdicts.response)]
        case .correction(let text):
            let isSame = meant.collapsingSpace == text.collapsingSpace
            return (isSame ? [] : [says(meant, isRight: false, verdict: verdicts.response)])
                + [says(text, isRight: true, verdict: verdicts.correction)]
        // Better than others is not right: half as much.
        case .preference:
            return answer.responses.indices.map { place in
                says(answer.responses[place], isRight: place == choice, strength: 0.5, verdict: place == choice ? verdicts.response : nil)
            }
        }
    }
}
