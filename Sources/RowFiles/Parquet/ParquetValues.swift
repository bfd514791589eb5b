/// A value of a physical type, before its logical type is applied.
enum ParquetValue {
    case boolean(Bool)
    case integer(Int64)
    case float(Float)
    case double(Double)
    case bytes(ArraySlice<UInt8>)

    /// A number from its bits.
    init(_ type: ParquetPhysicalType, bits: UInt64) {
        switch type {
        case .float: self = .float(Float(bitPattern: UInt32(truncatingIfNeeded: bits)))
        case .double: self = .double(Double(bitPattern: bits))
        case .int32: self = .integer(Int64(Int32(truncatingIfNeeded: bits)))
        default: self = .integer(Int64(bitPattern: bits))
        }
    }
}

/// The supported encodings, by the format's numbers.
enum ParquetEncoding: Int {
    case plain = 0
    case plainDictionary = 2
    case rle = 3
    case deltaBinaryPacked = 5
    case deltaLengthByteArray = 6
    case deltaByteArray = 7
    case rleDictionary = 8
    case byteStreamSplit = 9
}

/// A decoder of a page's non-null values in one of the format's encodings (apache/parquet-format, `Encodings.md`).
protocol ParquetValues {
    /// The next value.
    ///
    /// - Throws: `damaged` after the last.
    mutating func next() throws(ReadingFault) -> ParquetValue
}

/// The encoding PLAIN, except for Booleans, which are bit-packed.
struct PlainValues: ParquetValues {
    let type: ParquetPhysicalType
    private(set) var input: ByteReader

    init(_ type: ParquetPhysicalType, _ input: ByteReader) { (self.type, self.input) = (type, input) }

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

/// The encodings RLE_DICTIONARY and PLAIN_DICTIONARY: indices into the dictionary page.
struct RLEDictionary: ParquetValues {
    let dictionary: ParquetDictionary
    private var indices: RLEHybridDecoder

    init(_ dictionary: ParquetDictionary, _ input: ByteReader) throws(ReadingFault) {
        var input = input
        self.dictionary = dictionary
        let width = Int(try input.byte())
        guard width <= 32 else { throw .damaged }
        indices = RLEHybridDecoder(input, width: width)
    }

    mutating func next() throws(ReadingFault) -> ParquetValue { try dictionary.value(at: try indices.next()) }
}

/// The values of a dictionary page.
struct ParquetDictionary {
    private let type: ParquetPhysicalType
    private let page: ByteReader
    /// The offset of each value in the page.
    private var starts: [UInt32] = []

    init(_ type: ParquetPhysicalType, _ page: ByteReader, count: Int) throws(ReadingFault) {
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

/// Booleans in the encoding RLE or PLAIN.
struct BooleanValues: ParquetValues {
    private var runs: RLEHybridDecoder

    init(_ runs: RLEHybridDecoder) { self.runs = runs }

    mutating func next() throws(ReadingFault) -> ParquetValue { .boolean(try runs.next() != 0) }
}

/// The encoding DELTA_BINARY_PACKED, for integers.
struct DeltaBinaryPacked: ParquetValues {
    let type: ParquetPhysicalType
    private var numbers: DeltaDecoder

    init(_ type: ParquetPhysicalType, _ input: ByteReader) throws(ReadingFault) {
        (self.type, numbers) = (type, try DeltaDecoder(input))
    }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        ParquetValue(type, bits: UInt64(bitPattern: try numbers.next()))
    }
}

/// The encoding DELTA_LENGTH_BYTE_ARRAY: all lengths, then all bytes.
struct DeltaLengthByteArray: ParquetValues {
    private var lengths: DeltaDecoder
    private var input: ByteReader

    init(_ input: ByteReader) throws(ReadingFault) {
        lengths = try DeltaDecoder(input)
        self.input = try lengths.remainingInput()
    }

    mutating func next() throws(ReadingFault) -> ParquetValue { .bytes(try nextBytes()) }

    fileprivate mutating func nextBytes() throws(ReadingFault) -> ArraySlice<UInt8> {
        try input.part(Int(try lengths.next())).slice
    }
}

/// The encoding DELTA_BYTE_ARRAY: for each value, the length of the prefix that it shares with the previous one, and its suffix.
struct DeltaByteArray: ParquetValues {
    private var prefixLengths: DeltaDecoder
    private var suffixes: DeltaLengthByteArray
    private var last: [UInt8] = []

    init(_ input: ByteReader) throws(ReadingFault) {
        prefixLengths = try DeltaDecoder(input)
        suffixes = try DeltaLengthByteArray(try prefixLengths.remainingInput())
    }

    mutating func next() throws(ReadingFault) -> ParquetValue {
        let shared = Int(try prefixLengths.next())
        guard 0...last.count ~= shared else { throw .damaged }
        last.removeLast(last.count - shared)
        last += try suffixes.nextBytes()
        return .bytes(last[...])
    }
}

/// The encoding BYTE_STREAM_SPLIT: the first byte of every value, then the second of every value, and so on.
struct ByteStreamSplit: ParquetValues {
    let type: ParquetPhysicalType
    private let width: Int
    private let bytes: ArraySlice<UInt8>
    private let count: Int
    private var place = 0

    init(_ type: ParquetPhysicalType, width: Int, _ input: ByteReader) {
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
