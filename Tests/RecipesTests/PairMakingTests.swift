import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

extension BudgetCase {
    /// Systems that make pairs, or targets for two responses, in a way of their own.
    static let pairMaking: [BudgetCase] = [
        BudgetCase(DPO.self, "without limit") { ($0.problems, $0.sequencesPerStep) = (20, 8) },
        BudgetCase(DPO.self, "up to a margin") { ($0.problems, $0.sequencesPerStep, $0.loss) = (20, 8, .ipo) },
        BudgetCase(DPO.self, "given pairs", preferring: LetterTask.preferences(60)) {
            ($0.problems, $0.sequencesPerStep, $0.pairs) = (20, 8, .given)
        },
        BudgetCase(KTO.self, "judged responses") { ($0.problems, $0.sequencesPerStep, $0.epochs) = (20, 8, 2) },
        BudgetCase(FromUse.self, "pairs and single responses", preferring: LetterTask.preferences(60)) {
            ($0.given, $0.problems, $0.samplesPerProblem, $0.sequencesPerStep) = (60, 20, 4, 8)
        },
        BudgetCase(KTO.self, "given responses", preferring: LetterTask.preferences(60)) {
            ($0.problems, $0.sequencesPerStep, $0.responses) = (20, 8, .given)
        },
        BudgetCase(SPPO.self, "win rates") { ($0.problems, $0.sequencesPerStep, $0.epochs) = (30, 8, 2) },
        BudgetCase(SCL.self, "corrections") { ($0.problems, $0.samplesPerProblem, $0.sequencesPerStep) = (40, 3, 8) },
        BudgetCase(SCL.self, "independent answers, few pairs") {
            ($0.problems, $0.samplesPerProblem, $0.sequencesPerStep, $0.second, $0.pairs) = (40, 3, 8, .afresh, 5)
        },
        // The responses of the spelling task have four steps.
        BudgetCase(PerStepDPO.self, "first pits", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.wrongPerProblem, $0.sequencesPerStep) = (20, 3, 8)
        },
        BudgetCase(UPO.self, "certain pairs", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.labelledProblems, $0.sequencesPerStep, $0.criticLearningRate) = (20, 60, 8, 0.1)
        },
        BudgetCase(
            UPO.self, "a user's preferences", on: SpellingTask(), preferring: SpellingTask.preferences(80), by: { SpellingPolicy() }
        ) {
            ($0.judged, $0.problems, $0.labelledProblems, $0.sequencesPerStep, $0.criticLearningRate) = (.given, 20, 60, 8, 0.1)
        },
        BudgetCase(UPO.self, "random pairs", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.labelledProblems, $0.sequencesPerStep, $0.choice) = (20, 60, 8, .random)
        },
        BudgetCase(MCTSDPO.self, "judged by itself", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.simulations, $0.sequencesPerStep, $0.selfEvaluation) = (20, 20, 8, 0.5)
        },
        BudgetCase(MCTSDPO.self, "whole answers of the first model", on: SpellingTask(), by: { SpellingPolicy() }) {
            ($0.problems, $0.simulations, $0.sequencesPerStep) = (20, 20, 8)
            ($0.selfEvaluation, $0.searcher, $0.pairs) = (0, .base, .answers)
        },
    ]
}

/// A workshop in which a policy is at the start of its first generation.
private func workshop(of policy: any TrainablePolicy, on family: any TaskFamily) async throws -> Workshop {
    let start = try await policy.snapshot()
    return try Workshop(
        policy: policy, generation: 1, seed: SeedTree(root: 7)("generation", 1), family: family, start: start, base: start,
        budget: GenerationBudget(), meter: PhaseMeter(clock: ManualClock()))
}

/// Settings with a few changes.
private func settings<S: RecipeSettings>(_ change: (inout S) -> Void) -> S {
    var settings = S()
    change(&settings)
    return settings
}

/// A response to a problem with its score; of each text one token.
private func episode(_ response: String, score: Double? = 0, prompt: String = "p") -> Episode {
    let completion = Completion(
        tokens: response.unicodeScalars.map { TokenID($0.value) }, logprobs: Logprobs(response.unicodeScalars.map { _ in -1 }),
        drawnLogprobs: Logprobs([]), stopReason: .endOfText)
    let verdict = score.map { $0 == 1 ? Verdict.correct : .wrong(score: $0, feedback: "") } ?? .unscorable(reason: "")
    return Episode(
        problem: Problem(task: "choice", canonical: prompt, prompt: prompt, reference: "", level: 1),
        turns: [.environment([1]), .policy(completion)], response: response, stopReason: .endOfText, verdict: verdict,
        origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
}

@Suite("SPPO")
struct SelfPlayTests {
    @Test("a response's win rate counts a draw with itself, and what was not judged plays no game")
    func winRates() throws {
        let recipe = SPPO(settings: settings { $0.eta = 6 })
        let group = [episode("a"), episode("b", score: 1), episode("c", score: nil), episode("d")]
        let rates = recipe.winRates(of: group)
        #expect(rates[2] == nil)
        // The right one beats two and draws with itself; a wrong one loses once and draws twice.
        for (rate, wanted) in zip(rates, [1.0 / 3, 2.5 / 3, nil, 1.0 / 3]) { #expect(abs((rate ?? 0) - (wanted ?? 0)) < 1e-12) }
    }

    @Test("targets are η (P − ½) of the most and the least preferred; a circle of preferences has neither")
    func targets() async throws {
        let recipe = SPPO(settings: settings { $0.eta = 6 })
        let shop = try await workshop(of: ScriptedPolicy(), on: LetterTask())
        let pair = try #require(recipe.pairs(from: [[episode("a"), episode("b", score: 1)]], in: shop).first)
        #expect(pair.firstReward == 1.5 && pair.secondReward == -1.5)
        let place = ["a": 0, "b": 1, "c": 2]
        let circle = SPPO(settings: SPPO.Settings()) { SPPOStudy.winRate(of: place[$0.response], against: place[$1.response]) }
        let rates = circle.winRates(of: ["a", "b", "c"].map { episode($0) })
        #expect(rates.allSatisfy { abs(($0 ?? 0) - 0.5) < 1e-12 })
    }

    @Test("the Nash policy of the study's game cannot be exploited, a letter alone can")
    func exploitability() {
        #expect(abs(SPPOStudy.exploitability(of: [1.0 / 3, 1.0 / 3, 1.0 / 3, 0])) < 1e-12)
        for letter in 0..<4 {
            #expect(abs(SPPOStudy.exploitability(of: (0..<4).map { $0 == letter ? 1 : 0 }) - 0.4) < 1e-12)
        }
        #expect(SPPOStudy.winRate(of: nil, against: 3) == 0 && SPPOStudy.winRate(of: 3, against: nil) == 1)
        #expect(SPPOStudy.winRate(of: nil, against: nil) == 0.5)
    }

    @Test("the letters' probabilities are those of all texts that name them")
    func letters() async throws {
        var generator = SeedTree(root: 1).generator
        let problems = (0..<5).map { _ in ChoiceFamily().problem(level: 1, using: &generator) }
        let policy = ScriptedPolicy(contextLength: 512, readsAnyText: true)
        let policies = try await SPPOStudy.letters(for: problems, by: policy)
        #expect(policies.count == 5 && policies.allSatisfy { $0.count == 4 && abs($0.reduce(0, +) - 1) < 1e-9 })
    }

    @Test("makes a policy that is seldom right more often right")
    func learns() async throws {
        let policy = ScriptedPolicy()
        let shop = try await workshop(of: policy, on: LetterTask())
        let recipe = SPPO(settings: settings { ($0.problems, $0.sequencesPerStep, $0.learningRate, $0.epochs) = (200, 16, 0.1, 2) })
        try await recipe.improve(in: shop)
        let problems = try await shop.problems(100)
        let before = await shop.metrics["reward"] ?? 1
        let groups = try await shop.rollouts(on: problems, samplesPerProblem: 8, options: shop.sampling(temperature: 1))
        #expect(Double(groups.joined().count { $0.verdict.isCorrect }) / 800 > before + 0.2)
    }
}

@Suite("SCL")
struct CorrectionPairTests {
    @Test(
        "where a second answer changes the verdict the right one is preferred, after the question alone", arguments: SCL.SecondLook.allCases
    )
    func flips(second: SCL.SecondLook) async throws {
        let policy = ScriptedPolicy(contextLength: 512, readsAnyText: true)
        let shop = try await workshop(of: policy, on: LetterTask())
        var settings = SCL.Settings()
        (settings.samplesPerProblem, settings.second) = (3, second)
        let groups = try await shop.rollouts(
            on: try await shop.problems(60), samplesPerProblem: 3, options: shop.sampling(temperature: 1))
        let pairs = try await SCL(settings: settings).pairs(from: groups, in: shop)
        for pair in pairs {
            let letter = pair.first.question.prompt.suffix(1).lowercased()
            #expect(policy.decode(pair.first.sequence.targets) == letter && policy.decode(pair.second.sequence.targets) != letter)
            #expect([pair.first, pair.second].allSatisfy { policy.decode($0.sequence.context) == pair.first.question.prompt })
            #expect(pair.firstReward > pair.secondReward && pair.firstIsImitated)
        }
        let metrics = await shop.metrics
        let share = (metrics["attempts/incorrect_to_correct"] ?? 0) + (metrics["attempts/correct_to_incorrect"] ?? 0)
        #expect(pairs.count > 10 && abs(share * 180 - Double(pairs.count)) < 1e-6)
        settings.pairs = 5
        #expect(try await SCL(settings: settings).pairs(from: groups, in: shop).count == 5)
    }
}

@Suite("Per-step DPO")
struct FirstPitTests {
    /// A wrong answer of three steps of one token each to a prompt of one token.
    private static func answer(right: [TokenID]?) -> WrongAnswer {
        let problem = Problem(task: "t", canonical: "p", prompt: "p", reference: "", level: 1)
        return WrongAnswer(
            steps: (1...3).map { count in
                ResponsePrefix(problem: problem, prompt: [7], tokens: Array([1, 2, 3].prefix(count)), text: "", isWhole: count == 3)
            }, right: right)
    }

    @Test("the pit is the first step after which no continuation ends right, at the latest the last")
    func pit() {
        let answer = Self.answer(right: nil)
        #expect(answer.pit { [0.5, 0, 0.25][$0.tokens.count - 1] } == 1)
        #expect(answer.pit { _ in 0.5 } == 2 && answer.pit { _ in nil } == 2 && answer.pit { _ in 0 } == 0)
    }

    @Test("a pair begins before the pit and blames it alone; a pair of answers blames everything")
    func pair() throws {
        func tokens(_ pair: PreferencePair?) -> [[TokenID]]? {
            pair.map { [$0.first.sequence.context, $0.first.sequence.targets, $0.second.sequence.context, $0.second.sequence.targets] }
        }
        let known = Self.answer(right: [9, 0])
        #expect(tokens(known.pair(pit: 1, way: [5, 0], blamesStep: true)) == [[7, 1], [5, 0], [7, 1], [2]])
        #expect(tokens(known.pair(pit: 0, way: nil, blamesStep: true)) == [[7], [9, 0], [7], [1]])
        #expect(tokens(known.pair(pit: 1, way: [5, 0], blamesStep: false)) == [[7], [9, 0], [7], [1, 2, 3]])
        let alone = Self.answer(right: nil)
        #expect(tokens(alone.pair(pit: 1, way: [5, 0], blamesStep: false)) == [[7], [1, 5, 0], [7], [1, 2, 3]])
        #expect(alone.pair(pit: 0, way: nil, blamesStep: true) == nil && known.pair(pit: 2, way: nil, blamesStep: true) == nil)
    }

    @Test("what is preferred completes a right answer; what is rejected is one step")
    func spelling() async throws {
        let policy = SpellingPolicy()
        let shop = try await workshop(of: policy, on: SpellingTask())
        let groups = try await shop.rollouts(
            on: try await shop.problems(30), samplesPerProblem: 8, options: shop.sampling(temperature: 1))
        let pairs = try await PerStepDPO(settings: PerStepDPO.Settings()).pairs(from: groups, in: shop)
        #expect(pairs.count > 10)
        for pair in pairs {
            let (prompt, sequence) = (pair.first.question.prompt, pair.first.sequence)
            let answer = policy.decode(sequence.context + sequence.targets).dropFirst(prompt.count)
            #expect(answer == prompt.dropLast().lowercased().map(String.init).joined(separator: "\n"))
            #expect(policy.decode(pair.second.sequence.targets).filter(\.isLetter).count == 1)
        }
        #expect(await shop.metrics["pit/place"].map { $0 > 0 && $0 < 3 } == true)
    }
}

@Suite("UPO")
struct UncertaintyTests {
    @Test("judges who agree gain nothing from one another, however unsure; sure ones who contradict gain ln 2")
    func informationGain() {
        for agreed in [[0.5, 0.5, 0.5], [0.9, 0.9], [1, 1], [0, 0, 0]] { #expect(abs(UPO.informationGain(agreed)) < 1e-12) }
        #expect(abs(UPO.informationGain([0, 1]) - 0.693_147_180_559_945) < 1e-12)
        #expect(UPO.informationGain([0.6, 0.9]) > 0 && UPO.informationGain([0.6, 0.9]) < UPO.informationGain([0.4, 0.9]))
    }

    @Test("a pair is of the better and the worse half of a group, and the less sure the smoother")
    func ranked() throws {
        let group = "abcde".map { episode(String($0)) }
        let pairs = UPO.RankedPair.all(in: group, by: [0.1, 0.9, 0.5, nil, 0.5])
        #expect(pairs.map { $0.better.response + $0.worse.response } == ["be", "ba", "ca"])
        var pair = pairs[0]
        #expect(pair.preference.doubt == 0)
        pair.uncertainty = UPO.informationGain([0, 1])
        #expect(abs(pair.preference.doubt - 0.5) < 1e-6)
    }

    @Test("the estimators of an ensemble differ, and their word smooths what is learned")
    func ensemble() async throws {
        let shop = try await workshop(of: SpellingPolicy(), on: SpellingTask())
        var settings = UPO.Settings()
        (settings.problems, settings.labelledProblems, settings.sequencesPerStep, settings.criticLearningRate) = (40, 100, 8, 0.1)
        let groups = try await shop.rollouts(
            on: try await shop.problems(40), samplesPerProblem: 4, options: shop.sampling(temperature: 1))
        let pairs = try await UPO(settings: settings).pairs(from: groups, in: shop)
        #expect(!pairs.isEmpty && pairs.count <= 40)
        #expect(pairs.allSatisfy { (0...0.5).contains($0.doubt) && $0.firstReward > $0.secondReward })
        #expect(Set(pairs.map(\.doubt)).count > 1)
        #expect(await shop.metrics["pairs/uncertainty"] ?? 0 > 0)
    }
}

@Suite("MCTS-DPO")
struct SearchedStepTests {
    private static func trees() async throws -> [SearchTree<TextState>] {
        let shop = try await workshop(of: SpellingPolicy(), on: SpellingTask())
        var selection = NodeSelection.puct(exploration: 0.5)
        selection.comesBack = true
        let growth = TreeSearch<TextState>(
            selection: selection, width: .fixed(3), merge: SiblingMerge(minimumDistance: 1, resamples: 2) { $0 == $1 ? 0 : 1 },
            backup: .childrenByVisits, weights: CriticWeights(value: 0, outcome: 1), budget: SearchBudget(rounds: 30))
        return try await shop.searchResponses(
            to: try await shop.problems(20), by: growth, options: shop.sampling(temperature: 1))
    }

    @Test("steps are compared after the same beginning, and a loser that was much visited is doubted")
    func steps() async throws {
        let pairs = try await Self.trees().flatMap(\.stepPairs)
        #expect(pairs.count > 10 && pairs.contains { $0.doubt < 0.4 })
        for pair in pairs {
            let (better, worse) = (pair.first.sequence, pair.second.sequence)
            #expect(better.context == worse.context && better.targets != worse.targets)
            #expect(better.targets.count <= 2 && worse.targets.count <= 2)
            #expect(pair.firstReward > pair.secondReward && pair.doubt > 0 && pair.doubt <= 0.5)
        }
    }

    @Test("answers are compared whole, a right one with a wrong one")
    func answers() async throws {
        let pairs = try await Self.trees().flatMap(\.answerPairs)
        #expect(!pairs.isEmpty)
        for pair in pairs {
            #expect(pair.firstReward == 1 && pair.secondReward == 0)
            #expect(pair.first.sequence.context.count == 5 && pair.first.sequence.context == pair.second.sequence.context)
        }
    }
}
