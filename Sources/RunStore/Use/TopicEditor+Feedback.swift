import Autodidact
import Foundation
import SQLiteAccess

/// The part of a request that many answers share, which is stored once.
struct RequestContext: Codable {
    var system: [String]
    var tools: String?
    var arguments: String?
    var format: String?
}

// Answers and feedback, and the statements that they make.
extension TopicEditor {
    /// Adds an answer, or completes one that was stored while it was streamed.
    ///
    /// - Returns: The topics whose statements changed.
    func add(_ answer: RecordedAnswer, verdict: Bool?, completes: Bool) throws -> [Int64] {
        var answer = answer
        let source = try sourceDigest(of: answer)
        // The entry was forgotten while it answered.
        if answer.details?.isFromMemory == true, source == nil { answer = answer.withoutResponses }
        if !completes {
            try db.run(
                """
                INSERT OR IGNORE INTO answer (id, time, user, question, responses, weights, confidence, effort, recalled, source)
                VALUES (?, ?, ?, ?, x'', ?, ?, ?, ?, ?)
                """,
                [
                    answer.id, answer.time, answer.user, Data(), answer.weights, answer.confidence, answer.effort?.rawValue,
                    answer.recalled.map(String.init).joined(separator: " "), source,
                ])
            guard db.changesCount > 0 else { return [] }
            try file(answer, at: db.lastInsertedRowID)
            for entry in answer.recalled { try db.run("UPDATE memory SET uses = uses + 1 WHERE id = ?", [entry]) }
        }
        guard let key: Int64 = try db.row("SELECT key FROM answer WHERE id = ?", [answer.id]).map({ try reader($0).value("key") }) else {
            return []
        }
        try db.run(
            "UPDATE answer SET responses = ?1, cut = ?2, verified = ?3, is_right = coalesce(?3, is_right) WHERE key = ?4",
            [try json(answer.responses), (answer.details?.cut ?? []).map(String.init).joined(separator: " "), verdict, key])
        // Feedback that came while the answer was streamed had no response to speak of.
        let early = completes ? try addStatements(ofFeedbackOn: answer, at: key) : []
        return try early + (verdict.map { try addVerdict($0, on: answer, at: key) } ?? [])
    }

    /// Stores an answer's request, and the digests by which it is found.
    func file(_ answer: RecordedAnswer, at key: Int64) throws {
        let inquiry = answer.inquiry, topic = inquiry.topic, asked = inquiry.conversation
        var (context, turns): (String?, Data?) = (nil, nil)
        if answer.details != nil {
            context = try digest(
                of: RequestContext(system: inquiry.system, tools: asked.tools, arguments: asked.arguments, format: inquiry.format))
            turns = try json(asked.turns.map { $0.speaker == .system ? $0.saying("") : $0 })
        }
        let isUnanswered = answer.details?.isFromMemory != true && topic.standsAlone
        try db.run(
            """
            UPDATE answer SET question = ?, context = ?, turns = ?, application = ?, is_private = ?, topic = ?, wording = ?, mentions = ?,
                is_unanswered = ?
            WHERE key = ?
            """,
            [
                Data((turns == nil ? answer.question : "").utf8), context, turns, topic.audience.application, inquiry.isPrivate,
                topic.digest,
                topic.wording, topic.mentions, isUnanswered, key,
            ])
    }

    /// Stores a context unless it is known, and returns its digest.
    func digest(of context: RequestContext) throws -> String {
        let content = try json(context), digest = ContentHash.hexadecimal(of: content)
        if try db.row("SELECT 1 FROM context WHERE digest = ?", [digest]) == nil {
            try db.run("INSERT INTO context VALUES (?, ?, ?)", [digest, Audience.application(withSystem: context.system), content])
        }
        return digest
    }

    func context(_ digest: String?) throws -> RequestContext? {
        try db.row("SELECT content FROM context WHERE digest = ?", [digest]).flatMap { try reader($0).decoded("content") }
    }

    /// Adds feedback, which replaces the same user's earlier feedback on that response.
    ///
    /// - Returns: The topics whose statements changed; nil if there is no such answer.
    func add(_ feedback: Feedback, verdicts: FeedbackVerdicts) throws -> [Int64]? {
        guard let row = try db.row("SELECT * FROM answer WHERE id = ?", [feedback.answer]) else { return nil }
        let (key, (kind, value, text)) = (try reader(row).value("key", as: Int64.self), feedback.statement.columns)
        // A thumbs-down agrees with a correction, which therefore stays.
        let earlier = "FROM feedback WHERE answer = ?1 AND choice = ?2 AND user = ?3 AND (kind <> 'correction' OR ?4)"
        let replaced: StatementArguments = [key, feedback.choice, feedback.user, feedback.statement.isRight != false || text != nil]
        let topics: [Int64] = try db.rows("SELECT topic FROM statement WHERE feedback IN (SELECT key \(earlier))", replaced)
            .map { try reader($0).value("topic") }
        try db.run("DELETE " + earlier, replaced)
        try db.run(
            """
            INSERT INTO feedback (answer, choice, user, time, kind, value, text, response_verified, text_verified)
            VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
            """,
            [
                key, feedback.choice, feedback.user, feedback.time, kind, value, text.map { Data($0.utf8) }, verdicts.response,
                verdicts.correction,
            ])
        let stored = db.lastInsertedRowID
        if feedback.choice == 0, let isRight = feedback.statement.isRight {
            try db.run("UPDATE answer SET is_right = ? WHERE key = ? AND verified IS NULL", [isRight, key])
        }
        return try topics + addStatements(of: feedback, at: stored, verdicts: verdicts, on: try answer(in: row), at: key)
    }

    @discardableResult
    func addVerdict(_ isRight: Bool, on answer: RecordedAnswer, at key: Int64) throws -> [Int64] {
        guard let statement = answer.statement(ofVerdict: isRight) else { return [] }
        return try add([statement], on: answer, at: key, feedback: nil, written: nil)
    }

    /// Adds the statements of all feedback that is stored on an answer.
    @discardableResult
    func addStatements(ofFeedbackOn answer: RecordedAnswer, at key: Int64) throws -> [Int64] {
        try db.rows("SELECT * FROM feedback WHERE answer = ? ORDER BY key", [key]).flatMap { row in
            let (feedback, verdicts) = try feedback(in: row, on: answer.id)
            return try addStatements(of: feedback, at: try reader(row).value("key"), verdicts: verdicts, on: answer, at: key)
        }
    }

    private func addStatements(
        of feedback: Feedback, at stored: Int64, verdicts: FeedbackVerdicts, on answer: RecordedAnswer, at key: Int64
    ) throws -> [Int64] {
        if let isRight = feedback.statement.isRight { try db.run("UPDATE answer SET is_disliked = ? WHERE key = ?", [!isRight, key]) }
        let (statements, written) = (feedback.statements(on: answer, verdicts: verdicts), feedback.statement.columns.text)
        if let written, written != answer.responses.first {
            let sql = "INSERT OR IGNORE INTO correction SELECT key, ?, topic, ? FROM answer WHERE key = ?"
            try db.run(sql, [feedback.user, Topic.digest(ofResponse: written), key])
        }
        return try add(statements, on: answer, at: key, feedback: stored, written: written)
    }

    /// Files statements under the answer's own topic, or under that of the entry that gave the answer.
    ///
    /// Praise for an entry's answer goes to that entry and makes no copy, which would outlive it. Blame for an answer by meaning is about
    /// the match and leaves the entry alone, and so does a correction that belongs to its conversation. Private feedback never reaches a
    /// shared entry.
    private func add(
        _ statements: [LessonBook.Statement], on answer: RecordedAnswer, at key: Int64, feedback: Int64?, written: String?
    ) throws -> [Int64] {
        let own = answer.inquiry.topic
        let row = try db.row("SELECT topic.* FROM answer JOIN topic ON topic.digest = answer.source WHERE answer.key = ?", [key])
        let source = try row.flatMap { try reader($0).value("digest") == own.digest ? nil : try topic(in: $0) }
        var topics: [Int64] = []
        for statement in statements {
            let isWritten = statement.response == written && statement.response != answer.responses.first
            let isOnSource = source != nil && statement.response == answer.responses.first
            var targets = isOnSource && statement.support > 0 ? [] : [own]
            if let source, isOnSource, source.audience == own.audience,
                statement.support > 0 || source.wording == own.wording && written == nil
            {
                targets.append(source)
            }
            for target in targets {
                let topic = try self.key(of: target, isJoined: answer.details == nil)
                try add(statement, to: topic, answer: key, feedback: feedback, isWritten: isWritten)
                topics.append(topic)
            }
        }
        return topics
    }

    /// Adds a statement, which from now on stands for its author's earlier one of the same kind.
    ///
    /// Only a user's last two endorsements count, the earlier one for drift, so that no user can crowd out the responses of others.
    private func add(_ statement: LessonBook.Statement, to topic: Int64, answer: Int64, feedback: Int64?, isWritten: Bool) throws {
        let (digest, isFor) = (Topic.digest(ofResponse: statement.response), statement.support > 0)
        let own = "FROM statement INDEXED BY statement_by WHERE user IS ?1 AND topic = ?2 AND set_aside IS NULL AND is_for = ?3"
        try db.run(
            """
            INSERT INTO statement (user, topic, is_for, digest, answer, feedback, response, strength, is_written, time, since)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, min(?10, coalesce((SELECT min(since) \(own) AND digest = ?4), ?10)))
            """,
            [
                statement.user, topic, isFor, digest, answer, feedback, Data(statement.response.utf8), abs(statement.support), isWritten,
                statement.time,
            ])
        let (older, cover) = ("ORDER BY time DESC, key DESC LIMIT -1 OFFSET", "UPDATE statement SET set_aside = 0 WHERE key IN")
        try db.run("\(cover) (SELECT key \(own) AND digest = ?4 \(older) 1)", [statement.user, topic, isFor, digest])
        if isFor, statement.user != nil { try db.run("\(cover) (SELECT key \(own) \(older) 2)", [statement.user, topic, isFor]) }
    }

    private func sourceDigest(of answer: RecordedAnswer) throws -> String? {
        guard answer.details?.isFromMemory == true else { return nil }
        return try db.row("SELECT digest FROM memory JOIN topic ON topic.key = memory.topic WHERE id = ?", [answer.recalled.first])
            .map { try reader($0).value("digest") }
    }

    func answer(in row: Row) throws -> RecordedAnswer {
        let reader = RowReader(row: row, file: file, record: "an answer"), user: String = try reader.value("user")
        var details: RecordedAnswer.Details?
        if let stored: [ConversationTurn] = try reader.decoded("turns") {
            guard let context = try context(try reader.optional("context")) else { throw reader.damage("its context is missing") }
            var system = context.system[...]
            let turns = stored.map { $0.speaker == .system ? $0.saying(system.popFirst() ?? "") : $0 }
            let conversation = AskedConversation(turns, tools: context.tools, arguments: context.arguments)
            var known = RecordedAnswer.Details(Inquiry(conversation, user: user, format: context.format))
            (known.inquiry.isPrivate, known.isFromMemory) = (try reader.value("is_private"), row["source"]?.isNull == false)
            known.cut = try reader.value("cut", as: String.self).split(separator: " ").compactMap { Int($0) }
            details = known
        }
        var answer = RecordedAnswer(
            id: try reader.value("id"), time: try reader.value("time"), user: user,
            question: try details?.inquiry.joined ?? reader.text("question"), responses: try reader.decoded("responses") ?? [],
            weights: try reader.value("weights"), confidence: try reader.optional("confidence"),
            effort: try reader.optional("effort", as: String.self).flatMap(Effort.init),
            recalled: try reader.value("recalled", as: String.self).split(separator: " ").compactMap { MemoryEntry.ID($0) })
        answer.details = details
        return answer
    }

    func feedback(in row: Row, on answer: RecordedAnswer.ID) throws -> (Feedback, FeedbackVerdicts) {
        let reader = RowReader(row: row, file: file, record: "feedback")
        let statement = Feedback.Statement(
            kind: try reader.value("kind"), value: try reader.optional("value"), text: try reader.text("text"))
        guard let statement else { throw reader.damage("it is of no known kind") }
        return (
            Feedback(on: answer, choice: try reader.value("choice"), by: try reader.value("user"), at: try reader.value("time"), statement),
            FeedbackVerdicts(response: try reader.optional("response_verified"), correction: try reader.optional("text_verified"))
        )
    }
}

extension RecordedAnswer {
    /// The same with empty responses, which make no statements.
    var withoutResponses: RecordedAnswer {
        var answer = RecordedAnswer(
            id: id, time: time, user: user, question: question, responses: responses.map { _ in "" }, weights: weights,
            confidence: confidence, effort: effort, recalled: recalled)
        answer.details = details
        return answer
    }
}

extension ConversationTurn {
    fileprivate func saying(_ text: String) -> ConversationTurn {
        var turn = self
        turn.text = text
        return turn
    }
}
