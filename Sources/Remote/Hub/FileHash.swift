import Autodidact
import Foundation

/// The hashes by which a hub names the content of files.
enum FileHash {
    private static let piece = 4 << 20

    /// Whether a file's content has the hash that a hub states: SHA-256 for large files, the name that git gives it for others.
    ///
    /// - Returns: The hash that was found, in lower-case hexadecimal.
    /// - Throws: `CancellationError`, or Foundation's error if the file cannot be read.
    static func hash(of file: URL, like stated: String) throws -> String {
        stated.utf8.count == 64 ? try sha256(of: file) : gitBlob([UInt8](try Data(contentsOf: file)))
    }

    /// SHA-256.
    ///
    /// - Parameter tell: Called with the size of each chunk that was read.
    static func sha256(of file: URL, tell: (Int) -> Void = { _ in }) throws -> String {
        let handle = try FileHandle(forReadingFrom: file)
        defer { try? handle.close() }  // Nothing was written, so nothing is lost.
        return try ContentHash.hexadecimal { () throws -> [UInt8]? in
            try Task.checkCancellation()
            let bytes = try handle.read(upToCount: piece).map { [UInt8]($0) }
            tell(bytes?.count ?? 0)
            return bytes
        }
    }

    /// The git blob id of this content: the SHA-1 (FIPS 180-4) of its length and its bytes.
    static func gitBlob(_ content: [UInt8]) -> String {
        var message = Array("blob \(content.count)\0".utf8) + content
        let bits = UInt64(message.count) * 8
        message.append(0x80)
        message += [UInt8](repeating: 0, count: (120 - message.count % 64) % 64)
        for shift in stride(from: 56, through: 0, by: -8) { message.append(UInt8(truncatingIfNeeded: bits >> UInt64(shift))) }
        var state: [UInt32] = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476, 0xC3D2_E1F0]
        var words = [UInt32](repeating: 0, count: 80)
        for block in stride(from: 0, to: message.count, by: 64) {
            for i in 0..<16 {
                let at = block + 4 * i
                words[i] =
                    UInt32(message[at]) << 24 | UInt32(message[at + 1]) << 16 | UInt32(message[at + 2]) << 8 | UInt32(message[at + 3])
            }
            for i in 16..<80 { words[i] = rotated(words[i - 3] ^ words[i - 8] ^ words[i - 14] ^ words[i - 16], by: 1) }
            var (a, b, c, d, e) = (state[0], state[1], state[2], state[3], state[4])
            for i in 0..<80 {
                let (mixed, constant): (UInt32, UInt32) =
                    switch i {
                    case ..<20: (b & c | ~b & d, 0x5A82_7999)
                    case ..<40: (b ^ c ^ d, 0x6ED9_EBA1)
                    case ..<60: (b & c | b & d | c & d, 0x8F1B_BCDC)
                    default: (b ^ c ^ d, 0xCA62_C1D6)
                    }
                (a, b, c, d, e) = (rotated(a, by: 5) &+ mixed &+ e &+ constant &+ words[i], a, rotated(b, by: 30), c, d)
            }
            for (i, value) in [a, b, c, d, e].enumerated() { state[i] &+= value }
        }
        return state.map { value in
            let digits = String(value, radix: 16)
            return String(repeating: "0", count: 8 - digits.count) + digits
        }.joined()
    }

    private static func rotated(_ value: UInt32, by count: UInt32) -> UInt32 { value << count | value >> (32 - count) }
}
