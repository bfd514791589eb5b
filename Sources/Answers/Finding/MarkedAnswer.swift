import Texts

/// The first layer of the answer finder: the part of a response that is explicitly marked as the answer.
///
/// The first of these forms that the response has decides: a JSON field `answer`, the last `\boxed{…}`, the last `####`, and the
/// announcements, such as `The answer is`. `JudgedResponse` has already reduced the response to its `<answer>` tag.
///
/// - Two different boxes that are joined by `or`, `and` or a comma are read as a list of two values, not as a single answer.
/// - A response has no answer if its last box is negated, as in `not \boxed{5}`.
/// - A response has no answer if it announces two different short answers in consecutive sentences.
/// - An announcement is ignored if the response corrects itself afterwards.
package struct MarkedAnswer: Sendable {
    enum Form: Sendable { case field, box, hashes, announcement }

    let form: Form
    /// The marked text; empty if the mark is unfinished, negated or one of several alternatives.
    let content: String
    /// The content of an announcement in the sentence just before this one.
    ///
    /// If the two differ, the response lists candidates.
    var rival: String?

    /// The marks that may state the answer, the decisive one first.
    ///
    /// Only announcements, which may state none, are followed by others.
    static func all(in text: String) -> [MarkedAnswer] {
        let bytes = Array(text.utf8)[...]
        if let content = field(in: bytes) { return [MarkedAnswer(form: .field, content: content)] }
        if let content = box(in: bytes) { return [MarkedAnswer(form: .box, content: content)] }
        if let content = hashed(in: bytes) { return [MarkedAnswer(form: .hashes, content: content)] }
        return announcements(in: Passage(text))
    }

    // MARK: JSON

    private static let fieldNames: Set<String> = ["answer", "finalanswer", "correctanswer"]
    private static let longestValue = 2_000

    /// The value of the last field `answer`.
    ///
    /// The JSON around it need not be valid: models leave TeX and line breaks unescaped.
    private static func field(in text: ArraySlice<UInt8>) -> String? {
        let quote = UInt8(ascii: "\"")
        for end in text.indices.reversed() where text[end] == quote {
            let rest = text[(end + 1)...].drop(while: \.isBlank)
            guard rest.first == UInt8(ascii: ":"), let start = text[..<end].suffix(16).lastIndex(of: quote),
                fieldNames.contains(text[(start + 1)..<end].text.lowercased().filter(\.isLetter))
            else { continue }
            let value = rest.dropFirst().drop(while: \.isBlank).prefix(longestValue)
            guard value.first == quote else {
                let isList = value.first == UInt8(ascii: "[")
                return value.prefix { !(isList ? "}\n" : ",}\n").utf8.contains($0) }.text
            }
            let close = value.indices.dropFirst().first { value[$0] == quote && value[$0 - 1] != UInt8(ascii: "\\") }
            return close.map { unescaped(value[value.startIndex...$0]) } ?? ""
        }
        return nil
    }

    /// The text of a JSON string.
    ///
    /// If `\frac` or `\times` was not escaped, it is kept as written.
    private static func unescaped(_ literal: ArraySlice<UInt8>) -> String {
        if case .string(let text)? = try? JSONNode.read(literal.text),  // An invalid escape is TeX.
            !text.utf8.contains(where: { $0 < 0x20 && $0 != 0x0A })
        {
            return text
        }
        return literal.dropFirst().dropLast().text
    }

    // MARK: Boxes and hashes

    /// The content of the last box, or of the line after `####`.
    package static func boxedOrHashed(in text: String) -> String? {
        let bytes = Array(text.utf8)[...]
        return box(in: bytes) ?? hashed(in: bytes)
    }

    /// The content of the last box, with boxes that `or`, `and` or a comma joins to it; nil if there is none.
    static func box(in text: ArraySlice<UInt8>) -> String? {
        guard let last = lastBox(in: text) else { return nil }
        let head = text[..<last.range.lowerBound].suffix(200), tail = text[last.range.upperBound...].prefix(80).line
        if head.isEmpty && tail.isEmpty || last.content.isEmpty { return last.content }
        if let earlier = lastBox(in: head), !earlier.content.isEmpty, earlier.content != last.content {
            let link = Passage(head[earlier.range.upperBound...].text).tokens
            if link.allSatisfy({ $0.has([.or, .and]) || $0.isSign(",") }) { return earlier.content + ", " + last.content }
        }
        let (before, after) = (Passage(head.suffix(40).text).tokens, Passage(tail.text).tokens.drop { $0.isSign(",(") })
        let isNegated = before.reversed().first { !$0.has(.copula) }?.has(.negation) == true
        let isAlternative = after.first?.has(.or) == true && after.contains { $0.isContent && ($0.kind == .number || $0.isCapital) }
        // `\boxed{1/2}, or 0.5` may restate the value; that cannot be decided without parsing both.
        return isNegated || isAlternative && !last.content.contains("\\") ? "" : last.content
    }

    private static func lastBox(in text: ArraySlice<UInt8>) -> (content: String, range: Range<Int>)? {
        let commands = ["\\boxed", "\\fbox"].compactMap { name in text.endOfLast(name).map { ($0 - name.utf8.count)..<$0 } }
        guard let command = commands.max(by: { $0.upperBound < $1.upperBound }) else { return nil }
        let rest = text[command.upperBound...]
        if let content = rest.braced { return (content.text, command.lowerBound..<(content.endIndex + 1)) }
        // `\boxed 2` has the next sign in the box.
        let bare = rest.first == UInt8(ascii: " ") ? rest.dropFirst().prefix { !$0.isBlank && !"{$".utf8.contains($0) } : rest.prefix(0)
        return (bare.text, command.lowerBound..<bare.endIndex)
    }

    /// The rest of the line after the last `####`; nil if there is none, or if it is a Markdown heading.
    static func hashed(in text: ArraySlice<UInt8>) -> String? {
        guard let mark = text.endOfLast("####") else { return nil }
        let line = text[mark...].line
        if line.allSatisfy({ $0.isDecimalDigit || $0.isBlank }) { return line.text }
        let passage = Passage(line.text), words = passage.words(in: passage.tokens.indices)
        if let announced = announcements(in: passage).first { return announced.content }
        let isStep = words.count > 1 && words[0].kind == .number && passage[1]?.isSign(".):") == true && passage[2]?.isSpaced == true
        let isTitle = words.first.map { $0.kind == .word && $0.text.utf8.count > 1 } == true && !line.contains { "\\$".utf8.contains($0) }
        return (isStep || isTitle) && !text[line.endIndex...].allSatisfy(\.isBlank) ? nil : line.text
    }

    // MARK: Announcements

    /// The most announcements that are tried, from the end.
    private static let mostAnnouncements = 4

    /// The announcements that follow the last correction, the last one first.
    private static func announcements(in passage: Passage) -> [MarkedAnswer] {
        var found: [(sentence: Int, mark: MarkedAnswer)] = []
        for index in passage.tokens.indices.reversed() where passage.tokens[index].has(.answer) {
            if index < passage.correction ?? 0 || found.count == mostAnnouncements { break }
            let token = passage.tokens[index]
            guard token.sentence != found.last?.sentence, let content = announced(at: index, in: passage) else { continue }
            let text = token.standing == .withdrawn ? "" : passage.text(of: content)
            if found.last?.sentence == token.sentence + 1, passage.words(in: content).count <= 2 {
                found[found.count - 1].mark.rival = text
            }
            found.append((token.sentence, MarkedAnswer(form: .announcement, content: text)))
        }
        return found.map(\.mark)
    }

    /// The tokens that the word `answer` at an index announces: the rest of its sentence, or the next sentence after a heading.
    private static func announced(at index: Int, in passage: Passage) -> Range<Int>? {
        let word = passage.tokens[index], sentence = passage.sentences[word.sentence], end = sentence.tokens.upperBound
        guard word.standing != .unasserted, !passage.before(index..<(index + 1)).contains(where: { $0.has([.negation, .wrong, .refusal]) })
        else { return nil }
        let next = passage.tokens[(index + 1)..<end].prefix(12)
        let link = next.firstIndex {
            $0.has(.copula) || $0.isSign(":—") || $0.isSign("=") && $0.range.lowerBound <= word.range.upperBound + 1
        }
        guard link != nil || next.isEmpty && passage.words(in: sentence.tokens).count <= 2 else { return nil }
        var start = link ?? end
        if passage.tokens[(index + 1)..<start].contains(where: { $0.has([.negation, .doubt]) || $0.isSign(",") }) { return nil }
        while start < end, start == link || passage.tokens[start].continuesEntry || passage.tokens[start].isSign(":") { start += 1 }
        // `This answer is correct` refers to an answer elsewhere.
        if start < end, passage.tokens[start].has(.right), passage.tokens[start].text != "true" { return nil }
        if passage.tokens[start..<end].contains(where: { !$0.isSign(".।。") }) { return start..<end }
        return sentence.isClosed || word.sentence + 1 == passage.sentences.count ? nil : passage.sentences[word.sentence + 1].tokens
    }
}

extension ArraySlice<UInt8> {
    /// The text that the bytes are.
    package var text: String { String(decoding: self, as: UTF8.self) }

    /// The bytes before the end of the line.
    var line: ArraySlice<UInt8> { prefix { $0 != UInt8(ascii: "\n") } }

    /// The index after the last occurrence of a word; nil if there is none.
    package func endOfLast(_ word: String) -> Int? {
        let pattern = Array(word.utf8)
        guard let last = pattern.last, count >= pattern.count else { return nil }
        var place = endIndex
        while place - startIndex >= pattern.count {
            place -= 1
            guard self[place] == last, place + 1 - pattern.count >= startIndex else { continue }
            if self[(place + 1 - pattern.count)...place].elementsEqual(pattern) { return place + 1 }
        }
        return nil
    }

    /// The content of the balanced braces at the start; escaped braces do not count.
    var braced: ArraySlice<UInt8>? {
        let rest = drop(while: \.isBlank)
        guard rest.first == UInt8(ascii: "{") else { return nil }
        var (depth, isEscaped) = (0, false)
        for (index, byte) in zip(rest.indices, rest) {
            if isEscaped {
                isEscaped = false
            } else if byte == UInt8(ascii: "\\") {
                isEscaped = true
            } else if byte == UInt8(ascii: "{") {
                depth += 1
            } else if byte == UInt8(ascii: "}") {
                depth -= 1
                if depth == 0 { return rest[(rest.startIndex + 1)..<index] }
            }
        }
        return nil
    }
}

extension UInt8 {
    /// Whether the byte is white space.
    var isBlank: Bool { self == 0x20 || 0x09...0x0D ~= self }
}
