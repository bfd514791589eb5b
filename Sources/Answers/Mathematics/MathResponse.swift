import Texts

/// The finder of the final answer in a mathematical response; it never sees the reference.
///
/// That is the marked answer, else the formula that ends the response in lines of its own, else the last line: as a whole if it can be
/// read, or the answer that `MathSentence` finds in it.
package enum MathResponse {
    /// The longest line that is looked at, in bytes.
    private static let longestLine = 4_000

    /// The answer of a text without thoughts, and the layer that found it.
    package static func answer(stated response: String, to question: String = "") -> (value: MathAnswer, layer: AnswerLayer)? {
        // If the question asks for x₁ and x₂, their order matters.
        let isNumbered = ["_1", "_{1"].contains { Array(question.utf8)[...].endOfLast($0) != nil }
        if let mark = MarkedAnswer.all(in: response).first {
            guard mark.content.utf8.count <= longestLine || mark.form != .announcement else { return nil }
            let isSentence = mark.form == .announcement || mark.form == .field
            let found =
                isSentence
                ? answer(ofSentence: mark.content[...])
                : MathAnswer((isNumbered ? nil : MathSentence.solutions(in: mark.content)) ?? mark.content)
            let rival = mark.rival.flatMap { answer(ofSentence: $0[...]) }
            if let rival, rival.isReadable, rival.canonical != found?.canonical { return nil }
            if isSentence, found?.isReadable == false, let inner = MathSentence.answer(in: mark.content, to: question), inner.isReadable {
                return (inner, .prose)
            }
            if found != nil || mark.form != .announcement || mark.content.isEmpty { return found.map { ($0, .marked) } }
        }
        var rest = Array(Passage(response, answering: Passage(question)).statement.utf8)[...]
        // A last line may define a variable.
        if let legend = rest.endOfLast("\nwhere "), !trimmed(rest[legend...]).contains(UInt8(ascii: "\n")) {
            rest = rest[..<(legend - "where ".utf8.count)]
        }
        guard let found = (isNumbered ? nil : solutions(endOf: rest)) ?? display(endOf: rest) ?? lastLine(of: rest, to: question) else {
            return nil
        }
        return (found, found.text == MathText.cleaned(response) ? .marked : .prose)
    }

    // MARK: Sentences and lines

    /// The answer in the rest of a sentence: all of it, or its only formula.
    private static func answer(ofSentence sentence: Substring) -> MathAnswer? {
        let sentence = MathSentence.withoutLegend(String(sentence.trimmingPrefix { $0.isWhitespace || $0 == "*" }))
        guard let whole = MathAnswer(sentence.replacing("**", with: "")) else { return nil }
        if whole.isReadable { return whole }
        let (pieces, _) = MathText.segments(of: sentence[...])
        if pieces.count == 1 { return MathAnswer(pieces[0]) }
        // In `72 clips (48 in April and 24 in May)` the brackets only explain the answer.
        let end = sentence.last { !".* ".contains($0) }
        guard pieces.isEmpty, end == ")", let start = sentence.ranges(of: " (").last?.lowerBound else { return whole }
        return MathAnswer(sentence[..<start]).flatMap { $0.isReadable ? $0 : nil } ?? whole
    }

    private static let displays = [
        ("\\[", "\\]"), ("$$", "$$"), ("\\begin{align*}", "\\end{align*}"), ("\\begin{align}", "\\end{align}"),
        ("\\begin{aligned}", "\\end{aligned}"), ("\\begin{equation*}", "\\end{equation*}"), ("\\begin{equation}", "\\end{equation}"),
    ].map { (start: Array($0.0.utf8), end: Array($0.1.utf8)) }

    /// The result of the displayed formula that ends a text; nil if there is none.
    private static func display(endOf text: ArraySlice<UInt8>) -> MathAnswer? {
        var formula = trimmed(text.suffix(longestLine))
        var isDisplay = false
        while let (start, end) = displays.first(where: { formula.suffix($0.end.count).elementsEqual($0.end) }) {
            let inner = formula.dropLast(end.count)
            guard let place = inner.endOfLast(start.text) else { return nil }
            (formula, isDisplay) = (trimmed(inner[place...]), true)
        }
        guard isDisplay else { return nil }
        if let solutions = MathSentence.solutions(in: formula.text) { return MathAnswer(solutions) }
        // Of a calculation in several lines or steps the last one counts; a matrix has lines too.
        var last = formula.text[...]
        if !last.contains("\\begin"), let lineBreak = last.ranges(of: "\\\\").last { last = last[lineBreak.upperBound...] }
        last = last.replacing("&", with: last.contains("\\begin") ? "&" : "")[...]
        let sides = last.split(separator: "=", omittingEmptySubsequences: false)
        return MathAnswer(sides.count > 2 || sides[0].allSatisfy(\.isWhitespace) ? sides[sides.count - 1] : last)
    }

    /// A text without white space at its ends, and the point that may end it.
    private static func trimmed(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var text = text.drop(while: \.isBlank)
        while let last = text.last, last.isBlank || ".,*".utf8.contains(last) { text.removeLast() }
        return text
    }

    /// The solutions that end a text as a list, each for the same letter: `- $x_1 = \frac{6}{2} = 3$`.
    private static func solutions(endOf text: ArraySlice<UInt8>) -> MathAnswer? {
        let lines = text.suffix(longestLine).text.withoutOuterSpace.split(whereSeparator: \.isNewline).reversed()
        let items = lines.prefix { $0.firstMatch(of: /^\s*[-*•]\s/) != nil }.map { line -> (letter: Substring, value: String)? in
            let sides = line.replacing("$", with: "").replacing("**", with: "").split(separator: "=")
            guard sides.count > 1, let letter = sides[0].wholeMatch(of: /\s*[-*•]\s+([A-Za-z])(?:_\{?[0-9]\}?)?\s*/)?.1 else { return nil }
            return (letter, String(sides[sides.count - 1]).replacing(/^\s+|[\s.,;]+$/, with: ""))
        }
        let found = items.compactMap(\.self).reversed()
        guard found.count > 1, found.count == items.count, Set(found.map(\.letter)).count == 1 else { return nil }
        return MathAnswer(found.map { "\($0.letter) = \($0.value)" }.joined(separator: " or "))
    }

    private static func lastLine(of text: ArraySlice<UInt8>, to question: String) -> MathAnswer? {
        guard let end = text.lastIndex(where: { !$0.isBlank }) else { return nil }
        let start = text[..<end].lastIndex { $0 == UInt8(ascii: "\n") }.map { $0 + 1 } ?? text.startIndex
        guard end - start < longestLine else { return nil }
        let (line, isAlone) = (text[start...end].text, text[..<start].allSatisfy(\.isBlank))
        guard let whole = MathAnswer(line.replacing("**", with: "")) else { return nil }
        if case .words? = whole.value { return MathSentence.answer(behindVerbOf: line) ?? (isAlone ? whole : nil) }
        if whole.isReadable { return whole }
        if !Passage(text.text).refuses {
            let said = MathSentence.sentences(of: line, to: question)
            // A line of words is read from its end, sentence by sentence.
            for sentence in said.suffix(3).reversed() where said.count > 1 {
                guard let answer = MathSentence.answer(in: sentence, to: question), answer.isReadable else {
                    // The last statement is not skipped just because it cannot be read.
                    if sentence.contains(where: { $0.isNumber || "√π".contains($0) }) { break }
                    continue
                }
                // `There are 12. They are 1, 2, 3, …`
                if !(answer.text.contains(", ") && question.lowercased().contains("how many")) { return answer }
            }
            if let answer = MathSentence.answer(in: line, to: question) { return answer }
        }
        return isAlone ? whole : nil
    }
}

extension [UInt8] {
    /// The text that the bytes are.
    fileprivate var text: String { self[...].text }
}
