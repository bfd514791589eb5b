import CSystemZstd

/// Zstandard decompression (RFC 8878) by the system's libzstd, which no other file calls.
enum Zstandard {
    /// Returns the decompressed data, which may have at most `most` bytes.
    static func decompressed(_ packed: ByteReader, atMost most: Int) throws(ReadingFault) -> [UInt8] {
        if let reason = unsafe cz_unusable() { throw .missingLibrary(unsafe String(cString: reason)) }
        let input = packed.slice
        var isWhole = true
        // Memory that nothing is written to costs nothing, whatever size a file states.
        let output = unsafe [UInt8](unsafeUninitializedCapacity: most) { output, count in
            let written = unsafe input.withUnsafeBytes { unsafe cz_unpack(output.baseAddress, most, $0.baseAddress, $0.count) }
            (isWhole, count) = (written >= 0, max(0, written))
        }
        guard isWhole else { throw .damaged }
        return output
    }
}
