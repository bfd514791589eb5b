import Tensors
import Testing

@testable import LanguageModel

@Suite("Responses that repeat themselves")
struct LoopTests {
    @Test(
        "a loop has four repetitions and 64 tokens",
        arguments: [(1, 63, false), (1, 64, true), (5, 63, false), (5, 64, true), (16, 64, true), (30, 119, false), (30, 120, true)])
    func rule(period: Int, length: Int, isLoop: Bool) {
        let loop = (0..<length).map { Int32($0 % period) }
        #expect(loop.endsInLoop == isLoop && (Array(100..<200) + loop).endsInLoop == isLoop)
        #expect(!(loop + [99]).endsInLoop)
    }

    @Test("the sampler cuts one off only if it is asked to", arguments: [(false, 100), (true, 64)])
    func sampler(endsLoops: Bool, length: Int) {
        // With all weights zero, the greedy token is always the first.
        let model = Transformer(ToyTransformer.make(contextLength: 160).architecture)
        let sampled = Sampler(model, adapter: nil, cores: Cores(1), drafter: nil, endsLoops: endsLoops).sample(
            [ContinuationRequest(prompt: [1], keys: [1])], rule: DrawRule(temperature: 0, topK: 0, topP: 1), maximumTokens: 100,
            stopTokens: [])
        #expect(sampled[0][0].tokens.count == length && sampled[0][0].end == .length)
    }
}
