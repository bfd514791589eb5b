import Texts

/// A pre-tokenizer, which splits text into words before pairs are merged: digits first, then a pattern on each piece between them.
///
/// Sentencepiece tokenizers split at the marks that replace spaces, or not at all.
public struct PreTokenizer: Hashable, Sendable {
    /// The splitting of digits before the pattern is applied.
    enum Digits: Hashable, Sendable { case untouched, runs, individual }

    let digits: Digits
    /// Without a pattern each piece is one word.
    let pattern: WordPattern?
    /// The marking of spaces in a tokenizer over characters; a tokenizer over bytes leaves them alone.
    var marking: Metaspace?
    /// Whether words are spelled in the alphabet of bytes.
    var isByteLevel = true

    /// GPT-2: its pattern alone.
    public static let gpt2 = PreTokenizer(digits: .untouched, pattern: .gpt2)
    /// SmolLM, and this project's own models: every digit is a word, then GPT-2's pattern on the text between them.
    public static let individualDigits = PreTokenizer(digits: .individual, pattern: .gpt2)
    /// Qwen 2 and 3.
    public static let qwen2 = PreTokenizer(digits: .untouched, pattern: .qwen2)
    /// Qwen3.5.
    static let qwen35 = PreTokenizer(digits: .untouched, pattern: .qwen35)
    /// Llama 3.
    public static let llama3 = PreTokenizer(digits: .untouched, pattern: .llama3)

    /// Calls `body` with each word of `text`, which must be valid UTF-8, in order; the words cover it without gaps.
    @inline(__always)
    func forEachWord(in text: [UInt8], _ body: (Range<Int>) -> Void) {
        guard digits != .untouched else { return words(in: text, 0..<text.count, body) }
        var start = 0
        var index = 0
        while index < text.count {
            let character = CharacterClass.at(index, in: text)
            let next = index + character.length
            if character.kind == .number {
                words(in: text, start..<index, body)
                start = index
                index = digits == .runs ? endOfNumber(in: text, from: next) : next
                words(in: text, start..<index, body)
                start = index
            } else {
                index = next
            }
        }
        words(in: text, start..<index, body)
    }

    private func endOfNumber(in text: [UInt8], from start: Int) -> Int {
        var index = start
        while index < text.count {
            let character = CharacterClass.at(index, in: text)
            if character.kind != .number { break }
            index += character.length
        }
        return index
    }

    private func words(in text: [UInt8], _ piece: Range<Int>, _ body: (Range<Int>) -> Void) {
        guard let pattern else {
            if !piece.isEmpty { body(piece) }
            return
        }
        var start = piece.lowerBound
        while start < piece.upperBound {
            let end = pattern.endOfWord(in: text, from: start, to: piece.upperBound)
            body(start..<end)
            start = end
        }
    }
}

extension PreTokenizer {
    private static let supported =
        "ByteLevel, or a Sequence of at most one Digits, at most one Split (pattern of GPT-2, Qwen, Llama 3 or o200k), and ByteLevel last; "
        + "or, with byte_fallback, null or Metaspace"

    /// Reads the `pre_tokenizer` of a `tokenizer.json`.
    ///
    /// - Parameters:
    ///   - isByteLevel: Whether the model's vocabulary is spelled in the alphabet of bytes.
    ///   - normalizer: The normalizer that runs before it.
    init(json: JSONValue, isByteLevel: Bool, normalizer: Normalizer, file: String) throws(TokenizerError) {
        guard isByteLevel else {
            self = try Self.overCharacters(json, normalizer: normalizer, file: file)
            return
        }
        var digits = Digits.untouched
        var pattern: WordPattern?
        var isClosed = false
        func refuse(_ found: String) -> TokenizerError {
            .unsupported(file: file, field: "pre_tokenizer", found: found, supported: Self.supported)
        }
        func flag(_ part: JSONValue, _ type: String, _ name: String, absent: Bool? = nil) throws(TokenizerError) -> Bool {
            if let value = part[name]?.bool ?? (part[name] == nil ? absent : nil) { return value }
            throw .malformed(file: file, field: "pre_tokenizer.\(type).\(name)", reason: "it must be true or false")
        }

        let parts = json["type"]?.string == "Sequence" ? json["pretokenizers"]?.array : [json]
        guard let parts else { throw .malformed(file: file, field: "pre_tokenizer.pretokenizers", reason: "it must be a list") }
        for part in parts {
            guard let type = part["type"]?.string else {
                throw json == .null ? refuse("null") : .malformed(file: file, field: "pre_tokenizer.type", reason: "it must be a string")
            }
            guard !isClosed else { throw refuse("\(type) after ByteLevel") }
            switch type {
            case "Digits":
                guard digits == .untouched, pattern == nil else { throw refuse("Digits after another part") }
                digits = try flag(part, type, "individual_digits") ? .individual : .runs
            case "Split":
                guard pattern == nil else { throw refuse("two Split parts") }
                pattern = try Self.splitPattern(part, file: file)
            case "ByteLevel":
                guard try !flag(part, type, "add_prefix_space") else { throw refuse("ByteLevel with add_prefix_space") }
                if try flag(part, type, "use_regex", absent: true) {
                    guard pattern == nil else { throw refuse("Split followed by ByteLevel with use_regex") }
                    pattern = .gpt2
                }
                isClosed = true
            default: throw refuse(type)
            }
        }
        guard isClosed else { throw refuse("a Sequence without ByteLevel") }
        self.init(digits: digits, pattern: pattern)
    }

    private static func overCharacters(_ json: JSONValue, normalizer: Normalizer, file: String) throws(TokenizerError) -> PreTokenizer {
        var whole = PreTokenizer(digits: .untouched, pattern: nil)
        whole.isByteLevel = false
        switch json["type"]?.string {
        case nil where json == .null: break
        // Gemma's: the normalizer has turned every space into a mark by then, so that there is nothing to split at.
        case "Split" where json["pattern"]?["String"]?.string == " " && normalizer.apply(" ").allSatisfy({ $0 != UInt8(ascii: " ") }): break
        case "Metaspace": whole.marking = try Metaspace(json: json, field: "pre_tokenizer.Metaspace", file: file)
        case let type: throw .unsupported(file: file, field: "pre_tokenizer.type", found: type ?? json.kind, supported: supported)
        }
        return whole
    }

    private static func splitPattern(_ part: JSONValue, file: String) throws(TokenizerError) -> WordPattern {
        // Our patterns match all of a text, so removing what does not match, as OLMo 2 does, gives the same words.
        let isInverted = part["invert"]?.bool == true
        guard part["behavior"]?.string == (isInverted ? "Removed" : "Isolated") else {
            throw .unsupported(
                file: file, field: "pre_tokenizer.Split",
                found: "behavior \(part["behavior"]?.string ?? "missing") with invert \(isInverted)",
                supported: "Isolated, or Removed with invert")
        }
        guard let text = part["pattern"]?["Regex"]?.string, let pattern = WordPattern(rawValue: text) else {
            throw .unsupported(
                file: file, field: "pre_tokenizer.Split.pattern", found: part["pattern"]?["Regex"]?.string ?? "a non-Regex pattern",
                supported: WordPattern.allCases.map(\.rawValue).joined(separator: "   and   "))
        }
        return pattern
    }

    /// This pre-tokenizer as the `pre_tokenizer` of a `tokenizer.json`.
    var json: JSONValue {
        var parts: [JSONValue] = []
        if digits != .untouched { parts.append(Self.part("Digits", [.init("individual_digits", .bool(digits == .individual))])) }
        if let pattern, pattern != .gpt2 {
            let regex = JSONValue.object([.init("Regex", .string(pattern.rawValue))])
            parts.append(
                Self.part("Split", [.init("pattern", regex), .init("behavior", .string("Isolated")), .init("invert", .bool(false))]))
        }
        parts.append(Self.byteLevel(useRegex: pattern == .gpt2))
        return parts.count == 1 ? parts[0] : Self.part("Sequence", [.init("pretokenizers", .array(parts))])
    }

    /// The part called `ByteLevel`, which is a pre-tokenizer, a post-processor and a decoder under one name.
    static func byteLevel(useRegex: Bool) -> JSONValue {
        part(
            "ByteLevel",
            [.init("add_prefix_space", .bool(false)), .init("trim_offsets", .bool(true)), .init("use_regex", .bool(useRegex))])
    }

    private static func part(_ type: String, _ fields: [JSONValue.Member]) -> JSONValue {
        .object([.init("type", .string(type))] + fields)
    }
}

/// The positions at which a tokenizer over characters can split a text into words that give the same tokens as the whole.
///
/// Such tokenizers merge a text as one word, which is slow. But a merge crosses two neighbouring characters only if some token has both
/// beside each other; between all others a text can be cut.
struct CharacterSeams: Sendable {
    private static let others = 129
    private static let classes = 130

    /// The space mark, which is a class of its own; so is each ASCII character, and all others are one.
    private let mark: [UInt8]
    /// Whether a token has characters of these classes beside each other.
    private let joins: [Bool]

    /// The seams of a tokenizer; nil if merges are not all that joins characters.
    init?(spellings: [String], merges: [(left: Int32, right: Int32, joined: Int32)], parts: TokenizerParts) {
        guard !parts.preTokenizer.isByteLevel, !parts.ignoresMerges, parts.byteFallback || !parts.fusesUnknown else { return nil }
        mark = Array((parts.preTokenizer.marking?.mark ?? "▁").utf8)
        var joins = [Bool](repeating: false, count: Self.classes * Self.classes)
        for merge in merges {
            // A byte token has no text of its own.
            for side in [merge.left, merge.right] where TokenDecoder.byte(Array(spellings[Int(side)].utf8)) != nil { return nil }
            let text = Array(spellings[Int(merge.joined)].utf8)
            var previous: Int?
            var index = 0
            while index < text.count {
                let (kind, length) = Self.character(at: index, in: text, mark: mark)
                if let previous { joins[previous * Self.classes + kind] = true }
                previous = kind
                index += length
            }
        }
        self.joins = joins
    }

    /// Calls `body` with each word of `text`, which must be valid UTF-8, in order.
    @inline(__always)
    func forEachWord(in text: [UInt8], _ body: (Range<Int>) -> Void) {
        var start = 0
        var index = 0
        var previous = Self.others
        while index < text.count {
            let (kind, length) = Self.character(at: index, in: text, mark: mark)
            if index > start, !joins[previous * Self.classes + kind] {
                body(start..<index)
                start = index
            }
            previous = kind
            index += length
        }
        if start < text.count { body(start..<text.count) }
    }

    @inline(__always)
    private static func character(at index: Int, in text: [UInt8], mark: [UInt8]) -> (kind: Int, length: Int) {
        let byte = text[index]
        if byte < 0x80 { return (Int(byte), 1) }
        if byte == mark[0], text[index...].starts(with: mark) { return (128, mark.count) }
        return (others, byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4)
    }
}
