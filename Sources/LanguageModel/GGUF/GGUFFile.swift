import Foundation
import Texts

/// A GGUF file, memory-mapped: its metadata, and the positions of its tensors.
///
/// Every count and length that the file states is checked against its size before anything is allocated for it.
struct GGUFFile: Sendable {
    /// The path, for messages.
    let name: String
    let metadata: [String: GGUFValue]
    let tensors: [String: Tensor]
    private let data: Data

    /// A tensor's shape, format and position.
    struct Tensor: Hashable {
        /// Outermost first, as elsewhere here; the file states them the other way round.
        let shape: [Int]
        let format: GGMLType
        /// In the file.
        let bytes: Range<Int>

        var count: Int { shape.reduce(1, *) }
    }

    /// Maps the file at `url` and reads its header.
    init(_ url: URL) throws(GGUFError) {
        let data: Data
        do { data = try ModelFile.mapped(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
        try self.init(data: data, name: url.path)
    }

    /// Reads a file that is in memory.
    init(data: Data, name: String) throws(GGUFError) {
        var reader = GGUFReader(data, file: name)
        guard data.prefix(4).elementsEqual("GGUF".utf8) else { throw .unreadable(file: name, reason: "it does not begin with “GGUF”") }
        reader.offset = 4
        let version = try reader.integer(UInt32.self, "version")
        guard 2...3 ~= version else { throw reader.refuse("version", found: "\(version)", supported: "2, 3") }
        // A tensor's entry takes 32 bytes at least, a field's 13.
        let tensorCount = try reader.count("tensor_count", bytesEach: 32), fieldCount = try reader.count("kv_count", bytesEach: 13)
        var metadata: [String: GGUFValue] = [:]
        for _ in 0..<fieldCount {
            let key = try reader.string("a metadata key")
            guard metadata.updateValue(try reader.value(key), forKey: key) == nil else {
                throw .malformed(file: name, field: key, reason: "it occurs twice")
            }
        }
        self.name = name
        self.metadata = metadata
        tensors = try Self.tensors(tensorCount, &reader, alignment: Self.alignment(metadata["general.alignment"], file: name))
        self.data = data
    }

    private static func alignment(_ value: GGUFValue?, file: String) throws(GGUFError) -> Int {
        guard let value else { return 32 }
        guard case .integer(let alignment) = value, 1...65_536 ~= alignment, alignment & (alignment - 1) == 0 else {
            throw .malformed(file: file, field: "general.alignment", reason: "it must be a power of two up to 65536")
        }
        return alignment
    }

    private static func tensors(_ count: Int, _ reader: inout GGUFReader, alignment: Int) throws(GGUFError) -> [String: Tensor] {
        var entries: [(name: String, shape: [Int], format: GGMLType, offset: Int, bytes: Int)] = []
        for _ in 0..<count {
            let name = try reader.string("the name of a tensor"), field = "tensor \(name)"
            func bad(_ reason: String) -> GGUFError { .malformed(file: reader.file, field: field, reason: reason) }
            let axes = try reader.integer(UInt32.self, field)
            guard 1...4 ~= axes else { throw bad("it has \(axes) dimensions") }
            var shape: [Int] = [], numbers = 1
            for _ in 0..<axes {
                let size = Int(exactly: try reader.integer(UInt64.self, field)) ?? 0
                let (product, isTooLarge) = numbers.multipliedReportingOverflow(by: size)
                guard size > 0, !isTooLarge, product < 1 << 48 else { throw bad("its shape is empty or too large") }
                shape.insert(size, at: 0)
                numbers = product
            }
            let type = try reader.integer(UInt32.self, field)
            guard let format = GGMLType(rawValue: type) else {
                throw .unsupported(
                    file: reader.file, field: field, found: "the GGML type \(type)",
                    supported: GGMLType.allCases.map(\.name).joined(separator: ", "))
            }
            guard let offset = Int(exactly: try reader.integer(UInt64.self, field)), offset < 1 << 48, offset % alignment == 0 else {
                throw bad("its offset is not a multiple of \(alignment), or is too large")
            }
            guard shape[shape.count - 1] % format.block.numbers == 0 else {
                throw bad("its rows of \(shape[shape.count - 1]) numbers are not a whole number of \(format.name) blocks")
            }
            entries.append((name, shape, format, offset, numbers / format.block.numbers * format.block.bytes))
        }
        let start = (reader.offset + alignment - 1) / alignment * alignment
        var tensors: [String: Tensor] = [:], end = 0
        for entry in entries.sorted(by: { ($0.offset, $0.name) < ($1.offset, $1.name) }) {
            func bad(_ reason: String) -> GGUFError { .malformed(file: reader.file, field: "tensor \(entry.name)", reason: reason) }
            guard entry.offset >= end else { throw bad("it overlaps another tensor") }
            guard entry.bytes <= reader.size - start - entry.offset else { throw bad("it extends past the end of the file") }
            end = entry.offset + entry.bytes
            let tensor = Tensor(
                shape: entry.shape, format: entry.format, bytes: start + entry.offset..<start + entry.offset + entry.bytes)
            guard tensors.updateValue(tensor, forKey: entry.name) == nil else { throw bad("it occurs twice") }
        }
        return tensors
    }

    /// A tensor that must be there.
    func tensor(_ name: String) throws(GGUFError) -> Tensor {
        guard let tensor = tensors[name] else { throw .malformed(file: self.name, field: "tensor \(name)", reason: "it is missing") }
        return tensor
    }

    /// Fills memory that the caller owns with the numbers of a tensor; the counts must be equal.
    func read(_ tensor: Tensor, into floats: inout MutableSpan<Float>) {
        precondition(floats.count == tensor.count, "\(tensor.count) numbers for \(floats.count)")
        tensor.format.dequantize(data, at: tensor.bytes.lowerBound, into: &floats)
    }

    /// All numbers of a tensor.
    func floats(_ tensor: Tensor) -> [Float] {
        TensorBytes.floats(count: tensor.count) { read(tensor, into: &$0) }
    }

    /// Whether two tensors are stored as the same bytes.
    func areEqual(_ one: Tensor, _ other: Tensor) -> Bool {
        one.shape == other.shape && one.format == other.format && data[one.bytes] == data[other.bytes]
    }
}

/// An error in reading a GGUF file as a model.
public enum GGUFError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file cannot be opened, or is not a GGUF file.
    case unreadable(file: String, reason: String)
    /// A field or tensor is absent, has the wrong type, or contradicts the rest of the file.
    case malformed(file: String, field: String, reason: String)
    /// The model uses a feature that this engine does not have.
    case unsupported(file: String, field: String, found: String, supported: String)

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        switch self {
        case .unreadable(let file, let reason): "\(file) cannot be read (\(reason.shown)); check that it is a complete GGUF file."
        case .malformed(let file, let field, let reason):
            "\(file), field \(field.shown): \(reason.shown); download or convert the model again."
        case .unsupported(let file, let field, let found, let supported):
            "\(file), field \(field.shown): \(found.shown) is not supported (supported: \(supported.shown)); use another file of the model."
        }
    }
}
