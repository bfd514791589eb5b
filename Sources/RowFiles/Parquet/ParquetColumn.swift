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
        if let obstacle = part.obstacle { throw .unsupported(obstacle) }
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
        guard page.size <= 256 << 20 else { throw .unsupported("has a page of more than 256 MiB, which is the limit") }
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
        guard encoding == 3 else { throw .unsupported("has levels in the old encoding BIT_PACKED, which is not read here") }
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

    private static func unknown(encoding: Int) -> ReadingFault { .unsupported("has values in encoding \(encoding), which is not read here") }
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
