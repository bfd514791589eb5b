import LanguageModel
import Texts

/// SentencePiece's subword model, which finds the most probable pieces of a word by the Viterbi algorithm (arXiv:1804.10959).
struct Unigram: Sendable {
    private let vocabulary: EncoderVocabulary
    private let unknown: Int32
    /// The score of a character that is not a piece: 10 below the lowest, as in SentencePiece.
    private let unknownScore: Double

    /// Reads the `model` of a `tokenizer.json`.
    init(_ json: JSONValue, _ vocabulary: EncoderVocabulary, file: String) throws(TokenizerError) {
        guard let unknown = json["unk_id"]?.integer, 0..<vocabulary.count ~= unknown else {
            throw .malformed(file: file, field: "model.unk_id", reason: "it must be the id of a token")
        }
        guard json["byte_fallback"]?.bool != true else {
            throw .unsupported(file: file, field: "model.byte_fallback", found: "true", supported: "false")
        }
        (self.vocabulary, self.unknown, unknownScore) = (vocabulary, Int32(unknown), (vocabulary.scores.min() ?? 0) - 10)
    }

    /// Returns the pieces of a word; a run of unknown characters is one token.
    func tokens(of word: [Unicode.Scalar]) -> [Int32] {
        // For each length, the best segmentation of that prefix: its score and its last piece.
        var best = [(score: Double, start: Int, id: Int32)?](repeating: nil, count: word.count + 1)
        for start in word.indices {
            let before = best[start]?.score ?? 0
            var piece = ""
            for end in start + 1...min(word.count, start + max(1, vocabulary.longest)) {
                piece.unicodeScalars.append(word[end - 1])
                let id = vocabulary.id(of: piece)
                guard id != nil || end == start + 1 else { continue }
                let score = before + (id.map { vocabulary.scores[Int($0)] } ?? unknownScore)
                if best[end].map({ score > $0.score }) ?? true { best[end] = (score, start, id ?? unknown) }
            }
        }
        var (tokens, end): ([Int32], Int) = ([], word.count)
        while let last = best[end] {
            if last.id != unknown || tokens.last != unknown { tokens.append(last.id) }
            end = last.start
        }
        return tokens.reversed()
    }
}
