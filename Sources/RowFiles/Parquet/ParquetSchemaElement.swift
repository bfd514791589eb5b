/// A `SchemaElement` of a Parquet file: one field of the flattened schema.
struct ParquetSchemaElement {
    /// The physical type; nil for a group.
    private(set) var type: ParquetPhysicalType?
    private(set) var repetition = Repetition.required
    private(set) var name = ""
    /// The number of its children, which follow it in the list.
    private(set) var children = 0
    private(set) var logicalType = ParquetLogicalType.plain

    /// The repetition type, by the format's numbers.
    enum Repetition: Int {
        case required, optional, repeated
    }

    init(_ reader: inout ThriftReader) throws(ReadingFault) {
        var (number, length, scale, old) = (Int?.none, 0, 0, Int?.none)
        var new: ParquetLogicalType?
        try reader.fields { id, kind, reader throws(ReadingFault) in
            switch id {
            case 1: number = try reader.integer(kind)
            case 2: length = try reader.integer(kind)
            case 3:
                guard let repetition = Repetition(rawValue: try reader.integer(kind)) else { throw .damaged }
                self.repetition = repetition
            case 4: name = try reader.text(kind)
            case 5: children = try reader.integer(kind)
            case 6: old = try reader.integer(kind)
            case 7: scale = try reader.integer(kind)
            case 10: new = try ParquetLogicalType(&reader, kind)
            default: try reader.skip(kind)
            }
        }
        if let number {
            guard let type = ParquetPhysicalType(number, length: length) else { throw .damaged }
            self.type = type
        }
        logicalType = new ?? old.map { ParquetLogicalType(converted: $0, scale: scale) } ?? .plain
        if case .decimal(let scale) = logicalType, !(0...76).contains(scale) { throw .damaged }
        // INT96 was only ever used for timestamps.
        if type == .int96 { logicalType = .int96Timestamp }
    }
}

/// The physical type of a column.
enum ParquetPhysicalType: Hashable {
    case boolean, int32, int64, int96, float, double, bytes
    /// FIXED_LEN_BYTE_ARRAY, with its length.
    case fixed(Int)

    init?(_ number: Int, length: Int) {
        switch number {
        case 0: self = .boolean
        case 1: self = .int32
        case 2: self = .int64
        case 3: self = .int96
        case 4: self = .float
        case 5: self = .double
        case 6: self = .bytes
        case 7 where length > 0: self = .fixed(length)
        default: return nil
        }
    }

    /// The size of a value in bytes, if it is fixed.
    var width: Int? {
        switch self {
        case .boolean, .bytes: nil
        case .int32, .float: 4
        case .int64, .double: 8
        case .int96: 12
        case .fixed(let width): width
        }
    }
}
