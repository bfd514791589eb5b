/// The meaning of the `finish_reason` with which an API ends a response; providers have many words for each.
package enum FinishReason: Sendable {
    /// The model has ended its turn, perhaps by calling a tool.
    case ended
    /// The response has reached its token limit.
    case length
    /// A filter has withheld all or part of the response.
    case withheld
    case unknown

    /// - Parameter word: Nil or empty if the API states no reason, as small servers do.
    package init(_ word: String?) {
        // Gemini names the cause after a colon.
        switch (word ?? "").lowercased().prefix(while: { $0 != ":" }) {
        case "stop", "eos", "eos_token", "stop_sequence", "end_turn", "tool_calls", "tool_call", "function_call", "tool_use": self = .ended
        case "", "null", "complete", "completed", "done", "finished": self = .ended
        case "length", "max_tokens", "model_length", "max_output_tokens": self = .length
        case "content_filter", "content_filtered", "function_call_filter", "refusal", "safety", "prohibited_content", "recitation",
            "sensitive", "blocklist", "spii", "guardrail_intervened":
            self = .withheld
        default: self = .unknown
        }
    }
}
