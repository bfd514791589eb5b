import TaskLibrary

/// A row as learners read it.
struct Example: Sendable {
    /// One text, or a pair.
    let texts: [String]
    /// The words of the last text if answers are parts of it; else none.
    private(set) var words: [Word]
    /// Nil if the row has no answer that a task head could give.
    var target: Target?

    init(texts: [String], target: Target?, kind: Target.Kind) {
        self.texts = texts
        self.target = target
        words = kind == .entities || kind == .passage ? Word.all(in: texts[texts.count - 1]) : []
    }

    /// The words, each with a space before it unless it is the first or touches the previous one.
    var spacedWords: [String] {
        words.enumerated().map { index, word in
            index > 0 && words[index - 1].range.upperBound < word.range.lowerBound ? " " + word.text : word.text
        }
    }

    /// The row in parts of at most 400 words, which bounds the memory of training; of a passage only the part around the answer.
    func parts(for kind: Target.Kind) -> [Example] {
        let most = 400
        guard words.count > most, case .spans(let spans) = target else { return [self] }
        let answer = spans.first.flatMap(words(in:))?.lowerBound ?? 0
        let starts = kind == .passage ? [answer - answer % (3 * most / 4)] : Array(stride(from: 0, to: words.count, by: most))
        return starts.map { start in
            var part = self
            part.words = Array(words[start...].prefix(most))
            return part
        }
    }

    /// The words that a span touches; nil if it touches none.
    func words(in span: Target.Span) -> ClosedRange<Int>? {
        guard let first = words.firstIndex(where: { $0.range.overlaps(span.range) }) else { return nil }
        return first...words[first...].prefix { $0.range.overlaps(span.range) }.endIndex - 1
    }

    /// The span of some words.
    func span(of range: ClosedRange<Int>, type: Int) -> Target.Span {
        Target.Span(words[range.lowerBound].range.lowerBound..<words[range.upperBound].range.upperBound, type: type)
    }
}

/// The unit that taggers label, which is the same for all tokenizers, so that their logits can be added.
struct Word: Sendable, Hashable {
    var text: String
    /// Offsets in Unicode scalars.
    var range: Range<Int>

    /// Thai, Lao, Myanmar, Khmer and kana, which like ideographs have no spaces between words.
    private static let unspacedScripts: [ClosedRange<UInt32>] = [0x0E00...0x0EFF, 0x1000...0x109F, 0x1780...0x17FF, 0x3040...0x30FF]

    /// Divides a text into runs of letters and digits, and single other characters.
    static func all(in text: String) -> [Word] {
        var words: [Word] = []
        var offset = 0
        var isInRun = false
        for character in text {
            let end = offset + character.unicodeScalars.count
            let isUnspaced =
                !character.isASCII
                && character.unicodeScalars.contains { scalar in
                    scalar.properties.isIdeographic || unspacedScripts.contains { $0.contains(scalar.value) }
                }
            let continuesRun = (character.isLetter || character.isNumber) && !isUnspaced
            if isInRun && continuesRun {
                words[words.count - 1].text.append(character)
                words[words.count - 1].range = words[words.count - 1].range.lowerBound..<end
            } else if !character.isWhitespace {
                words.append(Word(text: String(character), range: offset..<end))
            }
            isInRun = continuesRun
            offset = end
        }
        return words
    }
}
