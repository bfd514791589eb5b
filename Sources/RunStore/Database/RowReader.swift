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
