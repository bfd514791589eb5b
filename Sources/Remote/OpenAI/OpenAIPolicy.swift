public import Autodidact
import Foundation
import Randomness
import Synchronization
import Texts

/// How an endpoint is asked.
public struct OpenAIOptions: Sendable, Hashable, Codable {
    /// In which of its two forms a model is asked.
    public enum Form: String, Sendable, Hashable, Codable, CaseIterable {
        /// `chat/completions`: a prompt is a user's message, and the endpoint lays out the conversation.
        case chat
        /// `completions`: a prompt is text that the model continues, with nothing around it.
        case text

        /// Below the address.
        var path: String {
            switch self {
            case .chat: "chat/completions"
            case .text: "completions"
            }
        }
    }

    /// How the model is asked.
    public var form: Form
    /// How many requests are under way at once.
    public var connections: Int
    /// How many tokens may be used, prompts included, before nothing more is asked; 0 for any number.
    public var tokenBudget: Int

    /// A conversation, eight requests at once, any number of tokens.
    public init(form: Form = .chat, connections: Int = 8, tokenBudget: Int = 0) {
        self.form = form
        self.connections = connections
        self.tokenBudget = tokenBudget
    }
}

/// A model behind an OpenAI-compatible endpoint as a policy: sampled, and scored where the endpoint offers it; never trained.
///
/// Endpoints take and give texts. So a text is its bytes here, and what a model says is the tokens that the endpoint tells, where it tells
/// them with their logprobs (`ChoiceReader`). What the endpoint does is measured when it is opened (`EndpointProbe`), and what it lacks is
/// missing from `capabilities`: recipes that need it are refused before they begin. Its weights are not known; nothing proves that they
/// stay the same.
public struct OpenAIPolicy: Policy {
    /// As the command line names it.
    public let name: String
    let address: OpenAIAddress
    let options: OpenAIOptions
    let traits: EndpointTraits
    let connection: EndpointConnection
    let text: EndpointText
    /// Answers that need not be asked for again; nil where none are kept.
    public var answers: KeptAnswers?

    /// `.logprobs`, where a given text comes back with them; never training or snapshots.
    public var capabilities: Set<Capability> { traits.scoring == .none ? [] : [.logprobs] }

    /// Whether the model takes a temperature of 0; else it is asked at the lowest that it takes.
    public var drawsGreedily: Bool { connection.dialect.now.drawsGreedily }

    /// Whether an answer was seen that ended such thoughts.
    public var opensThoughts: Bool { connection.dialect.now.opensThoughts }

    /// As much as can be counted: what is too long is said by the endpoint, whose tokens these are not.
    public var contextLength: Int { text.contextLength }

    /// The token that ends a turn; nil where the model continues texts.
    public var endOfTurn: TokenID? { text.endOfTurn }

    /// The bytes of a text.
    public func encode(_ text: String) -> [TokenID] { self.text.encode(text) }

    /// The user's turn that says the text, or the text itself where the model continues texts.
    public func prompt(for text: String) -> [TokenID] { self.text.prompt(for: text) }

    /// The conversation, which is sent as messages and tools; its transcript if the model continues texts.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try text.prompt(of: conversation) }

    /// The user's next turn, or the text itself where the model continues texts.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID] { self.text.followUp(to: text, isClosed: isClosed) }

    /// The text of tokens, without marks of turns.
    public func decode(_ tokens: [TokenID]) -> String { text.decode(tokens) }

    /// Tokens that the endpoint has used since it was opened, prompts and measuring included.
    public var tokensUsed: Int { connection.budget.used }

    /// Lets go of its connections.
    ///
    /// - Throws: What the connections throw.
    public func close() async throws { try await connection.close() }
}

extension OpenAIPolicy {
    /// Connects to an endpoint and measures what it does.
    ///
    /// - Parameter key: Sent as a bearer token, never in clear to another machine.
    /// - Throws: `OpenAIError`, or `CancellationError`.
    public static func open(_ address: OpenAIAddress, key: Secret?, options: OpenAIOptions, pacing: Pacing) async throws -> OpenAIPolicy {
        guard key == nil || !address.isInClear else { throw OpenAIError.keyInClear(url: address.url) }
        let transport = HTTPTransport(toEndpoint: address.url, key: key)
        return try await open(address, over: transport, hasKey: key != nil, options: options, pacing: pacing)
    }

    /// As `open`, over any transport, which is closed where this fails.
    static func open(
        _ address: OpenAIAddress, over transport: any Transport, hasKey: Bool = false, options: OpenAIOptions, pacing: Pacing
    ) async throws -> OpenAIPolicy {
        let connection = EndpointConnection(
            to: address.url, form: options.form, over: transport, hasKey: hasKey, pacing: pacing,
            budget: TokenBudget(options.tokenBudget), connections: options.connections)
        do {
            let traits = try await EndpointProbe(connection: connection, model: address.model).traits()
            connection.dialect.settle()
            return OpenAIPolicy(
                name: address.description, address: address, options: options, traits: traits, connection: connection,
                text: EndpointText(form: options.form))
        } catch {
            // The first error says more than one of closing what was half opened.
            do { try await connection.close() } catch {}
            throw error
        }
    }

    /// What is lost because the endpoint refuses it, each as the rest of a sentence that begins with its name.
    public var losses: [String] { connection.dialect.now.losses }

    /// What the endpoint was measured to do, in words for lists.
    public var findings: [String] {
        let dialect = connection.dialect.now
        var findings = [traits.tellsTokens ? "tells tokens with logprobs" : "tells no logprobs"]
        findings.append(traits.drawsSeveral ? "draws several completions of a request" : "draws one completion of a request")
        let unknown = dialect.unknownDefaults
        if !unknown.isEmpty { findings.append("knows no \(unknown.joined(separator: ", no ")), so that the server's own applies") }
        if !dialect.takes(.topP) { findings.append("takes no top_p") }
        findings += dialect.losses
        if !traits.tellsStops { findings.append("does not tell stop strings, which are looked for here") }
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
    /// Seeds are made of the requests' keys; how far equal seeds give equal completions is the endpoint's affair. `maximumTokens` counts
    /// the endpoint's tokens. Logprobs are empty where the endpoint does not tell all of them, or they may be of another distribution. A
    /// prompt that the endpoint does not answer has completions that are missing, with its words, and the others go on.
    /// - Throws: `OpenAIError` or `CancellationError`; `.budgetSpent` once as many tokens were used as the options allow.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try check(options)
        let shares = try requests.enumerated().flatMap { try self.shares(of: $1, at: $0, options) }
        let answers = try await TinkerConnection.inTurn(shares, open: self.options.connections, finishes: true) { share in
            (share.place, try await completions(of: share.request, options))
        }
        var groups = [[Completion]](repeating: [], count: requests.count)
        for (place, completions) in answers { groups[place] += completions }
        return groups
    }

    /// Refuses what the place does not take, where leaving it out would draw from another distribution.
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
        // Of several completions together, only tokens that are told can be counted one by one.
        let most = traits.drawsSeveral && traits.tellsTokens ? connection.dialect.now.mostCompletions : 1
        let sendsStops = traits.tellsStops && options.stopStrings.count <= Self.mostStops
        return stride(from: 0, to: request.count, by: most).map { first in
            var asked = EndpointRequest(
                model: address.model, prompt: prompt, maximumTokens: options.maximumTokens, temperature: options.temperature,
                topP: options.topP, topK: options.topK > 0 ? options.topK : nil,
                // 30 bits, which all servers take.
                seed: Int(request.key("sample", first).key >> 34))
            asked.count = min(most, request.count - first)
            asked.stop = sendsStops ? options.stopStrings : []
            asked.wantsLogprobs = traits.tellsTokens
            asked.verbatim = verbatim.compactMap(\.self)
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
            let inOrder = answer.choices.enumerated().sorted { ($0.element.index ?? $0.offset) < ($1.element.index ?? $1.offset) }
            let counted = request.count == 1 ? answer.usage?.completionTokens : nil
            return try inOrder.map { try reader.completion(of: $0.element, counted: counted) }
        }
        if let kept = answers?.answer(to: request, at: address.url) { return try read(kept) }
        do {
            let (answer, completions) = try await connection.ask(request) { ($0, try read($0)) }
            answers?.keep(answer, to: request, at: address.url)
            return completions
        } catch let error as OpenAIError {
            // What was found out by now is that the place gives fewer at once.
            let most = connection.dialect.now.mostCompletions
            if most < request.count { return try await completions(of: request, by: most, options) }
            guard try await connection.isOfOneRequest(error, plainest: EndpointProbe.plainest(address.model, in: connection.form)) else {
                throw error
            }
            return Array(repeating: .missing("\(error)"), count: request.count)
        }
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
    /// The logprob of each target after its context, where the endpoint gives a text back with them.
    ///
    /// The endpoint cuts texts into tokens of its own; a logprob goes to the target in which such a token begins, so that sums are right.
    /// - Throws: `OpenAIError`; `.unsupported` where the endpoint scores nothing, `.request` for what it cannot score: the end of a turn,
    ///   nothing before the targets, or a border that lies within one of its tokens.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        guard case .echo(let room) = traits.scoring else {
            throw OpenAIError.unsupported(
                url: address.url, what: "logprobs of given texts",
                remedy: "use a model of this machine, or an endpoint whose completions know echo and logprobs")
        }
        return try await TinkerConnection.inTurn(sequences, open: options.connections) { sequence in
            Logprobs(try await logprobs(of: sequence, sampled: room))
        }
    }

    private func logprobs(of sequence: ScoredSequence, sampled room: Int) async throws -> [Float] {
        if sequence.targets.isEmpty { return [] }
        let all = sequence.context + sequence.targets
        guard !sequence.context.isEmpty, !all.contains(where: Self.isMark) else {
            throw OpenAIError.request("an endpoint scores text that follows other text, and no ends of turns")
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
                "the endpoint \(address.url) makes one token of the end of a context and the beginning of what follows, which so has no "
                    + "logprob of its own; end the context in a line break")
        case .failure(.otherText):
            throw OpenAIError.inconsistent(url: address.url, reason: "a text did not come back as it was sent")
        case .failure(.noNumber):
            throw OpenAIError.inconsistent(url: address.url, reason: "a token that is not the first has no logprob")
        }
    }

    private static func isMark(_ token: TokenID) -> Bool { (TokenPieces.user...TokenPieces.conversation).contains(token) }
}

/// Where an OpenAI-compatible endpoint is, and which of its models is meant.
public struct OpenAIAddress: Sendable, Hashable, CustomStringConvertible {
    /// Scheme, host, port and path, without a slash at the end: mostly it ends in `/v1`.
    public let url: String
    /// The name by which the endpoint knows the model.
    public let model: String

    /// A model at an address of the web.
    public init(url: String, model: String) {
        (self.url, self.model) = (url, model)
    }

    /// What the name of a model begins with that an endpoint serves.
    public static let prefix = "openai+"

    /// Reads `openai+#MODEL` as a model where `OPENAI_BASE_URL` says, else at OpenAI itself; and any name that `init(_:)` reads.
    public init(_ name: String, environment: [String: String]) throws(OpenAIAddressError) {
        let short = Self.prefix + "#"
        guard name.hasPrefix(short) else {
            try self.init(name)
            return
        }
        let base = environment["OPENAI_BASE_URL"].flatMap { $0.isEmpty ? nil : $0 } ?? "https://api.openai.com/v1"
        do {
            try self.init(Self.prefix + base + name.dropFirst(short.count - 1))
        } catch .noEndpoint, .noHost {
            throw .noBase(base)
        }
    }

    /// Reads `openai+http://HOST:PORT/v1#MODEL`, or the same with https; the model may be any text.
    public init(_ name: String) throws(OpenAIAddressError) {
        guard name.hasPrefix(Self.prefix) else { throw .noEndpoint(name) }
        let text = name.dropFirst(Self.prefix.count)
        guard let scheme = WebPlace.schemes.first(where: text.hasPrefix) else { throw .noEndpoint(name) }
        let rest = text.dropFirst(scheme.count)
        guard let mark = rest.firstIndex(of: "#"), rest.index(after: mark) < rest.endIndex else { throw .noModel(name) }
        guard let url = WebPlace.url(scheme: scheme, place: rest[..<mark]) else { throw .noHost(name) }
        self.init(url: url, model: String(rest[rest.index(after: mark)...]))
    }

    /// Whether what is sent can be read on its way: plain HTTP to another machine.
    var isInClear: Bool { WebPlace.isInClear(url) }

    /// As it was written.
    public var description: String { "\(Self.prefix)\(url)#\(model)" }
}

/// Why a name is not that of a model at an endpoint.
public enum OpenAIAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It does not begin as such names do.
    case noEndpoint(String)
    /// No machine or port is named, or the address holds what an address cannot.
    case noHost(String)
    /// No model is named.
    case noModel(String)
    /// The environment names an address that is none.
    case noBase(String)

    /// One sentence for people.
    public var description: String {
        let form = "write openai+http://HOST:PORT/v1#MODEL"
        return switch self {
        case .noEndpoint(let name): "'\(name.shown)' does not begin with openai+http:// or openai+https://; \(form)"
        case .noHost(let name) where name.contains("/openai/deployments/"):
            "'\(name.shown)' is one of Azure's older addresses; its newer ones are read: write "
                + "openai+https://NAME.openai.azure.com/openai/v1#DEPLOYMENT"
        case .noHost(let name):
            "'\(name.shown)' names no machine or no port up to 65535, or has a user or question in it; \(form), "
                + "and the key in a file"
        case .noModel(let name): "'\(name.shown)' names no model behind a #; \(form)"
        case .noBase(let base): "OPENAI_BASE_URL is '\(base.shown)', no address of an endpoint; write https://HOST/v1 there, or \(form)"
        }
    }
}

/// Why an endpoint could not be used, or not any further; each says where, what, and what to do.
public enum OpenAIError: Error, Hashable, Sendable {
    /// Nothing answers.
    case unreachable(url: String, reason: String)
    /// No answer came in time.
    case timedOut(url: String, after: Duration)
    /// The endpoint refuses.
    case refused(url: String, status: Int, said: String)
    /// The endpoint wants a key, and either got none or does not take the one it got.
    case unauthorized(url: String, hadKey: Bool, said: String)
    /// The account has nothing left to pay with.
    case noCredit(url: String, status: Int, said: String)
    /// A prompt was not answered for its content.
    case filtered(url: String, status: Int, said: String)
    /// The answer is not what the API says; `field` names the place in it.
    case unreadable(url: String, field: String, reason: String)
    /// The endpoint answers something else than was asked for.
    case inconsistent(url: String, reason: String)
    /// The endpoint does not do what is asked.
    case unsupported(url: String, what: String, remedy: String)
    /// A key would be sent over a connection that others can read.
    case keyInClear(url: String)
    /// As many tokens were used as the user allows.
    case budgetSpent(url: String, used: Int, budget: Int)
    /// A request that no endpoint can serve.
    case request(String)
}

extension OpenAIError: CustomStringConvertible {
    /// One sentence for people, with what to do.
    public var description: String {
        switch self {
        case .unreachable(let url, let reason):
            "\(url.shown) cannot be reached: \(reason.shown); check that the server runs and the address is right"
        case .timedOut(let url, let duration):
            "\(url.shown) gave no answer within \(duration.inWords); check its log, or allow more time for a request"
        case .refused(let url, let status, let said): "\(url.shown) answered \(status): \(Self.clause(said))\(Self.remedy(status, said))"
        case .unauthorized(let url, true, let said):
            "\(url.shown) refused the API key that was sent: \(Self.clause(said)); give the right one"
        case .unauthorized(let url, false, let said): "\(url.shown) wants an API key, and none was sent: \(Self.clause(said)); give one"
        case .noCredit(let url, let status, let said):
            "\(url.shown) answered \(status): \(Self.clause(said)); the account has no credit left"
        case .filtered(let url, let status, let said):
            "\(url.shown) answered \(status): \(Self.clause(said)); its filter does not let the prompt pass"
        case .unreadable(let url, let field, let reason):
            "\(url.shown) sent an answer that cannot be read at '\(field.shown)': \(reason.shown); is it an OpenAI-compatible endpoint?"
        case .inconsistent(let url, let reason): "\(url.shown) answers inconsistently: \(reason.shown); its log may say more"
        case .unsupported(let url, let what, let remedy): "\(url.shown) does not offer \(what.shown); \(remedy)"
        case .keyInClear(let url):
            "the API key would be sent to \(url.shown) in clear; use https, or a tunnel that ends on this machine"
        case .budgetSpent(let url, let used, let budget):
            "\(url.shown) has counted \(used) tokens, and the budget is \(budget); nothing more is asked, so raise "
                + "backend.tokenBudget to go on"
        case .request(let reason): reason
        }
    }

    /// What was said, without the full stop that servers end it in.
    private static func clause(_ said: String) -> String { (said.hasSuffix(".") ? String(said.dropLast()) : said).shown }

    /// Most servers say themselves what they do not take.
    private static func refusalRemedy(_ said: String) -> String {
        if said.contains("context") && said.contains("length") { return "; shorten the prompt, or allow fewer tokens of a response" }
        return said.count > 20 ? "" : "; it may be too long for the model, or hold what the server does not know"
    }

    private static func remedy(_ status: Int, _ said: String) -> String {
        switch status {
        case 403: "; check what the API key is allowed"
        case 404: "; check the address, which mostly ends in /v1, and the name of the model"
        case 400, 413, 422: refusalRemedy(said.lowercased())
        case 429: "; the account's limit is reached or the server is busy, so try later"
        case 500...: "; its log says more"
        default: ""
        }
    }
}

/// Answers of endpoints that were paid for, by what was asked, so that work that ended early need not ask again.
///
/// Each is a line of JSON that names its request by a digest, which holds the seed: so equal requests that are to be answered independently
/// are told apart even where the endpoint takes no seed.
public final class KeptAnswers: Sendable {
    private struct Line: Codable {
        let request: String
        let answer: EndpointAnswer
    }

    private let answers: Mutex<[String: EndpointAnswer]>
    private let write: @Sendable (String) -> Void

    /// Begins with the lines that earlier work has written; one that was cut off is left out.
    ///
    /// - Parameter write: Gets the line of each answer that comes.
    public init(_ lines: some Sequence<Substring>, write: @escaping @Sendable (String) -> Void) {
        let decoder = JSONDecoder()
        let read = lines.compactMap { try? decoder.decode(Line.self, from: Data($0.utf8)) }
        answers = Mutex(Dictionary(read.map { ($0.request, $0.answer) }, uniquingKeysWith: { $1 }))
        self.write = write
    }

    /// How many there are.
    public var count: Int { answers.withLock { $0.count } }

    func answer(to request: EndpointRequest, at url: String) -> EndpointAnswer? {
        name(request, url).flatMap { name in answers.withLock { $0[name] } }
    }

    func keep(_ answer: EndpointAnswer, to request: EndpointRequest, at url: String) {
        guard let name = name(request, url) else { return }
        answers.withLock { $0[name] = answer }
        // Numbers that JSON cannot hold were none that could be read.
        guard let line = try? JSONEncoder().encode(Line(request: name, answer: answer)) else { return }
        write(String(decoding: line, as: UTF8.self))
    }

    /// The digest of what is wanted, whatever the endpoint takes of it; nil for what could not be sent either.
    private func name(_ request: EndpointRequest, _ url: String) -> String? {
        var request = request
        request.dialect = EndpointDialect()
        return (try? request.json()).map { String(ContentHash.hexadecimal(of: Array(url.utf8) + $0).prefix(32)) }
    }
}
