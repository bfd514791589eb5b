public import Foundation
import Texts

/// A writer of safetensors files that matches the reference library byte for byte: equal tensors give an equal file.
public enum SafetensorsWriter {
    /// The number formats that can be written.
    public enum Format: String, Hashable, Sendable, Codable {
        /// Exact.
        case float32 = "F32"
        /// Rounded to the nearest, ties to even; NaN stays NaN.
        case bfloat16 = "BF16"

        /// The format as a reader sees it.
        public var dtype: SafetensorsDType { self == .float32 ? .float32 : .bfloat16 }
    }

    /// One array of a file: its name and sizes.
    public typealias Entry = (name: String, shape: [Int])

    /// The file as bytes: header padded with spaces to a multiple of eight, tensors sorted by the bytes of their names.
    ///
    /// Names must differ, "__metadata__" is reserved, and each shape must hold exactly its numbers.
    public static func data(
        tensors: [(name: String, shape: [Int], floats: [Float])], dtype: Format = .float32, metadata: [String: String] = [:]
    ) -> Data {
        for tensor in tensors { checkCount(tensor) }
        let sorted = tensors.sorted { precedes($0.name, $1.name) }
        let (header, bytes) = header(sorted.map { ($0.name, $0.shape) }, dtype: dtype, metadata: metadata)
        var file = Data(capacity: header.count + bytes)
        file.append(header)
        for tensor in sorted { TensorBytes.append(tensor.floats, as: dtype, to: &file) }
        return file
    }

    /// Writes the file so that a reader sees either the old file or the whole new one, also after a crash.
    /// - Throws: `SafetensorsError.unwritable`.
    public static func write(
        tensors: [(name: String, shape: [Int], floats: [Float])], dtype: Format = .float32, metadata: [String: String] = [:],
        to url: URL
    ) throws(SafetensorsError) {
        for tensor in tensors { checkCount(tensor) }
        try write(tensors.map { ($0.name, $0.shape) }, dtype: dtype, metadata: metadata, to: url) { index, range in
            Array(tensors[index].floats[range])
        }
    }

    /// Writes the same file in pieces, for weights of which no second copy fits in memory.
    ///
    /// `floats` is asked for a range of the numbers of the tensor at an index of `tensors`, a million at most.
    /// - Throws: `SafetensorsError.unwritable`, or `.cancelled` if the task is cancelled before the end; the old file stays then.
    public static func write(
        _ tensors: [Entry], dtype: Format = .float32, metadata: [String: String] = [:], to url: URL,
        floats: (_ index: Int, _ range: Range<Int>) -> [Float]
    ) throws(SafetensorsError) {
        let total = tensors.reduce(0) { $0 + $1.shape.reduce(1, *) }, work = LongWork("writing weights", of: 1 + total / pieceSize)
        defer { work.end() }
        do {
            try withoutActuallyEscaping(floats) { floats in
                try AtomicWriting.write(to: url) { file in
                    for piece in pieces(tensors, dtype: dtype, metadata: metadata, floats: floats) {
                        try Task.checkCancellation()
                        try file.write(contentsOf: piece)
                        work.advance()
                    }
                }
            }
        } catch is CancellationError {
            throw .cancelled(file: url.path)
        } catch {
            throw .unwritable(file: url.path, reason: error.localizedDescription)
        }
    }

    /// Numbers that are written at once.
    private static let pieceSize = 1 << 20

    /// The bytes of the same file, one piece after the other.
    public static func pieces(
        _ tensors: [Entry], dtype: Format = .float32, metadata: [String: String] = [:],
        floats: @escaping (_ index: Int, _ range: Range<Int>) -> [Float]
    ) -> AnyIterator<Data> {
        let order = tensors.indices.sorted { precedes(tensors[$0].name, tensors[$1].name) }
        let places = order.flatMap { index in
            let count = tensors[index].shape.reduce(1, *)
            return stride(from: 0, to: count, by: pieceSize).map { (index: index, range: $0..<min($0 + pieceSize, count)) }
        }
        var next = -1
        return AnyIterator {
            defer { next += 1 }
            guard next >= 0 else { return header(order.map { tensors[$0] }, dtype: dtype, metadata: metadata).header }
            guard next < places.count else { return nil }
            var bytes = Data()
            TensorBytes.append(floats(places[next].index, places[next].range), as: dtype, to: &bytes)
            return bytes
        }
    }

    /// Length and text of the header of sorted tensors, and how many bytes follow it.
    private static func header(_ sorted: [Entry], dtype: Format, metadata: [String: String]) -> (header: Data, bytes: Int) {
        var members: [JSONValue.Member] = []
        if !metadata.isEmpty {
            let strings = metadata.sorted { precedes($0.key, $1.key) }
            members.append(JSONValue.Member("__metadata__", .object(strings.map { JSONValue.Member($0.key, .string($0.value)) })))
        }
        var end = 0
        for (index, tensor) in sorted.enumerated() {
            precondition(tensor.name != "__metadata__", "a tensor cannot be called __metadata__")
            precondition(index == 0 || sorted[index - 1].name != tensor.name, "two tensors are called “\(tensor.name)”")
            let start = end
            end += tensor.shape.reduce(1, *) * dtype.dtype.bytes
            let entry = [
                JSONValue.Member("dtype", .string(dtype.rawValue)),
                JSONValue.Member("shape", .array(tensor.shape.map { .integer($0) })),
                JSONValue.Member("data_offsets", .array([.integer(start), .integer(end)])),
            ]
            members.append(JSONValue.Member(tensor.name, .object(entry)))
        }
        var text = JSONValue.object(members).text(pretty: false)
        text.append(contentsOf: repeatElement(UInt8(ascii: " "), count: (8 - text.count % 8) % 8))
        precondition(text.count <= SafetensorsHeader.longest, "a header of \(text.count) bytes is over the limit of the format")
        let length = UInt64(text.count)
        return (Data((0..<8).map { UInt8(truncatingIfNeeded: length >> ($0 * 8)) }) + Data(text), end)
    }

    private static func precedes(_ a: String, _ b: String) -> Bool { a.utf8.lexicographicallyPrecedes(b.utf8) }

    private static func checkCount(_ tensor: (name: String, shape: [Int], floats: [Float])) {
        precondition(
            tensor.shape.allSatisfy { $0 >= 0 } && tensor.shape.reduce(1, *) == tensor.floats.count,
            "“\(tensor.name)” has shape \(tensor.shape) but \(tensor.floats.count) numbers")
    }
}

/// The two 16-bit formats, by their bits: `Float16` does not exist on every platform that this package builds for.
enum HalfPrecision {
    /// The value of a bfloat16; exact.
    static func float(bfloat16 bits: UInt16) -> Float {
        Float(bitPattern: UInt32(bits) << 16)
    }

    /// The nearest bfloat16, ties to even; beyond the range infinity.
    ///
    /// NaN stays NaN (made quiet), with its sign.
    static func bfloat16(_ value: Float) -> UInt16 {
        let bits = value.bitPattern
        if value.isNaN { return UInt16(bits >> 16) | 0x0040 }
        return UInt16((bits + 0x7FFF + (bits >> 16 & 1)) >> 16)
    }

    /// The value of an IEEE half; exact.
    ///
    /// NaN stays NaN with its payload.
    static func float(float16 bits: UInt16) -> Float {
        let sign = UInt32(bits & 0x8000) << 16
        let exponent = UInt32(bits >> 10 & 0x1F)
        let fraction = UInt32(bits & 0x3FF)
        switch exponent {
        case 0:
            let magnitude = Float(fraction) * 0x1p-24
            return Float(bitPattern: magnitude.bitPattern | sign)
        case 0x1F:
            return Float(bitPattern: sign | 0x7F80_0000 | fraction << 13)
        default:
            return Float(bitPattern: sign | (exponent + 112) << 23 | fraction << 13)
        }
    }
}
