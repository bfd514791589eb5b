import Autodidact
import Texts

/// Rows of a file, for questions about their columns.
struct ColumnTable {
    let rows: [JobFields]
    /// The columns in which some row has a value, in alphabetical order.
    let names: [String]

    init(rows: [JobFields]) {
        self.rows = rows
        names = rows.reduce(into: Set<String>()) { $0.formUnion($1.members.keys) }.sorted()
    }

    /// Whether rows have their prompt in a place that task files know.
    var hasShape: Bool { rows.contains { (try? TaskRow.prompt(in: $0.members, fields: RowFields())) != nil } }

    var listed: String { JobColumns.listed(names) }

    func has(_ column: String) -> Bool {
        (column.contains(".") || names.contains { key($0) == key(column) }) && rows.contains { $0[column] != nil }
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
        names.filter {
            !(taken.map(key) + JobColumns.metadataNames).contains(key($0)) && !key($0).hasSuffix("_id") && has($0) && !isOfConversation($0)
        }
    }

    /// Whether a column holds earlier turns or tools, and is not just named so.
    private func isOfConversation(_ column: String) -> Bool {
        ["history", "tools", "functions"].contains(column)
            && rows.lazy.compactMap { $0[column] }.prefix(200).allSatisfy { RowConversation.reads($0, in: column) }
    }

    /// The mean length of a column's values, in bytes.
    func length(of column: String) -> Double {
        let lengths = rows.compactMap { $0[column]?.anything.utf8.count }
        return Double(lengths.reduce(0, +)) / Double(max(1, lengths.count))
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
        has(option) ? [option] : option.split(separator: ",").map { String($0).withoutOuterSpace }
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

    /// The column with the longest texts; lists and objects come last, as do variants such as `raw_note` beside `note`.
    func longest(of columns: [String]) -> String? {
        let texts = columns.filter { column in
            guard case .string? = firstRows(with: column, atMost: 1).first?[column]?.spelled else { return false }
            return !columns.contains { column.hasPrefix($0 + "_") || column.hasSuffix("_" + $0) }
        }
        return (texts.isEmpty ? columns : texts).map { (name: $0, length: length(of: $0)) }.max { $0.length < $1.length }?.name
    }

    private func key(_ name: String) -> String { JobColumns.key(name) }
}
