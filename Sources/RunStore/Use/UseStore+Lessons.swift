package import Autodidact
import Foundation
import SQLiteAccess

/// The counts of a store's use.
package struct UseTally: Sendable, Hashable {
    /// All answers so far, also those that were deleted.
    package let answers: Int
    package let feedback: Int
    package let entries: Int
    package let disputed: Int
    /// The lessons that may train the weights, and those of them that no run has learned yet.
    package let lessons: Int
    package let waiting: Int
    /// The changes that wait for the owner's word.
    package let proposals: Int
}

/// A lesson as a conversation with its right answer.
package struct ConversationLesson: Sendable, Hashable {
    package let conversation: AskedConversation
    /// The answer, with its tool calls in the tagged form.
    package let answer: String
    /// The probability that the answer is right.
    package let certainty: Double

    package init(_ conversation: AskedConversation, answer: String, certainty: Double) {
        (self.conversation, self.answer, self.certainty) = (conversation, answer, certainty)
    }
}

/// A lesson with the topic that it belongs to.
package struct TopicLesson: Sendable, Hashable {
    /// The identity of a lesson without its words.
    package struct Source: Sendable, Hashable, Codable {
        /// As `Topic.digest` and `Topic.wording`.
        package let topic: String, wording: String
        /// The digest of its conversation and its answer.
        package let content: String
        /// Its entry in the memory, if it has one.
        package let entry: MemoryEntry.ID?
    }

    package let lesson: ConversationLesson
    /// The id of its application; nil if it is for everybody.
    package let application: String?
    package let source: Source
    /// As `Inquiry.format`.
    package var format: String?
}

/// The lessons, and the questions that wait for the owner.
extension UseStore {
    package func tally() throws(StoreError) -> UseTally {
        try read("count answers") { editor in
            let sql = """
                SELECT *, (SELECT coalesce(max(seq), 0) FROM sqlite_sequence WHERE name = 'answer') AS answers,
                    (SELECT count(*) FROM change WHERE state = 'proposed') AS proposals
                FROM tally
                """
            guard let reader = try editor.db.row(sql).map(editor.reader) else {
                throw StoreError.damagedRecord(file: path, record: "the counts", reason: "they are missing")
            }
            return UseTally(
                answers: try reader.value("answers"), feedback: try reader.value("feedback"), entries: try reader.value("entries"),
                disputed: try reader.value("disputed"), lessons: try reader.value("lessons"), waiting: try reader.value("waiting"),
                proposals: try reader.value("proposals"))
        }
    }

    /// Sets whether only the owner's entries may train the weights, or also the feedback that users gave to a whole application.
    ///
    /// - Returns: Whether that has just excluded users' feedback; an open round is then due to be abandoned.
    @discardableResult
    package func train(onlyOnOwnersEntries: Bool) throws(StoreError) -> Bool {
        let least: TopicEditor.Teacher = onlyOnOwnersEntries ? .owner : .users
        return try edit("choose the lessons") { editor in
            try editor.db.run("UPDATE tally SET least_teacher = ?1 WHERE least_teacher <> ?1", [least.rawValue])
            let excludes = onlyOnOwnersEntries && editor.db.changesCount > 0
            if excludes, try editor.db.row("SELECT 1 FROM learning_round WHERE closed IS NULL") != nil {
                try editor.notePurge(ofLessons: true)
            }
            return excludes
        }
    }

    /// The lessons that changed last first, private ones too.
    package func lessons(last count: Int) throws(StoreError) -> [UseReport.Lesson] {
        try read("read lessons") { editor in
            try editor.db.rows("SELECT * FROM topic WHERE taught IS NOT NULL ORDER BY time DESC LIMIT ?", [count]).map { row in
                let reader = editor.reader(row)
                return UseReport.Lesson(
                    question: try reader.text("question"), right: try reader.text("taught"), wrong: try reader.optionalText("avoided"),
                    certainty: try reader.value("certainty"), people: try reader.value("people"), time: try reader.value("time"),
                    since: try reader.value("since"), isSaidRight: try reader.value("is_said_right"))
            }
        }
    }

    /// The newest lessons that may train the weights, the oldest first, each in the conversation in which it was served.
    ///
    /// Users' lessons are weighed with their present reliability. A lesson is left out if its system message is unknown, or if a
    /// turn was forgotten.
    package func conversationLessons(last count: Int) throws(StoreError) -> [ConversationLesson] {
        try topicLessons(last: count).map(\.lesson)
    }

    /// The same with their topics.
    package func topicLessons(last count: Int) throws(StoreError) -> [TopicLesson] {
        try read("read lessons") { editor in
            try editor.db.rows("SELECT * \(Self.teaching) ORDER BY time DESC LIMIT ?", [count]).reversed().compactMap(editor.lesson(in:))
        }
    }

    /// The lessons that the topics of these digests still have.
    package func topicLessons(of topics: Set<String>) throws(StoreError) -> [TopicLesson] {
        try read("read lessons") { editor in
            try topics.compactMap { try editor.db.row("SELECT * \(Self.teaching) AND digest = ?", [$0]).flatMap(editor.lesson(in:)) }
        }
    }

    /// The application of each of the newest lessons, and the time since which it has had its answer.
    package func lessonTimes(last count: Int) throws(StoreError) -> [(application: String?, since: Double)] {
        try read("read lessons") { editor in
            try editor.db.rows("SELECT application, since \(Self.teaching) ORDER BY time DESC LIMIT ?", [count]).map {
                (try reader($0).optional("application"), try reader($0).value("since"))
            }
        }
    }

    /// The questions on which users disagree, the newest first.
    package func disputedQuestions(last count: Int) throws(StoreError) -> [String] {
        try read("read disputes") { editor in try editor.db.rows(Self.disputed, [count]).map { try reader($0).text("question") } }
    }

    /// The same, with the responses that users are for and against.
    package func disputes(last count: Int) throws(StoreError) -> [Dispute] {
        try read("read disputes") { editor in
            try editor.db.rows(Self.disputed, [count]).map { row in
                let statements = try TopicClaims(of: try reader(row).value("key"), in: editor, reweighing: false).statements
                let sides = Dictionary(grouping: statements) { Topic.digest(ofResponse: $0.response) }.values.map { said in
                    let latest = Dictionary(said.map { ($0.user, $0.support) }) { $1 }.values
                    return Dispute.Side(answer: said[0].response, right: latest.count { $0 > 0 }, wrong: latest.count { $0 < 0 })
                }
                let endorsed = sides.filter { $0.right > 0 }.sorted { ($1.right, $0.answer) < ($0.right, $1.answer) }
                return Dispute(id: try reader(row).value("digest"), topic: try editor.topic(in: row), answers: endorsed)
            }
        }
    }

    /// The topic of a dispute; nil if there is no dispute of this id.
    package func topic(ofDispute id: String) throws(StoreError) -> Topic? {
        try read("read disputes") { try $0.topic(ofDispute: id) }
    }

    /// The questions that wait for the owner, the most frequent first.
    package func openQuestions(_ kind: OpenQuestion.Kind, atMost count: Int) throws(StoreError) -> [OpenQuestion] {
        try read("read open questions") { editor in
            let sql = """
                SELECT answer.*, count,
                    (SELECT text FROM feedback WHERE answer = latest AND text IS NOT NULL ORDER BY key DESC) AS correction
                FROM (SELECT count(*) AS count, max(key) AS latest FROM answer WHERE is_\(kind.rawValue) GROUP BY wording
                    ORDER BY count DESC, latest DESC LIMIT ?)
                JOIN answer ON key = latest ORDER BY count DESC, latest DESC
                """
            return try editor.db.rows(sql, [count]).map { row in
                let reader = reader(row)
                var question = OpenQuestion(
                    id: try reader.value("wording"), count: try reader.value("count"), latest: try editor.answer(in: row))
                question.correction = try reader.optionalText("correction")
                return question
            }
        }
    }

    private static let teaching = "FROM topic WHERE taught IS NOT NULL AND teacher >= (SELECT least_teacher FROM tally)"
    private static let disputed = "SELECT * FROM topic WHERE disputed IS NOT NULL ORDER BY disputed DESC LIMIT ?"
}

extension TopicEditor {
    /// The lesson of a topic; nil if it has no right answer, its system message is unknown, or a turn was forgotten.
    fileprivate func lesson(in row: Row) throws -> TopicLesson? {
        let reader = reader(row), lesson: ConversationLesson
        guard let conversation = try conversation(of: row), !conversation.turns.contains(where: \.isForgotten) else { return nil }
        if try reader.value("teacher") == Teacher.owner.rawValue {
            lesson = ConversationLesson(conversation, answer: try reader.text("taught"), certainty: 1)
        } else {
            guard let claimed = try TopicClaims(of: try reader.value("key"), in: self, reweighing: true).lesson, let right = claimed.right
            else { return nil }
            lesson = ConversationLesson(conversation, answer: right, certainty: claimed.certainty)
        }
        let source = TopicLesson.Source(
            topic: try reader.value("digest"), wording: try reader.value("wording"),
            content: Topic.digest([conversation.transcript, lesson.answer]), entry: try reader.optional("entry"))
        return TopicLesson(
            lesson: lesson, application: try reader.optional("application"), source: source, format: try reader.optionalText("format"))
    }

    /// The conversation in which a topic was last judged, or else the topic under its application's system message; nil if that is unknown.
    private func conversation(of row: Row) throws -> AskedConversation? {
        let judged = """
            SELECT answer.* FROM statement JOIN answer ON answer.key = statement.answer
            WHERE statement.topic = ? AND is_for = 1 AND answer.topic = ? ORDER BY statement.time DESC LIMIT 1
            """
        if let served = try db.row(judged, [row["key"], row["digest"]]) { return try answer(in: served).inquiry.conversation }
        let topic = try topic(in: row), turns = topic.dialogue ?? [ConversationTurn(.user, topic.question)]
        guard let application = topic.audience.application, application != Audience.withoutSystem else { return AskedConversation(turns) }
        let context: RequestContext? = try db.row(
            "SELECT content FROM context WHERE application = ? ORDER BY rowid DESC LIMIT 1", [application]
        )
        .flatMap { try reader($0).decoded("content") }
        return context.map {
            AskedConversation($0.system.map { ConversationTurn(.system, $0) } + turns, tools: $0.tools, arguments: $0.arguments)
        }
    }
}
