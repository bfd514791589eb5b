import Autodidact
import HTTPTypes
import Randomness
import Texts
import WebServer

/// A writer that turns the generation events of a request into a response, whole or as a stream.
struct ResponseWriter: Sendable {
    let form: any EndpointFormat
    let ticket: GenerationTicket
    private let sequences: [SequenceOutput]
    private let keepsScores: Bool
    private let promptTokens: Int
    private let counts: ServedCounts
    /// The counts of an upstream API; nil if the server counts the tokens itself.
    var upstreamUsage: TokenUsage?
    /// Called before the first event of a stream.
    var began: @Sendable () -> Void = {}
    /// Called once with all sequences: before the client sees their end, or after it has stopped their stream.
    var ended: @Sendable ([SequenceOutput]) -> Void = { _ in }

    init(_ form: any EndpointFormat, of plan: CompletionPlan, ticket: GenerationTicket, counts: ServedCounts) {
        (self.form, self.ticket, self.counts) = (form, ticket, counts)
        (keepsScores, promptTokens) = (plan.asked.alternatives != nil, plan.promptTokens)
        sequences = (0..<plan.request.sequences).map { index in
            SequenceOutput(
                index: index, prompt: plan.asked.echoes ? plan.promptTexts[index / plan.request.samples] : "", calls: plan.callParser,
                key: plan.callKey("sequence", index), held: plan.held, shape: plan.expectedShape)
        }
    }

    /// Waits for the complete response.
    ///
    /// - Throws: `APIError.stopping` if the engine stops first.
    func whole() async throws(APIError) -> JSONNode {
        var sequences = sequences
        defer { count(sequences) }
        for await event in ticket.events { _ = sequences[event.sequence].take(event, keepsScores: keepsScores) }
        guard sequences.allSatisfy({ $0.reason != nil }) else { throw .stopping }
        ended(sequences)
        return form.whole(sequences)
    }

    /// Streams the response as server-sent events.
    ///
    /// - Parameter write: Receives one event at a time; an error that it throws ends the stream.
    func stream(_ write: (String) async throws -> Void) async throws {
        var (form, sequences, open) = (form, sequences, sequences.count)
        began()
        defer {
            count(sequences)
            if open > 0 { ended(sequences) }
        }
        for event in form.begin() { try await write(event) }
        for await event in ticket.events {
            let delta = sequences[event.sequence].take(event, keepsScores: keepsScores)
            if delta.reason != nil {
                open -= 1
                if open == 0 { ended(sequences) }
            }
            for event in form.encode(delta) { try await write(event) }
        }
        guard open == 0 else {
            try await write(form.failure(.stopping))
            throw ConnectionEnded()
        }
        for event in form.end(sequences) { try await write(event) }
    }

    /// The response whose body is that stream.
    func streamed(endsConnection: Bool) -> Response {
        .eventStream(endsConnection: endsConnection) { write in
            // Also stops generation if the client has disconnected.
            defer { ticket.cancel() }
            try await stream { try await write(Array($0.utf8)) }
        }
    }

    /// Counts the tokens, also those of a response that was cancelled.
    private func count(_ sequences: [SequenceOutput]) {
        let generated = sequences.reduce(0) { $0 + $1.tokens.count }
        let usage = upstreamUsage ?? (promptTokens, ticket.cachedTokens(), generated, 0)
        counts.add(promptTokens: usage.prompt, cachedTokens: usage.cached, completionTokens: usage.completion)
    }
}

extension Response {
    /// A response of server-sent events.
    static func eventStream(endsConnection: Bool, write: @escaping @Sendable (ResponseBody.Writer) async throws -> Void) -> Response {
        var headers = HTTPFields.eventStream
        if endsConnection { headers[.connection] = "close" }
        return Response(status: .ok, headers: headers, body: ResponseBody(write: write))
    }
}

/// The response format of an endpoint.
protocol EndpointFormat: Sendable {
    /// The body of a response that is not streamed.
    func whole(_ sequences: [SequenceOutput]) -> JSONNode
    /// The events before the first token.
    mutating func begin() -> [String]
    /// The events for new output of a sequence.
    mutating func encode(_ delta: SequenceDelta) -> [String]
    /// The events after all sequences have ended.
    mutating func end(_ sequences: [SequenceOutput]) -> [String]
    /// The event that reports an interrupted response.
    mutating func failure(_ error: APIError) -> String
}

extension GenerationEvent {
    /// The index of the event's sequence.
    var sequence: Int {
        switch self {
        case .prompt(let sequence, _), .token(let sequence, _, _), .end(let sequence, _, _): sequence
        }
    }
}

/// The values that all chunks of a response share.
struct ResponseMetadata: Sendable {
    let plan: CompletionPlan
    let id: String
    /// Seconds since 1970.
    let created: Int
    let model: String
    let fingerprint: String?
    let logprobs: LogprobFormatter
    /// Returns how many prompt tokens came from the engine's prefix cache.
    let cachedTokens: @Sendable () -> Int
    /// The solver's result, if the request has a reasoning effort.
    var solved: SolvedAnswer?
    /// The description of the memory entry that answers; nil if the model does.
    var memory: JSONNode?
    /// The description of the question's rewrite; nil if it was answered as it was asked.
    var rewrite: JSONNode?
    /// The counts of an upstream API; nil if the server counts the tokens itself.
    var upstreamUsage: TokenUsage?
    /// Further JSON members of each choice, by its index.
    var choiceMembers: [Int: [String: JSONNode]] = [:]
    /// The model that answers; nil unless the server has a fallback.
    var author: Cascade.Author?

    /// The tokens of the finished response.
    func usage(of sequences: [SequenceOutput]) -> TokenUsage {
        let reasoning = solved?.reasoningTokens ?? 0
        return upstreamUsage ?? (plan.promptTokens, cachedTokens(), sequences.reduce(reasoning) { $0 + $1.tokens.count }, reasoning)
    }
}
