import Foundation
import Reports
import RunStore
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Autodidact
@testable import Composition
@testable import Improvement

@Suite("Responses and calibrations that are computed once")
struct KeptResponseTests {
    private final class Calls: Sendable {
        let samples = Mutex(0)
    }

    private let calls: Calls
    private let policy: ScriptedPolicy
    private let answers: GreedyAnswers
    private let weights: PolicySnapshot
    private let problems: [Problem]
    private let cache = EvaluationCache()

    init() async throws {
        let job = try await Scratch().job("rows.csv", ["text,label"] + (0..<200).map { "\($0),\($0 % 2 == 0 ? "a" : "b")" }).job
        let calls = Calls()
        self.calls = calls
        policy = ScriptedPolicy(readsAnyText: true) { call in
            if call == .sample { calls.samples.withLock { $0 += 1 } }
        }
        answers = GreedyAnswers(family: JobTask(job, verifier: TextVerifier()), policy: policy)
        weights = try await policy.snapshot()
        problems = try answers.problems(.heldOut, atMost: 12)
    }

    /// The number of batches that the policy has answered.
    private var batches: Int { calls.samples.withLock { $0 } }

    private func gate(rows: Int, temperature: Float = 0, penalty: Float = 0, cache: EvaluationCache) async throws -> EvaluationResult {
        var settings = EvaluationSettings(samplesPerProblem: 1, temperature: temperature)
        settings.frequencyPenalty = penalty
        return try await Evaluator(family: answers.family, settings: settings, meter: PhaseMeter(clock: TickingClock()))
            .evaluate(weights, of: policy, on: Array(problems.prefix(rows)), cache: cache)
    }

    @Test("gates and the choices between them share their answers, and get the same results as without")
    func shared() async throws {
        try #require(problems.count == 12)
        _ = try await gate(rows: 8, cache: cache)
        let kept = await answers.keeping(in: cache, as: weights.weightsHash)
        _ = try await kept.episodes(on: Array(problems.prefix(8)))
        #expect(batches == 1)
        let all = try await kept.episodes(on: problems)
        let result = try await gate(rows: 12, cache: cache)
        #expect(batches == 2)
        let fresh = try await answers.episodes(on: problems)
        #expect(all.map(\.problem) == problems && all.map(\.turns) == fresh.map(\.turns) && all.map(\.verdict) == fresh.map(\.verdict))
        #expect(try await gate(rows: 12, cache: EvaluationCache()) == result)
    }

    @Test("other weights, another penalty and samples are computed anew")
    func keys() async throws {
        _ = try await gate(rows: 8, cache: cache)
        let other = await answers.keeping(in: cache, as: "other weights")
        #expect(other.known(problems[0]) == nil)
        _ = try await gate(rows: 8, penalty: 0.5, cache: cache)
        #expect(batches == 2)
        let sampled = try await gate(rows: 8, temperature: 1, cache: cache)
        #expect(batches > 2)
        #expect(try await gate(rows: 8, temperature: 1, cache: EvaluationCache()) == sampled)
    }

    @Test("the final test calibrates on the answers of the gates, and keeps none to a test row")
    func finalTest() async throws {
        _ = try await gate(rows: 8, cache: cache)
        let budget = FinalTest.Budget.time(Stopwatch(clock: TickingClock()), deadline: 1_000)
        let conditions = FinalTest.Conditions(start: .unchanged, budget: budget)
        var finalist = Finalist(answers, weightsHash: weights.weightsHash)
        finalist.known = cache
        let measured = try await FinalTest(finalist: finalist, conditions: conditions).run()
        // Only a gate records the weights in its episodes.
        #expect(measured.heldOut.filter { $0.origin.weightsHash == weights.weightsHash }.map(\.problem) == Array(problems.prefix(8)))
        finalist.known = EvaluationCache()
        #expect(try await FinalTest(finalist: finalist, conditions: conditions).run().calibration == measured.calibration)
        let kept = await answers.keeping(in: cache, as: weights.weightsHash)
        #expect(measured.after.count == 40 && measured.after.allSatisfy { kept.known($0.problem) == nil })
    }

    @Test("the start answers only the test rows that follow its known ones", arguments: [(10, 30), (40, 0)])
    func knownStart(known: Int, asked: Int) async throws {
        let tested = try answers.problems(.sealed, atMost: 40)
        let earlier: [Episode] = try await answers.episodes(on: Array(tested.prefix(known))).map { $0.judged(.wrong("known")) }
        let budget = FinalTest.Budget.time(Stopwatch(clock: TickingClock()), deadline: 1_000)
        let conditions = FinalTest.Conditions(start: .last(answers) {}, budget: budget, knownOfStart: earlier.reversed())
        let before = try await FinalTest(finalist: Finalist(answers, weightsHash: ""), conditions: conditions).run().before
        #expect(before.map(\.problem) == tested && Array(before.prefix(known)) == earlier)
        #expect(before.count { $0.verdict.feedback != "known" } == asked)
    }

    @Test("known responses are judged without the policy, and do not count as progress")
    func knownResponses() async throws {
        let reported = Calls()
        let settings = EvaluationSettings(samplesPerProblem: 1, temperature: 0)
        var evaluator = Evaluator(family: answers.family, settings: settings, meter: PhaseMeter(clock: TickingClock())) { event in
            if case .progress(_, let done, _, _) = event { reported.samples.withLock { $0 = done } }
        }
        let fresh = try await evaluator.evaluate(policy, on: problems, split: .heldOut, weightsHash: "w")
        for (count, expectedBatches) in [(8, 2), (12, 2)] {
            reported.samples.withLock { $0 = 0 }
            for episode in fresh.greedy.prefix(count) {
                evaluator.known[episode.problem.id] = Completion(
                    tokens: episode.turns[1].tokens, logprobs: try #require(episode.turns[1].logprobs), drawnLogprobs: Logprobs([]),
                    stopReason: episode.stopReason)
            }
            let again = try await evaluator.evaluate(policy, on: problems, split: .heldOut, weightsHash: "w")
            #expect(again.greedy == fresh.greedy && again.result == fresh.result && batches == expectedBatches)
            #expect(reported.samples.withLock { $0 } == 12 - count)
        }
    }

    @Test("a gate plans by the pace of the answers that it has computed")
    func pace() {
        func affordable(_ uncached_P: [Int]) -> Int { RunExecution.affordableProblems(uncached_P, done: 2, timeRatio: 2) }
        #expect(affordable([2, 2, 2, 2, 2, 2]) == 4 && affordable([1, 1, 1, 1, 1, 1]) == 4)
        #expect(affordable([1, 1, 2, 2, 2, 2]) == 3 && affordable([2, 2, 1, 1, 1, 1]) == 6 && affordable([0, 0, 2]) == 3)
    }

    @Test("responses of format 1 are read, and written as they were")
    func goldenResponses() throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/responses-1")
        let responses = try KeptResponses.File.responses(in: folder)
        #expect(responses.values.map(\.tokens) == [[7, 0]] && responses.values.map(\.logprobs) == [[-0.1, -2.5]])
        let stored = try String(contentsOf: folder.appendingPathComponent("responses.json"), encoding: .utf8)
        #expect(try jsonText(KeptResponses.File(responses)) + "\n" == stored)
    }

    @Test("a calibration of format 1 is read, and written as it was")
    func golden() throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/calibration-1")
        let file = try #require(try KeptCalibration.File.load(from: folder))
        #expect(file.calibration.steps.map(\.chance) == [0.25, 0.9] && file.calibration.steps.map(\.from) == [0.125, 0.75])
        #expect(try jsonText(file) + "\n" == String(contentsOf: folder.appendingPathComponent("calibration.json"), encoding: .utf8))
    }
}
