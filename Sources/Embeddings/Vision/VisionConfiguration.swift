package import Foundation
import LanguageModel

/// The architecture and the preprocessing that the small files of a vision transformer state.
package struct VisionConfiguration: Sendable {
    package let architecture: VisionArchitecture
    package let preprocessing: ImagePreprocessing
    /// The contents of the preprocessing's file.
    private let preprocessingJSON: Data

    /// The files that a vision transformer has beside its weights.
    package static let files = [architectureFile, ImagePreprocessing.fileName]
    private static let architectureFile = "config.json"
    /// The most patches of an input, which bounds the memory of attention.
    private static let mostPatches = 16_384

    /// The rows and columns of an input's patches.
    var patchGrid: (rows: Int, columns: Int) {
        (preprocessing.height / architecture.patchSize, preprocessing.width / architecture.patchSize)
    }

    /// Reads a folder of transformers.
    ///
    /// - Throws: `EncoderError` or `ConfigurationError`.
    package init(folder: URL) throws {
        let file = folder.appending(path: ImagePreprocessing.fileName)
        architecture = try ConfigurationDocument.load(
            VisionArchitecture.self, from: folder.appending(path: Self.architectureFile), in: folder)
        preprocessing = try ConfigurationDocument.load(ImagePreprocessing.self, from: file, in: folder)
        preprocessingJSON = try ModelFile.text(at: file, in: folder)
        let (rows, columns) = patchGrid
        let needed = architecture.family == .dinov2 ? nil : architecture.grid
        guard 1...Self.mostPatches ~= rows * columns, needed == nil || rows == needed && columns == needed else {
            let wanted = needed.map { "\($0) × \($0)" } ?? "1 to \(Self.mostPatches)"
            throw EncoderError(
                file.path, "its images have \(columns) × \(rows) patches, but the model takes \(wanted)", example: EncoderError.imageExample
            )
        }
    }

    /// Reads the folder of an encoder that gives one vector for an image, and refuses a language model's tower.
    package init(encoder folder: URL) throws {
        try self.init(folder: folder)
        guard case .idefics3 = architecture.family else { return }
        throw EncoderError(folder.path, "it holds a language model", example: EncoderError.imageExample)
    }

    /// Whether a folder's `config.json` names a type of vision transformer; the caller reports any fault of that file.
    package static func exists(in folder: URL) -> Bool {
        EncoderConfiguration.modelType(in: folder).map(VisionArchitecture.types.contains) ?? false
    }

    /// Writes the files into a folder that exists.
    func write(to folder: URL) throws {
        let json = try JSONSerialization.data(withJSONObject: architecture.fields, options: [.sortedKeys, .prettyPrinted])
        try json.write(to: folder.appending(path: Self.architectureFile), options: .atomic)
        try preprocessingJSON.write(to: folder.appending(path: ImagePreprocessing.fileName), options: .atomic)
    }
}
