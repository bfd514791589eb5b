import Autodidact
import TestSupport
import Testing

@testable import Systems

@Suite("What several arms begin with")
struct SharedBeginningTests {
    @Test("is done once for each seed, and an arm that takes it over goes on as if it had done it")
    func once() async throws {
        let (policy, cache) = (ScriptedPolicy(), Systems.EvaluationCache())
        let plan = TrainingPlan(sequencesPerStep: 4, optimizer: OptimizerParameters(learningRate: 0.05))
        let base = try await policy.snapshot()
        var (taught, ends) = ([UInt64](), [(hash: String, tokens: StudyTokens)]())
        for seed: UInt64 in [1, 1, 2] {
            try await policy.restore(base)
            let bench = StudyBench(policy: policy, base: base, seed: seed, scale: .quick, clock: ManualClock(), cache: cache) { _ in }
            try await bench.begin(with: "lessons") {
                taught.append(seed)
                try await bench.teach(LetterTask(), answers: 12, by: plan)
            }
            try await bench.teach(LetterTask(), answers: 12, by: plan)
            ends.append((try await policy.snapshot().weightsHash, bench.tokens))
        }
        #expect(taught == [1, 2])
        #expect(ends[0].hash == ends[1].hash && ends[0].tokens == ends[1].tokens)
        #expect(ends[2].hash != ends[0].hash)
    }
}
