import Foundation
import LanguageModel
import Texts

/// The tokenizer of a sentence encoder: WordPiece, SentencePiece's Unigram model or byte-level BPE, read from a `tokenizer.json`.
///
/// Token ids agree with the Hugging Face `tokenizers` library, except that a special token which is spelled in a text stays text.
struct EncoderTokenizer: Sendable {
    private enum Pipeline {
        case wordPiece(BERTWords, WordPiece)
        case unigram(CharacterMap, Metaspace, Unigram)
        case bytePairs(BPETokenizer)
    }

    /// One more than the largest id.
    let vocabularySize: Int
    /// Whether each token can be assigned to its word, which for byte-level BPE needs a text whose bytes no step changes.
    let keepsWords: Bool
    private let pipeline: Pipeline
    private let framing: TextFraming
    private let pair: PairFraming

    /// The characters of a text that are read for each token of the context, which bounds the cost of any text.
    static let charactersPerToken = 64

    /// Reads a file.
    init(tokenizerJSON url: URL) throws(TokenizerError) {
        let data: Data
        do { data = try ModelFile.text(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
        try self.init(json: [UInt8](data), file: url.path)
    }

    /// Reads the contents of a `tokenizer.json`; parts that this tokenizer lacks are refused by name.
    init(json: [UInt8], file: String) throws(TokenizerError) {
        let document: JSONValue
        do { document = try JSONValue.read(json) } catch { throw .unreadable(file: file, reason: error.description) }
        func unsupported(_ field: String, _ found: String, _ supported: String) -> TokenizerError {
            .unsupported(file: file, field: field, found: found, supported: "\(supported); \(EncoderError.example) works")
        }
        /// The parts of a step, which must be of these types.
        func parts(_ field: String, _ types: String...) throws(TokenizerError) -> [JSONValue] {
            let step = document[field] ?? .null, parts = (step["normalizers"] ?? step["pretokenizers"])?.array ?? [step]
            let found = parts.map { $0["type"]?.string ?? $0.kind }
            guard found == types else { throw unsupported(field, found.joined(separator: " with "), types.joined(separator: " with ")) }
            return parts
        }
        let added = try BPETokenizer.addedTokens(document["added_tokens"] ?? .array([]), file: file)
        let model = document["model"] ?? .null
        let processor: JSONValue = document["post_processor"] ?? .null
        // Old files leave the type out.
        let type: String = model["type"]?.string ?? (model["unk_id"] != nil ? "Unigram" : model["merges"] != nil ? "BPE" : "WordPiece")
        if type != "BPE", let plain = added.first(where: { !$0.isSpecial }) {
            throw unsupported("added_tokens", plain.content, "special tokens only")
        }
        let absorbsSpaces = added.contains { !$0.isSpecial && ($0.takesSpaceBefore || $0.takesSpaceAfter) }
        let normalizer: JSONValue = document["normalizer"] ?? .null
        keepsWords = type != "BPE" || (normalizer == .null && !absorbsSpaces)
        switch type {
        case "WordPiece":
            let vocabulary = try EncoderVocabulary(named: model["vocab"], special: added, file: file)
            _ = try parts("pre_tokenizer", "BertPreTokenizer")
            pipeline = .wordPiece(
                BERTWords(json: try parts("normalizer", "BertNormalizer")[0]), try WordPiece(model, vocabulary, file: file))
            framing = try TextFraming(json: processor, ids: vocabulary.ids, file: file)
            vocabularySize = vocabulary.count
        case "Unigram":
            let vocabulary = try EncoderVocabulary(scored: model["vocab"], special: added, file: file)
            let marks = try parts("pre_tokenizer", "WhitespaceSplit", "Metaspace")[1]
            let metaspace = try Metaspace(json: marks, field: "pre_tokenizer.Metaspace", file: file)
            guard metaspace.front == .always, metaspace.splits else {
                throw unsupported("pre_tokenizer.Metaspace", "a word without a mark of its own", "prepend_scheme always, with split")
            }
            let map = try CharacterMap(json: try parts("normalizer", "Precompiled")[0], file: file)
            pipeline = .unigram(map, metaspace, try Unigram(model, vocabulary, file: file))
            framing = try TextFraming(json: processor, ids: vocabulary.ids, file: file)
            vocabularySize = vocabulary.count
        case "BPE":
            _ = try parts("pre_tokenizer", "ByteLevel")
            let pairs = try BPETokenizer(json: Data(json), name: file)
            pipeline = .bytePairs(pairs)
            framing = pairs.framing
            vocabularySize = pairs.vocabularySize
        default: throw unsupported("model.type", type, "WordPiece, Unigram, BPE")
        }
        guard !framing.before.isEmpty else { throw unsupported("post_processor", "a text without a token before it", "TemplateProcessing") }
        pair = PairFraming(json: processor, separator: framing.after)
    }

    /// The number of special tokens around every text.
    var specialCount: Int { framing.before.count + framing.after.count }

    /// The number of special tokens around and within a pair.
    var pairSpecialCount: Int { specialCount + pair.separators.count }

    /// The special tokens before, between and after the texts of a pair, and the token type of the second text.
    var frame: (before: [Int32], between: [Int32], after: [Int32], secondType: Int32) {
        (framing.before, pair.separators, framing.after, pair.secondType)
    }

    /// Puts the special tokens around a text, or around a pair that ends with it, and returns the position of that text too.
    func framed(_ text: some Collection<Int32>, after first: [Int32]? = nil) -> (input: BERT.Input, start: Int) {
        var input = BERT.Input()
        input.append(framing.before + (first.map { $0 + pair.separators } ?? []), type: 0)
        let start = input.ids.count
        input.append(Array(text) + framing.after, type: first == nil ? 0 : pair.secondType)
        return (input, start)
    }

    /// Returns a text's first tokens between the special ones, at most `most` in all, and whether a part of the text was left out.
    func encode(_ text: String, most: Int, lowercasing: Bool = false) -> (ids: [Int32], isTruncated: Bool) {
        let tokens = tokens(of: text, most: most - specialCount, lowercasing: lowercasing)
        return (framed(tokens.ids).input.ids, tokens.isTruncated)
    }

    /// The same without special tokens.
    func tokens(of text: String, most room: Int, lowercasing: Bool) -> (ids: [Int32], isTruncated: Bool) {
        let start = text.unicodeScalars.prefix((room + specialCount) * Self.charactersPerToken)
        let read = lowercasing ? String(start).lowercased() : String(start)
        var ids: [Int32] = []
        switch pipeline {
        case .wordPiece(let words, let model):
            for word in words.words(of: read) where ids.count <= room { ids += model.tokens(of: word) }
        case .unigram(let map, let metaspace, let model):
            let separators = metaspace.mark.unicodeScalars
            for word in map.apply(read).unicodeScalars.split(whereSeparator: \.properties.isWhitespace) where ids.count <= room {
                // Each mark within a word begins another; one at its start is the word's own.
                let parts = word.split(omittingEmptySubsequences: false, whereSeparator: separators.contains)
                for part in parts.dropFirst(parts[0].isEmpty ? 1 : 0) { ids += model.tokens(of: Array(separators) + part) }
            }
        case .bytePairs(let model):
            ids = model.encode(read)
        }
        return (Array(ids.prefix(room)), ids.count > room || start.endIndex < text.endIndex)
    }

    /// The tokens of a text's words, with the indices of each word's own; a word gets at most `most`.
    ///
    /// - Parameter words: Each begins with a space if it follows one in the text.
    func tokens(ofWords words: [String], most: Int, lowercasing: Bool) -> WordTokens {
        if case .bytePairs(let model) = pipeline {
            return WordTokens(joining: lowercasing ? words.map { $0.lowercased() } : words, mostBytes: most, by: model)
        }
        var all = WordTokens()
        for word in words {
            let own = tokens(of: word, most: most, lowercasing: lowercasing)
            all.places.append(all.ids.count..<all.ids.count + own.ids.count)
            all.ids += own.ids
            if own.isTruncated { all.isTruncated = true }
        }
        return all
    }
}

/// The way in which a tokenizer joins the two texts of a pair.
private struct PairFraming: Sendable {
    /// The special tokens between the texts: one separator for BERT's tokenizer, and two for RoBERTa's.
    let separators: [Int32]
    /// The token type of the second text.
    let secondType: Int32

    /// Reads a `post_processor` that `TextFraming` has accepted.
    init(json: JSONValue, separator: [Int32]) {
        let processors: [JSONValue] = json["processors"]?.array ?? [json]
        let isRoberta = processors.contains { $0["type"]?.string == "RobertaProcessing" }
        let templates: [[JSONValue]] = processors.compactMap { $0["pair"]?.array }
        let pieces: [JSONValue] = templates.last ?? []
        let between = pieces.drop { $0["Sequence"] == nil }.dropFirst().prefix { $0["Sequence"] == nil }
        separators = isRoberta || between.count > 1 ? separator + separator : separator
        secondType = pieces.last { $0["Sequence"] != nil }?["Sequence"]?["type_id"]?.integer == 1 ? 1 : 0
    }
}

/// The tokens of a text that is divided into words.
struct WordTokens {
    var ids: [Int32] = []
    /// The indices in `ids` of each word's tokens.
    var places: [Range<Int>] = []
    /// Whether the end of a word was left out.
    var isTruncated = false
}

extension WordTokens {
    /// Encodes the words as one text, since a byte-level token such as `'s` can belong to several.
    fileprivate init(joining words: [String], mostBytes: Int, by model: BPETokenizer) {
        let kept = words.map { String(decoding: $0.utf8.prefix(mostBytes), as: UTF8.self) }
        let text = kept.joined()
        self.init(ids: model.encode(text), isTruncated: words.contains { $0.utf8.count > mostBytes })
        let owners: [Int] = ids.enumerated().flatMap { repeatElement($0.offset, count: model.bytes(of: $0.element).count) }
        // Some tokenizers put a space before the text.
        var rest = owners.suffix(text.utf8.count)
        for word in kept {
            let own = rest.prefix(word.utf8.count).dropFirst(word.utf8.first == UInt8(ascii: " ") ? 1 : 0)
            let first: Int = own.first ?? ids.count
            let end: Int = own.last.map { $0 + 1 } ?? first
            places.append(first..<end)
            rest = rest.dropFirst(word.utf8.count)
        }
    }
}
