public import Autodidact
import Randomness
import Texts

/// The options for requests to an OpenAI-compatible endpoint.
public struct OpenAIOptions: Sendable, Hashable, Codable {
    /// The completion API to use: chat or text.
    public enum Form: String, Sendable, Hashable, Codable, CaseIterable {
        /// `chat/completions`: a prompt is a user's message, and the endpoint lays out the conversation.
        case chat
        /// `completions`: a prompt is text that the model continues, with nothing around it.
        case text

        /// The path relative to the endpoint's URL.
        var path: String {
            switch self {
            case .chat: "chat/completions"
            case .text: "completions"
            }
        }
    }

    /// The API to use.
    public var form: Form
    /// The maximum number of concurrent requests.
    public var connections: Int
    /// How many tokens may be used, prompts included, before requests stop; 0 for no limit.
    public var tokenBudget: Int
    /// The `reasoning_effort` of requests, such as `low`; nil for the endpoint's default.
    public var reasoningEffort: String?

    /// The defaults are chat, eight concurrent requests and no token limit.
    public init(form: Form = .chat, connections: Int = 8, tokenBudget: Int = 0) {
        self.form = form
        self.connections = connections
        self.tokenBudget = tokenBudget
    }
}

/// A policy for a model behind an OpenAI-compatible endpoint: it can be sampled, and scored if the endpoint supports it, but not trained.
///
/// Endpoints exchange text. So a prompt's tokens are its bytes here, and a response's tokens are the endpoint's own if it reports them with
/// their logprobs (`ChoiceReader`). The endpoint's features are measured when it is opened (`EndpointProbe`), and missing ones are absent
/// from `capabilities`: recipes that need them are refused before they begin. Its weights are not known; nothing proves that they stay the
/// same.
public struct OpenAIPolicy: Policy {
    /// As the command line names it.
    public let name: String
    let address: OpenAIAddress
    let options: OpenAIOptions
    let traits: EndpointTraits
    let connection: EndpointConnection
    let text: EndpointText
    /// The cache of responses; nil if none are kept.
    public var answers: KeptAnswers?

    /// `.logprobs` if the endpoint scores given texts; never training or snapshots.
    public var capabilities: Set<Capability> { traits.scoring == .none ? [] : [.logprobs] }

    /// Whether the model accepts a temperature of 0; otherwise the lowest accepted one is used.
    public var drawsGreedily: Bool { connection.dialect.now.drawsGreedily }

    /// Whether a response was seen to close a thinking block that the server's template opened.
    public var opensThoughts: Bool { connection.dialect.now.opensThoughts }

    /// Whether the endpoint has counted tokens of reasoning, which take a part of the token limit.
    package var reasons: Bool { connection.dialect.now.reasons }

    /// The largest possible value: the endpoint has its own tokens, and reports a prompt that is too long.
    public var contextLength: Int { text.contextLength }

    /// The token that ends a turn; nil if the model continues texts.
    public var endOfTurn: TokenID? { text.endOfTurn }

    /// The bytes of a text.
    public func encode(_ text: String) -> [TokenID] { self.text.encode(text) }

    /// The user's turn that says the text, or the text itself if the model continues texts.
    public func prompt(for text: String) -> [TokenID] { self.text.prompt(for: text) }

    /// The conversation, which is sent as messages and tools; its transcript if the model continues texts.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try text.prompt(of: conversation) }

    /// The user's next turn, or the text itself if the model continues texts.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID] { self.text.followUp(to: text, isClosed: isClosed) }

    /// The text of tokens, without marks of turns.
    public func decode(_ tokens: [TokenID]) -> String { text.decode(tokens) }

    /// Tokens that the endpoint has used since it was opened, prompts and measuring included.
    public var tokensUsed: Int { connection.budget.used }

    /// Closes the connections.
    ///
    /// - Throws: An error from closing the connections.
    public func close() async throws { try await connection.close() }
}

extension OpenAIPolicy {
    /// Connects to an endpoint and measures its features.
    ///
    /// - Parameter key: Sent as a bearer token, never unencrypted to another machine.
    /// - Throws: `OpenAIError`, or `CancellationError`.
    public static func open(_ address: OpenAIAddress, key: Secret?, options: OpenAIOptions, pacing: Pacing) async throws -> OpenAIPolicy {
        try await open(address, key: key, options: options, pacing: pacing, spending: nil)
    }

    /// The same with a budget that pays for every request, also for those that measure the features.
    package static func open(
        _ address: OpenAIAddress, key: Secret?, options: OpenAIOptions, pacing: Pacing, spending: SpendingMeter?
    ) async throws -> OpenAIPolicy {
        guard key == nil || !address.isCleartext else { throw OpenAIError.keyInClear(url: address.url) }
        var transport: any Transport = HTTPTransport(toEndpoint: address.url, key: key)
        if let key { transport = KeyHidingTransport(transport: transport, key: key) }
        if let spending {
            transport = MeteredTransport(transport, meter: spending) {
                pacing.tell(
                    "note: \(address.url) reports no usage, so each byte counts as a token, which overstates the cost several times")
            }
        }
        return try await open(address, over: transport, hasKey: key != nil, options: options, pacing: pacing)
    }

    /// As `open`, over any transport, which is closed if this fails.
    static func open(
        _ address: OpenAIAddress, over transport: any Transport, hasKey: Bool = false, options: OpenAIOptions, pacing: Pacing
    ) async throws -> OpenAIPolicy {
        let connection = EndpointConnection(
            to: address.url, form: options.form, over: transport, hasKey: hasKey, pacing: pacing,
            budget: TokenBudget(options.tokenBudget), connections: options.connections, effort: options.reasoningEffort)
        do {
            let traits = try await EndpointProbe(connection: connection, model: address.model).traits()
            connection.dialect.settle()
            return OpenAIPolicy(
                name: address.description, address: address, options: options, traits: traits, connection: connection,
                text: EndpointText(form: options.form))
        } catch {
            // The first error is more informative than an error from closing the half-opened connection.
            do { try await connection.close() } catch {}
            throw error
        }
    }

    /// The limitations due to rejected fields, each as the rest of a sentence that begins with the endpoint's name.
    public var losses: [String] { connection.dialect.now.losses }

    /// The endpoint's measured features, as phrases for a list.
    public var findings: [String] {
        let dialect = connection.dialect.now
        var findings = [traits.reportsTokens ? "returns tokens with logprobs" : "returns no logprobs"]
        findings.append(traits.drawsSeveral ? "returns several completions per request" : "returns one completion per request")
        let unknown = dialect.unknownDefaults
        if !unknown.isEmpty { findings.append("accepts no \(unknown.joined(separator: ", no ")), so the server's default applies") }
        if !dialect.takes(.topP) { findings.append("accepts no top_p") }
        findings += dialect.losses
        if !traits.reportsStops { findings.append("does not report stop strings, so they are matched locally") }
        findings.append(capabilities.contains(.logprobs) ? "scores given texts" : "scores no given texts")
        return findings
    }
}

extension OpenAIPolicy {
    /// The most stop strings of one request, as the API says.
    private static let mostStops = 4

    /// Some of the completions of a request that are asked for together.
    private struct Share: Sendable {
        let place: Int
        let request: EndpointRequest
    }

    /// Continues each request's prompt, at most `OpenAIOptions.connections` at a time.
    ///
    /// Seeds are derived from the requests' keys; whether equal seeds give equal completions depends on the endpoint. `maximumTokens`
    /// counts the endpoint's tokens. Logprobs are empty if the endpoint does not report all of them, or they may be of another
    /// distribution. A prompt that the endpoint rejects gets missing completions with its error message, and the others continue.
    /// - Throws: `OpenAIError` or `CancellationError`; `.budgetSpent` once as many tokens were used as the options allow.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try check(options)
        let shares = try requests.enumerated().flatMap { try self.shares(of: $1, at: $0, options) }
        let work = WorkBoard.current?.underWay
        let answers = try await TinkerConnection.inTurn(shares, open: self.options.connections, finishes: true) { share in
            let sampled = try await completions(of: share.request, options)
            work?.advance(by: sampled.count)
            return (share.place, sampled)
        }
        var groups = [[Completion]](repeating: [], count: requests.count)
        for (place, completions) in answers { groups[place] += completions }
        return groups
    }

    /// Rejects options that the endpoint does not accept, if omitting them would change the distribution.
    private func check(_ options: SamplingOptions) throws(OpenAIError) {
        let dialect = connection.dialect.now
        let lacking: [(String, Bool)] = [
            ("top_k", options.topK != 0 && (dialect.allTokens == nil || !dialect.takes(.topK))),
            ("top_p", options.topP != 1 && !dialect.takes(.topP)),
            ("a temperature of \(options.temperature)", ![0, 1].contains(options.temperature) && !dialect.takes(.temperature)),
        ]
        for (what, isLacking) in lacking where isLacking {
            throw .unsupported(url: address.url, what: what, remedy: "sample without it")
        }
    }

    private func shares(of request: SamplingRequest, at place: Int, _ options: SamplingOptions) throws(OpenAIError) -> [Share] {
        guard request.count > 0 else { return [] }
        let (prompt, conversation) = (try text.prompt(of: request.prompt), try text.conversation(in: request.prompt)?.asked)
        let verbatim = [conversation?.tools.map { "\"tools\":" + $0 }, conversation?.arguments.map { "\"chat_template_kwargs\":" + $0 }]
        // Of several completions together, only tokens that are reported can be counted one by one.
        let most = traits.drawsSeveral && traits.reportsTokens ? connection.dialect.now.mostCompletions : 1
        let sendsStops = traits.reportsStops && options.stopStrings.count <= Self.mostStops
        return stride(from: 0, to: request.count, by: most).map { first in
            var asked = EndpointRequest(
                model: address.model, prompt: prompt, maximumTokens: options.maximumTokens, temperature: options.temperature,
                topP: options.topP, topK: options.topK > 0 ? options.topK : nil,
                // 30 bits, which all servers take.
                seed: Int(request.key("sample", first).key >> 34))
            asked.count = min(most, request.count - first)
            asked.stop = sendsStops ? options.stopStrings : []
            asked.wantsLogprobs = traits.reportsTokens
            asked.verbatim = verbatim.compactMap(\.self)
            asked.offersTools = conversation?.tools != nil
            return Share(place: place, request: asked)
        }
    }

    private func completions(of request: EndpointRequest, _ options: SamplingOptions) async throws -> [Completion] {
        let reader = ChoiceReader(
            text: text, url: address.url, options: options, isOwn: options.isPlain || traits.reportsOwnDistribution)
        func read(_ answer: EndpointAnswer) throws -> [Completion] {
            if answer.choices.contains(where: { $0.text.contains("</think>") && !$0.text.contains("<think>") }) {
                connection.dialect.change { $0.opensThoughts = true }
            }
            if case .messages(let messages) = request.prompt {
                for choice in answer.choices {
                    if let thoughts = choice.thoughts { connection.thoughts.keep(thoughts, ofReply: choice.text, to: messages) }
                }
            }
            let inOrder = answer.choices.enumerated().sorted { ($0.element.index ?? $0.offset) < ($1.element.index ?? $1.offset) }
            let counted = request.count == 1 ? answer.usage?.completionTokens : nil
            return try inOrder.map { try reader.completion(of: $0.element, counted: counted) }
        }
        // An answer at another effort is another answer.
        let source = address.url + (self.options.reasoningEffort.map { " " + $0 } ?? "")
        if let kept = answers?.answer(to: request, at: source) { return try read(kept) }
        do {
            let (answer, completions) = try await connection.ask(request) { ($0, try read($0)) }
            answers?.keep(answer, to: request, at: source)
            return completions
        } catch let error as OpenAIError {
            if try await refusesCount(of: request, with: error) { connection.dialect.change { $0.askForFewer(than: request.count) } }
            // By now the endpoint may be known to return fewer completions per request.
            let most = connection.dialect.now.mostCompletions
            if most < request.count { return try await completions(of: request, by: most, options) }
            guard try await connection.concernsOneRequest(error, plainest: EndpointProbe.plainest(address.model, in: connection.form))
            else {
                throw error
            }
            return Array(repeating: .missing("\(error)"), count: request.count)
        }
    }

    /// Whether a refusal that names no field is one of the number of completions; the probe has asked for only two.
    private func refusesCount(of request: EndpointRequest, with error: OpenAIError) async throws -> Bool {
        guard case .refused(_, let status, _) = error, [400, 422].contains(status), request.count > 2,
            request.count <= connection.dialect.now.mostCompletions
        else { return false }
        var plainest = EndpointProbe.plainest(address.model, in: connection.form)
        plainest.count = request.count
        return try await connection.tries(plainest) == nil
    }

    /// The completions of a request in parts of at most `most`, which have seeds of their own.
    private func completions(of request: EndpointRequest, by most: Int, _ options: SamplingOptions) async throws -> [Completion] {
        var completions: [Completion] = []
        for first in stride(from: 0, to: request.count, by: most) {
            var part = request
            (part.seed, part.count) = ((request.seed + first) & 0x3FFF_FFFF, min(most, request.count - first))
            completions += try await self.completions(of: part, options)
        }
        return completions
    }
}

extension OpenAIPolicy {
    /// The logprob of each target after its context, if the endpoint gives a text back with them.
    ///
    /// The endpoint cuts texts into tokens of its own; a logprob goes to the target in which such a token begins, so that sums are right.
    /// - Throws: `OpenAIError`; `.unsupported` if the endpoint cannot score texts, `.request` for a sequence that it cannot score: one with
    ///   the end of a turn, an empty context, or a boundary within one of its tokens.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        guard case .echo(let room) = traits.scoring else {
            throw OpenAIError.unsupported(
                url: address.url, what: "logprobs of given texts",
                remedy: "use a local model, or an endpoint whose completions support echo and logprobs")
        }
        return try await TinkerConnection.inTurn(sequences, open: options.connections) { sequence in
            Logprobs(try await logprobs(of: sequence, sampled: room))
        }
    }

    private func logprobs(of sequence: ScoredSequence, sampled room: Int) async throws -> [Float] {
        if sequence.targets.isEmpty { return [] }
        let all = sequence.context + sequence.targets
        guard !sequence.context.isEmpty, !all.contains(where: Self.isMark) else {
            throw OpenAIError.request("an endpoint can score only text after a non-empty context, and no end-of-turn tokens")
        }
        let (context, targets) = (text.pieces.bytes(sequence.context), text.pieces.bytes(sequence.targets))
        let asked = EchoReading.request(for: text.decode(all), model: address.model, sampled: room)
        let echoed = try await connection.ask(asked) { answer in
            guard let tokens = answer.choices.first?.tokens else {
                throw OpenAIError.unreadable(url: connection.place, field: "choices.0.logprobs", reason: "it is missing")
            }
            return tokens
        }
        switch EchoReading(of: echoed, context: Array(context.joined()), targets: targets).result {
        case .success(let logprobs): return logprobs
        case .failure(.border):
            throw OpenAIError.request(
                "the endpoint \(address.url) merges the end of a context and the start of its continuation into one token, so the "
                    + "continuation has no logprob of its own; end the context with a line break")
        case .failure(.otherText):
            throw OpenAIError.inconsistent(url: address.url, reason: "the echoed text differs from the text that was sent")
        case .failure(.noNumber):
            throw OpenAIError.inconsistent(url: address.url, reason: "a token that is not the first has no logprob")
        }
    }

    private static func isMark(_ token: TokenID) -> Bool { (TokenPieces.user...TokenPieces.conversation).contains(token) }
}
