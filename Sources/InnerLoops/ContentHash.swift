import CDigest

/// SHA-256 digests that identify content: problems, weights and artifacts.
public enum ContentHash {
    /// The digest, 32 bytes.
    public static func digest(of bytes: some Sequence<UInt8>) -> [UInt8] {
        var hash = SHA256()
        hash.add(bytes)
        return hash.digest()
    }

    /// The digest in lower-case hexadecimal.
    public static func hexadecimal(of bytes: some Sequence<UInt8>) -> String {
        hexadecimal(digest(of: bytes))
    }

    /// The digest, in lower-case hexadecimal, of the chunks that `next` returns until one is empty or nil.
    public static func hexadecimal<Failure: Error>(ofPieces next: () throws(Failure) -> [UInt8]?) throws(Failure) -> String {
        var hash = SHA256()
        while let piece = try next(), !piece.isEmpty { hash.add(piece) }
        return hexadecimal(hash.digest())
    }

    private static func hexadecimal(_ digest: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(decoding: digest.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }

    /// The digest of a text's UTF-8.
    public static func hexadecimal(of text: String) -> String {
        hexadecimal(of: text.utf8)
    }
}

/// An incremental SHA-256 computation.
private struct SHA256 {
    private var hash = cd_sha256()

    init() { unsafe cd_sha256_begin(&hash) }

    /// Adds bytes, without a copy if they are contiguous.
    mutating func add(_ bytes: some Sequence<UInt8>) {
        let isAdded: Bool? = bytes.withContiguousStorageIfAvailable { buffer in
            if let start = buffer.baseAddress { unsafe cd_sha256_add(&hash, start, buffer.count) }
            return true
        }
        if isAdded == nil { add(Array(bytes)) }
    }

    /// Finalises the computation and returns the 32 bytes.
    mutating func digest() -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        unsafe cd_sha256_end(&hash, &digest)
        return digest
    }
}
