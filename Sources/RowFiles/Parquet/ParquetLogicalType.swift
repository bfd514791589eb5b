/// The logical type of a field (apache/parquet-format, `LogicalTypes.md`).
enum ParquetLogicalType: Hashable {
    case plain
    /// Types of groups.
    case list, map, variant
    case text, json, uuid, float16
    case unsigned(bits: Int)
    /// An integer with `scale` decimal places.
    case decimal(scale: Int)
    /// Days since 1970.
    case date
    case time(perSecond: Int64)
    /// Time since 1970; local time unless it is adjusted to UTC.
    case timestamp(perSecond: Int64, isAdjustedToUTC: Bool)
    /// The nanoseconds of a day, and its Julian day number.
    case int96Timestamp
    /// Months, days and milliseconds.
    case interval

    /// Converts a legacy `ConvertedType`; one that needs no conversion is plain.
    init(converted number: Int, scale: Int) {
        switch number {
        case 0, 4: self = .text
        case 1, 2: self = .map
        case 3: self = .list
        case 5: self = .decimal(scale: scale)
        case 6: self = .date
        case 7: self = .time(perSecond: 1_000)
        case 8: self = .time(perSecond: 1_000_000)
        // Writers of old put local time there too.
        case 9: self = .timestamp(perSecond: 1_000, isAdjustedToUTC: false)
        case 10: self = .timestamp(perSecond: 1_000_000, isAdjustedToUTC: false)
        case 11...14: self = .unsigned(bits: 8 << (number - 11))
        case 19: self = .json
        case 21: self = .interval
        default: self = .plain
        }
    }

    /// Reads a `LogicalType`; nil if it is unknown.
    init?(_ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) {
        var logicalType: ParquetLogicalType?
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            let numbers = try Self.numbers(&reader, kind)
            let perSecond: Int64 = numbers[2] == 1 ? 1_000 : numbers[2] == 2 ? 1_000_000 : 1_000_000_000
            switch id {
            case 1, 4: logicalType = .text
            case 2: logicalType = .map
            case 3: logicalType = .list
            case 5: logicalType = .decimal(scale: numbers[1] ?? 0)
            case 6: logicalType = .date
            case 7: logicalType = .time(perSecond: perSecond)
            case 8: logicalType = .timestamp(perSecond: perSecond, isAdjustedToUTC: numbers[1] == 1)
            case 10:
                guard let bits = numbers[1], 1...64 ~= bits else { throw .damaged }
                logicalType = numbers[2] == 0 ? .unsigned(bits: bits) : .plain
            case 12: logicalType = .json
            case 14: logicalType = .uuid
            case 15: logicalType = .float16
            case 16: logicalType = .variant
            default: break
            }
        }
        guard let logicalType else { return nil }
        self = logicalType
    }

    /// Reads the numbers of a struct by field id: Booleans as 0 and 1, and a union as the id of its member.
    private static func numbers(_ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) -> [Int: Int] {
        var numbers: [Int: Int] = [:]
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            switch kind {
            case .boolTrue, .boolFalse: numbers[id] = try reader.bool(kind) ? 1 : 0
            case .i8, .i16, .i32, .i64: numbers[id] = try reader.integer(kind)
            case .struct:
                try reader.fields { choice, kind, reader throws(ReadingFault) in
                    numbers[id] = choice
                    try reader.skip(kind)
                }
            default: try reader.skip(kind)
            }
        }
        return numbers
    }
}
