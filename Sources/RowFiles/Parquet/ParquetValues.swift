/// A value of a column, before it is known what it stands for.
enum ParquetValue {
    case boolean(Bool)
    case integer(Int64)
    case float(Float)
    case double(Double)
    case bytes(ArraySlice<UInt8>)

    /// A number from its bits.
    init(_ type: ParquetType, bits: UInt64) {
        switch type {
        case .float: self = .float(Float(bitPattern: UInt32(truncatingIfNeeded: bits)))
        case .double: self = .double(Double(bitPattern: bits))
        case .int32: self = .integer(Int64(Int32(truncatingIfNeeded: bits)))
        default: self = .integer(Int64(bitPattern: bits))
        }
    }
}

/// The values of a page, nulls left out, in one of the format's encodings (apache/parquet-format, `Encodings.md`).
protocol ParquetValues {
    /// The next value.
    ///
    /// - Throws: `damaged` behind the last.
    mutating func next() throws(ReadingFault) -> ParquetValue
}

/// Values as they are, one behind the other; not for truth values, which share bytes.
struct PlainValues: ParquetValues {
    let type: ParquetType
    private(set) var input: ByteReader

    init(_ type: ParquetType, _ input: ByteReader) { (self.type, self.input) = (type, input) }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        switch type {
        case .boolean: throw .damaged
        case .int32, .float: ParquetValue(type, bits: try input.number(ofBytes: 4))
        case .int64, .double: ParquetValue(type, bits: try input.number(ofBytes: 8))
        case .int96: .bytes(try input.part(12).slice)
        case .fixed(let width): .bytes(try input.part(width).slice)
        case .bytes: .bytes(try input.part(Int(try input.number(ofBytes: 4))).slice)
        }
    }
}

/// Values that were listed before, by their places in that list.
struct ListedValues: ParquetValues {
    let dictionary: ParquetDictionary
    private var places: RunReader

    init(_ dictionary: ParquetDictionary, _ input: ByteReader) throws(ReadingFault) {
        var input = input
        self.dictionary = dictionary
        let width = Int(try input.byte())
        guard width <= 32 else { throw .damaged }
        places = RunReader(input, width: width)
    }

    mutating func next() throws(ReadingFault) -> ParquetValue { try dictionary.value(at: try places.next()) }
}

/// The values that a column lists before its pages.
struct ParquetDictionary {
    private let type: ParquetType
    private let page: ByteReader
    /// Where each value begins, counted from the start of the page.
    private var starts: [UInt32] = []

    init(_ type: ParquetType, _ page: ByteReader, count: Int) throws(ReadingFault) {
        (self.type, self.page) = (type, page)
        var values = PlainValues(type, page)
        while starts.count < count {
            starts.append(UInt32(truncatingIfNeeded: page.rest - values.input.rest))
            _ = try values.next()
        }
    }

    func value(at place: Int) throws(ReadingFault) -> ParquetValue {
        guard place < starts.count else { throw .damaged }
        var page = page
        _ = try page.take(Int(starts[place]))
        var values = PlainValues(type, page)
        return try values.next()
    }
}

/// Truth values in runs, or each as a bit.
struct TruthValues: ParquetValues {
    private var runs: RunReader

    init(_ runs: RunReader) { self.runs = runs }

    mutating func next() throws(ReadingFault) -> ParquetValue { .boolean(try runs.next() != 0) }
}

/// Whole numbers by their differences.
struct DifferenceValues: ParquetValues {
    let type: ParquetType
    private var numbers: DifferenceReader

    init(_ type: ParquetType, _ input: ByteReader) throws(ReadingFault) {
        (self.type, numbers) = (type, try DifferenceReader(input))
    }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        ParquetValue(type, bits: UInt64(bitPattern: try numbers.next()))
    }
}

/// Bytes whose lengths stand before them all.
struct MeasuredValues: ParquetValues {
    private var lengths: DifferenceReader
    private var input: ByteReader

    init(_ input: ByteReader) throws(ReadingFault) {
        lengths = try DifferenceReader(input)
        self.input = try lengths.inputBehind()
    }

    mutating func next() throws(ReadingFault) -> ParquetValue { .bytes(try nextBytes()) }

    fileprivate mutating func nextBytes() throws(ReadingFault) -> ArraySlice<UInt8> {
        try input.part(Int(try lengths.next())).slice
    }
}

/// Bytes that begin as those before them: how far, and what is new.
struct ContinuedValues: ParquetValues {
    private var kept: DifferenceReader
    private var added: MeasuredValues
    private var last: [UInt8] = []

    init(_ input: ByteReader) throws(ReadingFault) {
        kept = try DifferenceReader(input)
        added = try MeasuredValues(try kept.inputBehind())
    }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        let kept = Int(try kept.next())
        guard 0...last.count ~= kept else { throw .damaged }
        last.removeLast(last.count - kept)
        last += try added.nextBytes()
        return .bytes(last[...])
    }
}

/// Values of equal width: first the first byte of each, then the second of each, and so on.
struct ScatteredValues: ParquetValues {
    let type: ParquetType
    private let width: Int
    private let bytes: ArraySlice<UInt8>
    private let count: Int
    private var place = 0

    init(_ type: ParquetType, width: Int, _ input: ByteReader) {
        (self.type, self.width, bytes, count) = (type, width, input.slice, input.rest / width)
    }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        guard place < count else { throw .damaged }
        defer { place += 1 }
        let start = bytes.startIndex + place
        if case .fixed = type { return .bytes((0..<width).map { bytes[start + $0 * count] }[...]) }
        return ParquetValue(type, bits: (0..<width).reduce(0) { $0 | UInt64(bytes[start + $1 * count]) << (8 * $1) })
    }
}
