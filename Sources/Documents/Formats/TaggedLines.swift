import RowFiles

/// The layout of lines whose words each carry a tag, as in `Ulm/NNP` or `Ulm:B-LOC`.
struct TaggedLines {
    private let separator: Character

    private static let separators: [Character] = ["/", ":", "_", "|"]
    /// The word that precedes a sentence's intent in corpora for slot filling.
    private static let intentMark = "<=>"
    private static let fewestLines = 10

    /// Infers the layout from a sample of the lines; nil if they have another.
    init?(_ lines: [TextLine]) {
        let layouts = Self.separators.map(Self.init(separator:))
        guard lines.count >= Self.fewestLines else { return nil }
        // A first line without tags is the header of a table.
        guard let layout = layouts.first(where: { $0.parts(of: lines[0].text) != nil && $0.fits(lines.sample) }) else { return nil }
        self = layout
    }

    private init(separator: Character) { self.separator = separator }

    /// The lines as records with `tokens` and `tags`, and with `intent` if they state one.
    func records(of lines: [TextLine]) throws(RowFileFault) -> [Record] {
        try lines.map { line throws(RowFileFault) in
            guard let (words, intent) = parts(of: line.text) else {
                throw .unconvertible(line: line.number, "a word lacks '\(separator)' and its tag, which the other lines have; add them")
            }
            var record = Record(fields: [], line: line.number)
            record["tokens"] = DocumentValue(list: words.map { DocumentValue($0.token) })
            record["tags"] = DocumentValue(list: words.map { DocumentValue($0.tag) })
            if !intent.isEmpty { record["intent"] = DocumentValue(intent) }
            return record
        }
    }

    /// Whether nearly all lines are sentences whose tags repeat and are no numbers.
    private func fits(_ lines: [TextLine]) -> Bool {
        let sentences = lines.compactMap { parts(of: $0.text)?.words }
        let tags: [Substring] = sentences.joined().map(\.tag)
        return 10 * sentences.count >= 9 * lines.count && tags.count >= 3 * lines.count && 5 * Set(tags).count <= tags.count
            && tags.mostSatisfy { $0.first?.isLetter == true }
    }

    /// The words of a line and its intent; nil if a word has no tag.
    private func parts(of line: String) -> (words: [(token: Substring, tag: Substring)], intent: String)? {
        let all = line.split(separator: " ")
        let tagged = all.prefix { $0 != Self.intentMark }
        var words: [(token: Substring, tag: Substring)] = []
        for word in tagged {
            guard let cut = word.dropFirst().dropLast().lastIndex(of: separator), !word.contains("\t") else { return nil }
            words.append((word[..<cut], word[cut...].dropFirst()))
        }
        return (words, all.dropFirst(tagged.count + 1).joined(separator: " "))
    }
}
