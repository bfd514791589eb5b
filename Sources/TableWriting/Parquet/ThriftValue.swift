/// A value in Thrift's compact protocol, the encoding of Parquet's metadata (apache/thrift, `thrift-compact-protocol.md`).
enum ThriftValue {
    case i32(Int)
    case i64(Int)
    case text(String)
    /// Values of one type.
    case list([ThriftValue])
    /// Fields by their ids, which are at most 15.
    case `struct`([Int: ThriftValue])

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return bytes
    }

    /// The protocol's number of the type.
    private var kind: UInt8 {
        switch self {
        case .i32: 5
        case .i64: 6
        case .text: 8
        case .list: 9
        case .struct: 12
        }
    }

    private func write(to bytes: inout [UInt8]) {
        switch self {
        case .i32(let number), .i64(let number): bytes.append(varint: UInt(bitPattern: number << 1 ^ number >> 63))
        case .text(let text):
            bytes.append(varint: UInt(text.utf8.count))
            bytes += text.utf8
        case .list(let elements):
            bytes.append(UInt8(min(elements.count, 15)) << 4 | (elements.first ?? .struct([:])).kind)
            if elements.count >= 15 { bytes.append(varint: UInt(elements.count)) }
            for element in elements { element.write(to: &bytes) }
        case .struct(let fields):
            var previous = 0
            for (id, value) in fields.sorted(by: { $0.key < $1.key }) {
                precondition(1...15 ~= id, "a larger id needs the long form of a field's header")
                bytes.append(UInt8(id - previous) << 4 | value.kind)
                value.write(to: &bytes)
                previous = id
            }
            bytes.append(0)
        }
    }
}

extension [UInt8] {
    /// Appends an unsigned LEB128 varint.
    mutating func append(varint number: UInt) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(rest & 0x7F) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }
}
