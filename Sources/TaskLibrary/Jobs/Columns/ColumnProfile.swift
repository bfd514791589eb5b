import Autodidact
import Texts

/// A column as its values show it.
struct ColumnProfile {
    /// The sort of values that a column holds.
    enum Content {
        /// The same value in every row that has one.
        case constant
        /// Serial numbers, codes, hashes and links.
        case identifier
        case date
        case number
        /// Short values that repeat, which may be numbers.
        case category
        /// A few words that rarely repeat, such as a name or a keyword.
        case phrase
        case text
        case list
        /// Lists of entities with their offsets.
        case spans
        case object
    }

    /// The name by which rows have the column.
    let column: String
    let name: ColumnName
    private(set) var content = Content.constant
    /// The number of rows with a value, and their share of all rows.
    let count: Int
    let filledShare: Double
    /// The number of rows with each value, among at most `mostCounted` rows.
    let counts: [String: Int]
    /// The mean length of a value in bytes, and in words.
    let length: Double
    let words: Double
    let isNumeric: Bool
    /// Whether the values are URLs or email addresses.
    let isLink: Bool
    /// Whether the values, or the items of lists, come from a fixed set.
    private(set) var repeats: Bool
    /// Whether the values are codes of letters and digits, such as `ks08`.
    let holdsCodes: Bool
    /// Whether the values are lists of sentences or paragraphs.
    private(set) var listsTexts = false
    /// Whether most values end in a question mark.
    let holdsQuestions: Bool
    /// The first value as it is written; an empty list only if all are.
    private let first: String

    private static let mostCounted = 4_000
    /// The most values whose form is examined.
    private static let mostExamined = 200
    /// The fewest values from which a column is known to be constant or serial.
    static let fewestValues = 5

    /// - Parameter meaning: The words that the column's name abbreviates; nil if it is spelled out.
    init(_ column: String, meaning: String? = nil, in rows: [JobFields]) {
        let values: [JSONNode] = rows.compactMap { $0.cell(column) }
        let counted: [String] = values.evenlySpaced(atMost: Self.mostCounted).map(\.anything.withoutOuterSpace)
        let stated = counted.filter { $0.utf8.count > 12 || !MissingValues.isMark($0) }
        let texts = (stated.isEmpty ? counted : stated).evenlySpaced(atMost: Self.mostExamined)
        self.column = column
        name = ColumnName(column, meaning: meaning)
        count = values.count
        filledShare = Double(values.count) / Double(max(1, rows.count))
        counts = counted.tally
        first = texts.first(where: { $0 != "[]" }) ?? texts.first ?? ""
        length = Self.mean(texts.map(\.utf8.count))
        words = Self.mean(texts.map(AnswerSurvey.words))
        isNumeric = texts.share { Self.number(in: $0) != nil } >= 0.9
        isLink = texts.share(Self.isLink) >= 0.9
        holdsCodes = !isNumeric && words < 1.5 && length < 70 && texts.share(Self.isCode) >= 0.7
        holdsQuestions = texts.share { $0.last == "?" || $0.last == "？" } >= 0.6
        repeats = Self.repeats(counts)
        if counts.count == 1 && count >= Self.fewestValues { return }
        let nested: [JSONNode] = values.evenlySpaced(atMost: Self.mostExamined).map(\.spelled).filter(Self.isNested)
        if 10 * nested.count >= 9 * min(values.count, Self.mostExamined) {
            examine(nested: nested)
        } else if !repeats && !isNumeric && name.isLabel && AnswerSurvey.joinsOpenLabels(counted) {
            (content, repeats) = (.list, true)
        } else {
            content = isNumeric ? content(ofNumbers: texts) : content(ofTexts: texts)
        }
    }

    /// Whether fewer than half of the rows have a value.
    var isMostlyEmpty: Bool { filledShare < 0.5 }

    /// Whether it holds a text or a phrase.
    var isWorded: Bool { content == .text || content == .phrase }

    /// Whether its name marks it as a fact about the row; a `source` of whole texts is the text to work on.
    var describesRow: Bool { name.describesRow && !(name.key == "source" && (content == .text || listsTexts)) }

    /// Whether its name or its questions mark it as a part of the input.
    var isInput: Bool { name.isInput || isWorded && holdsQuestions }

    /// Whether it holds numbers or categories, and its name does not make them ids or times.
    var isFeature: Bool { (content == .number || content == .category) && !name.isIdentifier && !(name.isTime && length >= 10) }

    /// Whether it holds what the other column's answers refer to: the topics of stances, or the choices of a quiz.
    func frames(_ answer: ColumnProfile) -> Bool {
        name.isTopic(of: answer.name) || (content == .list || content == .object) && name.listsChoices(for: answer.name)
    }

    /// The commonest values, or the first if they do not repeat, shortened for a message.
    var examples: [String] {
        let commonest: [String] = repeats ? counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(3).map(\.key) : [first]
        let room = repeats ? 24 : 48
        return commonest.map { value in
            let line = String(value.prefix(4 * room)).collapsingSpace
            return (line.count > room ? line.prefix(room) + "…" : line).shown
        }
    }

    /// The number in a cell, which may have a currency sign, a percent sign or separators; its size is only approximate with commas.
    static func number(in text: String) -> Double? {
        guard text.utf8.count <= 32, text.utf8.contains(where: isDigit) else { return nil }
        if let plain = Double(text) { return plain.isFinite && !text.contains("x") ? plain : nil }
        return Double(text.filter { !"$€£¥₹%, ".contains($0) }).flatMap { $0.isFinite ? $0 : nil }
    }

    private mutating func examine(nested values: [JSONNode]) {
        let lists: [[JSONNode]] = values.compactMap { if case .array(let elements) = $0 { elements } else { nil } }
        guard 2 * lists.count > values.count else {
            content = .object
            return
        }
        let filled = lists.filter { !$0.isEmpty }
        let items: [JSONNode] = filled.flatMap { $0.prefix(20) }
        let areSpans = filled.prefix(20).share { list in
            EntityAnswer(JSONNode.array(list).text)?.entities.allSatisfy { $0.start != nil && !$0.type.isEmpty } == true
        }
        content = areSpans > 0.5 && items.contains(where: Self.isNested) ? .spans : .list
        listsTexts = items.prefix(Self.mostExamined).share { !Self.isNested($0) && AnswerSurvey.words(in: $0.anything) >= 5 } > 0.5
        // Long lists hold tokens or embeddings.
        repeats = Self.mean(filled.map(\.count)) <= 6 && !items.contains(where: Self.isNested) && Self.repeats(items.map(\.anything).tally)
    }

    private func content(ofNumbers texts: [String]) -> Content {
        if repeats && counts.count <= 20 { return .category }
        let isMeasured = name.isAmount || name.isScore || name.isAnswer || name.isResponse
        let whole: [Int] = texts.compactMap { Int($0) }
        guard !isMeasured, count >= Self.fewestValues, whole.count == texts.count,
            50 * counts.values.count(where: { $0 > 1 }) <= counts.count
        else { return repeats && name.isLabel ? .category : .number }
        let isAscending = Array(zip(whole, whole.dropFirst())).share { $0.0 < $0.1 } >= 0.95
        return isAscending || length >= 9 ? .identifier : .number
    }

    private func content(ofTexts texts: [String]) -> Content {
        if isLink { return .identifier }
        if texts.share(Self.isDate) >= 0.9 || name.isTime && length <= 40 && texts.share(Self.hasYear) >= 0.9 { return .date }
        // Utterances repeat too, once for each of a few annotators.
        let isClass = words <= 4 && length <= 60 || words <= 10 && 8 * counts.count <= count && texts.share(AnswerSurvey.isSentence) < 0.5
        if repeats && isClass { return .category }
        if holdsCodes { return .identifier }
        if words >= 5 || length >= 70 { return .text }
        let areNames = texts.share { text in !text.split(separator: " ").contains { $0.first?.isLowercase == true } } >= 0.8
        return words >= 3 && !areNames ? .text : .phrase
    }

    private static func repeats(_ counts: [String: Int]) -> Bool {
        let total = counts.values.reduce(0, +)
        return counts.count <= AnswerSurvey.mostLabels && 2 * counts.count <= total && 10 * counts.values.count { $0 == 1 } <= 3 * total
    }

    private static func isNested(_ value: JSONNode) -> Bool {
        switch value {
        case .array, .object: true
        default: false
        }
    }

    /// Whether a text has a digit, and none of the signs of a formula.
    private static func isCode(_ text: String) -> Bool {
        text.utf8.contains(where: isDigit) && !text.utf8.contains(where: "=+*^()".utf8.contains)
    }

    private static func isLink(_ text: String) -> Bool {
        guard !text.utf8.contains(UInt8(ascii: " ")) else { return false }
        return text.hasPrefix("http://") || text.hasPrefix("https://") || text.dropFirst().contains("@") && text.contains(".")
    }

    /// Whether a text is a date or a time of day, in digits or with the English names of months.
    private static func isDate(_ text: String) -> Bool {
        guard (5...40).contains(text.utf8.count) else { return false }
        let numbers = text.utf8.split { !isDigit($0) }
        let words = text.lowercased().split { !$0.isLetter }
        guard numbers.count >= 2, words.allSatisfy({ $0.count <= 9 && dateWords.contains(String($0.prefix(3))) }) else { return false }
        if words.contains(where: { $0.count > 2 }) || text.contains(":") { return true }
        let lengths: [Int] = numbers.map(\.count)
        let separators = Set(text.utf8.filter { !isDigit($0) })
        guard lengths.count == 3, separators.count == 1, separators.isSubset(of: "-/.".utf8), lengths[1] <= 2 else { return false }
        return lengths[0] == 4 && lengths[2] <= 2 || lengths[0] <= 2 && (lengths[2] == 4 || lengths[2] == 2 && text.contains("/"))
    }

    private static func hasYear(_ text: String) -> Bool {
        text.utf8.split { !isDigit($0) }.contains { $0.count == 4 && ($0.starts(with: "19".utf8) || $0.starts(with: "20".utf8)) }
    }

    private static let dateWords = Set(
        "jan feb mar apr may jun jul aug sep oct nov dec mon tue wed thu fri sat sun am pm t z utc gmt pst pdt est edt cet st nd rd th"
            .split(separator: " ").map(String.init))

    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }

    private static func mean(_ values: [Int]) -> Double { Double(values.reduce(0, +)) / Double(max(1, values.count)) }
}

extension JobFields {
    /// The value of a column under exactly this name; nil if it is absent or blank.
    func cell(_ column: String) -> JSONNode? { members[column] == nil ? nil : self[column] }
}

extension Collection {
    /// The share of the elements that pass a test; 0 if there are none.
    func share(_ test: (Element) -> Bool) -> Double { Double(count(where: test)) / Double(Swift.max(1, count)) }
}
