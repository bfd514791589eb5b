import LanguageModel
import Tensors

/// The weights and the forward pass of a BERT model (arXiv:1810.04805), without dropout and without the pooler.
struct BERT: Sendable {
    /// The matrix and bias of a linear layer, or the gain and bias of a norm.
    private struct Affine {
        let weight: Tensor
        let bias: Tensor
    }

    private struct Layer {
        /// The query, key and value projections as one.
        let projections: Affine
        let output: Affine
        let attentionNorm: Affine
        let up: Affine
        let down: Affine
        let norm: Affine
    }

    let architecture: BERTArchitecture
    private let words: Tensor
    private let positions: Tensor
    private let tokenTypes: Tensor
    private let norm: Affine
    private let layers: [Layer]

    /// Reads the weights.
    ///
    /// - Throws: `EncoderError` or `SafetensorsError`.
    init(_ architecture: BERTArchitecture, weights file: SafetensorsFile) throws {
        let (C, F) = (architecture.width, architecture.innerWidth), specifications = Self.specifications(of: architecture)
        // A checkpoint that was saved with a task's head has the model under this name.
        let prefix = file.tensorNames.contains("bert.embeddings.word_embeddings.weight") ? "bert." : ""
        // No memory is allocated before the file has confirmed all sizes.
        for array in specifications {
            let shape = try file.info(prefix + array.name).shape
            guard shape == array.shape else {
                throw EncoderError(file.name, "\(array.name) has the shape \(shape.prefix(8)), but config.json implies \(array.shape)")
            }
        }
        // Products with frozen matrices give a row the same bits in any batch, on every processor.
        let parameters = Parameters(specifications, frozen: .float32)
        func affine(_ name: String, _ shape: Int...) -> Affine {
            Affine(weight: parameters.tensor(name + ".weight", shape: shape), bias: parameters.tensor(name + ".bias", shape: [shape[0]]))
        }
        self.architecture = architecture
        words = parameters.tensor("embeddings.word_embeddings.weight", shape: [architecture.vocabulary, C])
        positions = parameters.tensor("embeddings.position_embeddings.weight", shape: [architecture.positions, C])
        tokenTypes = parameters.tensor("embeddings.token_type_embeddings.weight", shape: [architecture.tokenTypes, C])
        norm = affine("embeddings.LayerNorm", C)
        layers = (0..<architecture.layers).map { "encoder.layer.\($0)." }.map { layer in
            Layer(
                projections: affine(layer + "attention.self.query", 3 * C, C), output: affine(layer + "attention.output.dense", C, C),
                attentionNorm: affine(layer + "attention.output.LayerNorm", C), up: affine(layer + "intermediate.dense", F, C),
                down: affine(layer + "output.dense", C, F), norm: affine(layer + "output.LayerNorm", C))
        }
        for array in specifications {
            let isFinite = try parameters.write(array.name) { start, piece in try file.read(prefix + array.name, from: start, into: &piece)
            }
            guard isFinite else { throw EncoderError(file.name, "\(array.name) holds NaN or infinity") }
        }
        parameters.didChange()
    }

    /// Returns the last hidden states [T, C] of sequences of tokens, end to end.
    func hiddenStates(of sequences: [[Int32]], on tape: Tape) -> Tensor {
        let packed = PackedSequences(lengths: sequences.map(\.count)), C = architecture.width
        func linear(_ x: Tensor, _ layer: Affine, addedTo residual: Tensor? = nil) -> Tensor {
            tape.adding(bias: layer.bias, to: tape.linear(x, layer.weight, addedTo: residual))
        }
        func normalized(_ x: Tensor, _ norm: Affine) -> Tensor {
            tape.layerNorm(x, gain: norm.weight, bias: norm.bias, epsilon: architecture.epsilon)
        }
        let firstType = tape.reshape(tape.embedding([0], table: tokenTypes), to: [C])
        let tokens = tape.adding(bias: firstType, to: tape.embedding(Array(sequences.joined()), table: words))
        var x = normalized(tape.add(tokens, tape.embedding(packed.positions, table: positions)), norm)
        for layer in layers {
            let all = linear(x, layer.projections)
            let attended = tape.bidirectionalAttention(
                q: all.columns(0..<C), k: all.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: C / architecture.heads,
                sequences: packed)
            x = normalized(linear(attended, layer.output, addedTo: x), layer.attentionNorm)
            x = normalized(linear(tape.polynomialGELU(linear(x, layer.up)), layer.down, addedTo: x), layer.norm)
        }
        return x
    }

    /// The arrays of a checkpoint; query, key and value follow each other, so that they can be used as one.
    private static func specifications(of architecture: BERTArchitecture) -> [ParameterSpecification] {
        let (C, F) = (architecture.width, architecture.innerWidth)
        var arrays: [ParameterSpecification] = []
        func add(_ names: [String], _ shape: Int..., hasBias: Bool = true) {
            arrays += names.map { ParameterSpecification($0 + ".weight", shape: shape, decays: false) }
            if hasBias { arrays += names.map { ParameterSpecification($0 + ".bias", shape: [shape[0]], decays: false) } }
        }
        add(["embeddings.word_embeddings"], architecture.vocabulary, C, hasBias: false)
        add(["embeddings.position_embeddings"], architecture.positions, C, hasBias: false)
        add(["embeddings.token_type_embeddings"], architecture.tokenTypes, C, hasBias: false)
        add(["embeddings.LayerNorm"], C)
        for index in 0..<architecture.layers {
            let layer = "encoder.layer.\(index)."
            add(["self.query", "self.key", "self.value", "output.dense"].map { layer + "attention." + $0 }, C, C)
            add([layer + "attention.output.LayerNorm", layer + "output.LayerNorm"], C)
            add([layer + "intermediate.dense"], F, C)
            add([layer + "output.dense"], C, F)
        }
        return arrays
    }
}
