/// A message in the wire format of Protocol Buffers, split into its fields.
///
/// Absent fields read as proto3's defaults, and unknown fields are ignored.
struct ProtobufMessage {
    private struct Field {
        let number: UInt64
        /// The value of a varint.
        var integer: UInt64 = 0
        /// The content of any other field.
        var bytes: ArraySlice<UInt8> = []
    }

    /// The path of the message, for errors.
    let name: String
    private var fields: [Field] = []

    /// Splits a message; nested messages are read on demand.
    init(_ bytes: ArraySlice<UInt8>, name: String) throws(ProtobufError) {
        self.name = name
        var rest = bytes
        func varint() throws(ProtobufError) -> UInt64 {
            var value: UInt64 = 0
            for shift in stride(from: 0, to: 64, by: 7) {
                guard let byte = rest.popFirst() else { break }
                value |= UInt64(byte & 0x7F) << shift
                if byte < 0x80 { return value }
            }
            throw ProtobufError(field: name, reason: "a varint is truncated or too long")
        }
        func take(_ count: UInt64) throws(ProtobufError) -> ArraySlice<UInt8> {
            guard count <= rest.count else { throw ProtobufError(field: name, reason: "a field is longer than the message") }
            defer { rest = rest.dropFirst(Int(count)) }
            return rest.prefix(Int(count))
        }
        while !rest.isEmpty {
            let tag = try varint()
            var field = Field(number: tag >> 3)
            switch tag & 7 {
            case _ where field.number == 0: throw ProtobufError(field: name, reason: "it is not protobuf")
            case 0: field.integer = try varint()
            case 1: field.bytes = try take(8)
            case 2: field.bytes = try take(try varint())
            case 5: field.bytes = try take(4)
            default: throw ProtobufError(field: name, reason: "it is not protobuf")
            }
            fields.append(field)
        }
    }

    /// An integer, enum or Boolean.
    func integer(_ number: Int) -> Int { Int(truncatingIfNeeded: fields.last { $0.number == number }?.integer ?? 0) }

    /// The content of a field of bytes, or of a fixed width.
    func bytes(_ number: Int) -> ArraySlice<UInt8> { fields.last { $0.number == number }?.bytes ?? [] }

    /// A string.
    func text(_ number: Int) -> String { String(decoding: bytes(number), as: UTF8.self) }

    /// A nested message.
    func message(_ number: Int, name: String) throws(ProtobufError) -> ProtobufMessage { try ProtobufMessage(bytes(number), name: name) }

    /// The messages of a repeated field, or the entries of a map, whose key is field 1 and whose value is field 2.
    func messages(_ number: Int, name: String) throws(ProtobufError) -> [ProtobufMessage] {
        var messages: [ProtobufMessage] = []
        for field in fields where field.number == number { messages.append(try ProtobufMessage(field.bytes, name: name)) }
        return messages
    }

    /// A field of bytes that holds little-endian integers.
    func packed<Integer: FixedWidthInteger>(_ number: Int, of: Integer.Type) throws(ProtobufError) -> [Integer] {
        let (bytes, width) = (bytes(number), Integer.bitWidth / 8)
        guard bytes.count.isMultiple(of: width) else {
            throw ProtobufError(field: name, reason: "\(bytes.count) bytes are not a whole number of \(width)-byte values")
        }
        return stride(from: bytes.startIndex, to: bytes.endIndex, by: width).map { start in
            bytes[start..<start + width].reversed().reduce(0) { $0 << 8 | Integer(truncatingIfNeeded: $1) }
        }
    }
}

/// An error in decoding a protobuf message.
struct ProtobufError: Error, Hashable {
    let field: String
    let reason: String
}
