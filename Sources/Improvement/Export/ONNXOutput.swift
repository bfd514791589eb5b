import Composition
import Foundation
import Predictors
import RunStore
import TaskLibrary
import Texts

/// The output of `export --onnx`: a new folder for the predictor that won an improvement.
struct ONNXOutput {
    let staged: StagedOutput
    private let winner: Winner

    /// Refuses a result without a predictor, and a path that cannot be written.
    init(_ path: String, of winner: Winner?, named name: String) throws {
        guard let winner else {
            throw BadInput(
                "--onnx is for predictors, and '\(name.shown)' names no improvement in the store that a predictor won; "
                    + "export a language model with --model or --gguf, or improve again with --by predictor")
        }
        self.winner = winner
        staged = try StagedOutput(try OutputPath.newFolder(path, for: "--onnx"))
    }

    /// Writes the folder under its hidden name, and returns the predictor that it has read for that.
    func write(environment: RunEnvironment) throws -> Predictor {
        let predictor = try winner.predictor(cores: environment.cores)
        try predictor.writeONNX(for: winner.header, to: staged.url)
        if winner.card.predictorSure != nil {
            environment.notify("note: the ONNX export marks no answer as sure; for the promise of --sure, export with --model")
        }
        return predictor
    }
}

extension Predictor {
    /// Writes it as ONNX, with a module that reads the rows of its job.
    func writeONNX(for job: Job.Header, to folder: URL) throws {
        try writeONNX(reading: job.columnsOfNewRows, inputColumns: job.inputColumns, to: folder)
    }
}
