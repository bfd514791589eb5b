import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Prefixes that sequences share", .enabled(if: MatrixProduct.usesKernels))
struct SharedPrefixTests {
    /// Sequences with one common beginning, pairs with one prompt, a repetition, and one that is the beginning of another.
    private static var batch: [ScoringSequence] {
        var generator = SeedTree(root: 5).generator
        func tokens(_ count: Int) -> [Int32] { (0..<count).map { _ in Int32(generator.index(below: 8)) } }
        let beginning = tokens(14), prompts = (0..<3).map { beginning + tokens(2 + $0) }
        let pairs = prompts.flatMap { prompt in [3, 14].map { ScoringSequence(context: prompt, targets: tokens($0)) } }
        return pairs + [pairs[0], ScoringSequence(context: pairs[1].context, targets: Array(pairs[1].targets.prefix(4)))]
    }

    private static func slopes(_ places: [Int], _ logprobs: [[Float]]) -> [[Float]] {
        zip(places, logprobs).map { place, values in values.map { _ in Float(place) - 2.5 } }
    }

    @Test("a tree has each shared position once")
    func packing() {
        let tree = PackedPrefixes([[1, 2, 4], [1, 2, 3, 5], [1, 2], [7]])
        #expect(tree.tokens == [1, 2, 3, 5, 4, 7] && tree.positions == [0, 1, 2, 3, 2, 0])
        #expect(tree.paths == [[0, 1, 4], [0, 1, 2, 3], [0, 1], [5]])
    }

    @Test("training gives the same logprobs bit for bit, and the same gradient up to rounding", arguments: ToyFamily.allCases)
    func sameGradient(family: ToyFamily) {
        let whole = Trainer(ToyTransformer.make(family: family), cores: Cores(1)), shared = Trainer(whole.transformer, cores: Cores(2))
        // A sliding window that cuts a sequence rules sharing out.
        guard shared.canSharePrefixes(of: Self.batch) else {
            #expect(family == .gemma3)
            return
        }
        let expected = whole.accumulateApart(Self.batch, evaluate: Self.slopes)
        #expect(shared.accumulateSharingPrefixes(Self.batch, isSeparable: true, evaluate: Self.slopes) == expected)
        let (wanted, found) = (whole.lanes[0].completed().floats, shared.lanes[0].completed().floats)
        let largest = wanted.map(abs).max() ?? 0
        #expect(largest > 0 && zip(wanted, found).allSatisfy { abs($0 - $1) <= 1e-4 * largest })
    }

    @Test("an adapter's gradient has the same bits on any number of cores, and is the same in parts")
    func cores() {
        let transformer = ToyTransformer.make()
        let adapter = LowRankAdapter(transformer.architecture, AdapterConfiguration(rank: 4, alpha: 8))
        adapter.initialize(SeedTree(root: 1))
        func gradient(cores: Int, limit: Int = Trainer.activationLimit) -> [Float] {
            let trainer = Trainer(transformer, adapter: adapter, cores: Cores(cores), activationLimit: limit)
            _ = trainer.accumulateSharingPrefixes(Self.batch, isSeparable: false) { places, logprobs in
                #expect(places == Array(Self.batch.indices))
                return Self.slopes(places, logprobs)
            }
            return trainer.lanes[0].completed().floats
        }
        let one = gradient(cores: 1), largest = one.map(abs).max() ?? 0
        #expect(largest > 0 && gradient(cores: 3).isIdentical(to: one))
        let parts = gradient(cores: 2, limit: 60 * transformer.architecture.activationsPerToken)
        #expect(zip(one, parts).allSatisfy { abs($0 - $1) <= 1e-4 * largest })
    }

    @Test("a shared prefix counts once towards the limit of activations")
    func trees() {
        let transformer = ToyTransformer.make()
        let trainer = Trainer(transformer, activationLimit: 30 * (transformer.architecture.activationsPerToken + 1))
        let batch: [ScoringSequence] = [(1, 1), (2, 1), (1, 2), (1, 3), (1, 4)].map { (prefix: Int32, own: Int32) in
            ScoringSequence(context: Array(repeating: prefix, count: 15), targets: Array(repeating: own, count: 5))
        }
        #expect(trainer.trees(of: batch) == [[0, 2, 3], [4], [1]])
    }

    @Test("prompts with a common beginning are continued as each is alone", arguments: ToyFamily.allCases)
    func sampling(family: ToyFamily) {
        let sampler = Sampler(ToyTransformer.make(family: family), cores: Cores(2)), rule = DrawRule(temperature: 1, topK: 0, topP: 1)
        let requests = Self.batch.enumerated().map { ContinuationRequest(prompt: $1.context, keys: [UInt64($0), 99]) }
        let alone = requests.flatMap { sampler.sample([$0], rule: rule, maximumTokens: 6, stopTokens: []) }
        #expect(sampler.sample(requests, rule: rule, maximumTokens: 6, stopTokens: []) == alone)
    }

    @Test("the greedy continuation beside samples is the one that is decoded alone, and constrained ones are allowed ones")
    func greedyAndConstrained() {
        let sampler = Sampler(ToyTransformer.make()), rule = DrawRule(temperature: 1, topK: 0, topP: 1)
        let requests = Self.batch.map { ContinuationRequest(prompt: $0.context, keys: [1, 2, 3, 4]) }
        func sampled(allowed: [[Int32]]) -> [[SampledSequence]] {
            sampler.sample(requests, rule: rule, maximumTokens: 5, stopTokens: [], stopTest: nil, allowed: allowed, lastIsGreedy: true)
        }
        let greedy = sampler.sample(requests, rule: DrawRule(temperature: 0, topK: 0, topP: 1), maximumTokens: 5, stopTokens: [])
        let plain = sampler.sample(requests, rule: rule, maximumTokens: 5, stopTokens: [])
        #expect(sampled(allowed: []) == zip(plain, greedy).map { $0.dropLast() + $1.suffix(1) })
        let allowed: [[Int32]] = [[1, 2, 3], [1, 4], [5]], drawn = Set(sampled(allowed: allowed).joined().map(\.tokens))
        #expect(drawn.count > 1 && drawn.isSubset(of: allowed))
    }
}
