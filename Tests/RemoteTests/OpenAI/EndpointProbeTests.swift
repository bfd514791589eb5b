import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Remote

@Suite("What an endpoint is measured to do")
struct EndpointProbeTests {
    private func traits(_ fake: FakeEndpointTraits, _ form: OpenAIOptions.Form = .text) async throws -> EndpointTraits {
        try await EndpointProbe(connection: EndpointWorld(fake).connection(form), model: FakeEndpoint.model).traits()
    }

    @Test("everything, where it does everything, and by few requests")
    func everything() async throws {
        let all = EndpointTraits(
            reportsTokens: true, drawsSeveral: true, reportsStops: true, scoring: .echo(sampled: 0), reportsOwnDistribution: true)
        let world = EndpointWorld()
        let policy = try await world.policy()
        let dialect = policy.connection.dialect.now
        #expect(policy.traits == all && dialect.neutral == Set(RequestField.neutral.keys) && dialect.allTokens == -1)
        #expect(dialect.refused.isEmpty && dialect.losses.isEmpty && policy.drawsGreedily && policy.losses.isEmpty)
        let chat = EndpointWorld()
        _ = try await chat.policy(OpenAIOptions(form: .chat))
        #expect(chat.endpoint.requests.count == 4)
    }

    @Test("in chat, given texts are not scored")
    func chat() async throws {
        let traits = try await traits(FakeEndpointTraits(), .chat)
        #expect(traits.scoring == .none && traits.reportsTokens && !traits.reportsOwnDistribution)
    }

    @Test("nothing, where it does nothing more, whether it says so or not", arguments: [true, false])
    func nothing(isStrict: Bool) async throws {
        var fake = FakeEndpointTraits.plain
        fake.isStrict = isStrict
        let traits = try await traits(fake)
        #expect(!traits.reportsTokens && !traits.drawsSeveral && !traits.reportsStops && traits.scoring == .none)
    }

    @Test(
        "which fields switch its own defaults off, each by itself where it does not know all",
        arguments: RequestField.neutral.keys.sorted { $0.rawValue < $1.rawValue })
    func neutral(field: RequestField) async throws {
        var fake = FakeEndpointTraits(neutral: [field])
        fake.isStrict = true
        let policy = try await EndpointWorld(fake).policy()
        #expect(policy.connection.dialect.now.neutral == [field])
        let isMentioned = policy.findings.contains { $0.contains("accepts no min_p") }
        #expect(isMentioned == (field != .minP))
    }

    @Test("what switches its defaults off is sent with every completion afterwards")
    func neutralAlways() async throws {
        let world = EndpointWorld()
        let policy = try await world.policy()
        let before = world.endpoint.requests.count
        let request = SamplingRequest(prompt: policy.encode("ab"), count: 3, key: SeedTree(root: 1))
        for options in [SamplingOptions(maximumTokens: 4), .greedy(maximumTokens: 4)] {
            _ = try await policy.sample([request], options: options)
        }
        let asked = world.endpoint.requests.dropFirst(before)
        #expect(asked.count == 2 && asked.allSatisfy { $0.neutral == Set(RequestField.neutral.keys) && $0.top_k == -1 })
    }

    @Test("how it is told to keep all tokens, and to sample a token beside an echo")
    func values() async throws {
        let policy = try await EndpointWorld(FakeEndpointTraits(allTokens: [0], echo: 1)).policy()
        #expect(policy.connection.dialect.now.allTokens == 0 && policy.traits.scoring == .echo(sampled: 1))
    }

    @Test("given texts are not scored by logprobs that are not the sampler's")
    func otherScores() async throws {
        #expect(try await traits(FakeEndpointTraits(echoShift: -0.5)).scoring == .none)
    }

    @Test("the newer name of the length is used where the older one is refused")
    func lengthField() async throws {
        let world = EndpointWorld(FakeEndpointTraits(wantsCompletionLimit: true))
        let policy = try await world.policy()
        #expect(policy.connection.dialect.now.refused == [.maxTokens])
        let request = SamplingRequest(prompt: policy.encode("ab"), count: 1, key: SeedTree(root: 1))
        _ = try await policy.sample([request], options: .greedy(maximumTokens: 4))
        #expect(world.endpoint.requests.last?.max_completion_tokens == 4)
    }

    @Test("an endpoint that answers nothing is an error, and its connections are let go of", arguments: [403, 404])
    func refused(status: Int) async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: "completions", count: .max - 1, kind: .status(status))])
        let error = await #expect(throws: OpenAIError.self) { try await world.policy() }
        #expect(error == .refused(url: "http://127.0.0.1:8000/v1/completions", status: status, said: "fault"))
        #expect(!world.transport.isOpen)
    }

    @Test("an endpoint that takes no key tells a missing one from a wrong one", arguments: [true, false])
    func unauthorized(hadKey: Bool) async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: "completions", count: .max - 1, kind: .status(401))])
        let error = await #expect(throws: OpenAIError.self) {
            try await OpenAIPolicy.open(
                EndpointWorld.address, over: world.transport, hasKey: hadKey, options: OpenAIOptions(form: .text), pacing: world.pacing)
        }
        #expect(error == .unauthorized(url: "http://127.0.0.1:8000/v1/completions", hadKey: hadKey, said: "fault"))
        #expect(error?.description.contains(hadKey ? "refused the API key that was sent" : "none was sent") == true)
    }

    @Test("what fails while it is measured is not there, and is not asked for again and again", arguments: [500, 501])
    func serverErrors(status: Int) async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: "completions", at: 2, count: .max - 2, kind: .status(status))])
        let policy = try await world.policy()
        #expect(policy.traits == EndpointTraits() && world.clock.monotonic() == .zero)
        let dialect = policy.connection.dialect.now
        #expect(dialect.neutral.isEmpty && dialect.allTokens == nil)
    }

    @Test("one answer that cannot be read hides nothing", arguments: 2...8)
    func garbledOnce(at request: Int) async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: "completions", at: request, kind: .garbled)])
        #expect(try await world.policy().traits == EndpointWorld().policy().traits)
    }

    @Test("answers that cannot be read while it is measured count as refusals")
    func garbled() async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: "completions", at: 2, count: .max - 2, kind: .garbled)])
        #expect(try await world.policy().traits == EndpointTraits())
    }
}
