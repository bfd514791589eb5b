/// Files compressed by gzip (RFC 1952).
enum Gzip {
    /// Whether a file begins as gzip's do.
    static func isOne(_ bytes: [UInt8]) -> Bool { bytes.starts(with: [0x1F, 0x8B]) }

    /// What was compressed, of at most so many bytes.
    static func content(of bytes: [UInt8], atMost most: Int) throws(TableFault) -> [UInt8] {
        do {
            return try unpacked(ByteReader(bytes), atMost: most)
        } catch {
            switch error {
            case .damaged: throw TableFault(reason: "is compressed by gzip, and damaged or cut off")
            case .tooLarge: throw TableFault(reason: "is compressed by gzip, and holds more than \(most) bytes")
            case .foreign(let what): throw TableFault(reason: "is compressed by gzip, and \(what)")
            }
        }
    }

    /// Whether the content has more than so many bytes, found without keeping it.
    ///
    /// A damaged file gives false: unpacking it reports the damage.
    static func exceeds(_ most: Int, _ bytes: [UInt8]) -> Bool {
        // Deflate expands by a factor of at most 1032.
        guard bytes.count > most / 1_032 else { return false }
        var (input, output) = (ByteReader(bytes), UnpackedBytes(atMost: most, onlyCounts: true))
        do {
            repeat {
                try skipHeader(&input)
                try Inflate.unpack(&input, into: &output)
                _ = try input.take(8)
            } while input.slice.contains { $0 != 0 }
            return false
        } catch {
            return error == .tooLarge
        }
    }

    /// Passes the content to `take` in chunks, until that returns false; checksums are not compared.
    ///
    /// - Returns: Whether the end was reached. A damaged file gives false: unpacking it reports the damage.
    static func stream(_ bytes: [UInt8], to take: @escaping (ArraySlice<UInt8>) -> Bool) -> Bool {
        var (input, output) = (ByteReader(bytes), UnpackedBytes(drainingTo: take))
        do {
            repeat {
                try skipHeader(&input)
                try Inflate.unpack(&input, into: &output)
                _ = try input.take(8)
            } while input.slice.contains { $0 != 0 }
            try output.drain()
            return true
        } catch {
            return false
        }
    }

    /// The content of all members, one behind the other, as `gzip -d` gives it.
    static func unpacked(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, UnpackedBytes(atMost: most))
        repeat {
            try skipHeader(&input)
            let start = output.bytes.count
            try Inflate.unpack(&input, into: &output)
            let (sum, size) = (try input.number(ofBytes: 4), try input.number(ofBytes: 4))
            let member = output.bytes[start...]
            guard sum == checksum(member), size == UInt32(truncatingIfNeeded: member.count) else { throw .damaged }
            // Tapes and some disks fill a file's last block up.
        } while input.slice.contains { $0 != 0 }
        return output.bytes
    }

    /// Passes over what a member says of itself: time, name and the like.
    private static func skipHeader(_ input: inout ByteReader) throws(ReadingFault) {
        guard try input.number(ofBytes: 3) == 0x08_8B1F else { throw .damaged }
        let flags = try input.byte()
        _ = try input.take(6)
        if flags & 4 != 0 { _ = try input.take(Int(try input.number(ofBytes: 2))) }
        // A name and a comment, each up to a zero.
        if flags & 8 != 0 { while try input.byte() != 0 {} }
        if flags & 16 != 0 { while try input.byte() != 0 {} }
        if flags & 2 != 0 { _ = try input.take(2) }
    }

    /// What each byte adds to a checksum.
    private static let remainders: [UInt32] = (0..<256).map { byte in
        (0..<8).reduce(UInt32(byte)) { rest, _ in rest & 1 == 0 ? rest >> 1 : rest >> 1 ^ 0xEDB8_8320 }
    }

    /// The CRC-32 of bytes.
    static func checksum(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        let remainders = remainders
        return ~bytes.reduce(~0) { $0 >> 8 ^ remainders[Int(UInt8(truncatingIfNeeded: $0) ^ $1)] }
    }
}

/// Unpacks what deflate packed (RFC 1951), which gzip holds.
///
/// Lengths that no code can have are not looked for: what comes of them is nonsense, which gzip's checksum finds.
struct Inflate {
    private let bytes: [UInt8]
    private var position: Int
    private let end: Int
    /// Bits that were read and not used yet, the next one lowest.
    private var held: UInt64 = 0
    private var count = 0

    /// Unpacks the stream that begins where `input` stands, and moves `input` behind it.
    static func unpack(_ input: inout ByteReader, into output: inout UnpackedBytes) throws(ReadingFault) {
        var inflate = Inflate(input)
        var isLast = false
        while !isLast {
            isLast = try inflate.bits(1) == 1
            switch try inflate.bits(2) {
            case 0: try inflate.copy(into: &output)
            case 1: try inflate.decode(Self.fixedCodes, into: &output)
            case 2: try inflate.decode(try inflate.codes(), into: &output)
            default: throw .damaged
            }
        }
        inflate.giveBack()
        _ = try input.take(inflate.position - input.position)
    }

    private init(_ input: ByteReader) { (bytes, position, end) = (input.bytes, input.position, input.end) }

    // MARK: Bits

    private mutating func fill() {
        while count <= 56, position < end {
            held |= UInt64(bytes[position]) &<< UInt64(count)
            position += 1
            count += 8
        }
    }

    /// The next bits, at most 16, as a number.
    private mutating func bits(_ wanted: Int) throws(ReadingFault) -> Int {
        if count < wanted { fill() }
        guard wanted <= count else { throw .damaged }
        defer { drop(wanted) }
        return Int(held & (1 &<< UInt64(wanted) &- 1))
    }

    private mutating func drop(_ used: Int) {
        held &>>= UInt64(used)
        count -= used
    }

    /// Leaves the rest of the byte under way, and the whole bytes that were read ahead to others.
    private mutating func giveBack() {
        position -= count / 8
        (held, count) = (0, 0)
    }

    private mutating func symbol(_ code: PrefixCode) throws(ReadingFault) -> Int {
        if count < PrefixCode.longest { fill() }
        guard let (symbol, length) = code.symbol(held), length <= count else { throw .damaged }
        drop(length)
        return symbol
    }

    // MARK: Blocks

    /// A block that is not packed.
    private mutating func copy(into output: inout UnpackedBytes) throws(ReadingFault) {
        giveBack()
        let (size, check) = (try bits(16), try bits(16))
        giveBack()
        guard size ^ check == 0xFFFF, size <= end - position else { throw .damaged }
        try output.add(bytes[position..<position + size])
        position += size
    }

    private typealias Codes = (literals: PrefixCode, distances: PrefixCode)

    /// What a symbol stands for: the least number, and how many bits say by how much it is more.
    private typealias Span = (least: Int, bits: Int)

    /// Lengths, by the symbols from 257 on.
    private static let lengths = spans(28, from: 3, growingEach: 4) + [(258, 0)]
    private static let distances = spans(30, from: 1, growingEach: 2)

    /// Spans one behind the other, which are twice as wide after every few from the second few on.
    private static func spans(_ count: Int, from start: Int, growingEach few: Int) -> [Span] {
        var (spans, least) = ([Span](), start)
        for place in 0..<count {
            let bits = max(0, place / few - 1)
            spans.append((least, bits))
            least += 1 << bits
        }
        return spans
    }

    private mutating func decode(_ codes: Codes, into output: inout UnpackedBytes) throws(ReadingFault) {
        let (lengths, distances) = (Self.lengths, Self.distances)
        while true {
            let symbol = try symbol(codes.literals)
            if symbol < 256 {
                try output.add(UInt8(symbol))
                continue
            }
            if symbol == 256 { return }
            guard symbol - 257 < lengths.count else { throw .damaged }
            let count = try number(lengths[symbol - 257])
            let place = try self.symbol(codes.distances)
            guard place < distances.count else { throw .damaged }
            try output.addAgain(count, from: try number(distances[place]))
        }
    }

    private mutating func number(_ span: Span) throws(ReadingFault) -> Int { span.least + (try bits(span.bits)) }

    // MARK: Codes

    private static let fixedCodes: Codes = {
        let lengths = [(144, 8), (112, 9), (24, 7), (8, 8)].flatMap { count, length in [UInt8](repeating: UInt8(length), count: count) }
        return (PrefixCode(lengths), PrefixCode([UInt8](repeating: 5, count: 30)))
    }()

    /// The codes of a block that states them: their lengths, which are packed by a code themselves.
    private mutating func codes() throws(ReadingFault) -> Codes {
        let (literals, distances, stated) = (try bits(5) + 257, try bits(5) + 1, try bits(4) + 4)
        var lengths = [UInt8](repeating: 0, count: 19)
        for place in [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15].prefix(stated) {
            lengths[place] = UInt8(try bits(3))
        }
        let code = PrefixCode(lengths)
        lengths = []
        while lengths.count < literals + distances {
            switch try symbol(code) {
            case 16:
                guard let last = lengths.last else { throw .damaged }
                lengths += repeatElement(last, count: try bits(2) + 3)
            case 17: lengths += repeatElement(0, count: try bits(3) + 3)
            case 18: lengths += repeatElement(0, count: try bits(7) + 11)
            case let length: lengths.append(UInt8(length))
            }
        }
        guard lengths.count == literals + distances else { throw .damaged }
        return (PrefixCode(Array(lengths[..<literals])), PrefixCode(Array(lengths[literals...])))
    }
}

/// Symbols by codes of different lengths, none of which begins another.
private struct PrefixCode {
    /// The most bits of a code.
    static let longest = 15
    private static let quickBits = 10

    /// For each possible next ten bits, 16 times the symbol and the length of its code; 0 where the code is longer.
    private var quick = [UInt16](repeating: 0, count: 1 << quickBits)
    /// For each length: how many codes have it, the first of them, and the place of its symbol.
    private var groups = [(count: Int, code: Int, place: Int)](repeating: (0, 0, 0), count: longest + 1)
    /// In the order of their codes.
    private var symbols: [UInt16]

    /// The code that gives each symbol a length; 0 where it does not occur.
    init(_ lengths: [UInt8]) {
        for length in lengths where length > 0 { groups[Int(length)].count += 1 }
        for length in 1...Self.longest {
            let shorter = groups[length - 1]
            groups[length].code = (shorter.code + shorter.count) << 1
            groups[length].place = shorter.place + shorter.count
        }
        symbols = Array(repeating: 0, count: lengths.count)
        var given = groups.map(\.place)
        for (symbol, length) in lengths.enumerated() where length > 0 {
            let (length, place) = (Int(length), given[Int(length)])
            given[length] += 1
            symbols[place] = UInt16(symbol)
            guard length <= Self.quickBits else { continue }
            let code = groups[length].code + place - groups[length].place
            // Codes stand in the stream with their highest bit first.
            var bits = (0..<length).reduce(0) { $0 << 1 | code >> $1 & 1 }
            while bits < quick.count {
                quick[bits] = UInt16(symbol << 4 | length)
                bits += 1 << length
            }
        }
    }

    /// The symbol whose code comes next, and the length of that; nil where there is none.
    func symbol(_ bits: UInt64) -> (symbol: Int, length: Int)? {
        let entry = Int(quick[Int(bits & UInt64(quick.count - 1))])
        if entry > 0 { return (entry >> 4, entry & 15) }
        var code = 0
        for length in 1...Self.longest {
            code = code << 1 | Int(bits &>> UInt64(length - 1) & 1)
            let place = code - groups[length].code
            if place >= 0, place < groups[length].count { return (Int(symbols[groups[length].place + place]), length) }
        }
        return nil
    }
}
