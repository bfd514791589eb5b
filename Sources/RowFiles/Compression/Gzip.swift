/// The reader of gzip files (RFC 1952).
enum Gzip {
    /// Whether a file begins with gzip's magic number.
    static func hasMagic(_ bytes: [UInt8]) -> Bool { bytes.starts(with: [0x1F, 0x8B]) }

    /// Returns the content of all members, concatenated as by `gzip -d`; it may have at most `most` bytes.
    static func content(of bytes: [UInt8], atMost most: Int) throws(TableFault) -> [UInt8] {
        do {
            return try Zlib.inflated(bytes[...], as: .gzip, atMost: most)
        } catch {
            switch error {
            case .damaged: throw TableFault(reason: "is compressed by gzip, and damaged or cut off")
            case .tooLarge: throw TableFault(reason: "is compressed by gzip, and holds more than \(most) bytes")
            case .unsupported(let clause): throw TableFault(reason: "is compressed by gzip, and \(clause)")
            case .missingLibrary(let reason): throw TableFault(reason: "is compressed by gzip, but \(reason)", needsLibrary: true)
            }
        }
    }

    /// Whether the content has more than `most` bytes, found without keeping it.
    ///
    /// False if the file cannot be decompressed: `content(of:atMost:)` reports the reason.
    static func exceeds(_ most: Int, _ bytes: [UInt8]) -> Bool {
        // Deflate expands by a factor of at most 1032.
        guard bytes.count > most / 1_032 else { return false }
        var size = 0
        _ = stream(bytes) { chunk in
            size += chunk.count
            return size <= most
        }
        return size > most
    }

    /// Passes the content to `take` in chunks, until that returns false.
    ///
    /// - Returns: Whether the end was reached. False if the file cannot be decompressed: `content(of:atMost:)` reports the reason.
    static func stream(_ bytes: [UInt8], to take: (ArraySlice<UInt8>) -> Bool) -> Bool {
        (try? Zlib.inflate(bytes[...], as: .gzip, take: take)) ?? false
    }
}
