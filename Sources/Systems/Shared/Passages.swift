import Autodidact
import Texts

/// The passages of a question's last message: its sentences and lines, apart from the asking sentence and from lines of choices.
///
/// The asking sentence is the last that ends in a question mark, or else the last one.
struct Passages {
    private let question: Question
    /// The pieces of the message, each with the white space after it; together they are the message.
    private var pieces: [String] = []
    /// The indices of each passage's pieces.
    private var groups: [[Int]] = []
    private var asking = 0

    /// The passages of a question; neighbours are joined if there are more than `most`.
    init(of question: Question, atMost most: Int) {
        self.question = question
        var isChoice: [Bool] = []
        for line in Self.split(question.asked.lastQuestion, after: { last, _ in last.isNewline }) {
            let choice = line.prefixMatch(of: /\s*\(?[A-Ja-j][.):]\s/) != nil
            let sentences = choice ? [line] : Self.split(line) { "。！？".contains($0) || ".!?".contains($0) && $1.isWhitespace }
            (pieces, isChoice) = (pieces + sentences, isChoice + sentences.map { _ in choice })
        }
        let prose = pieces.indices.filter { !isChoice[$0] }
        asking = prose.last { pieces[$0].withoutOuterSpace.last.map("?？".contains) == true } ?? prose.last ?? 0
        let others = prose.filter { $0 != asking }, count = min(most, others.count)
        groups = (0..<count).map { Array(others[$0 * others.count / count..<($0 + 1) * others.count / count]) }
    }

    var count: Int { groups.count }

    /// The text of a passage.
    subscript(index: Int) -> String { groups[index].map { pieces[$0] }.joined() }

    /// The question without a passage.
    func omitting(_ index: Int) -> Question { question(saying: pieces.indices.filter { !groups[index].contains($0) }.map { pieces[$0] }) }

    /// The question with some passages once more, a line each: before the asking sentence, or at the end if all passages follow that.
    func repeating(_ indices: [Int]) -> Question {
        let place = (groups.first?.first ?? 0) < asking ? asking : pieces.count
        let start = pieces[..<place].last?.last?.isNewline == true ? "" : "\n"
        return question(saying: pieces[..<place] + [start] + indices.sorted().map { self[$0].withoutOuterSpace + "\n" } + pieces[place...])
    }

    private func question(saying pieces: [String]) -> Question {
        var asked = question.asked
        if let last = asked.turns.lastIndex(where: { $0.speaker == .user }) { asked.turns[last].text = pieces.joined() }
        return question.problem(asking: asked).question
    }

    /// A text in pieces that end where `isEnd` holds for a character and the next, after all white space that follows.
    private static func split(_ text: String, after isEnd: (Character, Character) -> Bool) -> [String] {
        var (pieces, piece, hasEnded, hasText) = ([String](), "", false, false)
        for character in text {
            if hasText, let last = piece.last, isEnd(last, character) { hasEnded = true }
            if hasEnded && !character.isWhitespace {
                pieces.append(piece)
                (piece, hasEnded) = ("", false)
            }
            piece.append(character)
            hasText = hasText || !character.isWhitespace
        }
        return piece.isEmpty ? pieces : pieces + [piece]
    }
}
