/// Writes a message in the wire format of Protocol Buffers.
package struct ProtobufWriter {
    /// The message so far.
    package private(set) var bytes: [UInt8] = []

    /// An empty message.
    package init() {}

    /// Adds an integer, enum or Boolean; proto3 omits zero.
    package mutating func add(_ field: Int, integer: Int) {
        if integer != 0 { add(field, explicit: integer) }
    }

    /// Adds an integer even if it is zero, as an element of a list or a field with explicit presence needs.
    package mutating func add(_ field: Int, explicit integer: Int) { bytes += Self.varint(field << 3) + Self.varint(integer) }

    /// Adds a number of 32 bits.
    package mutating func add(_ field: Int, float: Float) { bytes += Self.varint(field << 3 | 5) + Self.packed([float.bitPattern]) }

    /// Adds a number of 64 bits.
    package mutating func add(_ field: Int, double: Double) { bytes += Self.varint(field << 3 | 1) + Self.packed([double.bitPattern]) }

    /// Adds bytes, a packed list or an encoded message.
    package mutating func add(_ field: Int, bytes content: [UInt8]) {
        bytes += Self.header(of: field, length: content.count)
        bytes += content
    }

    /// Adds a string.
    package mutating func add(_ field: Int, text: String) { add(field, bytes: Array(text.utf8)) }

    /// Adds a nested message.
    package mutating func add(_ field: Int, message write: (inout ProtobufWriter) -> Void) {
        var nested = ProtobufWriter()
        write(&nested)
        add(field, bytes: nested.bytes)
    }

    /// The bytes before the content of a field, for a caller that writes a large one in pieces.
    package static func header(of field: Int, length: Int) -> [UInt8] { varint(field << 3 | 2) + varint(length) }

    /// An integer in groups of seven bits, the lowest first.
    package static func varint(_ integer: Int) -> [UInt8] {
        var (rest, bytes) = (UInt64(truncatingIfNeeded: integer), [UInt8]())
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        return bytes + [UInt8(rest)]
    }

    /// Numbers as little-endian bytes.
    package static func packed(floats: [Float]) -> [UInt8] { packed(floats.map(\.bitPattern)) }

    /// Integers as little-endian bytes.
    package static func packed<Integer: FixedWidthInteger>(_ integers: [Integer]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(integers.count * Integer.bitWidth / 8)
        for integer in integers {
            for shift in stride(from: 0, to: Integer.bitWidth, by: 8) { bytes.append(UInt8(truncatingIfNeeded: integer >> shift)) }
        }
        return bytes
    }
}
