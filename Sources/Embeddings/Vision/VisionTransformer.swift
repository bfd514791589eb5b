package import Foundation
package import Images
import LanguageModel
package import Tensors
import Texts

/// The weights of DINOv2, of the vision half of SigLIP, or of SmolVLM's tower with its connector.
///
/// Only the upper blocks can learn, so the hidden states below them need to be computed once for each image.
package struct VisionTransformer: Sendable {
    package let configuration: VisionConfiguration
    private let weights: VisionNetwork.Groups<Parameters>
    private let network: VisionNetwork
    private let positions: PatchPositions

    /// The weights that can learn: the last third of the blocks, and all that follows them.
    package var parameters: Parameters { weights.upper }

    /// The multiplications by weights for one tile.
    package var multiplications: Int { positions.patches.rows * (weights.lower.count + weights.upper.count) }

    /// Reads the weights in a folder of transformers; those of any other part of the model are ignored.
    ///
    /// - Throws: `EncoderError` or `SafetensorsError`.
    package init(_ configuration: VisionConfiguration, folder: URL) throws {
        if let remedy = Conversion.remedy(forEncoder: folder) { throw EncoderError(description: "\(folder.path.shown) \(remedy)") }
        let architecture = configuration.architecture
        let file = try SafetensorsFile(folder.appending(path: SafetensorsCollection.fileName))
        let arrays = VisionNetwork.specifications(of: architecture)
        let first = architecture.storedName(arrays.tables[0].name)
        let prefix = architecture.prefixes.first { file.tensorNames.contains($0 + first) } ?? architecture.prefixes[0]
        func storedName(_ name: String) -> String { prefix + architecture.storedName(name) }
        let example = EncoderError.imageExample
        try EncoderWeights.check(arrays.tables + arrays.lower + arrays.upper, in: file, example: example, storedName: storedName)
        self.configuration = configuration
        weights = VisionNetwork.Groups(
            tables: Parameters(arrays.tables), lower: Parameters(arrays.lower, frozen: .float32),
            upper: Parameters(arrays.upper, frozen: .float32))
        network = VisionNetwork(architecture, weights: weights)
        try EncoderWeights(weights.tables, weights.lower, weights.upper).read(from: file, example: example, storedName: storedName)
        let (rows, columns) = configuration.patchGrid
        positions = PatchPositions(architecture, tables: weights.tables, rows: rows, columns: columns)
    }

    /// Copies a model's upper weights into a new set, and its lower ones if there is a set for them.
    private init(_ model: VisionTransformer, lower: Parameters? = nil, upper: Parameters) {
        configuration = model.configuration
        positions = model.positions
        weights = VisionNetwork.Groups(tables: model.weights.tables, lower: lower ?? model.weights.lower, upper: upper)
        network = VisionNetwork(configuration.architecture, weights: weights)
        if let lower { EncoderWeights.copy(model.weights.lower, to: lower) }
        EncoderWeights.copy(model.weights.upper, to: upper)
    }

    /// Returns the hidden states [T, C] below the upper blocks, for one of the tiles that the preprocessing has made.
    package func lowerStates(of tile: RGBImage, on tape: Tape) -> Tensor {
        let patches = configuration.preprocessing.patches(of: tile, side: configuration.architecture.patchSize)
        return tape.constant { network.lowerStates(of: patches, at: positions, on: tape) }
    }

    /// Returns a tile's output vectors [n, `outputWidth`] from its `lowerStates`.
    ///
    /// DINOv2 has one: the class token beside the mean of the patches, as `Dinov2ForImageClassification` reads them. SigLIP has its
    /// `pooler_output`. A tower has the embeddings that stand for the tile in a prompt.
    package func outputs(from lowerStates: Tensor, on tape: Tape) -> Tensor { network.outputs(from: lowerStates, on: tape) }

    /// A copy of the model whose `parameters` can learn, or are frozen; it shares the other weights.
    package func copy(isTrainable: Bool) -> VisionTransformer {
        VisionTransformer(self, upper: Parameters(parameters.specifications, frozen: isTrainable ? nil : .float32))
    }

    /// A copy for inference whose linear layers multiply in 8 bits; the projection of patches, norms and attention stay in fp32.
    package func in8Bits() -> VisionTransformer {
        VisionTransformer(
            self, lower: Parameters(inCoarseBytes: weights.lower.specifications),
            upper: Parameters(inCoarseBytes: parameters.specifications))
    }

    /// Packs the matrices after an optimiser step, which the next pass would otherwise do on one core.
    package func pack(on cores: Cores) {
        let matrices = network.upperMatrices
        cores.forEach(matrices.count) { matrices[$0].pack(forBackward: true) }
    }

    /// Writes an encoder that `AutoModel` of transformers loads, with a head, into a folder that exists.
    package func save(with head: TaskHead, to folder: URL) throws {
        let architecture = configuration.architecture
        try configuration.write(to: folder)
        try EncoderWeights(weights.tables, weights.lower, weights.upper).write(to: folder.appending(path: SafetensorsCollection.fileName)) {
            architecture.prefixes[0] + architecture.storedName($0)
        }
        try head.saveAsModule(in: folder)
    }
}
