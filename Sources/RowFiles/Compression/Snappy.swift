/// Snappy without frames, as Parquet has it (google/snappy, `format_description.txt`).
enum Snappy {
    /// What was packed, of at most so many bytes.
    static func unpacked(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var (input, output) = (packed, UnpackedBytes(atMost: most))
        // The size is said outside too, and held against what comes.
        _ = try input.groupedNumber()
        while input.rest > 0 {
            let head = Int(try input.byte())
            switch head & 3 {
            case 0:
                let short = head >> 2
                let count = short < 60 ? short : Int(try input.number(ofBytes: short - 59))
                try output.add(try input.part(count + 1).slice)
            case 1: try output.addAgain(head >> 2 & 7 + 4, from: (head >> 5) << 8 | Int(try input.byte()))
            case 2: try output.addAgain(head >> 2 + 1, from: Int(try input.number(ofBytes: 2)))
            default: try output.addAgain(head >> 2 + 1, from: Int(try input.number(ofBytes: 4)))
            }
        }
        return output.bytes
    }
}
