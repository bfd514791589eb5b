import Foundation
import Texts

/// The number format of the matrices in a GGUF file that is written; vectors are always stored in 32 bits.
public enum GGUFPrecision: String, Sendable, Hashable, Codable, CaseIterable {
    /// Blocks of 32 numbers in 8 bits, with one scale for each block.
    case q8_0
    /// bfloat16.
    case bf16

    /// The name that llama.cpp uses, such as `Q8_0`.
    public var name: String { format.name }

    var format: GGMLType { self == .q8_0 ? .q8_0 : .bf16 }

    /// The value of `general.file_type`.
    var fileType: Int { self == .q8_0 ? 7 : 32 }
}

/// Writes a GGUF file of version 3, one piece of a tensor at a time.
struct GGUFWriter {
    /// A tensor whose numbers are asked for when they are written.
    struct Tensor {
        let name: String
        /// Outermost first.
        let shape: [Int]
        let format: GGMLType
        /// The numbers of some rows.
        let rows: (Range<Int>) -> [Float]

        var columns: Int { shape.count == 1 ? 1 : shape[1] }
        var bytes: Int { shape.reduce(1, *) / format.block.numbers * format.block.bytes }
    }

    /// The fields in order; whole numbers are written as `uint32`, in lists as `int32`, and other numbers as `float32`.
    var metadata: [(key: String, value: GGUFValue)] = []
    var tensors: [Tensor] = []

    private static let alignment = 32
    /// Numbers that are converted at once.
    private static let pieceSize = 1 << 20

    /// Writes the file atomically.
    ///
    /// - Throws: `CancellationError`, or the error of the disk.
    func write(to url: URL) throws {
        let work = LongWork("writing weights", of: tensors.count)
        defer { work.end() }
        try AtomicWriting.write(to: url) { file in
            try file.write(contentsOf: header)
            for tensor in tensors {
                let step = max(1, Self.pieceSize / tensor.columns)
                for start in stride(from: 0, to: tensor.shape[0], by: step) {
                    try Task.checkCancellation()
                    try file.write(contentsOf: tensor.format.packed(tensor.rows(start..<min(start + step, tensor.shape[0]))))
                }
                try file.write(contentsOf: Self.padding(after: tensor.bytes))
                work.advance()
            }
        }
    }

    private var header: [UInt8] {
        var bytes = Array("GGUF".utf8)
        bytes.add(UInt32(3))
        bytes.add(UInt64(tensors.count))
        bytes.add(UInt64(metadata.count))
        for (key, value) in metadata {
            bytes.add(key)
            bytes.add(value)
        }
        var offset = 0
        for tensor in tensors {
            bytes.add(tensor.name)
            bytes.add(UInt32(tensor.shape.count))
            for size in tensor.shape.reversed() { bytes.add(UInt64(size)) }
            bytes.add(tensor.format.rawValue)
            bytes.add(UInt64(offset))
            offset += tensor.bytes + Self.padding(after: tensor.bytes).count
        }
        return bytes + Self.padding(after: bytes.count)
    }

    private static func padding(after count: Int) -> [UInt8] { Array(repeating: 0, count: (alignment - count % alignment) % alignment) }
}

extension GGMLType {
    /// The bytes of whole blocks of numbers.
    ///
    /// - Precondition: The format is F32, BF16 or Q8_0.
    func packed(_ floats: [Float]) -> Data {
        var data = Data()
        switch self {
        case .f32: TensorBytes.append(floats, as: .float32, to: &data)
        case .bf16: TensorBytes.append(floats, as: .bfloat16, to: &data)
        case .q8_0: data = Data(Self.quantized(floats))
        default: preconditionFailure("\(name) is read, but not written")
        }
        return data
    }

    /// Q8_0 with the rounding of ggml's reference: the scale maps a block's largest magnitude to 127, and ties round away from zero.
    private static func quantized(_ floats: [Float]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(floats.count / 32 * 34)
        for start in stride(from: 0, to: floats.count, by: 32) {
            var largest: Float = 0
            for i in start..<start + 32 { largest = max(largest, abs(floats[i])) }
            let scale = largest / 127, inverse = scale.isNormal ? 1 / scale : 0
            bytes.add(HalfPrecision.float16(magnitude: scale))
            for i in start..<start + 32 {
                let level = (floats[i] * inverse).rounded(.toNearestOrAwayFromZero)
                bytes.append(UInt8(bitPattern: level.isFinite ? Int8(level) : 0))
            }
        }
        return bytes
    }
}

extension HalfPrecision {
    /// The IEEE half that is nearest to a number that is not negative, ties to even; infinity beyond the range.
    static func float16(magnitude value: Float) -> UInt16 {
        guard value < 65_520 else { return 0x7C00 }
        guard value >= 0x1p-14 else { return UInt16((value * 0x1p24).rounded(.toNearestOrEven)) }
        let bits = value.bitPattern - 112 << 23
        return UInt16((bits + 0xFFF + (bits >> 13 & 1)) >> 13)
    }
}

extension [UInt8] {
    fileprivate mutating func add<Number: FixedWidthInteger>(_ number: Number) {
        for place in 0..<Number.bitWidth / 8 { append(UInt8(truncatingIfNeeded: number >> (8 * place))) }
    }

    fileprivate mutating func add(_ text: String) {
        add(UInt64(text.utf8.count))
        append(contentsOf: text.utf8)
    }

    /// Appends a value with its type before it.
    fileprivate mutating func add(_ value: GGUFValue) {
        let (unsigned, signed, float, flag, string, list): (UInt32, UInt32, UInt32, UInt32, UInt32, UInt32) = (4, 5, 6, 7, 8, 9)
        func beginList(of type: UInt32, count: Int) {
            add(list)
            add(type)
            add(UInt64(count))
        }
        switch value {
        case .integer(let number):
            add(unsigned)
            add(UInt32(clamping: number))
        case .number(let number):
            add(float)
            add(Float(number).bitPattern)
        case .flag(let isSet):
            add(flag)
            append(isSet ? 1 : 0)
        case .string(let text):
            add(string)
            add(text)
        case .strings(let texts):
            beginList(of: string, count: texts.count)
            for text in texts { add(text) }
        case .integers(let numbers):
            beginList(of: signed, count: numbers.count)
            for number in numbers { add(Int32(number)) }
        case .numbers(let numbers):
            beginList(of: float, count: numbers.count)
            for number in numbers { add(Float(number).bitPattern) }
        }
    }
}
