import Autodidact
import TestSupport
import Testing

@testable import Remote

@Suite("Runs at a service")
struct ServedRunTests {
    @Test("record with each generation how far sampler and trainer were apart")
    func recorded() async throws {
        var traits = FakeTraits.plain
        traits.samplerShift = 0.02
        let run = TestRun(generations: 2)
        let ledger = MemoryLedger()
        _ = try await run.loop(try await FakeWorld(traits).policy(), ledger).run(run.manifest)
        for record in await ledger.generations {
            for metric in MetricCard.served { #expect(record.metrics[metric.name] ?? 0 > 0, "\(record.number): \(metric.name)") }
            #expect(abs((record.metrics["mismatch/mean"] ?? 0) - 0.02) < 1e-3)
        }
    }

    @Test("go on where the service has another address: what is kept of a state names none")
    func moved() async throws {
        let world = FakeWorld()
        let policy = try await world.policy()
        let sequence = ScoredSequence(context: [1], targets: [2, 3])
        _ = try await policy.learn(
            from: TrainingBatch([TrainingSequence(context: [1], targets: [2])]), objective: SupervisedFineTuning(),
            parameters: OptimizerParameters(learningRate: 0.1))
        let (saved, scores) = (try await policy.snapshot(), try await policy.logprobs(of: [sequence]))
        let other = world.reopened()
        let address = ServiceAddress(url: "https://other.example/api", baseModel: FakeService.baseModel)
        let resumed = try await TinkerPolicy.open(
            address, over: other.transport, text: BigramText(), options: TinkerOptions(), pacing: other.pacing)
        try await resumed.restore(saved)
        #expect(try await resumed.logprobs(of: [sequence]) == scores)
    }

    @Test("refuse to truncate importance weights where the objective weighs by none, before anything is sent")
    func truncation() async throws {
        let world = FakeWorld()
        let policy = try await world.policy(TinkerOptions(mismatch: MismatchLimits(action: .truncate)))
        let batch = TrainingBatch([TrainingSequence(context: [1], targets: [2])])
        world.faults.plan([])
        let error = await #expect(throws: TinkerError.self) {
            try await policy.learn(from: batch, objective: SupervisedFineTuning(), parameters: OptimizerParameters(learningRate: 1))
        }
        #expect(error?.description.contains("backend.mismatch=show") == true && world.faults.log == [])
        // A critic learns from labels.
        let critic = try await policy.copy()
        _ = try await critic.learn(from: batch, objective: SupervisedFineTuning(), parameters: OptimizerParameters(learningRate: 1))
    }
}
