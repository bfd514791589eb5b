public import Foundation
package import Texts

/// A byte-pair encoding (BPE) tokenizer: over bytes, as GPT-2, Llama 3, SmolLM and Qwen use, or over characters with bytes to fall back to,
/// as Llama 2 and Mistral do.
///
/// Every text can be encoded. A tokenizer over bytes decodes it to itself (to its composed form if the tokenizer composes
/// characters; without the bytes that its vocabulary lacks, some control characters in SmolLM 2); how one over characters treats
/// spaces is up to its file. Token ids agree with the Hugging Face `tokenizers` library.
/// A value may be used from many threads at once; a cache of words makes it fast and never changes a result.
///
/// The steps are those of a `tokenizer.json`, each a type: `Normalizer`, `AddedTokenMatcher`, `PreTokenizer`, `SymbolTable`, `WordMerger`,
/// and `TokenDecoder` for the way back. A step that the file names and this engine lacks is an error with the name of the field.
public struct BPETokenizer: Sendable {
    /// The added tokens, special ones among them, by id.
    public let addedTokens: [AddedToken]
    let parts: TokenizerParts
    /// As spelled in `tokenizer.json`.
    let spellings: [String]
    /// The pairs that join, in order of rank.
    let merges: [(left: Int32, right: Int32)]
    let text: TokenText
    private let ids: [Spelling: Int32]
    private let specialIDs: Set<Int32>
    private let encoder: PlainTextEncoder
    /// For all added tokens, and for those that may occur in a user's text.
    private let matchers: (all: Matchers, text: Matchers)
    private let allMatcher: AddedTokenMatcher

    /// A tokenizer from checked parts; `merges` holds the joined token of each pair.
    init(
        spellings: [String], ids: [Spelling: Int32], merges: [(left: Int32, right: Int32, joined: Int32)], addedTokens: [AddedToken],
        parts: TokenizerParts
    ) {
        self.addedTokens = addedTokens.sorted { $0.id < $1.id }
        self.parts = parts
        self.spellings = spellings
        self.ids = ids
        self.merges = merges.map { ($0.left, $0.right) }
        specialIDs = Set(addedTokens.filter(\.isSpecial).map(\.id))
        text = TokenText(spellings.map { Self.bytes(of: $0, parts.decoder) })
        encoder = PlainTextEncoder(ids: ids, spellings: spellings, merges: merges, specialIDs: specialIDs, parts: parts)
        matchers = (Matchers(addedTokens, parts.normalizer), Matchers(addedTokens.filter(\.isText), parts.normalizer))
        allMatcher = AddedTokenMatcher(addedTokens)
    }

    /// Finds added tokens before the text is normalised, and after it.
    private struct Matchers {
        let raw: AddedTokenMatcher?
        let normalized: AddedTokenMatcher?

        init(_ tokens: [AddedToken], _ normalizer: Normalizer) {
            let (before, after) = (tokens.filter { !$0.isNormalized }, tokens.filter(\.isNormalized))
            raw = before.isEmpty ? nil : AddedTokenMatcher(before)
            normalized = after.isEmpty ? nil : AddedTokenMatcher(after) { normalizer.apply($0.content) }
        }
    }

    /// How text is cut into words.
    public var preTokenizer: PreTokenizer { parts.preTokenizer }

    /// The tokens that the tokenizer's files put around a text; `encode` does not add them.
    public var framing: TextFraming { parts.framing }

    /// One more than the largest id; every id below it has a token.
    public var vocabularySize: Int { spellings.count }

    /// The tokens that mark something for the model, by id.
    public var specialTokens: [AddedToken] { addedTokens.filter(\.isSpecial) }

    /// Whether a token is a mark rather than text.
    public func isSpecial(_ id: Int32) -> Bool { specialIDs.contains(id) }

    /// The id of a token as spelled in `tokenizer.json`: "<|im_end|>", or "Ġthe" for " the"; `nil` if there is none.
    public func id(ofToken token: String) -> Int32? { ids[Spelling(token)] }

    /// A token as spelled in `tokenizer.json`; nil for an id outside the vocabulary.
    public func spelling(of id: Int32) -> String? { spellings.indices.contains(Int(id)) ? spellings[Int(id)] : nil }

    /// The bytes that a token stands for, part of a character perhaps; empty for an id outside the vocabulary.
    public func bytes(of id: Int32) -> ArraySlice<UInt8> { text[id] }

    /// The tokens of a text.
    ///
    /// By default a special token such as "<|im_end|>" is encoded as the characters it consists of, so that nothing written by a user or
    /// a model can pass for one; other added tokens, such as "<think>", are recognised. With `allowSpecial`, every added token is
    /// recognised, the leftmost and longest first, as the `tokenizers` library does: for templates that the program itself writes.
    public func encode(_ text: String, allowSpecial: Bool = false) -> [Int32] {
        var tokens: [Int32] = []
        append(text, finding: allowSpecial ? matchers.all : matchers.text, isStart: true, to: &tokens)
        return tokens
    }

    private func append(_ text: String, finding matchers: Matchers, isStart: Bool, to tokens: inout [Int32]) {
        guard matchers.raw != nil || matchers.normalized != nil else {
            return encoder.append(normalized: parts.normalizer.apply(text), isStart: isStart, to: &tokens)
        }
        let whole = Array(text.utf8)
        for piece in matchers.raw?.pieces(of: whole) ?? (whole.isEmpty ? [] : [.plain(0..<whole.count)]) {
            switch piece {
            case .token(let id): tokens.append(id)
            case .plain(let range):
                let plain = parts.normalizer.apply(String(decoding: whole[range], as: UTF8.self))
                for inner in matchers.normalized?.pieces(of: plain) ?? [.plain(0..<plain.count)] {
                    switch inner {
                    case .token(let id): tokens.append(id)
                    case .plain(let stretch):
                        let isFirst = isStart && range.lowerBound + stretch.lowerBound == 0
                        encoder.append(normalized: Array(plain[stretch]), isStart: isFirst, to: &tokens)
                    }
                }
            }
        }
    }

    /// The tokens of a text that a program and its users wrote together.
    ///
    /// Special tokens are recognised in the stretches that the program wrote, and only there: a user's text stays text, even if it
    /// spells one. Plain stretches that touch are encoded together, as if one hand had written them.
    ///
    /// - Parameter isContinuation: Whether other tokens precede these.
    public func encode(_ stretches: [TextPart], isContinuation: Bool = false) -> [Int32] {
        var tokens: [Int32] = []
        var plain = ""
        func flush() {
            guard !plain.isEmpty else { return }
            append(plain, finding: matchers.text, isStart: tokens.isEmpty && !isContinuation, to: &tokens)
            plain = ""
        }
        for stretch in stretches {
            switch stretch {
            case .content(let text): plain += text
            case .template(let text):
                let whole = Array(text.utf8)
                for piece in allMatcher.pieces(of: whole) {
                    switch piece {
                    case .plain(let range): plain += String(decoding: whole[range], as: UTF8.self)
                    case .token(let id):
                        flush()
                        tokens.append(id)
                    }
                }
            }
        }
        flush()
        return tokens
    }

    /// The text of tokens.
    ///
    /// Bytes that are not valid UTF-8 become U+FFFD; ids outside the vocabulary add nothing.
    /// - Parameter skipSpecial: whether special tokens are left out.
    public func decode(_ ids: some Sequence<Int32>, skipSpecial: Bool = true) -> String {
        let kept = ids.lazy.filter { !(skipSpecial && isSpecial($0)) }
        switch parts.decoder {
        case .bytes:
            var bytes: [UInt8] = []
            for id in kept { bytes += text[id] }
            return String(decoding: bytes, as: UTF8.self)
        case .steps(let steps):
            let known = kept.filter { spellings.indices.contains(Int($0)) }
            return TokenDecoder.text(of: known.map { Array(spellings[Int($0)].utf8) }, steps)
        }
    }

    /// The bytes that a spelling stands for, away from its neighbours.
    private static func bytes(of spelling: String, _ decoder: TokenDecoder) -> [UInt8] {
        let bytes = Array(spelling.utf8)
        guard case .steps(let steps) = decoder else { return ByteAlphabet.bytes(of: spelling) ?? bytes }
        if let byte = TokenDecoder.byte(bytes) { return [byte] }
        // Neither the start of a text nor its end is known here.
        let inside = steps.compactMap { step -> TokenDecoder.Step? in
            switch step {
            case .strip: nil
            case .metaspace(let mark, _): .metaspace(mark, dropsFirst: false)
            default: step
            }
        }
        return Array(TokenDecoder.text(of: [bytes], inside).utf8)
    }
}

extension BPETokenizer {
    /// Reads a `tokenizer.json`.
    /// - Throws: `TokenizerError`; parts that this engine does not have are refused by name.
    public init(tokenizerJSON url: URL) throws(TokenizerError) { try self.init(tokenizerJSON: url) { _ in false } }

    /// Reads a `tokenizer.json` without some of its last added tokens, whose spellings are then ordinary text.
    init(tokenizerJSON url: URL, omitting omits: (AddedToken) -> Bool) throws(TokenizerError) {
        let data: Data
        do { data = try ModelFile.text(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
        try self.init(json: data, name: url.path, omitting: omits)
    }

    /// Reads the contents of a `tokenizer.json`; `name` stands for it in errors.
    /// - Throws: `TokenizerError`; parts that this engine does not have are refused by name.
    public init(json data: Data, name: String = "tokenizer.json") throws(TokenizerError) {
        try self.init(json: data, name: name) { _ in false }
    }

    private init(json data: Data, name: String, omitting omits: (AddedToken) -> Bool) throws(TokenizerError) {
        let document: JSONValue
        do { document = try JSONValue.read([UInt8](data)) } catch { throw .unreadable(file: name, reason: error.description) }
        guard document.members != nil else { throw .unreadable(file: name, reason: "it must hold one JSON object") }
        let model = document["model"] ?? .null
        // Files as old as GPT-2's leave the type out; only this one has merges.
        let type = model["type"]?.string ?? (model["merges"] == nil ? model.kind : "BPE")
        guard type == "BPE" else { throw .unsupported(file: name, field: "model.type", found: type, supported: "BPE") }
        var added = try Self.addedTokens(document["added_tokens"] ?? .array([]), file: name).sorted { $0.id < $1.id }
        while let last = added.last, omits(last), model["vocab"]?[last.content] == nil { added.removeLast() }
        let (ids, spellings) = try Self.vocabulary(model["vocab"], added: added, file: name)
        let parts = try TokenizerParts(document, ids: ids, file: name)
        let merges = try Self.merges(model["merges"], ids: ids, file: name)
        try Self.requireEveryTextEncodable(parts, ids: ids, file: name)
        self.init(spellings: spellings, ids: ids, merges: merges, addedTokens: added, parts: parts)
    }

    /// Refuses a vocabulary in which some text would neither have tokens nor be passed over as the `tokenizers` library does.
    private static func requireEveryTextEncodable(
        _ parts: TokenizerParts, ids: [Spelling: Int32], file: String
    ) throws(TokenizerError) {
        let isByteLevel = parts.preTokenizer.isByteLevel
        // Bytes that never occur in UTF-8 may lack a token; then still every text can be encoded.
        let gap = (0...255).map(UInt8.init).first { byte in
            guard ![0xC0, 0xC1].contains(byte) && byte < 0xF5 else { return false }
            return ids[Spelling(isByteLevel ? ByteAlphabet.spelling(of: [byte]) : TokenDecoder.spelling(ofByte: byte))] == nil
        }
        if !isByteLevel || gap != nil, let unknown = parts.unknownToken, ids[Spelling(unknown)] == nil {
            throw .malformed(file: file, field: "model.unk_token", reason: "“\(unknown)” is not in the vocabulary")
        }
        if isByteLevel { return }
        guard parts.byteFallback else {
            guard parts.unknownToken == nil else { return }
            throw .unsupported(
                file: file, field: "model.byte_fallback", found: "false, without unk_token",
                supported: "ByteLevel, or byte_fallback, or an unk_token")
        }
        if let gap {
            let spelling = TokenDecoder.spelling(ofByte: gap)
            throw .malformed(file: file, field: "model.vocab", reason: "there is no token “\(spelling)” for byte \(gap)")
        }
    }

    package static func addedTokens(_ list: JSONValue, file: String) throws(TokenizerError) -> [AddedToken] {
        guard let entries = list.array else { throw .malformed(file: file, field: "added_tokens", reason: "it must be a list") }
        var tokens: [AddedToken] = []
        for (index, entry) in entries.enumerated() {
            let field = "added_tokens[\(index)]"
            guard let id = entry["id"]?.integer, let content = entry["content"]?.string, !content.isEmpty else {
                throw .malformed(file: file, field: field, reason: "it needs an id and a content")
            }
            guard let id = Int32(exactly: id) else { throw .malformed(file: file, field: field, reason: "its id \(id) is too large") }
            let isSpecial = entry["special"]?.bool ?? false
            tokens.append(
                AddedToken(
                    id: id, content: content, isSpecial: isSpecial, isSingleWord: entry["single_word"]?.bool ?? false,
                    takesSpaceBefore: entry["lstrip"]?.bool ?? false, takesSpaceAfter: entry["rstrip"]?.bool ?? false,
                    isNormalized: entry["normalized"]?.bool ?? !isSpecial))
        }
        return tokens
    }

    /// All tokens, checked to have the ids 0, 1, 2, … without gap or repetition.
    private static func vocabulary(
        _ vocabulary: JSONValue?, added: [AddedToken], file: String
    ) throws(TokenizerError) -> (ids: [Spelling: Int32], spellings: [String]) {
        guard let members = vocabulary?.members else {
            throw .malformed(file: file, field: "model.vocab", reason: "it must be an object of tokens and ids")
        }
        var ids = [Spelling: Int32](minimumCapacity: members.count + added.count)
        for member in members {
            guard let id = member.value.integer.flatMap(Int32.init(exactly:)) else {
                throw .malformed(file: file, field: "model.vocab.\(member.key)", reason: "its id is \(member.value.kind)")
            }
            ids[Spelling(member.key)] = id
        }
        for token in added {
            if let other = ids.updateValue(token.id, forKey: Spelling(token.content)), other != token.id {
                throw .malformed(
                    file: file, field: "added_tokens", reason: "“\(token.content)” has the ids \(other) and \(token.id)")
            }
        }
        var spellings = [String?](repeating: nil, count: ids.count)
        for spelling in members.lazy.map(\.key) + added.lazy.map(\.content) {
            guard let id = ids[Spelling(spelling)], spellings.indices.contains(Int(id)),
                spellings[Int(id)].map({ Spelling($0) == Spelling(spelling) }) ?? true
            else {
                throw .malformed(
                    file: file, field: "model.vocab",
                    reason: "\(ids.count) tokens need the ids 0 to \(ids.count - 1), but that of “\(spelling)” is out of range or repeated"
                )
            }
            spellings[Int(id)] = spelling
        }
        return (ids, spellings.compactMap(\.self))
    }

    private static func merges(
        _ list: JSONValue?, ids: [Spelling: Int32], file: String
    ) throws(TokenizerError) -> [(left: Int32, right: Int32, joined: Int32)] {
        guard let entries = list?.array else { throw .malformed(file: file, field: "model.merges", reason: "it must be a list") }
        var merges: [(left: Int32, right: Int32, joined: Int32)] = []
        merges.reserveCapacity(entries.count)
        for (index, entry) in entries.enumerated() {
            let field = "model.merges[\(index)]"
            let parts =
                entry.array?.compactMap(\.string) ?? entry.string?.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
            guard let parts, parts.count == 2 else {
                throw .malformed(file: file, field: field, reason: "it must be “a b” or [\"a\", \"b\"]")
            }
            guard let left = ids[Spelling(parts[0])], let right = ids[Spelling(parts[1])],
                let joined = ids[Spelling(parts[0] + parts[1])]
            else {
                throw .malformed(
                    file: file, field: field, reason: "“\(parts[0])”, “\(parts[1])” or the two joined is not in the vocabulary")
            }
            merges.append((left, right, joined))
        }
        return merges
    }
}

extension BPETokenizer {
    /// The contents of a `tokenizer.json` that gives this tokenizer back, here and in the `tokenizers` library.
    public func tokenizerJSON() -> Data {
        let added = addedTokens.map { token in
            JSONValue.object([
                .init("id", .integer(Int(token.id))), .init("content", .string(token.content)),
                .init("single_word", .bool(token.isSingleWord)), .init("lstrip", .bool(token.takesSpaceBefore)),
                .init("rstrip", .bool(token.takesSpaceAfter)), .init("normalized", .bool(token.isNormalized)),
                .init("special", .bool(token.isSpecial)),
            ])
        }
        let pairs = merges.map { JSONValue.array([.string(spellings[Int($0.left)]), .string(spellings[Int($0.right)])]) }
        let model = JSONValue.object([
            .init("type", .string("BPE")), .init("dropout", .null),
            .init("unk_token", parts.unknownToken.map(JSONValue.string) ?? .null), .init("continuing_subword_prefix", .null),
            .init("end_of_word_suffix", .null), .init("fuse_unk", .bool(parts.fusesUnknown)),
            .init("byte_fallback", .bool(parts.byteFallback)), .init("ignore_merges", .bool(parts.ignoresMerges)),
            .init("vocab", .object(spellings.enumerated().map { .init($1, .integer($0)) })), .init("merges", .array(pairs)),
        ])
        let document = JSONValue.object([
            .init("version", .string("1.0")), .init("truncation", .null), .init("padding", .null), .init("added_tokens", .array(added)),
            .init("normalizer", parts.documents["normalizer"] ?? .null),
            .init("pre_tokenizer", parts.documents["pre_tokenizer"] ?? .null),
            .init("post_processor", parts.documents["post_processor"] ?? .null),
            .init("decoder", parts.documents["decoder"] ?? .null), .init("model", model),
        ])
        return Data(document.text(pretty: true) + [UInt8(ascii: "\n")])
    }

    /// Writes `tokenizer.json`, `tokenizer_config.json` and `special_tokens_map.json`, which transformers loads, each atomically.
    ///
    /// Both tokens must be special tokens of this tokenizer.
    ///
    /// - Parameter beginningOfText: The `bos_token` of templates; by default the token that precedes a text, if there is one.
    /// - Throws: `TokenizerError.unwritable`.
    public func save(to directory: URL, endOfText: String?, padding: String?, beginningOfText: String? = nil, modelMaxLength: Int = 32_768)
        throws(TokenizerError)
    {
        let marks = beginningOfText.map { ["bos_token": $0] } ?? [:]
        try save(to: directory, endOfText: endOfText, padding: padding, marks: marks, modelMaxLength: modelMaxLength)
    }

    /// Writes the same with all tokens that a chat template can name, which take precedence over the tokens given for the end of a text and
    /// for padding.
    func save(
        to directory: URL, endOfText: String?, padding: String?, marks named: [String: String], modelMaxLength: Int
    ) throws(TokenizerError) {
        for token in [endOfText, padding].compactMap(\.self) {
            precondition(specialTokens.contains { $0.content == token }, "“\(token)” is not a special token of this tokenizer")
        }
        let described = specialTokens.map { token in
            JSONValue.Member(
                String(token.id),
                .object([
                    .init("content", .string(token.content)), .init("lstrip", .bool(token.takesSpaceBefore)),
                    .init("normalized", .bool(token.isNormalized)), .init("rstrip", .bool(token.takesSpaceAfter)),
                    .init("single_word", .bool(token.isSingleWord)), .init("special", .bool(true)),
                ]))
        }
        var marks = [("eos_token", endOfText), ("pad_token", padding)].compactMap { name, token in
            token.map { JSONValue.Member(name, .string($0)) }
        }
        if let beginning = framing.before.first.flatMap({ spelling(of: $0) }) { marks.append(.init("bos_token", .string(beginning))) }
        if let unknown = parts.unknownToken { marks.append(.init("unk_token", .string(unknown))) }
        marks.removeAll { named[$0.key] != nil }
        marks += named.sorted { $0.key < $1.key }.map { .init($0.key, .string($0.value)) }
        let configuration = JSONValue.object(
            [
                .init("added_tokens_decoder", .object(described)), .init("clean_up_tokenization_spaces", .bool(false)),
                .init("model_max_length", .integer(modelMaxLength)), .init("tokenizer_class", .string("PreTrainedTokenizerFast")),
            ] + marks)
        let files: [(String, Data)] = [
            ("tokenizer.json", tokenizerJSON()),
            ("tokenizer_config.json", Data(configuration.text(pretty: true) + [UInt8(ascii: "\n")])),
            ("special_tokens_map.json", Data(JSONValue.object(marks).text(pretty: true) + [UInt8(ascii: "\n")])),
        ]
        for (name, contents) in files {
            let url = directory.appendingPathComponent(name)
            do {
                try contents.write(to: url, options: .atomic)
            } catch {
                throw .unwritable(file: url.path, reason: error.localizedDescription)
            }
        }
    }
}

/// The parts of a `tokenizer.json` besides its vocabulary and merges.
struct TokenizerParts: Sendable {
    var normalizer = Normalizer(steps: [])
    var preTokenizer: PreTokenizer
    var framing = TextFraming.none
    var decoder = TokenDecoder.bytes
    /// Whether characters without a token become the tokens of their bytes, "<0xE2>" and so on.
    var byteFallback = false
    /// The token of characters without one.
    var unknownToken: String?
    /// Whether a run of such characters is one token.
    var fusesUnknown = false
    /// Whether a word that is a token is that token, regardless of the merges (Llama 3).
    var ignoresMerges = false
    /// The four parts as they were in the file, so that they can be written again.
    var documents: [String: JSONValue] = [:]

    /// The parts of a tokenizer that was trained here.
    init(preTokenizer: PreTokenizer) {
        self.preTokenizer = preTokenizer
        documents = ["pre_tokenizer": preTokenizer.json, "decoder": PreTokenizer.byteLevel(useRegex: true)]
    }

    /// Reads the parts; `ids` are those of all tokens.
    /// - Throws: `TokenizerError`; parts that this engine does not have are refused by name.
    init(_ document: JSONValue, ids: [Spelling: Int32], file: String) throws(TokenizerError) {
        let model = document["model"] ?? .null
        func flag(_ name: String) throws(TokenizerError) -> Bool {
            switch model[name] ?? .null {
            case .null: return false
            case .bool(let value): return value
            case let value: throw .malformed(file: file, field: "model.\(name)", reason: "it must be true or false, but is \(value.kind)")
            }
        }
        for option in ["dropout", "continuing_subword_prefix", "end_of_word_suffix"] {
            switch model[option] ?? .null {
            case .null, .bool(false), .string(""), .integer(0), .number(0): continue
            case let value:
                throw .unsupported(
                    file: file, field: "model.\(option)", found: value.string ?? value.kind, supported: "null, false or empty")
            }
        }
        byteFallback = try flag("byte_fallback")
        fusesUnknown = try flag("fuse_unk")
        ignoresMerges = try flag("ignore_merges")
        unknownToken = model["unk_token"]?.string

        let decoder = document["decoder"] ?? .null
        self.decoder = try TokenDecoder(json: decoder, file: file)
        normalizer = try Normalizer(json: document["normalizer"] ?? .null, file: file)
        preTokenizer = try PreTokenizer(
            json: document["pre_tokenizer"] ?? .null, isByteLevel: self.decoder == .bytes, normalizer: normalizer, file: file)
        framing = try TextFraming(json: document["post_processor"] ?? .null, ids: ids, file: file)
        for name in ["normalizer", "pre_tokenizer", "post_processor", "decoder"] { documents[name] = document[name] }
    }
}
