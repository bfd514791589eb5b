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
