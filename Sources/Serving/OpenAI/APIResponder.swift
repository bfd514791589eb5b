import Autodidact
import HTTPTypes
import Texts
import WebServer

/// The request handler of the OpenAI API (models, completions, chat completions, responses), of feedback, and of health and metrics.
struct APIResponder<Engine: GenerationEngine>: Sendable {
    let engine: Engine
    let model: ServedModelName
    /// Authenticates requests.
    let bearer: Bearer
    let limits: ServerLimits
    let clock: any WorldClock
    /// Records answers and feedback; nil if the model does not learn.
    let journal: (any UseJournal)?
    /// The page that shows the journal, if there is one.
    let page: WatchPage
    private let counts = ServedCounts()
    /// Returns a fresh random number, for ids and for requests without a seed.
    var entropy: @Sendable () -> UInt64 = { UInt64.random(in: .min ... .max) }

    init(
        _ engine: Engine, model: ServedModelName, bearer: Bearer, limits: ServerLimits, clock: any WorldClock,
        journal: (any UseJournal)? = nil, isLocal: Bool = true
    ) {
        (self.engine, self.model, self.bearer, self.limits, self.clock, self.journal) = (engine, model, bearer, limits, clock, journal)
        page = WatchPage(bearer: bearer, isLocal: isLocal)
    }

    /// Responds to a request; the task is cancelled if the client disconnects.
    func respond(to request: Request) async throws -> Response {
        let response = try await answer(to: request)
        let learned = request.head.barePath == Self.feedback ? Self.feedback : WatchPage.counted(request.head)
        let path = APIRoute.counted(request.head) ?? (journal == nil ? nil : learned)
        counts.add(path: path, status: response.status.code)
        return response
    }

    private func answer(to request: Request) async throws -> Response {
        let head = request.head
        do {
            if let journal, let answer = try await page.answer(to: head, about: journal, body: { try await body(of: request) }) {
                return answer
            }
            // An unauthorized client learns nothing about the routes.
            guard bearer.admits(head) else { throw Refused(.unauthorized) }
            if let journal, head.barePath == Self.feedback { return try await take(request, for: journal) }
            switch try APIRoute(head, model: model, learns: journal != nil) {
            case .known(let node): return answer(head, .ok, node, endsConnection: head.endsConnection || hasBody(head))
            case .metrics:
                let type: HTTPFields = [.contentType: "text/plain; version=0.0.4; charset=utf-8"]
                return Response(to: head, .ok, counts.text, type, endsConnection: head.endsConnection || hasBody(head))
            case .answers(let endpoint):
                let body = try await body(of: request)
                do throws(APIError) {
                    return try await generate(body, for: endpoint, head: head)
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

    /// Passes feedback on an answer to the journal.
    private func take(_ request: Request, for journal: any UseJournal) async throws -> Response {
        let head = request.head
        try page.site.checkHost(of: head)
        guard head.method == .post else { throw Refused(.wrongMethod(of: head, allowed: [.post])) }
        try page.site.checkOrigin(of: head)
        let body = try await body(of: request)
        do throws(APIError) {
            let asked = try FeedbackRequest(body: body)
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
        _ body: [UInt8], for endpoint: CompletionRequest.Endpoint, head: HTTPRequest
    ) async throws(APIError) -> Response {
        let work = journal?.answering()
        var asked = try CompletionRequest(body: body, for: endpoint)
        guard model.isMeant(by: asked.model) else { throw .noModel(asked.model) }
        let question = journal == nil ? nil : asked.question
        let (recalled, known) = await recall(for: question, asked: &asked)
        let plan = try CompletionPlan(asked, for: engine, root: entropy())
        let (solved, ticket) = if let known { known } else { try await answer(asked, plan) }
        let prefix = endpoint == .chat ? "chatcmpl-" : endpoint == .completions ? "cmpl-" : ""
        let metadata = ResponseMetadata(
            plan: plan, id: prefix + hexadecimal(entropy()) + hexadecimal(entropy()), created: Int(clock.secondsSince1970()),
            model: model.name, fingerprint: ticket.weights ?? model.fingerprint,
            logprobs: LogprobFormatter { [engine] in engine.spelling(of: $0) }, cachedTokens: ticket.cachedTokens, solved: solved)
        let form: any EndpointFormat = endpoint == .responses ? ResponsesFormat(metadata) : ChoicesFormat(metadata)
        let writer = ResponseWriter(form, of: plan, ticket: ticket, counts: counts) { [journal, clock, work] responses in
            defer { withExtendedLifetime(work) {} }
            guard let journal, let question else { return }
            var answer = RecordedAnswer(
                id: (endpoint == .responses ? "resp_" : "") + metadata.id, time: clock.secondsSince1970(),
                user: plan.asked.user ?? "", question: question,
                responses: responses, weights: metadata.fingerprint ?? "", confidence: solved?.rawConfidence,
                effort: plan.asked.effort, recalled: recalled)
            answer.system = plan.asked.systemMessage
            journal.record(answer)
        }
        if asked.isStreamed { return stream(writer, endsConnection: head.endsConnection) }
        let whole: Result<JSONNode, APIError> = await withTaskCancellationHandler {
            do throws(APIError) { return .success(try await writer.whole()) } catch { return .failure(error) }
        } onCancel: {
            ticket.cancel()
        }
        return answer(head, .ok, try whole.get(), endsConnection: head.endsConnection)
    }

    /// Starts generation: directly on the engine, or with the solver of the requested reasoning effort.
    private func answer(_ asked: CompletionRequest, _ plan: CompletionPlan) async throws(APIError) -> (SolvedAnswer?, GenerationTicket) {
        guard let effort = asked.effort, effort != .low || !asked.isStreamed else {
            do { return (nil, try engine.submit(plan.request)) } catch { throw error == .busy ? .busy : .stopping }
        }
        while true {
            let (answering, weights) = (engine.answering, engine.answering.weights)
            do {
                let solved = try await SolvedAnswer(asked, effort: effort, plan: plan, by: answering, journal: journal)
                return (solved, solved.ticket(weights: weights))
            } catch GenerationRefusal.stopped where answering.weights != engine.answering.weights {
                // The weights were replaced meanwhile, so start again with the new ones.
                continue
            } catch GenerationRefusal.busy {
                throw .busy
            } catch is GenerationRefusal {
                throw .stopping
            } catch is CancellationError {
                throw .stopping
            } catch {
                throw .invalid(
                    "solving with reasoning effort \(effort.rawValue) failed: \("\(error)".shown)", parameter: "reasoning_effort")
            }
        }
    }

    /// Looks for the question in the journal's memory.
    ///
    /// - Returns: The entries used, and the stored answer if one matches the question. Otherwise the entries become examples in `asked`.
    private func recall(
        for question: String?, asked: inout CompletionRequest
    ) async -> (entries: [MemoryEntry.ID], known: (SolvedAnswer?, GenerationTicket)?) {
        guard let journal, let question else { return ([], nil) }
        let entries = await journal.recall(for: question)
        if let own = entries.first, own.isAsked(by: question) {
            // The entry would only confuse the model as an example before the same question.
            guard let ticket = asked.ticket(remembering: own, by: engine) else { return ([], nil) }
            return ([own.id], (asked.effort.map { _ in SolvedAnswer(recalling: own, returnsTrace: asked.returnsTrace) }, ticket))
        }
        return (remind(&asked, of: entries), nil)
    }

    /// Inserts memory entries as examples before the question, as many as fit into a quarter of the context.
    ///
    /// - Returns: The inserted entries.
    private func remind(_ asked: inout CompletionRequest, of entries: [MemoryEntry]) -> [MemoryEntry.ID] {
        guard case .conversation(let plain)? = asked.prompts.first else { return [] }
        var entries = entries
        // If the template rejects the conversation, the plan reports that later, with the reason.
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

    private func stream(_ writer: ResponseWriter, endsConnection: Bool) -> Response {
        var headers: HTTPFields = [.contentType: "text/event-stream; charset=utf-8", .cacheControl: "no-store"]
        if endsConnection { headers[.connection] = "close" }
        return Response(
            status: .ok, headers: headers,
            body: ResponseBody { write in
                // Also stops generation if the client has disconnected.
                defer { writer.ticket.cancel() }
                try await writer.stream { try await write(Array($0.utf8)) }
            })
    }

    /// Reads the whole body.
    ///
    /// - Throws: `Refused` if it is too large, or if its content type is not JSON.
    private func body(of request: Request) async throws -> [UInt8] {
        let type = request.head.headerFields[.contentType] ?? ""
        // A page of another site cannot make a browser send this type without a CORS preflight.
        guard type.prefix(while: { $0 != ";" }).lowercased().filter({ $0 != " " }) == "application/json" else {
            throw Refused(.invalid("the content type must be application/json", status: .unsupportedMediaType))
        }
        let message = "the request body may have at most \(limits.bodyBytes) bytes"
        let tooLarge = Refused(.invalid(message, code: "request_too_large", status: .contentTooLarge))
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
