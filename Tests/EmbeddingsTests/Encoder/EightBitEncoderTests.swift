import Foundation
import Synchronization
import Tensors
import Testing

@testable import Embeddings

@Suite("An encoder in 8 bits")
struct EightBitEncoderTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../../ParityTests/Fixtures/encoders").standardized
    private static let names = ["wordpiece", "distilbert", "roberta", "mpnet", "modernbert"]
    private static let texts = (0..<30).map { String(repeating: "where is card \($0) ", count: $0 % 5) }

    private func states(of inputs: [BERT.Input], in model: BERT, cores: Int = 1) -> [Float] {
        let values = Mutex<[Float]>([])
        WorkerGroup.with(Cores(cores)) { workers in
            let states = model.hiddenStates(of: inputs, on: Tape(pool: BufferPool(), workers: workers)).values
            values.withLock { $0 = states }
        }
        return values.withLock { $0 }
    }

    @Test("has hidden states near those in fp32, and leaves its original as it was", arguments: names)
    func error(name: String) throws {
        let checkpoint = try EncoderCheckpoint(folder: Self.fixtures.appending(path: name))
        let inputs = Self.texts.map { checkpoint.input(for: [$0]).input }
        let exact = states(of: inputs, in: checkpoint.model)
        let rounded = states(of: inputs, in: checkpoint.model.in8Bits())
        let squares = zip(exact, rounded).reduce(Float(0)) { $0 + ($1.0 - $1.1) * ($1.0 - $1.1) }
        let error = (squares / exact.reduce(0) { $0 + $1 * $1 }).squareRoot()
        #expect(error > 0 && error < 0.15, "\(error)")
        #expect(states(of: inputs, in: checkpoint.model) == exact)
    }

    @Test("gives a text the same bits in any batch and on any number of cores", arguments: names)
    func batches(name: String) throws {
        let checkpoint = try EncoderCheckpoint(folder: Self.fixtures.appending(path: name))
        let inputs = Self.texts.map { checkpoint.input(for: [$0]).input }
        let model = checkpoint.model.in8Bits()
        let alone = inputs.flatMap { states(of: [$0], in: model) }
        #expect(states(of: inputs, in: model) == alone)
        #expect(states(of: inputs, in: model, cores: 3) == alone)
    }
}
