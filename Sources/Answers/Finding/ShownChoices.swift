/// The choices that a prompt shows, as `A. Lima` or `(1) Lima`, one a line or one after another.
package struct ShownChoices: Sendable {
    package let labels: [Character]
    /// The text of each choice.
    let texts: [String]
    /// The text before them.
    let question: String

    /// The longest part of a prompt that is looked at, from the end.
    private static let longest = 16_000

    /// A label with its mark, such as `A.`, and its line.
    private typealias Marker = (label: Character, start: Int, end: Int, line: Int, beginsLine: Bool)

    /// Finds the last run of consecutive labels in a prompt; there are no choices unless it has at least two.
    ///
    /// If choices are listed one a line, anything like a label within their texts is ignored, as in `B. sin(x - 1)`.
    package init(in question: String) {
        let scalars = Array(question.unicodeScalars.suffix(Self.longest))
        var (markers, line, isAtStart) = ([Marker](), 0, true)
        for place in scalars.indices {
            if let (label, start, end) = Self.marker(in: scalars, at: place) { markers.append((label, start, end, line, isAtStart)) }
            if scalars[place] == "\n" {
                (line, isAtStart) = (line + 1, true)
            } else if isAtStart, !" \t-*>".unicodeScalars.contains(scalars[place]) {
                isAtStart = false
            }
        }
        let listed = Self.runs(of: markers.filter(\.beginsLine)), lines = Set(listed.joined().map(\.line))
        let inline = Self.runs(of: markers.filter { !lines.contains($0.line) })
        let run = (listed + inline).max { $0[0].start < $1[0].start } ?? []
        labels = run.map(\.label)
        self.question = String(scalars[..<(run.first?.start ?? scalars.count)])
        texts = run.indices.map { index in
            let end = index + 1 < run.count ? run[index + 1].start : scalars.count
            return String(scalars[run[index].end..<max(run[index].end, end)].prefix { $0 != "\n" })
        }
    }

    /// Labels that follow each other from `A` or `1` on, two or more.
    private static func runs(of markers: [Marker]) -> [[Marker]] {
        var runs: [[Marker]] = []
        for marker in markers {
            if let last = runs.last?.last, next(last.label) == marker.label {
                runs[runs.count - 1].append(marker)
            } else if marker.label == "A" || marker.label == "1" {
                runs.append([marker])
            }
        }
        return runs.filter { $0.count > 1 }
    }

    /// The label that begins at a position: `A.`, `(A)`, `A)` or `A:`, followed by white space.
    private static func marker(in scalars: [Unicode.Scalar], at place: Int) -> (label: Character, start: Int, end: Int)? {
        guard scalars[place] <= "Z", place == 0 || scalars[place - 1].properties.isWhitespace else { return nil }
        let isOpen = scalars[place] == "("
        let letter = place + (isOpen ? 1 : 0)
        guard letter + 1 < scalars.count, "A"..."Z" ~= scalars[letter] || "1"..."9" ~= scalars[letter] else { return nil }
        guard scalars[letter + 1] == ")" || !isOpen && (scalars[letter + 1] == "." || scalars[letter + 1] == ":") else { return nil }
        guard letter + 2 == scalars.count || scalars[letter + 2].properties.isWhitespace else { return nil }
        return (Character(scalars[letter]), place, letter + 2)
    }

    private static func next(_ label: Character) -> Character? {
        label.unicodeScalars.first.flatMap { UnicodeScalar($0.value + 1) }.map { Character($0) }
    }

    /// The text as a label; nil if it is not one of these choices.
    func label(_ text: String) -> Character? {
        guard text.utf8.count == 1, let label = text.first else { return nil }
        if labels.isEmpty { return "A"..."Z" ~= label ? label : nil }
        return labels.contains(label) ? label : nil
    }

    /// The label of the choice at a position, from 1; nil if there is none, or if the labels are numbers themselves.
    func label(atPlace place: Int) -> Character? {
        labels.first == "A" && labels.indices.contains(place - 1) ? labels[place - 1] : nil
    }
}
