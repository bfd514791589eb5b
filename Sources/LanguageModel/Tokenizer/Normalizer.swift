import Foundation
package import Texts

/// The normalisation of a text before it is split into words.
struct Normalizer: Hashable, Sendable {
    /// One change of the text.
    enum Step: Hashable, Sendable {
        /// Characters are composed (NFC).
        case nfc
        /// A text that is not empty gets this at its front.
        case prepend(String)
        /// Every occurrence of the first text becomes the second.
        case replace(String, by: String)
    }

    /// The changes, in order.
    let steps: [Step]

    /// The normalised text in UTF-8.
    func apply(_ text: String) -> [UInt8] {
        var bytes = Array(text.utf8)
        for step in steps {
            switch step {
            case .nfc:
                // Characters below U+0300 are already composed; the first byte of a later one is 0xCC or more.
                guard bytes.contains(where: { $0 >= 0xCC }) else { continue }
                bytes = Array(String(decoding: bytes, as: UTF8.self).precomposedStringWithCanonicalMapping.utf8)
            case .prepend(let front): if !bytes.isEmpty { bytes = Array(front.utf8) + bytes }
            case .replace(let old, let new): bytes = bytes.replacing(Array(old.utf8), by: Array(new.utf8))
            }
        }
        return bytes
    }
}

extension Normalizer {
    private static let supported = "NFC, Prepend, Replace of a String, or a Sequence of these"

    /// Reads the `normalizer` of a `tokenizer.json`.
    init(json: JSONValue, file: String) throws(TokenizerError) {
        guard json != .null else {
            steps = []
            return
        }
        let parts = json["type"]?.string == "Sequence" ? json["normalizers"]?.array : [json]
        guard let parts else { throw .malformed(file: file, field: "normalizer.normalizers", reason: "it must be a list") }
        var steps: [Step] = []
        for part in parts {
            switch part["type"]?.string {
            case "NFC": steps.append(.nfc)
            case "Prepend":
                guard let front = part["prepend"]?.string else {
                    throw .malformed(file: file, field: "normalizer.Prepend.prepend", reason: "it must be a string")
                }
                steps.append(.prepend(front))
            case "Replace":
                let (old, new) = try Self.replacement(part, field: "normalizer.Replace", file: file)
                steps.append(.replace(old, by: new))
            case let type:
                throw .unsupported(file: file, field: "normalizer.type", found: type ?? part.kind, supported: Self.supported)
            }
        }
        self.steps = steps
        try Self.requireBounded(steps, file: file)
    }

    /// Refuses steps that could make a text more than so many times as long, and so take any amount of memory.
    private static func requireBounded(_ steps: [Step], file: String) throws(TokenizerError) {
        var growth = 1
        for step in steps {
            growth = min(growth * growthOf(step), TokenizerError.mostGrowth + 1)
        }
        guard growth <= TokenizerError.mostGrowth else { throw .growth(file: file, field: "normalizer") }
    }

    /// How many times as long a step can make a text that is not empty.
    private static func growthOf(_ step: Step) -> Int {
        switch step {
        case .nfc: 1
        case .prepend(let front): 1 + front.utf8.count
        case .replace(let old, let new): growth(replacing: old, by: new)
        }
    }

    /// How many times as long a replacement can make a text.
    static func growth(replacing old: String, by new: String) -> Int { max(1, (new.utf8.count + old.utf8.count - 1) / old.utf8.count) }

    /// The texts of a part called `Replace`, which is a normalizer and a decoder under one name.
    static func replacement(_ part: JSONValue, field: String, file: String) throws(TokenizerError) -> (old: String, new: String) {
        guard let old = part["pattern"]?["String"]?.string, !old.isEmpty else {
            throw .unsupported(
                file: file, field: "\(field).pattern", found: part["pattern"]?["Regex"]?.string ?? "a pattern that is not a String",
                supported: "a String that is not empty")
        }
        guard let new = part["content"]?.string else {
            throw .malformed(file: file, field: "\(field).content", reason: "it must be a string")
        }
        return (old, new)
    }
}

extension [UInt8] {
    /// These bytes with every occurrence of `old`, found from the left, replaced by `new`.
    func replacing(_ old: [UInt8], by new: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(count + count / 4)
        var index = 0
        while index < count {
            if self[index] == old[0], old.count == 1 || self[index...].starts(with: old) {
                result += new
                index += old.count
            } else {
                result.append(self[index])
                index += 1
            }
        }
        return result
    }
}

/// How sentencepiece tokenizers cut text: spaces become a visible mark, and words begin with it (`Metaspace`).
package struct Metaspace: Hashable, Sendable {
    /// Which texts get a mark in front if they do not begin with one.
    package enum PrependScheme: String, Hashable, Sendable { case first, always, never }

    /// The mark, "▁".
    package let mark: String
    package let front: PrependScheme
    /// Whether each mark begins a word of its own; otherwise the whole text is one word.
    package let splits: Bool

    /// The text with its marks; `isStart` says whether it begins the whole text.
    func apply(_ text: [UInt8], isStart: Bool) -> [UInt8] {
        let mark = Array(mark.utf8)
        let marked = text.replacing([UInt8(ascii: " ")], by: mark)
        guard front == .always || front == .first && isStart, !marked.starts(with: mark) else { return marked }
        return mark + marked
    }
}

extension Metaspace {
    /// Reads a part called `Metaspace`, which is a pre-tokenizer and a decoder under one name.
    package init(json: JSONValue, field: String, file: String) throws(TokenizerError) {
        guard let mark = json["replacement"]?.string, mark.unicodeScalars.count == 1 else {
            throw .malformed(file: file, field: "\(field).replacement", reason: "it must be one character")
        }
        // Older files say add_prefix_space, which is either always or never.
        let scheme = json["prepend_scheme"]?.string ?? (json["add_prefix_space"]?.bool == false ? "never" : "always")
        guard let front = PrependScheme(rawValue: scheme) else {
            throw .unsupported(file: file, field: "\(field).prepend_scheme", found: scheme, supported: "first, always, never")
        }
        self.init(mark: mark, front: front, splits: json["split"]?.bool ?? true)
    }
}

/// A token's text, compared byte by byte.
///
/// Swift's own comparison takes "é" for "e" followed by U+0301, but a vocabulary may hold both as different tokens.
package struct Spelling: Hashable, Sendable {
    let text: String

    package init(_ text: String) {
        self.text = text
    }

    package static func == (left: Spelling, right: Spelling) -> Bool {
        left.text.utf8.elementsEqual(right.text.utf8)
    }

    package func hash(into hasher: inout Hasher) {
        // First a sum: one call of the hasher for each text instead of one for each byte.
        hasher.combine(FNV1a.sum(of: text.utf8))
    }
}

/// The 64-bit FNV-1a hash: quick and not cryptographic, enough to distinguish texts and files.
enum FNV1a {
    static let start: UInt64 = 0xCBF2_9CE4_8422_2325

    /// The hash of some bytes; `before` is the hash of the bytes that precede them.
    static func sum(of bytes: some Sequence<UInt8>, after before: UInt64 = start) -> UInt64 {
        var sum = before
        for byte in bytes { sum = (sum ^ UInt64(byte)) &* 0x100_0000_01B3 }
        return sum
    }
}

/// The printable character that stands for each byte in the files of byte-level tokenizers (from GPT-2).
///
/// Printable Latin-1 bytes stand for themselves; the 68 others for U+0100 and up, in order. So a space is "Ġ".
enum ByteAlphabet {
    /// The character of each byte.
    static let characters: [Unicode.Scalar] = {
        var spare: UInt32 = 0x100
        return (0...255).map { byte in
            switch byte {
            case 0x21...0x7E, 0xA1...0xAC, 0xAE...0xFF: return Unicode.Scalar(UInt8(byte))
            default:
                defer { spare += 1 }
                return Unicode.Scalar(spare) ?? "?"
            }
        }
    }()

    /// All bytes in the order of their characters: the order in which trainers number them.
    static let sortedBytes: [UInt8] = (0...255).sorted { characters[Int($0)] < characters[Int($1)] }

    private static let byteOfCharacter = Dictionary(uniqueKeysWithValues: zip(characters, 0...UInt8.max))

    /// The bytes that a token's spelling stands for; `nil` if a character is not in the alphabet.
    static func bytes(of spelling: String) -> [UInt8]? {
        var bytes: [UInt8] = []
        for scalar in spelling.unicodeScalars {
            guard let byte = byteOfCharacter[scalar] else { return nil }
            bytes.append(byte)
        }
        return bytes
    }

    /// The spelling of `bytes`.
    static func spelling(of bytes: some Sequence<UInt8>) -> String {
        var spelling = String.UnicodeScalarView()
        for byte in bytes { spelling.append(characters[Int(byte)]) }
        return String(spelling)
    }
}
