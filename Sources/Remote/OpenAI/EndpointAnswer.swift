import Autodidact
import Synchronization
import Texts

/// An endpoint's response to a chat or text completion request.
struct EndpointAnswer: Codable, Sendable, Hashable {
    struct Usage: Codable, Sendable, Hashable {
        let promptTokens: Int?
        let completionTokens: Int?

        private enum CodingKeys: String, CodingKey {
            case promptTokens = "prompt_tokens"
            case completionTokens = "completion_tokens"
        }
    }

    let choices: [EndpointChoice]
    let usage: Usage?

    /// Completions that ended at the limit without any output.
    static func unfinished(_ count: Int) -> EndpointAnswer {
        EndpointAnswer(choices: (0..<count).map { EndpointChoice(index: $0, text: "", finishReason: "length") }, usage: nil)
    }
}

/// One completion.
struct EndpointChoice: Sendable, Hashable {
    /// Its index; completions of one request may come in any order.
    let index: Int?
    /// The text without the model's reasoning; empty if the message has no content.
    let text: String
    /// `stop`, `length`, or a server-specific value.
    let finishReason: String?
    /// The stop string that was met, if the server reports it.
    let stopString: String?
    /// The tokens with their logprobs, if the server reports them.
    let tokens: [EndpointToken]?

    init(index: Int? = nil, text: String, finishReason: String?, stopString: String? = nil, tokens: [EndpointToken]? = nil) {
        (self.index, self.text, self.finishReason, self.stopString, self.tokens) = (index, text, finishReason, stopString, tokens)
    }
}

extension EndpointChoice: Codable {
    private enum CodingKeys: String, CodingKey {
        case index, text, message, logprobs
        case finishReason = "finish_reason"
        case stopReason = "stop_reason"
    }

    private struct Message: Decodable {
        let content: MessageContent?
        /// The message that a model sends instead of an answer when it declines.
        let refusal: String?
        let calls: [ChatMessage.Call]?

        private enum CodingKeys: String, CodingKey {
            case content, refusal
            case calls = "tool_calls"
        }
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let finishReason = try container.decodeIfPresent(String.self, forKey: .finishReason)
        let text: String
        if container.contains(.message) || !container.contains(.text) && finishReason != nil {
            // A choice that a filter has withheld may have no message at all.
            let message = try container.decodeIfPresent(Message.self, forKey: .message)
            let calls = (message?.calls ?? []).map { call in
                ToolCall(id: "", name: call.function.name, arguments: call.function.arguments.flatMap { $0.isEmpty ? nil : $0 } ?? "{}")
            }
            text = ToolCall.text(message?.content?.text ?? message?.refusal ?? "", calling: calls)
        } else {
            text = try container.decode(String.self, forKey: .text)
        }
        self.init(
            index: try container.decodeIfPresent(Int.self, forKey: .index), text: text, finishReason: finishReason,
            // vLLM: a text, a token id, or null.
            stopString: (try? container.decodeIfPresent(String.self, forKey: .stopReason)) ?? nil,
            tokens: try container.decodeIfPresent(EndpointTokens.self, forKey: .logprobs)?.tokens)
    }

    /// Encodes the choice in a form that decodes to the same value.
    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(index, forKey: .index)
        try container.encode(text, forKey: .text)
        try container.encodeIfPresent(finishReason, forKey: .finishReason)
        try container.encodeIfPresent(stopString, forKey: .stopReason)
        try container.encodeIfPresent(tokens.map(EndpointTokens.init), forKey: .logprobs)
    }
}

/// The content of a message: a string, or a list of parts of which only the text parts count.
///
/// Reasoning models may send their reasoning as separate parts.
private struct MessageContent: Decodable {
    let text: String

    private struct Part: Decodable {
        let type: String?
        let text: String?

        private enum CodingKeys: CodingKey { case type, text }

        init(from decoder: any Decoder) throws {
            if let text = try? decoder.singleValueContainer().decode(String.self) {
                (type, self.text) = (nil, text)
                return
            }
            let container = try decoder.container(keyedBy: CodingKeys.self)
            type = try? container.decodeIfPresent(String.self, forKey: .type)
            text = try? container.decodeIfPresent(String.self, forKey: .text)
        }
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let text = try? container.decode(String.self) {
            self.text = text
        } else {
            let said = try container.decode([Part].self).filter { [nil, "text", "output_text"].contains($0.type) }
            text = said.compactMap(\.text).joined()
        }
    }
}

/// A token as an endpoint reports it.
struct EndpointToken: Sendable, Hashable {
    /// The bytes of its text; a token may be a part of a character.
    let bytes: [UInt8]
    /// Nats; nil if it has none, like the first token of a text.
    let logprob: Float?
}

/// The tokens of a choice: `content` of chat, or the parallel lists of completions.
private struct EndpointTokens: Codable {
    /// Nil if neither form is present.
    let tokens: [EndpointToken]?

    private enum CodingKeys: String, CodingKey {
        case content, tokens
        case tokenLogprobs = "token_logprobs"
    }

    private struct Entry: Codable {
        let token: String
        let logprob: Float?
        let bytes: [UInt8]?
    }

    init(_ tokens: [EndpointToken]) { self.tokens = tokens }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        if let content = try container.decodeIfPresent([Entry].self, forKey: .content) {
            tokens = content.map { EndpointToken(bytes: $0.bytes ?? Array($0.token.utf8), logprob: $0.logprob) }
            return
        }
        guard let texts = try container.decodeIfPresent([String].self, forKey: .tokens) else {
            tokens = nil
            return
        }
        let logprobs = try container.decode([Float?].self, forKey: .tokenLogprobs)
        guard logprobs.count == texts.count else {
            throw DecodingError.dataCorruptedError(
                forKey: .tokenLogprobs, in: container, debugDescription: "\(logprobs.count) logprobs for \(texts.count) tokens")
        }
        tokens = zip(texts, logprobs).map { EndpointToken(bytes: Array($0.utf8), logprob: $1) }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(tokens?.map { Entry(token: "", logprob: $0.logprob, bytes: $0.bytes) }, forKey: .content)
    }
}

/// Converts an endpoint's choice to a completion.
///
/// The tokens are the endpoint's own if it reports them and they spell the text. Otherwise the text is cut evenly into as many pieces as
/// were counted, since the boundaries do not matter then. Logprobs are kept if all of them are known, that of the end included, and come
/// from the model's own distribution: away from temperature 1 servers differ in the logprobs that they report.
struct ChoiceReader {
    let text: EndpointText
    let url: String
    let options: SamplingOptions
    /// Whether the reported logprobs are of the model's own distribution.
    let isOwn: Bool

    /// A part of a completion.
    private struct Piece {
        let bytes: [UInt8]
        var logprob: Float?
    }

    /// - Parameter counted: The tokens that the endpoint counted for this completion; nil if it did not.
    func completion(of choice: EndpointChoice, counted: Int?) throws(OpenAIError) -> Completion {
        guard var reason = try stopReason(of: choice) else {
            return .missing("\(url) withheld the response (\((choice.finishReason ?? "").shown))")
        }
        var said = choice.text
        if reason == .endOfText, let stop = choice.stopString, options.stopStrings.contains(stop) {
            // Servers leave it out, and here it is part of the completion.
            if !said.hasSuffix(stop) { said += stop }
            reason = .stopString
        }
        let told = told(said, in: choice)
        if told == nil, let end = Self.end(of: options.stopStrings, in: said) {
            (said, reason) = (String(said[..<end]), .stopString)
        }
        var (pieces, after) = told ?? (cut(said, counted: counted, isEnded: reason == .endOfText), [])
        var tokens = pieces.map { text.pieces.token($0.bytes) }
        if let count = StopStrings(options.stopStrings, text: text).end(in: tokens) {
            (tokens, pieces, reason) = (Array(tokens.prefix(count)), Array(pieces.prefix(count)), .stopString)
        }
        // A number of tokens that leaves no room for the end is the limit that was reached.
        if reason == .endOfText && tokens.count >= options.maximumTokens { reason = .length }
        if tokens.count > options.maximumTokens {
            throw .inconsistent(
                url: url, reason: "a completion has \(tokens.count) tokens, but the limit was \(options.maximumTokens)")
        }
        if reason == .endOfText {
            tokens.append(TokenPieces.end)
            pieces.append(Piece(bytes: [], logprob: after.count == 1 ? after[0].logprob : nil))
        }
        let known = pieces.compactMap(\.logprob)
        let isKnown = isOwn && known.count == tokens.count && known.allSatisfy(\.isFinite)
        let drawn = options.temperature == 0 ? tokens.map { _ in 0 } : isKnown && options.isPlain ? known : []
        return Completion(
            tokens: tokens, logprobs: Logprobs(isKnown ? known : []), drawnLogprobs: Logprobs(drawn), stopReason: reason)
    }

    /// The reason why a completion ended; nil if a filter has withheld all or part of it, so that its text is unknown.
    private func stopReason(of choice: EndpointChoice) throws(OpenAIError) -> StopReason? {
        switch choice.finishReason?.lowercased() {
        // A model that calls a tool has ended its turn.
        case "stop", "eos", "eos_token", "stop_sequence", "end_turn", "tool_calls", "function_call", "tool_use": return .endOfText
        // Small servers give no reason, or a nonstandard one.
        case nil, "", "null", "complete", "completed", "done", "finished": return .endOfText
        case "length", "max_tokens", "model_length", "max_output_tokens": return .length
        case "content_filter", "refusal", "safety", "prohibited_content", "recitation", "sensitive": return nil
        case let other:
            throw .inconsistent(url: url, reason: "a completion has the unknown finish_reason '\(other ?? "")'")
        }
    }

    /// The tokens that spell the text, and those after it; nil if none are reported, or they spell another text.
    private func told(_ said: String, in choice: EndpointChoice) -> (pieces: [Piece], after: [EndpointToken])? {
        guard let tokens = choice.tokens, tokens.flatMap(\.bytes).starts(with: said.utf8) else { return nil }
        let length = said.utf8.count
        var (count, reached) = (0, 0)
        while reached < length {
            reached += tokens[count].bytes.count
            count += 1
        }
        // A stop string may end within a token, which then is the last.
        guard reached == length || choice.stopString != nil else { return nil }
        return (tokens[..<count].map { Piece(bytes: $0.bytes, logprob: $0.logprob) }, Array(tokens[count...]))
    }

    /// The end of the first stop string.
    private static func end(of stops: [String], in said: String) -> String.Index? {
        stops.compactMap { $0.isEmpty ? nil : said.firstRange(of: $0)?.upperBound }.min()
    }

    private func cut(_ said: String, counted: Int?, isEnded: Bool) -> [Piece] {
        let characters = Array(said)
        guard !characters.isEmpty else { return [] }
        let end = isEnded ? 1 : 0
        let wanted = min(max(counted ?? said.utf8.count, 0), options.maximumTokens) - end
        let count = min(max(wanted, 1), characters.count)
        return (0..<count).map { place in
            let part = characters[(place * characters.count / count)..<((place + 1) * characters.count / count)]
            return Piece(bytes: Array(String(part).utf8))
        }
    }
}

/// The logprobs of given tokens, read from a text that came back with those of the endpoint's own tokens.
///
/// A logprob goes to the given token in which the endpoint's token begins, so that the sum over a text is right for any two tokenizations.
/// If one of the endpoint's tokens crosses the boundary between context and targets, there is no such number.
struct EchoReading: Sendable {
    enum Fault: Error, Sendable, Hashable {
        /// The tokens that came back are not the text.
        case otherText
        /// A token is partly of the context, partly of the targets.
        case border
        /// A logprob is missing or not finite.
        case noNumber
    }

    /// Nats, one for each target; 0 for those within a token that began before.
    let result: Result<[Float], Fault>

    /// Asks for a text with its logprobs.
    static func request(for text: String, model: String, sampled: Int) -> EndpointRequest {
        var request = EndpointRequest(model: model, prompt: .text(text), maximumTokens: sampled, seed: 1)
        (request.wantsLogprobs, request.echo) = (true, true)
        return request
    }

    /// - Parameters:
    ///   - tokens: As the endpoint reported them; sampled tokens may follow the text, and a BOS token may precede it.
    ///   - context: The bytes before the first target.
    ///   - targets: The bytes of each.
    init(of tokens: [EndpointToken], context: [UInt8], targets: [[UInt8]]) {
        result = Result { () throws(Fault) in try Self.logprobs(of: tokens, context: context, targets: targets) }
    }

    private static func logprobs(
        of tokens: [EndpointToken], context: [UInt8], targets: [[UInt8]]
    ) throws(Fault) -> [Float] {
        let text = context + targets.joined()
        func spells(_ tokens: some Sequence<EndpointToken>) -> Bool { tokens.flatMap(\.bytes).starts(with: text) }
        var told = tokens[...]
        if !spells(told), told.first?.logprob == nil { told = told.dropFirst() }
        guard spells(told) else { throw .otherText }
        var logprobs = [Float](repeating: 0, count: targets.count)
        // `end` is the offset at which the current target ends.
        var (place, target, end) = (0, 0, context.count + (targets.first?.count ?? 0))
        for token in told where place < text.count {
            let next = place + token.bytes.count
            if place < context.count {
                guard next <= context.count else { throw .border }
            } else {
                while place >= end && target + 1 < targets.count {
                    target += 1
                    end += targets[target].count
                }
                guard let logprob = token.logprob, logprob.isFinite else { throw .noNumber }
                logprobs[target] += logprob
            }
            place = next
        }
        return logprobs
    }
}

/// The vocabulary for an endpoint's texts: bytes, turn markers, and the pieces of text that it has returned, in order of arrival.
///
/// The ids of pieces are valid only in this process.
final class TokenPieces: Sendable {
    /// Opens a turn of the other side.
    static let user: TokenID = 256
    /// Opens a turn of the model.
    static let reply: TokenID = 257
    /// Ends a turn.
    static let end: TokenID = 258
    /// Opens a whole conversation, which follows as JSON.
    static let conversation: TokenID = 259
    private static let first: TokenID = 260

    private struct State {
        var numbers: [[UInt8]: TokenID] = [:]
        var pieces: [[UInt8]] = []
    }

    private let state = Mutex(State())

    /// The token of a piece; a single byte stands for itself.
    func token(_ piece: [UInt8]) -> TokenID {
        if piece.count == 1 { return TokenID(piece[0]) }
        return state.withLock { state in
            if let known = state.numbers[piece] { return known }
            let number = Self.first + TokenID(state.pieces.count)
            state.pieces.append(piece)
            state.numbers[piece] = number
            return number
        }
    }

    /// The bytes of each token; marks have none.
    func bytes(_ tokens: some Collection<TokenID>) -> [[UInt8]] {
        state.withLock { state in
            tokens.map { token in
                if let byte = UInt8(exactly: token) { return [byte] }
                let place = Int(token) - Int(Self.first)
                return state.pieces.indices.contains(place) ? state.pieces[place] : []
            }
        }
    }
}
