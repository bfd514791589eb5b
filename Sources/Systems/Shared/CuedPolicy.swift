import Autodidact
import TaskLibrary
import Texts

/// A policy whose turns begin with a given line, the cue, and are sampled from there on (prefilling).
///
/// A cue counts towards the turn's token limit. Its logprobs are 0, because it is certain; `TrainingExample(cued:)` drops them.
struct CuedPolicy: ForwardingPolicy {
    private let policy: any Policy
    private let prompts: Set<[TokenID]>
    private let cues: (first: [TokenID], later: [TokenID])

    /// Cues a policy with one line after the prompts with which episodes begin, and with another after all others; an empty one is no cue.
    ///
    /// - Throws: The policy's error in encoding a cue.
    init(_ policy: any Policy, after prompts: some Sequence<[TokenID]>, first: String, later: String = "") throws {
        func tokens(_ cue: String) throws -> [TokenID] { cue.isEmpty ? [] : try policy.encode(cue + "\n") }
        (self.policy, self.prompts, cues) = (policy, Set(prompts), (try tokens(first), try tokens(later)))
    }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        let cued = requests.map { request in
            let cue = prompts.contains(request.prompt) ? cues.first : cues.later
            return Array(cue.prefix(max(0, min(options.maximumTokens, contextLength - request.prompt.count) - 1)))
        }
        let continued = zip(requests, cued).map { SamplingRequest(prompt: $0.prompt + $1, count: $0.count, key: $0.key) }
        return zip(cued, try await policy.sample(continued, options: options)).map { cue, completions in
            completions.map { $0.missing == nil ? $0.following(cue, within: options.maximumTokens) : $0 }
        }
    }

    var wrapped: any Policy { policy }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await policy.logprobs(of: sequences) }
}

extension CuedPolicy {
    /// Refuses a cue with line breaks or outer white space, which would not be recognised as a turn's first line.
    static func validate(_ cue: String, key: String) throws(SettingsError) {
        guard cue.contains(where: \.isNewline) || cue != cue.withoutOuterSpace else { return }
        throw .outOfRange(key: key, value: cue, allowed: "one line without spaces at its ends")
    }
}

extension Workshop {
    /// Refuses a model whose tool calls are not recognised after a cue, as in the format of Llama 3.
    ///
    /// - Throws: `HarnessError` with the remedy, or the policy's error in encoding a call.
    nonisolated func checkCallsAfterCues(remedy: String) throws {
        guard let toolbox, toolbox.syntax == .chat, let tool = toolbox.tools.first else { return }
        let turn = try policy.encode("Next:\n", calling: [ToolCall(id: "", name: tool.name, arguments: "{}")])
        guard ToolCall.split(policy.decodeWithCalls(turn)).calls.isEmpty else { return }
        throw HarnessError("model '\(policy.name.shown)' cannot call a tool after a line of text, as the recipe requires; \(remedy)")
    }
}

extension TrainingExample {
    /// An episode that may contain cues, token for token, without the logprobs of its sampling.
    init(cued episode: Episode) {
        let turns = episode.turns.map { Turn(role: $0.role, tokens: $0.tokens, logprobs: nil, isTrainable: $0.isTrainable, call: $0.call) }
        self.init(SpanSample(question: episode.problem.question, spans: turns.map { Span($0) }))
    }
}

extension Completion {
    fileprivate func following(_ cue: [TokenID], within limit: Int) -> Completion {
        func joined(_ values: [Float]) -> [Float] { Array((cue.map { _ in 0 } + values).prefix(limit)) }
        return Completion(
            tokens: Array((cue + tokens).prefix(limit)), logprobs: Logprobs(joined(logprobs.values)),
            drawnLogprobs: Logprobs(joined(drawnLogprobs.values)), stopReason: cue.count + tokens.count > limit ? .length : stopReason)
    }
}
