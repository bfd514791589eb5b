import Autodidact
import LanguageModel
import Randomness
import Tensors
import Testing

@testable import Backends

@Suite("Policies and engines do not read a prefix twice", .enabled(if: MatrixProduct.usesKernels))
struct PrefixCachingTests {
    private static let options = SamplingOptions(maximumTokens: 6)

    @Test("the turns of an episode read each token once, and training frees the cache")
    func episode() async throws {
        let policy = EmbeddedPolicy(try TinyModel.make(), name: "tiny", cores: Cores(2)), prefixes = await policy.sampler.prefixes
        var tokens: [TokenID] = []
        for turn in 0..<3 {
            tokens += policy.encode("and then?")
            let request = SamplingRequest(prompt: tokens, count: 1, key: SeedTree(root: 1)("turn", turn))
            tokens += try await policy.sample([request], options: Self.options)[0][0].tokens
        }
        #expect(prefixes.statistics.computed == tokens.count - 1 && prefixes.bytes > 0)
        let sequence = TrainingSequence(context: [tokens[0]], targets: Array(tokens[1...]))
        _ = try await policy.accumulateGradients(TrainingBatch([sequence]), objective: SupervisedFineTuning())
        #expect(prefixes.bytes == 0)
    }

    @Test("a ticket counts the cached tokens of each prompt once, however many samples it has")
    func cachedTokens() async throws {
        let model = try TinyModel.make(), limits = EmbeddedEngine.Limits(context: 64, rows: 4, waiting: 8)
        let engine = EmbeddedEngine(model, conversation: ConversationEncoder(plain: model.tokenizer), limits: limits, cores: Cores(1))
        async let running: Void = engine.run()
        var counts: [Int] = []
        for text in ["Be brief. One?", "Be brief. Two?", "Else"] {
            let request = GenerationRequest(
                prompts: [try engine.prompt(of: text)], samples: 3, options: Self.options, keys: [SeedTree(root: 1)])
            let ticket = try engine.submit(request)
            for await _ in ticket.events {}
            counts.append(ticket.cachedTokens())
        }
        engine.stop()
        await running
        #expect(counts == [0, "Be brief. ".utf8.count, 0])
    }

    @Test("users of one application share its system prompt and nothing else")
    func scopes() async throws {
        let model = try TinyModel.make(), limits = EmbeddedEngine.Limits(context: 64, rows: 4, waiting: 8)
        let engine = EmbeddedEngine(model, conversation: ConversationEncoder(plain: model.tokenizer), limits: limits, cores: Cores(1))
        async let running: Void = engine.run()
        let prompt = try engine.prompt(of: "Be brief. My PIN is 1234."), system = "Be brief. ".utf8.count
        // The first two users' names are equal as Swift strings, but are different bytes.
        let clients = [["shop", "\u{E9}"], ["shop", "e\u{301}"], ["bank", "\u{E9}"], [], ["shop", "\u{E9}"]]
        var (counts, answers) = ([Int](), Set<[GenerationEvent]>())
        for names in clients {
            var request = GenerationRequest(prompts: [prompt], options: Self.options, keys: [SeedTree(root: 1)], alternatives: 2)
            request.cacheScopes = zip(names, [0, system]).map { CacheScope($0, from: $1) }
            let ticket = try engine.submit(request)
            answers.insert(await ticket.events.reduce(into: []) { $0.append($1) })
            counts.append(ticket.cachedTokens())
        }
        engine.stop()
        await running
        #expect(counts == [0, system, 0, 0, prompt.count - 1] && answers.count == 1)
    }
}
