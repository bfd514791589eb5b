/// A page of a column chunk, with the fields of its header.
struct ParquetPage {
    private(set) var kind = Kind.other
    /// The uncompressed size in bytes.
    private(set) var size = 0
    /// The number of entries including nulls, or of values in a dictionary page.
    private(set) var entries = 0
    /// The format's number for the encoding of its values.
    private(set) var encoding = 0
    private(set) var repetitionEncoding = ParquetEncoding.rle.rawValue
    private(set) var definitionEncoding = ParquetEncoding.rle.rawValue
    /// Only in a data page of version 2, whose levels are never compressed.
    private(set) var repetitionBytes = 0
    private(set) var definitionBytes = 0
    private(set) var isCompressed = true
    /// The bytes after the header.
    private(set) var body: ByteReader

    enum Kind { case data, dictionary, dataV2, other }

    /// Reads the page at the position of `file`, and moves `file` past it.
    init(_ file: inout ByteReader) throws(ReadingFault) {
        body = file
        var (reader, compressedSize) = (ThriftReader(file), -1)
        try reader.fields { id, kind, reader throws(ReadingFault) in
            switch id {
            case 2: size = try reader.integer(kind)
            case 3: compressedSize = try reader.integer(kind)
            case 5: try read(.data, &reader, kind)
            case 7: try read(.dictionary, &reader, kind)
            case 8: try read(.dataV2, &reader, kind)
            default: try reader.skip(kind)
            }
        }
        file = reader.input
        body = try file.part(compressedSize)
        guard entries >= 0, 0...Int(Int32.max) ~= size else { throw .damaged }
    }

    /// The part of a header that one kind of page has.
    private mutating func read(_ page: Kind, _ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) {
        self.kind = page
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            switch (page, id) {
            case (_, 1): entries = try reader.integer(kind)
            case (.data, 2), (.dictionary, 2), (.dataV2, 4): encoding = try reader.integer(kind)
            case (.data, 3): definitionEncoding = try reader.integer(kind)
            case (.data, 4): repetitionEncoding = try reader.integer(kind)
            case (.dataV2, 5): definitionBytes = try reader.integer(kind)
            case (.dataV2, 6): repetitionBytes = try reader.integer(kind)
            case (.dataV2, 7): isCompressed = try reader.bool(kind)
            default: try reader.skip(kind)
            }
        }
    }
}
