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
        var floats = [Float](repeating: 0, count: tensor.count), span = floats.mutableSpan
        read(tensor, into: &span)
        return floats
    }

    /// Whether two tensors are stored as the same bytes.
    func areEqual(_ one: Tensor, _ other: Tensor) -> Bool {
        one.shape == other.shape && one.format == other.format && data[one.bytes] == data[other.bytes]
    }
}

/// A value of a GGUF file's metadata.
enum GGUFValue: Hashable, Sendable {
    case integer(Int)
    case number(Double)
    case flag(Bool)
    case string(String)
    case strings([String])
    /// Also a list of flags, as 0 and 1.
    case integers([Int])
    case numbers([Double])
}

/// Reads the header of a GGUF file front to back, never past its end.
struct GGUFReader {
    let file: String
    let size: Int
    var offset = 0
    private let data: Data

    init(_ data: Data, file: String) {
        self.data = data
        self.file = file
        size = data.count
    }

    func refuse(_ field: String, found: String, supported: String) -> GGUFError {
        .unsupported(file: file, field: field, found: found, supported: supported)
    }

    private func require(_ bytes: Int, _ field: String) throws(GGUFError) {
        guard bytes <= size - offset else { throw .malformed(file: file, field: field, reason: "it extends past the end of the file") }
    }

    /// A little-endian number.
    mutating func integer<Number: FixedWidthInteger>(_ type: Number.Type, _ field: String) throws(GGUFError) -> Number {
        let width = MemoryLayout<Number>.size
        try require(width, field)
        let bytes = data.span
        var bits: UInt64 = 0
        for i in 0..<width { bits |= UInt64(bytes[offset + i]) << (8 * i) }
        offset += width
        return Number(truncatingIfNeeded: bits)
    }

    /// The count of the items that follow, each of which takes at least so many bytes.
    mutating func count(_ field: String, bytesEach: Int) throws(GGUFError) -> Int {
        let count = try integer(UInt64.self, field)
        guard count <= UInt64((size - offset) / bytesEach) else {
            throw .malformed(file: file, field: field, reason: "it says \(count), more than the file can hold")
        }
        return Int(count)
    }

    /// A length-prefixed string.
    mutating func string(_ field: String) throws(GGUFError) -> String {
        let length = try count(field, bytesEach: 1), end = offset + length
        guard let text = String(validating: data[offset..<end], as: UTF8.self) else {
            throw .malformed(file: file, field: field, reason: "it is not UTF-8")
        }
        offset = end
        return text
    }

    /// A value with its type before it.
    mutating func value(_ field: String) throws(GGUFError) -> GGUFValue {
        let type = try integer(UInt32.self, field)
        guard type == 9 else { return try value(ofType: type, field) }
        let element = try integer(UInt32.self, field)
        switch element {
        case 8:
            var strings: [String] = []
            for _ in 0..<(try count(field, bytesEach: 8)) { strings.append(try string(field)) }
            return .strings(strings)
        case 6, 12:
            var numbers: [Double] = []
            for _ in 0..<(try count(field, bytesEach: element == 6 ? 4 : 8)) {
                if case .number(let number) = try value(ofType: element, field) { numbers.append(number) }
            }
            return .numbers(numbers)
        default:
            var integers: [Int] = []
            for _ in 0..<(try count(field, bytesEach: 1)) {
                switch try value(ofType: element, field) {
                case .integer(let integer): integers.append(integer)
                case .flag(let flag): integers.append(flag ? 1 : 0)
                default: break
                }
            }
            return .integers(integers)
        }
    }

    private mutating func value(ofType type: UInt32, _ field: String) throws(GGUFError) -> GGUFValue {
        switch type {
        case 0: return .integer(Int(try integer(UInt8.self, field)))
        case 1: return .integer(Int(try integer(Int8.self, field)))
        case 2: return .integer(Int(try integer(UInt16.self, field)))
        case 3: return .integer(Int(try integer(Int16.self, field)))
        case 4: return .integer(Int(try integer(UInt32.self, field)))
        case 5: return .integer(Int(try integer(Int32.self, field)))
        case 6:
            // 1e-05 stays 1e-05, and does not become the nearest single's 9.999999747378752e-06.
            let number = Float(bitPattern: try integer(UInt32.self, field))
            return .number(Double("\(number)") ?? Double(number))
        case 7: return .flag(try integer(UInt8.self, field) != 0)
        case 8: return .string(try string(field))
        case 10:
            let number = try integer(UInt64.self, field)
            guard let integer = Int(exactly: number) else { throw .malformed(file: file, field: field, reason: "\(number) is too large") }
            return .integer(integer)
        case 11: return .integer(Int(try integer(Int64.self, field)))
        case 12: return .number(Double(bitPattern: try integer(UInt64.self, field)))
        default: throw refuse(field, found: "a value of type \(type)", supported: "numbers, booleans, strings and arrays of them")
        }
    }
}

/// The number formats of GGUF files that are read; the quantised ones hold blocks of numbers with scales of their own.
///
/// Unpacking rounds as the reference does, product by product, so that its numbers are the same bit for bit.
enum GGMLType: UInt32, CaseIterable, Sendable {
    case f32 = 0
    case f16 = 1
    case q4_0 = 2
    case q4_1 = 3
    case q5_0 = 6
    case q5_1 = 7
    case q8_0 = 8
    case q4_K = 12
    case q5_K = 13
    case q6_K = 14
    case bf16 = 30

    /// The name that files of this format carry.
    var name: String { "\(self)".uppercased() }

    /// Numbers and bytes of a block.
    var block: (numbers: Int, bytes: Int) {
        switch self {
        case .f32: (1, 4)
        case .f16, .bf16: (1, 2)
        case .q4_0: (32, 18)
        case .q4_1: (32, 20)
        case .q5_0: (32, 22)
        case .q5_1: (32, 24)
        case .q8_0: (32, 34)
        case .q4_K: (256, 144)
        case .q5_K: (256, 176)
        case .q6_K: (256, 210)
        }
    }

    /// Fills `floats`, whole blocks, from the bytes of `data` that start at `start`.
    func dequantize(_ data: Data, at start: Int, into floats: inout MutableSpan<Float>) {
        switch self {
        case .f32: return TensorBytes.decode(data, at: start, as: .float32, into: &floats)
        case .f16: return TensorBytes.decode(data, at: start, as: .float16, into: &floats)
        case .bf16: return TensorBytes.decode(data, at: start, as: .bfloat16, into: &floats)
        default: break
        }
        let bytes = data.span, (size, width) = block
        precondition(floats.count % size == 0, "\(floats.count) numbers are not whole blocks of \(size)")
        for block in 0..<floats.count / size {
            let at = start + block * width, first = block * size
            switch self {
            case .f32, .f16, .bf16: break
            case .q8_0:
                let scale = Self.half(bytes, at)
                for i in 0..<32 { floats[first + i] = scale * Float(Int8(bitPattern: bytes[at + 2 + i])) }
            case .q4_0, .q4_1, .q5_0, .q5_1: Self.unpackPairs(self, bytes, at, first, into: &floats)
            case .q4_K, .q5_K: Self.unpackGroups(hasFifthBit: self == .q5_K, bytes, at, first, into: &floats)
            case .q6_K: Self.unpackSixBits(bytes, at, first, into: &floats)
            }
        }
    }

    private static func half(_ bytes: Span<UInt8>, _ at: Int) -> Float {
        HalfPrecision.float(float16: UInt16(bytes[at]) | UInt16(bytes[at + 1]) << 8)
    }

    /// 32 numbers of four or five bits, number i and i + 16 in one byte; with a minimum, or around the middle of the range.
    private static func unpackPairs(
        _ format: GGMLType, _ bytes: Span<UInt8>, _ start: Int, _ first: Int, into floats: inout MutableSpan<Float>
    ) {
        let hasMinimum = format == .q4_1 || format == .q5_1, hasFifthBit = format == .q5_0 || format == .q5_1
        let scale = half(bytes, start), minimum = hasMinimum ? half(bytes, start + 2) : 0
        var at = start + (hasMinimum ? 4 : 2)
        var high: UInt32 = 0
        if hasFifthBit {
            for i in 0..<4 { high |= UInt32(bytes[at + i]) << (8 * i) }
            at += 4
        }
        let middle = hasFifthBit ? 16 : 8
        for i in 0..<32 {
            let byte = bytes[at + i % 16], low = Int(i < 16 ? byte & 0x0F : byte >> 4)
            let value = low | Int(high >> i & 1) << 4
            floats[first + i] = hasMinimum ? scale * Float(value) + minimum : scale * Float(value - middle)
        }
    }

    /// 256 numbers of four or five bits in groups of 32, each with a scale and a minimum of six bits.
    private static func unpackGroups(
        hasFifthBit: Bool, _ bytes: Span<UInt8>, _ start: Int, _ first: Int, into floats: inout MutableSpan<Float>
    ) {
        let scale = half(bytes, start), minimum = half(bytes, start + 2), scales = start + 4
        let high = start + 16, low = hasFifthBit ? high + 32 : high
        for group in 0..<8 {
            let own: UInt8, least: UInt8
            if group < 4 {
                (own, least) = (bytes[scales + group] & 0x3F, bytes[scales + group + 4] & 0x3F)
            } else {
                let both = bytes[scales + group + 4]
                own = both & 0x0F | (bytes[scales + group - 4] >> 6) << 4
                least = both >> 4 | (bytes[scales + group] >> 6) << 4
            }
            let factor = scale * Float(own), offset = minimum * Float(least)
            for i in 0..<32 {
                let byte = bytes[low + group / 2 * 32 + i]
                var value = group % 2 == 0 ? byte & 0x0F : byte >> 4
                if hasFifthBit { value |= (bytes[high + i] >> group & 1) << 4 }
                floats[first + group * 32 + i] = factor * Float(value) - offset
            }
        }
    }

    /// 256 numbers of six bits, four in one plane of bytes and two in another, in groups of 16 with a scale each.
    private static func unpackSixBits(_ bytes: Span<UInt8>, _ start: Int, _ first: Int, into floats: inout MutableSpan<Float>) {
        let high = start + 128, scales = start + 192, scale = half(bytes, start + 208)
        for i in 0..<256 {
            let part = i / 128, place = i % 128
            let low = bytes[start + part * 64 + place % 64] >> (place < 64 ? 0 : 4) & 0x0F
            let top = bytes[high + part * 32 + place % 32] >> (place / 32 * 2) & 0x03
            let factor = scale * Float(Int8(bitPattern: bytes[scales + i / 16]))
            floats[first + i] = factor * Float(Int(low | top << 4) - 32)
        }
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
