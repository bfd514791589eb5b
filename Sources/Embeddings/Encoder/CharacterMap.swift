import Foundation
import LanguageModel
import Texts

/// SentencePiece's precompiled normalisation: a double-array trie (darts-clone) from characters to their replacements.
struct CharacterMap: Sendable {
    private let units: [UInt32]
    /// The replacements, each ended by a zero byte.
    private let replacements: [UInt8]

    /// Reads a normalizer called `Precompiled`: in base64, the trie's size in bytes, the trie and the replacements.
    init(json: JSONValue, file: String) throws(TokenizerError) {
        let field = "normalizer.precompiled_charsmap"
        let bytes = json["precompiled_charsmap"]?.string.flatMap { Data(base64Encoded: $0) }.map { [UInt8]($0) } ?? []
        func unit(at start: Int) -> UInt32 { bytes[start..<start + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) } }
        guard bytes.count >= 8, case let size = Int(unit(at: 0)), size % 4 == 0, 4...bytes.count - 4 ~= size else {
            throw .malformed(file: file, field: field, reason: "it must be a character map of SentencePiece in base64")
        }
        units = stride(from: 4, through: size, by: 4).map(unit)
        replacements = Array(bytes[(4 + size)...])
        guard replacements.split(separator: 0).allSatisfy({ $0.count <= TokenizerError.mostGrowth }) else {
            throw .growth(file: file, field: field)
        }
    }

    /// Returns the normalised text.
    ///
    /// Like the `tokenizers` library, and unlike SentencePiece, it replaces a whole grapheme of under six bytes by the entry of its
    /// shortest prefix.
    func apply(_ text: String) -> String {
        var bytes: [UInt8] = []
        for grapheme in text {
            if grapheme.utf8.count < 6, let replacement = replacement(of: grapheme.utf8) {
                bytes += replacement
                continue
            }
            for scalar in grapheme.unicodeScalars { bytes += replacement(of: scalar.utf8) ?? ArraySlice(scalar.utf8) }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The entry of a key's shortest prefix; nil if there is none, or the trie leads out of its bounds.
    private func replacement(of key: some Sequence<UInt8>) -> ArraySlice<UInt8>? {
        func offset(_ unit: UInt32) -> Int { Int(unit >> 10) << Int((unit & 0x200) >> 6) }
        var node = offset(units[0])
        for byte in key {
            node ^= Int(byte)
            guard byte != 0, node < units.count, units[node] & 0x8000_00FF == byte else { return nil }
            let hasLeaf = units[node] & 0x100 != 0
            node ^= offset(units[node])
            guard hasLeaf else { continue }
            guard node < units.count, case let start = Int(units[node] & 0x7FFF_FFFF), start < replacements.count else { return nil }
            return replacements[start...].prefix { $0 != 0 }
        }
        return nil
    }
}
