/// A decoder of LZ4's block format, which Parquet calls LZ4_RAW (lz4/lz4, `lz4_Block_format.md`).
enum LZ4 {
    /// Returns the decompressed data, which may have at most `most` bytes.
    static func decompressed(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, LZ77Output(atMost: most))
        while true {
            let head = Int(try input.byte())
            try output.add(try input.part(try length(head >> 4, &input)).slice)
            // The last sequence has no match.
            if input.rest == 0 { return output.bytes }
            let distance = Int(try input.number(ofBytes: 2))
            try output.addMatch(try length(head & 15, &input) + 4, from: distance)
        }
    }

    /// Reads a length of four bits; if it is 15, the next bytes are added, up to the first below 255.
    private static func length(_ short: Int, _ input: inout ByteReader) throws(ReadingFault) -> Int {
        var length = short
        while short == 15 {
            let more = Int(try input.byte())
            length += more
            if more < 255 { break }
        }
        return length
    }
}
