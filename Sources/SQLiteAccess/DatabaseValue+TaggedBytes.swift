import Foundation

extension DatabaseValue {
    /// The input of a digest: each value with its kind and length, so that no two lists of values give the same bytes.
    ///
    /// SQLite keeps no NaN, no sign of a zero and not always an empty blob, so those are written as SQLite returns them.
    package static func taggedBytes(of values: [DatabaseValue]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(2048)
        for value in values { append(value, to: &bytes) }
        return bytes
    }

    private static func append(_ value: DatabaseValue, to bytes: inout [UInt8]) {
        switch value {
        case .null: append(Data(), tag: 0, to: &bytes)
        case .integer(let number): append(UInt64(bitPattern: number), tag: 1, to: &bytes)
        case .real(let number) where number.isNaN: append(Data(), tag: 0, to: &bytes)
        case .real(let number): append((number == 0 ? 0 : number).bitPattern, tag: 2, to: &bytes)
        case .text(let text): append(Data(text.utf8), tag: 3, to: &bytes)
        case .blob(let data): append(data, tag: data.isEmpty ? 0 : 4, to: &bytes)
        }
    }

    private static func append(_ data: Data, tag: UInt8, to bytes: inout [UInt8]) {
        append(UInt64(data.count), tag: tag, to: &bytes)
        bytes.append(contentsOf: data)
    }

    private static func append(_ word: UInt64, tag: UInt8, to bytes: inout [UInt8]) {
        bytes.append(tag)
        for shift in stride(from: 0 as UInt64, to: 64, by: 8) { bytes.append(UInt8(truncatingIfNeeded: word >> shift)) }
    }
}
