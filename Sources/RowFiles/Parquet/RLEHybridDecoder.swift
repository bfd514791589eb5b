/// A decoder of the RLE/bit-packing hybrid, which holds levels and dictionary indices.
struct RLEHybridDecoder {
    private var input: ByteReader
    private let width: Int
    /// The number of values left in the current run.
    private var rest = 0
    /// The value of an RLE run; nil in a bit-packed run, whose next value is at the bit offset `place`.
    private var value: Int?
    private var place = 0

    /// Numbers of `width` bits, at most 32.
    init(_ input: ByteReader, width: Int) { (self.input, self.width) = (input, width) }

    /// Numbers that are packed without runs.
    init(packed input: ByteReader, width: Int) {
        self.init(input, width: width)
        (rest, place) = (.max, input.position * 8)
    }

    mutating func next() throws(ReadingFault) -> Int {
        // For a width of 0, not all writers state the lengths of runs.
        if width == 0 { return 0 }
        while rest == 0 { try begin() }
        rest -= 1
        if let value { return value }
        defer { place += width }
        return Int(try input.bits(width, at: place))
    }

    private mutating func begin() throws(ReadingFault) {
        let head = try input.varint()
        guard head <= UInt32.max else { throw .damaged }
        if head & 1 == 0 {
            rest = Int(head >> 1)
            value = Int(try input.number(ofBytes: (width + 7) / 8))
        } else {
            rest = Int(head >> 1) * 8
            (value, place) = (nil, input.position * 8)
            // Some writers omit the padding of the last run.
            _ = try input.take(min(rest / 8 * width, input.rest))
        }
    }
}
