import Autodidact
import Randomness
import TestSupport
import Testing

@Suite("Measuring a way of answering")
struct SolverMeasurementTests {
    private static let rule = ResponseCheck("the rule") { response, question in
        response == question.prompt.suffix(1).lowercased() ? .correct : .wrong("another letter")
    }

    private static func measurement(of solver: any Solver, samples: Int, stream: String = "") async throws -> SolverMeasurement {
        let evaluator = Evaluator(
            family: LetterTask(), settings: EvaluationSettings(problems: 120), meter: PhaseMeter(clock: ManualClock()))
        return try await evaluator.measure(
            solver, samples: samples, by: ScriptedPolicy(), on: try evaluator.problems(.heldOut), stream: stream)
    }

    @Test("plain responses take as many tokens as the solver, and each way is judged on every problem")
    func equalTokens() async throws {
        let search = try await Self.measurement(of: CriticSearch(by: Self.rule), samples: 4)
        #expect(abs(search.vote.tokens - search.solver.tokens) < search.sample.tokens && search.voters > 1)
        for way in [search.solver, search.sample, search.vote, try #require(search.greedy)] {
            #expect(way.share_P.count == 120 && way.share_P.allSatisfy { $0 != nil })
        }
        // A search by the rule finds a letter in eight each time; a majority of such guesses finds nothing.
        let gain = try search.comparison(with: search.vote)
        #expect(gain.n == 120 && gain.meanAtK.low > 0.1 && gain.pValue < 0.001)
        #expect(abs(gain.meanAtK.value - (search.solver.meanShare - search.vote.meanShare)) < 1e-12)
    }

    @Test("a direct answer is worth a plain response, and its confidence is held against what was right")
    func direct() async throws {
        let direct = try await Self.measurement(of: Direct(), samples: 1)
        #expect(direct.voters == 1 && abs(direct.solver.tokens - direct.sample.tokens) < 0.5)
        #expect(try direct.comparison(with: direct.sample).pValue > 0.001)
        #expect(direct.certainty.truths.count == 120 && Calibration.errors(of: direct.certainty)?.answers == 120)
    }

    @Test("progress ends at its total, however many responses vote")
    func progress() async throws {
        let remaining = Recorder<Int>()
        let evaluator = Evaluator(
            family: LetterTask(), settings: EvaluationSettings(problems: 20), meter: PhaseMeter(clock: ManualClock()),
            events: { if case .progress(_, let done, let total, _) = $0 { _ = remaining.record(total - done) } })
        let measurement = try await evaluator.measure(Direct(), samples: 4, by: ScriptedPolicy(), on: try evaluator.problems(.heldOut))
        #expect(measurement.voters == 1)
        #expect(remaining.values.last == 0 && !remaining.values.dropLast().contains(0))
    }

    @Test("equal measurements are equal, and other streams draw anew")
    func streams() async throws {
        let first = try await Self.measurement(of: WeightedVote(), samples: 4)
        #expect(try await Self.measurement(of: WeightedVote(), samples: 4).solutions == first.solutions)
        #expect(try await Self.measurement(of: WeightedVote(), samples: 4, stream: "seed 2").solutions != first.solutions)
    }
}
