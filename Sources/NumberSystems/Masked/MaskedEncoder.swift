import Networks
import Tensors

/// The shape of a small bidirectional transformer with pre-normalisation, whose weights lie in a `Network`.
///
/// Encoders in one network share the token embeddings, which the network must hold once (`embeddings(of:)`).
struct MaskedEncoder: Sendable {
    /// The width of an embedding and of a hidden state.
    static let width = 32
    private static let heads = 4

    /// The prefix of its arrays' names.
    let name: String
    let layers: Int
    /// The greatest length of a sequence.
    let positions: Int
    /// The number of logits for each token.
    let outputs: Int

    /// The shared token embeddings.
    static func embeddings(of tokens: Int) -> WeightArray { WeightArray("tokens", [tokens, width], deviation: 0.3) }

    /// Its feed-forward blocks and its output layer.
    var perceptrons: [Perceptron] {
        (0..<layers).map { Perceptron("\(name).\($0).feedForward", [Self.width, 2 * Self.width, Self.width]) }
            + [Perceptron("\(name).output", [Self.width, outputs])]
    }

    /// Its position embeddings and the projections of its attention.
    var arrays: [WeightArray] {
        let deviation = 1 / Float(Self.width).squareRoot()
        return [WeightArray("\(name).positions", [positions, Self.width], deviation: 0.3)]
            + (0..<layers).flatMap { layer in
                ["q", "k", "v", "o"].map { WeightArray("\(name).\(layer).\($0)", [Self.width, Self.width], deviation: deviation) }
            }
    }

    /// The last hidden states [tokens, width] of at least one sequence, laid end to end.
    func states(of sequences: [[Int]], in network: Network, on tape: Tape) -> Tensor {
        let packed = PackedSequences(lengths: sequences.map(\.count))
        var x = tape.add(
            tape.embedding(sequences.flatMap { $0.map(Int32.init) }, table: network["tokens"]),
            tape.embedding(packed.positions, table: network["\(name).positions"]))
        for layer in 0..<layers {
            let normed = tape.standardized(x)
            func projected(_ part: String) -> Tensor { tape.linear(normed, network["\(name).\(layer).\(part)"]) }
            let mixed = Self.attention(q: projected("q"), k: projected("k"), v: projected("v"), within: packed.ranges, on: tape)
            x = tape.linear(mixed, network["\(name).\(layer).o"], addedTo: x)
            x = tape.add(x, network("\(name).\(layer).feedForward", tape.standardized(x), on: tape))
        }
        return tape.standardized(x)
    }

    /// The logits [tokens, outputs] of at least one sequence, laid end to end.
    func logits(of sequences: [[Int]], in network: Network, on tape: Tape) -> Tensor {
        network("\(name).output", states(of: sequences, in: network, on: tape), on: tape)
    }

    /// softmax(q kᵀ / √D) v for each head and each range of rows; all tensors are [tokens, width].
    ///
    /// Each head of a token is a row, and a mask keeps the heads apart. `Tape.bidirectionalAttention` would change the bits of stored runs.
    static func attention(q: Tensor, k: Tensor, v: Tensor, within ranges: [Range<Int>], on tape: Tape) -> Tensor {
        let shape = [q.rows * heads, width / heads]
        let queries = tape.reshape(tape.scale(q, by: 1 / Float(shape[1]).squareRoot()), to: shape)
        let (keys, values) = (tape.reshape(k, to: shape), tape.reshape(v, to: shape))
        var masks: [Int: Tensor] = [:]
        let parts = ranges.map { range in
            let rows = Array(range.lowerBound * heads..<range.upperBound * heads)
            let mask = masks[rows.count] ?? Tensor(rows: rows.map { row in rows.map { $0 % heads == row % heads ? 0 : -.infinity } })
            masks[rows.count] = mask
            let scores = tape.linear(tape.rows(rows, of: queries), tape.rows(rows, of: keys), addedTo: mask)
            return tape.matmul(tape.softmax(scores), tape.rows(rows, of: values))
        }
        return tape.reshape(tape.concatRows(parts), to: q.shape)
    }

    /// The weighted sum of the cross-entropies of logits [tokens, classes], with a class and a weight for each token.
    static func loss(_ logits: Tensor, classes: [Int], weights: [Float], on tape: Tape) -> Tensor {
        tape.weightedSum(tape.gather(tape.logSoftmax(logits), columns: classes.map(Int32.init)), weights.map { -$0 })
    }

    /// The factor of the learning rate after a share of the training: a linear warm-up over 5 %, and a linear decay to 0.
    static func schedule(at progress: Float) -> Float { min(progress / 0.05, (1 - progress) / 0.95) }
}
