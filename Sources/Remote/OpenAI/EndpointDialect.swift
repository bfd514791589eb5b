import Foundation
import Synchronization

/// The request fields that an endpoint accepts, learned from its refusals.
///
/// Some models accept only their default temperature, some no `top_p` together with a temperature, some servers no unknown field, and a
/// field may have another name. A rejected field is left out from then on.
///
/// Requests switch off a server's own defaults with `top_k`, `min_p` and the three penalties. Otherwise vLLM samples by the model's
/// `generation_config.json`, and llama.cpp with its own `min_p`. These refusals are known from providers' documents and users' reports:
///
/// - OpenAI's reasoning models: `max_tokens` (sent as `max_completion_tokens`), `top_p`, `stop`, `logprobs`, any temperature but 1.
/// - Claude behind a gateway: `top_p` together with a temperature.
/// - Gemini and Mistral: unknown fields and `seed`, which Mistral takes as `random_seed`.
/// - TGI: `top_p: 1` and `temperature: 0`.
/// - Groq: `n` above 1, and `logprobs`.
/// - OpenAI from gpt-5.6 on: tools, unless `reasoning_effort` is `none`.
/// - Gemini and DeepSeek: earlier tool calls without their `Thoughts`.
struct EndpointDialect: Sendable, Hashable {
    /// The fields that are not sent any more.
    private(set) var refused: Set<RequestField> = []
    /// The temperature for greedy decoding: 0, or the lowest that is accepted.
    private(set) var coldest: Float = 0
    /// The most completions of one request.
    private(set) var mostCompletions = 16
    /// The most tokens that may be asked for; nil if none were too many.
    private(set) var mostTokens: Int?
    /// Whether the model answers only with thinking disabled.
    private(set) var refusesThoughts = false
    /// Whether chat completions take tools only with the reasoning effort `none`.
    private(set) var callsToolsWithoutEffort = false
    /// Whether the assistant's earlier messages need `reasoning_content`.
    private(set) var wantsReasoningBack = false
    /// Whether earlier tool calls need a thought signature.
    private(set) var wantsSignatureBack = false
    /// The most tokens of a prompt and its response together; nil if no request had too many.
    private(set) var totalTokens: Int?
    /// Whether the endpoint has counted tokens of reasoning.
    var reasons = false
    /// The counts of the prompts so far.
    var promptCounts = PromptCounts()
    /// Whether responses were seen to close a thinking block that the server's template opened; truncated ones then have neither tag.
    var opensThoughts = false
    /// The fields that are sent to override the server's defaults.
    var neutral: Set<RequestField> = []
    /// The value of `top_k` that disables it, -1 at some servers and 0 at others; nil is not sent.
    var allTokens: Int?

    /// Whether a field is sent at all.
    func takes(_ field: RequestField) -> Bool { !refused.contains(field) }

    /// Whether greedy decoding is possible.
    var drawsGreedily: Bool { coldest == 0 && takes(.temperature) }

    /// Omits fields from now on.
    mutating func leaveOut(_ fields: Set<RequestField>) {
        refused.formUnion(fields)
        neutral.subtract(fields)
    }

    /// Asks for fewer completions at a time than a request that was refused.
    mutating func askForFewer(than count: Int) { mostCompletions = min(mostCompletions, max(1, count / 2)) }

    /// Learns the limit on prompt and response together, of which a prompt has left `room`.
    ///
    /// Later requests ask for less at once, in steps of an eighth; a prompt that takes more than half is treated as an exception.
    mutating func learn(totalTokens total: Int, room: Int) {
        totalTokens = total
        let step = max(1, total / 8)
        if 2 * room >= total { mostTokens = min(mostTokens ?? .max, room / step * step) }
    }

    /// Learns from an error what a conversation with tools needs, and returns whether that is new.
    mutating func learnOfTools(from refusal: ErrorBody) -> Bool {
        let before = self
        let text = refusal.text.lowercased()
        if refusal.names(.reasoningEffort), text.contains("tools"), text.contains("none") { callsToolsWithoutEffort = true }
        if text.contains("reasoning_content"), text.contains("passed back") || text.contains("missing") { wantsReasoningBack = true }
        if text.contains("thought_signature"), text.contains("missing") { wantsSignatureBack = true }
        return self != before
    }

    /// Learns from an error which fields to stop sending; fields that are required or have no substitute stay.
    mutating func learn(from refusal: ErrorBody, of request: EndpointRequest) {
        guard !refusal.exceedsContextLength, !refusal.isContentFiltered, !refusal.isOutputLimitReached else { return }
        if request.offersTools, learnOfTools(from: refusal) { return }
        if refusal.names(.enableThinking), !refusesThoughts {
            refusesThoughts = true
            return
        }
        var blamed = Set(request.fields.map(\.field)).subtracting([.model, .messages, .prompt]).filter(refusal.names)
        // If the two cannot be sent together, drop the one that has its default value.
        if blamed.isSuperset(of: [.temperature, .topP]) { blamed.remove(.temperature) }
        for field in blamed {
            switch field {
            case .maxTokens, .maxCompletionTokens:
                if refusal.isAboutValue {
                    mostTokens = refusal.amount(below: min(request.maximumTokens, mostTokens ?? .max)) ?? mostTokens
                } else if field == .maxTokens && request.maximumTokens > 0 {
                    leaveOut([field])
                }
            case .enableThinking, .reasoningEffort, .echo, .model, .messages, .prompt: break
            case .temperature:
                if request.temperature == 0 && request.dialect.coldest < 1 {
                    // First the lowest temperature, then the default; a request that was sent earlier teaches nothing new.
                    coldest = max(coldest, request.dialect.coldest == 0 ? 0.01 : 1)
                } else if request.temperature == 1 || request.temperature == 0 {
                    leaveOut([field])
                }
            case .topP: if request.topP == 1 { leaveOut([field]) }
            case .topK:
                guard request.topK == nil, request.dialect.allTokens == allTokens else { break }
                if allTokens == -1 { allTokens = 0 } else { leaveOut([field]) }
            case .count: askForFewer(than: request.count)
            default: leaveOut([field])
            }
        }
    }

    /// The consequences of the omitted fields, for messages.
    var losses: [String] {
        var losses: [String] = []
        if let mostTokens { losses.append("generates at most \(mostTokens) tokens, so that longer responses are truncated") }
        if let totalTokens {
            losses.append("takes \(totalTokens) tokens in a request, so a response gets only those that its prompt leaves")
        }
        if let cut = promptCounts.cut {
            losses.append(
                "seems to cut prompts to \(cut) tokens without an error, so the model reads only a part of them; raise its context, "
                    + "for Ollama with OLLAMA_CONTEXT_LENGTH")
        }
        if callsToolsWithoutEffort { losses.append("takes tools only with the reasoning effort none") }
        if refusesThoughts { losses.append("answers only with thinking disabled") }
        if refused.isSuperset(of: [.seed, .randomSeed]) {
            losses.append("accepts no seed, so the same request may get a different response each time")
        }
        if !takes(.temperature) {
            losses.append("accepts only its default temperature, so there are no greedy responses")
        } else if !drawsGreedily {
            losses.append("does not accept a temperature of 0, so there are no greedy responses")
        }
        return losses
    }

    /// The fields whose server defaults may truncate or distort the distribution and cannot be overridden.
    var unknownDefaults: [String] {
        var fields = allTokens == nil || !takes(.topK) ? ["top_k"] : []
        if !neutral.contains(.minP) { fields.append(RequestField.minP.rawValue) }
        if neutral.isDisjoint(with: [.repetitionPenalty, .repeatPenalty]) { fields.append(RequestField.repetitionPenalty.rawValue) }
        return fields
    }
}

extension ErrorBody {
    /// Other words by which servers name a field.
    private static let otherNames: [RequestField: [String]] = [
        .count: ["candidatecount", "ncmpl"], .frequencyPenalty: ["penalty"], .presencePenalty: ["penalty"],
    ]
    /// Fields whose names are words that may occur in any sentence.
    private static let words: Set<RequestField> = [.count, .stop, .echo]

    /// After these phrases a message lists the valid fields.
    private static let remedies = ["expected one of", "expected:", "supported parameters", "allowed fields", "valid parameters"]

    /// Whether a field is named as the fault, in whatever spelling.
    func names(_ field: RequestField) -> Bool {
        let end = Self.remedies.compactMap { self.text.range(of: $0, options: .caseInsensitive)?.lowerBound }.min()
        let text = self.text[..<(end ?? self.text.endIndex)]
        func plain(_ name: some StringProtocol) -> String { name.lowercased().filter { $0 != "_" } }
        let name = plain(field.rawValue)
        if fields.contains(where: { plain($0.split(separator: ".").last ?? "") == name }) { return true }
        let others = Self.otherNames[field] ?? []
        let told = text.split { !($0.isLetter || $0.isNumber || $0 == "_") }.map { plain($0) }
        if others.contains(where: told.contains) { return true }
        guard Self.words.contains(field) else { return told.contains(name) }
        let quoted = ["'", "\"", "`"].map { $0 + field.rawValue + $0 } + ["parameter \(field.rawValue)", "argument \(field.rawValue)"]
        return quoted.contains(where: text.contains) || text.hasSuffix(": \(field.rawValue)")
    }

    /// Whether the error is about a field's value, not its name.
    fileprivate var isAboutValue: Bool {
        let text = text.lowercased()
        return [
            "too large", "too high", "at most", "at least", "exceed", "less than", "greater than", "must be <", "must be >",
            "maximum allowed", "range of",
        ]
        .contains { text.contains($0) }
    }

    /// The largest number below `limit` that the message names, which is presumably valid.
    ///
    /// Very small numbers are ignored: a few tokens are of no use.
    fileprivate func amount(below limit: Int) -> Int? {
        text.split { !$0.isASCII || !$0.isNumber }.compactMap { Int($0) }.filter { 64..<max(64, limit) ~= $0 }.max()
    }
}

/// The dialect of an endpoint, shared by all requests of a connection.
final class LearnedDialect: Sendable {
    private let state = Mutex((dialect: EndpointDialect(), isSettled: false))
    private let tell: @Sendable (String) -> Void

    /// - Parameter tell: Called with each limitation that is discovered after `settle`.
    init(tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

    /// The dialect as far as it is known.
    var now: EndpointDialect { state.withLock { $0.dialect } }

    /// Updates the dialect.
    func change(_ change: (inout EndpointDialect) -> Void) {
        let news = state.withLock { state in
            let before = state.dialect.losses
            change(&state.dialect)
            return state.isSettled ? state.dialect.losses.filter { !before.contains($0) } : []
        }
        news.forEach(tell)
    }

    /// Reports new limitations from now on; until then the caller that opened the endpoint reports them.
    func settle() { state.withLock { $0.isSettled = true } }
}
