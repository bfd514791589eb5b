import Foundation
import Tensors

/// The forward pass of BERT (arXiv:1810.04805), which DistilBERT, RoBERTa and MPNet share.
struct BERTNetwork: EncoderNetwork {
    private struct Layer {
        /// The query, key and value projections as one.
        let projections: Affine
        let output: Affine
        let attentionNorm: Affine
        let up: Affine
        let down: Affine
        let norm: Affine
    }

    private let architecture: BERTArchitecture
    private let words: Tensor
    private let positions: Tensor
    private let tokenTypes: Tensor?
    /// MPNet's bias of the attention scores, [buckets, H].
    private let distances: Tensor?
    private let norm: Affine
    private let layers: [Layer]

    private static let bucketCount = 32
    private static let longestDistance = 128

    /// The bucket of each distance from a query to a key, as in T5 (arXiv:1910.10683): short ones have their own, long ones share.
    static let buckets: [Int32] = (-longestDistance...longestDistance).map { (distance: Int) -> Int32 in
        let half = bucketCount / 2
        let exact = half / 2
        let side = distance > 0 ? half : 0
        let length = abs(distance)
        if length < exact { return Int32(side + length) }
        let share = log2(Double(length) / Double(exact)) / log2(Double(longestDistance / exact))
        return Int32(side + min(half - 1, exact + Int(share * Double(half - exact))))
    }

    /// Query, key and value follow each other, so that they can be used as one.
    static func specifications(of architecture: BERTArchitecture) -> (tables: [ParameterSpecification], layers: [ParameterSpecification]) {
        let C = architecture.width
        let F = architecture.innerWidth
        var tables: [ParameterSpecification] = []
        func addTable(_ name: String, _ shape: Int...) {
            tables.append(ParameterSpecification(name + ".weight", shape: shape, decays: false))
        }
        addTable("embeddings.word_embeddings", architecture.vocabulary, C)
        addTable("embeddings.position_embeddings", architecture.firstPosition + architecture.positions, C)
        if architecture.tokenTypes > 0 { addTable("embeddings.token_type_embeddings", architecture.tokenTypes, C) }
        if architecture.family == .mpnet { addTable("encoder.relative_attention_bias", bucketCount, architecture.heads) }

        var layers: [ParameterSpecification] = []
        func add(_ names: [String], _ shape: Int...) { layers += Affine.specifications(names, shape: shape) }
        add(["embeddings.LayerNorm"], C)
        for index in 0..<architecture.layers {
            let layer = "encoder.layer.\(index)."
            add(["self.query", "self.key", "self.value", "output.dense"].map { layer + "attention." + $0 }, C, C)
            add([layer + "attention.output.LayerNorm", layer + "output.LayerNorm"], C)
            add([layer + "intermediate.dense"], F, C)
            add([layer + "output.dense"], C, F)
        }
        return (tables, layers)
    }

    init(_ architecture: BERTArchitecture, tables: Parameters, parameters: Parameters) {
        let C = architecture.width
        let F = architecture.innerWidth
        func optionalTable(_ name: String) -> Tensor? {
            tables.specifications.first { $0.name == name }.map { tables.tensor(name, shape: $0.shape) }
        }
        self.architecture = architecture
        words = tables.tensor("embeddings.word_embeddings.weight", shape: [architecture.vocabulary, C])
        positions = tables.tensor("embeddings.position_embeddings.weight", shape: [architecture.firstPosition + architecture.positions, C])
        tokenTypes = optionalTable("embeddings.token_type_embeddings.weight")
        distances = optionalTable("encoder.relative_attention_bias.weight")
        norm = parameters.affine("embeddings.LayerNorm", C)
        layers = (0..<architecture.layers).map { "encoder.layer.\($0)." }.map { layer in
            Layer(
                projections: parameters.affine(layer + "attention.self.query", 3 * C, C),
                output: parameters.affine(layer + "attention.output.dense", C, C),
                attentionNorm: parameters.affine(layer + "attention.output.LayerNorm", C),
                up: parameters.affine(layer + "intermediate.dense", F, C), down: parameters.affine(layer + "output.dense", C, F),
                norm: parameters.affine(layer + "output.LayerNorm", C))
        }
    }

    var matrices: [Tensor] { layers.flatMap { [$0.projections, $0.output, $0.up, $0.down] }.map(\.weight) }

    func hiddenStates(of sequences: [BERT.Input], on tape: Tape, dropout: ((Tensor) -> Tensor)?) -> Tensor {
        let packed = PackedSequences(lengths: sequences.map(\.ids.count))
        func linear(_ x: Tensor, _ layer: Affine, addedTo residual: Tensor) -> Tensor {
            if let dropout { return tape.add(residual, dropout(tape.linear(x, layer))) }
            return tape.linear(x, layer, addedTo: residual)
        }
        func normalized(_ x: Tensor, _ norm: Affine) -> Tensor { tape.layerNorm(x, norm, epsilon: architecture.epsilon) }
        var tokens = tape.embedding(sequences.flatMap(\.ids), table: words)
        if let tokenTypes {
            let types = sequences.flatMap(\.types).map { min($0, Int32(architecture.tokenTypes - 1)) }
            tokens = tape.add(tokens, tape.embedding(types, table: tokenTypes))
        }
        let places = packed.positions.map { $0 + Int32(architecture.firstPosition) }
        let bias = distances.map { DistanceBias(reach: Self.longestDistance, values: tape.embedding(Self.buckets, table: $0).values) }
        var x = normalized(tape.add(tokens, tape.embedding(places, table: positions)), norm)
        x = dropout?(x) ?? x
        for layer in layers {
            let attended = tape.selfAttention(tape.linear(x, layer.projections), heads: architecture.heads, sequences: packed, bias: bias)
            x = normalized(linear(attended, layer.output, addedTo: x), layer.attentionNorm)
            x = normalized(linear(tape.encoderGELU(tape.linear(x, layer.up)), layer.down, addedTo: x), layer.norm)
        }
        return x
    }
}
