import Foundation
import LanguageModel
package import Tensors

/// The weights of an encoder of the BERT family, without the pooler.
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

    package let architecture: BERTArchitecture
    /// All weights but the tables of embeddings.
    package let parameters: Parameters
    /// The tables of embeddings, which never learn: most of their rows would get no gradient.
    private let tables: Parameters
    private let network: any EncoderNetwork

    /// The width of a hidden state.
    package var width: Int { architecture.width }

    /// The row of MPNet's `relative_attention_bias` for each distance from a query to a key; the middle one is for distance 0.
    package static var distanceBuckets: [Int32] { BERTNetwork.buckets }

    /// Reads the weights.
    ///
    /// - Throws: `EncoderError` or `SafetensorsError`.
    init(_ architecture: BERTArchitecture, weights file: SafetensorsFile) throws {
        let specifications = Self.networkType(of: architecture).specifications(of: architecture)
        let hasHead = file.tensorNames.contains(architecture.headedPrefix + specifications.tables[0].name)
        func name(of array: ParameterSpecification) -> String {
            (hasHead ? architecture.headedPrefix : "") + architecture.storedName(array.name)
        }
        // No memory is allocated before the file has confirmed all sizes.
        for array in specifications.tables + specifications.layers {
            let shape = try file.info(name(of: array)).shape
            guard shape == array.shape else {
                throw EncoderError(file.name, "\(array.name) has the shape \(shape.prefix(8)), but config.json implies \(array.shape)")
            }
        }
        // Products with frozen matrices give a row the same bits in any batch, on every processor.
        // The tables are not frozen, which would spread each of their rows over as many cache lines as it has numbers.
        self.init(architecture, tables: Parameters(specifications.tables), parameters: Parameters(specifications.layers, frozen: .float32))
        for (array, owner) in arrays {
            let isFinite = try owner.write(array.name) { start, piece in try file.read(name(of: array), from: start, into: &piece) }
            guard isFinite else { throw EncoderError(file.name, "\(array.name) holds NaN or infinity") }
            owner.didChange()
        }
    }

    private init(_ architecture: BERTArchitecture, tables: Parameters, parameters: Parameters) {
        self.architecture = architecture
        self.tables = tables
        self.parameters = parameters
        network = Self.networkType(of: architecture).init(architecture, tables: tables, parameters: parameters)
    }

    /// A copy of the model whose `parameters` can learn, or are frozen.
    package func copy(isTrainable: Bool) -> BERT { copy(into: Parameters(parameters.specifications, frozen: isTrainable ? nil : .float32)) }

    /// A copy for inference whose linear layers multiply in 8 bits; embeddings, norms and attention stay in fp32.
    package func in8Bits() -> BERT { copy(into: Parameters(inCoarseBytes: parameters.specifications)) }

    private func copy(into unwritten: Parameters) -> BERT {
        let copy = BERT(architecture, tables: tables, parameters: unwritten)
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
        let matrices = network.matrices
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

    /// The array that has this name in a checkpoint of BERT or ModernBERT without a head; it must exist.
    package func array(named name: String) -> (shape: [Int], floats: [Float]) {
        guard let (array, owner) = arrays.first(where: { $0.array.name == name }) else { preconditionFailure("no array \(name)") }
        return (array.shape, owner.values(of: name, in: 0..<array.count))
    }

    /// Returns the last hidden states [T, C] of sequences of tokens, end to end.
    ///
    /// - Parameter dropout: Applied to the embeddings and to each residual branch, in the families that were pretrained with dropout.
    package func hiddenStates(of sequences: [Input], on tape: Tape, dropout: ((Tensor) -> Tensor)? = nil) -> Tensor {
        network.hiddenStates(of: sequences, on: tape, dropout: dropout)
    }

    private var arrays: [(array: ParameterSpecification, owner: Parameters)] {
        [tables, parameters].flatMap { owner in owner.specifications.map { ($0, owner) } }
    }

    private static func networkType(of architecture: BERTArchitecture) -> any EncoderNetwork.Type {
        if architecture.family == .modernbert { return ModernBERTNetwork.self }
        return BERTNetwork.self
    }
}

/// The arrays and the forward pass of one design of encoder.
protocol EncoderNetwork: Sendable {
    /// The arrays of a checkpoint: the tables, of which the first holds the tokens' embeddings, and all others.
    static func specifications(of architecture: BERTArchitecture) -> (tables: [ParameterSpecification], layers: [ParameterSpecification])

    /// A network over these arrays, which may be written later.
    init(_ architecture: BERTArchitecture, tables: Parameters, parameters: Parameters)

    /// The matrices of the linear layers.
    var matrices: [Tensor] { get }

    /// Returns the last hidden states [T, C].
    func hiddenStates(of sequences: [BERT.Input], on tape: Tape, dropout: ((Tensor) -> Tensor)?) -> Tensor
}
