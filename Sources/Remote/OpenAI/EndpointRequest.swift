import Autodidact
import Foundation
import Texts

/// A message of a conversation.
struct ChatMessage: Codable, Sendable, Hashable {
    enum Role: String, Codable, Sendable {
        case system, user, assistant, tool
    }

    /// A call of a tool, in a request or in an answer.
    struct Call: Codable, Sendable, Hashable {
        struct Function: Codable, Sendable, Hashable {
            let name: String
            /// A JSON object, as text.
            let arguments: String?
        }

        let id: String?
        let type: String?
        let function: Function
    }

    let role: Role
    let content: String
    var name: String?
    var calls: [Call]?
    var callID: String?

    private enum CodingKeys: String, CodingKey {
        case role, content, name
        case calls = "tool_calls", callID = "tool_call_id"
    }

    /// The messages of a conversation; calls and results without ids, which endpoints insist on, get some.
    static func all(of turns: [ConversationTurn]) -> [ChatMessage] {
        var (count, unanswered) = (0, [String]())
        return turns.map { turn in
            var message = ChatMessage(role: Role(rawValue: turn.speaker.rawValue) ?? .user, content: turn.text, name: turn.name)
            if turn.speaker == .tool { message.callID = turn.callID ?? (unanswered.isEmpty ? nil : unanswered.removeFirst()) }
            guard !turn.calls.isEmpty else { return message }
            message.calls = turn.calls.map { call in
                count += 1
                // Mistral takes only ids of nine letters and digits.
                let id = call.id.isEmpty ? "call\(10_000 + count)" : call.id
                return Call(id: id, type: "function", function: Call.Function(name: call.name, arguments: call.arguments))
            }
            unanswered = (message.calls ?? []).compactMap(\.id)
            return message
        }
    }
}

/// A field of a request, by its name on the wire.
enum RequestField: String, Sendable, Hashable, CaseIterable, CodingKey {
    case model, messages, prompt
    case maxTokens = "max_tokens"
    /// The newer name of the length, on which some models at the maker's own service insist.
    case maxCompletionTokens = "max_completion_tokens"
    case temperature
    case topP = "top_p"
    case topK = "top_k"
    case seed
    /// The name at Mistral.
    case randomSeed = "random_seed"
    case count = "n"
    case stop, logprobs, echo
    case frequencyPenalty = "frequency_penalty"
    case presencePenalty = "presence_penalty"
    case minP = "min_p"
    /// The name at vLLM, SGLang and transformers.
    case repetitionPenalty = "repetition_penalty"
    /// The name at llama.cpp.
    case repeatPenalty = "repeat_penalty"
    /// Alibaba's, which some of its models want to be false unless the response is streamed.
    case enableThinking = "enable_thinking"

    /// The fields for which a server has its own default, each with the value that has no effect.
    ///
    /// Servers take missing fields from the model's `generation_config.json` or from their own defaults, and silently sample from another
    /// distribution.
    static let neutral: [RequestField: Int] = [
        .frequencyPenalty: 0, .presencePenalty: 0, .minP: 0, .repetitionPenalty: 1, .repeatPenalty: 1,
    ]
}

/// Asks for continuations of a conversation (`chat/completions`) or of a text (`completions`).
///
/// The endpoint's dialect decides how the request is encoded. Every field that affects the distribution is sent if the endpoint accepts it,
/// since servers' defaults are not always neutral.
struct EndpointRequest: Encodable, Sendable, Hashable {
    enum Prompt: Sendable, Hashable {
        case messages([ChatMessage])
        case text(String)
    }

    let model: String
    let prompt: Prompt
    let maximumTokens: Int
    var temperature: Float = 1
    var topP: Float = 1
    /// How many of the most probable tokens are kept; nil for all.
    var topK: Int?
    var seed: Int
    /// Completions of one request; 1 is not sent.
    var count = 1
    var stop: [String] = []
    /// Whether the logprobs of sampled tokens are requested.
    var wantsLogprobs = false
    /// Whether the prompt's own tokens come back before the sampled ones.
    var echo = false
    /// Members of the request as JSON text, such as `"tools": […]`: templates write their members in the order in which they come.
    var verbatim: [String] = []
    /// The fields that the endpoint accepts, and their names.
    var dialect = EndpointDialect()

    /// The fields to send, with their values.
    var fields: [(field: RequestField, value: any Encodable)] {
        var fields: [(RequestField, any Encodable)] = [(.model, model)]
        switch prompt {
        case .messages(let messages): fields.append((.messages, messages))
        case .text(let text): fields.append((.prompt, text))
        }
        func add(_ field: RequestField, _ value: any Encodable, if isWanted: Bool = true) {
            if isWanted && dialect.takes(field) { fields.append((field, value)) }
        }
        if wantsLogprobs {
            // For a text it is the number of alternatives; 0 is taken for none at all by some servers.
            if case .messages = prompt { add(.logprobs, true) } else { add(.logprobs, 1) }
        }
        fields.append((dialect.takes(.maxTokens) ? .maxTokens : .maxCompletionTokens, min(maximumTokens, dialect.mostTokens ?? .max)))
        if dialect.refusesThoughts { fields.append((.enableThinking, false)) }
        add(.temperature, temperature == 0 ? dialect.coldest : temperature)
        add(.topP, topP)
        if let kept = topK ?? dialect.allTokens { add(.topK, kept) }
        if dialect.takes(.seed) { add(.seed, seed) } else { add(.randomSeed, seed) }
        add(.count, count, if: count > 1)
        add(.stop, stop, if: !stop.isEmpty)
        add(.echo, true, if: echo)
        for field in dialect.neutral { add(field, RequestField.neutral[field] ?? 0) }
        return fields
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: RequestField.self)
        for (field, value) in fields { try container.encode(value, forKey: field) }
    }

    /// The request as JSON, with sorted keys and then the verbatim members.
    func json() throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return try encoder.encode(self).dropLast() + Data((verbatim.map { "," + $0 }.joined() + "}").utf8)
    }
}

/// The measured features of an endpoint's responses; its dialect covers the requests.
struct EndpointTraits: Sendable, Hashable {
    /// How a given text can be scored.
    enum Scoring: Sendable, Hashable {
        case none
        /// The text comes back with its logprobs; that many tokens have to be sampled with it.
        case echo(sampled: Int)
    }

    /// Whether it reports sampled tokens with their logprobs.
    var reportsTokens = false
    /// Whether one request gives several completions that differ.
    var drawsSeveral = false
    /// Whether it reports which stop string was met.
    var reportsStops = false
    var scoring = Scoring.none
    /// Whether its logprobs are those of the model's own distribution at any temperature; otherwise they are trusted only at 1.
    var reportsOwnDistribution = false
}

/// Measures an endpoint's features with a few short completions: servers silently ignore unknown fields, or reject them.
///
/// A refusal that names a field teaches the connection to leave it out (`EndpointDialect.learn`). Only if none is named are fields tried
/// one by one.
struct EndpointProbe: Sendable {
    private static let tokens = 16
    private static let seed = 1
    /// Mean |Δ| in nats within which a sample's logprobs and those of its text, read again, are of one distribution.
    private static let tolerance = 0.05

    let connection: EndpointConnection
    let model: String

    /// A minimal request; any text with many possible continuations will do.
    static func plainest(_ model: String, in form: OpenAIOptions.Form) -> EndpointRequest {
        let prompt: EndpointRequest.Prompt =
            switch form {
            case .chat: .messages([ChatMessage(role: .user, content: "Write a story about the sea, a lighthouse and seven ships.")])
            case .text: .text("Once upon a time, there was a lighthouse near")
            }
        return EndpointRequest(model: model, prompt: prompt, maximumTokens: tokens, seed: seed)
    }

    private var plainest: EndpointRequest { Self.plainest(model, in: connection.form) }

    private var dialect: EndpointDialect { connection.dialect.now }

    /// All readings.
    ///
    /// - Throws: `OpenAIError`, if the endpoint does not even answer the minimal request.
    func traits() async throws -> EndpointTraits {
        let work = LongWork("probing the features of \(connection.url) with short requests", of: 0)
        defer { work.end() }
        try await askPlainly()
        // Measure on the model's own distribution, as far as the endpoint allows.
        let choices = try await choicesOfEverything()
        var traits = EndpointTraits()
        let sample = choices.first.flatMap(Self.told)
        traits.reportsTokens = sample != nil
        traits.drawsSeveral = choices.count == 2 && choices[0].text != choices[1].text
        traits.reportsStops = try await reportsStops()
        traits.scoring = try await scoring(of: sample)
        traits.reportsOwnDistribution = try await reportsOwnDistribution(traits)
        return traits
    }

    /// Sends the minimal request; if it is rejected without a reason, again without the optional fields.
    private func askPlainly() async throws {
        do {
            _ = try await connection.ask(plainest)
        } catch let error as OpenAIError {
            guard case .refused(_, let status, _) = error, [400, 422].contains(status) else { throw error }
            let before = dialect
            let suspects: [Set<RequestField>] = [[.topP], [.seed, .randomSeed], [.temperature], [.maxTokens]]
            let all = suspects.reduce(into: Set()) { $0.formUnion($1) }
            for fields in suspects + [all.subtracting([.maxTokens]), all] {
                connection.dialect.change {
                    $0 = before
                    $0.leaveOut(fields)
                }
                if try await connection.tries(plainest) != nil { return }
            }
            throw error
        }
    }

    /// Two completions with their logprobs, with all the overrides of server defaults that the endpoint accepts.
    private func choicesOfEverything() async throws -> [EndpointChoice] {
        func ask(
            _ neutral: Set<RequestField>, allTokens: Int? = nil, count: Int = 1, logprobs: Bool = false
        ) async throws -> [EndpointChoice]? {
            connection.dialect.change { dialect in
                (dialect.neutral, dialect.allTokens) = (neutral.subtracting(dialect.refused), allTokens)
            }
            var request = plainest
            (request.count, request.wantsLogprobs) = (count, logprobs)
            return try await connection.tries(request)?.choices
        }
        let all = Set(RequestField.neutral.keys)
        for count in [2, 1] where count == 2 || dialect.mostCompletions == 1 {
            if let choices = try await ask(all, allTokens: -1, count: count, logprobs: true) { return choices }
        }
        // The error names no field, so each has to be tried separately.
        var (neutral, allTokens) = (dialect.neutral, Int?.none)
        if try await ask(neutral) == nil {
            var taken: Set<RequestField> = []
            for field in RequestField.allCases where neutral.contains(field) {
                if try await ask([field]) != nil { taken.insert(field) }
            }
            neutral = taken
        }
        for value in [-1, 0] where allTokens == nil && dialect.takes(.topK) {
            if try await ask(neutral, allTokens: value) != nil { allTokens = value }
        }
        for (count, logprobs) in [(2, true), (1, true), (2, false)] {
            if let choices = try await ask(neutral, allTokens: allTokens, count: count, logprobs: logprobs) { return choices }
        }
        return []
    }

    /// The completion, if its tokens are reported and spell its text.
    private static func told(_ choice: EndpointChoice) -> EndpointChoice? {
        guard let tokens = choice.tokens, !tokens.isEmpty else { return nil }
        let spelled = tokens.flatMap(\.bytes)
        return spelled.starts(with: choice.text.utf8) && tokens.allSatisfy { $0.logprob?.isFinite == true } ? choice : nil
    }

    /// Stops at the last letter of the most probable continuation, and checks whether the stop string is reported.
    ///
    /// This also shows whether the model accepts a temperature of 0.
    private func reportsStops() async throws -> Bool {
        var request = plainest
        request.temperature = 0
        guard let last = try await connection.tries(request)?.choices.first?.text.last(where: \.isLetter) else { return false }
        request.stop = [String(last)]
        return try await connection.tries(request)?.choices.first?.stopString == String(last)
    }

    /// How a sample can be read again as a given text so that the two readings agree.
    private func scoring(of sample: EndpointChoice?) async throws -> EndpointTraits.Scoring {
        for room in [0, 1] where try await isConfirmed(sample, sampled: room) { return .echo(sampled: room) }
        return .none
    }

    /// Whether logprobs at other temperatures are also those of the model's own distribution, which only scoring can show.
    private func reportsOwnDistribution(_ traits: EndpointTraits) async throws -> Bool {
        guard case .echo(let room) = traits.scoring else { return false }
        var request = plainest
        (request.temperature, request.wantsLogprobs) = (0.5, true)
        return try await isConfirmed(try await connection.tries(request)?.choices.first.flatMap(Self.told), sampled: room)
    }

    /// Whether scoring a sample as a given text confirms its reported logprobs.
    private func isConfirmed(_ sample: EndpointChoice?, sampled room: Int) async throws -> Bool {
        guard case .text(let context) = plainest.prompt, let sample, let tokens = sample.tokens, !sample.text.isEmpty else { return false }
        // Those of the text, without its end.
        var (told, length) = ([EndpointToken](), 0)
        for token in tokens where length < sample.text.utf8.count {
            told.append(token)
            length += token.bytes.count
        }
        let request = EchoReading.request(for: context + sample.text, model: model, sampled: room)
        guard let echoed = try await connection.tries(request)?.choices.first?.tokens else { return false }
        let reading = EchoReading(of: echoed, context: Array(context.utf8), targets: told.map(\.bytes))
        guard case .success(let logprobs) = reading.result else { return false }
        let differences = zip(logprobs, told).map { abs(Double($0) - Double($1.logprob ?? -.infinity)) }
        return differences.reduce(0, +) <= Self.tolerance * Double(differences.count)
    }
}

/// The tokenization for a model at an endpoint, which exchanges only text.
///
/// Tokens are the text's bytes. In chat, markers delimit the turns, and `messages(of:)` splits them again. A model that continues texts
/// has no turns, and no end that could be written.
struct EndpointText: RemoteText {
    let form: OpenAIOptions.Form
    let pieces = TokenPieces()

    /// The largest possible value: the endpoint has its own tokens, and reports a prompt that is too long.
    var contextLength: Int { Int(TokenID.max) }

    var endOfTurn: TokenID? { form == .chat ? TokenPieces.end : nil }

    var stopTokens: Set<TokenID> { [TokenPieces.end] }

    func encode(_ text: String) -> [TokenID] { text.utf8.map { TokenID($0) } }

    func prompt(for text: String) -> [TokenID] {
        form == .chat ? [TokenPieces.user] + encode(text) + [TokenPieces.reply] : encode(text)
    }

    /// In chat, the conversation as JSON between two markers; for a model that continues texts, its transcript.
    func prompt(of conversation: AskedConversation) throws -> [TokenID] {
        guard form == .chat else { return encode(conversation.transcript) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return [TokenPieces.conversation] + (try encoder.encode(conversation)).map { TokenID($0) } + [TokenPieces.reply]
    }

    /// The conversation with which tokens begin, and the tokens after it; nil if they begin with none.
    func conversation(in tokens: [TokenID]) throws(OpenAIError) -> (asked: AskedConversation, rest: [TokenID])? {
        guard tokens.first == TokenPieces.conversation, let end = tokens.firstIndex(of: TokenPieces.reply) else { return nil }
        do {
            let json = Data(pieces.bytes(tokens[..<end]).joined())
            return (try JSONDecoder().decode(AskedConversation.self, from: json), Array(tokens[end...]))
        } catch {
            throw .request("a prompt's tokens are not those of a conversation; encode the prompt with this policy")
        }
    }

    func followUp(to text: String, isClosed: Bool) -> [TokenID] {
        guard form == .chat else { return encode(text) }
        return (isClosed ? [] : [TokenPieces.end]) + prompt(for: text)
    }

    func decode(_ tokens: [TokenID]) -> String { String(decoding: pieces.bytes(tokens).joined(), as: UTF8.self) }

    /// The prompt to send to an endpoint.
    ///
    /// - Throws: `OpenAIError.request` if the prompt is empty, or ends in a partial reply, which no endpoint is known to continue.
    func prompt(of tokens: [TokenID]) throws(OpenAIError) -> EndpointRequest.Prompt {
        guard !tokens.isEmpty else { throw .request("a prompt has no tokens; an endpoint needs at least one") }
        guard form == .chat else { return .text(decode(tokens)) }
        guard let (asked, rest) = try conversation(in: tokens) else { return .messages(try messages(of: tokens)) }
        return .messages(ChatMessage.all(of: asked.turns) + (try messages(of: rest, from: nil)))
    }

    /// The turns that tokens hold; `speaker` is the role of the text before the first marker.
    private func messages(of tokens: [TokenID], from speaker: ChatMessage.Role? = .user) throws(OpenAIError) -> [ChatMessage] {
        var messages: [ChatMessage] = []
        var (role, said) = (speaker, [TokenID]())
        func close() {
            // Text between a turn's end and the next marker belongs to the user too.
            if role == .user || !said.isEmpty { messages.append(ChatMessage(role: role ?? .user, content: decode(said))) }
            said = []
        }
        for token in tokens {
            switch token {
            case TokenPieces.user, TokenPieces.reply, TokenPieces.end:
                // A conversation that begins with a marker has no earlier turn.
                if !(messages.isEmpty && said.isEmpty && token == TokenPieces.user) { close() }
                role = token == TokenPieces.user ? .user : token == TokenPieces.reply ? .assistant : nil
            default: said.append(token)
            }
        }
        if role == .assistant && !said.isEmpty {
            throw .request("the chat API cannot continue a partial reply; use text completions, or a local model")
        }
        close()
        return messages
    }
}
