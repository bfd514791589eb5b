import Autodidact

/// The templates that a search tries on one database: those of known queries, and then those that are one edit away.
struct QueryLibrary: Sendable {
    /// The commonest given templates that are edited, and that are nested in others.
    private static let commonest = (edited: 200, nested: 64)
    /// The most templates that are made of the given queries, and the most with those of found ones.
    private static let mostTemplates = (given: 5_000, all: 8_000)
    /// The most ways in which a template's columns are exchanged, and in which its slots are filled.
    private static let mostWays = (exchanged: 100, filled: 24)

    private let index: DatabaseIndex
    /// The semicolon with which most given queries end, or nothing.
    private let ending: String
    private var templates: [QueryTemplate] = []
    /// The number of templates at the beginning that are those of given queries.
    private var givenCount = 0
    private var listed: Set<QueryTemplate> = []
    private var edited: Set<QueryTemplate> = []
    /// The templates that may be nested in others, with the texts that their given queries return.
    private var parts: [(template: QueryTemplate, texts: [String])] = []
    /// The values that the given queries mostly leave out if their question names them, such as the only country of the database.
    private var incidental: Set<String> = []

    /// The library of the given queries on a database.
    init(of given: [(question: String, query: String)], on setup: String, runner: any QueryRunner) async throws {
        let tokens_N: [[QueryTemplate.Token]] = given.map { QueryTemplate.tokens(of: $0.query) }
        index = try await DatabaseIndex(ofTablesAmong: Set(tokens_N.joined().map(\.key)), on: setup, runner: runner)
        ending = 2 * tokens_N.count { $0.last?.text == ";" } > given.count ? ";" : ""
        var omissions: [String: Int] = [:]
        var all: [(template: QueryTemplate, query: String)] = []
        for ((question, query), tokens) in zip(given, tokens_N) {
            let named = values(in: question)
            let literals = QueryTemplate.literals(among: tokens)
            for value in named { omissions[value, default: 0] += literals.contains(value) ? -1 : 1 }
            all.append((QueryTemplate(query, named: named), query))
        }
        incidental = Set(omissions.filter { $0.value > 0 }.keys)

        let counts = Dictionary(all.map { ($0.template, 1) }, uniquingKeysWith: +)
        let ranked = all.uniqued(on: \.template).sorted { counts[$0.template, default: 0] > counts[$1.template, default: 0] }
        for (template, query) in ranked.prefix(Self.commonest.nested) {
            if let texts = await runner.texts(of: query, on: setup, mostRows: 100) { parts.append((template, texts)) }
        }
        let originals: [QueryTemplate] = ranked.map(\.template)
        list(originals, upTo: Self.mostTemplates.given)
        givenCount = templates.count
        list(edits(of: originals.prefix(Self.commonest.edited)), upTo: Self.mostTemplates.given)
    }

    /// Adds a query that was found to be right, and its edits.
    mutating func add(_ query: String, answering question: String) {
        let template = QueryTemplate(query, named: values(in: question))
        if !edited.contains(template) { list([template] + edits(of: [template]), upTo: Self.mostTemplates.all) }
    }

    /// The given templates, or else all others, filled with the question's values.
    ///
    /// A query that ignores one of these values could only be right by accident, and is left out.
    func queries(for question: String, areGiven: Bool) -> some Sequence<String> {
        let mentions = index.mentions(in: question)
        let numbers = writtenNumbers(in: question).uniqued()
        let neededTexts = mentions.filter { !incidental.contains($0.text.lowercased()) }
        let neededNumbers = numbers.filter { !incidental.contains($0) }
        func choices(for slot: QueryTemplate.Slot) -> [String] {
            guard case .text(let columns) = slot else { return numbers }
            return mentions.map(\.text).filter { text in columns.allSatisfy { index.admits(text, in: $0) } }
        }
        func isComplete(_ values: [String]) -> Bool {
            // One mention may be a part of another, as `york` is of `new york`.
            let used: [Range<Int>] = mentions.filter { values.contains($0.text) }.map(\.range)
            return neededTexts.allSatisfy { mention in values.contains(mention.text) || used.contains(where: mention.range.overlaps) }
                && neededNumbers.allSatisfy { number in values.contains { $0.contains(number) } }
        }
        return (areGiven ? templates[..<givenCount] : templates[givenCount...]).lazy.flatMap { template -> [String] in
            var fillings: [[String]] = [[]]
            for slot in template.slots {
                let values = choices(for: slot)
                let begun = fillings.prefix(Self.mostWays.filled)
                fillings = begun.flatMap { used in values.filter { !used.contains($0) }.map { used + [$0] } }
            }
            return fillings.filter(isComplete).map { template.query(with: $0) + ending }
        }
    }

    /// The texts of the database, in lower case, and the numbers that a question names.
    private func values(in question: String) -> Set<String> {
        Set(index.mentions(in: question).map { $0.text.lowercased() } + writtenNumbers(in: question))
    }

    private mutating func list(_ new: [QueryTemplate], upTo most: Int) {
        for template in new where templates.count < most && listed.insert(template).inserted { templates.append(template) }
    }

    /// The edits of some templates, the shortest first.
    private mutating func edits(of originals: ArraySlice<QueryTemplate>) -> [QueryTemplate] {
        edited.formUnion(originals)
        var edits: [QueryTemplate] = []
        for template in originals {
            edits += template.opposites + template.aggregations + template.relaxations
            edits += template.exchangingColumns(of: index.tables).prefix(Self.mostWays.exchanged)
            for case (let slot, .text(let columns)) in template.slots.enumerated() {
                let fitting = parts.filter { part in 2 * part.texts.count { index.admits($0, in: columns[0]) } > part.texts.count }
                edits += fitting.map { template.nesting($0.template, in: slot) }
            }
        }
        return edits.sorted { $0.tokens.count < $1.tokens.count }
    }
}
