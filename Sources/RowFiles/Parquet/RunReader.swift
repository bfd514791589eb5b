/// Small numbers in runs of one value, or packed by bits.
struct RunReader {
    private var input: ByteReader
    private let width: Int
    /// How many numbers are left of the run under way.
    private var rest = 0
    /// The run's value; nil where its numbers are packed, the next one at `place`, in bits.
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
        // Of numbers without bits not all writers say how many there are.
        if width == 0 { return 0 }
        while rest == 0 { try begin() }
        rest -= 1
        if let value { return value }
        defer { place += width }
        return Int(try input.bits(width, at: place))
    }

    private mutating func begin() throws(ReadingFault) {
        let head = try input.groupedNumber()
        guard head <= UInt32.max else { throw .damaged }
        if head & 1 == 0 {
            rest = Int(head >> 1)
            value = Int(try input.number(ofBytes: (width + 7) / 8))
        } else {
            rest = Int(head >> 1) * 8
            (value, place) = (nil, input.position * 8)
            // Some writers leave away what would fill the last run up.
            _ = try input.take(min(rest / 8 * width, input.rest))
        }
    }
}
