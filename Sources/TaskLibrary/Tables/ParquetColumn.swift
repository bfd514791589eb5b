/// The part of a column that stands in one group of rows, read entry by entry.
///
/// An entry is a value, or says how far up it is missing.
struct ParquetColumn {
    let leaf: ParquetLeaf
    private let codec: ParquetCodec
    private let allowance: ReadingAllowance
    /// The file from the next page on.
    private var file: ByteReader
    /// How many entries are left in the pages to come, and in that under way.
    private var restOfPages: Int
    private var restOfPage = 0
    /// Nil where each entry says the same.
    private var repetitions: RunReader?
    private var definitions: RunReader?
    private var values: any ParquetValues
    private var dictionary: ParquetDictionary?

    /// Which list the entry under way goes on with, 0 where a row begins; as `ParquetLevel` counts them.
    private(set) var repetition = 0
    /// How much of its path is there; -1 behind the last entry.
    private(set) var definition = -1

    /// A column whose first entry is under way.
    init(
        _ leaf: ParquetLeaf, _ part: ParquetPart, in file: ByteReader, allowance: ReadingAllowance
    ) throws(ReadingFault) {
        if let obstacle = part.obstacle { throw .foreign(obstacle) }
        (self.leaf, codec, self.allowance, self.file) = (leaf, part.codec, allowance, file)
        restOfPages = part.entries
        values = PlainValues(leaf.type, file)
        _ = try self.file.take(part.start)
        try advance()
    }

    /// Goes on to the next entry.
    mutating func advance() throws(ReadingFault) {
        while restOfPage == 0 {
            if restOfPages == 0 {
                (repetition, definition) = (0, -1)
                return
            }
            try beginPage()
        }
        restOfPage -= 1
        repetition = try repetitions?.next() ?? 0
        definition = try definitions?.next() ?? leaf.level.definition
    }

    /// Writes the value of the entry under way as JSON, and goes on to the next one.
    ///
    /// - Returns: False, without writing, if it is a text of more than `most` bytes.
    mutating func write(to line: inout [UInt8], atMost most: Int) throws(ReadingFault) -> Bool {
        let (value, start) = (try values.next(), line.count)
        if case .bytes(let bytes) = value, bytes.count > most, leaf.meaning == .text { return false }
        try line.appendJSON(value, as: leaf.meaning)
        // Rows are measured by others, but not what they do not show.
        if case .bytes(let bytes) = value, line.count - start < bytes.count { try allowance.spend(bytes.count) }
        try advance()
        return true
    }

    // MARK: Pages

    /// Reads the next page; it may be one without entries.
    private mutating func beginPage() throws(ReadingFault) {
        let page = try ParquetPage(&file)
        guard page.size <= 256 << 20 else { throw .foreign("has a page of more than 256 MiB, which is the limit") }
        // What it costs to look at a page at all counts too: a file can have many that are empty.
        try allowance.spend(page.size + 64)
        switch page.kind {
        case .dictionary:
            let content = try codec.unpacked(page.body, size: page.size)
            guard page.encoding == 0 || page.encoding == 2 else { throw Self.unknown(encoding: page.encoding) }
            dictionary = try ParquetDictionary(leaf.type, content, count: page.entries)
        case .data:
            var content = try codec.unpacked(page.body, size: page.size)
            repetitions = try levels(upTo: leaf.level.repetition, encoding: page.repetitionEncoding, &content)
            definitions = try levels(upTo: leaf.level.definition, encoding: page.definitionEncoding, &content)
            try begin(page, content)
        case .newerData:
            var body = page.body
            repetitions = Self.levels(upTo: leaf.level.repetition, try body.part(page.repetitionBytes))
            definitions = Self.levels(upTo: leaf.level.definition, try body.part(page.definitionBytes))
            let size = page.size - page.repetitionBytes - page.definitionBytes
            try begin(page, page.isPacked ? try codec.unpacked(body, size: size) : body)
        case .other: break
        }
    }

    private mutating func begin(_ page: ParquetPage, _ content: ByteReader) throws(ReadingFault) {
        guard page.entries <= restOfPages else { throw .damaged }
        try allowance.spend(page.entries)
        restOfPages -= page.entries
        restOfPage = page.entries
        values = try values(encoding: page.encoding, content)
    }

    /// The levels at the start of a page, behind their length.
    private func levels(upTo most: Int, encoding: Int, _ content: inout ByteReader) throws(ReadingFault) -> RunReader? {
        if most == 0 { return nil }
        guard encoding == 3 else { throw .foreign("has levels in the old encoding BIT_PACKED, which is not read here") }
        return Self.levels(upTo: most, try content.part(Int(try content.number(ofBytes: 4))))
    }

    private static func levels(upTo most: Int, _ content: ByteReader) -> RunReader? {
        most == 0 ? nil : RunReader(content, width: Int.bitWidth - most.leadingZeroBitCount)
    }

    private func values(encoding: Int, _ content: ByteReader) throws(ReadingFault) -> any ParquetValues {
        // Where all entries are null, some writers leave out even what would say so.
        if content.rest == 0 { return PlainValues(leaf.type, content) }
        switch (encoding, leaf.type) {
        case (0, .boolean): return TruthValues(RunReader(packed: content, width: 1))
        case (0, _): return PlainValues(leaf.type, content)
        case (2, _), (8, _):
            guard let dictionary else { throw .damaged }
            return try ListedValues(dictionary, content)
        case (3, .boolean):
            var content = content
            return TruthValues(RunReader(try content.part(Int(try content.number(ofBytes: 4))), width: 1))
        case (5, .int32), (5, .int64): return try DifferenceValues(leaf.type, content)
        case (6, .bytes): return try MeasuredValues(content)
        case (7, .bytes), (7, .fixed): return try ContinuedValues(content)
        case (9, _):
            guard let width = leaf.type.width else { throw .damaged }
            return ScatteredValues(leaf.type, width: width, content)
        default: throw Self.unknown(encoding: encoding)
        }
    }

    private static func unknown(encoding: Int) -> ReadingFault { .foreign("has values in encoding \(encoding), which is not read here") }
}

/// A page of a column, as its header describes it.
struct ParquetPage {
    private(set) var kind = Kind.other
    /// How many bytes it has when it is unpacked.
    private(set) var size = 0
    /// How many entries, nulls among them; how many values in a dictionary.
    private(set) var entries = 0
    /// The format's own number for how its values stand there.
    private(set) var encoding = 0
    private(set) var repetitionEncoding = 3
    private(set) var definitionEncoding = 3
    /// Of the newer kind of page, in which levels are never packed.
    private(set) var repetitionBytes = 0
    private(set) var definitionBytes = 0
    private(set) var isPacked = true
    /// What follows the header.
    private(set) var body: ByteReader

    enum Kind { case data, dictionary, newerData, other }

    /// The page that begins where `file` stands, which moves behind it.
    init(_ file: inout ByteReader) throws(ReadingFault) {
        body = file
        var (reader, packedSize) = (ThriftReader(file), -1)
        try reader.fields { id, kind, reader throws(ReadingFault) in
            switch id {
            case 2: size = try reader.integer(kind)
            case 3: packedSize = try reader.integer(kind)
            case 5: try read(.data, &reader, kind)
            case 7: try read(.dictionary, &reader, kind)
            case 8: try read(.newerData, &reader, kind)
            default: try reader.skip(kind)
            }
        }
        file = reader.input
        body = try file.part(packedSize)
        guard entries >= 0, 0...Int(Int32.max) ~= size else { throw .damaged }
    }

    /// The part of a header that one kind of page has.
    private mutating func read(_ page: Kind, _ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) {
        self.kind = page
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            switch (page, id) {
            case (_, 1): entries = try reader.integer(kind)
            case (.data, 2), (.dictionary, 2), (.newerData, 4): encoding = try reader.integer(kind)
            case (.data, 3): definitionEncoding = try reader.integer(kind)
            case (.data, 4): repetitionEncoding = try reader.integer(kind)
            case (.newerData, 5): definitionBytes = try reader.integer(kind)
            case (.newerData, 6): repetitionBytes = try reader.integer(kind)
            case (.newerData, 7): isPacked = try reader.flag(kind)
            default: try reader.skip(kind)
            }
        }
    }
}

/// Where the values of a column stand for one group of rows.
struct ParquetPart {
    private(set) var codec = ParquetCodec.none
    /// How many entries it has, nulls among them.
    private(set) var entries = 0
    /// Where its first page begins in the file.
    private(set) var start = 0
    /// What keeps it from being read, as a clause; nil where nothing does.
    private(set) var obstacle: String?

    init(_ reader: inout ThriftReader) throws(ReadingFault) {
        var (data, dictionary) = (0, 0)
        try reader.fields { id, kind, reader throws(ReadingFault) in
            if id == 1 { obstacle = "stands in another file" }
            if id == 8 { obstacle = "is encrypted" }
            guard id == 3 else { return try reader.skip(kind) }
            try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
                switch id {
                case 4:
                    let number = try reader.integer(kind)
                    codec = ParquetCodec(rawValue: number) ?? .none
                    if codec.rawValue != number { obstacle = "is compressed in way \(number), which is not known here" }
                case 5: entries = try reader.integer(kind)
                case 9: data = try reader.integer(kind)
                case 11: dictionary = try reader.integer(kind)
                default: try reader.skip(kind)
                }
            }
        }
        guard entries >= 0 else { throw .damaged }
        // Some writers say 0 where there is none.
        start = dictionary > 0 ? min(dictionary, data) : data
    }
}

/// What reading a file may cost, so that a small one cannot fill memory, or keep a machine busy without end.
///
/// One unit is a byte that is unpacked, an entry, or a byte of a value that no row shows.
final class ReadingAllowance {
    private var rest: Int

    init(_ units: Int) { rest = units }

    func spend(_ units: Int) throws(ReadingFault) {
        guard units >= 0, units <= rest else { throw .tooLarge }
        rest -= units
    }
}

/// How the pages of a column are packed; the format's own numbers.
enum ParquetCodec: Int {
    case none, snappy, gzip, lzo, brotli, lz4, zstd, lz4Raw

    /// What a page has when it is unpacked, of which the file says how many bytes that are.
    func unpacked(_ packed: ByteReader, size: Int) throws(ReadingFault) -> ByteReader {
        if self == .none { return packed }
        if size == 0 { return ByteReader([]) }
        guard size > 0 else { throw .damaged }
        let bytes: [UInt8]
        do throws(ReadingFault) {
            switch self {
            case .snappy: bytes = try Snappy.unpacked(packed, atMost: size)
            case .gzip: bytes = try Gzip.unpacked(packed, atMost: size)
            case .zstd: bytes = try Zstandard.unpacked(packed, atMost: size)
            case .lz4Raw: bytes = try LZ4.unpacked(packed, atMost: size)
            default: throw .foreign("is compressed by \("\(self)".uppercased()); SNAPPY, GZIP, ZSTD and LZ4_RAW are read")
            }
        } catch {
            // More than the page says it has.
            throw error == .tooLarge ? .damaged : error
        }
        guard bytes.count == size else { throw .damaged }
        return ByteReader(bytes)
    }
}

/// Snappy without frames, as Parquet has it (google/snappy, `format_description.txt`).
enum Snappy {
    /// What was packed, of at most so many bytes.
    static func unpacked(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, UnpackedBytes(atMost: most))
        // The size is said outside too, and held against what comes.
        _ = try input.groupedNumber()
        while input.rest > 0 {
            let head = Int(try input.byte())
            switch head & 3 {
            case 0:
                let short = head >> 2
                let count = short < 60 ? short : Int(try input.number(ofBytes: short - 59))
                try output.add(try input.part(count + 1).slice)
            case 1: try output.addAgain(head >> 2 & 7 + 4, from: (head >> 5) << 8 | Int(try input.byte()))
            case 2: try output.addAgain(head >> 2 + 1, from: Int(try input.number(ofBytes: 2)))
            default: try output.addAgain(head >> 2 + 1, from: Int(try input.number(ofBytes: 4)))
            }
        }
        return output.bytes
    }
}

/// Blocks of LZ4 without frames, as Parquet has them under the name LZ4_RAW (lz4/lz4, `lz4_Block_format.md`).
enum LZ4 {
    /// What was packed, of at most so many bytes.
    static func unpacked(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, UnpackedBytes(atMost: most))
        while true {
            let head = Int(try input.byte())
            try output.add(try input.part(try length(head >> 4, &input)).slice)
            // The last piece repeats nothing.
            if input.rest == 0 { return output.bytes }
            let distance = Int(try input.number(ofBytes: 2))
            try output.addAgain(try length(head & 15, &input) + 4, from: distance)
        }
    }

    /// A length of four bits, to which bytes are added from 15 on, until one is not full.
    private static func length(_ short: Int, _ input: inout ByteReader) throws(ReadingFault) -> Int {
        var length = short
        while short == 15 {
            let more = Int(try input.byte())
            length += more
            if more < 255 { break }
        }
        return length
    }
}
