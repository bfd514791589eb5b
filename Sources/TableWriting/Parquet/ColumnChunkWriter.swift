import RowFiles

/// A writer of one leaf column within a row group: one data page of version 1, with plain values, compressed by gzip.
struct ColumnChunkWriter {
    /// The position of a value in the schema's tree, as in Dremel.
    struct Levels {
        /// The number of optional or repeated fields on the path that are present.
        var definition = 0
        /// The depth of the list that the value continues; 0 for the first value of a row.
        var repetition = 0
    }

    private let path: [String]
    private let type: ColumnType
    private let isRepeated: Bool
    private var definitions: [UInt8] = []
    private var repetitions: [UInt8] = []
    private var values: [UInt8] = []
    private var valueCount = 0

    // The numbers of `parquet.thrift`.
    private static let dataPage = ThriftValue.i32(0)
    private static let plain = ThriftValue.i32(0)
    private static let runLength = ThriftValue.i32(3)
    private static let gzip = ThriftValue.i32(2)

    init(path: [String], type: ColumnType, isRepeated: Bool) {
        self.path = path
        self.type = type
        self.isRepeated = isRepeated
    }

    /// The format's number of the physical type.
    var physicalType: ThriftValue {
        switch type {
        case .bool: .i32(0)
        case .null: .i32(1)
        case .integer: .i32(2)
        case .double: .i32(5)
        case .text, .list, .object: .i32(6)
        }
    }

    /// The bytes that are held so far.
    var size: Int { values.count + 2 * definitions.count }

    /// Appends a null, or a value that the column's type admits.
    mutating func append(_ cell: TableCell, at levels: Levels) {
        definitions.append(UInt8(levels.definition))
        repetitions.append(UInt8(levels.repetition))
        guard let text = cell.text else { return }
        if type == .text {
            values.append(littleEndian: UInt32(text.utf8.count))
            values += text.utf8
        } else if case .bool(let isTrue) = cell {
            if valueCount.isMultiple(of: 8) { values.append(0) }
            if isTrue { values[values.count - 1] |= 1 << UInt8(valueCount % 8) }
        } else if type == .double, let number = Double(text) {
            values.append(littleEndian: number.bitPattern)
        } else if let number = Int64(text) {
            values.append(littleEndian: number)
        } else {
            preconditionFailure("a column of type \(type) cannot hold \(cell)")
        }
        valueCount += 1
    }

    /// The chunk for a position in the file, with its `ColumnChunk` for the footer and its uncompressed size.
    func chunk(at offset: Int) throws(TableError) -> (bytes: [UInt8], metadata: ThriftValue, uncompressedSize: Int) {
        let page = (isRepeated ? Self.runs(of: repetitions) : []) + Self.runs(of: definitions) + values
        let packed = try page.deflated(as: .gzip).bytes
        let dataHeader = ThriftValue.struct([1: .i32(definitions.count), 2: Self.plain, 3: Self.runLength, 4: Self.runLength])
        let header = ThriftValue.struct([1: Self.dataPage, 2: .i32(page.count), 3: .i32(packed.count), 5: dataHeader]).bytes
        let metadata = ThriftValue.struct([
            1: physicalType, 2: .list([Self.plain, Self.runLength]), 3: .list(path.map(ThriftValue.text)), 4: Self.gzip,
            5: .i64(definitions.count), 6: .i64(header.count + page.count), 7: .i64(header.count + packed.count), 9: .i64(offset),
        ])
        return (header + packed, .struct([2: .i64(0), 3: metadata]), header.count + page.count)
    }

    /// Levels in the RLE hybrid encoding, as runs alone, after the length of those.
    private static func runs(of levels: [UInt8]) -> [UInt8] {
        var runs: [UInt8] = []
        var rest = levels[...]
        while let level = rest.first {
            let count = rest.prefix { $0 == level }.count
            runs.append(varint: UInt(count) << 1)
            runs.append(level)
            rest = rest.dropFirst(count)
        }
        var bytes: [UInt8] = []
        bytes.append(littleEndian: UInt32(runs.count))
        return bytes + runs
    }
}
