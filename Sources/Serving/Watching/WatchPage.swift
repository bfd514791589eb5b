import Autodidact
import Foundation
import HTTPTypes
import Synchronization
import Texts
import WebServer

/// The web page that shows how a served model learns or what it takes over from a fallback, and the routes that supply its data.
///
/// The page's files are public. Reading or changing its data needs the owner's token, or else the clients' token if there is one.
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
    /// The JavaScript modules by their paths.
    static let scripts: [Substring: String] = [
        "/audience.js": PackageResources.audience_js, "/changes.js": PackageResources.changes_js,
        "/connection.js": PackageResources.connection_js, "/controls.js": PackageResources.controls_js,
        "/elements.js": PackageResources.elements_js, "/entries.js": PackageResources.entries_js,
        "/fallback.js": PackageResources.fallback_js,
        "/learning.js": PackageResources.learning_js, "/memory.js": PackageResources.memory_js,
        "/plot.js": PackageResources.plot_js, "/questions.js": PackageResources.questions_js,
        "/requests.js": PackageResources.requests_js, "/scans.js": PackageResources.scans_js,
        "/transfer.js": PackageResources.transfer_js, "/trial.js": PackageResources.trial_js,
        "/watch.js": PackageResources.watch_js,
    ].mapValues { String(decoding: $0, as: UTF8.self) }

    private let bearer: Bearer
    /// The served model's name, for a server without a journal.
    private let model: String
    /// Rejects cross-site requests.
    let site: SiteGuard
    /// The served notes; nil if the server learns weights.
    private let notes: ServedNotes?
    /// The local model in front of a fallback; nil if there is no fallback.
    private let cascade: Cascade?
    /// Waits until the next poll of the report.
    private let pause: @Sendable () async throws -> Void
    private let isClosed = Mutex(false)

    /// The page of one server.
    ///
    /// - Parameters:
    ///   - isLocal: Whether the server listens on loopback.
    ///   - pause: Waits until the next poll of the report; one second, except in tests.
    init(
        bearer: Bearer, isLocal: Bool, model: String = "", origins: AllowedOrigins = AllowedOrigins(), notes: ServedNotes? = nil,
        cascade: Cascade? = nil, pause: @escaping @Sendable () async throws -> Void = { try await Task.sleep(for: .seconds(1)) }
    ) {
        (self.bearer, self.notes, self.pause, site) = (bearer, notes, pause, SiteGuard(isLocal: isLocal, origins: origins))
        self.model = model
        self.cascade = cascade
    }

    /// Responds to a request; nil if its path does not belong to the page.
    ///
    /// - Parameter journal: Nil if the server does not learn, and then has a page only in front of a fallback.
    func answer(to request: Request, about journal: (any UseJournal)?, limits: ServerLimits) async throws -> Response? {
        let head = request.head
        guard let route = PageRoute(head.barePath), journal != nil || cascade != nil && !route.needsJournal else { return nil }
        do {
            if !bearer.guardsOwner { try site.checkHost(of: head) }
            if !route.isPublic { try bearer.checkOwner(head) }
            guard route.methods.contains(head.method) else { throw Refused(.wrongMethod(of: head, allowed: route.methods)) }
            if ![.get, .head].contains(head.method) { try site.checkOrigin(of: head) }
            switch route {
            case .file(let text, let type): return answer(head, .ok, text, [.contentType: type])
            case .report: return answer(head, .ok, try Self.json(of: await report(about: journal)))
            case .events: return stream(head, (.eventStream, events(about: journal)))
            default: break
            }
            guard let journal else { return nil }
            let memory = MemoryRoutes(journal: journal, request: request, limits: limits)
            switch route {
            case .notes: return try notesFile(head)
            case .exportFile: return stream(head, try memory.export())
            case .rollback:
                try await request.refuseFields(within: limits)
                return answer(head, .ok, try await rollBack(journal).text)
            default: return try await memory.json(for: route).map { answer(head, .ok, $0) }
            }
        } catch let refused as Refused {
            return answer(head, refused.error, endsConnection: refused.endsConnection)
        } catch let error where !(error is BodyFault || error is CancellationError) {
            let refusal =
                switch error {
                case let error as APIError: error
                case let refusal as MemoryRefusal: APIError.refusal(refusal)
                default: APIError.refusal(error as? FeedbackRefusal ?? .failed("\(error)"))
                }
            return answer(head, refusal, endsConnection: head.endsConnection)
        }
    }

    /// Ends each event stream at its next poll, so that draining does not wait for them.
    func close() { isClosed.withLock { $0 = true } }

    /// The journal's report with the member `notes` if notes are served, `rewrites` if requests are rewritten, and `fallback`.
    ///
    /// Without a journal it has only `model` and `fallback`.
    private struct Report: Equatable, Encodable {
        let use: UseReport?
        let model: String
        let notes: [ServedNotes.Listing]?
        /// The number of active rewrites.
        let rewrites: Int?
        let fallback: CascadeReport?

        private enum CodingKeys: CodingKey { case model, notes, rewrites, fallback }

        func encode(to encoder: any Encoder) throws {
            try use?.encode(to: encoder)
            var container = encoder.container(keyedBy: CodingKeys.self)
            if use == nil { try container.encode(model, forKey: .model) }
            try container.encodeIfPresent(notes, forKey: .notes)
            try container.encodeIfPresent(rewrites, forKey: .rewrites)
            try container.encodeIfPresent(fallback, forKey: .fallback)
        }
    }

    private func report(about journal: (any UseJournal)?) async -> Report {
        Report(
            use: await journal?.report(), model: model, notes: notes?.listings,
            rewrites: (journal as? any RewritingJournal)?.activeRewrites, fallback: cascade?.report)
    }

    /// The whole text of the notebook for everybody, or for the application that the query names.
    private func notesFile(_ head: HTTPRequest) throws(APIError) -> Response {
        let application = try QueryParameters(of: head, known: ["application"])["application"]
        guard let edition = notes?.edition(for: application), edition.listing.application == application else {
            let fault = notes == nil ? "this server learns weights, and has no notes" : "this application has no notes of its own"
            throw .invalid("\(fault); see GET /v1/learning", code: "not_found", status: .notFound)
        }
        let fields: HTTPFields = [.contentType: "text/markdown; charset=utf-8", .contentDisposition: "attachment; filename=\"notes.md\""]
        return answer(head, .ok, edition.notebook.text, fields)
    }

    /// A stream of the current report, and of each changed one.
    private func events(about journal: (any UseJournal)?) -> ResponseBody {
        ResponseBody { [self] write in
            var (last, quiet): (Report?, Int) = (nil, 0)
            while !isClosed.withLock({ $0 }) {
                let report = await self.report(about: journal)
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

    private func rollBack(_ journal: any UseJournal) async throws -> JSONNode {
        guard let weights = try await journal.rollBack() else {
            let learned = notes == nil ? "weights" : "notes"
            throw APIError.invalid("there are no earlier \(learned) to roll back to", code: "no_earlier_weights", status: .conflict)
        }
        return .object(["weights": .string(weights)])
    }

    private func stream(_ head: HTTPRequest, _ content: (fields: HTTPFields, body: ResponseBody)) -> Response {
        var response = answer(head, .ok, "", content.fields)
        response.headers[.contentLength] = nil
        response.body = head.method == .get ? content.body : ResponseBody { _ in }
        return response
    }

    static func json(of report: some Encodable) throws -> String {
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
                "unknown answer id '\(id.shown)'; send the 'id' of an answer from /v1/chat/completions or /v1/responses",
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
                status: .tooManyRequests,
                message:
                    "this 'user' has reached the rate limit for feedback, which all requests without one share; try again in \(seconds) s",
                type: "rate_limit_error",
                code: "rate_limit_exceeded", retryAfter: seconds)
        case .failed(let reason):
            return APIError(
                status: .internalServerError, message: "the learning journal failed: \(reason)", type: "server_error",
                code: "journal_failed")
        }
    }
}
