import Autodidact
import Texts

/// The choices of a row, which stand under its prompt as A, B, C and so on.
struct ChoiceList: Sendable, Hashable {
    private let texts: [String]
    /// What the row calls them, such as 1 to 4; nil where it has no names for them.
    private let labels: [String]?
    /// Places of those that are numbers and no texts.
    private let numbers: Set<Int>
    /// Whether prompts may list them already.
    private let mayBeShown: Bool

    private static let most = 26

    /// The choices that a value holds; messages call it `field`.
    ///
    /// Read are lists of texts or numbers, of objects with `text` and `label`, lists under these two names (ARC), and texts under letters.
    /// Letters that stand before all texts, as in `A)21`, are left out.
    init(_ value: JSONNode, field: String, mayBeShown: Bool = false) throws(TaskFileFault) {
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
    }

    /// The choices of one text behind their letters, as in MathQA's `a ) 38 , b ) 27`; none of any other value.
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

    /// The texts without the letters that number them; nil where one has none.
    private static func withoutLetters(_ texts: [String]) -> [String]? {
        let rests = texts.enumerated().compactMap { place, text -> String? in
            let marked = text.dropFirst(text.first == "(" ? 1 : 0), rest = marked.dropFirst(2).drop(while: \.isWhitespace)
            guard marked.first?.uppercased() == letter(place), marked.dropFirst().first.map(").:".contains) == true else { return nil }
            return rest.isEmpty ? nil : String(rest)
        }
        return rests.count == texts.count ? rests : nil
    }

    /// The prompt with the choices, one a line, and what is asked for; a prompt that lists them already as it is.
    func question(_ prompt: String) -> String {
        if mayBeShown && isShown(in: prompt) { return prompt }
        let lines = texts.enumerated().map { "\(Self.letter($0.offset)). \($0.element)" }
        return ([prompt.withoutOuterSpace] + lines + ["Answer with the letter of the right choice.", ""]).joined(separator: "\n")
    }

    /// Whether a prompt has the choices, each at the end of a line.
    private func isShown(in prompt: String) -> Bool {
        let lines = prompt.split(whereSeparator: \.isNewline).map { String($0).withoutOuterSpace }
        return lines.count > texts.count && texts.allSatisfy { text in lines.contains { $0.hasSuffix(text) } }
    }

    /// The letter of the choice that an answer names: by its letter, its text as in `AnswerRule.exact`, its name in the row, or its place.
    ///
    /// What may be several, `census` decides, which knows the answers of the other rows; what they leave open is not guessed.
    func letter(ofAnswer answer: JSONNode, field: String, census: ChoiceCensus = ChoiceCensus()) throws(TaskFileFault) -> String {
        let written = answer.anything
        if let place = labels?.firstIndex(of: written.withoutOuterSpace) { return Self.letter(place) }
        let found = readings(of: answer)
        if let reading = census.reading(of: answer, among: found) { return Self.letter(reading) }
        let letters = Set(found.flatMap(\.value)).sorted().map(Self.letter)
        let shown = String(written.collapsingSpace.prefix(40))
        if letters.count > 1 { throw .ambiguousChoice(value: shown, letters: letters) }
        let isBeyond = found[.fromOne] != nil && found[.fromZero] == nil
        if answer.isWhole { throw .noSuchChoice(letter: shown + (isBeyond ? ", counted from 0" : ""), choices: texts.count) }
        if let stated = Self.stated(written) { throw .noSuchChoice(letter: stated, choices: texts.count) }
        throw .notAChoice(field: field, value: shown, last: Self.letter(texts.count - 1))
    }

    /// Whether the row calls a choice by this answer.
    func hasLabel(_ answer: JSONNode) -> Bool { labels?.contains(answer.anything.withoutOuterSpace) == true }

    /// The places of the choices that an answer may name, by what it would name them.
    func readings(of answer: JSONNode) -> [ChoiceReading: [Int]] {
        let written = answer.anything
        let text = written.collapsingSpace
        let equal = texts.indices.filter { texts[$0].withoutMarks.collapsingSpace == text }
        var found: [ChoiceReading: [Int]] = [.text: equal]
        if case .number = answer { found[.value] = equal.filter(numbers.contains) }
        if let letter = Self.stated(written) { found[.letter] = texts.indices.filter { Self.letter($0) == letter } }
        if answer.isWhole, let number = Int(text) {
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

/// By what an answer names a choice.
enum ChoiceReading: Sendable, Hashable, CaseIterable {
    /// A number that is one of the choices, and no text there either.
    case value
    case letter
    case text
    /// The choice's place.
    case fromZero, fromOne
}

/// How often the answers of a file could name choices by each means: what one answer leaves open the others tell.
struct ChoiceCensus: Sendable {
    private var numbers: [ChoiceReading: Int] = [:]
    private var digits: [ChoiceReading: Int] = [:]
    private var words: [ChoiceReading: Int] = [:]
    /// An answer of digits that may be a place, for messages.
    private(set) var example: String?
    /// A number that is one in turn.
    private var numberExample: String?

    /// Counts what an answer may name.
    mutating func count(_ answer: JSONNode, among choices: ChoiceList) {
        // A name that the row itself gives leaves nothing open.
        if choices.hasLabel(answer) { return }
        for reading in choices.readings(of: answer).keys {
            switch answer {
            case .number:
                numbers[reading, default: 0] += 1
                numberExample = numberExample ?? answer.anything
            case _ where answer.isWhole:
                digits[reading, default: 0] += 1
                example = example ?? answer.anything
            default: words[reading, default: 0] += 1
            }
        }
    }

    /// Whether digits are places of which nothing tells where they begin.
    var isUnclear: Bool {
        let most = digits.values.max() ?? 0
        return most > 0 && digits[.text, default: 0] < most && digits[.fromZero] == digits[.fromOne]
    }

    /// A number that counts as a place from 0 on, where each of the file might as well count from 1; nil where some answer tells.
    var doubtfulNumber: String? {
        let reading = Self.first(of: Self.orderOfNumbers, in: numbers, else: [:])
        return reading == .fromZero && numbers[.fromZero] == numbers[.fromOne] ? numberExample : nil
    }

    private static let orderOfNumbers: [ChoiceReading] = [.value, .fromZero, .text, .fromOne]

    /// The place that an answer means of those that it may; nil where it has none, or several and nothing tells which.
    func reading(of answer: JSONNode, among found: [ChoiceReading: [Int]]) -> Int? {
        func only(_ reading: ChoiceReading?) -> Int? { reading.flatMap { found[$0] }.flatMap { $0.count == 1 ? $0[0] : nil } }
        if case .number = answer { return only(Self.first(of: Self.orderOfNumbers, in: numbers, else: found)) }
        if answer.isWhole { return only(Self.first(of: [.text, .fromZero, .fromOne], in: digits, else: found)) }
        let places = Set(found.values.joined())
        if places.count < 2 { return places.first }
        let (letters, texts) = (words[.letter, default: 0], words[.text, default: 0])
        return letters == texts ? nil : only(letters > texts ? .letter : .text)
    }

    /// The reading that most answers allow, the earlier of equal ones; of a file without answers, the first that this one allows.
    private static func first(
        of order: [ChoiceReading], in counts: [ChoiceReading: Int], else found: [ChoiceReading: [Int]]
    ) -> ChoiceReading? {
        if counts.isEmpty { return order.first { found[$0] != nil } }
        return order.reduce(order[0]) { counts[$1, default: 0] > counts[$0, default: 0] ? $1 : $0 }
    }
}

extension JSONNode {
    /// Whether it is a whole number, or its digits.
    fileprivate var isWhole: Bool {
        let digits = anything.withoutOuterSpace.utf8
        return !digits.isEmpty && digits.allSatisfy(\.isDecimalDigit)
    }

    /// The elements of a list, or of one that a text spells.
    var elements: [JSONNode]? {
        if case .array(let elements) = spelled { elements } else { nil }
    }
}

/// Values as Python and numpy print them into the cells of tables: `['a', 'b']`, `['a' 'b']`, `{'text': array(['a'], dtype=object)}`.
struct PythonLiteral {
    private var rest: Substring
    private var depth = 0

    private static let mostLevels = 32

    /// The list or dictionary that a whole text prints; nil for any other text.
    static func read(_ text: String) -> JSONNode? {
        var reader = PythonLiteral(rest: text[...])
        guard let value = reader.value(), reader.next == nil else { return nil }
        switch value {
        case .array, .object: return value
        default: return nil
        }
    }

    /// The first character that is no space.
    private var next: Character? {
        mutating get {
            rest = rest.drop(while: \.isWhitespace)
            return rest.first
        }
    }

    private mutating func take(_ text: String) -> Bool {
        guard next != nil, rest.hasPrefix(text) else { return false }
        rest = rest.dropFirst(text.count)
        return true
    }

    private mutating func value() -> JSONNode? {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.mostLevels else { return nil }
        if take("array(") {
            let value = value()
            // What numpy says of an array besides its elements.
            if take(",") { rest = rest.drop { $0 != ")" } }
            return take(")") ? value : nil
        }
        for (word, value) in [("None", JSONNode.null), ("True", .bool(true)), ("False", .bool(false))] where take(word) { return value }
        switch next {
        case "[": return list(until: "]")
        case "(": return list(until: ")")
        case "{": return dictionary()
        case "'", "\"": return string().map { .string($0) }
        default: return number()
        }
    }

    /// Elements with commas between them, as Python prints them, or with spaces alone, as numpy does.
    private mutating func list(until end: String) -> JSONNode? {
        rest = rest.dropFirst()
        var elements: [JSONNode] = []
        while !take(end) {
            guard let element = value() else { return nil }
            elements.append(element)
            _ = take(",")
        }
        return .array(elements)
    }

    private mutating func dictionary() -> JSONNode? {
        rest = rest.dropFirst()
        var members: [String: JSONNode] = [:]
        while !take("}") {
            guard next == "'" || next == "\"", let name = string(), members[name] == nil, take(":"), let value = value() else { return nil }
            members[name] = value
            _ = take(",")
        }
        return .object(members)
    }

    private mutating func string() -> String? {
        guard let quote = rest.popFirst() else { return nil }
        var text = ""
        while let character = rest.popFirst() {
            if character == quote { return text }
            guard character == "\\" else {
                text.append(character)
                continue
            }
            switch rest.popFirst() {
            case "n": text += "\n"
            case "t": text += "\t"
            case "r": text += "\r"
            case "x": text += scalar(digits: 2) ?? ""
            case "u": text += scalar(digits: 4) ?? ""
            case let other?: text.append(other)
            case nil: return nil
            }
        }
        return nil
    }

    private mutating func scalar(digits: Int) -> String? {
        guard let scalar = UInt32(rest.prefix(digits), radix: 16).flatMap(Unicode.Scalar.init) else { return nil }
        rest = rest.dropFirst(digits)
        return String(scalar)
    }

    /// A number, which numpy may end with its point.
    private mutating func number() -> JSONNode? {
        let digits = rest.prefix { $0.isASCII && ($0.isNumber || "+-.eE".contains($0)) }
        guard Double(digits) != nil else { return nil }
        rest = rest.dropFirst(digits.count)
        return .number(String(digits.hasSuffix(".") ? digits.dropLast() : digits))
    }
}

extension JSONNode {
    /// The list or object that a text spells, as JSON or as Python and numpy print them into tables; any other value as it is.
    var spelled: JSONNode {
        guard case .string(let text) = self, let first = text.first, let last = text.last, ["[]", "{}"].contains("\(first)\(last)") else {
            return self
        }
        return (try? JSONNode.read(text, keepsNumbers: true)) ?? PythonLiteral.read(text) ?? self
    }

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
    /// Nil for any other value, and where a part is no text.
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
