import Autodidact
import Texts

/// The one reading of the test rows by a model with and without its new notes, on as many rows as a budget allows.
///
/// Both answer each block of rows in turn, so a change of the weights behind an API affects them alike.
struct PairedTest {
    let family: any TaskFamily
    let improved: NotedPolicy
    let base: NotedPolicy
    let meter: SpendingMeter
    /// The cost of one call without notes.
    let call: Spending

    /// The held-out rows on which the confidence of a local model is calibrated, if the budget allows.
    private static let calibrationRows = 100

    /// The episodes of the test; nil if the budget did not reach the first few rows.
    ///
    /// - Parameter known: The evaluations of the gates.
    func run(known: EvaluationCache) async throws -> FinalTest.Measurement? {
        let (answers, ceiling) = (GreedyAnswers(family: family, policy: improved), meter.ceiling)
        let isChanged = improved.notebook != base.notebook
        // Endpoints give no logprobs of greedy chat responses, and only `apply` states a confidence.
        let calibrates = !improved.isAtEndpoint && family.harness == nil
        let isConstrained = if case .labels = family.responseSpace { !improved.isAtEndpoint } else { false }
        if calibrates { meter.ceiling = meter.spent + 0.8 * (ceiling - meter.spent) }
        let blocks = try await inBlocks(try answers.problems(.sealed, atMost: CountLimits.items), "testing") { problems in
            let after = try await answers.episodes(on: problems)
            let before = isChanged ? try await GreedyAnswers(family: family, policy: base).episodes(on: problems) : nil
            return (after: after, before: before, free: isConstrained ? try await answers.withoutConstraint(after) : [])
        }
        let played = blocks.flatMap(\.after), after = played.map(FinalTest.wrongIfUnscorable)
        if after.isEmpty { return nil }

        meter.ceiling = ceiling
        let (heldOut, hash) = (calibrates ? try answers.problems(.heldOut, atMost: CountLimits.items) : [], improved.snapshot().weightsHash)
        var calibrating = heldOut.compactMap { known.greedy(of: hash, on: $0) }
        let missing = heldOut.filter { known.greedy(of: hash, on: $0) == nil }.prefix(max(0, Self.calibrationRows - calibrating.count))
        calibrating += try await inBlocks(Array(missing), "calibrating") { try await answers.episodes(on: $0) }.joined()
        try family.verifier.confirm()
        return FinalTest.Measurement(
            after: after, before: isChanged ? blocks.flatMap { $0.before ?? [] } : after, heldOut: calibrating,
            calibration: Calibration(of: calibrating), unconstrained: isConstrained ? blocks.flatMap(\.free) : nil,
            unscorable: played.filter { $0.verdict.reward == nil }.map(\.verdict.feedback), isAtEndpoint: improved.isAtEndpoint)
    }

    /// Works on problems in their order, in blocks that are expected to fit under the ceiling; an unfinished block is dropped.
    private func inBlocks<Result>(_ problems: [Problem], _ activity: String, _ work: ([Problem]) async throws -> Result) async throws
        -> [Result]
    {
        let (start, progress) = (meter.spent, LongWork(activity, of: problems.count, "rows", isCountedBelow: false))
        defer { progress.end() }
        var (results, done, size) = ([Result](), 0, 8)
        while done < problems.count {
            let block = Array(problems[done...].prefix(size))
            do { results.append(try await work(block)) } catch is BudgetSpent { break }
            done += block.count
            progress.reach(done)
            // Answers that were kept from before a kill cost nothing, and must not make a block too large to finish.
            let row = (1 / Double(done) * (meter.spent - start)).combined(with: 2 * call, by: max)
            size = max(4, Int(min(32, 0.5 * (meter.ceiling - meter.spent).multiple(of: row))))
        }
        return results
    }
}
