import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Sequences that alone exceed a memory limit")
struct LongSequenceTests {
    private static let batch = [ScoringSequence(context: [1, 2, 3, 4], targets: ToyTransformer.tokens(56, SeedTree(root: 2)))]

    private static func slopes(_ places: [Int], _ logprobs: [[Float]]) -> [[Float]] { logprobs.map { $0.map { _ in -1 } } }

    @Test("checkpointing changes no bit of the gradient", arguments: ToyFamily.allCases, [false, true])
    func sameBits(family: ToyFamily, hasAdapter: Bool) {
        let transformer = ToyTransformer.make(family: family)
        let adapter = hasAdapter ? ToyAdapter.make(transformer) : nil
        func gradient(limit: Int, frozenBlocks: Int) -> [Float] {
            let trainer = Trainer(transformer, adapter: adapter, cores: Cores(2), activationLimit: limit)
            trainer.frozenBlocks = frozenBlocks
            _ = trainer.accumulateApart(Self.batch, evaluate: Self.slopes)
            if trainer.canSharePrefixes(of: Self.batch) {
                _ = trainer.accumulateSharingPrefixes(Self.batch, isSeparable: true, evaluate: Self.slopes)
            }
            return trainer.lanes[0].completed().floats
        }
        for frozen in hasAdapter ? [0, 1] : [0] {
            let stored = gradient(limit: Trainer.activationLimit, frozenBlocks: frozen)
            #expect(gradient(limit: 1, frozenBlocks: frozen).isIdentical(to: stored), "\(frozen) frozen blocks")
        }
    }

    @Test("checkpointing frees most activations of a deep model")
    func memory() {
        func held(limit: Int) -> Int {
            let trainer = Trainer(ToyTransformer.make(layers: 30), cores: Cores(1), activationLimit: limit)
            _ = trainer.accumulateApart(Self.batch, evaluate: Self.slopes)
            return trainer.pools.held
        }
        #expect(3 * held(limit: 1) < held(limit: Trainer.activationLimit))
    }

    @Test("of pools beyond the limit only the largest stays")
    func pools() {
        let stack = PoolStack()
        for count in [256, 1_024, 512] {
            let pool = BufferPool()
            _ = pool.storage(count)
            stack.giveBack(pool)
        }
        stack.trim(to: 1_792)
        #expect(stack.held == 1_792)
        stack.trim(to: 1_791)
        #expect(stack.held == 1_024)
    }

    @Test("fewer long prompts are sampled together")
    func prompts() {
        let transformer = ToyTransformer.make()
        let long = 800_000_000 / transformer.cacheBytes(ofRow: 1_024) * 1_024
        #expect(transformer.rowsFitting(prompts: [9, long, long, long]) == 2)
        #expect(transformer.rowsFitting(prompts: [9, 9, 9, long]) == 4)
        #expect(transformer.rowsFitting(prompts: [3 * long]) == 1)
    }
}
