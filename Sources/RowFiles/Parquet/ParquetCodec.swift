/// How the pages of a column are packed; the format's own numbers.
enum ParquetCodec: Int {
    case none, snappy, gzip, lzo, brotli, lz4, zstd, lz4Raw

    /// What a page has when it is unpacked, of which the file says how many bytes that are.
    func unpacked(_ packed: ByteReader, size: Int) throws(ReadingFault) -> ByteReader {
        if self == .none { return packed }
        if size == 0 { return ByteReader([]) }
        guard size > 0 else { throw .damaged }
        let bytes: [UInt8]
        do throws(ReadingFault) {
            switch self {
            case .snappy: bytes = try Snappy.unpacked(packed, atMost: size)
            case .gzip: bytes = try Zlib.inflated(packed.slice, as: .gzip, atMost: size)
            case .zstd: bytes = try Zstandard.unpacked(packed, atMost: size)
            case .lz4Raw: bytes = try LZ4.unpacked(packed, atMost: size)
            default: throw .unsupported("is compressed by \("\(self)".uppercased()); SNAPPY, GZIP, ZSTD and LZ4_RAW are read")
            }
        } catch {
            // More than the page says it has.
            throw error == .tooLarge ? .damaged : error
        }
        guard bytes.count == size else { throw .damaged }
        return ByteReader(bytes)
    }
}
