import Autodidact
import Foundation
import Randomness
import TestSupport
import Testing

@testable import Remote

/// A place that refuses some fields, in the words and the form of a real one.
struct Manners: Sendable, CustomTestStringConvertible {
    let name: String
    /// What it never gets again.
    let leftOut: Set<RequestField>
    var drawsGreedily = true
    var hasSeed = true
    let objection: @Sendable ([String: Any]) -> Reply?

    var testDescription: String { name }

    private static func json(_ status: Int, _ body: String) -> Reply { Reply(status: status, body: Data(body.utf8)) }

    private static func first(_ names: [String], in fields: [String: Any]) -> String? { names.first { fields[$0] != nil } }

    static let all = [
        Manners(name: "OpenAI, a model that reasons", leftOut: [.maxTokens, .topP, .stop], drawsGreedily: false) { fields in
            if let name = first(
                ["max_tokens", "top_p", "top_k", "stop", "logprobs", "min_p", "repeat_penalty", "repetition_penalty"], in: fields)
            {
                if name == "logprobs" { return .said(403, "You are not allowed to request logprobs from this model") }
                let remedy = name == "max_tokens" ? " Use 'max_completion_tokens' instead." : ""
                return .said(
                    400, "Unsupported parameter: '\(name)' is not supported with this model.\(remedy)", code: "unsupported_parameter")
            }
            guard let temperature = fields["temperature"] as? Double, temperature != 1 else { return nil }
            return .said(
                400,
                "Unsupported value: 'temperature' does not support \(temperature) with this model. Only the default (1) value is supported."
            )
        },
        Manners(name: "Claude, by a gateway", leftOut: [.topP]) { fields in
            guard fields["temperature"] != nil, fields["top_p"] != nil else { return nil }
            return .said(400, "`temperature` and `top_p` cannot both be specified for this model. Please use only one.")
        },
        Manners(name: "Gemini", leftOut: [.seed, .randomSeed, .frequencyPenalty, .presencePenalty], hasSeed: false) { fields in
            if let name = first(["seed", "random_seed", "top_k", "min_p", "repetition_penalty", "repeat_penalty"], in: fields) {
                let message = #"Invalid JSON payload received. Unknown name \"\#(name)\": Cannot find field."#
                return json(400, #"[{"error":{"code":400,"message":"\#(message)","status":"INVALID_ARGUMENT"}}]"#)
            }
            return fields["presence_penalty"] == nil
                ? nil : json(400, #"[{"error":{"code":400,"message":"Penalty is not enabled for it"}}]"#)
        },
        Manners(name: "Mistral", leftOut: [.seed, .minP]) { fields in
            let known = [
                "model", "messages", "prompt", "max_tokens", "temperature", "top_p", "random_seed", "n", "stop", "presence_penalty",
                "frequency_penalty",
            ]
            let unknown = fields.keys.filter { !known.contains($0) }.sorted()
            let entries = unknown.map { #"{"type":"extra_forbidden","loc":["body","\#($0)"],"msg":"Extra inputs are not permitted"}"# }
            return unknown.isEmpty ? nil : json(422, #"{"object":"error","message":{"detail":[\#(entries.joined(separator: ","))]}}"#)
        },
        Manners(name: "TGI", leftOut: [.topP], drawsGreedily: false) { fields in
            func refused(_ said: String) -> Reply { json(422, #"{"error":"Input validation error: \#(said)","error_type":"validation"}"#) }
            if let share = fields["top_p"] as? Double, !(0 < share && share < 1) { return refused("`top_p` must be > 0.0 and < 1.0") }
            return fields["temperature"] as? Double == 0 ? refused("`temperature` must be strictly positive") : nil
        },
        Manners(name: "Groq", leftOut: [.topK, .logprobs]) { fields in
            if let name = first(["top_k", "min_p", "repetition_penalty", "repeat_penalty", "logprobs"], in: fields) {
                return .said(400, "property '\(name)' is unsupported")
            }
            return (fields["n"] as? Int ?? 1) > 1 ? .said(400, "'n' : number must be at most 1") : nil
        },
        Manners(name: "one that lists what it knows", leftOut: [.minP, .repeatPenalty]) { fields in
            first(["min_p", "repeat_penalty"], in: fields).map {
                json(
                    422,
                    "Failed to deserialize: unknown field `\($0)`, expected one of `model`, `temperature`, `top_p`, `seed`, `max_tokens`")
            }
        },
        Manners(name: "one that gives no reason", leftOut: [.seed, .randomSeed], hasSeed: false) { fields in
            fields["seed"] == nil && fields["random_seed"] == nil ? nil : .said(400, "Request contains an invalid argument.")
        },
    ]
}

@Suite("What a place takes of a request")
struct EndpointDialectTests {
    private func request(_ policy: OpenAIPolicy, count: Int = 1) -> SamplingRequest {
        SamplingRequest(prompt: policy.prompt(for: "ab"), count: count, key: SeedTree(root: 5))
    }

    @Test("is learned from its refusals by few requests, and then nothing is refused", arguments: Manners.all)
    func learned(manners: Manners) async throws {
        let world = EndpointWorld(FakeEndpointTraits(objection: manners.objection))
        let policy = try await world.policy(OpenAIOptions(form: .chat))
        #expect(world.endpoint.requests.count <= 24)
        let dialect = policy.connection.dialect.now
        #expect(dialect.refused.isSuperset(of: manners.leftOut.subtracting([.stop])), "\(dialect.refused)")
        #expect(policy.drawsGreedily == manners.drawsGreedily)
        #expect(policy.losses.contains { $0.contains("seed") } == !manners.hasSeed)
        #expect(policy.losses.contains { $0.contains("greedy") } == !manners.drawsGreedily)
        let before = world.endpoint.requests.count
        for options in [SamplingOptions(maximumTokens: 6), .greedy(maximumTokens: 6)] {
            let completions = try await policy.sample([request(policy)], options: options)
            #expect(completions[0].count == 1 && completions[0][0].missing == nil)
        }
        #expect(world.endpoint.requests.count == before + 2)
    }

    @Test("that is refused only later is learned too, and what that costs is told once")
    func later() async throws {
        let world = EndpointWorld()
        let told = Recorder<String>()
        var pacing = world.pacing
        pacing.tell = { told.record($0) }
        let gemini = Manners.all[2]
        let stricter = FakeEndpoint(FakeEndpointTraits(objection: gemini.objection))
        let open = EndpointConnection(
            to: EndpointWorld.address.url, form: .text, over: FakeTransport(to: stricter, clock: world.clock), pacing: pacing,
            budget: TokenBudget(0))
        open.dialect.settle()
        for _ in 0..<3 { _ = try await open.ask(EndpointWorld.request()) }
        #expect(stricter.requests.count == 5, "seed, random_seed, neither")
        #expect(told.values.count == 1 && told.values[0].contains("accepts no seed"))
    }

    @Test("as the number of completions of a request, is asked for in parts")
    func parts() async throws {
        let world = EndpointWorld(
            FakeEndpointTraits(objection: { fields in
                (fields["n"] as? Int ?? 1) > 5 ? .said(400, "Invalid value for 'n': candidateCount must be at most 5") : nil
            }))
        let policy = try await world.policy()
        let completions = try await policy.sample([request(policy, count: 16)], options: SamplingOptions(maximumTokens: 6))
        #expect(completions[0].count == 16)
        #expect(policy.connection.dialect.now.mostCompletions == 4)
    }

    @Test("is not taken from what is said of a prompt, or of a number that is too large")
    func unrelated() throws {
        let request = EndpointWorld.request()
        for said in [
            "This model's maximum context length is 4096 tokens, and max_tokens is 6 with a seed of 7 and a temperature of 1",
            "max_tokens is too large: 100000. This model supports at most 16384 completion tokens.",
            "Could not finish the message because max_tokens or model output limit was reached.",
            "The prompt has too many stops, and no echo",
        ] {
            var dialect = EndpointDialect()
            dialect.learn(from: try JSONDecoder().decode(ErrorBody.self, from: Reply.said(400, said).body), of: request)
            #expect(dialect == EndpointDialect(), "\(said)")
        }
    }

    @Test("as the most tokens of an answer, or an answer without thoughts, is heeded and told")
    func limits() throws {
        var request = EndpointWorld.request(tokens: 9000)
        var dialect = EndpointDialect()
        for said in [
            "max_tokens is too large: 9000. This model supports at most 4096 completion tokens, whereas you provided 9000.",
            "parameter.enable_thinking must be set to false for non-streaming calls",
        ] { dialect.learn(from: try JSONDecoder().decode(ErrorBody.self, from: Reply.said(400, said).body), of: request) }
        #expect(dialect.mostTokens == 4096 && dialect.refusesThoughts && dialect.refused.isEmpty && dialect.losses.count == 2)
        request.dialect = dialect
        let sent = try #require(try JSONSerialization.jsonObject(with: try JSONEncoder().encode(request)) as? [String: Any])
        #expect(sent["max_tokens"] as? Int == 4096 && sent["enable_thinking"] as? Bool == false)
    }

    @Test("decides what cannot be had at all")
    func unsupported() async throws {
        let policy = try await EndpointWorld(FakeEndpointTraits(objection: Manners.all[0].objection)).policy()
        for options in [SamplingOptions(topP: 0.5, maximumTokens: 2), SamplingOptions(topK: 3, maximumTokens: 2)] {
            await #expect(throws: OpenAIError.self) { try await policy.sample([request(policy)], options: options) }
        }
    }
}
