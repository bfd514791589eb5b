package import Autodidact
import Foundation
import Synchronization

/// The calls to an endpoint that answer one request of a server's client, with the tokens that the endpoint counts for them.
package final class RelayedCalls: Sendable {
    private let relay: EndpointRelay
    private let counted = Mutex((prompt: 0, cached: 0, completion: 0, reasoning: 0))

    /// No calls yet.
    package init(through relay: EndpointRelay) { self.relay = relay }

    /// The tokens of all calls so far; `cached` is a part of `prompt`, and `reasoning` of `completion`.
    package var usage: (prompt: Int, cached: Int, completion: Int, reasoning: Int) { counted.withLock { $0 } }

    /// The endpoint's model for a solver; it throws `RelayFailure`, and keeps no text beyond its own lifetime.
    package var policy: any Policy {
        let shared = relay.policy
        // The relay counts the tokens and limits the connections.
        let connection = EndpointConnection(
            to: shared.address.url, form: shared.options.form, over: self, pacing: shared.connection.pacing, budget: TokenBudget(0))
        connection.dialect.change { $0 = shared.connection.dialect.now }
        return OpenAIPolicy(
            name: shared.address.model, address: shared.address, options: shared.options, traits: shared.traits, connection: connection,
            text: EndpointText(form: shared.options.form))
    }

    /// Asks once for the next message of a conversation, which is sent as `OpenAIPolicy` sends it.
    ///
    /// - Parameters:
    ///   - maximumTokens, seed: Nil to send none.
    ///   - members: Further members of the request as JSON texts, which replace the dialect's neutral values.
    /// - Returns: The texts, with tool calls in the tagged form.
    /// - Throws: `RelayFailure` or `CancellationError`.
    package func choices(
        continuing conversation: AskedConversation, count: Int, isGreedy: Bool, maximumTokens: Int?, seed: Int?, members: [String: String]
    ) async throws -> [(text: String, stopReason: StopReason)] {
        let shared = relay.policy
        var request = EndpointRequest(
            model: shared.address.model, prompt: try shared.text.prompt(of: try shared.text.prompt(of: conversation)),
            maximumTokens: maximumTokens ?? 0, temperature: isGreedy ? 0 : 1, seed: seed ?? 0)
        request.dialect = shared.connection.dialect.now
        let unstated: [RequestField] =
            (maximumTokens == nil ? [.maxTokens, .maxCompletionTokens] : []) + (seed == nil ? [.seed, .randomSeed] : [])
        var members = members
        (members["tools"], members["chat_template_kwargs"]) = (conversation.tools, conversation.arguments)
        if count > 1 { members[RequestField.count.rawValue] = "\(count)" }
        for (field, value) in request.fields where !unstated.contains(field) && members[field.rawValue] == nil {
            members[field.rawValue] = String(decoding: try JSONEncoder().encode(value), as: UTF8.self)
        }
        let reply = try await post(Data("{\(members.sorted { $0.key < $1.key }.map { "\"\($0)\":\($1)" }.joined(separator: ","))}".utf8))
        let answer = 200...299 ~= reply.status ? try relay.decode(EndpointAnswer.self, from: reply) : .unfinished(count)
        guard answer.choices.count == count else {
            let reason = "\(count) completions were requested, but \(answer.choices.count) were returned"
            throw relay.failure(.inconsistent(url: shared.address.url, reason: reason))
        }
        return try answer.choices.sorted { $0.index ?? 0 < $1.index ?? 0 }.map { ($0.text, try stopReason(of: $0)) }
    }

    private func stopReason(of choice: EndpointChoice) throws(RelayFailure) -> StopReason {
        let reader = ChoiceReader(
            text: EndpointText(form: relay.policy.options.form), url: relay.policy.address.url, options: SamplingOptions(maximumTokens: 1),
            isOwn: false)
        let ending: Completion
        do { ending = try reader.completion(of: EndpointChoice(text: "", finishReason: choice.finishReason), counted: nil) } catch {
            throw relay.failure(error)
        }
        guard ending.missing == nil else { throw .filtered }
        return ending.stopReason
    }

    /// Posts a request and counts its tokens; without the endpoint's counts, the budget pays one for each byte.
    private func post(_ body: Data) async throws -> Reply {
        let reply = try await relay.post(body)
        let usage = 200...299 ~= reply.status ? try relay.decode(CountedAnswer.self, from: reply).usage : nil
        let counts = [usage?.prompt, usage?.promptDetails?.cached, usage?.completion, usage?.completionDetails?.reasoning]
            .map { min(max(0, $0 ?? 0), Int(Int32.max)) }
        relay.policy.connection.budget.add(usage?.prompt == nil ? body.count + reply.body.count : counts[0] + counts[2])
        counted.withLock { $0 = ($0.prompt + counts[0], $0.cached + counts[1], $0.completion + counts[2], $0.reasoning + counts[3]) }
        return reply
    }
}

extension RelayedCalls: Transport {
    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        try await post(body ?? Data())
    }

    /// The connections belong to the relay.
    func close() {}
}

/// The token counts of a response.
private struct CountedAnswer: Decodable {
    struct Usage: Decodable {
        let prompt: Int?, completion: Int?
        let promptDetails: Details?, completionDetails: Details?

        private enum CodingKeys: String, CodingKey {
            case prompt = "prompt_tokens", completion = "completion_tokens"
            case promptDetails = "prompt_tokens_details", completionDetails = "completion_tokens_details"
        }
    }

    struct Details: Decodable {
        let cached: Int?, reasoning: Int?

        private enum CodingKeys: String, CodingKey { case cached = "cached_tokens", reasoning = "reasoning_tokens" }
    }

    let usage: Usage?
}
