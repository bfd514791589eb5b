import Foundation

/// The tokens that an endpoint has counted for a request, under the names of chat completions or of responses.
struct EndpointUsage: Codable, Sendable, Hashable {
    struct Details: Codable, Sendable, Hashable {
        let cached: Int?
        let reasoning: Int?

        private enum CodingKeys: String, CodingKey {
            case cached = "cached_tokens"
            case reasoning = "reasoning_tokens"
        }
    }

    var promptTokens: Int?
    var completionTokens: Int?
    var totalTokens: Int?
    var promptDetails: Details?
    var completionDetails: Details?
    var inputTokens: Int?
    var outputTokens: Int?
    var inputDetails: Details?
    var outputDetails: Details?

    private enum CodingKeys: String, CodingKey {
        case promptTokens = "prompt_tokens"
        case completionTokens = "completion_tokens"
        case totalTokens = "total_tokens"
        case promptDetails = "prompt_tokens_details"
        case completionDetails = "completion_tokens_details"
        case inputTokens = "input_tokens"
        case outputTokens = "output_tokens"
        case inputDetails = "input_tokens_details"
        case outputDetails = "output_tokens_details"
    }

    /// The usage in a response, or in the last event of a stream; nil if it states none that counts the prompt.
    static func stated(in body: Data) -> EndpointUsage? {
        struct Holder: Decodable {
            struct Response: Decodable { let usage: EndpointUsage? }
            let usage: EndpointUsage?
            let response: Response?
        }
        // The caller reports a body that cannot be read.
        guard let holder = try? JSONDecoder().decode(Holder.self, from: body) else { return nil }
        return [holder.usage, holder.response?.usage].compactMap(\.self).first { $0.promptTokens ?? $0.inputTokens != nil }
    }

    /// The tokens that are billed; `cached` is a part of `prompt`, and `reasoning` of `completion`.
    ///
    /// Gemini and xAI count reasoning in the total, and not in the completion.
    var billed: (prompt: Int, cached: Int, completion: Int, reasoning: Int) {
        func sane(_ count: Int?) -> Int { min(max(0, count ?? 0), Int(Int32.max)) }
        let prompt = sane(promptTokens ?? inputTokens)
        let written = sane(completionTokens ?? outputTokens)
        let isSplit = promptTokens ?? inputTokens != nil && completionTokens ?? outputTokens != nil
        let hidden = isSplit ? max(0, sane(totalTokens) - prompt - written) : 0
        let reasoning = sane((completionDetails ?? outputDetails)?.reasoning)
        return (prompt, sane((promptDetails ?? inputDetails)?.cached), written + hidden, max(reasoning, hidden))
    }
}
