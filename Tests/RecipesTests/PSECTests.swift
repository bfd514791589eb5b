import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// A scripted policy that poses as the mix of one adapter, whose weight is the sum of its learning rates.
actor ScriptedMix: ForwardingPolicy, SkillMixingPolicy {
    private let learner = ScriptedPolicy(contextLength: 512, readsAnyText: true)
    private(set) var mixWeights: [String: Float] = ["NAME": 0]

    nonisolated var wrapped: any Policy { learner }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await trainable.sample(requests, options: options)
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await trainable.logprobs(of: sequences) }

    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport {
        try await trainable.accumulateGradients(batch, objective: objective)
    }

    func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport {
        mixWeights["NAME", default: 0] += parameters.learningRate
        return try await trainable.optimizerStep(parameters)
    }

    func snapshot() async throws -> PolicySnapshot { try await trainable.snapshot() }
    func frozen() async throws -> any Policy { try await trainable.frozen() }
    func copy() async throws -> any TrainablePolicy { try await trainable.copy() }
    func restore(_ snapshot: PolicySnapshot) async throws { try await trainable.restore(snapshot) }
    func newSkill(_ settings: AdapterSettings, key: SeedTree) -> any TrainablePolicy { ScriptedPolicy() }
    func mix(of skills: [String: any TrainablePolicy], weight: Float) -> any SkillMixingPolicy { ScriptedMix() }

    private var trainable: any TrainablePolicy { learner }
}

@Suite("PSEC")
struct PSECTests {
    @Test("a mix learns at its own rate and a new skill at the adapter's; the weights are recorded", arguments: [[], ["NAME=DIR"]])
    func rates(adapters: [String]) async throws {
        let recipe = PSEC(settings: PSEC.Settings().with { ($0.answers, $0.epochs, $0.warmUpSteps, $0.adapters) = (8, 1, 1, adapters) })
        let policy = ScriptedMix(), base = try await policy.snapshot()
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1), family: LetterTask(), start: base, base: base, budget: recipe.budget,
            meter: PhaseMeter(clock: ManualClock()))
        try await workshop.follow(recipe)
        let metrics = await workshop.metrics
        #expect(metrics["labels/given"] == 8 && metrics["mix/NAME"] == Double(Float(adapters.isEmpty ? 1e-3 : 0.1)))
    }

    @Test("the rate that a run does not use cannot be set")
    func idleRate() {
        #expect(throws: SettingsError.self) { try PSEC.Settings().with { $0.weightRate = 1 }.validate() }
        #expect(throws: SettingsError.self) { try PSEC.Settings().with { ($0.adapters, $0.learningRate) = (["a=A"], 0.01) }.validate() }
    }

    @Test("the study's task accepts a solution only with exactly its habits")
    func habits() async throws {
        let (task, problem) = (
            HabitArithmetic(habits: [.spaced, .closed]), try #require(ArithmeticFamily().problem(asking: "arithmetic 2+3*4"))
        )
        let responses = [
            "2+3= 5\n5*4= 20\nyes", "2+3= 5\n5*4= 20", "2+3=5\n5*4=20\nyes", "2+3= 5 5*4= 20\nyes", "2+3= 5\n5*4= 21\nyes",
        ]
        for (index, response) in responses.enumerated() {
            #expect(await task.verifier.verdict(on: response, for: problem).isCorrect == (index == 0), "\(response)")
        }
    }
}
