import Randomness
import Synchronization
import Tensors
import Testing

@testable import LanguageModel

@Suite("A training step on many cores", .enabled(if: MatrixProduct.usesKernels))
struct ManyCoresTests {
    /// Large enough that every operation is cut into pieces.
    private static func model(_ family: ToyFamily) -> Transformer {
        ToyTransformer.make(
            vocabulary: 150, width: 96, feedForward: 112, headWidth: 32, contextLength: 256, family: family, deviation: 0.1)
    }

    /// One long sequence, and two short ones that branch off from it.
    private static var batch: [ScoringSequence] {
        let tokens = ToyTransformer.tokens(250, vocabulary: 150, SeedTree(root: 3))
        return [(20, 230), (70, 9), (40, 3)].map { ScoringSequence(context: Array(tokens.prefix($0)), targets: Array(tokens.suffix($1))) }
    }

    @Test("has the gradient of one core, bit for bit", arguments: ToyFamily.allCases, [false, true])
    func sameBits(family: ToyFamily, hasAdapter: Bool) {
        let transformer = Self.model(family), adapter = hasAdapter ? ToyAdapter.make(transformer) : nil
        func gradients(cores: Int) -> [[Float]] {
            let trainer = Trainer(transformer, adapter: adapter, cores: Cores(cores))
            func gradient(_ accumulate: () -> Void) -> [Float] {
                accumulate()
                defer { trainer.clearGradients() }
                return trainer.lanes[0].completed().floats
            }
            let apart = gradient { _ = trainer.accumulateApart(Self.batch) { $1 } }
            #expect(gradient { trainer.accumulate(Self.batch) { $0 } }.isIdentical(to: apart))
            guard trainer.canSharePrefixes(of: Self.batch) else { return [apart] }
            return [apart, gradient { _ = trainer.accumulateSharingPrefixes(Self.batch, isSeparable: true) { $1 } }]
        }
        let one = gradients(cores: 1)
        #expect(one.allSatisfy { $0.contains { $0 != 0 } })
        for cores in [2, 32] { #expect(gradients(cores: cores).isIdentical(to: one)) }
    }

    @Test("cuts the operations of one sequence into many pieces")
    func pieces() {
        let trainer = Trainer(Self.model(.llama3), cores: Cores(32)), readings = Atomic<Int>(0)
        // With a clock that counts its own readings, each piece takes one tick.
        let (total, span) = CriticalPath.measure(now: { Double(readings.wrappingAdd(1, ordering: .relaxed).newValue) }) {
            _ = trainer.accumulateApart([Self.batch[0]]) { $1 }
        }
        #expect(total / span > 8)
    }
}
