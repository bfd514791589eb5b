import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import Tensors
import Texts

/// A comparison under way: pilots, then the budget, then one contestant after another.
final class Comparison {
    private let arena: Arena
    private let folder: ComparisonFolder
    /// Keeps a second process from working on the same comparison.
    private let lock: StoredLedger
    private let watch: Stopwatch
    private var record: ComparisonRecord
    /// The contestants that have not competed yet, in the order of `budget.demands`.
    private let waiting: [any Contestant]
    private let budget: ComparisonBudget
    private let lineUp: LineUp
    private var failures: [CompareResult.Failure] = []

    private static let plannedShare = ComparisonBudget.plannedShare
    private static let baseName = "base model"

    /// Checks the contestants, runs their pilots, chooses tokens and rows, and tests the base.
    ///
    /// Bad input is refused before anything is written.
    init(_ request: CompareRequest, of lineUp: LineUp, host: ProgramHost, store openStore: (Bool) throws -> RunStore?) async throws {
        let (notify, clock) = (host.environment.notify, host.environment.world.clock), opening = Stopwatch(clock: clock)
        var opened = try await Arena(request, of: lineUp, host: host)
        let stored = try openStore(false).map { try ComparisonFolder(of: opened, in: $0) }
        let earlier = try stored?.record()
        if let earlier, earlier.leavesRoom == nil { try opened.limitToGivenAnswers() }
        arena = opened
        self.lineUp = lineUp
        if earlier == nil, let outdated = try stored?.outdated() {
            notify(
                "note: this comparison starts anew, since the program's version, the model, the verifier or the rows have changed after "
                    + "it was interrupted; \(outdated.path) can be removed")
        }
        let finished = earlier?.outcomes.map(\.name) ?? []
        if earlier != nil { notify("Resuming an interrupted comparison: \(finished.count) of \(lineUp.entries.count) have finished.") }
        let contestants = try await Self.contestants(lineUp.entries.filter { !finished.contains($0.name) }, in: arena) {
            try openStore(false)
        }
        let downloads = contestants.reduce(arena.downloadSeconds) { $0 + $1.downloadSeconds }
        watch = Stopwatch(clock: clock, from: (earlier?.seconds ?? 0) + opening.seconds - downloads)

        var base = TimedBase(arena: arena, outcome: earlier?.base)
        if earlier == nil { try await base.answer(upTo: ComparisonBudget.fewestRows) }
        let piloted = try await Self.pilot(contestants, after: base, watch: watch, limit: earlier == nil ? request.timeLimit : nil)
        failures = piloted.failures
        if piloted.ready.isEmpty && finished.isEmpty { throw Self.allFailed(failures) }
        var budget = ComparisonBudget(demands: piloted.ready.map(\.demand), secondsPerResponse: base.secondsPerResponse)
        if let earlier {
            record = earlier
        } else {
            let tokens = try await Self.plan(&budget, testing: &base, watch: watch)
            record = ComparisonRecord(tokens: tokens, base: base.outcome)
        }
        (waiting, self.budget) = (piloted.ready.map(\.contestant), budget)

        guard let store = try openStore(true) else { preconditionFailure("no store was created") }
        folder = try ComparisonFolder(of: arena, in: store)
        lock = try store.ledger(folder.id)
        try folder.create(for: arena)
        try save()
    }

    /// Lets the remaining contestants compete, and writes the plot.
    func finish(plot: URL?) async throws -> CompareResult {
        let (notify, tokens) = (arena.host.environment.notify, record.tokens)
        let rows = Array(arena.testRows.prefix(record.base.answers.verdicts.count))
        let planned = budget.demands.map { budget.seconds(of: $0, tokens: tokens, rows: rows.count) }
        let budgeted = "\(Figures.count(tokens)) tokens" + (lineUp.predictors > 0 ? " (a predictor gets time instead)" : "")
        notify(
            "Each contestant gets \(budgeted) and \(rows.count) test rows; the base model "
                + "\(finding(on: record.base.answers)).")
        for (index, contestant) in waiting.enumerated() {
            notify("\(contestant.name.shown): about \(Figures.seconds(planned[index]))")
            let reserved = planned.dropFirst(index + 1).reduce(budget.testSeconds(of: budget.demands[index], rows: rows.count), +)
            let (began, deadline) = (watch.seconds, (arena.request.timeLimit ?? .infinity) - reserved)
            var outcome: ContestantOutcome
            do {
                outcome = try await contestant.compete(on: rows, tokens: tokens, files: folder) { [watch] in watch.seconds > deadline }
            } catch {
                failures.append(try Self.failure(of: contestant, by: error, notify: notify))
                continue
            }
            outcome.seconds = watch.seconds - began
            record.outcomes.append(outcome)
            try save()
            notify("\(contestant.name.shown) \(finding(on: outcome.answers)).")
        }
        if record.outcomes.isEmpty { throw Self.allFailed(failures) }

        var again = arena.request
        (again.model, again.seconds, again.tokens, again.rows, again.output) = (arena.modelName, nil, tokens, rows.count, nil)
        again.settings += lineUp.chosenSettings
        var result = try CompareResult(
            base: record.base, contestants: record.outcomes, failures: failures, tokens: tokens, measure: ranking)
        (result.model, result.task) = (arena.modelName, arena.request.task.name ?? arena.family.card.slug)
        (result.seed, result.precision) = (arena.request.seed, PrecisionInForce(of: arena.policy)?.precision.rawValue)
        (result.seconds, result.timeLimit, result.plot) = (watch.seconds, arena.request.timeLimit, (plot ?? folder.plotFile).path)
        result.instruction = arena.instruction.isEmpty ? nil : arena.instruction
        result.command = arena.command("compare", again.arguments, hasTeacher: arena.teacher != nil)
        try arena.host.environment.world.disk.writeAtomically(Data(result.svg.utf8), to: plot ?? folder.plotFile)
        try withExtendedLifetime(lock) { try folder.removeRecord() }
        return result
    }

    private var ranking: RankingMeasure? {
        guard let measure = arena.measure else { return nil }
        return { (rows: [[Double]], rival: [[Double]]?) -> MeasuredValue in
            let estimate = measure.estimate(of: rows)
            let lead = rival.map { measure.comparison(of: rows, with: $0) }
            return MeasuredValue(
                key: measure.key, name: measure.name, text: measure.text(of: estimate.value), value: estimate,
                difference: lead?.difference, pValue: lead?.pValue)
        }
    }

    /// The figure that ranks, as the predicate of a sentence.
    private func finding(on answers: TestAnswers) -> String {
        guard let measure = arena.measure, let rows = answers.statistics else { return "is right on \(Figures.percent(answers.accuracy))" }
        return "reaches \(measure.name) \(measure.text(of: measure.value(of: rows)))"
    }

    private func save() throws {
        record.seconds = watch.seconds
        try folder.save(record)
    }

    /// The contestants in the user's order; solvers are prepared only once all others have been accepted.
    private static func contestants(_ entries: [LineUp.Entry], in arena: Arena, store: () throws -> RunStore?) async throws
        -> [any Contestant]
    {
        var accepted: [Int: any Contestant] = [:]
        for (index, entry) in entries.enumerated() {
            if let solver = entry.solver() { try solver.resolved().check(arena.family) }
            if entry.isPredictor { accepted[index] = try await PredictorContestant(entry, in: arena) }
            guard let recipe = entry.recipe else { continue }
            if recipe is any NoteRecipe.Type {
                accepted[index] = try NoteContestant(entry, of: recipe, in: arena)
            } else {
                accepted[index] = try await RecipeContestant(entry, of: recipe, in: arena)
            }
        }
        var contestants: [any Contestant] = []
        for (index, entry) in entries.enumerated() {
            if let solver = entry.solver() {
                let contestant = try await SolverContestant(entry, of: solver, in: arena, store: store)
                contestants.append(contestant)
            } else if let contestant = accepted[index] {
                contestants.append(contestant)
            }
        }
        return contestants
    }

    /// Runs the pilots, the largest first, and returns the contestants in their given order.
    ///
    /// - Throws: `BadInput` as soon as the contestants that have been measured do not fit into `limit`.
    private static func pilot(_ contestants: [any Contestant], after base: TimedBase, watch: Stopwatch, limit: Double?) async throws -> (
        ready: [(contestant: any Contestant, demand: ComparisonBudget.Demand)], failures: [CompareResult.Failure]
    ) {
        let (arena, began) = (base.arena, watch.seconds)
        var ready: [(place: Int, contestant: any Contestant, demand: ComparisonBudget.Demand)] = []
        var failures: [CompareResult.Failure] = []
        for place in contestants.indices.sorted(by: { contestants[$0].pilotSequences > contestants[$1].pilotSequences }) {
            var contestant = contestants[place]
            let work = LongWork("pilot of \(contestant.name.shown)", of: 0)
            defer { work.end() }
            do {
                let demand = try await contestant.pilot(on: Array(arena.testRows.prefix(ComparisonBudget.fewestRows)))
                ready.append((place, contestant, demand))
            } catch {
                failures.append(try failure(of: contestant, by: error, notify: arena.host.environment.notify))
            }
            guard let limit, !ready.isEmpty else { continue }
            let budget = ComparisonBudget(demands: ready.map(\.demand), secondsPerResponse: base.secondsPerResponse)
            let rows = arena.request.rows ?? ComparisonBudget.fewestRows, now = watch.seconds
            let least = now - base.outcome.seconds + budget.leastSeconds(rows: rows)
            guard least > plannedShare * limit else { continue }
            // Each contestant that has not been measured is assumed to cost the mean of the others, its pilot included.
            let mean = (least - began - Double(rows - base.rows) * base.secondsPerResponse) / Double(ready.count)
            let predictors = contestants.count { $0 is PredictorContestant }
            let measurable = least + mean * Double(max(0, contestants.count - predictors - ready.count - failures.count))
            // Predictors come last. Their time grows with the limit, so the others must fit into the rest.
            let rest = 1 - Double(predictors) * ComparisonBudget.predictorShare(among: contestants.count)
            let all = max(measurable, (measurable - budget.fixedSeconds) / rest)
            throw BadInput(
                "\(Figures.seconds(limit)) is too little to compare these with model '\(arena.modelName)' on this machine; give about "
                    + "--time \(TimeLimit.advised(least: all / plannedShare)) or more, or name fewer contestants or a smaller "
                    + "--model")
        }
        return (ready.sorted { $0.place < $1.place }.map { ($0.contestant, $0.demand) }, failures)
    }

    /// Tests the base on as many rows as all will get, and returns the tokens of each contestant.
    ///
    /// The base's pace is measured anew with each block, so the number of rows depends on the clock, and never on verdicts.
    private static func plan(_ budget: inout ComparisonBudget, testing base: inout TimedBase, watch: Stopwatch) async throws -> Int {
        let (request, most) = (base.arena.request, base.arena.testRows.count)
        guard let limit = request.timeLimit else {
            let (tokens, least) = (request.tokens ?? 0, budget.leastTokens(rows: most))
            guard tokens >= least else {
                let other = budget.demands.contains { $0.tokensPerRow > 0 } ? ", or fewer --rows" : ""
                throw BadInput("--tokens \(tokens) is too few for these contestants on \(most) test rows; give at least \(least)\(other)")
            }
            try await base.answer(upTo: most)
            return tokens
        }
        func available() -> Double { plannedShare * limit - watch.seconds + base.outcome.seconds }
        let fewest = request.rows ?? ComparisonBudget.fewestRows
        while case let rows = budget.rows(within: available(), among: max(fewest, base.rows)...most), rows > base.rows {
            try await base.answer(upTo: min(rows, 4 * base.rows))
            budget.secondsPerResponse = base.secondsPerResponse
        }
        return budget.tokens(within: available(), rows: base.rows)
    }

    /// Reports the error of a contestant, unless the work was cancelled.
    private static func failure(of contestant: any Contestant, by error: any Error, notify: (String) -> Void) throws
        -> CompareResult.Failure
    {
        if error is CancellationError { throw error }
        try Task.checkCancellation()
        notify("warning: \(contestant.name.shown) failed: \(errorMessage(for: error))")
        return CompareResult.Failure(name: contestant.name, reason: errorMessage(for: error))
    }

    private static func allFailed(_ failures: [CompareResult.Failure]) -> WorkFailed {
        WorkFailed("every contestant failed; " + failures.map { "\($0.name.shown): \($0.reason)" }.joined(separator: "; "))
    }

    /// The answers of the base so far, with their pace.
    private struct TimedBase {
        let arena: Arena
        private(set) var outcome: ContestantOutcome

        init(arena: Arena, outcome: ContestantOutcome?) {
            (self.arena, self.outcome) = (arena, outcome ?? ContestantOutcome(name: baseName, kind: .base, answers: TestAnswers()))
        }

        var rows: Int { outcome.answers.verdicts.count }
        var secondsPerResponse: Double { outcome.seconds / Double(rows) }

        mutating func answer(upTo count: Int) async throws {
            guard count > rows else { return }
            try await arena.restoreBase()
            let watch = Stopwatch(clock: arena.clock)
            outcome.answers.append(try await arena.greedyAnswers(to: Array(arena.testRows[rows..<count]), as: "the " + baseName))
            outcome.seconds += watch.seconds
        }
    }
}
