import Autodidact
import LanguageModel

/// Holds the tokens of a sequence to the constraint of its request.
struct GrammarGuide: ForcingGuide {
    /// How far the text has come.
    private struct Course {
        let start: TextGrammar.Position
        /// The text after which the grammar applies; nil if it applies from the beginning.
        let opening: [UInt8]?
        /// The position in the grammar; nil if anything may follow.
        var position: TextGrammar.Position?
        /// The last bytes before the grammar holds, at most as many as open it.
        var seen: [UInt8] = []

        /// Moves on by some bytes; false if one of them cannot follow.
        mutating func take(_ bytes: [UInt8]) -> Bool {
            for byte in bytes {
                if position != nil {
                    guard position?.take(byte) == true else { return false }
                    if opening != nil, position?.isFull == true { position = nil }
                } else if let opening {
                    seen = seen.suffix(opening.count - 1) + [byte]
                    if seen == opening { (position, seen) = (start, []) }
                }
            }
            return true
        }
    }

    private let tokenizer: BPETokenizer
    private let stopTokens: Set<TokenID>
    private let spelledMarks: Set<String>
    private var course: Course

    init(_ constraint: TextConstraint, spelledMarks: Set<String>, tokenizer: BPETokenizer, stopTokens: Set<TokenID>) {
        (self.tokenizer, self.stopTokens, self.spelledMarks) = (tokenizer, stopTokens, spelledMarks)
        let start = TextGrammar.Position(in: constraint.grammar)
        let opening = constraint.opening.map { Array($0.utf8) }
        course = Course(start: start, opening: opening, position: opening == nil ? start : nil)
    }

    func admits(_ token: TokenID) -> Bool {
        guard let position = course.position else {
            var course = course
            return stopTokens.contains(token) || course.take(bytes(of: token))
        }
        if stopTokens.contains(token) { return position.canEnd }
        let bytes = bytes(of: token)
        // Most tokens fail at once, and a token without text would never come to an end.
        guard let first = bytes.first, position.admits(first) else { return false }
        var course = course
        return course.take(bytes)
    }

    mutating func take(_ token: TokenID) -> Bool {
        _ = course.take(bytes(of: token))
        return course.opening != nil || course.position?.isFull != true
    }

    var forcedTokens: [TokenID] {
        guard let text = course.position?.forcedText(limit: Self.longestForcedText), !text.isEmpty else { return [] }
        // The last token may merge with what follows, as a colon does with a quotation mark.
        return tokenizer.encode([.content(String(decoding: text, as: UTF8.self))], isContinuation: true).dropLast()
    }

    private static let longestForcedText = 64

    private func bytes(of token: TokenID) -> [UInt8] {
        tokenizer.isSpecial(token)
            ? tokenizer.spelledMark(token, among: spelledMarks).map { Array($0.utf8) } ?? [] : Array(tokenizer.bytes(of: token))
    }
}
