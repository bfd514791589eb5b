import LanguageModel
import Texts

/// BERT's subword model, which cuts a word into the longest pieces from its start.
struct WordPiece: Sendable {
    private let vocabulary: EncoderVocabulary
    private let unknown: Int32
    /// The text before each piece that does not begin a word.
    private let continuation: String
    /// The number of characters beyond which a word is unknown.
    private let longestWord: Int

    /// Reads the `model` of a `tokenizer.json`.
    init(_ json: JSONValue, _ vocabulary: EncoderVocabulary, file: String) throws(TokenizerError) {
        guard let unknown = json["unk_token"]?.string.flatMap({ vocabulary.ids[Spelling($0)] }) else {
            throw .malformed(file: file, field: "model.unk_token", reason: "it must be a token of the vocabulary")
        }
        guard let continuation = json["continuing_subword_prefix"]?.string, continuation.unicodeScalars.count <= vocabulary.longest else {
            throw .malformed(file: file, field: "model.continuing_subword_prefix", reason: "it must be the start of a token")
        }
        guard let longestWord = json["max_input_chars_per_word"]?.integer else {
            throw .malformed(file: file, field: "model.max_input_chars_per_word", reason: "it must be a whole number")
        }
        (self.vocabulary, self.unknown, self.continuation, self.longestWord) = (vocabulary, unknown, continuation, longestWord)
    }

    /// Returns the pieces of a word, or the unknown token alone if they do not cover it.
    func tokens(of word: ArraySlice<Unicode.Scalar>) -> [Int32] {
        guard word.count <= longestWord else { return [unknown] }
        var (tokens, start): ([Int32], Int) = ([], word.startIndex)
        while start < word.endIndex {
            var (piece, end) = (start == word.startIndex ? "" : continuation, min(word.endIndex, start + vocabulary.longest))
            for scalar in word[start..<end] { piece.unicodeScalars.append(scalar) }
            var found = vocabulary.id(of: piece)
            while found == nil, end > start + 1 {
                piece.unicodeScalars.removeLast()
                end -= 1
                found = vocabulary.id(of: piece)
            }
            guard end > start, let id = found else { return [unknown] }
            tokens.append(id)
            start = end
        }
        return tokens
    }
}
