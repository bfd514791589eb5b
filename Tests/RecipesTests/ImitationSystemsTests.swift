import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

extension BudgetCase {
    static let imitation: [BudgetCase] = [
        BudgetCase(RAFT.self, "with a penalty") { ($0.problems, $0.sequencesPerStep, $0.klCoefficient) = (20, 8, 0.1) },
        BudgetCase(MSTaR.self, "with a critic", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.samplesPerProblem, $0.temperatures, $0.probeProblems) = (20, 8, [0.5, 1], 4)
            ($0.criticProblems, $0.sequencesPerStep) = (5, 8)
        },
        BudgetCase(MSTaR.self, "at random") {
            ($0.problems, $0.samplesPerProblem, $0.temperatures, $0.criticProblems, $0.lessons) = (40, 8, [1], 0, 10)
        },
        BudgetCase(SelfSampledSolutions.self, "all alike") { ($0.problems, $0.epochs, $0.sequencesPerStep) = (20, 3, 8) },
        BudgetCase(SelfSampledSolutions.self, "by likelihood", on: CountdownFamily()) {
            ($0.problems, $0.epochs, $0.sequencesPerStep, $0.samplesPerProblem, $0.beta) = (6, 2, 4, 3, 0.25)
        },
        // The task offers eight letters.
        BudgetCase(LiST.self, "with trials") { ($0.labels, $0.questions, $0.choices, $0.warmUp) = (12, 100, 8, 0.3) },
        BudgetCase(AgentGym.self, "one task") { ($0.demonstrations, $0.problems, $0.sequencesPerStep) = (10, 20, 8) },
        BudgetCase(AgentGym.self, "an environment, from the newest policy", on: LetterChainTask()) {
            ($0.demonstrations, $0.problems, $0.leastReward, $0.start) = (10, 20, 0.5, .continue)
        },
    ]
}

/// A workshop for one generation of a policy, whose base is where it began.
private func workshop(
    _ policy: any TrainablePolicy, generation: Int = 1, on family: any TaskFamily = LetterTask(), levels: [Int] = [],
    base: PolicySnapshot? = nil, past: [[Episode]] = [], root: UInt64 = 1
) async throws -> Workshop {
    let start = try await policy.snapshot()
    return try Workshop(
        policy: policy, generation: generation, seed: SeedTree(root: root)("generation", generation), run: SeedTree(root: root),
        family: family,
        levels: levels, start: start, base: base ?? start, budget: GenerationBudget(), history: { past[$0 - 1] },
        meter: PhaseMeter(clock: ManualClock()))
}

@Suite("RAFT")
struct RAFTTests {
    @Test("imitates no wrong answer under a verifier of right and wrong, unless it is told to")
    func failures() async throws {
        let workshop = try await workshop(ScriptedPolicy())
        let groups = try await workshop.practise(RAFT.Settings().with { ($0.problems, $0.samplesPerProblem) = (40, 4) })
        let solved = groups.compactMap { $0.first(where: \.verdict.isCorrect) }
        try #require((1..<40).contains(solved.count))
        // A strong penalty would otherwise rank some wrong answers first.
        for beta in [0, 1000.0] {
            let examples = try await RAFT(settings: RAFT.Settings().with { $0.klCoefficient = beta }).examples(from: groups, in: workshop)
            #expect(examples.map { workshop.policy.decode($0.sequence.targets) } == solved.map(\.problem.reference))
        }
        #expect(
            try await RAFT(settings: RAFT.Settings().with { $0.imitatesFailures = true }).examples(from: groups, in: workshop).count == 40)
    }

    @Test("imitates the best of each problem, and with a penalty one that has not left the base")
    func penalty() async throws {
        let policy = ScriptedPolicy()
        let workshop = try await workshop(policy)
        let problem = try await workshop.problems(1)[0]
        // The base gives each small letter about one chance in nine: e⁻²·².
        let group = try [("a", -0.1, 0.6), ("b", -2.2, 0.5), ("c", -2.2, 0.1)].enumerated().map { member, response -> Episode in
            let (text, logprob, score) = response
            let tokens = try policy.encode(text)
            let completion = Completion(
                tokens: tokens, logprobs: Logprobs([Float(logprob)]), drawnLogprobs: Logprobs([0]), stopReason: .endOfText)
            return Episode(
                problem: problem, turns: [.environment(try policy.encode(problem.prompt)), .policy(completion)], response: text,
                stopReason: .endOfText, verdict: .wrong(score: score, feedback: ""),
                origin: EpisodeOrigin(weightsHash: "", key: 1, member: member))
        }
        for (beta, best) in [(0.0, "a"), (0.01, "a"), (0.1, "b")] {
            var settings = RAFT.Settings()
            settings.klCoefficient = beta
            let lessons = try await RAFT(settings: settings).examples(from: [group], in: workshop)
            #expect(lessons.map { policy.decode($0.sequence.targets) } == [best])
        }
    }
}

/// A recipe that was written against the former names of `ImitationRecipe`.
@available(*, deprecated)
private struct FormerRecipe: ImitationRecipe {
    static let card = RAFT.card
    let settings: RAFT.Settings

    func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        await workshop.record("former/groups", Double(groups_P.count))
        return groups_P.map { TrainingExample($0[0]) }
    }

    func mostLessons(ofGeneration number: Int) -> Int { 7 }
}

@Suite("Former names of imitation recipes")
struct FormerNamesTests {
    @available(*, deprecated)
    @Test("are still called in a recipe that implements them")
    func implemented() async throws {
        let recipe = FormerRecipe(settings: RAFT.Settings().with { ($0.problems, $0.epochs) = (5, 1) })
        let workshop = try await workshop(ScriptedPolicy())
        try await workshop.follow(recipe)
        #expect(await workshop.metrics["former/groups"] == 5)
        #expect(recipe.budget.trainedSequences == 7)
    }

    @available(*, deprecated)
    @Test("give a caller the results of the new ones")
    func called() async throws {
        let recipe = RAFT(settings: RAFT.Settings().with { ($0.problems, $0.imitatesFailures) = (5, true) })
        let workshop = try await workshop(ScriptedPolicy())
        let groups = try await workshop.practise(recipe.settings)
        #expect(try await recipe.lessons(from: groups, in: workshop).count == 5)
        #expect((recipe as any ImitationRecipe).mostLessons(ofGeneration: 1) == 5)
    }
}

@Suite("M-STaR")
struct MSTaRTests {
    @Test("warms up once where training goes on, and each time where it starts afresh")
    func warmUp() async throws {
        func rate(_ change: (inout MSTaR.Settings) -> Void) async throws -> Double {
            var settings = MSTaR.Settings()
            (settings.problems, settings.samplesPerProblem, settings.temperatures, settings.criticProblems) = (40, 8, [1], 0)
            change(&settings)
            let workshop = try await workshop(ScriptedPolicy(), generation: 2)
            try await MSTaR(settings: settings).improve(in: workshop)
            return try #require(await workshop.metrics["learning_rate"]) / Double(settings.learningRate)
        }
        #expect(abs(try await rate { _ in } - 1) < 1e-6)
        #expect(try await rate { $0.optimizer = .reset } < 0.9)
        #expect(try await rate { $0.start = .restart } < 0.9)
    }

    @Test("learns right responses alone, no more than it is told, at a temperature that it tried")
    func selects() async throws {
        var settings = MSTaR.Settings()
        (settings.problems, settings.samplesPerProblem, settings.temperatures, settings.probeProblems) = (40, 8, [0.5, 1], 5)
        (settings.criticProblems, settings.lessons) = (8, 20)
        let workshop = try await workshop(SpellingPolicy(), on: SpellingTask())
        try await MSTaR(settings: settings).improve(in: workshop)
        let metrics = await workshop.metrics
        #expect(metrics["exploitation/precision"] == 1 && metrics["selection/kept"].map { $0 > 0 && $0 <= 20 } == true)
        #expect([0.5, 1].contains(metrics["tuning/temperature"]) && metrics["critic/certainty/auroc"] != nil)
        #expect(try (0...1).contains(#require(metrics["tuning/reward_pass"])))
    }
}

@Suite("Self-sampled solutions")
struct SelfSampledSolutionsTests {
    private let family = CountdownFamily()
    private let problem = Problem(
        task: "countdown", canonical: "", prompt: "countdown 9 2 7 3 -> 44\n", reference: "9 2 7 3;44;9+2=11,7-3=4,11*4=44", level: 2)

    private func known(_ solutions: (text: String, isRight: Bool)...) -> KnownSolutions {
        var known = KnownSolutions()
        for (text, isRight) in solutions { known.add(text, states: family.states(in: text, to: problem), isRight: isRight) }
        return known
    }

    @Test("a wrong solution counts up to where a right one has been, by its numbers and not by its text")
    func begun() {
        let reference = ("9+2=11\n7-3=4\n11*4=44", true)
        #expect(known(reference, ("7-3=4\n2+9=11\n11-4=7", false)).begun == ["7-3=4\n2+9=11\n"])
        // What the reference says itself is nothing new, nor is what leads elsewhere.
        #expect(known(reference, ("9+2=11\n7+3=10\n11+10=21", false)).begun.isEmpty)
        #expect(known(reference, ("9*2=18\n7-3=4\n18-4=14", false)).begun.isEmpty)
        #expect(known(reference, reference).right.count == 1)
    }

    @Test("a right solution takes the place of its own beginning")
    func replaced() {
        let known = known(("9+2=11\n7-3=4\n11*4=44", true), ("7-3=4\n2+9=11\n11-4=7", false), ("7-3=4\n2+9=11\n11*4=44", true))
        #expect(known.right.count == 2 && known.begun.isEmpty)
    }

    @Test("goes on from any beginning that leads to a known state")
    func beginnings() {
        let known = known(("9+2=11\n7-3=4\n11*4=44", true), ("7-3=4\n2+9=11\n11-4=7", false))
        let drawn = Set((0..<200).map { known.beginning(key: SeedTree(root: 1)("draw", $0)) })
        #expect(drawn == ["9+2=11\n", "7-3=4\n", "9+2=11\n7-3=4\n", "7-3=4\n2+9=11\n"])
        #expect(KnownSolutions().beginning(key: SeedTree(root: 1)).isEmpty)
    }

    @Test("beginnings are learned without an end, whole solutions with it")
    func ends() throws {
        let policy = ScriptedPolicy(readsAnyText: true)
        let known = known(("9+2=11\n7-3=4\n11*4=44", true), ("7-3=4\n2+9=11\n11-4=7", false))
        let lessons = try SelfSampledSolutions(settings: .init()).examples(on: problem, known, group: 7, for: policy)
        #expect(lessons.map(\.sequence.targets) == [try policy.turn(saying: known.right[0]), try policy.encode(known.begun[0])])
        #expect(lessons.map { $0.sequence.targets.last == policy.endOfTurn } == [true, false])
        #expect(lessons.map(\.sequence.group) == [7, 7])
    }

    @Test("a problem with one right answer has one solution, however often it is found")
    func single() async throws {
        var settings = SelfSampledSolutions.Settings()
        (settings.problems, settings.epochs, settings.samplesPerProblem) = (30, 2, 4)
        let workshop = try await workshop(ScriptedPolicy())
        try await SelfSampledSolutions(settings: settings).improve(in: workshop)
        let metrics = await workshop.metrics
        #expect(metrics["solutions/right"] == 1 && metrics["solutions/begun"] == 0 && metrics["labels/given"] == 30)
        // One round of whole solutions, one that goes on from what is known.
        let spent = await workshop.spent
        #expect(spent.episodes == 120 && spent.continuations == 120)
    }
}

@Suite("LiST")
struct LiSTTests {
    private func metrics(root: UInt64 = 1, _ change: (inout LiST.Settings) -> Void) async throws -> [String: Double] {
        var settings = LiST.Settings()
        (settings.labels, settings.questions, settings.choices, settings.learningRate) = (12, 160, 8, 0.05)
        change(&settings)
        let workshop = try await workshop(ScriptedPolicy(), root: root)
        try await LiST(settings: settings).improve(in: workshop)
        return await workshop.metrics
    }

    @Test("soft answers that labels speak for are more often right than others")
    func weighs() async throws {
        var (plain, weighed) = (0.0, 0.0)
        for root in 1...6 as ClosedRange<UInt64> {
            let metrics = try await metrics(root: root) { ($0.warmUp, $0.trialRate) = (0, 0.5) }
            plain += try #require(metrics["soft_labels/precision"])
            weighed += metrics["soft_labels/weighted_precision"] ?? 0
            // Ten batches of soft answers, and five passes over the eight labels that are not kept back.
            #expect(metrics["labels/given"] == 12 && metrics["train/steps"].map { 5...15 ~= $0 } == true)
        }
        #expect(weighed > plain)
    }

    @Test("without trials all soft answers count alike, and all labels are learned")
    func alike() async throws {
        let metrics = try await metrics { $0.warmUp = 1 }
        #expect(metrics["soft_labels/precision"] == nil && metrics["train/steps"] == 15)
        #expect(try await self.metrics { $0.questions = 0 }["train/steps"] == 5)
    }

    @Test("a task with open questions is refused")
    func open() async throws {
        let workshop = try await workshop(SpellingPolicy(), on: SpellingTask())
        await #expect(throws: WorkshopError.noChoices(task: "spelling")) { try await LiST(settings: LiST.Settings()).improve(in: workshop) }
    }
}

@Suite("AgentGym")
struct AgentGymTests {
    private func episode(_ name: String, _ score: Double, member: Int = 0) -> Episode {
        let completion = Completion(tokens: [3], logprobs: Logprobs([-1]), drawnLogprobs: Logprobs([-1]), stopReason: .endOfText)
        return Episode(
            problem: Problem(task: "letter", canonical: name, prompt: name, reference: "a", level: 1),
            turns: [.environment([1]), .policy(completion)], response: "d", stopReason: .endOfText,
            verdict: score == 1 ? .correct : .wrong(score: score, feedback: ""),
            origin: EpisodeOrigin(weightsHash: name, key: 1, member: member))
    }

    @Test("learns demonstrations and the best episode on each problem of all generations, weighed by its reward")
    func lessons() async throws {
        let past = [[episode("1A", 1), episode("2A", 0.25)], [episode("3A", 0)]]
        let workshop = try await workshop(ScriptedPolicy(), generation: 3, past: past)
        let now = [[episode("4A", 0.5), episode("4A", 0.75, member: 1)]]
        for (least, weights) in [(1.0, [1]), (0.5, [0.75, 1]), (0.01, [0.25, 0.75, 1])] {
            var settings = AgentGym.Settings()
            (settings.demonstrations, settings.leastReward) = (3, least)
            let lessons = try await AgentGym(settings: settings).examples(from: now, in: workshop)
            #expect(lessons.prefix(3).allSatisfy { $0.sequence.weight == 1 })
            #expect(lessons.dropFirst(3).map(\.sequence.weight).sorted() == weights.map { Float($0) })
        }
    }

    @Test("clones the same demonstrations where it explores nothing, from the base each time")
    func cloning() async throws {
        var settings = AgentGym.Settings()
        (settings.demonstrations, settings.problems, settings.sequencesPerStep, settings.warmUpSteps) = (24, 0, 24, 0)
        let policy = ScriptedPolicy()
        let base = try await policy.snapshot()
        var states: [PolicySnapshot] = []
        for number in 1...2 {
            let workshop = try await workshop(policy, generation: number, on: LetterChainTask(), base: base, past: [[], []])
            try await AgentGym(settings: settings).improve(in: workshop)
            states.append(try await policy.snapshot())
            #expect(await workshop.episodes.isEmpty)
        }
        // One batch holds all demonstrations, so that their order does not matter but for rounding.
        let lesson = ScoredSequence(context: try policy.encode("1A"), targets: try policy.encode("a"))
        let second = try await policy.logprobs(of: [lesson])[0].sum
        try await policy.restore(states[0])
        #expect(abs(try await policy.logprobs(of: [lesson])[0].sum - second) < 1e-3)
        try await policy.restore(base)
        #expect(try await policy.logprobs(of: [lesson])[0].sum < second)
    }
}

extension BudgetCase {
    static let curricula: [BudgetCase] = [
        BudgetCase(SEC.self, "one level") { ($0.steps, $0.problemsPerStep) = (2, 8) }
    ]
}

@Suite("SEC")
struct SECTests {
    @Test("leaves a level on which it always fails for one where it learns")
    func moves() async throws {
        var settings = SEC.Settings()
        (settings.steps, settings.problemsPerStep, settings.evenness) = (12, 16, 0.1)
        let task = LetterTask(onVerdict: { $0.level == 1 ? .wrong("never") : nil })
        let workshop = try await workshop(ScriptedPolicy(), on: task, levels: [1, 2])
        try await SEC(settings: settings).improve(in: workshop)
        let metrics = await workshop.metrics
        #expect(metrics["curriculum/level"] ?? 0 > 1.7 && metrics["curriculum/gain"] ?? 0 > 0.2)
    }
}
