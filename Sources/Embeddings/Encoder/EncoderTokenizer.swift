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
    }

    /// The number of special tokens around every text.
    var specialCount: Int { framing.before.count + framing.after.count }

    /// Returns a text's first tokens between the special ones, at most `most` in all, and whether a part of the text was left out.
    func encode(_ text: String, most: Int, lowercasing: Bool = false) -> (ids: [Int32], isTruncated: Bool) {
        let start = text.unicodeScalars.prefix(most * Self.charactersPerToken), room = most - specialCount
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
        return (framing.before + ids.prefix(room) + framing.after, ids.count > room || start.endIndex < text.endIndex)
    }
}
