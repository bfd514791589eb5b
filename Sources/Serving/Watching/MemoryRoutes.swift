import Autodidact
import HTTPTypes
import Texts
import WebServer

/// The routes by which the owner reads and changes the memory.
///
/// Its methods throw `APIError`, `Refused`, `MemoryRefusal`, `FeedbackRefusal`, or an error of the store.
struct MemoryRoutes {
    let journal: any UseJournal
    let request: Request
    let limits: ServerLimits

    /// The maximum size of an imported file in bytes.
    private static let largestFile = 256 << 20

    private var head: HTTPRequest { request.head }

    private var owner: any MemoryAdministration {
        get throws(APIError) {
            guard let owner = journal as? any MemoryAdministration else {
                throw .invalid(
                    "this server's journal does not support \(String(head.barePath).shown)", code: "unknown_url", status: .notFound)
            }
            return owner
        }
    }

    /// Returns the JSON text that answers a route; nil if the route is not one of these.
    func json(for route: PageRoute) async throws -> String? {
        switch route {
        case .entries where head.method == .post: return try WatchPage.json(of: try await owner.write(try await draft()))
        case .entries: return try WatchPage.json(of: try await entries())
        case .entry(let name): return try await change(name).text
        case .preview: return try WatchPage.json(of: try await preview())
        case .importFile: return try WatchPage.json(of: try await importFile())
        case .questions:
            let query = try QueryParameters(of: head, known: ["kind", "limit"])
            let kind = OpenQuestion.Kind(rawValue: try query.choice("kind", of: OpenQuestion.Kind.allCases.map(\.rawValue))) ?? .unanswered
            return try WatchPage.json(of: try await owner.openQuestions(kind, atMost: try query.limit))
        case .disputes:
            return try WatchPage.json(of: try await owner.disputes(atMost: try QueryParameters(of: head, known: ["limit"]).limit))
        case .changes: return try WatchPage.json(of: try await owner.changes(atMost: try QueryParameters(of: head, known: ["limit"]).limit))
        case .rewrites:
            let limit = try QueryParameters(of: head, known: ["limit"]).limit
            guard let rewrites = try await (journal as? any RewritingJournal)?.currentRewrites() else {
                throw MemoryRefusal.notFound("this server rewrites no requests; start it with --learn-by rewrites")
            }
            return try WatchPage.json(of: Array(rewrites.prefix(limit)))
        case .dispute(let id) where head.method == .post:
            let (answer, topic) = (try await answer(), try owner.topic(ofDispute: id))
            try check(answer, in: topic.format)
            var draft = EntryDraft(topic, answer: answer)
            draft.origin = MemoryEntry.edited
            return try WatchPage.json(of: try await owner.write(draft))
        case .dispute(let id): return try await forget(.dispute(id), named: .string(id)).text
        case .question(let id): return try await forget(.question(id), named: .string(id)).text
        case .user(let name): return try await forget(.user(name), named: .string(name)).text
        case .change(let name, let decision):
            try await request.refuseFields(within: limits)
            guard let id = Int64(name) else { throw MemoryRefusal.notFound("there is no change '\(name.shown)'; see GET /v1/changes") }
            return try WatchPage.json(of: try await owner.decide(id, decision))
        case .file, .report, .events, .rollback, .notes, .exportFile: return nil
        }
    }

    /// Returns the header fields and the body of an export.
    func export() throws(APIError) -> (HTTPFields, ResponseBody) {
        let (format, owner) = (try QueryParameters(of: head, known: ["format"]).choice("format", of: ["jsonl", "csv"]), try owner)
        let fields: HTTPFields = [
            .contentType: format == "csv" ? "text/csv; charset=utf-8" : "application/jsonl",
            .contentDisposition: "attachment; filename=\"memory.\(format)\"",
        ]
        return (fields, ResponseBody { write in try await owner.exportFile(asCSV: format == "csv") { try await write(Array($0.utf8)) } })
    }

    private func entries() async throws -> [MemoryEntry] {
        let query = try QueryParameters(of: head, known: ["query", "text", "before", "limit"])
        let before = try query.positive("before").map(MemoryEntry.ID.init)
        guard let text = query["text"] else {
            return try await journal.memory(with: query["query"], before: before, atMost: try query.limit)
        }
        if query["query"] != nil { throw APIError.invalid("'text' cannot be combined with 'query'; send one of them", parameter: "text") }
        return try await owner.entries(containing: text, before: before, atMost: try query.limit)
    }

    private func draft() async throws -> EntryDraft {
        var fields = try RequestFields(try await request.json(within: limits))
        let (question, answer) = (try fields.string("question") ?? "", try fields.string("answer") ?? "")
        let (system, application, user) = (try fields.string("system"), try fields.string("application"), try fields.namedUser())
        try fields.refuseRest()
        return try EntryDraft(question: question, answer: answer, system: system, application: application, user: user)
    }

    private func preview() async throws -> MemoryPreview {
        var fields = try RequestFields(try await request.json(within: limits))
        let question = try fields.string("question") ?? ""
        let asker = try Audience(
            system: try fields.string("system"), application: try fields.string("application"), user: try fields.namedUser())
        try fields.refuseRest()
        try EntryDraft.check(question, as: "question")
        return try await owner.preview(question, for: asker)
    }

    /// Imports the body, whose content decides its format.
    private func importFile() async throws -> ImportSummary {
        let query = try QueryParameters(of: head, known: ["name", "question", "answer"])
        if head.headerFields[.contentType]?.lowercased().hasPrefix("multipart/") == true {
            throw Refused(.invalid("send the file itself as the body, as curl's --data-binary @FILE does", status: .unsupportedMediaType))
        }
        let bytes = try await request.bytes(upTo: max(Self.largestFile, limits.bodyBytes))
        return try await owner.importFile(bytes, named: query["name"]?.shown ?? "upload", columns: (query["question"], query["answer"]))
    }

    /// Replaces an entry's answer, or forgets the entry.
    private func change(_ name: String) async throws -> JSONNode {
        let absent = APIError.invalid("the memory has no entry '\(name.shown)'", code: "no_entry", status: .notFound)
        let answer = head.method == .delete ? nil : try await answer()
        if answer == nil { try await request.refuseFields(within: limits) }
        guard let id = MemoryEntry.ID(name), id < .max else { throw absent }
        if let answer, let entry = try await journal.memory(with: nil, before: id + 1, atMost: 1).first, entry.id == id {
            try check(answer, in: entry.format)
        }
        guard try await journal.overwrite(id, with: answer) else { throw absent }
        return .object(["id": .number("\(id)"), answer == nil ? "deleted" : "answer": answer.map(JSONNode.string) ?? .bool(true)])
    }

    private func forget(_ subject: Forgettable, named id: JSONNode) async throws -> JSONNode {
        try await request.refuseFields(within: limits)
        return .object(["id": id, "deleted": .bool(true), "entries": .number("\(try await owner.forget(subject))")])
    }

    /// Refuses an answer that the requests for its entry's JSON format would never be given.
    private func check(_ answer: String, in format: String?) throws(APIError) {
        guard let format, ToolCall.split(answer).calls.isEmpty, !AnswerShape.follows(answer, format) else { return }
        throw .invalid("'answer' must be JSON that follows the schema \(format.shown)", parameter: "answer", code: "invalid_value")
    }

    /// Reads a body that has only an answer.
    private func answer() async throws -> String {
        var fields = try RequestFields(try await request.json(within: limits))
        guard let answer = try fields.string("answer"), answer.contains(where: { !$0.isWhitespace }) else {
            throw APIError.invalid("'answer' must contain the right answer; use DELETE to forget the question", parameter: "answer")
        }
        try fields.refuseRest()
        return answer
    }
}

extension RequestFields {
    /// Reads the user to whom the owner restricts a request; a value that names nobody is an error, since it would mean everybody.
    fileprivate mutating func namedUser() throws(APIError) -> String? {
        guard let given = peek("user") else { return nil }
        guard let name = user(), !name.isEmpty else { throw .wrongType("user", is: given, expected: "a name that is not empty") }
        return name
    }
}

extension APIError {
    /// The error for a request of the owner that is refused.
    static func refusal(_ refusal: MemoryRefusal) -> Self {
        switch refusal {
        case .invalid(let message): invalid(message, code: "invalid_value")
        case .notFound(let message): invalid(message, code: "not_found", status: .notFound)
        case .conflict(let message): invalid(message, code: "conflict", status: .conflict)
        }
    }
}
