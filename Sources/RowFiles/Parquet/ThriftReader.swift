/// A reader of Thrift's compact protocol, the encoding of Parquet's metadata (apache/thrift, `thrift-compact-protocol.md`).
///
/// The caller skips the fields of a struct that it does not know:
///
///     try reader.fields { id, kind, reader in
///         switch id {
///         case 3: rows = try reader.integer(kind)
///         default: try reader.skip(kind)
///         }
///     }
struct ThriftReader {
    private(set) var input: ByteReader

    init(_ input: ByteReader) { self.input = input }

    /// The type of a value, by the protocol's numbers.
    enum Kind: UInt8 {
        case boolTrue = 1
        case boolFalse, i8, i16, i32, i64, double, binary, list, set, map, `struct`, uuid
    }

    /// Calls `read` with the id and type of each field of a struct; `read` must read or skip the value.
    mutating func fields(
        _ kind: Kind = .struct, _ read: (_ id: Int, _ kind: Kind, _ reader: inout ThriftReader) throws(ReadingFault) -> Void
    ) throws(ReadingFault) {
        guard kind == .struct else { throw .damaged }
        var id = 0
        while true {
            let head = try input.byte()
            if head == 0 { return }
            id = head >> 4 == 0 ? Int(Int16(truncatingIfNeeded: try input.zigzagVarint())) : id + Int(head >> 4)
            try read(id, try Self.kind(head & 15), &self)
        }
    }

    func bool(_ kind: Kind) throws(ReadingFault) -> Bool {
        guard kind == .boolTrue || kind == .boolFalse else { throw .damaged }
        return kind == .boolTrue
    }

    mutating func integer(_ kind: Kind) throws(ReadingFault) -> Int {
        switch kind {
        case .i8: Int(Int8(bitPattern: try input.byte()))
        case .i16, .i32, .i64: Int(try input.zigzagVarint())
        default: throw .damaged
        }
    }

    /// Reads a string, replacing invalid UTF-8.
    mutating func text(_ kind: Kind) throws(ReadingFault) -> String {
        guard kind == .binary else { throw .damaged }
        return String(decoding: try input.part(try input.count()).slice, as: UTF8.self)
    }

    /// Reads the header of a list of structs, and returns their number.
    mutating func structCount(_ kind: Kind) throws(ReadingFault) -> Int {
        guard kind == .list else { throw .damaged }
        let (count, element) = try elements()
        guard count == 0 || element == .struct else { throw .damaged }
        return count
    }

    /// Skips a value that is nested in `depth` others.
    mutating func skip(_ kind: Kind, depth: Int = 0) throws(ReadingFault) {
        guard depth < 50 else { throw .damaged }
        switch kind {
        case .boolTrue, .boolFalse: break
        case .i8: _ = try input.byte()
        case .i16, .i32, .i64: _ = try input.varint()
        case .double: _ = try input.take(8)
        case .uuid: _ = try input.take(16)
        case .binary: _ = try input.take(try input.count())
        case .list, .set:
            let (count, element) = try elements()
            for _ in 0..<count { try skip(element, in: depth) }
        case .map:
            let count = try input.count()
            if count == 0 { return }
            let kinds = try input.byte()
            let (key, value) = (try Self.kind(kinds >> 4), try Self.kind(kinds & 15))
            for _ in 0..<count {
                try skip(key, in: depth)
                try skip(value, in: depth)
            }
        case .struct:
            try fields { _, kind, reader throws(ReadingFault) in try reader.skip(kind, depth: depth + 1) }
        }
    }

    /// Skips an element of a list, set or map, in which a Boolean takes a byte.
    private mutating func skip(_ element: Kind, in depth: Int) throws(ReadingFault) {
        if element == .boolTrue || element == .boolFalse { _ = try input.byte() } else { try skip(element, depth: depth + 1) }
    }

    private mutating func elements() throws(ReadingFault) -> (count: Int, kind: Kind) {
        let head = try input.byte()
        let count = head >> 4 == 15 ? try input.count() : Int(head >> 4)
        guard count <= input.rest else { throw .damaged }
        // An empty list need not have a valid element type.
        return (count, count == 0 ? .struct : try Self.kind(head & 15))
    }

    private static func kind(_ number: UInt8) throws(ReadingFault) -> Kind {
        guard let kind = Kind(rawValue: number) else { throw .damaged }
        return kind
    }
}
