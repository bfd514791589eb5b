import Autodidact
import Texts

/// Rows of a file, for questions about their columns.
struct ColumnTable {
    let rows: [JobFields]
    /// The columns in which some row has a value, in alphabetical order.
    let names: [String]
    /// The names in the order and the spelling of the file, as far as they are known.
    let written: [String]
    private let keys: Set<String>

    init(rows: [JobFields], written: [String] = []) {
        self.rows = rows
        self.written = written
        names = rows.reduce(into: Set<String>()) { $0.formUnion($1.members.keys) }.sorted()
        keys = Set(names.map(JobColumns.key))
    }

    /// Whether rows have their prompt in a place that task files know.
    var hasShape: Bool { rows.contains { (try? TaskRow.prompt(in: $0.members, fields: RowFields())) != nil } }

    var listed: String { listed(inFileOrder(names)) }

    /// Some columns for a message, as the file spells them.
    func listed(_ columns: [String], separator: String = ", ") -> String { JobColumns.listed(columns.map(spelling), separator: separator) }

    /// An option that names some columns, for a message.
    func option(_ flag: String, naming columns: [String]) -> String {
        "\(flag) \(columns.map { spelling(of: $0).shown }.joined(separator: ",").shellWord)"
    }

    /// The name of a column as the file spells it.
    func spelling(of column: String) -> String {
        written.contains(column) ? column : written.first { key($0) == key(column) }?.withoutOuterSpace ?? column
    }

    /// Some columns in the order of the file.
    func inFileOrder(_ columns: [String]) -> [String] {
        let places = Dictionary(written.enumerated().map { (key($0.element), $0.offset) }) { first, _ in first }
        return columns.map { (name: $0, place: places[key($0)] ?? .max) }.sorted { $0.place < $1.place }.map(\.name)
    }

    func has(_ column: String) -> Bool {
        (column.contains(".") || keys.contains(key(column))) && rows.contains { $0[column] != nil }
    }

    func holdsSQL(_ column: String) -> Bool {
        guard has(column) else { return false }
        let values = rows.lazy.compactMap { $0.solution(in: column) }.prefix(200).map { $0.lowercased().collapsingSpace }
        return 2 * values.count { $0.hasPrefix("select ") || $0.hasPrefix("with ") && $0.contains("select ") } > values.count
    }

    /// Whether a column holds arithmetic expressions, of which most, and at least five, have the result of their row as their value.
    func holdsExpressions(_ column: String, withResult result: (JobFields) -> JSONNode?) -> Bool {
        let sample: [JobFields] = Array(rows.lazy.filter { $0.solution(in: column) != nil }.prefix(20))
        let matching = sample.count { row in
            guard let text = row.solution(in: column), !text.contains("="), CalculationVerifier.hasOperation(text),
                CalculationVerifier.value(of: text) != nil, let stated = result(row)?.anything, stated != text,
                let reference = AnswerRule.number.reference(stated)
            else { return false }
            return CalculationVerifier().verdict(onAnswer: text, reference: reference).isCorrect
        }
        return matching >= 5 && 2 * matching > sample.count
    }

    func others(besides taken: [String]) -> [String] {
        let excluded = Set(taken.map(key) + JobColumns.metadataNames)
        return names.filter { name in
            let isIdentifier = key(name).hasSuffix("_id") && !ColumnName(name).namesClass
            return !excluded.contains(key(name)) && !isIdentifier && has(name) && !isOfConversation(name)
        }
    }

    /// Whether a column holds earlier turns or tools, and is not just named so.
    private func isOfConversation(_ column: String) -> Bool {
        ["history", "tools", "functions"].contains(column)
            && rows.lazy.compactMap { $0[column] }.prefix(200).allSatisfy { RowConversation.reads($0, in: column) }
    }

    /// The first rows with a value in a column.
    func firstRows(with column: String, atMost count: Int) -> [JobFields] {
        var found: [JobFields] = []
        for row in rows where row[column] != nil {
            found.append(row)
            if found.count == count { break }
        }
        return found
    }

    /// The mark between prompt and answer, if a column's texts hold both.
    func answerMark(in column: String) -> String? {
        JoinedText.mark(in: firstRows(with: column, atMost: 50).compactMap { $0[column]?.anything })
    }

    /// The columns that an option names, with commas between several.
    func columns(named option: String) -> [String] {
        if has(option) { return [option] }
        var parts = option.split(separator: ",")[...]
        var found: [String] = []
        while !parts.isEmpty {
            // A name may have commas of its own.
            let count = (1...min(4, parts.count)).first { has(parts.prefix($0).joined(separator: ",")) } ?? 1
            found.append(parts.prefix(count).joined(separator: ",").withoutOuterSpace)
            parts = parts.dropFirst(count)
        }
        return found
    }

    /// Whether a column holds only flags.
    func holdsFlags(_ column: String) -> Bool { holds(column) { Flag($0) != nil } }

    /// Whether all values of a column pass a test, apart from a spreadsheet's errors.
    func holds(_ column: String, only test: (JSONNode) -> Bool) -> Bool {
        for row in rows {
            if let value = row[column], !test(value), !MissingValues.errors.contains(value.anything) { return false }
        }
        return true
    }

    /// Whether one column holds lists of words, and the other as many tags.
    func holdsTokens(_ column: String, taggedIn tagColumn: String) -> Bool {
        let sample = firstRows(with: tagColumn, atMost: 50)
        let fitting = sample.count { row in
            guard let tokens = row[column].flatMap(JobColumns.tokens), case .array(let tags)? = row[tagColumn]?.spelled else {
                return false
            }
            return tokens.count == tags.count
        }
        return 2 * fitting > sample.count
    }

    private func key(_ name: String) -> String { JobColumns.key(name) }
}
