import Autodidact
import Foundation
import Synchronization

/// The tokenization for a model at an endpoint, which exchanges only text.
///
/// Tokens are the text's bytes. In chat, markers delimit the turns, and `messages(of:)` splits them again. A model that continues texts
/// has no turns, and no end that could be written.
struct EndpointText: RemoteText {
    let form: OpenAIOptions.Form
    let pieces = TokenPieces()

    private static let needsChat = "the prompt has an image, which text completions cannot carry; use the endpoint's chat API"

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
        guard form == .chat else {
            if conversation.hasImages { throw ConversationRefusal.images(Self.needsChat) }
            return encode(conversation.transcript)
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return [TokenPieces.conversation] + (try encoder.encode(conversation)).map { TokenID($0) } + [TokenPieces.reply]
    }

    /// The conversation with which tokens begin, and the tokens after it; nil if they begin with none.
    func conversation(in tokens: [TokenID]) throws(OpenAIError) -> (asked: AskedConversation, rest: [TokenID])? {
        guard tokens.first == TokenPieces.conversation, let end = tokens.firstIndex(of: TokenPieces.reply) else { return nil }
        do {
            let json = Data(pieces.bytes(tokens[..<end]).flatMap { $0 })
            return (try JSONDecoder().decode(AskedConversation.self, from: json), Array(tokens[end...]))
        } catch {
            throw .request("a prompt's tokens are not those of a conversation; encode the prompt with this policy")
        }
    }

    func followUp(to text: String, isClosed: Bool) -> [TokenID] {
        guard form == .chat else { return encode(text) }
        return (isClosed ? [] : [TokenPieces.end]) + prompt(for: text)
    }

    func decode(_ tokens: [TokenID]) -> String { String(decoding: pieces.bytes(tokens).flatMap { $0 }, as: UTF8.self) }

    /// The prompt to send to an endpoint.
    ///
    /// - Throws: `OpenAIError.request` if the prompt is empty, or ends in a partial reply, which no endpoint is known to continue.
    func prompt(of tokens: [TokenID]) throws(OpenAIError) -> EndpointRequest.Prompt {
        guard !tokens.isEmpty else { throw .request("a prompt has no tokens; an endpoint needs at least one") }
        guard form == .chat else {
            let text = decode(tokens)
            if text.hasImages { throw .request(Self.needsChat) }
            return .text(text)
        }
        guard let (asked, rest) = try conversation(in: tokens) else { return .messages(try messages(of: tokens)) }
        return .messages(ChatMessage.all(of: asked.turns) + (try messages(of: rest, from: nil)))
    }

    /// The turns that tokens hold; `speaker` is the role of the text before the first marker.
    private func messages(of tokens: [TokenID], from speaker: ConversationTurn.Speaker? = .user) throws(OpenAIError) -> [ChatMessage] {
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
