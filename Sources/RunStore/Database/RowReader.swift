import Foundation
import SQLiteAccess

/// Reads a row column by column without trusting it: a value of another type than expected is an error, never a trap.
struct RowReader {
    let row: Row
    /// Named in errors.
    let file: String
    /// The name of the row's record, for errors.
    let record: String

    func value<T: DatabaseValueConvertible>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T {
        guard let value = try optional(column, as: type) else { throw damage("\(column) is missing") }
        return value
    }

    func optional<T: DatabaseValueConvertible>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T? {
        guard let stored = row[column], !stored.isNull else { return nil }
        guard let value = T.fromDatabaseValue(stored) else { throw damage("\(column) has the wrong type") }
        return value
    }

    func choice<T: RawRepresentable>(_ column: String, as type: T.Type = T.self) throws(StoreError) -> T where T.RawValue == String {
        let name = try value(column, as: String.self)
        guard let choice = T(rawValue: name) else { throw damage("\(column) is '\(name)'") }
        return choice
    }

    /// A text of any characters, stored as UTF-8; NULL is read as empty.
    func text(_ column: String) throws(StoreError) -> String {
        String(decoding: try bytes(column), as: UTF8.self)
    }

    /// A blob; NULL is read as empty.
    func bytes(_ column: String) throws(StoreError) -> Data {
        try optional(column) ?? Data()
    }

    func damage(_ reason: String) -> StoreError {
        .damagedRecord(file: file, record: record, reason: reason)
    }
}

/// Records as JSON text, the form in which they are stored in the database: sorted keys, exact numbers, non-finite ones as words.
struct RecordCoding {
    /// Named in errors.
    let file: String

    func text(of value: some Encodable, record: String) throws(StoreError) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN"
        )
        do {
            return String(decoding: try encoder.encode(value), as: UTF8.self)
        } catch {
            throw .database(file: file, action: "store \(record)", reason: "\(error)")
        }
    }

    func value<T: Decodable>(_ type: T.Type, from text: String, record: String) throws(StoreError) -> T {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN"
        )
        do {
            return try decoder.decode(type, from: Data(text.utf8))
        } catch {
            throw .damagedRecord(file: file, record: record, reason: "\(error)")
        }
    }
}

/// Arrays of 32-bit numbers as little-endian bytes, the same on every machine.
enum NumberBlob {
    static func data(_ integers: some Sequence<Int32>) -> Data {
        data(words: integers.lazy.map { UInt32(bitPattern: $0) })
    }

    static func data(_ numbers: some Sequence<Float>) -> Data {
        data(words: numbers.lazy.map(\.bitPattern))
    }

    /// The integers, or nil if the bytes are not whole words.
    static func integers(_ data: Data) -> [Int32]? {
        words(data).map { $0.map { Int32(bitPattern: $0) } }
    }

    /// The numbers, bit for bit, or nil if the bytes are not whole words.
    static func floats(_ data: Data) -> [Float]? {
        words(data).map { $0.map { Float(bitPattern: $0) } }
    }

    private static func data(words: some Sequence<UInt32>) -> Data {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(4 * words.underestimatedCount)
        for word in words {
            bytes.append(UInt8(truncatingIfNeeded: word))
            bytes.append(UInt8(truncatingIfNeeded: word >> 8))
            bytes.append(UInt8(truncatingIfNeeded: word >> 16))
            bytes.append(UInt8(truncatingIfNeeded: word >> 24))
        }
        return Data(bytes)
    }

    private static func words(_ data: Data) -> [UInt32]? {
        guard data.count.isMultiple(of: 4) else { return nil }
        let bytes = Array(data)
        return stride(from: 0, to: bytes.count, by: 4).map { i in
            UInt32(bytes[i]) | UInt32(bytes[i + 1]) << 8 | UInt32(bytes[i + 2]) << 16 | UInt32(bytes[i + 3]) << 24
        }
    }
}
