/// A reader of one column chunk: the entries of a column in one row group.
///
/// An entry is a value, or a null with the level at which its path ends.
struct ParquetColumn {
    let leaf: ParquetLeaf
    private let codec: ParquetCodec
    private let allowance: ReadingAllowance
    private let images: ParquetImageSource?
    /// The file from the next page on.
    private var file: ByteReader
    /// The number of entries left in the remaining pages, and in the current page.
    private var restOfPages: Int
    private var restOfPage = 0
    /// Nil if the level's maximum is 0, so that it is not stored.
    private var repetitions: RLEHybridDecoder?
    private var definitions: RLEHybridDecoder?
    private var values: any ParquetValues
    private var dictionary: ParquetDictionary?

    /// The repetition level of the current entry: the depth of the list that it continues, or 0 if it begins a row.
    private(set) var repetition = 0
    /// The definition level of the current entry; -1 after the last entry.
    private(set) var definition = -1

    /// Opens a column chunk at its first entry.
    ///
    /// - Parameter images: The source of the pages, and the receiver of images; nil if `file` is whole.
    init(
        _ leaf: ParquetLeaf, _ part: ParquetColumnChunk, in file: ByteReader, allowance: ReadingAllowance, images: ParquetImageSource?
    ) throws(ReadingFault) {
        if let obstacle = part.obstacle { throw .unsupported(obstacle) }
        (self.leaf, codec, self.allowance, self.file) = (leaf, part.codec, allowance, file)
        restOfPages = part.entries
        values = PlainValues(leaf.type, file)
        self.images = images
        if let images { self.file = try images.pages(of: part) } else { _ = try self.file.take(part.start) }
        try advance()
    }

    /// Moves to the next entry.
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

    /// Writes the value of the current entry as JSON, and moves to the next one.
    ///
    /// - Returns: False, without writing, if it is a text of more than `most` bytes.
    mutating func write(to line: inout [UInt8], atMost most: Int) throws(ReadingFault) -> Bool {
        let (value, start) = (try values.next(), line.count)
        if case .bytes(let bytes) = value, bytes.count > most, leaf.logicalType == .text { return false }
        if case .bytes(let bytes) = value, let reference = try images?.reference(to: bytes, in: leaf) {
            line.appendText(ArraySlice(reference.utf8))
        } else {
            try line.appendJSON(value, as: leaf.logicalType)
        }
        // The caller limits the size of rows, which does not cover bytes that are left out of them.
        if case .bytes(let bytes) = value, line.count - start < bytes.count { try allowance.spend(bytes.count) }
        try advance()
        return true
    }

    // MARK: Pages

    /// Reads the next page; it may be one without entries.
    private mutating func beginPage() throws(ReadingFault) {
        let page = try ParquetPage(&file)
        guard page.size <= 256 << 20 else { throw .unsupported("has a page of more than 256 MiB, which is the limit") }
        // Each page has a fixed cost too, since a file can have many empty ones.
        try allowance.spend(page.size + 64)
        switch page.kind {
        case .dictionary:
            let content = try codec.decompressed(page.body, size: page.size)
            guard [.plain, .plainDictionary].contains(ParquetEncoding(rawValue: page.encoding)) else {
                throw Self.unknown(encoding: page.encoding)
            }
            dictionary = try ParquetDictionary(leaf.type, content, count: page.entries)
        case .data:
            var content = try codec.decompressed(page.body, size: page.size)
            repetitions = try levels(upTo: leaf.level.repetition, encoding: page.repetitionEncoding, &content)
            definitions = try levels(upTo: leaf.level.definition, encoding: page.definitionEncoding, &content)
            try begin(page, content)
        case .dataV2:
            var body = page.body
            repetitions = Self.levels(upTo: leaf.level.repetition, try body.part(page.repetitionBytes))
            definitions = Self.levels(upTo: leaf.level.definition, try body.part(page.definitionBytes))
            let size = page.size - page.repetitionBytes - page.definitionBytes
            try begin(page, page.isCompressed ? try codec.decompressed(body, size: size) : body)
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

    /// The levels at the start of a page, which are prefixed by their length.
    private func levels(upTo most: Int, encoding: Int, _ content: inout ByteReader) throws(ReadingFault) -> RLEHybridDecoder? {
        if most == 0 { return nil }
        guard ParquetEncoding(rawValue: encoding) == .rle else {
            throw .unsupported("has levels in the old encoding BIT_PACKED, which is not supported")
        }
        return Self.levels(upTo: most, try content.part(Int(try content.number(ofBytes: 4))))
    }

    private static func levels(upTo most: Int, _ content: ByteReader) -> RLEHybridDecoder? {
        most == 0 ? nil : RLEHybridDecoder(content, width: Int.bitWidth - most.leadingZeroBitCount)
    }

    private func values(encoding: Int, _ content: ByteReader) throws(ReadingFault) -> any ParquetValues {
        // If all entries are null, some writers omit even the encoding's header.
        if content.rest == 0 { return PlainValues(leaf.type, content) }
        switch (ParquetEncoding(rawValue: encoding), leaf.type) {
        case (.plain, .boolean): return BooleanValues(RLEHybridDecoder(packed: content, width: 1))
        case (.plain, _): return PlainValues(leaf.type, content)
        case (.plainDictionary, _), (.rleDictionary, _):
            guard let dictionary else { throw .damaged }
            return try RLEDictionary(dictionary, content)
        case (.rle, .boolean):
            var content = content
            return BooleanValues(RLEHybridDecoder(try content.part(Int(try content.number(ofBytes: 4))), width: 1))
        case (.deltaBinaryPacked, .int32), (.deltaBinaryPacked, .int64): return try DeltaBinaryPacked(leaf.type, content)
        case (.deltaLengthByteArray, .bytes): return try DeltaLengthByteArray(content)
        case (.deltaByteArray, .bytes), (.deltaByteArray, .fixed): return try DeltaByteArray(content)
        case (.byteStreamSplit, _):
            guard let width = leaf.type.width else { throw .damaged }
            return ByteStreamSplit(leaf.type, width: width, content)
        default: throw Self.unknown(encoding: encoding)
        }
    }

    private static func unknown(encoding: Int) -> ReadingFault {
        .unsupported("has values in encoding \(encoding), which is not supported")
    }
}

/// A budget for reading a file, so that a small file cannot fill memory or take unbounded time.
///
/// One unit is a decompressed byte, an entry, or a byte of a value that is left out of its row.
final class ReadingAllowance {
    private var rest: Int

    init(_ units: Int) { rest = units }

    func spend(_ units: Int) throws(ReadingFault) {
        guard units >= 0, units <= rest else { throw .tooLarge }
        rest -= units
    }
}
