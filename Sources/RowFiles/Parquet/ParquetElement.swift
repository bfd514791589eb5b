/// A field as the schema of a Parquet file lists it, before it is known what stands around it.
struct ParquetElement {
    /// What stands in the file; nil for a field that has others.
    private(set) var type: ParquetType?
    private(set) var repetition = Repetition.required
    private(set) var name = ""
    /// How many of those that follow in the list stand in this one.
    private(set) var children = 0
    private(set) var meaning = ParquetMeaning.plain

    /// How often the field is there; the format's own numbers.
    enum Repetition: Int {
        case required, optional, repeated
    }

    init(_ reader: inout ThriftReader) throws(ReadingFault) {
        var (number, length, scale, old) = (Int?.none, 0, 0, Int?.none)
        var new: ParquetMeaning?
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
            case 10: new = try ParquetMeaning(&reader, kind)
            default: try reader.skip(kind)
            }
        }
        if let number {
            guard let type = ParquetType(number, length: length) else { throw .damaged }
            self.type = type
        }
        meaning = new ?? old.map { ParquetMeaning(converted: $0, scale: scale) } ?? .plain
        if case .decimal(let scale) = meaning, !(0...76).contains(scale) { throw .damaged }
        // Nothing else was ever kept in this type.
        if type == .int96 { meaning = .julianMoment }
    }
}

/// How the values of a column stand in a file.
enum ParquetType: Hashable {
    case boolean, int32, int64, int96, float, double, bytes
    /// Bytes of which each value has as many.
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

    /// How many bytes a value has where all have as many.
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
