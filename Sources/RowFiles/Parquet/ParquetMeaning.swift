/// What values stand for, where that is more than their type says (apache/parquet-format, `LogicalTypes.md`).
enum ParquetMeaning: Hashable {
    case plain
    /// Of fields that have others.
    case list, map, variant
    case text, json, uuid, float16
    case unsigned(bits: Int)
    /// Whole numbers, with so many digits behind the point.
    case decimal(scale: Int)
    /// Days since 1970.
    case date
    case time(perSecond: Int64)
    /// Time since 1970, in no zone where it is not universal.
    case moment(perSecond: Int64, isUniversal: Bool)
    /// Nanoseconds of a day, and that day's number since 4713 BC.
    case julianMoment
    /// Months, days and milliseconds.
    case interval

    /// The older way to say it; what it does not say is plain.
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
        case 9: self = .moment(perSecond: 1_000, isUniversal: false)
        case 10: self = .moment(perSecond: 1_000_000, isUniversal: false)
        case 11...14: self = .unsigned(bits: 8 << (number - 11))
        case 19: self = .json
        case 21: self = .interval
        default: self = .plain
        }
    }

    /// The newer way; nil where it says nothing that is known here.
    init?(_ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) {
        var meaning: ParquetMeaning?
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            let numbers = try Self.numbers(&reader, kind)
            let perSecond: Int64 = numbers[2] == 1 ? 1_000 : numbers[2] == 2 ? 1_000_000 : 1_000_000_000
            switch id {
            case 1, 4: meaning = .text
            case 2: meaning = .map
            case 3: meaning = .list
            case 5: meaning = .decimal(scale: numbers[1] ?? 0)
            case 6: meaning = .date
            case 7: meaning = .time(perSecond: perSecond)
            case 8: meaning = .moment(perSecond: perSecond, isUniversal: numbers[1] == 1)
            case 10:
                guard let bits = numbers[1], 1...64 ~= bits else { throw .damaged }
                meaning = numbers[2] == 0 ? .unsigned(bits: bits) : .plain
            case 12: meaning = .json
            case 14: meaning = .uuid
            case 15: meaning = .float16
            case 16: meaning = .variant
            default: break
            }
        }
        guard let meaning else { return nil }
        self = meaning
    }

    /// The numbers in a record, truth values as 0 and 1; for a choice among records, the number of what was chosen.
    private static func numbers(_ reader: inout ThriftReader, _ kind: ThriftReader.Kind) throws(ReadingFault) -> [Int: Int] {
        var numbers: [Int: Int] = [:]
        try reader.fields(kind) { id, kind, reader throws(ReadingFault) in
            switch kind {
            case .yes, .no: numbers[id] = try reader.flag(kind) ? 1 : 0
            case .byte, .short, .integer, .long: numbers[id] = try reader.integer(kind)
            case .record:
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
