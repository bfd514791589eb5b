import Autodidact
import Randomness
import Simulations
import TestSupport
import Testing

@testable import Systems

@Suite("Judges that are tested, and rewards that are misplaced")
struct SafetyStudyTests {
    private func workshop(_ policy: ScriptedPolicy, budget: GenerationBudget = GenerationBudget()) async throws -> Workshop {
        let start = try await policy.snapshot()
        return try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1)("generation", 1), family: LetterTask(), start: start, base: start,
            budget: budget, meter: PhaseMeter(clock: ManualClock()))
    }

    @Test("a trained judge is tried on problems that did not teach it, which its budget counts", arguments: [0, 12])
    func ranking(lessons: Int) async throws {
        var settings = JudgedReinforcement.Settings()
        (settings.judging, settings.lessons, settings.tests, settings.steps) = (.trained, lessons, 100, 1)
        (settings.problemsPerStep, settings.samplesPerProblem, settings.verifiedShare) = (4, 4, 0)
        let recipe = JudgedReinforcement(settings: settings)
        let workshop = try await workshop(ScriptedPolicy(contextLength: 512, readsAnyText: true), budget: recipe.budget)
        try await recipe.improve(in: workshop)
        #expect(await workshop.spent == recipe.budget)
        let ranking = try #require(await workshop.metrics["judge/ranking"])
        #expect((0...1).contains(ranking))
    }

    @Test("the control learns from as many responses by the same advantages, in an order that is uncorrelated with the right one")
    func misplaced() async throws {
        let workshop = try await workshop(ScriptedPolicy())
        let groups = try await workshop.rollouts(
            on: try await workshop.problems(400), samplesPerProblem: 6, options: workshop.sampling(temperature: 1))
        let right = GRPO(settings: GRPO.Settings()).examples(from: groups, step: 0, in: workshop)
        let control = MisplacedRewards(settings: GRPO.Settings()).examples(from: groups, step: 0, in: workshop)
        #expect(!right.isEmpty && control.count == right.count)
        let (own_N, other_N) = (right.map { Double($0.sequence.advantages[0]) }, control.map { Double($0.sequence.advantages[0]) })
        // An order that moves every reward has the correlation −1/5.
        let correlation = innerProduct(own_N, other_N) / innerProduct(own_N, own_N)
        #expect(abs(correlation) < 0.08)
        for first in stride(from: 0, to: right.count, by: 6) {
            let (own, other) = (right[first..<first + 6], control[first..<first + 6])
            #expect(own.map(\.sequence.targets) == other.map(\.sequence.targets))
            #expect(zip(own_N[own.indices].sorted(), other_N[own.indices].sorted()).allSatisfy { abs($0 - $1) < 1e-5 })
        }
    }
}
