import Foundation
import LanguageModel
import Tensors

/// The reading, copying and writing of the weights of an encoder, which may be divided among several sets of parameters.
struct EncoderWeights {
    private let sets: [Parameters]

    /// - Parameter sets: A network must have asked the frozen ones for their matrices.
    init(_ sets: Parameters...) { self.sets = sets }

    /// Each array with the set that holds it.
    var arrays: [(array: ParameterSpecification, owner: Parameters)] { sets.flatMap { owner in owner.specifications.map { ($0, owner) } } }

    /// Throws unless a file has all these arrays in their shapes; it must be called before memory is allocated for them.
    static func check(
        _ arrays: [ParameterSpecification], in file: SafetensorsFile, example: String = EncoderError.example, storedName: (String) -> String
    ) throws {
        for array in arrays {
            let shape = try file.info(storedName(array.name)).shape
            guard shape == array.shape else {
                let reason = "\(array.name) has the shape \(shape.prefix(8)), but config.json implies \(array.shape)"
                throw EncoderError(file.name, reason, example: example)
            }
        }
    }

    /// Reads all arrays from a file that has passed `check`.
    func read(from file: SafetensorsFile, example: String = EncoderError.example, storedName: (String) -> String) throws {
        for (array, owner) in arrays {
            let isFinite = try owner.write(array.name) { start, piece in try file.read(storedName(array.name), from: start, into: &piece) }
            guard isFinite else { throw EncoderError(file.name, "\(array.name) holds NaN or infinity", example: example) }
            owner.didChange()
        }
    }

    /// Writes all arrays, and those of a task head, as a checkpoint of transformers.
    func write(to url: URL, head: [(name: String, shape: [Int], floats: [Float])] = [], storedName: (String) -> String) throws {
        let arrays = arrays
        let entries = arrays.map { (storedName($0.array.name), $0.array.shape) } + head.map { ($0.name, $0.shape) }
        try SafetensorsWriter.write(entries, metadata: ["format": "pt"], to: url) { index, range in
            guard index < arrays.count else { return Array(head[index - arrays.count].floats[range]) }
            return arrays[index].owner.values(of: arrays[index].array.name, in: range)
        }
    }

    /// Copies the values of a set into a new one with the same arrays.
    static func copy(_ source: Parameters, to unwritten: Parameters) {
        for array in source.specifications {
            _ = unwritten.write(array.name) { start, piece in
                let values = source.values(of: array.name, in: start..<start + piece.count)
                for index in values.indices { piece[index] = values[index] }
            }
        }
        unwritten.didChange()
    }
}
