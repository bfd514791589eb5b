import Autodidact
import Texts

/// The profiles of a table's columns in the order of the file, and the relations between two columns.
struct TableProfile {
    let table: ColumnTable
    /// The columns that may be a prompt or an answer without being named.
    let columns: [ColumnProfile]
    /// The rare keys that stand in place of a column with nearly the same name.
    let misspellings: [(key: ColumnProfile, column: String)]

    /// The most rows in which columns are compared.
    static let mostCompared = 2_000
    /// The most rows in which texts are compared.
    private static let mostRead = 60

    init(_ table: ColumnTable) {
        let meanings = table.has("q") && table.has("a") && !table.has("b") ? ["q": "question", "a": "answer"] : [:]
        let all: [ColumnProfile] = table.inFileOrder(table.others(besides: [])).map {
            ColumnProfile($0, meaning: meanings[JobColumns.key($0)], in: table.rows)
        }
        let common: [String] = all.filter { !$0.isMostlyEmpty }.map(\.column)
        let misspellings = all.compactMap { profile -> (key: ColumnProfile, column: String)? in
            guard profile.filledShare <= 0.1, let meant = nearestName(to: profile.column, among: common),
                !profile.name.isSibling(of: ColumnName(meant)), profile.name.key != JobColumns.key(meant),
                table.firstRows(with: profile.column, atMost: 20).allSatisfy({ $0[meant] == nil })
            else { return nil }
            return (profile, meant)
        }
        self.table = table
        self.misspellings = misspellings
        columns = all.filter { profile in !misspellings.contains { $0.key.column == profile.column } }
    }

    /// The profile of a column; nil if it has none.
    subscript(column: String) -> ColumnProfile? { columns.first { $0.name.key == JobColumns.key(column) } }

    /// The columns that have none of these names.
    func columns(besides taken: [String]) -> [ColumnProfile] {
        let keys = Set(taken.map(JobColumns.key))
        return columns.filter { !keys.contains($0.name.key) }
    }

    /// Whether two columns say the same: they are equal, or each category of one is a category of the other.
    func areTwins(_ first: ColumnProfile, _ second: ColumnProfile) -> Bool {
        guard first.count == second.count, first.counts.count == second.counts.count else { return false }
        let pairs = self.pairs(first, second, atMost: Self.mostCompared)
        guard !pairs.isEmpty else { return false }
        if pairs.allSatisfy({ $0.0 == $0.1 }) { return true }
        let different = Set(pairs.map { [$0.0, $0.1] }).count
        return first.content == .category && different == Set(pairs.map(\.0)).count && different == Set(pairs.map(\.1)).count
    }

    /// The median share of a column's words that the other column has in the same row.
    func overlap(of part: ColumnProfile, with whole: ColumnProfile) -> Double {
        let shares: [Double] = pairs(part, whole, atMost: Self.mostRead).map { Self.stems(of: $0.0).share(Self.stems(of: $0.1).contains) }
        return shares.sorted().dropFirst(shares.count / 2).first ?? 0
    }

    /// Whether a column holds the term of a text that a row is about: its name says so, or the text is repeated with other terms.
    func pointsInto(_ text: ColumnProfile, _ terms: ColumnProfile) -> Bool {
        if terms.name.isTerm && terms.content != .text { return overlap(of: terms, with: text) >= 0.9 }
        let rows: [[String]] = table.rows.prefix(Self.mostCompared).map { row in [text, terms].map { row.cell($0.column)?.anything ?? "" } }
        return 10 * Set(rows).count >= 11 * Set(rows.map { $0[0] }).count && overlap(of: terms, with: text) >= 0.9
    }

    /// Whether a column lists one item for each text that another column lists, and so describes those and not the row.
    func annotatesTexts(_ profile: ColumnProfile) -> Bool {
        guard profile.content == .list, !profile.listsTexts else { return false }
        let rows = table.firstRows(with: profile.column, atMost: Self.mostRead)
        func sizes(_ column: String) -> [Int?] { rows.map { $0.cell(column)?.spelled.elements?.count } }
        let own = sizes(profile.column)
        return Set(own).count > 1 && columns.contains { $0.listsTexts && sizes($0.column) == own }
    }

    /// Whether a column holds the numbers of texts such as `a1` and `a2`, counted from 1.
    func numbersTexts(_ profile: ColumnProfile) -> Bool {
        guard profile.content == .category, profile.isNumeric,
            let first = columns.first(where: { $0.isWorded && $0.name.words.last == "1" })
        else { return false }
        let count = 1 + columns.count { $0.name.isSibling(of: first.name) }
        return Set(profile.counts.keys) == Set((1...count).map { "\($0)" })
    }

    private func pairs(_ first: ColumnProfile, _ second: ColumnProfile, atMost size: Int) -> [(String, String)] {
        let rows = table.rows.filter { $0.members[first.column] != nil && $0.members[second.column] != nil }
        return rows.evenlySpaced(atMost: size).map { ($0.members[first.column]?.anything ?? "", $0.members[second.column]?.anything ?? "") }
    }

    /// The beginnings of the words of a text, so that its stemmed form has the same.
    private static func stems(of text: String) -> Set<Substring> {
        Set(text.prefix(4_000).lowercased().split { !$0.isLetter && !$0.isNumber }.map { $0.prefix(4) })
    }
}
