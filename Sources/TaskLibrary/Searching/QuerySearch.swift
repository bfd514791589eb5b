import Autodidact

/// A search among the queries of a `QueryLibrary` for those that return a problem's rows.
actor QuerySearch: SolutionSearch {
    /// All that the search has to know of a query's result.
    private enum Outcome: Equatable {
        /// The hash of its rows in any order.
        case rows(Int)
        /// It does not run, returns too many rows, or finds nothing, as countless other queries do.
        case useless
    }

    /// The most rows of a result that is searched for, and the most outcomes that are remembered.
    private static let limits = (rows: 1_000, outcomes: 200_000)

    private let runner: any QueryRunner
    private let tries: Int
    /// The script of the database that is searched.
    private let setup: String
    private let given: [(question: String, query: String)]
    /// Nil until the first search.
    private var library: QueryLibrary?
    private var outcomes: [String: Outcome] = [:]

    /// A search on the database of the first solved problem.
    ///
    /// - Parameter tries: The most queries that one search runs; those that an earlier search has run are free.
    init(like solved: [SolvedProblem], runner: any QueryRunner, tries: Int) {
        let setup = solved.first.flatMap { QueryReference($0.problem.reference)?.setup } ?? ""
        self.runner = runner
        self.tries = tries
        self.setup = setup
        given = solved.filter { QueryReference($0.problem.reference)?.setup == setup }
            .map { ($0.problem.question.lastMessage, SQLVerifier.query(in: $0.solution)) }
    }

    func candidates(for problem: Problem, most: Int) async throws -> [String] {
        guard !given.isEmpty, let reference = QueryReference(problem.reference), reference.setup == setup else { return [] }
        let expected = await outcome(of: reference.query)
        if expected == .useless { return [] }
        let library = if let library { library } else { try await QueryLibrary(of: given, on: setup, runner: runner) }
        self.library = library
        if outcomes.count > Self.limits.outcomes { outcomes = [:] }
        var found: [String] = []
        var left = tries
        // If a given form is right, the right edits are mostly its equivalents, and scoring them would take a third of the training's time.
        for areGiven in [true, false] where found.isEmpty {
            for query in library.queries(for: problem.question.lastMessage, areGiven: areGiven) {
                if outcomes[query] == nil {
                    try Task.checkCancellation()
                    if left == 0 { break }
                    left -= 1
                    outcomes[query] = await outcome(of: query)
                }
                if outcomes[query] == expected && !found.contains(query) { found.append(query) }
                if found.count == most { break }
            }
        }
        return found
    }

    nonisolated func isComputed(_ response: String) -> Bool {
        QueryToken.all(of: SQLVerifier.query(in: response)).contains { $0.is("from") }
    }

    func remember(_ solution: String, of problem: Problem) {
        guard QueryReference(problem.reference)?.setup == setup else { return }
        library?.add(SQLVerifier.query(in: solution), answering: problem.question.lastMessage)
    }

    private func outcome(of query: String) async -> Outcome {
        guard QueryShape(query).size <= QueryShape.largest,
            case .result(let result) = await runner.outcome(of: query, on: setup, mostRows: Self.limits.rows + 1),
            result.rows.count <= Self.limits.rows, result.rows.joined().contains(where: { ![.null, .integer(0), .real(0)].contains($0) })
        else { return .useless }
        return .rows(result.rows.reduce(0) { $0 &+ QueryComparison.key($1).hashValue })
    }
}
