import Autodidact
import Foundation
import HTTPTypes
import Synchronization
import Texts
import WebServer

/// The web page that shows how a served model learns, and the routes that supply its data.
///
/// The page's files are public. Reading or changing its data needs the server's token, if there is one.
final class WatchPage: Sendable {
    /// The number of polls without a change after which an event stream sends a keep-alive comment.
    ///
    /// Without it, neither side would notice that the other has gone.
    private static let quietPolls = 15

    /// The page's files, which the build embeds from `Resources/`.
    ///
    /// Links are relative, so that the page also works behind a proxy that serves it under another path.
    static let html = String(decoding: PackageResources.watch_html, as: UTF8.self)
    static let css = String(decoding: PackageResources.watch_css, as: UTF8.self)
    static let javaScript = String(decoding: PackageResources.watch_js, as: UTF8.self)

    private let bearer: Bearer
    /// Rejects cross-site requests.
    let site: SiteGuard
    /// Waits until the next poll of the report.
    private let pause: @Sendable () async throws -> Void
    private let isClosed = Mutex(false)

    /// The page of one server.
    ///
    /// - Parameters:
    ///   - isLocal: Whether the server listens on loopback.
    ///   - pause: Waits until the next poll of the report; one second, except in tests.
    init(bearer: Bearer, isLocal: Bool, pause: @escaping @Sendable () async throws -> Void = { try await Task.sleep(for: .seconds(1)) }) {
        (self.bearer, self.pause, site) = (bearer, pause, SiteGuard(isLocal: isLocal))
    }

    /// Responds to a request; nil if its path does not belong to the page.
    ///
    /// - Parameter body: Reads the request body; throws `Refused` if it is too large, or if its content type is not JSON.
    func answer(
        to head: HTTPRequest, about journal: any UseJournal, body: () async throws -> [UInt8]
    ) async throws -> Response? {
        guard let part = Part(head.barePath) else { return nil }
        do {
            try site.checkHost(of: head)
            guard part.isPublic || bearer.admits(head) else { throw Refused(.unauthorized) }
            guard part.methods.contains(head.method) else { throw Refused(.wrongMethod(of: head, allowed: part.methods)) }
            if !part.methods.contains(.get) { try site.checkOrigin(of: head) }
            switch part {
            case .text(let text, let type): return answer(head, .ok, text, [.contentType: type])
            case .report: return answer(head, .ok, try Self.json(of: await journal.report()))
            case .entries: return answer(head, .ok, try Self.json(of: try await memory(of: journal, asked: head)))
            case .events:
                var response = answer(head, .ok, "", [.contentType: "text/event-stream; charset=utf-8"])
                response.headers[.contentLength] = nil
                response.body = head.method == .get ? events(about: journal) : ResponseBody { _ in }
                return response
            case .rollback: return answer(head, .ok, try await rollBack(journal, asked: try await body()).text)
            case .entry(let name):
                let body = try await body()
                let changed =
                    try await head.method == .delete ? forget(name, in: journal, asked: body) : overwrite(name, in: journal, with: body)
                return answer(head, .ok, changed.text)
            }
        } catch let refused as Refused {
            return answer(head, refused.error, endsConnection: refused.endsConnection)
        } catch let error as APIError {
            return answer(head, error, endsConnection: head.endsConnection)
        }
    }

    /// Ends each event stream at its next poll, so that draining does not wait for them.
    func close() { isClosed.withLock { $0 = true } }

    /// The request's path as a metric label; nil if it does not belong to the page.
    static func counted(_ head: HTTPRequest) -> String? {
        switch Part(head.barePath) {
        case nil: nil
        case .entry: "/v1/memory"
        default: String(head.barePath)
        }
    }

    /// A stream of the current report, and of each changed one.
    private func events(about journal: any UseJournal) -> ResponseBody {
        ResponseBody { [self] write in
            var (last, quiet): (UseReport?, Int) = (nil, 0)
            while !isClosed.withLock({ $0 }) {
                let report = await journal.report()
                if report != last {
                    try await write(Array("data: \(Self.json(of: report))\n\n".utf8))
                    (last, quiet) = (report, 0)
                } else if quiet == Self.quietPolls {
                    try await write(Array(": nothing new\n\n".utf8))
                    quiet = 0
                }
                quiet += 1
                try await pause()
            }
            // A browser would keep the connection alive, which would delay the shutdown.
            throw ConnectionEnded()
        }
    }

    /// Lists memory entries.
    ///
    /// In the URL, `query` has words to search for in their questions, and `before` is an upper bound of their ids.
    private func memory(of journal: any UseJournal, asked head: HTTPRequest) async throws(APIError) -> [MemoryEntry] {
        let items = URLComponents(string: head.path ?? "")?.queryItems ?? []
        if let other = items.first(where: { !["query", "before", "limit"].contains($0.name) }) {
            throw .invalid("unknown query parameter '\(other.name.shown)'; use query, before or limit", parameter: other.name)
        }
        func number(_ name: String) throws(APIError) -> Int? {
            guard let text = items.first(where: { $0.name == name })?.value else { return nil }
            guard let number = Int(text), number > 0 else {
                throw .invalid("'\(name)' is '\(text.shown)'; send a positive integer", parameter: name)
            }
            return number
        }
        let (before, limit) = (try number("before"), try number("limit") ?? 100)
        let query = items.first { $0.name == "query" }?.value
        do {
            return try await journal.memory(with: query, before: before.map(MemoryEntry.ID.init), atMost: min(limit, 1000))
        } catch {
            throw .refusal(error)
        }
    }

    private func rollBack(_ journal: any UseJournal, asked body: [UInt8]) async throws(APIError) -> JSONNode {
        try Self.refuseFields(in: body)
        let weights: String?
        do { weights = try await journal.rollBack() } catch { throw .refusal(error) }
        guard let weights else {
            throw .invalid("there are no earlier weights to roll back to", code: "no_earlier_weights", status: .conflict)
        }
        return .object(["weights": .string(weights)])
    }

    private func overwrite(_ name: String, in journal: any UseJournal, with body: [UInt8]) async throws(APIError) -> JSONNode {
        var fields = try RequestFields(body)
        guard let answer = try fields.string("answer"), answer.contains(where: { !$0.isWhitespace }) else {
            throw .invalid("'answer' must contain the right answer; use DELETE to forget an entry", parameter: "answer")
        }
        try fields.refuseRest()
        return .object(["id": .number("\(try await change(name, in: journal, to: answer))"), "answer": .string(answer)])
    }

    private func forget(_ name: String, in journal: any UseJournal, asked body: [UInt8]) async throws(APIError) -> JSONNode {
        try Self.refuseFields(in: body)
        return .object(["id": .number("\(try await change(name, in: journal, to: nil))"), "deleted": .bool(true)])
    }

    private func change(_ name: String, in journal: any UseJournal, to answer: String?) async throws(APIError) -> MemoryEntry.ID {
        let absent = APIError.invalid("the memory has no entry '\(name.shown)'", code: "no_entry", status: .notFound)
        guard let id = MemoryEntry.ID(name) else { throw absent }
        let isThere: Bool
        do { isThere = try await journal.overwrite(id, with: answer) } catch { throw .refusal(error) }
        guard isThere else { throw absent }
        return id
    }

    /// Rejects a body that has any parameter.
    private static func refuseFields(in body: [UInt8]) throws(APIError) {
        if !body.isEmpty { try RequestFields(body).refuseRest() }
    }

    private static func json(of report: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(report), as: UTF8.self)
    }

    private func answer(_ head: HTTPRequest, _ error: APIError, endsConnection: Bool) -> Response {
        answer(head, error.status, error.json.text, error.fields, endsConnection: endsConnection)
    }

    private func answer(
        _ head: HTTPRequest, _ status: HTTPResponse.Status, _ text: String, _ fields: HTTPFields = [.contentType: "application/json"],
        endsConnection: Bool? = nil
    ) -> Response {
        var response = Response(to: head, status, text, fields, endsConnection: endsConnection ?? head.endsConnection)
        for field in Self.protection { response.headers[field.name] = field.value }
        return response
    }

    /// The security headers of every response: only the page's own files may run or load, and no other site may frame it.
    private static let protection = HTTPFields(
        [
            "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
                + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
        ].compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } })
}

/// A route of the page.
private enum Part {
    case text(String, type: String)
    case report
    case entries
    case events
    case rollback
    /// A memory entry, with its id as the path spells it.
    case entry(String)

    private static let memory = "/v1/memory/"

    init?(_ path: Substring) {
        switch path {
        case "/": self = .text(WatchPage.html, type: "text/html; charset=utf-8")
        case "/watch.css": self = .text(WatchPage.css, type: "text/css; charset=utf-8")
        case "/watch.js": self = .text(WatchPage.javaScript, type: "text/javascript; charset=utf-8")
        case "/v1/learning": self = .report
        case "/v1/memory": self = .entries
        case "/v1/learning/events": self = .events
        case "/v1/learning/rollback": self = .rollback
        default:
            guard path.hasPrefix(Self.memory) else { return nil }
            self = .entry(String(path.dropFirst(Self.memory.count)))
        }
    }

    /// Whether it is a static file, which needs no token.
    var isPublic: Bool { if case .text = self { true } else { false } }

    var methods: [HTTPRequest.Method] {
        switch self {
        case .text, .report, .entries, .events: [.get, .head]
        case .rollback: [.post]
        case .entry: [.patch, .post, .delete]
        }
    }
}

extension APIError {
    /// The error for a method that the path does not allow.
    static func wrongMethod(of head: HTTPRequest, allowed: [HTTPRequest.Method]) -> Self {
        let allowed = allowed.map(\.rawValue).joined(separator: ", ")
        var error = invalid("\(head.barePath) allows only \(allowed)", code: "method_not_allowed", status: .methodNotAllowed)
        error.allowed = allowed
        return error
    }

    /// The error for a request that the journal refuses.
    static func refusal(_ refusal: FeedbackRefusal) -> Self {
        switch refusal {
        case .unknownAnswer(let id):
            return invalid(
                "unknown answer id '\(id.shown)'; send the 'id' of a single-turn answer from /v1/chat/completions or "
                    + "/v1/responses",
                parameter: "id", code: "unknown_answer", status: .notFound)
        case .noChoice(let choice, let count):
            return invalid(
                "there is no choice \(choice); choices are numbered from 0 to \(count - 1)", parameter: "choice", code: "no_choice")
        case .nothingToPrefer:
            return invalid(
                "the answer has one choice, so there is nothing to prefer it to; ask with 'n' above 1, or send 'verdict'",
                parameter: "preferred", code: "nothing_to_prefer")
        case .tooMuch(let seconds):
            return APIError(
                status: .tooManyRequests, message: "the rate limit for feedback is exceeded; try again in \(seconds) s",
                type: "rate_limit_error",
                code: "rate_limit_exceeded", retryAfter: seconds)
        case .failed(let reason):
            return APIError(
                status: .internalServerError, message: "the learning journal failed: \(reason)", type: "server_error",
                code: "journal_failed")
        }
    }
}
