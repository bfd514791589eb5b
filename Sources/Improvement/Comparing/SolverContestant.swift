import Autodidact
import Composition
import Foundation
import Remote
import Reports
import RunStore
import Systems
import Texts

/// A solver that answers with the base, with as many attempts as its tokens allow.
struct SolverContestant: Contestant {
    let name: String
    private let arena: Arena
    private let request: SolverRequest
    private let opened: OpenedSolver
    /// The numbers of attempts that it may make; one number if the user or the solver fixes it.
    private let attempts: ClosedRange<Int>
    /// The tokens of its pilot for each row and allowed attempt.
    private var pilotTokensPerAttempt = 0.0

    private static let attemptsKey = SolverRequest.prefix + "attempts", tokensKey = SolverRequest.prefix + "tokens"
    private static let pilotRows = 4, blocks = 8

    /// Prepares the solver.
    ///
    /// - Throws: `BadInput` if a need is not met.
    init(_ entry: LineUp.Entry, of request: SolverRequest, in arena: Arena, store: () throws -> RunStore?) async throws {
        var request = request
        request.critic = try entry.takesCritic() ? arena.request.critic : nil
        (name, self.arena, self.request) = (entry.name, arena, request)
        let resolved = try request.resolved()
        opened = try await resolved.opened(by: arena.policy, on: arena.task, levels: arena.request.levels, host: arena.host, store: store)
        let isFixed = entry.settings[Self.attemptsKey] != nil || entry.settings[Self.tokensKey] != nil
        attempts = isFixed ? opened.plan.attempts...opened.plan.attempts : opened.card.attempts
    }

    var pilotSequences: Double { Double(Self.pilotRows * opened.plan.attempts) }

    mutating func pilot(on rows: [Problem]) async throws -> ComparisonBudget.Demand {
        try await arena.restoreBase()
        let (watch, asked) = (Stopwatch(clock: arena.clock), Array(rows.prefix(Self.pilotRows)))
        let tokens = Double(max(1, try await answers(to: asked, attempts: opened.plan.attempts).tokens))
        pilotTokensPerAttempt = tokens / Double(asked.count * opened.plan.attempts)
        let seconds = watch.seconds
        return ComparisonBudget.Demand(
            tokens: Double(opened.preparationTokens), tokensPerRow: pilotTokensPerAttempt * Double(attempts.lowerBound),
            isScalable: attempts.count > 1, secondsPerToken: seconds / tokens, usualSecondsPerRow: seconds / Double(asked.count))
    }

    /// Answers block by block; the attempts of a block follow from the tokens that are left, never from verdicts.
    func compete(on rows: [Problem], tokens: Int, files: ComparisonFolder, isLate: @escaping @Sendable () -> Bool) async throws
        -> ContestantOutcome
    {
        try await arena.restoreBase()
        let work = LongWork("testing \(name.shown)", of: rows.count, "rows", isCountedBelow: false)
        defer { work.end() }
        let block = max(Self.pilotRows, rows.count / Self.blocks)
        var (all, allowed, most, isCutShort) = (TestAnswers(), 0, attempts.upperBound, false)
        for start in stride(from: 0, to: rows.count, by: block) {
            let asked = Array(rows[start...].prefix(block))
            let cost = allowed == 0 ? pilotTokensPerAttempt : Double(max(1, all.tokens)) / Double(allowed)
            let affordable = Double(tokens - opened.preparationTokens - all.tokens) / Double(rows.count - start) / cost
            var count = max(attempts.lowerBound, Int(min(Double(most), affordable.rounded())))
            if count > attempts.lowerBound && isLate() { (count, isCutShort) = (attempts.lowerBound, true) }
            all.append(try await answers(to: asked, attempts: count))
            // The savings of a solver that stops early must not all go to the last rows.
            (allowed, most) = (allowed + count * asked.count, min(attempts.upperBound, 2 * count))
            work.reach(all.verdicts.count)
        }
        var outcome = ContestantOutcome(name: name, kind: .solver, answers: all)
        let mean = "\(Self.attemptsKey)=\(Int((Double(allowed) / Double(rows.count)).rounded()))"
        outcome.settings = (request.settings + (attempts.count > 1 ? [mean] : [])).sorted()
        (outcome.tokens, outcome.isCutShort) = (opened.preparationTokens + all.tokens, isCutShort)
        // Only a local model can be served.
        let isLocal = arena.place == .here
        let used = RunRequest(
            model: arena.modelName, task: arena.taskRequest(in: files), settings: outcome.settings + arena.backendSettings,
            isUnconfined: arena.request.isUnconfined)
        let asked = ["conversation", "precision"].flatMap { key in arena.runSettings[key].map { ["--\(key)", $0] } ?? [] }
        let critic = request.critic.map { ["--critic", $0, "--store", files.store.folder.path] } ?? []
        outcome.command = arena.command(isLocal ? "serve" : "eval", ["--solver", request.name] + critic + asked + used.arguments)
        return outcome
    }

    private func answers(to rows: [Problem], attempts: Int) async throws -> TestAnswers {
        var plan = opened.plan
        plan.attempts = attempts
        let solved = try await Evaluator(family: arena.family, settings: EvaluationSettings(), meter: PhaseMeter(clock: arena.clock))
            .solve(rows, as: plan, by: arena.policy)
        let measured = arena.statistics(of: solved.map(\.solution), to: rows)
        return TestAnswers(solved.map(\.verdict), tokens: solved.reduce(0) { $0 + $1.solution.tokens }, statistics: measured)
    }
}
