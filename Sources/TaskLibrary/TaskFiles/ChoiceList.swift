import Texts

/// The choices of a row, which are listed under its prompt as A, B, C and so on.
struct ChoiceList: Sendable, Hashable {
    private let texts: [String]
    /// The row's own labels for them, such as 1 to 4; nil if it has none.
    private let labels: [String]?
    /// The indices of those that are JSON numbers.
    private let numbers: Set<Int>
    /// Whether prompts may list them already.
    private let mayBeShown: Bool
    /// Whether a label that is a number names its choice, whatever the answers of other rows are.
    private let trustsNumbers: Bool

    private static let most = 26
    private static let instruction = "Answer with the letter of the right choice."

    /// The choices that a value holds; messages call it `field`.
    ///
    /// Read are lists of texts or numbers, of objects with `text` and `label`, lists under these two names (ARC), and texts under letters.
    /// Letters that stand before all texts, as in `A)21`, are left out.
    init(_ value: JSONNode, field: String, mayBeShown: Bool = false, trustsNumbers: Bool = false) throws(TaskFileFault) {
        let value = value.spelled
        var (elements, names) = (value.elements ?? Self.listed(in: value), nil as [JSONNode]?)
        if case .object(let members) = value {
            let letters = members.keys.sorted()
            if let listed = members["text"]?.elements {
                (elements, names) = (listed, members["label"]?.elements)
            } else if letters == letters.indices.map(Self.letter) {
                elements = letters.compactMap { members[$0] }
            }
        } else if case .object(let first)? = elements.first, first["text"] != nil {
            let parts = elements.map { element -> [String: JSONNode] in
                if case .object(let members) = element { members } else { [:] }
            }
            (elements, names) = (parts.compactMap { $0["text"] }, first["label"] == nil ? nil : parts.compactMap { $0["label"] })
        }
        guard 2...Self.most ~= elements.count, names.map({ $0.count == elements.count }) ?? true else {
            throw .wrongType(field: field, found: value.name, expected: "a list of 2 to \(Self.most) texts")
        }
        var (texts, numbers) = ([String](), Set<Int>())
        for (place, element) in elements.enumerated() {
            switch element {
            case .string(let plain) where !plain.withoutOuterSpace.isEmpty: texts.append(plain.withoutOuterSpace)
            case .number(let digits):
                texts.append(digits)
                numbers.insert(place)
            default: throw .wrongType(field: field, found: element.name, expected: "a list of texts")
            }
        }
        (self.texts, self.numbers, labels) = (Self.withoutLetters(texts) ?? texts, numbers, names?.map(\.anything))
        self.mayBeShown = mayBeShown
        self.trustsNumbers = trustsNumbers
    }

    /// Splits a text that lists choices after their letters, as in MathQA's `a ) 38 , b ) 27`; empty for any other value.
    private static func listed(in value: JSONNode) -> [JSONNode] {
        guard case .string(let text) = value else { return [] }
        var marks: [Range<String.Index>] = []
        for mark in text.matches(of: /(?:^|[\s,;|])\(?([A-Za-z]) ?[).:]\s/) where mark.1.uppercased() == letter(marks.count) {
            marks.append(mark.range)
        }
        return marks.indices.map { place in
            let end = place + 1 < marks.count ? marks[place + 1].lowerBound : text.endIndex
            return JSONNode.string(String(text[marks[place].upperBound..<end]).replacing(/[\s,;|]+$/, with: ""))
        }
    }

    /// The texts without the letters that number them; nil if one has none.
    private static func withoutLetters(_ texts: [String]) -> [String]? {
        let rests = texts.enumerated().compactMap { place, text -> String? in
            let marked = text.dropFirst(text.first == "(" ? 1 : 0), rest = marked.dropFirst(2).drop(while: \.isWhitespace)
            guard marked.first?.uppercased() == letter(place), marked.dropFirst().first.map(").:".contains) == true else { return nil }
            return rest.isEmpty ? nil : String(rest)
        }
        return rests.count == texts.count ? rests : nil
    }

    /// The prompt with the choices, one a line, and an instruction; a prompt that already lists them is unchanged.
    func question(_ prompt: String) -> String {
        if mayBeShown && isShown(in: prompt) { return prompt }
        return Self.question(prompt, listing: texts)
    }

    private static func question(_ prompt: String, listing texts: [String]) -> String {
        let lines = texts.enumerated().map { "\(letter($0.offset)). \($0.element)" }
        return ([prompt.withoutOuterSpace] + lines + [instruction, ""]).joined(separator: "\n")
    }

    /// A question as earlier releases asked it, which dropped a column `choice0`; nil unless `question(_:)` has listed its choices.
    static func withoutFirstChoice(_ question: String) -> String? {
        let ending = "\n" + instruction + "\n"
        guard question.hasSuffix(ending), let first = question.ranges(of: "\nA. ").last else { return nil }
        let prompt = String(question[..<first.lowerBound])
        var rest = question[first.upperBound...].dropLast(ending.count)
        var texts: [String] = []
        while texts.count < most - 1, let next = rest.firstRange(of: "\n\(letter(texts.count + 1)). ") {
            texts.append(String(rest[..<next.lowerBound]))
            rest = rest[next.upperBound...]
        }
        // One column alone was not taken for choices.
        return texts.count < 2 ? prompt : Self.question(prompt, listing: texts.dropFirst() + [String(rest)])
    }

    /// Whether a prompt has the choices, each at the end of a line.
    private func isShown(in prompt: String) -> Bool {
        let lines = prompt.split(whereSeparator: \.isNewline).map { String($0).withoutOuterSpace }
        return lines.count > texts.count && texts.allSatisfy { text in lines.contains { $0.hasSuffix(text) } }
    }

    /// The letter of the choice that an answer names: by its letter, its text as in `AnswerRule.exact`, its name in the row, or its place.
    ///
    /// If the answer is ambiguous, `census` decides by the answers of the other rows; if these leave it open, nothing is guessed.
    func letter(ofAnswer answer: JSONNode, field: String, census: ChoiceCensus = ChoiceCensus()) throws(TaskFileFault) -> String {
        let written = answer.anything
        if let place = settledPlace(of: answer) { return Self.letter(place) }
        let found = readings(of: answer)
        if let reading = census.reading(of: answer, among: found, hasNames: labels != nil && !trustsNumbers) { return Self.letter(reading) }
        let letters = Set(found.flatMap(\.value)).sorted().map(Self.letter)
        let shown = String(written.collapsingSpace.prefix(40))
        if letters.count > 1 { throw .ambiguousChoice(value: shown, letters: letters) }
        let isBeyond = found[.fromOne] != nil && found[.fromZero] == nil
        if answer.isWhole { throw .noSuchChoice(letter: shown + (isBeyond ? ", counted from 0" : ""), choices: texts.count) }
        if let stated = Self.stated(written) { throw .noSuchChoice(letter: stated, choices: texts.count) }
        throw .notAChoice(field: field, value: shown, last: Self.letter(texts.count - 1))
    }

    /// The index of the choice that an answer names beyond doubt: by the row's own letter, since digits may also be a position or a text.
    func settledPlace(of answer: JSONNode) -> Int? { trustsNumbers || !answer.isWhole ? place(named: answer) : nil }

    /// The index of the choice that the row calls by this answer; nil if there is none.
    private func place(named answer: JSONNode) -> Int? { labels?.firstIndex(of: answer.anything.withoutOuterSpace) }

    /// The indices of the choices that an answer may name, for each reading of it.
    func readings(of answer: JSONNode) -> [ChoiceReading: [Int]] {
        let written = answer.anything
        let text = written.collapsingSpace
        let equal = texts.indices.filter { texts[$0].withoutMarks.collapsingSpace == text }
        var found: [ChoiceReading: [Int]] = [.text: equal]
        if case .number = answer { found[.value] = equal.filter(numbers.contains) }
        if let letter = Self.stated(written) { found[.letter] = texts.indices.filter { Self.letter($0) == letter } }
        if answer.isWhole, let number = Int(text) {
            found[.name] = place(named: answer).map { [$0] }
            found[.fromZero] = texts.indices.filter { $0 == number }
            found[.fromOne] = texts.indices.filter { $0 + 1 == number }
        }
        return found.filter { !$0.value.isEmpty }
    }

    /// The letter that an answer is, perhaps in brackets.
    private static func stated(_ written: String) -> String? {
        var text = written.withoutOuterSpace[...]
        if text.first == "(" { text.removeFirst() }
        if text.last == ")" || text.last == "." { text.removeLast() }
        return text.utf8.count == 1 && text.first?.isLetter == true ? text.uppercased() : nil
    }

    private static func letter(_ index: Int) -> String { String(UnicodeScalar(UInt8(ascii: "A") + UInt8(index))) }
}

extension JSONNode {
    /// Whether it is a whole number, or its digits.
    var isWhole: Bool {
        let digits = anything.withoutOuterSpace.utf8
        return !digits.isEmpty && digits.allSatisfy(\.isDecimalDigit)
    }

    /// The elements of a list, or of one that a text spells.
    var elements: [JSONNode]? {
        if case .array(let elements) = spelled { elements } else { nil }
    }
}

extension JSONNode {
    /// The turns of a conversation, or of one that a text spells, each with one text as its content; any other value as it is.
    var withSpelledTurns: JSONNode {
        guard case .array(let turns) = spelled, !turns.isEmpty else { return self }
        var read: [JSONNode] = []
        for turn in turns {
            guard case .object(var parts) = turn,
                parts["role"] != nil && parts["content"] ?? parts["tool_calls"] != nil || parts["from"] != nil && parts["value"] != nil
            else { return self }
            if let content = parts["content"]?.textOfParts { parts["content"] = .string(content) }
            read.append(.object(parts))
        }
        return .array(read)
    }

    /// The text of a content in parts, as in `[{"type": "text", "text": "2+2="}]`, a line each.
    ///
    /// Nil for any other value, and if a part is not text.
    private var textOfParts: String? {
        guard case .array(let parts) = self, !parts.isEmpty else { return nil }
        let texts = parts.compactMap { part -> String? in
            guard case .object(let members) = part, members["type"] == .string("text"), case .string(let text)? = members["text"] else {
                return nil
            }
            return text
        }
        return texts.count == parts.count ? texts.joined(separator: "\n") : nil
    }
}
