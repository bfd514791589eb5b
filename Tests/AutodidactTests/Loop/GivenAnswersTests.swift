import Autodidact
import Randomness
import TestSupport
import Testing

@Suite("What a method is given of its task")
struct GivenAnswersTests {
    private func workshop(
        _ policy: ScriptedPolicy, generation: Int, on family: any TaskFamily = LetterTask()
    ) async throws -> Workshop {
        let start = try await policy.snapshot()
        return try Workshop(
            policy: policy, generation: generation, seed: SeedTree(root: 1)("generation", generation), run: SeedTree(root: 1),
            family: family, start: start, base: start, budget: GenerationBudget(), meter: PhaseMeter(clock: ManualClock()))
    }

    @Test("are answers to the same problems in every generation, to be learned with their end")
    func sameProblems() async throws {
        let policy = ScriptedPolicy()
        let (first, second) = (try await workshop(policy, generation: 1), try await workshop(policy, generation: 2))
        let examples = try await first.givenAnswers(6)
        #expect(try await second.givenAnswers(6) == examples && Set(examples.map(\.question.id)).count == 6)
        #expect(try await first.givenAnswers(4) == Array(examples[..<4]))
        #expect(try await first.problems(6) != second.problems(6))
        for example in examples {
            #expect(example.question.split == .train)
            #expect(policy.decode(example.sequence.targets) == example.question.prompt.suffix(1).lowercased())
            #expect(example.sequence.targets.last == policy.endOfTurn)
        }
        #expect(await second.metrics["labels/given"] == 6)
    }

    @Test("in an environment, right actions one after the other, of which the observations are read and not learned")
    func environment() async throws {
        let policy = ScriptedPolicy()
        let workshop = try await workshop(policy, generation: 1, on: LetterChainTask())
        for example in try await workshop.givenAnswers(5) {
            // The second letter is shown in capitals after the number of the turn.
            let (sequence, text) = (example.sequence, policy.decode(example.sequence.targets))
            #expect(policy.decode(sequence.context) == example.question.prompt)
            #expect(text.count == 4 && text.prefix(1) == example.question.prompt.suffix(1).lowercased())
            #expect(text.dropFirst().prefix(1) == "1" && text.suffix(1) == text.dropFirst(2).prefix(1).lowercased())
            #expect(sequence.targets.indices.map { sequence.isTrained($0) } == [true, true, false, false, true, true])
        }
    }

    @Test("a trial step is plain gradient descent, and leaves nothing behind")
    func trial() async throws {
        let fixture = try await WorkshopFixture()
        let problem = try await fixture.workshop.problems(1)[0]
        try await fixture.step(on: [try fixture.example(on: problem)])  // moments that a trial must not read
        let example = try fixture.example(on: problem).sequence
        let (before, scored) = (try await fixture.policy.snapshot(), [ScoredSequence(example)])
        let likelihood = try await fixture.policy.logprobs(of: scored)[0].sum
        func gain(_ weight: Float) async throws -> Double {
            let example = TrainingExample(
                question: problem.question, sequence: TrainingSequence(context: example.context, targets: example.targets, weight: weight))
            return try await fixture.workshop.afterTrial(on: [example], objective: SupervisedFineTuning(), rate: 0.01) {
                try await fixture.policy.logprobs(of: scored)[0].sum
            } - likelihood
        }
        // Adam's step would be as long for a loss twice as steep.
        let (once, twice) = (try await gain(1), try await gain(2))
        #expect(once > 0 && abs(twice / once - 2) < 0.1)
        #expect(try await fixture.policy.snapshot() == before)
        #expect(await fixture.workshop.metrics["train/steps"] == 1)
    }
}
