import Autodidact
import Texts

/// An endpoint's response to a chat or text completion request.
struct EndpointAnswer: Codable, Sendable, Hashable {
    let choices: [EndpointChoice]
    let usage: EndpointUsage?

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
    /// The reasoning behind its tool calls, if the server wants it back.
    private(set) var thoughts: Thoughts?

    init(index: Int? = nil, text: String, finishReason: String?, stopString: String? = nil, tokens: [EndpointToken]? = nil) {
        (self.index, self.text, self.finishReason, self.stopString, self.tokens) = (index, text, finishReason, stopString, tokens)
    }
}

extension EndpointChoice: Codable {
    private enum CodingKeys: String, CodingKey {
        case index, text, message, logprobs, thoughts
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
        var thoughts: Thoughts?
        if container.contains(.message) || !container.contains(.text) && finishReason != nil {
            // A choice that a filter has withheld may have no message at all.
            let message = try container.decodeIfPresent(Message.self, forKey: .message)
            let calls = (message?.calls ?? []).map { call in
                ToolCall(id: "", name: call.function.name, arguments: call.function.arguments.flatMap { $0.isEmpty ? nil : $0 } ?? "{}")
            }
            text = ToolCall.text(message?.content?.text ?? message?.refusal ?? "", calling: calls)
            if !calls.isEmpty { thoughts = Thoughts(in: try container.decode(JSONNode.self, forKey: .message)) }
        } else {
            text = try container.decode(String.self, forKey: .text)
            thoughts = try container.decodeIfPresent(Thoughts.self, forKey: .thoughts)
        }
        self.init(
            index: try container.decodeIfPresent(Int.self, forKey: .index), text: text, finishReason: finishReason,
            // vLLM: a text, a token id, or null.
            stopString: (try? container.decodeIfPresent(String.self, forKey: .stopReason)) ?? nil,
            tokens: try container.decodeIfPresent(EndpointTokens.self, forKey: .logprobs)?.tokens)
        self.thoughts = thoughts
    }

    /// Encodes the choice in a form that decodes to the same value.
    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(index, forKey: .index)
        try container.encode(text, forKey: .text)
        try container.encodeIfPresent(finishReason, forKey: .finishReason)
        try container.encodeIfPresent(stopString, forKey: .stopReason)
        try container.encodeIfPresent(tokens.map(EndpointTokens.init), forKey: .logprobs)
        try container.encodeIfPresent(thoughts, forKey: .thoughts)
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
