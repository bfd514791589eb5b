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
