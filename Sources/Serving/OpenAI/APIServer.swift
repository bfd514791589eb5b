public import Autodidact
import Foundation
import HTTPTypes
public import Logging
import Synchronization
import Texts
import WebServer

/// Serves a model over HTTP in the form of OpenAI's interface.
public struct APIServer<Engine: GenerationEngine>: Sendable {
    /// What the server bears of those who ask it.
    public struct Limits: Sendable, Hashable {
        /// Connections that are open at once; more wait.
        public var connections: Int
        /// The most bytes of a request.
        public var bodyBytes: Int
        /// How long requests that are open when the server is to end may take.
        public var drain: Duration

        /// Limits as they are given.
        public init(connections: Int, bodyBytes: Int, drain: Duration) {
            (self.connections, self.bodyBytes, self.drain) = (connections, bodyBytes, drain)
        }
    }

    private let engine: Engine
    private let address: ListenAddress
    private let drain: Duration
    private let logger: Logger
    /// Answers requests as the server does.
    let responder: APIResponder<Engine>

    /// A server that does not listen yet.
    ///
    /// - Parameters:
    ///   - token: What clients must present as bearer token; nil where everybody may ask, which only loopback allows.
    ///   - logger: Told what happens to the server, as far as it is worth a notice; never what requests hold.
    ///   - journal: What the model learns from, shown by a page at the server's address; nil where it does not learn.
    /// - Throws: `ListeningError.noToken` for an address that other machines reach, without a token.
    public init(
        _ engine: Engine, as model: ServedModelName, at address: ListenAddress, token: Secret?, limits: Limits, clock: any WorldClock,
        logger: Logger, journal: (any UseJournal)? = nil
    ) throws(ListeningError) {
        guard token != nil || address.isLoopback else { throw .noToken(address) }
        (self.engine, self.address, self.logger, drain) = (engine, address, logger, limits.drain)
        var server = ServerLimits()
        (server.connections, server.bodyBytes, server.answersTakeLong) = (limits.connections, limits.bodyBytes, true)
        // Connections are kept for the next question; OpenAI's client lets go of them by itself.
        server.idleTime = .seconds(60)
        responder = APIResponder(
            engine, model: model, bearer: Bearer(token: token), limits: server, clock: clock, journal: journal, isLocal: address.isLoopback)
    }

    /// Answers requests until `stop` says something or ends, then those that have come, and no more.
    ///
    /// - Parameter listening: Told the address with the port that was taken.
    /// - Returns: Whether all that had come was answered in the time for it.
    /// - Throws: `ListeningError.cannotListen`; `ServerEnded` where the server ends by itself; `CancellationError`.
    public func serve(
        until stop: AsyncStream<Void>, listening: @escaping @Sendable (ListenAddress) async -> Void
    ) async throws -> Bool {
        let host = HostedApplication(address: address, limits: responder.limits, patience: drain, logger: logger) { [responder] in
            try await responder.respond(to: $0)
        }
        let (endings, ending) = AsyncStream.makeStream(of: String?.self)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [engine] in await engine.run() }
            group.addTask {
                for await _ in stop { break }
                ending.yield(nil)
            }
            defer { group.cancelAll() }
            let (failure, isDrained) = try await host.serving {
                ending.yield($0)
            } perform: { address in
                // Pages that watch would be waited for.
                defer { responder.page.close() }
                await listening(address)
                return await endings.first { _ in true } ?? nil
            }
            if let failure { throw ServerEnded(reason: failure) }
            try Task.checkCancellation()
            return isDrained
        }
    }
}

/// A server has ended by itself.
public struct ServerEnded: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is known of it.
    public let reason: String

    /// One sentence for people.
    public var description: String { "the server has ended (\(reason))" }
}

/// Answers requests as OpenAI's interface has it: models, completions, chat completions, responses; and tells how the server is.
struct APIResponder<Engine: GenerationEngine>: Sendable {
    let engine: Engine
    let model: ServedModelName
    /// Who is asked for; nobody where everybody may ask.
    let bearer: Bearer
    let limits: ServerLimits
    let clock: any WorldClock
    /// What the model learns from; nil where it does not learn.
    let journal: (any UseJournal)?
    /// Shows the journal, where there is one.
    let page: WatchPage
    private let counts = ServedCounts()
    /// Numbers of which no two are the same.
    var entropy: @Sendable () -> UInt64 = { UInt64.random(in: .min ... .max) }

    init(
        _ engine: Engine, model: ServedModelName, bearer: Bearer, limits: ServerLimits, clock: any WorldClock,
        journal: (any UseJournal)? = nil, isLocal: Bool = true
    ) {
        (self.engine, self.model, self.bearer, self.limits, self.clock, self.journal) = (engine, model, bearer, limits, clock, journal)
        page = WatchPage(bearer: bearer, isLocal: isLocal)
    }

    /// The answer; its task is cancelled where nobody waits for it any more.
    func respond(to request: Request) async throws -> Response {
        let response = try await answer(to: request)
        let learned = request.head.place == Self.feedback ? Self.feedback : WatchPage.counted(request.head)
        let path = Place.counted(request.head) ?? (journal == nil ? nil : learned)
        counts.add(path: path, status: response.status.code)
        return response
    }

    private func answer(to request: Request) async throws -> Response {
        let head = request.head
        do {
            if let journal, let answer = try await page.answer(to: head, about: journal, body: { try await body(of: request) }) {
                return answer
            }
            // Who may not ask is not told what there is.
            guard bearer.admits(head) else { throw Refused(.unauthorized) }
            if let journal, head.place == Self.feedback { return try await take(request, for: journal) }
            switch try Place(head, model: model, learns: journal != nil) {
            case .known(let node): return answer(head, .ok, node, endsConnection: head.endsConnection || hasBody(head))
            case .metrics:
                let type: HTTPFields = [.contentType: "text/plain; version=0.0.4; charset=utf-8"]
                return Response(to: head, .ok, counts.text, type, endsConnection: head.endsConnection || hasBody(head))
            case .answers(let interface):
                let body = try await body(of: request)
                do throws(APIError) {
                    return try await generate(body, for: interface, head: head)
                } catch {
                    throw Refused(error, endsConnection: head.endsConnection)
                }
            }
        } catch let refused as Refused {
            return Response(
                to: head, refused.error.status, refused.error.json.text, refused.error.fields, endsConnection: refused.endsConnection)
        }
    }

    private static var feedback: String { "/v1/feedback" }

    /// Hands the journal what somebody says of an answer.
    private func take(_ request: Request, for journal: any UseJournal) async throws -> Response {
        let head = request.head
        try page.site.checkHost(of: head)
        guard head.method == .post else { throw Refused(.wrongMethod(of: head, allowed: [.post])) }
        try page.site.checkOrigin(of: head)
        let body = try await body(of: request)
        do throws(APIError) {
            let asked = try AskedFeedback(body: body)
            let feedback = Feedback(
                on: asked.answer, choice: asked.choice, by: asked.user ?? "", at: clock.secondsSince1970(), asked.statement)
            let isConfirmed: Bool?
            do { isConfirmed = try await journal.take(feedback) } catch { throw .refusal(error) }
            var kept: [String: JSONNode] = ["object": .string("feedback"), "id": .string(asked.answer), "status": .string("kept")]
            if let isConfirmed { kept["confirmed"] = .bool(isConfirmed) }
            return answer(head, .ok, .object(kept), endsConnection: head.endsConnection)
        } catch {
            throw Refused(error, endsConnection: head.endsConnection)
        }
    }

    private func generate(
        _ body: [UInt8], for interface: AskedAnswer.Interface, head: HTTPRequest
    ) async throws(APIError) -> Response {
        let work = journal?.answering()
        var asked = try AskedAnswer(body: body, for: interface)
        guard model.isMeant(by: asked.model) else { throw .noModel(asked.model) }
        let question = journal == nil ? nil : asked.question
        let (recalled, known) = await recall(for: question, asked: &asked)
        let plan = try AnswerPlan(asked, for: engine, root: entropy())
        let (solved, ticket) = if let known { known } else { try await answer(asked, plan) }
        let prefix = interface == .chat ? "chatcmpl-" : interface == .completions ? "cmpl-" : ""
        let answerHead = AnswerHead(
            plan: plan, id: prefix + hexadecimal(entropy()) + hexadecimal(entropy()), created: Int(clock.secondsSince1970()),
            model: model.name, fingerprint: ticket.weights ?? model.fingerprint,
            logprobs: LogprobTexts { [engine] in engine.spelling(of: $0) }, solved: solved)
        let form: any AnswerForm = interface == .responses ? ResponseForm(answerHead) : ChoicesForm(answerHead)
        let telling = AnswerTelling(form, of: plan, ticket: ticket, counts: counts) { [journal, clock, work] responses in
            defer { withExtendedLifetime(work) {} }
            guard let journal, let question else { return }
            var answer = RecordedAnswer(
                id: (interface == .responses ? "resp_" : "") + answerHead.id, time: clock.secondsSince1970(),
                user: plan.asked.user ?? "", question: question,
                responses: responses, weights: answerHead.fingerprint ?? "", confidence: solved?.rawConfidence,
                effort: plan.asked.effort, recalled: recalled)
            answer.system = plan.asked.systemMessage
            journal.record(answer)
        }
        if asked.isStreamed { return stream(telling, endsConnection: head.endsConnection) }
        let whole: Result<JSONNode, APIError> = await withTaskCancellationHandler {
            do throws(APIError) { return .success(try await telling.whole()) } catch { return .failure(error) }
        } onCancel: {
            ticket.cancel()
        }
        return answer(head, .ok, try whole.get(), endsConnection: head.endsConnection)
    }

    /// Has a request answered: by the engine alone, or in the way that its effort stands for.
    private func answer(_ asked: AskedAnswer, _ plan: AnswerPlan) async throws(APIError) -> (SolvedAnswer?, GenerationTicket) {
        guard let effort = asked.effort, effort != .low || !asked.isStreamed else {
            do { return (nil, try engine.submit(plan.request)) } catch { throw error == .busy ? .busy : .stopping }
        }
        while true {
            let (answering, weights) = (engine.answering, engine.answering.weights)
            do {
                let solved = try await SolvedAnswer(asked, effort: effort, plan: plan, by: answering, journal: journal)
                return (solved, solved.ticket(weights: weights))
            } catch GenerationRefusal.stopped where answering.weights != engine.answering.weights {
                // Others have taken its place meanwhile: they begin anew.
                continue
            } catch GenerationRefusal.busy {
                throw .busy
            } catch is GenerationRefusal {
                throw .stopping
            } catch is CancellationError {
                throw .stopping
            } catch {
                throw .invalid("this cannot be answered with effort \(effort.rawValue): \("\(error)".shown)", parameter: "reasoning_effort")
            }
        }
    }

    /// Looks for the question in the journal's memory.
    ///
    /// - Returns: The entries that are used, and the answer that is known, where it can be given; else they stand before the question.
    private func recall(
        for question: String?, asked: inout AskedAnswer
    ) async -> (entries: [MemoryEntry.ID], known: (SolvedAnswer?, GenerationTicket)?) {
        guard let journal, let question else { return ([], nil) }
        let entries = await journal.recall(for: question)
        if let own = entries.first, own.isAsked(by: question) {
            // As an example before the same question it would only confuse.
            guard let ticket = asked.ticket(remembering: own, by: engine) else { return ([], nil) }
            return ([own.id], (asked.effort.map { _ in SolvedAnswer(recalling: own, returnsTrace: asked.returnsTrace) }, ticket))
        }
        return (remind(&asked, of: entries), nil)
    }

    /// Puts entries of the memory before the question, as far as they take no more than a quarter of the context.
    ///
    /// - Returns: Those that stand there.
    private func remind(_ asked: inout AskedAnswer, of entries: [MemoryEntry]) -> [MemoryEntry.ID] {
        guard case .conversation(let plain)? = asked.prompts.first else { return [] }
        var entries = entries
        // What the template refuses is refused by the plan, with its reason.
        guard !entries.isEmpty, let length = try? engine.prompt(of: plain).count else { return [] }
        while !entries.isEmpty {
            let reminded = asked.reminded(of: entries)
            if case .conversation(let conversation)? = reminded.prompts.first,
                let more = try? engine.prompt(of: conversation).count - length, more <= engine.contextLength / 4
            {
                asked = reminded
                return entries.map(\.id)
            }
            entries.removeLast()
        }
        return []
    }

    private func stream(_ telling: AnswerTelling, endsConnection: Bool) -> Response {
        var headers: HTTPFields = [.contentType: "text/event-stream; charset=utf-8", .cacheControl: "no-store"]
        if endsConnection { headers[.connection] = "close" }
        return Response(
            status: .ok, headers: headers,
            body: ResponseBody { write in
                // Also where nobody reads any more.
                defer { telling.ticket.cancel() }
                try await telling.stream { try await write(Array($0.utf8)) }
            })
    }

    /// The whole body.
    /// - Throws: `Refused` where it is too large, or no JSON by its head, so that it is not read.
    private func body(of request: Request) async throws -> [UInt8] {
        let type = request.head.headerFields[.contentType] ?? ""
        // What a page of some other place can make a browser send without asking is never of this type.
        guard type.prefix(while: { $0 != ";" }).lowercased().filter({ $0 != " " }) == "application/json" else {
            throw Refused(.invalid("the content type must be application/json", status: .unsupportedMediaType))
        }
        let tooLarge = Refused(
            .invalid("a request may have \(limits.bodyBytes) bytes", code: "request_too_large", status: .contentTooLarge))
        if let length = request.head.headerFields[.contentLength], Int(length).map({ $0 > limits.bodyBytes }) ?? true { throw tooLarge }
        do {
            return try await request.body.collect(upTo: limits.bodyBytes)
        } catch .tooLarge {
            throw tooLarge
        }
    }

    private func hasBody(_ head: HTTPRequest) -> Bool {
        head.headerFields[.transferEncoding] != nil || (head.headerFields[.contentLength] ?? "0") != "0"
    }

    private func answer(_ head: HTTPRequest, _ status: HTTPResponse.Status, _ node: JSONNode, endsConnection: Bool) -> Response {
        Response(to: head, status, node.text, [.contentType: "application/json"], endsConnection: endsConnection)
    }

    private func hexadecimal(_ number: UInt64) -> String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

/// A request that is not answered; unless it was read to its end, the connection ends with it.
struct Refused: Error {
    let error: APIError
    var endsConnection = true

    init(_ error: APIError, endsConnection: Bool = true) { (self.error, self.endsConnection) = (error, endsConnection) }
}

/// The model that is served, as clients name it.
public struct ServedModelName: Sendable, Hashable {
    /// What requests call it, and answers.
    public let name: String
    /// What requests may call it as well: its whole name at a hub; nil where it has one name alone.
    public let longName: String?
    /// What names its weights, if that is known.
    public let fingerprint: String?
    /// Seconds since 1970.
    public let created: Int

    /// A name, with what names the weights and when they were put up.
    public init(_ name: String, longName: String? = nil, fingerprint: String?, created: Int) {
        (self.name, self.longName, self.fingerprint, self.created) = (name, longName, fingerprint, created)
    }

    /// Whether a request that names this model means it.
    func isMeant(by asked: String) -> Bool { asked == name || asked == longName }

    var json: JSONNode {
        .object([
            "id": .string(name), "object": .string("model"), "created": .number("\(created)"), "owned_by": .string("autodidact"),
        ])
    }
}

/// What a request goes to.
enum Place: Hashable {
    /// What is answered without any work.
    case known(JSONNode)
    case metrics
    case answers(AskedAnswer.Interface)

    /// - Throws: `Refused` where there is nothing, or another method was needed.
    init(_ head: HTTPRequest, model: ServedModelName, learns: Bool = false) throws(Refused) {
        let path = Self.path(of: head)
        switch path {
        case "/health": self = .known(.object(["status": .string("ok")]))
        case "/metrics": self = .metrics
        case "/v1/models": self = .known(.object(["object": .string("list"), "data": .array([model.json])]))
        case "/v1/completions": self = .answers(.completions)
        case "/v1/chat/completions": self = .answers(.chat)
        case "/v1/responses": self = .answers(.responses)
        default:
            guard path.hasPrefix(Self.models) else {
                let all = (learns ? Self.learning : "") + Self.all
                throw Refused(.invalid("there is no '\(path.shown)'; there are \(all)", code: "unknown_url", status: .notFound))
            }
            let name = String(path.dropFirst(Self.models.count))
            guard let asked = name.removingPercentEncoding, model.isMeant(by: asked) else { throw Refused(.noModel(name)) }
            self = .known(model.json)
        }
        let isWork = if case .answers = self { true } else { false }
        let methods: [HTTPRequest.Method] = isWork ? [.post] : [.get, .head]
        guard methods.contains(head.method) else {
            var error = APIError.invalid("only \(methods[0].rawValue) \(path)", code: "method_not_allowed", status: .methodNotAllowed)
            error.allowed = methods.map(\.rawValue).joined(separator: ", ")
            throw Refused(error)
        }
    }

    /// The path, also where an address was put together with a slash too many.
    private static func path(of head: HTTPRequest) -> String {
        let path = String(head.place)
        return path.hasSuffix("/") && path != models ? String(path.dropLast()) : path
    }

    /// The path as it is counted; nil where there is nothing.
    static func counted(_ head: HTTPRequest) -> String? {
        let path = path(of: head)
        if path.hasPrefix(models) { return "/v1/models" }
        return ["/health", "/metrics", "/v1/models", "/v1/completions", "/v1/chat/completions", "/v1/responses"].first { $0 == path }
    }

    private static let models = "/v1/models/"
    private static let learning = "/v1/feedback, /v1/learning, /v1/memory/ID, "
    private static let all = "/v1/models, /v1/completions, /v1/chat/completions, /v1/responses, /health and /metrics"
}

extension APIError {
    /// A model that is not served here.
    static func noModel(_ name: String) -> Self {
        .invalid(
            "the model '\(name.shown)' is not served here; see /v1/models", parameter: "model", code: "model_not_found", status: .notFound)
    }
}

/// What a server has answered since it began, for Prometheus.
final class ServedCounts: Sendable {
    private struct Request: Hashable {
        let path: String
        let status: Int
    }

    private struct State {
        var requests: [Request: Int] = [:]
        var promptTokens = 0
        var completionTokens = 0
    }

    private let state = Mutex(State())

    /// Counts an answer that begins; all paths that are not there count as one.
    func add(path: String?, status: Int) { state.withLock { $0.requests[Request(path: path ?? "other", status: status), default: 0] += 1 } }

    /// Counts what was read and written for an answer.
    func add(promptTokens: Int, completionTokens: Int) {
        state.withLock {
            $0.promptTokens += promptTokens
            $0.completionTokens += completionTokens
        }
    }

    /// In the text format of Prometheus, version 0.0.4.
    var text: String {
        let state = state.withLock { $0 }
        func metric(_ name: String, _ help: String, _ lines: [(labels: String, value: Int)]) -> String {
            "# HELP \(name) \(help)\n# TYPE \(name) counter\n" + lines.map { "\(name)\($0.labels) \($0.value)\n" }.joined()
        }
        let requests = state.requests.map { request, count in
            (labels: "{path=\"\(request.path)\",status=\"\(request.status)\"}", value: count)
        }
        return metric(
            "autodidact_served_requests_total", "Requests that were answered, by path and status.",
            requests.sorted { $0.labels < $1.labels })
            + metric("autodidact_served_prompt_tokens_total", "Tokens of prompts that were continued.", [("", state.promptTokens)])
            + metric("autodidact_served_completion_tokens_total", "Tokens that were written.", [("", state.completionTokens)])
    }
}
