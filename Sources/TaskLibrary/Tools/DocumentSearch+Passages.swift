import Texts

extension DocumentSearch {
    /// Cuts a document into passages of about `length` characters at most.
    ///
    /// Paragraphs are joined as long as they fit, and a heading of Markdown begins a passage. A longer paragraph is cut after a sentence or
    /// a word.
    public static func passages(of document: String, source: String? = nil, length: Int = 600) -> [Passage] {
        precondition(length > 1, "a passage needs room")
        let paragraphs = document.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .split { $0.allSatisfy(\.isWhitespace) }.map { $0.joined(separator: "\n") }
        var (texts, endsInHeading) = ([String](), false)
        for piece in paragraphs.flatMap({ pieces(of: $0, length: length) }) {
            let isHeading = piece.hasPrefix("#")
            if let last = texts.last, isHeading ? endsInHeading && last.count < length : endsInHeading || last.count + piece.count < length
            {
                texts[texts.count - 1] += "\n" + piece
            } else {
                texts.append(piece)
            }
            endsInHeading = isHeading && !piece.contains("\n")
        }
        return texts.map { Passage($0, source: source) }
    }

    private static func pieces(of paragraph: String, length: Int) -> [String] {
        var (pieces, rest) = ([String](), paragraph[...])
        while !rest.dropFirst(length).isEmpty {
            let window = rest.prefix(length).dropFirst(length / 2)
            let sentenceEnd = window.indices.last { place in
                "\n。".contains(rest[place]) || ".!?".contains(rest[place]) && rest[rest.index(after: place)].isWhitespace
            }
            let end = (sentenceEnd ?? window.lastIndex(where: \.isWhitespace)).map(rest.index(after:)) ?? window.endIndex
            pieces.append(rest[..<end].withoutOuterSpace)
            rest = rest[end...]
        }
        return (pieces + [rest.withoutOuterSpace]).filter { !$0.isEmpty }
    }
}
