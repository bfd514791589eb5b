/// The compression codec of a column chunk, by the format's numbers.
enum ParquetCodec: Int {
    case none, snappy, gzip, lzo, brotli, lz4, zstd, lz4Raw

    /// Decompresses a page whose header states its uncompressed size.
    func decompressed(_ packed: ByteReader, size: Int) throws(ReadingFault) -> ByteReader {
        if self == .none { return packed }
        if size == 0 { return ByteReader([]) }
        guard size > 0 else { throw .damaged }
        let bytes: [UInt8]
        do throws(ReadingFault) {
            switch self {
            case .snappy: bytes = try Snappy.decompressed(packed, atMost: size)
            case .gzip: bytes = try Zlib.inflated(packed.slice, as: .gzip, atMost: size)
            case .zstd: bytes = try Zstandard.decompressed(packed, atMost: size)
            case .lz4Raw: bytes = try LZ4.decompressed(packed, atMost: size)
            default: throw .unsupported("is compressed by \("\(self)".uppercased()); SNAPPY, GZIP, ZSTD and LZ4_RAW are supported")
            }
        } catch {
            // The page is larger than its header states.
            throw error == .tooLarge ? .damaged : error
        }
        guard bytes.count == size else { throw .damaged }
        return ByteReader(bytes)
    }
}
