import Autodidact
import Foundation
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// A generation's workshop on letters with several attempts.
private func workshop(
    for recipe: any Recipe, _ policy: ScriptedPolicy = ScriptedPolicy(contextLength: 512, readsAnyText: true), attempts: Int = 2,
    feedback: AttemptFeedback = .neutral, preferences: [GivenPreference] = [], base: PolicySnapshot? = nil
) async throws -> Workshop {
    let start = try await policy.snapshot()
    return try Workshop(
        policy: policy, generation: 1, seed: SeedTree(root: 1), family: AttemptsTask(LetterTask(), count: attempts, feedback: feedback),
        start: start, base: base ?? start, budget: recipe.budget, preferences: preferences, meter: PhaseMeter(clock: ManualClock()))
}

/// The share of right first attempts at new problems.
private func accuracy(in workshop: Workshop) async throws -> Double {
    let groups = try await workshop.firstAttempts(
        on: try await workshop.problems(100), samplesPerProblem: 2, options: workshop.sampling(temperature: 1))
    return Array(groups.joined()).accuracy
}

private let sky = Problem(task: "t", canonical: "sky", prompt: "Sky?\n", reference: "", level: 1).question

@Suite("Pairs for revising")
struct RevisionPairTests {
    @Test("a pair's sequences are both responses as answers, after the rejected draft, and after the chosen one")
    func sequences() throws {
        let policy = AnsweringPolicy(.replies { _ in "" }), request = FeedbackPrompts.revision
        let pair = try #require(try RevisionPair(GivenPreference(question: sky, chosen: "blue", rejected: "red", doubt: 0.1), for: policy))
        let sequences = try pair.examples(group: 7, for: policy).map(\.sequence)
        #expect(sequences.map { policy.decode($0.targets) } == ["blue", "red", "blue", "red", "blue", "red"])
        let contexts = ["Sky?\n", "Sky?\nred" + request, "Sky?\nblue" + request]
        #expect(sequences.map { policy.decode($0.context) } == contexts.flatMap { [$0, $0] })
        #expect(sequences.allSatisfy { $0.group == 7 && $0.labelDoubt == 0.1 && $0.targets.last == policy.endOfTurn })
        #expect(try RevisionPair(GivenPreference(question: sky, chosen: "blue"), for: policy) == nil)
    }

    @Test("a truncated response is never chosen, and equal rewards make no pair")
    func choice() {
        func pair(_ responses: [(String, Double)]) -> [String]? {
            let judged = responses.map { (RevisionPair.Response(text: $0, tokens: [1], isClosed: $0 != "cut"), $1) }
            return RevisionPair(bestAndWorstOf: judged, to: sky).map { [$0.chosen.text, $0.rejected.text] }
        }
        #expect(pair([("cut", 0.9), ("fair", 0.5), ("poor", 0.1)]) == ["fair", "poor"])
        #expect(pair([("fair", 0.5), ("cut", 0)]) == ["fair", "cut"])
        #expect(pair([("one", 1), ("other", 1)]) == nil && pair([("cut", 1), ("poor", 0)]) == nil && pair([]) == nil)
    }

    @Test("the draft's context is token for token that of a second attempt")
    func context() async throws {
        let workshop = try await workshop(for: EVOLVE(settings: .init())), options = workshop.sampling(temperature: 1)
        let chains = try await workshop.practise(problems: 20, samplesPerProblem: 1, options: options).joined()
        for chain in chains {
            let draft = RevisionPair.Response(text: "", tokens: chain.turns[1].tokens)
            let pair = RevisionPair(question: chain.problem.question, chosen: draft, rejected: draft)
            #expect(try pair.context(after: draft, for: workshop.policy) == chain.turns[..<3].flatMap(\.tokens))
        }
        #expect(chains.count == 20)
    }

    @Test("pairs whose revisions outgrow the context are counted, and nothing is learned", arguments: [true, false])
    func tooLong(isPIT: Bool) async throws {
        let recipe: any Recipe =
            isPIT
            ? PIT(settings: PIT.Settings().with { ($0.pairs, $0.problems) = (.given, 10) })
            : SRPO(settings: SRPO.Settings().with { ($0.pairs, $0.problems) = (.given, 10) })
        let short = ScriptedPolicy(contextLength: 64, readsAnyText: true)
        let workshop = try await workshop(for: recipe, short, preferences: LetterTask.preferences(40))
        try await workshop.follow(recipe)
        let metrics = await workshop.metrics
        #expect(metrics["lessons/too_long"] == 10 && metrics["pairs/kept"] == 0 && metrics["train/steps"] == 0)
    }

    @Test(
        "feedback other than none, and a single attempt, are refused with a remedy",
        arguments: [PIT(settings: .init()), SRPO(settings: .init()), EVOLVE(settings: .init())] as [any Recipe])
    func refusals(recipe: any Recipe) throws {
        try recipe.checkSettings(on: AttemptsTask(LetterTask(), count: 2, feedback: .neutral), levels: [])
        let error = #expect(throws: SettingsError.self) {
            try recipe.checkSettings(on: AttemptsTask(LetterTask(), count: 2, feedback: .verdict), levels: [])
        }
        #expect(error?.description.hasSuffix("leave --feedback out, or take evoscale") == true)
        #expect(#expect(throws: UnmetTaskNeed.self) { try recipe.checkNeeds(of: LetterTask()) }?.need == .attempts)
    }

    @Test("settings without effect are refused")
    func settings() {
        let refused: [any RecipeSettings] = [
            SRPO.Settings().with { ($0.pairs, $0.temperature) = (.given, 0.5) },
            EVOLVE.Settings().with { ($0.sampling, $0.samplesPerProblem) = (.parallel, 1) },
            EVOLVE.Settings().with { ($0.alpha, $0.revisionLoss) = (0, .dpo) },
            PIT.Settings().with { ($0.steps, $0.gap) = (0, .separate) }, PIT.Settings().with { ($0.steps, $0.imitationEpochs) = (0, 0) },
            PIT.Settings().with { ($0.steps, $0.givenSteps) = (4, 5) },
        ]
        for settings in refused { #expect(throws: SettingsError.self) { try settings.validate() } }
    }

    @Test(
        "rewards of 0 and 1 teach the first attempt",
        arguments: [
            SRPO(settings: SRPO.Settings().with { ($0.problems, $0.imitationEpochs, $0.beta, $0.learningRate) = (300, 0, 0.1, 0.2) }),
            EVOLVE(settings: EVOLVE.Settings().with { ($0.problems, $0.imitationEpochs, $0.learningRate) = (200, 0, 0.2) }),
            EvoScale(settings: EvoScale.Settings().with { ($0.mutationProblems, $0.steps, $0.learningRate) = (0, 15, 0.2) }),
            PIT(settings: PIT.Settings().with { ($0.problems, $0.steps, $0.learningRate) = (300, 0, 0.3) }),
        ] as [any Recipe])
    func learns(recipe: any Recipe) async throws {
        let workshop = try await workshop(for: recipe), before = try await accuracy(in: workshop)
        try await workshop.follow(recipe)
        #expect(try await accuracy(in: workshop) > before + 0.15)
    }

    @Test("SRPO samples nothing with given pairs, and fine-tunes only the base")
    func given() async throws {
        let recipe = SRPO(settings: SRPO.Settings().with { ($0.pairs, $0.problems) = (.given, 10) })
        let policy = ScriptedPolicy(contextLength: 512, readsAnyText: true), base = try await policy.snapshot()
        for sequences in [10 * (2 + 6), 10 * 6] {
            let workshop = try await workshop(for: recipe, policy, preferences: LetterTask.preferences(40), base: base)
            try await workshop.follow(recipe)
            let spent = await workshop.spent
            #expect(spent.trainedSequences == sequences && spent.episodes + spent.continuations == 0)
        }
    }

    @Test("the studies' prelude shows attempts that depend on their drafts and do not improve")
    func prelude() {
        var stream = TranslationFamily().problems(.train, levels: [1, 2], key: SeedTree(root: 1))
        var generator = SeedTree(root: 2).generator
        var rises: [Double] = []
        var repeatsOfWrong: [Double] = []
        for problem in stream.next(800) {
            let attempts = DraftReading.attempts(3, at: problem, using: &generator)
            let scores = attempts.compactMap { TranslationVerifier().verdict(on: $0, for: problem).reward }
            rises.append(scores[2] - scores[0])
            if scores[0] < 1 { repeatsOfWrong.append(attempts[1] == attempts[0] ? 1 : 0) }
        }
        #expect(abs(rises.mean) < 0.02 && rises.count { $0 != 0 } > 100)
        #expect(repeatsOfWrong.mean > DraftReading.repetition)
    }
}

@Suite("EvoScale")
struct EvoScaleTests {
    private let recipe = EvoScale(settings: .init())

    /// An episode of letters in which these turns are taken.
    private func chain(_ turns: [String], in workshop: Workshop, on problem: Problem) async throws -> Episode {
        let state = try await workshop.start(problem).after(replaying: turns, by: workshop.policy)
        return try #require(state.episode(origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0)))
    }

    @Test("rises sum to the last score, and a missing score gives no reward")
    func rewards() {
        #expect(recipe.rewards(for: [0.25, 0.75, 0.5]) == [0.25, 0.5, -0.25])
        #expect(recipe.rewards(for: [0.25, nil, 0.5]) == [0.25, nil, nil])
        #expect(EvoScale(settings: EvoScale.Settings().with { $0.reward = .score }).rewards(for: [0.25, 0.75]) == [0.25, 0.75])
    }

    @Test("a repair ranks above a kept answer and a broken one below, and a critique shares its revision's advantage")
    func advantages() async throws {
        let workshop = try await workshop(for: recipe, feedback: .own), problem = try await workshop.problems(1)[0]
        let (right, wrong) = (problem.reference, problem.reference == "a" ? "b" : "a")
        var chains: [Episode] = []
        for turns in [[wrong, "h", right], [right, "h", right], [right, "h", wrong]] {
            chains.append(try await chain(turns, in: workshop, on: problem))
        }
        // Each turn has a letter and its end.
        let signs = recipe.examples(of: chains).map(\.sequence).map { sequence in
            sequence.targets.indices.filter(sequence.isTrained).map { sequence.advantages[$0] }.map { $0 > 0 ? 1 : $0 < 0 ? -1 : 0 }
        }
        #expect(signs == [[-1, -1, 1, 1, 1, 1], [1, 1, 0, 0, 0, 0], [1, 1, -1, -1, -1, -1]])
        #expect(recipe.examples(of: [chains[1], chains[1]]).isEmpty)
    }

    @Test("mutation fine-tuning learns the best attempt, alone and after the drafts of each chain")
    func mutations() async throws {
        let workshop = try await workshop(for: recipe), problem = try await workshop.problems(1)[0]
        let (right, wrong) = (problem.reference, problem.reference == "a" ? "b" : "a")
        let chains = [
            try await chain([wrong, wrong], in: workshop, on: problem), try await chain([right, wrong], in: workshop, on: problem),
        ]
        func mutations(of chains: [Episode]) -> [TrainingSequence] {
            EvoScale.mutations(of: chains, by: workshop.policy, options: workshop.sampling(temperature: 1), key: workshop.seed)
                .map(\.sequence)
        }
        #expect(mutations(of: chains).map { workshop.policy.decode($0.targets) } == [right, right, right])
        #expect(mutations(of: chains).map(\.context) == [chains[0].turns[0].tokens] + chains.map { $0.turns[..<3].flatMap(\.tokens) })
        #expect(mutations(of: [chains[0], chains[0]]).isEmpty)
    }
}

@Suite("PIT")
struct PITTests {
    private let recipe = PIT(
        settings: PIT.Settings().with { ($0.pairs, $0.problems, $0.steps, $0.givenSteps, $0.draftsPerStep) = (.given, 20, 2, 1, 6) })

    @Test("the joint gap is the log-odds of the first response, and is missing if the prompt is too long")
    func jointGap() async throws {
        let policy = ScriptedPolicy(contextLength: 60, readsAnyText: true), workshop = try await workshop(for: recipe, policy)
        let gaps = try await GapModel(form: .joint, judge: policy).gaps(
            [(sky, String(repeating: "a", count: 60), "b"), (sky, " a\n", "b")], in: workshop)
        let odds = try #require(try await workshop.probability(of: [.preference("a", over: "b", for: sky)], by: policy)[0])
        let gap = try #require(gaps[1])
        #expect(gaps[0] == nil && abs(gap - log(odds / (1 - odds))) < 1e-6)
        #expect(await workshop.metrics["feedback/too_long"] == 1)
    }

    @Test("the joint gap model reads a pair in its four orders")
    func orders() throws {
        let judge = AnsweringPolicy(.scores { _ in 0.5 })
        let pair = try #require(try RevisionPair(GivenPreference(question: sky, chosen: "w", rejected: "l"), for: judge))
        let sequences = try GapModel(form: .joint, judge: judge).examples(of: pair, group: 0).map(\.sequence)
        let prompts = [("w", "l"), ("w", "w"), ("l", "l"), ("l", "w")].map {
            FeedbackPrompts.pairwise(prompt: "Sky?\n", first: $0, second: $1)
        }
        #expect(sequences.map { judge.decode($0.context + $0.targets) } == prompts.flatMap { [$0 + "A", $0 + "B"] })
    }

    @Test("the revision that the gap model prefers gets the advantage, whatever the verifier says")
    func rewarded() async throws {
        let workshop = try await workshop(for: recipe, preferences: LetterTask.preferences(40))
        let judge = AnsweringPolicy(.scores { $0.contains("\nc\nScore") ? 1 : 0 })
        let drafts = try await recipe.pairs(from: .given, in: workshop).map { ($0, $0.rejected) }
        let examples = try await recipe.revisions(
            of: drafts, judgedBy: GapModel(form: .separate, judge: judge), key: workshop.seed, in: workshop)
        let preferred = examples.filter { workshop.policy.decode($0.sequence.targets) == "c" }
        #expect(!preferred.isEmpty && preferred.allSatisfy { $0.sequence.advantages[0] > 0 })
        #expect(examples.contains { $0.sequence.advantages[0] < 0 })
    }

    @Test("an incomplete revision ranks last, and one that the gap model cannot read has no advantage")
    func incomplete() {
        let advantages = PIT.advantages([5, 1, 2, nil], isComplete: [false, true, true, true])
        #expect(advantages[0] < advantages[1] && advantages[1] < advantages[2] && advantages[3] == 0)
        #expect(PIT.advantages([nil, nil], isComplete: [false, true]) == [0, 0])
    }

    @Test("drafts are first the pairs' responses of both kinds, then the policy's own")
    func curriculum() async throws {
        let workshop = try await workshop(for: recipe, preferences: LetterTask.preferences(40))
        let pairs = try await recipe.pairs(from: .given, in: workshop)
        let given = try await recipe.drafts(for: pairs, step: 0, in: workshop)
        #expect(given.count { $0.response == $0.pair.chosen } == 3 && given.count { $0.response == $0.pair.rejected } == 3)
        #expect(await workshop.spent.continuations == 0)
        #expect(try await recipe.drafts(for: pairs, step: 1, in: workshop).count == 6)
        #expect(await workshop.spent.continuations == 6)
    }

    @Test("the gap model is trained once, and a later generation reuses it")
    func companion() async throws {
        let first = try await workshop(for: recipe, preferences: LetterTask.preferences(40))
        let second = try await workshop(for: recipe, preferences: LetterTask.preferences(40))
        try await first.follow(recipe)
        await second.equip(companions: CompanionShelf(await first.keptCompanions), teacher: nil)
        try await second.follow(recipe)
        #expect(await first.keptCompanions.map(\.companion.role) == [PIT.gapRole])
        #expect(await first.spent.criticSequences == 8 * 18)
        let spent = await second.spent
        #expect(spent.criticSequences == 0 && spent.probeSequences > 0)
    }
}
