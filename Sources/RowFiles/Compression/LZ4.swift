/// Blocks of LZ4 without frames, as Parquet has them under the name LZ4_RAW (lz4/lz4, `lz4_Block_format.md`).
enum LZ4 {
    /// What was packed, of at most so many bytes.
    static func unpacked(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, UnpackedBytes(atMost: most))
        while true {
            let head = Int(try input.byte())
            try output.add(try input.part(try length(head >> 4, &input)).slice)
            // The last piece repeats nothing.
            if input.rest == 0 { return output.bytes }
            let distance = Int(try input.number(ofBytes: 2))
            try output.addAgain(try length(head & 15, &input) + 4, from: distance)
        }
    }

    /// A length of four bits, to which bytes are added from 15 on, until one is not full.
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
