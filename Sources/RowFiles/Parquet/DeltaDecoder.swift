/// A decoder of DELTA_BINARY_PACKED integers: blocks of deltas, which are bit-packed in miniblocks of their own widths.
struct DeltaDecoder {
    private var input: ByteReader
    private let valuesPerMiniblock: Int
    private let miniblocksPerBlock: Int
    /// How many numbers are left.
    private var rest: Int
    private var last: Int64
    private var isFirst = true
    /// The current block's minimum delta, and the bit widths of its remaining miniblocks.
    private var minDelta: Int64 = 0
    private var widths: ArraySlice<UInt8> = []
    /// The current miniblock's number of remaining deltas, their bit width, and the bit offset of the next one.
    private var restOfMiniblock = 0
    private var width = 0
    private var place = 0

    init(_ input: ByteReader) throws(ReadingFault) {
        self.input = input
        let (size, blocks, count) = (try self.input.varint(), try self.input.varint(), try self.input.varint())
        guard 1...(1 << 20) ~= size, 1...size ~= blocks, size % blocks == 0, size / blocks % 8 == 0, count <= UInt32.max else {
            throw .damaged
        }
        (valuesPerMiniblock, miniblocksPerBlock, rest) = (Int(size / blocks), Int(blocks), Int(count))
        last = try self.input.zigzagVarint()
    }

    mutating func next() throws(ReadingFault) -> Int64 {
        guard rest > 0 else { throw .damaged }
        rest -= 1
        if isFirst {
            isFirst = false
            return last
        }
        if restOfMiniblock == 0 { try begin() }
        restOfMiniblock -= 1
        // Writers let differences overflow, and sums come back the same way.
        last = last &+ minDelta &+ Int64(bitPattern: try input.bits(width, at: place))
        place += width
        return last
    }

    /// Moves to the next miniblock.
    private mutating func begin() throws(ReadingFault) {
        if widths.isEmpty {
            minDelta = try input.zigzagVarint()
            widths = try input.part(miniblocksPerBlock).slice
        }
        width = Int(widths.removeFirst())
        guard width <= 64 else { throw .damaged }
        (restOfMiniblock, place) = (valuesPerMiniblock, input.position * 8)
        _ = try input.take(min(valuesPerMiniblock / 8 * width, input.rest))
    }

    /// Returns a reader of the bytes after the integers, none of which may have been read yet.
    func remainingInput() throws(ReadingFault) -> ByteReader {
        var reader = self
        reader.rest -= 1
        while reader.rest > 0 {
            try reader.begin()
            reader.rest -= valuesPerMiniblock
        }
        return reader.input
    }
}
