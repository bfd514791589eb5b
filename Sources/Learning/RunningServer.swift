import LanguageModel
public import Tensors

/// A server that listens, with the limits that it chose.
public struct RunningServer: Sendable, Hashable, Codable {
    /// The model's name in requests.
    public let model: String
    /// The names of the adapters that requests may choose; nil if there are none.
    public internal(set) var adapters: [String]?
    /// The base URL for OpenAI clients, such as `http://127.0.0.1:8000/v1`.
    public internal(set) var address = ""
    /// The conversation format.
    public internal(set) var conversation = ""
    /// The most tokens of a prompt and its answer; 0 for a relay, which leaves that to the upstream API.
    public internal(set) var context = 0
    /// The sequences in one batch; for a relay, the concurrent requests to the upstream API.
    public internal(set) var sequences = 0
    /// The sequences that may be queued.
    public let waiting: Int
    /// The precision of its answers; nil for a relay, or if decoded from the output of an earlier release.
    public internal(set) var precision: Precision?
    /// The arithmetic of its matrix products; nil if `precision` is.
    public internal(set) var arithmetic: Arithmetic?
    /// The name of the sentence encoder at `/v1/embeddings`; nil if there is none.
    public let embeddings: String?
    /// The model behind an API that it relays to, as `openai+URL#MODEL`; nil if it runs its model itself.
    public internal(set) var upstream: String?
    /// The predictor that answers, which has no conversation format, context, batch or precision; nil for a language model.
    public internal(set) var winner: String?
    /// The share of the local answers that is certified to be right, if `upstream` is the fallback of `winner`; else nil.
    public internal(set) var sure: Double?
    /// The notes for everybody at its start, such as `1 instruction, 40 examples`; nil if it serves none.
    public let notes: String?
    /// The rules for who can see and teach what, one sentence each; nil if the server does not learn.
    public let access: [String]?

    /// The URL of the page that shows a learning server's progress.
    public var page: String { String(address.dropLast("v1".count)) }
}
