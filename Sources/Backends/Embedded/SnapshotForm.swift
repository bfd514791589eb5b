import Autodidact
import Foundation
public import LanguageModel
import Tensors
import Texts

/// The format of a snapshot's weights: all of a model's, or an adapter's with the hash of the model that it belongs to.
public struct SnapshotForm: Sendable {
    private let transformer: Transformer
    private let adapter: LowRankAdapter?
    /// The hash of the model's weights, by which an adapter's snapshot names the model that it belongs to; nil without an adapter.
    private let baseHash: String?

    /// The metadata key of an adapter's snapshot for the hash of its model's weights.
    private static let baseKey = "base_weights_hash"

    /// The form for a model, or for an adapter of it.
    public init(_ transformer: Transformer, _ adapter: LowRankAdapter?) {
        self.init(transformer, adapter, baseHash: adapter.map { _ in Self.hash(of: transformer) })
    }

    private init(_ transformer: Transformer, _ adapter: LowRankAdapter?, baseHash: String?) {
        self.transformer = transformer
        self.adapter = adapter
        self.baseHash = baseHash
    }

    /// The same for another adapter of the same model.
    func sharingBase(with adapter: LowRankAdapter) -> SnapshotForm {
        SnapshotForm(transformer, adapter, baseHash: baseHash)
    }

    /// The weights as a safetensors file.
    var weights: Data {
        guard let adapter, let baseHash else { return Self.data(of: transformer) }
        return adapter.data(notes: [Self.baseKey: baseHash])
    }

    /// SHA-256 of `weights`, in lower-case hexadecimal, of which no copy is made for it.
    var hash: String {
        guard adapter == nil else { return ContentHash.hexadecimal(of: weights) }
        let arrays = transformer.storedArrays
        let pieces = SafetensorsWriter.pieces(arrays.entries, metadata: Self.metadata, floats: arrays.floats)
        return ContentHash.hexadecimal { pieces.next().map { [UInt8]($0) } }
    }

    /// Takes over weights of this form; nothing changes if they are of another.
    func restore(_ file: SafetensorsFile) throws(SafetensorsError) {
        guard let adapter else { return try transformer.load(SafetensorsCollection(file), name: file.name) }
        guard file.metadata[Self.baseKey] == baseHash else {
            throw .foreign(
                file: file.name, reason: "it does not hold an adapter of this model's weights; use the model that it was trained on")
        }
        try adapter.restore(file)
    }

    /// Reads the adapter in a snapshot's weights; nil if they are those of a whole model.
    ///
    /// - Throws: `AdapterError`, also if the adapter belongs to a model with other weights than `transformer` has.
    public static func adapter(in file: SafetensorsFile, of transformer: Transformer) throws(AdapterError) -> LowRankAdapter? {
        guard LowRankAdapter.isWritten(in: file) else { return nil }
        guard file.metadata[baseKey] == hash(of: transformer) else {
            throw .weights(
                .foreign(
                    file: file.name,
                    reason: "the adapter was trained on different weights than this model has now; restore the original model"))
        }
        return try LowRankAdapter(file, architecture: transformer.architecture)
    }

    /// The hash of the hashes of all arrays: one array at a time is copied, however large the model is.
    public static func hash(of transformer: Transformer) -> String {
        let parameters = transformer.parameters
        let work = LongWork("hashing weights", of: parameters.specifications.count)
        defer { work.end() }
        let hashes = parameters.specifications.map { specification in
            defer { work.advance() }
            let floats = parameters.values(of: specification.name, in: 0..<specification.count)
            let tensor = (name: specification.name, shape: specification.shape, floats: floats)
            return ContentHash.hexadecimal(of: SafetensorsWriter.data(tensors: [tensor]))
        }
        return ContentHash.hexadecimal(of: hashes.joined(separator: "\n"))
    }

    private static func data(of transformer: Transformer) -> Data {
        SafetensorsWriter.data(tensors: transformer.namedArrays, metadata: metadata)
    }

    private static let metadata = ["format": "pt"]
}

/// The optimiser's moments and step count as safetensors.
struct OptimizerState {
    let data: Data

    init(_ trainer: Trainer) {
        let count = trainer.parameters.count
        data = SafetensorsWriter.data(
            tensors: [
                (name: "first_moment", shape: [count], floats: trainer.optimizer.firstMoment.floats),
                (name: "second_moment", shape: [count], floats: trainer.optimizer.secondMoment.floats),
            ], metadata: ["step": String(trainer.stepCount)])
    }

    static func restore(_ file: SafetensorsFile, into trainer: Trainer) throws(SafetensorsError) {
        guard let step = file.metadata["step"].flatMap({ Int($0) }), step >= 0 else {
            throw .malformedHeader(file: file.name, reason: "the step count is missing")
        }
        let count = trainer.parameters.count
        for (name, moment) in [("first_moment", trainer.optimizer.firstMoment), ("second_moment", trainer.optimizer.secondMoment)] {
            let found = try file.info(name).shape
            guard found == [count] else {
                throw .malformedTensor(
                    file: file.name, tensor: name, reason: "it has shape \(found), but \(count) parameters learn")
            }
            moment.write(try file.floats(name))
        }
        trainer.stepCount = step
    }
}
