import Foundation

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
