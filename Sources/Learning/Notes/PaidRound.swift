import Autodidact
import Composition
import Foundation
import RunStore

/// The run of a round at an endpoint, which never makes more than a given number of calls, however often it is killed and started again.
///
/// It runs in the server's process: it only waits for the endpoint, and the key is not handed on.
struct PaidRound: Sendable {
    let request: RunRequest
    /// The most calls, those that probe the endpoint included.
    let calls: Int
    /// The file of the answers that were paid for; it is among the round's files, which forgetting removes.
    let answers: URL
    /// The file with the number of calls so far.
    let tab: URL

    /// The seconds that stand for no limit of time.
    private static let forever = 1e8

    /// Performs the run.
    ///
    /// - Throws: `WorkFailed` if the calls ran out before the gate could decide; the errors of a run.
    func run(in store: RunStore, environment: RunEnvironment) async throws {
        try await environment.fetchJudge(of: request.task.verifier)
        do {
            try await ProgramHost.with(request.confinement, in: environment) { host in
                let meter = try meter()
                host.spending = meter
                host.keepPaidAnswers()
                try host.paidAnswers?.open(at: answers)
                let setup = try await RunSetup(request, environment: environment, programs: host) { store }
                let search = meter.limit - Spending(calls: min(calls / 2, Self.gateCalls(of: setup.composed)))
                var loop = setup.loop { _ in }
                loop.timeBudget = TimeBudget(
                    training: Self.forever, evaluation: Self.forever, clock: environment.world.clock,
                    allowance: .init(meter, search: search, gate: meter.limit))
                _ = try await loop.run(setup.manifest)
            }
        } catch is BudgetSpent {
            throw WorkFailed("the round's \(calls) calls were spent before the gate could decide; raise --learn-calls")
        }
    }

    /// The calls for the incumbent and the candidate on all problems of the gate and of the final test.
    private static func gateCalls(of run: ComposedRun) -> Int {
        let (settings, evaluation) = (run.settings, run.settings.evaluation)
        let heldOut = min(evaluation.problems, run.task.count(.heldOut, levels: settings.levels) ?? .max)
        let problems = heldOut + evaluation.sealedProblems + run.protected.count * settings.retention.problems
        return 2 * problems * (evaluation.samplesPerProblem + (evaluation.temperature > 0 ? 1 : 0))
    }

    /// A meter that continues the count of an interrupted attempt, and writes each call down before it is made.
    private func meter() throws -> SpendingMeter {
        if !SystemDisk().exists(tab) { try SystemDisk().writeAtomically(Data("0".utf8), to: tab) }
        guard let earlier = Int(String(decoding: try SystemDisk().read(tab), as: UTF8.self)) else {
            throw WorkFailed("'\(tab.path)' is damaged, so the calls of this round so far are unknown")
        }
        let meter = SpendingMeter(limit: Spending(seconds: Self.forever, calls: calls, tokens: Spending.unlimited)) { 0 }
        let file = try FileHandle(forWritingTo: tab)
        try meter.resume(after: Spending(calls: earlier)) { spent in
            // A number of constant width replaces the last one whole.
            try file.seek(toOffset: 0)
            try file.write(contentsOf: Data(("000000000000\(spent.calls)").suffix(12).utf8))
        }
        return meter
    }
}
