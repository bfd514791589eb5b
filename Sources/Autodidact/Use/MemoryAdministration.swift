import Texts

/// The owner's interface to the memory of a served model.
///
/// Its methods throw `MemoryRefusal` for a request that cannot be met, and other errors if the store fails.
package protocol MemoryAdministration: Sendable {
    /// Writes an entry, which overrules users' feedback on its question.
    func write(_ draft: EntryDraft) async throws -> WrittenEntry

    /// Returns the entries whose question or answer contains every word of a text, the newest first.
    func entries(containing text: String, before earlier: MemoryEntry.ID?, atMost count: Int) async throws -> [MemoryEntry]

    /// Returns the memory's answer to a question, without recording it.
    func preview(_ question: String, for asker: Audience) async throws -> MemoryPreview

    /// Writes all rows of a file as entries, or none if one is bad.
    ///
    /// - Parameter columns: The columns of questions and answers; nil for the usual names.
    func importFile(_ bytes: [UInt8], named name: String, columns: (question: String?, answer: String?)) async throws -> ImportSummary

    /// Returns all entries as a file that `importFile` reads, piece by piece.
    func exportFile(asCSV: Bool, to write: (String) async throws -> Void) async throws

    /// Returns the questions that wait for the owner, the most frequent first.
    func openQuestions(_ kind: OpenQuestion.Kind, atMost count: Int) async throws -> [OpenQuestion]

    /// Returns the questions on which users disagree, the newest first.
    func disputes(atMost count: Int) async throws -> [Dispute]

    /// Returns the topic of a dispute, which an entry on it settles.
    func topic(ofDispute id: String) throws -> Topic

    /// Returns the changes of many entries at once, proposals first and then the newest.
    func changes(atMost count: Int) async throws -> [BulkChange]

    /// Applies, declines or undoes a change.
    func decide(_ change: Int64, _ decision: BulkChange.Decision) async throws -> BulkChange

    /// Removes words from the memory, the journal and the training runs, and from the disk.
    ///
    /// - Returns: The number of entries that were removed.
    func forget(_ subject: Forgettable) async throws -> Int
}

/// The reason why a request of the memory's owner is refused, as a message.
package enum MemoryRefusal: Error, Sendable, Hashable {
    case invalid(String)
    case notFound(String)
    /// The request does not fit the state of its subject.
    case conflict(String)
}

/// An entry as its owner writes it.
package struct EntryDraft: Sendable, Hashable {
    package var topic: Topic
    package var answer: String
    /// The system message of the topic's application, for training; nil if it is not known.
    package var system: String?
    /// `MemoryEntry.written`, or `MemoryEntry.edited` if the question and its audience come from users.
    package var origin = MemoryEntry.written

    /// The maximum size of a question or an answer in bytes.
    package static let longestText = 64 << 10

    package init(_ topic: Topic, answer: String) { (self.topic, self.answer) = (topic, answer) }

    /// Creates a draft from the fields of a request or a row.
    ///
    /// - Throws: `MemoryRefusal.invalid` with the field at fault.
    package init(
        question: String, answer: String, system: String?, application: String?, user: String?, dialogue: [ConversationTurn]? = nil,
        format: String? = nil
    ) throws {
        try Self.check(question, as: "question")
        try Self.check(answer, as: "answer")
        let audience = try Audience(system: system, application: application, user: user)
        self.init(Topic(question, for: audience, dialogue: dialogue, format: format), answer: answer)
        self.system = system
    }

    /// Throws `MemoryRefusal.invalid` if a field's text is blank or too long.
    package static func check(_ text: String, as field: String) throws {
        if text.allSatisfy(\.isWhitespace) { throw MemoryRefusal.invalid("'\(field)' is missing or empty; write its text") }
        guard text.utf8.count <= longestText else {
            throw MemoryRefusal.invalid("'\(field)' has \(text.utf8.count) bytes; shorten it to \(longestText)")
        }
    }
}

extension Audience {
    /// The audience that the owner names by a system message or an application's id, and by a user; without any of them, everybody.
    ///
    /// - Throws: `MemoryRefusal.invalid` if the id is malformed, or is not that of the system message.
    package init(system: String?, application: String?, user: String?) throws {
        let named = system.map { Self.application(withSystem: [$0]) }
        if let application, !Self.isApplication(application) || application != named ?? application {
            throw MemoryRefusal.invalid(
                "'application' is '\(application.shown)'; give the id that an entry shows, or leave it out and give the 'system' message")
        }
        self.init(application: named ?? application, user: user ?? "")
    }
}

/// An entry that the owner has written, encoded as that entry with a further member `exceptions`.
package struct WrittenEntry: Sendable, Hashable, Encodable {
    package let entry: MemoryEntry
    /// The owner's entries of the same question for narrower audiences, which keep another answer.
    package let exceptions: [MemoryEntry.ID]

    private enum CodingKeys: CodingKey { case exceptions }

    package init(_ entry: MemoryEntry, exceptions: [MemoryEntry.ID]) { (self.entry, self.exceptions) = (entry, exceptions) }

    package func encode(to encoder: any Encoder) throws {
        try entry.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        if !exceptions.isEmpty { try container.encode(exceptions, forKey: .exceptions) }
    }
}

/// The subject of forgetting.
package enum Forgettable: Sendable, Hashable {
    case entry(MemoryEntry.ID)
    case dispute(String)
    /// An open question, in all applications; its entries stay.
    case question(String)
    case user(String)
}

/// The memory's answer to a question that the owner tries.
package struct MemoryPreview: Sendable, Hashable, Encodable {
    /// An entry with a similar question.
    package struct Neighbour: Sendable, Hashable, Encodable {
        package let entry: MemoryEntry
        /// The cosine similarity; nil without a sentence encoder.
        package let similarity: Double?

        package init(_ entry: MemoryEntry, similarity: Double?) { (self.entry, self.similarity) = (entry, similarity) }
    }

    /// The entry that would answer; nil if the model would.
    package let entry: MemoryEntry?
    /// As `Recollection.Match.kind`.
    package let match: String?
    package let similarity: Double?
    /// The similarity that an answer by meaning needs; nil without a sentence encoder.
    package let threshold: Double?
    package let nearest: [Neighbour]

    package init(_ found: Recollection.Match?, threshold: Double?, nearest: [Neighbour]) {
        (entry, match, similarity, self.threshold, self.nearest) = (found?.entry, found?.kind, found?.similarity, threshold, nearest)
    }
}

/// The numbers of rows of an imported file, by their effect.
package struct ImportSummary: Sendable, Hashable, Encodable {
    /// The change that undoes the import; nil if nothing changed.
    package var change: Int64?
    package var added = 0
    package var replaced = 0
    package var unchanged = 0
    /// Rows without an answer.
    package var skipped = 0
    /// Facts about the reading of the file that the owner should know.
    package var notes: [String] = []

    package init() {}
}

/// A question that the memory did not answer, or whose answer users disliked, with the circumstances of its latest occurrence.
package struct OpenQuestion: Sendable, Hashable, Encodable {
    package enum Kind: String, Sendable, CaseIterable { case unanswered, disliked }

    package let id: String
    package let question: String
    /// The number of such answers, in all spellings and applications.
    package let count: Int
    package let time: Double
    package let application: String
    /// The user, if the question is private.
    package var user: String?
    /// The response that was given.
    package let answer: String
    /// A user's correction of that response.
    package var correction: String?

    package init(id: String, count: Int, latest: RecordedAnswer) {
        let inquiry = latest.inquiry
        (self.id, self.count, question, time, answer) = (id, count, inquiry.question, latest.time, latest.responses.first ?? "")
        (application, user) = (Audience.application(withSystem: inquiry.system), inquiry.isPrivate ? inquiry.user : nil)
    }
}

/// A question on which users disagree so much that it has no entry.
package struct Dispute: Sendable, Hashable, Encodable {
    /// A response with the numbers of users for and against it.
    package struct Side: Sendable, Hashable, Encodable {
        package let answer: String
        package let right: Int
        package let wrong: Int

        package init(answer: String, right: Int, wrong: Int) { (self.answer, self.right, self.wrong) = (answer, right, wrong) }
    }

    package let id: String
    package let question: String
    package let application: String?
    package let user: String?
    package let dialogue: [ConversationTurn]?
    package let format: String?
    package let answers: [Side]

    package init(id: String, topic: Topic, answers: [Side]) {
        (self.id, question, application, dialogue, self.answers) = (id, topic.question, topic.audience.application, topic.dialogue, answers)
        (user, format) = (topic.audience.user.isEmpty ? nil : topic.audience.user, topic.format)
    }
}

/// A change of many entries at once, which needs the owner's word and can be undone.
package struct BulkChange: Sendable, Hashable, Encodable {
    package enum Kind: String, Sendable, Encodable {
        /// Sets aside the feedback of an application from before its users began to want other answers.
        case drift
        /// Sets aside the feedback of a user whom others often contradict.
        case distrust
        case `import`
    }

    package enum State: String, Sendable, Encodable { case proposed, applied, declined, undone }
    package enum Decision: String, Sendable, CaseIterable { case apply, decline, undo }

    package let id: Int64
    package let kind: Kind
    package let state: State
    /// The time of its last change of state, seconds since 1970.
    package let time: Double
    /// The number of entries that it affects.
    package let entries: Int
    /// The change in one sentence.
    package let summary: String

    package init(id: Int64, kind: Kind, state: State, time: Double, entries: Int, summary: String) {
        (self.id, self.kind, self.state, self.time, self.entries, self.summary) = (id, kind, state, time, entries, summary)
    }
}
