import Autodidact
import Foundation
import Networks
import Randomness
import Systems
import Testing

@testable import NumberSystems

/// The fixtures are the artifacts of a run of `reward-design` by the program at commit `8d4967c9`; they are never edited.
@Suite("The state of a run on numbers that a release stored")
struct GoldenSnapshotTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../CommandTests/Fixtures/8d4967c9").standardized

    private static func artifact(_ name: String) throws -> Data {
        try Data(contentsOf: fixtures.appendingPathComponent("numbers/\(name).json"))
    }

    @Test("a controller's snapshot is restored with its optimiser, which takes the next step")
    func snapshot() async throws {
        let weights = try Self.artifact("weights")
        let optimizer = try Self.artifact("optimizer")
        let model = try NumberModelFile.model(in: weights, named: "weights.json", among: NumberCatalogue.models)
        let controller = try #require(model as? Controller)
        let policy = NumberPolicy(controller, name: "controller")
        try await policy.restore(PolicySnapshot(weights: [UInt8](weights), optimizer: [UInt8](optimizer)))
        let restored = try await policy.snapshot()
        let moments = try JSONDecoder().decode(Learner.Moments.self, from: Data(restored.optimizer))
        #expect(try moments == JSONDecoder().decode(Learner.Moments.self, from: optimizer))

        let request = SamplingRequest(prompt: policy.prompt(for: "[0.05, 0.5]"), count: 1, key: SeedTree(root: 1))
        let samples = try await policy.sample([request], options: SamplingOptions(maximumTokens: policy.responseTokens))
        let batch = TrainingBatch([TrainingSequence(context: request.prompt, targets: samples[0][0].tokens)])
        _ = try await policy.accumulateGradients(batch, objective: SupervisedFineTuning())
        _ = await policy.optimizerStep(OptimizerParameters(learningRate: 0.01))
        let next = try await policy.snapshot()
        let fields = try JSONSerialization.jsonObject(with: Data(next.optimizer)) as? [String: Any]
        #expect(next.weightsHash != restored.weightsHash)
        #expect(fields?["steps"] as? Int == 2)
    }

    @Test("the companion of reward-design keeps its states, and counts another")
    func shaping() throws {
        var shaping = try JSONDecoder().decode(RewardDesign.Memory.self, from: try Self.artifact("shaping")).shaping
        #expect(shaping.states == 9)
        shaping.learn(from: [(state: 1, action: 0, gain: 1)], rate: 0) { _ in [] }
        #expect(shaping.states == 10)
    }
}
