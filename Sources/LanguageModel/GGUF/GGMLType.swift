import Foundation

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
