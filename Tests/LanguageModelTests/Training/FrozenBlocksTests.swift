import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("An adapter with frozen lower blocks")
struct FrozenBlocksTests {
    private let batch = [ScoringSequence(context: [1, 2], targets: [3, 4]), ScoringSequence(context: [1, 2, 5], targets: [6])]
    private let imitation: Trainer.SlopesOfSome = { _, logprobs in logprobs.map { $0.map { _ in -1 } } }

    /// A trainer after one step of all blocks, so that each has an update and momentum.
    private func trainer(of transformer: Transformer, cores: Int = 2) -> Trainer {
        let adapter = LowRankAdapter(transformer.architecture, AdapterConfiguration(rank: 4, alpha: 8))
        adapter.initialize(SeedTree(root: 1))
        let trainer = Trainer(transformer, adapter: adapter, cores: Cores(cores))
        _ = trainer.accumulateApart(batch, evaluate: imitation)
        _ = trainer.step(AdamW.Settings(learningRate: 1e-3))
        return trainer
    }

    @Test("has the same logprobs and upper gradients, and no lower ones", arguments: ToyFamily.allCases, [false, true])
    func gradients(family: ToyFamily, sharesPrefixes: Bool) throws {
        let trainer = trainer(of: ToyTransformer.make(family: family))
        func pass(frozen: Int) -> (logprobs: [[Float]], gradient: [Float]) {
            trainer.clearGradients()
            trainer.frozenBlocks = frozen
            let logprobs =
                sharesPrefixes && trainer.canSharePrefixes(of: batch)
                ? trainer.accumulateSharingPrefixes(batch, isSeparable: true, evaluate: imitation)
                : trainer.accumulateApart(batch, evaluate: imitation)
            return (logprobs, trainer.lanes[0].completed().floats)
        }
        let whole = pass(frozen: 0)
        let upper = pass(frozen: 1)
        let start = try #require(trainer.adapter).offset(ofBlock: 1)
        #expect(upper.logprobs == whole.logprobs)
        #expect(upper.gradient[start...] == whole.gradient[start...])
        #expect(upper.gradient[..<start].allSatisfy { $0 == 0 })
        #expect(whole.gradient[..<start].contains { $0 != 0 })
    }

    @Test("learns alike on any number of cores, and neither momentum nor decay moves the lower blocks", arguments: [false, true])
    func steps(usingMuon: Bool) throws {
        var results: [[Float]] = []
        for cores in [1, 3] {
            let trainer = trainer(of: ToyTransformer.make(), cores: cores)
            let start = try #require(trainer.adapter).offset(ofBlock: 1)
            let weights = trainer.parameters.storage.floats
            trainer.frozenBlocks = 1
            let before: Float = trainer.accumulateApart(batch, evaluate: imitation).joined().reduce(0, +)
            _ = trainer.step(AdamW.Settings(learningRate: 1e-3, weightDecay: 0.1), usingMuon: usingMuon)
            let after: Float = trainer.logprobs(batch).joined().reduce(0, +)
            #expect(after > before)
            #expect(trainer.parameters.storage.floats[..<start] == weights[..<start])
            results.append(trainer.parameters.storage.floats)
        }
        #expect(results[0] == results[1])
    }
}
