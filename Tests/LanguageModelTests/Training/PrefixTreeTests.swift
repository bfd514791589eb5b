import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Scoring sequences with common beginnings")
struct PrefixTreeTests {
    /// Labels of one, two and three tokens after contexts of different lengths, the contexts interleaved, and sequences on their own.
    private static let batch: [ScoringSequence] = {
        let contexts: [[Int32]] = [[3, 1, 4, 1, 5, 9, 2, 6, 5, 3], [2, 7, 1, 8, 2, 8, 1, 8, 2, 8, 4, 5], Array(repeating: 6, count: 40)]
        let labels: [[Int32]] = [[1], [2, 3], [2, 4], [5, 6, 7]]
        let shared = labels.flatMap { label in contexts.map { ScoringSequence(context: $0, targets: label) } }
        return [ScoringSequence(context: [1], targets: [2, 3, 4])] + shared + [ScoringSequence(context: [9, 8], targets: [])]
    }()

    @Test("each common beginning passes through the model once, and each target is scored once")
    func sharing() {
        let branches = PrefixTree.shards(of: Self.batch, limit: 1).flatMap(\.branches)
        // Three contexts with the tokens 2, 5 and 6 of their labels, and three tokens of a sequence on its own.
        #expect(branches.flatMap(\.tokens).count == 62 + 9 + 3)
        #expect(branches.flatMap(\.targets).count == Self.batch.flatMap(\.targets).count)
        #expect(PrefixTree.shards(of: [], limit: 8).isEmpty)
    }

    @Test("shards part between long contexts, not between their labels")
    func shards() {
        let batch = (0..<44).map { ScoringSequence(context: Array(repeating: Int32($0 % 4), count: 500), targets: [Int32($0), 0]) }
        #expect(PrefixTree.shards(of: batch, limit: 8).map { $0.branches.flatMap(\.tokens).count } == [511, 511, 511, 511])
    }

    @Test(
        "a label's logprobs are bit for bit those of the whole sequence, on any number of cores",
        .enabled(if: MatrixProduct.usesKernels), arguments: ToyFamily.allCases, [1, 2])
    func likeWholeSequences(family: ToyFamily, cores: Int) {
        let trainer = Trainer(ToyTransformer.make(family: family), cores: Cores(cores))
        let whole = trainer.apart(Self.batch)
        #expect(trainer.logprobs(Self.batch).isIdentical(to: whole))
    }

    @Test(
        "an adapter counts in each of them, bit for bit", .enabled(if: MatrixProduct.usesKernels), arguments: ToyAdapter.configurations,
        [1, 2])
    func likeWholeSequencesWithAdapter(configuration: AdapterConfiguration, cores: Int) {
        let transformer = ToyTransformer.make()
        let trainer = Trainer(transformer, adapter: ToyAdapter.make(transformer, configuration), cores: Cores(cores))
        let together = trainer.logprobs(Self.batch)
        #expect(together.isIdentical(to: trainer.apart(Self.batch)))
        #expect(!together.isIdentical(to: Trainer(transformer, cores: Cores(cores)).logprobs(Self.batch)))
    }

    @Test("many contexts come out the same", .enabled(if: MatrixProduct.usesKernels))
    func manyContexts() {
        let trainer = Trainer(ToyTransformer.make(), cores: Cores(2))
        let batch = (0..<300).flatMap { index in
            [[1], [2, 3]].map { ScoringSequence(context: (0..<12).map { Int32((index >> ($0 % 9)) & 7) }, targets: $0) }
        }
        let whole = trainer.apart(batch)
        #expect(trainer.logprobs(batch).isIdentical(to: whole))
    }

    @Test(
        "repeated sequences, and those that begin another, come out the same over several passes", .enabled(if: MatrixProduct.usesKernels),
        arguments: ToyFamily.allCases)
    func randomTrees(family: ToyFamily) {
        var generator = SeedTree(root: 3).generator
        let some = (0..<700).map { _ in
            let tokens = (0..<2 + generator.index(below: 42)).map { _ in Int32(generator.index(below: 2)) }
            let cut = 1 + generator.index(below: tokens.count)
            return ScoringSequence(context: Array(tokens[..<cut]), targets: Array(tokens[cut...]))
        }
        let (batch, trainer) = (some + some.prefix(20), Trainer(ToyTransformer.make(family: family), cores: Cores(2)))
        let trees = PrefixTree.shards(of: batch, limit: Trainer.shards)
        #expect(trees.contains { $0.branches.flatMap(\.tokens).count > Trainer.tokensTogether })
        #expect(trainer.logprobs(batch).isIdentical(to: trainer.apart(batch)))
    }
}

extension Trainer {
    /// The logprobs that training computes, each sequence by itself.
    fileprivate func apart(_ batch: [ScoringSequence]) -> [[Float]] { batch.map { forward(Tape(recording: false), [$0]).values } }
}
