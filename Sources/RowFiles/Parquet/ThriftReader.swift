/// Reads the records of Thrift's compact protocol, in which Parquet describes itself (apache/thrift, `thrift-compact-protocol.md`).
///
/// Whoever reads a record passes over the fields that it does not know:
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

    /// What a value is; the protocol's own numbers.
    enum Kind: UInt8 {
        case yes = 1
        case no, byte, short, integer, long, double, text, list, set, map, record, uuid
    }

    /// Gives each field of a record to `read`: its number, and what comes next, which is to be read or passed over.
    mutating func fields(
        _ kind: Kind = .record, _ read: (_ id: Int, _ kind: Kind, _ reader: inout ThriftReader) throws(ReadingFault) -> Void
    ) throws(ReadingFault) {
        guard kind == .record else { throw .damaged }
        var id = 0
        while true {
            let head = try input.byte()
            if head == 0 { return }
            id = head >> 4 == 0 ? Int(Int16(truncatingIfNeeded: try input.signedNumber())) : id + Int(head >> 4)
            try read(id, try Self.kind(head & 15), &self)
        }
    }

    func flag(_ kind: Kind) throws(ReadingFault) -> Bool {
        guard kind == .yes || kind == .no else { throw .damaged }
        return kind == .yes
    }

    mutating func integer(_ kind: Kind) throws(ReadingFault) -> Int {
        switch kind {
        case .byte: Int(Int8(bitPattern: try input.byte()))
        case .short, .integer, .long: Int(try input.signedNumber())
        default: throw .damaged
        }
    }

    /// A text, in which what is no UTF-8 is replaced.
    mutating func text(_ kind: Kind) throws(ReadingFault) -> String {
        guard kind == .text else { throw .damaged }
        return String(decoding: try input.part(try input.count()).slice, as: UTF8.self)
    }

    /// How many records a list has, of which the first comes next.
    mutating func records(_ kind: Kind) throws(ReadingFault) -> Int {
        guard kind == .list else { throw .damaged }
        let (count, element) = try elements()
        guard count == 0 || element == .record else { throw .damaged }
        return count
    }

    /// Passes over a value that stands in `depth` others.
    mutating func skip(_ kind: Kind, depth: Int = 0) throws(ReadingFault) {
        guard depth < 50 else { throw .damaged }
        switch kind {
        case .yes, .no: break
        case .byte: _ = try input.byte()
        case .short, .integer, .long: _ = try input.groupedNumber()
        case .double: _ = try input.take(8)
        case .uuid: _ = try input.take(16)
        case .text: _ = try input.take(try input.count())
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
        case .record:
            try fields { _, kind, reader throws(ReadingFault) in try reader.skip(kind, depth: depth + 1) }
        }
    }

    /// Passes over an element of a list, set or map, where a truth value takes a byte.
    private mutating func skip(_ element: Kind, in depth: Int) throws(ReadingFault) {
        if element == .yes || element == .no { _ = try input.byte() } else { try skip(element, depth: depth + 1) }
    }

    private mutating func elements() throws(ReadingFault) -> (count: Int, kind: Kind) {
        let head = try input.byte()
        let count = head >> 4 == 15 ? try input.count() : Int(head >> 4)
        guard count <= input.rest else { throw .damaged }
        // An empty list need not say of what.
        return (count, count == 0 ? .record : try Self.kind(head & 15))
    }

    private static func kind(_ number: UInt8) throws(ReadingFault) -> Kind {
        guard let kind = Kind(rawValue: number) else { throw .damaged }
        return kind
    }
}
