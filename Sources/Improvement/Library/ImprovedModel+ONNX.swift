import Composition
public import Foundation
import Predictors
import RunStore

extension ImprovedModel {
    /// Writes a predictor into a new folder for ONNX Runtime, as `autodidact export --onnx` does; that export marks no answer as sure.
    ///
    /// - Throws: `ModelError`, also for a language model; `CancellationError`.
    public func exportONNX(to folder: URL) async throws {
        guard let predictor = answering as? Predictor else {
            throw ModelError(
                .invalidModel, "only a predictor can be exported as ONNX, and this is a language model; export it without ONNX")
        }
        let destination = try Self.newFolder(folder)
        try await ModelError.catching(as: .failed) {
            let staged = try StagedOutput(destination)
            try predictor.writeONNX(for: card.job, to: staged.url)
            try StagedOutput.commit([staged])
        }
    }

    /// Refuses the argument `folder` of an export if it exists or cannot be made.
    static func newFolder(_ folder: URL) throws(ModelError) -> URL {
        do { return try OutputPath.newFolder(folder.path, for: "`folder`") } catch {
            throw ModelError(.invalidArgument, error.description, property: "folder")
        }
    }
}
