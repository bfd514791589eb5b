import Foundation
import Tensors
import Testing

@Suite("The operations of encoders")
struct EncoderOperationTests {
    @Test("the polynomial GELU is within 3e-6 of the exact one")
    func gelu() {
        let x = (-12_000...12_000).map { Float($0) / 1000 } + [1e30, -1e30], tape = Tape(recording: false)
        let found = tape.polynomialGELU(Tensor(x, shape: [x.count])).values
        func exact(_ x: Double) -> Double { x / 2 * erfc(-x / Double(2).squareRoot()) }
        let errors: [Double] = zip(x, found).map { abs(exact(Double($0)) - Double($1)) }
        #expect(errors.count { !($0 < 3e-6) } == 0)
        #expect(tape.polynomialGELU(Tensor([.nan], shape: [1])).values[0].isNaN)
    }

    @Test("bidirectional attention is a softmax over each row's own sequence", arguments: [4, 32])
    func attention(D: Int) {
        let sequences = PackedSequences(lengths: [1, 33, 0, 7, 70]), C = 2 * D
        let x = (0..<sequences.rows * 3 * C).map { Float(sin(Double($0 * $0 % 1009))) }, all = Tensor(x, shape: [sequences.rows, 3 * C])
        let found = Tape(recording: false).bidirectionalAttention(
            q: all.columns(0..<C), k: all.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: D, sequences: sequences
        ).values
        func at(_ row: Int, _ column: Int) -> Double { Double(x[row * 3 * C + column]) }
        var error = 0.0
        for rows in sequences.ranges {
            for row in rows {
                for head in [0..<D, D..<C] {
                    let weights = rows.map { key in exp(head.map { at(row, $0) * at(key, C + $0) }.reduce(0, +) / Double(D).squareRoot()) }
                    for column in head {
                        let expected = zip(rows, weights).map { at($0, 2 * C + column) * $1 }.reduce(0, +) / weights.reduce(0, +)
                        error = max(error, abs(expected - Double(found[row * C + column])))
                    }
                }
            }
        }
        #expect(error < 1e-5 && found.allSatisfy(\.isFinite))
    }
}
