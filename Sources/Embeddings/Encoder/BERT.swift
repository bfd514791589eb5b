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
        func storedName(_ name: String) -> String { (hasHead ? architecture.headedPrefix : "") + architecture.storedName(name) }
        try EncoderWeights.check(specifications.tables + specifications.layers, in: file, storedName: storedName)
        // Products with frozen matrices give a row the same bits in any batch, on every processor.
        // The tables are not frozen, which would spread each of their rows over as many cache lines as it has numbers.
        self.init(architecture, tables: Parameters(specifications.tables), parameters: Parameters(specifications.layers, frozen: .float32))
        try weights.read(from: file, storedName: storedName)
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
        EncoderWeights.copy(parameters, to: unwritten)
        return copy
    }

    /// Packs the matrices after an optimiser step, which the next pass would otherwise do on one core.
    package func pack(on cores: Cores) {
        let matrices = network.matrices
        cores.forEach(matrices.count) { matrices[$0].pack(forBackward: true) }
    }

    /// Writes a checkpoint that transformers loads, with the arrays of a task head if there are any.
    func write(to url: URL, head: [(name: String, shape: [Int], floats: [Float])]) throws {
        let prefix = head.isEmpty ? "" : architecture.headedPrefix
        try weights.write(to: url, head: head) { prefix + architecture.storedName($0) }
    }

    /// The array that has this name in a checkpoint of BERT or ModernBERT without a head; it must exist.
    package func array(named name: String) -> (shape: [Int], floats: [Float]) {
        guard let (array, owner) = weights.arrays.first(where: { $0.array.name == name }) else {
            preconditionFailure("no array \(name)")
        }
        return (array.shape, owner.values(of: name, in: 0..<array.count))
    }

    /// Returns the last hidden states [T, C] of sequences of tokens, end to end.
    ///
    /// - Parameter dropout: Applied to the embeddings and to each residual branch, in the families that were pretrained with dropout.
    package func hiddenStates(of sequences: [Input], on tape: Tape, dropout: ((Tensor) -> Tensor)? = nil) -> Tensor {
        network.hiddenStates(of: sequences, on: tape, dropout: dropout)
    }

    private var weights: EncoderWeights { EncoderWeights(tables, parameters) }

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
