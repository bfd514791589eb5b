import Foundation
import LanguageModel
import Texts

/// The tokenizer of a sentence encoder: BERT's WordPiece, or SentencePiece's Unigram model, read from a `tokenizer.json`.
///
/// Token ids agree with the Hugging Face `tokenizers` library, except that a special token which is spelled in a text stays text.
struct EncoderTokenizer: Sendable {
    private enum Pipeline {
        case wordPiece(BERTWords, WordPiece)
        case unigram(CharacterMap, Metaspace, Unigram)
    }

    /// One more than the largest id.
    let vocabularySize: Int
    private let pipeline: Pipeline
    private let framing: TextFraming
    /// The special tokens between the texts of a pair: one separator for BERT's tokenizer, and two for XLM-RoBERTa's.
    private let separators: [Int32]
    /// The token type of a pair's second text.
    private let secondType: Int32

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
        if let plain = added.first(where: { !$0.isSpecial }) { throw unsupported("added_tokens", plain.content, "special tokens only") }
        let model = document["model"] ?? .null, vocabulary: EncoderVocabulary
        // Old files leave the type out.
        switch model["type"]?.string ?? (model["unk_id"] != nil ? "Unigram" : model["merges"] != nil ? "BPE" : "WordPiece") {
        case "WordPiece":
            vocabulary = try EncoderVocabulary(named: model["vocab"], special: added, file: file)
            _ = try parts("pre_tokenizer", "BertPreTokenizer")
            pipeline = .wordPiece(
                BERTWords(json: try parts("normalizer", "BertNormalizer")[0]), try WordPiece(model, vocabulary, file: file))
        case "Unigram":
            vocabulary = try EncoderVocabulary(scored: model["vocab"], special: added, file: file)
            let marks = try parts("pre_tokenizer", "WhitespaceSplit", "Metaspace")[1]
            let metaspace = try Metaspace(json: marks, field: "pre_tokenizer.Metaspace", file: file)
            guard metaspace.front == .always, metaspace.splits else {
                throw unsupported("pre_tokenizer.Metaspace", "a word without a mark of its own", "prepend_scheme always, with split")
            }
            let map = try CharacterMap(json: try parts("normalizer", "Precompiled")[0], file: file)
            pipeline = .unigram(map, metaspace, try Unigram(model, vocabulary, file: file))
        case let type: throw unsupported("model.type", type, "WordPiece, Unigram")
        }
        framing = try TextFraming(json: document["post_processor"] ?? .null, ids: vocabulary.ids, file: file)
        guard !framing.before.isEmpty else { throw unsupported("post_processor", "a text without a token before it", "TemplateProcessing") }
        vocabularySize = vocabulary.count
        let pair = document["post_processor"]?["pair"]?.array ?? []
        let between = pair.drop { $0["Sequence"] == nil }.dropFirst().prefix { $0["Sequence"] == nil }
        separators = between.count > 1 ? framing.after + framing.after : framing.after
        secondType = pair.last { $0["Sequence"] != nil }?["Sequence"]?["type_id"]?.integer == 1 ? 1 : 0
    }

    /// The number of special tokens around every text.
    var specialCount: Int { framing.before.count + framing.after.count }

    /// The number of special tokens around and within a pair.
    var pairSpecialCount: Int { specialCount + separators.count }

    /// Puts the special tokens around a text, or around a pair that ends with it, and returns the position of that text too.
    func framed(_ text: some Collection<Int32>, after first: [Int32]? = nil) -> (input: BERT.Input, start: Int) {
        var input = BERT.Input()
        input.append(framing.before + (first.map { $0 + separators } ?? []), type: 0)
        let start = input.ids.count
        input.append(Array(text) + framing.after, type: first == nil ? 0 : secondType)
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
        }
        return (Array(ids.prefix(room)), ids.count > room || start.endIndex < text.endIndex)
    }
}
