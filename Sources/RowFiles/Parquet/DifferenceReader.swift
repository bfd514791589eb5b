/// Whole numbers as differences from the number before, packed in small blocks by as many bits as the largest of a block needs.
struct DifferenceReader {
    private var input: ByteReader
    private let numbersOfBlock: Int
    private let blocksOfGroup: Int
    /// How many numbers are left.
    private var rest: Int
    private var last: Int64
    private var isFirst = true
    /// Of the group under way: the least difference, and the bits of the blocks to come.
    private var least: Int64 = 0
    private var widths: ArraySlice<UInt8> = []
    /// Of the block under way: the differences that are left, their bits, and where the next one stands, in bits.
    private var restOfBlock = 0
    private var width = 0
    private var place = 0

    init(_ input: ByteReader) throws(ReadingFault) {
        self.input = input
        let (size, blocks, count) = (try self.input.groupedNumber(), try self.input.groupedNumber(), try self.input.groupedNumber())
        guard 1...(1 << 20) ~= size, 1...size ~= blocks, size % blocks == 0, size / blocks % 8 == 0, count <= UInt32.max else {
            throw .damaged
        }
        (numbersOfBlock, blocksOfGroup, rest) = (Int(size / blocks), Int(blocks), Int(count))
        last = try self.input.signedNumber()
    }

    mutating func next() throws(ReadingFault) -> Int64 {
        guard rest > 0 else { throw .damaged }
        rest -= 1
        if isFirst {
            isFirst = false
            return last
        }
        if restOfBlock == 0 { try begin() }
        restOfBlock -= 1
        // Writers let differences overflow, and sums come back the same way.
        last = last &+ least &+ Int64(bitPattern: try input.bits(width, at: place))
        place += width
        return last
    }

    /// Goes on to the next block.
    private mutating func begin() throws(ReadingFault) {
        if widths.isEmpty {
            least = try input.signedNumber()
            widths = try input.part(blocksOfGroup).slice
        }
        width = Int(widths.removeFirst())
        guard width <= 64 else { throw .damaged }
        (restOfBlock, place) = (numbersOfBlock, input.position * 8)
        _ = try input.take(min(numbersOfBlock / 8 * width, input.rest))
    }

    /// What stands behind the numbers, of which none was read yet.
    func inputBehind() throws(ReadingFault) -> ByteReader {
        var reader = self
        reader.rest -= 1
        while reader.rest > 0 {
            try reader.begin()
            reader.rest -= numbersOfBlock
        }
        return reader.input
    }
}
