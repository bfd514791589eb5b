import CSystemZlib

/// Deflate compression, decompression and CRC-32 by the system's zlib.
///
/// No other file calls that library.
package enum Zlib {
    /// The framing of compressed data.
    package enum Format {
        /// One raw deflate stream (RFC 1951), as in a zip archive. Bytes after its end are ignored.
        case deflate
        /// One or more gzip members (RFC 1952), each checked against its CRC-32 and length. Zeros may follow the last.
        case gzip
    }

    /// The size of the chunks that `inflate` passes on, unless the caller sets another.
    static let chunkSize = 1 << 20

    /// Returns the decompressed data.
    ///
    /// - Throws: `tooLarge` if it has more than `most` bytes, and the faults of `inflate`.
    static func inflated(_ input: ArraySlice<UInt8>, as format: Format, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        var output: [UInt8] = []
        let isWhole = try inflate(input, as: format, chunkSize: min(max(most, 0), chunkSize) + 1) { chunk in
            guard chunk.count <= most - output.count else { return false }
            output += chunk
            return true
        }
        guard isWhole else { throw .tooLarge }
        return output
    }

    /// Passes the decompressed data to `take` in full chunks and a last shorter one, until `take` returns false.
    ///
    /// - Returns: Whether `take` accepted all of it.
    /// - Throws: `damaged` if the input is invalid or truncated, `missingLibrary` if zlib cannot be loaded.
    static func inflate(
        _ input: ArraySlice<UInt8>, as format: Format, chunkSize: Int = chunkSize, take: (ArraySlice<UInt8>) -> Bool
    ) throws(ReadingFault) -> Bool {
        try requireLibrary()
        guard let stream = unsafe czl_open(format == .gzip) else { throw .unsupported("cannot be decompressed for lack of memory") }
        defer { unsafe czl_close(stream) }
        var (rest, chunk, filled) = (input, [UInt8](repeating: 0, count: chunkSize), 0)
        while true {
            let step = unsafe rest.withUnsafeBytes { input in
                unsafe chunk.withUnsafeMutableBytes { output in
                    unsafe czl_inflate(stream, input.baseAddress, input.count, output.baseAddress?.advanced(by: filled), chunkSize - filled)
                }
            }
            // There is always room for output, so a step without progress has run out of input.
            guard !step.failed, step.ended || step.read > 0 || step.written > 0 else { throw .damaged }
            (rest, filled) = (rest.dropFirst(step.read), filled + step.written)
            // Tapes and some disks pad the last block of a file with zeros.
            if step.ended, format == .deflate || rest.allSatisfy({ $0 == 0 }) { return filled == 0 || take(chunk[..<filled]) }
            guard filled == chunkSize else { continue }
            guard take(chunk[...]) else { return false }
            filled = 0
        }
    }

    /// Returns the compressed data, and the CRC-32 of the input; nil if zlib cannot be loaded, memory runs out, or the input has 4 GiB.
    package static func deflated(_ input: [UInt8], as format: Format) -> (bytes: [UInt8], checksum: UInt32)? {
        // Data that cannot be compressed grows by less than an eighth.
        var output = [UInt8](repeating: 0, count: input.count + input.count / 8 + 128)
        let size = unsafe input.withUnsafeBytes { input in
            unsafe output.withUnsafeMutableBytes { output in
                unsafe czl_deflate(format == .gzip, input.baseAddress, input.count, output.baseAddress, output.count)
            }
        }
        guard size > 0 else { return nil }
        return (Array(output[..<size]), unsafe input.withUnsafeBytes { unsafe czl_crc32($0.baseAddress, $0.count) })
    }

    /// Returns the CRC-32 of some bytes.
    static func crc32(_ bytes: ArraySlice<UInt8>) throws(ReadingFault) -> UInt32 {
        try requireLibrary()
        return unsafe bytes.withUnsafeBytes { unsafe czl_crc32($0.baseAddress, $0.count) }
    }

    /// The reason why zlib cannot be used on this machine, with the remedy; nil if it can.
    package static var unavailability: String? {
        guard let reason = unsafe czl_unusable() else { return nil }
        return unsafe String(cString: reason)
    }

    private static func requireLibrary() throws(ReadingFault) {
        if let unavailability { throw .missingLibrary(unavailability) }
    }
}
