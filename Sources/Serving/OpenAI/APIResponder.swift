import Autodidact
import HTTPTypes
import Texts
import WebServer

/// The request handler of the OpenAI API (models, completions, chat completions, responses, embeddings), feedback, health and metrics.
struct APIResponder<Engine: GenerationEngine>: Sendable {
    let source: AnswerSource<Engine>
    let model: ServedModelName
    /// Authenticates requests.
    let bearer: Bearer
    let limits: ServerLimits
    let clock: any WorldClock
    /// Records answers and feedback; nil if the model does not learn.
    let journal: (any UseJournal)?
    /// The page that shows the journal, if there is one.
    let page: WatchPage
    let options: ServerOptions
    let counts = ServedCounts()
    /// Returns a fresh random number, for ids and for requests without a seed.
    var entropy: @Sendable () -> UInt64 = { UInt64.random(in: .min ... .max) }

    init(
        _ engine: Engine, model: ServedModelName, bearer: Bearer, limits: ServerLimits, clock: any WorldClock,
        journal: (any UseJournal)? = nil, isLocal: Bool = true, options: ServerOptions = ServerOptions()
    ) {
        self.init(
            from: .engine(engine), model: model, bearer: bearer, limits: limits, clock: clock, journal: journal, isLocal: isLocal,
            options: options)
    }

    init(
        from source: AnswerSource<Engine>, model: ServedModelName, bearer: Bearer, limits: ServerLimits, clock: any WorldClock,
        journal: (any UseJournal)?, isLocal: Bool, options: ServerOptions
    ) {
        (self.source, self.model, self.bearer, self.limits, self.clock, self.journal) = (source, model, bearer, limits, clock, journal)
        page = WatchPage(
            bearer: bearer, isLocal: isLocal, model: model.name, origins: options.origins, notes: options.notes, cascade: options.cascade)
        self.options = options
    }

    /// Responds to a request; the task is cancelled if the client disconnects.
    func respond(to request: Request) async throws -> Response {
        let head = request.head
        var response: Response
        if let own = try await page.answer(to: request, about: journal, limits: limits) {
            response = own
        } else {
            response = if let preflight = options.origins.preflight(head) { preflight } else { try await answer(to: request) }
            options.origins.share(&response, with: head)
        }
        func learned() -> String? { head.barePath == Self.feedback ? Self.feedback : PageRoute.counted(head) }
        counts.add(
            path: APIRoute.counted(head) ?? (journal == nil && options.cascade == nil ? nil : learned()), status: response.status.code)
        return response
    }

    private func answer(to request: Request) async throws -> Response {
        let head = request.head
        do {
            // An unauthorized client learns nothing about the routes.
            guard bearer.admits(head) else { throw Refused(.unauthorized) }
            if bearer.token == nil, !bearer.hasOwnerToken(head) { try page.site.checkHost(ofBrowser: head) }
            if let journal, head.barePath == Self.feedback {
                guard head.method == .post else { throw Refused(.wrongMethod(of: head, allowed: [.post])) }
                if options.origins.allowed(head) == nil { try page.site.checkOrigin(of: head) }
                let feedback = try FeedbackRequest(body: try await request.json(within: limits))
                return answer(
                    head, .ok, try await feedback.send(to: journal, at: clock.secondsSince1970()), endsConnection: head.endsConnection)
            }
            switch try APIRoute(
                head, model: model, adapters: options.adapters?.models(of: model) ?? [], encoder: encoderName, learns: journal != nil)
            {
            case .known(let node): return answer(head, .ok, node, endsConnection: head.endsConnection || request.hasBody)
            case .metrics:
                let type: HTTPFields = [.contentType: "text/plain; version=0.0.4; charset=utf-8"]
                let text = counts.text + (options.cascade?.metrics ?? "")
                return Response(to: head, .ok, text, type, endsConnection: head.endsConnection || request.hasBody)
            case .answers(let endpoint): return try await generate(try await request.json(within: limits), for: endpoint, head: head)
            case .embeddings:
                return answer(head, .ok, try await embed(try await request.json(within: limits)), endsConnection: head.endsConnection)
            }
        } catch let refused as Refused {
            return Response(
                to: head, refused.error.status, refused.error.json.text, refused.error.fields, endsConnection: refused.endsConnection)
        } catch let error as APIError {
            return Response(to: head, error.status, error.json.text, error.fields, endsConnection: head.endsConnection)
        }
    }

    private static var feedback: String { "/v1/feedback" }

    /// The names of the sentence encoder, with and without its owner; nil if there is none.
    private var encoderName: ServedModelName? {
        options.encoder.map {
            ServedModelName(
                $0.name, longName: $0.name.split(separator: "/").last.map(String.init), fingerprint: nil, created: model.created)
        }
    }

    private func embed(_ body: [UInt8]) async throws(APIError) -> JSONNode {
        guard let encoder = options.encoder else { throw .noEncoder }
        let asked = try EmbeddingsRequest(body: body)
        // Many clients have one setting for the names of both models.
        guard encoderName?.isMeant(by: asked.model) == true || serves(asked.model) else { throw .noModel(asked.model) }
        return try await asked.answer(by: encoder, report: options.encoderFailed)
    }

    /// Whether a name is that of the model or of one of its adapters.
    func serves(_ name: String) -> Bool { model.isMeant(by: name) || options.adapters?.names.contains(name) == true }

    private func generate(
        _ body: [UInt8], for endpoint: CompletionRequest.Endpoint, head: HTTPRequest
    ) async throws(APIError) -> Response {
        var asked: CompletionRequest
        do {
            asked = try CompletionRequest(
                body: body, for: endpoint, solver: options.solver, isRelayed: source.engine == nil, passesOn: source.isRelay,
                adapters: options.adapters?.names ?? [])
        } catch {
            guard let response = try await forward(unread: body, for: endpoint, head: head) else { throw error }
            return response
        }
        if let filling = asked.conversation.flatMap({ options.removingTemplate?($0) }) { asked.prompts = [.conversation(filling)] }
        if options.isGreedyByDefault && !asked.statesTemperature && asked.samples == 1 { asked.temperature = 0 }
        guard serves(asked.model) else { throw .noModel(asked.model) }
        guard let choice = options.adapters?.choice(of: asked) else {
            return try await generate(asked, body: body, from: source, as: model.name, retracts: options.retracts, head: head)
        }
        func answered(by engine: some GenerationEngine) async throws(APIError) -> Response {
            try await generate(
                asked, body: body, from: .engine(engine), as: choice.name ?? model.name, retracts: options.retracts || choice.retracts,
                head: head)
        }
        return try await answered(by: choice.engine)
    }

    /// Answers a request under a model's name; `retracts` says whether the source was taught the marks of `Retraction`.
    private func generate(
        _ asked: CompletionRequest, body: [UInt8], from source: AnswerSource<some GenerationEngine>, as name: String, retracts: Bool,
        head: HTTPRequest
    ) async throws(APIError) -> Response {
        let (work, endpoint) = (journal?.answering(), asked.endpoint)
        // The questions that the owner tries on the page are not those of users.
        let journal = head.isOfOwnPage && bearer.admitsOwner(head) ? nil : journal
        let root = entropy()
        let notes = asked.conversation.flatMap { options.notes?.edition(for: Inquiry($0).asker.application) }
        var plan = try source.plan(asked, notebook: notes?.notebook, root: root)
        try source.checkProbabilities(for: asked, labels: options.labels)
        options.unenforced.add(plan.unenforcedKeywords)
        var journaled: JournaledRequest? =
            if let journal { try await JournaledRequest(asked, journal: journal, engine: source.engine, notes: notes) } else { nil }
        let started: StartedAnswer
        var author: Cascade.Author?
        if let known = journaled?.remembered {
            // The memory has its calls in one form, whatever the model's is.
            plan.callParser = asked.tools.map { ToolCallParser($0, form: .tagged) }
            plan = plan.following(options, engine: nil)
            options.cascade?.noteRemembered(at: clock.secondsSince1970())
            author = options.cascade.map { _ in .memory }
            started = StartedAnswer(
                ticket: known.ticket,
                solved: asked.solver.map { _ in SolvedAnswer(recalling: known.match.entry, returnsTrace: asked.returnsTrace) })
        } else {
            if let journaled, journaled.asked != asked { plan = try source.plan(journaled.asked, notebook: notes?.notebook, root: root) }
            plan = plan.resolvingMarks(retracts: retracts, engine: source.engine).following(options, engine: source.engine)
            let routing = await options.cascade?.route(asked, draw: entropy(), at: clock.secondsSince1970())
            journaled?.weights = routing?.weights
            let ask: @Sendable () async throws(APIError) -> SourcedAnswer = { [plan, journaled] () async throws(APIError) in
                if let response = try await forward(body, as: plan, notes: notes, journaled: journaled, routing: routing, head: head) {
                    return .forwarded(response)
                }
                let started = try await source.answer(plan, notebook: notes?.notebook, journal: journal)
                let reply = started.reply.flatMap { $0.stopReason != .length || routing?.candidate?.hasLoggedLimit == true ? $0.text : nil }
                await options.cascade?.note(reply: reply, to: routing?.candidate, at: clock.secondsSince1970())
                if let usage = started.usage { options.cascade?.note(usage, for: routing?.candidate) }
                return .started(started)
            }
            var sourced: SourcedAnswer?
            if let cascade = options.cascade, routing?.isAudit == true {
                sourced = await cascade.audit(at: clock.secondsSince1970()) { try await ask() }
            } else if routing?.isLocal != true {
                sourced = try await ask()
            }
            switch sourced {
            case .forwarded(let response)?: return response
            case .started(let answer)?:
                started = answer
                author = options.cascade.map { _ in .fallback }
            case nil:
                guard let candidate = routing?.candidate else { preconditionFailure("a sure request has a local answer") }
                journaled?.weights = candidate.model.identifier
                started = StartedAnswer(candidate)
                author = .local
            }
        }
        let ticket = started.ticket
        let prefix = endpoint == .chat ? "chatcmpl-" : endpoint == .completions ? "cmpl-" : ""
        let logprobs = LogprobFormatter { [engine = source.engine, vocabulary = started.vocabulary] token in
            if let vocabulary { return TokenSpelling(bytes: Array(vocabulary[Int(token)].utf8), isMark: false) }
            return engine?.spelling(of: token) ?? TokenSpelling(bytes: [], isMark: false)
        }
        let metadata = ResponseMetadata(
            plan: plan, id: prefix + newID(), created: Int(clock.secondsSince1970()),
            model: name, fingerprint: notes?.fingerprint ?? ticket.weights ?? model.fingerprint,
            logprobs: logprobs,
            cachedTokens: ticket.cachedTokens, solved: started.solved, memory: journaled?.remembered?.json,
            rewrite: journaled?.rewrite?.json, upstreamUsage: started.usage, choiceMembers: started.choiceMembers, author: author)
        let form: any EndpointFormat = endpoint == .responses ? ResponsesFormat(metadata) : ChoicesFormat(metadata)
        var writer = ResponseWriter(form, of: plan, ticket: ticket, counts: counts)
        writer.upstreamUsage = started.usage
        writer.began = { [clock, journaled] in journaled?.begin(as: metadata.origin, at: clock.secondsSince1970()) }
        writer.ended = { [clock, work, journaled] sequences in
            withExtendedLifetime(work) { journaled?.record(sequences, as: metadata.origin, at: clock.secondsSince1970()) }
        }
        if asked.isStreamed { return writer.streamed(endsConnection: head.endsConnection) }
        let whole: Result<JSONNode, APIError> = await withTaskCancellationHandler { [writer] in
            do throws(APIError) { return .success(try await writer.whole()) } catch { return .failure(error) }
        } onCancel: {
            ticket.cancel()
        }
        return answer(head, .ok, try whole.get(), endsConnection: head.endsConnection)
    }

    private func answer(_ head: HTTPRequest, _ status: HTTPResponse.Status, _ node: JSONNode, endsConnection: Bool) -> Response {
        Response(to: head, status, node.text, [.contentType: "application/json"], endsConnection: endsConnection)
    }

    /// The random part of an answer's id.
    func newID() -> String {
        [entropy(), entropy()].map { String($0, radix: 16) }.map { String(repeating: "0", count: 16 - $0.count) + $0 }.joined()
    }
}
