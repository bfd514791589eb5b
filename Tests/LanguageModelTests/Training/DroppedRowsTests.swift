import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Training without the rows of prompts in the last block")
struct DroppedRowsTests {
    @Test("gives the gradient of all rows, bit for bit", .enabled(if: MatrixProduct.usesKernels), arguments: ToyFamily.allCases)
    func sameGradient(family: ToyFamily) {
        var generator = SeedTree(root: 5).generator
        // Several strips of 256 rows, the first without a target.
        let batch = (0..<30).map { place in
            let tokens = (0..<36).map { _ in Int32(generator.index(below: 8)) }, cut = place < 8 ? 36 : 1 + generator.index(below: 35)
            return ScoringSequence(context: Array(tokens[..<cut]), targets: Array(tokens[cut...]))
        }
        let trainer = Trainer(ToyTransformer.make(family: family), cores: Cores(1)), transformer = trainer.transformer
        func gradient(_ forward: (Tape) -> Tensor) -> [Float] {
            let gradients = ParameterGradients(transformer.parameters), tape = Tape(recording: true, gradients: gradients)
            tape.backward(from: forward(tape))
            return gradients.completed().floats
        }
        let whole = gradient { tape in
            let packed = PackedSequences(lengths: batch.map { $0.count - 1 })
            let tokens: [Int32] = batch.flatMap { ($0.context + $0.targets).dropLast() }
            let rows: [Int] = zip(batch, packed.ranges).flatMap { $1.suffix($0.targets.count) }
            let hidden = transformer.hiddenStates(tape, tokens: tokens, sequences: packed)
            return tape.selectedLogprobs(hidden, head: transformer.head, rows: rows, targets: batch.flatMap(\.targets))
        }
        #expect(whole.contains { $0 != 0 })
        #expect(gradient { trainer.forward($0, batch) }.isIdentical(to: whole))
    }
}
