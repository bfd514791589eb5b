/// The metadata of a column chunk: the pages of one column in one row group.
struct ParquetColumnChunk {
    private(set) var codec = ParquetCodec.none
    /// The number of entries, including nulls.
    private(set) var entries = 0
    /// The offset of its first page in the file.
    private(set) var start = 0
    /// The bytes of its pages in the file.
    private(set) var size = 0
    /// The reason why it cannot be read, as a clause; nil if it can.
    private(set) var obstacle: String?

    init(_ reader: inout ThriftReader) throws(ReadingFault) {
        var (data, dictionary) = (0, 0)
        try reader.fields { id, kind, reader throws(ReadingFault) in
            if id == 1 { obstacle = "is stored in another file" }
            if id == 8 { obstacle = "is encrypted" }
            guard id == 3 else { return try reader.skip(kind) }
            try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
                switch id {
                case 4:
                    let number = try reader.integer(kind)
                    codec = ParquetCodec(rawValue: number) ?? .none
                    if codec.rawValue != number { obstacle = "is compressed by the unknown codec \(number)" }
                case 5: entries = try reader.integer(kind)
                case 7: size = try reader.integer(kind)
                case 9: data = try reader.integer(kind)
                case 11: dictionary = try reader.integer(kind)
                default: try reader.skip(kind)
                }
            }
        }
        guard entries >= 0 else { throw .damaged }
        // Some writers store the offset 0 if there is no dictionary page.
        start = dictionary > 0 ? min(dictionary, data) : data
    }
}
