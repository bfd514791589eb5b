import Foundation
import LanguageModel
package import Tensors

/// The weights and the forward pass of a BERT model (arXiv:1810.04805), without the pooler.
package struct BERT: Sendable {
    /// The tokens of a text, or of a pair of texts.
    package struct Input: Sendable, Hashable {
        package var ids: [Int32] = []
        /// The token type of each.
        var types: [Int32] = []

        mutating func append(_ tokens: some Collection<Int32>, type: Int32) {
            ids += tokens
            types += repeatElement(type, count: tokens.count)
        }
    }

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
    /// All weights but the tables of embeddings.
    package let parameters: Parameters
    /// The tables of embeddings, which never learn: most of their rows would get no gradient.
    private let tables: Parameters
    private let words: Tensor
    private let positions: Tensor
    private let tokenTypes: Tensor?
    private let norm: Affine
    private let layers: [Layer]

    /// The width of a hidden state.
    package var width: Int { architecture.width }

    /// Reads the weights.
    ///
    /// - Throws: `EncoderError` or `SafetensorsError`.
    init(_ architecture: BERTArchitecture, weights file: SafetensorsFile) throws {
        let specifications = Self.specifications(of: architecture)
        let hasHead = file.tensorNames.contains(architecture.headedPrefix + "embeddings.word_embeddings.weight")
        func name(of array: ParameterSpecification) -> String {
            (hasHead ? architecture.headedPrefix : "") + architecture.storedName(array.name)
        }
        // No memory is allocated before the file has confirmed all sizes.
        for array in specifications {
            let shape = try file.info(name(of: array)).shape
            guard shape == array.shape else {
                throw EncoderError(file.name, "\(array.name) has the shape \(shape.prefix(8)), but config.json implies \(array.shape)")
            }
        }
        let embeddings = specifications.prefix { $0.name.hasSuffix("_embeddings.weight") }
        // Products with frozen matrices give a row the same bits in any batch, on every processor.
        self.init(
            architecture, tables: Parameters(Array(embeddings), frozen: .float32),
            parameters: Parameters(Array(specifications[embeddings.count...]), frozen: .float32))
        for (array, owner) in arrays {
            let isFinite = try owner.write(array.name) { start, piece in try file.read(name(of: array), from: start, into: &piece) }
            guard isFinite else { throw EncoderError(file.name, "\(array.name) holds NaN or infinity") }
            owner.didChange()
        }
    }

    private init(_ architecture: BERTArchitecture, tables: Parameters, parameters: Parameters) {
        let C = architecture.width
        let F = architecture.innerWidth
        func affine(_ name: String, _ shape: Int...) -> Affine {
            Affine(weight: parameters.tensor(name + ".weight", shape: shape), bias: parameters.tensor(name + ".bias", shape: [shape[0]]))
        }
        self.architecture = architecture
        self.tables = tables
        self.parameters = parameters
        words = tables.tensor("embeddings.word_embeddings.weight", shape: [architecture.vocabulary, C])
        positions = tables.tensor("embeddings.position_embeddings.weight", shape: [architecture.firstPosition + architecture.positions, C])
        tokenTypes =
            architecture.tokenTypes == 0
            ? nil : tables.tensor("embeddings.token_type_embeddings.weight", shape: [architecture.tokenTypes, C])
        norm = affine("embeddings.LayerNorm", C)
        layers = (0..<architecture.layers).map { "encoder.layer.\($0)." }.map { layer in
            Layer(
                projections: affine(layer + "attention.self.query", 3 * C, C), output: affine(layer + "attention.output.dense", C, C),
                attentionNorm: affine(layer + "attention.output.LayerNorm", C), up: affine(layer + "intermediate.dense", F, C),
                down: affine(layer + "output.dense", C, F), norm: affine(layer + "output.LayerNorm", C))
        }
    }

    /// A copy of the model whose `parameters` can learn, or are frozen.
    package func copy(isTrainable: Bool) -> BERT {
        let copy = BERT(
            architecture, tables: tables, parameters: Parameters(parameters.specifications, frozen: isTrainable ? nil : .float32))
        for array in parameters.specifications {
            _ = copy.parameters.write(array.name) { start, piece in
                let values = parameters.values(of: array.name, in: start..<start + piece.count)
                for index in values.indices { piece[index] = values[index] }
            }
        }
        copy.parameters.didChange()
        return copy
    }

    /// Packs the matrices after an optimiser step, which the next pass would otherwise do on one core.
    package func pack(on cores: Cores) {
        let matrices = layers.flatMap { [$0.projections, $0.output, $0.up, $0.down] }.map(\.weight)
        cores.forEach(matrices.count) { matrices[$0].pack(forBackward: true) }
    }

    /// Writes a checkpoint that transformers loads, with the arrays of a task head if there are any.
    func write(to url: URL, head: [(name: String, shape: [Int], floats: [Float])]) throws {
        let arrays = arrays
        let prefix = head.isEmpty ? "" : architecture.headedPrefix
        let entries = arrays.map { (prefix + architecture.storedName($0.array.name), $0.array.shape) } + head.map { ($0.name, $0.shape) }
        try SafetensorsWriter.write(entries, metadata: ["format": "pt"], to: url) { index, range in
            guard index < arrays.count else { return Array(head[index - arrays.count].floats[range]) }
            return arrays[index].owner.values(of: arrays[index].array.name, in: range)
        }
    }

    /// Returns the last hidden states [T, C] of sequences of tokens, end to end.
    ///
    /// - Parameter dropout: Applied to the embeddings and to each residual branch.
    package func hiddenStates(of sequences: [Input], on tape: Tape, dropout: ((Tensor) -> Tensor)? = nil) -> Tensor {
        let packed = PackedSequences(lengths: sequences.map(\.ids.count))
        let C = architecture.width
        func linear(_ x: Tensor, _ layer: Affine, addedTo residual: Tensor? = nil) -> Tensor {
            if let dropout, let residual { return tape.add(residual, dropout(linear(x, layer))) }
            return tape.adding(bias: layer.bias, to: tape.linear(x, layer.weight, addedTo: residual))
        }
        func normalized(_ x: Tensor, _ norm: Affine) -> Tensor {
            tape.layerNorm(x, gain: norm.weight, bias: norm.bias, epsilon: architecture.epsilon)
        }
        var tokens = tape.embedding(sequences.flatMap(\.ids), table: words)
        if let tokenTypes {
            let types = sequences.flatMap(\.types).map { min($0, Int32(architecture.tokenTypes - 1)) }
            tokens = tape.add(tokens, tape.embedding(types, table: tokenTypes))
        }
        let places = packed.positions.map { $0 + Int32(architecture.firstPosition) }
        var x = normalized(tape.add(tokens, tape.embedding(places, table: positions)), norm)
        x = dropout?(x) ?? x
        for layer in layers {
            let all = linear(x, layer.projections)
            let attended = tape.bidirectionalAttention(
                q: all.columns(0..<C), k: all.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: C / architecture.heads,
                sequences: packed)
            x = normalized(linear(attended, layer.output, addedTo: x), layer.attentionNorm)
            let inner = linear(x, layer.up)
            // Training takes the tanh formula, which has a fast backward pass and differs by less than 5e-4.
            x = normalized(linear(tape.isRecording ? tape.tanhGELU(inner) : tape.polynomialGELU(inner), layer.down, addedTo: x), layer.norm)
        }
        return x
    }

    private var arrays: [(array: ParameterSpecification, owner: Parameters)] {
        [tables, parameters].flatMap { owner in owner.specifications.map { ($0, owner) } }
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
        add(["embeddings.position_embeddings"], architecture.firstPosition + architecture.positions, C, hasBias: false)
        if architecture.tokenTypes > 0 { add(["embeddings.token_type_embeddings"], architecture.tokenTypes, C, hasBias: false) }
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
