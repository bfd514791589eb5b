import Autodidact
import Foundation
import HTTPTypes
import Texts

/// A route of the page of a server that learns.
enum PageRoute {
    /// - Route `GET /`: The owner's page.
    case file(String, type: String)
    /// - Route `GET /v1/learning`: The page's data as JSON, with the newest 50 lessons and entries of the memory.
    case report
    /// - Route `GET /v1/learning/events`: The same as server-sent events, at once and whenever it changes.
    case events
    /// - Route `POST /v1/learning/rollback`: Serves the weights or notes before the last promotion again, bit for bit; 409 if there are
    ///   none.
    case rollback
    /// - Route `GET /v1/learning/notes`: The served notes as a file for `--notes`; with `?application=ID`, those of an application.
    case notes
    /// - Route `GET /v1/memory`: Lists the newest entries, or older ones with `?before=ID`. `?text=` searches questions and answers, and
    ///   `?query=` whole words of questions.
    /// - Route `POST /v1/memory`: Writes an entry from `question` and `answer`, optionally with `system` (`""` for requests without one) or
    ///   `application`, and `user`.
    case entries
    /// A memory entry, with its id as the path spells it.
    ///
    /// - Route `PATCH /v1/memory/ID`, `POST /v1/memory/ID`: Replaces the entry's answer by `answer`, for all spellings.
    /// - Route `DELETE /v1/memory/ID`: Forgets the entry.
    case entry(String)
    /// - Route `POST /v1/memory/try`: Shows the `entry` that would answer `question`, and the `nearest` ones. It asks without a system
    ///   message unless you add `system` or `application`, and as the `user` that you add.
    case preview
    /// - Route `POST /v1/memory/import`: Imports the body, a file of up to 256 MiB. `?name=` names the file, and `?question=` and
    ///   `?answer=` its columns.
    case importFile
    /// - Route `GET /v1/memory/export`: All entries as JSON lines, or with `?format=csv` as a table.
    case exportFile
    /// - Route `GET /v1/questions`: Lists the questions that the memory did not answer, the most frequent first; with `?kind=disliked`,
    ///   those whose answers users called wrong. An owner's entry takes a question off both lists.
    case questions
    /// - Route `DELETE /v1/questions/ID`: Forgets the question.
    case question(String)
    /// - Route `GET /v1/disputes`: Lists the questions on which users disagree, with the answers of each side.
    case disputes
    /// - Route `POST /v1/disputes/ID`: Settles the dispute with `answer`.
    /// - Route `DELETE /v1/disputes/ID`: Forgets the disputed question.
    case dispute(String)
    /// - Route `GET /v1/changes`: Lists the changes that affect many entries.
    case changes
    /// - Route `POST /v1/changes/ID/apply`, `POST /v1/changes/ID/decline`, `POST /v1/changes/ID/undo`: Decides on such a change.
    case change(String, BulkChange.Decision)
    /// - Route `DELETE /v1/users/NAME`: Forgets a user.
    case user(String)
    /// - Route `GET /v1/rewrites`: Lists the rewrites of requests.
    case rewrites

    /// The routes without an id or a name in their path.
    private static let fixed: [Substring: PageRoute] = [
        "/": .file(WatchPage.html, type: "text/html; charset=utf-8"),
        "/watch.css": .file(WatchPage.css, type: "text/css; charset=utf-8"), "/v1/learning": .report,
        "/v1/learning/events": .events, "/v1/learning/rollback": .rollback, "/v1/learning/notes": .notes, "/v1/memory": .entries,
        "/v1/memory/try": .preview,
        "/v1/memory/import": .importFile, "/v1/memory/export": .exportFile, "/v1/questions": .questions, "/v1/disputes": .disputes,
        "/v1/changes": .changes, "/v1/rewrites": .rewrites,
    ]

    init?(_ path: Substring) {
        if let route = Self.fixed[path] ?? WatchPage.scripts[path].map({ .file($0, type: "text/javascript; charset=utf-8") }) {
            self = route
            return
        }
        let parts = path.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 4, parts[0].isEmpty, parts[1] == "v1", let name = parts[3].removingPercentEncoding else { return nil }
        switch parts[2] {
        case "memory": self = .entry(name)
        case "questions": self = .question(name)
        case "disputes": self = .dispute(name)
        case "users" where !name.isEmpty: self = .user(name)
        case "changes":
            let words = name.split(separator: "/").map(String.init)
            guard words.count == 2, let decision = BulkChange.Decision(rawValue: words[1]) else { return nil }
            self = .change(words[0], decision)
        default: return nil
        }
    }

    /// Whether it is a static file, which needs no token.
    var isPublic: Bool { if case .file = self { true } else { false } }

    /// Whether only a server that learns has it.
    var needsJournal: Bool {
        switch self {
        case .file, .report, .events: false
        default: true
        }
    }

    var methods: [HTTPRequest.Method] {
        switch self {
        case .file, .report, .events, .notes, .exportFile, .questions, .disputes, .changes, .rewrites: [.get, .head]
        case .entries: [.get, .head, .post]
        case .rollback, .preview, .importFile, .change: [.post]
        case .entry: [.patch, .post, .delete]
        case .dispute: [.post, .delete]
        case .question, .user: [.delete]
        }
    }

    /// The request's path as a metric label, without ids and names; nil if it does not belong to the page.
    static func counted(_ head: HTTPRequest) -> String? {
        switch PageRoute(head.barePath) {
        case nil: nil
        case .entry, .question, .dispute, .change, .user: "/" + head.barePath.split(separator: "/").prefix(2).joined(separator: "/")
        default: String(head.barePath)
        }
    }
}

/// The parameters in the query of a URL.
struct QueryParameters {
    private let items: [URLQueryItem]

    /// - Throws: If the query has a parameter that is not known.
    init(of head: HTTPRequest, known: [String]) throws(APIError) {
        // Forms and most clients write a space as a plus sign.
        items = URLComponents(string: (head.path ?? "").replacing("+", with: "%20"))?.queryItems ?? []
        if let other = items.first(where: { !known.contains($0.name) }) {
            throw .invalid("unknown query parameter '\(other.name.shown)'; use \(known.joined(separator: ", "))", parameter: other.name)
        }
    }

    subscript(name: String) -> String? { items.first { $0.name == name }?.value }

    func positive(_ name: String) throws(APIError) -> Int? {
        guard let text = self[name] else { return nil }
        guard let number = Int(text), number > 0 else {
            throw .invalid("'\(name)' is '\(text.shown)'; send a positive integer", parameter: name)
        }
        return number
    }

    /// The value of a parameter with a few possible ones, the first of which is its default.
    func choice(_ name: String, of values: [String]) throws(APIError) -> String {
        let value = self[name] ?? values[0]
        guard values.contains(value) else {
            throw .invalid("'\(name)' is '\(value.shown)'; send \(values.joined(separator: " or "))", parameter: name)
        }
        return value
    }

    /// The number of items that a list may have.
    var limit: Int { get throws(APIError) { min(try positive("limit") ?? 100, 1000) } }
}
