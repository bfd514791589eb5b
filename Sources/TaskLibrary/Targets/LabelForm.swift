import Autodidact
import Randomness
import Texts

/// A job's labels, and the way in which one of them or a set is written.
struct LabelForm: Sendable, Hashable, Codable {
    enum Notation: Sendable, Hashable, Codable {
        /// Names with a separator between them; `empty` stands for no label, by default an empty cell.
        case cell(separator: String, empty: String?)
        /// A JSON list of names or numbers.
        case list(isNumeric: Bool)
        /// A JSON object with one of two JSON values for each label.
        case flags(yes: String, no: String)
        /// A flag for each label, by default 1 or 0; a JSON list if there is no separator.
        case vector(yes: String?, no: String?, separator: String?)
        /// One name.
        case name
    }

    let names: [String]
    /// Whether each answer has exactly one label.
    let isSingle: Bool
    /// Each label's place on a scale; nil if the labels have no order.
    let levels: [Double]?
    /// True if the names are tool calls in the tagged form, which are compared by value.
    let areCalls: Bool?
    private let notation: Notation
    private let keys: [String]

    private init(_ names: [String], _ notation: Notation, isSingle: Bool = false, levels: [Double]? = nil, areCalls: Bool = false) {
        self.names = names
        self.notation = notation
        self.isSingle = isSingle
        self.levels = levels
        self.areCalls = areCalls ? true : nil
        keys = names.map(areCalls ? ModelAnswers.value : LabelVerifier.key)
    }

    /// The form of answers that are one label each.
    init(labels: [String], column: String) { self.init(labels, .name, isSingle: true, levels: Self.scale(of: labels, column: column)) }

    /// The form of tool calls that come from a fixed set, without any words beside them; nil for other answers.
    init?(calls answers: [String]) {
        guard ModelAnswers(answers).areCallLabels else { return nil }
        let calls = answers.map { ToolCall.split($0).calls }.filter { !$0.isEmpty }
        let names = ModelAnswers(calls.map { ToolCall.text("", calling: $0) }).spellings
        guard names.count > 1 else { return nil }
        self.init(names, .name, isSingle: true, areCalls: true)
    }

    /// The form of objects with a flag for each label; nil for other answers.
    init?(flags answers: [String]) {
        var names: [String] = []
        var known: Set<String> = []
        var spellings: [Bool: String] = [:]
        var isSingle = true
        for answer in answers {
            guard case .object(let members) = JSONNode.string(answer).spelled else { return nil }
            var raised = 0
            for name in JSONNode.parts(of: answer)?.compactMap({ $0.name }) ?? members.keys.sorted() {
                guard let value = members[name], !value.isNothing else { continue }
                guard let flag = Flag(value)?.isSet else { return nil }
                if known.insert(name).inserted { names.append(name) }
                if spellings[flag] == nil { spellings[flag] = value.text }
                if flag { raised += 1 }
            }
            if raised != 1 { isSingle = false }
        }
        guard let yes = spellings[true], let no = spellings[false] else { return nil }
        self.init(names, .flags(yes: yes, no: no), isSingle: isSingle)
    }

    /// The form of multi-hot vectors; nil for other answers.
    init?(vectors answers: [String]) {
        let values: [JSONNode] = answers.map { JSONNode.string($0) }
        guard let width = MultiHotVector.width(of: values) else { return nil }
        let vectors: [MultiHotVector] = values.compactMap { MultiHotVector($0) }
        let yes: [String] = vectors.compactMap { $0.spelling(of: true) }
        let no: [String] = vectors.compactMap { $0.spelling(of: false) }
        let names: [String] = (0..<width).map { "\($0)" }
        self.init(names, .vector(yes: yes.commonestElement, no: no.commonestElement, separator: vectors[0].separator))
    }

    /// The form of sets of labels; nil if they name none.
    init?(sets answers: [String]) {
        guard let form = LabelForm(flags: answers) ?? LabelForm(vectors: answers) ?? Self.listed(in: answers) else { return nil }
        self = form
    }

    /// Whether sets are written as multi-hot vectors.
    var isVector: Bool {
        if case .vector = notation { true } else { false }
    }

    /// The text that stands for no label among cells; nil if there is none, or sets are not written as cells.
    var emptyCell: String? {
        guard case .cell(_, let empty) = notation else { return nil }
        return empty
    }

    /// Whether a decoded form has one key, and any level, for each label.
    var isConsistent: Bool { keys.count == names.count && (levels?.count ?? names.count) == names.count }

    /// The labels that an answer names, as indices of `names`, with nil for each unknown one.
    func indices(in answer: String) -> [Int?] {
        if areCalls == true { return [keys.firstIndex(of: ModelAnswers.value(of: answer))] }
        if notation == .name {
            let known = LabelVerifier.readings(of: answer).compactMap { keys.firstIndex(of: LabelVerifier.key($0)) }
            return [known.first]
        }
        let stated = LabelSetVerifier.keys(in: answer, amongVectors: isVector) ?? []
        let found = stated.map { keys.firstIndex(of: $0) }
        // A label that stands alone in its cell may have a comma in its name.
        if found.count > 1, found.contains(nil), let whole = names.firstIndex(where: { LabelSetVerifier.keys(in: $0) == stated }) {
            return [whole]
        }
        return found
    }

    /// The same with a negative number of its own for each unknown label, so that a measure does not depend on the model's labels.
    func classes(in answer: String) -> [Int] {
        let stated = notation == .name ? [LabelVerifier.key(answer)] : LabelSetVerifier.keys(in: answer, amongVectors: isVector) ?? []
        return zip(indices(in: answer), stated).map { $0 ?? -1 - Int(SeedTree(root: 0)(named: $1).key >> 16) }
    }

    /// The target of an answer; nil if it names an unknown label.
    func target(of answer: String) -> Target? {
        let found = indices(in: answer)
        let known = found.compactMap { $0 }.sorted()
        guard known.count == found.count else { return nil }
        guard isSingle else { return .labels(known) }
        return known.count == 1 ? .label(known[0]) : nil
    }

    func response(for labels: [Int]) -> String {
        let chosen = labels.map { names[$0] }
        switch notation {
        case .name: return chosen.joined()
        case .cell(let separator, let empty): return chosen.isEmpty ? empty ?? "" : chosen.joined(separator: separator)
        case .list(let isNumeric): return JSONLine.list(isNumeric ? chosen : chosen.map(\.jsonLiteral))
        case .vector(let yes, let no, let separator):
            let set: String = yes ?? "1"
            let unset: String = no ?? "0"
            let items: [String] = names.indices.map { labels.contains($0) ? set : unset }
            return separator.map { items.joined(separator: $0) } ?? JSONLine.list(items)
        case .flags(let yes, let no): return JSONLine.object(keys: names, values: names.indices.map { labels.contains($0) ? yes : no })
        }
    }

    /// The form of sets that are lists or cells.
    private static func listed(in answers: [String]) -> LabelForm? {
        let lists = answers.compactMap { JSONNode.string($0).elements }
        let cells = answers.filter { JSONNode.string($0).elements == nil }
        let sign: Character = LabelSetVerifier.separators.first { sign in cells.contains { $0.contains(sign) } } ?? ","
        var written: [String] = lists.joined().map(\.anything)
        for cell in cells { written += cell.split(separator: sign).map { String($0) } }
        let spellings = Dictionary(grouping: written.map(\.withoutOuterSpace).filter { !$0.isEmpty }, by: LabelVerifier.key)
        let names = spellings.values.compactMap { $0.commonestElement }.sorted()
        guard !names.isEmpty else { return nil }
        if lists.count(where: { !$0.isEmpty }) >= cells.count(where: { !$0.isEmpty }) {
            let hasNumbers = lists.joined().allSatisfy { $0.text == $0.anything }
            return LabelForm(names, .list(isNumeric: hasNumbers && names.allSatisfy { JSONNode(number: $0) != nil }))
        }
        let spacings: [String] = [" \(sign) ", "\(sign) ", "\(sign)"]
        let separators: [String] = cells.compactMap { cell in spacings.first { cell.contains($0) } }
        let empty: String? = lists.contains(where: { $0.isEmpty }) ? "[]" : nil
        return LabelForm(names, .cell(separator: separators.commonestElement ?? ", ", empty: empty))
    }

    private static let scales: [[String]] = [
        ["very negative", "negative", "somewhat negative", "neutral", "somewhat positive", "positive", "very positive"],
        ["none", "very low", "low", "medium", "high", "very high", "critical"], ["low", "normal", "high", "urgent"],
        ["strongly disagree", "disagree", "neutral", "agree", "strongly agree"], ["none", "mild", "moderate", "severe"],
        ["very poor", "poor", "fair", "good", "very good", "excellent"], ["easy", "medium", "hard"],
    ]
    private static let scaleColumns = ["rating", "star", "score", "grade", "level", "priority", "severity", "quality", "sentiment"]

    /// The places of at least three labels on a scale of words or numbers.
    ///
    /// Bare numbers are often the ids of classes, so they count only from 1 to 5, or in a column that is named like a scale.
    private static func scale(of labels: [String], column: String) -> [Double]? {
        guard labels.count > 2 else { return nil }
        let keys: [String] = labels.map { LabelVerifier.key($0).replacing("_", with: " ") }
        if let scale = scales.first(where: { Set(keys).isSubset(of: $0) }) {
            let used = scale.filter { keys.contains($0) }
            return keys.compactMap { used.firstIndex(of: $0) }.map { Double($0) }
        }
        let numbers: [Double] = keys.compactMap { key in Double(String(key.prefix { $0 != " " })) }.filter { abs($0) < 1e15 }
        guard Set(numbers).count == labels.count else { return nil }
        let isNamed = scaleColumns.contains { column.lowercased().contains($0) } || keys.allSatisfy { $0.contains(" star") }
        return isNamed || keys.sorted() == ["1", "2", "3", "4", "5"] ? numbers : nil
    }
}

extension Array where Element: Hashable {
    /// The most frequent element, and the first of them in a tie.
    var commonestElement: Element? {
        var counts: [Element: Int] = [:]
        for element in self { counts[element, default: 0] += 1 }
        let most = counts.values.max()
        return first { counts[$0] == most }
    }
}
