import Autodidact
import Foundation
import Texts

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
    case reasoningEffort = "reasoning_effort"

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
    var maximumTokens: Int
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
    /// Whether those members have tools.
    var offersTools = false
    /// The reasoning effort that the user has chosen; nil for the endpoint's default.
    var effort: String?
    /// The reasoning behind earlier tool calls, by the index of their message.
    var thoughts: [Int: Thoughts] = [:]
    /// The fields that the endpoint accepts, and their names.
    var dialect = EndpointDialect()

    /// The fields to send, with their values.
    var fields: [(field: RequestField, value: any Encodable)] {
        var fields: [(RequestField, any Encodable)] = [(.model, model)]
        switch prompt {
        case .messages(let all): fields.append((.messages, SentMessages(messages: all, thoughts: thoughts, dialect: dialect)))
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
        if let effort = offersTools && dialect.callsToolsWithoutEffort ? "none" : effort { add(.reasoningEffort, effort) }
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

/// The messages of a request, whose images are loaded only when it is encoded.
private struct SentMessages: Encodable {
    let messages: [ChatMessage]
    let thoughts: [Int: Thoughts]
    let dialect: EndpointDialect

    /// Encodes the messages; the API takes no images in the results of tools, so a user's message after those shows them.
    func encode(to encoder: any Encoder) throws {
        var container = encoder.unkeyedContainer()
        var postponed: [ImageID] = []
        for (index, var message) in messages.enumerated() {
            if message.role == .tool {
                postponed += message.content.images
                message.content = message.content.replacingImages { _ in "[the image follows]" }
            }
            try container.encode(thoughts[index, default: Thoughts()].added(to: try message.membersWithImages(), in: dialect))
            guard !postponed.isEmpty, messages.dropFirst(index + 1).first?.role != .tool else { continue }
            try container.encode(ChatMessage(role: .user, content: postponed.map(\.mark).joined()))
            postponed = []
        }
    }
}
