package import Autodidact
import Foundation
package import Randomness
import Texts

/// New SQL queries that are made of given ones and of the values in their database.
///
/// A change replaces a value by another of its column, replaces a value by a given query that returns such values, or turns a
/// superlative or comparison into its opposite (data recombination, arXiv:1606.03622).
package actor QueryVariation {
    /// The most values of a column, and rows of a query, that are read.
    private static let mostValues = 1_000
    /// The opposite of each superlative and comparison.
    static let opposites = ["max": "min", "min": "max", "asc": "desc", "desc": "asc", ">": "<", "<": ">"]

    private let runner: any QueryRunner
    private let given: [QueryReference]
    private var results: [QueryReference: [String]] = [:]

    /// The variations of the queries of these problems; nil if the task is not judged by running queries.
    package init?(of problems: [Problem], in family: any TaskFamily) {
        guard let verifier = (family.innermost as? any ReferenceWriter)?.rowVerifier as? SQLVerifier else { return nil }
        runner = verifier.runner
        given = problems.compactMap { problem in
            QueryReference(problem.reference).flatMap { reference in
                family.knownTurns(for: problem).first.map { QueryReference(setup: reference.setup, query: SQLVerifier.query(in: $0)) }
            }
        }
    }

    /// A query after one or two random changes, which may find nothing; the query itself if no change applies.
    ///
    /// - Parameter problem: The problem whose database the query runs on.
    package func varied(_ query: String, of problem: Problem, key: SeedTree) async -> String {
        guard let setup = QueryReference(problem.reference)?.setup else { return query }
        var (generator, varied) = (key.generator, SQLVerifier.query(in: query))
        if generator.index(below: 3) == 0 { varied = Self.opposite(of: varied, using: &generator) }
        if generator.index(below: 2) == 0 { varied = await replacingValue(in: varied, on: setup, byQuery: true, using: &generator) }
        return await replacingValue(in: varied, on: setup, byQuery: false, using: &generator)
    }

    private static func opposite(of query: String, using generator: inout KeyedGenerator) -> String {
        // Texts are matched too, so that nothing inside them is changed.
        let found = query.matches(of: /(?i)'[^']*'|\b(?:max|min)(?=\s*\()|\b(?:asc|desc)\b|<>|[<>]/.wordBoundaryKind(.simple))
            .compactMap { match in opposites[match.output.lowercased()].map { (range: match.range, word: $0) } }
        guard !found.isEmpty else { return query }
        let (range, word) = found[generator.index(below: found.count)]
        return query.replacingCharacters(in: range, with: query[range].contains(where: \.isUppercase) ? word.uppercased() : word)
    }

    /// Replaces one text that a column is compared with, wherever the query compares with it.
    private func replacingValue(in query: String, on setup: String, byQuery: Bool, using generator: inout KeyedGenerator) async -> String {
        let comparisons = query.matches(of: /(\w+)\s*=\s*'([^']+)'(?!')/)
        guard !comparisons.isEmpty else { return query }
        let (_, column, value) = comparisons[generator.index(below: comparisons.count)].output
        let values = await values(ofColumn: String(column), like: String(value), in: query, on: setup)
        var choices: [String] = []
        if byQuery {
            let known = Set(values)
            for other in given where other.setup == setup {
                let found = await texts(of: other)
                if !found.isEmpty, found.allSatisfy(known.contains) {
                    choices.append("in (\(other.query.withoutOuterSpace.replacing(/;$/, with: "")))")
                }
            }
        } else {
            choices = values.filter { $0 != value }.map { "= '\($0.replacing("'", with: "''"))'" }
        }
        guard !choices.isEmpty else { return query }
        let choice = choices[generator.index(below: choices.count)]
        return query.replacing(/(\w+)\s*=\s*'([^']+)'(?!')/) { $0.2 == value ? "\($0.1) \(choice)" : String($0.0) }
    }

    /// The values of the column of that name which holds `value`, in a table that the query reads; empty if there is none.
    private func values(ofColumn column: String, like value: String, in query: String, on setup: String) async -> [String] {
        for table in query.matches(of: /(?i)(?:from|join|,)\s*(\w+)/).map(\.1) {
            let values = await texts(of: QueryReference(setup: setup, query: "select distinct \(column) from \(table) order by 1"))
            if values.contains(value) { return values }
        }
        return []
    }

    /// The texts that a query of one column returns; empty for any other query, and for one that does not run.
    private func texts(of reference: QueryReference) async -> [String] {
        if let known = results[reference] { return known }
        let texts = await runner.texts(of: reference.query, on: reference.setup, mostRows: Self.mostValues) ?? []
        results[reference] = texts
        return texts
    }
}
