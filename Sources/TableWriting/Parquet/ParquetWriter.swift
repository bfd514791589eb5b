/// A writer of Parquet files (apache/parquet-format), which holds one row group in memory.
///
/// A first pass over the rows finds the type of each column. All fields are optional, and lists have the standard three levels.
struct ParquetWriter {
    private let fields: [ColumnType.Field]
    /// The schema's elements in depth-first order.
    private var schema: [ThriftValue] = []
    /// The leaves of the schema, without values.
    private var emptyChunks: [ColumnChunkWriter] = []
    private var chunks: [ColumnChunkWriter] = []
    private var rowsInGroup = 0
    private var rowGroups: [ThriftValue] = []
    private var offset = Self.magic.count

    private static let magic = Array("PAR1".utf8)
    private static let optional = ThriftValue.i32(1)
    private static let repeated = ThriftValue.i32(2)

    /// Passes the bytes of the file to `output`, in order.
    ///
    /// - Parameter groupSize: The number of bytes, before compression, after which a row group ends.
    static func write(_ rows: TableRows, groupSize: Int = 16 << 20, to output: ([UInt8]) throws -> Void) throws {
        var types = rows.names.map { _ in ColumnType.null }
        try rows.read { cells in types = zip(types, cells).map { $0.admitting($1) } }
        var writer = ParquetWriter(fields: zip(distinct(rows.names), types).map { ColumnType.Field(name: $0, type: $1.storable) })
        try output(magic)
        try rows.read { cells in
            writer.append(cells)
            if writer.chunks.reduce(0, { $0 + $1.size }) >= groupSize { try writer.finishGroup(to: output) }
        }
        if writer.rowsInGroup > 0 { try writer.finishGroup(to: output) }
        let metadata: [Int: ThriftValue] = [
            1: .i32(1), 2: .list(writer.schema), 3: .i64(rows.count), 4: .list(writer.rowGroups), 6: .text("autodidact"),
        ]
        var footer = ThriftValue.struct(metadata).bytes
        footer.append(littleEndian: UInt32(footer.count))
        try output(footer + magic)
    }

    private init(fields: [ColumnType.Field]) {
        self.fields = fields
        schema = [.struct([4: .text("schema"), 5: .i32(fields.count)])]
        for field in fields { declare(field.type, at: [field.name], isRepeated: false) }
        chunks = emptyChunks
    }

    /// The names with a number after each that repeats an earlier one; a column without a name is called `column3` or the like.
    private static func distinct(_ names: [String]) -> [String] {
        var taken = Set(names)
        var seen: Set<String> = [""]
        return names.enumerated().map { index, name in
            if seen.insert(name).inserted { return name }
            var free = name.isEmpty ? "column\(index + 1)" : "\(name)_\(index + 1)"
            while !taken.insert(free).inserted { free += "_" }
            return free
        }
    }

    /// Adds the `SchemaElement` of a field, and those within it.
    private mutating func declare(_ type: ColumnType, at path: [String], isRepeated: Bool) {
        var element: [Int: ThriftValue] = [3: Self.optional, 4: .text(path[path.count - 1])]
        switch type {
        case .list(let item):
            // One child, and LIST as the converted and as the logical type.
            (element[5], element[6], element[10]) = (.i32(1), .i32(3), .struct([3: .struct([:])]))
            schema += [.struct(element), .struct([3: Self.repeated, 4: .text("list"), 5: .i32(1)])]
            declare(item, at: path + ["list", "element"], isRepeated: true)
        case .object(let members):
            element[5] = .i32(members.count)
            schema.append(.struct(element))
            for member in members { declare(member.type, at: path + [member.name], isRepeated: isRepeated) }
        case .null, .bool, .integer, .double, .text:
            let chunk = ColumnChunkWriter(path: path, type: type, isRepeated: isRepeated)
            element[1] = chunk.physicalType
            // UTF8 as the converted type, and STRING as the logical one.
            if type == .text { (element[6], element[10]) = (.i32(0), .struct([1: .struct([:])])) }
            // The logical type UNKNOWN.
            if type == .null { element[10] = .struct([11: .struct([:])]) }
            schema.append(.struct(element))
            emptyChunks.append(chunk)
        }
    }

    private mutating func append(_ cells: [TableCell]) {
        var leaf = 0
        for (field, cell) in zip(fields, cells) { append(cell, as: field.type, at: ColumnChunkWriter.Levels(), lists: 0, leaf: &leaf) }
        rowsInGroup += 1
    }

    /// Appends a value to the leaves of its field, and moves `leaf` past those.
    ///
    /// - Parameters:
    ///   - parent: The levels of the value's parent.
    ///   - lists: The number of lists around the field.
    private mutating func append(_ cell: TableCell, as type: ColumnType, at parent: ColumnChunkWriter.Levels, lists: Int, leaf: inout Int) {
        var levels = parent
        if cell.text != nil { levels.definition += 1 }
        switch type {
        case .list(let item):
            let (elements, firstLeaf) = (cell.parts, leaf)
            if elements.isEmpty { return append(.null, as: item, at: levels, lists: lists + 1, leaf: &leaf) }
            levels.definition += 1
            for element in elements {
                leaf = firstLeaf
                append(element.cell, as: item, at: levels, lists: lists + 1, leaf: &leaf)
                levels.repetition = lists + 1
            }
        case .object(let members):
            let values = Dictionary(cell.parts.map { ($0.name, $0.cell) }) { first, _ in first }
            for member in members { append(values[member.name] ?? .null, as: member.type, at: levels, lists: lists, leaf: &leaf) }
        case .null, .bool, .integer, .double, .text:
            chunks[leaf].append(cell, at: levels)
            leaf += 1
        }
    }

    private mutating func finishGroup(to output: ([UInt8]) throws -> Void) throws {
        var columns: [ThriftValue] = []
        var size = 0
        for chunk in chunks {
            let written = try chunk.chunk(at: offset)
            try output(written.bytes)
            columns.append(written.metadata)
            offset += written.bytes.count
            size += written.uncompressedSize
        }
        rowGroups.append(.struct([1: .list(columns), 2: .i64(size), 3: .i64(rowsInGroup)]))
        chunks = emptyChunks
        rowsInGroup = 0
    }
}
