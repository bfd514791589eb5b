/// The reader of Parquet files (apache/parquet-format).
///
/// Rows are assembled on demand, so that only one page of each column is decompressed at a time.
enum ParquetTable {
    fileprivate static let magic = Array("PAR1".utf8)
    fileprivate static let encryptedMagic = Array("PARE".utf8)

    /// The most rows of a file, so that short ones cannot fill memory.
    static let mostRows = 1 << 22

    /// Whether a file begins as Parquet does; no JSON begins so.
    static func hasMagic(_ bytes: [UInt8]) -> Bool { bytes.starts(with: magic) || bytes.starts(with: encryptedMagic) }

    /// The rows as JSON objects in UTF-8, each on one line, with every number as exact as the file has it.
    ///
    /// - Parameter most: The most bytes that all rows together may have.
    static func rows(of bytes: [UInt8], atMost most: Int) throws(TableFault) -> [[UInt8]] {
        var rows: [[UInt8]] = []
        try read(bytes, fileSize: bytes.count, atMost: most, longestRow: .max) {
            rows.append($0)
            return true
        }
        return rows
    }

    /// The value of a key in the file's metadata; nil if it has none.
    static func metadata(_ key: String, in bytes: [UInt8]) throws(TableFault) -> String? {
        try ParquetFooter(bytes, allowance: ReadingAllowance(0)).metadata(key)
    }

    /// Passes the rows to `take` until that returns false; a file whose footer states too much is refused first.
    ///
    /// - Parameters:
    ///   - fileSize: The size of the file, of which `bytes` may be the start and the footer.
    ///   - images: The source of the pages, if only a file that may have images is to be read.
    static func read(
        _ bytes: [UInt8], fileSize: Int, atMost most: Int, longestRow: Int, images: ParquetImageSource? = nil, take: ([UInt8]) -> Bool
    ) throws(TableFault) {
        // Enough for the encoded form of rows of that size, and for bytes that are left out of rows, such as images.
        let allowance = 4 * min(max(most, 0), 1 << 40) + 2 * fileSize + 1 << 20
        var (groups, rest) = (try ParquetFooter(bytes, allowance: ReadingAllowance(allowance)), most)
        if images != nil && !groups.schema.columns.contains(where: ParquetImageSource.isBinary) { return }
        let stated = try groups.totals()
        if stated.rows > mostRows { throw TableFault(reason: "is a Parquet file of more than \(mostRows) rows", statedRows: stated.rows) }
        if stated.bytes > allowance { throw TableFault(.tooLarge) }
        while var group = try groups.next(images: images) {
            do {
                while let row = try group.next(atMost: min(rest, longestRow)) {
                    rest -= row.count
                    guard take(row) else { return }
                }
            } catch {
                throw error.isRowTooLong && rest < longestRow ? TableFault(reason: error.reason, isTooLarge: true) : error
            }
        }
    }
}

/// The row groups of a file, as its footer describes them.
private struct ParquetFooter {
    private let file: ByteReader
    private let allowance: ReadingAllowance
    let schema: ParquetSchema
    /// Positioned at the metadata of the next row group.
    private var reader: ThriftReader
    /// Positioned at the list of keys and values; nil if the file has none.
    private let keyValues: ThriftReader?
    /// How many groups are left.
    private var rest: Int

    init(_ bytes: [UInt8], allowance: ReadingAllowance) throws(TableFault) {
        (file, self.allowance) = (ByteReader(bytes), allowance)
        switch bytes.suffix(4) {
        case ParquetTable.magic[...]: break
        case ParquetTable.encryptedMagic[...]: throw TableFault(reason: "is an encrypted Parquet file")
        default: throw TableFault(reason: "is a Parquet file whose end is missing")
        }
        do throws(ReadingFault) {
            var (end, file) = (file, file)
            // The footer is followed by its length and the magic number.
            _ = try end.take(end.rest - 8)
            let size = Int(try end.number(ofBytes: 4))
            _ = try file.take(file.rest - 8 - size)
            var reader = ThriftReader(try file.part(size))
            var (groups, count, elements) = (reader, 0, [ParquetSchemaElement]())
            var keyValues: ThriftReader?
            try reader.fields { id, kind, reader throws(ReadingFault) in
                switch id {
                case 2:
                    let fields = try reader.structCount(kind)
                    guard fields <= ParquetSchema.mostElements else {
                        throw .unsupported("has more than \(ParquetSchema.mostElements) fields")
                    }
                    while elements.count < fields { elements.append(try ParquetSchemaElement(&reader)) }
                case 4:
                    groups = reader
                    count = try groups.structCount(kind)
                    try reader.skip(kind)
                case 5 where kind == .list:
                    keyValues = reader
                    try reader.skip(kind)
                default: try reader.skip(kind)
                }
            }
            (self.reader, rest, schema) = (groups, count, try ParquetSchema(elements))
            self.keyValues = keyValues
        } catch {
            throw TableFault(error)
        }
    }

    func metadata(_ key: String) throws(TableFault) -> String? {
        guard var reader = keyValues else { return nil }
        do throws(ReadingFault) {
            for _ in 0..<(try reader.structCount(.list)) {
                var texts: [Int: String] = [:]
                try reader.fields { id, kind, reader throws(ReadingFault) in
                    if kind == .binary { texts[id] = try reader.text(kind) } else { try reader.skip(kind) }
                }
                if texts[1] == key { return texts[2] }
            }
        } catch {
            throw TableFault(error)
        }
        return nil
    }

    /// The number of rows and of uncompressed bytes that the remaining groups state.
    func totals() throws(TableFault) -> (rows: Int, bytes: Int) {
        var (reader, rows, bytes) = (reader, 0, 0)
        do throws(ReadingFault) {
            for _ in 0..<rest {
                try reader.fields { id, kind, reader throws(ReadingFault) in
                    guard id == 2 || id == 3 else { return try reader.skip(kind) }
                    // Clamped so that no sum overflows.
                    let number = min(max(try reader.integer(kind), 0), 1 << 60)
                    if id == 2 { bytes = min(bytes + number, 1 << 60) } else { rows = min(rows + number, 1 << 60) }
                }
            }
        } catch {
            throw TableFault(error)
        }
        return (rows, bytes)
    }

    /// The next row group; nil after the last.
    mutating func next(images: ParquetImageSource?) throws(TableFault) -> ParquetRowGroup? {
        if rest == 0 { return nil }
        rest -= 1
        var (count, parts) = (0, [ParquetColumnChunk]())
        do throws(ReadingFault) {
            try reader.fields { id, kind, reader throws(ReadingFault) in
                switch id {
                case 1:
                    guard try reader.structCount(kind) == schema.columns.count else { throw .damaged }
                    while parts.count < schema.columns.count { parts.append(try ParquetColumnChunk(&reader)) }
                case 3: count = try reader.integer(kind)
                default: try reader.skip(kind)
                }
            }
            guard count >= 0, parts.count == schema.columns.count else { throw .damaged }
        } catch {
            throw TableFault(error)
        }
        var columns: [ParquetColumn] = []
        for (leaf, part) in zip(schema.columns, parts) {
            do throws(ReadingFault) {
                columns.append(try ParquetColumn(leaf, part, in: file, allowance: allowance, images: images))
            } catch {
                throw TableFault(error, column: leaf)
            }
        }
        return ParquetRowGroup(count, of: schema.fields, from: columns)
    }
}
