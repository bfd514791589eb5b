import Autodidact

/// The columns of some tables of a database, and the texts in them that a question may name.
struct DatabaseIndex: Sendable {
    /// A text of the database, and the characters of a question that name it.
    struct Mention: Sendable {
        let text: String
        let range: Range<Int>
    }

    /// The columns of each table, by its name in lower case; only columns whose names need no quotation marks.
    private(set) var tables: [String: [String]] = [:]
    /// The spellings of each text, by the text in lower case.
    private var spellings: [String: [String]] = [:]
    /// The texts of the columns of each name in lower case.
    private var texts: [String: Set<String>] = [:]

    /// The most columns, rows of a table, different texts, and characters of a text that are indexed.
    private static let limits = (columns: 400, rows: 20_000, texts: 200_000, characters: 60)

    /// Reads the tables whose names, in lower case, are among `words`.
    init(ofTablesAmong words: Set<String>, on setup: String, runner: any QueryRunner) async throws {
        let definitions = "select name, sql from sqlite_master where type in ('table', 'view') order by name"
        guard case .result(let schema) = await runner.outcome(of: definitions, on: setup, mostRows: Self.limits.rows) else { return }
        var columns = 0
        for row in schema.rows {
            guard case .text(let table) = row[0], case .text(let definition) = row[1], words.contains(table.lowercased()) else { continue }
            let rows = "(select * from \"\(table.replacing("\"", with: "\"\""))\" limit \(Self.limits.rows))"
            // A runner refuses pragmas, so the columns are those words of the definition that can be selected.
            let names: [String] = definition.matches(of: /[\p{L}_][\p{L}0-9_]*/).map { String($0.output) }
            for name in names.uniqued(on: { $0.lowercased() }) where columns < Self.limits.columns {
                try Task.checkCancellation()
                let query = "select distinct t.\(name) from \(rows) as t"
                guard let found = await runner.texts(of: query, on: setup, mostRows: Self.limits.rows) else { continue }
                columns += 1
                tables[table.lowercased(), default: []].append(name)
                add(found, of: name.lowercased())
            }
        }
    }

    /// Whether a column of this name holds the text; true if there is no such column.
    func admits(_ text: String, in column: String) -> Bool { texts[column]?.contains(text) ?? true }

    /// The texts that a question names in any case, as whole words if their script has cases.
    func mentions(in question: String) -> [Mention] {
        let characters = Array(question.lowercased())
        let isInWord: [Bool] = characters.map { $0.isCased || $0.isNumber }
        let borders = (0...characters.count).filter { $0 == 0 || $0 == characters.count || !(isInWord[$0 - 1] && isInWord[$0]) }
        var found: [Mention] = []
        for (index, start) in borders.enumerated() {
            for end in borders[(index + 1)...].prefix(while: { $0 - start <= Self.limits.characters }) {
                found += spellings[String(characters[start..<end]), default: []].map { Mention(text: $0, range: start..<end) }
            }
        }
        return found.uniqued(on: \.text)
    }

    private mutating func add(_ found: [String], of column: String) {
        let short = found.filter { $0.count <= Self.limits.characters && $0.contains { $0.isLetter || $0.isNumber } }
        let kept = short.prefix(max(0, Self.limits.texts - spellings.count))
        texts[column, default: []].formUnion(kept)
        for text in kept where spellings[text.lowercased()]?.contains(text) != true {
            spellings[text.lowercased(), default: []].append(text)
        }
    }
}

extension QueryRunner {
    /// The texts among the values that a query of one column returns; nil for other queries, and for one that does not run.
    func texts(of query: String, on setup: String, mostRows: Int) async -> [String]? {
        guard case .result(let result) = await outcome(of: query, on: setup, mostRows: mostRows), result.columns == 1 else { return nil }
        return result.rows.compactMap { if case .text(let text) = $0[0] { text } else { nil } }
    }
}
