import Autodidact
import TaskLibrary
import Texts

/// A row as learners read it.
struct Example: Sendable {
    /// One text, or a pair.
    let texts: [String]
    /// The images that the row shows, whose marks are not in `texts`; none if answers are parts of a text.
    var images: [ImageID]
    /// The words of the last text if answers are parts of it; else none.
    private(set) var words: [Word]
    /// Nil if the row has no answer that a task head could give.
    var target: Target?
    /// A teacher's logits, which a student learns in place of the target.
    var teacherLogits: [Float]?
    let division: Word.Division?

    init(texts: [String], target: Target?, kind: Target.Kind, division: Word.Division? = nil) {
        let marksWords = kind == .entities || kind == .passage
        images = marksWords ? [] : texts.flatMap(\.images)
        self.texts = images.isEmpty ? texts : texts.map(\.withoutImages.withoutOuterSpace)
        self.target = target
        self.division = division
        words = marksWords ? Word.all(in: texts[texts.count - 1], division: division) : []
    }

    /// The rows with the longest words that fit their spans.
    ///
    /// Shorter words cost tokens and are less familiar to an encoder, so they have to make over 1 % of the spans exact.
    static func fittingWords(of examples: [Example], kind: Target.Kind) -> [Example] {
        func widened(in rows: [Example]) -> Int { rows.reduce(0) { $0 + $1.widenedSpans } }
        let spanCount: Int = examples.reduce(0) { $0 + $1.spans.count }
        let tolerated = spanCount / 100
        var best = examples
        for division in Word.Division.allCases where widened(in: best) > tolerated {
            let finer: [Example] = examples.map { Example(texts: $0.texts, target: $0.target, kind: kind, division: division) }
            if widened(in: best) - widened(in: finer) > tolerated { best = finer }
        }
        return best
    }

    /// The first rows, up to so many texts or words.
    static func first(of examples: [Example], positions: Int) -> [Example] {
        var count = 0
        return Array(
            examples.prefix { example in
                defer { count += max(1, example.words.count) }
                return count < positions
            })
    }

    /// The number of spans that begin or end inside a word, and so are learned with all of it.
    var widenedSpans: Int {
        spans.count { given in
            guard let touched = words(in: given) else { return false }
            let learned: Range<Int> = span(of: touched, type: given.type).range
            return learned.lowerBound < given.range.lowerBound || learned.upperBound > given.range.upperBound
        }
    }

    private var spans: [Target.Span] {
        guard case .spans(let all) = target else { return [] }
        return all
    }

    /// The texts as one, as models on words read them; stored models depend on it.
    var wholeText: String { texts.joined(separator: "\n") }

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
    /// A further division of runs of letters and digits, from coarse to fine; stored models depend on it.
    enum Division: String, Sendable, Hashable, Codable, CaseIterable {
        /// Between digits and letters, as in `5kg`.
        case digits
        /// Also around each Hangul syllable, since Korean joins particles to names.
        case syllables
    }

    var text: String
    /// Offsets in Unicode scalars.
    var range: Range<Int>

    /// Thai, Lao, Myanmar, Khmer and kana, which like ideographs have no spaces between words.
    private static let unspacedScripts: [ClosedRange<UInt32>] = [0x0E00...0x0EFF, 0x1000...0x109F, 0x1780...0x17FF, 0x3040...0x30FF]
    /// Conjoining jamo and composed syllables.
    private static let hangul: [ClosedRange<UInt32>] = [0x1100...0x11FF, 0xAC00...0xD7A3]

    /// Divides a text into runs of letters and digits, and single other characters.
    static func all(in text: String, division: Division? = nil) -> [Word] {
        let scripts: [ClosedRange<UInt32>] = division == .syllables ? unspacedScripts + hangul : unspacedScripts
        var words: [Word] = []
        var offset = 0
        var isInRun = false
        for character in text {
            let end = offset + character.unicodeScalars.count
            let isUnspaced =
                !character.isASCII
                && character.unicodeScalars.contains { scalar in
                    scalar.properties.isIdeographic || scripts.contains { $0.contains(scalar.value) }
                }
            let continuesRun = (character.isLetter || character.isNumber) && !isUnspaced
            if division != nil, words.last?.text.last?.isNumber != character.isNumber { isInRun = false }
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
