import Randomness
import TaskLibrary

/// Random changes to training rows that keep their answers right.
///
/// Words are left out (arXiv:1909.13788), and entities give way to others of their type (arXiv:2010.11683).
struct InputNoise {
    /// The texts of the entities, by type.
    private var mentions: [Int: [String]] = [:]

    /// The probability that a word outside the entities is left out.
    private static let dropChance = 0.2
    /// The probability that an entity is replaced.
    private static let exchangeChance = 0.6

    /// Collects the entities of some rows.
    init(of examples: [Example]) {
        for example in examples {
            for piece in Self.pieces(of: example) {
                if let type = piece.type { mentions[type, default: []].append(piece.text) }
            }
        }
    }

    /// A variation of a row of labels or entities.
    func varied(_ example: Example, key: SeedTree) -> Example {
        var generator = key.generator
        guard case .spans = example.target else {
            let texts: [String] = example.texts.map {
                Self.shortened($0, by: &generator).split(separator: " ").joined(separator: " ")
            }
            var varied = Example(texts: texts, target: example.target, kind: .label)
            varied.images = example.images
            return varied
        }
        var text = ""
        var spans: [Target.Span] = []
        var offset = 0
        for piece in Self.pieces(of: example) {
            var written = piece.text
            if piece.type == nil {
                written = Self.shortened(written, by: &generator)
            } else if let others = piece.type.flatMap({ mentions[$0] }), generator.uniform() < Self.exchangeChance {
                written = others[generator.index(below: others.count)]
            }
            let end = offset + written.unicodeScalars.count
            if let type = piece.type { spans.append(Target.Span(offset..<end, type: type)) }
            text += written
            offset = end
        }
        return Example(texts: [text], target: .spans(spans), kind: .entities, division: example.division)
    }

    /// A text without some of its words, or the whole text if none would be left.
    ///
    /// All spaces stay, since an entity beside the text must not be joined to another word.
    private static func shortened(_ text: String, by generator: inout KeyedGenerator) -> String {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        let kept: [Substring] = words.map { generator.uniform() < dropChance ? "" : $0 }
        return kept.allSatisfy(\.isEmpty) ? text : kept.joined(separator: " ")
    }

    /// The words of a row as entities, and as the texts without a type around them.
    private static func pieces(of example: Example) -> [(text: String, type: Int?)] {
        guard case .spans(let spans) = example.target else { return [] }
        let spaced = example.spacedWords
        var pieces: [(text: String, type: Int?)] = []
        var next = 0
        for span in spans {
            guard let words = example.words(in: span), words.lowerBound >= next else { continue }
            let first = example.words[words.lowerBound].text
            let space = spaced[words.lowerBound] == first ? "" : " "
            pieces.append((spaced[next..<words.lowerBound].joined() + space, nil))
            pieces.append((first + spaced[words].dropFirst().joined(), span.type))
            next = words.upperBound + 1
        }
        return pieces + [(spaced[next...].joined(), nil)]
    }
}
