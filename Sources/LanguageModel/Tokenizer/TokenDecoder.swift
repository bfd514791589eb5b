import Texts

/// The decoder of a tokenizer, which turns tokens back into text.
enum TokenDecoder: Hashable, Sendable {
    /// Every token is bytes.
    case bytes
    /// The tokens' spellings pass through these steps, and the results are joined.
    case steps([Step])

    /// One change of a list of spellings.
    enum Step: Hashable, Sendable {
        /// Every occurrence of the first text becomes the second.
        case replace(String, by: String)
        /// Runs of tokens such as "<0xE2>" become the text that the bytes spell, or one U+FFFD each.
        case byteFallback
        /// All become one.
        case fuse
        /// At most so many of a character are taken away from either end of each.
        case strip(Unicode.Scalar, start: Int, end: Int)
        /// Space marks become spaces; in the first token they vanish if `dropsFirst`.
        case metaspace(String, dropsFirst: Bool)
    }

    /// The text of spellings under the steps.
    static func text(of spellings: [[UInt8]], _ steps: [Step]) -> String {
        var parts = spellings
        for step in steps {
            switch step {
            case .replace(let old, let new): parts = parts.map { $0.replacing(Array(old.utf8), by: Array(new.utf8)) }
            case .byteFallback: parts = joiningBytes(parts)
            case .fuse: parts = [parts.flatMap(\.self)]
            case .strip(let scalar, let start, let end): parts = parts.map { stripping($0, Array(String(scalar).utf8), start, end) }
            case .metaspace(let mark, let dropsFirst):
                parts = parts.enumerated().map { index, part in
                    part.replacing(Array(mark.utf8), by: index == 0 && dropsFirst ? [] : [UInt8(ascii: " ")])
                }
            }
        }
        return String(decoding: parts.joined(), as: UTF8.self)
    }

    /// The byte that a spelling such as "<0x0A>" stands for.
    static func byte(_ spelling: [UInt8]) -> UInt8? {
        guard spelling.count == 6, spelling.starts(with: Array("<0x".utf8)), spelling[5] == UInt8(ascii: ">") else { return nil }
        return UInt8(String(decoding: spelling[3..<5], as: UTF8.self), radix: 16)
    }

    /// The token of a byte, "<0x0A>" for 10.
    static func spelling(ofByte byte: UInt8) -> String {
        "<0x" + (byte < 0x10 ? "0" : "") + String(byte, radix: 16, uppercase: true) + ">"
    }

    private static func joiningBytes(_ parts: [[UInt8]]) -> [[UInt8]] {
        var joined: [[UInt8]] = []
        var run: [UInt8] = []
        func flush() {
            guard !run.isEmpty else { return }
            let isText = String(validating: run, as: UTF8.self) != nil
            joined += isText ? [run] : run.map { _ in [0xEF, 0xBF, 0xBD] }
            run = []
        }
        for part in parts {
            if let byte = byte(part) {
                run.append(byte)
            } else {
                flush()
                joined.append(part)
            }
        }
        flush()
        return joined
    }

    private static func stripping(_ part: [UInt8], _ character: [UInt8], _ start: Int, _ end: Int) -> [UInt8] {
        var rest = part[...]
        for _ in 0..<start where rest.starts(with: character) { rest = rest.dropFirst(character.count) }
        for _ in 0..<end where rest.reversed().starts(with: character.reversed()) { rest = rest.dropLast(character.count) }
        return Array(rest)
    }
}

extension TokenDecoder {
    private static let supported = "ByteLevel, Metaspace, or a Sequence of Replace, ByteFallback, Fuse, Strip"

    /// Reads the `decoder` of a `tokenizer.json`.
    init(json: JSONValue, file: String) throws(TokenizerError) {
        if json["type"]?.string == "ByteLevel" {
            self = .bytes
            return
        }
        let parts = json["type"]?.string == "Sequence" ? json["decoders"]?.array : [json]
        guard let parts else { throw .malformed(file: file, field: "decoder.decoders", reason: "it must be a list") }
        var steps: [Step] = []
        for part in parts { steps.append(try Self.step(part, file: file)) }
        let growth = steps.reduce(1) { growth, step in
            // Bytes that are not valid UTF-8 become three bytes each, of six that spell them.
            guard case .replace(let old, let new) = step else { return growth }
            return min(growth * Normalizer.growth(replacing: old, by: new), TokenizerError.mostGrowth + 1)
        }
        guard growth <= TokenizerError.mostGrowth else { throw .growth(file: file, field: "decoder") }
        self = .steps(steps)
    }

    private static func step(_ part: JSONValue, file: String) throws(TokenizerError) -> Step {
        func malformed(_ field: String, _ reason: String) -> TokenizerError {
            .malformed(file: file, field: "decoder.\(field)", reason: reason)
        }
        switch part["type"]?.string {
        case "Replace":
            let (old, new) = try Normalizer.replacement(part, field: "decoder.Replace", file: file)
            return .replace(old, by: new)
        case "ByteFallback": return .byteFallback
        case "Fuse": return .fuse
        case "Strip":
            let content = part["content"]?.string?.unicodeScalars
            guard let content, content.count == 1, let scalar = content.first else {
                throw malformed("Strip.content", "it must be one character")
            }
            guard let start = part["start"]?.integer, let end = part["stop"]?.integer, 0...1000 ~= start, 0...1000 ~= end else {
                throw malformed("Strip", "start and stop must be numbers from 0 to 1000")
            }
            return .strip(scalar, start: start, end: end)
        case "Metaspace":
            let marking = try Metaspace(json: part, field: "decoder.Metaspace", file: file)
            return .metaspace(marking.mark, dropsFirst: marking.front != .never)
        case let type:
            throw .unsupported(file: file, field: "decoder.type", found: type ?? part.kind, supported: supported)
        }
    }
}

/// The bytes of every token, end to end in one array.
struct TokenText: Sendable {
    private let bytes: [UInt8]
    private let ends: [Int]

    init(_ tokens: [[UInt8]]) {
        var bytes: [UInt8] = []
        var ends = [0]
        for token in tokens {
            bytes += token
            ends.append(bytes.count)
        }
        self.bytes = bytes
        self.ends = ends
    }

    /// The bytes of a token; empty for an id outside the vocabulary.
    subscript(_ id: Int32) -> ArraySlice<UInt8> {
        guard id >= 0, Int(id) < ends.count - 1 else { return [] }
        return bytes[ends[Int(id)]..<ends[Int(id) + 1]]
    }
}

/// An incremental detokenizer: it returns each piece of text once later tokens cannot change it.
///
/// The pieces together equal the result of `decode`; after a context, the text that it adds to the context's. Special tokens
/// have no text.
public struct TokenTextStream: Sendable {
    private let tokenizer: BPETokenizer
    /// Bytes of a character that is not complete, if tokens are bytes.
    private var bytes: [UInt8] = []
    /// Tokens whose text is not all given yet, after those that decide how it begins, if tokens pass through steps.
    private var window: [Int32] = []
    /// How many bytes of the window's text were given before.
    private var given = 0
    private let isIncremental: Bool
    /// So many tokens of a context decide how the text after it begins.
    private static let contextTokens = 8

    /// A stream of the tokens after `context`, which is part of the same text; empty if the text begins with them.
    public init(_ tokenizer: BPETokenizer, after context: some Sequence<Int32> = [Int32]()) {
        self.tokenizer = tokenizer
        isIncremental = tokenizer.parts.decoder.isIncremental
        guard case .steps = tokenizer.parts.decoder else { return }
        // Rules for the start of a text concern only its first tokens, and a character that the context leaves incomplete stays so.
        let plain = context.filter { !tokenizer.isSpecial($0) }
        window = Array(plain[..<(plain.lastIndex { !tokenizer.isByte($0) }.map { $0 + 1 } ?? 0)].suffix(Self.contextTokens))
        given = tokenizer.decode(window).utf8.count
    }

    /// The text that is certain with one more token.
    public mutating func append(_ token: Int32) -> String {
        guard !tokenizer.isSpecial(token) else { return "" }
        guard case .steps = tokenizer.parts.decoder else {
            bytes += tokenizer.bytes(of: token)
            let end = bytes.count - Self.incompleteBytes(bytes)
            defer { bytes.removeFirst(end) }
            return String(decoding: bytes[..<end], as: UTF8.self)
        }
        window.append(token)
        // A run of single bytes is text or not, as a whole.
        guard isIncremental, !tokenizer.isByte(token) else { return "" }
        let piece = rest()
        let alone = tokenizer.decode([token])
        // After a token with a text of its own, nothing depends on earlier tokens.
        if alone.isEmpty { given += piece.utf8.count } else { (window, given) = ([token], alone.utf8.count) }
        return piece
    }

    /// The rest, with U+FFFD for an incomplete character.
    public mutating func finish() -> String {
        defer { (bytes, window, given) = ([], [], 0) }
        guard case .steps = tokenizer.parts.decoder else { return String(decoding: bytes, as: UTF8.self) }
        return rest()
    }

    private func rest() -> String { String(decoding: tokenizer.decode(window).utf8.dropFirst(given), as: UTF8.self) }

    /// How many bytes at the end begin a character that more bytes could complete.
    private static func incompleteBytes(_ bytes: [UInt8]) -> Int {
        for count in 1...3 where count <= bytes.count {
            let lead = bytes[bytes.count - count]
            if lead & 0xC0 == 0x80 { continue }
            let length = lead >= 0xF0 && lead <= 0xF4 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC2 ? 2 : 1
            guard lead <= 0xF4, length > count else { return 0 }
            return canContinue(lead, bytes.suffix(count - 1).first) ? count : 0
        }
        return 0
    }

    /// Whether the byte after a leading one can be in a character: some would be too long a spelling, a surrogate, or beyond Unicode.
    private static func canContinue(_ lead: UInt8, _ next: UInt8?) -> Bool {
        guard let next else { return true }
        return switch lead {
        case 0xE0: next >= 0xA0
        case 0xED: next < 0xA0
        case 0xF0: next >= 0x90
        case 0xF4: next < 0x90
        default: true
        }
    }
}

extension BPETokenizer {
    /// Whether a token stands for one byte, in a vocabulary of characters.
    fileprivate func isByte(_ token: Int32) -> Bool { spelling(of: token).flatMap { TokenDecoder.byte(Array($0.utf8)) } != nil }
}

extension TokenDecoder {
    /// Whether the text of a list of tokens begins with that of its first ones: later ones neither take from it nor change it.
    fileprivate var isIncremental: Bool {
        guard case .steps(let steps) = self else { return true }
        var isJoined = false
        for step in steps {
            switch step {
            case .fuse: isJoined = true
            case .strip(_, _, let end) where end > 0: return false
            case .replace where isJoined: return false
            default: break
            }
        }
        return true
    }
}
