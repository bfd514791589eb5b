/// A bounds-checked cursor over a range of bytes.
struct ByteReader {
    let bytes: [UInt8]
    private(set) var position: Int
    let end: Int

    init(_ bytes: [UInt8]) { (self.bytes, position, end) = (bytes, 0, bytes.count) }

    private init(_ bytes: [UInt8], _ range: Range<Int>) { (self.bytes, position, end) = (bytes, range.lowerBound, range.upperBound) }

    /// How many bytes are left.
    var rest: Int { end - position }

    /// The bytes that are left.
    var slice: ArraySlice<UInt8> { bytes[position..<end] }

    /// Consumes the next bytes, and returns a reader of them.
    mutating func part(_ count: Int) throws(ReadingFault) -> ByteReader { ByteReader(bytes, try take(count)) }

    /// Consumes the next bytes, and returns their range.
    mutating func take(_ count: Int) throws(ReadingFault) -> Range<Int> {
        guard count >= 0, count <= rest else { throw .damaged }
        defer { position += count }
        return position..<position + count
    }

    mutating func byte() throws(ReadingFault) -> UInt8 {
        guard position < end else { throw .damaged }
        defer { position += 1 }
        return bytes[position]
    }

    /// Reads a little-endian number of up to eight bytes.
    mutating func number(ofBytes count: Int) throws(ReadingFault) -> UInt64 {
        let range = try take(count)
        var (number, place) = (UInt64(0), range.upperBound)
        while place > range.lowerBound {
            place -= 1
            number = number << 8 | UInt64(bytes[place])
        }
        return number
    }

    /// Reads an unsigned LEB128 varint; bits beyond 64 are dropped.
    mutating func varint() throws(ReadingFault) -> UInt64 {
        var (number, shift) = (UInt64(0), UInt64(0))
        while shift < 70 {
            let byte = try byte()
            number |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return number }
            shift += 7
        }
        throw .damaged
    }

    /// Reads a zigzag varint, which numbers 0, -1, 1, -2 and so on.
    mutating func zigzagVarint() throws(ReadingFault) -> Int64 {
        let number = try varint()
        return Int64(bitPattern: number >> 1) ^ -Int64(bitPattern: number & 1)
    }

    /// Reads a varint that counts the following bytes, or items of at least one byte.
    mutating func count() throws(ReadingFault) -> Int {
        guard let count = Int(exactly: try varint()), count <= rest else { throw .damaged }
        return count
    }

    /// Up to 64 bits, packed from the lowest bit of each byte on; `place` counts bits from the start of all bytes.
    func bits(_ count: Int, at place: Int) throws(ReadingFault) -> UInt64 {
        let (first, last) = (place >> 3, (place + count + 7) >> 3)
        guard last <= end else { throw .damaged }
        var (number, byte, shift) = (UInt64(0), first, -(place & 7))
        while byte < last {
            // Shifts to the left by less than nothing go to the right, and those by 64 and more leave nothing.
            number |= UInt64(bytes[byte]) << shift
            byte += 1
            shift += 8
        }
        return count < 64 ? number & (1 << UInt64(count) - 1) : number
    }
}

/// A fault in binary data.
package enum ReadingFault: Error, Hashable {
    /// The data is inconsistent or truncated.
    case damaged
    /// The data exceeds a limit.
    case tooLarge
    /// The data uses an unsupported feature, which the clause names.
    case unsupported(String)
    /// A system library that they need cannot be loaded; the clause says which, and how to install it.
    case missingLibrary(String)
}
