package import Autodidact
import TaskLibrary

extension WrittenProblem {
    /// The field of an exported row by which its solution is recognised as a calculation.
    package static let equationField = "equation"
}

/// The right responses that are known for problems without a given one, from a search or from the policy's own samples.
struct SolutionStore {
    /// The most responses to a problem that are taken from a search.
    static let mostFound = 6
    /// The nats by which a response may be less likely than the best, and still be scored again at the next visit.
    private static let margin = 3.0

    private let search: (any SolutionSearch)?
    private let samples: Int
    private let workshop: Workshop
    /// The responses to each problem, the likeliest first.
    private var solutions: [Problem.ID: [String]] = [:]
    /// The visited problems, in the order of their first visits.
    private var visited: [Problem] = []
    private var visits: [Problem.ID: Int] = [:]

    /// - Parameter samples: The responses that the policy tries if the search finds none.
    init(search: (any SolutionSearch)?, samples: Int, in workshop: Workshop) {
        self.search = search
        self.samples = samples
        self.workshop = workshop
    }

    /// The share of the visited problems that have a right response; nil if none was visited.
    var solvedShare: Double? { visits.isEmpty ? nil : Double(solutions.count) / Double(visits.count) }

    /// The solved problems with the responses that were last the likeliest.
    var completedRows: [WrittenProblem] {
        first(for: visited).map { problem, solution in
            let answer = workshop.answer(in: solution, to: problem.question) ?? solution
            var row = WrittenProblem(problem.question, answeredBy: solution, answer: answer, source: .program)
            if workshop.family.verifier is CalculationVerifier { row.label?.fields[WrittenProblem.equationField] = solution }
            return row
        }
    }

    /// Visits problems, and returns for each the right response that the policy finds likeliest, if one is known.
    ///
    /// A problem that has none is tried at its visits 1, 2, 4, 8 and so on, since the hardest would otherwise take most of the time.
    mutating func likeliest(for problems: [Problem]) async throws -> [SolvedProblem] {
        let distinct = problems.distinct
        visited += distinct.filter { visits[$0.id] == nil }
        for problem in distinct { visits[problem.id, default: 0] += 1 }
        let due = distinct.filter { solutions[$0.id] == nil && visits[$0.id]?.nonzeroBitCount == 1 }
        for problem in due { try await search(problem) }
        try await sample(due.filter { solutions[$0.id] == nil })
        try await rank(distinct.filter { solutions[$0.id]?.count ?? 0 > 1 })
        for (problem, solution) in first(for: due) { try await search?.remember(solution, of: problem) }
        return first(for: problems)
    }

    private func first(for problems: [Problem]) -> [SolvedProblem] {
        problems.compactMap { problem in solutions[problem.id].map { (problem, $0[0]) } }
    }

    private mutating func search(_ problem: Problem) async throws {
        for response in try await search?.candidates(for: problem, most: Self.mostFound) ?? [] {
            let verdict = await workshop.family.verifier.verdict(on: response, for: problem)
            if verdict.isCorrect { solutions[problem.id, default: []].append(response) }
        }
    }

    private mutating func sample(_ problems: [Problem]) async throws {
        if samples == 0 || problems.isEmpty { return }
        let groups_P = try await workshop.rollouts(on: problems, samplesPerProblem: samples, options: workshop.sampling(temperature: 1))
        for (problem, episodes_G) in zip(problems, groups_P) {
            let right: [String] = episodes_G.filter { $0.verdict.isCorrect && $0.stopReason != .length }.map(\.response)
            let computed = right.filter { search?.isComputed($0) ?? true }
            if !computed.isEmpty { solutions[problem.id] = computed.uniqued() }
        }
    }

    /// Sorts the responses to each problem by their likelihood, and drops those beyond the margin.
    private mutating func rank(_ problems: [Problem]) async throws {
        let logprobs_P = try await workshop.logprobs(
            ofResponses: problems.map { problem in
                solutions[problem.id, default: []].map { (question: problem.question, response: $0) }
            })
        for (problem, logprobs) in zip(problems, logprobs_P) {
            let ranked = zip(solutions[problem.id, default: []], logprobs).sorted { $0.1 > $1.1 }
            if let best = ranked.first?.1 { solutions[problem.id] = ranked.filter { $0.1 >= best - Self.margin }.map(\.0) }
        }
    }
}
