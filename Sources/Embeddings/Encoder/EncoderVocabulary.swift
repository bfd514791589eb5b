import LanguageModel
import Texts

/// The pieces of a WordPiece or Unigram tokenizer, with the ids 0, 1, 2, ….
struct EncoderVocabulary: Sendable {
    let ids: [Spelling: Int32]
    let count: Int
    /// The logprob of each piece; empty for WordPiece.
    let scores: [Double]
    /// The number of characters of the longest piece.
    let longest: Int
    private let special: Set<Int32>

    /// The limit of `longest`, by which the time for each character of a text grows.
    private static let mostCharacters = 256

    /// Reads an object of pieces and their ids.
    init(named json: JSONValue?, special: [AddedToken], file: String) throws(TokenizerError) {
        let pieces = (json?.members ?? []).map { (text: $0.key, id: $0.value.integer ?? -1) }.sorted { $0.id < $1.id }
        guard !pieces.isEmpty, pieces.map(\.id).elementsEqual(pieces.indices) else {
            throw .malformed(file: file, field: "model.vocab", reason: "it must be an object of tokens with the ids 0, 1, 2, …")
        }
        try self.init(pieces.map(\.text), scores: [], special: special, file: file)
    }

    /// Reads a list of pieces and their scores.
    init(scored json: JSONValue?, special: [AddedToken], file: String) throws(TokenizerError) {
        let fault = TokenizerError.malformed(file: file, field: "model.vocab", reason: "it must be a list of pairs of a token and a score")
        guard let entries = json?.array, !entries.isEmpty else { throw fault }
        var (pieces, scores): ([String], [Double]) = ([], [])
        for entry in entries {
            guard let pair = entry.array, pair.count == 2, let piece = pair[0].string else { throw fault }
            switch pair[1] {
            case .number(let score): scores.append(score)
            case .integer(let score): scores.append(Double(score))
            default: throw fault
            }
            pieces.append(piece)
        }
        try self.init(pieces, scores: scores, special: special, file: file)
    }

    private init(_ pieces: [String], scores: [Double], special: [AddedToken], file: String) throws(TokenizerError) {
        longest = pieces.lazy.map(\.unicodeScalars.count).max() ?? 0
        guard longest <= Self.mostCharacters else {
            throw .malformed(file: file, field: "model.vocab", reason: "a token has more than \(Self.mostCharacters) characters")
        }
        ids = Dictionary(zip(pieces.lazy.map(Spelling.init), Int32(0)...)) { _, last in last }
        (count, self.scores, self.special) = (pieces.count, scores, Set(special.map(\.id)))
    }

    /// The id of a piece of text; nil if there is none, or it is a special token.
    func id(of piece: String) -> Int32? { ids[Spelling(piece)].flatMap { special.contains($0) ? nil : $0 } }
}
