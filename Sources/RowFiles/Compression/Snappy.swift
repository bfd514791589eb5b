/// A decoder of Snappy's raw format, which Parquet uses (google/snappy, `format_description.txt`).
enum Snappy {
    /// Returns the decompressed data, which may have at most `most` bytes.
    static func decompressed(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, LZ77Output(atMost: most))
        // The page header states the size too, and the caller checks it.
        _ = try input.varint()
        while input.rest > 0 {
            let head = Int(try input.byte())
            switch head & 3 {
            case 0:
                let short = head >> 2
                let count = short < 60 ? short : Int(try input.number(ofBytes: short - 59))
                try output.add(try input.part(count + 1).slice)
            case 1: try output.addMatch(head >> 2 & 7 + 4, from: (head >> 5) << 8 | Int(try input.byte()))
            case 2: try output.addMatch(head >> 2 + 1, from: Int(try input.number(ofBytes: 2)))
            default: try output.addMatch(head >> 2 + 1, from: Int(try input.number(ofBytes: 4)))
            }
        }
        return output.bytes
    }
}
